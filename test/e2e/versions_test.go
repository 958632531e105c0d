// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// agreeingVoters is what the exporter reports about three running voters that agree with each other.
var agreeingVoters = []string{
	"sum(member_healthy) 3",
	"sum(endpoint_is_leader) 1",
	"count(endpoint_view) 9",
	`distinct(endpoint_view{of="membership"}) 1`,
	`distinct(endpoint_view{of="leader"}) 1`,
	`distinct(endpoint_view{of="cluster_id"}) 1`,
	"exporter_problem none",
}

// healthyCluster is what the exporter reports when three agreeing voters are the only members.
var healthyCluster = append([]string{
	`cluster_members{role="voter"} 3`,
	`cluster_members{role="learner"} 0`,
	`member_info{member=""} none`,
	"cluster_quorum_size 2",
	"cluster_failure_tolerance 1",
}, agreeingVoters...)

const (
	smallQuota = 16 << 20
	quota      = 64 << 20
	// requestsPerEndpoint is the maximum number of gRPC and HTTP requests that a scrape may send to
	// one endpoint.
	requestsPerEndpoint = 6
	// responseBytesPerEndpoint is the maximum size of one endpoint's gRPC responses to a scrape.
	responseBytesPerEndpoint = 4096
)

// TestVersions takes a cluster of every etcd version through its life cycle.
func TestVersions(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			options := lab.Options{Version: version, QuotaBytes: quota, Member: map[int]lab.MemberOptions{
				1: {Args: []string{fmt.Sprintf("--quota-backend-bytes=%d", smallQuota)}},
			}}
			if version != "3.4.23" { // 3.4 cannot serve HTTP on a separate port
				options.Member[2] = lab.MemberOptions{GRPCOnly: true}
			}
			l := startLab(t, options)
			config, err := l.WriteConfig(nil)
			must(t, err)
			e := startExporter(t, "--config.file="+config)

			testHealthy(t, l, e, version)
			testOtherPorts(t, l, version)
			testCost(t, l, e)
			testCompaction(t, l, e)
			testNoSpace(t, l, e)
			testQuorumLost(t, l, e)
			testMembership(t, l, e)
		})
	}
}

func testHealthy(t *testing.T, l *lab.Lab, e *exporter, version string) {
	storageVersion := ""
	if version >= "3.6" {
		storageVersion = version[:3] + ".0"
	}

	// A member sets its storage version a few seconds after it starts, and clocks are sampled in the
	// background.
	var s *metrics
	await(t, "the storage versions and clocks are known", func() error {
		s = e.scrape(t, "/metrics")
		var errs []error
		for _, url := range l.Endpoints() {
			errs = append(errs,
				s.at(url, fmt.Sprintf("endpoint_info{storage_version=%q} 1", storageVersion)),
				checkClockBound(s, url, 500*time.Millisecond),
			)
		}
		return errors.Join(errs...)
	})
	check(t,
		s.up(l.Endpoints()...),
		s.failing(),
		s.has(healthyCluster...),
		s.has("exporter_rpc_errors_total none", "exporter_config_last_reload_successful 1"),
		s.has("count(alarm_active) 6"), // NOSPACE and CORRUPT for each of three members
	)

	for i, quotaBytes := range []int{quota, smallQuota, quota} {
		checkHealthyMember(t, s, l.Member(i), version, quotaBytes)
	}

	for role, want := range map[string]int{"server": 3, "peer": 3, "client": 1, "issuer": 1} {
		if n := len(s.find(fmt.Sprintf("%s{role=%q}", notAfter, role))); n != want {
			t.Errorf("%d %s certificates, want %d", n, role, want)
		}
	}
}

