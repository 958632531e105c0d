// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// installationPasses runs check-installation, which waits by itself.
func installationPasses(t testing.TB, flags ...string) {
	t.Helper()
	must(t, runExporter(t, append([]string{"check-installation", "--wait=" + awaitTimeout.String()}, flags...)...).has(0, "All checks passed"))
}

// installationFails waits until check-installation fails for the given reason.
func installationFails(t testing.TB, reason string, flags ...string) {
	t.Helper()
	await(t, "check-installation fails", func() error {
		return runExporter(t, append([]string{"check-installation", "--wait=0s"}, flags...)...).failedWith(reason)
	})
}

// TestInstallationOnNodes checks an exporter with TLS and a password, as the chart runs it on a node.
func TestInstallationOnNodes(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})

	secret := t.TempDir()
	ca := writeWebConfig(t, secret)
	write(t, filepath.Join(secret, "ca.crt"), string(ca.PEM()))
	write(t, filepath.Join(secret, "username"), "prometheus")
	write(t, filepath.Join(secret, "password"), "opensesame\n")

	e := startExporter(t, append(flagsFor(l, l.Endpoints()...), "--web.config.file="+filepath.Join(secret, "web.yml"))...)
	e.useTLS(ca)
	flags := []string{"--exporter=" + e.URL, "--exporter.credentials=" + secret}
	installationPasses(t, flags...)

	installationFails(t, "certificate", "--exporter="+e.URL)
	installationFails(t, "/nonexistent/ca.crt", "--exporter="+e.URL, "--exporter.credentials=/nonexistent")
	installationFails(t, "lookup", "--exporter=https://exporter..invalid:10379")

	write(t, filepath.Join(secret, "password"), "wrong")
	installationFails(t, "401", flags...)
	write(t, filepath.Join(secret, "password"), "opensesame")

	must(t, l.Member(0).Kill())
	installationFails(t, "etcdops_endpoint_up{", flags...)

	e.stop(t)
	installationFails(t, "connection refused", flags...)
}

func TestInstallationMetricsOnly(t *testing.T) {
	t.Parallel()
	l, metricsURL := startLabWithMetricsPort(t, lab.Plain)
	forwarder := "--exporter=" + startExporter(t, "--etcd.endpoints="+metricsURL, "--collector.disable-defaults").URL

	installationPasses(t, forwarder, "--metrics-only")
	installationFails(t, "etcdops_endpoint_up is missing", forwarder)
	installationFails(t, "etcd_exporter_build_info is missing", "--exporter="+metricsURL, "--metrics-only")

	must(t, l.Member(0).Kill())
	installationFails(t, "502", forwarder, "--metrics-only")
}

func TestInstallationFleet(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})

	file := writeConfig(t, "cluster_files: ['*.yaml']")
	var shards []*exporter
	var flags []string
	for _, shard := range []string{"0/2", "1/2"} {
		e := startExporter(t, "--config.file="+file, "--shard="+shard)
		shards = append(shards, e)
		flags = append(flags, "--exporter="+e.URL)
	}
	installationFails(t, "config_valid{", flags...)

	setCluster := func(fields string) {
		write(t, filepath.Join(filepath.Dir(file), "prod.yaml"), fmt.Sprintf("{name: prod, endpoints: [%q], %s}", l.Endpoints()[0], fields))
		for _, shard := range shards {
			check(t, shard.reload(t).has(http.StatusOK))
		}
	}

	setCluster(fmt.Sprintf("data_dirs: {%q: /nonexistent}", l.Endpoints()[0]))
	installationFails(t, "collector_success{", flags...)

	setCluster("typo: true")
	installationFails(t, "config_valid{", flags...)

	setCluster("discover: true")
	installationPasses(t, flags...) // one shard is empty

	results := []result{runExporter(t, "check-installation", "--wait=0s", flags[0]), runExporter(t, "check-installation", "--wait=0s", flags[1])}
	if results[0].failedWith("no exporter monitors") != nil && results[1].failedWith("no exporter monitors") != nil {
		t.Errorf("the empty shard passes by itself: %v", results)
	}

	must(t, os.Remove(file))
	check(t, shards[0].reload(t).has(http.StatusInternalServerError))
	installationFails(t, "reload_successful 0", flags...)
}

