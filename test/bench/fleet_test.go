// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const scrapeInterval = 30 * time.Second

// BenchmarkExporterFleet monitors the same three members under many cluster names. One in ten
// clusters is down: half of those refuse connections, and the other half never respond.
func BenchmarkExporterFleet(b *testing.B) {
	l := startLab(b, lab.LoadOptions{Keys: 2000, Events: 3000})

	for _, size := range []struct {
		clusters  int
		keyCounts bool
	}{
		{clusters: 1},
		{clusters: 10},
		{clusters: 100},
		{clusters: 1000},
		{clusters: 1000, keyCounts: true},
	} {
		b.Run(fmt.Sprintf("clusters=%d/key-counts=%t", size.clusters, size.keyCounts), func(b *testing.B) {
			args := []string{
				"--config.file=" + writeClusterFiles(b, l, size.clusters),
				"--web.listen-address=127.0.0.1:0",
				"--web.enable-pprof",
			}
			if !size.keyCounts {
				args = append(args, "--no-collector.keyspace")
			}

			for b.Loop() {
				measureExporterFleet(b, size.clusters, args)
			}
		})
	}
}

// tenantName returns the name of cluster i. The name indicates whether the cluster is live, refuses
// connections or hangs.
func tenantName(i int) string {
	switch i % 20 {
	case 9:
		return fmt.Sprintf("tenant-refusing-%d", i)
	case 19:
		return fmt.Sprintf("tenant-hanging-%d", i)
	default:
		return fmt.Sprintf("tenant-live-%d", i)
	}
}

// tenantEndpoints returns the endpoints of each cluster. All live clusters use l's endpoints.
func tenantEndpoints(b *testing.B, l *lab.Lab, clusters int) [][]string {
	b.Helper()
	var refusing, hanging []string
	for range l.Endpoints() {
		address, release, err := lab.FreeAddress()
		must(b, err)
		b.Cleanup(release)
		refusing = append(refusing, "https://"+address)

		silent, err := new(net.ListenConfig).Listen(b.Context(), "tcp", "127.0.0.1:0")
		must(b, err)
		b.Cleanup(func() { must(b, silent.Close()) })
		hanging = append(hanging, "https://"+silent.Addr().String())
	}

	all := make([][]string, clusters)
	for i := range all {
		switch name := tenantName(i); {
		case strings.Contains(name, "refusing"):
			all[i] = refusing
		case strings.Contains(name, "hanging"):
			all[i] = hanging
		default:
			all[i] = l.Endpoints()
		}
	}
	return all
}

// writeClusterFiles writes one file per cluster and returns the path of the main configuration file.
func writeClusterFiles(b *testing.B, l *lab.Lab, clusters int) string {
	b.Helper()
	dir := b.TempDir()
	for i, endpoints := range tenantEndpoints(b, l, clusters) {
		text := fmt.Sprintf("name: %s\nendpoints: [%s]\ntls: {ca_file: %s, cert_file: %s, key_file: %s}\n",
			tenantName(i), strings.Join(endpoints, ", "), l.CAFile(), l.ClientCert(), l.ClientKey())
		must(b, os.WriteFile(filepath.Join(dir, tenantName(i)+".yml"), []byte(text), 0o600))
	}

	file := filepath.Join(dir, "etcdops.yml")
	must(b, os.WriteFile(file, []byte("cluster_files: [tenant-*.yml]\n"), 0o600))
	return file
}

// probeResults counts the responses from /probe.
type probeResults struct {
	mu         sync.Mutex
	probes     int
	unmeasured int          // responses without any endpoint state
	wrong      int          // responses that report a healthy member as down or unhealthy
	scraped    map[int]bool // clusters with at least one correct response
}

