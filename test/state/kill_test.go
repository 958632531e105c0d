// SPDX-License-Identifier: Apache-2.0

// Package state tests that the remediator's state survives a killed process and a full disk.
package state

import (
	"bufio"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/state"
	"github.com/etcdops/etcdops/test/need"
)

// childDirEnv is the environment variable that makes the test binary write to a state directory instead of
// running tests.
const childDirEnv = "ETCDOPS_TEST_STATE"

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDirEnv); dir != "" {
		fmt.Fprintln(os.Stderr, writeAlerts(dir))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// writeAlerts starts a run and accepts alerts from several goroutines. It prints each alert after it was stored.
func writeAlerts(dir string) error {
	s, err := state.Open(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}

	run := &remediate.Run{ID: fmt.Sprint("run-", os.Getpid()), Cluster: "prod"}
	if err := s.PutRun(run); err != nil {
		return err
	}

	failed := make(chan error)
	for writer := range 8 {
		go func() {
			for n := 0; ; n++ {
				name := fmt.Sprintf("%d-%d-%d", os.Getpid(), writer, n)
				alert := state.Alert{Policy: name, Cluster: "prod", Fingerprint: name}
				if err := s.Accept([]state.Alert{alert}); err != nil {
					failed <- err
					return
				}
				fmt.Println(name) // a single write, so the line arrives completely or not at all
			}
		}()
	}
	return <-failed
}

// TestKill checks that after a kill, every acknowledged alert is present, the file is intact, and the run is
// marked as interrupted.
func TestKill(t *testing.T) {
	dir := t.TempDir()
	var stored []string
	for round := range 10 {
		pid, names := writeAndKill(t, dir, 20+rand.IntN(400))
		stored = append(stored, names...)

		s, err := state.Open(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if err := s.Err(); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}

		present := map[string]bool{}
		for _, a := range s.Alerts() {
			present[a.Policy] = true
		}
		lost := slices.DeleteFunc(slices.Clone(stored), func(name string) bool { return present[name] })
		if len(lost) > 0 {
			t.Fatalf("round %d: %d of %d alerts were lost, such as %s", round, len(lost), len(stored), lost[0])
		}

		if run := s.Run(fmt.Sprint("run-", pid)); run == nil || run.Outcome != remediate.Interrupted {
			t.Errorf("round %d: want an interrupted run, got %+v", round, run)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// writeAndKill starts a child process that writes alerts, and kills it once it has acknowledged the given
// number. It returns all alerts that the child has acknowledged.
func writeAndKill(t *testing.T, dir string, after int) (pid int, stored []string) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0])
	child.Env = append(os.Environ(), childDirEnv+"="+dir)
	child.Stderr = os.Stderr
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}

	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	watchdog := time.AfterFunc(5*time.Minute, func() { _ = child.Process.Kill() })
	defer watchdog.Stop()

	lines := bufio.NewScanner(out)
	for lines.Scan() {
		stored = append(stored, lines.Text())
		if len(stored) == after {
			if err := child.Process.Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}

	_ = child.Wait()
	if len(stored) < after {
		t.Fatalf("the child exited after %d alerts, want at least %d", len(stored), after)
	}
	return child.Process.Pid, stored
}

// TestFullDisk checks that a full disk rejects new alerts and loses no stored ones, and that writes succeed
// again when there is space.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=512k"); err != nil {
		need.Tool(t, fmt.Errorf("mount a small disk, which requires root: %w", err))
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })

	open := func() *state.State {
		s, err := state.Open(filepath.Join(dir, "state"), slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := open()
	accept := func(name string) error {
		return s.Accept([]state.Alert{{Policy: name, Cluster: "prod", Fingerprint: strings.Repeat("x", 1000)}})
	}

	// Fill the disk.
	if err := os.WriteFile(filepath.Join(dir, "other"), make([]byte, 300<<10), 0o600); err != nil {
		t.Fatal(err)
	}
	stored := 0
	for ; accept(fmt.Sprint(stored)) == nil; stored++ {
		if stored > 1000 {
			t.Fatal("the disk did not fill up")
		}
	}
	if stored == 0 || s.Err() == nil || len(s.Alerts()) != stored {
		t.Errorf("found %d of %d stored alerts; state error: %v", len(s.Alerts()), stored, s.Err())
	}

	// Restart while the disk is full.
	_ = s.Close()
	s = open()
	if len(s.Alerts()) != stored {
		t.Errorf("found %d of %d alerts after a restart; state error: %v", len(s.Alerts()), stored, s.Err())
	}

	// Free some space.
	if err := os.Remove(filepath.Join(dir, "other")); err != nil {
		t.Fatal(err)
	}
	if err := accept("again"); err != nil || s.Err() != nil || len(s.Alerts()) != stored+1 {
		t.Errorf("with space again: %v, %v, %d alerts", err, s.Err(), len(s.Alerts()))
	}
	_ = s.Close()
}
