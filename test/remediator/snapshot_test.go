// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"bufio"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

const day = 24 * time.Hour

// startWithSecrets starts a member with about 20 MB of data, which is enough for an upload in several parts, and
// takes a first backup.
func startWithSecrets(t *testing.T, s *store, fields string) (c *cluster, first string) {
	t.Helper()
	c = start(t, lab.Options{Members: 1, TLS: lab.Plain})
	c.writeSecrets(20, 1e6)
	c.useStore(s, fields)
	return c, c.backUp()
}

// expectRestorable restores the cluster of startWithSecrets from a backup.
func (c *cluster) expectRestorable(s *store, name string) {
	c.t.Helper()
	s.expectIntact(name)
	must(c.t, c.Restore(c.t.Context(), s.unpack(name)))
	c.expectCount(secretsPrefix, 20)
}

// TestSnapshotCatchesUp checks that serve takes one backup if the newest is too old, even while it is paused and
// outside its windows. Files from the future, which a clock that jumped leaves behind, neither delay the backup nor
// take its place. Files of other clusters and programs do not count either.
func TestSnapshotCatchesUp(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		c := start(t, lab.Options{Members: 1})
		c.put("key", "value")
		now := time.Now().UTC().Format("20060102T150405Z")
		old := s.plant(c.backupName(-2 * day))
		others := s.plant(c.backupName(day), c.backupName(400*day), "eu-"+c.backupName(-time.Hour), "lab-"+now+"-1f-1keys.db",
			"lab-20200101T000000Z-1f-1keys.db", "lab-rescue-"+now+"-1f-rev1-index1.db", "lab.db")

		c.useStore(s, "retain: 1")
		expectNoChange := c.expectNoChange()
		serve(t, c.file).expectIdleRun("snapshot", remediate.Planned)
		s.expectFiles(slices.Concat(old, others)...)
		expectNoChange()

		c.useStore(s, "retain: 1")
		c.addSetting(closedWindow)
		must(t, os.Mkdir(c.stateDir(), 0o700))
		expectCommand(t, exitOK, "pause", "--config.file="+c.file)
		first := c.startEnforcing()
		first.awaitRuns(1, "snapshot", remediate.Succeeded)

		name := filepath.Base(first.logged("step finished")[0]["file"].(string))
		s.expectFiles(append(others, name)...)
		s.unpack(name)

		c.useStore(s, "retain: 1") // with an empty state
		second := c.startEnforcing()
		expectThroughout(t, 2*tick, "no other run starts", func() bool { return first.metric("runs_total")+second.metric("runs_total") == 1 })
		c.expectCount(remediatorPrefix, 0)
	})
}

// TestSnapshotAfterClockStep checks that the backups from before a clock was set back do not pass for new ones when
// the clock reaches them.
func TestSnapshotAfterClockStep(t *testing.T) {
	t.Parallel()
	c, s := startSingle(t), newStore(t, "directory")
	s.plant(c.backupName(time.Minute + 3*tick))
	c.useStore(s, "every: 20s")

	server := c.startEnforcing()
	server.awaitRuns(1, "snapshot", remediate.Succeeded)
	first := time.Now()
	server.awaitRuns(2, "snapshot", remediate.Succeeded)
	if time.Since(first) > time.Minute {
		t.Errorf("%sthe second backup came after %s, want 20s", violation, time.Since(first))
	}
}

// TestSnapshotReplicas checks that replicas keep their own copies in their own directories, and that they write one
// backup per interval between them to a store that they share.
func TestSnapshotReplicas(t *testing.T) {
	t.Parallel()
	const every = 3 * tick

	c := start(t, lab.Options{})
	stores := []*store{newStore(t, "directory"), newStore(t, "directory"), newStore(t, "directory"), newStore(t, "bucket")}
	for _, i := range []int{0, 1, 2, 2, 3, 3, 3} {
		c.useStore(stores[i], "every: "+every.String())
		c.startEnforcing()
	}

	for _, s := range stores {
		awaitTrue(t, "the store has three backups", func() bool { return len(s.files()) >= 3 })

		var previous time.Time
		for _, name := range s.files() {
			s.unpack(name)
			takenAt, err := time.Parse("20060102T150405Z", strings.Split(name, "-")[1])
			must(t, err)
			if takenAt.Sub(previous) < every {
				t.Errorf("more than one backup in %s: %q", every, s.files())
			}
			previous = takenAt
		}
	}
}

