// SPDX-License-Identifier: Apache-2.0

package dashboards

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"strings"
	"testing"
)

// Series values for promtool, one per minute. Queries are evaluated at the last sample.
const (
	always   = "1x5"
	never    = "0x5"
	fails    = "1x4 0"
	vanishes = "1x4 stale"
)

// input maps each series to its values.
type input map[string]string

// result maps each label set that a query returns to its value.
type result map[string]float64

// exported returns the series of three exporters for members with the given health values. An empty
// string means that the member's health is unknown.
func exported(cluster string, health ...string) input {
	in := input{}
	running := strings.ReplaceAll(health[0], "0", "1")

	for _, instance := range []string{"a", "b", "c"} {
		target := fmt.Sprintf(`{cluster=%q, job="etcd_cluster", instance=%q`, cluster, instance)
		in["etcdops_exporter_collector_success"+target+"}"] = running

		for i, values := range health {
			member := fmt.Sprintf(`%s, member="m%d"`, target, i)
			in[fmt.Sprintf(`etcdops_member_info%s, member_id="%d", learner="false"}`, member, i)] = running
			if values != "" {
				in["etcdops_member_healthy"+member+"}"] = values
				in["etcdops_endpoint_up"+member+"}"] = values
			}
		}
	}
	return in
}

// scraped returns etcd's own series for targets with the given values of up.
func scraped(labels string, up ...string) input {
	in := input{}
	for i, values := range up {
		target := fmt.Sprintf(`{%s, instance="host%d"`, labels, i)
		whileUp := strings.ReplaceAll(values, "0", "stale")

		in["up"+target+"}"] = values
		in["etcd_server_has_leader"+target+"}"] = whileUp
		in[fmt.Sprintf(`etcd_server_id%s, server_id="%d"}`, target, i)] = whileUp
	}
	return in
}

// with adds a series.
func (in input) with(series, values string) input {
	in[series] = values
	return in
}

// and adds all series of another input.
func (in input) and(other input) input {
	maps.Copy(in, other)
	return in
}

// alert adds an alert.
func (in input) alert(state, labels string) input {
	return in.with(fmt.Sprintf(`ALERTS{alertname="EtcdDiskSlow", alertstate=%q, %s}`, state, labels), always)
}

// evaluate checks the results of queries after five minutes. The selected cluster is prod.
func evaluate(t *testing.T, in input, want map[string]result) {
	t.Helper()

	var series, queries []mapping
	for name, values := range in {
		series = append(series, mapping{"series": name, "values": values})
	}

	variables := strings.NewReplacer(
		"$clusters", ".*",
		"$cluster_label", "prod",
		"$exporter_cluster", "prod",
		"$namespace", "",
		"$job", "etcd",
		"$member", "instance",
		"$__rate_interval", "2m",
		"$__interval", "1m",
		"$__range", "1h",
	)
	for query, rows := range want {
		var samples []mapping
		for labels, value := range rows {
			samples = append(samples, mapping{"labels": labels, "value": value})
		}
		queries = append(queries, mapping{"expr": variables.Replace(query), "eval_time": "5m", "exp_samples": samples})
	}

	file := writeYAML(t, mapping{"tests": []mapping{{"input_series": series, "promql_expr_test": queries}}})
	promtool := exec.CommandContext(t.Context(), tool(t, "promtool"), "test", "rules", file)
	if output, err := promtool.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}

type status struct {
	value float64
	Text  string
	Color string
}

// statuses returns the value mappings of the Status column, keyed by their text.
func statuses(t *testing.T, clusters panel) map[string]status {
	t.Helper()

	var mappings []struct{ Options map[int]status }
	for _, property := range clusters.FieldConfig.Overrides[1].Properties {
		if property.ID == "mappings" {
			must(t, json.Unmarshal(property.Value, &mappings))
		}
	}

	byText := map[string]status{}
	for value, s := range mappings[0].Options {
		s.value = float64(value)
		byText[s.Text] = s
	}
	return byText
}

// TestWorstFirst checks that the overview sorts clusters by status, and that only healthy is green.
func TestWorstFirst(t *testing.T) {
	clusters := load(t, "overview").panel(t, "Clusters")
	last := clusters.Transformations[len(clusters.Transformations)-1].Options.Sort
	if len(last) != 1 || last[0] != (sortKey{Field: "Status", Desc: true}) {
		t.Errorf("the table is sorted by %v", last)
	}

	byText := statuses(t, clusters)
	better := byText["healthy"]
	for _, text := range []string{"API only", "unknown", "degraded", "no writes", "down"} {
		if byText[text].value <= better.value || byText[text].Color == byText["healthy"].Color {
			t.Errorf("%s is green, or does not come before %s", text, better.Text)
		}
		better = byText[text]
	}
}

