// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
)

// TestRecoverSpace checks, for every etcd version and with authentication, that a cluster filled with
// events accepts writes again even if the remediator is killed after the deletes. The next process needs
// no new notification and deletes nothing more. That process must not trust the size in use, which etcd may
// not update right after a compaction.
func TestRecoverSpace(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Members: 1, TLS: lab.ServerTLS, Version: version, QuotaBytes: quota})
			root := lab.User{Name: "root", Password: "open sesame"}
			must(t, c.EnableAuth(t.Context(), root.Password))
			c.configure(&root, recoverAndPrunePolicy+`, accept_known_issues: ["17780"]`)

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
			s.fire("EtcdAlarmNoSpace")
			s.awaitNewestRun("events have been deleted", func(r remediate.Run) bool { return r.Pruned() > 0 })
			must(t, s.Kill())
			left := c.count(eventsPrefix)

			s = c.startEnforcing()
			if run := s.awaitOutcome(remediate.Succeeded); hasStep(run, remediate.StepPrune) {
				t.Errorf("the run after the restart deleted events again: %s", stepKinds(run))
			}
			c.awaitRecovery()
			c.expectCount(eventsPrefix, left)
			c.expectCount("/registry/pods/", pods)
			if leases, err := c.client().Leases(t.Context()); err != nil || len(leases.Leases) > 0 {
				t.Errorf("leases are left: %v, %v", leases, err)
			}
		})
	}
}

// stepKinds lists the kinds of a run's steps, omitting leadership transfers and consecutive duplicates.
func stepKinds(run remediate.Run) string {
	var all []string
	for _, step := range run.Steps {
		if step.Action != remediate.StepMoveLeader {
			all = append(all, step.Action)
		}
	}
	return strings.Join(slices.Compact(all), " ")
}

func expectSteps(t *testing.T, run remediate.Run, want string) {
	t.Helper()
	if got := stepKinds(run); got != want {
		t.Errorf("the steps were %q, want %q: %s", got, want, run.Reason)
	}
}

// TestShippedPolicy uses the packaged configuration to recover three members with mutual TLS from a flood
// of new events. The server starts after the alarm is raised. It must delete the oldest events first, and only
// as many as necessary.
func TestShippedPolicy(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	shipped, err := os.ReadFile("../../deploy/systemd/etcd_remediator.yml")
	must(t, err, os.WriteFile(c.file, []byte(strings.ReplaceAll(string(shipped), "mode: plan", "mode: enforce")), 0o600))
	edit(t, c.file, "state_dir: /var/lib/etcd_remediator", "state_dir: "+filepath.Join(t.TempDir(), "state"))
	tls := fmt.Sprintf("{ca_file: %q, cert_file: %q, key_file: %q}", c.CAFile(), c.ClientCert(), c.ClientKey())
	edit(t, c.file, "[http://127.0.0.1:2379]", "["+c.Endpoints()[0]+"]\n    tls: "+tls)

	s := c.startEnforcing()
	s.post("/api/v1/alerts", notification("firing", "EtcdAlarmNoSpace", "default"))
	expectSteps(t, s.awaitOutcome(remediate.Succeeded), "wait compact defrag prune_events wait compact defrag disarm")
	c.awaitRecovery()
	c.expectPrunedToTarget()

	// Events are numbered from oldest to newest. The deletion order is approximate, so check only the oldest
	// three-quarters of the events that should be gone.
	deleted := written - c.count(eventsPrefix)
	for key := range c.keys(eventsPrefix) {
		if number, _ := strconv.ParseInt(path.Base(key), 10, 64); number < deleted*3/4 {
			t.Fatalf("%d events were deleted, but not %s", deleted, key)
		}
	}
}

