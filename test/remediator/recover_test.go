// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// TestRecoverSpace checks, for every etcd version and with authentication, that a cluster filled with events accepts
// writes again even if the remediator is killed after the deletes. The next process deletes nothing more. That process
// must not trust the size in use, which etcd may not update right after a compaction.
func TestRecoverSpace(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Members: 1, TLS: lab.ServerTLS, Version: version, QuotaBytes: quota})
			root := lab.User{Name: "root", Password: "open sesame"}
			must(t, c.EnableAuth(t.Context(), root.Password))
			c.configure(&root, recoverAndPruneAction)
			c.addSetting(`accept_known_issues: ["17780"]`)

			c.writeOldEvents(500, strings.Repeat("BackOff", 3000))

			// Add pods until live data nearly fills the quota so that defragmentation alone is not enough.
			for i := 0; c.status().DbSize < quota-(1<<20); i++ {
				c.put(fmt.Sprint("/registry/pods/default/", i), strings.Repeat("x", 256<<10))
				_, err := c.client().Defragment(t.Context(), c.Endpoints()[0])
				must(t, err)
			}
			c.fillWithHistory()
			pods := c.count("/registry/pods/")

			s := c.startEnforcing()
			s.awaitLog("step finished", "step=prune_events")
			must(t, s.Kill())
			left := c.count(eventsPrefix)

			s = c.startEnforcing()
			c.awaitRecovery()
			c.expectCount(eventsPrefix, left)
			c.expectCount("/registry/pods/", pods)

			must(t, s.Process.Stop(deadline))
			awaitTrue(t, "no lease is left", func() bool {
				leases, err := c.client().Leases(t.Context())
				return err == nil && len(leases.Leases) == 0
			})
		})
	}
}

// TestShippedConfiguration recovers three members with mutual TLS from a flood of new events. The server starts after
// the alarm is raised, and its webhook rejects all alerts because no authentication is configured. It must delete the
// oldest events first, and only as many as necessary.
func TestShippedConfiguration(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)
	c.useShipped(c.Endpoints()[0])

	s := serve(t, c.file, "--mode=enforce")
	if status, _ := s.request("POST", webhookPath, s.notification("firing", floodAlert)); status != 403 {
		t.Errorf("the webhook responded with %d, want 403", status)
	}

	s.awaitRuns(1, "recover_space", remediate.Succeeded)
	c.awaitRecovery()
	c.expectPrunedToTarget()

	deleted := written - c.count(eventsPrefix)
	s.expectMetric("pruned_keys_total", float64(deleted))
	if at := s.metric("last_success_timestamp_seconds", "action=recover_space"); at == 0 {
		t.Error("the metrics do not show when the recovery succeeded")
	}

	// Events are numbered from oldest to newest. The deletion order is approximate, so check only the oldest
	// three-quarters of the events that should be gone.
	for key := range c.keys(eventsPrefix) {
		if number, _ := strconv.ParseInt(path.Base(key), 10, 64); number < deleted*3/4 {
			t.Fatalf("%d events were deleted, but not %s", deleted, key)
		}
	}
}

// TestRefill fills the database with recent history three times. No events may be deleted, and the waits of
// maintenance must not apply.
func TestRefill(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction)
	c.addSetting(closedWindow)
	edit(t, c.file, "stable_for: 0s", "stable_for: 1h")
	edit(t, c.file, "allow_small_cluster: true", "allow_small_cluster: false")
	c.writeOldEvents(200, strings.Repeat("x", 25<<10)) // enough that deleting them would help
	s := c.startEnforcing()

	for round := range 3 {
		c.fillWithHistory()
		s.awaitRuns(round+1, "recover_space", remediate.Succeeded)
		c.awaitRecovery()
	}
	c.expectCount(eventsPrefix, 200)
}

// TestPhysicalCompaction checks, for every etcd version, that a member is defragmented only after it has
// finished compacting. The second member to receive the compaction request is so slow that the request times
// out. That timeout must not cause events to be deleted.
func TestPhysicalCompaction(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			slowly := []string{"--compaction-batch-limit=1"} // etcd pauses for 10 ms after each batch
			if version < "3.6" {
				slowly = []string{"--experimental-compaction-batch-limit=1"}
			}
			c := start(t, lab.Options{Members: 2, TLS: lab.Plain, Version: version, QuotaBytes: quota})
			second := slices.MaxFunc(c.Members(), byID)
			second.AddArgs(slowly...)
			must(t, second.Restart(t.Context()), c.WaitReady(t.Context()))

			c.writeOldEvents(100, strings.Repeat("x", 50<<10))
			must(t, c.Load(t.Context(), lab.LoadOptions{Keys: 1500, ValueBytes: 20}))
			c.fillWithHistory()

			c.expectSuccess("recover_space", "--prune-events", "--accept-known-issue=17780")
			c.expectCount(eventsPrefix, 100)

			for _, m := range c.Members() {
				log, err := os.ReadFile(m.LogFile())
				must(t, err)
				before, _, _ := strings.Cut(string(log), logDefragStarted)
				if !strings.Contains(before, logCompactionFinished) {
					t.Errorf("%s was defragmented before it had finished the compaction", m.Name())
				}
			}
		})
	}
}

