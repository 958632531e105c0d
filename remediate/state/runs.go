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
	// maxRuns limits the number of stored runs. For runs that changed something, the limit applies
	// separately to each policy and cluster. All other runs share a single limit.
	maxRuns = 500
	// maxSnapshots replaces maxRuns for snapshot runs. It is much higher because an old snapshot file is
	// deleted only if the run that wrote it is still stored.
	maxSnapshots = 10_000
)

// changedNothing reports whether a run has finished without changing anything.
func changedNothing(r *remediate.Run) bool { return r.Ended() && !r.HasStartedChanges() }

// PutRun implements remediate.State. It stores a copy, so the caller may keep modifying the run.
func (s *State) PutRun(run *remediate.Run) error {
	// A read-only state keeps runs in memory but rejects any run that is changing a cluster.
	isChanging := run.HasStartedChanges() && !run.Ended()
	readOnly := s.db == nil && !s.inMemory
	if readOnly && isChanging {
		return s.readOnlyError()
	}

	stored, err := cloneRun(run)
	if err != nil {
		return err
	}
	evicted := s.runsToEvict(stored)

	if s.db != nil {
		err := s.write(func(tx *bbolt.Tx) error {
			for _, id := range evicted {
				if err := tx.Bucket(runsBucket).Delete([]byte(id)); err != nil {
					return err
				}
			}
			return put(tx, runsBucket, []byte(run.ID), stored)
		})
		if err != nil {
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.runs = slices.DeleteFunc(slices.Clone(s.runs), func(r *remediate.Run) bool {
		return r.ID == run.ID || slices.Contains(evicted, r.ID)
	})
	s.runs = append(s.runs, stored)
	slices.SortFunc(s.runs, newestFirst)
	return nil
}

// cloneRun returns a deep copy of a run's persistent fields.
func cloneRun(run *remediate.Run) (*remediate.Run, error) {
	data, err := json.Marshal(run)
	if err != nil {
		return nil, err
	}

	clone := &remediate.Run{}
	if err := json.Unmarshal(data, clone); err != nil {
		return nil, err
	}
	return clone, nil
}

func newestFirst(a, b *remediate.Run) int { return strings.Compare(b.ID, a.ID) }

// runsToEvict returns the IDs of the runs to delete when a finished run is stored. It picks only the
// oldest runs of the same kind so that a repeatedly refused alert does not push other runs out of the
// history. Runs that changed something in the last 24 hours are kept because the budget counts them.
func (s *State) runsToEvict(run *remediate.Run) (ids []string) {
	if !run.Ended() {
		return nil
	}

	limit := maxRuns
	if run.Action == config.ActionSnapshot && !changedNothing(run) {
		limit = maxSnapshots
	}

	count := 1 // the run that is being stored
	for _, r := range s.Runs() {
		if r.ID == run.ID || !sameKind(r, run) {
			continue
		}

		count++
		mayDelete := changedNothing(run) || s.now().Sub(r.FinishedAt) > 24*time.Hour
		if count > limit && mayDelete {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// sameKind reports whether two runs count toward the same retention limit.
func sameKind(a, b *remediate.Run) bool {
	if changedNothing(a) || changedNothing(b) {
		return changedNothing(a) && changedNothing(b)
	}
	return a.Cluster == b.Cluster && a.BudgetKey() == b.BudgetKey()
}

// Runs returns all runs, newest first. The caller must not modify them.
func (s *State) Runs() []*remediate.Run {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Clone(s.runs)
}

// Run returns the run with the given ID, or nil if there is none. The caller must not modify the run.
func (s *State) Run(id string) *remediate.Run {
	for _, r := range s.Runs() {
		if r.ID == id {
			return r
		}
	}
	return nil
}

// markInterrupted marks the runs that were in progress when an earlier process stopped as interrupted.
func (s *State) markInterrupted() {
	for _, r := range s.Runs() {
		if r.Outcome != "" {
			continue
		}

		run := *r
		run.Outcome = remediate.Interrupted
		run.Interrupted = true
		run.Reason = "the remediator stopped during the run"
		run.FinishedAt = lastRecordedTime(r)

		// Modifying the steps in place is safe because Open has not returned, so nothing else can see
		// them.
		for _, step := range run.Steps {
			if !step.StartedAt.IsZero() && step.FinishedAt.IsZero() {
				step.Error = "interrupted"
			}
		}

		if err := s.PutRun(&run); err != nil {
			s.log.Error("cannot store interrupted run", "run", run.ID, "err", err)
		}
		s.log.Warn("a run was interrupted when the remediator stopped",
			"run", run.ID, "policy", run.Policy, "cluster", run.Cluster)
	}
}

// lastRecordedTime returns the time when a run last started or finished a step, or the time when the run
// was accepted if it has no steps.
func lastRecordedTime(run *remediate.Run) time.Time {
	times := []time.Time{run.AcceptedAt}
	for _, step := range run.Steps {
		times = append(times, run.StartedAt, step.StartedAt, step.FinishedAt)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// CorrectTimes resets stored times that lie in the future to the current time. Such times appear when the
// wall clock is set back, and they would prolong a cooldown until the clock caught up.
func (s *State) CorrectTimes() {
	now := s.now()
	for _, r := range s.Runs() {
		if r.FinishedAt.After(now) {
			s.log.Warn("the wall clock was set back after a run", "run", r.ID, "finished_at", r.FinishedAt)
			run := *r
			run.FinishedAt = now
			if err := s.PutRun(&run); err != nil {
				return // the next call retries
			}
		}
	}

	s.mu.RLock()
	inFuture := s.meta.Since.After(now) || s.meta.ResumedAt.After(now)
	s.mu.RUnlock()

	if inFuture && s.db != nil {
		// If the update fails, the next call retries.
		_ = s.updateMeta(func(m *meta) {
			m.Since = earlier(m.Since, now)
			m.ResumedAt = earlier(m.ResumedAt, now)
		})
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
