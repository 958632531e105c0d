// SPDX-License-Identifier: Apache-2.0

// Package mixin checks that the mixin's rules, runbooks, and dashboards follow our conventions. The
// promtool tests in mixin/tests check when the alerts fire.
package mixin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-jsonnet"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	root         = "../.."
	defaultMixin = "import 'mixin/mixin.libsonnet'"
	allSources   = "(" + defaultMixin + ") { _config+:: { sources: ['exporter', 'etcd', 'apiserver', 'remediation'] } }"
)

type rule struct {
	Alert       string
	Expr        string
	Labels      map[string]string
	Annotations map[string]string
}

type ruleGroup struct {
	Name  string
	Rules []rule
}

// mixin is a rendered mixin.
type mixin struct {
	PrometheusAlerts  struct{ Groups []ruleGroup }
	GrafanaDashboards map[string]dashboard

	json string
}

// render evaluates a jsonnet expression whose value is a mixin.
func render(t *testing.T, expression string) mixin {
	t.Helper()
	vm := jsonnet.MakeVM()
	vm.Importer(&jsonnet.FileImporter{JPaths: []string{root}})

	const program = "local m = (%s); { prometheusAlerts: m.prometheusAlerts, grafanaDashboards: m.grafanaDashboards }"
	text, err := vm.EvaluateAnonymousSnippet(filepath.Join(root, "test.jsonnet"), fmt.Sprintf(program, expression))
	must(t, err)

	m := mixin{json: text}
	must(t, json.Unmarshal([]byte(text), &m))
	return m
}

func (m mixin) rules() []rule {
	var all []rule
	for _, group := range m.PrometheusAlerts.Groups {
		all = append(all, group.Rules...)
	}
	return all
}

// queryChecker parses queries with a real Prometheus and checks that the metrics they select exist.
type queryChecker struct {
	prometheusURL string
	metrics       map[string]bool
}

func newQueryChecker(t *testing.T) queryChecker {
	t.Helper()
	binary, err := stack.Tool(root, "prometheus")
	need.Tool(t, err)

	prometheus, err := stack.StartProgram(t.Context(), binary,
		"--config.file="+os.DevNull, "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, prometheus.Stop()) })

	checker := queryChecker{prometheusURL: prometheus.URL, metrics: knownMetrics(t)}
	must(t, stack.Await(t.Context(), time.Minute, "Prometheus is ready", func() error {
		_, err := checker.parse(t.Context(), "up")
		return err
	}))
	return checker
}

// knownMetrics returns the metric names that queries may use. The names come from docs/metrics.md and
// the lists of third-party metrics in testdata.
func knownMetrics(t *testing.T) map[string]bool {
	t.Helper()
	names := map[string]bool{"up": true, "ALERTS": true}

	tableRow := regexp.MustCompile("(?m)^\\| `([a-z_]+)` \\|")
	for _, match := range tableRow.FindAllStringSubmatch(read(t, "docs", "metrics.md"), -1) {
		names[match[1]] = true
	}
	if len(names) < 50 {
		t.Fatalf("found only %d metrics in docs/metrics.md", len(names))
	}

	files, err := filepath.Glob(filepath.Join("testdata", "*.txt"))
	must(t, err)
	for _, file := range files {
		for line := range strings.Lines(read(t, "test", "mixin", file)) {
			if !strings.HasPrefix(line, "#") {
				names[strings.TrimSpace(line)] = true
			}
		}
	}

	return names
}

// parse returns the syntax tree of a query, as decoded JSON.
func (c queryChecker) parse(ctx context.Context, query string) (any, error) {
	address := c.prometheusURL + "/api/v1/parse_query?query=" + url.QueryEscape(query)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	var body struct {
		Data  any
		Error string
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	if err != nil || response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", response.Status, body.Error)
	}
	return body.Data, nil
}

// check fails the test if the query is invalid or selects a metric that does not exist.
func (c queryChecker) check(t *testing.T, query string) {
	t.Helper()
	grafanaVariables := strings.NewReplacer("$__rate_interval", "1m", "$__interval", "1m", "$__range", "1h")

	tree, err := c.parse(t.Context(), grafanaVariables.Replace(query))
	if err != nil {
		t.Errorf("%v in\n%s", err, query)
		return
	}

	for _, pattern := range namePatterns(tree) {
		if !c.exists(pattern) {
			t.Errorf("nothing exports %s in\n%s", pattern, query)
		}
	}
}

// exists reports whether a known metric, or a series of a known histogram, matches the pattern.
func (c queryChecker) exists(pattern string) bool {
	matcher := regexp.MustCompile("^(?:" + pattern + ")$")
	for name := range c.metrics {
		if matcher.MatchString(name) || matcher.MatchString(name+"_bucket") || matcher.MatchString(name+"_count") {
			return true
		}
	}
	return false
}

// namePatterns returns the metric names that a syntax tree selects, as regular expressions.
func namePatterns(node any) []string {
	var patterns []string

	switch node := node.(type) {
	case []any:
		for _, child := range node {
			patterns = append(patterns, namePatterns(child)...)
		}
	case map[string]any:
		if node["name"] == model.MetricNameLabel {
			return []string{fmt.Sprint(node["value"])}
		}
		for _, child := range node {
			patterns = append(patterns, namePatterns(child)...)
		}
	}
	return patterns
}

// read returns the contents of a file in the repository.
func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, filepath.Join(path...)))
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
