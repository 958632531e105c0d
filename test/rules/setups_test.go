// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"maps"
	"strconv"
	"strings"
	"testing"
)

// stop returns a change that stops the given members in minute 3.
func stop(members ...int) func(int, *cluster) {
	return func(minute int, c *cluster) {
		for _, i := range members {
			c.members[i].down = minute >= 3
		}
	}
}

// deletePods is like stop, but the members' targets and DNS names also disappear.
func deletePods(members ...int) func(int, *cluster) {
	return func(minute int, c *cluster) {
		for _, i := range members {
			if minute == 3 {
				c.members[i] = member{down: true, gone: true, failure: "dns"}
			}
		}
	}
}

// TestMemberFaults checks that each fault fires its alerts once, with one exporter, several, or none.
func TestMemberFaults(t *testing.T) {
	t.Parallel()

	run(t, []scenario{
		{name: "healthy", setup: shipped, minutes: 20},
		{name: "healthy, with every source", setup: both(both(daemonSet, direct), apiserver), minutes: 20},
		{
			name: "a rolling restart with three minutes for each member", setup: both(exporter, direct), minutes: 25,
			change: func(minute int, c *cluster) {
				for i := range c.members {
					c.members[i].down = minute >= 2+4*i && minute < 5+4*i
					c.elections += number(minute == 2+4*i)
				}
			},
		},
		{
			name: "one member stops", setup: shipped, minutes: 20, change: stop(2),
			want: []string{"7-20 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "two members stop", setup: shipped, minutes: 20, change: stop(1, 2),
			want: []string{
				"5-20 exporter critical EtcdQuorumLost",
				"7-20 exporter warning EtcdMemberDown member=m0",
				"7-20 exporter warning EtcdMemberDown member=m1",
				"7-20 exporter warning EtcdMemberDown member=m2",
			},
		},
		{
			name: "all members stop", setup: shipped, minutes: 20, change: stop(0, 1, 2),
			want: []string{
				"5-20 exporter critical EtcdQuorumLost",
				"7-20 exporter warning EtcdMemberDown member=m0",
				"7-20 exporter warning EtcdMemberDown member=m1",
				"7-20 exporter warning EtcdMemberDown member=m2",
			},
		},
		{
			name: "all members stop, without an exporter", setup: direct, sources: []string{"etcd"}, minutes: 20, change: stop(0, 1, 2),
			want: []string{
				"6-20 etcd critical EtcdQuorumLost",
				"8-20 etcd warning EtcdMemberDown instance=m0",
				"8-20 etcd warning EtcdMemberDown instance=m1",
				"8-20 etcd warning EtcdMemberDown instance=m2",
				"18-20 etcd warning EtcdMonitoringDegraded cluster= reason=no_data",
			},
		},
		{
			name: "one pod is deleted", setup: shipped, minutes: 20, change: deletePods(2),
			want: []string{
				"8-20 etcd warning EtcdMemberDown To=a2 reason=no_target",
				"18-20 exporter warning EtcdMonitoringDegraded reason=dns url=https://m2:2379",
			},
		},
		{
			name: "two pods are deleted", setup: shipped, minutes: 10, change: deletePods(1, 2),
			want: []string{
				"5-10 exporter critical EtcdQuorumLost",
				"7-10 exporter warning EtcdMemberDown member=m0",
			},
		},
		{
			name: "one pod is deleted, without an exporter", setup: direct, sources: []string{"etcd"}, minutes: 20, change: deletePods(2),
			want: []string{"8-20 etcd warning EtcdMemberDown To=a2 reason=no_target"},
		},
		{
			name: "two pods are deleted, without an exporter", setup: direct, sources: []string{"etcd"}, minutes: 10, change: deletePods(1, 2),
			want: []string{
				"6-10 etcd critical EtcdQuorumLost",
				"8-10 etcd warning EtcdMemberDown instance=m0",
			},
		},
		{
			name: "a node with an exporter loses power", setup: daemonSet, minutes: 20, change: stop(2),
			want: []string{"8-20 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "two nodes with exporters lose power", setup: daemonSet, minutes: 20, change: stop(1, 2),
			want: []string{
				"5-20 exporter critical EtcdQuorumLost",
				"8-20 exporter warning EtcdMemberDown member=m0",
				"8-20 exporter warning EtcdMemberDown member=m1",
				"8-20 exporter warning EtcdMemberDown member=m2",
			},
		},
		{
			name: "a node with an exporter is cut off", setup: daemonSet, minutes: 20,
			change: func(minute int, c *cluster) { c.members[2].cutOff = minute >= 3 },
			want:   []string{"7-20 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "a node with an exporter loses power and is removed", setup: daemonSet, minutes: 25,
			change: func(minute int, c *cluster) {
				c.members[2] = member{down: minute >= 3, gone: minute >= 10, removed: minute >= 10}
			},
			want: []string{"8-15 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "a node with an exporter loses power under NOSPACE, and the others recover", setup: daemonSet, minutes: 15,
			change: func(minute int, c *cluster) {
				c.noSpace, c.members[2].down = minute < 4, minute >= 3
				c.size = 0.01 + number(c.noSpace)
			},
			want: []string{
				"0-6 exporter critical EtcdAlarmNoSpace",
				"8-15 exporter warning EtcdMemberDown member=m2",
			},
		},
		{
			name: "the exporters take turns counting a flood of keys", setup: daemonSet, minutes: 20,
			change: func(minute int, c *cluster) { c.keyCounter, c.events = minute/7, 200000 },
			want:   []string{"15-20 exporter warning EtcdKeysFlood group=events"},
		},
		{
			name: "a member is up for one minute out of six", setup: shipped, minutes: 30,
			change: func(minute int, c *cluster) { c.members[2].down = minute%6 != 0 },
			want:   []string{"5-30 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "the exporter starts during a total outage", setup: shipped, minutes: 20,
			change: func(minute int, c *cluster) {
				c.members = [3]member{{down: true}, {down: true}, {down: true}}
				c.exporterGone, c.noMemberList = minute < 3, true
			},
			want: []string{"5-20 exporter critical EtcdQuorumLost"},
		},
		{
			name: "two members and the exporter stop", setup: both(exporter, direct), minutes: 10,
			change: func(minute int, c *cluster) {
				stop(1, 2)(minute, c)
				c.exporterDown = minute >= 3
			},
			want: []string{
				"6-10 etcd critical EtcdQuorumLost",
				"8-10 etcd warning EtcdMemberDown instance=m0",
				"8-10 etcd warning EtcdMemberDown instance=m1",
				"8-10 etcd warning EtcdMemberDown instance=m2",
				"8-10 exporter warning EtcdExporterDown",
			},
		},
		{
			name: "Prometheus reaches only one member", setup: direct, sources: []string{"etcd"}, minutes: 10,
			change: func(minute int, c *cluster) {
				c.members[1].unscraped, c.members[2].unscraped = minute >= 3, minute >= 3
			},
			want: []string{
				"8-10 etcd warning EtcdMemberDown instance=m1",
				"8-10 etcd warning EtcdMemberDown instance=m2",
			},
		},
		{
			name: "one disk stalls every five minutes, and another once", setup: shipped, minutes: 60, only: "Disk|Leader|Requests",
			change: func(minute int, c *cluster) {
				c.members[0].stalls = float64(minute / 5)
				c.members[1].stalls = number(minute >= 7)
				c.elections = c.members[0].stalls
			},
			want: []string{"25-60 etcd warning EtcdDiskSlow instance=m0:2379 member=m0"},
		},
	}...)
}

// TestMissingSources checks that an alert fires, without a gap, for as long as a chosen source has no data.
func TestMissingSources(t *testing.T) {
	t.Parallel()

	const monitoring = "ExporterDown|MonitoringDegraded"
	defaults := []string{"exporter", "etcd"}
	stopExporter := func(minute int, c *cluster) { c.exporterDown = minute >= 3 }
	removeExporter := func(minute int, c *cluster) { c.exporterGone = minute >= 3 }

	run(t, []scenario{
		{
			name: "the exporter stops", setup: shipped, minutes: 90, only: monitoring + "|MemberDown|QuorumLost", change: stopExporter,
			want: []string{"8-90 exporter warning EtcdExporterDown"},
		},
		{
			name: "the exporter stops, with a direct scrape", setup: both(exporter, direct), minutes: 90, only: monitoring, change: stopExporter,
			want: []string{"8-90 exporter warning EtcdExporterDown"},
		},
		{
			name: "every exporter disappears", setup: shipped, sources: defaults, minutes: 730, only: monitoring, change: removeExporter,
			want: []string{
				"8-68 exporter warning EtcdExporterDown",
				"67-730 exporter warning EtcdExporterDown cluster=",
				"77-730 etcd warning EtcdMonitoringDegraded cluster= reason=no_data",
			},
		},
		{
			name: "every exporter disappears, with a direct scrape", setup: both(exporter, direct), sources: defaults, minutes: 730,
			only: monitoring, change: removeExporter,
			want: []string{
				"8-68 exporter warning EtcdExporterDown",
				"62-730 exporter warning EtcdMonitoringDegraded cluster= reason=exporter",
			},
		},
		{
			name: "the exporter never existed", setup: direct, sources: defaults, minutes: 20,
			want: []string{"15-20 exporter warning EtcdMonitoringDegraded cluster= reason=exporter"},
		},
		{
			name: "the exporter never worked", setup: constant(samples{`up{job="etcd_exporter",instance="exporter"}`: 0}), minutes: 20,
			want: []string{"5-20 exporter warning EtcdExporterDown cluster= instance=exporter"},
		},
		{
			name: "no source has data", setup: constant(samples{`up{job="node"}`: 1}), minutes: 20,
			want: []string{
				"5-20 exporter warning EtcdExporterDown cluster=",
				"15-20 apiserver warning EtcdMonitoringDegraded cluster= reason=no_data",
				"15-20 etcd warning EtcdMonitoringDegraded cluster= reason=no_data",
			},
		},
		{
			name: "the API server is not scraped, next to an application's etcd", setup: direct, sources: []string{"apiserver"}, minutes: 20,
			want: []string{"15-20 apiserver warning EtcdMonitoringDegraded cluster= reason=no_data"},
		},
		{name: "only the API server is chosen and scraped", setup: apiserver, sources: []string{"apiserver"}, minutes: 20},
		{
			name: "etcd is not scraped", setup: exporter, minutes: 20,
			want: []string{"15-20 etcd warning EtcdMonitoringDegraded reason=no_data"},
		},
		{
			name: "the exporter's certificate expires", setup: shipped, minutes: 20,
			change: func(minute int, c *cluster) {
				if minute == 3 {
					c.members = [3]member{{failure: "tls"}, {failure: "tls"}, {failure: "tls"}}
				}
			},
			want: []string{
				"18-20 exporter warning EtcdMonitoringDegraded reason=tls url=https://m0:2379",
				"18-20 exporter warning EtcdMonitoringDegraded reason=tls url=https://m1:2379",
				"18-20 exporter warning EtcdMonitoringDegraded reason=tls url=https://m2:2379",
			},
		},
		{
			name: "one of three exporters is down", setup: daemonSet, minutes: 20,
			change: func(minute int, c *cluster) { c.members[0].unscraped = minute >= 3 },
			want:   []string{"18-20 exporter warning EtcdMonitoringDegraded instance=m0:10379 reason=exporter"},
		},
	}...)
}

// TestLabels checks which targets the rules select, and how they tell clusters apart.
func TestLabels(t *testing.T) {
	t.Parallel()

	neverUp := constant(samples{`up{job="kube-etcd",namespace="kube-system",instance="m0"}`: 0})
	isFull := func(_ int, c *cluster) { c.size, c.inUse = 1.001, 1.001 }

	// onAKS drops the metrics that AKS does not collect.
	onAKS := func(c *cluster) samples {
		s := directAs(`job="controlplane-etcd",cluster="prod"`)(c)
		maps.DeleteFunc(s, func(name string, _ float64) bool {
			return strings.HasPrefix(name, "grpc_") || strings.HasPrefix(name, "etcd_server_quota")
		})
		return s
	}

	run(t, []scenario{
		{name: "kube-etcd has never worked, next to an exporter", setup: both(shipped, neverUp), minutes: 20},
		{
			name: "kube-etcd has never worked, alone", setup: neverUp, sources: []string{"etcd"}, minutes: 20,
			want: []string{"15-20 etcd warning EtcdMonitoringDegraded cluster= reason=no_data"},
		},
		{
			name: "programs that are not members", minutes: 10,
			setup: both(shipped, constant(samples{
				`up{job="etcdkeeper"}`:                     0,
				`up{job="etcd_remediator"}`:                0,
				`etcd_server_has_leader{job="etcd-proxy"}`: 0,
				`process_open_fds{job="node"}`:             1000,
				`process_max_fds{job="node"}`:              1024,
			})),
		},
		{
			name: "one job name in two namespaces", sources: []string{"etcd"}, minutes: 7, change: stop(1, 2),
			setup: both(directAs(`job="etcd",namespace="a"`), constant(directAs(`job="etcd",namespace="b"`)(newCluster()))),
			want:  []string{"6-7 etcd critical EtcdQuorumLost cluster= namespace=a"},
		},
		{
			name: "another etcd has the same cluster label as a healthy one", minutes: 7, change: stop(1, 2),
			setup: both(directAs(`job="etcd",cluster="prod",namespace="a"`), constant(shipped(newCluster()))),
			want:  []string{"6-7 etcd critical EtcdQuorumLost namespace=a"},
		},
		{
			name: "k3s also serves etcd's metrics in the API server's job", minutes: 20, change: stop(2),
			setup: both(shipped, directAs(`job="apiserver",cluster="prod"`)),
			want:  []string{"7-20 exporter warning EtcdMemberDown member=m2"},
		},
		{
			name: "k3s without an exporter, with a routing label", sources: []string{"etcd"}, minutes: 10, change: stop(2),
			setup:    directAs(`job="apiserver",cluster="prod",team="red"`),
			settings: map[string]string{"etcdSelector": `'job="apiserver"'`, "clusterLabels": "['cluster', 'team']"},
			want:     []string{"8-10 etcd warning EtcdMemberDown instance=m2 team=red"},
		},
		{
			name: "the exporter vanishes, with a routing label", minutes: 10,
			change:   func(minute int, c *cluster) { c.exporterGone = minute >= 3 },
			settings: map[string]string{"clusterLabels": "['cluster', 'team']"},
			setup: func(c *cluster) samples {
				s := samples{}
				s.add(`team="red"`, shipped(c))
				return s
			},
			want: []string{"8-10 exporter warning EtcdExporterDown team=red"},
		},
		{
			name: "AKS without a quota", setup: onAKS, sources: []string{"etcd"}, minutes: 20,
			want: []string{"15-20 etcd warning EtcdMonitoringDegraded reason=series"},
		},
		{
			name: "AKS with a quota", setup: onAKS, sources: []string{"etcd"}, minutes: 20, change: isFull,
			settings: map[string]string{"etcdQuotaBytes": strconv.Itoa(quota)},
			want:     []string{"1-20 etcd critical EtcdAlarmNoSpace"},
		},
	}...)
}
