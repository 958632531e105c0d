// SPDX-License-Identifier: Apache-2.0

// Package bench contains the benchmarks behind docs/benchmarks.md. They run against real etcd members.
package bench

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const version = "3.6.16"

var (
	exporter   = filepath.Join("..", "..", "bin", "etcd_exporter")
	remediator = filepath.Join("..", "..", "bin", "etcd_remediator")
)

func must(b *testing.B, errs ...error) {
	b.Helper()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}

func startLab(b *testing.B, load lab.LoadOptions) *lab.Lab {
	b.Helper()
	l := startMembers(b, lab.Options{Version: version, QuotaBytes: 8 << 30})
	must(b, l.Load(b.Context(), load))
	return l
}

func startMembers(b *testing.B, options lab.Options) *lab.Lab {
	b.Helper()
	l, err := lab.Start(b.Context(), options)
	must(b, err)
	b.Cleanup(func() { must(b, l.Close()) })
	return l
}

func startExporter(b *testing.B, l *lab.Lab) *stack.Program {
	b.Helper()
	config, err := l.WriteConfig(nil)
	must(b, err)

	e, err := stack.StartProgram(b.Context(), exporter, "--config.file="+config, "--web.listen-address=127.0.0.1:0")
	must(b, err)
	return e
}

// scrape returns the sum of all series for each metric name.
func scrape(b *testing.B, client *http.Client, url string) map[string]float64 {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodGet, url+"/metrics", nil)
	must(b, err)
	response, err := client.Do(request)
	must(b, err)
	defer response.Body.Close()

	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	must(b, err)

	sums := map[string]float64{}
	for name, family := range families {
		for _, m := range family.GetMetric() {
			sums[name] += valueOf(m)
		}
	}
	return sums
}

// valueOf returns the value of a gauge or a counter, or a histogram's number of observations.
func valueOf(m *dto.Metric) float64 {
	return m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
}

// BenchmarkScrape measures scrapes of three members over mutual TLS, and their cost according to
// etcd's own counters.
func BenchmarkScrape(b *testing.B) {
	l := startLab(b, lab.LoadOptions{Keys: 2000, Events: 5000})
	e := startExporter(b, l)
	defer func() { must(b, e.Stop()) }()

	config, err := l.TLSConfig()
	must(b, err)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}

	counters := func() (requests, bytes, entries float64) {
		for _, m := range l.Members() {
			sums := scrape(b, client, m.HTTPURL())
			requests += sums["grpc_server_started_total"]
			bytes += sums["etcd_network_client_grpc_sent_bytes_total"]
			entries += sums["etcd_server_proposals_applied_total"]
		}
		return requests, bytes, entries
	}

	b.Run("healthy", func(b *testing.B) {
		scrape(b, http.DefaultClient, e.URL) // opens the connections
		requests, bytes, entries := counters()

		var last map[string]float64
		for b.Loop() {
			last = scrape(b, http.DefaultClient, e.URL)
		}

		requestsAfter, bytesAfter, entriesAfter := counters()
		n := float64(3 * b.N)
		b.ReportMetric((requestsAfter-requests)/n, "requests/endpoint")
		b.ReportMetric((bytesAfter-bytes)/n, "bytes/endpoint")
		b.ReportMetric((entriesAfter-entries)/3, "raft-entries")
		b.ReportMetric(last["process_resident_memory_bytes"]/1e6, "MB")
		b.ReportMetric(last["go_goroutines"], "goroutines")
	})

	b.Run("etcdctl", func(b *testing.B) {
		etcdctl, err := etcdbin.Path(b.Context(), version, etcdbin.Etcdctl)
		must(b, err)

		args := []string{
			"--endpoints=" + strings.Join(l.Endpoints(), ","),
			"--cacert=" + l.CAFile(),
			"--cert=" + l.ClientCert(),
			"--key=" + l.ClientKey(),
			"endpoint", "status", "--cluster", "-w", "json",
		}
		for b.Loop() {
			must(b, exec.CommandContext(b.Context(), etcdctl, args...).Run())
		}
	})

	b.Run("one-member-hangs", func(b *testing.B) {
		leader, err := l.Leader(b.Context())
		must(b, err, l.Member((leader+1)%3).Pause())

		for b.Loop() {
			scrape(b, http.DefaultClient, e.URL)
		}
	})
}

