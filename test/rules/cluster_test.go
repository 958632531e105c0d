// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"maps"
	"strings"
)

// quota is the default quota of the simulated cluster, and the one that the API server's rules assume.
const quota = 8 << 30

// cluster is the state of a simulated etcd cluster and its exporters.
type cluster struct {
	members [3]member // m0, m1, and m2

	size, inUse         float64 // Fractions of the quota.
	revision, compacted float64
	elections, events   float64
	noSpace, corrupt    bool // Alarms.
	idle                bool // No client is writing.
	slow                bool // Reads take a second.

	exporterDown bool // Scrapes of the exporter fail.
	exporterGone bool // The exporter's targets have disappeared.
	keyCounter   int  // The node whose exporter counts the keys.
	noMemberList bool // The exporter has never reached a member.

	// Counters of each member.
	requests, puts, exhausted, dataLoss, slowReads float64
}

// member is the state of a member and its node.
type member struct {
	down      bool
	gone      bool // The member has no scrape target, like a deleted pod.
	cutOff    bool // The node can reach Prometheus, but not the other nodes.
	removed   bool // The member is no longer in the member list.
	learner   bool
	unscraped bool    // Prometheus cannot reach the node.
	failure   string  // Why the exporter cannot check the member: dns or tls.
	stalls    float64 // The number of WAL fsyncs that took three seconds.

	started, unreachable float64 // The time of the last start, and the failures to send to this member.
}

func newCluster() *cluster {
	return &cluster{size: 0.01, inUse: 0.01, revision: 100000}
}

// advance updates the counters for one minute with ten writes per second.
func (c *cluster) advance(minute int) {
	for i := range c.members {
		m := &c.members[i]
		if m.down {
			m.started = float64(60 * (minute + 1))
		}
		if (m.down || m.cutOff) && !m.removed {
			m.unreachable += 600
		}
	}

	if c.idle || !c.hasQuorum() {
		return
	}

	c.requests += 600
	c.slowReads += 600 * number(c.slow)
	switch {
	case c.noSpace:
		c.exhausted += 600
	case c.corrupt:
		c.dataLoss += 600
	default:
		c.puts += 600
		c.revision += 600
	}
}

// reaches reports whether a node can reach the member on another. Node -1 is outside the cluster.
func (c *cluster) reaches(from, to int) bool {
	isPartitioned := from >= 0 && from != to && (c.members[from].cutOff || c.members[to].cutOff)
	return !c.members[to].down && !isPartitioned
}

// leader returns the first member of the majority, or -1.
func (c *cluster) leader() int {
	var connected []int
	for i, m := range c.members {
		if !m.down && !m.cutOff {
			connected = append(connected, i)
		}
	}

	if len(connected) < 2 {
		return -1
	}
	return connected[0]
}

func (c *cluster) hasQuorum() bool { return c.leader() >= 0 }

func (c *cluster) isHealthy(i int) bool {
	return c.hasQuorum() && !c.members[i].down && !c.members[i].cutOff
}

