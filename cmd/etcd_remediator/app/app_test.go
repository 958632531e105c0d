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

	toolkit "github.com/prometheus/exporter-toolkit/web"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

// TestCeiling: a policy's mode is never above the program's.
func TestCeiling(t *testing.T) {
	for _, test := range []struct{ ceiling, mode, want string }{
		{"plan", "", "plan"},
		{"plan", "enforce", "plan"},
		{"plan", "approve", "plan"},
		{"approve", "enforce", "approve"},
		{"approve", "plan", "plan"},
		{"enforce", "", "enforce"},
		{"enforce", "plan", "plan"},
	} {
		if got := limitModes([]config.Policy{{Mode: test.mode}}, test.ceiling)[0].Mode; got != test.want {
			t.Errorf("--mode=%s, mode %q: %s, want %s", test.ceiling, test.mode, got, test.want)
		}
	}
}

// TestCallers: who has to prove what before a listener is opened.
func TestCallers(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	basic := write("basic.yml", "basic_auth_users: {ann: $2y$10$abcdefghijklmnopqrstuv}\n")
	withTLS := "tls_server_config: {cert: x, key: y, client_ca: z, client_auth_type: %s}\n"
	required := write("required.yml", strings.ReplaceAll(withTLS, "%s", "RequireAndVerifyClientCert"))
	anyCA := write("any.yml", "tls_server_config: {cert: x, key: y, client_auth_type: RequireAndVerifyClientCert}")
	asked := write("asked.yml", strings.ReplaceAll(withTLS, "%s", "VerifyClientCertIfGiven"))
	for _, test := range []struct {
		name, file string
		bearer     bool
		admin      bool
		known      bool
		wrong      string
	}{
		{name: "nothing"},
		{name: "a token", bearer: true, known: true},
		{name: "basic auth", file: basic, known: true},
		{name: "both", file: basic, bearer: true, wrong: "use either"},
		{name: "basic auth and the admin's token", file: basic, admin: true, wrong: "use either"},
		{name: "the admin's token alone", admin: true},
		{name: "certificates", file: required, known: true},
		{name: "certificates of any CA", file: anyCA, wrong: "needs client_ca_file"},
		{name: "certificates of any CA, and a token", file: anyCA, bearer: true, wrong: "needs client_ca_file"},
		{name: "certificates for who likes", file: asked},
		{name: "no such file", file: filepath.Join(dir, "none"), wrong: "--web.config.file"},
	} {
		r := &config.Remediation{}
		if test.bearer {
			r.BearerTokenFile = "bearer"
		}
		if test.admin {
			r.AdminTokenFile = "admin"
		}
		known, err := authenticates(test.file, r)
		if known != test.known || (err != nil) != (test.wrong != "") || err != nil && !strings.Contains(err.Error(), test.wrong) {
			t.Errorf("%s: %v, %v", test.name, known, err)
		}
	}
}

func TestListeners(t *testing.T) {
	v := &config.Config{Remediation: &config.Remediation{Policies: []config.Policy{{Name: "p"}}}}
	for _, test := range []struct {
		address, mode string
		allow, good   bool
	}{
		{"127.0.0.1:10380", "plan", false, true},
		{"localhost:10380", "approve", false, true},
		{"[::1]:10380", "plan", false, true},
		{":10380", "plan", false, false},
		{"0.0.0.0:10380", "plan", false, false},
		{"10.0.0.1:10380", "plan", false, false},
		{"vsock://:10380", "plan", false, false},
		{"127.0.0.1:10380", "enforce", false, false},
		{"127.0.0.1:10380", "enforce", true, true},
		{":10380", "enforce", true, true},
	} {
		no, none, listen := false, "", []string{test.address}
		o := Options{Mode: test.mode, AllowUnauthenticated: test.allow, Web: &toolkit.FlagConfig{WebListenAddresses: &listen, WebSystemdSocket: &no, WebConfigFile: &none}}
		if err := checkServe(o, v); (err == nil) != test.good {
			t.Errorf("%s with --mode=%s, allowed %v: %v", test.address, test.mode, test.allow, err)
		}
	}
}

// TestPrint: texts from elsewhere stay on their line.
func TestPrint(t *testing.T) {
	begun := time.Date(2026, 11, 24, 3, 0, 0, 0, time.UTC)
	run := &remediate.Run{
		ID: "r", Cluster: "prod", Policy: "p\x1b[31m", Action: "defrag", Outcome: remediate.Succeeded, Reason: "all is\ndone",
		Guards: []remediate.Verdict{{Guard: "health", Verdict: remediate.VerdictAllow}},
		Steps: []*remediate.Step{{
			Action: remediate.StepDefrag, Member: "m\u202e1", Reason: "because", StartedAt: begun, FinishedAt: begun.Add(90 * time.Second),
			BeforeBytes: 3 << 30, AfterBytes: 1 << 29,
		}},
	}
	var out bytes.Buffer
	printRun(&out, run)
	if text := out.String(); strings.ContainsAny(text, "\x1b\u202e") || strings.Contains(text, "all is\n") ||
		!strings.Contains(text, "3.0 GiB -> 512 MiB in 1m30s; because") {
		t.Errorf("%q", text)
	}
}

// TestProblems: the page shows what needs attention.
func TestProblems(t *testing.T) {
	now := time.Now()
	s := status{
		Now: now, Heartbeat: now.Add(-time.Hour),
		Policies: []policyStatus{{Cluster: "a", Breaker: "two poor runs"}, {Cluster: "b", Firing: true}},
		Ledger: remediate.Ledger{Fault: errors.New("damaged"), Paused: now, PausedBy: "ann", Runs: []*remediate.Run{
			{ID: "3", Outcome: remediate.AwaitingApproval},
			{ID: "2", Action: "defrag", Outcome: remediate.Succeeded},
			{ID: "1", Action: "defrag", Outcome: remediate.Failed, Reason: "old"},
			{ID: "0", Action: "compact", Outcome: remediate.Failed, Reason: "new"},
		}},
	}
	all := strings.Join(s.Problems(), "\n")
	for _, want := range []string{"Only dry runs", "Paused by ann", "No heartbeat", "on cluster a: two poor runs", "on cluster b is exhausted", "approve 3", ": new"} {
		if !strings.Contains(all, want) {
			t.Errorf("no %q in\n%s", want, all)
		}
	}
	if strings.Contains(all, ": old") {
		t.Errorf("a failure counts after a success:\n%s", all)
	}
}
