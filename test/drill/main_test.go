// SPDX-License-Identifier: Apache-2.0

// Package drill runs etcd_restore_drill as a process on snapshots of real etcd members.
package drill

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	repositoryRoot = "../.."

	// deadline limits every wait. It is reached only when a test is failing.
	deadline = 3 * time.Minute
)

// The documented exit statuses.
const (
	exitSuccess = 0
	exitFailed  = 1
	exitNotRun  = 2
)

// drillBinary is the path of the binary under test.
var drillBinary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "etcdops-drill-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)

	if err := stack.Build(repositoryRoot, dir, "etcd_restore_drill"); err != nil {
		panic(err)
	}
	drillBinary = filepath.Join(dir, "etcd_restore_drill")

	m.Run()
}

// runProgram runs etcd_restore_drill and returns its exit status and output.
func runProgram(t *testing.T, args ...string) (status int, output string) {
	t.Helper()
	status, stdout, stderr, err := stack.RunProgram(t.Context(), drillBinary, args...)
	must(t, err)
	return status, stdout + stderr
}

// testDir is a directory that contains a configuration file, a backup store, and a working directory.
type testDir string

func newTestDir(t *testing.T) testDir {
	t.Helper()
	s := testDir(t.TempDir())
	for _, name := range []string{"backups", "work", "state"} {
		must(t, os.Mkdir(s.path(name), 0o700))
	}

	const config = `clusters:
  - name: prod
    endpoints: [http://127.0.0.1:2379]
    backups:
      - {name: local, path: backups, drill_result_file: state/local.json, age_identity_file: age.key}
      - {name: offsite, path: elsewhere}
`
	must(t, os.WriteFile(s.path("etcdops.yml"), []byte(config), 0o600))
	return s
}

func (s testDir) path(name string) string { return filepath.Join(string(s), name) }

func (s testDir) args() []string {
	return []string{"--config.file=" + s.path("etcdops.yml"), "--store=local", "--directory=" + s.path("work")}
}

// leftovers returns the number of files in the working directory.
func (s testDir) leftovers(t *testing.T) int {
	t.Helper()
	left, err := os.ReadDir(s.path("work"))
	must(t, err)
	return len(left)
}

// with adds a file to the backup store.
func (s testDir) with(t *testing.T, name string, data []byte) testDir {
	t.Helper()
	file := s.path("backups/" + name)
	past := time.Now().Add(-time.Hour) // a recently modified file may still be incomplete
	must(t, os.WriteFile(file, data, 0o600), os.Chtimes(file, past, past))
	return s
}

// run runs a drill, checks its exit status and that it leaves no files behind, and returns the contents of
// the result file and the log.
func (s testDir) run(t *testing.T, want int) (backup.DrillResult, string) {
	t.Helper()
	before := s.leftovers(t)
	status, log := runProgram(t, s.args()...)
	if status != want || s.leftovers(t) > before {
		t.Fatalf("exit status %d and %d leftover files, want %d and none:\n%s", status, s.leftovers(t), want, log)
	}

	result, err := backup.ReadDrillResult(s.path("state/local.json"))
	must(t, err)
	return result, log
}

