// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

// tenants is a configuration whose clusters are all defined in cluster files.
type tenants struct {
	t    *testing.T
	file string
}

// newTenants writes a configuration whose policies cover tenant-* instead of lab.
func newTenants(t *testing.T, policies ...string) tenants {
	t.Helper()
	for i := range policies {
		policies[i] = strings.Replace(policies[i], "[lab]", "[tenant-*]", 1)
	}
	return tenants{t: t, file: writeConfig(t, "cluster_files: ['*.cluster']\n", policies...)}
}

func (f tenants) path(name string) string {
	return filepath.Join(filepath.Dir(f.file), name+".cluster")
}

// write atomically replaces a cluster's file. Each of fields is an additional line of YAML.
func (f tenants) write(name, endpoint string, fields ...string) {
	f.t.Helper()
	text := fmt.Sprintf("name: %s\nendpoints: [%q]\n%s\n", name, endpoint, strings.Join(fields, "\n"))
	must(f.t, os.WriteFile(f.path(name)+".new", []byte(text), 0o600), os.Rename(f.path(name)+".new", f.path(name)))
}

// configValidSeries returns the series that shows whether a cluster's configuration is valid.
func configValidSeries(cluster string) string {
	return fmt.Sprintf("cluster_config_valid{cluster=%q}", cluster)
}

// awaitMetricsText waits until /metrics contains text or, if want is false, no longer contains it.
func (s *server) awaitMetricsText(text string, want bool) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprintf("/metrics contains %s: %t", text, want), func() bool {
		_, body := s.request("GET", "/metrics", "")
		return strings.Contains(body, text) == want
	})
}

// awaitRun waits for a run on the given cluster with the given outcome. It ignores refusals that may be
// due to a busy machine.
func (s *server) awaitRun(cluster string, outcome remediate.Outcome) (run remediate.Run) {
	s.t.Helper()
	await(s.t, fmt.Sprintf("a run on %s ends as %s", cluster, outcome), func() error {
		runs := s.runs()
		i := slices.IndexFunc(runs, func(r remediate.Run) bool {
			return r.Cluster == cluster && r.Outcome == outcome && !refusedByLoad(r)
		})
		if i < 0 {
			return fmt.Errorf("the runs are %+v", runs)
		}
		run = runs[i]
		return nil
	})
	return run
}

