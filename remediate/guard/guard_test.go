// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
	"github.com/etcdops/etcdops/remediate"
)

var noon = time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC) // a Tuesday

const (
	gib = 1 << 30
	mib = 1 << 20
)

// scene is a defragmentation of the follower m2 in a healthy cluster of three voters and the
// learner m4. Every guard allows it.
type scene struct {
	*remediate.RunContext
	step    *remediate.Step
	options Options

	// What History answers.
	stableSince time.Time
	changed     string
	activity    time.Time
	revision    int64
}

// ran adds runs that ended so long ago and have changed the cluster, the newest first.
func (s *scene) ran(action string, outcome remediate.Outcome, ago ...time.Duration) {
	for _, d := range ago {
		at := noon.Add(-d)
		s.Ledger.Runs = append(s.Ledger.Runs, &remediate.Run{
			Cluster: "prod", Policy: "reclaim", Action: action, Outcome: outcome, StartedAt: at, FinishedAt: at,
			Steps: []*remediate.Step{{Action: remediate.StepDefrag, StartedAt: at, FinishedAt: at}},
		})
	}
}

type history struct {
	remediate.History
	*scene
}

func (h history) Stable() (time.Time, string)        { return h.stableSince, "first observation 1h0m0s ago" }
func (h history) LastActivity() time.Time            { return h.activity }
func (h history) LastWritable() time.Time            { return time.Time{} }
func (h history) TermSince() time.Time               { return h.stableSince }
func (h history) Changed(*etcd.Observation) string   { return h.changed }
func (h history) RevisionAt(time.Time) (int64, bool) { return h.revision, h.revision > 0 }

// elect makes a replica the leader. This process is r1.
func (s *scene) elect(leader string) {
	s.options.Leader = func(context.Context, *remediate.RunContext) (string, bool, error) { return leader, leader == "r1", nil }
}

// root is a cluster whose user has the root role.
type root struct{ remediate.Live }

func (root) MayDefragment(context.Context, string) error { return nil }

func newScene() *scene {
	s := &scene{stableSince: noon.Add(-time.Hour)}
	o := etcdtest.Cluster(4)
	o.Endpoints[3].List.Members[3].Learner = true
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		e.Quota, e.Status.DBInUse, e.Status.DBSize, e.Status.Learner = 8*gib, gib, 3*gib, i == 3
		e.Status.RaftIndex, e.Status.RaftAppliedIndex = 9000, 9000
		e.Process = etcd.Process{Started: noon.Add(-time.Hour), SkewMin: -time.Second, SkewMax: time.Second}
	}
	s.RunContext = &remediate.RunContext{
		Name: "prod", Seen: o, History: history{scene: s}, Live: root{}, Now: func() time.Time { return noon },
		Run: &remediate.Run{Action: config.ActionDefrag, Trigger: remediate.Trigger{Kind: remediate.TriggerAlert}},
		Policy: config.Policy{
			Name: "reclaim", Action: config.ActionDefrag, Cooldown: 6 * time.Hour, MaxRunsPerDay: 4, AcceptUnknownDisk: true,
			StableFor: 10 * time.Minute, Defrag: config.Defrag{MaxPause: 30 * time.Second},
		},
	}
	s.step = &remediate.Step{Action: remediate.StepDefrag, MemberID: "2"}
	return s
}

// m is the answers of a member's endpoint.
func (s *scene) m(n int) *etcd.Answers { return &s.Seen.Endpoints[n-1] }

func (s *scene) fail(n int) { etcdtest.Fail(s.m(n), etcd.ReasonRefused) }

func (s *scene) each(f func(e *etcd.Answers)) {
	for i := range s.Seen.Endpoints {
		f(&s.Seen.Endpoints[i])
	}
}

// row is a change to the scene, and the refusal that it causes.
type row struct {
	guard, name string
	change      func(*scene)
	want        string // a part of the reason; empty: the guard allows
	after       time.Duration
}

