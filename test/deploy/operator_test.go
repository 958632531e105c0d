// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestKubePrometheusStack checks that the values in deploy/helm keep the stack's inhibition of its own alerts.
func TestKubePrometheusStack(t *testing.T) {
	warning := labelSet("alertname=KubeAPIErrorBudgetBurn severity=warning namespace=default")
	info := labelSet("alertname=CPUThrottlingHigh severity=info namespace=default")

	isInhibited := inhibited(t, inhibitionConfigs(t)["kube-prometheus-stack"], warning, info,
		labelSet("alertname=KubeAPIErrorBudgetBurn severity=critical namespace=default"),
		labelSet("alertname=InfoInhibitor severity=none namespace=default"))

	for _, alert := range []map[string]string{warning, info} {
		if !isInhibited(alert) {
			t.Errorf("%v is not inhibited", alert)
		}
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
