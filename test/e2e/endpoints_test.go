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

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcdops/etcdops/tools/lab"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

// connectionCounter is a port that counts incoming connections and closes them.
type connectionCounter struct {
	port  string
	count atomic.Int64
}

func newConnectionCounter(t *testing.T) *connectionCounter {
	t.Helper()
	listener := listen(t)
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	c := &connectionCounter{port: port}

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

// TestEndpointForms connects to a member by HOST:PORT and by its socket, in every form that etcdctl accepts.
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

			forms := []struct {
				flag     string // value of --etcd.endpoints
				url      string // expected url label
				instance string // expected instance label
			}{
				{flag: address, url: m.ClientURL(), instance: address},
				{flag: "unix://" + path, url: scheme + "://" + path, instance: path},
				{flag: "unix:" + relative, url: scheme + ":" + relative, instance: relative},
				{flag: scheme + "://" + relative, url: scheme + "://" + relative, instance: relative},
			}
			wantMetrics := []string{"endpoint_db_quota_bytes", "endpoint_clock_skew_seconds"}
			if options.TLS != lab.Plain {
				wantMetrics = append(wantMetrics, notAfter)
			}

			for _, form := range forms {
				e := startExporter(t, append(flagsFor(l, form.flag), "--no-etcd.discover")...)
				await(t, form.flag+" is scraped", func() error {
					s := e.scrape(t, "/metrics")
					names := strings.Join(s.names(form.url), " ")
					return errors.Join(s.up(form.url), s.failing(), containsAll(names, wantMetrics...))
				})

				nativePath := "/native?cluster=default&url=" + neturl.QueryEscape(form.url)
				check(t,
					e.get(t, nativePath).has(http.StatusOK, "\netcd_server_has_leader 1\n"),
					e.get(t, "/sd/native").has(http.StatusOK, fmt.Sprintf(`"instance":%q`, form.instance)),
				)
			}

			// Discovery adds no other URL of a member that is already configured.
			e := startExporter(t, append(flagsFor(l, address), "--etcd.discover")...)
			check(t, e.scrape(t, "/metrics").endpoints(m.ClientURL()))

			e = startExporter(t, flagsFor(l, m.SocketURL())...)
			must(t, m.Stop(t.Context()))
			await(t, "the socket is gone", func() error {
				return e.scrape(t, "/metrics").down(m.SocketURL(), "refused")
			})
		})
	}
}

// TestDiscover checks that the exporter does not connect to unsafe addresses that a member advertises.
func TestDiscover(t *testing.T) {
	t.Parallel()
	forbidden := newConnectionCounter(t)
	allowed := newConnectionCounter(t)
	hostile := []string{
		"http://169.254.169.254:80",
		"http://0.0.0.0:" + forbidden.port,
		"http://spy:hunter2@127.0.0.1:" + forbidden.port,
		"https://127.0.0.1:" + forbidden.port,
	}
	harmless := "http://127.0.0.1:" + allowed.port
	l := startLab(t, lab.Options{
		TLS:    lab.Plain,
		Member: map[int]lab.MemberOptions{1: {Advertise: append(hostile, harmless)}},
	})
	urls := l.Endpoints()

	// Discovery is off by default.
	check(t, startExporter(t, "--etcd.endpoints="+urls[0]).scrape(t, "/metrics").endpoints(urls[0]))

	// Even the first scrape reports all members.
	e := startExporter(t, "--etcd.endpoints="+urls[0], "--etcd.discover")
	for range 2 {
		s := e.scrape(t, "/metrics")
		check(t, s.endpoints(urls[0], urls[2], harmless), s.up(urls[0], urls[2]), s.at(harmless, "endpoint_up 0"))
	}
	check(t, e.hasMemberLabel(t, urls[2], l.Member(2).Name()), e.hasMemberLabel(t, harmless, l.Member(1).Name()))

	if n := forbidden.count.Load(); n > 0 || allowed.count.Load() == 0 {
		t.Errorf("%d connections to forbidden addresses, %d to the allowed address", n, allowed.count.Load())
	}
	for _, url := range hostile {
		check(t, e.get(t, "/native?cluster=default&url="+url).has(http.StatusNotFound))
	}
	check(t, e.logged(t.Context(), len(hostile), "is not used"), e.hides(t, "hunter2"))

	// allow_cidrs restricts discovered endpoints but not configured endpoints.
	config := writeConfig(t, fmt.Sprintf(`clusters:
  - {name: a, endpoints: [%s], discover: true, allow_cidrs: [192.0.2.0/24]}
`, urls[0]))
	check(t, startExporter(t, "--config.file="+config).scrape(t, "/metrics").endpoints(urls[0]))

	// If any member is on another host, a loopback address in the member list may refer to that host
	// rather than the exporter's.
	client, err := l.Client()
	must(t, err)
	client.SetEndpoints(urls[0]) // a member that removes itself may exit before it responds
	_, err = client.MemberUpdate(t.Context(), l.Member(1).ID(), []string{"http://192.0.2.7:2380"})
	must(t, err)
	await(t, "loopback addresses are not used", func() error {
		fresh := startExporter(t, "--etcd.endpoints="+urls[0], "--etcd.discover")
		defer fresh.stop(t)
		return fresh.scrape(t, "/metrics").endpoints(urls[0])
	})

	_, err = client.MemberRemove(t.Context(), l.Member(2).ID())
	must(t, err)
	await(t, "the removed member disappears", func() error {
		return e.quickScrape(t).has(`cluster_members{role="voter"} 2`, fmt.Sprintf("endpoint_up{url=%q} none", urls[2]))
	})
	must(t, l.Member(2).Kill()) // the removed member may already have exited
}

