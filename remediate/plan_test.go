// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"strings"
	"testing"
)

// TestUnplannedStepsAreRefused checks that the runner refuses steps that the plan does not allow.
func TestUnplannedStepsAreRefused(t *testing.T) {
	defrag := Phase{Action: StepDefrag, Members: []string{"1"}}
	prune := Phase{Action: StepPrune, MaxKeys: 10}

	for name, test := range map[string]struct {
		phase  Phase
		second Step
	}{
		"member is not in the plan":              {phase: defrag, second: Step{Action: StepDefrag, MemberID: "2"}},
		"same member is defragmented twice":      {phase: defrag, second: Step{Action: StepDefrag, MemberID: "1"}},
		"leadership transfer is not in the plan": {phase: defrag, second: Step{Action: StepMoveLeader, MemberID: "1"}},
		"step does not belong to the phase":      {phase: defrag, second: Step{Action: StepCompact}},
		"too many keys":                          {phase: prune, second: Step{Action: StepPrune, Keys: 1}},
	} {
		f := newFixture()
		f.phase = test.phase
		// The first step uses up the whole phase: its only member, or all of its keys.
		first := Step{Action: test.phase.Action, MemberID: "1", Keys: prune.MaxKeys}
		f.steps = []*Step{&first, &test.second}

		run := f.run(t)
		if run.Outcome != Refused || len(run.Steps) != 1 || !strings.HasSuffix(run.Reason, "is not in the plan") {
			t.Errorf("%s: want a refusal after one step, got %s: %s", name, run.Outcome, run.Reason)
		}
	}
}

// TestLostReservation checks that a run stops if it loses its reservation, for example while the cluster settles.
func TestLostReservation(t *testing.T) {
	f := newFixture("1", "2")
	f.apply = func() { f.reservationErr = &Blocked{Guard: "election", Reason: "lost"} }

	if run := f.run(t); run.RefusedBy != "election" || len(run.Steps) != 1 {
		t.Errorf("want a refusal by the election guard after one step, got %s: %s", run.Outcome, run.Reason)
	}
}
