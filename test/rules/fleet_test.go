// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// forever is later than the end of any test.
const forever = 999

// process is an exporter that Prometheus scrapes with the shipped configuration. When the process stops,
// its target disappears.
type process struct {
	instance string
	shard    string // I/N. The default is 0/1.
	job      string // The job that scrapes /metrics. The default is etcd_exporter.
	from     int    // The minute in which the process starts.
	to       int    // The minute in which the process stops, or 0 if it keeps running.
}

// valuesUntil returns the values of a series that starts with the process and ends in minute end or when
// the process stops, whichever comes first.
func (p process) valuesUntil(value string, end int) string {
	if p.to != 0 {
		end = min(end, p.to)
	}

	return strings.Repeat("_ ", p.from) + fmt.Sprintf("%sx%d stale", value, end-p.from-1)
}

// target returns the target labels for /metrics.
func (p process) target() string {
	if p.job == "" {
		p.job = "etcd_exporter"
	}
	return fmt.Sprintf("job=%q,instance=%q", p.job, p.instance)
}

// probe returns the target labels for a cluster's /probe.
func (p process) probe(name string) string {
	return fmt.Sprintf(`job="etcd_cluster",instance=%q,cluster=%q`, p.instance, name)
}

// configValid returns the name of the series that shows whether a cluster's configuration is valid.
func configValid(name, target string) string {
	return fmt.Sprintf("etcdops_exporter_cluster_config_valid{name=%q,%s}", name, target)
}

// collectorSuccess returns the name of the series that shows whether the etcd collector succeeded.
func collectorSuccess(target string) string {
	return `etcdops_exporter_collector_success{collector="etcd",` + target + "}"
}

// shardInfo returns the series that describe the process itself rather than its clusters.
func (p process) shardInfo(target string) series {
	if p.shard == "" {
		p.shard = "0/1"
	}

	shard, shards, _ := strings.Cut(p.shard, "/")
	return series{
		fmt.Sprintf("etcdops_exporter_shard_info{shard=%q,shards=%q,%s}", shard, shards, target): p.valuesUntil("1", forever),
		"up{" + target + "}": p.valuesUntil("1", forever),
	}
}

// scrape returns a healthy cluster's series, which end in minute end.
func (p process) scrape(name, target string, end int) series {
	values := p.valuesUntil("1", end)
	return series{
		configValid(name, target):                     values,
		collectorSuccess(target):                      values,
		`etcdops_endpoint_up{url="a",` + target + "}": values,
	}
}

// withClusterUntil returns the series of a process with a cluster that is removed in minute end.
func (p process) withClusterUntil(end int, name string) series {
	return merge(
		p.shardInfo(p.target()),
		p.scrape(name, p.probe(name), end),
		series{configValid(name, p.target()): p.valuesUntil("1", end)},
	)
}

// withClusters returns the series of a process with healthy clusters.
func (p process) withClusters(names ...string) series {
	s := p.shardInfo(p.target())
	for _, name := range names {
		maps.Copy(s, p.withClusterUntil(forever, name))
	}
	return s
}

// withOnlyCluster returns the series of a process that serves its only cluster at /metrics.
func (p process) withOnlyCluster(labels string) series {
	return merge(p.shardInfo(p.target()+labels), p.scrape("default", p.target()+labels, forever))
}

func exporterDown(name string) string { return fmt.Sprintf("EtcdExporterDown{cluster=%q}", name) }

func degraded(name, reason string) string {
	return fmt.Sprintf("EtcdMonitoringDegraded{cluster=%q,reason=%q}", name, reason)
}

// render renders the rules with the given mixin settings and returns the directory of the rule files.
func render(t *testing.T, settings map[string]string) string {
	t.Helper()

	_, err := stack.Tool(root, "jsonnet")
	need.Tool(t, err)

	dir := t.TempDir()
	if err := stack.Render(t.Context(), root, dir, settings); err != nil {
		t.Fatal(err)
	}

	return filepath.Join(dir, "alerts")
}