// TestWrongEndpoints configures an endpoint list that starts with a member of a different cluster,
// contains one member twice, and omits another member.
func TestWrongEndpoints(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	foreign := startLab(t, lab.Options{TLS: lab.Plain, Members: 1})
	empty := filepath.Join(t.TempDir(), "empty.db")
	must(t, foreign.Snapshot(t.Context(), empty))

	putKeys(t, foreign, "/", 50) // gives the foreign cluster the higher revision
	urls := l.Endpoints()
	other := foreign.Endpoints()[0]
	duplicate := strings.Replace(urls[0], "127.0.0.1", "localhost", 1)
	e := startExporter(t, flagsFor(l, other, urls[0], urls[1], duplicate)...)

	s := e.scrape(t, "/metrics")
	revision := s.value(t, fmt.Sprintf("endpoint_revision{url=%q}", urls[0]))
	check(t, s.up(other, urls[0], urls[1]), s.failing(), s.has(
		`cluster_members{role="voter"} 3`,
		"sum(member_healthy) 2",
		"cluster_failure_tolerance none",
		"count(exporter_problem) 1",
		fmt.Sprintf(`exporter_problem{reason="member",member=%q,url=""} 1`, l.Member(2).Name()),
		`distinct(endpoint_view{of="cluster_id"}) 2`,
		fmt.Sprintf("cluster_revision %v", revision),
	))
	check(t, e.hasMemberLabel(t, duplicate, l.Member(0).Name()), e.hasMemberLabel(t, other, strings.TrimPrefix(other, "http://")))

	// After a restore, the exporter forgets a compaction that the snapshot does not contain.
	client, err := foreign.Client()
	must(t, err)
	_, err = client.Compact(t.Context(), 30)
	must(t, err)
	e = startExporter(t, flagsFor(foreign, other)...)
	check(t, e.scrape(t, "/metrics").has("cluster_compact_revision 30"))

	must(t, foreign.Member(0).Kill())
	check(t, e.scrape(t, "/metrics").down(other, "refused"))

	must(t, foreign.Restore(t.Context(), empty))
	check(t,
		e.recovers(t, other),
		e.scrape(t, "/metrics").has("cluster_compact_revision 0", "cluster_revision 1", "cluster_failure_tolerance 0"),
	)
}

// hostileMember is a fake member that responds with markup, oversized fields, and out-of-range numbers.
type hostileMember struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedClusterServer
	pb.UnimplementedKVServer
}

const hostileText = "<script>alert(1)</script>\"\n\\ \u202e"

func (hostileMember) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{
		Header:      &pb.ResponseHeader{ClusterId: 1, MemberId: 2, Revision: -5, RaftTerm: 1 << 63},
		Version:     hostileText + strings.Repeat("9", 10000),
		DbSize:      -1,
		DbSizeInUse: 1 << 62,
		Leader:      2,
		RaftIndex:   1<<64 - 1,
		Errors: []string{
			hostileText,
			"memberID:99999999999999999999999 alarm:CORRUPT",
			strings.Repeat("memberID:3 alarm:NOSPACE ", 1000),
		},
	}, nil
}

