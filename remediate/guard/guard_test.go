// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // TestLimits needs a time zone, which the host may not have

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

// fixture describes a step that defragments the follower m2 in a healthy cluster with three voters and the
// learner m4. Every guard allows the step until a test changes the fixture.
type fixture struct {
	*remediate.RunContext
	step    *remediate.Step
	options Options

	// The values that History returns.
	stableSince time.Time
	changed     string
	activity    time.Time
	revision    int64
}

// addRuns adds runs that changed the cluster. Each value in ago is how long ago a run finished; list the
// newest run first.
func (f *fixture) addRuns(action string, outcome remediate.Outcome, ago ...time.Duration) {
	for _, d := range ago {
		at := noon.Add(-d)
		f.Ledger.Runs = append(f.Ledger.Runs, &remediate.Run{
			Cluster:    "prod",
			Policy:     "reclaim",
			Action:     action,
			Outcome:    outcome,
			StartedAt:  at,
			FinishedAt: at,
			Steps:      []*remediate.Step{{Action: remediate.StepDefrag, StartedAt: at, FinishedAt: at}},
		})
	}
}

type fakeHistory struct {
	remediate.History
	*fixture
}

func (h fakeHistory) StableSince() (time.Time, string) {
	return h.stableSince, "first observation 1h0m0s ago"
}
func (h fakeHistory) LastActivity() time.Time                 { return h.activity }
func (h fakeHistory) LastWritable() time.Time                 { return time.Time{} }
func (h fakeHistory) TermSince() time.Time                    { return h.stableSince }
func (h fakeHistory) DescribeChange(*etcd.Observation) string { return h.changed }
func (h fakeHistory) RevisionAt(time.Time) (int64, bool)      { return h.revision, h.revision > 0 }

// elect makes a replica the leader. This process is r1.
func (f *fixture) elect(leader string) {
	f.options.Leader = func(context.Context, *remediate.RunContext) (string, bool, error) {
		return leader, leader == "r1", nil
	}
}

// rootCluster is a cluster whose etcd user has the root role.
type rootCluster struct{ remediate.ClusterClient }

func (rootCluster) CheckDefragmentPermission(context.Context, string) error { return nil }

func newFixture() *fixture {
	f := &fixture{stableSince: noon.Add(-time.Hour)}

	o := etcdtest.Cluster(4)
	o.Endpoints[3].MemberList.Members[3].Learner = true
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		e.Quota = 8 * gib
		e.Status.DBInUse = gib
		e.Status.DBSize = 3 * gib
		e.Status.Learner = i == 3
		e.Status.RaftIndex = 9000
		e.Status.RaftAppliedIndex = 9000
		e.Process = etcd.ProcessInfo{StartTime: noon.Add(-time.Hour), SkewMin: -time.Second, SkewMax: time.Second}
	}

	f.RunContext = &remediate.RunContext{
		ClusterName: "prod",
		Observation: o,
		History:     fakeHistory{fixture: f},
		Client:      rootCluster{},
		Now:         func() time.Time { return noon },
		Run:         &remediate.Run{Action: config.ActionDefrag, Trigger: remediate.Trigger{Kind: remediate.TriggerAlert}},
		Policy: config.Policy{
			Name:              "reclaim",
			Action:            config.ActionDefrag,
			Cooldown:          6 * time.Hour,
			MaxRunsPerDay:     4,
			AcceptUnknownDisk: true,
			StableFor:         10 * time.Minute,
			Defrag:            config.Defrag{MaxPause: 30 * time.Second},
		},
	}
	f.step = &remediate.Step{Action: remediate.StepDefrag, MemberID: "2"}
	return f
}

// endpoint returns the responses of member n's endpoint.
func (f *fixture) endpoint(n int) *etcd.EndpointState { return &f.Observation.Endpoints[n-1] }

// fail makes member n's endpoint refuse connections.
func (f *fixture) fail(n int) { etcdtest.Fail(f.endpoint(n), etcd.ReasonRefused) }

func (f *fixture) forEachEndpoint(fn func(e *etcd.EndpointState)) {
	for i := range f.Observation.Endpoints {
		fn(&f.Observation.Endpoints[i])
	}
}

