// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestRoutes checks that every alert goes to the receiver for its severity. Alerts that trigger
// remediation also go to the remediator.
func TestRoutes(t *testing.T) {
	for _, r := range alerts(t, "alerts/*.yaml") {
		want := r.Labels["severity"]
		if r.isTrigger() {
			want = "etcd_remediator," + want
		}

		if got := receivers(t, alertmanagerFile, r, "cluster=prod"); got != want {
			t.Errorf("%v is sent to %s, want %s", r.labels(), got, want)
		}
	}

	flood := rule{Alert: "EtcdKeysFlood", Labels: map[string]string{"severity": "warning"}}
	for group, want := range map[string]string{"events": "etcd_remediator,warning", "pods": "warning"} {
		if got := receivers(t, alertmanagerFile, flood, "cluster=prod", "group="+group); got != want {
			t.Errorf("a flood of %s is sent to %s, want %s", group, got, want)
		}
	}
}

// TestChartRoutes adds the chart's route and the guide's last route to a configuration whose root receiver
// is a pager. Operators must still receive every alert, and the remediator must receive only its triggers.
func TestChartRoutes(t *testing.T) {
	file := chartRoutes(t)
	for _, r := range alerts(t, "alerts/*.yaml") {
		// The chart selects by name alone, because the remediator checks the other labels itself.
		want := "pager"
		if slices.Contains(stack.Triggers, r.Alert) {
			want = "etcd_remediator,pager"
		}

		if got := receivers(t, file, r, "cluster=prod"); got != want {
			t.Errorf("%v is sent to %s, want %s", r.labels(), got, want)
		}
	}
}

// TestUnknownEtcd checks that a trigger alert goes only to operators if no exporter monitors its etcd
// cluster. The remediator would either reject the alert or check a different etcd cluster that has the
// same `cluster` label.
func TestUnknownEtcd(t *testing.T) {
	files := map[string]string{"alertmanager.yml": alertmanagerFile, "chart": chartRoutes(t)}
	triggers := slices.DeleteFunc(alerts(t, "alerts/*.yaml"), func(r rule) bool { return !r.isTrigger() })

	for name, file := range files {
		for _, r := range triggers {
			for _, labels := range [][]string{
				{"source=apiserver"},
				{"cluster=eks", "source=apiserver"},
				{"cluster=prod", "etcd_job=cilium/etcd"},
			} {
				got := receivers(t, file, r, labels...)
				onlyOperators := got == "pager" || got == r.Labels["severity"]
				if !onlyOperators {
					t.Errorf("%s: %s with the labels %v is sent to %s", name, r.Alert, labels, got)
				}
			}
		}
	}
}

// chartRoutes writes a configuration with the routes of the chart and its guide, and returns its path.
func chartRoutes(t *testing.T) string {
	t.Helper()
	block := regexp.MustCompile("(?s)```yaml\nroute:\n  routes:\n(.*?)```").FindStringSubmatch(readFile(t, root, "docs", "install-kubernetes.md"))
	if block == nil {
		t.Fatal("the guide has no routes")
	}

	matcher := regexp.MustCompile(`{name: (\w+), matchType: "(.+)", value: "?([^"]*?)"?}`)
	var matchers []string
	for _, found := range matcher.FindAllStringSubmatch(alertmanagerConfig(t), -1) {
		matchers = append(matchers, fmt.Sprintf("'%s%s%q'", found[1], found[2], found[3]))
	}

	// prometheus-operator turns the chart's AlertmanagerConfig into a first route with `continue: true`.
	const config = `receivers: [{name: pager}, {name: etcd_remediator}]
route:
  receiver: pager
  routes:
    - {matchers: [%s], receiver: etcd_remediator, continue: true}
%s`

	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	writeFile(t, file, fmt.Sprintf(config, strings.Join(matchers, ", "), block[1]))
	return file
}

// isTrigger reports whether the alert can trigger a remediation.
func (r rule) isTrigger() bool {
	if r.Alert == "EtcdQuotaLow" {
		return r.Labels["severity"] == "critical"
	}
	return slices.Contains(stack.Triggers, r.Alert)
}

// receivers returns a comma-separated list of the receivers to which a configuration sends an alert.
func receivers(t *testing.T, file string, r rule, labels ...string) string {
	t.Helper()
	args := append([]string{"config", "routes", "test", "--config.file=" + file}, labels...)
	for name, value := range r.labels() {
		args = append(args, name+"="+value)
	}
	return strings.TrimSpace(command(t, tool(t, "amtool"), args...))
}

