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

// TestRecoverSpace: with every version of etcd, and with authentication, a cluster that events have
// filled accepts writes again, although the remediator is killed after the deletes. The next process
// needs no new notification and deletes nothing more. It must not trust the size in use, which etcd
// may not lower right after a compaction.
func TestRecoverSpace(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Members: 1, TLS: lab.ServerTLS, Version: version, QuotaBytes: quota})
			root := lab.User{Name: "root", Password: "open sesame"}
			must(t, c.EnableAuth(t.Context(), root.Password))
			c.configure(&root, pruning+`, accept_known_issues: ["17780"]`)

			c.flood(500, strings.Repeat("BackOff", 3000))
			for i := 0; c.status().DbSize < 15<<20; i++ { // so that a defragmentation is not enough
				c.put(fmt.Sprint("/registry/pods/default/", i), strings.Repeat("x", 256<<10))
				_, err := c.client().Defragment(t.Context(), c.Endpoints()[0])
				must(t, err)
			}
			c.fillWithHistory()
			pods := c.count("/registry/pods/")

			s := serve(t, c.file, "--mode=enforce", open)
			s.fire("EtcdAlarmNoSpace")
			s.until("it has deleted events", func(r remediate.Run) bool { return r.Pruned() > 0 })
			must(t, s.Kill())
			left := c.count(events)

			s = serve(t, c.file, "--mode=enforce", open)
			if run := s.reaches(remediate.Succeeded); has(run, remediate.StepPrune) {
				t.Errorf("the steps after a restart: %s", kinds(run))
			}
			c.awaitRecovery()
			c.expectCount(events, left)
			c.expectCount("/registry/pods/", pods)
			if leases, err := c.client().Leases(t.Context()); err != nil || len(leases.Leases) > 0 {
				t.Errorf("leases are left: %v, %v", leases, err)
			}
		})
	}
}

// kinds returns the kinds of the steps of a run, repeated ones once, and without leader moves.
func kinds(run remediate.Run) string {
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
	if got := kinds(run); got != want {
		t.Errorf("the steps were %q, want %q: %s", got, want, run.Reason)
	}
}

// TestShippedPolicy: with the packaged file, a server that starts after the alarm recovers three
// members with mutual TLS from a flood of new events. It deletes the oldest, and no more than needed.
func TestShippedPolicy(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(events)

	shipped, err := os.ReadFile("../../deploy/systemd/etcd_remediator.yml")
	must(t, err, os.WriteFile(c.file, []byte(strings.ReplaceAll(string(shipped), "mode: plan", "mode: enforce")), 0o600))
	edit(t, c.file, "state_dir: /var/lib/etcd_remediator", "state_dir: "+filepath.Join(t.TempDir(), "state"))
	edit(t, c.file, "[http://127.0.0.1:2379]",
		fmt.Sprintf("[%s]\n    tls: {ca_file: %q, cert_file: %q, key_file: %q}", c.Endpoints()[0], c.CAFile(), c.ClientCert(), c.ClientKey()))

	s := serve(t, c.file, "--mode=enforce", open)
	s.post("/api/v1/alerts", message("firing", "EtcdAlarmNoSpace", "default"))
	expectSteps(t, s.reaches(remediate.Succeeded), "wait compact defrag prune_events wait compact defrag disarm")
	c.awaitRecovery()
	c.expectPrunedToTarget()

	deleted := written - c.count(events)
	for key := range c.keys(events) {
		if number, _ := strconv.ParseInt(path.Base(key), 10, 64); number < deleted*3/4 {
			t.Fatalf("%d events were deleted, but not %s", deleted, key)
		}
	}
}

// TestRefill: recent history fills the database three times, and Alertmanager notifies once. Events
// stay, and neither cooldown, budget nor time windows apply.
func TestRefill(t *testing.T) {
	t.Parallel()
	c := single(t, pruning+", cooldown: 6h, max_runs_per_day: 1")
	c.set(closedWindow())
	c.flood(200, strings.Repeat("x", 25<<10)) // enough that deleting them would help
	s := serve(t, c.file, "--mode=enforce", open)

	for round := range 3 {
		c.fillWithHistory()
		if round == 0 {
			s.fire("EtcdAlarmNoSpace")
		}

		s.awaitMetric(`recent_recoveries{cluster="lab",policy="full"}`, float64(round+1))
		c.awaitRecovery()
	}
	c.expectCount(events, 200)
}

