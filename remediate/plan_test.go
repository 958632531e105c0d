// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"strings"
	"testing"
)

// TestOutsideThePlan checks that the runner refuses steps that the plan does not allow.
func TestOutsideThePlan(t *testing.T) {
	defrag := Phase{Action: StepDefrag, Members: []string{"1"}}
	prune := Phase{Action: StepPrune, MaxKeys: 10}

	for name, test := range map[string]struct {
		phase  Phase
		second Step
	}{
		"another member":       {phase: defrag, second: Step{Action: StepDefrag, MemberID: "2"}},
		"a member twice":       {phase: defrag, second: Step{Action: StepDefrag, MemberID: "1"}},
		"a leader move":        {phase: defrag, second: Step{Action: StepMoveLeader, MemberID: "1"}},
		"another kind of step": {phase: defrag, second: Step{Action: StepCompact}},
		"too many keys":        {phase: prune, second: Step{Action: StepPrune, Keys: 1}},
	} {
		s := newScene()
		s.phase = test.phase
		s.steps = []*Step{{Action: test.phase.Action, MemberID: "1", Keys: 10}, &test.second}

		run := s.run(t)
		if run.Outcome != Refused || len(run.Steps) != 1 || !strings.HasSuffix(run.Reason, "is not in the plan") {
			t.Errorf("%s: want a refusal after one step, got %s: %s", name, run.Outcome, run.Reason)
		}
	}
}

// TestLostTurn checks that a run stops if it loses its lock, for example while the cluster settles.
func TestLostTurn(t *testing.T) {
	s := newScene("1", "2")
	s.apply = func() { s.turnErr = &Blocked{Guard: "election", Reason: "lost"} }

	if run := s.run(t); run.RefusedBy != "election" || len(run.Steps) != 1 {
		t.Errorf("want a refusal by the election guard after one step, got %s: %s", run.Outcome, run.Reason)
	}
}
