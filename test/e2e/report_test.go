// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/pki"
)

// TestReport has a member that hangs, one with an expired certificate, and an endpoint without a
// server. Then all members are dead.
func TestReport(t *testing.T) {
	t.Parallel()
	expired := time.Now().Add(-time.Hour).UTC().Truncate(time.Second)
	l := startLab(t, lab.Options{Members: 4, Member: map[int]lab.MemberOptions{2: {ServerCert: &lab.ServerCert{Spec: pki.Spec{NotAfter: expired}}}}})
	client, err := l.Client()
	must(t, err)
	const value, key, s3Secret = "value-of-a-key", "name-of-a-key", "secret-of-s3"
	_, err = client.Put(t.Context(), "/registry/secrets/shop/"+key, value)
	dir := t.TempDir()
	must(t, err, l.Snapshot(t.Context(), filepath.Join(dir, "monday.db")),
		l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Password: firstPassword, Prefix: "/registry/"}), l.Member(1).Pause())
	free, release, err := lab.FreeAddress()
	must(t, err)
	defer release()
	write(t, filepath.Join(dir, "password"), firstPassword)
	config := filepath.Join(dir, "etcdops.yml")
	write(t, config, fmt.Sprintf(`clusters:
  - name: prod
    endpoints: [%s, 'https://%s']
    probe_key: /registry/health
    tls: {ca_file: %s, cert_file: %s, key_file: %s}
    auth: {username: reader, password_file: password}
    backups:
      - {name: local, path: %s}
      - {name: s3, objstore: {type: S3, config: {bucket: b, endpoint: '%[2]s', access_key: a, secret_key: %[7]s}}}
`, strings.Join(l.Endpoints(), ", "), free, l.CAFile(), l.ClientCert(), l.ClientKey(), dir, s3Secret))
	private, err := os.ReadFile(l.ClientKey())
	must(t, err)

	report := func(want ...string) {
		t.Helper()
		began := time.Now()
		status, stdout, stderr := runExporter(t, "report", "--config.file="+config, "--scrape.timeout=3s", "--timeout=10s")
		if took := time.Since(began); status != 0 || stderr != "" || !json.Valid([]byte(stdout)) || took > 50*time.Second {
			t.Fatalf("exit status %d after %s: %s%s", status, took, stdout, stderr)
		}
		var missing []error
		for _, text := range want {
			if !strings.Contains(stdout, text) {
				missing = append(missing, fmt.Errorf("%s is missing", text))
			}
		}
		for _, secret := range []string{value, key, s3Secret, rootPassword, firstPassword, "PRIVATE", strings.Split(string(private), "\n")[1]} {
			if strings.Contains(stdout, secret) {
				missing = append(missing, fmt.Errorf("it contains the secret %s", secret))
			}
		}
		if err := errors.Join(missing...); err != nil {
			t.Errorf("%v in\n%s", err, stdout)
		}
	}
	report(`"alert": "EtcdMemberDown"`, `"alert": "EtcdCertificateExpiring"`, `"not_after": "`+expired.Format(time.RFC3339), `"failure": "timeout"`, `"failure": "refused"`, `"failure": "tls"`,
		`"version": "`+lab.DefaultVersion, `"name": "secrets"`, `"name": "monday.db"`)
	for _, m := range l.Members() {
		must(t, m.Kill())
	}
	report(`"state": "critical"`, `"alert": "EtcdQuorumLost"`, `"name": "monday.db"`)
}

// TestReportKeyNames has private text in every segment of a key, in prefixes that can and cannot
// be counted, and in the result of a restore drill.
func TestReportKeyNames(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	for _, key := range []string{
		"PRIVATE", "PRIVATE/a", "/PRIVATE/a/b", "/sessions/PRIVATE/a", "/sessions/a/PRIVATE/b",
		"/registry/PRIVATE/a", "/registry/example.com/PRIVATE/a", "/registry/events/PRIVATE/a",
	} {
		_, err := client.Put(t.Context(), key, "PRIVATE")
		must(t, err)
	}

	dir := t.TempDir()
	must(t, l.Snapshot(t.Context(), filepath.Join(dir, "monday.db")))
	must(t, backup.WriteDrill(filepath.Join(dir, "drill.json"), backup.Drill{Time: time.Now(), Reason: "cannot read /registry/secrets/a/PRIVATE"}))
	if status, stdout, stderr := runExporter(t, "report", "--etcd.endpoints="+l.Endpoints()[0]); status != 0 || strings.Contains(stdout, "PRIVATE") {
		t.Fatalf("with permission for all keys: exit status %d, want 0 and nothing private: %s%s", status, stdout, stderr)
	}

	must(t, l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Password: firstPassword, Prefix: "/registry/"}))
	write(t, filepath.Join(dir, "password"), firstPassword)
	config := filepath.Join(dir, "etcdops.yml")
	write(t, config, fmt.Sprintf(`clusters:
  - name: prod
    endpoints: [%s]
    probe_key: /PRIVATE/health
    auth: {username: reader, password_file: password}
    keyspaces: [{prefix: /registry/}, {prefix: /registry/events/}, {prefix: /registry/PRIVATE/}, {prefix: /PRIVATE/}]
    backups: [{name: local, path: ., pattern: '*.db', drill_result_file: drill.json}]
`, l.Endpoints()[0]))

	status, stdout, stderr := runExporter(t, "report", "--config.file="+config)
	if status != 0 || strings.Contains(stdout, "PRIVATE") {
		t.Fatalf("exit status %d, want 0 and nothing private: %s%s", status, stdout, stderr)
	}
	for _, want := range []string{`"name": "events"`, `"resource": "events"`, `"prefix": "(redacted)"`, "permission denied", `"success": false`} {
		if !strings.Contains(stdout, want) {
			t.Errorf("%s is missing in\n%s", want, stdout)
		}
	}
}