// TestRefill fills the database with recent history three times but sends only one notification. No events
// may be deleted, and the cooldown, the budget, and the time windows must not apply.
func TestRefill(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPrunePolicy+", cooldown: 6h, max_runs_per_day: 1")
	c.addSetting(closedWindow())
	c.writeOldEvents(200, strings.Repeat("x", 25<<10)) // enough that deleting them would help
	s := c.startEnforcing()

	for round := range 3 {
		c.fillWithHistory()
		if round == 0 {
			s.fire("EtcdAlarmNoSpace")
		}

		s.awaitMetric(`recent_recoveries{cluster="lab",policy="full"}`, float64(round+1))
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
			c := start(t, lab.Options{Members: 2, TLS: lab.Plain, Version: version, QuotaBytes: quota},
				recoverAndPrunePolicy)
			second := slices.MaxFunc(c.Members(), func(a, b *lab.Member) int { return cmp.Compare(a.ID(), b.ID()) })
			second.AddArgs(slowly...)
			must(t, second.Restart(t.Context()), c.WaitReady(t.Context()))

			c.writeOldEvents(100, strings.Repeat("x", 50<<10))
			must(t, c.Load(t.Context(), lab.LoadOptions{Keys: 1500, ValueBytes: 20}))
			c.fillWithHistory()

			expectSteps(t, c.expectSuccess("recover_space", "--accept-known-issue=17780"), "wait compact defrag disarm")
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
	c := startSingle(t, recoverPolicy)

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

	s := c.startEnforcing()
	s.fire("EtcdAlarmNoSpace")
	s.awaitNewestRun("the run is waiting", func(r remediate.Run) bool { return hasStep(r, remediate.StepWait) })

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
	c.awaitRecovery()
}

// TestMemberDown checks that a member that is down is skipped and named in the run's reason. When the member
// returns and raises the alarm again, only that member is defragmented, and no events are deleted.
func TestMemberDown(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota}, recoverAndPrunePolicy)
	c.writeOldEvents(100, strings.Repeat("x", 50<<10))
	c.fillWithHistory()
	down := c.Member(2)
	must(t, down.Stop(t.Context()))
	c.leader() // waits for an election if the leader was stopped

	s := c.startEnforcing()
	s.fire("EtcdAlarmNoSpace")
	expectContains(t, s.awaitOutcome(remediate.Succeeded).Reason, "are skipped", down.Name())
	c.awaitRecovery()

	must(t, down.Restart(t.Context()), c.WaitReady(t.Context()))
	large := &pb.PutRequest{Key: []byte("large"), Value: make([]byte, 1<<20)}
	_, err := pb.NewKVClient(c.dial(down)).Put(t.Context(), large)
	if !errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
		t.Fatalf("a write to the returned member: got %v, want NOSPACE", err)
	}

	s.awaitMetric(`recent_recoveries{cluster="lab",policy="full"}`, 2)
	c.awaitRecovery()
	c.expectCount(eventsPrefix, 100)
	for _, m := range c.Members() {
		if count := c.countLogged(logDefragStarted, m); count != 1 {
			t.Errorf("%s was defragmented %d times", m.Name(), count)
		}
	}
}

// TestMemberCutOff checks that a recovery does not defragment a member until that member has caught up.
func TestMemberCutOff(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota, Relay: true}, recoverPolicy)
	c.fillWithHistory()
	follower := c.follower()
	follower.Isolate()

	s := c.startEnforcing()
	s.fire("EtcdAlarmNoSpace")
	s.awaitLog(follower.Name() + " has not caught up")
	if c.countLogged(logDefragStarted, follower) > 0 {
		t.Errorf("%s was defragmented", follower.Name())
	}

	follower.Rejoin()
	c.awaitRecovery()
}

// TestNoQuorum checks that a recovery needs a quorum, while a snapshot needs neither a quorum nor the lock.
func TestNoQuorum(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, QuotaBytes: quota}, recoverPolicy, snapshotPolicy)
	enableElection(t, c.file)
	c.fillWithHistory()
	must(t, c.Member(1).Kill())

	_, run := c.run("run", "recover_space", "--yes")
	checkRefusal(t, run, "health", "a quorum of 2 voters is needed")

	c.expectSuccess("snapshot")
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}