// guardTest describes a change to the fixture and the refusal that it should cause.
type guardTest struct {
	guard  string
	name   string
	change func(*fixture)
	want   string        // part of the reason; empty if the guard allows the step
	after  time.Duration // expected retry delay
}

func runGuardTests(t *testing.T, tests []guardTest) {
	t.Helper()
	for _, test := range tests {
		t.Run(test.guard+"/"+test.name, func(t *testing.T) {
			f := newFixture()
			test.change(f)

			got, after := f.refusal(t.Context(), test.guard)
			refused := got != ""
			wantRefusal := test.want != ""
			if refused != wantRefusal || !strings.Contains(got, test.want) {
				t.Errorf("got refusal %q, want %q", got, test.want)
			}
			if after != test.after {
				t.Errorf("retry after %s, want %s", after, test.after)
			}
		})
	}
}

// verdict evaluates a guard the way the runner does.
func (f *fixture) verdict(ctx context.Context, guard string) remediate.Verdict {
	f.Observation.DeriveMembers(nil, map[string]uint64{
		"https://m1:2379": 1,
		"https://m2:2379": 2,
		"https://m3:2379": 3,
		"https://m4:2379": 4,
	})

	i := slices.Index(Names(), guard)
	return remediate.Check(ctx, f.RunContext, All(f.options)[i:i+1], f.step)[0]
}

// refusal returns a guard's reason for refusing, if any, and the retry delay.
func (f *fixture) refusal(ctx context.Context, guard string) (reason string, after time.Duration) {
	v := f.verdict(ctx, guard)
	if v.Verdict == remediate.VerdictAllow {
		return "", 0
	}
	return v.Reason, v.RetryAfter
}

// TestHealthyClusterIsAllowed checks that every guard allows every kind of change in a healthy cluster.
func TestHealthyClusterIsAllowed(t *testing.T) {
	kinds := []string{
		remediate.StepDefrag,
		remediate.StepMoveLeader,
		remediate.StepCompact,
		remediate.StepPrune,
		remediate.StepWait,
		remediate.StepDisarm,
	}
	for _, kind := range kinds {
		for _, name := range Names() {
			f := newFixture()
			f.step.Action = kind
			if reason, _ := f.refusal(t.Context(), name); reason != "" {
				t.Errorf("%s refuses %q: %s", name, kind, reason)
			}
		}
	}

	// The names are metric label values, so they must not change by accident.
	want := "paused state election window breaker cooldown budget " +
		"members corrupt agreement health lag version voters stable defragmenting clock " +
		"permission disk queries quota max_pause values snapshot store"
	if got := strings.Join(Names(), " "); got != want {
		t.Errorf("got names %q, want %q", got, want)
	}
}

