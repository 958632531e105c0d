// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
)

// guardsPerLine is how many names are printed per line in the list of guards that allow a run.
const guardsPerLine = 9

// printRun prints a dry run or a finished run.
func printRun(w io.Writer, run *remediate.Run) {
	if run.HasStartedChanges() {
		printSteps(w, run)
	} else {
		printPlan(w, run)
	}
	fmt.Fprintf(w, "\n%s: %s\n", run.Outcome, display.Printable(run.Reason))
}

// printPlan prints a run's plan, its steps, and the guards' verdicts.
func printPlan(w io.Writer, run *remediate.Run) {
	policy := "the action's defaults"
	if run.Policy != "" {
		policy = "policy " + display.Printable(run.Policy)
	}
	fmt.Fprintf(w, "%s on cluster %s, with %s (run %s)\n", run.Action, display.Printable(run.Cluster), policy, run.ID)

	if run.Plan != nil && len(run.Plan.Phases) > 0 {
		fmt.Fprintf(w, "\nObserved\n  %s\n", display.Printable(run.Plan.Summary))
		fmt.Fprintln(w, "\nPlan (the run may do less, never more)")

		table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
		for i, phase := range run.Plan.Phases {
			fmt.Fprintf(table, "  %d.\t%s\t%s\n", i+1, phase.Action, display.Printable(phase.Description))
		}
		_ = table.Flush()
	}

	printSteps(w, run)
	printGuards(w, run)
}

// printSteps prints a run's steps. It omits tentative steps, which may turn out to be unnecessary.
func printSteps(w io.Writer, run *remediate.Run) {
	steps := slices.DeleteFunc(slices.Clone(run.Steps), func(s *remediate.Step) bool { return s.Tentative })
	if len(steps) == 0 {
		return
	}

	fmt.Fprintln(w, "\nSteps")
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for i, s := range steps {
		text := s.Reason
		if !s.FinishedAt.IsZero() {
			text = stepResult(s) + "; " + text
		}
		member := display.Printable(cmp.Or(s.Member, "-"))
		fmt.Fprintf(table, "  %d.\t%s\t%s\t%s\n", i+1, s.Action, member, display.Printable(text))
	}
	_ = table.Flush()
}

// printGuards prints each guard's verdict. Guards that refuse for the same reason share a line.
func printGuards(w io.Writer, run *remediate.Run) {
	if len(run.Verdicts) == 0 {
		return
	}

	var allowing []string
	var refusals []remediate.Verdict
	for _, v := range run.Verdicts {
		if v.Verdict == remediate.VerdictAllow {
			allowing = append(allowing, v.Guard)
			continue
		}

		sameReason := func(other remediate.Verdict) bool { return other.Reason == v.Reason }
		if i := slices.IndexFunc(refusals, sameReason); i >= 0 {
			refusals[i].Guard += " " + v.Guard
		} else {
			refusals = append(refusals, v)
		}
	}

	fmt.Fprintln(w, "\nGuards")
	for names := range slices.Chunk(allowing, guardsPerLine) {
		fmt.Fprintf(w, "  allow    %s\n", strings.Join(names, " "))
	}
	for _, warning := range run.Warnings {
		fmt.Fprintf(w, "  warning  %s\n", display.Printable(warning))
	}
	for _, v := range refusals {
		fmt.Fprintf(w, "  %-8s %s: %s\n", v.Verdict, v.Guard, display.Printable(v.Reason))
	}
}

// stepResult describes what a finished step did.
func stepResult(s *remediate.Step) string {
	took := s.FinishedAt.Sub(s.StartedAt).Round(time.Millisecond)

	switch {
	case s.Error != "":
		return fmt.Sprintf("FAILED after %s: %s", took, s.Error)
	case s.Action == remediate.StepDefrag:
		return fmt.Sprintf("%s -> %s in %s", display.Size(s.BeforeBytes), display.Size(s.AfterBytes), took)
	case s.Action == remediate.StepPrune:
		return fmt.Sprintf("%d keys deleted in %s", s.Keys, took)
	case s.Action == remediate.StepSnapshot:
		return fmt.Sprintf("%s written in %s", display.Size(s.AfterBytes), took)
	default:
		return fmt.Sprintf("done in %s", took)
	}
}