// BenchmarkKeyspace measures the cost of counting events on a follower.
func BenchmarkKeyspace(b *testing.B) {
	for _, size := range []struct {
		events     int
		namespaces int
	}{
		{events: 100_000, namespaces: 50},
		{events: 1_000_000, namespaces: 50},
		{events: 200_000, namespaces: 5000},
		{events: 400_000, namespaces: 10_000},
	} {
		b.Run(fmt.Sprintf("events=%d/namespaces=%d", size.events, size.namespaces), func(b *testing.B) {
			measureKeyspace(b, size.events, size.namespaces)
		})
	}
}

func measureKeyspace(b *testing.B, events, namespaces int) {
	const prefix = "/registry/events/"

	l := startLab(b, lab.LoadOptions{Keys: 5000, Events: events, Namespaces: namespaces})
	leader, err := l.Leader(b.Context())
	must(b, err)
	member := l.Member((leader + 1) % 3)

	tls, err := l.TLSConfig()
	must(b, err)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{member.ClientURL()}, TLS: tls})
	must(b, err)
	defer client.Close()

	for i := range namespaces {
		_, err := client.Put(b.Context(), fmt.Sprintf("/registry/namespaces/team-%03d", i), "v")
		must(b, err)
	}

	// Measure the time from starting the exporter until it has counted both prefixes.
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			e := startExporter(b, l)
			for scrape(b, http.DefaultClient, e.URL)["etcdops_keyspace_keys"] < float64(2*events) {
				time.Sleep(20 * time.Millisecond)
			}
			must(b, e.Stop())
		}
	})

	cluster := etcd.NewCluster(config.Cluster{
		Name:      "bench",
		Endpoints: []string{member.ClientURL()},
		ProbeKey:  "health",
		TLS:       config.TLS{CAFile: l.CAFile(), CertFile: l.ClientCert(), KeyFile: l.ClientKey()},
	}, slog.New(slog.DiscardHandler))
	defer cluster.Close()

	counter := keyspace.New(prefix, 500)
	scan := func() {
		_, err := counter.Scan(b.Context(), cluster.Client(member.ClientURL()))
		must(b, err)
	}
	for range 3 { // the second scan splits large groups
		scan()
	}

	for name, do := range map[string]func(){
		"idle":  func() { time.Sleep(100 * time.Millisecond) },
		"later": scan,
		"count-only": func() {
			_, err := client.Get(b.Context(), prefix,
				clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithSerializable())
			must(b, err)
		},
	} {
		b.Run(name, func(b *testing.B) { measureMemberCost(b, member, client, do) })
	}
}

// measureMemberCost reports the CPU time that a member spends on do, and the write latency while do runs.
func measureMemberCost(b *testing.B, member *lab.Member, client *clientv3.Client, do func()) {
	// Measure the CPU time before the writer starts.
	const runs = 5
	before := cpuSeconds(member.PID())
	for range runs {
		do()
	}
	cpu := (cpuSeconds(member.PID()) - before) / runs

	ctx, stop := context.WithCancel(b.Context())
	latency := make(chan float64)
	go func() { latency <- writeLatency(ctx, client) }()
	for b.Loop() {
		do()
	}
	stop()

	b.ReportMetric(<-latency, "write-p99-ms")
	b.ReportMetric(cpu*1000, "etcd-cpu-ms/op")
}

