// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	toolkit "github.com/prometheus/exporter-toolkit/web"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

// TestModeLimitsPolicies checks that --mode limits the mode of every policy.
func TestModeLimitsPolicies(t *testing.T) {
	tests := []struct {
		limit string
		mode  string
		want  string
	}{
		{limit: "plan", mode: "", want: "plan"},
		{limit: "plan", mode: "enforce", want: "plan"},
		{limit: "plan", mode: "approve", want: "plan"},
		{limit: "approve", mode: "enforce", want: "approve"},
		{limit: "approve", mode: "plan", want: "plan"},
		{limit: "enforce", mode: "", want: "enforce"},
		{limit: "enforce", mode: "plan", want: "plan"},
	}
	for _, test := range tests {
		if got := limitModes([]config.Policy{{Mode: test.mode}}, test.limit)[0].Mode; got != test.want {
			t.Errorf("--mode=%s with policy mode %q: got %s, want %s", test.limit, test.mode, got, test.want)
		}
	}
}

// TestAuthenticationRequired checks which combinations of settings require every caller to authenticate.
func TestAuthenticationRequired(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}

	basic := write("basic.yml", "basic_auth_users: {ann: $2y$10$abcdefghijklmnopqrstuv}\n")
	withClientAuth := func(authType string) string {
		return "tls_server_config: {cert: x, key: y, client_ca: z, client_auth_type: " + authType + "}\n"
	}
	required := write("required.yml", withClientAuth("RequireAndVerifyClientCert"))
	anyCA := write("any.yml", "tls_server_config: {cert: x, key: y, client_auth_type: RequireAndVerifyClientCert}")
	optional := write("optional.yml", withClientAuth("VerifyClientCertIfGiven"))

	tests := []struct {
		name        string
		file        string
		bearerToken string
		adminToken  string
		want        bool
		wantErr     string
	}{
		{name: "no authentication"},
		{name: "bearer token", bearerToken: "bearer", want: true},
		{name: "basic auth", file: basic, want: true},
		{name: "basic auth and bearer token", file: basic, bearerToken: "bearer", wantErr: "use either"},
		{name: "basic auth and admin token", file: basic, adminToken: "admin", wantErr: "use either"},
		{name: "admin token only", adminToken: "admin"},
		{name: "required certificates", file: required, want: true},
		{name: "any CA", file: anyCA, wantErr: "requires client_ca_file"},
		{name: "any CA and bearer token", file: anyCA, bearerToken: "bearer", wantErr: "requires client_ca_file"},
		{name: "optional certificates", file: optional},
		{name: "missing file", file: filepath.Join(dir, "none"), wantErr: "--web.config.file"},
	}
	for _, test := range tests {
		cfg := &config.Remediation{BearerTokenFile: test.bearerToken, AdminTokenFile: test.adminToken}
		got, err := requiresAuthentication(test.file, cfg)
		if got != test.want {
			t.Errorf("%s: got %t, want %t", test.name, got, test.want)
		}

		switch {
		case test.wantErr == "":
			if err != nil {
				t.Errorf("%s: unexpected error: %v", test.name, err)
			}
		case err == nil || !strings.Contains(err.Error(), test.wantErr):
			t.Errorf("%s: got error %v, want %q", test.name, err, test.wantErr)
		}
	}
}

// TestListeners checks which addresses serve may listen on without authentication in each mode.
func TestListeners(t *testing.T) {
	cfg := &config.Config{Remediation: &config.Remediation{Policies: []config.Policy{{Name: "p"}}}}

	tests := []struct {
		name                 string
		address              string
		mode                 string
		allowUnauthenticated bool
		wantErr              bool
	}{
		{name: "IPv4 loopback", address: "127.0.0.1:10380", mode: "plan"},
		{name: "localhost", address: "localhost:10380", mode: "approve"},
		{name: "IPv6 loopback", address: "[::1]:10380", mode: "plan"},
		{name: "no host", address: ":10380", mode: "plan", wantErr: true},
		{name: "wildcard address", address: "0.0.0.0:10380", mode: "plan", wantErr: true},
		{name: "private address", address: "10.0.0.1:10380", mode: "plan", wantErr: true},
		{name: "vsock", address: "vsock://:10380", mode: "plan", wantErr: true},
		{name: "loopback in enforce mode", address: "127.0.0.1:10380", mode: "enforce", wantErr: true},
		{name: "loopback explicitly allowed", address: "127.0.0.1:10380", mode: "enforce", allowUnauthenticated: true},
		{name: "no host explicitly allowed", address: ":10380", mode: "enforce", allowUnauthenticated: true},
	}
	for _, test := range tests {
		o := Options{
			Mode:                 test.mode,
			AllowUnauthenticated: test.allowUnauthenticated,
			Web: &toolkit.FlagConfig{
				WebListenAddresses: &[]string{test.address},
				WebSystemdSocket:   new(false),
				WebConfigFile:      new(""),
			},
		}
		if err := checkServe(o, cfg); (err != nil) != test.wantErr {
			t.Errorf("%s: got error %v, want an error: %t", test.name, err, test.wantErr)
		}
	}
}

