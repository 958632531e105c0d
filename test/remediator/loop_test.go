// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// closedWindow is a setting that never allows maintenance.
const closedWindow = "windows: [{years: ['2001']}]"

// TestStaleAlerts checks that an alert changes nothing unless etcd's state confirms it.
func TestStaleAlerts(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction, pruneAction, "compact: {}", "defrag: {}")
	c.writeOldEvents(200, "BackOff")
	defer c.expectNoChange()()

	s := c.startEnforcing()
	for _, alert := range []string{`"alertname":"EtcdAlarmNoSpace"`, floodAlert, stalledAlert, fragmentedAlert} {
		s.fire(alert)
	}
	s.expectIdleRun("prune_events", remediate.NothingToDo)
	s.expectIdleRun("defrag", remediate.NothingToDo)
	s.expectBlocked("compact", "age", 0)
	s.expectMetric("runs_total", 0, "action=recover_space")

	s.resolve(stalledAlert)
	s.awaitMetric("blocked", 0)
}

// TestDryRun checks that a server in mode plan writes nothing, not even for an election, and that watching a cluster
// adds nothing to its raft log.
func TestDryRun(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction, "defrag: {every: 1h}")
	c.fragment()
	before := c.status().RaftIndex

	s := serve(t, c.file)
	s.expectIdleRun("defrag", remediate.Planned)
	s.expectMetric("dry_run", 2)

	c.raiseAlarm(pb.AlarmType_NOSPACE)
	s.expectIdleRun("recover_space", remediate.Planned)
	if entries := c.status().RaftIndex - before; entries != 1 {
		t.Fatalf("%s%d raft entries were written, want only the alarm's entry", violation, entries)
	}

	// The dry run does not count as the scheduled run.
	must(t, s.Process.Stop(deadline), c.Disarm(t.Context()))
	c.startEnforcing().awaitRuns(1, "defrag", remediate.Succeeded)
}

// TestPrevention checks that a critical EtcdQuotaLow removes history before the database is full. Once only live data
// is left, the same alert defragments nothing. It never deletes events.
func TestPrevention(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction, pruneAction, "compact: {keep: 1ms}", "defrag: {cooldown: 0s}")
	for i := range 48 {
		c.put(fmt.Sprint("/registry/pods/default/", i%36), strings.Repeat("x", 256<<10)) // a quarter is history
	}
	c.writeOldEvents(200, "BackOff")

	s := c.startEnforcing()
	s.fire(quotaLowAlert)
	s.awaitRuns(1, "defrag", remediate.Succeeded)
	if size := c.status().DbSize; size < quota/2 || size > quota*2/3 {
		t.Errorf("the database has %d bytes, want only the live data", size)
	}

	idleRuns := s.runs("defrag", remediate.NothingToDo)
	s.awaitRuns(idleRuns+1, "defrag", remediate.NothingToDo)
	c.expectDefrags(1, c.Member(0))
	c.expectCount(eventsPrefix, 200)
}

// TestOnlyRecoveryActsUnderNoSpace checks that maintenance does not end an outage whose recovery is only a dry run.
func TestOnlyRecoveryActsUnderNoSpace(t *testing.T) {
	t.Parallel()
	c := startSingle(t, "recover_space: {prune_events: true, dry_run: true}", pruneAction, "compact: {keep: 1ms}", defragAction)
	c.writeOldEvents(200, strings.Repeat("x", 25<<10))
	c.fillWithHistory()
	defer c.expectNoChange()()

	s := c.startEnforcing()
	s.fire(quotaLowAlert)
	s.fire(floodAlert)
	for _, action := range []string{"prune_events", "compact", "defrag"} {
		s.expectBlocked(action, "nospace", 0)
	}
	s.expectIdleRun("recover_space", remediate.Planned)
}

// TestOutageComesFirst checks that a recovery cancels maintenance that is waiting between two members.
func TestOutageComesFirst(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain}, recoverAction, "defrag: {every: 1h, min_reclaimable: 1MiB, settle: 10m}")
	c.fragment()

	s := c.startEnforcing()
	s.awaitLog("step finished", "step=defrag")
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.awaitRecovery()

	s.awaitLog("run finished", "action=defrag", "check=stopped")
	s.expectBlocked("defrag", "cooldown", 2) // one member's defragmentation and the disarming
}

func TestWindow(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 1)
	c.addSetting(closedWindow)
	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "window", 0)

	edit(t, c.file, "'2001'", "'2001:2999'")
	s.reload("configuration reloaded")
	s.fire(fragmentedAlert)
	s.awaitRuns(1, "defrag", remediate.Succeeded)
}

// TestCooldown checks that the cooldown and the time of the last success outlive the process, and that they do not
// hold back a person.
func TestCooldown(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 1)
	edit(t, c.file, "cooldown: 0s", "cooldown: 1h")
	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	s.awaitRuns(1, "defrag", remediate.Succeeded)
	must(t, s.Process.Stop(deadline))

	c.fragment()
	s = c.startEnforcing()
	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "cooldown", 0)
	if s.metric("last_success_timestamp_seconds") == 0 {
		t.Error("the time of the last success was lost")
	}
	c.expectSuccess("defrag")
}

// TestStableFor checks that an election makes maintenance wait again.
func TestStableFor(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	edit(t, c.file, "stable_for: 0s", "stable_for: 1h")
	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "stable", 0)

	must(t, c.MoveLeader(t.Context(), 1-c.leader()))
	s.awaitPage("a leader was elected")

	edit(t, c.file, "stable_for: 1h", "stable_for: 1s")
	s.reload("configuration reloaded")
	s.fire(fragmentedAlert)
	s.awaitRuns(1, "defrag", remediate.Succeeded)
}