func (r *probeResults) add(cluster int, body string) {
	var up, down, unhealthy int
	for line := range strings.Lines(body) {
		isZero := strings.HasSuffix(line, " 0\n")
		switch {
		case strings.HasPrefix(line, "etcdops_endpoint_up{") && isZero:
			down++
		case strings.HasPrefix(line, "etcdops_endpoint_up{"):
			up++
		case strings.HasPrefix(line, "etcdops_endpoint_healthy{") && isZero:
			unhealthy++
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.probes++

	switch {
	case up+down == 0:
		r.unmeasured++
	case strings.Contains(tenantName(cluster), "live") && down+unhealthy > 0:
		r.wrong++
	default:
		r.scraped[cluster] = true
	}
}

func (r *probeResults) counts() (probes, unmeasured, scraped int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.probes, r.unmeasured, len(r.scraped)
}

// probeForever scrapes a cluster the way Prometheus does: at a fixed offset in each interval, with
// gzip, and over its own connection.
func probeForever(ctx context.Context, url string, cluster int, offset time.Duration, results *probeResults) {
	client := &http.Client{Transport: &http.Transport{}, Timeout: 10 * time.Second}
	defer client.CloseIdleConnections()

	for due := time.Now().Add(offset); ; due = due.Add(scrapeInterval) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(due)):
		}

		var body []byte
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url+"/probe?cluster="+tenantName(cluster), nil)
		if response, err := client.Do(request); err == nil {
			body, _ = io.ReadAll(response.Body)
			_ = response.Body.Close()
		}

		if ctx.Err() == nil {
			results.add(cluster, string(body))
		}
	}
}

func measureExporterFleet(b *testing.B, clusters int, args []string) {
	b.Helper()
	start := time.Now()
	e, err := stack.StartProgram(b.Context(), exporter, args...)
	must(b, err)
	defer func() { must(b, e.Stop()) }()
	b.ReportMetric(time.Since(start).Seconds(), "s-until-listening")

	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	results := &probeResults{scraped: map[int]bool{}}
	var scrapers sync.WaitGroup
	for i := range clusters {
		// Scrape the clusters in a different order than they were started in.
		offset := scrapeInterval * time.Duration(i*7%clusters) / time.Duration(clusters)
		scrapers.Go(func() { probeForever(ctx, e.URL, i, offset, results) })
	}

	must(b, stack.Await(ctx, 10*time.Minute, "all clusters are scraped", func() error {
		if _, _, scraped := results.counts(); scraped < clusters {
			return fmt.Errorf("%d of %d", scraped, clusters)
		}
		return nil
	}))
	b.ReportMetric(time.Since(start).Seconds(), "s-until-all-scraped")

	// Count all CPU time, including the time between probes.
	time.Sleep(scrapeInterval)
	cpu := cpuSeconds(e.Process.Process.Pid)
	probes, unmeasured, _ := results.counts()

	var memory float64
	for range 12 {
		time.Sleep(scrapeInterval / 6)
		memory = max(memory, scrape(b, http.DefaultClient, e.URL)["process_resident_memory_bytes"])
	}

	cpu = cpuSeconds(e.Process.Process.Pid) - cpu
	probesAfter, unmeasuredAfter, _ := results.counts()
	own := scrape(b, http.DefaultClient, e.URL)

	stop()
	scrapers.Wait()

	for line := range strings.Lines(e.Log()) {
		if strings.Contains(line, "endpoint is down") && strings.Contains(line, "-live") {
			results.wrong++
		}
	}

	b.ReportMetric(1000*cpu/float64(probesAfter-probes), "cpu-ms/probe")
	b.ReportMetric(memory/1e6, "MB")
	b.ReportMetric(memory/1e6/float64(clusters), "MB/cluster")
	b.ReportMetric(own["process_open_fds"], "descriptors")
	b.ReportMetric(own["go_goroutines"], "goroutines")
	b.ReportMetric(float64(results.wrong), "false-down")
	b.ReportMetric(float64(unmeasuredAfter-unmeasured), "unmeasured-later")
}
