// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// Outcome is the result of a run.
type Outcome string

// The outcomes of a run.
const (
	Succeeded   Outcome = "succeeded"
	Failed      Outcome = "failed"
	Refused     Outcome = "refused"
	Planned     Outcome = "planned" // a dry run, or the operator declined
	NothingToDo Outcome = "nothing_to_do"
)

// Report describes a run. It is what --output=json prints.
type Report struct {
	Cluster    string    `json:"cluster"`
	Action     string    `json:"action"`
	Trigger    string    `json:"trigger"`
	StartedAt  time.Time `json:"started_at"`
	FinishedAt time.Time `json:"finished_at"`

	Observed  string    `json:"observed"`   // the sizes and the quota when the run was planned
	Plan      []string  `json:"plan"`       // what the run may do
	MaxEvents int64     `json:"max_events"` // how many events it may delete
	Checks    []Verdict `json:"checks"`     // only those that warned or refused
	Steps     []Step    `json:"steps"`      // what it did

	Outcome   Outcome `json:"outcome"`
	Reason    string  `json:"reason"`
	RefusedBy string  `json:"refused_by,omitempty"` // the name of a check
	Err       error   `json:"-"`                    // why the run failed or was refused
}

// The values of Verdict.Verdict.
const (
	VerdictWarn   = "warn"
	VerdictRefuse = "refuse"
)

// Verdict is the result of a check that did not simply pass.
type Verdict struct {
	Check   string `json:"check"`
	Verdict string `json:"verdict"`
	Reason  string `json:"reason"`
}

// Refusal is the error of a run that was not allowed to go on.
type Refusal struct { //nolint:errname // it is a refusal rather than a failure
	Check  string // the value of the check label in metrics
	Reason string // what is wrong, where, and what to do
}

func (r *Refusal) Error() string { return r.Check + ": " + r.Reason }

// Refuse returns a *Refusal with a formatted reason.
func Refuse(check, format string, args ...any) error {
	return &Refusal{Check: check, Reason: display.Printable(fmt.Sprintf(format, args...))}
}

// The kinds of steps.
const (
	StepCompact    = "compact"
	StepDefrag     = "defrag"
	StepMoveLeader = "move_leader"
	StepPrune      = "prune_events"
	StepDisarm     = "disarm"
	StepSnapshot   = "snapshot"
)

// Step is one change to etcd, or one snapshot, with its result.
type Step struct {
	Kind        string    `json:"kind"`
	Member      string    `json:"member,omitempty"` // empty if the step applies to the whole cluster
	Description string    `json:"description"`
	StartedAt   time.Time `json:"started_at"`
	FinishedAt  time.Time `json:"finished_at"`

	// BeforeBytes and AfterBytes are the member's database size. For a compaction, they are the largest size in
	// use among the voters. For a snapshot, AfterBytes is the size of the file.
	BeforeBytes int64  `json:"before_bytes,omitempty"`
	AfterBytes  int64  `json:"after_bytes,omitempty"`
	Keys        int64  `json:"keys,omitempty"`     // deleted, or saved in a snapshot
	Revision    int64  `json:"revision,omitempty"` // compacted to, saved in a snapshot, or of the last delete
	File        string `json:"file,omitempty"`     // path of the snapshot, or its name in an object store
	Error       string `json:"error,omitempty"`

	memberID  uint64
	epoch     int         // history.History.Epoch when the revisions that the step refers to were read
	tentative bool        // a planned step whose sizes depend on the steps before it
	isNeeded  func() bool // if set, reports whether the newest observation still calls for the step
}

// memberStep returns a step that applies to one member.
func memberStep(kind string, m etcd.MemberState, description string) *Step {
	return &Step{Kind: kind, Member: m.DisplayName(), Description: description, memberID: m.ID}
}

func (s *Step) duration() time.Duration { return s.FinishedAt.Sub(s.StartedAt).Round(time.Millisecond) }

// Result describes what a finished step did.
func (s *Step) Result() string {
	switch {
	case s.Error != "":
		return fmt.Sprintf("failed after %s: %s", s.duration(), s.Error)
	case s.Kind == StepDefrag:
		return fmt.Sprintf("%s -> %s in %s", display.Size(s.BeforeBytes), display.Size(s.AfterBytes), s.duration())
	case s.Kind == StepPrune:
		return fmt.Sprintf("%d keys deleted in %s", s.Keys, s.duration())
	case s.Kind == StepSnapshot:
		return fmt.Sprintf("%s written and verified in %s", display.Size(s.AfterBytes), s.duration())
	default:
		return fmt.Sprintf("done in %s", s.duration())
	}
}

