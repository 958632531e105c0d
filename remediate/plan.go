// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// DisarmThresholdRatio is the fraction of the lowest quota that the databases must be under before the NOSPACE
// alarm is disarmed automatically. Without this margin, the next writes would raise the alarm again.
const DisarmThresholdRatio = 0.9

// Plan describes everything that a run is allowed to do. The same value is printed, approved, and stored.
type Plan struct {
	// Outage is set for a rescue or a recovery from NOSPACE. Fewer guards apply to an outage than to
	// maintenance.
	Outage bool `json:"outage"`
	// Summary states what was measured. If there are no phases, it explains why there is nothing to do.
	Summary string  `json:"summary"`
	Phases  []Phase `json:"phases"`
	// Revision is the highest revision of any survivor when a rescue was planned.
	Revision int64 `json:"revision,omitempty"`
	// InputsHash identifies the cluster and the policy. An approval becomes invalid when either changes.
	InputsHash string `json:"basis"`
}

// Condition determines when a phase is needed.
type Condition string

// Phase conditions. IfFragmented, IfEventsHelp, and IfPruned also require IfFull to be true.
const (
	Always       Condition = ""
	IfFull       Condition = "full"        // a database is still too large
	IfFragmented Condition = "fragmented"  // a full database has enough free pages to be worth defragmenting
	IfEventsHelp Condition = "events_help" // deleting events is the only remaining way to free enough space
	IfPruned     Condition = "pruned"      // the run has deleted events
)

// Phase allows steps of one kind, under a condition and within limits.
type Phase struct {
	Index       int       `json:"index"`
	Action      string    `json:"action"` // the kind of step that the phase allows
	If          Condition `json:"if,omitempty"`
	Description string    `json:"description"` // human-readable condition and limits

	// Members lists the hex IDs of the members that a defrag phase may defragment, each at most once.
	Members []string `json:"members,omitempty"`
	// MoveLeader allows a defrag phase to transfer leadership before it defragments the leader.
	MoveLeader bool `json:"move_leader,omitempty"`
	// Keep is how much history a wait or compact phase preserves. If it is 0, no history is preserved.
	Keep time.Duration `json:"keep_ns,omitempty"`
	// Prefix is the key prefix under which a prune_events phase deletes events.
	Prefix string `json:"prefix,omitempty"`
	// OlderThan is the minimum age of the events to delete. If it is 0, events of any age may be deleted.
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

// allows reports whether the run can take step s without exceeding the phase's limits.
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

// IsFor reports whether the plan was made for the cluster's current endpoints. Comparing cluster IDs would not
// be enough, because etcd derives the ID from the peer URLs and the cluster token, and different tenants often
// use the same values for both.
func (p *Plan) IsFor(c RunContext) bool { return strings.HasPrefix(p.InputsHash, c.EndpointsHash+"-") }
