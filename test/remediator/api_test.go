// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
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

// unreachableClusters configures two clusters that do not respond.
const unreachableClusters = `clusters:
  - {name: lab, endpoints: [http://127.0.0.1:1]}
  - {name: other, endpoints: [http://127.0.0.1:1]}
`

// addTokens adds webhookToken and adminToken to a configuration file and returns the file's path.
func addTokens(t *testing.T, file string) string {
	t.Helper()
	dir := filepath.Dir(file)
	must(t, os.WriteFile(filepath.Join(dir, "bearer"), []byte(webhookToken+"\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "admin"), []byte(adminToken+"\n"), 0o600))
	edit(t, file, "  policies:", "  bearer_token_file: bearer\n  admin_token_file: admin\n  policies:")
	return file
}

// basicAuthHeader returns a basic authentication header with the given password, as NAME=VALUE.
func basicAuthHeader(password string) string {
	return "Authorization=Basic " + base64.StdEncoding.EncodeToString([]byte("me:"+password))
}

// TestAPI checks the status code that each path returns for valid and invalid requests.
func TestAPI(t *testing.T) {
	t.Parallel()
	s := serve(t, addTokens(t, writeConfig(t, unreachableClusters, defragPolicy)))

	const (
		alerts  = "/api/v1/alerts"
		runs    = "/api/v1/runs"
		approve = "/api/v1/runs/20260102T030405Z-00000000/approve"
		browser = "Origin=https://elsewhere.example"
		text    = "Content-Type=text/plain"

		maxBodyBytes = 1 << 20
	)
	good := notification("firing", "Other", "lab")
	tooLarge := strings.Repeat("x", maxBodyBytes+1)

	type call struct {
		method string
		path   string
		body   string
		token  string
		header string // NAME=VALUE
		want   int
	}
	calls := []call{
		{method: "POST", path: alerts, body: good, token: webhookToken, want: 200},
		{method: "POST", path: alerts, body: good, token: adminToken, want: 200},
		{method: "POST", path: alerts, body: good, want: 401},
		{method: "POST", path: alerts, body: good, token: "another-token", want: 401},
		{method: "POST", path: alerts, body: good, token: webhookToken, header: browser, want: 403},
		{method: "POST", path: alerts, body: good, token: webhookToken, header: "Sec-Fetch-Site=same-origin", want: 403},
		{method: "POST", path: alerts, body: "{", token: webhookToken, want: 400},
		{method: "GET", path: alerts, token: webhookToken, want: 405},
		{method: "POST", path: alerts, body: tooLarge, token: webhookToken, want: 413},
		{method: "POST", path: alerts, body: good, token: webhookToken, header: text, want: 415},
		{method: "POST", path: alerts, body: good, token: webhookToken, header: "Content-Encoding=gzip", want: 415},

		{method: "POST", path: "/api/v2/alerts", body: good, token: webhookToken, want: 404},

		{method: "GET", path: runs, token: webhookToken, want: 200},
		{method: "GET", path: runs, want: 401},
		{method: "GET", path: runs + "?limit=0", token: webhookToken, want: 400},
		{method: "GET", path: runs + "?cluster=%zz", token: webhookToken, want: 400},
		{method: "GET", path: runs + "/20260102T030405Z-00000000", token: webhookToken, want: 404},
		{method: "DELETE", path: runs, token: adminToken, want: 405},
		{method: "POST", path: approve, body: "{}", token: adminToken, want: 404},

		{method: "GET", path: "/", token: webhookToken, want: 200},
		{method: "GET", path: "/", want: 401},
		{method: "GET", path: "/", header: basicAuthHeader(webhookToken), want: 200}, // as browsers send it
		{method: "GET", path: "/", header: basicAuthHeader("another-token"), want: 401},
		{method: "POST", path: "/-/pause", body: "{}", header: basicAuthHeader(webhookToken), want: 403},
		{method: "GET", path: "/elsewhere", token: adminToken, want: 404},
		{method: "GET", path: "/metrics", want: 200},
		{method: "GET", path: "/-/healthy", want: 200},
		{method: "GET", path: "/-/ready", want: 200},
		{method: "GET", path: "/debug/pprof/", token: adminToken, want: 404},
	}
	for _, path := range []string{approve, "/-/pause", "/-/resume", "/-/reload"} {
		calls = append(calls,
			call{method: "POST", path: path, body: "{}", want: 401},
			call{method: "POST", path: path, body: "{}", token: webhookToken, want: 403},
			call{method: "POST", path: path, body: "{}", token: adminToken, header: browser, want: 403},
			call{method: "POST", path: path, body: "{}", token: adminToken, header: text, want: 415},
			call{method: "GET", path: path, token: adminToken, want: 405})
		if path != approve {
			calls = append(calls, call{method: "POST", path: path, body: "{}", token: adminToken, want: 200})
		}
	}

	for _, c := range calls {
		var headers []string
		if name, value, ok := strings.Cut(c.header, "="); ok {
			headers = []string{name, value}
		}
		s.token = c.token
		status, body := s.request(c.method, c.path, c.body, headers...)
		if status != c.want {
			t.Errorf("%s %s as %q with %q: %d, want %d: %.200q",
				c.method, c.path, c.token, c.header, status, c.want, body)
		}
		if status >= 400 && strings.Count(body, "\n") != 1 {
			t.Errorf("%s %s: the error is not a single line: %.200q", c.method, c.path, body)
		}
	}

	s.expectMetric(`webhook_requests_total{code="401"}`, 2) // only requests to the alerts path count
	s.awaitLog("larger than 1048576 bytes")
	s.awaitLog("invalid JSON")
	s.awaitLog("must end with /api/v1/alerts")
	s.awaitLog("invalid or missing bearer token")
	if log := s.Log(); strings.Contains(log, webhookToken) || strings.Contains(log, adminToken) {
		t.Error("the log contains a token")
	}
}

// TestMetrics checks that every series that a policy can produce starts at 0 and that alerts without a
// matching policy start no run.
func TestMetrics(t *testing.T) {
	t.Parallel()
	s := serve(t,
		writeConfig(t, unreachableClusters, strings.Replace(defragPolicy, `="EtcdFragmented"`, `=~"Etcd.+"`, 1)))
	_, body := s.request("GET", "/metrics", "")

	want := []string{
		`in_progress{action="defrag",cluster="lab"} 0`,
		`duration_seconds_count{action="defrag"} 0`,
		`budget_remaining{cluster="lab",policy="reclaim"} 100`,
		`breaker_open{cluster="lab",policy="reclaim"} 0`,
		`alert_firing{cluster="lab",policy="reclaim"} 0`,
		`reclaimed_bytes_total{cluster="lab"} 0`,
		`pruned_keys_total{cluster="other"} 0`,
		"paused 0",
		"leader 1",
		`mode{mode="plan"} 1`,
		`mode{mode="approve"} 0`,
		`mode{mode="enforce"} 0`,
		"queue_length 0",
		"heartbeat_timestamp_seconds 0",
		`webhook_alerts_total{matched="true",status="firing"} 0`,
		"webhook_truncated_alerts_total 0",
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
			t.Errorf("etcdops_remediation_%s is missing", line)
		}
	}
	if !strings.Contains(body, "\netcd_remediator_build_info{") {
		t.Error("etcd_remediator_build_info is missing")
	}

	problems, err := promlint.New(strings.NewReader(body)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}

	sent := time.Now()
	s.fire("EtcdRemediationHeartbeat")
	for _, cluster := range []string{"", "unknown", "other"} { // the policy does not cover the cluster named other
		truncated := strings.Replace(notification("firing", "EtcdFragmented", cluster), "{", `{"truncatedAlerts":1,`, 1)
		s.post("/api/v1/alerts", truncated)
	}

	s.expectMetric("webhook_truncated_alerts_total", 3)
	s.expectMetric(`webhook_alerts_total{matched="false",status="firing"}`, 2)
	s.expectMetric(`webhook_alerts_total{matched="unknown_cluster",status="firing"}`, 2)
	s.expectMetric(`alert_firing{cluster="lab",policy="reclaim"}`, 0)
	if at := s.metric("heartbeat_timestamp_seconds"); at < float64(sent.Unix()) {
		t.Errorf("the last heartbeat is at %v, want %d or later", at, sent.Unix())
	}
	if runs := s.runs(); len(runs) > 0 {
		t.Errorf("unexpected runs: %+v", runs)
	}
}

// TestReload checks that an invalid file leaves the previous configuration in effect and that a valid
// file is applied over HTTP and on SIGHUP.
func TestReload(t *testing.T) {
	t.Parallel()
	file := writeConfig(t, unreachableClusters, defragPolicy)
	s := serve(t, file)

	// matched reports whether a policy matches the alert. A resolved alert is counted but starts no run.
	matched := func(alert string) bool {
		before := s.metric(`webhook_alerts_total{matched="true",status="resolved"}`)
		s.post("/api/v1/alerts", notification("resolved", alert, "lab"))
		return s.metric(`webhook_alerts_total{matched="true",status="resolved"}`) > before
	}

	edit(t, file, `"EtcdFragmented"`, `"EtcdQuotaLow"`)
	edit(t, file, "action: defrag", "action: defragment")
	status, body := s.request("POST", "/-/reload", "{}")
	if status != 500 || !matched("EtcdFragmented") {
		t.Errorf("an invalid file was applied: %d %s", status, body)
	}
	expectContains(t, body, file+":")

	edit(t, file, "action: defragment", "action: defrag")
	edit(t, file, "  policies:", "  max_concurrent_clusters: 2\n  policies:")
	_, body = s.request("POST", "/-/reload", "{}")
	if matched("EtcdFragmented") || !matched("EtcdQuotaLow") {
		t.Errorf("a valid file was not applied: %s", body)
	}
	expectContains(t, body, "a restart is needed for remediation.max_concurrent_clusters")

	edit(t, file, `"EtcdQuotaLow"`, `"EtcdKeysFlood"`)
	must(t, s.Signal(syscall.SIGHUP))
	awaitTrue(t, "SIGHUP reloads the file", func() bool { return matched("EtcdKeysFlood") })
}

// TestApprove approves runs with the approve command and over HTTP. A run can be approved only once, and it
// skips steps that are no longer needed.
func TestApprove(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain}, defragPolicy)
	file := "--config.file=" + addTokens(t, c.file)
	expectCommand(t, exitUsage, "cannot reach etcd_remediator serve", "approve", "20260102T030405Z-00000000", file)

	s := serve(t, c.file, "--mode=approve")
	s.token = adminToken

	requestApproval := func() (id string) {
		c.fragment()
		s.fire("EtcdFragmented")
		id = s.retryUntil(remediate.AwaitingApproval).ID
		s.fire("EtcdFragmented") // as a second Alertmanager replica would
		return id
	}
	approve := func(id string) int {
		status, _ := s.request("POST", "/api/v1/runs/"+id+"/approve", "{}")
		return status
	}

	id := requestApproval()
	before := c.sizes()[0]
	expectCommand(t, exitOK, "\nsucceeded: ", "approve", id, file)
	if after := c.sizes()[0]; after > before/2 {
		t.Errorf("the database shrank only from %d to %d bytes", before, after)
	}
	expectCommand(t, exitUsage, "not waiting", "approve", id, file)

	id = requestApproval()
	_, err := c.client().Defragment(t.Context(), c.Endpoints()[0]) // someone else does the work first
	must(t, err)
	if status := approve(id); status != 200 || s.retryUntil(remediate.NothingToDo).ID != id {
		t.Errorf("approval over HTTP: status %d, want 200 and a run with nothing to do", status)
	}
	if status := approve(id); status != 409 {
		t.Errorf("second approval: status %d, want 409", status)
	}

	runs := slices.DeleteFunc(s.runs(), func(r remediate.Run) bool { return r.Outcome == remediate.Refused })
	if len(runs) != 2 {
		t.Errorf("want one run for each time that the alert fires: %+v", runs)
	}

	_, body := s.request("GET", "/api/v1/runs/"+id, "")
	var run map[string]any
	must(t, json.Unmarshal([]byte(body), &run))
	trigger, _ := run["trigger"].(map[string]any)
	byAlert := trigger["kind"] == "alert" && trigger["alert"] == "EtcdFragmented"
	if !byAlert || !strings.Contains(fmt.Sprint(trigger["by"]), "admin token") {
		t.Errorf("the trigger is %v, want the alert and its approver", trigger)
	}
}