// TestClusters checks the first table of the overview, with all cases in one Prometheus.
func TestClusters(t *testing.T) {
	cases := []struct {
		name  string
		want  string
		input input
	}{
		{
			name: "fine",
			want: "healthy",
			input: exported("fine", always, always, always).
				with(`etcdops_backup_interval_seconds{cluster="fine", store="s3"}`, always).
				with(`etcdops_backup_accepted_timestamp_seconds{cluster="fine", store="s3"}`, "0+60x5").
				with(`etcdops_certificate_not_after_timestamp_seconds{cluster="fine", role="peer"}`, "1e9x5").
				with(`etcdops_endpoint_db_size_bytes{cluster="fine", member="m0"}`, always).
				with(`etcdops_endpoint_db_quota_bytes{cluster="fine", member="m0"}`, always),
		},
		{name: "one-dead", want: "degraded", input: exported("one-dead", always, always, fails)},
		{name: "all-dead", want: "down", input: exported("all-dead", fails, fails, fails)},
		{name: "vanished", want: "unknown", input: exported("vanished", vanishes, vanishes, vanishes)},
		{name: "long-gone", want: "unknown", input: exported("long-gone", "1 stale")},
		{name: "one-unseen", want: "unknown", input: exported("one-unseen", always, always, "")},
		{
			name:  "no-quorum",
			want:  "down",
			input: exported("no-quorum", fails, fails, "").with(`etcdops_cluster_has_quorum{cluster="no-quorum"}`, fails),
		},
		{name: "wrong-ca", want: "unknown", input: input{`etcdops_endpoint_up{cluster="wrong-ca", member="a:2379"}`: never}},
		{
			name: "dead-from-the-start",
			want: "down",
			input: input{
				`etcdops_endpoint_up{cluster="dead-from-the-start", member="a:2379"}`:                                 never,
				`etcdops_endpoint_healthy{cluster="dead-from-the-start", member="a:2379", check="linearizable_read"}`: never,
			},
		},
		{name: "invalid", want: "unknown", input: input{`etcdops_exporter_problem{cluster="invalid", reason="cluster_configuration"}`: always}},
		{name: "starting", want: "unknown", input: input{`etcdops_exporter_collector_success{cluster="starting", collector="etcd"}`: never}},
		{name: "never-scraped", want: "unknown", input: input{`up{cluster="never-scraped", job="etcd_cluster"}`: never}},
		{
			name:  "full",
			want:  "no writes",
			input: exported("full", always).with(`etcdops_alarm_active{cluster="full", member="m0", alarm="NOSPACE"}`, "0x4 1"),
		},
		{name: "alerting", want: "healthy", input: exported("alerting", always).alert("firing", `cluster="alerting", severity="warning"`)},
		{
			name:  "proxy-fails",
			want:  "healthy",
			input: exported("proxy-fails", always).and(scraped(`cluster="proxy-fails", job="etcd", via="etcd_exporter"`, fails)),
		},
		{name: "fine/shop/etcd", want: "down", input: scraped(`cluster="fine", job="etcd", namespace="shop"`, fails)},
		{name: "kube-etcd", want: "unknown", input: scraped(`job="kube-etcd"`, never, never, never)},
		{name: "bank/etcd", want: "degraded", input: scraped(`job="etcd", namespace="bank"`, always, always, fails)},
		{
			name: "full-etcd",
			want: "no writes",
			input: scraped(`job="full-etcd"`, always).
				with(`grpc_server_handled_total{job="full-etcd", grpc_method="Txn", grpc_code="ResourceExhausted"}`, "0+60x5").
				with(`etcd_mvcc_put_total{job="full-etcd"}`, always),
		},
		{
			name: "oversized-etcd",
			want: "healthy",
			input: scraped(`job="oversized-etcd"`, always).
				with(`grpc_server_handled_total{job="oversized-etcd", grpc_method="Txn", grpc_code="ResourceExhausted"}`, "0+60x5").
				with(`etcd_mvcc_put_total{job="oversized-etcd"}`, "0+60x5"),
		},
		{
			name: "corrupt-etcd",
			want: "no writes",
			input: scraped(`job="corrupt-etcd"`, always).
				with(`grpc_server_handled_total{job="corrupt-etcd", grpc_method="Put", grpc_code="DataLoss"}`, "0+1x5"),
		},
		{name: "shop/etcd", want: "healthy", input: scraped(`job="etcd", namespace="shop"`, always, always, always)},
		{
			name: "lone-etcd",
			want: "unknown",
			input: scraped(`job="lone-etcd"`, always).
				with(`etcd_network_active_peers{job="lone-etcd", instance="host0", Local="1", Remote="2"}`, always),
		},
		{name: "kube-etcd", want: "degraded", input: scraped(`job="kube-etcd"`, always, always, fails)},
		{name: "edge/etcd", want: "down", input: scraped(`cluster="edge", job="etcd"`, fails, fails, fails)},
		{name: "edge/events-etcd", want: "unknown", input: scraped(`cluster="edge", job="events-etcd"`, vanishes)},
		{name: "managed", want: "API only", input: input{`apiserver_storage_size_bytes{cluster="managed", job="apiserver"}`: always}},
		{name: "unnamed", want: "API only", input: input{`apiserver_storage_size_bytes{job="apiserver"}`: always}},
	}

	clusters := load(t, "overview").panel(t, "Clusters")
	byText := statuses(t, clusters)
	all := input{}
	rows := result{}
	for _, c := range cases {
		maps.Copy(all, c.input)
		rows[fmt.Sprintf("{name=%q}", c.name)] = byText[c.want].value
	}

	// Any other label would split a row or add a column. `unless` ignores __name__, so the query
	// copies the name to a regular label.
	first := clusters.Targets[0].Expr
	want := map[string]result{first: rows}
	for _, column := range clusters.Targets[1:] {
		want["group("+column.Expr+")"] = result{"{}": 1}
		want[fmt.Sprintf(`label_join(%s, "metric", "", "__name__") unless (%s)`, column.Expr, first)] = nil
	}

	evaluate(t, all, want)
}

