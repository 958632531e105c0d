// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

const (
	webhookToken = "the-token-of-the-webhook"
	adminToken   = "the-token-of-the-admin"
)

// dead are two clusters that do not answer.
const dead = "clusters:\n  - {name: lab, endpoints: [http://127.0.0.1:1]}\n  - {name: other, endpoints: [http://127.0.0.1:1]}\n"

// withTokens adds both tokens to a configuration.
func withTokens(t *testing.T, file string) string {
	t.Helper()
	dir := filepath.Dir(file)
	must(t, os.WriteFile(filepath.Join(dir, "bearer"), []byte(webhookToken+"\n"), 0o600), os.WriteFile(filepath.Join(dir, "admin"), []byte(adminToken+"\n"), 0o600))
	edit(t, file, "  policies:", "  bearer_token_file: bearer\n  admin_token_file: admin\n  policies:")
	return file
}

// basic is a header of a user with that password.
func basic(password string) string {
	return "Authorization=Basic " + base64.StdEncoding.EncodeToString([]byte("me:"+password))
}

// TestAPI: each path answers with each status of the contract.
func TestAPI(t *testing.T) {
	t.Parallel()
	s := serve(t, withTokens(t, writeConfig(t, dead, "name: reclaim, "+defrag)))
	const (
		alerts  = "/api/v1/alerts"
		runs    = "/api/v1/runs"
		approve = "/api/v1/runs/20260102T030405Z-00000000/approve"
		browser = "Origin=https://elsewhere.example"
		text    = "Content-Type=text/plain"
	)
	good := message("firing", "Other", "lab")
	type call struct {
		method, path, body, token, header string
		want                              int
	}
	calls := []call{
		{"POST", alerts, good, webhookToken, "", 200},
		{"POST", alerts, good, adminToken, "", 200},
		{"POST", alerts, good, "", "", 401},
		{"POST", alerts, good, "another-token", "", 401},
		{"POST", alerts, good, webhookToken, browser, 403},
		{"POST", alerts, good, webhookToken, "Sec-Fetch-Site=same-origin", 403},
		{"POST", alerts, "{", webhookToken, "", 400},
		{"GET", alerts, "", webhookToken, "", 405},
		{"POST", alerts, strings.Repeat("x", 1<<20+1), webhookToken, "", 413},
		{"POST", alerts, good, webhookToken, text, 415},
		{"POST", alerts, good, webhookToken, "Content-Encoding=gzip", 415},

		{"POST", "/api/v2/alerts", good, webhookToken, "", 404},

		{"GET", runs, "", webhookToken, "", 200},
		{"GET", runs, "", "", "", 401},
		{"GET", runs + "?limit=0", "", webhookToken, "", 400},
		{"GET", runs + "?cluster=%zz", "", webhookToken, "", 400},
		{"GET", runs + "/20260102T030405Z-00000000", "", webhookToken, "", 404},
		{"DELETE", runs, "", adminToken, "", 405},
		{"POST", approve, "{}", adminToken, "", 404},

		{"GET", "/", "", webhookToken, "", 200},
		{"GET", "/", "", "", "", 401},
		{"GET", "/", "", "", basic(webhookToken), 200}, // as browsers send it
		{"GET", "/", "", "", basic("another-token"), 401},
		{"POST", "/-/pause", "{}", "", basic(webhookToken), 403},
		{"GET", "/elsewhere", "", adminToken, "", 404},
		{"GET", "/metrics", "", "", "", 200},
		{"GET", "/-/healthy", "", "", "", 200},
		{"GET", "/-/ready", "", "", "", 200},
		{"GET", "/debug/pprof/", "", adminToken, "", 404},
	}
	for _, path := range []string{approve, "/-/pause", "/-/resume", "/-/reload"} {
		calls = append(calls,
			call{"POST", path, "{}", "", "", 401},
			call{"POST", path, "{}", webhookToken, "", 403},
			call{"POST", path, "{}", adminToken, browser, 403},
			call{"POST", path, "{}", adminToken, text, 415},
			call{"GET", path, "", adminToken, "", 405})
		if path != approve {
			calls = append(calls, call{"POST", path, "{}", adminToken, "", 200})
		}
	}
	for _, c := range calls {
		var headers []string
		if name, value, ok := strings.Cut(c.header, "="); ok {
			headers = []string{name, value}
		}
		s.token = c.token
		status, body := s.request(c.method, c.path, c.body, headers...)
		if status != c.want || status >= 400 && strings.Count(body, "\n") != 1 {
			t.Errorf("%s %s as %q with %q: %d, want %d: %.200q", c.method, c.path, c.token, c.header, status, c.want, body)
		}
	}
	if n := s.metric(`webhook_requests_total{code="401"}`); n != 2 {
		t.Errorf("%v requests to the webhook with 401 are counted, want 2", n)
	}
	for _, reason := range []string{"larger than 1048576 bytes", "invalid JSON", "must end with /api/v1/alerts", "invalid or missing bearer token"} {
		if !strings.Contains(s.Log(), reason) {
			t.Errorf("the log does not say %q", reason)
		}
	}
	if log := s.Log(); strings.Contains(log, webhookToken) || strings.Contains(log, adminToken) {
		t.Error("the log contains a token")
	}
}

