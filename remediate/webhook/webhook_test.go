// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/config"
)

// TestParseReal reads a notification of Alertmanager 0.31.1, and computes the same
// fingerprints.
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
		Alerts []struct{ Status, Fingerprint string }
	}
	if err := json.Unmarshal(body, &original); err != nil {
		t.Fatal(err)
	}
	if len(m.Alerts) != len(original.Alerts) || len(m.Alerts) < 2 || m.TruncatedAlerts != 1 {
		t.Fatalf("got %+v", m)
	}
	for i, a := range m.Alerts {
		if got := a.Labels.Fingerprint().String(); got != original.Alerts[i].Fingerprint || a.Status != original.Alerts[i].Status || a.Name() == "" {
			t.Errorf("alert %d: %+v with fingerprint %s, want %+v", i, a, got, original.Alerts[i])
		}
	}
}

func TestParseErrors(t *testing.T) {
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
		if _, err := Parse([]byte(body)); err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 300 || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.100s: %v, want %s", body, err, want)
		}
	}
}

func TestMatch(t *testing.T) {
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
	two := &Router{ClusterLabel: "cluster", Clusters: []string{"prod", "dev"}, Policies: policies}
	one := &Router{ClusterLabel: "cluster", Clusters: []string{"prod"}, Policies: policies}
	for _, test := range []struct {
		labels  string
		router  *Router
		matched string // policy/cluster
		ignored string
	}{
		{`{"alertname":"EtcdAlarmNoSpace","severity":"critical","cluster":"prod"}`, two, "full/prod", ""},
		{`{"alertname":"EtcdAlarmNoSpace","severity":"critical","cluster":"prod","everything":"yes"}`, two, "full/prod all/prod", ""},
		{`{"alertname":"EtcdQuotaLow","severity":"warning","cluster":"prod"}`, two, "", ""},
		{`{"alertname":"XEtcdFragmented","cluster":"prod"}`, two, "", ""},
		{`{"alertname":"EtcdFragmented","cluster":"dev"}`, two, "", ""},
		{`{"alertname":"EtcdFragmented","cluster":"../../x"}`, two, "", `the cluster label is "../../x"`},
		{`{"alertname":"EtcdFragmented"}`, two, "", `the cluster label is ""`},
		{`{"alertname":"EtcdFragmented"}`, one, "reclaim/prod", ""},
		{`{"alertname":"EtcdFragmented","cluster":"other"}`, one, "", `the cluster label is "other"`},
		{`{"alertname":"EtcdRemediationHeartbeat","everything":"yes","cluster":"prod"}`, two, "", ""},
	} {
		a := Alert{Status: Resolved}
		if err := json.Unmarshal([]byte(test.labels), &a.Labels); err != nil {
			t.Fatal(err)
		}
		matched, text := test.router.Match(a)
		var got []string
		for _, m := range matched {
			got = append(got, m.Policy+"/"+m.Cluster)
			if m.Name != a.Name() || len(m.Fingerprint) != 16 || !m.Resolved {
				t.Errorf("%+v", m)
			}
		}
		if strings.Join(got, " ") != test.matched || !strings.Contains(text, test.ignored) || (text == "") != (test.ignored == "") {
			t.Errorf("%s: matched %v, ignored %s", test.labels, got, text)
		}
	}
}

// FuzzParse: whatever arrives is refused in one line, or can be matched.
func FuzzParse(f *testing.F) {
	f.Add(`{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"A","cluster":"prod"}}],"truncatedAlerts":18446744073709551615}`)
	f.Add(`{"version":"4","alerts":[{},{"labels":{"\u0000":"x"}},null]}`)
	f.Fuzz(func(t *testing.T, body string) {
		m, err := Parse([]byte(body))
		if err != nil && strings.Contains(err.Error(), "\n") {
			t.Errorf("%q", err)
		}
		for _, a := range m.Alerts {
			(&Router{}).Match(a)
		}
	})
}
