// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/kubernetes/kubernetestest"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

// writeOldEvents writes n events whose timestamps are two hours old and returns their keys.
func (c *cluster) writeOldEvents(n int, reason string) (keys []string) {
	c.t.Helper()
	for i := range n {
		e := kubernetes.Event{
			Namespace:     fmt.Sprintf("team-%d", i%7),
			Name:          fmt.Sprintf("web-%d", i),
			Reason:        reason,
			Component:     "kubelet",
			LastTimestamp: time.Now().Add(-2 * time.Hour),
		}
		value, err := kubernetestest.Event(e)
		must(c.t, err)

		keys = append(keys, eventsPrefix+e.Namespace+"/"+e.Name)
		c.put(keys[i], string(value))
	}
	return keys
}

// TestPrune checks that only old events are deleted and that events rewritten during the run are kept.
// After a SIGKILL, a new process deletes the remaining old events.
func TestPrune(t *testing.T) {
	t.Parallel()
	const paced = "{prefix: /registry/events/, keys_per_second: 100, min_keys: 100}"
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain}, strings.Replace(prunePolicy, "{}", paced, 1))
	keys := c.writeOldEvents(1500, "BackOff")
	value := c.keys(keys[0])[keys[0]]

	// These keys hold an old event but must survive. The first key does not match the name in its value, and
	// the others are outside the prefix.
	kept := map[string]string{eventsPrefix + "team-3/other": value}
	for _, key := range []string{"/registry/events", "/registry/eventsx/a/b", "/registry/pods/a/b"} {
		kept[key] = value
	}
	for key := range kept {
		c.put(key, value)
	}

	// Rewrite the events in one transaction so that the run cannot finish first if writes are slow.
	rewrite := func(indexes []int) {
		var puts []clientv3.Op
		for _, i := range indexes {
			puts = append(puts, clientv3.OpPut(keys[i], value))
			kept[keys[i]] = value
		}
		_, err := c.client().Txn(t.Context()).Then(puts...).Commit()
		must(t, err)
	}
	awaitFewerEventsThan := func(n int64) {
		awaitTrue(t, "events are being deleted", func() bool { return c.count(eventsPrefix) < n })
	}
	shuffled := rand.Perm(len(keys))

	c.awaitTrustedUptime()
	s := c.startEnforcing()
	await(t, "a dry run finds events", func() error { return c.plan("prune_events") })
	s.fire("EtcdKeysFlood")
	awaitFewerEventsThan(1400)
	rewrite(shuffled[:100])
	awaitFewerEventsThan(c.count(eventsPrefix))
	must(t, s.Kill())

	s = c.startEnforcing()
	rewrite(shuffled[100:200])

	if run := s.retryUntil(remediate.Succeeded); !hasStep(run, remediate.StepPrune) {
		t.Errorf("the second run deleted nothing: %+v", run)
	}
	if left := c.keys("/registry/"); !maps.Equal(left, kept) {
		t.Errorf("%d keys are left, want %d", len(left), len(kept))
	}
}