// TestMetrics: every series that a policy can produce exists at 0 from the start, and alerts
// that no policy matches start nothing.
func TestMetrics(t *testing.T) {
	t.Parallel()
	s := serve(t, writeConfig(t, dead, "name: reclaim, "+strings.Replace(defrag, `="EtcdFragmented"`, `=~"Etcd.+"`, 1)))
	_, body := s.request("GET", "/metrics", "")
	want := []string{
		`in_progress{action="defrag",cluster="lab"} 0`, `duration_seconds_count{action="defrag"} 0`, `budget_remaining{cluster="lab",policy="reclaim"} 100`,
		`breaker_open{cluster="lab",policy="reclaim"} 0`, `alert_firing{cluster="lab",policy="reclaim"} 0`,
		`reclaimed_bytes_total{cluster="lab"} 0`, `pruned_keys_total{cluster="other"} 0`, "paused 0", "leader 1",
		`mode{mode="plan"} 1`, `mode{mode="approve"} 0`, `mode{mode="enforce"} 0`, "queue_length 0", "heartbeat_timestamp_seconds 0",
		`webhook_alerts_total{matched="true",status="firing"} 0`, "webhook_truncated_alerts_total 0",
	}
	for _, outcome := range remediate.Outcomes {
		want = append(want,
			fmt.Sprintf(`runs_total{action="defrag",cluster="lab",outcome=%q,policy="reclaim"} 0`, outcome),
			fmt.Sprintf(`last_run_timestamp_seconds{cluster="lab",outcome=%q,policy="reclaim"} 0`, outcome))
	}
	for _, guard := range []string{"paused", "health", "snapshot", "plan", "keep", "store", "values"} {
		want = append(want, fmt.Sprintf(`refused_total{cluster="lab",guard=%q,policy="reclaim"} 0`, guard))
	}
	for _, code := range []int{200, 400, 401, 403, 404, 405, 413, 415, 503} {
		want = append(want, fmt.Sprintf(`webhook_requests_total{code="%d"} 0`, code))
	}
	for _, line := range want {
		if !strings.Contains(body, "\netcdops_remediation_"+line+"\n") {
			t.Errorf("no etcdops_remediation_%s", line)
		}
	}
	if !strings.Contains(body, "\netcd_remediator_build_info{") {
		t.Error("no etcd_remediator_build_info")
	}
	problems, err := promlint.New(strings.NewReader(body)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}

	s.fire("EtcdRemediationHeartbeat")
	for _, cluster := range []string{"", "unknown", "other"} { // two clusters exist, and the policy allows one
		s.post("/api/v1/alerts", strings.Replace(message("firing", "EtcdFragmented", cluster), `"version"`, `"truncatedAlerts":1,"version"`, 1))
	}
	for series, want := range map[string]float64{
		"webhook_truncated_alerts_total": 3, `webhook_alerts_total{matched="false",status="firing"}`: 2,
		`webhook_alerts_total{matched="unknown_cluster",status="firing"}`: 2, `alert_firing{cluster="lab",policy="reclaim"}`: 0,
	} {
		if got := s.metric(series); got != want {
			t.Errorf("%s is %v, want %v", series, got, want)
		}
	}
	if at := s.metric("heartbeat_timestamp_seconds"); at < float64(time.Now().Add(-time.Minute).Unix()) || len(s.runs()) > 0 {
		t.Errorf("last heartbeat at %v, runs %+v", at, s.runs())
	}
}

