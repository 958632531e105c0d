// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// Names of etcd's own series. The ones that end with a comma or an opening brace are incomplete, and
// are passed to the histogram function as prefixes.
const (
	hasLeader       = "etcd_server_has_leader"
	leaderChanges   = "etcd_server_leader_changes_seen_total"
	failedProposals = "etcd_server_proposals_failed_total"
	quotaBytes      = "etcd_server_quota_backend_bytes"
	sizeBytes       = "etcd_mvcc_db_total_size_in_bytes"
	inUseBytes      = "etcd_mvcc_db_total_size_in_use_in_bytes"

	kvLabels      = `grpc_type="unary",grpc_service="etcdserverpb.KV",`
	startedReads  = `grpc_server_started_total{` + kvLabels + `grpc_method="Range"}`
	startedWrites = `grpc_server_started_total{` + kvLabels + `grpc_method="Txn"}`
	goodReads     = `grpc_server_handled_total{` + kvLabels + `grpc_method="Range",grpc_code="OK"}`
	goodWrites    = `grpc_server_handled_total{` + kvLabels + `grpc_method="Txn",grpc_code="OK"}`
	failedWrites  = `grpc_server_handled_total{` + kvLabels + `grpc_method="Txn",grpc_code="Unavailable"}`

	readSeconds      = `grpc_server_handling_seconds_bucket{` + kvLabels + `grpc_method="Range",`
	writeSeconds     = `grpc_server_handling_seconds_bucket{` + kvLabels + `grpc_method="Txn",`
	roundTripSeconds = `etcd_network_peer_round_trip_time_seconds_bucket{To="a1",`
	fsyncSeconds     = `etcd_disk_wal_fsync_duration_seconds_bucket{`
	commitSeconds    = `etcd_disk_backend_commit_duration_seconds_bucket{`
)

// defaultQuota is etcd's default value for --quota-backend-bytes.
const defaultQuota = 2 << 30

func serverID(member int) string { return fmt.Sprintf(`etcd_server_id{server_id="a%d"}`, member) }

// counterpart pairs an upstream alert with our alert for the same fault. The fault is just above
// upstream's threshold.
type counterpart struct {
	upstream string
	severity string // The severity of the upstream alert.
	ours     string
	fault    metrics // These replace the metrics of a healthy member.
	down     bool    // The faulty members cannot be scraped after five minutes.
	members  int     // The number of faulty members, out of three. The default is 1.
	minutes  int     // The time until both alerts have fired. The default is 30.
}

var counterparts = []counterpart{
	{upstream: "etcdMembersDown", severity: "warning", ours: "EtcdMemberDown", down: true},
	{upstream: "etcdInsufficientMembers", severity: "critical", ours: "EtcdQuorumLost", down: true, members: 2},
	{
		upstream: "etcdNoLeader",
		severity: "critical",
		ours:     "EtcdQuorumLost",
		fault:    metrics{hasLeader: "1x5 " + constant(0)},
		members:  3,
	},
	{
		upstream: "etcdNoLeader",
		severity: "critical",
		ours:     "EtcdMemberDown",
		fault:    metrics{hasLeader: "1x5 " + constant(0)},
	},
	{
		upstream: "etcdHighNumberOfLeaderChanges",
		severity: "warning",
		ours:     "EtcdLeaderChanges",
		fault:    metrics{leaderChanges: "1x10 2 2 3 3 4 4 " + constant(5)},
		members:  3,
	},
	{
		upstream: "etcdHighNumberOfFailedGRPCRequests",
		severity: "warning",
		ours:     "EtcdRequestsFailing",
		fault:    metrics{goodWrites: perMinute(989), failedWrites: perMinute(11)},
	},
	{
		upstream: "etcdHighNumberOfFailedGRPCRequests",
		severity: "critical",
		ours:     "EtcdRequestsFailing",
		fault:    metrics{goodWrites: perMinute(949), failedWrites: perMinute(51)},
	},
	{
		upstream: "etcdGRPCRequestsSlow",
		severity: "critical",
		ours:     "EtcdRequestsSlow",
		fault:    histogram(writeSeconds, 0.1, 0.25, 16), // 0.156 s
	},
	{
		upstream: "etcdMemberCommunicationSlow",
		severity: "warning",
		ours:     "EtcdPeerUnreachable",
		fault:    histogram(roundTripSeconds, 0.1024, 0.2048, 20), // 0.154 s
	},
	{
		upstream: "etcdHighNumberOfFailedProposals",
		severity: "warning",
		ours:     "EtcdRequestsFailing",
		fault:    metrics{failedProposals: perMinute(306)},
		minutes:  35,
	},
	{
		upstream: "etcdHighFsyncDurations",
		severity: "warning",
		ours:     "EtcdDiskSlow",
		fault:    histogram(fsyncSeconds, 0.256, 0.512, 300), // 0.503 s
	},
	{
		upstream: "etcdHighFsyncDurations",
		severity: "critical",
		ours:     "EtcdDiskSlow",
		fault:    histogram(fsyncSeconds, 0.512, 1.024, 300), // 1.007 s
	},
	{
		upstream: "etcdHighCommitDurations",
		severity: "warning",
		ours:     "EtcdDiskSlow",
		fault:    histogram(commitSeconds, 0.128, 0.256, 300), // 0.252 s
	},
	{
		upstream: "etcdDatabaseQuotaLowSpace",
		severity: "critical",
		ours:     "EtcdQuotaLow",
		fault:    metrics{sizeBytes: constant(2045e6), inUseBytes: constant(2045e6)},
	},
	{
		upstream: "etcdExcessiveDatabaseGrowth",
		severity: "warning",
		ours:     "EtcdQuotaLow",
		// The database is full after 247 minutes.
		fault:   metrics{sizeBytes: perMinute(8.7e6), inUseBytes: perMinute(8.7e6)},
		minutes: 150,
	},
	{
		upstream: "etcdDatabaseHighFragmentationRatio",
		severity: "warning",
		ours:     "EtcdFragmented",
		fault:    metrics{sizeBytes: constant(214e6), inUseBytes: constant(106e6)},
		minutes:  130,
	},
}

