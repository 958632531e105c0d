// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	neturl "net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcdops/etcdops/test/lab"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

// trap counts connections.
type trap struct {
	port  string
	count atomic.Int64
}

func newTrap(t *testing.T) *trap {
	t.Helper()
	listener := listen(t)
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	c := &trap{port: port}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			c.count.Add(1)
			conn.Close()
		}
	}()
	return c
}

// TestEndpointForms uses a member by HOST:PORT and by its socket, in the forms that etcdctl accepts.
func TestEndpointForms(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]lab.Options{
		"3.4 plain":      {Members: 1, Version: "3.4.23", TLS: lab.Plain, Socket: true},
		"3.7 mutual TLS": {Members: 1, Version: "3.7.3", Socket: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := startLab(t, options)
			m := l.Member(0)
			scheme, path, _ := strings.Cut(m.SocketURL(), "://")
			_, address, _ := strings.Cut(m.ClientURL(), "://")
			dir, err := os.Getwd()
			must(t, err)
			relative, err := filepath.Rel(dir, path)
			must(t, err)

			forms := []struct{ given, url, instance string }{
				{address, m.ClientURL(), address},
				{"unix://" + path, scheme + "://" + path, path},
				{"unix:" + relative, scheme + ":" + relative, relative},
				{scheme + "://" + relative, scheme + "://" + relative, relative},
			}
			for _, form := range forms {
				e := startExporter(t, append(flagsFor(l, form.given), "--no-etcd.discover")...)
				await(t, form.given+" is scraped", func() error {
					s := e.scrape(t, "/metrics")
					want := []string{"endpoint_db_quota_bytes", "endpoint_clock_skew_seconds"}
					if options.TLS != lab.Plain {
						want = append(want, notAfter)
					}
					for _, name := range want {
						if len(s.find(fmt.Sprintf("%s{url=%q}", name, form.url))) == 0 {
							return errors.Join(s.up(form.url), fmt.Errorf("%s is missing", name))
						}
					}
					return errors.Join(s.up(form.url), s.failing())
				})
				check(t, e.get(t, "/native?cluster=default&url="+neturl.QueryEscape(form.url)).has(200, "\netcd_server_has_leader 1\n"))
				check(t, e.get(t, "/sd/native").has(200, fmt.Sprintf(`"instance":%q`, form.instance)))
			}

			// A member list never leads to a socket.
			e := startExporter(t, append(flagsFor(l, address), "--etcd.discover")...)
			check(t, e.scrape(t, "/metrics").endpoints(m.ClientURL()), e.logged(t.Context(), 1, "is not used", "unix socket"))

			e = startExporter(t, flagsFor(l, m.SocketURL())...)
			must(t, m.Stop(t.Context()))
			await(t, "the socket is gone", func() error { return e.scrape(t, "/metrics").down(m.SocketURL(), "refused") })
		})
	}
}

