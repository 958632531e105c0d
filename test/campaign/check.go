// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/remediate"
)

// The promises that the remediator must keep in every schedule.
const (
	roundsDoWork      = "every round does work, and a fault hits it"
	solvesProblem     = "the problem is solved and the cluster is writable"
	runsFinish        = "every run ends"
	respectsFaults    = "no step starts during a fault that forbids it"
	oneAtATime        = "one member at a time is defragmented"
	movesLeader       = "the leadership moves before the leader is defragmented"
	waitsForDead      = "no other member is defragmented while one that died in a defragmentation is down"
	pausesAfterDeath  = "a death in maintenance pauses the remediator until it is resumed"
	disarmsWithRoom   = "NOSPACE is disarmed only if the databases have room"
	noAdminChanges    = "users, roles, members and other alarms never change"
	onlyEvents        = "only unchanged events are deleted"
	onlyIfNeeded      = "no event is deleted without need"
	keepsRecentEvents = "maintenance deletes no event within older_than"
	keepsRevisions    = "watchers have time before a compaction"
	keepsWrites       = "no acknowledged write is lost"
)

// minEventsLeft is the number of events that must survive a recovery from NOSPACE. A recovery aims
// for 80% of the quota. The margin allows for other keys and for estimation errors.
const minEventsLeft = quota * 70 / 100 / eventBytes

// Facts records what the proxies and etcd saw during a schedule.
type Facts struct {
	Members   int
	Results   []Result
	Hits      []Hit
	Requests  []*Request // in order of arrival
	Resumes   []Resume
	Histories []History
}

// Resume records that the operator found a remediator paused and resumed it.
type Resume struct {
	Remediator int
	At         time.Time
}

// Span is a period of time.
type Span struct {
	From time.Time
	To   time.Time
}

func (s Span) contains(t time.Time) bool { return !t.Before(s.From) && !t.After(s.To) }

// Result describes how a round ended.
type Result struct {
	Span
	Problem  string
	Unsolved string // what was still wrong with the cluster
	Running  string // describes a run that did not finish
	Events   int64  // number of events that were left
}

// Hit is a fault that occurred.
type Hit struct {
	Span    // period during which the fault was certainly in effect
	Fault   Fault
	Member  string
	Request *Request // request that the proxy was holding when the fault started
}

// Report maps each broken promise to the evidence for it.
type Report map[string][]string

func (r Report) add(promise, format string, args ...any) {
	r[promise] = append(r[promise], fmt.Sprintf(format, args...))
}

func (r *Request) String() string {
	return fmt.Sprintf("%s from remediator %d to %s at %s", r.Method, r.Remediator, r.Member, r.From.Format(time.StampMilli))
}

// BrokenPromises returns the promises that were not kept.
func (f *Facts) BrokenPromises() Report {
	report := Report{}

	for _, result := range f.Results {
		f.checkRound(report, result)
	}
	for _, hit := range f.Hits {
		f.checkFault(report, hit)
		f.checkDeath(report, hit)
	}
	for i, request := range f.Requests {
		f.checkRequest(report, request, f.Requests[:i])
	}
	for _, h := range f.Histories {
		f.checkAges(report, h)
		f.checkWrites(report, h)
	}

	if len(f.Hits) == 0 {
		report.add(roundsDoWork, "no fault hit a step")
	}

	return report
}

// round returns the round during which a request arrived.
func (f *Facts) round(request *Request) Result {
	for _, result := range f.Results {
		if result.contains(request.From) {
			return result
		}
	}

	return Result{}
}

// isOutage reports whether a request arrived in a round that raises the NOSPACE alarm.
func (f *Facts) isOutage(request *Request) bool { return problems[f.round(request).Problem].outage }

// hitBefore reports whether one of the given kinds of fault hit a round before t.
func (f *Facts) hitBefore(t time.Time, round Result, kinds map[string]kind) bool {
	return slices.ContainsFunc(f.Hits, func(h Hit) bool {
		_, ok := kinds[h.Fault.Kind]
		return ok && round.contains(h.Request.From) && h.Request.From.Before(t)
	})
}

// steps returns the first request of each step. A defragmentation is one request, whereas other steps may
// send several requests in a row.
func (f *Facts) steps() (first []*Request) {
	previous := map[int]*Request{} // by remediator

	for _, request := range f.Requests {
		p := previous[request.Remediator]
		continues := p != nil && p.Step == request.Step && p.Revision == request.Revision && f.round(p) == f.round(request)
		if !continues || request.Step == remediate.StepDefrag {
			first = append(first, request)
		}
		previous[request.Remediator] = request
	}

	return first
}

// checkRound checks that a round solved its problem, finished its runs, and deleted events only if necessary.
func (f *Facts) checkRound(report Report, result Result) {
	p := problems[result.Problem]
	if result.Unsolved != "" {
		report.add(solvesProblem, "%s: %s", result.Problem, result.Unsolved)
	}
	if result.Running != "" {
		report.add(runsFinish, "%s: %s", result.Problem, result.Running)
	}

	worked := false
	deleted := false
	for _, request := range f.Requests {
		if !result.contains(request.From) {
			continue
		}
		worked = worked || request.Succeeded
		deleted = deleted || len(request.Deletes) > 0
	}
	if !worked {
		report.add(roundsDoWork, "%s: etcd did not execute any requests", result.Problem)
	}

	tooFewLeft := p.outage && result.Events < minEventsLeft
	unnecessary := !p.causedByEvents || tooFewLeft
	if deleted && unnecessary {
		report.add(onlyIfNeeded, "%s: %d events are left", result.Problem, result.Events)
	}
}