// TestPhysicalCompaction: with every version of etcd, a member is defragmented only when it has
// finished the compaction, also the one that gets the request second and is slower. That takes
// longer than a request may, and is no reason to delete events.
func TestPhysicalCompaction(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			slowly := []string{"--compaction-batch-limit=1"} // etcd pauses for 10 ms after each batch
			if version < "3.6" {
				slowly = []string{"--experimental-compaction-batch-limit=1"}
			}
			c := start(t, lab.Options{Members: 2, TLS: lab.Plain, Version: version, QuotaBytes: quota}, pruning)
			second := slices.MaxFunc(c.Members(), func(a, b *lab.Member) int { return cmp.Compare(a.ID(), b.ID()) })
			second.AddArgs(slowly...)
			must(t, second.Restart(t.Context()), c.WaitReady(t.Context()))

			c.flood(100, strings.Repeat("x", 50<<10))
			must(t, c.Load(t.Context(), lab.LoadOptions{Keys: 1500, ValueBytes: 20}))
			c.fillWithHistory()

			expectSteps(t, c.succeeds("recover_space", "--accept-known-issue=17780"), "wait compact defrag disarm")
			c.expectCount(events, 100)
			for _, m := range c.Members() {
				log, err := os.ReadFile(m.LogFile())
				must(t, err)
				if before, _, _ := strings.Cut(string(log), defragmentation); !strings.Contains(before, compaction) {
					t.Errorf("%s was defragmented before it had finished the compaction", m.Name())
				}
			}
		})
	}
}

// TestSlowWatcher: the compaction waits for a watcher that is behind, so that it misses no change.
func TestSlowWatcher(t *testing.T) {
	t.Parallel()
	const writes = 3000 // more than etcd buffers
	c := single(t, full)

	watch, err := pb.NewWatchClient(c.dial(c.Member(0))).Watch(t.Context())
	must(t, err)
	must(t, watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("watched")}}}))
	_, err = watch.Recv()
	must(t, err)
	for range writes {
		c.put("watched", strings.Repeat("x", 500))
	}
	c.fillWithHistory()

	s := serve(t, c.file, "--mode=enforce", open)
	s.fire("EtcdAlarmNoSpace")
	s.until("it waits", func(r remediate.Run) bool { return has(r, remediate.StepWait) })
	throughout(t, 8*time.Second, "nothing is compacted", func() bool { return c.logged(compaction, c.Member(0)) == 0 })

	for received := 0; received < writes; {
		response, err := watch.Recv()
		if err != nil || response.Canceled {
			t.Fatalf("after %d changes: %v, %v", received, response, err)
		}
		received += len(response.Events)
	}
	c.awaitRecovery()
}

// TestMemberDown: a member that is down is skipped and named. When it returns and raises the alarm
// again, it alone is defragmented, and no event is deleted for it.
func TestMemberDown(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota}, pruning)
	c.flood(100, strings.Repeat("x", 50<<10))
	c.fillWithHistory()
	down := c.Member(2)
	must(t, down.Stop(t.Context()))
	c.leader()

	s := serve(t, c.file, "--mode=enforce", open)
	s.fire("EtcdAlarmNoSpace")
	mentions(t, s.reaches(remediate.Succeeded).Reason, "are skipped", down.Name())
	c.awaitRecovery()

	must(t, down.Restart(t.Context()), c.WaitReady(t.Context()))
	_, err := pb.NewKVClient(c.dial(down)).Put(t.Context(), &pb.PutRequest{Key: []byte("large"), Value: make([]byte, 1<<20)})
	if !errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
		t.Fatalf("a write to the member that has returned: %v", err)
	}

	s.awaitMetric(`recent_recoveries{cluster="lab",policy="full"}`, 2)
	c.awaitRecovery()
	c.expectCount(events, 100)
	for _, m := range c.Members() {
		if count := c.logged(defragmentation, m); count != 1 {
			t.Errorf("%s was defragmented %d times", m.Name(), count)
		}
	}
}

