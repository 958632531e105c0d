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

// approve approves a run and waits for its end.
func (c *cluster) approve(run remediate.Run) (output string) {
	c.t.Helper()
	_, stdout, stderr := command(c.t, "approve", run.ID, "--config.file="+c.file)
	return stdout + stderr
}

// TestPlanTellsOfDeletes: the plan has only measured sizes and says that events may be deleted. The
// approved run stays within it.
func TestPlanTellsOfDeletes(t *testing.T) {
	t.Parallel()
	c := single(t, pruning)
	c.fillWithEvents("/registry/", 10)
	s := serve(t, c.file, "--mode=approve", open)

	check := c.expectNoChange()
	planned := s.handles("EtcdAlarmNoSpace")
	_, printed, _ := command(t, "plan", "recover_space", "--config.file="+c.file)
	check()

	mentions(t, printed, fmt.Sprintf("delete at most %d events of any age below %s", c.count(events), events))
	for _, phase := range planned.Plan.Phases {
		mentions(t, printed, phase.Description)
	}
	status := c.status()
	measured := []string{display.Size(status.DbSize), display.Size(status.DbSizeInUse), "16 MiB"}
	for _, size := range regexp.MustCompile(`[\d.]+ [KMG]iB`).FindAllString(printed, -1) {
		if !slices.Contains(measured, size) {
			t.Errorf("the plan says %s, and etcd reports %q:\n%s", size, measured, printed)
		}
	}

	c.approve(planned)
	run := s.reaches(remediate.Succeeded)
	for _, step := range run.Steps {
		if phase := planned.Plan.Phases[step.Phase]; phase.Action != step.Action {
			t.Errorf("step %s ran in the phase %q", step.Action, phase.Description)
		}
	}
	c.expectPrunedToTarget()
}

// TestApprovalLimitsRun: what happens between a plan and its approval cannot make the run do more.
func TestApprovalLimitsRun(t *testing.T) {
	t.Parallel()

	t.Run("more events", func(t *testing.T) {
		t.Parallel()
		c := single(t, strings.Replace(flood, "{}", "{min_keys: 1, older_than: 1s}", 1))
		c.flood(20, "BackOff")
		s := serve(t, c.file, "--mode=approve", open)
		s.fire("EtcdKeysFlood")
		planned := s.ends(remediate.AwaitingApproval)

		c.flood(50, "BackOff")
		await(t, "a new plan would delete all", isTrue(func() bool {
			_, run := c.run("plan", "prune_events")
			return len(run.Steps) > 0 && run.Steps[0].Keys == 50
		}))
		c.approve(planned)
		c.expectCount(events, 30)
	})

	t.Run("wider policy", func(t *testing.T) {
		t.Parallel()
		c := single(t, full)
		c.fillWithEvents("/registry/", 10)
		s := serve(t, c.file, "--mode=approve", open)
		planned := s.handles("EtcdAlarmNoSpace")

		edit(t, c.file, full, pruning)
		s.post("/-/reload", "{}")

		defer c.expectNoChange()()
		mentions(t, c.approve(planned), "has changed since the plan was made")
	})
}

// TestWrittenLimits: a limit in the policy holds under NOSPACE. The refusal names it, and its flag
// lifts it next to the running server.
func TestWrittenLimits(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ field, value, flag string }{
		{field: "older_than", value: "30m", flag: "--older-than=0s"},
		{field: "max_keys", value: "10", flag: "--max-keys=100000"},
	} {
		t.Run(test.field, func(t *testing.T) {
			t.Parallel()
			c := single(t, fmt.Sprintf("%s, require_snapshot: 24h, prune_events: {%s: %s}", full, test.field, test.value))
			c.fillWithEvents("/registry/", 10)
			written := c.count(events)

			s := serve(t, c.file, "--mode=enforce", open)
			s.fire("EtcdAlarmNoSpace")
			mentions(t, s.reaches(remediate.Refused).Reason, test.field+" prolongs the outage")
			c.expectCount(events, written)

			c.succeeds("recover_space", test.flag, "--require-snapshot=off")
			c.awaitRecovery()
			if files := c.snapshots(); len(files) > 0 {
				t.Errorf("snapshots despite --require-snapshot=off: %q", files)
			}
		})
	}
}

// TestWaitingRun: a run that waits for the policy's keep says so, keeps the history, blocks neither
// another cluster nor a person, and ends when its reason is gone.
func TestWaitingRun(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*cluster){
		"quota raised":    (*cluster).raiseQuota,
		"keep overridden": func(c *cluster) { c.succeeds("recover_space", "--cluster=lab", "--keep=0s") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := single(t, full+", compact: {keep: 1h}", "name: reclaim, "+strings.Replace(defrag, "[lab]", "[other]", 1))
			other := fragmented(t)
			edit(t, c.file, "remediation:", "  - {name: other, endpoints: ["+other.Endpoints()[0]+"]}\nremediation:")
			c.fillSolid(overwrite)

			s := serve(t, c.file, "--mode=enforce", open)
			s.fire("EtcdAlarmNoSpace")
			waiting := s.until("it waits", func(r remediate.Run) bool { return has(r, remediate.StepWait) })
			mentions(t, waiting.Steps[len(waiting.Steps)-1].Reason, "compact.keep prolongs the outage", "--keep=0s")

			s.post("/api/v1/alerts", message("firing", "EtcdFragmented", "other"))
			other.awaitDefrag(other.Member(0))
			throughout(t, 7*time.Second, "nothing is compacted", func() bool { return c.logged(compaction, c.Member(0)) == 0 })

			end(c)
			c.awaitRecovery()
			await(t, "every run has ended", isTrue(func() bool {
				return !slices.ContainsFunc(s.runs(), func(r remediate.Run) bool { return !r.Ended() })
			}))
		})
	}
}