func (hostileMember) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	list := &pb.MemberListResponse{Header: &pb.ResponseHeader{ClusterId: 1, MemberId: 2}}
	for i := range 300 {
		list.Members = append(list.Members, &pb.Member{
			ID:         uint64(i + 1),
			Name:       fmt.Sprint(hostileText, i),
			PeerURLs:   []string{"https://127.0.0.1:1"},
			ClientURLs: []string{fmt.Sprintf("http://127.0.0.1:%d", i+1)},
		})
	}
	return list, nil
}

func (hostileMember) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{}, nil
}

// startHostileMember serves a hostileMember and returns its URL.
func startHostileMember(t *testing.T) string {
	t.Helper()
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, hostileMember{})
	pb.RegisterClusterServer(server, hostileMember{})
	pb.RegisterKVServer(server, hostileMember{})

	listener := listen(t)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}

// serveEndlessMetrics writes metrics until the client disconnects.
func serveEndlessMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	for {
		if _, err := io.WriteString(w, strings.Repeat("etcd_server_quota_backend 1\n", 1000)); err != nil {
			return
		}
	}
}

// TestHostileEndpoints configures a real member alongside servers that are not etcd. The tests in
// internal/etcd cover more kinds of impostors.
func TestHostileEndpoints(t *testing.T) {
	t.Parallel()
	good := startLab(t, lab.Options{Members: 1, TLS: lab.Plain}).Endpoints()[0]
	website := httptest.NewServer(http.RedirectHandler("http://169.254.169.254/latest", http.StatusFound))
	t.Cleanup(website.Close)
	endless := httptest.NewServer(http.HandlerFunc(serveEndlessMetrics))
	t.Cleanup(endless.Close)
	silent := "http://" + listen(t).Addr().String()
	hostile := startHostileMember(t)
	const unresolvable = "http://etcd..invalid:2379" // fails without a query to a name server

	urls := []string{good, website.URL, endless.URL, silent, hostile, unresolvable}
	e := startExporter(t, "--etcd.endpoints="+strings.Join(urls, ","), "--etcd.discover", defaultScrapeTimeout)

	for range 3 {
		s := e.scrape(t, "/metrics")
		check(t,
			s.endpoints(urls...),
			s.up(good),
			s.at(hostile, "endpoint_up 1"),
			s.down(website.URL, "not_etcd"),
			s.down(endless.URL, "not_etcd"),
			s.down(silent, "timeout"),
			s.down(unresolvable, "dns"),
			s.has(`cluster_members{role="voter"} 1`, "member_healthy 1"),
		)
		if len(s.text) > 200<<10 {
			t.Errorf("the scrape has %d bytes", len(s.text))
		}
	}
	check(t, e.logged(t.Context(), 1, "endpoint is down", silent, "reason=timeout"))

	const nativePath = "/native?cluster=default&url="
	check(t,
		e.get(t, nativePath+website.URL).has(http.StatusBadGateway),
		e.get(t, nativePath+silent, timeoutHeader, "1").has(http.StatusGatewayTimeout),
	)

	// The exporter aborts an endless response so that Prometheus discards the partial data.
	if r, err := e.request(t.Context(), http.MethodGet, nativePath+endless.URL); err == nil {
		t.Errorf("an endless response ended normally after %d bytes", len(r.body))
	}

	// The status page escapes member names.
	check(t, containsNone(e.get(t, "/").body, "<script", "\u202e"))
	if resident := e.quickScrape(t).value(t, "process_resident_memory_bytes"); resident > 120<<20 {
		t.Errorf("the exporter uses %.0f MiB of memory", resident/(1<<20))
	}

	// Even as the only configured endpoint, a hostile member can add only a limited number of endpoints.
	const maxEndpoints = 1 + 64 // the configured endpoint plus the limit on discovered endpoints
	s := startExporter(t, "--etcd.endpoints="+hostile, "--etcd.discover", defaultScrapeTimeout).scrape(t, "/metrics")
	if n := len(s.find("endpoint_up")); n > maxEndpoints || len(s.text) > 4<<20 {
		t.Errorf("the scrape has %d endpoints and %d bytes", n, len(s.text))
	}
}
