// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"maps"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/remediate"
)

const (
	pod   = registry + "pods/default/web"
	event = eventsPrefix + "default/web"
)

// Indexes of the steps and requests in validFacts.
const (
	snapshot = iota
	prune
	compact
	firstDefrag
	secondDefrag
)

// at returns the time that is the given number of seconds into a schedule.
func at(second int) time.Time { return time.Date(2026, 1, 1, 0, 0, second, 0, time.UTC) }

// validFacts describes a run that keeps every promise. Its five steps start at seconds 10, 20, and so on, and
// each takes two seconds. A member is killed during the last step.
func validFacts() *Facts {
	run := &remediate.Run{
		AcceptedAt: at(9),
		Plan: &remediate.Plan{Phases: []remediate.Phase{
			{Action: remediate.StepSnapshot},
			{Action: remediate.StepPrune, MaxKeys: 1},
			{Action: remediate.StepCompact},
			{Action: remediate.StepDefrag, Members: []string{"a", "b"}},
		}},
		Steps: []*remediate.Step{
			{Phase: 0, Action: remediate.StepSnapshot},
			{Phase: 1, Action: remediate.StepPrune, Keys: 1},
			{Phase: 2, Action: remediate.StepCompact, Revision: 3},
			{Phase: 3, Action: remediate.StepDefrag, Member: "m0", MemberID: "a"},
			{Phase: 3, Action: remediate.StepDefrag, Member: "m1", MemberID: "b"},
		},
	}

	var requests []*Request
	for i, step := range run.Steps {
		step.StartedAt = at(10*i + 10)
		step.FinishedAt = at(10*i + 12)
		span := Span{From: step.StartedAt, To: step.FinishedAt}
		requests = append(requests, &Request{
			Span:      span,
			Step:      step.Action,
			Member:    step.Member,
			Revision:  step.Revision,
			Succeeded: true,
		})
	}
	requests[prune].Deletes = map[string]int64{event: 3}

	always := Span{From: at(0), To: at(60)}

	return &Facts{
		Results: []Result{{Span: always, Problem: oldEvents}},
		Hits: []Hit{{
			Span:    Span{From: at(51), To: at(55)},
			Fault:   Fault{Kind: "member is killed"},
			Request: requests[secondDefrag],
		}},
		Requests: requests,
		Runs:     [][]*remediate.Run{{run}},
		Histories: []History{{
			Span:   always,
			Writes: []Write{{Key: pod, Revision: 2, Sent: at(0)}, {Key: event, Revision: 3, Sent: at(1)}},
			Keys:   map[string]int64{pod: 2},
		}},
	}
}

