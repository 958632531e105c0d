// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// startOnTerminal starts an action by hand on a pseudoterminal and waits until it asks for confirmation.
func (c *cluster) startOnTerminal(args ...string) (run *manualRun, answer func(string)) {
	t := c.t
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	t.Cleanup(func() { keyboard.Close() })

	// Look up and unlock the other end, as ptsname(3) and unlockpt(3) do.
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	must(t, err, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	t.Cleanup(func() { terminal.Close() })

	run = c.startCommand(terminal, append([]string{"run"}, args...)...)
	run.awaitOutput("[y/N]")

	return run, func(line string) {
		_, err := fmt.Fprintln(keyboard, line)
		must(t, err)
	}
}

// TestConfirmation checks that the question comes after the plan and its risks, and that neither a dry run nor a
// declined run writes a key. No run may change users or roles, because that would invalidate other clients' tokens.
func TestConfirmation(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	root := lab.User{Name: "root", Password: "sesame"}
	must(t, c.EnableAuth(t.Context(), root.Password))
	c.configure(&root)
	authBefore, err := c.client().AuthStatus(t.Context())
	must(t, err)

	decline := func(args ...string) (output string) {
		defer c.expectNoChange()()
		before := c.status().Header.Revision
		c.startCommand(nil, append([]string{"plan"}, args...)...).expect(remediate.Planned)

		run, answer := c.startOnTerminal(args...)
		answer("n")
		<-run.ended
		if status, now := run.ProcessState.ExitCode(), c.status().Header.Revision; status != exitUsage || now != before {
			t.Fatalf("%s%q: exit %d, and the revision went from %d to %d", violation, args, status, before, now)
		}
		return run.output()
	}
	c.fragment()
	expectContains(t, decline("defrag"), "defragment m0", "warning: disk")
	c.writeOldEvents(20, "BackOff")
	c.fillWithHistory()
	expectContains(t, decline("recover_space", "--prune-events"), "delete at most 20 events")

	run, answer := c.startOnTerminal("recover_space")
	answer("y")
	run.expect(remediate.Succeeded)
	c.awaitRecovery()

	authNow, err := c.client().AuthStatus(t.Context())
	must(t, err)
	if authNow.AuthRevision != authBefore.AuthRevision {
		t.Errorf("the auth revision went from %d to %d", authBefore.AuthRevision, authNow.AuthRevision)
	}
}

// TestChangeBeforeConfirmation changes the cluster while the question is waiting for an answer. The run must notice, and
// must not do more than its plan showed.
func TestChangeBeforeConfirmation(t *testing.T) {
	t.Parallel()

	t.Run("corruption", func(t *testing.T) {
		t.Parallel()
		c := startSingle(t)
		c.raiseAlarm(pb.AlarmType_NOSPACE)
		run, answer := c.startOnTerminal("disarm")

		c.raiseAlarm(pb.AlarmType_CORRUPT)
		defer c.expectNoChange()()
		answer("y")
		run.expectRefusal("corrupt")
	})

	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		c, other := startSingle(t), startSingle(t)
		c.raiseAlarm(pb.AlarmType_NOSPACE)
		other.raiseAlarm(pb.AlarmType_NOSPACE)
		proxy := c.interpose(c.Member(0), "/Defragment")
		run, answer := c.startOnTerminal("disarm")

		proxy.target.Store(other.Member(0))
		defer other.expectNoChange()()
		answer("y")
		run.expectRefusal("plan")
	})

	t.Run("events", func(t *testing.T) {
		t.Parallel()
		c := startFlooded(t, lab.Options{Members: 1})
		run, answer := c.startOnTerminal("prune_events", "--older-than=0s")

		c.writeOldEvents(50, "BackOff")
		answer("y")
		run.expect(remediate.Succeeded)
		c.expectCount(eventsPrefix, 50-20)
	})
}
