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

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/strvals"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

type ruleGroup struct {
	Name     string
	Interval string
	Rules    []map[string]any
}

// chartRules renders the chart's rule groups. It applies set as Helm applies --set, and alerts as Helm
// applies the `alerts` section of a values file.
func chartRules(t *testing.T, set string, alerts mapping) ([]ruleGroup, error) {
	t.Helper()
	values := mapping{}
	if alerts != nil {
		values["alerts"] = alerts
	}
	must(t, strvals.ParseInto(set, values))

	loaded, err := loader.Load(chartDir)
	must(t, err)
	rendered, err := kubeadm(t, false).render(loaded, values)
	if err != nil {
		return nil, err
	}

	var file struct{ Groups []ruleGroup }
	must(t, yaml.Unmarshal([]byte(decode(t, rendered.manifests).configs["etcdops-monitoring"].Data["rules.yml"]), &file))
	return file.Groups, nil
}

// mixinRules renders the mixin's rule groups with the given settings.
func mixinRules(t *testing.T, config map[string]any) (groups []ruleGroup) {
	t.Helper()

	settings, err := json.Marshal(config)
	must(t, err)
	const template = "((import 'mixin/mixin.libsonnet') { _config+:: { namespace: 'etcdops' } + %s })" +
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

// shippedRules returns the rule groups of some sources in alerts/, as the chart installs them with its
// pods: with its namespace as a label, and with a selector for its own etcd job.
func shippedRules(t *testing.T, sources ...string) (groups []ruleGroup) {
	t.Helper()

	for _, source := range sources {
		var file struct{ Groups []ruleGroup }
		must(t, yaml.Unmarshal([]byte(readRepoFile(t, "alerts/etcdops-"+source+".yaml")), &file))

		for _, group := range file.Groups {
			for _, rule := range group.Rules {
				rule["expr"] = strings.ReplaceAll(field[string](rule, "expr"), `job=~".*etcd"`, `job="etcd"`)
				if source != "etcd" {
					field[mapping](rule, "labels")["namespace"] = "etcdops"
				}
			}
		}
		groups = append(groups, file.Groups...)
	}

	return groups
}

// TestChartRulesByDefault checks that the chart alerts on the metrics that its pods provide.
func TestChartRulesByDefault(t *testing.T) {
	for set, sources := range map[string][]string{
		"":                          {"exporter", "etcd"},
		"remediator.enabled=true":   {"exporter", "etcd", "remediation"},
		"exporter.metricsOnly=true": {"etcd"},

		"exporter.enabled=false,fleet.enabled=true": {"exporter", "etcd"},
	} {
		got, err := chartRules(t, set, nil)
		must(t, err)
		expectSameRules(t, got, shippedRules(t, sources...))
	}
}

// TestChartRulesWithSettings checks that each value has the same effect as its setting in the mixin.
func TestChartRulesWithSettings(t *testing.T) {
	const withoutPods = "exporter.enabled=false,"
	for set, settings := range map[string]mapping{
		withoutPods + "alerts.sources={apiserver}": {"sources": []string{"apiserver"}},
		withoutPods + "alerts.sources={etcd},alerts.etcdQuotaBytes=8589934592": {
			"sources":        []string{"etcd"},
			"etcdQuotaBytes": int64(8 << 30),
		},
		`alerts.sources={exporter,etcd,apiserver},alerts.selectors.exporter=env="a",` +
			`alerts.selectors.etcd=job=~"a|b"\, env!="b",alerts.selectors.apiserver=job="c"`: {
			"sources":           []string{"exporter", "etcd", "apiserver"},
			"exporterSelector":  `env="a"`,
			"etcdSelector":      `job=~"a|b", env!="b"`,
			"apiserverSelector": `job="c"`,
		},
		"alerts.labels.team=db,alerts.labels.tier=1,alerts.clusterLabels={cluster,region}": {
			"etcdSelector":  `job="etcd"`,
			"alertLabels":   mapping{"team": "db", "tier": "1"},
			"clusterLabels": []string{"cluster", "region"},
		},
	} {
		got, err := chartRules(t, set, nil)
		must(t, err)
		expectSameRules(t, got, mixinRules(t, settings))
	}
}

// TestChartDashboardsFollowAlerts checks that the dashboards select the same members and assume the same
// quotas as the alerts.
func TestChartDashboardsFollowAlerts(t *testing.T) {
	const values = `alerts.etcdQuotaBytes=4000000000,alerts.thresholds.apiserverQuotaBytes=6000000000,alerts.selectors.etcd=job="k3s"`
	o := decode(t, kubeadm(t, true).helm(t, values).manifests)
	dashboard := parseYAML(t, o.configs["etcdops-details-dashboard"].Data["etcdops-details.json"])
	queries := fmt.Sprint(findAll(dashboard, "expr"))

	for standard, configured := range map[string]string{
		`job=~".*etcd"`:                   `job="k3s"`,
		"etcd_server_quota_backend_bytes": "/ 4000000000",
		"8589934592":                      "/ 6000000000",
	} {
		if strings.Contains(queries, standard) || !strings.Contains(queries, configured) {
			t.Errorf("the dashboard does not replace %s with %s", standard, configured)
		}
	}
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

	sources := []string{"exporter", "etcd", "apiserver", "remediation"}
	settings := mapping{"sources": sources, "etcdSelector": `job="etcd"`}
	maps.Copy(settings, changed)
	want := mixinRules(t, settings)

	const allSources = "remediator.enabled=true,alerts.sources={exporter,etcd,apiserver}"
	fromFile, err := chartRules(t, allSources, mapping{"thresholds": changed})
	must(t, err)
	expectSameRules(t, fromFile, want)

	fromFlags, err := chartRules(t, allSources+","+strings.Join(flags, ","), nil)
	must(t, err)
	expectSameRules(t, fromFlags, want)
}

func TestChartRulesDisabled(t *testing.T) {
	disabled := []string{"EtcdQuotaLow", "EtcdExporterDown", "EtcdMonitoringDegraded"}
	got, err := chartRules(t, "alerts.disabled={"+strings.Join(disabled, ",")+"}", nil)
	must(t, err)

	// Disabling these alerts empties one group, which the chart must omit.
	want := slices.DeleteFunc(shippedRules(t, "exporter", "etcd"), func(g ruleGroup) bool {
		return g.Name == "etcdops-exporter-monitoring"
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
		"alerts.clusterLabels={cluster,my-team}":    `"my-team" is not a valid label name`,
		"alerts.clusterLabels={team}":               "must include cluster",
		"alerts.sources={native}":                   "there is no source native",
		"alerts.sources=etcd":                       "use --set 'alerts.sources={etcd}'",
		"alerts.selectors.etcd=job=apiserver":       `expected label matchers without braces, such as job="etcd"`,
		"exporter.enabled=false":                    "--set 'alerts.sources={apiserver}'",
	} {
		_, err := chartRules(t, set, nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("--set %s: got %v, want one line with %q", set, err, want)
		}
	}
}