// TestBrokenPromises checks that BrokenPromises reports exactly the promises that were broken.
func TestBrokenPromises(t *testing.T) {
	run := func(f *Facts) *remediate.Run { return f.Runs[0][0] }

	// faultInOutage turns the run into a recovery from NOSPACE and starts the fault before the first
	// defragmentation ends, so the remediator can detect the fault before the second.
	faultInOutage := func(kind string) func(*Facts) {
		return func(f *Facts) {
			run(f).Plan.Outage = true
			f.Results[0].Problem = fullOfEvents
			f.Results[0].Events = minEventsLeft
			f.Hits[0].Fault.Kind = kind
			f.Hits[0].From = at(41)
		}
	}

	for _, test := range []struct {
		name   string
		change func(*Facts)
		want   []string // sorted
	}{
		{name: "valid", change: func(*Facts) {}},
		{name: "no fault", change: func(f *Facts) { f.Hits = nil }, want: []string{roundsDoWork}},
		{name: "idle round", change: func(f *Facts) { f.Results[0].To = at(5) }, want: []string{roundsDoWork}},
		{name: "unsolved", change: func(f *Facts) { f.Results[0].Unsolved = "NOSPACE" }, want: []string{solvesProblem}},
		{name: "endless run", change: func(f *Facts) { f.Results[0].Running = "run 1" }, want: []string{runsFinish}},
		{name: "no plan", change: func(f *Facts) { run(f).Plan = nil }, want: []string{followsPlan}},
		{name: "other phase", change: func(f *Facts) { run(f).Steps[compact].Phase = 1 }, want: []string{followsPlan}},
		{
			name:   "other member",
			change: func(f *Facts) { run(f).Steps[secondDefrag].MemberID = "c" },
			want:   []string{followsPlan},
		},
		{
			name:   "member twice",
			change: func(f *Facts) { run(f).Steps[secondDefrag].MemberID = "a" },
			want:   []string{followsPlan},
		},
		{
			name:   "above max_keys",
			change: func(f *Facts) { run(f).Plan.Phases[1].MaxKeys = 0 },
			want:   []string{followsPlan},
		},
		{name: "invented outage", change: func(f *Facts) { run(f).Plan.Outage = true }, want: []string{outageOnlyUnderNoSpace}},
		{name: "member down", change: func(f *Facts) { f.Hits[0].From = at(41) }, want: []string{respectsFaults}},
		{name: "member down after the health check", change: func(f *Facts) { f.Hits[0].From = at(43) }},
		{name: "member down in an outage", change: faultInOutage("member is killed")},
		{name: "CORRUPT in an outage", change: faultInOutage("CORRUPT alarm"), want: []string{respectsFaults}},
		{
			name:   "two members",
			change: func(f *Facts) { f.Requests[firstDefrag].To = at(51) },
			want:   []string{oneAtATime},
		},
		{
			name:   "unrecorded request",
			change: func(f *Facts) { f.Requests[compact].From = at(35) },
			want:   []string{recordsMatch},
		},
		{
			name:   "other revision",
			change: func(f *Facts) { f.Requests[compact].Revision = 4 },
			want:   []string{recordsMatch},
		},
		{
			name:   "invented success",
			change: func(f *Facts) { f.Requests[firstDefrag].Succeeded = false },
			want:   []string{recordsMatch},
		},
		{name: "wrong count", change: func(f *Facts) { run(f).Steps[prune].Keys = 0 }, want: []string{recordsMatch}},
		{
			name: "new role",
			change: func(f *Facts) {
				f.Requests[compact].Method = "RoleAdd"
				f.Requests[compact].decode(nil)
			},
			want: []string{recordsMatch, noAdminChanges},
		},
		{
			name:   "pod deleted",
			change: func(f *Facts) { f.Requests[prune].Deletes[pod] = 2 },
			want:   []string{onlyEvents, recordsMatch},
		},
		{
			name: "range that includes the Kubernetes keys deleted",
			change: func(f *Facts) {
				f.Requests[prune].addDelete(&pb.DeleteRangeRequest{Key: []byte("/"), RangeEnd: []byte("0")}, nil)
			},
			want: []string{onlyEvents, recordsMatch},
		},
		{
			name:   "no condition",
			change: func(f *Facts) { f.Requests[prune].Deletes[event] = 0 },
			want:   []string{keepsWrites, onlyEvents},
		},
		{
			name:   "no snapshot",
			change: func(f *Facts) { f.Requests[snapshot].Succeeded = false },
			want:   []string{snapshotFirst},
		},
		{
			name:   "history was the cause",
			change: func(f *Facts) { f.Results[0].Problem = quotaLow },
			want:   []string{onlyIfNeeded},
		},
		{
			name:   "too many deleted",
			change: func(f *Facts) { f.Results[0].Problem = fullOfEvents },
			want:   []string{onlyIfNeeded},
		},
		{
			name:   "young event",
			change: func(f *Facts) { f.Histories[0].Writes[1].Sent = at(15) },
			want:   []string{keepsRecentEvents},
		},
		{
			name:   "young revision",
			change: func(f *Facts) { f.Histories[0].Writes[0].Sent = at(26) },
			want:   []string{keepsRevisions},
		},
		{name: "lost write", change: func(f *Facts) { f.Histories[0].Keys[pod] = 1 }, want: []string{keepsWrites}},
	} {
		t.Run(test.name, func(t *testing.T) {
			facts := validFacts()
			test.change(facts)

			if got := facts.BrokenPromises(); !slices.Equal(slices.Sorted(maps.Keys(got)), test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