// TestCommands checks each command's exit status and output, with and without a running server.
// Only one process at a time can use a state directory.
func TestCommands(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain}, strings.Replace(defragPolicy, "settle: 0s", "settle: 10m", 1),
		snapshotPolicy, "name: alarm, action: disarm, "+noLimits)
	edit(t, c.file, "name: local, path: ", "name: local, path: /dev/null")
	c.fragment()
	file := "--config.file=" + c.file

	for _, serving := range []bool{false, true} {
		if serving {
			serve(t, c.file)
			await(t, "the cluster is stable", func() error { return c.plan("defrag") })
		}

		expectCommand(t, exitOK, "planned: ", "plan", "defrag", "--wait="+deadline.String(), file)
		expectCommand(t, exitOK, "nothing_to_do: ", "run", "disarm", "--yes", file)
		expectCommand(t, exitRefused, "cannot write a snapshot to /dev/null", "run", "snapshot", "--yes", file)
		expectCommand(t, exitUsage, "deleting events requires --prune-events", "run", "prune_events", "--yes", file)
		expectCommand(t, exitUsage, `unknown policy "none"`, "plan", "defrag", "--policy=none", file)
		expectCommand(t, exitUsage, `unknown cluster "elsewhere"`, "run", "defrag", "--yes", "--cluster=elsewhere", file)
		c.expectInterruption(serving)
	}

	expectCommand(t, exitFailed, "in use by another process", "serve", file, "--web.listen-address=127.0.0.1:0")
}

