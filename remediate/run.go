// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// Outcome is the result of a run.
type Outcome string

// The outcomes of a run. A run in progress has an empty outcome.
const (
	Succeeded        Outcome = "succeeded"
	Failed           Outcome = "failed"
	Refused          Outcome = "refused"
	Planned          Outcome = "planned"
	NothingToDo      Outcome = "nothing_to_do"
	Interrupted      Outcome = "interrupted"
	AwaitingApproval Outcome = "awaiting_approval"
	Expired          Outcome = "expired"
)

// Outcomes lists all outcomes so that their metrics can be initialized.
var Outcomes = []Outcome{Succeeded, Failed, Refused, Planned, NothingToDo, Interrupted, AwaitingApproval, Expired}

// The kinds of triggers.
const (
	TriggerAlert  = "alert"
	TriggerManual = "hand"
)

// Trigger describes what started a run.
type Trigger struct {
	Kind        string `json:"kind"`
	Alert       string `json:"alert"`
	Fingerprint string `json:"fingerprint"`
	By          string `json:"by,omitempty"` // who started a manual run or approved the plan

	FiringSince time.Time `json:"firing_since,omitzero"` // time of the first notification since the alert last resolved
}

// The verdicts of a guard.
const (
	VerdictAllow  = "allow"
	VerdictRefuse = "refuse"
	VerdictError  = "error" // the guard could not be evaluated, which counts as a refusal
)

// Verdict is the result of one guard.
type Verdict struct {
	Guard      string        `json:"guard"`
	Verdict    string        `json:"verdict"`
	Reason     string        `json:"reason"`            // for VerdictAllow, an optional warning
	RetryAfter time.Duration `json:"ends_ns,omitempty"` // time until the refusal may clear; 0 if unknown
}

// Run is one execution of an action on one cluster. Runs are stored and shown by the API.
type Run struct {
	ID          string    `json:"id"`
	Cluster     string    `json:"cluster"`
	Policy      string    `json:"policy"` // empty for a manual run with the action's defaults
	Action      string    `json:"action"`
	Mode        string    `json:"mode"`
	Trigger     Trigger   `json:"trigger"`
	AcceptedAt  time.Time `json:"accepted_at"`
	StartedAt   time.Time `json:"started_at,omitzero"`
	FinishedAt  time.Time `json:"finished_at,omitzero"`
	Outcome     Outcome   `json:"outcome"`
	Interrupted bool      `json:"interrupted"`
	Reason      string    `json:"reason"`
	Plan        *Plan     `json:"plan,omitempty"`
	Warnings    []string  `json:"warnings,omitempty"`
	Verdicts    []Verdict `json:"guards"`
	Steps       []*Step   `json:"steps"`

	// Progress describes the current step. It is set only in API responses.
	Progress string `json:"progress,omitempty"`

	// RefusedBy is the name of the guard that refused the run.
	RefusedBy string `json:"-"`
	// RetryAfter is the time until the refusal may clear, or 0 if that is unknown.
	RetryAfter time.Duration `json:"-"`
	// StepRejected is set if a defragmentation failed with an error that is not transient.
	StepRejected bool `json:"-"`
	// StalledFingerprint is the cluster's Fingerprint after a recovery failed to free enough space. The
	// recovery is not worth retrying until the fingerprint changes.
	StalledFingerprint string `json:"-"`

	IgnoreCooldown bool          `json:"ignore_cooldown,omitempty"`
	ExpiresAt      time.Time     `json:"expires_at,omitzero"` // approval deadline
	Waited         time.Duration `json:"waited_ns,omitempty"` // time that does not count toward max_duration
}

// BudgetKey identifies the cooldown and the budget that the run counts toward; see config.Policy.BudgetKey.
func (r *Run) BudgetKey() string { return config.Policy{Name: r.Policy, Action: r.Action}.BudgetKey() }

// Ended reports whether the run has a final outcome.
func (r *Run) Ended() bool { return r.Outcome != "" && r.Outcome != AwaitingApproval }

// HasStartedChanges reports whether the run has started any step other than a wait, including a snapshot. Only
// such runs can count toward the cooldown and the budget.
func (r *Run) HasStartedChanges() bool {
	for _, s := range r.Steps {
		if !s.StartedAt.IsZero() && s.Action != StepWait {
			return true
		}
	}
	return false
}

// Reclaimed returns the number of bytes by which the run has shrunk the databases.
func (r *Run) Reclaimed() int64 {
	var sum int64
	for _, s := range r.Steps {
		if s.Action == StepDefrag && s.Succeeded() {
			sum += max(s.BeforeBytes-s.AfterBytes, 0)
		}
	}
	return sum
}

// EstimatedReclaimBytes returns the number of bytes that the started steps were expected to reclaim.
func (r *Run) EstimatedReclaimBytes() int64 {
	var sum int64
	for _, s := range r.Steps {
		if !s.StartedAt.IsZero() {
			sum += s.EstimatedReclaimBytes
		}
	}
	return sum
}

// Pruned returns the number of keys that the run has deleted.
func (r *Run) Pruned() int64 {
	var sum int64
	for _, s := range r.Steps {
		hasRun := !s.StartedAt.IsZero() && !s.FinishedAt.IsZero()
		if s.Action == StepPrune && hasRun {
			sum += s.Keys
		}
	}
	return sum
}

// Outage reports whether the run is a recovery from NOSPACE or a rescue, rather than maintenance.
func (r *Run) Outage() bool { return r.Plan != nil && r.Plan.Outage }

// IsRescue reports whether the run takes a snapshot because the cluster has lost quorum.
func (r *Run) IsRescue() bool { return r.Outage() && r.Action == config.ActionSnapshot }

// Manual reports whether an operator started the run.
func (r *Run) Manual() bool { return r.Trigger.Kind == TriggerManual }

// LastSuccessfulStep returns the last successful step of the given kind, or nil if there is none.
func (r *Run) LastSuccessfulStep(kind string) *Step {
	for _, s := range slices.Backward(r.Steps) {
		if s.Action == kind && s.Succeeded() {
			return s
		}
	}
	return nil
}

// HasCompletedStep reports whether the run has completed a step of the given kind for a member in a phase.
// A member ID of 0 matches any member.
func (r *Run) HasCompletedStep(phase Phase, kind string, member uint64) bool {
	return slices.ContainsFunc(r.Steps, func(s *Step) bool {
		sameMember := member == 0 || s.MemberID == etcd.FormatID(member)
		return s.Phase == phase.Index && s.Action == kind && sameMember && s.Succeeded()
	})
}
