// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// maxSeries is the maximum number of native series that a scrape job may keep for three members.
const maxSeries = 1200

// TestSeriesLists checks that all manifests keep the same etcd series as deploy/prometheus.yml.
func TestSeriesLists(t *testing.T) {
	want := formatYAML(t, hostJob(t, "etcd")["metric_relabel_configs"])
	sharded := field[[]any](parseYAML(t, readRepoFile(t, "deploy/prometheus-shards.yml")), "scrape_configs")
	if got := formatYAML(t, field[[]any](sharded[len(sharded)-1], "metric_relabel_configs")); got != want {
		t.Errorf("deploy/prometheus-shards.yml has the list\n%s\nwant\n%s", got, want)
	}
	want = strings.ReplaceAll(want, "source_labels", "sourceLabels")

	for name, manifests := range examples(t) {
		o := decode(t, manifests)
		var lists []any
		for _, scrape := range o.scrapes {
			if strings.HasSuffix(scrape.Name, "-etcd") {
				lists = append(lists, scrape.Spec.MetricRelabelConfigs)
			}
		}
		for _, monitor := range o.monitors {
			if endpoint := monitor.Spec.PodMetricsEndpoints[0]; endpoint.Path == "/native" {
				lists = append(lists, endpoint.MetricRelabelConfigs)
			}
		}

		if len(lists) == 0 {
			t.Errorf("%s does not scrape etcd", name)
		}
		for _, list := range lists {
			if got := formatYAML(t, list); got != want {
				t.Errorf("%s has the list\n%s\nwant\n%s", name, got, want)
			}
		}
	}
}

// TestSeriesKept scrapes real members with and without the filter from deploy/prometheus.yml. The
// filter must keep at most maxSeries series, including every series that a rule, panel, or runbook
// selects.
func TestSeriesKept(t *testing.T) {
	selectors := shippedSelectors(t)
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			p := scrapeTwice(t, startExercisedMembers(t, version))
			count := func(matchers string) int {
				found, err := p.query(t, "{"+matchers+"}[1h]")
				must(t, err)
				return len(found)
			}

			const basic = `, __name__!~"grpc_server_handling_seconds_.+"`
			kept := count(`job="kept"`)
			t.Logf("etcd %s: %d of %d series are kept; without the request histogram, %d of %d",
				version, kept, count(`job="all"`), count(`job="kept"`+basic), count(`job="all"`+basic))
			if kept > maxSeries {
				t.Errorf("%d series are kept, want at most %d", kept, maxSeries)
			}

			checkSelectors(t, p, selectors)
		})
	}
}

// checkSelectors fails the test if a selector matches a series that only the `all` job has.
func checkSelectors(t *testing.T, p prometheus, selectors map[string]string) {
	t.Helper()
	matching := 0
	for selector, file := range selectors {
		matched, err := p.query(t, selector+"[1h]") // a range still finds series after a scrape times out
		must(t, err)
		if len(matched) > 0 {
			matching++
		}

		jobs := map[string]int{}
		for _, s := range matched {
			jobs[s.Metric["job"]]++
		}
		if jobs["kept"] != jobs["all"] {
			t.Errorf("%s: %s matches %d series, of which %d are kept", file, selector, jobs["all"], jobs["kept"])
		}
	}

	// Guard against a test that passes only because nothing matches.
	if matching < 10 {
		t.Errorf("only %d of %d selectors match any series", matching, len(selectors))
	}
}

// startExercisedMembers starts three members. To make etcd create the series that appear only on first
// use, it sends requests, restarts a peer, and raises an alarm.
func startExercisedMembers(t *testing.T, version string) *lab.Lab {
	t.Helper()
	ctx := t.Context()
	l, err := lab.Start(ctx, lab.Options{
		Version:    version,
		TLS:        lab.Plain,
		QuotaBytes: 4 << 20,
		Args:       []string{"--metrics=extensive"},
	})
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	must(t, l.Member(2).Stop(ctx), l.Member(2).Restart(ctx), l.WaitReady(ctx))
	client, err := l.Client()
	must(t, err)
	client.Watch(ctx, "/lock")

	// The client sends requests to the members in round-robin order.
	for range l.Members() {
		session, err := concurrency.NewSession(client)
		must(t, err)
		lock := concurrency.NewMutex(session, "/lock")
		must(t, lock.Lock(ctx), lock.Unlock(ctx), session.Close())
	}

	must(t, l.Load(ctx, lab.LoadOptions{Keys: 100, Events: 100}))
	must(t, l.Snapshot(ctx, filepath.Join(t.TempDir(), "snapshot.db")))
	must(t, l.FillToNoSpace(ctx))
	return l
}

