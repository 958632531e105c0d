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
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus/testutil"
	dto "github.com/prometheus/client_model/go"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

// absent is the value of a series that must not exist.
var absent = math.NaN()

func collectorNamed(name string) Collector {
	all := All()
	return all[slices.IndexFunc(all, func(c Collector) bool { return c.Name == name })]
}

func newOutput(o *etcd.Observation, c Collector) *Output {
	s := &Scraper{descs: map[string]desc{}}
	s.describe(c.Metrics)
	return &Output{Results: Results{Observation: o, Clocks: map[string]ClockSkew{}}, descs: s.descs, seen: map[string]bool{}}
}

// series gives what was added, such as endpoint_up{url="https://m1:2379"}.
func (out *Output) series(t *testing.T) map[string]float64 {
	t.Helper()
	all := map[string]float64{}
	for name, d := range out.descs {
		for _, m := range out.metrics {
			if m.Desc() != d.Desc {
				continue
			}
			var sample dto.Metric
			if err := m.Write(&sample); err != nil {
				t.Fatal(err)
			}
			var labels []string
			for _, l := range sample.GetLabel() {
				if !utf8.ValidString(l.GetValue()) {
					t.Errorf("label %q is not UTF-8", l.GetValue())
				}
				labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
			}
			key := name
			if len(labels) > 0 {
				key += "{" + strings.Join(labels, ",") + "}"
			}
			all[key] = sample.GetGauge().GetValue()
		}
	}
	return all
}

func check(t *testing.T, name string, got, want map[string]float64) {
	t.Helper()
	for series, value := range want {
		if v, ok := got[series]; ok == math.IsNaN(value) || ok && v != value {
			t.Errorf("%s: %s is %v (present: %t), want %v", name, series, v, ok, value)
		}
	}
}

func TestStatusHealthMembersAlarms(t *testing.T) {
	unstarted := etcd.Member{ID: 9, PeerURLs: []string{"https://new:2380"}}
	for name, test := range map[string]struct {
		collector string
		change    func(o *etcd.Observation)
		want      map[string]float64
	}{
		"status": {"status", func(*etcd.Observation) {}, map[string]float64{
			`endpoint_up{url="https://m1:2379"}`: 1, `endpoint_is_leader{url="https://m1:2379"}`: 1, `endpoint_is_leader{url="https://m2:2379"}`: 0,
			`endpoint_db_quota_bytes{url="https://m1:2379"}`: 8000, `endpoint_failure{reason="refused",url="https://m1:2379"}`: absent,
			`endpoint_info{cluster_id="c",member="m1",member_id="1",storage_version="3.6.0",url="https://m1:2379",version="3.6.16"}`: 1,
		}},
		"endpoint down": {"status", func(o *etcd.Observation) { etcdtest.Fail(&o.Endpoints[0], etcd.ReasonRefused) }, map[string]float64{
			`endpoint_up{url="https://m1:2379"}`: 0, `endpoint_failure{reason="refused",url="https://m1:2379"}`: 1,
			`endpoint_db_size_bytes{url="https://m1:2379"}`: absent, `endpoint_up{url="https://m2:2379"}`: 1,
		}},
		"known issue": {"status", func(o *etcd.Observation) { o.Endpoints[0].Status.Version = "3.5.5" }, map[string]float64{
			`endpoint_known_issue{issue="14685",severity="critical",url="https://m1:2379"}`: 1,
		}},
		"unknown quota": {"status", func(o *etcd.Observation) { o.Endpoints[0].Quota = 0 }, map[string]float64{`endpoint_db_quota_bytes{url="https://m1:2379"}`: absent}},
		"health": {"health", func(o *etcd.Observation) {
			o.Endpoints[0].ReadErr, o.Endpoints[0].ReadTook = context.DeadlineExceeded, time.Second
			o.Endpoints[1].ReadErr = etcd.ErrLearner
			etcdtest.Fail(&o.Endpoints[2], etcd.ReasonTimeout)
		}, map[string]float64{
			`endpoint_healthy{check="linearizable_read",url="https://m1:2379"}`: 0, `endpoint_check_duration_seconds{check="linearizable_read",url="https://m1:2379"}`: 1,
			`endpoint_healthy{check="serializable_read",url="https://m1:2379"}`: 1,
			`endpoint_healthy{check="linearizable_read",url="https://m2:2379"}`: absent,
			`endpoint_healthy{check="serializable_read",url="https://m3:2379"}`: 0, `endpoint_check_duration_seconds{check="serializable_read",url="https://m3:2379"}`: absent,
		}},
		"members": {"members", func(*etcd.Observation) {}, map[string]float64{
			`cluster_members{role="voter"}`: 3, `cluster_members{role="learner"}`: 0, "cluster_members_unstarted": 0,
			"cluster_voters_healthy": 3, "cluster_quorum_size": 2, "cluster_failure_tolerance": 1, "cluster_has_leader": 1, "cluster_has_quorum": 1,
			`cluster_views{of="membership"}`: 1, `cluster_views{of="leader"}`: 1, `cluster_views{of="cluster_id"}`: 1,
			"cluster_endpoints_unlisted": 0, "cluster_members_unmonitored": 0, `member_healthy{member="m1",member_id="1"}`: 1,
		}},
		"unstarted voter": {"members", func(o *etcd.Observation) {
			o.Endpoints[0].List.Members = append(o.Endpoints[0].List.Members, unstarted)
		}, map[string]float64{
			"cluster_quorum_size": 3, "cluster_failure_tolerance": 0, "cluster_members_unstarted": 1,
			`member_healthy{member="",member_id="9"}`: 0, `member_started{member="",member_id="9"}`: 0, "cluster_members_unmonitored": 0,
		}},
		"one exporter per host": {"members", func(o *etcd.Observation) { o.Endpoints = o.Endpoints[:1] }, map[string]float64{
			"cluster_failure_tolerance": absent, "cluster_has_quorum": 1, "cluster_quorum_size": 2, "cluster_members_unmonitored": 2,
			`member_healthy{member="m1",member_id="1"}`: 1, `member_healthy{member="m2",member_id="2"}`: absent,
		}},
		"different leaders": {"members", func(o *etcd.Observation) { o.Endpoints[2].Status.Leader = 3 }, map[string]float64{
			`cluster_views{of="leader"}`: 2, `cluster_views{of="membership"}`: 1,
		}},
		"alarms": {"alarms", func(o *etcd.Observation) {
			o.Alarms = []etcd.Alarm{{MemberID: 1, Type: "NOSPACE"}, {MemberID: 7, Type: "CORRUPT"}}
		}, map[string]float64{
			`alarm_active{alarm="NOSPACE",member="m1",member_id="1"}`: 1, `alarm_active{alarm="CORRUPT",member="m1",member_id="1"}`: 0,
			`alarm_active{alarm="CORRUPT",member="",member_id="7"}`: 1,
		}},
	} {
		o := etcdtest.Cluster(3)
		test.change(o)
		o.Join(nil, nil)
		c := collectorNamed(test.collector)
		out := newOutput(o, c)
		if err := c.New(Deps{})(o, out); (err != nil) != (name == "unknown quota") {
			t.Errorf("%s: %v", name, err)
		}
		check(t, name, out.series(t), test.want)
	}
}

