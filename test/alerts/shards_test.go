// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var shippedTimers = flag.Bool("shards.shipped", false, "run TestShards with the shipped timers, which takes about 25 minutes")

// fleet consists of one real etcd cluster that is configured under many names, three exporter
// shards, and a Prometheus that uses deploy/prometheus-shards.yml.
type fleet struct {
	t          *testing.T
	dir        string
	etcd       *lab.Lab
	shards     []*stack.Program
	prometheus *stack.Program
}

// TestShards removes a cluster from one shard, adds an invalid one, and kills another shard.
func TestShards(t *testing.T) {
	const clusters = 9
	f := startFleet(t, clusters)

	var all []string
	for i := range clusters {
		all = append(all, fmt.Sprintf("tenant-%d", i))
	}
	f.await("every cluster has one target", `count by (cluster) (up{job="etcd_cluster"}) == 1`, all)
	f.await("every member is probed once", `sum by (cluster) (etcdops_endpoint_up{team="a"}) == 3`, all)
	f.await("every member is scraped once", `count by (cluster) (etcd_server_has_leader{team="a"}) == 3`, all)

	orphans := f.clustersOf(f.shards[0])
	removed := f.clustersOf(f.shards[1])[0]
	invalid := f.clustersOf(f.shards[2])[0]
	t.Logf("stopping shard 0 (clusters %v), removing %s, and making %s invalid", orphans, removed, invalid)

	must(t, f.shards[0].Stop(), os.Remove(f.clusterFile(removed)))
	f.writeCluster(invalid, "missing.crt")

	const (
		exporterDown = `ALERTS{alertname="EtcdExporterDown", alertstate="firing"}`
		degraded     = `ALERTS{alertname="EtcdMonitoringDegraded", alertstate="firing", reason=%q}`
	)
	f.await("an alert fires for the invalid cluster", fmt.Sprintf(degraded, "cluster_configuration"), []string{invalid})
	f.await("alerts fire for the stopped shard's clusters", exporterDown, orphans)
	f.await("the removed cluster has no alert", fmt.Sprintf("ALERTS{cluster=%q}", removed), nil)

	// With shortened timers, a busy host can briefly fire any alert.
	if *shippedTimers {
		const others = `last_over_time(ALERTS{alertstate="firing", alertname!="EtcdExporterDown", ` +
			`reason!="cluster_configuration"}[1d])`
		f.await("nothing else has fired", others, nil)
		f.await("no alert has fired for any other cluster", "last_over_time("+exporterDown+"[1d])", orphans)
	}

	// Once Prometheus restarts, it cannot discover the stopped shard's clusters, so they have no targets.
	must(t, f.prometheus.Stop())
	f.startPrometheus()
	f.await("alerts fire for the stopped shard's clusters after Prometheus restarts",
		fmt.Sprintf("timestamp(%s) > %d", exporterDown, time.Now().Unix()+1), orphans)
}

func startFleet(t *testing.T, clusters int) *fleet {
	t.Helper()

	tool(t, "prometheus")

	programs := t.TempDir()
	must(t, stack.Build(root, programs, "etcd_exporter"))

	etcd, err := lab.Start(t.Context(), lab.Options{Version: "3.6.16"})
	must(t, err)
	t.Cleanup(func() { must(t, etcd.Close()) })

	f := &fleet{t: t, dir: t.TempDir(), etcd: etcd}
	config := f.write("etcdops.yml", "cluster_files: ['tenant-*.yml']\n")
	for i := range clusters {
		f.writeCluster(fmt.Sprintf("tenant-%d", i), etcd.ClientCert())
	}

	for i := range 3 {
		f.shards = append(f.shards, f.start(filepath.Join(programs, "etcd_exporter"),
			"--config.file="+config, fmt.Sprintf("--shard=%d/3", i), "--scrape.timeout-offset=50ms"))
	}

	f.configurePrometheus()
	f.startPrometheus()
	return f
}

func (f *fleet) clusterFile(name string) string { return filepath.Join(f.dir, name+".yml") }

