// SPDX-License-Identifier: Apache-2.0

//go:build slow

package remediator

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
)

// mutant is the remediator without one safety rule.
type mutant struct {
	name        string
	test        string // must fail with a violation
	file        string // relative to the root of the repository
	text        string // must occur in the file exactly once
	replacement string
}

// otherMutants removes the rules that are not rows in a list of checks.
var otherMutants = []mutant{
	// An alert only starts a look at the cluster.
	{"prune_threshold", "TestStaleAlerts", "remediate/prune.go", "if count >= minEvents {", "if true {"},
	{"defrag_threshold", "TestDefragThresholds", "remediate/defrag.go", "case m.ReclaimableBytes() < max(minReclaimable, 1):", "case false:"},
	{"token", "TestBearerToken", "remediate/server/http.go", `if want != "" &&`, "if false &&"},
	{"authentication", "TestOtherAuthentication", "remediate/server/webhook.go", "if s.Enforce &&", "if false &&"},

	// The cluster is read again before each step, and a run does no more than it showed.
	{"observe_again", "TestChangeBeforeConfirmation/corruption", "remediate/run.go", "apply func() error) error {\n\tr.observe(ctx)", "apply func() error) error {"},
	{"limits", "TestChangeBeforeConfirmation/cluster", "remediate/run.go", "r.checkLimits(s), ", ""},

	// Defragmentation.
	{"leader_last", "TestDefrag", "remediate/defrag.go", "slices.Concat(members[:i], members[i+1:], members[i:i+1])", "members"},
	{"move_leader", "TestDefrag", "remediate/defrag.go", "mayLead := ", "mayLead := true || "},
	{"same_member", "TestOtherMemberResponds", "internal/etcd/client.go", "if status.MemberID != member {", "if false {"},
	{"stop_at_failure", "TestDefragStopsAtFailure", "remediate/defrag.go", "if done[m.ID], err = r.defragMember(ctx, m, isNeeded); err != nil {", "if done[m.ID], _ = r.defragMember(ctx, m, isNeeded); false {"},
	{"one_death", "TestDeathInMaintenance", "remediate/server/loop.go", "remediate.IsMaintenance(a.Action) || deaths", "deaths"},
	{"two_deaths", "TestNoSpaceChecks/died", "remediate/server/loop.go", "deaths >= 2", "deaths >= 3"},

	// Pruning and ages.
	{"conditional_delete", "TestPruneIsConditional", "internal/etcd/mutate/delete.go", "If(unchanged...)", "If(unchanged[:0]...)"},
	{"only_events", "TestPrune", "remediate/events/filter.go", "err == nil && kubernetes.IsKeyOf(key, event)", "err == nil"},
	{"encrypted", "TestPruneLimits", "remediate/events/filter.go", "f.AcceptOpaque && ", ""},
	{"events_prefix", "TestPruneLimits", "remediate/events/filter.go", " && kubernetes.HoldsOnlyEvents(f.Prefix)", ""},
	{"prune_by_hand", "TestSuggestedCommands", "cmd/etcd_remediator/overrides.go", "PruneEvents = o.pruneEvents", "PruneEvents = s.Actions.RecoverSpace.PruneEvents || o.pruneEvents"},
	{"event_age", "TestPrune", "remediate/events/filter.go", "revision <= f.FirstRevision && ", ""},
	{"forget_revisions", "TestRestored", "remediate/history/history.go", "h.revisions.at(t, h.clocks())", "h.revisions.last.revision, true"},

	// Nothing changes without permission.
	{"unknown_quota", "TestUnknownQuota", "remediate/checks.go", "return m.Quota == 0 })", "return false })"},
	{"dry_run", "TestDryRun", "remediate/run.go", "if r.DryRun || ", "if "},
	{"dry_run_campaign", "TestDryRun", "remediate/server/loop.go", "return !a.DryRun && ", "return "},
	{"confirmation", "TestConfirmation", "remediate/run.go", "!r.Operator.Confirm(r.report)", "!r.Operator.Confirm(r.report) && false"},
	{"pause", "TestPause", "remediate/run.go", "case r.Permit != nil:", "case false:"},
	{"window", "TestWindow", "remediate/server/loop.go", "case !inWindow:", "case !inWindow && false:"},
	{"cooldown", "TestCooldown", "remediate/server/loop.go", "case time.Now().Before(cooldownEnd):", "case false:"},
	{"stable", "TestStableFor", "remediate/cluster.go", "case required == 0:", "case true:"},

	// The last good backup is never lost.
	{"wiped", "TestSnapshotRetention/directory", "remediate/backups.go", "f.keys > 2*newest.keys", "false"},
	{"corrupt_backup", "TestSnapshotRetention/directory", "remediate/snapshot.go", "if isCorrupt {", "if false {"},
	{"own_files", "TestSnapshotCatchesUp/directory", "remediate/backups.go", "f.clusterID != newest.clusterID", "false"},
	{"retain_listed", "TestSnapshotRetention/not_asked_for", "remediate/snapshot.go", " && s.Settings.Actions.Lists(config.ActionSnapshot)", ""},

	// One actor at a time.
	{"standby", "TestPausedLeader", "remediate/server/loop.go", "return l.cluster.Elected(ctx, o)", `return "", nil`},
	{"lock", "TestLostLock", "remediate/run.go", "case r.lock != nil && !r.lock.IsHeld():", "case false:"},

	// Suggested commands work.
	{"suggestions", "TestSuggestedCommands", "remediate/command.go", "args, c.ClusterFlags)", "args)"},
}