// BenchmarkTop measures the CPU time that `etcd_exporter top` costs the members while clients write
// 500 objects per second. It alternates between phases with and without top.
func BenchmarkTop(b *testing.B) {
	const (
		phase = 10 * time.Second
		rate  = 500
	)

	l := startLab(b, lab.LoadOptions{Keys: 2000})
	client, err := l.Client()
	must(b, err)

	object, err := kubernetestest.Event(kubernetes.Event{
		Namespace: "shop",
		Name:      "web-0.17c",
		Reason:    strings.Repeat("x", 700),
		Component: "kubelet",
	})
	must(b, err)

	ctx, stop := context.WithCancel(b.Context())
	var written atomic.Int64
	var writers sync.WaitGroup
	due := make(chan int)
	for range 200 { // enough writers to keep up the rate when writes are slow
		writers.Go(func() {
			for i := range due {
				if _, err := client.Put(ctx, fmt.Sprintf("/registry/events/shop/%d", i%5000), string(object)); err == nil {
					written.Add(1)
				}
			}
		})
	}

	writers.Go(func() {
		defer close(due)

		began := time.Now()
		for i := 0; ctx.Err() == nil; i++ {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / rate)))
			due <- i
		}
	})
	defer writers.Wait()
	defer stop()

	// cpuPercent returns the CPU usage of all members while do runs, as a percentage of one core.
	cpuPercent := func(do func()) float64 {
		cpu := func() (sum float64) {
			for _, m := range l.Members() {
				sum += cpuSeconds(m.PID())
			}
			return sum
		}

		before := cpu()
		began := time.Now()
		do()
		return 100 * (cpu() - before) / time.Since(began).Seconds()
	}

	args := []string{
		"top",
		"--etcd.endpoints=" + strings.Join(l.Endpoints(), ","),
		"--etcd.ca-file=" + l.CAFile(),
		"--etcd.cert-file=" + l.ClientCert(),
		"--etcd.key-file=" + l.ClientKey(),
		"--for=" + phase.String(),
	}

	var without, with float64
	began := time.Now()
	for b.Loop() {
		without += cpuPercent(func() { time.Sleep(phase) })
		with += cpuPercent(func() { must(b, exec.CommandContext(b.Context(), exporter, args...).Run()) })
	}

	b.ReportMetric(float64(written.Load())/time.Since(began).Seconds(), "writes/s")
	b.ReportMetric(without/float64(b.N), "%-of-a-core-without")
	b.ReportMetric((with-without)/float64(b.N), "%-of-a-core-for-top")
}

// writeLatency writes 200 keys per second until ctx is canceled, and returns the 99th percentile
// latency in milliseconds. It returns infinity if a write fails.
func writeLatency(ctx context.Context, client *clientv3.Client) float64 {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()

	took := []float64{0}
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			slices.Sort(took)
			return took[len(took)*99/100]
		case due := <-tick.C: // measuring from the due time includes waiting for slow earlier writes
			if _, err := client.Put(ctx, fmt.Sprintf("/bench/%04d", i%2000), "v"); err != nil && ctx.Err() == nil {
				return math.Inf(1)
			}
			took = append(took, time.Since(due).Seconds()*1000)
		}
	}
}

// cpuSeconds returns the CPU time that a process has used.
func cpuSeconds(pid int) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(text), ") ")
	fields := strings.Fields(rest)

	user, _ := strconv.ParseFloat(fields[11], 64)
	system, _ := strconv.ParseFloat(fields[12], 64)
	return (user + system) / 100
}

// BenchmarkSnapshot compares the time to verify a snapshot of about 1 GB with that of other tools.
func BenchmarkSnapshot(b *testing.B) {
	file := filepath.Join(b.TempDir(), "snapshot.db")
	must(b, startLab(b, lab.LoadOptions{Events: 1_000_000, ValueBytes: 700}).Snapshot(b.Context(), file))
	etcdutl, err := etcdbin.Path(b.Context(), version, etcdbin.Etcdutl)
	must(b, err)

	for name, args := range map[string][]string{
		"verify-snapshot": {exporter, "verify-snapshot", file},
		"sha256sum":       {"sha256sum", file},
		"etcdutl":         {etcdutl, "snapshot", "status", file},
	} {
		for _, cached := range []bool{true, false} {
			b.Run(fmt.Sprintf("%s/cached=%t", name, cached), func(b *testing.B) {
				var cpu []time.Duration
				var memory int64
				for b.Loop() {
					if !cached { // with count=0, dd only drops the file from the page cache
						must(b, exec.CommandContext(b.Context(), "dd", "if="+file, "iflag=nocache", "count=0").Run())
					}

					program := exec.CommandContext(b.Context(), args[0], args[1:]...)
					must(b, program.Run())
					cpu = append(cpu, program.ProcessState.UserTime()+program.ProcessState.SystemTime())
					memory = max(memory, program.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
				}

				slices.Sort(cpu)
				b.ReportMetric(cpu[len(cpu)/2].Seconds(), "median-cpu-s")
				b.ReportMetric(float64(memory)*1024/1e6, "max-MB")
			})
		}
	}
}
