// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
)

// endpointMetrics are the metrics of every endpoint that is up.
var endpointMetrics = []string{
	"certificate_not_after_timestamp_seconds", "certificate_not_before_timestamp_seconds", "endpoint_check_duration_seconds",
	"endpoint_clock_skew_error_seconds", "endpoint_clock_skew_seconds",
	"endpoint_db_in_use_bytes", "endpoint_db_quota_bytes", "endpoint_db_size_bytes", "endpoint_disk_free_bytes", "endpoint_disk_size_bytes",
	"endpoint_has_leader", "endpoint_healthy", "endpoint_info", "endpoint_is_leader", "endpoint_is_learner",
	"endpoint_raft_applied_index", "endpoint_raft_index", "endpoint_raft_term", "endpoint_revision", "endpoint_up", "endpoint_view",
}

// healthyCluster is what the exporter reports about three healthy members.
var healthyCluster = []string{
	`cluster_members{role="voter"} 3`, `cluster_members{role="learner"} 0`, "cluster_members_unstarted 0", "cluster_voters_healthy 3",
	"cluster_quorum_size 2", "cluster_failure_tolerance 1", "cluster_has_leader 1", "cluster_endpoints_unlisted 0", "cluster_members_unmonitored 0",
	`cluster_views{of="membership"} 1`, `cluster_views{of="leader"} 1`, `cluster_views{of="cluster_id"} 1`,
}

const (
	smallQuota = 16 << 20
	quota      = 64 << 20
	// requestsPerEndpoint is the limit for a scrape, gRPC and HTTP together.
	requestsPerEndpoint = 6
)

