// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

// proxy forwards connections to a member, like a load balancer or a firewall.
type proxy struct {
	url  string
	lost atomic.Int64
}

// lose drops the data of all present connections, without closing them.
func (p *proxy) lose() { p.lost.Add(1) }

func startProxy(t *testing.T, member string) *proxy {
	t.Helper()
	listener := listen(t)
	_, address, _ := strings.Cut(member, "://")
	p := &proxy{url: strings.Replace(member, address, listener.Addr().String(), 1)}
	forward := func(to, from net.Conn, lost int64) {
		defer to.Close()
		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			if p.lost.Load() == lost {
				_, _ = to.Write(buffer[:n])
			}
		}
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", address)
			if err != nil {
				client.Close()
				continue
			}
			lost := p.lost.Load()
			go forward(server, client, lost)
			go forward(client, server, lost)
		}
	}()
	return p
}

// TestMemberFails stops and kills members, which must not change what is known about the others.
func TestMemberFails(t *testing.T) {
	t.Parallel()
	const timeout = 2 * time.Second
	l := startLab(t, lab.Options{Version: "3.6.16"})
	urls := l.Endpoints()
	config := filepath.Join(t.TempDir(), "etcdops.yml")
	text := fmt.Sprintf("clusters:\n  - name: lab\n    endpoints: [%s]\n    tls: {ca_file: %s, cert_file: %s, key_file: %s}\n    keyspaces: [{prefix: /, interval: 1s}]\n",
		strings.Join(urls, ", "), l.CAFile(), l.ClientCert(), l.ClientKey())
	write(t, config, text)
	e := startExporter(t, "--config.file="+config, "--scrape.timeout="+timeout.String())
	leader, err := l.Leader(t.Context())
	must(t, err)
	victim := l.Member((leader + 1) % 3)
	url := victim.ClientURL()
	others := slices.DeleteFunc(l.Endpoints(), func(u string) bool { return u == url })
	before := e.scrape(t, "/metrics")
	unchanged := func(s *metrics) error {
		errs := []error{s.up(others...), s.failing(), s.has("cluster_voters_healthy 2", "cluster_failure_tolerance 0", "cluster_has_leader 1")}
		for _, other := range others {
			if had, has := before.names(other), s.names(other); !slices.Equal(had, has) {
				errs = append(errs, fmt.Errorf("%s had the metrics %q and has %q", other, had, has))
			}
			if took := s.sum(fmt.Sprintf("endpoint_check_duration_seconds{url=%q,check=\"linearizable_read\"}", other)); took > fast.Seconds() {
				errs = append(errs, fmt.Errorf("a read of %s took %v s", other, took))
			}
		}
		return errors.Join(errs...)
	}
	inTime := func(s *metrics, limit time.Duration) error {
		if s.took > limit {
			return fmt.Errorf("the scrape took %s, want %s", s.took, limit)
		}
		return nil
	}
	member := "/native?cluster=lab&url=" + url

	must(t, before.up(urls...), victim.Pause())
	for range 2 { // the first scrape finds a connection that worked, the second none
		s := e.scrape(t, "/metrics")
		check(t, s.down(url, "timeout"), unchanged(s), inTime(s, timeout+slack))
	}
	s := e.scrape(t, "/metrics", "X-Prometheus-Scrape-Timeout-Seconds", "1")
	check(t, s.down(url, "timeout"), unchanged(s), inTime(s, time.Second))
	check(t, e.get(t, member).has(http.StatusGatewayTimeout, url))
	// An exporter that has never seen the member discovers the rest.
	discovers := startExporter(t, append(flagsFor(l, url, others[0]), "--etcd.discover", "--scrape.timeout="+timeout.String())...)
	s = discovers.scrape(t, "/metrics")
	check(t, s.endpoints(urls...), s.down(url, "timeout"), unchanged(s), inTime(s, timeout+slack))
	// Connections to a member that hangs do not accumulate.
	first := discovers.scrape(t, "/metrics")
	for range 20 {
		discovers.scrape(t, "/metrics", "X-Prometheus-Scrape-Timeout-Seconds", "0.5")
	}
	s = discovers.scrape(t, "/metrics")
	for _, name := range []string{"go_goroutines", "process_open_fds"} {
		if had, has := first.value(t, name), s.value(t, name); has > had+25 {
			t.Errorf("%s rose from %v to %v", name, had, has)
		}
	}
	must(t, victim.Resume(), l.WaitReady(t.Context()))
	check(t, e.upAgain(t, url))

	must(t, victim.Kill())
	for range 2 {
		s := e.scrape(t, "/metrics")
		check(t, s.down(url, "refused"), unchanged(s), inTime(s, fast))
	}
	check(t, e.get(t, member).has(http.StatusBadGateway, url, "refused"))
	must(t, victim.Restart(t.Context()), l.WaitReady(t.Context()))
	check(t, e.upAgain(t, url))

	testConnectionsLost(t, l, url, others)

	must(t, l.Member(leader).Pause(), l.WaitReady(t.Context())) // the others elect a leader
	s = e.scrape(t, "/metrics")
	check(t, s.down(urls[leader], "timeout"), s.has("cluster_has_leader 1", `cluster_views{of="leader"} 1`, "cluster_voters_healthy 2"))
	must(t, l.Member(leader).Resume(), l.WaitReady(t.Context()))
	check(t, e.upAgain(t, urls...))

	// A reload and the end of the exporter do not wait for members that hang, or for scans of keys.
	for _, m := range l.Members() {
		must(t, m.Pause())
	}
	s = e.scrape(t, "/metrics")
	check(t, s.has("cluster_has_leader 0", "cluster_failure_tolerance -2", `cluster_members{role="voter"} 3`), inTime(s, timeout+slack))
	write(t, config, text+"    probe_key: other\n")
	check(t, e.reload(t).has(http.StatusOK))
	time.Sleep(time.Second) // a scan starts
	e.stop(t)
	for _, m := range l.Members() {
		must(t, m.Resume())
	}
	must(t, l.WaitReady(t.Context()))
	check(t, discovers.upAgain(t, urls...))
}

