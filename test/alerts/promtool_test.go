// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const (
	// inputMinutes is the length of the input series, which have one sample per minute.
	inputMinutes = 240
	anyAlert     = `alertname=~".+"`
)

// series is an input series for promtool.
type series struct {
	Series string `yaml:"series"`
	Values string `yaml:"values"`
}

// metrics maps the series of one target to their values in promtool's notation.
type metrics map[string]string

// forInstance returns the series with the target labels of the given instance.
func (m metrics) forInstance(instance string) (all []series) {
	for id, values := range m {
		name, labels, _ := strings.Cut(strings.TrimSuffix(id, "}"), "{")
		all = append(all, series{
			Series: fmt.Sprintf(`%s{job="etcd",instance=%q,%s}`, name, instance, labels),
			Values: values,
		})
	}
	return all
}

func constant(value int64) string { return fmt.Sprintf("%dx%d", value, inputMinutes) }

func perMinute(increase int64) string { return fmt.Sprintf("0+%dx%d", increase, inputMinutes) }

// check asserts whether a matching alert has fired by the given minute.
type check struct {
	alerts string // Label matchers for ALERTS.
	minute int
	fired  bool
}

// ruleFiles returns the shipped rule files of the given sources.
func ruleFiles(t *testing.T, sources ...string) (files []string) {
	t.Helper()

	for _, source := range sources {
		file, err := filepath.Abs(filepath.Join(root, "alerts", "etcdops-"+source+".yaml"))
		must(t, err)
		files = append(files, file)
	}
	return files
}

type ruleGroup struct {
	Rules []struct {
		Alert  string
		Expr   string
		Labels map[string]string
	}
}

func readGroups(t *testing.T, file string) []ruleGroup {
	t.Helper()

	text, err := os.ReadFile(file)
	must(t, err)

	var rules struct{ Groups []ruleGroup }
	must(t, yaml.Unmarshal(text, &rules))
	return rules.Groups
}

// testRules evaluates rule files with promtool.
func testRules(t *testing.T, files []string, input []series, checks []check) {
	t.Helper()

	type object = map[string]any

	var queries []object
	for _, c := range checks {
		fired := fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing", %s}[1d])`, c.alerts)
		query := object{"expr": fired, "eval_time": fmt.Sprintf("%dm", c.minute)}
		if c.fired {
			query["expr"] = "max(" + fired + ")"
			query["exp_samples"] = []object{{"labels": "{}", "value": 1}}
		}
		queries = append(queries, query)
	}

	text, err := yaml.Marshal(object{
		"rule_files": files,
		"tests":      []object{{"interval": "1m", "input_series": input, "promql_expr_test": queries}},
	})
	must(t, err)

	file := filepath.Join(t.TempDir(), "test.yaml")
	must(t, os.WriteFile(file, text, 0o600))

	promtool := exec.CommandContext(t.Context(), tool(t, "promtool"), "test", "rules", file)
	if output, err := promtool.CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, output)
	}
}