// TestMissingInformation checks that guards refuse when the information that they need is missing.
func TestMissingInformation(t *testing.T) {
	clusterGuards := strings.Fields("members corrupt agreement health lag version voters stable defragmenting clock " +
		"disk quota max_pause")

	for name, test := range map[string]struct {
		change func(*fixture)
		want   []string
	}{
		"no observation": {change: func(f *fixture) { f.Observation = &etcd.Observation{} }, want: clusterGuards},
		"no member list": {
			change: func(f *fixture) { f.forEachEndpoint(func(e *etcd.EndpointState) { e.MemberList = nil }) },
			want:   clusterGuards,
		},
		"no voters": {
			change: func(f *fixture) { f.endpoint(1).MemberList.Members = f.endpoint(1).MemberList.Members[3:] },
			want:   clusterGuards,
		},
		"a dead voter":   {change: func(f *fixture) { f.fail(3) }, want: []string{"health"}},
		"a dead learner": {change: func(f *fixture) { f.fail(4) }, want: []string{"members"}},
		"no metrics": {
			change: func(f *fixture) { f.endpoint(3).ProcessErr = errors.New("404") },
			want:   []string{"stable", "defragmenting", "clock"},
		},
		"no start time": {
			change: func(f *fixture) { f.endpoint(3).Process.StartTime = time.Time{} },
			want:   []string{"stable", "defragmenting", "clock"},
		},
		"no Date header": {
			change: func(f *fixture) {
				f.endpoint(3).Process.SkewMin = 0
				f.endpoint(3).Process.SkewMax = 0
			},
			want: []string{"stable", "defragmenting", "clock"},
		},
		"target member is down": {
			change: func(f *fixture) {
				f.fail(2)
				f.Policy.AcceptUnknownDisk = false
			},
			want: []string{"health", "disk", "quota", "max_pause"},
		},
		"size of the target is unknown": {
			change: func(f *fixture) { f.endpoint(2).Status.DBInUse = 0 },
			want:   []string{"disk", "quota", "max_pause"},
		},
		"unknown target": {
			change: func(f *fixture) { f.step.MemberID = "9" },
			want:   []string{"disk", "quota", "max_pause"},
		},
		"alarms are unknown": {
			change: func(f *fixture) { f.Observation.AlarmsErr = errors.New("timeout") },
			want:   []string{"corrupt"},
		},
		"no version": {
			change: func(f *fixture) { f.forEachEndpoint(func(e *etcd.EndpointState) { e.Status.Version = "" }) },
			want:   []string{"version"},
		},
		"queries without a Prometheus URL": {
			change: func(f *fixture) { f.Policy.RequireQueries = []string{"up"} },
			want:   []string{"queries"},
		},
		"failing queries": {
			change: func(f *fixture) { f.requireQuery("up", errors.New("timeout")) },
			want:   []string{"queries"},
		},
	} {
		var got []string
		for _, guard := range Names() {
			f := newFixture()
			f.step.Action = remediate.StepDefrag
			test.change(f)
			if reason, _ := f.refusal(t.Context(), guard); reason != "" {
				got = append(got, guard)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: refused by %v, want %v", name, got, test.want)
		}
	}
}

// requireQuery makes the policy require a query and sets the result that Prometheus returns.
func (f *fixture) requireQuery(query string, err error, result ...*model.Sample) {
	f.Policy.RequireQueries = []string{query}
	f.options.Query = func(context.Context, string) (model.Vector, error) { return result, err }
}

// TestLimits checks the guards that decide whether this process may act now.
func TestLimits(t *testing.T) {
	betweenHours := func(from, to int) timeinterval.TimeInterval {
		return timeinterval.TimeInterval{Times: []timeinterval.TimeRange{{StartMinute: from * 60, EndMinute: to * 60}}}
	}

	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	inBerlin := betweenHours(13, 14) // noon in UTC is 13:00 in Berlin
	inBerlin.Location = &timeinterval.Location{Location: berlin}

	past := timeinterval.TimeInterval{
		Years: []timeinterval.YearRange{{InclusiveRange: timeinterval.InclusiveRange{Begin: 2020, End: 2021}}},
	}
	windows := func(w ...timeinterval.TimeInterval) func(*fixture) { return func(f *fixture) { f.options.Windows = w } }

	manual := func(f *fixture) {
		f.Run.Trigger.Kind = remediate.TriggerManual
		f.Run.IgnoreCooldown = true
	}
	const hour = time.Hour
	pastRuns := func(ago ...time.Duration) func(*fixture) {
		return func(f *fixture) { f.addRuns(config.ActionDefrag, remediate.Succeeded, ago...) }
	}
	pastRecoveries := func(ago ...time.Duration) func(*fixture) {
		return func(f *fixture) {
			f.addRuns(config.ActionRecoverSpace, remediate.Failed, ago...)
			for _, run := range f.Ledger.Runs {
				run.Plan = &remediate.Plan{Outage: true}
			}
		}
	}

	runGuardTests(t, []guardTest{
		{
			guard: "paused",
			name:  "by an operator",
			change: func(f *fixture) {
				f.Ledger.PausedAt = noon
				f.Ledger.PausedBy = "ann"
			},
			want: "paused by ann since 2026-11-24T12:00:00Z; to continue, run etcd_remediator resume",
		},
		{
			guard:  "state",
			name:   "damaged",
			change: func(f *fixture) { f.Ledger.StateErr = errors.New("damaged") },
			want:   "state cannot be read or written: damaged",
		},

		{guard: "election", name: "leader", change: func(f *fixture) { f.elect("r1") }},
		{
			guard:  "election",
			name:   "another leader",
			change: func(f *fixture) { f.elect("r2") },
			want:   "alerts are handled by r2",
			after:  shortRetryDelay,
		},
		{
			guard:  "election",
			name:   "no leader",
			change: func(f *fixture) { f.elect("") },
			want:   "no replica has been elected",
			after:  shortRetryDelay,
		},

		{guard: "window", name: "open", change: windows(betweenHours(1, 2), betweenHours(12, 13))},
		{
			guard:  "window",
			name:   "just closed",
			change: windows(betweenHours(11, 12)),
			want:   "the next one opens at 2026-11-25T11:00:00Z",
			after:  23 * time.Hour,
		},
		{guard: "window", name: "open in its time zone", change: windows(inBerlin)},
		{guard: "window", name: "never opens again", change: windows(past), want: "none opens within 8 days"},
		{
			guard: "window",
			name:  "manual run",
			change: func(f *fixture) {
				windows(past)(f)
				manual(f)
			},
		},

		{
			guard: "breaker",
			name:  "open",
			change: func(f *fixture) {
				pastRuns(30*hour, 40*hour)(f)
				f.Ledger.Runs[0].Steps[0].EstimatedReclaimBytes = 100
				f.Ledger.Runs[1].Steps[0].EstimatedReclaimBytes = 100
			},
			want: "the last 2 runs had almost no effect",
		},

		{guard: "cooldown", name: "elapsed", change: pastRuns(6 * hour)},
		{
			guard:  "cooldown",
			name:   "not elapsed",
			change: pastRuns(6*hour - time.Minute),
			want:   "1m0s left",
			after:  time.Minute,
		},
		{guard: "cooldown", name: "recoveries do not count", change: pastRecoveries(0)},
		{
			guard: "cooldown",
			name:  "ignored by a manual run",
			change: func(f *fixture) {
				pastRuns(0)(f)
				manual(f)
			},
		},
		{
			guard: "cooldown",
			name:  "cannot be ignored by an alert",
			change: func(f *fixture) {
				pastRuns(0)(f)
				f.Run.IgnoreCooldown = true
			},
			want:  "left",
			after: 6 * time.Hour,
		},

		{guard: "budget", name: "one run left", change: pastRuns(hour, 10*hour, 20*hour, 30*hour)},
		{
			guard:  "budget",
			name:   "exhausted",
			change: pastRuns(hour, 5*hour, 10*hour, 20*hour),
			want:   "4 of 4 runs have been used in the last 24 hours",
			after:  4 * time.Hour,
		},
		{guard: "budget", name: "recoveries do not count", change: pastRecoveries(hour, 2*hour, 3*hour, 4*hour)},
		{
			guard:  "budget",
			name:   "no runs allowed",
			change: func(f *fixture) { f.Policy.MaxRunsPerDay = 0 },
			want:   "max_runs_per_day is 0",
		},
		{guard: "budget", name: "new state, first run", change: func(f *fixture) { f.Ledger.Since = noon.Add(-hour) }},
		{
			guard: "budget",
			name:  "new state, second run",
			change: func(f *fixture) {
				f.Ledger.Since = noon.Add(-hour)
				pastRuns(hour)(f)
			},
			want:  "earlier runs are unknown",
			after: 5 * time.Hour,
		},
	})
}

// TestCluster checks the guards that decide whether the cluster is healthy and stable.
func TestCluster(t *testing.T) {
	version := func(v string, more ...func(*fixture)) func(*fixture) {
		return func(f *fixture) {
			f.forEachEndpoint(func(e *etcd.EndpointState) { e.Status.Version = v })
			for _, change := range more {
				change(f)
			}
		}
	}

	accept := func(issue string) func(*fixture) {
		return func(f *fixture) { f.Policy.AcceptKnownIssues = []string{issue} }
	}
	compact := func(f *fixture) { f.step.Action = remediate.StepCompact }
	behind := func(entries uint64) func(*fixture) {
		return func(f *fixture) { f.endpoint(2).Status.RaftAppliedIndex -= entries }
	}

	twoVoters := func(kind string) func(*fixture) {
		return func(f *fixture) {
			f.endpoint(1).MemberList.Members = f.endpoint(1).MemberList.Members[:2]
			f.step.Action = kind
		}
	}
	alarm := func(kind string, member uint64) func(*fixture) {
		return func(f *fixture) {
			f.Observation.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmNoSpace}, {MemberID: member, Type: kind}}
		}
	}

	skew := func(low, high time.Duration) func(*fixture) {
		return func(f *fixture) {
			f.endpoint(4).Process.SkewMin = low
			f.endpoint(4).Process.SkewMax = high
		}
	}

	runGuardTests(t, []guardTest{
		{
			guard:  "members",
			name:   "never started",
			change: func(f *fixture) { f.endpoint(1).MemberList.Members[2].Name = "" },
			want:   "member 3 was added but has never started",
		},
		{
			guard:  "members",
			name:   "no endpoint",
			change: func(f *fixture) { f.Observation.Endpoints = f.Observation.Endpoints[:3] },
			want:   "no endpoint reaches member m4",
		},

		{
			guard:  "health",
			name:   "linearizable read fails",
			change: func(f *fixture) { f.endpoint(3).ReadErr = errors.New("timeout") },
			want:   "voter m3 failed the health check: linearizable read failed: timeout",
		},
		{guard: "health", name: "dead learner", change: func(f *fixture) { f.fail(4) }},
		{
			guard:  "health",
			name:   "no leader",
			change: func(f *fixture) { f.endpoint(3).Status.Leader = 0 },
			want:   "voter m3 has no leader",
		},
		{
			guard:  "health",
			name:   "two leaders",
			change: func(f *fixture) { f.endpoint(3).Status.Leader = 3 },
			want:   "disagree on the leader",
		},
		{
			guard:  "health",
			name:   "leader is a learner",
			change: func(f *fixture) { f.forEachEndpoint(func(e *etcd.EndpointState) { e.Status.Leader = 4 }) },
			want:   "disagree on the leader",
		},
		{
			guard:  "agreement",
			name:   "two clusters",
			change: func(f *fixture) { f.endpoint(3).Status.ClusterID = 9 },
			want:   "report different cluster IDs",
		},
		{
			guard:  "agreement",
			name:   "two member lists",
			change: func(f *fixture) { f.endpoint(3).MemberList = &etcd.MemberList{ClusterID: 0xc} },
			want:   "report different member lists",
		},

		{guard: "lag", name: "at the limit", change: behind(1000)},
		{
			guard:  "lag",
			name:   "above the limit",
			change: behind(1001),
			want:   "m2 is 1001 raft entries behind",
			after:  shortRetryDelay,
		},
		{
			guard:  "lag",
			name:   "a learner",
			change: func(f *fixture) { f.endpoint(4).Status.RaftAppliedIndex = 1 },
			want:   "m4 is 8999 raft entries behind",
			after:  shortRetryDelay,
		},

		{
			guard: "health",
			name:  "snapshot is allowed while a voter is down",
			change: func(f *fixture) {
				f.endpoint(2).StatusErr = errors.New("refused")
				f.step = &remediate.Step{Action: remediate.StepSnapshot}
			},
		},
		{guard: "corrupt", name: "NOSPACE", change: alarm(etcd.AlarmNoSpace, 2)},
		{
			guard:  "corrupt",
			name:   "CORRUPT",
			change: alarm(etcd.AlarmCorrupt, 2),
			want:   "CORRUPT alarm is raised for m2",
		},
		{
			guard:  "corrupt",
			name:   "without a member ID",
			change: alarm(etcd.AlarmCorrupt, 0),
			want:   "raised for an unknown member",
		},
		{
			guard:  "corrupt",
			name:   "unknown alarm type",
			change: alarm("MELTDOWN", 9),
			want:   "unknown alarm MELTDOWN is raised",
		},
		{
			guard: "corrupt",
			name:  "CORRUPT in an incomplete alarm list",
			change: func(f *fixture) {
				alarm(etcd.AlarmCorrupt, 2)(f)
				f.Observation.AlarmsErr = errors.New("timeout")
			},
			want: "CORRUPT",
		},

		{
			guard:  "version",
			name:   "mixed",
			change: func(f *fixture) { f.endpoint(4).Status.Version = "3.7.0" },
			want:   "m1 runs etcd 3.6.16 and m4 runs 3.7.0",
		},
		{guard: "version", name: "unsupported old version", change: version("3.3.27"), want: "not supported"},
		{guard: "version", name: "future version", change: version("4.0.0")},
		{guard: "version", name: "defrag with a known issue", change: version("3.5.5"), want: "issue 14685"},
		{guard: "version", name: "defrag on the fixed version", change: version("3.5.6")},
		{guard: "version", name: "defrag with its issue accepted", change: version("3.5.5", accept("14685"))},
		{
			guard:  "version",
			name:   "defrag with a different issue accepted",
			change: version("3.5.5", accept("20650")),
			want:   "issue 14685",
		},
		{guard: "version", name: "compaction on the fixed version", change: version("3.5.14", compact)},
		{
			guard:  "version",
			name:   "compaction with a known issue",
			change: version("3.5.13", compact),
			want:   "issue 17780",
		},
		{guard: "version", name: "compaction issue does not affect defrag", change: version("3.5.13")},
		{
			guard:  "version",
			name:   "catching up",
			change: version("3.6.4", behind(101)),
			want:   "issue 20650",
			after:  shortRetryDelay,
		},
		{guard: "version", name: "caught up", change: version("3.6.4", behind(100))},

		{
			guard:  "voters",
			name:   "defrag with two voters",
			change: twoVoters(remediate.StepDefrag),
			want:   "the cluster has 2 voters",
		},
		{
			guard:  "voters",
			name:   "leadership transfer with two voters",
			change: twoVoters(remediate.StepMoveLeader),
			want:   "the cluster has 2 voters",
		},
		{guard: "voters", name: "compaction with two voters", change: twoVoters(remediate.StepCompact)},
		{
			guard: "voters",
			name:  "small cluster is allowed",
			change: func(f *fixture) {
				twoVoters(remediate.StepDefrag)(f)
				f.Policy.AllowSmallCluster = true
			},
		},

		{
			guard:  "stable",
			name:   "unstable",
			change: func(f *fixture) { f.stableSince = time.Time{} },
			want:   "not stable: first observation",
			after:  10 * time.Minute,
		},
		{
			guard:  "stable",
			name:   "not stable for long enough",
			change: func(f *fixture) { f.stableSince = noon.Add(-9 * time.Minute) },
			want:   "stable for 9m0s, but stable_for (--stable-for) is 10m0s",
			after:  time.Minute,
		},
		{
			guard:  "stable",
			name:   "just changed",
			change: func(f *fixture) { f.changed = "the leader changed" },
			want:   "just changed: the leader changed",
			after:  10 * time.Minute,
		},
		{
			guard:  "stable",
			name:   "restarted member",
			change: func(f *fixture) { f.endpoint(4).Process.StartTime = noon.Add(-5 * time.Minute) },
			want:   "m4 was started 4m59s ago", // m4's clock may be a second behind
			after:  5*time.Minute + time.Second,
		},

		{
			guard:  "defragmenting",
			name:   "in flight",
			change: func(f *fixture) { f.endpoint(4).Process.DefragInflight = true },
			want:   "m4 is being defragmented",
			after:  shortRetryDelay,
		},
		{
			guard:  "defragmenting",
			name:   "status request fails during a defragmentation",
			change: func(f *fixture) { etcdtest.Fail(f.endpoint(3), etcd.ReasonDefragmenting) },
			want:   "m3 is being defragmented",
			after:  shortRetryDelay,
		},
		{
			guard: "defragmenting",
			name:  "stalled member may be defragmenting",
			change: func(f *fixture) {
				etcdtest.Fail(f.endpoint(3), etcd.ReasonTimeout)
				f.endpoint(3).Stalled = true
			},
			want:  "to rule out a defragmentation",
			after: shortRetryDelay,
		},

		{guard: "clock", name: "within the uncertainty", change: skew(5*time.Second, 6*time.Second)},
		{
			guard:  "clock",
			name:   "ahead",
			change: skew(5001*time.Millisecond, 6*time.Second),
			want:   "clock of m4 differs from the local clock by more than 5s",
		},
		{
			guard:  "clock",
			name:   "behind",
			change: skew(-7*time.Second, -5001*time.Millisecond),
			want:   "clock of m4 differs",
		},
	})
}
