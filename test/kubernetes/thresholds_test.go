// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/strvals"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

type ruleGroup struct {
	Name     string
	Interval string
	Rules    []map[string]any
}

// chartRules renders the chart's rule groups in the "monitoring" namespace, with the remediator
// enabled. It applies set as Helm applies --set, and thresholds as Helm applies a values file.
func chartRules(t *testing.T, set string, thresholds map[string]any) (groups []ruleGroup, err error) {
	t.Helper()

	file := func(name string) *chart.File {
		return &chart.File{Name: name, Data: read(t, filepath.Join(chartDir, name))}
	}
	rules := &chart.Chart{
		Metadata: &chart.Metadata{Name: "rules"},
		Files:    []*chart.File{file("files/rules.yaml"), file("files/thresholds.yaml")},
		Templates: []*chart.File{
			file("templates/_rules.tpl"),
			{Name: "templates/groups", Data: []byte(`{{ include "etcdops.ruleGroups" . }}`)},
		},
	}

	given := map[string]any{"remediator": map[string]any{"enabled": true}}
	if thresholds != nil {
		given["alerts"] = map[string]any{"thresholds": thresholds}
	}
	must(t, strvals.ParseInto(set, given))
	complete, err := chartutil.ToRenderValues(rules, given, chartutil.ReleaseOptions{Namespace: "monitoring"}, nil)
	must(t, err)

	files, err := engine.Render(rules, complete)
	if err != nil {
		return nil, err
	}
	must(t, yaml.Unmarshal([]byte(files["rules/templates/groups"]), &groups))

	return groups, nil
}

// mixinRules renders the mixin's rule groups with the given settings.
func mixinRules(t *testing.T, config map[string]any) (groups []ruleGroup) {
	t.Helper()

	settings, err := json.Marshal(config)
	must(t, err)
	const template = "((import 'mixin/mixin.libsonnet') { _config+:: { namespace: 'monitoring' } + %s })" +
		".prometheusAlerts.groups"
	program := fmt.Sprintf(template, settings)

	jsonnet, err := stack.Tool(root, "jsonnet")
	must(t, err)
	text, err := exec.CommandContext(t.Context(), jsonnet, "-J", root, "-e", program).Output()
	must(t, err, json.Unmarshal(text, &groups))

	return groups
}

func expectSameRules(t *testing.T, got, want []ruleGroup) {
	t.Helper()

	if len(got) != len(want) {
		t.Fatalf("%d groups, want %d", len(got), len(want))
	}

	for _, w := range want {
		i := slices.IndexFunc(got, func(g ruleGroup) bool { return g.Name == w.Name })
		if i < 0 || got[i].Interval != w.Interval || len(got[i].Rules) != len(w.Rules) {
			t.Fatalf("the %s group is missing, or has a different interval or number of rules", w.Name)
		}

		for j, rule := range got[i].Rules {
			if !reflect.DeepEqual(rule, w.Rules[j]) {
				t.Errorf("got\n%v\nwant\n%v", rule, w.Rules[j])
			}
		}
	}
}

// shippedRules returns the rule groups in alerts/, with the namespace label that the chart adds.
func shippedRules(t *testing.T) (groups []ruleGroup) {
	t.Helper()

	files, err := filepath.Glob(filepath.Join(root, "alerts", "*.yaml"))
	must(t, err)
	for _, name := range files {
		var file struct{ Groups []ruleGroup }
		must(t, yaml.Unmarshal(read(t, name), &file))
		groups = append(groups, file.Groups...)
	}

	for _, group := range groups {
		for _, rule := range group.Rules {
			if rule["alert"] != nil {
				rule["labels"].(map[string]any)["namespace"] = "monitoring"
			}
		}
	}

	return groups
}

func TestChartRulesByDefault(t *testing.T) {
	got, err := chartRules(t, "", nil)
	must(t, err)
	expectSameRules(t, got, shippedRules(t))
}