// TestPanels checks single queries for the prod cluster.
func TestPanels(t *testing.T) {
	const member = `cluster="prod", job="etcd", instance="host0"`

	cases := []struct {
		name      string
		dashboard string // The default is details.
		panel     string
		query     int
		input     input
		want      result
	}{
		{
			name:  "alerts of this cluster, by member or else by instance",
			panel: "Alerts",
			input: input{}.
				alert("firing", `cluster="prod", source="apiserver", severity="critical", resource="secrets"`).
				alert("firing", member+`, source="etcd", member="m0"`).
				alert("pending", `cluster="prod", source="etcd", job="etcd", instance="host1"`).
				alert("firing", `cluster="prod", source="etcd", job="other-etcd", instance="host2"`),
			want: result{
				`{alertname="EtcdDiskSlow", subject="secrets"}`: 3,
				`{alertname="EtcdDiskSlow", subject="m0"}`:      2,
				`{alertname="EtcdDiskSlow", subject="host1"}`:   1,
			},
		},
		{
			name:      "alerts have the name of their row",
			dashboard: "overview",
			panel:     "Alerts",
			input: scraped(`cluster="prod", job="etcd", via="etcd_exporter"`, always).
				and(scraped(`job="kube-etcd"`, always)).
				alert("firing", member).
				alert("firing", `job="kube-etcd"`),
			want: result{`{alertname="EtcdDiskSlow", name="prod", subject="host0"}`: 2, `{alertname="EtcdDiskSlow", name="kube-etcd"}`: 2},
		},
		{
			name:  "three exporters count each member once",
			panel: "Healthy members",
			input: exported("prod", always, always, fails).and(scraped(`cluster="prod", job="etcd"`, always, always, fails)),
			want:  result{"{}": 2},
		},
		{
			name:  "an alarm on one member rejects the writes of all",
			panel: "Health",
			input: exported("prod", always, always, fails, "").with(`etcdops_alarm_active{cluster="prod", member="m1", alarm="CORRUPT"}`, always),
			want:  result{`{member="m0"}`: 0.75, `{member="m1"}`: 0.75, `{member="m2"}`: 0, `{member="m3"}`: 0.5},
		},
		{
			name:  "a full database without the exporter",
			panel: "Health",
			input: scraped(`cluster="prod", job="etcd"`, always, always).
				with("etcd_mvcc_db_total_size_in_bytes{"+member+"}", always).
				with("etcd_server_quota_backend_bytes{"+member+"}", always),
			want: result{`{member="host0"}`: 0.75, `{member="host1"}`: 0.75},
		},
		{
			name:  "a scrape through the exporter says nothing about health",
			panel: "Health",
			input: scraped(`cluster="prod", job="etcd", via="etcd_exporter"`, always),
		},
		{
			name:  "lost peers are running members, in the row of the exporter's name",
			panel: "Members",
			query: 2,
			input: exported("prod", always, always, fails).
				and(scraped(`cluster="prod", job="etcd"`, always, always, fails)).
				with("etcd_network_active_peers{"+member+`, Remote="1"}`, never).
				with("etcd_network_active_peers{"+member+`, Remote="2"}`, never),
			want: result{`{member="m0"}`: 1},
		},
		{
			name:  "only an API server",
			panel: "Quota used by member",
			input: input{`apiserver_storage_size_bytes{cluster="prod", job="apiserver"}`: "4294967296x5"},
			want:  result{`{member="database"}`: 0.5},
		},
		{
			name:  "few new keys among many old ones",
			panel: "New keys by resource",
			query: 1,
			input: input{
				`apiserver_storage_objects{cluster="prod", job="apiserver", resource="events"}`:     "9000x5",
				`apiserver_storage_objects{cluster="prod", job="apiserver", resource="configmaps"}`: "10x4 60",
				`apiserver_storage_objects{cluster="prod", job="apiserver", resource="reports"}`:    "_ _ _ 7 7 7",
				`apiserver_storage_objects{cluster="other", job="apiserver", resource="pods"}`:      "1+9x5",
			},
			want: result{`{resource="events"}`: 0, `{resource="configmaps"}`: 50, `{resource="reports"}`: 7},
		},
		{
			name:  "reserved groups get plain names",
			panel: "Keys by resource",
			input: input{
				`etcdops_keyspace_group_keys{cluster="prod", group="__leaf__"}`:  "2x5",
				`etcdops_keyspace_group_keys{cluster="prod", group="__other__"}`: "3x5",
			},
			want: result{`{group="(no group)"}`: 2, `{group="(others)"}`: 3},
		},
		{
			name:  "current sizes",
			panel: "Bytes by resource",
			input: input{
				`apiserver_resource_objects{cluster="prod", job="apiserver", resource="configmaps"}`:             "52x5",
				`apiserver_resource_size_estimate_bytes{cluster="prod", job="apiserver", resource="configmaps"}`: "1e6x5",
			},
			want: result{`{resource="configmaps"}`: 52e6},
		},
		{
			name:  "current sizes take precedence over backup sizes",
			panel: "Bytes by resource",
			query: 1,
			input: input{
				`apiserver_resource_size_estimate_bytes{cluster="prod", job="apiserver"}`: always,
				`etcdops_backup_timestamp_seconds{cluster="prod"}`:                        always,
				`etcdops_backup_group_bytes{cluster="prod", group="events"}`:              always,
			},
		},
		{
			name:  "only slow fsyncs are stalls",
			panel: "Stalls and elections",
			input: input{
				"etcd_disk_wal_fsync_duration_seconds_count{" + member + "}":              "0+100x5",
				"etcd_disk_wal_fsync_duration_seconds_bucket{" + member + `, le="1.024"}`: "0+100x4 498",
			},
			want: result{`{instance="host0"}`: 2},
		},
		{
			name:  "an election counts once",
			panel: "Stalls and elections",
			query: 2,
			input: input{
				`etcdops_endpoint_raft_term{cluster="prod", instance="a"}`: "7x4 8",
				`etcdops_endpoint_raft_term{cluster="prod", instance="b"}`: "7x4 8",
				"etcd_server_leader_changes_seen_total{" + member + "}":    "1x4 2",
			},
			want: result{"{}": 1},
		},
		{
			name:  "an election does not count again when another exporter sees it",
			panel: "Stalls and elections",
			query: 2,
			input: input{
				`etcdops_endpoint_raft_term{cluster="prod", instance="a"}`: "7x3 8 8",
				`etcdops_endpoint_raft_term{cluster="prod", instance="b"}`: "7x4 8",
			},
			want: result{"{}": 0},
		},
		{
			name:  "a problem that an exporter reports",
			panel: "Exporter",
			query: 2,
			input: input{`etcdops_exporter_problem{cluster="prod", reason="tls", url="a"}`: always},
			want:  result{`{reason="tls"}`: 0},
		},
		{
			name:  "dead endpoints keep their names",
			panel: "Endpoints",
			input: input{
				`etcdops_endpoint_info{cluster="prod", url="a", member="m0"}`:    "1 stale",
				`etcdops_endpoint_failure{cluster="prod", url="a", member="m0"}`: "_ 1x4",
			},
			want: result{`{member="m0", url="a"}`: 0},
		},
		{
			name:      "a run counts once",
			dashboard: "remediation",
			panel:     "Runs by outcome",
			input: input{
				`etcdops_remediation_runs_total{action="defrag"}`:  "0x4 1",
				`etcdops_remediation_runs_total{action="compact"}`: "0x3 1 1",
			},
			want: result{`{action="defrag"}`: 1},
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			query := load(t, cmp.Or(c.dashboard, "details")).panel(t, c.panel).Targets[c.query].Expr
			evaluate(t, c.input, map[string]result{query: c.want})
		})
	}
}
