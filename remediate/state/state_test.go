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

// open opens the state in dir for the duration of the test, with fsync and batching delays disabled for speed.
func open(t *testing.T, dir string) *State {
	t.Helper()
	s, err := Open(dir, discard)
	if err != nil {
		t.Fatal(err)
	}

	if s.db != nil {
		s.db.NoSync = true
		s.db.MaxBatchDelay = 0
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// reopen simulates a restart by closing s and opening its directory again.
func reopen(t *testing.T, s *State) *State {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return open(t, s.dir)
}

// sequence numbers the runs that putRun creates so that their IDs sort in order of creation.
var sequence int

// putRun stores a run with a single defragmentation step, which was expected to reclaim 100 bytes and
// actually reclaimed the given number. If reclaimed is noSteps, the run has no steps.
func putRun(t *testing.T, s *State, at time.Time, outcome remediate.Outcome, reclaimed int64) *remediate.Run {
	t.Helper()

	sequence++
	r := &remediate.Run{
		ID:         fmt.Sprintf("%08d", sequence),
		Cluster:    "prod",
		Policy:     "p",
		StartedAt:  at,
		FinishedAt: at,
		Outcome:    outcome,
	}
	if reclaimed != noSteps {
		r.Steps = []*remediate.Step{{
			Action:                remediate.StepDefrag,
			StartedAt:             at,
			FinishedAt:            at,
			BeforeBytes:           100,
			AfterBytes:            100 - reclaimed,
			EstimatedReclaimBytes: 100,
		}}
	}

	if err := s.PutRun(r); err != nil {
		t.Fatal(err)
	}
	return r
}

// noSteps makes putRun store a run without steps.
const noSteps = -1

// TestRefusalsKeepRuns checks that refused runs do not push a run that changed the cluster out of the
// history.
func TestRefusalsKeepRuns(t *testing.T) {
	s := open(t, t.TempDir())
	now := time.Now()
	done := putRun(t, s, now.Add(-48*time.Hour), remediate.Succeeded, 50)
	for range maxRuns + 10 {
		putRun(t, s, now, remediate.Refused, noSteps)
	}

	s = reopen(t, s)
	if s.Run(done.ID) == nil || len(s.Runs()) != maxRuns+1 {
		t.Errorf("kept the old run: %t; kept %d runs, want %d", s.Run(done.ID) != nil, len(s.Runs()), maxRuns+1)
	}
}

// TestInterrupted checks that an unfinished run is marked as interrupted at the next startup and still
// counts toward the cooldown.
func TestInterrupted(t *testing.T) {
	for _, action := range []string{remediate.StepDefrag, remediate.StepWait} {
		s := open(t, t.TempDir())
		at := time.Now().Add(-time.Hour)
		r := putRun(t, s, at, "", 50) // no outcome, so still in progress
		r.Steps = append(r.Steps, &remediate.Step{Action: action, StartedAt: at})
		if err := s.PutRun(r); err != nil {
			t.Fatal(err)
		}

		s = reopen(t, s)
		got := s.Run(r.ID)
		if got.Outcome != remediate.Interrupted || !got.Interrupted {
			t.Errorf("the run is not marked as interrupted: %+v", got)
		}
		if len(got.Steps) != 2 || got.Steps[0].Error != "" || got.Steps[1].Error != "interrupted" {
			t.Errorf("want only the second step to be interrupted: %+v", got)
		}
		if times := s.Ledger().RunTimes("prod", "p", time.Time{}); len(times) != 1 || !times[0].Equal(at) {
			t.Errorf("run times are %s, want %s", times, at)
		}
	}
}

// TestClockSetBack checks that a cooldown restarts when the wall clock is set back instead of lasting until the
// clock catches up.
func TestClockSetBack(t *testing.T) {
	s := open(t, t.TempDir())
	putRun(t, s, time.Now().Add(365*24*time.Hour), remediate.Succeeded, 50)
	before := time.Now()
	s.CorrectTimes()
	corrected := time.Now()

	s = reopen(t, s)
	times := s.Ledger().RunTimes("prod", "p", time.Time{})
	if len(times) != 1 || times[0].Before(before) || times[0].After(corrected) {
		t.Errorf("run times are %s, want one between %s and %s", times, before, corrected)
	}

	// The state's creation time must be corrected as well.
	s.now = func() time.Time { return corrected.Add(-time.Hour) }
	s.CorrectTimes()
	if since := s.Ledger().Since; since.After(s.now()) {
		t.Errorf("earlier runs are unknown until %s", since)
	}
}

// TestAlerts checks that alerts for the same policy and cluster are merged into one Alert, which keeps
// firing until the last of them resolves.
func TestAlerts(t *testing.T) {
	s := open(t, t.TempDir())
	const firing, resolved = false, true
	accept := func(fingerprint string, isResolved bool) {
		t.Helper()
		alert := Alert{Policy: "p", Cluster: "prod", Name: "A", Fingerprint: fingerprint, Resolved: isResolved}
		if err := s.Accept([]Alert{alert}); err != nil {
			t.Fatal(err)
		}
	}

	accept("1", firing)
	accept("2", firing)
	accept("1", firing)
	accept("1", resolved)

	s = reopen(t, s)
	all := s.Alerts()
	if len(all) != 1 || all[0].Fingerprint != "1" || all[0].Handled || len(all[0].Firing) != 1 {
		t.Fatalf("want one pending alert with one firing fingerprint, got %+v", all)
	}

	if err := s.MarkHandled(all[0]); err != nil || !s.Alerts()[0].Handled {
		t.Errorf("after MarkHandled: error %v, alerts %+v", err, s.Alerts())
	}

	accept("2", firing)
	if s.Alerts()[0].Handled {
		t.Error("a new notification did not make the alert pending")
	}

	// Alert 2 expires without ever being resolved.
	s.now = func() time.Time { return time.Now().Add(AlertTTL) }
	accept("3", firing)
	accept("3", resolved)
	if all := s.Alerts(); len(all) > 0 {
		t.Errorf("want no alerts, got %+v", all)
	}
}

// TestPauseAndSamplesPersist checks that the pause and the samples survive a restart.
func TestPauseAndSamplesPersist(t *testing.T) {
	created := time.Now()
	s := open(t, t.TempDir())
	sample := history.Sample{At: time.Now().Round(0), Revision: 7}
	s.PutSamples("prod", []history.Sample{sample})
	s.PutSamples("dev", []history.Sample{sample})
	s.PutSamples("dev", nil)
	if err := s.Pause("ann"); err != nil {
		t.Fatal(err)
	}

	s = reopen(t, s)
	if all := s.Samples("prod"); len(all) != 1 || !all[0].At.Equal(sample.At) || all[0].Revision != 7 {
		t.Errorf("samples of prod are %v, want %v", all, sample)
	}
	if all := s.Samples("dev"); len(all) > 0 {
		t.Errorf("samples of dev are %v, want none", all)
	}
	if l := s.Ledger(); l.PausedAt.IsZero() || l.PausedBy != "ann" || l.Since.Before(created) {
		t.Errorf("unexpected ledger after a restart: %+v", l)
	}

	if err := s.Resume("ann"); err != nil || !s.Ledger().PausedAt.IsZero() || s.Ledger().ResumedAt.IsZero() {
		t.Errorf("after Resume: %v, %+v", err, s.Ledger())
	}
}

// TestDamage checks that a damaged state file can be opened and that the state then accepts alerts but
// allows only dry runs. It also checks that removing the damaged file restores normal operation.
func TestDamage(t *testing.T) {
	const pageSize = 4096

	flipBitInID := func(data []byte, id string) []byte {
		for at := bytes.Index(data, []byte(id)); at >= 0; {
			data[at] ^= 1
			at = bytes.Index(data, []byte(id))
		}
		return data
	}
	corruptDataPages := func(data []byte, _ string) []byte {
		// Skip bbolt's two meta pages, and flip bits in every seventh byte after them.
		for i := 2 * pageSize; i < len(data); i += 7 {
			data[i] ^= 0x55
		}
		return data
	}

	for name, test := range map[string]struct {
		damage         func(data []byte, runID string) []byte
		readMaySucceed bool
	}{
		"garbage":      {damage: func([]byte, string) []byte { return []byte("garbage") }},
		"zeroed pages": {damage: func(data []byte, _ string) []byte { return make([]byte, len(data)) }},
		"truncated": {
			damage:         func(data []byte, _ string) []byte { return data[:len(data)/3] },
			readMaySucceed: true, // Read may not need any of the lost pages
		},
		"only one page":           {damage: func(data []byte, _ string) []byte { return data[:pageSize] }},
		"flipped bit in a run ID": {damage: flipBitInID},
		"corrupted data pages":    {damage: corruptDataPages},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir())
			r := putRun(t, s, time.Now(), remediate.Succeeded, 50)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}

			file := s.path(fileName)
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, test.damage(data, r.ID), 0o600); err != nil {
				t.Fatal(err)
			}

			if err := Read(s.dir, discard).Err(); err == nil && !test.readMaySucceed {
				t.Error("Read did not detect the damage")
			}

			// The damage must still be reported after a second restart.
			for range 2 {
				s = open(t, s.dir)
				if err := s.Err(); err == nil || !strings.Contains(err.Error(), "damaged") {
					t.Fatalf("got %v, want an error about the damage", err)
				}
				if err := s.Accept([]Alert{{Policy: "p", Cluster: "prod", Fingerprint: "1"}}); err != nil {
					t.Error(err)
				}
				_ = s.Close()
			}

			if err := os.Remove(s.path(damagedName)); err != nil {
				t.Fatal(err)
			}
			if err := open(t, s.dir).Err(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestUnwritable checks that if the state file cannot be created, alerts are rejected and refused runs are
// kept in memory.
func TestUnwritable(t *testing.T) {
	// No directory can be created inside a regular file.
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	s := open(t, filepath.Join(file, "state"))
	if s.Err() == nil || s.Accept([]Alert{{Policy: "p"}}) == nil || s.Pause("ann") == nil {
		t.Error("a write succeeded without a state file")
	}

	r := putRun(t, s, time.Now(), remediate.Refused, noSteps)
	if s.Run(r.ID) == nil {
		t.Error("the attempt was not kept in memory")
	}

	r.Outcome = ""
	r.Steps = []*remediate.Step{{StartedAt: time.Now()}}
	if err := s.PutRun(r); err == nil {
		t.Error("a step was allowed to start without being stored")
	}
}

// TestSharedDirectory checks that a state directory is rejected if other users can write to it.
func TestSharedDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}

	if err := open(t, dir).Err(); err == nil || !strings.Contains(err.Error(), "chmod 700") {
		t.Errorf("got %v, want an error about the permissions", err)
	}
}

// TestRead checks that Read creates no file and does not keep the state locked.
func TestRead(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if err := Read(dir, discard).Err(); err != nil {
		t.Errorf("without a state: %v", err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("Read created the directory: %v", err)
	}

	s := open(t, dir)
	r := putRun(t, s, time.Now(), remediate.Succeeded, 50)
	if err := Read(dir, discard).Err(); !errors.Is(err, ErrInUse) {
		t.Errorf("Read of an open state: got %v, want ErrInUse", err)
	}
	if _, err := Open(dir, discard); !errors.Is(err, ErrInUse) {
		t.Errorf("second Open: got %v, want ErrInUse", err)
	}

	_ = s.Close()
	seen := Read(dir, discard)
	if seen.Run(r.ID) == nil || seen.Err() != nil {
		t.Errorf("Read found the run: %t; error: %v", seen.Run(r.ID) != nil, seen.Err())
	}
	reopen(t, s) // fails if Read still holds the lock
}
