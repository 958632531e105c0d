// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// checkInstallation runs check-installation. It returns an error unless the command exits with the
// wanted status and each pattern matches the start of a line. In patterns, a single space separates
// the columns.
func checkInstallation(t testing.TB, flags []string, want int, patterns ...string) error {
	t.Helper()
	r := runExporter(t, append([]string{"check-installation"}, flags...)...)

	lines := regexp.MustCompile(` +`).ReplaceAllString(r.stdout, " ")
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + pattern).MatchString(lines) {
			return fmt.Errorf("no line matches %q; %s", pattern, r)
		}
	}
	if err := r.has(want); err != nil {
		return err
	}

	t.Log("\n" + r.stdout)
	return nil
}

// awaitInstallation retries checkInstallation until it succeeds. It passes --wait=0s so that the command
// itself does not wait.
func awaitInstallation(t testing.TB, flags []string, want int, patterns ...string) {
	t.Helper()
	await(t, "check-installation", func() error {
		return checkInstallation(t, append([]string{"--wait=0s"}, flags...), want, patterns...)
	})
}

// TestInstallationOnNodes runs exporters with TLS and a password next to two of three members.
func TestInstallationOnNodes(t *testing.T) {
	t.Parallel()
	// etcd 3.6 and later take a few seconds to set their storage version, so use 3.5.
	l := startLab(t, lab.Options{Members: 3, Version: "3.5.35"})
	putKeys(t, l, "/registry/pods/", 3)

	secret := t.TempDir()
	ca := writeWebConfig(t, secret)
	write(t, filepath.Join(secret, "ca.crt"), string(ca.PEM()))
	write(t, filepath.Join(secret, "username"), "prometheus")
	write(t, filepath.Join(secret, "password"), "opensesame\n")

	flags := []string{"--exporter.credentials=" + secret, "--node=127.0.0.1"}
	var exporters []*exporter
	var node string // directory of the last exporter

	// The last member has no exporter. The exporter next to the member with the lowest ID counts the keys.
	members := membersByID(l)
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

		e := startExporter(t,
			"--config.file="+filepath.Join(node, "etcdops.yml"),
			"--web.config.file="+filepath.Join(secret, "web.yml"),
		)
		e.useTLS(ca)
		exporters = append(exporters, e)
		flags = append(flags, "--exporter="+e.URL)
	}

	// The command's own requests do not count as scrapes, no matter how often it runs.
	for range 2 {
		awaitInstallation(t, flags, 1,
			"FAILED scrapes Prometheus has not scraped",
			" -> .*operator.labels",
			"1 FAILED",
			"unknown backups no node has a backup",
			"unknown restore drill no result",
		)
	}

	for _, e := range exporters {
		check(t, e.get(t, "/metrics", timeoutHeader, "10", "Authorization", basicAuth).has(http.StatusOK))
	}
	must(t, l.Snapshot(t.Context(), filepath.Join(node, "backups", "a.db")))
	must(t, backup.WriteDrillResult(filepath.Join(node, "drill.json"), backup.DrillResult{Time: time.Now(), Success: true}))
	awaitInstallation(t, flags, 0,
		"ok exporter",
		"ok scrapes",
		"ok etcd metrics",
		"ok members 3 of 3 are reachable",
		"ok collectors",
		fmt.Sprintf(`ok disks .*\(%s, %s\)`, watched[0], watched[1]),
		fmt.Sprintf(`not watched disks .*\(%s\)`, members[2].Name()),
		"ok keys counted 3 under /registry/",
		"ok certificates",
		"ok backups",
		"ok restore drill",
		"not watched remediator not installed",
		"unknown rules",
		"Nothing failed",
	)

	awaitInstallation(t, append(flags, "--node=192.0.2.1"), 1, `FAILED exporter missing from .*\(192.0.2.1\)`)
	withoutCredentials := flags[1:]
	awaitInstallation(t, withoutCredentials, 1, "FAILED exporter .*certificate")

	write(t, filepath.Join(secret, "password"), "wrong")
	awaitInstallation(t, flags, 1, "FAILED exporter .*status 401", " -> .*Secret")
	write(t, filepath.Join(secret, "password"), "opensesame")

	// The damaged backup has the size of a complete snapshot: one page and a checksum.
	write(t, filepath.Join(node, "backups", "b.db"), strings.Repeat("x", 4096+32))
	must(t, backup.WriteDrillResult(filepath.Join(node, "drill.json"), backup.DrillResult{Time: time.Now()}), members[2].Kill())
	exporters[0].stop(t)
	awaitInstallation(t, flags, 1,
		"FAILED exporter .*connection refused",
		"FAILED members cannot reach "+members[2].ClientURL(),
		"FAILED backups .*invalid",
		"FAILED restore drill",
		"unknown disks the member is not responding",
	)
}