// TestBrokenClusters checks that an invalid cluster is reported by name, does not affect the others, and
// is used as soon as its file is fixed.
func TestBrokenClusters(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	url := c.Member(0).ClientURL()
	store := "backups: [{name: local, path: " + t.TempDir() + "}]"
	ca := filepath.Join(t.TempDir(), "ca.crt")

	f := newTenants(t, defragPolicy, snapshotPolicy)
	f.write("tenant-good", url, store)
	f.write("tenant-typo", url, store, "discovr: true")
	f.write("tenant-no-ca", "https://127.0.0.1:1", store, "tls: {ca_file: "+ca+"}")
	f.write("tenant-no-store", url)
	f.write("uncovered", url)
	reasons := map[string]string{ // part of the error that each broken cluster must report
		"tenant-typo":     "discovr",
		"tenant-no-ca":    "ca_file",
		"tenant-no-store": "has no backup store",
	}

	status, _, stderr := command(t, "check-config", "--config.file="+f.file)
	if status != exitUsage {
		t.Errorf("check-config: exit %d, want %d", status, exitUsage)
	}

	for name, reason := range reasons {
		expectContains(t, stderr, name, reason)
		expectCommand(t, exitUsage, reason, "plan", "defrag", "--config.file="+f.file, "--cluster="+name)
	}

	expectCommand(t, exitOK, "succeeded: ", "run", "snapshot", "--yes", "--config.file="+f.file, "--cluster=tenant-good")

	s := serve(t, f.file)
	s.awaitMetric(configValidSeries("tenant-good"), 1)
	s.awaitMetric(configValidSeries("uncovered"), 1)
	s.awaitMetricsText(`cluster="uncovered",policy=`, false)

	for name, reason := range reasons {
		s.awaitMetric(configValidSeries(name), 0)
		_, page := s.request("GET", "/?cluster="+name, "")
		expectContains(t, page, "is not being remediated", reason)
	}

	page := s.awaitPage("OK: <b>2</b>")
	if strings.Index(page, "?cluster=tenant-typo") > strings.Index(page, "?cluster=tenant-good") {
		t.Errorf("a broken cluster is listed below a good cluster:\n%s", page)
	}
	if status, _ := s.request("GET", "/?cluster=none", ""); status != http.StatusNotFound {
		t.Errorf("an unknown cluster's page has status %d", status)
	}

	// A rejected reload must not take effect with the next change to a cluster file.
	edit(t, f.file, "  policies:", "  bearer_token_file: missing\n  policies:")
	if status, body := s.request("POST", "/-/reload", "{}"); status != http.StatusInternalServerError {
		t.Errorf("reload: status %d, want 500: %s", status, body)
	}

	certificate, err := os.ReadFile(start(t, lab.Options{Members: 1}).CAFile())
	must(t, err, os.WriteFile(ca, certificate, 0o600))
	f.write("tenant-no-store", url, store)
	f.write("tenant-good", url, "not YAML")

	s.awaitMetric(configValidSeries("tenant-no-ca"), 1)
	s.awaitMetric(configValidSeries("tenant-no-store"), 1)
	s.awaitMetric(configValidSeries("tenant-good"), 0)

	// tenant-good keeps running with its last valid settings.
	for _, name := range []string{"tenant-no-store", "tenant-good"} {
		s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", name))
		s.awaitRun(name, remediate.NothingToDo)
	}
	if n := strings.Count(s.Log(), `msg="invalid cluster configuration" cluster=tenant-typo`); n != 1 {
		t.Errorf("the bad file was logged %d times:\n%s", n, s.Log())
	}
}

// TestClustersComeAndGo checks that a run continues while other clusters change but stops after its
// current step when its own cluster is removed. A cluster that is added back keeps its cooldown but not
// its alerts.
func TestClustersComeAndGo(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	proxy := startStallingProxy(t, c.Member(0), "Defragment")
	c.fragment()

	f := newTenants(t, strings.Replace(defragPolicy, "cooldown: 0s", "cooldown: 1h", 1))
	s := serve(t, f.file, "--mode=enforce", allowUnauthenticated)
	s.awaitPage("None of the files in cluster_files defines a cluster")

	f.write("tenant-a", proxy.url)
	s.awaitPage(noProblems)

	// An alert without a cluster label may be meant for a cluster that has not been added yet.
	s.post("/api/v1/alerts",
		`{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"EtcdFragmented"}}]}`)
	s.awaitMetric(`webhook_alerts_total{matched="unknown_cluster",status="firing"}`, 1)

	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-a"))
	proxy.awaitResponse(t)
	f.write("tenant-a", proxy.url, "labels: {team: shop}")
	f.write("tenant-b", "http://127.0.0.1:1")
	s.awaitMetricsText(configValidSeries("tenant-b"), true)
	proxy.release <- struct{}{}
	s.awaitRun("tenant-a", remediate.Succeeded)

	// The same etcd cluster under another name has its own cooldown.
	c.fragment()
	f.write("tenant-b", proxy.url)
	awaitTrue(t, "tenant-b has no problems", func() bool {
		_, page := s.request("GET", "/?cluster=tenant-b", "")
		return strings.Contains(page, noProblems)
	})
	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-b"))
	proxy.awaitResponse(t)

	must(t, os.Remove(f.path("tenant-a")), os.Remove(f.path("tenant-b")))
	s.awaitMetricsText("cluster_config_valid{", false)
	proxy.release <- struct{}{}
	run := s.awaitRun("tenant-b", remediate.Interrupted)
	if len(defragmentedMembers(run)) != 1 || !strings.Contains(run.Reason, "was removed") {
		t.Errorf("the run on the removed cluster defragmented %v: %s", defragmentedMembers(run), run.Reason)
	}
	s.awaitMetricsText(`cluster="tenant-`, false)
	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-b"))
	s.awaitMetric(`webhook_alerts_total{matched="unknown_cluster",status="firing"}`, 1)

	c.fragment()
	f.write("tenant-a", proxy.url)
	s.awaitPage(noProblems)
	s.awaitMetric(`alert_firing{cluster="tenant-a",policy="reclaim"}`, 0)
	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-a"))
	checkRefusal(t, s.awaitRun("tenant-a", remediate.Refused), "cooldown", "")
}