func checkRows(t *testing.T, rows []row) {
	t.Helper()
	for _, r := range rows {
		t.Run(r.guard+"/"+r.name, func(t *testing.T) {
			s := newScene()
			r.change(s)
			got, after := s.ask(t.Context(), r.guard)
			if (got == "") != (r.want == "") || !strings.Contains(got, r.want) {
				t.Errorf("%q, want %q", got, r.want)
			}
			if after != r.after {
				t.Errorf("retry after %s, want %s", after, r.after)
			}
		})
	}
}

// verdict asks a guard as the runner does.
func (s *scene) verdict(ctx context.Context, guard string) remediate.Verdict {
	s.Seen.Join(nil, map[string]uint64{"https://m1:2379": 1, "https://m2:2379": 2, "https://m3:2379": 3, "https://m4:2379": 4})

	i := slices.Index(Names(), guard)
	return remediate.Check(ctx, s.RunContext, All(s.options)[i:i+1], s.step)[0]
}

// ask returns the refusal of a guard, and when to retry.
func (s *scene) ask(ctx context.Context, guard string) (reason string, after time.Duration) {
	v := s.verdict(ctx, guard)
	if v.Verdict == remediate.VerdictAllow {
		return "", 0
	}
	return v.Reason, v.Ends
}

// TestAllow: in a healthy cluster every guard allows every kind of step.
func TestAllow(t *testing.T) {
	for _, kind := range []string{remediate.StepDefrag, remediate.StepMoveLeader, remediate.StepCompact, remediate.StepPrune, remediate.StepWait, remediate.StepDisarm} {
		for _, name := range Names() {
			s := newScene()
			s.step.Action = kind
			if reason, _ := s.ask(t.Context(), name); reason != "" {
				t.Errorf("%s refuses %q: %s", name, kind, reason)
			}
		}
	}
	want := "paused state election window breaker cooldown budget members corrupt agreement health lag version voters stable defragmenting clock permission disk queries quota max_pause values snapshot store"
	if got := strings.Join(Names(), " "); got != want { // of metrics
		t.Errorf("names: %s", got)
	}
}

