// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/lab"
)

// withoutFile returns a command that has no other environment variables than the given ones. The
// test fails if it leaves a file in its working directory, which is also its home.
func withoutFile(t *testing.T, env []string, args ...string) *exec.Cmd {
	t.Helper()
	binary, err := filepath.Abs(*program)
	must(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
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

// exits runs a command that must end with a status, and returns all its output.
func exits(t *testing.T, want int, cmd *exec.Cmd) string {
	t.Helper()
	output, err := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != want {
		t.Fatalf("%q: exit %d, want %d: %v\n%s", cmd.Args, got, want, err, output)
	}
	return string(output)
}

// TestRecoveryWithoutFile: the variables of etcdctl are enough. --yes accepts no risk, and events
// are deleted only with --prune-events.
func TestRecoveryWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(events)

	env := []string{"ETCDCTL_ENDPOINTS=" + c.Endpoints()[0], "ETCDCTL_CACERT=" + c.CAFile(), "ETCDCTL_CERT=" + c.ClientCert(), "ETCDCTL_KEY=" + c.ClientKey()}
	run := func(flags ...string) *exec.Cmd {
		return withoutFile(t, env, append([]string{"run", "recover_space"}, flags...)...)
	}

	check := c.expectNoChange()
	mentions(t, exits(t, 2, run()), "use --yes")
	mentions(t, exits(t, 3, run("--yes")), c.Endpoints()[0], "ETCDCTL_", "at a terminal", "--accept-unknown-disk")
	mentions(t, exits(t, 3, run("--yes", "--etcd.server-name=other")), "cannot connect", "--etcd.ca-file")
	mentions(t, exits(t, 3, run("--yes", "--etcd.endpoints=https://127.0.0.1:1")), "no endpoint is responding", "another control plane node")
	check()

	mentions(t, exits(t, 1, run("--yes", "--accept-unknown-disk")), "etcd_remediator run recover_space --prune-events")
	c.expectCount(events, written)

	exits(t, 0, run("--yes", "--accept-unknown-disk", "--prune-events"))
	c.awaitRecovery()
	c.expectPrunedToTarget()
}

// TestMaintenanceWithoutFile: flags come before variables, one endpoint leads to all members, and a
// first run does not wait for the ten minutes of stability that alerts need.
func TestMaintenanceWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()
	env := []string{"ETCDCTL_ENDPOINTS=http://127.0.0.1:1"}
	endpoint := "--etcd.endpoints=" + c.Endpoints()[0]

	exits(t, 0, withoutFile(t, env, "run", "defrag", endpoint, "--yes", "--accept-unknown-disk", "--min-reclaimable=1MiB"))
	if count := c.logged(defragmentation, c.Members()...); count != 3 {
		t.Errorf("%d defragmentations of three members", count)
	}
	c.expectCount(electionPrefix, 0)

	exits(t, 0, withoutFile(t, env, "run", "snapshot", endpoint, "--yes", "--backup.path="+filepath.Dir(c.file)))
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}