// TestUpstreamCounterparts checks that one of our alerts fires for each upstream alert, using only
// etcd's own metrics.
func TestUpstreamCounterparts(t *testing.T) {
	upstream := upstreamRules(t)
	for _, group := range readGroups(t, upstream) {
		for _, rule := range group.Rules {
			severity := rule.Labels["severity"]
			covers := func(c counterpart) bool { return c.upstream == rule.Alert && c.severity == severity }
			if !slices.ContainsFunc(counterparts, covers) {
				t.Errorf("%s (%s) has no counterpart", rule.Alert, severity)
			}
		}
	}

	files := append(ruleFiles(t, "etcd"), upstream)
	t.Run("healthy", func(t *testing.T) {
		testRules(t, files, counterpart{}.input(), []check{{alerts: anyAlert, minute: 150, fired: false}})
	})

	for _, c := range counterparts {
		t.Run(c.upstream+" "+c.severity, func(t *testing.T) {
			minute := cmp.Or(c.minutes, 30)
			testRules(t, files, c.input(), []check{
				{alerts: fmt.Sprintf("alertname=%q, severity=%q", c.upstream, c.severity), minute: minute, fired: true},
				{alerts: fmt.Sprintf("alertname=%q", c.ours), minute: minute, fired: true},
			})
		})
	}
}

// input returns the series of three members.
func (c counterpart) input() (all []series) {
	for i := range 3 {
		member := healthyMember(i)
		faulty := i < cmp.Or(c.members, 1)
		switch {
		case faulty && c.down:
			member = metrics{"up": "1x5 " + constant(0), serverID(i): "1x5 stale", hasLeader: "1x5 stale"}
		case faulty:
			maps.Copy(member, c.fault)
		}

		all = append(all, member.forInstance(fmt.Sprintf("192.0.2.%d:2381", i+1))...)
	}
	return all
}

func healthyMember(i int) metrics {
	member := metrics{
		"up":            constant(1),
		serverID(i):     constant(1),
		hasLeader:       constant(1),
		leaderChanges:   constant(1),
		failedProposals: constant(0),
		quotaBytes:      constant(defaultQuota),
		sizeBytes:       constant(120e6),
		inUseBytes:      constant(106e6),
		startedReads:    perMinute(1000),
		startedWrites:   perMinute(1000),
		goodReads:       perMinute(1000),
		goodWrites:      perMinute(1000),
		failedWrites:    constant(0),
	}

	maps.Copy(member, histogram(readSeconds, 0.1, 0.25, 0))
	maps.Copy(member, histogram(writeSeconds, 0.1, 0.25, 0))
	return member
}

// histogram returns buckets with 1,000 observations per minute. The slow observations are between
// lower and upper, in seconds, and all others are below lower. The comments in counterparts give
// the resulting 99th percentiles.
func histogram(prefix string, lower, upper float64, slow int64) metrics {
	return metrics{
		fmt.Sprintf(`%sle="%g"}`, prefix, lower): perMinute(1000 - slow),
		fmt.Sprintf(`%sle="%g"}`, prefix, upper): perMinute(1000),
		prefix + `le="+Inf"}`:                    perMinute(1000),
	}
}