// TestSlowWatcher checks that the compaction waits for a lagging watcher so that the watcher misses no changes.
func TestSlowWatcher(t *testing.T) {
	t.Parallel()
	const writes = 3000 // more than etcd buffers
	c := startSingle(t)

	watch, err := pb.NewWatchClient(c.dial(c.Member(0))).Watch(t.Context())
	must(t, err)
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("watched")}}
	must(t, watch.Send(&pb.WatchRequest{RequestUnion: create}))
	_, err = watch.Recv()
	must(t, err)

	for range writes {
		c.put("watched", strings.Repeat("x", 500))
	}
	c.fillWithHistory()

	run := c.startRun("recover_space")
	run.awaitOutput("give watchers time")

	// Without a slow watcher, the run would compact after 5 seconds.
	expectThroughout(t, 8*time.Second, "nothing is compacted", func() bool {
		return c.countLogged(logCompactionFinished, c.Member(0)) == 0
	})

	for received := 0; received < writes; {
		response, err := watch.Recv()
		if err != nil || response.Canceled {
			t.Fatalf("after %d changes: %v, %v", received, response, err)
		}
		received += len(response.Events)
	}
	run.expect(remediate.Succeeded)
}

// TestMemberAway checks that a member that is down, or cut off from its peers, is skipped and named. When the member
// returns and raises the alarm again, only that member is defragmented, and no events are deleted.
func TestMemberAway(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"down", "cut off"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota, Relay: true}, recoverAndPruneAction)
			c.writeOldEvents(100, strings.Repeat("x", 50<<10))
			c.fillWithHistory()

			away := c.follower()
			away.Isolate()
			if fault == "down" {
				must(t, away.Kill())
			}

			s := c.startEnforcing()
			expectContains(t, s.awaitLog("run finished", "outcome=succeeded"), away.Name())
			c.awaitRecovery()
			c.expectDefrags(0, away)

			away.Rejoin()
			if fault == "down" {
				must(t, away.Restart(t.Context()))
			}
			must(t, c.WaitReady(t.Context()))

			// Only the member that receives a write compares its database with the quota.
			large := &pb.PutRequest{Key: []byte("large"), Value: make([]byte, 1<<20)}
			_, err := pb.NewKVClient(c.dial(away)).Put(t.Context(), large)
			if !errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
				t.Fatalf("a write to the returned member: got %v, want NOSPACE", err)
			}

			s.awaitRuns(2, "recover_space", remediate.Succeeded)
			c.awaitRecovery()
			c.expectCount(eventsPrefix, 100)
			c.expectDefrags(1, c.Members()...)
		})
	}
}

// TestRecoveryNeedsOperator fills the database with custom resources. The run must name the resource and delete
// nothing, and the server must finish the recovery on its own once the operator has made room.
func TestRecoveryNeedsOperator(t *testing.T) {
	t.Parallel()
	deleteReports := func(c *cluster) { // no write follows, so the delete remains the newest revision
		_, err := c.client().Delete(c.t.Context(), reportsPrefix, clientv3.WithPrefix())
		must(c.t, err)
	}

	for _, test := range []struct {
		name     string
		version  string
		makeRoom func(*cluster)
	}{
		{name: "keys deleted", version: "3.6.16", makeRoom: deleteReports},
		{name: "quota raised", version: "3.5.35", makeRoom: (*cluster).raiseQuota}, // reports its quota only in /metrics
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: test.version, QuotaBytes: quota},
				recoverAndPruneAction)
			c.put("/registry/namespaces/ci", "")
			c.writeOldEvents(200, "BackOff")
			c.fillWithReports()
			keys := c.count("/")
			before := c.defrags()

			s := c.startEnforcing()
			expectContains(t, s.awaitLog("run finished", "outcome=failed"), "% reports.example.com",
				"kubectl get reports.example.com --namespace ci", "--quota-backend-bytes")

			s.awaitRuns(2, "recover_space", remediate.Failed)
			c.expectDefrags(before+1, c.Member(0))
			c.expectCount("/", keys)

			test.makeRoom(c)
			c.awaitRecovery()
			c.expectCount(eventsPrefix, 200)
		})
	}
}

