// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/etcdops/etcdops/remediate"
)

const token = "the-token-of-the-webhook"

// unreachableClusters configures two clusters that do not respond.
const unreachableClusters = `clusters:
  - {name: lab, endpoints: [http://127.0.0.1:1]}
  - {name: other, endpoints: [http://127.0.0.1:1]}
`

// addToken adds a bearer token to a configuration file and returns the path of the token's file.
func addToken(t *testing.T, file, token string) string {
	t.Helper()
	tokenFile := filepath.Join(filepath.Dir(file), "token")
	must(t, os.WriteFile(tokenFile, []byte(token+"\n"), 0o600))
	edit(t, file, "  actions:", "  bearer_token_file: token\n  actions:")
	return tokenFile
}

func bearer(token string) string { return "Authorization: Bearer " + token }

func basicAuth(password string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("carol:"+password))
}

// expectStatus checks the status code of a request, which is written as "METHOD PATH".
func (s *server) expectStatus(want int, request, body string, headers ...string) {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	if status, text := s.request(method, path, body, headers...); status != want {
		s.t.Errorf("%s%s with %q: %d, want %d: %.200q", violation, request, headers, status, want, text)
	}
}

// TestBearerToken checks the status code that each path returns for valid and invalid requests.
func TestBearerToken(t *testing.T) {
	t.Parallel()
	file := writeConfig(t, unreachableClusters, defragAction)
	tokenFile := addToken(t, file, token)
	s := serve(t, file, "--mode=enforce")

	const post = "POST " + webhookPath
	alert := s.notification("firing", fragmentedAlert)
	s.expectStatus(200, post, alert, bearer(token))
	s.expectStatus(200, post, s.about("unknown").notification("firing", fragmentedAlert), bearer(token))
	s.expectStatus(401, post, alert)
	s.expectStatus(401, post, alert, bearer("another-token"))
	s.expectStatus(403, post, alert, bearer(token), "Origin: https://elsewhere.example")
	s.expectStatus(405, "GET "+webhookPath, "", bearer(token))
	s.expectStatus(431, post, "", "Padding: "+strings.Repeat("x", 20<<10))
	s.expectStatus(413, post, strings.Repeat("x", 1<<20+1), bearer(token))
	for _, malformed := range []string{"{", "{}", s.notification("burning", fragmentedAlert)} {
		s.expectStatus(400, post, malformed, bearer(token))
	}

	s.expectStatus(200, "GET /", "", bearer(token))
	s.expectStatus(200, "GET /", "", basicAuth(token)) // as browsers send it
	s.expectStatus(401, "GET /", "", basicAuth("another-token"))
	s.expectStatus(401, "GET /", "")
	s.expectStatus(404, "GET /debug/pprof/", "", bearer(token))
	for _, path := range []string{"/metrics", "/-/healthy", "/-/ready"} {
		s.expectStatus(200, "GET "+path, "")
	}
	s.expectMetric("webhook_requests_total", 2, "code=401") // only requests to the webhook count

	// The token can be rotated without a reload, and a missing file does not open the webhook.
	must(t, os.WriteFile(tokenFile, []byte("new-"+token), 0o600))
	s.expectStatus(401, post, alert, bearer(token))
	s.expectStatus(200, post, alert, bearer("new-"+token))
	must(t, os.Remove(tokenFile))
	s.expectStatus(503, post, alert)

	s.awaitLog("alert ignored", "cluster=unknown")
	if strings.Contains(s.Log(), token) {
		t.Error("the log contains the token")
	}
}

