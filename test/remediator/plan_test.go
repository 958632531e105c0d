// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
)

// approve approves a run and waits for it to finish.
func (c *cluster) approve(run remediate.Run) (output string) {
	c.t.Helper()
	_, stdout, stderr := command(c.t, "approve", run.ID, "--config.file="+c.file)
	return stdout + stderr
}

// TestPlanListsDeletes checks that a plan mentions only measured sizes, that it says events may be
// deleted, and that the approved run stays within the plan.
func TestPlanListsDeletes(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPrunePolicy)
	c.fillWithEvents("/registry/", 10)
	s := serve(t, c.file, "--mode=approve", allowUnauthenticated)

	check := c.expectNoChange()
	planned := s.fireAndAwait("EtcdAlarmNoSpace")
	_, printed, _ := command(t, "plan", "recover_space", "--config.file="+c.file)
	check()

	expectContains(t, printed,
		fmt.Sprintf("delete at most %d events of any age under %s", c.count(eventsPrefix), eventsPrefix))
	for _, phase := range planned.Plan.Phases {
		expectContains(t, printed, phase.Description)
	}

	status := c.status()
	measured := []string{display.Size(status.DbSize), display.Size(status.DbSizeInUse), "16 MiB"} // the last is the quota
	for _, size := range regexp.MustCompile(`[\d.]+ [KMG]iB`).FindAllString(printed, -1) {
		if !slices.Contains(measured, size) {
			t.Errorf("the plan mentions %s, but etcd reports %q:\n%s", size, measured, printed)
		}
	}

	c.approve(planned)
	run := s.awaitOutcome(remediate.Succeeded)
	for _, step := range run.Steps {
		if phase := planned.Plan.Phases[step.Phase]; phase.Action != step.Action {
			t.Errorf("step %s ran in the phase %q", step.Action, phase.Description)
		}
	}
	c.expectPrunedToTarget()
}

// TestApprovalLimitsRun checks that changes between a plan and its approval cannot make the run do more.
func TestApprovalLimitsRun(t *testing.T) {
	t.Parallel()

	t.Run("more events", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t, strings.Replace(prunePolicy, "{}", "{min_keys: 1, older_than: 1s}", 1))
		c.writeOldEvents(20, "BackOff")
		s := serve(t, c.file, "--mode=approve", allowUnauthenticated)
		s.fire("EtcdKeysFlood")
		planned := s.retryUntil(remediate.AwaitingApproval)

		c.writeOldEvents(50, "BackOff")
		awaitTrue(t, "a new plan would delete all events", func() bool {
			_, run := c.run("plan", "prune_events")
			return len(run.Steps) > 0 && run.Steps[0].Keys == 50
		})
		c.approve(planned)
		c.expectCount(eventsPrefix, 50-20) // the approved plan covers only 20 events
	})

	t.Run("wider policy", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t, recoverPolicy)
		c.fillWithEvents("/registry/", 10)
		s := serve(t, c.file, "--mode=approve", allowUnauthenticated)
		planned := s.fireAndAwait("EtcdAlarmNoSpace")

		edit(t, c.file, recoverPolicy, recoverAndPrunePolicy)
		s.post("/-/reload", "{}")

		defer c.expectNoChange()()
		expectContains(t, c.approve(planned), "has changed since the plan was made")
	})
}

// TestExplicitLimitsUnderNoSpace checks that a limit in the policy also applies under NOSPACE. The refusal names the
// limit, and a manual run can override the limit with a flag while the server is running.
func TestExplicitLimitsUnderNoSpace(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		field string
		value string
		flag  string
	}{
		{field: "older_than", value: "30m", flag: "--older-than=0s"},
		{field: "max_keys", value: "10", flag: "--max-keys=100000"},
	} {
		t.Run(test.field, func(t *testing.T) {
			t.Parallel()
			c := startSingle(t,
				fmt.Sprintf("%s, require_snapshot: 24h, prune_events: {%s: %s}", recoverPolicy, test.field, test.value))
			c.fillWithEvents("/registry/", 10)
			written := c.count(eventsPrefix)

			s := c.startEnforcing()
			run := s.fireAndAwait("EtcdAlarmNoSpace")
			if run.Outcome != remediate.Refused {
				t.Fatalf("%s: %s, want a refusal", run.Outcome, run.Reason)
			}
			expectContains(t, run.Reason, test.field+" prolongs the outage")
			c.expectCount(eventsPrefix, written)

			c.expectSuccess("recover_space", test.flag, "--require-snapshot=off")
			c.awaitRecovery()
			if files := c.snapshots(); len(files) > 0 {
				t.Errorf("snapshots despite --require-snapshot=off: %q", files)
			}
		})
	}
}

// TestWaitingRun checks a run that is waiting because of compact.keep. The run must report why it is
// waiting, keep the history, block neither another cluster nor an operator, and end once it is no longer needed.
func TestWaitingRun(t *testing.T) {
	t.Parallel()
	for name, resolve := range map[string]func(*cluster){
		"quota raised":    (*cluster).raiseQuota,
		"keep overridden": func(c *cluster) { c.expectSuccess("recover_space", "--cluster=lab", "--keep=0s") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startSingle(t, recoverPolicy+", compact: {keep: 1h}",
				strings.Replace(defragPolicy, "[lab]", "[other]", 1))
			other := startFragmented(t)
			edit(t, c.file, "remediation:", "  - {name: other, endpoints: ["+other.Endpoints()[0]+"]}\nremediation:")
			c.fillWithoutFreePages(overwrite)

			s := c.startEnforcing()
			s.fire("EtcdAlarmNoSpace")
			waiting := s.awaitNewestRun("the run is waiting", func(r remediate.Run) bool {
				return hasStep(r, remediate.StepWait)
			})
			expectContains(t, waiting.Steps[len(waiting.Steps)-1].Reason, "compact.keep prolongs the outage", "--keep=0s")

			s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "other"))
			other.awaitDefrag(other.Member(0))
			expectThroughout(t, 7*time.Second, "nothing is compacted", func() bool {
				return c.countLogged(logCompactionFinished, c.Member(0)) == 0
			})

			resolve(c)
			c.awaitRecovery()
			awaitTrue(t, "every run has ended", func() bool {
				return !slices.ContainsFunc(s.runs(), func(r remediate.Run) bool { return !r.Ended() })
			})
		})
	}
}
