// SPDX-License-Identifier: Apache-2.0

// Package tests checks every rule, runbook and dashboard of the mixin. The promtool tests in
// this directory show when alerts fire.
package tests

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-jsonnet"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
)

var root = filepath.Join("..", "..")

type rule struct {
	Alert, Record, Expr string
	Labels, Annotations map[string]string
}

type mixin struct {
	PrometheusAlerts struct {
		Groups []struct {
			Name, Interval string
			Rules          []rule
		}
	}
	GrafanaDashboards map[string]dashboard
}

// render evaluates a jsonnet expression that gives a mixin.
func render(t *testing.T, expression string) (m mixin, text string) {
	t.Helper()
	vm := jsonnet.MakeVM()
	vm.Importer(&jsonnet.FileImporter{JPaths: []string{root}})
	text, err := vm.EvaluateAnonymousSnippet(filepath.Join(root, "mine.jsonnet"), "local m = ("+expression+"); { prometheusAlerts: m.prometheusAlerts, grafanaDashboards: m.grafanaDashboards }")
	if err == nil {
		err = json.Unmarshal([]byte(text), &m)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m, text
}

func (m mixin) rules() (all []rule) {
	for _, g := range m.PrometheusAlerts.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

func read(t *testing.T, elements ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(append([]string{root}, elements...)...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// exported returns the names of all metrics: of etcdops, of real etcd members and others in
// testdata, and of recording rules.
func exported(t *testing.T, m mixin) map[string]bool {
	t.Helper()
	names := map[string]bool{"up": true, "ALERTS": true}
	for _, found := range regexp.MustCompile("(?m)^\\| `([a-z_]+)` \\|").FindAllStringSubmatch(read(t, "docs", "metrics.md"), -1) {
		names[found[1]] = true
	}
	files, err := filepath.Glob(filepath.Join("testdata", "*.txt"))
	if err != nil || len(files) == 0 || len(names) < 50 {
		t.Fatalf("%d files, %d metrics in docs/metrics.md, %v", len(files), len(names), err)
	}
	for _, file := range files {
		for name := range strings.FieldsSeq(read(t, "mixin", "tests", file)) {
			names[name] = true
		}
	}
	for _, r := range m.rules() {
		names[r.Record] = true
	}
	return names
}

// checkExpr checks that the metrics of an expression exist.
func checkExpr(t *testing.T, names map[string]bool, expr string) {
	t.Helper()
	expr = strings.NewReplacer("$__rate_interval", "1m", "$__interval", "1m", "$__range", "1h").Replace(expr) // variables of Grafana
	parsed, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		t.Errorf("%s: %v", expr, err)
		return
	}
	parser.Inspect(parsed, func(node parser.Node, _ []parser.Node) error {
		selector, ok := node.(*parser.VectorSelector)
		if !ok {
			return nil
		}
		for _, m := range selector.LabelMatchers {
			matched := m.Name != model.MetricNameLabel
			for name := range names {
				matched = matched || m.Matches(name) || m.Matches(name+"_bucket")
			}
			if !matched {
				t.Errorf("nothing exports %s in\n%s", m, expr)
			}
		}
		return nil
	})
}

var (
	sentence   = regexp.MustCompile(`^([A-Z]|etcd )[^{}]{9,}\.$`)
	aggregated = regexp.MustCompile(`\bby \(([^)]*)\)`)
)

// TestRules checks every rule, and the runbook and the panel of every alert.
func TestRules(t *testing.T) {
	m, _ := render(t, "import 'mixin/mixin.libsonnet'")
	names, index := exported(t, m), read(t, "docs", "runbooks", "README.md")
	var panels strings.Builder
	for _, d := range m.GrafanaDashboards {
		for _, p := range d.panels() {
			panels.WriteString(p.Description)
		}
	}
	runbooks := map[string]bool{"README.md": true}
	for _, r := range m.rules() {
		t.Run(r.Alert+r.Record+" "+r.Labels["severity"]+r.Labels["reason"], func(t *testing.T) {
			checkExpr(t, names, r.Expr)
			for line := range strings.Lines(r.Expr) {
				if len(line) > 240 {
					t.Errorf("the line is too long to read:\n%s", line)
				}
			}
			for _, labels := range aggregated.FindAllStringSubmatch(r.Expr, -1) {
				if !strings.HasPrefix(labels[1], "cluster") && !strings.HasPrefix(labels[1], "resolved_cluster") {
					t.Errorf("the label cluster is lost in %s", r.Expr)
				}
			}
			if r.Alert == "" {
				return
			}
			if summary := r.Annotations["summary"]; !sentence.MatchString(summary) {
				t.Errorf("the summary is not a fixed sentence: %q", summary)
			}
			if description := r.Annotations["description"]; !strings.Contains(description, "$labels.cluster ") || !strings.HasSuffix(description, ".") {
				t.Errorf("the description does not name the cluster, or is not a sentence: %q", description)
			}
			file := r.Alert + ".md"
			runbooks[file] = true
			if url := r.Annotations["runbook_url"]; !strings.HasSuffix(url, "/docs/runbooks/"+file) {
				t.Errorf("runbook_url %q", url)
			}
			runbook := read(t, "docs", "runbooks", file)
			if !strings.HasPrefix(runbook, "# "+r.Alert+"\n") {
				t.Error("the runbook has another title")
			}
			for _, heading := range []string{"Meaning", "Impact", "Diagnosis", "Mitigation", "Automated action"} {
				if !regexp.MustCompile(`(?m)^## ` + heading + `\n\n[^#]`).MatchString(runbook) {
					t.Errorf("the runbook has no text below %q", heading)
				}
			}
			// test/operations runs the commands of these.
			if r.Labels["severity"] == "critical" && !strings.Contains(runbook, "<!-- lab\n") {
				t.Error("the runbook has no block that causes the fault")
			}
			if !strings.Contains(index, "]("+file+")") || !strings.Contains(panels.String(), r.Alert) {
				t.Error("docs/runbooks/README.md or the dashboards do not mention the alert")
			}
		})
	}
	files, err := os.ReadDir(filepath.Join(root, "docs", "runbooks"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if !runbooks[file.Name()] {
			t.Errorf("docs/runbooks/%s has no alert", file.Name())
		}
	}
}

// TestEtcdSelector shows that the rules read the metrics that every Go program has only with the
// configured selector. With a fixed job name, EtcdMemoryHigh was silent for all other names.
func TestEtcdSelector(t *testing.T) {
	m, _ := render(t, `(import 'mixin/mixin.libsonnet') { _config+:: { etcdSelector: 'job="store"' } }`)

	selectors := regexp.MustCompile(`\b(?:go|process)_\w+(\{[^}]*\})?`)
	var found int
	for _, r := range m.rules() {
		for _, match := range selectors.FindAllStringSubmatch(r.Expr, -1) {
			found++
			if match[1] != `{job="store"}` {
				t.Errorf("%s%s reads %s", r.Alert, r.Record, match[0])
			}
		}
	}
	if found == 0 {
		t.Error("no rule reads such a metric")
	}
}

// TestConfig changes settings of mixin/config.libsonnet.
func TestConfig(t *testing.T) {
	m, text := render(t, `(import 'mixin/mixin.libsonnet') { _config+:: {
		clusterLabel: 'etcd_cluster', exporterSelector: 'job="a",env="b"', etcdSelector: 'job=~"etcd|kube-etcd"', remediatorSelector: 'job="c"',
		namespace: 'monitoring', alertLabels: { team: 'platform' }, mirrors: [{ source: 'prod', mirror: 'standby' }], memoryLimitBytes: 8 * 1024 * 1024 * 1024,
		runbookURLPattern: 'https://wiki.example/%s', groups+: { performance: false },
	} }`)
	if old := regexp.MustCompile(`\b(by|on|ignoring|group_left) ?\([^)]*\bcluster\b|[^-]\bcluster(=~|!=|=\\")|\$labels\.cluster\b`).FindString(text); old != "" {
		t.Errorf("the label cluster still has its old name in %q", old)
	}
	for _, g := range m.PrometheusAlerts.Groups {
		if g.Name == "etcdops-performance" && len(g.Rules) > 0 {
			t.Error("the disabled group still has rules")
		}
	}
	for _, r := range m.rules() {
		if _, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr); err != nil {
			t.Errorf("%s%s: %v\n%s", r.Alert, r.Record, err, r.Expr)
		}
		if r.Alert != "" && (r.Labels["team"] != "platform" || r.Labels["namespace"] != "monitoring" || r.Annotations["runbook_url"] != "https://wiki.example/"+r.Alert) {
			t.Errorf("%s has the labels %v and the runbook %s", r.Alert, r.Labels, r.Annotations["runbook_url"])
		}
	}
	if len(m.GrafanaDashboards) != 3 || !slices.ContainsFunc(m.rules(), func(r rule) bool { return r.Alert == "EtcdQuorumLost" }) {
		t.Errorf("%d dashboards, %d rules", len(m.GrafanaDashboards), len(m.rules()))
	}

	_, example, _ := strings.Cut(read(t, "mixin", "README.md"), "```jsonnet\n")
	example, _, found := strings.Cut(example, "```")
	if !found {
		t.Fatal("mixin/README.md has no example")
	}
	render(t, fmt.Sprintf("(%s)", example))
}

// TestLongRanges checks that only a slow group reads more than an hour of samples.
func TestLongRanges(t *testing.T) {
	m, _ := render(t, "import 'mixin/mixin.libsonnet'")
	long := regexp.MustCompile(`\[(\d+[dwy]|[2-9]h|\d\d+h)`)

	for _, g := range m.PrometheusAlerts.Groups {
		for _, r := range g.Rules {
			if g.Interval == "" && long.MatchString(r.Expr) {
				t.Errorf("%s%s belongs in rules/history.libsonnet:\n%s", r.Alert, r.Record, r.Expr)
			}
		}
	}
}
