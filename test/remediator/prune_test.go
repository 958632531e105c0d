// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// encrypted is a value that is encrypted at rest.
const encrypted = "k8s:enc:aescbc:v1:key1:secret"

// TestPrune checks that an alert deletes old events and nothing else.
func TestPrune(t *testing.T) {
	t.Parallel()
	c := startSingle(t, pruneAction)
	keys := c.writeOldEvents(200, strings.Repeat("x", 10<<10)) // more than a tenth of the quota
	old := c.keys(keys[0])[keys[0]]

	// The first key does not match the name in its value, and the last three are outside the prefix.
	kept := map[string]string{
		eventsPrefix + "team-3/other":     old,
		eventsPrefix + "team-3/garbage":   "not an event",
		eventsPrefix + "team-3/encrypted": encrypted,
		eventsPrefix + "team-3/1":         string(c.newEvent("/registry/", "team-3", 1, 10).ValueBytes()), // not old
		"/registry/events":                old,
		"/registry/eventsx/team-0/web-0":  old,
		"/registry/pods/team-0/web-0":     old,
	}
	for key, value := range kept {
		c.put(key, value)
	}

	// An event that is written while the server is watching is not old, whatever its timestamp says.
	s := c.startEnforcing()
	s.awaitMetric("leader", 1)
	c.put(keys[0], old)
	kept[keys[0]] = old

	s.fire(floodAlert)
	s.awaitRuns(1, "prune_events", remediate.Succeeded)
	if left := c.keys("/registry/"); !maps.Equal(left, kept) {
		t.Fatalf("%sthe keys %q are left, want %q", violation, slices.Sorted(maps.Keys(left)), slices.Sorted(maps.Keys(kept)))
	}
	s.expectMetric("pruned_keys_total", 199)
}

// TestPruneIsConditional checks that an event survives if it is rewritten after the run has read it
// but before the run deletes it.
func TestPruneIsConditional(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	last := slices.Max(c.writeOldEvents(60, "BackOff")) // in the last of three transactions
	proxy := c.interpose(c.Member(0), "/Txn")

	run := c.startRun("prune_events")
	c.holdFirstDelete(proxy, 60)
	c.put(last, "written again")
	close(proxy.release)

	run.expect(remediate.Succeeded)
	c.expectCount(last, 1)
	c.expectCount(eventsPrefix, 1)
}

// TestPruneLimits checks the flags that limit or widen what a manual run deletes. The member allows fewer operations
// per transaction than the run tries at first.
func TestPruneLimits(t *testing.T) {
	t.Parallel()
	c := startFlooded(t, lab.Options{Members: 1, Args: []string{"--max-txn-ops=10"}})
	c.expectOutcome(remediate.NothingToDo, "prune_events", "--older-than=3h")

	c.expectSuccess("prune_events", "--max-keys=5")
	c.expectCount(eventsPrefix, 15)
	c.expectSuccess("prune_events")
	c.expectCount(eventsPrefix, 0)

	// Encrypted values may be anything, unless the prefix is known to hold only events.
	const otherPrefix = "/registry/example.com/events/"
	c.put(eventsPrefix+"default/a", encrypted)
	c.put(otherPrefix+"default/a", encrypted)
	c.expectRefusal("values", "prune_events", "--older-than=0s")
	c.expectRefusal("values", "prune_events", "--older-than=0s", "--accept-opaque-values", "--events-prefix="+otherPrefix)

	c.expectSuccess("prune_events", "--older-than=1s", "--accept-opaque-values")
	c.expectCount("/registry/", 1)

	expectCommand(t, exitUsage, "run", "prune_events", "--yes", "--config.file="+c.file, "--events-prefix=/registry/")
}

// TestCompactKeepsHistory checks that a manual compaction waits until it knows a revision that is old enough.
func TestCompactKeepsHistory(t *testing.T) {
	t.Parallel()
	const keep = 3 * time.Second
	c := startSingle(t)

	sentAt := map[int64]time.Time{} // by revision
	write := func() {
		now := time.Now()
		written, err := c.client().Put(t.Context(), "counter", "")
		must(t, err)
		sentAt[written.Header.Revision] = now
	}

	write()
	run := c.startRun("compact", "--keep="+keep.String())
	awaitTrue(t, "the run has ended", func() bool {
		write()
		return run.hasEnded()
	})

	step := run.expect(remediate.Succeeded).Steps[0]
	if age := step.StartedAt.Sub(sentAt[step.Revision]); age < keep {
		t.Errorf("%sthe run compacted to a revision that was %s old", violation, age)
	}
	if n := c.countLogged(logCompactionFinished, c.Member(0)); n != 1 {
		t.Errorf("etcd has compacted %d times", n)
	}
}

// TestRestored restores a cluster while the server is suspended, and then advances its revision and raft index beyond
// their previous values. New keys now have revisions that were recorded long ago, but they must not count as old.
func TestRestored(t *testing.T) {
	t.Parallel()
	const age = 20 * time.Second
	c := startSingle(t, fmt.Sprintf("prune_events: {older_than: %s}, compact: {keep: %[1]s}", age))
	c.addSetting("events: {accept_opaque_values: true}")
	snapshot := filepath.Join(t.TempDir(), "old.db")
	must(t, c.Snapshot(t.Context(), snapshot))

	// The age of an encrypted event can be inferred only from its revision.
	write := func() {
		for i := range 20 {
			c.put(fmt.Sprintf("%sdefault/%d", eventsPrefix, i), encrypted+strings.Repeat("x", 100<<10))
		}
	}
	write()

	s := c.startEnforcing()
	s.awaitMetric("leader", 1)
	expectThroughout(t, age, "nothing runs without an alert", func() bool { return s.metric("runs_total") == 0 })
	must(t, s.Signal(syscall.SIGSTOP))
	before := c.status()

	must(t, c.Restore(t.Context(), snapshot))
	write()
	for now := c.status(); now.RaftIndex < before.RaftIndex+10 || now.Header.Revision < before.Header.Revision+10; now = c.status() {
		c.put("counter", "")
	}

	must(t, s.Signal(syscall.SIGCONT))
	s.fire(floodAlert)
	s.fire(stalledAlert)
	s.expectBlocked("prune_events", "age", 0)
	s.expectBlocked("compact", "age", 0)
}
