// SPDX-License-Identifier: Apache-2.0

// Package rules evaluates the shipped rule files with promtool on simulated scrapes of whole setups. Each
// case lists every alert that fires and when, so duplicates, gaps, and missing alerts all fail the test.
// The cases for single rules are in mixin/tests.
package rules

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const root = "../.."

// scenario is something that happens to a healthy cluster.
type scenario struct {
	name    string
	setup   setup
	minutes int
	change  func(minute int, c *cluster) // Called before each scrape. Changes persist.

	sources  []string          // The rule files to load. The default is exporter, etcd, and apiserver.
	settings map[string]string // Settings of the mixin, in Jsonnet.
	only     string            // A regular expression for the alerts to evaluate, which speeds up long cases.

	// Each alert is written as "FROM-TO SOURCE SEVERITY NAME LABEL=VALUE ...", without the job label.
	// The default cluster is prod.
	want []string
}

// alert is a period in which an alert fires without a gap. Both ends are inclusive.
type alert struct {
	labels   map[string]string
	from, to int
}

// parseAlert parses an element of scenario.want.
func parseAlert(t *testing.T, text string) alert {
	t.Helper()

	words := strings.Fields(text)
	a := alert{labels: map[string]string{"source": words[1], "severity": words[2], "alertname": words[3], "cluster": "prod"}}
	if _, err := fmt.Sscanf(words[0], "%d-%d", &a.from, &a.to); err != nil {
		t.Fatalf("%s: %v", text, err)
	}

	for _, word := range words[4:] {
		name, value, _ := strings.Cut(word, "=")
		a.labels[name] = value
	}
	return a
}

// series returns the alert's labels in promtool's notation.
func (a alert) series() string {
	var pairs []string
	for name, value := range a.labels {
		if value != "" {
			pairs = append(pairs, fmt.Sprintf("%s=%q", name, value))
		}
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

// object is a mapping in a YAML file.
type object = map[string]any

// run checks each scenario in a parallel subtest, with one scrape and one evaluation per minute.
func run(t *testing.T, scenarios ...scenario) {
	t.Helper()

	promtool, err := stack.Tool(root, "promtool")
	need.Tool(t, err)

	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()

			file := writeYAML(t, object{
				"rule_files": []string{s.ruleFile(t)},
				"tests":      []object{{"interval": "1m", "input_series": s.simulate(), "promql_expr_test": s.checks(t)}},
			})

			if output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
				t.Errorf("promtool: %v\n%s", err, output)
			}
		})
	}
}

// checks returns promtool tests for the first minute, the last minute, and the duration of every alert.
func (s scenario) checks(t *testing.T) []object {
	t.Helper()

	var first, last, duration []object
	for _, text := range s.want {
		a := parseAlert(t, text)
		first = append(first, object{"labels": a.series(), "value": a.from})
		last = append(last, object{"labels": a.series(), "value": a.to})
		duration = append(duration, object{"labels": a.series(), "value": a.to - a.from + 1})
	}

	check := func(function string, want []object) object {
		const minutes = `%s(max without (alertstate, job) (timestamp(ALERTS{alertstate="firing"}) / 60)[%dm:1m])`
		return object{"expr": fmt.Sprintf(minutes, function, s.minutes+1), "eval_time": fmt.Sprintf("%dm", s.minutes), "exp_samples": want}
	}
	return []object{check("min_over_time", first), check("max_over_time", last), check("count_over_time", duration)}
}

// simulate returns the scenario's series in promtool's notation.
func (s scenario) simulate() []object {
	c := newCluster()
	values := map[string][]string{}

	for minute := range s.minutes + 1 {
		if s.change != nil {
			s.change(minute, c)
		}
		c.advance(minute)

		for name, value := range s.setup(c) {
			if values[name] == nil {
				values[name] = slices.Repeat([]string{"stale"}, s.minutes+1)
			}
			values[name][minute] = strconv.FormatFloat(value, 'f', -1, 64)
		}
	}

	var series []object
	for name, all := range values {
		series = append(series, object{"series": name, "values": strings.Join(all, " ")})
	}
	return series
}

// ruleFile writes the scenario's rules to a file and returns its path.
func (s scenario) ruleFile(t *testing.T) string {
	t.Helper()

	dir := root
	if s.settings != nil {
		_, err := stack.Tool(root, "jsonnet")
		need.Tool(t, err)

		dir = t.TempDir()
		if err := stack.Render(t.Context(), root, dir, s.settings); err != nil {
			t.Fatal(err)
		}
	}

	sources := s.sources
	if sources == nil {
		sources = []string{"exporter", "etcd", "apiserver"}
	}

	only := regexp.MustCompile(s.only)
	var rules []object
	for _, source := range sources {
		text, err := os.ReadFile(filepath.Join(dir, "alerts", "etcdops-"+source+".yaml"))
		if err != nil {
			t.Fatal(err)
		}

		var file struct {
			Groups []struct{ Rules []object }
		}
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}

		for _, group := range file.Groups {
			rules = append(rules, group.Rules...)
		}
	}
	rules = slices.DeleteFunc(rules, func(rule object) bool { return !only.MatchString(fmt.Sprint(rule["alert"])) })

	return writeYAML(t, object{"groups": []object{{"name": "all", "rules": rules}}})
}

func writeYAML(t *testing.T, value any) string {
	t.Helper()

	text, err := yaml.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "file.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