// TestMemberCutOff: a recovery does not defragment a member before it has caught up.
func TestMemberCutOff(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota, Relay: true}, full)
	c.fillWithHistory()
	follower := c.Member((c.leader() + 1) % 3)
	follower.Isolate()

	s := serve(t, c.file, "--mode=enforce", open)
	s.fire("EtcdAlarmNoSpace")
	await(t, "it waits for the member", isTrue(func() bool { return strings.Contains(s.Log(), follower.Name()+" has not caught up") }))
	if c.logged(defragmentation, follower) > 0 {
		t.Errorf("%s was defragmented", follower.Name())
	}

	follower.Rejoin()
	c.awaitRecovery()
}

// TestNoQuorum: a recovery needs a quorum. A snapshot needs neither that nor the lock.
func TestNoQuorum(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, QuotaBytes: quota}, full, backup)
	edit(t, c.file, "enabled: false", "enabled: true")
	c.fillWithHistory()
	must(t, c.Member(1).Kill())

	_, run := c.run("run", "recover_space", "--yes")
	checkRefusal(t, run, "health", "a quorum of 2 voters is needed")

	c.succeeds("snapshot")
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}

// TestOutageOnlyWarns: a wrong clock, mixed versions and max_pause do not stop a recovery.
func TestOutageOnlyWarns(t *testing.T) {
	t.Parallel()
	members := map[int]lab.MemberOptions{0: {ClockSkew: time.Minute}, 1: {Version: "3.5.35"}}
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, QuotaBytes: quota, Member: members}, full+", defrag: {max_pause: 1ms}")
	c.put("kept", strings.Repeat("x", 1<<20))
	c.fillWithHistory()

	run := c.succeeds("recover_space")
	mentions(t, strings.Join(run.Warnings, "\n"), "the clock of m0 differs", "finish the upgrade", "max_pause is 1ms")
	c.awaitRecovery()
}

// TestCannotHelp: custom resources fill the database. The run names them and deletes nothing, and
// the server finishes the recovery by itself once the operator has made room.
func TestCannotHelp(t *testing.T) {
	t.Parallel()
	deleteReports := func(c *cluster) { // the delete stays the newest revision
		_, err := c.client().Delete(c.t.Context(), reports, clientv3.WithPrefix())
		must(c.t, err)
	}

	for _, test := range []struct {
		name     string
		version  string
		makeRoom func(*cluster)
	}{
		{name: "keys deleted", version: "3.6.16", makeRoom: deleteReports},
		{name: "quota raised", version: "3.5.35", makeRoom: (*cluster).raiseQuota}, // only /metrics has the quota
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: test.version, QuotaBytes: quota}, pruning)
			c.put("/registry/namespaces/ci", "")
			c.flood(200, "BackOff")
			c.fillWithReports()
			keys := c.count("/")
			before := c.logged(defragmentation, c.Member(0))

			s := serve(t, c.file, "--mode=enforce", open)
			s.fire("EtcdAlarmNoSpace")
			mentions(t, s.reaches(remediate.Failed).Reason, "% reports.example.com", "kubectl get reports.example.com --namespace ci", "--quota-backend-bytes")
			throughout(t, 18*time.Second, "the defragmentation is not repeated", func() bool { return c.logged(defragmentation, c.Member(0)) == before+1 })
			c.expectCount("/", keys)

			test.makeRoom(c)
			c.awaitRecovery()
			c.expectCount(events, 200)
		})
	}
}

