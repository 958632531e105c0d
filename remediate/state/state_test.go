// SPDX-License-Identifier: Apache-2.0

package state

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/history"
)

var discard = slog.New(slog.DiscardHandler)

func open(t *testing.T, dir string) *State {
	t.Helper()
	s, err := Open(dir, discard)
	if err != nil {
		t.Fatal(err)
	}
	if s.db != nil {
		s.db.NoSync, s.db.MaxBatchDelay = true, 0
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func reopen(t *testing.T, s *State) *State {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return open(t, s.dir)
}

var sequence int

// run stores a run that has ended. One that reclaims is a defragmentation of 100 bytes
// that should have reclaimed 100.
func run(t *testing.T, s *State, at time.Time, outcome remediate.Outcome, reclaimed int64) *remediate.Run {
	t.Helper()
	sequence++
	r := &remediate.Run{ID: fmt.Sprintf("%08d", sequence), Cluster: "prod", Policy: "p", StartedAt: at, FinishedAt: at, Outcome: outcome}
	if reclaimed >= 0 {
		r.Steps = []*remediate.Step{{
			Action: remediate.StepDefrag, StartedAt: at, FinishedAt: at, BeforeBytes: 100, AfterBytes: 100 - reclaimed, Estimate: 100,
		}}
	}
	if err := s.PutRun(r); err != nil {
		t.Fatal(err)
	}
	return r
}

const nothing = -1 // reclaimed by a run without a step

// TestRefusalsKeepRuns: attempts that changed nothing push no run out of the history.
func TestRefusalsKeepRuns(t *testing.T) {
	s := open(t, t.TempDir())
	now := time.Now()
	done := run(t, s, now.Add(-48*time.Hour), remediate.Succeeded, 50)
	for range maxRuns + 10 {
		run(t, s, now, remediate.Refused, nothing)
	}
	s = reopen(t, s)
	if s.Run(done.ID) == nil || len(s.Runs()) != maxRuns+1 {
		t.Errorf("the run is kept: %t; %d runs in all", s.Run(done.ID) != nil, len(s.Runs()))
	}
}

// TestInterrupted: a run that had no end is interrupted at the next start, and counts.
func TestInterrupted(t *testing.T) {
	for _, action := range []string{remediate.StepDefrag, remediate.StepWait} {
		s := open(t, t.TempDir())
		at := time.Now().Add(-time.Hour)
		r := run(t, s, at, "", 50)
		r.Steps = append(r.Steps, &remediate.Step{Action: action, StartedAt: at})
		if err := s.PutRun(r); err != nil {
			t.Fatal(err)
		}
		s = reopen(t, s)
		got := s.Run(r.ID)
		if got.Outcome != remediate.Interrupted || !got.Interrupted || len(got.Steps) != 2 || got.Steps[1].Error != "interrupted" || got.Steps[0].Error != "" {
			t.Errorf("%+v", got)
		}
		if times := s.Ledger().RunTimes("prod", "p", time.Time{}); len(times) != 1 || !times[0].Equal(at) {
			t.Errorf("it counts at %s, and not at %s", times, at)
		}
	}
}

// TestSetBack: a cooldown begins again when the wall clock was set back, and does not last until it has
// caught up.
func TestSetBack(t *testing.T) {
	s := open(t, t.TempDir())
	run(t, s, time.Now().Add(365*24*time.Hour), remediate.Succeeded, 50)
	s.CorrectTimes()
	corrected := time.Now()
	s = reopen(t, s)
	if times := s.Ledger().RunTimes("prod", "p", time.Time{}); len(times) != 1 || times[0].After(corrected) || time.Since(times[0]) > time.Minute {
		t.Errorf("the run counts at %s", times)
	}
	s.now = func() time.Time { return corrected.Add(-time.Hour) }
	s.CorrectTimes()
	if since := s.Ledger().Since; since.After(s.now()) {
		t.Errorf("earlier runs are unknown until %s", since)
	}
}

// TestAlerts: all alerts of a policy and cluster are one, which ends with the last.
func TestAlerts(t *testing.T) {
	s := open(t, t.TempDir())
	accept := func(fingerprint string, resolved bool) {
		t.Helper()
		if err := s.Accept([]Alert{{Policy: "p", Cluster: "prod", Name: "A", Fingerprint: fingerprint, Resolved: resolved}}); err != nil {
			t.Fatal(err)
		}
	}
	accept("1", false)
	accept("2", false)
	accept("1", false)
	accept("1", true)
	s = reopen(t, s)
	all := s.Alerts()
	if len(all) != 1 || all[0].Fingerprint != "1" || all[0].Handled || len(all[0].Firing) != 1 {
		t.Fatalf("%+v", all)
	}
	if err := s.Handle(all[0]); err != nil || !s.Alerts()[0].Handled {
		t.Errorf("%v, %+v", err, s.Alerts())
	}
	accept("2", false)
	if s.Alerts()[0].Handled {
		t.Error("another notification does not count")
	}
	s.now = func() time.Time { return time.Now().Add(AlertAge) } // nobody says that 2 is resolved
	accept("3", false)
	accept("3", true)
	if all := s.Alerts(); len(all) > 0 {
		t.Errorf("%+v", all)
	}
}

// TestMeta: pauses and samples are the same after a restart.
func TestMeta(t *testing.T) {
	s := open(t, t.TempDir())
	sample := history.Sample{At: time.Now().Round(0), Revision: 7}
	s.PutSamples("prod", []history.Sample{sample})
	s.PutSamples("dev", []history.Sample{sample})
	s.PutSamples("dev", nil)
	if err := s.Pause("ann"); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, s)
	if all := s.Samples("prod"); len(all) != 1 || !all[0].At.Equal(sample.At) || all[0].Revision != 7 || len(s.Samples("dev")) > 0 {
		t.Errorf("samples %v, %v", all, s.Samples("dev"))
	}
	if l := s.Ledger(); l.Paused.IsZero() || l.PausedBy != "ann" || time.Since(l.Since) > time.Minute {
		t.Errorf("ledger %+v", l)
	}
	if err := s.Resume("ann"); err != nil || !s.Ledger().Paused.IsZero() || s.Ledger().Resumed.IsZero() {
		t.Errorf("after Resume: %v, %+v", err, s.Ledger())
	}
}

// TestDamage: whatever is wrong with the file, the program starts, allows dry runs only,
// and still accepts alerts. Once a person has removed the damaged file, all is well.
func TestDamage(t *testing.T) {
	for name, damage := range map[string]func(data []byte, id string) []byte{
		"garbage":       func([]byte, string) []byte { return []byte("garbage") },
		"empty pages":   func(data []byte, _ string) []byte { return make([]byte, len(data)) },
		"cut off":       func(data []byte, _ string) []byte { return data[:len(data)/3] },
		"cut to a page": func(data []byte, _ string) []byte { return data[:4096] },
		"one bit": func(data []byte, id string) []byte {
			for at := bytes.Index(data, []byte(id)); at >= 0; {
				data[at] ^= 1
				at = bytes.Index(data, []byte(id))
			}
			return data
		},
		"noise in the middle": func(data []byte, _ string) []byte {
			for i := 4096 * 2; i < len(data); i += 7 {
				data[i] ^= 0x55
			}
			return data
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir())
			r := run(t, s, time.Now(), remediate.Succeeded, 50)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			file := s.path(fileName)
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, damage(data, r.ID), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := Read(s.dir, discard).Fit(); err == nil && name != "cut off" { // it may need none of the missing pages
				t.Error("a dry run finds nothing wrong")
			}
			for range 2 {
				s = open(t, s.dir)
				if err := s.Fit(); err == nil || !strings.Contains(err.Error(), "damaged") {
					t.Fatalf("fit: %v", err)
				}
				if err := s.Accept([]Alert{{Policy: "p", Cluster: "prod", Fingerprint: "1"}}); err != nil {
					t.Error(err)
				}
				_ = s.Close()
			}
			if err := os.Remove(s.path(damagedName)); err != nil {
				t.Fatal(err)
			}
			if err := open(t, s.dir).Fit(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestUnwritable: without a file, alerts are refused and attempts are kept in memory.
func TestUnwritable(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, filepath.Join(dir, "state"))
	if s.Fit() == nil || s.Accept([]Alert{{Policy: "p"}}) == nil || s.Pause("ann") == nil {
		t.Error("it seems that the state can be written")
	}
	r := run(t, s, time.Now(), remediate.Refused, nothing)
	if s.Run(r.ID) == nil {
		t.Error("the attempt cannot be seen")
	}
	r.Outcome, r.Steps = "", []*remediate.Step{{StartedAt: time.Now()}}
	if err := s.PutRun(r); err == nil {
		t.Error("a step may start that is not stored")
	}
}

// TestSharedDirectory: a state that other users can change allows nothing.
func TestSharedDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if err := open(t, dir).Fit(); err == nil || !strings.Contains(err.Error(), "chmod 700") {
		t.Errorf("fit: %v", err)
	}
}

// TestRead leaves no file behind, and another process can open the state meanwhile.
func TestRead(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if err := Read(dir, discard).Fit(); err != nil {
		t.Errorf("without a state: %v", err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("something was created: %v", err)
	}
	s := open(t, dir)
	r := run(t, s, time.Now(), remediate.Succeeded, 50)
	if err := Read(dir, discard).Fit(); !errors.Is(err, ErrInUse) {
		t.Errorf("while it is in use: %v", err)
	}
	if _, err := Open(dir, discard); !errors.Is(err, ErrInUse) {
		t.Errorf("a second process: %v", err)
	}
	_ = s.Close()
	seen := Read(dir, discard)
	if seen.Run(r.ID) == nil || seen.Fit() != nil {
		t.Errorf("the run is seen: %t, %v", seen.Run(r.ID) != nil, seen.Fit())
	}
	reopen(t, s)
}
