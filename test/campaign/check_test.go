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

// Indexes of the requests in validFacts.
const (
	prune = iota
	compact
	firstDefrag
	secondDefrag
)

// at returns the time that is the given number of seconds into a schedule.
func at(second int) time.Time { return time.Date(2026, 1, 1, 0, 0, second, 0, time.UTC) }

// validFacts describes a run that keeps every promise. Its four requests arrive at seconds 20, 30, and so on,
// and each takes two seconds. Another member is killed during the last one.
func validFacts() *Facts {
	requests := []*Request{
		prune:        {Step: remediate.StepPrune, Deletes: map[string]int64{event: 3}},
		compact:      {Step: remediate.StepCompact, Revision: 3},
		firstDefrag:  {Step: remediate.StepDefrag, Member: "m0", Leader: "m2"},
		secondDefrag: {Step: remediate.StepDefrag, Member: "m1", Leader: "m2"},
	}
	for i, request := range requests {
		request.Span = Span{From: at(10*i + 20), To: at(10*i + 22)}
		request.Succeeded = true
	}

	always := Span{From: at(0), To: at(60)}

	return &Facts{
		Members: 3,
		Results: []Result{{Span: always, Problem: oldEvents}},
		Hits: []Hit{{
			Span:    Span{From: at(51), To: at(55)},
			Fault:   Fault{Kind: memberIsKilled},
			Member:  "m2",
			Request: requests[secondDefrag],
		}},
		Requests: requests,
		Histories: []History{{
			Span:   always,
			Writes: []Write{{Key: pod, Revision: 2, Sent: at(0)}, {Key: event, Revision: 3, Sent: at(1)}},
			Keys:   map[string]int64{pod: 2},
		}},
	}
}

// TestBrokenPromises checks that BrokenPromises reports exactly the promises that were broken.
func TestBrokenPromises(t *testing.T) {
	outage := func(f *Facts) {
		f.Results[0].Problem = fullOfEvents
		f.Results[0].Events = minEventsLeft
	}

	// earlyFault makes the fault hit the first defragmentation and last until after the second has started.
	earlyFault := func(f *Facts) {
		f.Hits[0].Request = f.Requests[firstDefrag]
		f.Hits[0].From = at(41)
	}

	// death kills the member of the first defragmentation and restarts it at the given second.
	death := func(f *Facts, restart int) {
		earlyFault(f)
		f.Hits[0].Member = "m0"
		f.Hits[0].To = at(restart)
		f.Requests[firstDefrag].Succeeded = false
	}

	// disarm turns the last request into a disarm.
	disarm := func(f *Facts, full ...string) {
		outage(f)
		f.Requests[secondDefrag].Step = remediate.StepDisarm
		f.Requests[secondDefrag].Full = full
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
		{name: "member down", change: earlyFault, want: []string{respectsFaults}},
		{name: "member down in an outage", change: func(f *Facts) { outage(f); earlyFault(f) }},
		{
			name:   "CORRUPT in an outage",
			change: func(f *Facts) { outage(f); earlyFault(f); f.Hits[0].Fault.Kind = "CORRUPT alarm" },
			want:   []string{respectsFaults},
		},
		{name: "death in an outage", change: func(f *Facts) { outage(f); death(f, 45) }},
		{name: "next member after a death", change: func(f *Facts) { outage(f); death(f, 55) }, want: []string{waitsForDead}},
		{
			name:   "next member by another remediator",
			change: func(f *Facts) { outage(f); death(f, 55); f.Requests[secondDefrag].Remediator = 1 },
			want:   []string{waitsForDead},
		},
		{name: "death in maintenance", change: func(f *Facts) { death(f, 45); f.Resumes = []Resume{{At: at(48)}} }},
		{name: "no pause", change: func(f *Facts) { death(f, 45) }, want: []string{pausesAfterDeath}},
		{
			name:   "step while paused",
			change: func(f *Facts) { death(f, 45); f.Resumes = []Resume{{At: at(58)}} },
			want:   []string{pausesAfterDeath},
		},
		{name: "leader", change: func(f *Facts) { f.Requests[firstDefrag].Leader = "m0" }, want: []string{movesLeader}},
		{name: "disarm", change: func(f *Facts) { disarm(f) }},
		{name: "disarm while full", change: func(f *Facts) { disarm(f, "m2") }, want: []string{disarmsWithRoom}},
		{name: "disarm without a skipped member", change: func(f *Facts) { disarm(f, "m2"); earlyFault(f) }},
		{
			name:   "disarm while most are full",
			change: func(f *Facts) { disarm(f, "m1", "m2"); earlyFault(f) },
			want:   []string{disarmsWithRoom},
		},
		{
			name:   "two members",
			change: func(f *Facts) { f.Requests[firstDefrag].To = at(51) },
			want:   []string{oneAtATime},
		},
		{
			name: "new role",
			change: func(f *Facts) {
				f.Requests[compact].Method = "RoleAdd"
				f.Requests[compact].decode(nil)
			},
			want: []string{noAdminChanges},
		},
		{
			name:   "pod deleted",
			change: func(f *Facts) { f.Requests[prune].Deletes[pod] = 2 },
			want:   []string{onlyEvents},
		},
		{
			name: "range that includes the Kubernetes keys deleted",
			change: func(f *Facts) {
				f.Requests[prune].addDelete(&pb.DeleteRangeRequest{Key: []byte("/"), RangeEnd: []byte("0")}, nil)
			},
			want: []string{onlyEvents},
		},
		{
			name:   "no condition",
			change: func(f *Facts) { f.Requests[prune].Deletes[event] = 0 },
			want:   []string{keepsWrites, onlyEvents},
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