// TestFleet adds, removes, and breaks clusters and exporters, mostly in minute 10.
func TestFleet(t *testing.T) {
	t.Parallel()

	// Without the performance group, no alert requires etcd's own metrics.
	rules := render(t, map[string]string{"groups+": "{ performance: false }"})

	const shardMissing = `EtcdMonitoringDegraded{reason="shards",shards="2"}`
	x := process{instance: "x"}
	y := process{instance: "y"}
	dying := process{instance: "x", to: 10}
	late := process{instance: "x", from: 10}

	for _, test := range []struct {
		name    string
		input   series
		minutes int      // The default is 30.
		want    []string // Alerts that must be firing at the end. No other alert may fire at any time.
	}{
		{name: "a cluster is removed", input: merge(x.withClusters("a"), x.withClusterUntil(10, "b"))},
		{
			name:  "a cluster is removed, but not its target",
			input: merge(x.withClusters("a"), x.withClusterUntil(10, "b"), series{"up{" + x.probe("b") + "}": "1x9 0x99"}),
		},
		{name: "the last cluster is removed", input: x.withClusterUntil(10, "a")},
		{name: "a cluster is renamed", input: merge(x.withClusterUntil(10, "a"), late.withClusters("b"), x.withClusters())},
		{
			name:  "a cluster is removed while the pod is replaced",
			input: merge(dying.withClusters("a", "b"), process{instance: "y", from: 12}.withClusters("a")),
		},
		{
			name:    "the exporter's target vanishes, after a cluster was removed",
			input:   merge(dying.withClusters("a"), dying.withClusterUntil(3, "b")),
			minutes: 150,
			want:    []string{exporterDown("a")},
		},
		{
			name:    "one of two exporters in a job vanishes, and the other is replaced later",
			input:   merge(dying.withClusters("a"), process{instance: "y", to: 22}.withClusters("b"), process{instance: "z", from: 20}.withClusters("b")),
			minutes: 40,
			want:    []string{exporterDown("a")},
		},
		{
			name:  "an exporter vanishes, and an exporter in another job starts",
			input: merge(dying.withClusters("a"), process{instance: "y", job: "other", from: 11}.withClusters("b")),
			want:  []string{exporterDown("a")},
		},
		{
			name: "an exporter fails, and another starts in its job",
			input: merge(dying.withClusters("a"), process{instance: "y", from: 11}.withClusters("b"), series{
				"up{" + x.target() + "}": "1x9 0x99",
			}),
			want: []string{exporterDown("a")},
		},
		{
			name:  "one of two exporters for the same clusters dies, and a cluster is removed from the other",
			input: merge(dying.withClusters("a", "b"), y.withClusters("a"), y.withClusterUntil(15, "b")),
		},
		{
			name: "a shard vanishes, and a cluster is removed from the other",
			input: merge(
				process{instance: "x", shard: "0/2", to: 10}.withClusters("a"),
				process{instance: "y", shard: "1/2"}.withClusterUntil(11, "b"),
			),
			minutes: 45,
			want:    []string{exporterDown("a"), shardMissing},
		},
		{
			name:  "a shard never starts",
			input: process{instance: "x", shard: "0/2"}.withClusters("a"),
			want:  []string{shardMissing},
		},
		{
			name: "two shards become one, without one of the clusters",
			input: merge(
				process{instance: "x", shard: "0/2", to: 10}.withClusters("a"),
				process{instance: "y", shard: "1/2", to: 10}.withClusters("b", "c"),
				process{instance: "z", from: 11}.withClusters("a", "b"),
			),
		},
		{
			name: "a cluster moves to a shard that never starts",
			input: merge(
				process{instance: "x", shard: "0/2", from: 10}.withClusters(), dying.withClusters("b"), x.scrape("a", x.probe("a"), forever),
				series{configValid("a", x.target()): "1x99", "up{" + x.target() + "}": "1x99"},
			),
			want: []string{exporterDown("b"), shardMissing},
		},
		{
			name:  "one listed cluster is no longer scraped, and another never was",
			input: merge(x.withClusterUntil(10, "a"), series{configValid("a", x.target()): "1x99", configValid("b", x.target()): "1x99"}),
			want:  []string{exporterDown("a"), exporterDown("b")},
		},
		{
			name:  "Prometheus does not scrape /metrics",
			input: merge(x.scrape("a", x.probe("a"), 10), x.scrape("b", x.probe("b"), forever)),
			want:  []string{exporterDown("a")},
		},
		{
			name: "Prometheus relabels the clusters, and one is removed",
			input: merge(
				x.withClusters(), x.scrape("a", x.probe("eu-a"), forever), x.scrape("b", x.probe("eu-b"), 10),
				series{configValid("a", x.target()): "1x99", configValid("b", x.target()): "1x9 stale"},
			),
		},
		{
			name:  "/metrics and /probe have different instances",
			input: merge(x.withClusters(), y.scrape("a", y.probe("a"), 10), series{configValid("a", x.target()): "1x9 stale"}),
		},
		{name: "a cluster at /metrics has no label", input: x.withOnlyCluster("")},
		{
			name:  "a cluster at /metrics gets another label",
			input: merge(dying.withOnlyCluster(inProd), late.withOnlyCluster(`,cluster="eu"`)),
		},
		{
			name:  "one of two clusters at /metrics vanishes",
			input: merge(dying.withOnlyCluster(inProd), y.withOnlyCluster(`,cluster="eu"`)),
			want:  []string{exporterDown("prod")},
		},
		{
			name:  "a cluster at /metrics is invalid",
			input: merge(x.shardInfo(x.target()+inProd), series{configValid("default", x.target()+inProd): "0x99"}),
			want:  []string{degraded("prod", "cluster_configuration")},
		},
		{
			name: "clusters are invalid from the start, later, and with a last valid file",
			input: merge(x.withClusterUntil(10, "b"), x.withClusters("c", "d"), series{
				configValid("a", x.target()):   "0x99",
				configValid("a", x.probe("a")): "0x99",
				configValid("b", x.target()):   "1x9 0x99",
				configValid("b", x.probe("b")): "1x9 0x99",
				configValid("c", x.target()):   "1x9 0x99",
				configValid("c", x.probe("c")): "1x9 0x99",
			}),
			want: []string{
				degraded("a", "cluster_configuration"),
				degraded("b", "cluster_configuration"),
				degraded("c", "cluster_configuration"),
			},
		},
		{
			name: "one cluster waits eight minutes for its turn, the other forever",
			input: merge(x.withClusters("a", "b"), series{
				collectorSuccess(x.probe("a")): "0x7 1x99",
				collectorSuccess(x.probe("b")): "0x99",

				`etcdops_endpoint_up{url="a",` + x.probe("a") + "}": "_x8 1x99",
				`etcdops_endpoint_up{url="a",` + x.probe("b") + "}": "_",
			}),
			want: []string{degraded("b", "busy")},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			end := max(30, test.minutes)
			expectPeriods(t, rules, test.input, period{to: end, want: test.want}, period{from: end, to: end, want: test.want})
		})
	}
}