// TestInstallationWithAlerts checks a single member with Prometheus and a remediator.
func TestInstallationWithAlerts(t *testing.T) {
	t.Parallel()
	s, err := stack.Start(t.Context(), stack.Options{Root: repositoryRoot, Lab: lab.Options{Members: 1}})
	if errors.As(err, new(*stack.NoToolError)) {
		need.Tool(t, err)
	}
	must(t, err)
	t.Cleanup(func() { check(t, s.Close()) })

	remediator := "--remediator=" + s.Remediator.URL
	prometheus := "--prometheus.url=" + s.Prometheus.URL
	installationPasses(t, "--exporter="+s.Exporter.URL, remediator, prometheus)
	installationPasses(t, prometheus)

	installationFails(t, "404", "--prometheus.url="+s.Exporter.URL)
	installationFails(t, "etcd_remediator_build_info is missing", "--remediator="+s.Exporter.URL)

	// Prometheus also sees that an exporter has failed to reload its configuration.
	must(t, os.Remove(filepath.Join(s.Dir(), "etcdops.yml")))
	check(t, (&exporter{Program: s.Exporter, client: http.DefaultClient}).reload(t).has(http.StatusInternalServerError))
	installationFails(t, "EtcdMonitoringDegraded is pending", prometheus)

	must(t, os.RemoveAll(filepath.Join(s.Dir(), "alerts")))
	check(t, (&exporter{Program: s.Prometheus, client: http.DefaultClient}).reload(t).has(http.StatusOK))
	installationFails(t, "no etcdops rules", prometheus)

	binary, err := stack.Tool(repositoryRoot, "prometheus")
	must(t, err)
	idle, err := stack.StartProgram(t.Context(), binary,
		"--config.file="+os.DevNull, "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { check(t, idle.Stop()) })
	installationFails(t, "has no series", "--prometheus.url="+idle.URL)

	must(t, s.Remediator.Stop())
	installationFails(t, "connection refused", remediator)
}

// TestInstallationSources checks a Prometheus that scrapes only one source, with and without the rules of another one.
func TestInstallationSources(t *testing.T) {
	t.Parallel()
	binary, err := stack.Tool(repositoryRoot, "prometheus")
	need.Tool(t, err)

	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	apiServer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintln(w, `apiserver_storage_size_bytes{storage_cluster_id="etcd-0"} 1e6`)
	}))
	t.Cleanup(apiServer.Close)

	sources := []struct{ name, job, url, other string }{
		{name: "exporter", job: "etcd_exporter", url: startExporter(t, flagsFor(l, l.Endpoints()...)...).URL, other: "etcd"},
		{name: "etcd", job: "etcd", url: l.Endpoints()[0], other: "exporter"},
		{name: "apiserver", job: "apiserver", url: apiServer.URL, other: "etcd"},
	}
	for _, source := range sources {
		startPrometheus := func(rules ...string) (flag string) {
			config := writeConfig(t, fmt.Sprintf(`
global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [%s]
scrape_configs: [{job_name: %s, static_configs: [{targets: [%q], labels: {cluster: prod}}]}]
`, strings.Join(ruleFiles(t, rules...), ", "), source.job, strings.TrimPrefix(source.url, "http://")))

			prometheus, err := stack.StartProgram(t.Context(), binary,
				"--config.file="+config, "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
			must(t, err)
			t.Cleanup(func() { check(t, prometheus.Stop()) })
			return "--prometheus.url=" + prometheus.URL
		}

		matching, excessive := startPrometheus(source.name), startPrometheus(source.name, source.other)
		installationPasses(t, matching)
		installationFails(t, "EtcdMonitoringDegraded is pending", excessive)
	}
}