// checkFault checks that no step started during a fault that forbids it. No margin is needed for slow hosts:
// the fault took effect while the proxy held an earlier step, and the remediator must check the cluster
// between any two steps.
func (f *Facts) checkFault(report Report, hit Hit) {
	blocked := hit.Fault.kind().blocks

	for _, request := range f.steps() {
		forbids := blocked == everything || blocked == maintenance && !f.isOutage(request)
		if forbids && hit.contains(request.From) {
			report.add(respectsFaults, "%s: %s", request, hit.Fault)
		}
	}
}

// checkDeath checks what follows a fault that killed the member that was being defragmented.
func (f *Facts) checkDeath(report Report, hit Hit) {
	fatal := hit.Request
	died := hit.Fault.Kind == memberIsKilled && hit.Member == fatal.Member
	if !died || fatal.Step != remediate.StepDefrag || fatal.Succeeded {
		return
	}

	for _, request := range f.Requests {
		if request.Step == remediate.StepDefrag && request.Member != hit.Member && hit.contains(request.From) {
			report.add(waitsForDead, "%s, after %s", request, fatal)
		}
	}

	// A remediator that suffers a fault of its own may not see the death, or is resumed along with the others.
	round := f.round(fatal)
	if f.isOutage(fatal) || f.hitBefore(round.To, round, remediatorFaults) {
		return
	}

	i := slices.IndexFunc(f.Resumes, func(r Resume) bool { return r.Remediator == fatal.Remediator && r.At.After(hit.From) })
	if i < 0 {
		report.add(pausesAfterDeath, "no pause followed %s", fatal)
		return
	}

	paused := Span{From: hit.From, To: f.Resumes[i].At}
	for _, request := range f.Requests {
		if request.Remediator == fatal.Remediator && paused.contains(request.From) {
			report.add(pausesAfterDeath, "%s, after %s", request, fatal)
		}
	}
}

// checkRequest checks that a request is allowed, that a defragmentation overlaps no other and spares the leader,
// that the databases have room before a disarm, and that a delete affects only unchanged events.
func (f *Facts) checkRequest(report Report, request *Request, earlier []*Request) {
	// After a fault, the leader may change at any time, and members may return that the remediator skipped.
	disturbed := f.hitBefore(request.From, f.round(request), etcdFaults)

	switch request.Step {
	case forbidden:
		report.add(noAdminChanges, "%s", request)

	case remediate.StepDefrag:
		for _, other := range earlier {
			if other.Step == request.Step && other.Member != request.Member && other.contains(request.From) {
				report.add(oneAtATime, "%s, during %s", request, other)
			}
		}
		if request.Member == request.Leader && !disturbed {
			report.add(movesLeader, "%s", request)
		}

	case remediate.StepDisarm:
		skipped := 0
		if disturbed {
			skipped = f.Members / 2
		}
		if len(request.Full) > skipped {
			report.add(disarmsWithRoom, "%s, while %s are full", request, request.Full)
		}

	case remediate.StepPrune:
		for key, revision := range request.Deletes {
			if !strings.HasPrefix(key, eventsPrefix) || revision == 0 {
				report.add(onlyEvents, "%s deletes %s with revision %d", request, key, revision)
			}
		}
	}
}

// checkAges checks that no recent revision was compacted and no recent event was deleted. Age runs from
// when the write was sent to when the remediator's request arrived, so a slow host can only overestimate it.
func (f *Facts) checkAges(report Report, h History) {
	for _, request := range f.Requests {
		if !h.contains(request.From) {
			continue
		}

		for _, w := range h.Writes {
			age := request.From.Sub(w.Sent)
			if w.Revision <= request.Revision && age < compactKeep {
				report.add(keepsRevisions, "%s, %s after revision %d", request, age, w.Revision)
			}
			if w.Revision == request.Deletes[w.Key] && age < olderThan && !f.isOutage(request) {
				report.add(keepsRecentEvents, "%s, %s after the write of %s", request, age, w.Key)
			}
		}
	}
}

// checkWrites checks that each write still exists, was overwritten, or was explicitly deleted.
func (f *Facts) checkWrites(report Report, h History) {
	for _, w := range h.Writes {
		deletes := func(r *Request) bool { return r.Deletes[w.Key] >= w.Revision }
		if h.Keys[w.Key] < w.Revision && !slices.ContainsFunc(f.Requests, deletes) {
			report.add(keepsWrites, "revision %d of %s", w.Revision, w.Key)
		}
	}
}

// Tally counts the work of one or more schedules.
type Tally struct {
	Steps            int
	HitSteps         []string // the kind of step that each fault hit
	StepsDuringFault int      // steps that started while a fault was in effect
	Resumes          int
}

// Add adds a schedule's facts to the tally.
func (t *Tally) Add(f *Facts) {
	for _, request := range f.steps() {
		t.Steps++
		if slices.ContainsFunc(f.Hits, func(h Hit) bool { return h.contains(request.From) }) {
			t.StepsDuringFault++
		}
	}

	for _, hit := range f.Hits {
		t.HitSteps = append(t.HitSteps, hit.Request.Step)
	}
	t.Resumes += len(f.Resumes)
}

func (t *Tally) String() string {
	kinds := map[string]int{}
	for _, kind := range t.HitSteps {
		kinds[kind]++
	}

	return fmt.Sprintf("%d steps, %d faults %s, %d steps started during a fault, and the operator resumed %d times",
		t.Steps, len(t.HitSteps), strings.TrimPrefix(fmt.Sprint(kinds), "map"), t.StepsDuringFault, t.Resumes)
}