// TestRemovedWithFaults checks that removing a cluster resolves alerts that would otherwise keep firing for
// an hour or more.
func TestRemovedWithFaults(t *testing.T) {
	t.Parallel()

	// Each of the cluster's series has samples for minutes 0 through 24 and is then marked stale.
	const removedAtMinute = 25
	fromExporter := func(name, labels string) string {
		return fmt.Sprintf("%s{%s%s}", name, labels, exporter)
	}
	requests := func(code string) string {
		const selector = `grpc_server_handled_total{grpc_type="unary",grpc_method="Put",instance="10.0.0.1:2381",grpc_code=%q,%s}`
		return fmt.Sprintf(selector, code, forwarded)
	}
	p := process{instance: "exporter"}
	c := cluster{id: "a"}

	input := merge(
		vanishing(merge(c.exporter(exporter), c.native(forwarded)), removedAtMinute),
		p.withClusters(),
		series{
			configValid("prod", p.target()): "1x24 stale",
			configValid("prod", exporter):   "1x24 stale",

			// EtcdMemberDown
			fromExporter("etcdops_member_healthy", `member="m1",member_id="a1",`): strings.Repeat("1 1 0 0 0 ", 5) + "stale",
			// EtcdMonitoringDegraded
			fromExporter("etcdops_exporter_collector_success", `collector="keyspace",`): "0x24 stale",
			// EtcdDataInconsistent
			fromExporter("etcdops_cluster_hash_consistent", ""): "0x24 stale",
			// EtcdRevisionRegressed
			fromExporter("etcdops_endpoint_revision", `url="https://10.0.0.1:2379",`): "900x14 100x9 stale",
			// EtcdLeaderChanges
			fromExporter("etcdops_endpoint_raft_term", `url="https://10.0.0.1:2379",`): "1+9x24 stale",
			// EtcdErrorBudgetBurn
			requests("OK"):          "0+1000x24 stale",
			requests("Unavailable"): "0+12x24 stale",

			// EtcdRemediationFailed
			`etcdops_remediation_runs_total{cluster="prod",action="defrag",outcome="failed"}`: "0x5 1x18 stale",
		},
		// The remediator keeps running for another cluster.
		series{`etcdops_remediation_paused{cluster="other"}`: "0x99"},
		p.withClusters("other"),
		series{`etcd_server_has_leader{job="etcd",cluster="other",instance="o"}`: "1x99"},
	)

	expectPeriods(t, filepath.Join(root, "alerts"), input,
		period{from: removedAtMinute, to: removedAtMinute, want: []string{
			`EtcdDataInconsistent{cluster="prod"}`,
			`EtcdErrorBudgetBurn{cluster="prod"}`,
			`EtcdLeaderChanges{cluster="prod"}`,
			`EtcdMemberDown{cluster="prod",member="m1"}`,
			`EtcdMonitoringDegraded{cluster="prod",reason="collector",collector="keyspace"}`,
			`EtcdRemediationFailed{cluster="prod",action="defrag",reason="failed"}`,
			`EtcdRevisionRegressed{cluster="prod"}`,
		}},
		period{from: removedAtMinute + 10, to: removedAtMinute + 40},
	)
}

// TestRemovedButScraped checks that etcd's own metrics still fire alerts after the cluster has been
// removed from the exporter.
func TestRemovedButScraped(t *testing.T) {
	p := process{instance: "exporter"}
	input := merge(p.withClusterUntil(2, "prod"), cluster{id: "a", down: 1}.native(direct))

	expectPeriods(t, filepath.Join(root, "alerts"), input,
		period{from: 15, to: 15, want: []string{`EtcdMemberDown{cluster="prod",etcd_job="etcd",member="10.0.0.1:2381"}`}})
}

// TestRoutingLabels checks that alerts keep their cluster's routing labels while the exporter is down.
func TestRoutingLabels(t *testing.T) {
	t.Parallel()

	p := process{instance: "x", to: 3}
	input := merge(
		p.withClusters("b"),
		p.scrape("a", p.probe("a")+`,team="red"`, forever),
		series{configValid("a", p.target()): "1x2 stale"},
	)

	expectPeriods(t, render(t, map[string]string{"routingLabels": "['team', 'tier']"}), input,
		period{to: 70, want: []string{`EtcdExporterDown{cluster="a",team="red"}`, exporterDown("b")}})
}
