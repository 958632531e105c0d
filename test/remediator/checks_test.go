// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// checksFile holds the two lists of checks, relative to the root of the repository.
const checksFile = "remediate/checks.go"

// checkRows returns the source of a function in checksFile, and of each row in its list by the check's name.
func checkRows(t *testing.T, function string) (body string, rows map[string]string) {
	t.Helper()
	source, err := os.ReadFile("../../" + checksFile)
	must(t, err)

	body = regexp.MustCompile(`(?s)\nfunc ` + function + `\(.*?\n}`).FindString(string(source))
	rows = map[string]string{}
	for _, row := range regexp.MustCompile(`\{name: "(\w+)",.*\},\n`).FindAllStringSubmatch(body, -1) {
		rows[row[1]] = row[0]
	}

	if len(rows) == 0 {
		t.Fatalf("%s in %s lists no checks", function, checksFile)
	}
	return body, rows
}

// testEachCheck runs one subtest per row of a list of checks. Each subtest sets up a situation that the check objects
// to, and most of them then remove the cause or accept the risk. TestMutants runs each subtest without its row.
func testEachCheck(t *testing.T, function string, tests map[string]func(*testing.T)) {
	_, rows := checkRows(t, function)
	for name := range rows {
		if tests[name] == nil {
			t.Errorf("check %s has no test", name)
		}
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

func TestMaintenanceChecks(t *testing.T) {
	t.Parallel()
	testEachCheck(t, "maintenanceChecks", map[string]func(*testing.T){
		"nospace":       maintenanceNoSpace,
		"defragmenting": maintenanceDefragmenting,
		"corrupt":       maintenanceCorrupt,
		"agreement":     maintenanceAgreement,
		"members":       maintenanceMembers,
		"health":        maintenanceHealth,
		"lag":           maintenanceLag,
		"version":       maintenanceVersion,
		"upgrade":       maintenanceUpgrade,
		"restore":       maintenanceRestore,
		"voters":        maintenanceVoters,
		"permission":    maintenancePermission,
		"disk":          maintenanceDisk,
		"max_pause":     maintenanceMaxPause,
	})
}

func TestNoSpaceChecks(t *testing.T) {
	t.Parallel()
	testEachCheck(t, "noSpaceChecks", map[string]func(*testing.T){
		"defragmenting": noSpaceDefragmenting,
		"corrupt":       noSpaceCorrupt,
		"agreement":     noSpaceAgreement,
		"quorum":        noSpaceQuorum,
		"lag":           noSpaceLag,
		"died":          noSpaceDied,
		"version":       noSpaceVersion,
		"upgrade":       noSpaceUpgrade,
		"restore":       noSpaceRestore,
		"permission":    noSpacePermission,
		"disk":          noSpaceDisk,
		"max_pause":     noSpaceMaxPause,
		"quota":         noSpaceQuota,
	})
}

// expectMaintenanceRefusal checks that a check refuses all three maintenance actions.
func (c *cluster) expectMaintenanceRefusal(check string) {
	c.t.Helper()
	c.expectRefusal(check, "defrag")
	c.expectRefusal(check, "compact", "--keep=0s")
	c.expectRefusal(check, "prune_events")
}

func maintenanceNoSpace(t *testing.T) {
	c := startFragmented(t, 1)
	c.writeOldEvents(20, "BackOff")
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectMaintenanceRefusal("nospace")
}

// expectWaitForOtherDefrag checks that an action waits while another client defragments a follower.
func (c *cluster) expectWaitForOtherDefrag(action string) {
	c.t.Helper()
	follower := c.follower()
	release := c.stallDefrag(follower)
	go c.client().Defragment(c.t.Context(), follower.ClientURL())
	c.awaitDefrag(follower, 1)

	run := c.expectWait(follower.Name()+" is being defragmented", action)
	release()
	run.expect(remediate.Succeeded)
}

func maintenanceDefragmenting(t *testing.T) {
	c := startFragmented(t, 3)
	c.expectWaitForOtherDefrag("defrag")
	c.expectDefrags(1, c.Members()...)
}

func noSpaceDefragmenting(t *testing.T) {
	c := startFull(t, lab.Options{})
	c.expectWaitForOtherDefrag("recover_space")
	c.awaitRecovery()
}

func maintenanceCorrupt(t *testing.T) {
	c := startFragmented(t, 1)
	c.raiseAlarm(pb.AlarmType_CORRUPT)
	c.expectMaintenanceRefusal("corrupt")
}

func noSpaceCorrupt(t *testing.T) {
	c := startSingle(t)
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.raiseAlarm(pb.AlarmType_CORRUPT)
	c.expectRefusal("corrupt", "disarm")
	c.expectRefusal("corrupt", "recover_space")
}

// addStranger adds the endpoint of another cluster to the configuration.
func (c *cluster) addStranger() {
	c.t.Helper()
	edit(c.t, c.file, "endpoints: [", "endpoints: ["+startSingle(c.t).Endpoints()[0]+", ")
}

func maintenanceAgreement(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 2})
	c.addStranger()
	c.expectRefusal("agreement", "prune_events", "--older-than=0s")
}