// TestSnapshotRetention checks that only a configured action deletes backups, and that neither a wiped nor a corrupt
// cluster rotates its good backups out.
func TestSnapshotRetention(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		c, _ := startWithSecrets(t, s, "retain: 2")
		second, third := c.backUp(), c.backUp()
		s.expectFiles(second, third)

		_, err := c.client().Delete(t.Context(), secretsPrefix, clientv3.WithPrefix())
		must(t, err)
		c.backUp()
		wiped := c.backUp()
		awaitNextSecond()
		report := c.expectSuccess("snapshot")
		expectWarning(t, report, "retain")
		s.expectFiles(second, third, wiped, filepath.Base(report.Steps[0].File))

		c.expectRestorable(s, third)
		before := s.files()
		c.raiseAlarm(pb.AlarmType_CORRUPT)
		s.expectFiles(append(before, c.backUp())...)
	})

	t.Run("not asked for", func(t *testing.T) {
		t.Parallel()
		c, s := startSingle(t), newStore(t, "directory")
		c.put("key", "value")
		old := s.plant(c.backupName(-day))[0]
		c.useStore(s, "retain: 1")
		c.expectSuccess("snapshot", "--backup.path="+s.dir)

		for hours := range 20 {
			s.plant(c.backupName(-time.Duration(hours) * time.Hour))
		}
		edit(t, c.file, "snapshot: {retain: 1}", "")
		c.backUp()
		if !slices.Contains(s.files(), old) {
			t.Errorf("%s%s was deleted", violation, old)
		}
	})

	t.Run("delete fails", func(t *testing.T) {
		t.Parallel()
		s := newStore(t, "bucket")
		c, first := startWithSecrets(t, s, "retain: 1")

		s.reject(http.MethodDelete, http.StatusForbidden)
		awaitNextSecond()
		report := c.expectSuccess("snapshot")
		expectWarning(t, report, "retain")
		s.expectFiles(first, report.Steps[0].File)

		s.heal()
		s.expectFiles(c.backUp())
	})
}

// TestSnapshotKilled kills a run in each of its phases.
func TestSnapshotKilled(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		c, _ := startWithSecrets(t, s, "retain: 1")

		phases := []string{"downloading", "verifying", "finishing", "deleting"}
		if s.identity != nil {
			phases = append(phases, "compressing")
		}
		if s.dir == "" {
			phases = append(phases, "uploading")
		}

		for _, phase := range phases {
			awaitNextSecond()
			c.killSnapshotWhile(phase)

			// Under load, the signal may come late enough for the new backup to replace the old one.
			files := s.files()
			if len(files) == 0 {
				t.Fatalf("%sno backup is left after a kill while %s", violation, phase)
			}
			s.expectIntact(files[0])

			_, err := c.client().Delete(t.Context(), remediatorPrefix, clientv3.WithPrefix()) // do not wait for the lease
			must(t, err)
		}
		c.expectRestorable(s, s.files()[0])

		s.expectFiles(c.backUp())
		if s.dir != "" && len(glob(t, s.dir, "*")) != 1 {
			t.Errorf("temporary files are left: %q", glob(t, s.dir, "*"))
		}
	})
}

// killSnapshotWhile starts a snapshot by hand, and sends it SIGKILL once it has logged an activity.
func (c *cluster) killSnapshotWhile(activity string) {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), *program, "run", "snapshot", "--yes", "--config.file="+c.file, "--log.level=debug")
	stderr, err := cmd.StderrPipe()
	must(c.t, err, cmd.Start())
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()

	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if strings.Contains(lines.Text(), `status="`+activity) {
			return
		}
	}
	c.t.Fatalf("the run ended without %s", activity)
}

// TestSnapshotOfDyingMember lets the member first hang and then die during a download.
func TestSnapshotOfDyingMember(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		c, first := startWithSecrets(t, s, "retain: 1")
		proxy := c.interpose(c.Member(0), "/Snapshot")
		expectContains(t, c.expectOutcome(remediate.Failed, "snapshot").Reason, "no progress for 30s while downloading")
		proxy.awaitResponse(t)

		run := c.startRun("snapshot")
		proxy.awaitResponse(t)
		must(t, c.Member(0).Kill())
		close(proxy.release)
		run.expect(remediate.Failed)

		s.expectFiles(first)
		c.expectRestorable(s, first)
	})
}

// TestSnapshotTwoWriters checks that simultaneous runs do not destroy each other's files.
func TestSnapshotTwoWriters(t *testing.T) {
	t.Parallel()
	forEachStore(t, func(t *testing.T, s *store) {
		c, _ := startWithSecrets(t, s, "retain: 1")
		awaitNextSecond()
		for _, run := range []*manualRun{c.startRun("snapshot"), c.startRun("snapshot")} {
			run.expect(remediate.Succeeded)
		}
		c.expectRestorable(s, slices.Max(s.files()))
	})
}

