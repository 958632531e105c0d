// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
)

// fleet is a directory with a configuration file that includes the cluster files next to it.
type fleet struct {
	dir string
	lab *lab.Lab
}

func newFleet(t *testing.T) fleet {
	t.Helper()
	f := fleet{dir: t.TempDir(), lab: startLab(t, lab.Options{Members: 1})}
	write(t, f.file("etcdops"), "cluster_files: ['*.yml']")
	return f
}

func (f fleet) file(name string) string { return filepath.Join(f.dir, name+".yml") }

func (f fleet) flag() string { return "--config.file=" + f.file("etcdops") }

// add writes a cluster file and appends extraYAML to it.
func (f fleet) add(t *testing.T, name, certificate, extraYAML string) {
	t.Helper()
	write(t, f.file(name), fmt.Sprintf("name: %s\nendpoints: [%s]\ntls: {ca_file: %s, cert_file: %s, key_file: %s}\n%s",
		name, f.lab.Endpoints()[0], f.lab.CAFile(), certificate, f.lab.ClientKey(), extraYAML))
}

// discoveredLabels returns the value of a label for each target group in /sd.
func (e *exporter) discoveredLabels(t testing.TB, label string) []string {
	t.Helper()
	var groups []struct{ Labels map[string]string }
	must(t, json.Unmarshal([]byte(e.get(t, "/sd").body), &groups))

	var values []string
	for _, group := range groups {
		values = append(values, group.Labels[label])
	}
	return values
}

// TestClusterFiles checks that an invalid cluster file affects only its own cluster, and that changes
// to cluster files apply without a reload.
func TestClusterFiles(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	url := f.lab.Endpoints()[0]
	late := filepath.Join(f.dir, "late.crt") // does not exist until later in the test
	f.add(t, "a", f.lab.ClientCert(), "labels: {team: red}")
	f.add(t, "b", late, "labels: {team: blue}")
	write(t, f.file("c"), "name: [")

	check(t, runExporter(t, f.flag(), "--config.check").failedWith("(cluster b)", "c.yml:1"))

	const invalid = `exporter_problem{reason="cluster_configuration"} 1`
	e := startExporter(t, f.flag())
	await(t, "the valid cluster is up", func() error { return e.scrape(t, "/probe?cluster=a").up(url) })
	check(t,
		e.scrape(t, "/metrics").has(
			`exporter_cluster_config_valid{name="a"} 1`,
			`exporter_cluster_config_valid{name="b"} 0`,
			`exporter_cluster_config_valid{name="c"} 0`,
		),
		e.scrape(t, "/probe?cluster=b").has(`exporter_cluster_config_valid{name="b"} 0`, invalid),
		e.get(t, "/sd/native").has(http.StatusOK, `"team":"red"`),
		e.get(t, "/native?cluster=b&url="+url).has(http.StatusNotFound),
		e.get(t, "/?cluster=b").has(http.StatusOK, "cert_file", "there is no data for the cluster"),
		e.reload(t).has(http.StatusOK, "cluster b has an invalid configuration"),
	)

	if teams := e.discoveredLabels(t, "team"); !slices.Equal(teams, []string{"red", "blue", ""}) {
		t.Errorf("/sd has the teams %q", teams)
	}

	await(t, "the page lists the worst cluster first", func() error {
		page := e.get(t, "/").body
		if strings.Index(page, "?cluster=b") > strings.Index(page, "?cluster=a") {
			return errors.New(page)
		}
		return containsAll(page, "3 clusters", "2 unknown", "1 healthy")
	})

	// Remove c, repair b, break a, and add d. Cluster a keeps its last valid configuration.
	certificate, err := os.ReadFile(f.lab.ClientCert())
	must(t, err, os.Remove(f.file("c")))
	write(t, late, string(certificate))
	write(t, f.file("a"), "endpoints: {")
	f.add(t, "d", f.lab.ClientCert(), "")

	await(t, "the changes apply without a reload", func() error {
		if names := e.discoveredLabels(t, "cluster"); !slices.Equal(names, []string{"a", "b", "d"}) {
			return fmt.Errorf("/sd lists %q", names)
		}
		kept := e.scrape(t, "/probe?cluster=a")
		return errors.Join(
			kept.up(url),
			kept.has(`exporter_cluster_config_valid{name="a"} 0`, invalid),
			e.scrape(t, "/probe?cluster=b").has("exporter_problem none"),
			e.scrape(t, "/probe?cluster=b").up(url),
			e.scrape(t, "/probe?cluster=d").up(url),
		)
	})
	check(t,
		e.get(t, "/probe?cluster=c").has(http.StatusNotFound),
		e.logged(t.Context(), 1, "not monitored", "cluster=b"),
		e.logged(t.Context(), 0, "cluster changed"),
	)
}