func checkHealthyMember(t *testing.T, s *metrics, m *lab.Member, version string, quotaBytes int) {
	url := m.ClientURL()
	id := fmt.Sprintf("%x", m.ID())

	want := slices.DeleteFunc(goldenEndpointMetrics(t), func(name string) bool {
		return name == "endpoint_failure" || name == "exporter_problem" || (name == "endpoint_known_issue" && version != "3.4.23")
	})
	if got := slices.DeleteFunc(s.names(url), dependsOnHost); !slices.Equal(got, want) {
		t.Errorf("%s has the metrics %q, want %q", url, got, want)
	}

	check(t, checkClockSkew(s, url, 0))
	check(t, s.at(url,
		"endpoint_has_leader 1",
		fmt.Sprintf("endpoint_db_quota_bytes %d", quotaBytes),
		fmt.Sprintf("endpoint_info{member=%q,member_id=%q,version=%q} 1", m.Name(), id, version),
		fmt.Sprintf("endpoint_revision %v", s.value(t, "cluster_revision")),
	))
	check(t, s.has(
		fmt.Sprintf(`member_info{member_id=%q,member=%q,peer_urls=%q,client_urls=%q,learner="false"} 1`,
			id, m.Name(), m.PeerURL(), url),
		fmt.Sprintf(`alarm_active{member_id=%q,member=%q,alarm="CORRUPT"} 0`, id, m.Name()),
	))

	size := s.value(t, fmt.Sprintf("endpoint_db_size_bytes{url=%q}", url))
	inUse := s.value(t, fmt.Sprintf("endpoint_db_in_use_bytes{url=%q}", url))
	if inUse <= 0 || inUse > size {
		t.Errorf("%s: %v of %v bytes in use", url, inUse, size)
	}
}

// testOtherPorts first uses http:// for a TLS port, a mistake to which each etcd version responds
// differently. It then leaves the third member's separate HTTP port out of the configuration.
func testOtherPorts(t *testing.T, l *lab.Lab, version string) {
	plain := strings.Replace(l.Endpoints()[0], "https", "http", 1)
	e := startExporter(t, "--etcd.endpoints="+plain)
	check(t, e.scrape(t, "/metrics").down(plain, "tls"))
	if version == "3.4.23" {
		return
	}

	wantQuota := fmt.Sprint(quota)
	if version < "3.6" { // before 3.6, Status does not include the quota
		wantQuota = "none"
	}

	e = startExporter(t, flagsFor(l, l.Endpoints()...)...)
	s := e.scrape(t, "/metrics")
	check(t,
		s.up(l.Endpoints()...),
		s.at(l.Endpoints()[2], "endpoint_clock_skew_seconds none", "endpoint_db_quota_bytes "+wantQuota),
		s.failing(),
	)
}

// testCost measures the load that scrapes put on etcd by comparing etcd's own counters before and after
// a series of scrapes.
func testCost(t *testing.T, l *lab.Lab, e *exporter) {
	t.Helper()
	client, err := l.Client()
	must(t, err)

	// Store a large value in the probe key to check that scrapes do not transfer the value.
	_, err = client.Put(t.Context(), "health", strings.Repeat("x", 100_000))
	must(t, err)

	// The measurement is retried because etcd occasionally writes a raft entry of its own and because
	// key counts send requests in the background.
	const scrapes = 20
	await(t, "scrapes are cheap", func() error {
		var before []*metrics
		for _, m := range l.Members() {
			before = append(before, scrapeMember(t, l, m))
		}
		for range scrapes {
			e.scrape(t, "/metrics")
		}

		for i, m := range l.Members() {
			after := scrapeMember(t, l, m)
			increase := func(selector string) float64 { return after.sum(selector) - before[i].sum(selector) }

			// Subtract this test's own request for /metrics, and add the exporter's clock request, which
			// etcd does not count.
			httpRequests := max(0, increase("promhttp_metric_handler_requests_total")-1)
			requests := (increase("grpc_server_started_total")+httpRequests)/scrapes + 1
			sent := increase("etcd_network_client_grpc_sent_bytes_total") / scrapes
			if requests < 2 || requests > requestsPerEndpoint || sent > responseBytesPerEndpoint {
				return fmt.Errorf("%s: %.1f requests and %.0f bytes per scrape", m.Name(), requests, sent)
			}
			if n := increase("etcd_server_proposals_committed_total"); n != 0 {
				return fmt.Errorf("%s: %v raft entries", m.Name(), n)
			}
		}
		return nil
	})

	_, err = client.Delete(t.Context(), "health")
	must(t, err)
}