func TestChartRulesWithEveryThreshold(t *testing.T) {
	defaults, err := chartutil.ReadValuesFile(filepath.Join(chartDir, "files", "thresholds.yaml"))
	must(t, err)
	template := string(read(t, filepath.Join(chartDir, "files", "rules.yaml")))

	// Give every threshold a distinct value of the right kind: a duration, a ratio, or a plain number.
	changed := map[string]any{}
	var flags []string

	for i, name := range slices.Sorted(maps.Keys(defaults)) {
		if !strings.Contains(template, "${"+name+"}") {
			t.Errorf("no rule uses %s", name)
		}

		switch value, isNumber := defaults[name].(float64); {
		case !isNumber:
			changed[name] = fmt.Sprintf("1h%dm", i)
		case value < 1:
			changed[name] = float64(i+1) / 1000
		default:
			changed[name] = 10*value + float64(i)
		}

		flags = append(flags, fmt.Sprintf("alerts.thresholds.%s=%v", name, changed[name]))
	}

	want := mixinRules(t, changed)

	fromFile, err := chartRules(t, "", changed)
	must(t, err)
	expectSameRules(t, fromFile, want)

	fromFlags, err := chartRules(t, strings.Join(flags, ","), nil)
	must(t, err)
	expectSameRules(t, fromFlags, want)
}

// TestChartRulesWithLabels sets extra alert labels and routing labels. It also checks that
// floodKeysSteady is derived from floodKeys.
func TestChartRulesWithLabels(t *testing.T) {
	const set = "alerts.thresholds.floodKeys=300000," +
		"alerts.labels.team=db,alerts.labels.tier=1,alerts.routingLabels={owner,region}"
	got, err := chartRules(t, set, nil)
	must(t, err)

	expectSameRules(t, got, mixinRules(t, map[string]any{
		"floodKeys":     300000,
		"alertLabels":   map[string]string{"team": "db", "tier": "1"},
		"routingLabels": []string{"owner", "region"},
	}))
}

func TestChartRulesDisabled(t *testing.T) {
	disabled := []string{
		"EtcdQuotaLow",
		"EtcdMemberDown",
		"EtcdMemberNotJoined",
		"EtcdPeerUnreachable",
		"EtcdLeaderChanges",
		"EtcdClockSkew",
		"EtcdCertificateExpiring",
	}
	got, err := chartRules(t, "remediator.enabled=false,alerts.disabled={"+strings.Join(disabled, ",")+"}", nil)
	must(t, err)

	// Disabling these alerts empties the membership group, so the chart must omit that group.
	want := slices.DeleteFunc(shippedRules(t), func(g ruleGroup) bool {
		return g.Name == "etcdops-membership" || g.Name == "etcdops-remediation"
	})
	for i := range want {
		want[i].Rules = slices.DeleteFunc(want[i].Rules, func(rule map[string]any) bool {
			return slices.Contains(disabled, fmt.Sprint(rule["alert"]))
		})
	}

	expectSameRules(t, got, want)
}

func TestChartRulesRejectInvalidValues(t *testing.T) {
	for set, want := range map[string]string{
		"alerts.thresholds.floodkeys=1":             "there is no threshold floodkeys; the thresholds are apiserverFailuresCritical, ",
		"alerts.thresholds.diskReserveMaxBytes=1Gi": `diskReserveMaxBytes is "1Gi": expected a number without a sign or unit, such as 1000000000`,
		"alerts.thresholds.floodKeys=-1":            "expected a number",
		"alerts.thresholds.floodKeys=":              "expected a number",
		"alerts.thresholds.quotaWarningUsed=80":     "expected a ratio between 0 and 1, such as 0.75",
		"alerts.thresholds.blockedFor=15":           "expected a positive duration such as 15m",
		"alerts.thresholds.blockedFor=0m":           "expected a positive duration",
		"alerts.disabled={Fragmented}":              "there is no alert Fragmented; the alerts are EtcdAlarmNoSpace, ",
		"alerts.disabled=EtcdFragmented":            "use --set 'alerts.disabled={EtcdFragmented}'",
		"alerts.labels.severity=page":               "the severity label is set by the rules",
		"alerts.routingLabels={my-team}":            `"my-team" is not a valid label name`,
	} {
		_, err := chartRules(t, set, nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("--set %s: got %v, want one line with %q", set, err, want)
		}
	}
}