// TestOtherEndpoints checks that approvals and revision samples survive changes to other clusters but
// not a change to the cluster's own endpoints, even if its cluster ID stays the same.
func TestOtherEndpoints(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fragment()
	url := c.Member(0).ClientURL()
	other, _ := startLoadBalancer(t, url)
	c.awaitTrustedUptime()

	f := newTenants(t, defragPolicy)
	f.write("tenant-kept", url)
	f.write("tenant-moved", url)
	s := serve(t, f.file, "--mode=approve")
	s.awaitPage("OK: <b>2</b>")
	observed := time.Now()

	approvalPath := map[string]string{} // by cluster name
	for _, name := range []string{"tenant-kept", "tenant-moved"} {
		s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", name))
		approvalPath[name] = "/api/v1/runs/" + s.awaitRun(name, remediate.AwaitingApproval).ID + "/approve"
	}

	moved := time.Now()
	f.write("tenant-moved", other)
	f.write("tenant-new", url)
	if status, body := s.request("POST", approvalPath["tenant-moved"], "{}"); status != http.StatusGone {
		t.Errorf("the approval for the old endpoint: %d %s", status, body)
	}
	s.awaitPage("OK: <b>2</b>")

	// The keep guard refuses --keep=1h until an hour and a second after the first sample, so the time left
	// in the refusal reveals that sample's age.
	c.file = f.file
	firstSampleAge := func(cluster string) time.Duration {
		_, run := c.run("plan", "compact", "--cluster="+cluster, "--wait=0s", "--stable-for=0s", "--keep=1h")
		checkRefusal(t, run, "keep", "revisions have been recorded for")
		i := slices.IndexFunc(run.Verdicts, func(v remediate.Verdict) bool { return v.Guard == "keep" })
		return time.Hour + time.Second - run.Verdicts[i].RetryAfter
	}

	minAge := time.Since(observed)
	if age := firstSampleAge("tenant-kept"); age < minAge {
		t.Errorf("the first sample of the unchanged cluster is %s old, want at least %s", age, minAge)
	}
	if age := firstSampleAge("tenant-moved"); age > time.Since(moved) {
		t.Errorf("the first sample of the moved cluster is %s old, but it moved %s ago", age, time.Since(moved))
	}

	s.post(approvalPath["tenant-kept"], "{}")
	s.awaitRun("tenant-kept", remediate.Succeeded)
}

// TestClusterWithTwoNames checks that a cluster configured under two names is defragmented only once.
func TestClusterWithTwoNames(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fragment()

	f := newTenants(t, defragPolicy)
	enableElection(t, f.file)
	f.write("tenant-a", c.Member(0).ClientURL())
	f.write("tenant-b", c.Member(0).ClientURL())
	s := serve(t, f.file, "--mode=enforce", allowUnauthenticated)
	s.awaitMetric("leader", 1)
	s.awaitPage("OK: <b>2</b>")

	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-a"))
	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "tenant-b"))
	awaitTrue(t, "both names have had a run, and one has succeeded", func() bool {
		outcomes := map[string]remediate.Outcome{} // of each cluster's newest run
		for _, run := range slices.Backward(s.runs()) {
			outcomes[run.Cluster] = run.Outcome
		}
		both := []remediate.Outcome{outcomes["tenant-a"], outcomes["tenant-b"]}
		return slices.Contains(both, remediate.Succeeded) && !slices.Contains(both, "")
	})
	if n := c.countLogged(logDefragStarted, c.Members()...); n != 1 {
		t.Errorf("%d defragmentations, want 1", n)
	}
}
