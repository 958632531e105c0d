// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestRoutes checks that every alert goes to the receiver for its severity. Alerts that trigger
// remediation also go to the remediator. The same alerts from another source do not: the remediator
// would reject them, or act on a different etcd cluster that has the same `cluster` label.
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

	flood := rule{Alert: "EtcdKeysFlood", Labels: map[string]string{"severity": "warning", "source": "exporter"}}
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
		// The chart selects by name and source, because the remediator checks the other labels itself.
		want := "pager"
		if slices.Contains(stack.Triggers, r.Alert) && r.Labels["source"] == "exporter" {
			want = "etcd_remediator,pager"
		}

		if got := receivers(t, file, r, "cluster=prod"); got != want {
			t.Errorf("%v is sent to %s, want %s", r.labels(), got, want)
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
	if r.Labels["source"] != "exporter" {
		return false
	}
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

// inhibitedAlerts returns the labels of the alerts that are inhibited.
func inhibitedAlerts(t *testing.T, url string) (found []map[string]string) {
	t.Helper()
	text, err := request(t, "GET", url+"/api/v2/alerts?inhibited=true&active=false", "")
	must(t, err)

	var all []apiAlert
	must(t, json.Unmarshal(text, &all))
	for _, a := range all {
		found = append(found, a.Labels)
	}
	return found
}

// inhibited sends alerts to a new Alertmanager, and returns a function that reports whether it inhibited one.
func inhibited(t *testing.T, config string, sent ...map[string]string) func(map[string]string) bool {
	t.Helper()
	url := startAlertmanager(t, config)
	postAlerts(t, url, sent...)

	var found []map[string]string
	isInhibited := func(labels map[string]string) bool {
		return slices.ContainsFunc(found, func(other map[string]string) bool { return maps.Equal(labels, other) })
	}

	// The inhibitor processes alerts in order. Once the sentinel takes effect, so have all earlier alerts.
	sentinel := map[string]string{"alertname": "SentinelTarget"}
	postAlerts(t, url, map[string]string{"alertname": "SentinelSource"}, sentinel)
	await(t, "Alertmanager has processed all alerts", func() error {
		if found = inhibitedAlerts(t, url); !isInhibited(sentinel) {
			return errors.New("the sentinel is not inhibited")
		}
		return nil
	})

	found = inhibitedAlerts(t, url)
	return isInhibited
}

// labelSet parses labels of the form "NAME=VALUE NAME=VALUE". A later value replaces an earlier one.
func labelSet(text string) map[string]string {
	labels := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		labels[name] = value
	}
	return labels
}

// inhibitionConfigs returns an Alertmanager configuration for each shipped list of inhibition rules.
func inhibitionConfigs(t *testing.T) map[string]string {
	t.Helper()
	type inhibition struct {
		Rules any `yaml:"inhibit_rules"`
	}

	var example inhibition
	must(t, yaml.Unmarshal([]byte(readFile(t, alertmanagerFile)), &example))
	var values struct{ Alertmanager struct{ Config inhibition } }
	must(t, yaml.Unmarshal([]byte(readFile(t, root, "deploy", "helm", "kube-prometheus-stack-values.yaml")), &values))

	configs := map[string]string{}
	for name, rules := range map[string]inhibition{"hosts": example, "kube-prometheus-stack": values.Alertmanager.Config} {
		text, err := yaml.Marshal(rules)
		must(t, err)
		configs[name] = "route: {receiver: none}\nreceivers: [{name: none}]\n" + string(text)
	}
	return configs
}

// TestInhibition checks that an alert mutes its own warning and its duplicates, and nothing else.
func TestInhibition(t *testing.T) {
	const (
		quota       = "alertname=EtcdQuotaLow source=exporter cluster=a member=m0 severity=warning "
		directQuota = "alertname=EtcdQuotaLow source=etcd cluster=b namespace=n job=etcd instance=i0 severity=warning "
		certificate = "alertname=EtcdCertificateExpiring source=exporter cluster=a role=server url=u0 subject=s severity=warning "
		memberDown  = "alertname=EtcdMemberDown source=exporter cluster=a severity=warning "
		failing     = "alertname=EtcdRequestsFailing source=apiserver severity=warning "
		degraded    = "alertname=EtcdMonitoringDegraded source=exporter cluster=a reason=tls severity=warning "
		critical    = "severity=critical "
	)
	wantMuted := map[string]bool{
		quota + critical:                      false,
		quota:                                 true,
		quota + "member=m1":                   false,
		quota + "cluster=b":                   false,
		quota + critical + "source=etcd":      true,
		quota + critical + "source=apiserver": true,

		directQuota + critical + "cluster=c":      false,
		directQuota + "cluster=c":                 true,
		directQuota + "cluster=c instance=i1":     false,
		directQuota + "cluster=c job=other-etcd":  false,
		directQuota + "cluster=c namespace=other": false,
		directQuota + critical:                    false, // the exporter has only a warning for this cluster

		certificate + critical:        false,
		certificate:                   true,
		certificate + "url=u1":        false,
		certificate + "role=peer":     false,
		certificate + "subject=other": false,

		failing + critical:      false,
		failing:                 true,
		failing + "source=etcd": false,

		memberDown:                           false,
		memberDown + "source=etcd":           true,
		memberDown + "source=etcd cluster=b": false,

		degraded:                                false,
		degraded + "source=etcd reason=no_data": false,
	}

	var sent []map[string]string
	for alert := range wantMuted {
		sent = append(sent, labelSet(alert))
	}

	for name, config := range inhibitionConfigs(t) {
		isInhibited := inhibited(t, config, sent...)
		for alert, want := range wantMuted {
			if got := isInhibited(labelSet(alert)); got != want {
				t.Errorf("%s: %s is muted: %t, want %t", name, alert, got, want)
			}
		}
	}
}

// TestEssentialAlertsAreNotInhibited fires every alert for one cluster at once. The triggers must still
// reach the remediator, and the exporter's critical alerts must still page.
func TestEssentialAlertsAreNotInhibited(t *testing.T) {
	rules := alerts(t, "alerts/*.yaml")
	var sent []map[string]string
	for _, r := range rules {
		labels := r.labels()
		labels["cluster"] = "prod"
		sent = append(sent, labels)
	}

	for name, config := range inhibitionConfigs(t) {
		isInhibited := inhibited(t, config, sent...)
		for i, r := range rules {
			pages := r.Labels["source"] == "exporter" && r.Labels["severity"] == "critical"
			if (pages || r.isTrigger()) && isInhibited(sent[i]) {
				t.Errorf("%s: %v is inhibited", name, sent[i])
			}
		}
	}
}