// TestClusterDirectoryGone checks that a missing directory of cluster files never looks like health.
func TestClusterDirectoryGone(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	url := l.Endpoints()[0]
	file := writeConfig(t, "cluster_files: [clusters/*.yml]")
	directory, elsewhere := filepath.Join(filepath.Dir(file), "clusters"), t.TempDir()
	write(t, filepath.Join(elsewhere, "shop.yml"), fmt.Sprintf("{name: shop, endpoints: ['%s']}", url))

	check(t, runExporter(t, "--config.file="+file, "--config.check").failedWith("cannot read the directory"))
	e := startExporter(t, "--config.file="+file)
	check(t, e.scrape(t, "/metrics").has(`exporter_cluster_config_valid{name="clusters"} 0`))

	must(t, os.Rename(elsewhere, directory))
	e.awaitSeries(t, "the cluster is found", "/metrics", `exporter_cluster_config_valid{name="shop"} 1`)

	must(t, os.Rename(directory, elsewhere))
	e.awaitSeries(t, "the cluster has failed", "/metrics", `exporter_cluster_config_valid{name="shop"} 0`)
	await(t, "the cluster is still monitored", func() error { return e.scrape(t, "/probe?cluster=shop").up(url) })
}

func TestShardsDivideClusters(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	for name := range strings.FieldsSeq("a b c d e f g h") {
		f.add(t, name, f.lab.ClientCert(), "")
	}

	// A cluster's shard is the first 8 bytes of its name's SHA-256, modulo the number of shards. The
	// assignment must not change between releases.
	for shard, want := range []string{"f", "a b", "c d e g h"} {
		e := startExporter(t, f.flag(), fmt.Sprintf("--shard=%d/3", shard))
		if got := strings.Join(e.discoveredLabels(t, "cluster"), " "); got != want {
			t.Errorf("shard %d lists %q, want %q", shard, got, want)
		}
		check(t, e.scrape(t, "/metrics").has(fmt.Sprintf(`exporter_shard_info{shard="%d",shards="3"} 1`, shard)))
		if !strings.Contains(want, "a") {
			check(t, e.get(t, "/probe?cluster=a").has(http.StatusNotFound, "belongs to shard"))
		}
	}

	for _, bad := range []string{"3/3", "1", "0/0", "-1/2", "a/b"} {
		check(t, runExporter(t, f.flag(), "--shard="+bad, "--config.check").failedWith("from 0 to N-1"))
	}
}

// TestKeyCountConcurrencyLimit checks that with --limit.key-counts=1, no two clusters are counted at once.
func TestKeyCountConcurrencyLimit(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	must(t, f.lab.Load(t.Context(), lab.LoadOptions{Events: 5000, Namespaces: 50}))

	names := strings.Fields("a b c d e f")
	for _, name := range names {
		f.add(t, name, f.lab.ClientCert(), "keyspaces: [{prefix: /registry/events/, interval: 1h}]")
	}
	e := startExporter(t, f.flag(), "--limit.key-counts=1")

	type span struct {
		began float64
		ended float64
	}
	var scans []span
	for _, name := range names {
		e.awaitSeries(t, "the keys of "+name+" are counted", "/probe?cluster="+name, "keyspace_keys 5000")
		m := e.scrape(t, "/probe?cluster="+name)
		ended := m.value(t, "keyspace_scan_timestamp_seconds")
		scans = append(scans, span{began: ended - m.value(t, "keyspace_scan_duration_seconds"), ended: ended})
	}

	const (
		roundingSeconds = 0.002
		// The exporter starts the next count if a request hangs for this long.
		hangSeconds = 3
	)
	for i, a := range scans {
		for _, b := range scans[:i] {
			overlap := min(a.ended, b.ended) - max(a.began, b.began)
			mayHaveHung := max(a.ended-a.began, b.ended-b.began) > hangSeconds
			if overlap > roundingSeconds && !mayHaveHung {
				t.Errorf("two counts overlap by %.3f s", overlap)
			}
		}
	}
}

// TestStarvedExporter checks that a timeout is not blamed on the member if the exporter itself was not running.
func TestStarvedExporter(t *testing.T) {
	t.Parallel()
	silent := listen(t)
	url := "http://" + silent.Addr().String()
	e := startExporter(t, "--etcd.endpoints="+url, defaultScrapeTimeout)

	conn, err := silent.Accept()
	must(t, err)
	defer conn.Close()

	// The first scrape has connected. Suspend the exporter until its scrape timeout has passed.
	must(t, e.Signal(syscall.SIGSTOP))
	time.Sleep(6 * time.Second)
	must(t, e.Signal(syscall.SIGCONT))

	must(t, e.logged(t.Context(), 1, "waiting for a CPU"))
	check(t, e.logged(t.Context(), 0, "endpoint is down"))
	await(t, "the next scrape finds the endpoint down", func() error {
		return e.quickScrape(t).down(url, "timeout")
	})
}
