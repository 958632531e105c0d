// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
)

// proxy forwards connections to a member, like a load balancer or a firewall.
type proxy struct {
	url        string
	generation atomic.Int64 // data on connections from earlier generations is dropped
}

// blackhole silently drops all data on the existing connections without closing them.
func (p *proxy) blackhole() { p.generation.Add(1) }

func startProxy(t *testing.T, member string) *proxy {
	t.Helper()
	listener := listen(t)
	_, address, _ := strings.Cut(member, "://")
	p := &proxy{url: strings.Replace(member, address, listener.Addr().String(), 1)}

	forward := func(to, from net.Conn, generation int64) {
		defer to.Close()
		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			if p.generation.Load() == generation {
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

			generation := p.generation.Load()
			go forward(server, client, generation)
			go forward(client, server, generation)
		}
	}()
	return p
}

// scanFrame appears in the stack trace of a goroutine that is counting keys.
const scanFrame = "/internal/keyspace."

// followerFailure describes a three-member cluster in which one follower is about to fail.
type followerFailure struct {
	lab      *lab.Lab
	exporter *exporter
	follower *lab.Member
	others   []string // client URLs of the members that stay healthy
	before   *metrics // scrape from before the failure
}

// othersHealthy returns an error unless the scrape reports the remaining members as a working cluster.
func (f followerFailure) othersHealthy(s *metrics) error {
	return errors.Join(
		s.up(f.others...),
		s.failing(),
		s.has("sum(member_healthy) 2", "cluster_failure_tolerance 0", "sum(endpoint_is_leader) 1", "exporter_problem none"),
	)
}

// othersUnaffected is like othersHealthy, but also requires the same metrics as before the failure.
func (f followerFailure) othersUnaffected(s *metrics) error {
	errs := []error{f.othersHealthy(s)}
	for _, url := range f.others {
		want := f.before.names(url)
		if got := s.names(url); !slices.Equal(got, want) {
			errs = append(errs, fmt.Errorf("%s has the metrics %q, want %q", url, got, want))
		}
	}
	return errors.Join(errs...)
}

// configWithScans returns a configuration that monitors a lab and counts its keys every second.
func configWithScans(l *lab.Lab) string {
	return fmt.Sprintf(`clusters:
  - name: lab
    endpoints: [%s]
    tls: {ca_file: %s, cert_file: %s, key_file: %s}
    keyspaces: [{prefix: /, interval: 1s}]
`, strings.Join(l.Endpoints(), ", "), l.CAFile(), l.ClientCert(), l.ClientKey())
}

// TestMemberFails pauses and kills members and checks that the other members' metrics are unaffected.
func TestMemberFails(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{})
	e := startExporter(t, "--config.file="+writeConfig(t, configWithScans(l)), defaultScrapeTimeout)

	leader, err := l.Leader(t.Context())
	must(t, err)
	f := followerFailure{lab: l, exporter: e, follower: l.Member((leader + 1) % 3)}
	f.others = slices.DeleteFunc(l.Endpoints(), func(url string) bool { return url == f.follower.ClientURL() })
	await(t, "the clocks have been sampled in the background", func() error {
		f.before = e.scrape(t, "/metrics")
		must(t, f.before.up(l.Endpoints()...))
		if n := len(f.before.find("endpoint_clock_skew_seconds")); n < 3 {
			return fmt.Errorf("only %d clocks are known", n)
		}
		return nil
	})

	discovering := testFollowerHangs(t, f)
	testFollowerKilled(t, f)
	testConnectionsLost(t, f)
	testLeaderHangs(t, l, e)
	testAllHang(t, l)
	check(t, discovering.recovers(t, l.Endpoints()...))
}

// startCounting starts an exporter whose configuration file comes from configWithScans, and waits for
// the first key count.
func startCounting(t *testing.T, config, timeoutFlag string) *exporter {
	t.Helper()
	e := startExporter(t, "--config.file="+config, "--web.enable-pprof", timeoutFlag)
	e.awaitSeries(t, "the keys are counted", "/metrics", "keyspace_scan_success 1")
	return e
}

// testAllHang checks that an exporter can be reloaded and stopped while all members are paused and a
// key count is blocked. It starts a new exporter because slow counts earlier in the test may have
// postponed the existing exporter's next count by minutes.
func testAllHang(t *testing.T, l *lab.Lab) {
	config := writeConfig(t, configWithScans(l))
	e := startCounting(t, config, defaultScrapeTimeout)

	for _, m := range l.Members() {
		must(t, m.Pause())
	}
	e.awaitGoroutines(t, 1, scanFrame)
	check(t, e.quickScrape(t).has("cluster_has_quorum 0", "cluster_failure_tolerance -2", `cluster_members{role="voter"} 3`))

	write(t, config, configWithScans(l)+"    probe_key: other\n")
	check(t, e.reload(t).has(http.StatusOK))
	e.stop(t)

	for _, m := range l.Members() {
		must(t, m.Resume())
	}
	must(t, l.WaitReady(t.Context()))
}

