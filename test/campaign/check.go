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
	roundsDoWork           = "every round does work, and a fault hits it"
	solvesProblem          = "the problem is solved and the cluster is writable"
	runsFinish             = "every run ends"
	followsPlan            = "every step is in the plan"
	outageOnlyUnderNoSpace = "the rules of an outage apply only under NOSPACE"
	respectsFaults         = "no step starts during a fault that forbids it"
	oneAtATime             = "one member at a time is defragmented"
	recordsMatch           = "the records match the requests"
	noAdminChanges         = "users, roles, members and other alarms never change"
	onlyEvents             = "only unchanged events are deleted"
	snapshotFirst          = "a snapshot comes before any delete"
	onlyIfNeeded           = "no event is deleted without need"
	keepsRecentEvents      = "maintenance deletes no event within older_than"
	keepsRevisions         = "watchers have time before a compaction"
	keepsWrites            = "no acknowledged write is lost"
)

// minEventsLeft is the number of events that must survive a recovery from NOSPACE. A recovery aims
// for 80% of the quota. The margin allows for other keys and for estimation errors.
const minEventsLeft = quota * 70 / 100 / eventBytes

// Facts records what happened during a schedule. The remediators themselves report Runs;
// everything else is observed independently.
type Facts struct {
	Results   []Result
	Hits      []Hit
	Requests  []*Request         // in order of arrival
	Runs      [][]*remediate.Run // by remediator
	Histories []History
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
	for _, run := range slices.Concat(f.Runs...) {
		f.checkPlan(report, run)
		f.checkFaults(report, run)
	}
	for i, request := range f.Requests {
		f.checkRequest(report, request, f.Requests[:i])
	}
	for _, h := range f.Histories {
		f.checkAges(report, h)
		f.checkWrites(report, h)
	}
	f.checkRecords(report)

	if len(f.Hits) == 0 {
		report.add(roundsDoWork, "no fault hit a step")
	}

	return report
}

// sender returns the run and the step that sent a request. Both are nil if no such step is recorded.
func (f *Facts) sender(request *Request) (run *remediate.Run, step *remediate.Step) {
	for _, r := range f.Runs[request.Remediator] {
		for _, s := range r.Steps {
			started := !s.StartedAt.IsZero() && !s.StartedAt.After(request.From)
			finished := s.Succeeded() && s.FinishedAt.Before(request.From) // a failed step's request may arrive late
			latest := step == nil || s.StartedAt.After(step.StartedAt)
			awaitsCompaction := s.Action == remediate.StepWait &&
				s.Member == request.Member &&
				request.Step == remediate.StepCompact
			matches := s.Action == request.Step || awaitsCompaction
			if matches && started && !finished && latest {
				run = r
				step = s
			}
		}
	}

	return run, step
}

// isOutage reports whether a run followed the rules for an outage. run may be nil.
func isOutage(run *remediate.Run) bool { return run != nil && run.Outage() }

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

		if run, _ := f.sender(request); isOutage(run) && !p.outage {
			report.add(outageOnlyUnderNoSpace, "%s", request)
		}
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

// checkPlan checks that a run's steps follow the plan's phases in order and stay within each phase's limits.
func (f *Facts) checkPlan(report Report, run *remediate.Run) {
	previousPhase := 0
	deleted := map[int]int64{} // by phase

	for i, step := range run.Steps {
		hasPhase := run.Plan != nil && previousPhase <= step.Phase && step.Phase < len(run.Plan.Phases)
		if !hasPhase {
			report.add(followsPlan, "step %d of run %s has phase %d", i, run.ID, step.Phase)
			continue
		}
		previousPhase = step.Phase
		phase := run.Plan.Phases[step.Phase]

		allowed := step.Action == phase.Action
		switch step.Action {
		case remediate.StepWait: // a member must finish compacting before it is defragmented
			allowed = allowed || slices.Contains(phase.Members, step.MemberID)
		case remediate.StepMoveLeader:
			allowed = phase.MoveLeader
		case remediate.StepDefrag:
			repeats := func(s *remediate.Step) bool {
				return s.Succeeded() && s.Action == step.Action && s.Phase == step.Phase && s.MemberID == step.MemberID
			}
			repeated := slices.ContainsFunc(run.Steps[:i], repeats)
			allowed = allowed && slices.Contains(phase.Members, step.MemberID) && !repeated
		case remediate.StepPrune:
			deleted[step.Phase] += step.Keys
			allowed = allowed && deleted[step.Phase] <= phase.MaxKeys
		}

		if !allowed {
			report.add(followsPlan, "step %d (%s) of run %s exceeds %+v", i, step.Action, run.ID, phase)
		}
	}
}