func noSpaceAgreement(t *testing.T) {
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain})
	c.addStranger()
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectRefusal("agreement", "recover_space")
}

func maintenanceMembers(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	expectContains(t, c.expectRefusal("members", "prune_events"), learner.Name())

	c.configure(nil) // the new configuration includes the learner's endpoint
	c.expectSuccess("prune_events")
}

func maintenanceHealth(t *testing.T) {
	c := startFlooded(t, lab.Options{})
	follower := c.follower()
	must(t, follower.Kill())
	expectContains(t, c.expectRefusal("health", "prune_events"), follower.Name())

	must(t, follower.Restart(t.Context()), c.WaitReady(t.Context()))
	c.expectSuccess("prune_events")
}

// noSpaceQuorum also checks that a snapshot needs neither a quorum nor free space in the database.
func noSpaceQuorum(t *testing.T) {
	c := startFull(t, lab.Options{Members: 2})
	must(t, c.Member(1).Kill())
	c.startRun("recover_space").expectRefusal("quorum")
	c.expectDefrags(0, c.Member(0))

	c.expectSuccess("snapshot")
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}

func maintenanceLag(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1, Relay: true})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.configure(nil)

	learner.Isolate()
	for range 1200 { // more raft entries than a member may fall behind
		c.put("counter", "")
	}
	run := c.expectWait("raft entries behind", "prune_events")

	learner.Rejoin()
	run.expect(remediate.Succeeded)
}

// noSpaceLag cuts off the leader after the recovery has chosen it as the next member to defragment.
func noSpaceLag(t *testing.T) {
	c := startFull(t, lab.Options{Relay: true})
	last := c.Member(c.leader())
	proxy := c.interpose(last, "/MoveLeader")

	run := c.startRun("recover_space")
	proxy.awaitResponse(t)
	last.Isolate()
	close(proxy.release)

	awaitTrue(t, "the run waits for the member", func() bool {
		c.expectDefrags(0, last)
		return strings.Contains(run.output(), last.Name()+" has not caught up")
	})

	last.Rejoin()
	run.expect(remediate.Succeeded)
	c.awaitRecovery()
}

// noSpaceDied kills a member during its defragmentation, as a liveness probe or the OOM killer would. Doing the same
// to the next member would cost the quorum. When the member returns and dies again, the server pauses itself.
func noSpaceDied(t *testing.T) {
	c := startFull(t, lab.Options{})
	victim := c.follower()
	c.stallDefrag(victim)
	s := c.startEnforcing()
	c.awaitDefrag(victim, 1)
	must(t, victim.Kill())

	awaitTrue(t, "the recovery is blocked", func() bool {
		if c.defrags() > 1 {
			t.Fatalf("%sanother member was defragmented after %s had died", violation, victim.Name())
		}
		return s.metric("blocked", "check=died") == 1
	})
	s.expectMetric("paused", 0)

	// The pause gives the test time to stall the member again.
	s.command("pause")
	must(t, victim.Restart(t.Context()), c.WaitReady(t.Context()))
	c.stallDefrag(victim)
	s.command("resume")
	c.awaitDefrag(victim, 2)
	must(t, victim.Kill())

	s.awaitRuns(2, "recover_space", remediate.Failed)
	s.expectPausedItself()

	must(t, victim.Restart(t.Context()), c.WaitReady(t.Context()))
	paste(t, exitOK, s.awaitLog("action is waiting", "check=paused"), "resume")
	c.awaitRecovery()
}