// TestDrill runs a series of drills: a success, a failure, two that are interrupted, and a final drill
// that cleans up what the interrupted drills left behind.
func TestDrill(t *testing.T) {
	s := newTestDir(t)
	good := newSnapshot(t, lab.DefaultVersion, nil)

	s.with(t, "etcd.db", good)
	result, _ := s.run(t, exitSuccess)
	if !result.Success || result.Store != "local" || result.Snapshot != "etcd.db" {
		t.Errorf("got %+v, want a success for etcd.db in store local", result)
	}
	if result.Keys != snapshotKeys || result.Revision != snapshotRevision {
		t.Errorf("got %+v, want %d keys at revision %d", result, snapshotKeys, snapshotRevision)
	}

	bad := bytes.Clone(good)
	bad[len(bad)/2] ^= 1
	s.with(t, "etcd.db", bad)
	failed, _ := s.run(t, exitFailed)
	if failed.Success || !strings.Contains(failed.Reason, "checksum_mismatch") || s.leftovers(t) > 0 {
		t.Errorf("got %+v and %d leftover files, want a checksum mismatch and no files", failed, s.leftovers(t))
	}

	s.with(t, "etcd.db", good)
	expectUnchanged := func() {
		t.Helper()
		if after, err := backup.ReadDrillResult(s.path("state/local.json")); err != nil || !reflect.DeepEqual(after, failed) {
			t.Errorf("the result file has changed: %+v, %v", after, err)
		}
	}

	s.interrupt(t, syscall.SIGTERM, exitNotRun)
	expectUnchanged()
	if n := s.leftovers(t); n > 0 {
		t.Errorf("%d files are left after SIGTERM", n)
	}

	s.interrupt(t, syscall.SIGKILL, -1) // ExitCode returns -1 for a process killed by a signal
	expectUnchanged()

	// A killed drill's child keeps the directory locked until it notices that the parent is gone, so
	// retry.
	must(t, stack.Await(t.Context(), deadline, "a later drill cleans up", func() error {
		s.run(t, exitSuccess)
		if n := s.leftovers(t); n > 0 {
			return fmt.Errorf("%d files are left", n)
		}
		return nil
	}))
}

// interrupt starts a drill, sends it a signal once it has restored data, and checks its exit status.
func (s testDir) interrupt(t *testing.T, signal syscall.Signal, want int) {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), drillBinary, s.args()...)
	cmd.Stderr = &stderr
	cmd.WaitDelay = deadline
	must(t, cmd.Start())

	// Poll frequently so that the signal arrives before the drill finishes.
	for end := time.Now().Add(deadline); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if found, _ := filepath.Glob(s.path("work/*/restored")); len(found) > 0 {
			break
		}
	}
	must(t, cmd.Process.Signal(signal))
	_ = cmd.Wait()

	if status := cmd.ProcessState.ExitCode(); status != want {
		t.Errorf("%v: exit status %d, want %d:\n%s", signal, status, want, &stderr)
	}
}

// TestFile restores a snapshot file without a configuration file.
func TestFile(t *testing.T) {
	s := newTestDir(t)
	name := s.path("a [1]*.db") // the name must not be treated as a glob pattern
	must(t, os.WriteFile(name, newSnapshot(t, lab.DefaultVersion, nil), 0o600))

	args := []string{"--snapshot=" + name, "--directory=" + s.path("work"), "--result-file=" + s.path("r.json")}
	if status, log := runProgram(t, args...); status != exitSuccess {
		t.Fatalf("exit status %d:\n%s", status, log)
	}

	result, err := backup.ReadDrillResult(s.path("r.json"))
	must(t, err)
	if !result.Success || result.Snapshot != filepath.Base(name) {
		t.Errorf("got %+v, want a success for %s", result, filepath.Base(name))
	}
}

// TestEncrypted checks that a drill without the key neither runs nor falls back to an older, plain snapshot.
func TestEncrypted(t *testing.T) {
	good := newSnapshot(t, lab.DefaultVersion, nil)
	s := newTestDir(t).with(t, "old.db", good)
	before, _ := s.run(t, exitSuccess)

	identity, err := age.GenerateX25519Identity()
	must(t, err)
	var encrypted bytes.Buffer
	w, err := age.Encrypt(&encrypted, identity.Recipient())
	must(t, err)
	_, err = w.Write(good)
	must(t, err, w.Close(), os.WriteFile(s.path("backups/new.db.age"), encrypted.Bytes(), 0o600))

	if after, log := s.run(t, exitNotRun); !reflect.DeepEqual(after, before) || !strings.Contains(log, "no_age_identity") {
		t.Errorf("got %+v, want an unchanged result and a reason:\n%s", after, log)
	}

	must(t, os.WriteFile(s.path("age.key"), []byte(identity.String()), 0o600))
	if result, _ := s.run(t, exitSuccess); result.Snapshot != "new.db.age" || result.Keys != snapshotKeys {
		t.Errorf("got %+v, want %d keys from new.db.age", result, snapshotKeys)
	}

	status, log := runProgram(t,
		"--snapshot="+s.path("backups/new.db.age"), "--age-identity-file="+s.path("age.key"), "--directory="+s.path("work"))
	if status != exitSuccess {
		t.Errorf("exit status %d:\n%s", status, log)
	}
}

