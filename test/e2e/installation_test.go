// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/pki"
	"github.com/etcdops/etcdops/test/stack"
)

// asPrometheus is the header by which the exporter knows a scrape.
var asPrometheus = []string{"X-Prometheus-Scrape-Timeout-Seconds", "10"}

// checked runs check-installation. It returns an error unless the exit status is the wanted one, and
// each pattern matches the start of a line. Columns are separated by one space.
func checked(t testing.TB, flags []string, want int, patterns ...string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	status, stdout, stderr, err := stack.RunProgram(ctx, program, append([]string{"check-installation"}, flags...)...)
	must(t, err)

	lines := regexp.MustCompile(` +`).ReplaceAllString(stdout, " ")
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + pattern).MatchString(lines) {
			return fmt.Errorf("no line %q in:\n%s%s", pattern, stdout, stderr)
		}
	}
	if status != want {
		return fmt.Errorf("exit status %d, want %d:\n%s%s", status, want, stdout, stderr)
	}
	t.Log("\n" + stdout)
	return nil
}

// awaitChecked repeats checked without the program's own wait, until it succeeds.
func awaitChecked(t testing.TB, flags []string, want int, patterns ...string) {
	t.Helper()
	must(t, stack.Await(t.Context(), time.Minute, "check-installation", func() error {
		return checked(t, append([]string{"--wait=0s"}, flags...), want, patterns...)
	}))
}

// TestInstallationOnNodes has exporters with TLS and a password next to two of three members.
func TestInstallationOnNodes(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 3, Version: "3.5.35"}) // newer ones get their storage version only after some seconds
	putKeys(t, l, "/registry/pods/", 3)

	secret := t.TempDir()
	ca, err := pki.NewCA("web CA")
	must(t, err)
	pair, err := ca.Server(pki.Spec{CommonName: "exporter", Hosts: pki.Loopback()})
	must(t, err, pair.Write(filepath.Join(secret, "tls.crt"), filepath.Join(secret, "tls.key")))
	write(t, filepath.Join(secret, "ca.crt"), string(ca.PEM()))
	write(t, filepath.Join(secret, "username"), "prometheus")
	write(t, filepath.Join(secret, "password"), "opensesame\n")
	write(t, filepath.Join(secret, "web.yml"), `tls_server_config: {cert_file: tls.crt, key_file: tls.key}
basic_auth_users: {prometheus: '$2a$04$bUK/bLqk2vrViGO7pQ2oNOFfDYM.m4W5BG3iBD3R051veWbkUaeOi'}
`)

	flags := []string{"--exporter.credentials=" + secret, "--node=127.0.0.1"}
	var exporters []*exporter
	var node string // the directory of the last one

	// The last member has no exporter. That of the lowest ID counts the keys.
	members := slices.SortedFunc(slices.Values(l.Members()), func(a, b *lab.Member) int { return cmp.Compare(a.ID(), b.ID()) })
	watched := slices.Sorted(slices.Values([]string{members[0].Name(), members[1].Name()}))
	for _, m := range members[:2] {
		node = t.TempDir()
		write(t, filepath.Join(node, "etcdops.yml"), fmt.Sprintf(`clusters:
  - name: prod
    endpoints: [%q]
    discover: true
    exporter_per_member: true
    tls: {ca_file: %q, cert_file: %q, key_file: %q}
    data_dirs: {%[1]q: %[5]q}
    backups: [{name: local, path: backups, check_interval: 1s, drill_result_file: drill.json}]
`, m.ClientURL(), l.CAFile(), l.ClientCert(), l.ClientKey(), m.DataDir()))
		must(t, os.Mkdir(filepath.Join(node, "backups"), 0o700))

		e := startExporter(t, "--config.file="+filepath.Join(node, "etcdops.yml"), "--web.config.file="+filepath.Join(secret, "web.yml"))
		e.URL = strings.Replace(e.URL, "http", "https", 1)
		e.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}
		exporters = append(exporters, e)
		flags = append(flags, "--exporter="+e.URL)
	}

	// The requests of the check are no scrapes, however often it runs.
	for range 2 {
		awaitChecked(t, flags, 1, "FAILED scrapes Prometheus has not scraped", " -> .*operator.labels", "1 FAILED",
			"unknown backups no node has a backup", "unknown restore drill no result")
	}

	for _, e := range exporters {
		check(t, e.get(t, "/metrics", append(asPrometheus, "Authorization", "Basic cHJvbWV0aGV1czpvcGVuc2VzYW1l")...).has(200))
	}
	must(t, l.Snapshot(t.Context(), filepath.Join(node, "backups", "a.db")))
	must(t, backup.WriteDrill(filepath.Join(node, "drill.json"), backup.Drill{Time: time.Now(), Success: true}))
	awaitChecked(t, flags, 0, "ok exporter", "ok scrapes", "ok etcd metrics", "ok members reached: 3 of 3", "ok collectors",
		fmt.Sprintf(`ok disks .*\(%s, %s\)`, watched[0], watched[1]), fmt.Sprintf(`not watched disks .*\(%s\)`, members[2].Name()),
		"ok keys counted below /registry/: 3", "ok certificates", "ok backups", "ok restore drill",
		"not watched remediator not installed", "unknown rules", "Nothing failed")

	awaitChecked(t, append(flags, "--node=192.0.2.1"), 1, `FAILED exporter does not run .*\(192.0.2.1\)`)
	awaitChecked(t, flags[1:], 1, "FAILED exporter .*certificate")
	write(t, filepath.Join(secret, "password"), "wrong")
	awaitChecked(t, flags, 1, "FAILED exporter .*status 401", " -> .*Secret")
	write(t, filepath.Join(secret, "password"), "opensesame")

	write(t, filepath.Join(node, "backups", "b.db"), strings.Repeat("x", 4096+32)) // the size of a complete snapshot
	must(t, backup.WriteDrill(filepath.Join(node, "drill.json"), backup.Drill{Time: time.Now()}), members[2].Kill())
	exporters[0].stop(t)
	awaitChecked(t, flags, 1, "FAILED exporter .*connection refused", "FAILED members cannot reach "+members[2].ClientURL(),
		"FAILED backups .*invalid", "FAILED restore drill", "unknown disks the member is not responding")
}

