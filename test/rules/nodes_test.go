// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// node is the state of a control plane node during one minute. Each node runs a member and the Helm
// chart's pods.
type node struct {
	off       bool // The node has no power.
	removed   bool // The node was removed from etcd and from Kubernetes.
	cutOff    bool // The node is cut off from the other nodes but not from Prometheus.
	unscraped bool // Only the node's exporter is down.
	full      bool // The node's exporter sees full databases and the NOSPACE alarm.

	// Additional samples from the node's exporter and remediator.
	exporter   samples
	remediator samples
}

// samples maps NAME or NAME{LABELS} to a value.
type samples map[string]float64

// nodes holds the nodes cp0 through cp2, at 10.0.0.0 through 10.0.0.2.
type nodes [3]node

// boolToFloat returns 1 for true and 0 for false.
func boolToFloat(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// reaches reports whether one node can reach the member on another.
func (n *nodes) reaches(from, to int) bool {
	if n[to].off || n[to].removed {
		return false
	}

	partitioned := n[from].cutOff || n[to].cutOff
	return from == to || !partitioned
}

// observed returns the samples that a node's exporter reports.
func (n *nodes) observed(by int) samples {
	var voters, reached int
	for i := range n {
		voters += int(boolToFloat(!n[i].removed))
		reached += int(boolToFloat(n.reaches(by, i)))
	}
	hasQuorum := reached > voters/2

	s := samples{
		`etcdops_exporter_shard_info{shard="0",shards="1"}`:    1,
		`etcdops_exporter_cluster_config_valid{name="prod"}`:   1,
		`etcdops_exporter_collector_success{collector="etcd"}`: 1,
		`etcdops_cluster_members{role="voter"}`:                float64(voters),
		"etcdops_cluster_quorum_size":                          float64(voters/2 + 1),
		"etcdops_cluster_has_quorum":                           boolToFloat(hasQuorum),
	}

	for i := range n {
		if n[i].removed {
			continue
		}

		url := fmt.Sprintf(`url="https://10.0.0.%d:2379"`, i)
		member := fmt.Sprintf(`member="cp%d",member_id="a%d"`, i, i)

		s["etcdops_endpoint_up{"+url+"}"] = boolToFloat(n.reaches(by, i))
		s[`etcdops_member_info{learner="false",`+member+"}"] = 1
		s["etcdops_member_healthy{"+member+"}"] = boolToFloat(hasQuorum && n.reaches(by, i))
		s[`etcdops_alarm_active{alarm="NOSPACE",`+member+"}"] = boolToFloat(n[by].full && i == 0)

		if n.reaches(by, i) {
			s["etcdops_endpoint_info{"+url+","+member+"}"] = 1
			s["etcdops_endpoint_db_size_bytes{"+url+"}"] = 1e7 + 1e9*boolToFloat(n[by].full)
			s["etcdops_endpoint_db_quota_bytes{"+url+"}"] = 1e9
			s[`etcdops_endpoint_view{of="membership",`+url+"}"] = 1
		}
	}

	maps.Copy(s, n[by].exporter)
	return s
}

// scraped returns all samples for one minute, with their target labels.
func (n *nodes) scraped() samples {
	all := samples{}
	add := func(target string, isUp bool, s samples) {
		all["up{"+target+"}"] = boolToFloat(isUp)
		if !isUp {
			return
		}

		for key, value := range s {
			name, labels, _ := strings.Cut(strings.TrimSuffix(key, "}"), "{")
			all[name+"{"+target+","+labels+"}"] = value
		}
	}

	for i, node := range n {
		if node.removed {
			continue
		}

		exporter := fmt.Sprintf(`cluster="prod",instance="10.0.0.%d:10379"`, i)
		isUp := !node.off && !node.unscraped
		observed := n.observed(i)

		add(`job="etcd_exporter",`+exporter, isUp, observed)
		add(`job="etcd",via="etcd_exporter",`+exporter, isUp, samples{
			"etcd_server_has_leader":                          observed["etcdops_cluster_has_quorum"],
			fmt.Sprintf(`etcd_server_id{server_id="a%d"}`, i): 1,
		})

		if node.remediator != nil {
			add(fmt.Sprintf(`job="etcd_remediator",instance="10.0.0.%d:10380"`, i), !node.off, node.remediator)
		}
	}

	return all
}

// simulate returns the series for three nodes. For each minute, it starts with healthy nodes and calls change
// to modify them.
func simulate(minutes int, change func(minute int, n *nodes)) series {
	values := map[string][]string{}
	for minute := range minutes + 1 {
		var n nodes
		change(minute, &n)

		for name, value := range n.scraped() {
			if values[name] == nil {
				values[name] = slices.Repeat([]string{"stale"}, minutes+1)
			}
			values[name][minute] = strconv.FormatFloat(value, 'f', -1, 64)
		}
	}

	s := series{}
	for name, all := range values {
		s[name] = strings.Join(all, " ")
	}
	return s
}

// store returns the samples of a readable backup store whose backups and drills are due every ten minutes.
func store(more ...samples) samples {
	s := samples{
		`etcdops_backup_interval_seconds{store="local"}`:               600,
		`etcdops_backup_restore_drill_interval_seconds{store="local"}`: 600,
		`etcdops_backup_store_up{store="local"}`:                       1,
	}

	for _, m := range more {
		maps.Copy(s, m)
	}
	return s
}

// backup returns the samples of a backup that was taken in the given minute.
func backup(minute int, isValid bool) samples {
	s := samples{
		`etcdops_backup_timestamp_seconds{store="local"}`: float64(60 * minute),
		`etcdops_backup_verified{store="local"}`:          boolToFloat(isValid),
	}

	if isValid {
		s[`etcdops_backup_valid_timestamp_seconds{store="local"}`] = float64(60 * minute)
	}
	return s
}

// drill returns the samples of a restore drill that ran in the given minute.
func drill(minute int, succeeded bool) samples {
	return samples{
		`etcdops_backup_restore_drill_timestamp_seconds{store="local"}`: float64(60 * minute),
		`etcdops_backup_restore_drill_success{store="local"}`:           boolToFloat(succeeded),
	}
}

// replica returns the samples of a remediator that has nothing to do.
func replica() samples {
	return samples{`etcdops_remediation_paused{cluster="prod"}`: 0}
}

func memberDown(name string) string {
	return fmt.Sprintf(`EtcdMemberDown{cluster="prod",member=%q}`, name)
}

// TestNodes runs an exporter and a remediator on each of three nodes.
func TestNodes(t *testing.T) {
	t.Parallel()

	const (
		noSpace     = `EtcdAlarmNoSpace{cluster="prod",member="cp0"}`
		stale       = `EtcdBackupStale{cluster="prod",store="local"}`
		invalid     = `EtcdBackupInvalid{cluster="prod",store="local"}`
		unreachable = `EtcdRemediatorUnreachable{cluster="prod"}`
		events      = `etcdops_keyspace_group_keys{prefix="/registry/",group="events"}`
		recovered   = `etcdops_remediation_last_success_timestamp_seconds{cluster="prod",action="recover_space"}`
	)
	unreadable := samples{`etcdops_backup_store_up{store="local"}`: 0}

	for _, test := range []struct {
		name    string
		change  func(minute int, n *nodes)
		more    series
		periods []period
	}{
		{
			name: "nothing is pending after installing, after a rolling restart, or when another exporter takes over key counting",
			change: func(minute int, n *nodes) {
				for i := range n {
					n[i].exporter = store()
					n[i].remediator = replica()
					if minute == 23+i {
						n[i].remediator = nil
					}
				}

				n[1].exporter = store(backup(minute, true), drill(minute, true))
				if minute <= 20 {
					n[0].exporter[events] = 60000
				}
				if minute >= 19 {
					n[2].exporter[events] = 60000
				}
			},
			periods: []period{{from: 2, to: 35, pending: true}},
		},
		{
			name: "the node with the backups loses power and is removed when another has taken over",
			change: func(minute int, n *nodes) {
				for i := range n {
					n[i].exporter = store()
					n[i].remediator = replica()
				}

				n[2].exporter = store(backup(minute, true), drill(minute, true))
				n[2].off = minute >= 15
				n[2].removed = minute >= 36
				if minute >= 33 {
					n[0].exporter = store(backup(minute, true), drill(minute, true))
				}
			},
			periods: []period{
				{from: 21, to: 21, want: []string{memberDown("cp2")}},
				{from: 17, to: 50, pending: true, want: []string{memberDown("cp2")}},
				{from: 54, to: 56, pending: true},
			},
		},
		{
			name: "two nodes lose power",
			change: func(minute int, n *nodes) {
				n[0].off = minute >= 3
				n[1].off = minute >= 3
			},
			periods: []period{
				{from: 6, to: 6, want: []string{`EtcdQuorumLost{cluster="prod"}`}},
				{from: 9, to: 9, want: []string{
					`EtcdQuorumLost{cluster="prod"}`, memberDown("cp0"), memberDown("cp1"), memberDown("cp2"),
				}},
			},
		},
		{
			name: "a node dies under NOSPACE, and the others recover",
			change: func(minute int, n *nodes) {
				for i := range n {
					n[i].full = minute < 4
				}

				n[2].off = minute >= 3
			},
			periods: []period{
				{from: 3, to: 3, want: []string{noSpace}},
				{from: 5, to: 5, pending: true, want: []string{
					memberDown("cp2"), `EtcdQuotaLow{cluster="prod",member="cp2"}`,
				}},
				{from: 9, to: 9, pending: true, want: []string{memberDown("cp2")}},
			},
		},
		{
			name: "an exporter is cut off and misses a recovery, a deletion, and a new member list",
			change: func(minute int, n *nodes) {
				n[0].exporter = samples{events: 100}
				n[2].cutOff = minute >= 1
				n[2].full = minute >= 2
				if minute >= 2 {
					n[2].exporter = samples{
						events: 200000,
						`etcdops_endpoint_view{of="membership",url="https://10.0.0.2:2379"}`: 2,
						`etcdops_endpoint_db_size_bytes{url="https://10.0.0.2:2379"}`:        1e7,
						`etcdops_exporter_collector_success{collector="members"}`:            0,
					}
				}
			},
			periods: []period{{to: 20, want: []string{memberDown("cp2")}}},
		},
		{
			name: "an exporter is down, and later another node is off",
			change: func(minute int, n *nodes) {
				n[0].unscraped = minute >= 2
				n[1].off = minute >= 19
			},
			periods: []period{
				{to: 18, want: []string{`EtcdMonitoringDegraded{cluster="prod",reason="exporter",instance="10.0.0.0:10379"}`}},
				{from: 25, to: 25, pending: true, want: []string{
					`EtcdMonitoringDegraded{cluster="prod",reason="exporter",instance="10.0.0.0:10379"}`, memberDown("cp1"),
				}},
			},
		},
		{
			name: "each fault fires one alert, whether one node reports it or all do",
			change: func(minute int, n *nodes) {
				for i := range n {
					n[i].exporter = samples{
						"etcdops_exporter_config_last_reload_successful":         0,
						`etcdops_exporter_collector_success{collector="status"}`: boolToFloat(i != 1),
					}
					n[i].remediator = replica()
					n[i].remediator[`etcdops_remediation_runs_total{cluster="prod",action="recover_space",outcome="failed"}`] = boolToFloat(minute > 2)
				}

				n[minute/7].exporter[events] = 200000 // A different exporter counts the keys every 7 minutes.
				n[0].exporter[`etcdops_endpoint_disk_free_bytes{url="https://10.0.0.0:2379"}`] = 1e6
			},
			more: cluster{flood: true}.apiserver(apiserver),
			periods: []period{{to: 20, want: []string{
				degraded("prod", "configuration"),
				`EtcdMonitoringDegraded{cluster="prod",reason="collector",collector="status"}`,
				`EtcdRemediationFailed{cluster="prod",action="recover_space",reason="failed"}`,
				`EtcdKeysFlood{cluster="prod",group="events",source="exporter"}`,
				`EtcdDiskLow{cluster="prod",member="cp0",disk="data"}`,
			}}},
		},
		{
			name: "only the newest result counts, not older failures on other nodes",
			change: func(minute int, n *nodes) {
				n[0].exporter = store(backup(1, false), drill(1, false), samples{
					"etcdops_cluster_hash_consistent":        0,
					"etcdops_cluster_hash_timestamp_seconds": 1,
				})
				n[1].exporter = store(unreadable)
				n[2].exporter = store(backup(minute+2, true), drill(minute+2, minute < 18), samples{
					"etcdops_cluster_hash_consistent":        1,
					"etcdops_cluster_hash_timestamp_seconds": 2,
				})
			},
			periods: []period{{from: 1, to: 17, pending: true}, {to: 24, want: []string{invalid}}},
		},
		{
			name: "the node with the backups cannot read them, and a newer file on another is damaged",
			change: func(_ int, n *nodes) {
				n[0].exporter = store()
				n[1].exporter = store(backup(1, true), unreadable)
				n[2].exporter = store(backup(2, false))
			},
			periods: []period{{to: 16, want: []string{stale, invalid}}},
		},
		{
			name: "two replicas recover the cluster between scrapes",
			change: func(minute int, n *nodes) {
				for i := range n {
					n[i].remediator = replica()
					n[i].remediator[recovered] = 0
				}

				n[0].remediator[recovered] = 170 * boolToFloat(minute >= 3)
				n[1].remediator[recovered] = 290 * boolToFloat(minute >= 5)
			},
			periods: []period{
				{from: 2, to: 2, pending: true},
				{from: 3, to: 34, want: []string{`EtcdRecoveredFromNoSpace{cluster="prod"}`}},
				{from: 35, to: 36, pending: true},
			},
		},
		{
			name: "all remediators stop",
			change: func(minute int, n *nodes) {
				for i := range n {
					if minute <= i {
						n[i].remediator = replica()
					}
				}
			},
			periods: []period{{from: 2, to: 2, pending: true}, {to: 18, want: []string{unreachable}}},
		},
		{
			name: "no remediator is elected",
			change: func(_ int, n *nodes) {
				for i := range n {
					n[i].remediator = replica()
					n[i].remediator[`etcdops_remediation_blocked{cluster="prod",action="defrag",check="election"}`] = 1
				}
			},
			periods: []period{{to: 17, want: []string{`EtcdRemediationBlocked{cluster="prod",action="defrag",reason="maintenance"}`}}},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()

			minutes := test.periods[len(test.periods)-1].to
			expectPeriods(t, filepath.Join(root, "alerts"), merge(simulate(minutes, test.change), test.more), test.periods...)
		})
	}
}
