// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"strings"
	"testing"
	"time"
)

// ledgerOf returns a ledger that holds the given runs for policy "p" on cluster "prod". Pass the runs oldest first.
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

// runThatReclaimed returns a run that reclaimed n of an estimated 100 bytes. The run is ineffective if n < 10.
func runThatReclaimed(n int64) Run {
	return Run{
		Outcome: Succeeded,
		Steps:   []*Step{{Action: StepDefrag, BeforeBytes: 100, AfterBytes: 100 - n, EstimatedReclaimBytes: 100}},
	}
}

// TestBreaker checks that two consecutive ineffective runs open the breaker and that resuming closes it.
func TestBreaker(t *testing.T) {
	effective := runThatReclaimed(50)
	ineffective := runThatReclaimed(5)

	// The breaker ignores runs that changed nothing, as well as recoveries from an outage.
	refused := Run{Outcome: Refused}
	ineffectiveRecovery := runThatReclaimed(0)
	ineffectiveRecovery.Plan = &Plan{Outage: true}

	for name, test := range map[string]struct {
		ledger   Ledger
		wantOpen bool
	}{
		"an effective run resets the count": {
			ledger: ledgerOf(ineffective, effective, ineffective),
		},
		"a refused run does not reset the count": {
			ledger:   ledgerOf(effective, ineffective, refused, runThatReclaimed(0)),
			wantOpen: true,
		},
		"a recovery does not count": {
			ledger: ledgerOf(ineffective, ineffectiveRecovery),
		},
	} {
		t.Run(name, func(t *testing.T) {
			reason := test.ledger.BreakerOpenReason("prod", "p")
			if open := reason != ""; open != test.wantOpen {
				t.Errorf("got open = %t (reason %q), want %t", open, reason, test.wantOpen)
			}

			test.ledger.ResumedAt = time.Now()
			if reason := test.ledger.BreakerOpenReason("prod", "p"); reason != "" {
				t.Errorf("the breaker is still open after resuming: %s", reason)
			}
		})
	}
}

// TestSnapshots checks that Snapshots returns only files that were written successfully and not removed later.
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