// TestEventsBetweenPods checks that events are deleted only if that frees enough database pages to clear
// the alarm, no matter how much of the data they account for. With small pods, each event fits in the unused
// part of a pod's page, so deleting it frees nothing. With large pods, each event spills into a second page.
func TestEventsBetweenPods(t *testing.T) {
	t.Parallel()

	t.Run("small pods", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t)
		c.fillWithPods(2200, 600)
		written := c.count(eventsPrefix)

		report := c.expectOutcome(remediate.Failed, "recover_space", "--prune-events")
		expectContains(t, report.Reason, "% pods")
		c.expectCount(eventsPrefix, written)
	})

	t.Run("large pods", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t)
		c.fillWithPods(3850, 150)

		c.expectSuccess("recover_space", "--prune-events")
		c.awaitRecovery()
		c.expectPrunedToTarget()
	})
}

// TestOtherEventsPrefix checks that events are found under OpenShift's root, across thousands of namespaces.
func TestOtherEventsPrefix(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fillWithEvents("/kubernetes.io/", 5000)

	c.expectSuccess("recover_space", "--prune-events")
	c.awaitRecovery()
	c.expectPrunedToTarget()
	c.expectCount("/kubernetes.io/namespaces/", 5000)
}

// TestEventsOfAnotherAPIServer checks that events under a second prefix are kept until an operator specifies
// that prefix.
func TestEventsOfAnotherAPIServer(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.writeOldEvents(20, "BackOff")
	c.fillWithEvents("/tenants/b/registry/", 10)
	keys := c.count("/")

	report := c.expectOutcome(remediate.Failed, "recover_space", "--prune-events")
	c.expectCount("/", keys)

	paste(t, exitOK, report.Reason, "--events-prefix=/tenants/b/registry/events/", "--yes")
	c.awaitRecovery()
	c.expectCount(eventsPrefix, 20)
}

// TestMaxKeys checks that a recovery deletes nothing if max_keys does not let it delete enough. The command that it
// suggests ends the outage while the server is running.
func TestMaxKeys(t *testing.T) {
	t.Parallel()
	c := startSingle(t, "recover_space: {prune_events: true, max_keys: 10}")
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	s := c.startEnforcing()
	s.awaitMetric("blocked", 1, "check=max_keys")
	c.expectCount(eventsPrefix, written)

	paste(t, exitOK, s.awaitLog("run finished", "check=max_keys"), "--max-keys", "--yes")
	c.awaitRecovery()
	c.expectPrunedToTarget()
	s.awaitMetric("blocked", 0)
}

// TestKeysDeletedDuringRecovery checks that no events are deleted if someone makes room after the compaction.
func TestKeysDeletedDuringRecovery(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fillWithPods(50<<10, 50<<10)
	written := c.count(eventsPrefix)
	proxy := c.interpose(c.Member(0), "/Defragment")

	run := c.startRun("recover_space", "--prune-events")
	proxy.awaitResponse(t)
	_, err := c.client().Delete(t.Context(), "/registry/pods/", clientv3.WithPrefix())
	must(t, err)
	close(proxy.release)
	run.expectRefusal("plan")

	c.expectSuccess("recover_space", "--prune-events")
	c.expectCount(eventsPrefix, written)
}

// TestUnknownQuota checks that only a person may disarm the alarm of a member whose quota cannot be read.
func TestUnknownQuota(t *testing.T) {
	t.Parallel()
	c := startFull(t, lab.Options{Members: 1, Version: "3.5.35", Member: map[int]lab.MemberOptions{0: {GRPCOnly: true}}})
	edit(t, c.file, c.Member(0).HTTPURL(), "http://127.0.0.1:1") // this version reports its quota only in /metrics

	c.startEnforcing().expectBlocked("recover_space", "quota", 0)
	expectWarning(t, c.expectSuccess("recover_space"), "quota")
	c.awaitRecovery()
}

// TestRecoveryAfterRestore restores the full database after a recovery. The next run must compact the same revisions
// and delete the same events again.
func TestRecoveryAfterRestore(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction)
	c.fillWithEvents("/registry/", 10)
	c.expectSuccess("snapshot")

	s := c.startEnforcing()
	s.awaitRuns(1, "recover_space", remediate.Succeeded)

	must(t, c.Restore(t.Context(), c.snapshots()[0]))
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	s.awaitRuns(2, "recover_space", remediate.Succeeded)
	c.awaitRecovery()
	c.expectPrunedToTarget()
}