// TestVersions takes a cluster of each version through its life.
func TestVersions(t *testing.T) {
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			options := lab.Options{Version: version, QuotaBytes: quota, Member: map[int]lab.MemberOptions{
				1: {Args: []string{fmt.Sprintf("--quota-backend-bytes=%d", smallQuota)}},
			}}
			if version != "3.4.23" { // it cannot serve HTTP on another port
				options.Member[2] = lab.MemberOptions{GRPCOnly: true}
			}
			l := startLab(t, options)
			config, err := l.WriteConfig(nil)
			must(t, err)
			e := startExporter(t, "--config.file="+config, "--scrape.timeout=2s")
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

var reservedLabels = regexp.MustCompile(`[{,](endpoint|instance|job|namespace|pod|service|container|cluster)=`)

func testHealthy(t *testing.T, l *lab.Lab, e *exporter, version string) {
	names, storage := endpointMetrics, ""
	if version == "3.4.23" {
		names = slices.Sorted(slices.Values(append(slices.Clone(names), "endpoint_known_issue")))
	}
	if version >= "3.6" { // known some seconds after the start
		storage = version[:3] + ".0"
	}
	await(t, "the members know their storage version", func() error {
		s := e.scrape(t, "/metrics")
		var errs []error
		for _, url := range l.Endpoints() {
			errs = append(errs, s.at(url, fmt.Sprintf("endpoint_info{storage_version=%q} 1", storage)))
		}
		return errors.Join(errs...)
	})
	s := e.scrape(t, "/metrics")
	check(t, s.has(healthyCluster...), s.failing(), s.has("exporter_rpc_errors_total none", "exporter_config_last_reload_successful 1"), s.up(l.Endpoints()...))
	for i, m := range l.Members() {
		url, id, bytes := m.ClientURL(), fmt.Sprintf("%x", m.ID()), quota
		if i == 1 {
			bytes = smallQuota
		}
		dependsOnHost := func(name string) bool { return name == "endpoint_disk_free_inodes" }
		if got := slices.DeleteFunc(s.names(url), dependsOnHost); !slices.Equal(got, names) {
			t.Errorf("%s has the metrics %q, want %q", url, got, names)
		}
		check(t, clockWithin(s, url, 0), s.at(url, "endpoint_has_leader 1", "endpoint_is_learner 0", fmt.Sprintf("endpoint_db_quota_bytes %d", bytes),
			fmt.Sprintf("endpoint_info{member=%q,member_id=%q,version=%q} 1", m.Name(), id, version),
			fmt.Sprintf("endpoint_revision %v", s.value(t, "cluster_revision"))),
			s.has(fmt.Sprintf(`member_info{member_id=%q,member=%q,peer_urls=%q,client_urls=%q,learner="false"} 1`, id, m.Name(), m.PeerURL(), url),
				fmt.Sprintf("member_started{member_id=%q} 1", id), fmt.Sprintf(`alarm_active{member_id=%q,member=%q,alarm="CORRUPT"} 0`, id, m.Name())))
		size, used := s.value(t, fmt.Sprintf("endpoint_db_size_bytes{url=%q}", url)), s.value(t, fmt.Sprintf("endpoint_db_in_use_bytes{url=%q}", url))
		if used <= 0 || used > size {
			t.Errorf("%s: %v of %v bytes in use", url, used, size)
		}
	}
	if leaders, alarms := s.sum("endpoint_is_leader"), len(s.find("alarm_active")); leaders != 1 || alarms != 6 {
		t.Errorf("%v leaders, %d series of alarms", leaders, alarms)
	}
	for role, want := range map[string]int{"server": 3, "peer": 3, "client": 1, "issuer": 1} {
		if n := len(s.find(fmt.Sprintf("%s{role=%q}", notAfter, role))); n != want {
			t.Errorf("%d certificates of the role %s, want %d", n, role, want)
		}
	}
	if found := reservedLabels.FindString(s.text); found != "" {
		t.Errorf("a metric has the label %s, which belongs to the scrape configuration", found)
	}
}

// testOtherPorts uses http:// for a TLS port, which versions answer in different ways, and a
// member that serves HTTP on a port which is not configured.
func testOtherPorts(t *testing.T, l *lab.Lab, version string) {
	plain := strings.Replace(l.Endpoints()[0], "https", "http", 1)
	check(t, startExporter(t, "--etcd.endpoints="+plain).scrape(t, "/metrics").down(plain, "tls"))
	if version == "3.4.23" {
		return
	}
	s := startExporter(t, flagsFor(l, l.Endpoints()...)...).scrape(t, "/metrics")
	bytes, failing := fmt.Sprint(quota), []string{"clock"}
	if version < "3.6" { // Status has the quota since 3.6
		bytes, failing = "none", []string{"clock", "status"}
	}
	check(t, s.up(l.Endpoints()...), s.failing(failing...),
		s.at(l.Endpoints()[2], "endpoint_clock_skew_seconds none", "endpoint_db_quota_bytes "+bytes))
}

// testCost compares etcd's own counters before and after some scrapes.
func testCost(t *testing.T, l *lab.Lab, e *exporter) {
	t.Helper()
	client, err := l.Client()
	must(t, err)
	_, err = client.Put(t.Context(), "health", strings.Repeat("x", 100_000)) // the value of the probe key must not be sent
	must(t, err)
	const scrapes = 20
	// etcd itself writes an entry from time to time, and counts of keys are requests, too.
	await(t, "scrapes are cheap", func() error {
		var before []*metrics
		for _, m := range l.Members() {
			before = append(before, native(t, l, m))
		}
		for range scrapes {
			e.scrape(t, "/metrics")
		}
		for i, m := range l.Members() {
			after := native(t, l, m)
			grown := func(selector string) float64 { return after.sum(selector) - before[i].sum(selector) }
			// One scrape of the member's metrics is ours. etcd does not count the request for the clock.
			requests := (grown("grpc_server_started_total")+max(0, grown("promhttp_metric_handler_requests_total")-1))/scrapes + 1
			sent := grown("etcd_network_client_grpc_sent_bytes_total") / scrapes
			if requests < 2 || requests > requestsPerEndpoint || sent > 4096 {
				return fmt.Errorf("%s: %.1f requests and %.0f bytes per scrape", m.Name(), requests, sent)
			}
			if n := grown("etcd_server_proposals_committed_total"); n != 0 {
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
		_, err = client.Compact(t.Context(), last.Header.Revision-3)
		must(t, err)
		await(t, "the compaction is visible", func() error {
			return e.scrape(t, "/metrics").has(fmt.Sprintf("cluster_compact_revision %d", last.Header.Revision-3), fmt.Sprintf("cluster_revision %d", last.Header.Revision))
		})
	}
}

// testNoSpace fills the member with the small quota.
func testNoSpace(t *testing.T, l *lab.Lab, e *exporter) {
	must(t, l.FillToNoSpace(t.Context()))
	active := fmt.Sprintf(`alarm_active{member=%q,alarm="NOSPACE"} 1`, l.Member(1).Name())
	s := e.scrape(t, "/metrics")
	check(t, s.has(active), s.up(l.Endpoints()...))
	if n := s.sum("alarm_active"); n != 1 {
		t.Errorf("%v alarms", n)
	}
	// AlarmList would write a raft entry.
	if n := native(t, l, l.Member(0)).sum(`grpc_server_started_total{grpc_method="Alarm"}`); n != 0 {
		t.Errorf("%v calls of Alarm", n)
	}
	must(t, l.RecoverSpace(t.Context()))
	if s := e.scrape(t, "/metrics"); s.sum("alarm_active") != 0 {
		t.Error("an alarm is active after it was disarmed")
	}
}

// testQuorumLost kills two of three members, then the last, then restarts all.
func testQuorumLost(t *testing.T, l *lab.Lab, e *exporter) {
	urls := l.Endpoints()
	must(t, l.Member(1).Kill(), l.Member(2).Kill())
	await(t, "the last member loses its leader", func() error { return e.scrape(t, "/metrics").has("cluster_has_leader 0") })
	s := e.scrape(t, "/metrics")
	lost := []string{`cluster_members{role="voter"} 3`, "cluster_voters_healthy 0", "cluster_quorum_size 2", "cluster_failure_tolerance -2", `cluster_views{of="leader"} 0`}
	check(t, s.has(lost...), s.failing(), s.down(urls[1], "refused"), s.down(urls[2], "refused"),
		s.at(urls[0], "endpoint_up 1", "endpoint_has_leader 0", `endpoint_healthy{check="serializable_read"} 1`, `endpoint_healthy{check="linearizable_read"} 0`))

	must(t, l.Member(0).Kill())
	s = e.scrape(t, "/metrics")
	check(t, s.has(lost...), s.has("cluster_revision none"), s.down(urls[0], "refused"))
	if s.took > fast {
		t.Errorf("the scrape took %s, although all connections are refused at once", s.took)
	}
	for _, m := range l.Members() {
		must(t, m.Restart(t.Context()))
	}
	must(t, l.WaitReady(t.Context()))
	check(t, e.upAgain(t, urls...), e.scrape(t, "/metrics").has(healthyCluster...))
}

// testMembership adds a learner, and a voter that is never started.
func testMembership(t *testing.T, l *lab.Lab, e *exporter) {
	learner, err := l.AddLearner(t.Context())
	must(t, err)
	_, err = l.WriteConfig(nil)
	must(t, err, e.reload(t).has(200))
	want := slices.Clone(healthyCluster)
	want[1] = `cluster_members{role="learner"} 1`
	changed := func() error { // etcd reports the change before the last follower has applied it
		s := e.scrape(t, "/metrics")
		return errors.Join(s.has(want...), s.failing(), s.at(learner.ClientURL(), "endpoint_up 1", "endpoint_is_learner 1", "endpoint_has_leader 1",
			`endpoint_healthy{check="serializable_read"} 1`, `endpoint_healthy{check="linearizable_read"} none`))
	}
	await(t, "the learner is visible", changed)
	id, _, err := l.AddUnstarted(t.Context())
	must(t, err)
	want[0], want[2], want[4], want[5] = `cluster_members{role="voter"} 4`, "cluster_members_unstarted 1", "cluster_quorum_size 3", "cluster_failure_tolerance 0"
	await(t, "the unstarted member is visible", changed)
	check(t, e.scrape(t, "/metrics").has(fmt.Sprintf("member_started{member_id=\"%x\"} 0", id)))
}

// clockWithin returns an error unless the clock skew is right within its error bound.
func clockWithin(s *metrics, url string, want time.Duration) error {
	skew, bound := s.sum(fmt.Sprintf("endpoint_clock_skew_seconds{url=%q}", url)), s.sum(fmt.Sprintf("endpoint_clock_skew_error_seconds{url=%q}", url))
	const rounding = 1e-6
	if off := skew - want.Seconds(); max(off, -off) > bound+rounding || bound <= 0 || bound > 0.5+rounding {
		return fmt.Errorf("clock of %s: %.6f s ± %.6f s, want %s", url, skew, bound, want)
	}
	return nil
}

// TestClockSkew has two members whose clocks are wrong.
func TestClockSkew(t *testing.T) {
	t.Parallel()
	skews := []time.Duration{0, 2500 * time.Millisecond, -5 * time.Minute}
	l := startLab(t, lab.Options{Version: "3.6.16", Member: map[int]lab.MemberOptions{1: {ClockSkew: skews[1]}, 2: {ClockSkew: skews[2]}}})
	e := startExporter(t, flagsFor(l, l.Endpoints()...)...)
	await(t, "all error bounds are below 50 ms", func() error {
		s := e.scrape(t, "/metrics")
		for i, url := range l.Endpoints() {
			must(t, clockWithin(s, url, skews[i])) // in every scrape
			if bound := s.sum(fmt.Sprintf("endpoint_clock_skew_error_seconds{url=%q}", url)); bound > 0.05 {
				time.Sleep(500 * time.Millisecond)
				return fmt.Errorf("%s: %v s", url, bound)
			}
		}
		return nil
	})
}