// TestReload: an invalid file leaves the old configuration in force.
func TestReload(t *testing.T) {
	t.Parallel()
	file := writeConfig(t, dead, "name: reclaim, "+defrag)
	s := serve(t, file)
	matched := func(alert string) bool {
		before := s.metric(`webhook_alerts_total{matched="true",status="resolved"}`)
		s.post("/api/v1/alerts", message("resolved", alert, "lab"))
		return s.metric(`webhook_alerts_total{matched="true",status="resolved"}`) > before
	}
	edit(t, file, `"EtcdFragmented"`, `"EtcdQuotaLow"`)
	edit(t, file, "action: defrag", "action: defragment")
	if status, body := s.request("POST", "/-/reload", "{}"); status != 500 || !strings.Contains(body, file+":") || !matched("EtcdFragmented") {
		t.Errorf("an invalid file: %d %s", status, body)
	}
	edit(t, file, "action: defragment", "action: defrag")
	edit(t, file, "  policies:", "  max_concurrent_clusters: 2\n  policies:")
	if _, body := s.request("POST", "/-/reload", "{}"); !strings.Contains(body, "a restart is needed for remediation.max_concurrent_clusters") || matched("EtcdFragmented") || !matched("EtcdQuotaLow") {
		t.Errorf("a valid file: %s", body)
	}
	edit(t, file, `"EtcdQuotaLow"`, `"EtcdKeysFlood"`)
	must(t, s.Signal(syscall.SIGHUP))
	await(t, "SIGHUP reloads", func() error {
		if !matched("EtcdKeysFlood") {
			return errors.New("no match")
		}
		return nil
	})
}

// TestApprove by command and by HTTP. An approval counts once, and the run skips what is no longer needed.
func TestApprove(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain}, "name: reclaim, "+defrag)
	file := "--config.file=" + withTokens(t, c.file)
	if status, _, stderr := command(t, "approve", "20260102T030405Z-00000000", file); status != 2 || !strings.Contains(stderr, "serve is not running") {
		t.Errorf("without a server: exit %d: %s", status, stderr)
	}
	s := serve(t, c.file, "--mode=approve")
	s.token = adminToken
	waiting := func() (id string) {
		c.fragment()
		s.fire("EtcdFragmented")
		id = s.ends(remediate.AwaitingApproval).ID
		s.fire("EtcdFragmented") // as a second Alertmanager does
		return id
	}
	approve := func(id string) int {
		status, _ := s.request("POST", "/api/v1/runs/"+id+"/approve", "{}")
		return status
	}

	id, before := waiting(), c.sizes()
	if status, stdout, stderr := command(t, "approve", id, file); status != 0 || !strings.Contains(stdout, "\nsucceeded: ") || c.sizes()[0] > before[0]/2 {
		t.Errorf("approve: exit %d\n%s%s", status, stdout, stderr)
	}
	if status, _, stderr := command(t, "approve", id, file); status != 2 || !strings.Contains(stderr, "not waiting") {
		t.Errorf("approved twice: exit %d: %s", status, stderr)
	}

	id = waiting()
	_, err := c.client().Defragment(t.Context(), c.Endpoints()[0]) // somebody was faster
	must(t, err)
	if status := approve(id); status != 200 || s.ends(remediate.NothingToDo).ID != id {
		t.Errorf("approve: %d", status)
	}
	if status := approve(id); status != 409 {
		t.Errorf("approved twice: %d", status)
	}
	if runs := slices.DeleteFunc(s.runs(), func(r remediate.Run) bool { return r.Outcome == remediate.Refused }); len(runs) != 2 {
		t.Errorf("want one run for each time that the alert fires: %+v", runs)
	}
	_, body := s.request("GET", "/api/v1/runs/"+id, "")
	var run map[string]any
	must(t, json.Unmarshal([]byte(body), &run))
	trigger, _ := run["trigger"].(map[string]any)
	if trigger["kind"] != "alert" || trigger["alert"] != "EtcdFragmented" || !strings.Contains(fmt.Sprint(trigger["by"]), "admin token") {
		t.Errorf("trigger %v", trigger)
	}
}