// TestDiscover has a member that advertises addresses which the exporter must not use.
func TestDiscover(t *testing.T) {
	t.Parallel()
	forbidden, allowed := newTrap(t), newTrap(t)
	hostile := []string{
		"http://169.254.169.254:80", "http://0.0.0.0:" + forbidden.port, "http://spy:hunter2@127.0.0.1:" + forbidden.port, "https://127.0.0.1:" + forbidden.port,
	}
	fine := "http://127.0.0.1:" + allowed.port
	l := startLab(t, lab.Options{TLS: lab.Plain, Version: "3.6.16", Member: map[int]lab.MemberOptions{1: {Advertise: append(hostile, fine)}}})
	urls := l.Endpoints()
	check(t, startExporter(t, "--etcd.endpoints="+urls[0]).scrape(t, "/metrics").endpoints(urls[0]))
	e := startExporter(t, "--etcd.endpoints="+urls[0], "--etcd.discover", "--scrape.timeout=2s")
	for range 2 { // the first scrape discovers all members
		s := e.scrape(t, "/metrics")
		check(t, s.endpoints(urls[0], urls[2], fine), s.up(urls[0], urls[2]), s.at(fine, "endpoint_up 0"))
	}
	if n := forbidden.count.Load(); n > 0 || allowed.count.Load() == 0 {
		t.Errorf("%d connections to forbidden addresses, %d to the allowed one", n, allowed.count.Load())
	}
	for _, u := range hostile {
		check(t, e.get(t, "/native?cluster=default&url="+u).has(404))
	}
	check(t, e.logged(t.Context(), len(hostile), "is not used"), e.hides(t, "hunter2"))

	config := filepath.Join(t.TempDir(), "etcdops.yml")
	write(t, config, fmt.Sprintf("clusters:\n  - {name: a, endpoints: [%s], discover: true, allow_cidrs: [192.0.2.0/24]}\n", urls[0]))
	check(t, startExporter(t, "--config.file="+config).scrape(t, "/metrics").endpoints(urls[0])) // configured endpoints are always allowed

	// Once a member is on another host, loopback addresses of the others may be that host's.
	client, err := l.Client()
	must(t, err)
	client.SetEndpoints(urls[0]) // a member that removes itself may exit before it answers
	_, err = client.MemberUpdate(t.Context(), l.Member(1).ID(), []string{"http://192.0.2.7:2380"})
	must(t, err)
	await(t, "loopback addresses are not used", func() error {
		return startExporter(t, "--etcd.endpoints="+urls[0], "--etcd.discover").scrape(t, "/metrics").endpoints(urls[0])
	})
	_, err = client.MemberRemove(t.Context(), l.Member(2).ID())
	must(t, err)
	await(t, "the removed member disappears", func() error {
		s := e.scrape(t, "/metrics")
		return s.has(`cluster_members{role="voter"} 2`, fmt.Sprintf("endpoint_up{url=%q} none", urls[2]))
	})
	must(t, l.Member(2).Kill()) // it may have ended by itself
}

// TestWrongEndpoints configures a member twice, another one not at all, and a member of
// another cluster first.
func TestWrongEndpoints(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	foreign := startLab(t, lab.Options{TLS: lab.Plain, Members: 1})
	empty := filepath.Join(t.TempDir(), "empty.db")
	must(t, foreign.Snapshot(t.Context(), empty))

	putKeys(t, foreign, "/", 50) // its revision is higher
	urls, other := l.Endpoints(), foreign.Endpoints()[0]
	e := startExporter(t, flagsFor(l, other, urls[0], urls[1], strings.Replace(urls[0], "127.0.0.1", "localhost", 1))...)
	s := e.scrape(t, "/metrics")
	check(t, s.up(other, urls[0], urls[1]), s.failing(), s.has(`cluster_members{role="voter"} 3`, "cluster_voters_healthy 2", "cluster_failure_tolerance none",
		"cluster_members_unmonitored 1", "cluster_endpoints_unlisted 1", `cluster_views{of="cluster_id"} 2`,
		fmt.Sprintf("cluster_revision %v", s.value(t, fmt.Sprintf("endpoint_revision{url=%q}", urls[0])))))

	// A restore takes the cluster back to before its compaction.
	client, err := foreign.Client()
	must(t, err)
	_, err = client.Compact(t.Context(), 30)
	must(t, err)
	e = startExporter(t, flagsFor(foreign, other)...)
	check(t, e.scrape(t, "/metrics").has("cluster_compact_revision 30"))
	must(t, foreign.Member(0).Kill())
	check(t, e.scrape(t, "/metrics").down(other, "refused"))
	must(t, foreign.Restore(t.Context(), empty))
	check(t, e.upAgain(t, other), e.scrape(t, "/metrics").has("cluster_compact_revision 0", "cluster_revision 1", "cluster_failure_tolerance 0"))
}

// liar is a member that answers with hostile content.
type liar struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedClusterServer
	pb.UnimplementedKVServer
}

const nasty = "<script>alert(1)</script>\"\n\\ \u202e"

