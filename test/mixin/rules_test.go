// SPDX-License-Identifier: Apache-2.0

package mixin

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestRules checks the conventions for every rule. Every alert must also have a runbook and a panel.
func TestRules(t *testing.T) {
	m := render(t, allSources)
	queries := newQueryChecker(t)

	var panelDescriptions strings.Builder
	for _, d := range m.GrafanaDashboards {
		for _, p := range d.panels() {
			panelDescriptions.WriteString(p.Description)
		}
	}

	runbooks := map[string]bool{"README.md": true}
	for _, r := range m.rules() {
		t.Run(strings.Join([]string{r.Alert, r.Labels["source"], r.Labels["severity"], r.Labels["reason"]}, " "), func(t *testing.T) {
			queries.check(t, r.Expr)
			checkExpression(t, r.Expr)
			checkAnnotations(t, r)
			checkRunbook(t, r)
			runbooks[r.Alert+".md"] = true

			if !strings.Contains(panelDescriptions.String(), r.Alert) {
				t.Error("no panel mentions the alert")
			}
		})
	}

	files, err := os.ReadDir(filepath.Join(root, "docs", "runbooks"))
	must(t, err)
	for _, file := range files {
		if !runbooks[file.Name()] {
			t.Errorf("docs/runbooks/%s has no alert", file.Name())
		}
	}
}

func checkExpression(t *testing.T, expr string) {
	t.Helper()
	for line := range strings.Lines(expr) {
		if len(line) > 240 {
			t.Errorf("the line is too long to read:\n%s", line)
		}
	}

	aggregation := regexp.MustCompile(`\bby \(([^)]*)\)`)
	for _, match := range aggregation.FindAllStringSubmatch(expr, -1) {
		labels := match[1]
		isJoinKey := labels == "host"
		if !strings.HasPrefix(labels, "cluster") && !isJoinKey {
			t.Errorf("the cluster label is lost in %s", expr)
		}
	}
}

func checkAnnotations(t *testing.T, alert rule) {
	t.Helper()
	sentenceWithoutTemplate := regexp.MustCompile(`^([A-Z]|etcd )[^{}]{9,}\.$`)

	if summary := alert.Annotations["summary"]; !sentenceWithoutTemplate.MatchString(summary) {
		t.Errorf("the summary is not a fixed sentence: %q", summary)
	}

	description := alert.Annotations["description"]
	namesCluster := strings.Contains(description, "$labels.cluster ") || alert.Labels["reason"] == "no_data"
	if !namesCluster || !strings.HasSuffix(description, ".") {
		t.Errorf("the description does not name the cluster, or is not a sentence: %q", description)
	}

	if url := alert.Annotations["runbook_url"]; !strings.HasSuffix(url, "/docs/runbooks/"+alert.Alert+".md") {
		t.Errorf("runbook_url is %q", url)
	}
}

func checkRunbook(t *testing.T, alert rule) {
	t.Helper()
	file := alert.Alert + ".md"
	runbook := read(t, "docs", "runbooks", file)

	if !strings.HasPrefix(runbook, "# "+alert.Alert+"\n") {
		t.Error("the runbook's title is not the alert name")
	}
	for _, heading := range []string{"Meaning", "Impact", "Diagnosis", "Mitigation", "Automated action"} {
		if !regexp.MustCompile(`(?m)^## ` + heading + `\n\n[^#]`).MatchString(runbook) {
			t.Errorf("the runbook has no text under the %q heading", heading)
		}
	}

	// test/operations uses this block to cause the fault before it runs the runbook's commands.
	if alert.Labels["severity"] == "critical" && !strings.Contains(runbook, "<!-- lab\n") {
		t.Error("the runbook has no block that causes the fault")
	}

	if !strings.Contains(read(t, "docs", "runbooks", "README.md"), "]("+file+")") {
		t.Error("docs/runbooks/README.md does not link to the runbook")
	}
}

