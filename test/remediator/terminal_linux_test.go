// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

// withTerminalInput connects a command's standard input to a pseudoterminal on which line has been typed.
func withTerminalInput(t *testing.T, line string, cmd *exec.Cmd) *exec.Cmd {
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

	_, err = fmt.Fprintln(keyboard, line)
	must(t, err)
	cmd.Stdin = terminal
	return cmd
}

// TestConfirmation checks that a single question covers the plan and its risks, and that neither a dry run
// nor a declined run writes a key. No run may change users or roles, because that would invalidate
// other clients' tokens.
func TestConfirmation(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	must(t, c.EnableAuth(t.Context(), "sesame"))
	env := []string{"ETCDCTL_ENDPOINTS=" + c.Endpoints()[0], "ETCDCTL_USER=root:sesame"}
	authBefore, err := c.client().AuthStatus(t.Context())
	must(t, err)

	decline := func(args ...string) {
		defer c.expectNoChange()()
		before := c.status().Header.Revision

		expectExit(t, exitOK, commandWithoutConfig(t, env, append([]string{"plan", "--accept-unknown-disk"}, args...)...))
		output := expectExit(t, exitUsage, withTerminalInput(t, "n", commandWithoutConfig(t, env, append([]string{"run"}, args...)...)))
		expectContains(t, output, "defragment m0", "No snapshot will be taken",
			"the free disk space is unknown? [y/N]", "nothing was changed")
		if now := c.status().Header.Revision; now != before {
			t.Errorf("%q: the revision went from %d to %d", args, before, now)
		}
	}
	c.fragment()
	decline("defrag", "--min-reclaimable=1MiB", "--allow-small-cluster", "--stable-for=0s")
	c.fillWithHistory()
	decline("recover_space")

	expectExit(t, exitOK, withTerminalInput(t, "y", commandWithoutConfig(t, env, "run", "recover_space")))
	c.awaitRecovery()

	authNow, err := c.client().AuthStatus(t.Context())
	must(t, err)
	if authNow.AuthRevision != authBefore.AuthRevision {
		t.Errorf("the auth revision went from %d to %d", authBefore.AuthRevision, authNow.AuthRevision)
	}
}
