// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"strings"
	"testing"
	"time"
)

// ledgerOf returns a ledger with the given runs of policy p on cluster prod, which are passed oldest first.
func ledgerOf(runs ...Run) (l Ledger) {
	start := time.Now().Add(-time.Hour)
	for i, r := range runs {
		at := start.Add(time.Duration(i) * time.Minute)
		r.ID = string('a' + rune(i))
		r.Cluster = "prod"
		r.Policy = "p"
		r.StartedAt = at
		r.FinishedAt = at
		for _, s := range r.Steps {
			s.StartedAt = at
			s.FinishedAt = at
		}
		l.Runs = append([]*Run{&r}, l.Runs...)
	}
	return l
}

// runThatReclaimed returns a run that reclaimed n of an estimated 100 bytes.
func runThatReclaimed(n int64) Run {
	return Run{
		Outcome: Succeeded,
		Steps:   []*Step{{Action: StepDefrag, BeforeBytes: 100, AfterBytes: 100 - n, Estimate: 100}},
	}
}

// TestBreaker checks that two consecutive ineffective runs open the breaker, and that a resume closes it.
func TestBreaker(t *testing.T) {
	refused := Run{Outcome: Refused}
	recovery := runThatReclaimed(0)
	recovery.Plan = &Plan{Outage: true}

	for _, test := range []struct {
		ledger Ledger
		open   bool
	}{
		{ledger: ledgerOf(runThatReclaimed(5), runThatReclaimed(50), runThatReclaimed(5)), open: false},
		{ledger: ledgerOf(runThatReclaimed(50), runThatReclaimed(5), refused, runThatReclaimed(0)), open: true},
		{ledger: ledgerOf(runThatReclaimed(5), recovery), open: false},
	} {
		if reason := test.ledger.Breaker("prod", "p"); (reason != "") != test.open {
			t.Errorf("got reason %q, want open to be %t", reason, test.open)
		}

		test.ledger.Resumed = time.Now()
		if reason := test.ledger.Breaker("prod", "p"); reason != "" {
			t.Errorf("open after Resume: %s", reason)
		}
	}
}

// TestSnapshots checks that only files that were written and not removed are returned.
func TestSnapshots(t *testing.T) {
	l := ledgerOf(Run{Steps: []*Step{
		{Action: StepSnapshot, File: "a"},
		{Action: StepSnapshot, File: "b"},
		{Action: StepSnapshot, File: "c", Removed: []string{"a"}},
		{Action: StepSnapshot, File: "d", Error: "disk full"},
	}})

	var files []string
	for _, s := range l.Snapshots("prod") {
		files = append(files, s.File)
	}
	if strings.Join(files, " ") != "b c" {
		t.Errorf("got snapshots %v, want b and c", files)
	}
	if len(l.Snapshots("dev")) > 0 {
		t.Error("got the snapshots of another cluster")
	}
}