func testCompaction(t *testing.T, l *lab.Lab, e *exporter) {
	check(t, e.scrape(t, "/metrics").has("cluster_compact_revision 0"))
	client, err := l.Client()
	must(t, err)

	for range 2 {
		putKeys(t, l, "/e2e/", 10)
		last, err := client.Get(t.Context(), "/e2e/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		must(t, err)

		revision := last.Header.Revision
		_, err = client.Compact(t.Context(), revision-3)
		must(t, err)
		e.awaitSeries(t, "the compaction is visible", "/metrics",
			fmt.Sprintf("cluster_compact_revision %d", revision-3),
			fmt.Sprintf("cluster_revision %d", revision),
		)
	}
}

// testNoSpace writes until the member with the small quota raises the NOSPACE alarm, and then recovers.
func testNoSpace(t *testing.T, l *lab.Lab, e *exporter) {
	must(t, l.FillToNoSpace(t.Context()))
	active := fmt.Sprintf(`alarm_active{member=%q,alarm="NOSPACE"} 1`, l.Member(1).Name())
	s := e.scrape(t, "/metrics")
	check(t, s.has(active), s.up(l.Endpoints()...))
	if n := s.sum("alarm_active"); n != 1 {
		t.Errorf("%v active alarms, want 1", n)
	}

	// The exporter must not list alarms with the Alarm RPC, which writes a raft entry.
	if n := scrapeMember(t, l, l.Member(0)).sum(`grpc_server_started_total{grpc_method="Alarm"}`); n != 0 {
		t.Errorf("%v Alarm requests, want 0", n)
	}

	must(t, l.RecoverSpace(t.Context()))
	if s := e.scrape(t, "/metrics"); s.sum("alarm_active") != 0 {
		t.Error("an alarm is active after it was disarmed")
	}
}

// testQuorumLost kills two of the three members, then kills the third, and finally restarts all three.
func testQuorumLost(t *testing.T, l *lab.Lab, e *exporter) {
	urls := l.Endpoints()
	lost := []string{
		`cluster_members{role="voter"} 3`,
		"sum(member_healthy) 0",
		"cluster_quorum_size 2",
		"cluster_failure_tolerance -2",
		"cluster_has_quorum 0",
		"endpoint_view none",
		"exporter_problem none",
	}

	must(t, l.Member(1).Kill(), l.Member(2).Kill())
	await(t, "the last member loses its leader", func() error { return e.quickScrape(t).has("endpoint_has_leader 0") })
	s := e.scrape(t, "/metrics", timeoutHeader, "5") // the linearizable read hangs until the timeout
	check(t,
		s.has(lost...),
		s.failing(),
		s.down(urls[1], "refused"),
		s.down(urls[2], "refused"),
		s.at(urls[0],
			"endpoint_up 1",
			"endpoint_has_leader 0",
			`endpoint_healthy{check="serializable_read"} 1`,
			`endpoint_healthy{check="linearizable_read"} 0`,
		),
	)

	must(t, l.Member(0).Kill())
	s = e.scrape(t, "/metrics")
	check(t, s.has(lost...), s.has("cluster_revision none"), s.down(urls[0], "refused"))
	for _, m := range l.Members() {
		check(t, e.hasMemberLabel(t, m.ClientURL(), m.Name()))
	}

	for _, m := range l.Members() {
		must(t, m.Restart(t.Context()))
	}
	must(t, l.WaitReady(t.Context()))
	check(t, e.recovers(t, urls...), e.scrape(t, "/metrics").has(healthyCluster...))
}

// testMembership adds a learner and then a voter that is never started.
func testMembership(t *testing.T, l *lab.Lab, e *exporter) {
	learner, err := l.AddLearner(t.Context())
	must(t, err)
	_, err = l.WriteConfig(nil)
	must(t, err, e.reload(t).has(http.StatusOK))

	// etcd confirms a membership change before the last follower has applied it.
	awaitMembership := func(what string, series ...string) {
		t.Helper()
		await(t, what, func() error {
			s := e.scrape(t, "/metrics")
			return errors.Join(
				s.failing(),
				s.has(series...),
				s.has(agreeingVoters...),
				s.has(`cluster_members{role="learner"} 1`, fmt.Sprintf(`member_info{member=%q,learner="true"} 1`, learner.Name())),
				s.at(learner.ClientURL(),
					"endpoint_up 1",
					"endpoint_has_leader 1",
					`endpoint_healthy{check="serializable_read"} 1`,
					`endpoint_healthy{check="linearizable_read"} none`,
				),
			)
		})
	}
	awaitMembership("the learner is visible",
		`cluster_members{role="voter"} 3`,
		`member_info{member=""} none`,
		"cluster_quorum_size 2",
		"cluster_failure_tolerance 1",
	)

	id, _, err := l.AddUnstarted(t.Context())
	must(t, err)
	awaitMembership("the unstarted member is visible",
		`cluster_members{role="voter"} 4`,
		"cluster_quorum_size 3",
		"cluster_failure_tolerance 0",
		fmt.Sprintf(`member_info{member_id="%x",member=""} 1`, id),
	)
}

// clockRounding is the rounding error of the clock metrics, in seconds.
const clockRounding = 1e-6

// checkClockBound returns an error unless the endpoint's clock skew has an error bound of at most maxError.
func checkClockBound(s *metrics, url string, maxError time.Duration) error {
	bound := s.sum(fmt.Sprintf("endpoint_clock_skew_error_seconds{url=%q}", url))
	if bound <= 0 || bound > maxError.Seconds()+clockRounding {
		return fmt.Errorf("the clock of %s has an error bound of %.6f s, want at most %s", url, bound, maxError)
	}
	return nil
}

// checkClockSkew returns an error if the endpoint's clock skew differs from want by more than its
// error bound. A clock without an estimate is not an error.
func checkClockSkew(s *metrics, url string, want time.Duration) error {
	estimates := s.find(fmt.Sprintf("endpoint_clock_skew_seconds{url=%q}", url))
	if len(estimates) == 0 {
		return nil
	}

	skew := valueOf(estimates[0])
	bound := s.sum(fmt.Sprintf("endpoint_clock_skew_error_seconds{url=%q}", url))
	if math.Abs(skew-want.Seconds()) > bound+clockRounding {
		return fmt.Errorf("the clock skew of %s is %.6f s ± %.6f s, want %s", url, skew, bound, want)
	}
	return nil
}

// TestClockSkew runs two members with wrong clocks. Every estimate must be correct within its error
// bound, and the bounds must converge.
func TestClockSkew(t *testing.T) {
	t.Parallel()
	skews := []time.Duration{0, 2500 * time.Millisecond, -5 * time.Minute}
	l := startLab(t, lab.Options{
		Version: "3.6.16",
		Member:  map[int]lab.MemberOptions{1: {ClockSkew: skews[1]}, 2: {ClockSkew: skews[2]}},
	})
	e := startExporter(t, flagsFor(l, l.Endpoints()...)...)

	checkClocks := func(s *metrics, maxError time.Duration) error {
		var errs []error
		for i, url := range l.Endpoints() {
			must(t, checkClockSkew(s, url, skews[i]))
			errs = append(errs, checkClockBound(s, url, maxError))
		}
		return errors.Join(errs...)
	}

	const initialError = 500 * time.Millisecond
	await(t, "all clocks have an estimate", func() error { return checkClocks(e.scrape(t, "/metrics"), initialError) })

	await(t, "all error bounds are below 50 ms", func() error {
		s := e.scrape(t, "/metrics")
		must(t, checkClocks(s, initialError)) // no scrape may lose an estimate
		return checkClocks(s, 50*time.Millisecond)
	})

	// The exporter doubts its own clock only if no member agrees with it.
	check(t, e.scrape(t, "/metrics").has("exporter_problem none"))
	outvoted := startExporter(t, flagsFor(l, l.Endpoints()[1:]...)...)
	outvoted.awaitSeries(t, "the exporter's clock differs", "/metrics", `exporter_problem{reason="clock"} 1`)

	// The median is the correct clock, so the other two differ from it.
	text := runStatus(t, flagsFor(l, l.Endpoints()...), exitWarning, "EtcdClockSkew", l.Endpoints()[2]+": by at least")
	check(t, containsNone(text, l.Endpoints()[0]+": by at least"))
}
