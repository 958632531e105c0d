// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// TestReport creates a report while one member hangs, another has an expired certificate, and an
// endpoint refuses connections. It creates a second report after all members have been killed.
func TestReport(t *testing.T) {
	t.Parallel()
	const (
		key      = "name-of-a-key"
		value    = "value-of-a-key"
		s3Secret = "secret-of-s3"
	)
	expired := time.Now().Add(-time.Hour).UTC().Truncate(time.Second)
	l := startLab(t, lab.Options{
		Members: 4,
		Member:  map[int]lab.MemberOptions{2: {ServerCert: &lab.ServerCert{Spec: pki.Spec{NotAfter: expired}}}},
	})
	client, err := l.Client()
	must(t, err)
	_, err = client.Put(t.Context(), "/registry/secrets/shop/"+key, value)
	must(t, err)

	dir := t.TempDir()
	must(t, l.Snapshot(t.Context(), filepath.Join(dir, "monday.db")))
	must(t, l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Password: firstPassword, Prefix: "/registry/"}))
	must(t, l.Member(1).Pause(), l.WaitReady(t.Context()))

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

	privateKey, err := os.ReadFile(l.ClientKey())
	must(t, err)
	privateKeyLine := strings.Split(string(privateKey), "\n")[1]
	secrets := []string{value, key, s3Secret, rootPassword, firstPassword, "PRIVATE", privateKeyLine}

	checkReport := func(want ...string) {
		t.Helper()
		report := runExporter(t, "report", "--config.file="+config, defaultScrapeTimeout, "--timeout=30s")
		if report.status != 0 || report.stderr != "" || !json.Valid([]byte(report.stdout)) {
			t.Fatal(report)
		}
		check(t, report.has(0, want...), containsNone(report.stdout, secrets...))
	}
	checkReport(
		`"alert": "EtcdMemberDown"`,
		`"alert": "EtcdCertificateExpiring"`,
		`"not_after": "`+expired.Format(time.RFC3339),
		`"failure": "timeout"`,
		`"failure": "refused"`,
		`"failure": "tls"`,
		`"version": "`+lab.DefaultVersion,
		`"name": "secrets"`,
		`"name": "monday.db"`,
	)

	for _, m := range l.Members() {
		must(t, m.Kill())
	}
	checkReport(`"state": "critical"`, `"alert": "EtcdQuorumLost"`, `"name": "monday.db"`)
}

// TestReportKeyNames puts private text in every segment of a key, in both readable and forbidden
// prefixes, and in a restore drill result. The text must not appear anywhere in the report.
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
	drill := backup.DrillResult{Time: time.Now(), Reason: "cannot read /registry/secrets/a/PRIVATE"}
	must(t, backup.WriteDrillResult(filepath.Join(dir, "drill.json"), drill))

	// Without authentication, the exporter may read all keys.
	report := runExporter(t, "report", "--etcd.endpoints="+l.Endpoints()[0], longScrapeTimeout)
	must(t, report.has(0), containsNone(report.stdout, "PRIVATE"))

	// The status page names only the resources under /registry/, like the metrics.
	e := startExporter(t, "--etcd.endpoints="+l.Endpoints()[0], "--backup.path="+dir)
	await(t, "the snapshot is read", func() error { return e.get(t, "/").has(http.StatusOK, "Largest resources") })
	check(t, e.hides(t, "sessions"))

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

	report = runExporter(t, "report", "--config.file="+config, longScrapeTimeout)
	check(t, containsNone(report.stdout, "PRIVATE"), report.has(0,
		`"name": "events"`,
		`"resource": "events"`,
		`"prefix": "(redacted)"`,
		"permission denied",
		`"success": false`,
	))
}