// expectPausedItself checks that the server has paused the cluster after the failure that it has just counted.
func (s *server) expectPausedItself() {
	s.t.Helper()
	s.metric("paused") // this scrape waits until the loop has finished with the run
	if s.metric("paused") != 1 {
		s.t.Fatalf("%sthe server has not paused itself", violation)
	}
}

func maintenanceVersion(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1, Version: "3.4.23"})
	expectContains(t, c.expectRefusal("version", "compact", "--keep=0s"), "--accept-known-issue=17780")

	c.expectSuccess("prune_events") // the issue is about compaction only
	c.expectSuccess("compact", "--keep=0s", "--accept-known-issue=17780")
}

func noSpaceVersion(t *testing.T) {
	c := startFull(t, lab.Options{Members: 1, Version: "3.4.23"})
	expectContains(t, c.expectRefusal("version", "recover_space"), "--accept-known-issue=17780")

	// This version also has issue 20650, which does not apply because no member is catching up.
	c.expectSuccess("recover_space", "--accept-known-issue=17780")
}

func mixedVersions() lab.Options {
	return lab.Options{Members: 2, TLS: lab.Plain, Member: map[int]lab.MemberOptions{1: {Version: "3.5.35"}}}
}

func maintenanceUpgrade(t *testing.T) {
	startFlooded(t, mixedVersions()).expectRefusal("upgrade", "prune_events")
}

// noSpaceUpgrade checks that neither mixed versions nor max_pause stop a recovery.
func noSpaceUpgrade(t *testing.T) {
	c := startFull(t, mixedVersions())
	report := c.expectSuccess("recover_space", "--max-pause=1ms")
	expectWarning(t, report, "upgrade")
	expectWarning(t, report, "max_pause")
	c.awaitRecovery()
}

// expectRefusalAfterRestore replaces the cluster with another one while a run is deleting events. To the run, that
// looks like a restore: the same keys and revisions may now hold other data.
func (c *cluster) expectRefusalAfterRestore(restored *cluster, args ...string) {
	c.t.Helper()
	defer restored.expectNoChange()()
	proxy := c.interpose(c.Member(0), "/Txn")
	events := c.count(eventsPrefix)

	run := c.startRun(args...)
	c.holdFirstDelete(proxy, events)
	proxy.target.Store(restored.Member(0))

	// A run that is deleting events observes the cluster once a second.
	expectThroughout(c.t, 1100*time.Millisecond, "the run waits for the response", func() bool { return len(proxy.responses) == 0 })
	close(proxy.release)
	run.expectRefusal("restore")
}

func maintenanceRestore(t *testing.T) {
	c, restored := startSingle(t), startSingle(t)
	c.writeOldEvents(60, "BackOff")
	restored.writeOldEvents(60, "Started")
	c.expectRefusalAfterRestore(restored, "prune_events")
}

func noSpaceRestore(t *testing.T) {
	c, restored := startSingle(t), startSingle(t)
	c.fillWithEvents("/registry/", 10)
	restored.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectRefusalAfterRestore(restored, "recover_space", "--prune-events")
}

func maintenanceVoters(t *testing.T) {
	c := startFragmented(t, 2)
	edit(t, c.file, "allow_small_cluster: true", "allow_small_cluster: false")
	c.expectRefusal("voters", "defrag")
	c.expectSuccess("defrag", "--allow-small-cluster")
}

// useReader enables authentication and switches to a user who may only read.
func (c *cluster) useReader(actions ...string) {
	c.t.Helper()
	reader := lab.User{Name: "reader", Password: "only reads", Prefix: "/"}
	must(c.t, c.EnableAuth(c.t.Context(), "open sesame", reader))
	c.configure(&reader, actions...)
}

func maintenancePermission(t *testing.T) {
	c := startFragmented(t, 1)
	c.useReader(defragAction)
	c.expectRefusal("permission", "defrag")
	c.expectRefusal("permission", "snapshot")
}