// TestOtherAuthentication checks what the webhook accepts without a bearer token, and which settings keep the server
// from starting.
func TestOtherAuthentication(t *testing.T) {
	t.Parallel()
	const (
		post  = "POST " + webhookPath
		empty = `{"alerts": []}`
	)
	file := writeConfig(t, unreachableClusters, defragAction)
	serve(t, file).expectStatus(200, post, empty)
	serve(t, file, "--mode=enforce").expectStatus(403, post, empty)

	// The hash is that of carol123.
	web := filepath.Join(t.TempDir(), "web.yml")
	must(t, os.WriteFile(web, []byte("basic_auth_users: {carol: $2y$10$qRTBuFoULoYNA7AQ/F3ck.trZBPyjV64.oA4ZsSBCIWvXuvQlQTuu}"), 0o600))
	s := serve(t, file, "--mode=enforce", "--web.config.file="+web)
	s.expectStatus(200, post, empty, basicAuth("carol123"))
	s.expectStatus(401, post, empty, basicAuth("guess"))

	expectNoStart := func(reason string, args ...string) {
		t.Helper()
		expectContains(t, expectCommand(t, exitUsage, append(args, "--config.file="+file)...), reason)
	}
	expectNoStart(allowUnauthenticated, "serve", "--web.listen-address=:0")

	tokenFile := addToken(t, file, token)
	expectNoStart("basic_auth_users", "serve", "--web.listen-address=127.0.0.1:0", "--web.config.file="+web)

	must(t, os.WriteFile(tokenFile, []byte("short"), 0o600))
	expectNoStart("bearer_token_file", "serve", "--web.listen-address=127.0.0.1:0")
	expectNoStart("bearer_token_file", "check-config")
}

// TestRejectionsAreRateLimited checks that requests without a token are all counted but cannot flood the log.
func TestRejectionsAreRateLimited(t *testing.T) {
	t.Parallel()
	const requests = 500
	file := writeConfig(t, unreachableClusters, defragAction)
	addToken(t, file, token)
	s := serve(t, file)

	for range requests {
		s.request("POST", webhookPath, "{}")
	}

	s.awaitMetric("webhook_requests_total", requests, "code=401")
	if lines := len(s.logged("request rejected")); lines == 0 || lines > requests/5 {
		t.Errorf("%d requests caused %d log lines", requests, lines)
	}
}

// TestGrafanaAlert checks that the webhook accepts Grafana Alerting's format, which has more fields and another
// version. With only one cluster, the alert needs no cluster label.
func TestGrafanaAlert(t *testing.T) {
	t.Parallel()
	s := startFragmented(t, 1).startEnforcing()

	s.notify(`{
		"version": "1", "orgId": 1, "receiver": "", "status": "firing", "state": "alerting", "title": "fragmented",
		"message": "fragmented", "truncatedAlerts": 0, "groupLabels": {}, "commonLabels": {},
		"alerts": [{
			"status": "firing", "labels": {"alertname": "EtcdFragmented", "grafana_folder": "etcd"}, "annotations": {},
			"values": null, "valueString": "", "startsAt": "2026-01-02T03:04:05Z", "endsAt": "0001-01-01T00:00:00Z",
			"generatorURL": "", "dashboardURL": "", "panelURL": ""
		}]
	}`)
	s.awaitRuns(1, "defrag", remediate.Succeeded)
}

// TestMetrics checks that the series of every listed action exist from the start, and that a cluster that does not
// respond is not mistaken for a healthy one.
func TestMetrics(t *testing.T) {
	t.Parallel()
	file := writeConfig(t, unreachableClusters, recoverAction, "defrag: {dry_run: true}")
	edit(t, file, "  actions:", "  clusters: [lab]\n  actions:")
	s := serve(t, file, "--mode=enforce")
	_, body := s.request("GET", "/metrics", "")

	want := []string{
		`dry_run{action="defrag",cluster="lab"} 1`,
		`dry_run{action="recover_space",cluster="lab"} 0`,
		`in_progress{action="defrag",cluster="lab"} 0`,
		`last_success_timestamp_seconds{action="recover_space",cluster="lab"} 0`,
		`reclaimed_bytes_total{cluster="lab"} 0`,
		`pruned_keys_total{cluster="lab"} 0`,
		`paused{cluster="lab"} 0`,
		`leader{cluster="lab"} 0`,
		`webhook_requests_total{code="403"} 0`,
	}
	for _, outcome := range []string{"succeeded", "failed", "refused", "planned", "nothing_to_do"} {
		want = append(want, fmt.Sprintf(`runs_total{action="recover_space",cluster="lab",outcome=%q} 0`, outcome))
	}
	for _, line := range want {
		expectContains(t, body, "\netcdops_remediation_"+line+"\n")
	}
	expectContains(t, body, "\netcd_remediator_build_info{")

	if strings.Contains(body, `cluster="other"`) || strings.Contains(body, `action="compact"`) {
		t.Errorf("there are series for a cluster or an action that is not listed:\n%s", body)
	}
	if problems, err := promlint.New(strings.NewReader(body)).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}

	s.expectBlocked("recover_space", "unreachable", 0)
	s.awaitPage("no endpoint is responding")
}