// TestEventsBetweenPods: events are deleted if that ends the alarm, whatever their share of the bytes
// is. Two small pods need two pages with or without their events. A large pod needs a second page
// only because of its event.
func TestEventsBetweenPods(t *testing.T) {
	t.Parallel()

	t.Run("small pods", func(t *testing.T) {
		t.Parallel()
		c := single(t, pruning)
		c.fillWithPods(2200, 600)
		written := c.count(events)

		_, run := c.run("run", "recover_space", "--yes")
		mentions(t, run.Reason, "% pods", "none were deleted")
		c.expectCount(events, written)
	})

	t.Run("large pods", func(t *testing.T) {
		t.Parallel()
		c := single(t, pruning)
		c.fillWithPods(3850, 150)

		c.succeeds("recover_space")
		c.awaitRecovery()
		c.expectPrunedToTarget()
	})
}

// TestOtherEventsPrefix: the events are found below the root of OpenShift, in thousands of namespaces,
// unless a person names another prefix.
func TestOtherEventsPrefix(t *testing.T) {
	t.Parallel()
	c := single(t, pruning)
	c.fillWithEvents("/kubernetes.io/", 5000)

	_, run := c.run("run", "recover_space", "--yes", "--events-prefix=/registry/events/")
	mentions(t, run.Reason, "Nothing was deleted", "--events-prefix=/kubernetes.io/events/")

	c.succeeds("recover_space")
	c.awaitRecovery()
	c.expectPrunedToTarget()
	c.expectCount("/kubernetes.io/namespaces/", 5000)
}

// TestEventsOfAnotherAPIServer: events below a second prefix stay, until a person names it.
func TestEventsOfAnotherAPIServer(t *testing.T) {
	t.Parallel()
	c := single(t, pruning)
	c.flood(20, "BackOff")
	c.fillWithEvents("/tenants/b/registry/", 10)
	keys := c.count("/")

	_, run := c.run("run", "recover_space", "--yes")
	mentions(t, run.Reason, "below /registry/events/ cannot end the alarm", "--events-prefix=/tenants/b/registry/events/")
	c.expectCount("/", keys)

	mentions(t, exits(t, 2, withoutFile(t, nil, "run", "recover_space", "--events-prefix=/tenants/")), "must end with /events/")
	c.succeeds("recover_space", "--events-prefix=/tenants/b/registry/events/")
	c.awaitRecovery()
	c.expectCount(events, 20)
}

// TestRecoveryAfterRestore: the snapshot that a recovery took before its deletes is restored, alarm
// included. The same revisions are then compacted and the same events deleted again.
func TestRecoveryAfterRestore(t *testing.T) {
	t.Parallel()
	c := single(t, full+", require_snapshot: 24h, prune_events: {}")
	c.fillWithEvents("/registry/", 10)
	written := c.count(events)

	s := serve(t, c.file, "--mode=enforce", open)
	s.fire("EtcdAlarmNoSpace")
	expectSteps(t, s.reaches(remediate.Succeeded), "wait compact defrag snapshot prune_events wait compact defrag disarm")
	s.post("/api/v1/alerts", message("resolved", "EtcdAlarmNoSpace", "lab"))

	must(t, c.Restore(t.Context(), c.snapshots()[0]))
	c.expectCount(events, written)
	c.raise(pb.AlarmType_NOSPACE)

	s.fire("EtcdAlarmNoSpace")
	c.awaitRecovery()
	c.expectPrunedToTarget()
}

// TestPrevention: without the alarm, recover_space frees space under the maintenance rules.
func TestPrevention(t *testing.T) {
	t.Parallel()
	c := single(t, pruning+", min_quota_used: 0.5, stable_for: 1ms, compact: {keep: 1s}")
	for range 40 {
		c.put("history", strings.Repeat("x", 256<<10))
	}
	c.flood(200, "BackOff")
	await(t, "the database has grown", isTrue(func() bool { return c.status().DbSize > quota/2 }))

	c.refuses("voters", "the cluster has 1 voter ", "recover_space")
	expectSteps(t, c.succeeds("recover_space", "--allow-small-cluster"), "compact defrag")
	c.expectCount(events, 200)
	if size := c.status().DbSize; size > quota/4 {
		t.Errorf("the database still has %d bytes", size)
	}
}