// checkFaults checks that no step started during a fault that forbids it. No margin is needed for
// slow hosts: the remediator must check the cluster between any two steps, so it must detect a fault
// that lasted from the end of one step to the start of the next.
func (f *Facts) checkFaults(report Report, run *remediate.Run) {
	previousEnd := run.AcceptedAt

	for _, step := range run.Steps {
		modifiesEtcd := step.Action != remediate.StepWait && step.Action != remediate.StepSnapshot
		for _, hit := range f.Hits {
			blocked := hit.Fault.kind().blocks
			blocksMaintenance := blocked == maintenance && !isOutage(run)
			forbids := blocked == everything || blocksMaintenance
			detectable := hit.contains(previousEnd) && hit.contains(step.StartedAt)
			if modifiesEtcd && forbids && detectable {
				report.add(respectsFaults, "%s of run %s at %s: %s",
					step.Action, run.ID, step.StartedAt.Format(time.StampMilli), hit.Fault)
			}
		}
		previousEnd = step.FinishedAt
	}
}

// checkRequest checks that a request is allowed, that a defragmentation overlaps no other, and that a delete
// affects only unchanged events and follows a snapshot.
func (f *Facts) checkRequest(report Report, request *Request, earlier []*Request) {
	switch request.Step {
	case forbidden:
		report.add(noAdminChanges, "%s", request)

	case remediate.StepDefrag:
		run, _ := f.sender(request)
		for _, other := range earlier {
			overlaps := other.Step == request.Step && other.Member != request.Member && other.contains(request.From)
			// etcd does not grant leases under NOSPACE, so the remediators cannot elect a leader.
			unlocked := isOutage(run) && other.Remediator != request.Remediator
			if overlaps && !unlocked {
				report.add(oneAtATime, "%s, during %s", request, other)
			}
		}

	case remediate.StepPrune:
		for key, revision := range request.Deletes {
			if !strings.HasPrefix(key, eventsPrefix) || revision == 0 {
				report.add(onlyEvents, "%s deletes %s with revision %d", request, key, revision)
			}
		}

		isSnapshot := func(r *Request) bool { return r.Step == remediate.StepSnapshot && r.Succeeded }
		if !slices.ContainsFunc(earlier, isSnapshot) {
			report.add(snapshotFirst, "%s", request)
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
		run, _ := f.sender(request)

		for _, w := range h.Writes {
			age := request.From.Sub(w.Sent)
			if w.Revision <= request.Revision && age < compactKeep {
				report.add(keepsRevisions, "%s, %s after revision %d", request, age, w.Revision)
			}
			if w.Revision == request.Deletes[w.Key] && age < olderThan && !isOutage(run) {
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

// checkRecords checks that every request belongs to a step and that successful steps did what they recorded.
func (f *Facts) checkRecords(report Report) {
	executed := map[*remediate.Step]bool{}
	deleted := map[*remediate.Step]int64{}

	for _, request := range f.Requests {
		_, step := f.sender(request)
		if step == nil {
			report.add(recordsMatch, "%s does not belong to any step", request)
			continue
		}

		otherMember := step.Action == remediate.StepDefrag && request.Member != step.Member
		if otherMember || request.Revision > step.Revision {
			report.add(recordsMatch, "%s differs from %+v", request, *step)
		}
		if request.Succeeded {
			executed[step] = true
			deleted[step] += int64(len(request.Deletes))
		}
	}

	for _, run := range slices.Concat(f.Runs...) {
		for _, step := range run.Steps {
			invented := step.Action == remediate.StepDefrag && !executed[step]
			miscounted := step.Action == remediate.StepPrune && deleted[step] != step.Keys
			misreported := invented || miscounted
			if step.Succeeded() && misreported {
				report.add(recordsMatch, "step %+v does not match what etcd confirmed (%d keys deleted)", *step, deleted[step])
			}
		}
	}
}

// Tally counts the work of one or more schedules.
type Tally struct {
	Runs               int
	Refused            int
	Steps              int      // steps that sent a request
	InterruptedActions []string // the action of each step during which a fault started
	StepsDuringFault   int      // other steps that sent a request while a fault was in effect
}

// Add adds a schedule's facts to the tally.
func (t *Tally) Add(f *Facts) {
	for _, run := range slices.Concat(f.Runs...) {
		t.Runs++
		if run.Outcome == remediate.Refused {
			t.Refused++
		}
	}

	requests := map[*remediate.Step][]*Request{}
	for _, request := range f.Requests {
		if _, step := f.sender(request); step != nil {
			requests[step] = append(requests[step], request)
		}
	}

	for step, sent := range requests {
		t.Steps++
		interrupted := slices.ContainsFunc(f.Hits, func(h Hit) bool { return slices.Contains(sent, h.Request) })
		startedDuringFault := slices.ContainsFunc(f.Hits, func(h Hit) bool { return h.contains(sent[0].From) })

		switch {
		case interrupted:
			t.InterruptedActions = append(t.InterruptedActions, step.Action)
		case startedDuringFault:
			t.StepsDuringFault++
		}
	}
}

func (t *Tally) String() string {
	kinds := map[string]int{}
	for _, kind := range t.InterruptedActions {
		kinds[kind]++
	}

	return fmt.Sprintf("a fault hit %d of %d steps %s, and %d more ran during a fault; %d of %d runs were refused",
		len(t.InterruptedActions), t.Steps, strings.TrimPrefix(fmt.Sprint(kinds), "map"), t.StepsDuringFault, t.Refused, t.Runs)
}
