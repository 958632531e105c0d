// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// DisarmBelow is the fraction of the lowest quota that databases must be below before the NOSPACE alarm is
// disarmed. Without this margin, the next writes would raise the alarm again.
const DisarmBelow = 0.9

// Plan describes everything that a run is allowed to do. The same value is printed, approved and stored.
type Plan struct {
	// Outage is set for a recovery from NOSPACE or a rescue. Fewer guards apply to those than to maintenance.
	Outage bool `json:"outage"`
	// Summary states what was measured. If there are no phases, it explains why there is nothing to do.
	Summary string  `json:"summary"`
	Phases  []Phase `json:"phases"`
	// Revision is the highest revision of any survivor when a rescue was planned.
	Revision int64 `json:"revision,omitempty"`
	// Basis identifies the cluster and the policy. An approval becomes invalid when either changes.
	Basis string `json:"basis"`
}

// Condition determines when a phase is needed.
type Condition string

// The conditions of a phase. IfFragmented, IfEventsHelp and IfPruned also require IfFull to be true.
const (
	Always       Condition = ""
	IfFull       Condition = "full"        // a database is still too large
	IfFragmented Condition = "fragmented"  // a member reports free pages
	IfEventsHelp Condition = "events_help" // deleting events is the only remaining way to free enough space
	IfPruned     Condition = "pruned"      // the run has deleted events
)

// Phase allows steps of one kind, under a condition and within limits.
type Phase struct {
	Index       int       `json:"index"`
	Action      string    `json:"action"` // the kind of its steps
	If          Condition `json:"if,omitempty"`
	Description string    `json:"description"` // human-readable condition and limits

	// Members lists the IDs, in hex, of the members that a defrag phase may defragment, once each.
	Members []string `json:"members,omitempty"`
	// MoveLeader allows a defrag phase to transfer leadership before it defragments the leader.
	MoveLeader bool `json:"move_leader,omitempty"`
	// Keep is how much history a wait or compact phase preserves. If it is 0, no history is preserved.
	Keep time.Duration `json:"keep_ns,omitempty"`
	// Prefix is the key prefix below which a prune_events phase deletes events.
	Prefix string `json:"prefix,omitempty"`
	// OlderThan is the minimum age of the deleted events. If it is 0, events of any age may be deleted.
	OlderThan time.Duration `json:"older_than_ns,omitempty"`
	// MaxKeys is the maximum number of events to delete.
	MaxKeys int64 `json:"max_keys,omitempty"`
}

// Add appends phases to the plan and sets their Index.
func (p *Plan) Add(phases ...Phase) {
	for _, phase := range phases {
		phase.Index = len(p.Phases)
		p.Phases = append(p.Phases, phase)
	}
}

// allows reports whether one more step of a run is within the limits of the phase.
func (p Phase) allows(run *Run, s *Step) bool {
	switch s.Action {
	case StepWait: // a defrag phase may first have to wait for a compaction to finish
		return p.Action == StepWait || p.Action == StepDefrag
	case StepMoveLeader:
		return p.MoveLeader && slices.Contains(p.Members, s.MemberID)
	case StepDefrag:
		repeated := slices.ContainsFunc(run.Steps, func(earlier *Step) bool {
			return earlier.Phase == p.Index && earlier.Action == StepDefrag && earlier.MemberID == s.MemberID
		})
		return p.Action == StepDefrag && slices.Contains(p.Members, s.MemberID) && !repeated
	case StepPrune:
		return p.Action == StepPrune && run.Pruned()+s.Keys <= p.MaxKeys
	default:
		return p.Action == s.Action
	}
}

// tentativeSteps returns the steps that the phase may take once earlier phases are done.
func (p Phase) tentativeSteps(o *etcd.Observation) []*Step {
	if p.Action != StepDefrag {
		return []*Step{{Action: p.Action, Reason: p.Description, Keys: p.MaxKeys, Tentative: true}}
	}

	var steps []*Step
	for _, id := range p.Members {
		s := &Step{Action: p.Action, MemberID: id, Reason: p.Description, Tentative: true}
		if m, _ := Target(o, s); m.Up() {
			s.Member = m.Name
			s.URL = m.URL
			steps = append(steps, s)
		}
	}
	return steps
}

// IsFor reports whether the plan was made for the cluster's current endpoints. Comparing cluster IDs would
// not be enough, because etcd derives the ID from the peer URLs and a token, which tenants often share.
func (p *Plan) IsFor(c RunContext) bool { return strings.HasPrefix(p.Basis, c.Address+"-") }