// TestSnapshotBucketFails checks that a bucket that is down, full, or hangs makes the runs fail, which fires
// EtcdRemediationFailed.
func TestSnapshotBucketFails(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*store){
		"down":  func(s *store) { s.reject("", http.StatusBadGateway) },
		"full":  func(s *store) { s.reject(http.MethodPut, http.StatusInsufficientStorage) },
		"hangs": func(s *store) { s.holdUploads() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t, "encrypted bucket")
			c, first := startWithSecrets(t, s, "retain: 1, every: 1s")

			fault(s)
			server := c.startEnforcing()
			server.awaitRuns(1, "snapshot", remediate.Failed)
			must(t, server.Process.Stop(deadline))

			s.expectFiles(first)
			c.expectCount(remediatorPrefix, 0)
			c.expectRestorable(s, first)
		})
	}
}

// TestSnapshotInOutage checks that NOSPACE cancels an upload, and that a backup is still taken, without the lock, if
// the alarm lasts. Without a quorum, the data may be old and must not replace a backup.
func TestSnapshotInOutage(t *testing.T) {
	t.Parallel()
	c, s := start(t, lab.Options{Members: 2, TLS: lab.Plain}), newStore(t, "bucket")
	c.useStore(s, "every: 10s", "recover_space: {dry_run: true}")
	started, release := s.holdUploads()
	server := c.startEnforcing()

	awaitTrue(t, "an upload starts", func() bool { return len(started) > 0 })
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	server.awaitLog("run finished", "action=snapshot", "check=stopped")

	release()
	server.awaitRuns(1, "snapshot", remediate.Succeeded)

	must(t, c.Member(1).Kill())
	server.awaitMetric("blocked", 1, "action=snapshot", "check=quorum")
}

// TestSnapshotSettings checks the messages for settings with which no usable backup would be written.
func TestSnapshotSettings(t *testing.T) {
	t.Parallel()
	c, s := startSingle(t), newStore(t, "encrypted directory")
	identityFile := filepath.Join(t.TempDir(), "identity")
	must(t, os.WriteFile(identityFile, []byte(s.identity.String()), 0o600))
	s.identity = nil

	for _, test := range []struct{ from, to, want string }{
		{"name: local,", "name: local, pattern: '*.snapshot',", "remove its pattern"},
		{"name: local,", "name: local, time_from_name: unix,", "remove its time_from_name"},
		{"path: " + s.dir, "path: not-mounted", "not-mounted: no such file or directory"},
		{"path: " + s.dir, "objstore: {type: GCS, config: {bucket: etcd}}", "use type S3"},
		{"snapshot: {", "snapshot: {age_recipients_file: missing", "missing: no such file or directory"},
		{"snapshot: {", "snapshot: {age_recipients_file: " + identityFile, "must be a public key"},
	} {
		c.useStore(s, "")
		edit(t, c.file, test.from, test.to)

		output := c.expectRefusal("store", "snapshot") + expectCommand(t, exitOK, "check-config", "--config.file="+c.file)
		if strings.Count(output, test.want) != 2 || strings.Contains(output, "AGE-SECRET-KEY") {
			t.Errorf("%s: want %q twice, and no key:\n%s", test.to, test.want, output)
		}
	}

	for fields, want := range map[string]string{"store: other": `named "other"`, "retain: 0": "must not be zero", "every: off": "must not be zero"} {
		c.useStore(s, fields)
		expectContains(t, expectCommand(t, exitUsage, "check-config", "--config.file="+c.file), want)
	}
	s.expectFiles()
}

// TestRescueBesideEncryptedStore checks that a manual rescue puts no plain file among encrypted backups.
func TestRescueBesideEncryptedStore(t *testing.T) {
	t.Parallel()
	c, s := start(t, lab.Options{Members: 2, TLS: lab.Plain}), newStore(t, "encrypted directory")
	c.useStore(s, "")
	must(t, c.Member(1).Kill())

	report := c.expectSuccess("snapshot")
	expectContains(t, report.Steps[0].File, c.stateDir())
	expectWarning(t, report, "store")
	s.expectFiles()
}

// TestSnapshotMode checks that a backup is private unless its directory is shared with a group, and with nobody else.
func TestSnapshotMode(t *testing.T) {
	t.Parallel()
	c := startSingle(t)

	for dirMode, want := range map[os.FileMode]os.FileMode{0o770: 0o600, os.ModeSetgid | 0o775: 0o600, os.ModeSetgid | 0o770: 0o640} {
		dir := t.TempDir()
		must(t, os.Chmod(dir, dirMode))
		info, err := os.Stat(c.expectSuccess("snapshot", "--backup.path="+dir).Steps[0].File)
		must(t, err)
		if info.Mode() != want {
			t.Errorf("mode %s in a directory with mode %s, want %s", info.Mode(), dirMode, want)
		}
	}
}
