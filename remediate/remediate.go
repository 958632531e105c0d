// SPDX-License-Identifier: Apache-2.0

// Package remediate changes etcd clusters as a careful operator would.
//
// An action returns a Plan: a finite list of phases with conditions and limits. The Runner
// executes it in one loop: observe, skip the phase if it is not needed, check the guards, record
// the step, apply it. A run may do less than its plan, never more.
//
// The alert that started a run is only a hint: every step follows from the current state of the
// cluster, and is safe to repeat.
package remediate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Action plans and applies the changes of one run.
type Action interface {
	// Plan returns the most that a run of c.Policy may do, given c.Seen. It changes nothing.
	Plan(ctx context.Context, c *RunContext) (*Plan, error)
	// Steps returns the next steps of a phase, given c.Seen: none if the phase is complete or not
	// needed. It changes nothing.
	Steps(ctx context.Context, c *RunContext, phase Phase) ([]*Step, error)
	// Apply executes a step, verifies it, and adds the results to it. If ctx ends, it stops after
	// the current transaction or member.
	Apply(ctx context.Context, c *RunContext, phase Phase, s *Step) error
}

// Guard is a safety check. It is asked about all planned steps before the first one, and again
// right before each step.
type Guard struct {
	Name  string   // in records and metrics
	Steps []string // the kinds of steps that it checks
	// Check returns nil or a Warning to allow a step, a *Blocked to refuse it, and any other error
	// if it cannot be evaluated, which refuses, too.
	Check func(ctx context.Context, c *RunContext, s *Step) error

	MaintenanceOnly bool // it does not apply to a recovery from NOSPACE or a rescue
	DuringStep      bool // it is also asked during long steps
}

// Warning is the answer of a guard that allows a step despite a risk.
type Warning string //nolint:errname // it is not a failure

func (w Warning) Error() string { return string(w) }

// Warn returns a Warning.
func Warn(format string, args ...any) error { return Warning(fmt.Sprintf(format, args...)) }

// Blocked is a refusal by a guard or an action.
type Blocked struct { //nolint:errname // it is a refusal first
	Guard  string // set by the runner if a Guard refuses
	Reason string // what is wrong, where, and what to do
	// After is the time until the refusal may end by itself; 0 if that is unknown or needs a
	// person. Runs by hand wait for it, and alerts are retried then.
	After time.Duration
}

func (b *Blocked) Error() string {
	if b.Guard == "" {
		return b.Reason
	}
	return b.Guard + ": " + b.Reason
}

// Refuse returns a refusal.
func Refuse(format string, args ...any) error {
	return &Blocked{Reason: fmt.Sprintf(format, args...)}
}

// RefuseFor returns a refusal that may end after some time.
func RefuseFor(after time.Duration, format string, args ...any) error {
	return &Blocked{Reason: fmt.Sprintf(format, args...), After: max(after, time.Second)}
}

// AsBlocked returns the refusal in err, if there is one.
func AsBlocked(err error) (*Blocked, bool) { return errors.AsType[*Blocked](err) }

// The kinds of steps. An action may take steps of several kinds.
const (
	StepDefrag     = "defrag"
	StepMoveLeader = "move_leader"
	StepCompact    = "compact"
	StepPrune      = "prune_events"
	StepWait       = "wait"
	StepDisarm     = "disarm"
	StepSnapshot   = "snapshot"
)

// Step is one change to one member, with its result. It is stored, and shown by the API.
type Step struct {
	Action     string    `json:"action"` // one of the kinds above
	Phase      int       `json:"phase"`  // index in the plan
	URL        string    `json:"url"`
	Member     string    `json:"member"`
	MemberID   string    `json:"member_id,omitempty"` // in hex, as etcdctl prints it
	Reason     string    `json:"reason"`
	StartedAt  time.Time `json:"started_at,omitzero"` // zero: only planned
	FinishedAt time.Time `json:"finished_at,omitzero"`
	// BeforeBytes and AfterBytes are the size of the member's database; of a compaction the
	// largest size in use.
	BeforeBytes int64  `json:"before_bytes"`
	AfterBytes  int64  `json:"after_bytes"`
	Keys        int64  `json:"keys"`     // to delete, and afterwards: deleted
	Revision    int64  `json:"revision"` // of a wait, a compaction, the last delete or a snapshot; for a defragmentation under NOSPACE the compacted one
	Error       string `json:"error"`

	// Tentative marks a planned step that depends on the result of earlier ones. It has no sizes.
	Tentative bool `json:"tentative,omitempty"`

	Estimate int64    `json:"estimate_bytes,omitempty"` // that the step should reclaim
	File     string   `json:"file,omitempty"`           // of a snapshot
	Removed  []string `json:"removed,omitempty"`        // older snapshots that retention deleted
	Warning  string   `json:"warning,omitempty"`        // what a person must do although the step succeeded

	// The cluster of a snapshot, and its raft log at that time. A restored cluster may keep
	// its id and get a higher revision (etcdutl snapshot restore --bump-revision), but its raft
	// log starts again.
	ClusterID string `json:"cluster_id,omitempty"` // in hex
	RaftTerm  uint64 `json:"raft_term,omitempty"`
	RaftIndex uint64 `json:"raft_index,omitempty"`

	Detail any `json:"-"` // for the action, from Steps to Apply
}

// MemberStep returns a step on a member.
func MemberStep(kind string, m etcd.MemberState, format string, args ...any) *Step {
	return &Step{
		Action: kind, URL: m.URL, Member: m.Name, MemberID: etcd.FormatID(m.ID),
		Reason: fmt.Sprintf(format, args...), BeforeBytes: m.Status.DBSize,
	}
}

// Done says whether the step succeeded.
func (s *Step) Done() bool { return !s.FinishedAt.IsZero() && s.Error == "" }

// Interrupts says whether the step takes a member out of service or changes the leader.
func (s *Step) Interrupts() bool { return s.Action == StepDefrag || s.Action == StepMoveLeader }

// Target returns the member that a step is for. It compares ids: several members may share a
// URL, and the member may have another endpoint than before.
func Target(o *etcd.Observation, s *Step) (etcd.MemberState, bool) {
	for _, m := range o.Members {
		if etcd.FormatID(m.ID) == s.MemberID {
			return m, true
		}
	}
	return etcd.MemberState{}, false
}