func (liar) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{
		Header:  &pb.ResponseHeader{ClusterId: 1, MemberId: 2, Revision: -5, RaftTerm: 1 << 63},
		Version: nasty + strings.Repeat("9", 10000), DbSize: -1, DbSizeInUse: 1 << 62, Leader: 2, RaftIndex: 1<<64 - 1,
		Errors: []string{nasty, "memberID:99999999999999999999999 alarm:CORRUPT", strings.Repeat("memberID:3 alarm:NOSPACE ", 1000)},
	}, nil
}

func (liar) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	list := &pb.MemberListResponse{Header: &pb.ResponseHeader{ClusterId: 1, MemberId: 2}}
	for i := range 300 {
		list.Members = append(list.Members, &pb.Member{
			ID: uint64(i + 1), Name: fmt.Sprint(nasty, i), PeerURLs: []string{"https://127.0.0.1:1"}, ClientURLs: []string{fmt.Sprintf("http://127.0.0.1:%d", i+1)},
		})
	}
	return list, nil
}

func (liar) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{}, nil
}

// TestHostileEndpoints has a member beside servers that are none. internal/etcd tests more of them.
func TestHostileEndpoints(t *testing.T) {
	t.Parallel()
	good := startLab(t, lab.Options{Members: 1, TLS: lab.Plain}).Endpoints()[0]
	website := httptest.NewServer(http.RedirectHandler("http://169.254.169.254/latest", http.StatusFound))
	endless := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		for err := error(nil); err == nil; {
			_, err = io.WriteString(w, strings.Repeat("etcd_server_quota_backend 1\n", 1000))
		}
	}))
	t.Cleanup(website.Close)
	t.Cleanup(endless.Close)
	server, lying := grpc.NewServer(), listen(t)
	pb.RegisterMaintenanceServer(server, liar{})
	pb.RegisterClusterServer(server, liar{})
	pb.RegisterKVServer(server, liar{})
	go func() { _ = server.Serve(lying) }()
	t.Cleanup(server.Stop)
	silent, liarURL := "http://"+listen(t).Addr().String(), "http://"+lying.Addr().String()

	e := startExporter(t, "--etcd.endpoints="+strings.Join([]string{good, website.URL, endless.URL, silent, liarURL}, ","), "--etcd.discover", "--scrape.timeout=1s")
	for range 3 {
		s := e.scrape(t, "/metrics")
		check(t, s.endpoints(good, website.URL, endless.URL, silent, liarURL), s.up(good), s.at(liarURL, "endpoint_up 1"),
			s.down(website.URL, "other"), s.down(endless.URL, "other"), s.down(silent, "timeout"), s.has(`cluster_members{role="voter"} 1`, "cluster_voters_healthy 1"))
		if s.took > 2*time.Second || len(s.text) > 200<<10 {
			t.Errorf("the scrape took %s and has %d bytes", s.took, len(s.text))
		}
	}
	check(t, e.logged(t.Context(), 1, "endpoint is down", silent, "reason=timeout"), e.get(t, "/native?cluster=default&url="+website.URL).has(502),
		e.get(t, "/native?cluster=default&url="+silent).has(504))
	if a, err := e.request(t.Context(), http.MethodGet, "/native?cluster=default&url="+endless.URL); err == nil { // so that Prometheus discards it
		t.Errorf("an endless answer ends normally after %d bytes", len(a.body))
	}
	page := e.get(t, "/").body
	if strings.Contains(page, "<script") || strings.Contains(page, "\u202e") {
		t.Error("the status page contains a member's name without escaping")
	}
	if resident := e.scrape(t, "/metrics").value(t, "process_resident_memory_bytes"); resident > 120<<20 {
		t.Errorf("%.0f MiB resident", resident/(1<<20))
	}
	// On its own, a liar can add a limited number of endpoints.
	s := startExporter(t, "--etcd.endpoints="+liarURL, "--etcd.discover", "--scrape.timeout=1s").scrape(t, "/metrics")
	if n := len(s.find("endpoint_up")); n > 65 || len(s.text) > 4<<20 {
		t.Errorf("%d endpoints, %d bytes", n, len(s.text))
	}
}