// TestInvalidInput checks that a drill that cannot run prints a single line and writes no result.
func TestInvalidInput(t *testing.T) {
	s := newTestDir(t)
	config := "--config.file=" + s.path("etcdops.yml")
	work := "--directory=" + s.path("work")
	const store = "--store=local"
	const apiServer = "--kube-apiserver=/bin/true"
	const kms = "resources:\n- providers:\n  - kms: {apiVersion: v2}\n"
	must(t, syscall.Mkfifo(s.path("fifo"), 0o600), os.WriteFile(s.path("kms.yaml"), []byte(kms), 0o600))

	tests := []struct {
		args []string
		want string // expected substring of the error message
	}{
		{args: []string{config, store}, want: "--directory is required"},
		{args: []string{work}, want: "--config.file or --snapshot"},
		{
			args: []string{work, config},
			want: "2 backup stores match: use --cluster and --store to select one (configured: prod/local, prod/offsite)",
		},
		{args: []string{work, config, "--cluster=nope"}, want: "configured: prod/local"},
		{args: []string{work, config, "--snapshot=x"}, want: "cannot be used together"},
		{args: []string{work, config, store, "--timeout=0s"}, want: "--timeout"},
		{args: []string{work, config, store, "--timeout=1ns"}, want: "exceeded --timeout"},
		{args: []string{work, config, store, "--result-file=/nonexistent/r.json"}, want: "/nonexistent"},
		{args: []string{work, config, store, "--log.level=warn"}, want: "no snapshot in the store"},
		{args: []string{work, config, "--store=offsite"}, want: "elsewhere"},
		{args: []string{work, "--snapshot=" + s.path("fifo")}, want: "not a regular file"},
		{args: []string{config, store, "--directory=/nonexistent"}, want: "/nonexistent"},
		{args: []string{work, config, "get", "configmap", "x"}, want: "--kube-apiserver is required"},
		{args: []string{work, config, store, "--encryption-provider-config=x"}, want: "--kube-apiserver is required"},
		{args: []string{work, config, store, "--kube-apiserver=/nonexistent"}, want: "/nonexistent"},
		{
			args: []string{work, config, store, "--kube-apiserver=/bin/false"},
			want: "/bin/false --version: exit status 1",
		},
		{
			args: []string{work, config, store, apiServer, "--encryption-provider-config=" + s.path("none.yaml")},
			want: "none.yaml: no such file",
		},
		{
			args: []string{work, config, store, apiServer, "--encryption-provider-config=" + s.path("kms.yaml")},
			want: "--allow-kms",
		},
	}
	for _, test := range tests {
		status, log := runProgram(t, test.args...)

		text := strings.TrimSpace(log)
		isOneLine := !strings.Contains(text, "\n")
		if status != exitNotRun || !strings.Contains(text, test.want) || !isOneLine {
			t.Errorf("%v: exit status %d, want %q in one line:\n%s", test.args, status, test.want, text)
		}
	}

	if _, err := os.Stat(s.path("state/local.json")); !errors.Is(err, os.ErrNotExist) || s.leftovers(t) > 0 {
		t.Errorf("got error %v for the result file and %d leftover files, want no files at all", err, s.leftovers(t))
	}
}
