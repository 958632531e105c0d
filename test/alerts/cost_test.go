// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestCost measures Prometheus's CPU time for one evaluation of every rule. The data is one real scrape,
// copied under many cluster labels. Its members count as scraped directly, so that all rules have input.
func TestCost(t *testing.T) {
	ours := expressions(t, ruleFiles(t, "exporter", "etcd", "apiserver", "remediation"))
	upstream := expressions(t, []string{upstreamRules(t)})
	cluster := scrapedSeries(t)

	measure := func(name string, all []string) (oursCPU, upstreamCPU time.Duration) {
		prometheus, now := startWithHistory(t, all, slices.Concat(ours, upstream))
		oursCPU = cpuTime(t, prometheus, now, ours)
		upstreamCPU = cpuTime(t, prometheus, now, upstream)
		must(t, prometheus.Stop())

		t.Logf("%s (%d series): %s for our rules, %s for etcd's mixin", name, len(all), oursCPU, upstreamCPU)
		return oursCPU, upstreamCPU
	}

	alone, _ := measure("1 cluster", cluster)
	if shared, _ := measure("1 cluster and 20,000 other targets", slices.Concat(cluster, unrelatedSeries())); shared > 2*alone {
		t.Error("unrelated targets more than double the cost")
	}

	var fleet []string
	for i := range 100 {
		for _, series := range cluster {
			fleet = append(fleet, strings.Replace(series, `cluster="lab"`, fmt.Sprintf(`cluster="%d"`, i), 1))
		}
	}
	if oursCPU, upstreamCPU := measure("100 clusters", fleet); oursCPU >= upstreamCPU {
		t.Error("our rules cost more than etcd's mixin")
	}
}

func expressions(t *testing.T, files []string) (all []string) {
	for _, file := range files {
		for _, group := range readGroups(t, file) {
			for _, rule := range group.Rules {
				all = append(all, rule.Expr)
			}
		}
	}
	return all
}

// scrapedSeries returns what deploy/prometheus.yml keeps of a real cluster, as lines of `NAME{LABELS} VALUE`.
func scrapedSeries(t *testing.T) (all []string) {
	s := start(t, stack.Options{})
	must(t, stack.Await(t.Context(), time.Minute, "the keys are counted", func() error {
		if n, err := s.Series(t.Context(), `etcdops_keyspace_group_keys{group="pods"}`, time.Now()); n == 0 {
			return fmt.Errorf("no series: %w", err)
		}
		return nil
	}))

	text := fetch(t, s.Prometheus.URL+"/federate", url.Values{"match[]": {`{cluster="lab", job!=""}`}})
	for line := range strings.Lines(strings.ReplaceAll(text, `,via="etcd_exporter"`, "")) {
		if !strings.HasPrefix(line, "#") {
			all = append(all, line[:strings.LastIndex(line, " ")]) // without the timestamp
		}
	}
	return all
}

// unrelatedSeries returns the series that 2,000 nodes and 18,000 gRPC servers have in common with etcd.
func unrelatedSeries() (all []string) {
	for i := range 20_000 {
		job, own := fmt.Sprint("app-", i%200), `grpc_server_handled_total{grpc_method="Put",grpc_code="Unavailable",`
		if i < 2000 {
			job, own = "node-exporter", "node_memory_MemTotal_bytes{"
		}

		for _, name := range []string{own, "up{", "process_resident_memory_bytes{", "process_open_fds{", "process_max_fds{", "process_start_time_seconds{"} {
			all = append(all, fmt.Sprintf(`%sjob=%q,instance="10.1.%d.%d:9100"} 1`, name, job, i/256, i%256))
		}
	}
	return all
}

var rangeSelector = regexp.MustCompile(`(\w+)(?:\{[^}]*\})?\[(\w+)[]:]`)

// startWithHistory starts a Prometheus in which each of the cluster's series has a sample every 30 seconds,
// for as long as any expression looks back. All series cover at least five minutes, which end at `now`.
func startWithHistory(t *testing.T, all, expressions []string) (_ *stack.Program, now time.Time) {
	history := map[string]time.Duration{}
	for _, match := range rangeSelector.FindAllStringSubmatch(strings.Join(expressions, "\n"), -1) {
		duration, err := model.ParseDuration(match[2])
		must(t, err)
		history[match[1]] = max(history[match[1]], time.Duration(duration))
	}

	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "samples"))
	must(t, err)

	now = time.Now().Truncate(time.Minute)
	samples := bufio.NewWriter(file)
	for _, series := range all {
		age := 5 * time.Minute
		if name, _, _ := strings.Cut(series, "{"); strings.Contains(series, "cluster=") {
			age = max(age, history[name])
		}
		for ; age >= 0; age -= 30 * time.Second {
			fmt.Fprintln(samples, series, now.Add(-age).Unix())
		}
	}
	fmt.Fprintln(samples, "# EOF")
	must(t, samples.Flush(), file.Close())

	data := filepath.Join(dir, "data")
	backfill := exec.CommandContext(t.Context(), tool(t, "promtool"),
		"tsdb", "create-blocks-from", "--max-block-duration=48h", "openmetrics", file.Name(), data)
	if output, err := backfill.CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, output)
	}

	prometheus, err := stack.StartProgram(t.Context(), tool(t, "prometheus"),
		"--config.file="+os.DevNull, "--storage.tsdb.path="+data, "--web.listen-address=127.0.0.1:0")
	must(t, err)
	must(t, stack.Await(t.Context(), time.Minute, "Prometheus is ready", func() error {
		_, err := prometheus.Query(t.Context(), "up")
		return err
	}))
	return prometheus, now
}

// cpuTime returns the median of five measurements, each of which averages five rounds of all expressions.
func cpuTime(t *testing.T, prometheus *stack.Program, at time.Time, expressions []string) time.Duration {
	used := func() time.Duration {
		match := regexp.MustCompile(`(?m)^process_cpu_seconds_total (\S+)`).FindStringSubmatch(fetch(t, prometheus.URL+"/metrics", nil))
		seconds, err := strconv.ParseFloat(match[1], 64)
		must(t, err)
		return time.Duration(seconds * float64(time.Second))
	}

	var times []time.Duration
	for range 5 {
		before := used()
		for _, expr := range slices.Repeat(expressions, 5) {
			fetch(t, prometheus.URL+"/api/v1/query", url.Values{"query": {expr}, "time": {at.Format(time.RFC3339)}})
		}
		times = append(times, (used()-before)/5)
	}

	slices.Sort(times)
	return times[len(times)/2].Round(time.Millisecond)
}

// fetch returns the body of a successful response.
func fetch(t *testing.T, address string, query url.Values) string {
	t.Helper()

	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address+"?"+query.Encode(), nil)
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v: %s", request.URL, response.Status, err, body)
	}
	return string(body)
}
