// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/remediate"
)

// TestSnapshotDirectoryHangs checks that a run gives up on a system call that does not return. A lease on an abandoned
// file makes the kernel hold the writer's open for 45 seconds.
func TestSnapshotDirectoryHangs(t *testing.T) {
	t.Parallel()
	s := newStore(t, "directory")
	c, first := startWithSecrets(t, s, "retain: 1, every: 1s")

	file, err := os.OpenFile(filepath.Join(s.dir, ".partial-abandoned"), os.O_RDONLY|os.O_CREATE, 0o600)
	must(t, err)
	defer file.Close()
	if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		t.Skipf("the file system has no leases: %v", err)
	}

	server := c.startEnforcing()
	expectContains(t, server.awaitLog("run finished", "outcome=failed"), "no progress for 30s while opening "+s.dir)
	s.expectFiles(first)

	must(t, file.Close())
	server.awaitRuns(1, "snapshot", remediate.Succeeded)
}

// TestSnapshotDiskFull checks that a disk that fills up during a run fails it, and that a full disk blocks the action,
// which fires EtcdRemediationBlocked.
func TestSnapshotDiskFull(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		disk := s.dir
		if disk == "" {
			disk = s.scratch
		}
		if err := unix.Mount("tmpfs", disk, "tmpfs", 0, "size=150m"); err != nil {
			t.Skipf("cannot mount a small file system: %v", err)
		}
		t.Cleanup(func() { must(t, unix.Unmount(disk, unix.MNT_DETACH)) })

		c, first := startWithSecrets(t, s, "retain: 1, every: 1s")
		proxy := c.interpose(c.Member(0), "/Snapshot")
		run := c.startRun("snapshot")
		proxy.awaitResponse(t)

		filler := filepath.Join(disk, ".filler")
		_ = os.WriteFile(filler, make([]byte, 150<<20), 0o600) // fails when the disk is full
		close(proxy.release)
		expectContains(t, run.expect(remediate.Failed).Reason, "no space left on device")

		server := c.startEnforcing()
		server.awaitMetric("blocked", 1, "action=snapshot", "check=store")
		must(t, server.Process.Stop(deadline), os.Remove(filler))

		s.expectFiles(first)
		c.expectRestorable(s, first)
	})
}
