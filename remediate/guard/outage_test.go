// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// TestOutage checks how problems that refuse maintenance are treated under NOSPACE. Only those that are worse
// than the outage still refuse.
func TestOutage(t *testing.T) {
	const warning = "warn"

	for _, test := range []struct {
		guard  string
		name   string
		want   string
		change func(*scene)
	}{
		{guard: "health", name: "a voter is down", want: warning, change: func(s *scene) { s.fail(3) }},
		{
			guard: "health",
			name:  "no quorum",
			want:  remediate.VerdictRefuse,
			change: func(s *scene) {
				s.fail(1)
				s.fail(3)
			},
		},
		{
			guard:  "members",
			name:   "a learner is down",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.fail(4) },
		},
		{
			guard:  "voters",
			name:   "two",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.endpoint(1).List.Members = s.endpoint(1).List.Members[:2] },
		},
		{
			guard:  "lag",
			name:   "another member",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.endpoint(3).Status.RaftAppliedIndex = 1 },
		},
		{
			guard:  "lag",
			name:   "the member of the step",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.endpoint(2).Status.RaftAppliedIndex = 1 },
		},
		{
			guard:  "stable",
			name:   "default",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.stableSince = noon },
		},
		{
			guard: "stable",
			name:  "explicit",
			want:  remediate.VerdictRefuse,
			change: func(s *scene) {
				s.stableSince = noon
				s.Policy.Explicit.StableFor = true
			},
		},
		{
			guard: "clock",
			name:  "skew",
			want:  warning,
			change: func(s *scene) {
				s.endpoint(3).Process.SkewMin = time.Minute
				s.endpoint(3).Process.SkewMax = time.Hour
			},
		},
		{
			guard:  "clock",
			name:   "no metrics",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.endpoint(3).Process = etcd.Process{} },
		},
		{guard: "version", name: "mixed", want: warning, change: func(s *scene) { s.endpoint(3).Status.Version = "3.7.3" }},
		{
			guard:  "version",
			name:   "known issue",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.endpoint(2).Status.Version = "3.5.5" },
		},
		{
			guard:  "max_pause",
			name:   "long",
			want:   warning,
			change: func(s *scene) { s.endpoint(2).Status.DBInUse = 7_800_000_000 },
		},
		{
			guard: "max_pause",
			name:  "the quorum needs the member",
			want:  remediate.VerdictRefuse,
			change: func(s *scene) {
				s.endpoint(2).Status.DBInUse = 7_800_000_000
				s.fail(3)
			},
		},
		{
			guard:  "cooldown",
			name:   "not over",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.addRuns(config.ActionRecoverSpace, remediate.Succeeded, time.Minute) },
		},
		{
			guard:  "budget",
			name:   "none",
			want:   remediate.VerdictAllow,
			change: func(s *scene) { s.Policy.MaxRunsPerDay = 0 },
		},
		{guard: "election", name: "no leader", want: remediate.VerdictAllow, change: func(s *scene) { s.elect("") }},
		{
			guard: "election",
			name:  "an idle leader",
			want:  warning,
			change: func(s *scene) {
				s.elect("r2")
				s.activity = noon.Add(-15 * time.Second)
			},
		},
		{
			guard: "election",
			name:  "a busy leader",
			want:  remediate.VerdictRefuse,
			change: func(s *scene) {
				s.elect("r2")
				s.activity = noon.Add(-14 * time.Second)
			},
		},
		{
			guard:  "paused",
			name:   "by an operator",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.Ledger.Paused = noon },
		},
		{
			guard:  "corrupt",
			name:   "raised",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.Observation.Alarms = []etcd.Alarm{{Type: etcd.AlarmCorrupt}} },
		},
		{
			guard:  "agreement",
			name:   "two clusters",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.endpoint(3).Status.ClusterID = 9 },
		},
		{
			guard:  "defragmenting",
			name:   "in flight",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.endpoint(3).Process.DefragInflight = true },
		},
		{
			guard:  "disk",
			name:   "unknown",
			want:   remediate.VerdictRefuse,
			change: func(s *scene) { s.Policy.AcceptUnknownDisk = false },
		},
	} {
		t.Run(test.guard+"/"+test.name, func(t *testing.T) {
			s := newScene()
			test.change(s)
			if s.verdict(t.Context(), test.guard).Verdict == remediate.VerdictAllow {
				t.Error("maintenance is allowed")
			}

			s.Outage = true
			s.endpoint(2).Status.Errors = []string{"memberID:2 alarm:NOSPACE "}
			got := s.verdict(t.Context(), test.guard)
			if got.Verdict == remediate.VerdictAllow && got.Reason != "" {
				got.Verdict = warning
			}
			if got.Verdict != test.want {
				t.Errorf("got verdict %+v, want %s", got, test.want)
			}
		})
	}
}