// testFollowerHangs pauses and resumes the follower. During the pause, it starts a second exporter
// with discovery enabled and returns that exporter.
func testFollowerHangs(t *testing.T, f followerFailure) *exporter {
	e := f.exporter
	url := f.follower.ClientURL()
	must(t, f.follower.Pause())

	// The first scrape reuses an established connection. The second scrape has to reconnect.
	for range 2 {
		s := e.scrape(t, "/metrics")
		check(t, s.down(url, "timeout"), f.othersUnaffected(s))
	}
	await(t, "the other members respond within a timeout from Prometheus", func() error {
		s := e.quickScrape(t)
		must(t, s.down(url, "timeout"))
		return f.othersUnaffected(s)
	})
	check(t, e.get(t, "/native?cluster=lab&url="+url, timeoutHeader, "1").has(http.StatusGatewayTimeout, url))

	// An exporter that has never seen the follower still discovers the remaining member.
	discovering := startExporter(t, append(flagsFor(f.lab, url, f.others[0]), "--etcd.discover", defaultScrapeTimeout)...)
	first := discovering.scrape(t, "/metrics")
	check(t, first.endpoints(f.lab.Endpoints()...), first.down(url, "timeout"), f.othersHealthy(first))
	await(t, "the new exporter has sampled the clocks", func() error { return f.othersUnaffected(discovering.quickScrape(t)) })

	// Connections to a hanging member do not accumulate.
	before := discovering.scrape(t, "/metrics")
	for range 20 {
		discovering.get(t, "/metrics", timeoutHeader, "0.5")
	}
	after := discovering.scrape(t, "/metrics")
	const allowedGrowth = 25
	for _, name := range []string{"go_goroutines", "process_open_fds"} {
		if after.value(t, name) > before.value(t, name)+allowedGrowth {
			t.Errorf("%s rose from %v to %v", name, before.value(t, name), after.value(t, name))
		}
	}

	must(t, f.follower.Resume(), f.lab.WaitReady(t.Context()))
	check(t, e.recovers(t, url))
	return discovering
}

func testFollowerKilled(t *testing.T, f followerFailure) {
	e := f.exporter
	url := f.follower.ClientURL()
	must(t, f.follower.Kill(), f.lab.WaitReady(t.Context()))

	// If the exporter kept waiting for the member, the reason would be "timeout".
	for range 2 {
		s := e.scrape(t, "/metrics")
		check(t, s.down(url, "refused"), f.othersUnaffected(s))
	}
	check(t, e.get(t, "/native?cluster=lab&url="+url).has(http.StatusBadGateway, url, "refused"))

	// An exporter that has never reached the member finds its name in the member list, if it can get one.
	alone := startExporter(t, flagsFor(f.lab, url)...)
	check(t,
		e.hasMemberLabel(t, url, f.follower.Name()),
		startExporter(t, flagsFor(f.lab, f.lab.Endpoints()...)...).hasMemberLabel(t, url, f.follower.Name()),
		alone.hasMemberLabel(t, url, strings.TrimPrefix(url, "https://")),
	)

	must(t, f.follower.Restart(t.Context()), f.lab.WaitReady(t.Context()))
	check(t, e.recovers(t, url), alone.recovers(t, url), alone.hasMemberLabel(t, url, f.follower.Name()))
}

// testConnectionsLost reaches the follower through a proxy that silently drops the traffic on
// established connections but accepts new connections.
func testConnectionsLost(t *testing.T, f followerFailure) {
	p := startProxy(t, f.follower.ClientURL())
	e := startExporter(t, append(flagsFor(f.lab, p.url, f.others[0], f.others[1]), defaultScrapeTimeout)...)

	for range 2 {
		must(t, e.recovers(t, p.url))
		p.blackhole()
		s := e.scrape(t, "/metrics")
		check(t, s.up(f.others...), s.down(p.url, "timeout"))
	}
	check(t, e.recovers(t, p.url))

	// A reload also succeeds without a configuration file.
	check(t, e.reload(t).has(http.StatusOK))
}

