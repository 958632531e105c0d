// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/test/lab"
)

// commandWithoutConfig returns a command that has only the given environment variables. The test fails if the
// command leaves a file in its working directory, which is also its home directory.
func commandWithoutConfig(t *testing.T, env []string, args ...string) *exec.Cmd {
	t.Helper()
	binary, err := filepath.Abs(*program)
	must(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append([]string{"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir}, env...)

	t.Cleanup(func() {
		cancel()
		if files, _ := os.ReadDir(cmd.Dir); len(files) > 0 {
			t.Errorf("%q left %v", args, files)
		}
	})
	return cmd
}

// expectExit runs a command, checks its exit status, and returns its combined output.
func expectExit(t *testing.T, want int, cmd *exec.Cmd) string {
	t.Helper()
	output, err := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != want {
		t.Fatalf("%q: exit %d, want %d: %v\n%s", cmd.Args, got, want, err, output)
	}
	return string(output)
}

// TestRecoveryWithoutFile checks that etcdctl's environment variables are enough for a recovery, that
// --yes accepts no risks, and that events are deleted only with --prune-events.
func TestRecoveryWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	env := []string{
		"ETCDCTL_ENDPOINTS=" + c.Endpoints()[0],
		"ETCDCTL_CACERT=" + c.CAFile(),
		"ETCDCTL_CERT=" + c.ClientCert(),
		"ETCDCTL_KEY=" + c.ClientKey(),
	}
	run := func(flags ...string) *exec.Cmd {
		return commandWithoutConfig(t, env, append([]string{"run", "recover_space"}, flags...)...)
	}

	check := c.expectNoChange()
	expectContains(t, expectExit(t, exitUsage, run()), "use --yes")
	expectContains(t, expectExit(t, exitRefused, run("--yes")), c.Endpoints()[0],
		"ETCDCTL_", "at a terminal", "--accept-unknown-disk")
	expectContains(t, expectExit(t, exitRefused, run("--yes", "--etcd.server-name=other")), "cannot connect", "--etcd.ca-file")
	expectContains(t, expectExit(t, exitRefused, run("--yes", "--etcd.endpoints=https://127.0.0.1:1")),
		"no endpoint is responding", "another control plane node")
	check()

	expectContains(t, expectExit(t, exitFailed, run("--yes", "--accept-unknown-disk")),
		"etcd_remediator run recover_space --prune-events")
	c.expectCount(eventsPrefix, written)

	expectExit(t, exitOK, run("--yes", "--accept-unknown-disk", "--prune-events"))
	c.awaitRecovery()
	c.expectPrunedToTarget()
}

// TestMaintenanceWithoutFile checks that flags take precedence over environment variables, that all members
// are discovered from one endpoint, and that a manual run does not need ten minutes of stability.
func TestMaintenanceWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()
	env := []string{"ETCDCTL_ENDPOINTS=http://127.0.0.1:1"}
	endpoint := "--etcd.endpoints=" + c.Endpoints()[0]

	expectExit(t, exitOK,
		commandWithoutConfig(t, env, "run", "defrag", endpoint, "--yes", "--accept-unknown-disk", "--min-reclaimable=1MiB"))
	if count := c.countLogged(logDefragStarted, c.Members()...); count != 3 {
		t.Errorf("%d defragmentations, want 3", count)
	}
	c.expectCount(electionPrefix, 0)

	expectExit(t, exitOK, commandWithoutConfig(t, env, "run", "snapshot", endpoint, "--yes", "--backup.path="+filepath.Dir(c.file)))
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}