// allMutants returns one mutant for each row of the two lists of checks, followed by otherMutants.
func allMutants(t *testing.T) (all []mutant) {
	t.Helper()
	for _, list := range []struct{ name, function, test string }{
		{name: "maintenance", function: "maintenanceChecks", test: "TestMaintenanceChecks"},
		{name: "nospace", function: "noSpaceChecks", test: "TestNoSpaceChecks"},
	} {
		body, rows := checkRows(t, list.function)
		for _, check := range slices.Sorted(maps.Keys(rows)) {
			all = append(all, mutant{
				name:        list.name + "-" + check,
				test:        list.test + "/" + check,
				file:        checksFile,
				text:        body,
				replacement: strings.Replace(body, rows[check], "", 1),
			})
		}
	}
	return append(all, otherMutants...)
}

// TestMutants builds the remediator without each safety rule in turn, and checks that the rule's test then reports a
// violation. A build overlay removes the rule, so the released binary needs no switch for it.
func TestMutants(t *testing.T) {
	mutants := allMutants(t)

	t.Run("with all rules", func(t *testing.T) {
		var tests []string
		for _, m := range mutants {
			tests = append(tests, m.test)
		}
		if output, err := runTests(t, build(t, nil), tests...); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
	})

	results := slices.Repeat([]string{"not run"}, len(mutants))
	t.Run("without", func(t *testing.T) {
		for i, m := range mutants {
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				results[i] = "NOT CAUGHT"
				results[i] = m.expectViolation(t)
			})
		}
	})

	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "RULE\tTEST\tWITHOUT THE RULE")
	for i, m := range mutants {
		fmt.Fprintf(out, "%s\t%s\t%.120s\n", m.name, m.test, results[i])
	}
	must(t, out.Flush())
}

// expectViolation returns the violation that the mutant's test reports. Unrelated failures, such as a member that does
// not start, do not count.
func (m mutant) expectViolation(t *testing.T) string {
	t.Helper()
	file, err := filepath.Abs("../../" + m.file)
	must(t, err)
	source, err := os.ReadFile(file)
	must(t, err)

	if n := strings.Count(string(source), m.text); n != 1 {
		t.Fatalf("%s contains %q %d times, want once", m.file, m.text, n)
	}
	mutated := filepath.Join(t.TempDir(), "mutated.go")
	must(t, os.WriteFile(mutated, []byte(strings.Replace(string(source), m.text, m.replacement, 1)), 0o600))

	output, err := runTests(t, build(t, map[string]string{file: mutated}), m.test)
	if err == nil {
		t.Fatal("the mutant survived")
	}

	found := regexp.MustCompile(violation + "(.*)").FindStringSubmatch(output)
	if found == nil {
		t.Fatalf("the test failed for another reason:\n%s", output)
	}
	return found[1]
}

// build builds the remediator with some files replaced by others, and returns the binary's path.
func build(t *testing.T, replace map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	overlay := filepath.Join(dir, "overlay.json")
	binary := filepath.Join(dir, "etcd_remediator")

	text, err := json.Marshal(map[string]any{"Replace": replace})
	must(t, err, os.WriteFile(overlay, text, 0o600))

	// Use the same settings as make build in order to reuse its build cache.
	cmd := exec.CommandContext(t.Context(), "go", "-C", "../..", "build",
		"-trimpath", "-tags=disable_grpc_modules", "-ldflags=-s -w",
		"-overlay="+overlay, "-o", binary, "./cmd/etcd_remediator")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	expectExit(t, 0, cmd)
	return binary
}

// runTests runs some of this package's tests or subtests against the given remediator binary.
func runTests(t *testing.T, binary string, tests ...string) (string, error) {
	t.Helper()
	pattern := "^" + strings.ReplaceAll(strings.Join(tests, "$|^"), "/", "$/^") + "$"

	cmd := exec.CommandContext(t.Context(), os.Args[0], "-program="+binary, "-test.run="+pattern, "-test.timeout=20m")
	output, err := cmd.CombinedOutput()
	return string(output), err
}