// startAlertmanager starts Alertmanager with config and one extra inhibition rule, in which the
// SentinelSource alert inhibits the SentinelTarget alert.
func startAlertmanager(t *testing.T, config string) (url string) {
	t.Helper()
	var fields map[string]any
	must(t, yaml.Unmarshal([]byte(config), &fields))
	rules, _ := fields["inhibit_rules"].([]any)
	fields["inhibit_rules"] = append(rules, map[string][]string{
		"source_matchers": {"alertname = SentinelSource"},
		"target_matchers": {"alertname = SentinelTarget"},
	})
	text, err := yaml.Marshal(fields)
	must(t, err)

	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	writeFile(t, file, string(text))
	return start(t, tool(t, "alertmanager"),
		"--config.file="+file,
		"--storage.path="+dir,
		"--web.listen-address=127.0.0.1:0",
		"--cluster.listen-address=",
	).URL
}

// apiAlert is an alert in Alertmanager's API.
type apiAlert struct {
	Labels map[string]string `json:"labels"`
}

func postAlerts(t *testing.T, url string, labelSets ...map[string]string) {
	t.Helper()
	var all []apiAlert
	for _, labels := range labelSets {
		all = append(all, apiAlert{Labels: labels})
	}
	body, err := json.Marshal(all)
	must(t, err)

	_, err = request(t, "POST", url+"/api/v2/alerts", string(body))
	must(t, err)
}

// listInhibited returns the inhibited alerts in the form "SUBJECT ALERTNAME SEVERITY". The subject
// consists of the cluster, etcd_job, and member labels, joined by slashes.
func listInhibited(t *testing.T, url string) map[string]bool {
	t.Helper()
	text, err := request(t, "GET", url+"/api/v2/alerts?inhibited=true&active=false", "")
	must(t, err)
	var all []apiAlert
	must(t, json.Unmarshal(text, &all))

	found := map[string]bool{}
	for _, a := range all {
		subject := path.Join(a.Labels["cluster"], a.Labels["etcd_job"], a.Labels["member"])
		found[subject+" "+a.Labels["alertname"]+" "+a.Labels["severity"]] = true
	}
	return found
}

// inhibited sends alerts to a new Alertmanager and returns the inhibited alerts in the format of
// listInhibited.
func inhibited(t *testing.T, config string, sent ...map[string]string) map[string]bool {
	t.Helper()
	url := startAlertmanager(t, config)
	postAlerts(t, url, sent...)

	// The inhibitor processes alerts in order. Once the sentinel takes effect, so have all earlier alerts.
	const sentinel = " SentinelTarget none"
	postAlerts(t, url,
		map[string]string{"alertname": "SentinelSource", "severity": "none"},
		map[string]string{"alertname": "SentinelTarget", "severity": "none"},
	)
	await(t, "Alertmanager has processed all alerts", func() error {
		if !listInhibited(t, url)[sentinel] {
			return errors.New("the sentinel is not inhibited")
		}
		return nil
	})

	found := listInhibited(t, url)
	delete(found, sentinel)
	return found
}

// TestInhibition sends every alert for one cluster and a few alerts for other clusters and members.
// Alertmanager must never inhibit triggers or critical alerts, and inhibition must not cross clusters.
func TestInhibition(t *testing.T) {
	token := filepath.Join(t.TempDir(), "token")
	writeFile(t, token, "token\n")
	config := strings.NewReplacer(
		"/etc/alertmanager/etcd_remediator.token", token,
		"127.0.0.1:10380", "127.0.0.1:1",
		"127.0.0.1:9099", "127.0.0.1:1",
	).Replace(readFile(t, alertmanagerFile))

	sent := []map[string]string{
		{"alertname": "EtcdErrorBudgetBurn", "severity": "warning", "cluster": "other"},
		{"alertname": "EtcdErrorBudgetBurn", "severity": "warning", "cluster": "prod", "etcd_job": "other"},
		{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "prod", "member": "other"},
	}
	for _, r := range alerts(t, "alerts/*.yaml") {
		labels := r.labels()
		labels["cluster"] = "prod"
		sent = append(sent, labels)
	}

	got := inhibited(t, config, sent...)
	for alert := range got {
		subject, rest, _ := strings.Cut(alert, " ")
		name, severity, _ := strings.Cut(rest, " ")
		isEssential := severity == "critical" || rule{Alert: name, Labels: map[string]string{"severity": severity}}.isTrigger()
		if subject != "prod" || isEssential {
			t.Errorf("%s is inhibited", alert)
		}
	}
	for _, name := range []string{"EtcdLeaderChanges", "EtcdRequestsSlow"} {
		if !got["prod "+name+" warning"] {
			t.Errorf("%s is not inhibited; the inhibited alerts are %v", name, got)
		}
	}
}
