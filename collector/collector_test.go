// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/metric"
)

// absent is the expected value of a series that must not exist.
var absent = math.NaN()

func specNamed(name string) Spec {
	all := All()
	return all[slices.IndexFunc(all, func(s Spec) bool { return s.Name == name })]
}

// gatherSeries returns the sample values in out, keyed by series, such as
// backup_files{store="local"}. It fails the test if a sample is invalid or its metric is not listed
// in spec.
func gatherSeries(t *testing.T, spec Spec, out *Output) map[string]float64 {
	t.Helper()

	families, err := out.samples.Gather()
	if err != nil {
		t.Fatal(err)
	}

	values := map[string]float64{}
	for _, family := range families {
		isFamily := func(m *metric.Definition) bool { return m.Name == family.GetName() }
		if !slices.ContainsFunc(spec.Metrics, isFamily) {
			t.Errorf("the %s collector exports %s but does not list it", spec.Name, family.GetName())
		}

		for _, sample := range family.GetMetric() {
			var labels []string
			for _, label := range sample.GetLabel() {
				labels = append(labels, fmt.Sprintf("%s=%q", label.GetName(), label.GetValue()))
			}

			series := strings.TrimPrefix(family.GetName(), Namespace+"_")
			if len(labels) > 0 {
				series += "{" + strings.Join(labels, ",") + "}"
			}
			values[series] = sample.GetGauge().GetValue()
		}
	}
	return values
}

// checkSeries checks the series listed in want and ignores all other series.
func checkSeries(t *testing.T, got, want map[string]float64) {
	t.Helper()

	for series, wantValue := range want {
		value, present := got[series]
		switch {
		case math.IsNaN(wantValue):
			if present {
				t.Errorf("%s is %v, want it to be absent", series, value)
			}
		case !present:
			t.Errorf("%s is absent, want %v", series, wantValue)
		case value != wantValue:
			t.Errorf("%s is %v, want %v", series, value, wantValue)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestHostileLabels verifies that no text in an endpoint's response can fail a scrape.
func TestHostileLabels(t *testing.T) {
	texts := []string{"", "\x00", "\xff", "\xed\xa0\x80", "line\nfeed", `quote"} 1`, strings.Repeat("\xf0", 1000)}

	for _, text := range texts {
		o := &etcd.Observation{Endpoints: []etcd.EndpointState{{
			Endpoint: etcd.Endpoint{URL: "https://m1:2379"},
			Status:   etcd.Status{ClusterID: 1, MemberID: 1, Version: text, DBQuota: 1},
			MemberList: &etcd.MemberList{Members: []etcd.Member{
				{ID: 1, Name: "m1"},
				{ID: 1, Name: text, PeerURLs: []string{text, text}},
				{ID: 2, Name: text + "\xff"},
			}},
		}}}
		o.DeriveMembers(nil, nil)
		o.Alarms = []etcd.Alarm{
			{MemberID: 1, Type: text},
			// These two types become identical once the invalid UTF-8 is replaced.
			{MemberID: 8, Type: text + "\xff"},
			{MemberID: 8, Type: text + "\xfe"},
		}

		for _, name := range []string{"status", "health", "members", "alarms"} {
			spec := specNamed(name)
			update := spec.New(Deps{})
			out := newOutput(o)
			if err := update(o, out); err != nil {
				t.Errorf("%s: %v", name, err)
			}

			gatherSeries(t, spec, out) // fails on invalid UTF-8 and on duplicate series
		}
	}
}

// allMetrics returns the exporter's metrics that are documented in docs/metrics.md.
func allMetrics() []*metric.Definition {
	metrics := slices.Concat(ExporterMetrics, ProcessMetrics)
	for _, spec := range All() {
		metrics = append(metrics, spec.Metrics...)
	}
	return metrics
}

// TestTables checks the metric definitions against the Prometheus naming conventions.
func TestTables(t *testing.T) {
	// These labels belong to the scrape configuration, and the Prometheus Operator sets several of them.
	reservedLabels := []string{"endpoint", "instance", "job", "namespace", "pod", "service", "container", "cluster"}
	validName := regexp.MustCompile(`^[a-z][a-z0-9_]*[a-z]$`)

	seen := map[string]bool{}
	out := newOutput(nil)
	for _, m := range allMetrics() {
		if !validName.MatchString(m.Name) || seen[m.Name] {
			t.Errorf("the metric name %q is invalid or used twice", m.Name)
		}
		seen[m.Name] = true

		for _, label := range m.Labels {
			if !validName.MatchString(label) || slices.Contains(reservedLabels, label) {
				t.Errorf("%s has the invalid label %q", m.Name, label)
			}
		}
		out.Add(m, 1, make([]string, len(m.Labels))...)
	}

	// Besides checking the names, the linter requires help text for every metric.
	problems, err := testutil.CollectAndLint(out.samples)
	must(t, err)
	for _, problem := range problems {
		t.Errorf("%s: %s", problem.Metric, problem.Text)
	}
}

func TestDefaultCollectors(t *testing.T) {
	var enabled []string
	for _, spec := range All() {
		if spec.Help == "" {
			t.Errorf("the %s collector has no help text", spec.Name)
		}
		if spec.EnabledByDefault {
			enabled = append(enabled, spec.Name)
		}
	}

	want := []string{"status", "health", "clock", "members", "alarms", "compaction", "tls", "keyspace", "backup"}
	if !slices.Equal(enabled, want) {
		t.Errorf("enabled by default: %v, want %v", enabled, want)
	}
}

// TestJob verifies that a job survives a panic and runs until its idle timeout, and that no job starts after
// Stop.
func TestJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int64
		run := func(context.Context) time.Duration {
			if runs.Add(1) == 1 {
				panic("first run")
			}
			return time.Second
		}
		jobs := NewJobs(t.Context())
		j := &job{jobs: jobs, log: slog.New(slog.DiscardHandler), run: run, idleTimeout: 10 * time.Second}

		// Reset the idle timeout just before the job retries after its panic. The job then runs once per
		// second until the timeout expires.
		j.keepRunning()
		time.Sleep(panicDelay - time.Second)
		j.keepRunning()
		time.Sleep(time.Minute)
		if n := runs.Load(); n < 8 || n > 12 {
			t.Errorf("the job ran %d times, want about 10", n)
		}

		j.keepRunning()
		jobs.Stop()
		jobs.Go(func(context.Context) { t.Error("a job was started after Stop") })
	})
}