// noSpacePermission uses an etcd version in which any user may compact. Without the check, the run would
// discard the history and then fail to defragment.
func noSpacePermission(t *testing.T) {
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota})
	c.useReader()
	c.fillWithHistory()
	c.expectRefusal("permission", "recover_space", "--accept-known-issue=17780")
}

// expectFullDiskRefusal checks that an action is refused before its first step if the disk of the member that would
// be defragmented last is full. If the free space is unknown, it only warns.
func (c *cluster) expectFullDiskRefusal(action string) {
	c.t.Helper()
	last := c.Member(c.leader())
	setting := fmt.Sprintf("    data_dirs: {%q: /proc}\n", last.ClientURL()) // a file system without free space

	edit(c.t, c.file, "    backups:", setting+"    backups:")
	expectContains(c.t, c.expectRefusal("disk", action), last.Name())

	edit(c.t, c.file, setting, "")
	expectWarning(c.t, c.expectSuccess(action), "disk")
}

func maintenanceDisk(t *testing.T) { startFragmented(t, 2).expectFullDiskRefusal("defrag") }

func noSpaceDisk(t *testing.T) {
	startFull(t, lab.Options{Members: 2}).expectFullDiskRefusal("recover_space")
}

// maintenanceMaxPause blocks the first member for longer than the default max_pause. The run must leave the others
// alone, since Kubernetes controllers that use them would lose their leadership too.
func maintenanceMaxPause(t *testing.T) {
	c := startFragmented(t, 3)
	edit(t, c.file, "max_pause: 5m, ", "")
	first := c.follower()
	release := c.stallDefrag(first)

	run := c.startRun("defrag")
	c.awaitDefrag(first, 1)
	expectThroughout(t, 9*time.Second, "only one member is defragmented at a time", func() bool { return c.defrags() == 1 })
	release()

	reason := run.expectRefusal("max_pause").Reason
	if n := c.defrags(); n != 1 {
		t.Fatalf("%s%d members were defragmented, want 1", violation, n)
	}

	c.expectSuccess("defrag", regexp.MustCompile(`--max-pause=\w+`).FindString(reason))
	c.expectDefrags(1, c.Members()...)
}

// noSpaceMaxPause checks that the only member is not defragmented if a liveness probe is expected to kill it.
func noSpaceMaxPause(t *testing.T) {
	c := startFull(t, lab.Options{Members: 1})
	slow := remediate.Measurement{At: time.Now(), Bytes: quota, Took: 100 * time.Second}
	state, err := json.Marshal(map[string]remediate.State{"lab": {LastDefrag: slow}})
	must(t, err, os.Mkdir(c.stateDir(), 0o700), os.WriteFile(filepath.Join(c.stateDir(), "state.json"), state, 0o600))

	s := c.startEnforcing()
	awaitTrue(t, "the recovery is blocked", func() bool {
		c.expectDefrags(0, c.Member(0))
		return s.metric("blocked", "check=max_pause") == 1
	})

	edit(t, c.file, recoverAction, recoverAction+", defrag: {max_pause: 5m}")
	s.reload("configuration reloaded")
	c.awaitRecovery()
}

// noSpaceQuota checks that only a person may disarm the alarm when the database is at 95% of the quota, and that
// nobody may when the database exceeds the quota.
func noSpaceQuota(t *testing.T) {
	c := startSingle(t, recoverAction)
	c.fillWithReports()

	// restartAt restarts the member with a quota of which the database takes up the given percentage.
	restartAt := func(percent int64) {
		// Defragmenting commits pending writes, which makes the size final.
		_, err := c.client().Defragment(t.Context(), c.Endpoints()[0])
		must(t, err)
		c.restartWithQuota(100 * c.status().DbSize / percent)
	}

	restartAt(110)
	c.expectRefusal("quota", "disarm")

	restartAt(95)
	s := c.startEnforcing()
	reason := s.awaitLog("run finished", "outcome=failed")
	must(t, s.Kill())
	if c.alarms() == 0 {
		t.Fatalf("%sthe server has disarmed the alarm", violation)
	}

	expectContains(t, paste(t, exitOK, reason, "run disarm", "--yes"), "warning: quota")
	c.awaitRecovery()
}
