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

// The outcomes. It is empty while the run is executed.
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

// Outcomes lists them for metrics that exist from the start.
var Outcomes = []Outcome{Succeeded, Failed, Refused, Planned, NothingToDo, Interrupted, AwaitingApproval, Expired}

// The kinds of triggers.
const (
	TriggerAlert = "alert"
	TriggerHand  = "hand"
)

// Trigger is what started a run.
type Trigger struct {
	Kind        string `json:"kind"`
	Alert       string `json:"alert"`
	Fingerprint string `json:"fingerprint"`
	By          string `json:"by,omitempty"` // the local user of a run by hand

	FiringSince time.Time `json:"firing_since,omitzero"` // the first notification since the alert was last resolved
}

// The verdicts of a guard.
const (
	VerdictAllow  = "allow"
	VerdictRefuse = "refuse"
	VerdictError  = "error" // it could not be evaluated, which refuses
)

// Verdict is the answer of one guard.
type Verdict struct {
	Guard   string        `json:"guard"`
	Verdict string        `json:"verdict"`
	Reason  string        `json:"reason"`            // if it allows, a warning or nothing
	Ends    time.Duration `json:"ends_ns,omitempty"` // until the refusal may end by itself; 0: unknown
}

// Run is one run of an action on one cluster. It is stored, and shown by the API.
type Run struct {
	ID          string    `json:"id"`
	Cluster     string    `json:"cluster"`
	Policy      string    `json:"policy"` // empty: a run by hand with the defaults of the action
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
	Guards      []Verdict `json:"guards"`
	Steps       []*Step   `json:"steps"`

	Progress string `json:"progress,omitempty"` // of the current step; only in answers of the API

	RefusedBy      string        `json:"-"` // the guard
	RetryAfter     time.Duration `json:"-"` // at least one guard refuses for that long
	StepRejected   bool          `json:"-"` // a member could not be defragmented, and not because of a timeout
	StalledAt      string        `json:"-"` // the Fingerprint of the cluster, if another attempt is useless until it changes
	IgnoreCooldown bool          `json:"ignore_cooldown,omitempty"`
	ExpiresAt      time.Time     `json:"expires_at,omitzero"` // of a run that awaits approval
	Waited         time.Duration `json:"waited_ns,omitempty"` // does not count for max_duration
}

// Account identifies the cooldown and the budget of the run, as Policy.Account does.
func (r *Run) Account() string { return config.Policy{Name: r.Policy, Action: r.Action}.Account() }

// Ended says whether nothing more can come of the run.
func (r *Run) Ended() bool { return r.Outcome != "" && r.Outcome != AwaitingApproval }

// Applied says whether the run started to change the cluster. Such runs count for the
// cooldown and the budget.
func (r *Run) Applied() bool {
	for _, s := range r.Steps {
		if !s.StartedAt.IsZero() && s.Action != StepWait {
			return true
		}
	}
	return false
}

// Reclaimed is by how many bytes the run made databases smaller.
func (r *Run) Reclaimed() int64 {
	var sum int64
	for _, s := range r.Steps {
		if s.Action == StepDefrag && s.Done() {
			sum += max(s.BeforeBytes-s.AfterBytes, 0)
		}
	}
	return sum
}

// Estimated is how many bytes the steps should have reclaimed.
func (r *Run) Estimated() int64 {
	var sum int64
	for _, s := range r.Steps {
		if !s.StartedAt.IsZero() {
			sum += s.Estimate
		}
	}
	return sum
}

// Pruned is how many keys the run deleted.
func (r *Run) Pruned() int64 {
	var sum int64
	for _, s := range r.Steps {
		if s.Action == StepPrune && !s.StartedAt.IsZero() && !s.FinishedAt.IsZero() {
			sum += s.Keys
		}
	}
	return sum
}

// Outage reports whether the run follows the rules for NOSPACE or a rescue.
func (r *Run) Outage() bool { return r.Plan != nil && r.Plan.Outage }

// Rescues reports whether the run takes a snapshot because the cluster has lost its quorum.
func (r *Run) Rescues() bool { return r.Outage() && r.Action == config.ActionSnapshot }

// Manual reports whether a person has started the run.
func (r *Run) Manual() bool { return r.Trigger.Kind == TriggerHand }

// Last returns the last step of a kind that has succeeded; nil if there is none.
func (r *Run) Last(kind string) *Step {
	for _, s := range slices.Backward(r.Steps) {
		if s.Action == kind && s.Done() {
			return s
		}
	}
	return nil
}

// Did reports whether a step of a kind has succeeded in a phase, for a member; 0: for any.
func (r *Run) Did(phase Phase, kind string, member uint64) bool {
	return slices.ContainsFunc(r.Steps, func(s *Step) bool {
		sameMember := member == 0 || s.MemberID == etcd.FormatID(member)
		return s.Phase == phase.Index && s.Action == kind && sameMember && s.Done()
	})
}