// scrapeTwice returns a Prometheus that has all of the members' series in the `all` job, and the
// filtered series in the `kept` job.
func scrapeTwice(t *testing.T, l *lab.Lab) prometheus {
	t.Helper()
	var targets []string
	for _, member := range l.Members() {
		targets = append(targets, freezeMetrics(t, member))
	}

	static := []mapping{{"targets": targets}}
	config := mapping{
		"global": mapping{"scrape_interval": "1s"},
		"scrape_configs": []mapping{
			{"job_name": "all", "static_configs": static},
			{
				"job_name":               "kept",
				"static_configs":         static,
				"metric_relabel_configs": hostJob(t, "etcd")["metric_relabel_configs"],
			},
		},
	}

	p := startPrometheus(t, writeFile(t, "prometheus.yml", formatYAML(t, config)), "127.0.0.1:0", fastDiscovery)
	must(t, stack.Await(t.Context(), time.Minute, "all members are scraped", func() error {
		return p.checkSeriesCount(t, "last_over_time(etcd_server_id[1h])", 2*len(targets))
	}))
	return p
}

// freezeMetrics returns an address that serves a fixed copy of a member's metrics so that both jobs see
// the same series. It first waits until the member has measured the round-trip time to both peers.
func freezeMetrics(t *testing.T, member *lab.Member) string {
	t.Helper()
	var metrics string
	direct := client{t: t, address: strings.TrimPrefix(member.HTTPURL(), "http://")}
	must(t, stack.Await(t.Context(), time.Minute, "round trips are measured", func() error {
		_, metrics = direct.get(member.HTTPURL() + "/metrics")
		if peers := strings.Count(metrics, "etcd_network_peer_round_trip_time_seconds_count{"); peers < 2 {
			return fmt.Errorf("round trips to only %d peers have been measured", peers)
		}
		return nil
	}))

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, metrics)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

var (
	grafanaDuration = regexp.MustCompile(`\$__(rate_interval|interval|range)\b`)
	markdownCode    = regexp.MustCompile("(?s)```\\w*\n(.*?)```|`([^`\n]+)`")
)

// shippedSelectors returns the selectors in all rules, panels, and runbooks. Each selector maps to
// one of the files that contain it.
func shippedSelectors(t *testing.T) map[string]string {
	t.Helper()
	parser := startPrometheus(t, writeFile(t, "prometheus.yml", "{}"), "127.0.0.1:0")
	must(t, stack.Await(t.Context(), time.Minute, "Prometheus is ready", func() error {
		return parser.checkSeriesCount(t, "up", 0)
	}))

	selectors := map[string]string{}
	add := func(file, query string) error {
		var tree any
		err := parser.get(t, "parse_query?query="+url.QueryEscape(query), &tree)
		for _, matchers := range findAll(tree, "matchers") {
			selectors[formatSelector(field[[]any](matchers))] = file
		}
		return err
	}

	for _, file := range slices.Concat(glob(t, "alerts/*.yaml"), glob(t, "dashboards/*.json")) {
		for _, query := range findAll(parseYAML(t, readRepoFile(t, file)), "expr") {
			text := strings.ReplaceAll(field[string](query), "$member", "member")
			must(t, add(file, grafanaDuration.ReplaceAllString(text, "1m")))
		}
	}

	for _, file := range glob(t, "docs/runbooks/*.md") {
		for _, code := range markdownCode.FindAllStringSubmatch(readRepoFile(t, file), -1) {
			text := code[1] + code[2]
			for _, query := range slices.Concat(strings.Split(text, "\n\n"), strings.Split(text, "\n")) {
				_ = add(file, query) // most code is not PromQL
			}
		}
	}
	return selectors
}

// formatSelector formats parsed matchers. It omits target labels, which depend on the setup.
func formatSelector(matchers []any) string {
	parts := []string{`job!=""`}
	for _, matcher := range matchers {
		name := field[string](matcher, "name")
		value := field[string](matcher, "value")
		isTargetLabel := slices.Contains([]string{"job", "instance", "cluster", "namespace", "via"}, name)
		isVariable := strings.HasPrefix(value, "$")
		if !isTargetLabel && !isVariable {
			parts = append(parts, fmt.Sprintf("%s%s%q", name, field[string](matcher, "type"), value))
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// glob returns the repository files that match a pattern. It fails the test if there are none.
func glob(t testing.TB, pattern string) []string {
	t.Helper()
	files, err := fs.Glob(os.DirFS(root), pattern)
	must(t, err)
	if len(files) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return files
}