// TestInstallationMetricsOnlyAndFleet checks an exporter that only forwards etcd's metrics together with
// an exporter that monitors a fleet of clusters.
func TestInstallationMetricsOnlyAndFleet(t *testing.T) {
	t.Parallel()
	l, metricsURL := startLabWithMetricsPort(t, lab.Plain)

	dir := t.TempDir()
	write(t, filepath.Join(dir, "etcdops.yml"), "cluster_files: ['*.yaml']")
	shard := startExporter(t, "--config.file="+filepath.Join(dir, "etcdops.yml"))
	forwarder := startExporter(t, "--etcd.endpoints="+metricsURL, "--collector.disable-defaults")

	// The exporter recognizes a scrape from Prometheus by its timeout header.
	shard.get(t, "/metrics", timeoutHeader, "10")
	forwarder.get(t, "/native?cluster=default&url="+metricsURL, timeoutHeader, "10")

	flags := []string{"--metrics-only", "--exporter=" + forwarder.URL, "--exporter=" + shard.URL}
	awaitInstallation(t, flags, 0,
		"ok etcd metrics",
		"not watched cluster per-member alarms, keys, backups",
		"ok fleet the shard has no clusters",
	)

	write(t, filepath.Join(dir, "good.yaml"), fmt.Sprintf("{name: good, endpoints: [%q]}", l.Endpoints()[0]))
	write(t, filepath.Join(dir, "down.yaml"), "{name: down, endpoints: ['http://127.0.0.1:1']}")
	write(t, filepath.Join(dir, "typo.yaml"), "{name: typo, endpoint: []}")
	check(t, shard.reload(t).has(http.StatusOK))
	awaitInstallation(t, flags, 1,
		"ok fleet 1 of 3 clusters",
		"FAILED fleet cluster down: .*refused",
		"FAILED fleet cluster typo: .*invalid",
		"2 FAILED",
	)

	must(t, l.Member(0).Kill())
	awaitInstallation(t, flags, 1, "FAILED etcd metrics not forwarded")
}

// TestInstallationWithAlerts checks a single member with Prometheus, Alertmanager, and a remediator.
func TestInstallationWithAlerts(t *testing.T) {
	t.Parallel()
	s, err := stack.Start(t.Context(), stack.Options{Root: repositoryRoot, Lab: lab.Options{Members: 1}})
	if errors.As(err, new(*stack.NoToolError)) {
		need.Tool(t, err)
	}
	must(t, err)
	t.Cleanup(func() { check(t, s.Close()) })

	// The command itself waits for the rules.
	flags := []string{
		"--exporter=" + s.Exporter.URL,
		"--remediator=" + s.Remediator.URL,
		"--prometheus.url=" + s.Prometheus.URL,
	}
	check(t, checkInstallation(t, append(flags, "--node=127.0.0.1"), 0,
		"ok scrapes", "ok remediator", "ok mode enforce", "ok rules"))

	awaitInstallation(t, append(flags, "--node=192.0.2.1"), 1,
		`FAILED remediator receives no alerts.*\(127.0.0.1\)`,
		`FAILED remediator missing from .*\(192.0.2.1\)`,
	)
	onlyPrometheus := flags[2:]
	awaitInstallation(t, onlyPrometheus, 0, "ok rules", "Nothing failed: 1 ok, 0 not watched, 0 unknown")
	awaitInstallation(t, []string{"--prometheus.url=" + s.Exporter.URL}, 1, "FAILED rules cannot query Prometheus")

	// A second remediator runs in the default mode and is unknown to Alertmanager.
	dir := t.TempDir()
	write(t, filepath.Join(dir, "token"), "0123456789abcdef0123456789abcdef")
	file := filepath.Join(dir, "etcdops.yml")
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	write(t, file, fmt.Sprintf(`clusters: [{name: lab, endpoints: [%q]}]
remediation: {state_dir: state, bearer_token_file: token, actions: {defrag: {}}}`, l.Endpoints()[0]))

	program := filepath.Join(repositoryRoot, "bin", "etcd_remediator")
	other, err := stack.StartProgram(t.Context(), program, "serve", "--config.file="+file, "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { check(t, other.Stop()) })

	alone := []string{"--remediator=" + other.URL}
	remediator := &exporter{Program: other, client: http.DefaultClient}
	awaitInstallation(t, alone, 0, "not watched mode plan", "unknown webhook no notification yet")

	_, err = remediator.request(t.Context(), http.MethodPost, "/api/v1/alerts", "Authorization", "Bearer wrong")
	must(t, err)
	must(t, exec.CommandContext(t.Context(), program, "pause", "--config.file="+file).Run())
	awaitInstallation(t, alone, 1, "not watched mode paused", "FAILED webhook .*rejected")

	must(t, l.Member(0).Kill())
	awaitInstallation(t, alone, 1, "FAILED actions the remediator cannot reach cluster lab")

	must(t, s.RemoveRemediator(t.Context()))
	awaitInstallation(t, flags, 1,
		"FAILED remediator .*connection refused",
		"FAILED rules Prometheus has not loaded the remediation rules",
	)
}
