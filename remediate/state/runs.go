// SPDX-License-Identifier: Apache-2.0

package state

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

const (
	maxRuns      = 500    // that changed something, per policy and cluster; and attempts in all
	maxSnapshots = 10_000 // runs: their files are deleted only while they are known
)

// attempt says whether a run has ended without changing anything.
func attempt(r *remediate.Run) bool { return r.Ended() && !r.Applied() }

// PutRun implements remediate.State.
func (s *State) PutRun(run *remediate.Run) error {
	if s.db == nil && !s.inMemory && run.Applied() && !run.Ended() {
		return s.write(nil) // nothing may be changed that is not stored
	}
	data, err := json.Marshal(run)
	if err != nil {
		return err
	}
	stored := &remediate.Run{} // a copy: the caller goes on with its own
	if err := json.Unmarshal(data, stored); err != nil {
		return err
	}
	surplus := s.surplus(stored)
	if s.db != nil { // without a file nothing can be changed, and attempts are kept in memory
		if err := s.write(func(tx *bbolt.Tx) error {
			for _, id := range surplus {
				if err := tx.Bucket(runsBucket).Delete([]byte(id)); err != nil {
					return err
				}
			}
			return put(tx, runsBucket, []byte(run.ID), stored)
		}); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs = append(slices.DeleteFunc(slices.Clone(s.runs), func(r *remediate.Run) bool {
		return r.ID == run.ID || slices.Contains(surplus, r.ID)
	}), stored)
	slices.SortFunc(s.runs, newestFirst)
	return nil
}

func newestFirst(a, b *remediate.Run) int { return strings.Compare(b.ID, a.ID) }

// surplus returns the runs that are too many when this one has ended: the oldest ones of its kind, so
// that an alert that is refused again and again pushes no run out of the history. Runs of the last 24
// hours stay, since the budget counts them.
func (s *State) surplus(run *remediate.Run) (ids []string) {
	if !run.Ended() {
		return nil
	}
	most := maxRuns
	if run.Action == config.ActionSnapshot && !attempt(run) {
		most = maxSnapshots
	}
	kept := 1
	for _, r := range s.Runs() {
		same := attempt(run) && attempt(r) || !attempt(run) && !attempt(r) && r.Cluster == run.Cluster && r.Account() == run.Account()
		if !same || r.ID == run.ID {
			continue
		}
		if kept++; kept > most && (attempt(run) || s.now().Sub(r.FinishedAt) > 24*time.Hour) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// Runs returns all runs, newest first. They must not be modified.
func (s *State) Runs() []*remediate.Run {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Clone(s.runs)
}

// Run returns the run with that id, nil if there is none. It must not be modified.
func (s *State) Run(id string) *remediate.Run {
	for _, r := range s.Runs() {
		if r.ID == id {
			return r
		}
	}
	return nil
}

// interrupt ends the runs that an earlier process did not.
func (s *State) interrupt() {
	for _, r := range s.Runs() {
		if r.Outcome != "" {
			continue
		}
		run := *r
		run.Outcome, run.Interrupted, run.FinishedAt = remediate.Interrupted, true, r.AcceptedAt
		run.Reason = "the remediator stopped during the run"
		for _, step := range run.Steps { // nobody else has them yet
			run.FinishedAt = slices.MaxFunc([]time.Time{run.FinishedAt, r.StartedAt, step.StartedAt, step.FinishedAt}, time.Time.Compare)
			if !step.StartedAt.IsZero() && step.FinishedAt.IsZero() {
				step.Error = "interrupted"
			}
		}
		if err := s.PutRun(&run); err != nil {
			s.log.Error("cannot store interrupted run", "run", run.ID, "err", err)
		}
		s.log.Warn("a run was interrupted when the remediator stopped", "run", run.ID, "policy", run.Policy, "cluster", run.Cluster)
	}
}

// CorrectTimes changes times that are in the future, since the wall clock was set back: a cooldown must
// not last until the clock has caught up.
func (s *State) CorrectTimes() {
	now := s.now()
	for _, r := range s.Runs() {
		if r.FinishedAt.After(now) {
			s.log.Warn("the wall clock was set back after a run", "run", r.ID, "finished_at", r.FinishedAt)
			run := *r
			run.FinishedAt = now
			if err := s.PutRun(&run); err != nil {
				return // it is tried again
			}
		}
	}
	s.mu.RLock()
	wrong := s.meta.Since.After(now) || s.meta.Resumed.After(now)
	s.mu.RUnlock()
	if wrong && s.db != nil {
		_ = s.setMeta(func(m *meta) {
			m.Since, m.Resumed = earlier(m.Since, now), earlier(m.Resumed, now)
		})
	}
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }
