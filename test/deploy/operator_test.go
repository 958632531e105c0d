// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// defaultInhibition holds kube-prometheus-stack's default inhibition rules.
const defaultInhibition = `
- {source_matchers: ['severity = critical'], target_matchers: ['severity =~ warning|info'], equal: [namespace, alertname]}
- {source_matchers: ['severity = warning'], target_matchers: ['severity = info'], equal: [namespace, alertname]}
- {source_matchers: ['alertname = InfoInhibitor'], target_matchers: ['severity = info'], equal: [namespace]}
- {target_matchers: ['alertname = InfoInhibitor']}
`

// TestKubePrometheusStack runs Alertmanager with kube-prometheus-stack's default inhibition rules and with
// the rules from deploy/helm. Only the latter keep one cluster's alerts from muting another's.
func TestKubePrometheusStack(t *testing.T) {
	text := readFile(t, root, "deploy", "helm", "kube-prometheus-stack-values.yaml")
	var values struct {
		Alertmanager struct {
			Config struct {
				Rules any `yaml:"inhibit_rules"`
			} `yaml:"config"`
		} `yaml:"alertmanager"`
	}
	must(t, yaml.Unmarshal([]byte(text), &values))
	ours, err := yaml.Marshal(values.Alertmanager.Config.Rules)
	must(t, err)

	for _, test := range []struct {
		name        string
		rules       string
		mutesOthers bool // a critical alert mutes warnings for other clusters, jobs, and members
	}{
		{name: "defaults", rules: defaultInhibition, mutesOthers: true},
		{name: "deploy/helm", rules: string(ours), mutesOthers: false},
	} {
		t.Run(test.name, func(t *testing.T) {
			config := "route: {receiver: none}\nreceivers: [{name: none}]\ninhibit_rules:\n" + test.rules
			var posted []map[string]string
			for _, labels := range []map[string]string{
				{"alertname": "InfoInhibitor", "severity": "none"},
				{"alertname": "CPUThrottlingHigh", "severity": "info"},
				{"alertname": "EtcdQuotaLow", "severity": "critical", "cluster": "a"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "b"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "a", "etcd_job": "job"},
				{"alertname": "EtcdQuotaLow", "severity": "warning", "cluster": "a", "member": "member"},
				{"alertname": "EtcdMemberDown", "severity": "warning", "cluster": "a"},
			} {
				labels["namespace"] = "etcdops"
				posted = append(posted, labels)
			}

			muted := inhibited(t, config, posted...)
			if !muted[" CPUThrottlingHigh info"] || muted["a EtcdMemberDown warning"] {
				t.Errorf("the wrong alerts are muted: %v", muted)
			}
			for _, subject := range []string{"b", "a/job", "a/member"} {
				if got := muted[subject+" EtcdQuotaLow warning"]; got != test.mutesOthers {
					t.Errorf("the warning for %s is muted: %t, want %t", subject, got, test.mutesOthers)
				}
			}
		})
	}
}

// operatorMatcher finds the alert names in the route of an AlertmanagerConfig.
var operatorMatcher = regexp.MustCompile(`name: alertname, matchType: "=~", value: "(\S+)"}`)

// TestAlertmanagerConfig checks that every alert that the chart's AlertmanagerConfig routes exists in
// deploy/prometheus-operator. Each alert must also carry the object's namespace as a label because the
// operator adds a matcher for that namespace.
func TestAlertmanagerConfig(t *testing.T) {
	object := alertmanagerConfig(t)
	namespace := regexp.MustCompile(`namespace: (\S+)`).FindStringSubmatch(object)
	names := operatorMatcher.FindStringSubmatch(object)
	if namespace == nil || names == nil {
		t.Fatal("the manifests have no AlertmanagerConfig with a namespace and a matcher")
	}

	rules := slices.Concat(
		alerts(t, "deploy/prometheus-operator/rules.yaml"),
		alerts(t, "deploy/prometheus-operator/remediation/rules.yaml"),
	)
	for name := range strings.SplitSeq(names[1], "|") {
		matches := func(r rule) bool { return r.Alert == name && r.Labels["namespace"] == namespace[1] }
		if !slices.ContainsFunc(rules, matches) {
			t.Errorf("the rules for prometheus-operator have no %s alert in namespace %s", name, namespace[1])
		}
	}
}

// alertmanagerConfig returns the text of the AlertmanagerConfig object in the plain manifests.
func alertmanagerConfig(t *testing.T) string {
	t.Helper()
	text := readFile(t, root, "deploy", "kubernetes", "remediator.yaml")
	_, rest, _ := strings.Cut(text, "kind: AlertmanagerConfig\n")
	object, _, _ := strings.Cut(rest, "---\n")
	return object
}