// ReclaimedBytes returns the number of bytes by which the run has shrunk the databases.
func (r *Report) ReclaimedBytes() (sum int64) {
	for _, s := range r.Steps {
		if s.Kind == StepDefrag && s.Error == "" {
			sum += max(s.BeforeBytes-s.AfterBytes, 0)
		}
	}
	return sum
}

// PrunedKeys returns the number of keys that the run has deleted.
func (r *Report) PrunedKeys() (sum int64) {
	for _, s := range r.Steps {
		if s.Kind == StepPrune {
			sum += s.Keys
		}
	}
	return sum
}

// CompletedChange reports whether the run has completed a step other than a transfer of leadership.
func (r *Report) CompletedChange() bool {
	return slices.ContainsFunc(r.Steps, func(s Step) bool { return s.Error == "" && s.Kind != StepMoveLeader })
}

// finish sets the outcome from the error that ended the run.
func (r *Report) finish(err error) {
	refusal, isRefusal := errors.AsType[*Refusal](err)
	r.Err = err

	switch {
	case errors.Is(err, errNoAlarm): // only the run that disarms the alarm counts as a recovery
		r.Outcome, r.Reason, r.Err = NothingToDo, err.Error(), nil
		if len(r.Steps) > 0 {
			r.Reason = "another actor disarmed the NOSPACE alarm after " + english.Plural(len(r.Steps), "step", "")
		}
	case errors.Is(err, errBackupExists):
		r.Outcome, r.Reason, r.Err = NothingToDo, errBackupExists.Error(), nil
	case isRefusal:
		r.Outcome, r.RefusedBy, r.Reason = Refused, refusal.Check, refusal.Reason
		r.addRefusal(refusal)
	case err != nil:
		r.Outcome, r.Reason = Failed, err.Error()
	case r.Outcome == Planned:
		r.Reason = "nothing was changed"
	case len(r.Steps) == 0:
		r.Outcome, r.Reason = NothingToDo, cmp.Or(r.Reason, "no step of the plan is needed anymore")
	default:
		r.Outcome, r.Reason = Succeeded, cmp.Or(r.Reason, english.Plural(len(r.Steps), "step", "")+" done")
	}

	const maxReasonLength = 3000 // enough for an explanation with two commands
	r.Reason = display.Sanitize(r.Reason, maxReasonLength)
	r.FinishedAt = time.Now()
}

func (r *Report) addRefusal(refusal *Refusal) {
	verdict := Verdict{Check: refusal.Check, Verdict: VerdictRefuse, Reason: refusal.Reason}
	if !slices.Contains(r.Checks, verdict) {
		r.Checks = append(r.Checks, verdict)
	}
}

// PrintPlan prints what was observed, the plan, and the checks that warned or refused. The refusal that ended the
// run is left out because it is the run's Reason.
func (r *Report) PrintPlan(w io.Writer) {
	if len(r.Plan) > 0 {
		fmt.Fprintf(w, "Observed: %s\n\nPlan for %s (the run may do less, never more):\n", display.Printable(r.Observed), r.Action)
		for i, line := range r.Plan {
			fmt.Fprintf(w, "  %d. %s\n", i+1, display.Printable(line))
		}
		fmt.Fprintln(w)
	}

	for _, v := range r.Checks {
		switch {
		case v.Verdict == VerdictWarn:
			fmt.Fprintf(w, "warning: %s: %s\n", v.Check, v.Reason)
		case v.Reason != r.Reason:
			fmt.Fprintf(w, "refused: %s: %s\n", v.Check, v.Reason)
		}
	}
}

// Summary returns the outcome and its reason in one line.
func (r *Report) Summary() string {
	if r.Outcome == Refused {
		return fmt.Sprintf("%s: %s: %s", r.Outcome, r.RefusedBy, r.Reason)
	}
	return fmt.Sprintf("%s: %s", r.Outcome, r.Reason)
}

// describeSizes returns a description of the quota and each database's measured size.
func describeSizes(o *etcd.Observation) string {
	var sizes []string
	for _, m := range o.ReachableMembers() {
		sizes = append(sizes, fmt.Sprintf("%s has %s (%s in use)",
			m.DisplayName(), display.Size(m.Status.DBSize), display.Size(m.Status.DBInUse)))
	}
	slices.Sort(sizes)

	quota := "unknown"
	if o.LowestQuota() > 0 {
		quota = display.Size(o.LowestQuota())
	}
	return strings.Join(sizes, ", ") + "; the quota is " + quota
}

// describeMembers lists the members' names in the given order, such as "a, b and c".
func describeMembers(members []etcd.MemberState) string {
	var names []string
	for _, m := range members {
		names = append(names, m.DisplayName())
	}
	return english.WordSeries(names, "and")
}
