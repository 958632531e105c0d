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

// reclaimed returns a run that reclaimed n of an estimated 100 bytes.
func reclaimed(n int64) Run {
	return Run{
		Outcome: Succeeded,
		Steps:   []*Step{{Action: StepDefrag, BeforeBytes: 100, AfterBytes: 100 - n, Estimate: 100}},
	}
}

// TestBreaker checks that two consecutive ineffective runs open the breaker, and that a resume closes it.
func TestBreaker(t *testing.T) {
	refused := Run{Outcome: Refused}
	recovery := reclaimed(0)
	recovery.Plan = &Plan{Outage: true}

	for _, test := range []struct {
		ledger Ledger
		open   bool
	}{
		{ledger: ledgerOf(reclaimed(5), reclaimed(50), reclaimed(5)), open: false},
		{ledger: ledgerOf(reclaimed(50), reclaimed(5), refused, reclaimed(0)), open: true},
		{ledger: ledgerOf(reclaimed(5), recovery), open: false},
	} {
		if why := test.ledger.Breaker("prod", "p"); (why != "") != test.open {
			t.Errorf("got reason %q, want open to be %t", why, test.open)
		}

		test.ledger.Resumed = time.Now()
		if why := test.ledger.Breaker("prod", "p"); why != "" {
			t.Errorf("open after Resume: %s", why)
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
