// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"strings"
	"testing"
	"time"
)

// earlier returns a ledger of runs of the policy p, oldest first. Each has changed the cluster, and
// reclaimed some of 100 bytes.
func earlier(runs ...Run) (l Ledger) {
	start := time.Now().Add(-time.Hour)
	for i, r := range runs {
		at := start.Add(time.Duration(i) * time.Minute)
		r.ID, r.Cluster, r.Policy, r.StartedAt, r.FinishedAt = string('a'+rune(i)), "prod", "p", at, at
		for _, s := range r.Steps {
			s.StartedAt, s.FinishedAt = at, at
		}
		l.Runs = append([]*Run{&r}, l.Runs...)
	}
	return l
}

func reclaimed(n int64) Run {
	return Run{Outcome: Succeeded, Steps: []*Step{{Action: StepDefrag, BeforeBytes: 100, AfterBytes: 100 - n, Estimate: 100}}}
}

// TestBreaker: two poor runs in a row open it, and Resume closes it.
func TestBreaker(t *testing.T) {
	refused := Run{Outcome: Refused}
	recovery := reclaimed(0)
	recovery.Plan = &Plan{Outage: true}

	for _, test := range []struct {
		ledger Ledger
		open   bool
	}{
		{earlier(reclaimed(5), reclaimed(50), reclaimed(5)), false},
		{earlier(reclaimed(50), reclaimed(5), refused, reclaimed(0)), true},
		{earlier(reclaimed(5), recovery), false},
	} {
		if why := test.ledger.Breaker("prod", "p"); (why != "") != test.open {
			t.Errorf("open: %q, want %t", why, test.open)
		}
		test.ledger.Resumed = time.Now()
		if why := test.ledger.Breaker("prod", "p"); why != "" {
			t.Errorf("open after Resume: %s", why)
		}
	}
}

// TestSnapshots: only files that were written and not removed count.
func TestSnapshots(t *testing.T) {
	l := earlier(Run{Steps: []*Step{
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
		t.Errorf("snapshots %v", files)
	}
	if len(l.Snapshots("dev")) > 0 {
		t.Error("steps of another cluster")
	}
}