// TestFlat checks the limits that keep the rules readable, cheap, and acceptable to Mimir.
func TestFlat(t *testing.T) {
	m := render(t, allSources)

	for _, group := range m.PrometheusAlerts.Groups {
		if len(group.Rules) > 20 {
			t.Errorf("%s has %d rules, want at most 20", group.Name, len(group.Rules))
		}
	}

	// Only etcdops exports etcdops_*. Any job could export the other metrics.
	sharedMetric := regexp.MustCompile(`\b(?:up|(?:etcd|apiserver|grpc|go|process|node|kube)_\w+)\b(\{[^}]*\})?`)
	quoted := regexp.MustCompile(`"[^"]*"|\b(?:by|without) \([^)]*\)`)

	var lines int
	for _, r := range m.rules() {
		lines += strings.Count(strings.TrimSpace(r.Expr), "\n") + 1
		if r.Alert == "" || strings.Contains(r.Expr, "ALERTS") {
			t.Errorf("rules must not depend on each other:\n%s", r.Expr)
		}

		for _, match := range sharedMetric.FindAllStringSubmatch(quoted.ReplaceAllString(r.Expr, ""), -1) {
			if !strings.Contains(match[1], "job=") {
				t.Errorf("%s reads %s in every job", r.Alert, match[0])
			}
		}
	}

	if len(m.rules()) > 70 || lines > 300 {
		t.Errorf("got %d rules with %d lines, want at most 70 and 300", len(m.rules()), lines)
	}
}

// TestConfig checks that overriding the settings in mixin/config.libsonnet takes effect.
func TestConfig(t *testing.T) {
	m := render(t, `(import 'mixin/mixin.libsonnet') { _config+:: {
		clusterLabel: 'etcd_cluster',
		exporterSelector: 'job="a",env="b"',
		etcdSelector: 'job=~"etcd|kube-etcd"',
		remediatorSelector: 'job="c"',
		namespace: 'monitoring',
		alertLabels: { team: 'platform' },
		etcdQuotaBytes: 8 * 1024 * 1024 * 1024,
		runbookURLPattern: 'https://wiki.example/%s',
		sources: ['exporter', 'etcd', 'remediation'],
	} }`)

	// defaultLabel matches "cluster" in a grouping clause, a label matcher, or an annotation template.
	defaultLabel := regexp.MustCompile(`\b(by|on|ignoring|group_left) ?\([^)]*\bcluster\b|[^-]\bcluster(=~|!=|=\\")|\$labels\.cluster\b`)
	if use := defaultLabel.FindString(m.json); use != "" {
		t.Errorf("the cluster label still has its default name in %q", use)
	}

	for _, group := range m.PrometheusAlerts.Groups {
		if group.Name == "etcdops-apiserver" {
			t.Error("a source that was not chosen has rules")
		}
	}

	queries := newQueryChecker(t)
	for _, r := range m.rules() {
		if _, err := queries.parse(t.Context(), r.Expr); err != nil {
			t.Errorf("%s: %v\n%s", r.Alert, err, r.Expr)
		}
		if strings.Contains(r.Expr, `job=~".*etcd"`) || strings.Contains(r.Expr, "etcd_server_quota_backend_bytes") {
			t.Errorf("%s ignores a setting:\n%s", r.Alert, r.Expr)
		}

		// Alerts from etcd's own metrics keep their target's namespace.
		hasNamespace := r.Labels["namespace"] == "monitoring"
		if r.Labels["team"] != "platform" || hasNamespace == (r.Labels["source"] == "etcd") {
			t.Errorf("%s has the labels %v", r.Alert, r.Labels)
		}
		if url := r.Annotations["runbook_url"]; url != "https://wiki.example/"+r.Alert {
			t.Errorf("%s has the runbook %s", r.Alert, url)
		}
	}

	hasQuorumAlert := slices.ContainsFunc(m.rules(), func(r rule) bool { return r.Alert == "EtcdQuorumLost" })
	if len(m.GrafanaDashboards) != 3 || !hasQuorumAlert {
		t.Errorf("got %d dashboards and %d rules", len(m.GrafanaDashboards), len(m.rules()))
	}
}

// TestReadmeExample renders the example in mixin/README.md.
func TestReadmeExample(t *testing.T) {
	_, rest, _ := strings.Cut(read(t, "mixin", "README.md"), "```jsonnet\n")
	example, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("mixin/README.md has no example")
	}

	render(t, example)
}