func TestInstallationMetricsOnlyAndFleet(t *testing.T) {
	t.Parallel()
	address, release, err := lab.FreeAddress()
	must(t, err)
	t.Cleanup(release)
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Member: map[int]lab.MemberOptions{0: {Args: []string{"--listen-metrics-urls=http://" + address}}}})

	dir := t.TempDir()
	write(t, filepath.Join(dir, "etcdops.yml"), "cluster_files: ['*.yaml']")
	shard := startExporter(t, "--config.file="+filepath.Join(dir, "etcdops.yml"))
	forwarder := startExporter(t, "--etcd.endpoints=http://"+address, "--collector.disable-defaults")
	shard.get(t, "/metrics", asPrometheus...)
	forwarder.get(t, "/native?cluster=default&url=http://"+address, asPrometheus...)

	flags := []string{"--metrics-only", "--exporter=" + forwarder.URL, "--exporter=" + shard.URL}
	awaitChecked(t, flags, 0, "ok etcd metrics", "not watched cluster alarms by member, keys, backups", "ok fleet the shard has no clusters")

	write(t, filepath.Join(dir, "good.yaml"), fmt.Sprintf("{name: good, endpoints: [%q]}", l.Endpoints()[0]))
	write(t, filepath.Join(dir, "down.yaml"), "{name: down, endpoints: ['http://127.0.0.1:1']}")
	write(t, filepath.Join(dir, "typo.yaml"), "{name: typo, endpoint: []}")
	check(t, shard.reload(t).has(200))
	awaitChecked(t, flags, 1, "ok fleet .*: 1 of 3", "FAILED fleet cluster down: .*refused", "FAILED fleet cluster typo: .*invalid", "2 FAILED")

	must(t, l.Member(0).Kill())
	awaitChecked(t, flags, 1, "FAILED etcd metrics not forwarded")
}

// TestInstallationWithAlerts has Prometheus, Alertmanager and a remediator, for one member.
func TestInstallationWithAlerts(t *testing.T) {
	t.Parallel()
	s, err := stack.Start(t.Context(), stack.Options{Root: filepath.Join("..", ".."), Lab: lab.Options{Members: 1}, Repeat: stack.ShippedRepeat})
	if errors.As(err, new(*stack.NoToolError)) && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(func() { check(t, s.Close()) })

	// The command itself waits for the rules and the first heartbeat.
	flags := []string{"--exporter=" + s.Exporter.URL, "--remediator=" + s.Remediator.URL, "--prometheus.url=" + s.Prometheus.URL}
	check(t, checked(t, append(flags, "--node=127.0.0.1"), 0, "ok scrapes", "ok remediator", "ok mode enforce", "ok heartbeat", "ok rules"))
	awaitChecked(t, flags, 0, "not watched policies .* would be refused")
	awaitChecked(t, append(flags, "--node=192.0.2.1"), 1, `FAILED remediator Alertmanager does not notify it.*\(127.0.0.1\)`, `FAILED remediator does not run .*\(192.0.2.1\)`)
	awaitChecked(t, flags[2:], 0, "ok rules", "Nothing failed: 1 ok, 0 not watched, 0 unknown")
	awaitChecked(t, []string{"--prometheus.url=" + s.Exporter.URL}, 1, "FAILED rules cannot query Prometheus")

	// A remediator with the default mode, which Alertmanager does not know.
	dir := t.TempDir()
	write(t, filepath.Join(dir, "token"), "0123456789abcdef0123456789abcdef")
	write(t, filepath.Join(dir, "etcdops.yml"), `clusters: [{name: lab, endpoints: ['http://127.0.0.1:1']}]
remediation: {state_dir: state, bearer_token_file: token, policies: [{name: reclaim, action: defrag, clusters: [lab]}]}`)
	other, err := stack.StartProgram(t.Context(), filepath.Join("..", "..", "bin", "etcd_remediator"), "serve",
		"--config.file="+filepath.Join(dir, "etcdops.yml"), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { check(t, other.Stop()) })

	alone := []string{"--remediator=" + other.URL}
	remediator := &exporter{other, http.DefaultClient}
	awaitChecked(t, alone, 0, "not watched mode plan", "unknown heartbeat none yet")
	_, err = remediator.request(t.Context(), http.MethodPost, "/api/v1/alerts", "Authorization", "Bearer wrong")
	must(t, err)
	_, err = remediator.request(t.Context(), http.MethodPost, "/-/pause",
		"Authorization", "Bearer 0123456789abcdef0123456789abcdef", "Content-Type", "application/json")
	must(t, err)
	awaitChecked(t, alone, 1, "not watched mode paused", "FAILED heartbeat .*rejected")

	must(t, s.RemoveRemediator(t.Context()))
	awaitChecked(t, flags, 1, "FAILED remediator .*connection refused", "FAILED rules Prometheus lacks the rules for the remediator")
}