// TestIncomplete: guards refuse what they cannot check.
func TestIncomplete(t *testing.T) {
	ofCluster := strings.Fields("members corrupt agreement health lag version voters stable defragmenting clock disk quota max_pause")
	for name, test := range map[string]struct {
		change func(*scene)
		want   []string
	}{
		"no observation":   {func(s *scene) { s.Seen = &etcd.Observation{} }, ofCluster},
		"no member list":   {func(s *scene) { s.each(func(e *etcd.Answers) { e.List = nil }) }, ofCluster},
		"no voters":        {func(s *scene) { s.m(1).List.Members = s.m(1).List.Members[3:] }, ofCluster},
		"a dead voter":     {func(s *scene) { s.fail(3) }, []string{"health"}},
		"a dead learner":   {func(s *scene) { s.fail(4) }, []string{"members"}},
		"no metrics":       {func(s *scene) { s.m(3).ProcessErr = errors.New("404") }, []string{"stable", "defragmenting", "clock"}},
		"no start time":    {func(s *scene) { s.m(3).Process.Started = time.Time{} }, []string{"stable", "defragmenting", "clock"}},
		"no Date header":   {func(s *scene) { s.m(3).Process.SkewMin, s.m(3).Process.SkewMax = 0, 0 }, []string{"stable", "defragmenting", "clock"}},
		"the target":       {func(s *scene) { s.fail(2); s.Policy.AcceptUnknownDisk = false }, []string{"health", "disk", "quota", "max_pause"}},
		"size of target":   {func(s *scene) { s.m(2).Status.DBInUse = 0 }, []string{"disk", "quota", "max_pause"}},
		"unknown target":   {func(s *scene) { s.step.MemberID = "9" }, []string{"disk", "quota", "max_pause"}},
		"no alarms":        {func(s *scene) { s.Seen.AlarmsErr = errors.New("timeout") }, []string{"corrupt"}},
		"no version":       {func(s *scene) { s.each(func(e *etcd.Answers) { e.Status.Version = "" }) }, []string{"version"}},
		"queries, no URL":  {func(s *scene) { s.Policy.RequireQueries = []string{"up"} }, []string{"queries"}},
		"queries that err": {func(s *scene) { s.query("up", errors.New("timeout")) }, []string{"queries"}},
	} {
		var got []string
		for _, guard := range Names() {
			s := newScene()
			s.step.Action = remediate.StepDefrag
			test.change(s)
			if reason, _ := s.ask(t.Context(), guard); reason != "" {
				got = append(got, guard)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: refused by %v, want %v", name, got, test.want)
		}
	}
}

// query makes Prometheus return series.
func (s *scene) query(query string, err error, result ...*model.Sample) {
	s.Policy.RequireQueries = []string{query}
	s.options.Query = func(context.Context, string) (model.Vector, error) { return result, err }
}

func TestLimits(t *testing.T) {
	at := func(from, to int) timeinterval.TimeInterval {
		return timeinterval.TimeInterval{Times: []timeinterval.TimeRange{{StartMinute: from * 60, EndMinute: to * 60}}}
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip("no time zones on this machine")
	}
	there := at(13, 14) // in Berlin it is 13:00
	there.Location = &timeinterval.Location{Location: berlin}
	past := timeinterval.TimeInterval{Years: []timeinterval.YearRange{{InclusiveRange: timeinterval.InclusiveRange{Begin: 2020, End: 2021}}}}
	windows := func(w ...timeinterval.TimeInterval) func(*scene) { return func(s *scene) { s.options.Windows = w } }
	byHand := func(s *scene) { s.Run.Trigger.Kind, s.Run.IgnoreCooldown = remediate.TriggerHand, true }
	const hour = time.Hour
	ran := func(ago ...time.Duration) func(*scene) {
		return func(s *scene) { s.ran(config.ActionDefrag, remediate.Succeeded, ago...) }
	}
	recovered := func(ago ...time.Duration) func(*scene) {
		return func(s *scene) {
			s.ran(config.ActionRecoverSpace, remediate.Failed, ago...)
			for _, run := range s.Ledger.Runs {
				run.Plan = &remediate.Plan{Outage: true}
			}
		}
	}
	checkRows(t, []row{
		{"paused", "by a person", func(s *scene) { s.Ledger.Paused, s.Ledger.PausedBy = noon, "ann" }, "paused by ann since 2026-11-24T12:00:00Z; to continue, run etcd_remediator resume", 0},
		{"state", "damaged", func(s *scene) { s.Ledger.Fault = errors.New("damaged") }, "state cannot be read or written: damaged", 0},

		{"election", "leader", func(s *scene) { s.elect("r1") }, "", 0},
		{"election", "another leader", func(s *scene) { s.elect("r2") }, "alerts are handled by r2", soon},
		{"election", "no leader", func(s *scene) { s.elect("") }, "no replica has been elected", soon},

		{"window", "open", windows(at(1, 2), at(12, 13)), "", 0},
		{"window", "end", windows(at(11, 12)), "the next one opens at 2026-11-25T11:00:00Z", 23 * time.Hour},
		{"window", "time zone", windows(there), "", 0},
		{"window", "never", windows(past), "none opens within 8 days", 0},
		{"window", "by hand", func(s *scene) { windows(past)(s); byHand(s) }, "", 0},

		{"breaker", "open", func(s *scene) {
			ran(30*hour, 40*hour)(s)
			s.Ledger.Runs[0].Steps[0].Estimate, s.Ledger.Runs[1].Steps[0].Estimate = 100, 100
		}, "the last 2 runs had almost no effect", 0},

		{"cooldown", "over", ran(6 * hour), "", 0},
		{"cooldown", "not over", ran(6*hour - time.Minute), "1m0s left", time.Minute},
		{"cooldown", "recoveries do not count", recovered(0), "", 0},
		{"cooldown", "ignored by hand", func(s *scene) { ran(0)(s); byHand(s) }, "", 0},
		{"cooldown", "ignored by an alert", func(s *scene) { ran(0)(s); s.Run.IgnoreCooldown = true }, "left", 6 * time.Hour},

		{"budget", "one left", ran(hour, 10*hour, 20*hour, 30*hour), "", 0},
		{"budget", "used", ran(hour, 5*hour, 10*hour, 20*hour), "4 of 4 runs have been used in the last 24 hours", 4 * time.Hour},
		{"budget", "recoveries do not count", recovered(hour, 2*hour, 3*hour, 4*hour), "", 0},
		{"budget", "none", func(s *scene) { s.Policy.MaxRunsPerDay = 0 }, "max_runs_per_day is 0", 0},
		{"budget", "new state, first run", func(s *scene) { s.Ledger.Since = noon.Add(-hour) }, "", 0},
		{"budget", "new state, second run", func(s *scene) { s.Ledger.Since = noon.Add(-hour); ran(hour)(s) }, "earlier runs are unknown", 5 * time.Hour},
	})
}

func TestCluster(t *testing.T) {
	version := func(v string, more ...func(*scene)) func(*scene) {
		return func(s *scene) {
			s.each(func(e *etcd.Answers) { e.Status.Version = v })
			for _, f := range more {
				f(s)
			}
		}
	}
	accept := func(issue string) func(*scene) {
		return func(s *scene) { s.Policy.AcceptKnownIssues = []string{issue} }
	}
	compact := func(s *scene) { s.step.Action = remediate.StepCompact }
	behind := func(entries uint64) func(*scene) {
		return func(s *scene) { s.m(2).Status.RaftAppliedIndex -= entries }
	}
	small := func(kind string) func(*scene) {
		return func(s *scene) { s.m(1).List.Members, s.step.Action = s.m(1).List.Members[:2], kind }
	}
	alarm := func(kind string, member uint64) func(*scene) {
		return func(s *scene) {
			s.Seen.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmNoSpace}, {MemberID: member, Type: kind}}
		}
	}
	skew := func(low, high time.Duration) func(*scene) {
		return func(s *scene) { s.m(4).Process.SkewMin, s.m(4).Process.SkewMax = low, high }
	}
	checkRows(t, []row{
		{"members", "never started", func(s *scene) { s.m(1).List.Members[2].Name = "" }, "member 3 was added but has never started", 0},
		{"members", "no endpoint", func(s *scene) { s.Seen.Endpoints = s.Seen.Endpoints[:3] }, "no endpoint reaches member m4", 0},

		{"health", "no read", func(s *scene) { s.m(3).ReadErr = errors.New("timeout") }, "voter m3 is unhealthy: linearizable read failed: timeout", 0},
		{"health", "dead learner", func(s *scene) { s.fail(4) }, "", 0},
		{"health", "no leader", func(s *scene) { s.m(3).Status.Leader = 0 }, "voter m3 has no leader", 0},
		{"health", "two leaders", func(s *scene) { s.m(3).Status.Leader = 3 }, "disagree on the leader", 0},
		{"health", "leader is a learner", func(s *scene) { s.each(func(e *etcd.Answers) { e.Status.Leader = 4 }) }, "disagree on the leader", 0},
		{"agreement", "two clusters", func(s *scene) { s.m(3).Status.ClusterID = 9 }, "report a different cluster id", 0},
		{"agreement", "two member lists", func(s *scene) { s.m(3).List = &etcd.MemberList{ClusterID: 0xc} }, "report a different membership", 0},

		{"lag", "at the limit", behind(1000), "", 0},
		{"lag", "beyond it", behind(1001), "m2 is 1001 raft entries behind", soon},
		{"lag", "a learner", func(s *scene) { s.m(4).Status.RaftAppliedIndex = 1 }, "m4 is 8999 raft entries behind", soon},

		{"health", "a snapshot needs one member", func(s *scene) {
			s.m(2).StatusErr = errors.New("refused")
			s.step = &remediate.Step{Action: remediate.StepSnapshot}
		}, "", 0},
		{"corrupt", "NOSPACE", alarm(etcd.AlarmNoSpace, 2), "", 0},
		{"corrupt", "CORRUPT", alarm(etcd.AlarmCorrupt, 2), "CORRUPT alarm is raised for m2", 0},
		{"corrupt", "of no member", alarm(etcd.AlarmCorrupt, 0), "raised for an unknown member", 0},
		{"corrupt", "new kind", alarm("MELTDOWN", 9), "unknown alarm MELTDOWN is raised", 0},
		{"corrupt", "partly unknown", func(s *scene) { alarm(etcd.AlarmCorrupt, 2)(s); s.Seen.AlarmsErr = errors.New("timeout") }, "CORRUPT", 0},

		{"version", "mixed", func(s *scene) { s.m(4).Status.Version = "3.7.0" }, "m1 runs etcd 3.6.16 and m4 runs 3.7.0", 0},
		{"version", "old", version("3.3.27"), "not supported", 0},
		{"version", "new", version("4.0.0"), "", 0},
		{"version", "defrag", version("3.5.5"), "issue 14685", 0},
		{"version", "defrag, fixed", version("3.5.6"), "", 0},
		{"version", "defrag, accepted", version("3.5.5", accept("14685")), "", 0},
		{"version", "defrag, another one accepted", version("3.5.5", accept("20650")), "issue 14685", 0},
		{"version", "no defrag", version("3.5.14", compact), "", 0},
		{"version", "compact", version("3.5.13", compact), "issue 17780", 0},
		{"version", "no compact", version("3.5.13"), "", 0},
		{"version", "catching up", version("3.6.4", behind(101)), "issue 20650", soon},
		{"version", "caught up", version("3.6.4", behind(100)), "", 0},

		{"voters", "two", small(remediate.StepDefrag), "the cluster has 2 voters", 0},
		{"voters", "move leader", small(remediate.StepMoveLeader), "the cluster has 2 voters", 0},
		{"voters", "compact", small(remediate.StepCompact), "", 0},
		{"voters", "accepted", func(s *scene) { small(remediate.StepDefrag)(s); s.Policy.AllowSmallCluster = true }, "", 0},

		{"stable", "not", func(s *scene) { s.stableSince = time.Time{} }, "not stable: first observation", 10 * time.Minute},
		{"stable", "not yet", func(s *scene) { s.stableSince = noon.Add(-9 * time.Minute) }, "stable for 9m0s, but stable_for (--stable-for) is 10m0s", time.Minute},
		{"stable", "just changed", func(s *scene) { s.changed = "the leader changed" }, "just changed: the leader changed", 10 * time.Minute},
		{"stable", "restarted member", func(s *scene) { s.m(4).Process.Started = noon.Add(-5 * time.Minute) }, "m4 was started 4m59s ago", 5*time.Minute + time.Second},

		{"defragmenting", "in flight", func(s *scene) { s.m(4).Process.DefragInflight = true }, "m4 is being defragmented", soon},
		{"defragmenting", "no status", func(s *scene) { etcdtest.Fail(s.m(3), etcd.ReasonDefragmenting) }, "m3 is being defragmented", soon},
		{"defragmenting", "no evidence", func(s *scene) { etcdtest.Fail(s.m(3), etcd.ReasonTimeout); s.m(3).Stalled = true }, "to rule out a defragmentation", soon},

		{"clock", "may be right", skew(5*time.Second, 6*time.Second), "", 0},
		{"clock", "ahead", skew(5001*time.Millisecond, 6*time.Second), "clock of m4 differs from the local clock by more than 5s", 0},
		{"clock", "behind", skew(-7*time.Second, -5001*time.Millisecond), "clock of m4 differs", 0},
	})
}
