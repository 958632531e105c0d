// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/config"
)

// TestParseReal parses a real notification from Alertmanager 0.31.1 and checks that the computed
// fingerprints match Alertmanager's.
func TestParseReal(t *testing.T) {
	body, err := os.ReadFile("testdata/alertmanager-0.31.1.json")
	if err != nil {
		t.Fatal(err)
	}

	m, err := Parse(body)
	if err != nil {
		t.Fatal(err)
	}

	var original struct {
		Alerts []struct {
			Status      string
			Fingerprint string
		}
	}
	if err := json.Unmarshal(body, &original); err != nil {
		t.Fatal(err)
	}

	if len(m.Alerts) != len(original.Alerts) || len(m.Alerts) < 2 || m.TruncatedAlerts != 1 {
		t.Fatalf("want %d alerts and one truncated alert, got %+v", len(original.Alerts), m)
	}
	for i, a := range m.Alerts {
		want := original.Alerts[i]
		fingerprint := a.Labels.Fingerprint().String()
		if fingerprint != want.Fingerprint || a.Status != want.Status || a.Name() == "" {
			t.Errorf("alert %d: got %+v with fingerprint %s, want %+v", i, a, fingerprint, want)
		}
	}
}

// TestParseErrors checks that each invalid notification yields a short, single-line error.
func TestParseErrors(t *testing.T) {
	const maxErrorLength = 300
	alert := func(fields string) string { return `{"version":"4","alerts":[` + fields + `]}` }

	for body, want := range map[string]string{
		``:                            "invalid JSON",
		`{"version":"4","alerts":[`:   "invalid JSON",
		alert(``) + alert(``):         "invalid JSON",
		`null`:                        "invalid version",
		`{"version":"3"}`:             "invalid version",
		`{"version":4}`:               "invalid JSON",
		`{"version":"4"}`:             "no alerts",
		alert(`{"labels":{"a":"b"}}`): "alerts[0]: invalid status",
		alert(`{"status":"on","labels":{"a":"b"}}`):               "alerts[0]: invalid status",
		alert(`{"status":"firing"}`):                              "alerts[0]: no labels",
		alert(`{"status":"firing","labels":{"a":""}}`):            "alerts[0]: no labels",
		alert(`{"status":"firing","labels":{"a":1}}`):             "invalid JSON",
		alert(`{"status":"firing","labels":[]}`):                  "invalid JSON",
		alert(`1` + strings.Repeat("0", 10_000)):                  "invalid JSON",
		`{"version":"4","alerts":` + strings.Repeat("[", 500_000): "invalid JSON",
	} {
		_, err := Parse([]byte(body))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.100s: got error %v, want %s", body, err, want)
			continue
		}
		if len(err.Error()) > maxErrorLength || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.100s: the error is not a single short line: %v", body, err)
		}
	}
}

// TestMatch checks which policies an alert's labels select and when the cluster label is reported as a problem.
func TestMatch(t *testing.T) {
	const fingerprintLength = 16 // 64 bits in hexadecimal

	policy := func(name string, clusters []string, matchers ...string) config.Policy {
		compiled, err := config.ParseMatchers(matchers)
		if err != nil {
			t.Fatal(err)
		}
		return config.Policy{Name: name, Clusters: clusters, Matchers: compiled}
	}

	policies := []config.Policy{
		policy("reclaim", []string{"prod"}, `alertname="EtcdFragmented"`),
		policy("full", []string{"prod", "dev"}, `alertname=~"EtcdAlarmNoSpace|EtcdQuotaLow"`, `severity="critical"`),
		policy("manual", []string{"prod", "dev"}),
		policy("all", []string{"prod", "dev"}, `everything="yes"`),
	}
	twoClusters := &Router{ClusterLabel: "cluster", Clusters: []string{"prod", "dev"}, Policies: policies}
	oneCluster := &Router{ClusterLabel: "cluster", Clusters: []string{"prod"}, Policies: policies}

	for _, test := range []struct {
		name    string
		labels  string
		router  *Router
		matched string // space-separated policy/cluster pairs
		problem string // expected substring; empty if there is no problem
	}{
		{
			name:    "one policy matches",
			labels:  `{"alertname":"EtcdAlarmNoSpace","severity":"critical","cluster":"prod"}`,
			router:  twoClusters,
			matched: "full/prod",
		},
		{
			name:    "two policies match",
			labels:  `{"alertname":"EtcdAlarmNoSpace","severity":"critical","cluster":"prod","everything":"yes"}`,
			router:  twoClusters,
			matched: "full/prod all/prod",
		},
		{
			name:   "only one of two matchers matches",
			labels: `{"alertname":"EtcdQuotaLow","severity":"warning","cluster":"prod"}`,
			router: twoClusters,
		},
		{
			name:   "alert name matches only in part",
			labels: `{"alertname":"XEtcdFragmented","cluster":"prod"}`,
			router: twoClusters,
		},
		{
			name:   "policy does not allow the cluster",
			labels: `{"alertname":"EtcdFragmented","cluster":"dev"}`,
			router: twoClusters,
		},
		{
			name:    "cluster label is a path",
			labels:  `{"alertname":"EtcdFragmented","cluster":"../../x"}`,
			router:  twoClusters,
			problem: `the cluster label is "../../x"`,
		},
		{
			name:    "no cluster label with two clusters",
			labels:  `{"alertname":"EtcdFragmented"}`,
			router:  twoClusters,
			problem: `the cluster label is ""`,
		},
		{
			name:    "no cluster label with one cluster",
			labels:  `{"alertname":"EtcdFragmented"}`,
			router:  oneCluster,
			matched: "reclaim/prod",
		},
		{
			name:    "unknown cluster with one cluster",
			labels:  `{"alertname":"EtcdFragmented","cluster":"other"}`,
			router:  oneCluster,
			problem: `the cluster label is "other"`,
		},
		{
			name:   "heartbeat never matches",
			labels: `{"alertname":"EtcdRemediationHeartbeat","everything":"yes","cluster":"prod"}`,
			router: twoClusters,
		},
	} {
		a := Alert{Status: Resolved}
		if err := json.Unmarshal([]byte(test.labels), &a.Labels); err != nil {
			t.Fatal(err)
		}

		matched, problem := test.router.Match(a)
		var got []string
		for _, m := range matched {
			got = append(got, m.Policy+"/"+m.Cluster)
			if m.Name != a.Name() || len(m.Fingerprint) != fingerprintLength || !m.Resolved {
				t.Errorf("%s: the match does not describe the alert: %+v", test.name, m)
			}
		}

		if strings.Join(got, " ") != test.matched {
			t.Errorf("%s: matched %v, want %s", test.name, got, test.matched)
		}
		unexpectedProblem := test.problem == "" && problem != ""
		if unexpectedProblem || !strings.Contains(problem, test.problem) {
			t.Errorf("%s: got problem %q, want %q", test.name, problem, test.problem)
		}
	}
}

// FuzzParse checks that any input either yields a single-line error or can be matched without a panic.
func FuzzParse(f *testing.F) {
	f.Add(`{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"A","cluster":"prod"}}],` +
		`"truncatedAlerts":18446744073709551615}`)
	f.Add(`{"version":"4","alerts":[{},{"labels":{"\u0000":"x"}},null]}`)

	f.Fuzz(func(t *testing.T, body string) {
		m, err := Parse([]byte(body))
		if err != nil && strings.Contains(err.Error(), "\n") {
			t.Errorf("the error has several lines: %q", err)
		}
		for _, a := range m.Alerts {
			(&Router{}).Match(a)
		}
	})
}
