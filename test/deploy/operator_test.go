// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// The inhibition rules that kube-prometheus-stack has by default.
const defaultInhibition = `
- {source_matchers: ['severity = critical'], target_matchers: ['severity =~ warning|info'], equal: [namespace, alertname]}
- {source_matchers: ['severity = warning'], target_matchers: ['severity = info'], equal: [namespace, alertname]}
- {source_matchers: ['alertname = InfoInhibitor'], target_matchers: ['severity = info'], equal: [namespace]}
- {target_matchers: ['alertname = InfoInhibitor']}
`

// TestKubePrometheusStack runs Alertmanager with its default inhibition rules, and with those of
// deploy/helm. The heartbeat arrives with both. Only ours keep clusters apart.
func TestKubePrometheusStack(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "deploy", "helm", "kube-prometheus-stack-values.yaml"))
	must(t, err)
	var values struct {
		Alertmanager struct {
			Config struct {
				Rules any `yaml:"inhibit_rules"`
			} `yaml:"config"`
		} `yaml:"alertmanager"`
	}
	must(t, yaml.Unmarshal(text, &values))
	ours, err := yaml.Marshal(values.Alertmanager.Config.Rules)
	must(t, err)
	for name, tc := range map[string]struct {
		rules string
		other bool // a warning of another cluster is muted
	}{"defaults": {defaultInhibition, true}, "deploy/helm": {string(ours), false}} {
		t.Run(name, func(t *testing.T) {
			url := startAlertmanager(t, "route: {receiver: none}\nreceivers: [{name: none}]\ninhibit_rules:\n"+tc.rules)
			var posted []map[string]string
			for _, labels := range []map[string]string{
				{"alertname": "InfoInhibitor", "severity": "none"},
				{"alertname": "CPUThrottlingHigh", "severity": "info"},
				{"alertname": heartbeat, "severity": "none", "cluster": "a"},
				{"alertname": "EtcdQuotaLow", "severity": "critical", "cluster": "a"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "b"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "a", "etcd_job": "job"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "a", "member": "member"},
				{"alertname": "EtcdMemberDown", "severity": "warning", "cluster": "a"},
			} {
				labels["namespace"] = "etcdops"
				posted = append(posted, labels)
			}
			held := inhibited(t, url, posted...)
			if !held[" CPUThrottlingHigh info"] || held["a "+heartbeat+" none"] || held["a EtcdMemberDown warning"] {
				t.Errorf("muted: %v", held)
			}
			for _, subject := range []string{"b", "a/job", "a/member"} {
				if held[subject+" EtcdQuotaLow warning"] != tc.other {
					t.Errorf("%s: muted: %v", subject, held)
				}
			}
		})
	}
}

// operatorMatcher finds the alert names in the route of an AlertmanagerConfig.
var operatorMatcher = regexp.MustCompile(`name: alertname, matchType: "=~", value: "(\S+)"}`)

// TestAlertmanagerConfig checks that the route of the chart's object matches alerts
// for prometheus-operator. The operator adds a matcher for the namespace of the object.
func TestAlertmanagerConfig(t *testing.T) {
	object := alertmanagerConfig(t)
	namespace := regexp.MustCompile(`namespace: (\S+)`).FindStringSubmatch(object)
	names := operatorMatcher.FindStringSubmatch(object)
	if namespace == nil || names == nil {
		t.Fatal("the manifests have no AlertmanagerConfig with a namespace and a matcher")
	}
	rules := slices.Concat(alerts(t, "deploy/prometheus-operator/rules.yaml"), alerts(t, "deploy/prometheus-operator/remediation/rules.yaml"))
	for name := range strings.SplitSeq(names[1], "|") {
		if !slices.ContainsFunc(rules, func(r rule) bool { return r.Alert == name && r.Labels["namespace"] == namespace[1] }) {
			t.Errorf("prometheus-operator has no alert %s with the namespace %s", name, namespace[1])
		}
	}
}

// alertmanagerConfig returns the text of that object in the plain manifests.
func alertmanagerConfig(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "deploy", "kubernetes", "remediator.yaml"))
	must(t, err)

	_, rest, _ := strings.Cut(string(text), "kind: AlertmanagerConfig\n")
	object, _, _ := strings.Cut(rest, "---\n")
	return object
}