// expectInterruption starts a manual defragmentation, interrupts it during or after the first member, and
// checks that the run stops after finishing that member.
func (c *cluster) expectInterruption(serving bool) {
	c.t.Helper()
	file := "--config.file=" + c.file
	before := c.countLogged(logDefragStarted, c.Members()...)
	sizes := c.sizes()

	var stdout bytes.Buffer
	first := exec.CommandContext(c.t.Context(), *program, "run", "defrag", "--yes", "--output=json", file)
	first.Stdout = &stdout
	must(c.t, first.Start())
	awaitTrue(c.t, "a member is being defragmented", func() bool {
		return c.countLogged(logDefragStarted, c.Members()...) > before
	})

	if !serving { // a server would queue the second run instead
		expectCommand(c.t, exitRefused, "in use by another process", "run", "defrag", "--yes", file)
	}

	must(c.t, first.Process.Signal(os.Interrupt))
	_ = first.Wait()

	var run remediate.Run
	must(c.t, json.Unmarshal(stdout.Bytes(), &run))
	status := first.ProcessState.ExitCode()
	if status != exitFailed || run.Outcome != remediate.Interrupted || len(defragmentedMembers(run)) != 1 {
		c.t.Errorf("interrupted run (server running: %t): exit %d: %+v", serving, status, run)
	}
	if slices.Equal(c.sizes(), sizes) {
		c.t.Error("the interrupted run did not shrink any database")
	}
}