// TestRestored restores a cluster while no remediator is running and then advances its revision and
// raft index beyond their previous values. New keys now have revisions that were recorded long ago, but
// the keys must not count as old. A snapshot that contains the lost data must not be rotated out.
func TestRestored(t *testing.T) {
	t.Parallel()
	const opaque = "{prefix: /registry/events/, older_than: 20s, accept_opaque_values: true}"
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain},
		strings.Replace(prunePolicy, "{}", opaque, 1),
		"name: history, action: compact, compact: {keep: 20s}, "+noLimits,
		snapshotPolicy)
	c.awaitTrustedUptime()

	// The age of an encrypted event can be inferred only from its revision.
	write := func(n int) {
		for i := range n {
			c.put(fmt.Sprintf("%sdefault/%d", eventsPrefix, i%20), "k8s:enc:aescbc:v1:key1:secret")
		}
	}

	old := c.expectSuccess("snapshot").Steps[0].File
	write(50)
	good := c.expectSuccess("snapshot").Steps[0].File
	before := c.status()

	s := serve(t, c.file)
	planned := func() error {
		if err := c.plan("compact"); err != nil {
			return err
		}
		return c.plan("prune_events")
	}
	await(t, "the revisions are old enough", planned)
	must(t, s.Process.Stop(deadline), planned()) // restarting only the remediator keeps the samples

	must(t, c.Restore(t.Context(), old))
	hasOvertaken := func() bool {
		now := c.status()
		return now.RaftIndex >= before.RaftIndex+10 && now.Header.Revision >= before.Header.Revision+10
	}
	write(50)
	for !hasOvertaken() {
		write(20)
	}

	c.expectRefusal("keep", "revisions have been recorded for", "compact")

	if _, run := c.run("run", "prune_events", "--yes", "--wait=2s"); len(c.keys(eventsPrefix)) != 20 {
		t.Errorf("%s (%s): %d of 20 new events are left", run.Outcome, run.Reason, len(c.keys(eventsPrefix)))
	}

	// After another restore, the cluster has fewer revisions than the newest snapshot.
	must(t, c.Restore(t.Context(), old))
	run := c.expectSuccess("snapshot")
	if len(run.Steps[0].Removed) > 0 || !strings.Contains(run.Reason, "was restored or lost most of its keys after "+good) {
		t.Errorf("removed %q: %s", run.Steps[0].Removed, run.Reason)
	}
}

// TestStaleAlerts checks that an alert changes nothing unless etcd's state confirms it, and that either threshold
// is enough to confirm an event flood.
func TestStaleAlerts(t *testing.T) {
	t.Parallel()
	c := startSingle(t, prunePolicy, recoverAndPrunePolicy, defragPolicy)
	c.writeOldEvents(200, "BackOff")
	s := c.startEnforcing()

	check := c.expectNoChange()
	for _, alert := range []string{"EtcdKeysFlood", "EtcdAlarmNoSpace", "EtcdFragmented"} {
		if run := s.fireAndAwait(alert); run.Outcome != remediate.NothingToDo {
			t.Errorf("%s: %s: %s", alert, run.Outcome, run.Reason)
		}
	}
	check()

	for _, threshold := range []string{"min_keys: 100", "min_quota_share: 0.001"} {
		c.writeOldEvents(200, "BackOff")
		c.configure(nil, strings.Replace(prunePolicy, "{}", "{"+threshold+"}", 1))
		s = c.startEnforcing()
		s.fire("EtcdKeysFlood")
		s.retryUntil(remediate.Succeeded)
		c.expectCount(eventsPrefix, 0)
	}
}

// TestPruneTakesSnapshot checks that the required snapshot is taken only once and contains the deleted events.
func TestPruneTakesSnapshot(t *testing.T) {
	t.Parallel()
	c := startFlooded(t, lab.Options{Members: 1})
	edit(t, c.file, "require_snapshot: off", "require_snapshot: 24h")

	c.expectSuccess("prune_events", "--max-keys=5")
	c.expectCount(eventsPrefix, 15)
	c.expectSuccess("prune_events")
	c.expectCount(eventsPrefix, 0)

	files := c.snapshots()
	if len(files) != 1 {
		t.Fatalf("snapshots: %q, want one", files)
	}
	must(t, c.Restore(t.Context(), files[0]))
	c.expectCount(eventsPrefix, 20)
}

// TestPruneIsConditional checks that an event survives if it is rewritten after the run has read it
// but before the run deletes it.
func TestPruneIsConditional(t *testing.T) {
	t.Parallel()
	c := startSingle(t, strings.Replace(prunePolicy, "{}", "{min_keys: 1}", 1))
	last := slices.Max(c.writeOldEvents(60, "BackOff")) // in the last of three transactions
	proxy := startStallingProxy(t, c.Member(0), "/Txn")
	edit(t, c.file, c.Endpoints()[0], proxy.url)

	s := c.startEnforcing()
	s.fire("EtcdKeysFlood")
	proxy.awaitResponse(t)
	c.put(last, "written again")
	close(proxy.release)

	s.awaitOutcome(remediate.Succeeded)
	c.expectCount(eventsPrefix, 1)
	c.expectCount(last, 1)
}
