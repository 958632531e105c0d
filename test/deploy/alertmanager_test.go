// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/stack"
)

const kubernetesGuide = "install-kubernetes.md"

// TestRoutes: every alert is sent to the receiver of its severity. The triggers are sent to
// the remediator, too, and the heartbeat to the remediator only.
func TestRoutes(t *testing.T) {
	for _, r := range alerts(t, "alerts/*.yaml") {
		want := r.Labels["severity"]
		if r.Alert == heartbeat {
			want = "etcd_remediator"
		} else if r.isTrigger() {
			want = "etcd_remediator," + want
		}

		if got := receivers(t, alertmanagerFile, r, "cluster=prod"); got != want {
			t.Errorf("%v is sent to %s, want %s", r.labels(), got, want)
		}
	}
}

// TestDocumentedRoutes adds the routes of the documentation to a configuration whose root receiver
// is the pager. People must still receive every alert but the heartbeat.
func TestDocumentedRoutes(t *testing.T) {
	for _, page := range []string{"remediator.md", kubernetesGuide} {
		t.Run(page, func(t *testing.T) {
			file := documentedRoutes(t, page)
			for _, r := range alerts(t, "alerts/*.yaml") {
				got := receivers(t, file, r, "cluster=prod")
				isHeartbeat := r.Alert == heartbeat
				if paged := strings.Contains(got, "pager"); paged == isHeartbeat {
					t.Errorf("%v is sent to %s", r.labels(), got)
				}

				// The chart routes only the alerts that its policies match.
				hasNoPolicy := page == kubernetesGuide && (r.Alert == "EtcdBackupStale" || r.Alert == "EtcdCompactionStalled")
				needed := isHeartbeat || r.isTrigger() && !hasNoPolicy
				if needed && !strings.Contains(got, remediator) {
					t.Errorf("%v is sent to %s, and not to the remediator", r.labels(), got)
				}
			}
		})
	}
}

// TestUnknownEtcd checks that triggers go to people only if no exporter knows their etcd. The
// remediator would reject them, or look at another etcd with the same label `cluster`.
func TestUnknownEtcd(t *testing.T) {
	files := map[string]string{
		"alertmanager.yml": alertmanagerFile,
		"remediator.md":    documentedRoutes(t, "remediator.md"),
		kubernetesGuide:    documentedRoutes(t, kubernetesGuide),
	}
	triggers := slices.DeleteFunc(alerts(t, "alerts/*.yaml"), func(r rule) bool { return !r.isTrigger() })

	for name, file := range files {
		for _, r := range triggers {
			for _, labels := range [][]string{{"source=apiserver"}, {"cluster=eks", "source=apiserver"}, {"cluster=prod", "etcd_job=cilium/etcd"}} {
				got := receivers(t, file, r, labels...)
				onlyPeople := got == "pager" || got == r.Labels["severity"]
				if !onlyPeople {
					t.Errorf("%s: %s with the labels %v is sent to %s", name, r.Alert, labels, got)
				}
			}
		}
	}
}

// documentedRoutes writes a configuration with the routes of a page, and returns its file name.
func documentedRoutes(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "docs", page))
	must(t, err)
	block := regexp.MustCompile("(?s)```yaml\n((?:receivers|route):\n.*?)```").FindSubmatch(text)
	if block == nil {
		t.Fatalf("%s has no routes", page)
	}
	config := strings.TrimPrefix(string(block[1]), "receivers:\n")
	config = strings.Replace(config, "route:\n", "route:\n  receiver: pager\n", 1)

	// prometheus-operator turns the chart's AlertmanagerConfig into a first route that continues.
	if page == kubernetesGuide {
		var matchers []string
		for _, found := range regexp.MustCompile(`{name: (\w+), matchType: "(.+)", value: "?([^"]*?)"?}`).FindAllStringSubmatch(alertmanagerConfig(t), -1) {
			matchers = append(matchers, fmt.Sprintf("'%s%s%q'", found[1], found[2], found[3]))
		}

		route := fmt.Sprintf("    - {matchers: [%s], receiver: %s, continue: true}\n", strings.Join(matchers, ", "), remediator)
		config = "  - name: " + remediator + "\n" + strings.Replace(config, "routes:\n", "routes:\n"+route, 1)
	}

	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	must(t, os.WriteFile(file, []byte("receivers:\n  - name: pager\n"+config), 0o600))
	return file
}