// TestBackup verifies that the store is listed every check_interval, independently of scrapes, and that the
// backup's age keeps growing between listings.
func TestBackup(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "a.db")
	drillFile := filepath.Join(dir, "drill.json")
	log := slog.New(slog.DiscardHandler)

	synctest.Test(t, func(t *testing.T) {
		taken := time.Now().Add(-time.Hour)
		must(t, os.WriteFile(file, make([]byte, 2080), 0o600))
		must(t, os.Chtimes(file, taken, taken))
		store, err := backup.New(backup.Config{
			Name:            "local",
			Path:            dir,
			Pattern:         "*.db",
			Interval:        time.Hour,
			CheckInterval:   time.Minute,
			DrillResultFile: drillFile,
		}, log)
		must(t, err)

		jobs := NewJobs(t.Context())
		defer jobs.Stop()
		spec := specNamed("backup")
		update := spec.New(Deps{Jobs: jobs, Log: log, Backups: []*backup.Store{store}})
		scrapeAfter := func(d time.Duration) (map[string]float64, error) {
			time.Sleep(d)
			synctest.Wait()
			out := newOutput(nil)
			err := update(nil, out)
			return gatherSeries(t, spec, out), err
		}

		// The store has one file, which is not a valid snapshot.
		got, err := scrapeAfter(30 * time.Second)
		must(t, err)
		checkSeries(t, got, map[string]float64{
			`backup_store_up{store="local"}`:                1,
			`backup_files{store="local"}`:                   1,
			`backup_age_seconds{store="local"}`:             3630,
			`backup_size_bytes{store="local"}`:              2080,
			`backup_valid_timestamp_seconds{store="local"}`: absent,
			`backup_restore_drill_success{store="local"}`:   absent,
		})

		// A drill finishes, and the directory disappears.
		must(t, backup.WriteDrillResult(drillFile, backup.DrillResult{
			Success:         true,
			Time:            time.Unix(900_000_000, 0),
			RecoverySeconds: map[string]float64{"start etcd": 1.5},
			Failures:        map[string]int64{"unknown_api": 2},
		}))
		must(t, errors.Join(os.Rename(file, file+".gone"), os.Rename(dir, dir+"-gone")))
		got, err = scrapeAfter(time.Minute)
		if err == nil {
			t.Error("got no error for a missing directory")
		}
		checkSeries(t, got, map[string]float64{
			`backup_store_up{store="local"}`:    0,
			`backup_age_seconds{store="local"}`: 3690,
		})

		// The directory reappears, and the drill result becomes readable.
		must(t, os.Rename(dir+"-gone", dir))
		got, _ = scrapeAfter(time.Minute)
		checkSeries(t, got, map[string]float64{
			`backup_restore_drill_success{store="local"}`:                             1,
			`backup_restore_drill_timestamp_seconds{store="local"}`:                   900_000_000,
			`backup_restore_drill_recovery_seconds{phase="start etcd",store="local"}`: 1.5,
			`backup_restore_drill_failures{reason="unknown_api",store="local"}`:       2,
		})
	})
}

// TestOldKeyCounts verifies that a scan that never finishes makes the keyspace collector fail.
func TestOldKeyCounts(t *testing.T) {
	tests := []struct {
		interval, age time.Duration
		fails         bool
	}{
		{interval: time.Minute, age: 29 * time.Minute},
		{interval: time.Minute, age: 31 * time.Minute, fails: true},
		{interval: time.Hour, age: 61 * time.Minute},
	}
	for _, test := range tests {
		k := &Keyspace{count: KeyCount{Attempted: true, FinishedAt: time.Now().Add(-test.age)}}
		k.Interval = test.interval
		k.running = true

		if err := k.update(nil, newOutput(nil)); (err != nil) != test.fails {
			t.Errorf("%+v: got error %v", test, err)
		}
	}
}

// TestBusy verifies that a scrape reports when the cluster is still waiting for its turn to connect.
func TestBusy(t *testing.T) {
	s := NewScraper([]string{"status"}, Deps{Limits: Limits{Connecting: limit.New(1)}})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()

	got := gatherSeries(t, Spec{Metrics: ExporterMetrics}, &Output{samples: s.scrape(ctx, nil)})
	checkSeries(t, got, map[string]float64{
		`exporter_problem{collector="",member="",reason="busy",url=""}`: 1,
		`exporter_collector_success{collector="etcd"}`:                  0,
	})
}

// TestTooManyScrapes verifies that a scrape waits for a free slot and gives up when its timeout expires.
func TestTooManyScrapes(t *testing.T) {
	s := NewScraper([]string{"status"}, Deps{Log: slog.New(slog.DiscardHandler)})
	if !s.slots.TryAcquire(maxScrapes) {
		t.Fatal("cannot acquire all slots")
	}

	const want = "10 other scrapes are running"
	_, err := s.Scrape(t.Context(), nil, 10*time.Millisecond)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}