// testConnectionsLost has a proxy that loses connections, and accepts new ones.
func testConnectionsLost(t *testing.T, l *lab.Lab, url string, others []string) {
	t.Helper()
	p := startProxy(t, url)
	e := startExporter(t, append(flagsFor(l, p.url, others[0], others[1]), "--scrape.timeout=1s")...)
	for range 2 {
		must(t, e.upAgain(t, p.url))
		p.lose()
		s := e.scrape(t, "/metrics")
		check(t, s.up(others...), s.down(p.url, "timeout")) // although the member answers on new connections
	}
	check(t, e.upAgain(t, p.url), e.reload(t).has(http.StatusOK)) // with flags only
}

// TestDefragmenting scrapes while a member is being defragmented, which blocks Status.
func TestDefragmenting(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Version: "3.6.16", Members: 1, Fsync: true})
	must(t, l.Load(t.Context(), lab.LoadOptions{Keys: 1500, ValueBytes: 120_000}))
	url := l.Endpoints()[0]
	const timeout = 300 * time.Millisecond // a fast disk needs half a second
	e := startExporter(t, append(flagsFor(l, url), "--scrape.timeout="+timeout.String())...)
	must(t, e.upAgain(t, url))
	client, err := l.Client()
	must(t, err)
	done := make(chan error, 1)
	go func() {
		_, err := client.Defragment(t.Context(), url)
		done <- err
	}()
	seen := 0
	for len(done) == 0 {
		if s := e.scrape(t, "/metrics"); s.sum("endpoint_up") == 0 {
			check(t, s.down(url, "defragmenting"))
			seen++
		}
	}
	must(t, <-done)
	if seen == 0 {
		t.Error("no scrape saw the defragmentation")
	}
	check(t, e.upAgain(t, url))
}

// TestHash compares the data of two members of three clusters: one is healthy, one has a member
// that restarted after the compaction, and one has a member whose disk changed a byte.
func TestHash(t *testing.T) {
	t.Parallel()
	text := "clusters:\n"
	labs := map[string]*lab.Lab{}
	for _, name := range []string{"healthy", "restarted", "damaged"} {
		l := startLab(t, lab.Options{Members: 2, TLS: lab.Plain, Version: "3.6.16"})
		client, err := l.Client()
		must(t, err)
		putKeys(t, l, "/hash/", 20)
		member := l.Member(1)
		if name == "damaged" {
			must(t, member.Stop(t.Context()), member.AlterValue("/hash/0001"), member.Restart(t.Context()), l.WaitReady(t.Context()))
		}
		_, err = client.Compact(t.Context(), 20, clientv3.WithCompactPhysical()) // members compute a hash when they compact
		must(t, err)
		if name == "restarted" { // it has no hash, and computes another one
			must(t, member.Restart(t.Context()), l.WaitReady(t.Context()))
		}
		labs[name] = l
		text += fmt.Sprintf("  - {name: %s, endpoints: [%s], keyspaces: []}\n", name, strings.Join(l.Endpoints(), ", "))
	}
	config := filepath.Join(t.TempDir(), "etcdops.yml")
	write(t, config, text)
	e := startExporter(t, "--config.file="+config, "--collector.hash")
	// The exporter compares hashes 30 s after a compaction.
	must(t, stack.Await(t.Context(), 90*time.Second, "the hashes are compared", func() error {
		must(t, e.scrape(t, "/probe?cluster=restarted").has("cluster_hash_consistent none"))
		for _, m := range labs["restarted"].Members() {
			if native(t, labs["restarted"], m).sum(`grpc_server_started_total{grpc_method="HashKV"}`) == 0 {
				return fmt.Errorf("%s was not asked for its hash", m.Name())
			}
		}
		return errors.Join(e.scrape(t, "/probe?cluster=healthy").has("cluster_hash_consistent 1", "cluster_hash_revision 20"),
			e.scrape(t, "/probe?cluster=damaged").has("cluster_hash_consistent 0"))
	}))
	check(t, e.scrape(t, "/probe?cluster=restarted").has("cluster_hash_consistent none"))
}
