// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"
)

// upstreamModule contains etcd's own mixin, which these tests call upstream.
const upstreamModule = "go.etcd.io/etcd/v3@v3.7.3"

// upstreamTest is one test in upstream's test.yaml.
type upstreamTest struct {
	Interval string   `yaml:"interval"`
	Input    []series `yaml:"input_series"`
	Checks   []struct {
		At     model.Duration `yaml:"eval_time"`
		Alert  string         `yaml:"alertname"`
		Firing []struct {
			Labels map[string]string `yaml:"exp_labels"`
		} `yaml:"exp_alerts"`
	} `yaml:"alert_rule_test"`
}

// TestUpstreamInputs runs the input series of upstream's tests against the shipped rules.
func TestUpstreamInputs(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(upstreamDir(t), "test.yaml"))
	must(t, err)

	var file struct{ Tests []upstreamTest }
	must(t, yaml.Unmarshal(text, &file))

	faults := 0
	for i, test := range file.Tests {
		checks := translateChecks(t, test)
		if len(checks) > 0 {
			faults++
		} else {
			checks = []check{{alerts: anyAlert, minute: 60, fired: false}}
		}

		t.Run(fmt.Sprintf("%d %s", i+1, test.Checks[0].Alert), func(t *testing.T) {
			if test.Interval != "1m" {
				t.Fatalf("the interval is %s, want 1m", test.Interval)
			}
			testRules(t, ruleFiles(t, "etcd"), completeSeries(test.Input), checks)
		})
	}

	if faults != 6 || len(file.Tests) != 7 {
		t.Errorf("%d faults in %d tests, want 6 in 7", faults, len(file.Tests))
	}
}

// translateChecks expects our counterpart wherever upstream expects an alert. If the upstream alert
// names an instance, ours must not fire for any other member.
func translateChecks(t *testing.T, test upstreamTest) (checks []check) {
	t.Helper()

	// The number of minutes by which our alerts may lag behind upstream's.
	allowedDelay := map[string]int{
		"etcdHighNumberOfLeaderChanges":      2,
		"etcdExcessiveDatabaseGrowth":        30,
		"etcdDatabaseHighFragmentationRatio": 120,
	}

	for _, original := range test.Checks {
		at := slices.IndexFunc(counterparts, func(c counterpart) bool { return c.upstream == original.Alert })
		if at < 0 {
			t.Fatalf("%s has no counterpart", original.Alert)
		}

		ours := fmt.Sprintf("alertname=%q", counterparts[at].ours)
		minute := int(time.Duration(original.At).Minutes()) + allowedDelay[original.Alert]

		for _, alert := range original.Firing {
			checks = append(checks, check{alerts: ours, minute: minute, fired: true})
			if member := alert.Labels["instance"]; member != "" {
				others := fmt.Sprintf("%s, instance!=%q", ours, member)
				checks = append(checks, check{alerts: others, minute: minute, fired: false})
			}
		}
	}
	return checks
}

var instanceLabel = regexp.MustCompile(`instance="([^"]+)"`)

// completeSeries extends upstream's series, and adds the series that a scrape of any real member has. The
// added series show no fault, except that they end when their target goes down.
func completeSeries(input []series) (completed []series) {
	targets := map[string]metrics{} // by instance
	instance := ""
	for _, s := range input {
		name, labels, _ := strings.Cut(s.Series, "{")
		if found := instanceLabel.FindStringSubmatch(labels); found != nil {
			instance = found[1]
		} else {
			// Every scraped series has an instance label, so reuse the one from the previous series.
			s.Series = fmt.Sprintf("%s{instance=%q,%s", name, instance, labels)
		}

		s.Values = extendValues(s.Values)
		completed = append(completed, s)

		if targets[instance] == nil {
			targets[instance] = metrics{}
		}
		targets[instance][name] = s.Values
	}

	for i, instance := range slices.Sorted(maps.Keys(targets)) {
		given := targets[instance]
		whileUp := constant(1)
		if beforeOutage, _, down := strings.Cut(given["up"], " 0"); down {
			whileUp = beforeOutage + " stale"
		}

		added := metrics{"up": whileUp, serverID(i): whileUp, hasLeader: whileUp, quotaBytes: constant(defaultQuota), startedReads: whileUp}
		if size, known := given[sizeBytes]; known {
			added[inUseBytes] = size
		}

		maps.DeleteFunc(added, func(name, _ string) bool { return given[name] != "" })
		completed = append(completed, added.forInstance(instance)...)
	}
	return completed
}

// extendValues continues the last term of values in promtool's notation.
func extendValues(values string) string {
	if at := strings.LastIndexAny(values, " x"); at >= 0 && values[at] == 'x' {
		values = values[:at]
	}
	return fmt.Sprintf("%sx%d", values, inputMinutes)
}

// upstreamDir returns the directory of upstream's mixin in the module cache.
func upstreamDir(t *testing.T) string {
	t.Helper()

	download := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", upstreamModule)
	download.Dir = t.TempDir() // Run outside our module, so that go.sum does not change.
	output, err := download.Output()
	if err != nil {
		t.Fatalf("download %s: %v\n%s", upstreamModule, err, output)
	}

	var module struct{ Dir string }
	must(t, json.Unmarshal(output, &module))
	return filepath.Join(module.Dir, "contrib", "mixin")
}

// upstreamRules renders upstream's alerts with their default settings, and returns the file's path.
func upstreamRules(t *testing.T) string {
	t.Helper()

	const program = `((import 'config.libsonnet') + (import 'alerts/alerts.libsonnet')).prometheusAlerts`
	file := filepath.Join(t.TempDir(), "upstream.yaml") // JSON is valid YAML.

	render := exec.CommandContext(t.Context(), tool(t, "jsonnet"), "-J", upstreamDir(t), "-o", file, "-e", program)
	if output, err := render.CombinedOutput(); err != nil {
		t.Fatalf("render upstream's mixin: %v\n%s", err, output)
	}
	return file
}