// TestPrint checks that untrusted text cannot inject line breaks or control characters into the output.
func TestPrint(t *testing.T) {
	start := time.Date(2026, 11, 24, 3, 0, 0, 0, time.UTC)
	run := &remediate.Run{
		ID:       "r",
		Cluster:  "prod",
		Policy:   "p\x1b[31m", // ANSI color escape
		Action:   "defrag",
		Outcome:  remediate.Succeeded,
		Reason:   "all is\ndone",
		Verdicts: []remediate.Verdict{{Guard: "health", Verdict: remediate.VerdictAllow}},
		Steps: []*remediate.Step{{
			Action:      remediate.StepDefrag,
			Member:      "m\u202e1", // right-to-left override
			Reason:      "because",
			StartedAt:   start,
			FinishedAt:  start.Add(90 * time.Second),
			BeforeBytes: 3 << 30,
			AfterBytes:  1 << 29,
		}},
	}

	var out bytes.Buffer
	printRun(&out, run)

	text := out.String()
	if strings.ContainsAny(text, "\x1b\u202e") || strings.Contains(text, "all is\n") {
		t.Errorf("the output contains untrusted control characters: %q", text)
	}
	if want := "3.0 GiB -> 512 MiB in 1m30s; because"; !strings.Contains(text, want) {
		t.Errorf("the output does not contain %q: %q", want, text)
	}
}

// TestProblems checks that the status page lists everything that needs attention.
func TestProblems(t *testing.T) {
	now := time.Now()
	s := status{
		Now:       now,
		Heartbeat: now.Add(-time.Hour),
		Policies:  []policyStatus{{Cluster: "a", BreakerOpenReason: "two poor runs"}, {Cluster: "b", Firing: true}},
		Ledger: remediate.Ledger{
			StateErr: errors.New("damaged"),
			PausedAt: now,
			PausedBy: "ann",
			Runs: []*remediate.Run{
				{ID: "3", Outcome: remediate.AwaitingApproval},
				{ID: "2", Action: "defrag", Outcome: remediate.Succeeded},
				{ID: "1", Action: "defrag", Outcome: remediate.Failed, Reason: "old"},  // superseded by run 2
				{ID: "0", Action: "compact", Outcome: remediate.Failed, Reason: "new"}, // not superseded
			},
		},
	}

	all := strings.Join(s.Problems(), "\n")
	for _, want := range []string{
		"Only dry runs",
		"Paused by ann",
		"No heartbeat",
		"on cluster a: two poor runs",
		"on cluster b is exhausted",
		"approve 3",
		": new",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing from:\n%s", want, all)
		}
	}

	if strings.Contains(all, ": old") {
		t.Errorf("a failure is listed even though a later run succeeded:\n%s", all)
	}
}

// TestRunDurations checks that the wait for an approval is not reported as the duration of a run.
func TestRunDurations(t *testing.T) {
	wantSeries := map[remediate.Outcome]int{remediate.Succeeded: 1, remediate.AwaitingApproval: 0, remediate.Expired: 0}

	for outcome, want := range wantSeries {
		m := newMetrics(&engine{clusters: []*cluster{{name: "prod"}}})
		start := time.Now()
		m.recordRun(&remediate.Run{Cluster: "prod", Outcome: outcome, StartedAt: start, FinishedAt: start.Add(time.Hour)})

		if got := testutil.CollectAndCount(m.durations); got != want {
			t.Errorf("%s: got %d duration series, want %d", outcome, got, want)
		}
	}
}
