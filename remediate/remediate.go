// SPDX-License-Identifier: Apache-2.0

// Package remediate plans and executes maintenance and recovery actions on etcd clusters.
//
// An action returns a Plan: a finite list of phases with conditions and limits. The Runner
// executes it in one loop: observe, skip the phase if it is not needed, check the guards, record
// the step, apply it. A run may do less than its plan, never more.
//
// The alert that started a run is only a hint: every step follows from the current state of the
// cluster and is safe to repeat.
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
	// Plan returns everything that a run of c.Policy is allowed to do, given c.Observation. It does not change
	// the cluster.
	Plan(ctx context.Context, c *RunContext) (*Plan, error)
	// Steps returns a phase's next steps, given c.Observation. It returns none if the phase is complete or not
	// needed. It does not change the cluster.
	Steps(ctx context.Context, c *RunContext, phase Phase) ([]*Step, error)
	// Apply executes a step, verifies the result, and records it in s. If ctx is canceled, Apply stops after
	// the current transaction or member.
	Apply(ctx context.Context, c *RunContext, phase Phase, s *Step) error
}

// Guard is a safety check. It is evaluated for all planned steps before the run starts, and again immediately
// before each step.
type Guard struct {
	Name  string   // appears in run records and as the value of the guard label in metrics
	Steps []string // the kinds of steps that the guard checks
	// Check returns nil or a Warning to allow a step, and a *Blocked to refuse it. Any other error means
	// that the guard cannot be evaluated, which also refuses the step.
	Check func(ctx context.Context, c *RunContext, s *Step) error

	MaintenanceOnly bool // the guard does not apply to a recovery from NOSPACE or a rescue
	DuringStep      bool // the guard is also evaluated during long-running steps
}

// Warning is the result of a guard that allows a step despite a risk.
type Warning string //nolint:errname // it is not a failure

func (w Warning) Error() string { return string(w) }

// Warn returns a Warning with a formatted message.
func Warn(format string, args ...any) error { return Warning(fmt.Sprintf(format, args...)) }

// Blocked is a refusal by a guard or an action.
type Blocked struct { //nolint:errname // it is a refusal rather than a failure
	Guard  string // set by the runner if a Guard refuses
	Reason string // what is wrong, where, and what to do
	// RetryAfter is the time until the refusal may clear on its own. It is 0 if that time is unknown or an operator
	// has to act. A run waits for the refusal to clear only if this delay fits in its remaining wait time.
	RetryAfter time.Duration
}

func (b *Blocked) Error() string {
	if b.Guard == "" {
		return b.Reason
	}
	return b.Guard + ": " + b.Reason
}

// Refuse returns a refusal that is not expected to clear on its own.
func Refuse(format string, args ...any) error {
	return &Blocked{Reason: fmt.Sprintf(format, args...)}
}

// RefuseTemporarily returns a refusal that may clear after the given delay. The delay is raised to at least one
// second.
func RefuseTemporarily(after time.Duration, format string, args ...any) error {
	return &Blocked{Reason: fmt.Sprintf(format, args...), RetryAfter: max(after, time.Second)}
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

// Step is one operation in a run, with its result. Steps are stored and shown by the API.
type Step struct {
	Action     string    `json:"action"` // one of the Step constants
	Phase      int       `json:"phase"`  // index into Plan.Phases
	URL        string    `json:"url"`
	Member     string    `json:"member"`
	MemberID   string    `json:"member_id,omitempty"` // in hex, as etcdctl prints it
	Reason     string    `json:"reason"`
	StartedAt  time.Time `json:"started_at,omitzero"` // zero if the step is only planned or its request was not sent
	FinishedAt time.Time `json:"finished_at,omitzero"`

	// BeforeBytes and AfterBytes are the member's database size before and after the step. For a compaction,
	// they are the largest in-use size among the voters. For a snapshot, AfterBytes is the size of the file.
	BeforeBytes int64 `json:"before_bytes"`
	AfterBytes  int64 `json:"after_bytes"`
	// Keys is the number of keys to delete and, once the step has run, the number that were deleted.
	// For a snapshot, it is the number of keys in the file.
	Keys int64 `json:"keys"`
	// Revision is the revision that the step waited for, compacted to, or saved in a snapshot. For a prune
	// step, it is the revision of the last delete. For a defragmentation during a NOSPACE alarm, it is the
	// compacted revision.
	Revision int64  `json:"revision"`
	Error    string `json:"error"`

	// Tentative marks a planned step that depends on a condition or on earlier steps. It has no sizes.
	Tentative bool `json:"tentative,omitempty"`

	EstimatedReclaimBytes int64    `json:"estimate_bytes,omitempty"` // bytes that the step is expected to reclaim
	File                  string   `json:"file,omitempty"`           // path of the snapshot
	Removed               []string `json:"removed,omitempty"`        // older snapshots that retention deleted
	Warning               string   `json:"warning,omitempty"`        // a problem in a step that succeeded

	// These fields identify the cluster and the state of its raft log when a snapshot was taken. The raft
	// state reveals a restore: a restored cluster may keep its ID and even have a higher revision (etcdutl
	// snapshot restore --bump-revision), but its raft log starts over.
	ClusterID string `json:"cluster_id,omitempty"` // in hex
	RaftTerm  uint64 `json:"raft_term,omitempty"`
	RaftIndex uint64 `json:"raft_index,omitempty"`

	Detail any `json:"-"` // passes data from Action.Steps to Action.Apply
}

// MemberStep returns a step for a member, with a formatted reason.
func MemberStep(kind string, m etcd.MemberState, format string, args ...any) *Step {
	return &Step{
		Action:      kind,
		URL:         m.URL,
		Member:      m.Name,
		MemberID:    etcd.FormatID(m.ID),
		Reason:      fmt.Sprintf(format, args...),
		BeforeBytes: m.Status.DBSize,
	}
}

// Succeeded reports whether the step has succeeded.
func (s *Step) Succeeded() bool { return !s.FinishedAt.IsZero() && s.Error == "" }

// IsDisruptive reports whether the step takes a member out of service or changes the leader.
func (s *Step) IsDisruptive() bool { return s.Action == StepDefrag || s.Action == StepMoveLeader }

// Target returns the member that a step applies to and reports whether it was found. It matches by ID because
// several members may share a URL and a member's endpoint may have changed.
func Target(o *etcd.Observation, s *Step) (etcd.MemberState, bool) {
	for _, m := range o.Members {
		if etcd.FormatID(m.ID) == s.MemberID {
			return m, true
		}
	}
	return etcd.MemberState{}, false
}