// No bytes of an endpoint may fail a scrape.
func TestHostileLabels(t *testing.T) {
	for _, text := range []string{"", "\x00", "\xff", "\xed\xa0\x80", "line\nfeed", `quote"} 1`, strings.Repeat("\xf0", 1000)} {
		o := etcdtest.Cluster(2)
		o.Endpoints[0].Status.Version = text
		list := o.Endpoints[0].List
		list.Members = append(list.Members, etcd.Member{ID: 1, Name: text, PeerURLs: []string{text, text}}, etcd.Member{ID: 2, Name: text + "\xff"})
		o.Alarms = []etcd.Alarm{{MemberID: 1, Type: text}, {MemberID: 8, Type: text + "\xff"}, {MemberID: 8, Type: text + "\xfe"}}
		o.Join(nil, nil)
		for _, name := range []string{"status", "health", "members", "alarms"} {
			c := collectorNamed(name)
			out := newOutput(o, c)
			if err := c.New(Deps{})(o, out); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			out.series(t)
		}
	}
}

// Labels of these names belong to the scrape configuration; prometheus-operator sets several
// of them.
func TestTables(t *testing.T) {
	reserved := []string{"endpoint", "instance", "job", "namespace", "pod", "service", "container", "cluster"}
	valid := regexp.MustCompile(`^[a-z][a-z0-9_]*[a-z]$`)
	seen := map[string]bool{}
	tables := append(All(), Collector{Name: "exporter", Help: "x", Metrics: append(ExporterMetrics(), ProcessMetrics()...)})
	var on []string
	for _, c := range tables {
		if c.Default {
			on = append(on, c.Name)
		}
		out := newOutput(nil, c)
		for _, m := range c.Metrics {
			if !valid.MatchString(m.Name) || seen[m.Name] || m.Help == "" || c.Help == "" {
				t.Errorf("%s: metric %q is malformed or exists twice", c.Name, m.Name)
			}
			seen[m.Name] = true
			for _, l := range m.Labels {
				if !valid.MatchString(l) || slices.Contains(reserved, l) {
					t.Errorf("invalid label %q of %s", l, m.Name)
				}
			}
			out.Add(m.Name, 1, make([]string, len(m.Labels))...)
		}
		problems, err := testutil.CollectAndLint(out)
		if err != nil || len(problems) > 0 {
			t.Errorf("%s: %v %v", c.Name, problems, err)
		}
	}
	if want := []string{"status", "health", "clock", "members", "alarms", "compaction", "tls", "keyspace", "backup"}; !slices.Equal(on, want) {
		t.Errorf("enabled by default: %v, want %v", on, want)
	}
}

