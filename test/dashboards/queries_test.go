// SPDX-License-Identifier: Apache-2.0

package dashboards

import (
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"strings"
	"testing"
)

// Series values for promtool, one per minute. Queries are evaluated at the last sample, which is too
// early for any alert with a `for` duration to fire.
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

// exported returns the exporter's series for members with the given health values. An empty string
// means that the member's health is unknown.
func exported(cluster string, health ...string) input {
	in := input{}
	for i, values := range health {
		member := fmt.Sprintf(`{cluster=%q, member="m%d", member_id="%[2]d"`, cluster, i)
		in["etcdops_member_info"+member+`, learner="false"}`] = strings.ReplaceAll(health[0], "0", "1")
		if values != "" {
			in["etcdops_member_healthy"+member+"}"] = values
			in[fmt.Sprintf(`etcdops_endpoint_up{cluster=%q, url="http://m%d"}`, cluster, i)] = values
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
		in[fmt.Sprintf("etcd_server_id%s, server_id=%[1]q}", target)] = whileUp
	}
	return in
}

// with adds a series.
func (in input) with(series, values string) input {
	in[series] = values
	return in
}

// alert adds an alert.
func (in input) alert(state, labels string) input {
	return in.with(fmt.Sprintf(`ALERTS{alertname="EtcdKeysFlood", alertstate=%q, %s}`, state, labels), always)
}

// evaluate loads the recording rules and checks the results of queries at the given time.
func evaluate(t *testing.T, in input, at string, want map[string]result) {
	t.Helper()

	var series, queries []mapping
	for name, values := range in {
		series = append(series, mapping{"series": name, "values": values})
	}

	variables := strings.NewReplacer(
		"$clusters", ".*",
		"$cluster_label", "prod",
		"$job_label", "",
		"$__interval", "1m",
		"$__range", "1h",
	)
	for query, rows := range want {
		var samples []mapping
		for labels, value := range rows {
			samples = append(samples, mapping{"labels": labels, "value": value})
		}
		queries = append(queries, mapping{"expr": variables.Replace(query), "eval_time": at, "exp_samples": samples})
	}

	file := writeYAML(t, mapping{
		"rule_files":       ruleFiles(t, "sources", "history", "backups"),
		"group_eval_order": []string{"etcdops-sources", "etcdops-history", "etcdops-backups"},
		"tests":            []mapping{{"input_series": series, "promql_expr_test": queries}},
	})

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
	for _, text := range []string{"no alerts", "pending", "warning", "unknown", "degraded", "critical", "down"} {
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
				with(`etcdops_backup_valid_timestamp_seconds{cluster="fine", store="s3"}`, "0+60x5").
				with(`etcdops_certificate_not_after_timestamp_seconds{cluster="fine", role="peer"}`, "1e9x5"),
		},
		{name: "one-dead", want: "degraded", input: exported("one-dead", always, always, fails)},
		{name: "all-dead", want: "down", input: exported("all-dead", fails, fails, fails)},
		{name: "vanished", want: "unknown", input: exported("vanished", vanishes, vanishes, vanishes)},
		{name: "long-gone", want: "unknown", input: exported("long-gone", "1 stale")},
		{name: "one-unseen", want: "unknown", input: exported("one-unseen", always, always, "")},
		{
			name: "wrong-ca",
			want: "unknown",
			input: input{
				`etcdops_endpoint_up{cluster="wrong-ca", url="a"}`:                    never,
				`etcdops_endpoint_failure{cluster="wrong-ca", url="a", reason="tls"}`: always,
			},
		},
		{
			name:  "invalid",
			want:  "unknown",
			input: input{`etcdops_exporter_cluster_config_valid{cluster="invalid", name="invalid"}`: never},
		},
		{
			name: "starting",
			want: "unknown",
			input: input{
				`etcdops_exporter_cluster_config_valid{cluster="starting", name="starting"}`: always,
				`etcdops_exporter_collector_success{cluster="starting", collector="etcd"}`:   never,
			},
		},
		{
			name:  "never-scraped",
			want:  "unknown",
			input: input{`ALERTS{alertname="EtcdExporterDown", alertstate="pending", cluster="never-scraped"}`: always},
		},
		{
			name:  "full",
			want:  "critical",
			input: exported("full", always).with(`etcdops_alarm_active{cluster="full", member="m0", alarm="NOSPACE"}`, "0x4 1"),
		},
		{name: "soon", want: "pending", input: exported("soon", always).alert("pending", `cluster="soon", severity="critical"`)},
		{
			name: "both",
			want: "critical",
			input: exported("both", always).
				alert("firing", `cluster="both", severity="warning"`).
				alert("firing", `cluster="both", severity="critical"`),
		},
		{name: "shop/etcd", want: "healthy", input: scraped(`job="etcd", namespace="shop"`, always, always, always)},
		{
			name: "one-target",
			want: "unknown",
			input: scraped(`job="one-target"`, always).
				with(`etcd_network_active_peers{job="one-target", instance="host0", Local="1", Remote="2"}`, always),
		},
		{name: "kube-etcd", want: "degraded", input: scraped(`job="kube-etcd"`, always, always, fails)},
		{name: "edge/main", want: "down", input: scraped(`cluster="edge", job="main"`, fails, fails, fails)},
		{name: "edge/events", want: "unknown", input: scraped(`cluster="edge", job="events"`, vanishes)},
		{
			name:  "flooded/etcd",
			want:  "warning",
			input: scraped(`cluster="flooded", job="etcd"`, always).alert("firing", `cluster="flooded", severity="warning"`),
		},
		{name: "managed", want: "no alerts", input: input{`apiserver_storage_size_bytes{cluster="managed"}`: always}},
		{name: "unnamed", want: "no alerts", input: input{`apiserver_storage_size_bytes`: always}},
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

	evaluate(t, all, "5m", want)
}

// TestPanels checks the first query of selected panels for the prod cluster.
func TestPanels(t *testing.T) {
	cases := []struct {
		name      string
		dashboard string
		panel     string
		at        string
		input     input
		want      result
	}{
		{
			name:      "an alert from the only API server",
			dashboard: "details",
			panel:     "Alerts",
			at:        "5m",
			input:     exported("prod", always).alert("firing", `severity="warning", group="secrets"`),
			want:      result{`{alertname="EtcdKeysFlood", subject="secrets"}`: 3},
		},
		{
			name:      "only an API server",
			dashboard: "details",
			panel:     "Quota used by member",
			at:        "5m",
			input:     input{`apiserver_storage_size_bytes{cluster="prod"}`: "4294967296x5"},
			want:      result{`{member="database"}`: 0.5},
		},
		{
			name:      "few new keys among many old ones",
			dashboard: "details",
			panel:     "New keys by resource",
			at:        "5m",
			input: input{
				`apiserver_storage_objects{cluster="prod", resource="events"}`:     "9000x5",
				`apiserver_storage_objects{cluster="prod", resource="configmaps"}`: "10x4 60",
				`apiserver_storage_objects{cluster="prod", resource="reports"}`:    "_ _ _ 7 7 7",
				`apiserver_storage_objects{cluster="other", resource="pods"}`:      "1+9x5",
			},
			want: result{`{group="events"}`: 0, `{group="configmaps"}`: 50, `{group="reports"}`: 7},
		},
		{
			name:      "current sizes take precedence over backup sizes",
			dashboard: "details",
			panel:     "Bytes by resource",
			at:        "5m",
			input: input{
				`apiserver_resource_objects{cluster="prod", resource="configmaps"}`:             "52x5",
				`apiserver_resource_size_estimate_bytes{cluster="prod", resource="configmaps"}`: "1e6x5",
				`etcdops_backup_group_bytes{cluster="prod", group="events"}`:                    always,
			},
			want: result{`{group="configmaps "}`: 52e6},
		},
		{
			name:      "dead endpoints keep their names",
			dashboard: "details",
			panel:     "Endpoints",
			at:        "20m",
			input: input{
				`etcdops_endpoint_info{cluster="prod", url="a", member="m0"}`:       "1 stale",
				`etcdops_member_info{cluster="prod", client_urls="b", member="m1"}`: "1x20",
				`etcdops_endpoint_up{cluster="prod", url="a"}`:                      "1 0x19",
				`etcdops_endpoint_up{cluster="prod", url="b"}`:                      "0x20",
				`etcdops_endpoint_failure{cluster="prod", url="a"}`:                 "_ 1x19",
				`etcdops_endpoint_failure{cluster="prod", url="b"}`:                 "1x20",
			},
			want: result{`{member="m0", url="a"}`: 0, `{member="m1", url="b"}`: 0},
		},
		{
			name:      "a new member is not shown until its name is known",
			dashboard: "details",
			panel:     "Health",
			at:        "0m",
			input:     scraped(`cluster="prod", job="etcd", via="etcd_exporter"`, always),
			want:      nil,
		},
		{
			name:      "a run counts once",
			dashboard: "remediation",
			panel:     "Runs by outcome",
			at:        "5m",
			input: input{
				`etcdops_remediation_runs_total{action="defrag"}`:  "0x4 1",
				`etcdops_remediation_runs_total{action="compact"}`: "0x3 1 1",
			},
			want: result{`{action="defrag"}`: 1},
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			query := load(t, c.dashboard).panel(t, c.panel).Targets[0].Expr
			evaluate(t, c.input, c.at, map[string]result{query: c.want})
		})
	}
}
