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

// flood writes events that are two hours old by their own times.
func (c *cluster) flood(n int, reason string) (keys []string) {
	c.t.Helper()
	for i := range n {
		e := kubernetes.Event{Namespace: fmt.Sprintf("team-%d", i%7), Name: fmt.Sprintf("web-%d", i), Reason: reason, Component: "kubelet", Changed: time.Now().Add(-2 * time.Hour)}
		value, err := kubernetestest.Event(e)
		must(c.t, err)
		keys = append(keys, events+e.Namespace+"/"+e.Name)
		c.put(keys[i], string(value))
	}
	return keys
}

// settled waits until members that have just started are so old that a restarted remediator
// trusts its revision samples: it knows the start of a process to 2 s, and clocks to 1 s.
func settled(started time.Time) { time.Sleep(time.Until(started.Add(8 * time.Second))) }

// TestPrune: only old events are deleted, and none that is written again meanwhile. After kill -9
// a new process deletes the rest.
func TestPrune(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain},
		`name: flood, action: prune_events, matchers: ['alertname="EtcdKeysFlood"'], require_snapshot: "off", prune_events: {prefix: /registry/events/, keys_per_second: 100, min_keys: 100}, `+quick)
	started := time.Now()
	keys := c.flood(1500, "BackOff")
	value := c.keys(keys[0])[keys[0]]
	kept := map[string]string{events + "team-3/other": value} // the name in the value differs
	for _, key := range []string{"/registry/events", "/registry/eventsx/a/b", "/registry/pods/a/b"} {
		kept[key] = value
	}
	for key := range kept {
		c.put(key, value)
	}
	settled(started)
	s := serve(t, c.file, "--mode=enforce", open)
	await(t, "a dry run finds events", func() error { return c.plan("prune_events") })
	s.fire("EtcdKeysFlood")
	await(t, "some are deleted", func() error {
		if n := len(c.keys(events)); n > 1400 {
			return fmt.Errorf("%d events", n)
		}
		return nil
	})
	for i, n := range rand.Perm(len(keys))[:200] {
		c.put(keys[n], value)
		kept[keys[n]] = value
		if i == 100 {
			must(t, s.Kill())
			s = serve(t, c.file, "--mode=enforce", open)
		}
	}
	if run := s.ends(remediate.Succeeded); !has(run, remediate.StepPrune) {
		t.Errorf("the second run deleted nothing: %+v", run)
	}
	if left := c.keys("/registry/"); !maps.Equal(left, kept) {
		t.Errorf("%d keys are left, want %d", len(left), len(kept))
	}
}

// TestRestored: a cluster is restored while no remediator runs, and has more revisions and a
// longer raft log than before when one is started again. New keys have revisions that were
// current long ago, and must not count as old. A snapshot with lost data is not deleted.
func TestRestored(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain},
		`name: flood, action: prune_events, require_snapshot: "off", prune_events: {prefix: /registry/events/, older_than: 20s, accept_opaque_values: true}, `+quick,
		"name: history, action: compact, compact: {keep: 20s}, "+quick, backup)
	settled(time.Now())    // before the first sample
	write := func(n int) { // only the revision shows how old an encrypted event is
		for i := range n {
			c.put(fmt.Sprintf("%sdefault/%d", events, i%20), "k8s:enc:aescbc:v1:key1:secret")
		}
	}
	old := c.succeeds("snapshot").Steps[0].File
	write(50)
	good := c.succeeds("snapshot").Steps[0].File
	before := c.status()
	s := serve(t, c.file)
	planned := func() error {
		if err := c.plan("compact"); err != nil {
			return err
		}
		return c.plan("prune_events")
	}
	await(t, "the revisions are old enough", planned)
	must(t, s.Process.Stop(time.Minute), planned()) // a restart of the remediator alone does not matter

	must(t, c.Restore(t.Context(), old))
	for write(50); c.status().RaftIndex < before.RaftIndex+10 || c.status().Header.Revision < before.Header.Revision+10; {
		write(20)
	}
	c.refuses("keep", "revisions have been recorded for", "compact")
	if _, run := c.run("run", "prune_events", "--yes", "--wait=2s"); len(c.keys(events)) != 20 {
		t.Errorf("%s (%s): %d of 20 new events are left", run.Outcome, run.Reason, len(c.keys(events)))
	}

	must(t, c.Restore(t.Context(), old)) // again: the cluster has fewer revisions than the newest snapshot
	if run := c.succeeds("snapshot"); len(run.Steps[0].Removed) > 0 || !strings.Contains(run.Reason, "was restored or lost data after "+good) {
		t.Errorf("removed %q: %s", run.Steps[0].Removed, run.Reason)
	}
}

func (c *cluster) status() *clientv3.StatusResponse {
	c.t.Helper()
	s, err := c.client().Status(c.t.Context(), c.Endpoints()[0])
	must(c.t, err)
	return s
}

// TestStaleAlerts: alerts that etcd does not confirm change nothing. Either threshold confirms a flood.
func TestStaleAlerts(t *testing.T) {
	t.Parallel()
	c := single(t, flood, pruning, "name: reclaim, "+defrag)
	c.flood(200, "BackOff")
	s := serve(t, c.file, "--mode=enforce", open)

	check := c.expectNoChange()
	for _, alert := range []string{"EtcdKeysFlood", "EtcdAlarmNoSpace", "EtcdFragmented"} {
		if run := s.handles(alert); run.Outcome != remediate.NothingToDo {
			t.Errorf("%s: %s: %s", alert, run.Outcome, run.Reason)
		}
	}
	check()

	for _, threshold := range []string{"min_keys: 100", "min_quota_share: 0.001"} {
		c.flood(200, "BackOff")
		c.configure(nil, strings.Replace(flood, "{}", "{"+threshold+"}", 1))
		s = serve(t, c.file, "--mode=enforce", open)
		s.fire("EtcdKeysFlood")
		s.ends(remediate.Succeeded)
		c.expectCount(events, 0)
	}
}

// TestPruneTakesSnapshot: the required snapshot restores the deleted events, and is taken only once.
func TestPruneTakesSnapshot(t *testing.T) {
	t.Parallel()
	c := flooded(t, lab.Options{Members: 1})
	edit(t, c.file, "require_snapshot: off", "require_snapshot: 24h")

	c.succeeds("prune_events", "--max-keys=5")
	c.expectCount(events, 15)
	c.succeeds("prune_events")
	c.expectCount(events, 0)

	files := c.snapshots()
	if len(files) != 1 {
		t.Fatalf("snapshots: %q, want one", files)
	}
	must(t, c.Restore(t.Context(), files[0]))
	c.expectCount(events, 20)
}

// TestPruneIsConditional: an event that is written after it was read for deletion stays.
func TestPruneIsConditional(t *testing.T) {
	t.Parallel()
	c := single(t, strings.Replace(flood, "{}", "{min_keys: 1}", 1))
	last := slices.Max(c.flood(60, "BackOff")) // three transactions
	proxy := startSlow(t, c.Member(0), "/Txn")
	edit(t, c.file, c.Endpoints()[0], proxy.url)

	s := serve(t, c.file, "--mode=enforce", open)
	s.fire("EtcdKeysFlood")
	proxy.answered(t)
	c.put(last, "written again")
	close(proxy.release)

	s.reaches(remediate.Succeeded)
	c.expectCount(events, 1)
	c.expectCount(last, 1)
}