// TestGuardsOnlyWarnDuringOutage checks that clock skew, mixed versions, and max_pause do not stop a recovery.
func TestGuardsOnlyWarnDuringOutage(t *testing.T) {
	t.Parallel()
	members := map[int]lab.MemberOptions{0: {ClockSkew: time.Minute}, 1: {Version: "3.5.35"}}
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, QuotaBytes: quota, Member: members},
		recoverPolicy+", defrag: {max_pause: 1ms}")
	c.put("kept", strings.Repeat("x", 1<<20))
	c.fillWithHistory()

	run := c.expectSuccess("recover_space")
	expectContains(t, strings.Join(run.Warnings, "\n"), "the clock of m0 differs",
		"finish the upgrade", "max_pause is 1ms")
	c.awaitRecovery()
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
				recoverAndPrunePolicy)
			c.put("/registry/namespaces/ci", "")
			c.writeOldEvents(200, "BackOff")
			c.fillWithReports()
			keys := c.count("/")
			before := c.countLogged(logDefragStarted, c.Member(0))

			s := c.startEnforcing()
			s.fire("EtcdAlarmNoSpace")
			expectContains(t, s.awaitOutcome(remediate.Failed).Reason, "% reports.example.com",
				"kubectl get reports.example.com --namespace ci", "--quota-backend-bytes")

			// The server checks the cluster again every 15 seconds.
			expectThroughout(t, 18*time.Second, "the defragmentation is not repeated", func() bool {
				return c.countLogged(logDefragStarted, c.Member(0)) == before+1
			})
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
		c := startSingle(t, recoverAndPrunePolicy)
		c.fillWithPods(2200, 600)
		written := c.count(eventsPrefix)

		_, run := c.run("run", "recover_space", "--yes")
		expectContains(t, run.Reason, "% pods", "none were deleted")
		c.expectCount(eventsPrefix, written)
	})

	t.Run("large pods", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t, recoverAndPrunePolicy)
		c.fillWithPods(3850, 150)

		c.expectSuccess("recover_space")
		c.awaitRecovery()
		c.expectPrunedToTarget()
	})
}

// TestOtherEventsPrefix checks that events are found under OpenShift's root, across thousands of namespaces,
// unless an operator specifies another prefix.
func TestOtherEventsPrefix(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPrunePolicy)
	c.fillWithEvents("/kubernetes.io/", 5000)

	_, run := c.run("run", "recover_space", "--yes", "--events-prefix=/registry/events/")
	expectContains(t, run.Reason, "Nothing was deleted", "--events-prefix=/kubernetes.io/events/")

	c.expectSuccess("recover_space")
	c.awaitRecovery()
	c.expectPrunedToTarget()
	c.expectCount("/kubernetes.io/namespaces/", 5000)
}

// TestEventsOfAnotherAPIServer checks that events under a second prefix are kept until an operator specifies
// that prefix.
func TestEventsOfAnotherAPIServer(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPrunePolicy)
	c.writeOldEvents(20, "BackOff")
	c.fillWithEvents("/tenants/b/registry/", 10)
	keys := c.count("/")

	_, run := c.run("run", "recover_space", "--yes")
	expectContains(t, run.Reason, "under /registry/events/ is not expected to clear the alarm",
		"--events-prefix=/tenants/b/registry/events/")
	c.expectCount("/", keys)

	expectContains(t, expectExit(t, exitUsage, commandWithoutConfig(t, nil, "run", "recover_space", "--events-prefix=/tenants/")),
		"must end with /events/")
	c.expectSuccess("recover_space", "--events-prefix=/tenants/b/registry/events/")
	c.awaitRecovery()
	c.expectCount(eventsPrefix, 20)
}

// TestRecoveryAfterRestore restores the snapshot that a recovery took before deleting events, and then raises the
// alarm again. The next run must compact the same revisions and delete the same events again.
func TestRecoveryAfterRestore(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverPolicy+", require_snapshot: 24h, prune_events: {}")
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	s := c.startEnforcing()
	s.fire("EtcdAlarmNoSpace")
	expectSteps(t, s.awaitOutcome(remediate.Succeeded),
		"wait compact defrag snapshot prune_events wait compact defrag disarm")
	s.post("/api/v1/alerts", notification("resolved", "EtcdAlarmNoSpace", "lab"))

	must(t, c.Restore(t.Context(), c.snapshots()[0]))
	c.expectCount(eventsPrefix, written)
	c.raiseAlarm(pb.AlarmType_NOSPACE)

	s.fire("EtcdAlarmNoSpace")
	c.awaitRecovery()
	c.expectPrunedToTarget()
}

// TestPrevention checks that recover_space follows the maintenance rules when there is no alarm.
func TestPrevention(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPrunePolicy+", min_quota_used: 0.5, stable_for: 1ms, compact: {keep: 1s}")
	for range 40 {
		c.put("history", strings.Repeat("x", 256<<10))
	}
	c.writeOldEvents(200, "BackOff")
	awaitTrue(t, "the database has grown", func() bool { return c.status().DbSize > quota/2 })

	c.expectRefusal("voters", "the cluster has 1 voter ", "recover_space")
	expectSteps(t, c.expectSuccess("recover_space", "--allow-small-cluster"), "compact defrag")
	c.expectCount(eventsPrefix, 200)
	if size := c.status().DbSize; size > quota/4 {
		t.Errorf("the database still has %d bytes", size)
	}
}