// Only hashes of the same range of revisions can be compared.
func TestCompareHashes(t *testing.T) {
	same := etcd.KVHash{Hash: 7, CompactRevision: 20, HashRevision: 50}
	restarted := etcd.KVHash{Hash: 8, CompactRevision: 50, HashRevision: 50}
	different := etcd.KVHash{Hash: 8, CompactRevision: 20, HashRevision: 50}
	for name, test := range map[string]struct {
		answers []etcd.KVHash
		want    string
	}{
		"all agree":                      {[]etcd.KVHash{same, same, same}, "true"},
		"one differs":                    {[]etcd.KVHash{same, different, same}, "false"},
		"one was restarted":              {[]etcd.KVHash{same, restarted, same}, "unknown"},
		"one did not answer":             {[]etcd.KVHash{same, same}, "unknown"},
		"two differ, one did not answer": {[]etcd.KVHash{same, different}, "false"},
	} {
		o := etcdtest.Cluster(3)
		o.Join(nil, nil)
		answers := map[uint64]etcd.KVHash{}
		for i, a := range test.answers {
			answers[uint64(i+1)] = a
		}
		got := "unknown"
		if consistent, known := compareHashes(o.Voters(), answers); known {
			got = fmt.Sprint(consistent)
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

// A job runs as long as its results are read, survives a panic, and ends with Stop.
func TestJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		jobs := NewJobs(t.Context())
		var runs atomic.Int64
		j := &job{jobs: jobs, log: slog.New(slog.DiscardHandler), idle: 10 * time.Second, run: func(context.Context) time.Duration {
			if runs.Add(1) == 1 {
				panic("first run")
			}
			return time.Second
		}}
		j.want()
		time.Sleep(afterPanic - time.Second)
		j.want()
		time.Sleep(time.Minute)
		if n := runs.Load(); n < 8 || n > 12 {
			t.Errorf("%d runs", n)
		}
		j.want()
		jobs.Stop()
		jobs.Go(func(context.Context) { t.Error("a job was started after Stop") })
	})
}

// The store is listed at each check_interval, without a scrape. The age grows in between.
func TestBackup(t *testing.T) {
	dir := t.TempDir()
	file, drill := filepath.Join(dir, "a.db"), filepath.Join(dir, "drill.json")
	synctest.Test(t, func(t *testing.T) {
		taken := time.Now().Add(-time.Hour)
		store, err := backup.New(backup.Config{
			Name: "local", Path: dir, Pattern: "*.db", Interval: time.Hour, CheckInterval: time.Minute, DrillResultFile: drill,
		}, slog.New(slog.DiscardHandler))
		if err := errors.Join(err, os.WriteFile(file, make([]byte, 2080), 0o600), os.Chtimes(file, taken, taken)); err != nil {
			t.Fatal(err)
		}
		jobs := NewJobs(t.Context())
		defer jobs.Stop()
		c := collectorNamed("backup")
		update := c.New(Deps{Jobs: jobs, Log: slog.New(slog.DiscardHandler), Backups: []*backup.Store{store}})
		export := func() (map[string]float64, error) {
			synctest.Wait()
			out := newOutput(nil, c)
			err := update(nil, out)
			return out.series(t), err
		}
		time.Sleep(30 * time.Second)
		got, err := export()
		check(t, "listed", got, map[string]float64{
			`backup_store_up{store="local"}`: 1, `backup_files{store="local"}`: 1, `backup_age_seconds{store="local"}`: 3630,
			`backup_size_bytes{store="local"}`: 2080, `backup_valid_timestamp_seconds{store="local"}`: absent, `backup_restore_drill_success{store="local"}`: absent,
		})
		if err := errors.Join(err, backup.WriteDrill(drill, backup.Drill{
			Success: true, Time: time.Unix(900_000_000, 0), Objects: 7, Recovery: map[string]float64{"start etcd": 1.5}, Failures: map[string]int64{"unknown_api": 2},
		}), os.Rename(file, file+".gone"), os.Rename(dir, dir+"-gone")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if got, err = export(); err == nil {
			t.Error("a missing directory is no error")
		}
		check(t, "missing", got, map[string]float64{`backup_store_up{store="local"}`: 0, `backup_age_seconds{store="local"}`: 3690})
		if err := os.Rename(dir+"-gone", dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		got, _ = export()
		check(t, "drilled", got, map[string]float64{
			`backup_restore_drill_success{store="local"}`: 1, `backup_restore_drill_timestamp_seconds{store="local"}`: 900_000_000,
			`backup_restore_drill_objects{store="local"}`: 7, `backup_restore_drill_recovery_seconds{phase="start etcd",store="local"}`: 1.5,
			`backup_restore_drill_failures{reason="unknown_api",store="local"}`: 2,
		})
	})
}

// TestTooManyScrapes shows that a scrape waits for others, and gives up at its timeout.
func TestTooManyScrapes(t *testing.T) {
	s := NewScraper([]string{"status"}, Deps{Log: slog.New(slog.DiscardHandler)})
	if !s.slots.TryAcquire(maxScrapes) {
		t.Fatal("no slots")
	}
	if _, err := s.Scrape(t.Context(), nil, 10*time.Millisecond); err == nil || !strings.Contains(err.Error(), "10 other scrapes are running") {
		t.Errorf("error %v", err)
	}
}
