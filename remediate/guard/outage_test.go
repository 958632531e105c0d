// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// TestOutage checks how the guards treat problems during a NOSPACE alarm. Every case blocks maintenance, but
// only problems that are worse than the outage also block a recovery.
func TestOutage(t *testing.T) {
	// warning stands for VerdictAllow with a reason.
	const warning = "warn"
	// At the assumed rate, defragmenting this many bytes takes 78 seconds, which exceeds maxSurvivablePause.
	const hugeDatabase = 7_800_000_000

	for _, test := range []struct {
		guard  string
		name   string
		want   string
		change func(*fixture)
	}{
		{guard: "health", name: "a voter is down", want: warning, change: func(f *fixture) { f.fail(3) }},
		{
			guard: "health",
			name:  "no quorum",
			want:  remediate.VerdictRefuse,
			change: func(f *fixture) {
				f.fail(1)
				f.fail(3)
			},
		},
		{
			guard:  "members",
			name:   "a learner is down",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.fail(4) },
		},
		{
			guard:  "voters",
			name:   "two voters",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.endpoint(1).MemberList.Members = f.endpoint(1).MemberList.Members[:2] },
		},
		{
			guard:  "lag",
			name:   "another member is lagging",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.endpoint(3).Status.RaftAppliedIndex = 1 },
		},
		{
			guard:  "lag",
			name:   "target member is lagging",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.endpoint(2).Status.RaftAppliedIndex = 1 },
		},
		{
			guard:  "stable",
			name:   "default stable_for",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.stableSince = noon },
		},
		{
			guard: "stable",
			name:  "explicit stable_for",
			want:  remediate.VerdictRefuse,
			change: func(f *fixture) {
				f.stableSince = noon
				f.Policy.Explicit.StableFor = true
			},
		},
		{
			guard: "clock",
			name:  "skew",
			want:  warning,
			change: func(f *fixture) {
				f.endpoint(3).Process.SkewMin = time.Minute
				f.endpoint(3).Process.SkewMax = time.Hour
			},
		},
		{
			guard:  "clock",
			name:   "no metrics",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.endpoint(3).Process = etcd.ProcessInfo{} },
		},
		{
			guard:  "version",
			name:   "mixed",
			want:   warning,
			change: func(f *fixture) { f.endpoint(3).Status.Version = "3.7.3" },
		},
		{
			guard:  "version",
			name:   "known issue",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.endpoint(2).Status.Version = "3.5.5" },
		},
		{
			guard:  "max_pause",
			name:   "pause is too long",
			want:   warning,
			change: func(f *fixture) { f.endpoint(2).Status.DBInUse = hugeDatabase },
		},
		{
			guard: "max_pause",
			name:  "the member is needed for quorum",
			want:  remediate.VerdictRefuse,
			change: func(f *fixture) {
				f.endpoint(2).Status.DBInUse = hugeDatabase
				f.fail(3)
			},
		},
		{
			guard:  "cooldown",
			name:   "not elapsed",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.addRuns(config.ActionRecoverSpace, remediate.Succeeded, time.Minute) },
		},
		{
			guard:  "budget",
			name:   "no runs allowed",
			want:   remediate.VerdictAllow,
			change: func(f *fixture) { f.Policy.MaxRunsPerDay = 0 },
		},
		{guard: "election", name: "no leader", want: remediate.VerdictAllow, change: func(f *fixture) { f.elect("") }},
		{
			guard: "election",
			name:  "an idle leader",
			want:  warning,
			change: func(f *fixture) {
				f.elect("r2")
				f.activity = noon.Add(-15 * time.Second) // exactly takeoverTime
			},
		},
		{
			guard: "election",
			name:  "a busy leader",
			want:  remediate.VerdictRefuse,
			change: func(f *fixture) {
				f.elect("r2")
				f.activity = noon.Add(-14 * time.Second)
			},
		},
		{
			guard:  "paused",
			name:   "by an operator",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.Ledger.PausedAt = noon },
		},
		{
			guard:  "corrupt",
			name:   "raised",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.Observation.Alarms = []etcd.Alarm{{Type: etcd.AlarmCorrupt}} },
		},
		{
			guard:  "agreement",
			name:   "two clusters",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.endpoint(3).Status.ClusterID = 9 },
		},
		{
			guard:  "defragmenting",
			name:   "in flight",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.endpoint(3).Process.DefragInflight = true },
		},
		{
			guard:  "disk",
			name:   "unknown",
			want:   remediate.VerdictRefuse,
			change: func(f *fixture) { f.Policy.AcceptUnknownDisk = false },
		},
	} {
		t.Run(test.guard+"/"+test.name, func(t *testing.T) {
			f := newFixture()
			test.change(f)
			if f.verdict(t.Context(), test.guard).Verdict == remediate.VerdictAllow {
				t.Error("maintenance is allowed")
			}

			f.Outage = true
			f.endpoint(2).Status.Errors = []string{"memberID:2 alarm:NOSPACE "}
			got := f.verdict(t.Context(), test.guard)
			if got.Verdict == remediate.VerdictAllow && got.Reason != "" {
				got.Verdict = warning
			}
			if got.Verdict != test.want {
				t.Errorf("got verdict %+v, want %s", got, test.want)
			}
		})
	}
}