// TestPause checks that a pause stops a run before its next step, outlives the process, and holds back a recovery but
// not a person.
func TestPause(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain}, recoverAction, defragAction)
	c.fragment()
	proxy := c.interpose(c.follower(), "/Defragment")

	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	proxy.awaitResponse(t)
	s.command("pause")
	close(proxy.release)
	s.awaitWithoutStep(1, "the run is refused", func() bool { return s.runs("defrag", remediate.Refused) > 0 })

	must(t, s.Process.Stop(deadline))
	c.expectSuccess("defrag")
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	s = c.startEnforcing()
	s.expectBlocked("recover_space", "paused", 0)
	s.expectMetric("paused", 1)

	// A typo must not look like a success, and neither must resuming one cluster while all are paused.
	expectCommand(t, exitUsage, "pause", "--cluster=typo", "--config.file="+c.file)
	expectCommand(t, exitFailed, "resume", "--cluster=lab", "--config.file="+c.file)

	paste(t, exitOK, s.awaitLog("action is waiting", "check=paused"), "resume")
	c.awaitRecovery()
	s.expectMetric("paused", 0)
}

// TestUnusableState checks that the server reports a state file that it cannot use, and still ends an outage.
func TestUnusableState(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ file, message string }{
		"damaged":    {file: "state/state.json", message: "cannot read the state file"},
		"unwritable": {file: "state", message: "cannot write the state file"}, // even root cannot write below a file
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startFull(t, lab.Options{Members: 1})
			file := filepath.Join(filepath.Dir(c.file), test.file)
			must(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(`{"lab": {"runs`), 0o600))

			s := c.startEnforcing()
			s.awaitLog(test.message)
			c.awaitRecovery()
		})
	}
}

// TestLinksInStateDirectory checks that no command writes through a symbolic link in the state directory. The service's
// user owns that directory, and the commands may be root's.
func TestLinksInStateDirectory(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	edit(t, c.file, "    backups:", "    #") // without a store, a rescue goes to the state directory

	private := t.TempDir()
	must(t, os.Mkdir(c.stateDir(), 0o700), os.Symlink(private, filepath.Join(c.stateDir(), "rescue")))
	for _, name := range []string{"state.json", "paused", "paused-lab"} {
		must(t, os.Symlink(filepath.Join(private, name), filepath.Join(c.stateDir(), name)))
	}

	c.expectSuccess("defrag")
	s := c.startEnforcing()
	s.command("pause")
	s.command("pause", "--cluster=lab")

	must(t, s.Kill(), c.Member(1).Kill())
	c.expectOutcome(remediate.Failed, "snapshot")
	if files := glob(t, private, "*"); len(files) > 0 {
		t.Errorf("%sfiles were created through links: %q", violation, files)
	}
}

// TestShutdown sends SIGTERM during a defragmentation. After one signal, the server waits for the member, and leaves
// the other members alone. After a second signal, it exits at once.
func TestShutdown(t *testing.T) {
	t.Parallel()
	for signals, wantStatus := range map[int]int{1: exitOK, 2: exitFailed} {
		t.Run(fmt.Sprint(signals, " signals"), func(t *testing.T) {
			t.Parallel()
			c := startFragmented(t, 2)
			proxy := c.interpose(c.follower(), "/Defragment")
			s := c.startEnforcing()
			s.fire(fragmentedAlert)
			proxy.awaitResponse(t)

			must(t, s.Signal(syscall.SIGTERM))
			s.awaitLog("shutting down")
			expectThroughout(t, tick/5, "the server waits for the member", func() bool { return !s.Ended() })

			if signals == 1 {
				close(proxy.release)
			} else {
				must(t, s.Signal(syscall.SIGTERM))
			}
			awaitTrue(t, "the server has exited", s.Ended)

			if status, defrags := s.ProcessState.ExitCode(), c.defrags(); status != wantStatus || defrags != 1 {
				t.Errorf("exit %d after %d defragmentations, want exit %d after 1", status, defrags, wantStatus)
			}
			if signals == 1 {
				c.expectCount(remediatorPrefix, 0) // so that another replica can take over at once
			}
		})
	}
}

// TestPreflight checks that, while the cluster is still healthy, check-config and the log name everything that would
// block an action. During the outage, the page and the metrics do too.
func TestPreflight(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota}, recoverAndPruneAction, defragAction)
	edit(t, c.file, "allow_small_cluster: true", "allow_small_cluster: false")
	c.put(eventsPrefix+"default/a", encrypted)

	output := expectCommand(t, exitOK, "check-config", "--config.file="+c.file)
	s := c.startEnforcing()
	for check, action := range map[string]string{"version": "recover_space", "values": "recover_space", "voters": "defrag"} {
		expectContains(t, output, ": "+action+" would be refused: "+check)
		s.awaitLog("action would be refused", "action="+action, "check="+check)
	}
	s.awaitMetric("blocked", 0)

	c.fillWithHistory()
	s.expectBlocked("recover_space", "version", 0)
	s.awaitPage("issue 17780")

	c.addSetting(`accept_known_issues: ["17780"]`)
	s.reload("configuration reloaded")
	c.awaitRecovery()
	s.awaitMetric("blocked", 0)
}