func (f *fleet) writeCluster(name, certFile string) {
	const file = `name: %s
labels: {team: a}
endpoints: [%s]
tls: {ca_file: %q, cert_file: %q, key_file: %q}
`

	endpoints := strings.Join(f.etcd.Endpoints(), ", ")
	text := fmt.Sprintf(file, name, endpoints, f.etcd.CAFile(), certFile, f.etcd.ClientKey())
	must(f.t, os.Rename(f.write("new", text), f.clusterFile(name)))
}

func (f *fleet) write(name, text string) string {
	file := filepath.Join(f.dir, name)
	must(f.t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func (f *fleet) configurePrometheus() {
	rules := filepath.Join(f.dir, "alerts")
	must(f.t, os.CopyFS(rules, os.DirFS(filepath.Join(root, "alerts"))))
	must(f.t, os.Remove(filepath.Join(rules, "etcdops-remediation.yaml")))

	var changes []string
	for i, shard := range f.shards {
		changes = append(changes, fmt.Sprintf("exporter-%d:10379", i), strings.TrimPrefix(shard.URL, "http://"))
	}
	if !*shippedTimers {
		// One scrape a second stands for one every 30 seconds, so that each range holds as many samples as usual.
		must(f.t, stack.ScaleRuleFiles(rules, 30))
		changes = append(changes, ": 30s", ": 1s", ": 10s", ": 1s")
	}

	shipped, err := os.ReadFile(filepath.Join(root, "deploy", "prometheus-shards.yml"))
	must(f.t, err)

	config := strings.NewReplacer(changes...).Replace(string(shipped))
	if !*shippedTimers {
		config = regexp.MustCompile(`- url: (\S+)`).ReplaceAllString(config, `- {url: "$1", refresh_interval: 1s}`)
	}
	f.write("prometheus.yml", config)
}

func (f *fleet) startPrometheus() {
	args := []string{
		"--config.file=" + filepath.Join(f.dir, "prometheus.yml"),
		"--storage.tsdb.path=" + filepath.Join(f.dir, "data"),
	}
	if !*shippedTimers {
		args = append(args, "--scrape.discovery-reload-interval=200ms")
	}

	f.prometheus = f.start(tool(f.t, "prometheus"), args...)
}

func (f *fleet) start(binary string, args ...string) *stack.Program {
	p, err := stack.StartProgram(f.t.Context(), binary, append(args, "--web.listen-address=127.0.0.1:0")...)
	must(f.t, err)

	f.t.Cleanup(func() {
		must(f.t, p.Stop())
		logOnFailure(f.t, p)
	})
	return p
}

// clusters returns the sorted cluster labels of a query's results.
func (f *fleet) clusters(ctx context.Context, query string) ([]string, error) {
	samples, err := f.prometheus.Query(ctx, query)

	var names []string
	for _, sample := range samples {
		names = append(names, sample.Labels["cluster"])
	}
	slices.Sort(names)
	return names, err
}

// clustersOf waits until Prometheus scrapes at least one cluster from the shard, and returns their names.
func (f *fleet) clustersOf(shard *stack.Program) (names []string) {
	query := fmt.Sprintf(`up{job="etcd_cluster", instance=%q}`, strings.TrimPrefix(shard.URL, "http://"))
	must(f.t, stack.Await(f.t.Context(), time.Minute, "a shard has clusters", func() (err error) {
		names, err = f.clusters(f.t.Context(), query)
		if err == nil && len(names) == 0 {
			return fmt.Errorf("%s is empty", query)
		}
		return err
	}))
	return names
}

// await waits until a query returns exactly one series for each of the wanted clusters.
func (f *fleet) await(what, query string, want []string) {
	f.t.Helper()

	within := 3 * time.Minute
	if *shippedTimers {
		within = 20 * time.Minute
	}

	began := time.Now()
	must(f.t, stack.Await(f.t.Context(), within, what, func() error {
		got, err := f.clusters(f.t.Context(), query)
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("%s returns %q, want %q", query, got, want)
		}
		return err
	}))

	f.t.Logf("%s, after another %s", what, time.Since(began).Round(time.Second))
}