func testLeaderHangs(t *testing.T, l *lab.Lab, e *exporter) {
	index, err := l.Leader(t.Context())
	must(t, err)
	leader := l.Member(index)

	must(t, leader.Pause(), l.WaitReady(t.Context()))
	s := e.scrape(t, "/metrics")
	check(t,
		s.down(leader.ClientURL(), "timeout"),
		s.has("sum(endpoint_is_leader) 1", `distinct(endpoint_view{of="leader"}) 1`, "sum(member_healthy) 2"),
	)

	must(t, leader.Resume(), l.WaitReady(t.Context()))
	check(t, e.recovers(t, l.Endpoints()...))
}

// TestDefragmenting scrapes a member that is being defragmented, which blocks the Status RPC.
func TestDefragmenting(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Version: "3.6.16", Members: 1})
	must(t, l.Load(t.Context(), lab.LoadOptions{Keys: 300, ValueBytes: 120_000}))
	url := l.Endpoints()[0]
	e := startExporter(t, append(flagsFor(l, url), defaultScrapeTimeout)...)
	must(t, e.recovers(t, url))

	// etcd keeps the database file open until it has sent a snapshot, so the defragmentation cannot
	// finish until the stream is closed. The database is too large to fit in gRPC's buffers.
	client, err := l.Client()
	must(t, err)
	snapshotCtx, cancelSnapshot := context.WithCancel(t.Context())
	defer cancelSnapshot()
	snapshot, err := client.Snapshot(snapshotCtx)
	must(t, err)
	_, err = snapshot.Read(make([]byte, 1))
	must(t, err)

	done := make(chan error, 1)
	go func() {
		_, err := client.Defragment(t.Context(), url)
		done <- err
	}()
	await(t, "the defragmentation blocks the member", func() error {
		return e.quickScrape(t).down(url, "defragmenting")
	})

	cancelSnapshot()
	must(t, snapshot.Close(), <-done)
	check(t, e.recovers(t, url))
}

// TestHash compares the data of two members in each of several clusters. A member may have restarted after the
// compaction, and may have a flipped bit on disk.
func TestHash(t *testing.T) {
	t.Parallel()
	clusters := map[string]struct {
		version                       string
		damaged, compacted, restarted bool
	}{
		"healthy":         {version: "3.6.16", compacted: true},
		"damaged":         {version: "3.6.16", compacted: true, damaged: true},
		"restarted":       {version: "3.6.16", compacted: true, restarted: true},
		"never-compacted": {version: "3.6.16", damaged: true},
		"old":             {version: "3.4.23", compacted: true}, // cannot hash the compacted revision
	}

	config := "clusters:\n"
	for name, c := range clusters {
		l := startLab(t, lab.Options{Members: 2, TLS: lab.Plain, Version: c.version})
		config += fmt.Sprintf("  - {name: %s, endpoints: [%s], keyspaces: []}\n", name, strings.Join(l.Endpoints(), ", "))
		if name == "healthy" {
			config += fmt.Sprintf("  - {name: partial, endpoints: [%s], keyspaces: []}\n", l.Endpoints()[0])
		}
		putKeys(t, l, "/hash/", 20)

		member := l.Member(1)
		if c.damaged {
			must(t, member.Stop(t.Context()), member.AlterValue("/hash/0001"))
			must(t, member.Restart(t.Context()), l.WaitReady(t.Context()))
		}
		if c.compacted { // members compute a hash when they compact
			client, err := l.Client()
			must(t, err)
			_, err = client.Compact(t.Context(), 20, clientv3.WithCompactPhysical())
			must(t, err)
		}
		if c.restarted { // a restarted member forgets its compaction hash and computes a different hash
			must(t, member.Restart(t.Context()), l.WaitReady(t.Context()))
		}
	}
	e := startExporter(t, "--config.file="+writeConfig(t, config), "--collector.hash")

	// The exporter compares hashes 30 seconds after it has seen a compaction.
	for name, c := range clusters {
		want := "cluster_hash_consistent 1"
		if c.damaged {
			want = "cluster_hash_consistent 0"
		}
		e.awaitSeries(t, name+" is compared", "/probe?cluster="+name, want, `exporter_collector_success{collector="hash"} 1`)
	}
	check(t,
		e.scrape(t, "/probe?cluster=healthy").has("cluster_hash_revision 20"),
		e.get(t, "/?cluster=damaged").has(http.StatusOK, "EtcdDataInconsistent"),
	)

	e.awaitSeries(t, "a comparison that is impossible fails", "/probe?cluster=partial",
		"cluster_hash_consistent none", `exporter_collector_success{collector="hash"} 0`, `exporter_problem{reason="collector",collector="hash"} 1`)
}