func number(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// samples maps NAME or NAME{LABELS} to a value.
type samples map[string]float64

// add adds samples with more labels.
func (s samples) add(labels string, more samples) {
	for key, value := range more {
		name, own, _ := strings.Cut(strings.TrimSuffix(key, "}"), "{")
		s[name+"{"+labels+","+own+"}"] = value
	}
}

// scrape adds the result of scraping a target.
func (s samples) scrape(target string, isUp bool, exposed samples) {
	s["up{"+target+"}"] = number(isUp)
	if isUp {
		s.add(target, exposed)
	}
}

// etcdMetrics returns a member's own metrics.
func (c *cluster) etcdMetrics(i int) samples {
	m := c.members[i]
	s := samples{
		fmt.Sprintf(`etcd_server_id{server_id="a%d"}`, i): 1,

		"etcd_server_has_leader":                  number(c.isHealthy(i)),
		"etcd_server_is_leader":                   number(c.leader() == i),
		"etcd_server_is_learner":                  number(m.learner),
		"etcd_server_leader_changes_seen_total":   1 + c.elections,
		"etcd_server_quota_backend_bytes":         quota,
		"etcd_server_proposals_applied_total":     c.puts,
		"etcd_server_slow_apply_total":            0,
		"etcd_server_slow_read_indexes_total":     c.slowReads,
		"etcd_mvcc_db_total_size_in_bytes":        c.size * quota,
		"etcd_mvcc_db_total_size_in_use_in_bytes": c.inUse * quota,
		"etcd_mvcc_put_total":                     c.puts,
		"etcd_mvcc_range_total":                   c.requests,
		"etcd_debugging_mvcc_current_revision":    c.revision,
		"etcd_debugging_mvcc_compact_revision":    c.compacted,
		"process_start_time_seconds":              m.started,

		`grpc_server_started_total{grpc_method="Range"}`:                             c.requests,
		`grpc_server_started_total{grpc_method="Txn"}`:                               c.requests,
		`grpc_server_handled_total{grpc_method="Txn",grpc_code="ResourceExhausted"}`: c.exhausted,
		`grpc_server_handled_total{grpc_method="Txn",grpc_code="DataLoss"}`:          c.dataLoss,

		`etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"}`: c.puts,
		`etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024"}`: c.puts,
		`etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}`:  c.puts + m.stalls,
		"etcd_disk_wal_fsync_duration_seconds_count":              c.puts + m.stalls,
	}

	for j, peer := range c.members {
		if j == i {
			continue
		}

		s[fmt.Sprintf(`etcd_network_active_peers{Local="a%d",Remote="a%d"}`, i, j)] = number(c.reaches(i, j))
		if c.leader() == i {
			s[fmt.Sprintf(`etcd_network_peer_sent_failures_total{To="a%d"}`, j)] = peer.unreachable
		}
	}

	return s
}

// exporterMetrics returns the cluster's metrics as the exporter on a node sees them.
func (c *cluster) exporterMetrics(node int) samples {
	s := samples{}
	var healthy, unhealthy float64

	for i, m := range c.members {
		if m.removed {
			continue
		}

		url := fmt.Sprintf(`url="https://m%d:2379"`, i)
		endpoint := fmt.Sprintf(`%s,member="m%d"`, url, i)
		identity := fmt.Sprintf(`member="m%d",member_id="a%d"`, i, i)
		isUp := c.reaches(node, i) && m.failure == ""
		isHealthy := isUp && c.isHealthy(i)

		s.add(endpoint, samples{"etcdops_endpoint_up": number(isUp)})
		if m.failure != "" {
			s.add(fmt.Sprintf("%s,reason=%q", endpoint, m.failure), samples{"etcdops_endpoint_failure": 1})
			s.add(fmt.Sprintf("%s,reason=%q", url, m.failure), samples{"etcdops_exporter_problem": 1})
		}
		if c.noMemberList {
			continue
		}

		s[`etcdops_cluster_members{role="voter"}`] += number(!m.learner)
		s.add(identity, samples{fmt.Sprintf(`etcdops_member_info{learner="%t"}`, m.learner): 1})
		if m.failure == "" && !m.learner {
			s.add(identity, samples{"etcdops_member_healthy": number(isHealthy)})
			healthy += number(isHealthy)
			unhealthy += number(!isHealthy)
		}

		if isUp {
			s.add(endpoint, samples{
				"etcdops_endpoint_db_size_bytes":   c.size * quota,
				"etcdops_endpoint_db_in_use_bytes": c.inUse * quota,
				"etcdops_endpoint_db_quota_bytes":  quota,
				"etcdops_endpoint_raft_term":       2 + c.elections,

				`etcdops_endpoint_healthy{check="linearizable_read"}`:                number(isHealthy),
				`etcdops_endpoint_check_duration_seconds{check="linearizable_read"}`: 0.01 + number(c.slow || !isHealthy),
			})
		}
		if isHealthy {
			s.add(identity, samples{
				`etcdops_alarm_active{alarm="NOSPACE"}`: number(c.noSpace),
				`etcdops_alarm_active{alarm="CORRUPT"}`: number(c.corrupt && i == 2),
			})
			s["etcdops_cluster_revision"] = c.revision
			s["etcdops_cluster_compact_revision"] = c.compacted
		}
	}

	if healthy > 0 || unhealthy > 1 {
		s["etcdops_cluster_has_quorum"] = number(healthy > 0)
	}
	return s
}

// setup returns everything that Prometheus scrapes from a cluster in one minute.
type setup func(c *cluster) samples

// both combines two setups.
func both(first, second setup) setup {
	return func(c *cluster) samples {
		s := first(c)
		maps.Copy(s, second(c))
		return s
	}
}

// constant scrapes the same samples every minute.
func constant(s samples) setup {
	return func(*cluster) samples { return maps.Clone(s) }
}

// exporter has the exporter's two jobs in deploy/prometheus.yml.
func exporter(c *cluster) samples {
	s := samples{}
	if !c.exporterGone {
		s.scrape(`job="etcd_exporter",instance="exporter"`, !c.exporterDown, samples{"etcdops_exporter_config_last_reload_successful": 1})
		s.scrape(`job="etcd_cluster",instance="exporter",cluster="prod"`, !c.exporterDown, c.exporterMetrics(-1))
	}
	return s
}

// shipped has all jobs in deploy/prometheus.yml, in which the exporter forwards etcd's own metrics.
func shipped(c *cluster) samples {
	s := exporter(c)
	for i, m := range c.members {
		if !c.exporterGone {
			target := fmt.Sprintf(`job="etcd",cluster="prod",via="etcd_exporter",instance="m%d:2379",member="m%d"`, i, i)
			s.scrape(target, !c.exporterDown && !m.down && m.failure == "", c.etcdMetrics(i))
		}
	}
	return s
}

// daemonSet has an exporter on each node, which also forwards the metrics of its own member.
func daemonSet(c *cluster) samples {
	s := samples{}
	for i, m := range c.members {
		if m.gone {
			continue
		}

		target := fmt.Sprintf(`cluster="prod",instance="m%d:10379"`, i)
		isUp := !m.down && !m.unscraped
		exposed := c.exporterMetrics(i)
		if i == c.keyCounter {
			exposed[`etcdops_keyspace_group_keys{prefix="/registry/",group="events"}`] = c.events
		}

		s.scrape(`job="etcd_exporter",`+target, isUp, exposed)
		s.scrape(`job="etcd",via="etcd_exporter",`+target, isUp, c.etcdMetrics(i))
	}
	return s
}

// directAs scrapes the members without the exporter, with the given target labels.
func directAs(labels string) setup {
	return func(c *cluster) samples {
		s := samples{}
		for i, m := range c.members {
			if !m.gone {
				s.scrape(fmt.Sprintf(`%s,instance="m%d"`, labels, i), !m.down && !m.unscraped, c.etcdMetrics(i))
			}
		}
		return s
	}
}

var direct = directAs(`job="etcd",cluster="prod"`)

// apiserver scrapes an API server that uses the cluster.
func apiserver(c *cluster) samples {
	s := samples{}
	s.scrape(`job="apiserver",cluster="prod",instance="a"`, true, samples{"apiserver_storage_size_bytes": c.size * quota})
	return s
}