// isTrigger reports whether the remediator needs the alert.
func (r rule) isTrigger() bool {
	if r.Alert == "EtcdQuotaLow" {
		return r.Labels["severity"] == "critical"
	}
	return slices.Contains(stack.Triggers, r.Alert)
}

// receivers returns the receivers to which a configuration sends an alert, separated by commas.
func receivers(t *testing.T, file string, r rule, labels ...string) string {
	t.Helper()
	args := append([]string{"config", "routes", "test", "--config.file=" + file}, labels...)
	for name, value := range r.labels() {
		args = append(args, name+"="+value)
	}
	return strings.TrimSpace(command(t, tool(t, "amtool"), args...))
}

// startAlertmanager starts Alertmanager with a configuration.
func startAlertmanager(t *testing.T, config string) (url string) {
	t.Helper()
	binary, dir := tool(t, "alertmanager"), t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	must(t, os.WriteFile(file, []byte(config), 0o600))
	return start(t, binary, "--config.file="+file, "--storage.path="+dir, "--web.listen-address=127.0.0.1:0", "--cluster.listen-address=").URL
}

// inhibited sends alerts to Alertmanager and returns "subject alertname severity" of those that
// it inhibits. The subject is the labels cluster, etcd_job and member, joined by slashes.
func inhibited(t *testing.T, url string, sent ...map[string]string) map[string]bool {
	t.Helper()
	type alert struct {
		Labels map[string]string `json:"labels"`
	}
	var all []alert
	for _, labels := range sent {
		all = append(all, alert{labels})
	}
	body, err := json.Marshal(all)
	must(t, err)
	_, err = request(t, "POST", url+"/api/v2/alerts", string(body))
	must(t, err)
	found, stable := map[string]bool{}, 0
	must(t, stack.Await(t.Context(), 30*time.Second, "Alertmanager has processed all alerts", func() error {
		text, err := request(t, "GET", url+"/api/v2/alerts?inhibited=true&active=false", "")
		if err != nil {
			return err
		}
		var got []alert
		must(t, json.Unmarshal(text, &got))
		before := found
		found = map[string]bool{}
		for _, a := range got {
			subject := path.Join(a.Labels["cluster"], a.Labels["etcd_job"], a.Labels["member"])
			found[subject+" "+a.Labels["alertname"]+" "+a.Labels["severity"]] = true
		}
		if stable++; len(found) == 0 || !maps.Equal(found, before) {
			stable = 0
		}
		if stable < 10 {
			return fmt.Errorf("%d alerts are inhibited", len(found))
		}
		return nil
	}))
	return found
}

// TestInhibition sends all alerts of one cluster, and some of another one, to Alertmanager.
// It must inhibit neither triggers nor critical alerts, and only within a cluster.
func TestInhibition(t *testing.T) {
	text, err := os.ReadFile(alertmanagerFile)
	must(t, err)
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("token\n"), 0o600))
	url := startAlertmanager(t, strings.NewReplacer("/etc/alertmanager/etcd_remediator.token", token, "127.0.0.1:10380", "127.0.0.1:1", "127.0.0.1:9099", "127.0.0.1:1").Replace(string(text)))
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
	got := inhibited(t, url, sent...)
	for what := range got {
		words := strings.Fields(what)
		if words[0] != "prod" || words[2] == "critical" || words[1] == heartbeat || slices.Contains(stack.Triggers, words[1]) {
			t.Errorf("%s is inhibited", what)
		}
	}
	for _, name := range []string{"EtcdLeaderChanges", "EtcdRequestsSlow"} {
		if !got["prod "+name+" warning"] {
			t.Errorf("%s is not inhibited, only %v", name, got)
		}
	}
}