// TestRejectionsAreRateLimited checks that requests without a token are all counted but cannot flood the log.
func TestRejectionsAreRateLimited(t *testing.T) {
	t.Parallel()
	const requests = 500
	s := serve(t, addTokens(t, writeConfig(t, unreachableClusters, defragPolicy)))

	for range requests {
		s.request("POST", "/api/v1/alerts", "{}")
		s.request("POST", "/-/pause", "{}")
	}

	s.awaitMetric(`webhook_requests_total{code="401"}`, requests)
	s.awaitLog("request rejected")
	if lines := strings.Count(s.Log(), "\n"); lines > requests/5 {
		t.Errorf("%d requests caused %d log lines", 2*requests, lines)
	}
}

// TestRunsOverTCP checks that not even the admin token can start a real run in plan mode or override a
// policy in any mode.
func TestRunsOverTCP(t *testing.T) {
	t.Parallel()
	c := startFragmented(t)
	addTokens(t, c.file)
	defer c.expectNoChange()()

	s := serve(t, c.file, "--mode=approve")
	s.token = adminToken
	expect := func(want int, fields string) {
		status, body := s.request("POST", "/api/v1/runs", `{"action":"defrag","cluster":"lab",`+fields+"}")
		if status != want {
			t.Errorf("%s: %d, want %d: %s", fields, status, want, body)
		}
	}

	expect(403, `"overrides":{"PruneEvents":true}`)
	expect(403, `"confirmed":{"phases":[]}`)
	waiting := s.fireAndAwait("EtcdFragmented")
	must(t, s.Kill())

	s = serve(t, c.file, "--mode=plan")
	s.token = adminToken
	expect(403, `"plan":false`)
	expect(200, `"plan":true`)
	_, body := s.request("POST", "/api/v1/runs/"+waiting.ID+"/approve", "{}")
	expectContains(t, body, "plan mode")
}