// TestCommands: exit statuses and output. Commands use the server that has the same state, and
// only one process can have it.
func TestCommands(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain}, "name: reclaim, "+strings.Replace(defrag, "settle: 0s", "settle: 10m", 1),
		backup, "name: alarm, action: disarm, "+quick)
	edit(t, c.file, "name: local, path: ", "name: local, path: /dev/null")
	c.fragment()
	file := "--config.file=" + c.file
	for _, serving := range []bool{false, true} {
		if serving {
			serve(t, c.file)
			await(t, "the cluster is stable", func() error { return c.plan("defrag") })
		}
		for _, test := range []struct {
			args   string
			status int
			want   string
		}{
			{"plan defrag", 0, "planned: "},
			{"run disarm --yes", 0, "nothing_to_do: "},
			{"run snapshot --yes", 3, "cannot write a snapshot to /dev/null"},
			{"run prune_events --yes", 2, "deleting events requires --prune-events"},
			{"plan defrag --policy=none", 2, `unknown policy "none"`},
			{"run defrag --yes --cluster=elsewhere", 2, `unknown cluster "elsewhere"`},
		} {
			status, stdout, stderr := command(t, append(strings.Fields(test.args), file)...)
			if status != test.status || !strings.Contains(stdout+stderr, test.want) {
				t.Errorf("%s, with a server %t: exit %d\n%s%s", test.args, serving, status, stdout, stderr)
			}
		}
		c.interrupt(serving)
	}
	if status, _, stderr := command(t, "serve", file, "--web.listen-address=127.0.0.1:0"); status != 1 || !strings.Contains(stderr, "in use by another process") {
		t.Errorf("a second server: exit %d: %s", status, stderr)
	}
}

// interrupt interrupts `run defrag` after one member.
func (c *cluster) interrupt(serving bool) {
	c.t.Helper()
	before, stdout := c.sizes(), &bytes.Buffer{}
	first := exec.CommandContext(c.t.Context(), *program, "run", "defrag", "--yes", "--output=json", "--config.file="+c.file)
	first.Stdout = stdout
	must(c.t, first.Start())
	await(c.t, "a member is done", func() error {
		if slices.Equal(c.sizes(), before) {
			return errors.New("no database is smaller")
		}
		return nil
	})
	if !serving { // otherwise the server would let the second run wait
		if status, _, stderr := command(c.t, "run", "defrag", "--yes", "--config.file="+c.file); status != 3 || !strings.Contains(stderr, "in use by another process") {
			c.t.Errorf("a second run: exit %d: %s", status, stderr)
		}
	}
	must(c.t, first.Process.Signal(os.Interrupt))
	_ = first.Wait()
	var run remediate.Run
	must(c.t, json.Unmarshal(stdout.Bytes(), &run))
	if status := first.ProcessState.ExitCode(); status != 1 || run.Outcome != remediate.Interrupted || len(done(run)) != 1 {
		c.t.Errorf("interrupted, with a server %t: exit %d: %+v", serving, status, run)
	}
}

// TestRejectionsAreRateLimited: requests without a token are all counted, but cannot flood the log.
func TestRejectionsAreRateLimited(t *testing.T) {
	t.Parallel()
	const requests = 500
	s := serve(t, withTokens(t, writeConfig(t, dead, "name: reclaim, "+defrag)))

	for range requests {
		s.request("POST", "/api/v1/alerts", "{}")
		s.request("POST", "/-/pause", "{}")
	}

	s.awaitMetric(`webhook_requests_total{code="401"}`, requests)
	mentions(t, s.Log(), "request rejected")
	if lines := strings.Count(s.Log(), "\n"); lines > requests/5 {
		t.Errorf("%d requests caused %d log lines", 2*requests, lines)
	}
}

// TestRunsOverTCP: not even the administrator's token starts a real run in plan mode, or overrides a
// policy in any mode.
func TestRunsOverTCP(t *testing.T) {
	t.Parallel()
	c := fragmented(t)
	withTokens(t, c.file)
	defer c.expectNoChange()()

	s := serve(t, c.file, "--mode=approve")
	s.token = adminToken
	expect := func(want int, fields string) {
		if status, body := s.request("POST", "/api/v1/runs", `{"action":"defrag","cluster":"lab",`+fields+"}"); status != want {
			t.Errorf("%s: %d, want %d: %s", fields, status, want, body)
		}
	}
	expect(403, `"overrides":{"PruneEvents":true}`)
	expect(403, `"confirmed":{"phases":[]}`)
	waiting := s.handles("EtcdFragmented")
	must(t, s.Kill())

	s = serve(t, c.file, "--mode=plan")
	s.token = adminToken
	expect(403, `"plan":false`)
	expect(200, `"plan":true`)
	_, body := s.request("POST", "/api/v1/runs/"+waiting.ID+"/approve", "{}")
	mentions(t, body, "plan mode")
}
