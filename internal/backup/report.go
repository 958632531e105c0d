// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/usage"
)

const (
	// settleTime is how long a file must be unchanged to count as complete. settleTimeComplete is
	// the same for files with the size of a complete snapshot, because some programs allocate the
	// space before they copy.
	settleTime         = time.Minute
	settleTimeComplete = 10 * time.Second

	// The pause after a failed read doubles from the first to the second of these.
	minRetryPause = 5 * time.Second
	maxRetryPause = 5 * time.Minute

	// To find a valid file, that many others are read at most. The second limit applies to files
	// of the last two intervals.
	maxInvalid       = 10
	maxRecentInvalid = 100

	// readPatience is how long a read may hang before that of another store begins. If it
	// continues later, it waits for a new turn.
	readPatience = 5 * time.Second

	// keptDirectories limits the memory between two backups.
	keptDirectories = 2000
)

// Report has the results of listing and verifying a store.
type Report struct {
	Checked  time.Time // of the last listing; zero: none yet
	Err      error     // why the store is down; the other fields may be older then
	Files    int       // that may be snapshots
	Newest   *File     // that is complete
	Valid    *File     // the newest valid snapshot that is not known to be of another cluster
	Problems []Problem // with the newest file, and with other entries

	// Unverified counts for the age of the backups although it is not known to be valid. It is the
	// newest file with a right sha256 if that is all that could be verified, or the newest one that
	// is not empty if the store has verify: false or its first file is still being read.
	Unverified *File

	Usage  *usage.Usage // of the newest valid snapshot that was read, or nil
	Change *usage.Usage // since the one before it, or nil

	Drill    Drill // the last restore drill; without a time if there was none
	DrillErr error
}

// Partial reports whether the store may have backups that could not be read.
func (r Report) Partial() bool {
	return r.Err != nil || slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.hidesFiles() })
}

// Invalid reports whether the file is known not to restore its cluster.
func (f File) Invalid() bool {
	return f.Verdict != nil && f.Verdict.Problem != nil || f.Comparison.SameCluster.Status == etcd.False
}

// Valid reports whether the file was verified, and nothing contradicts that it is of its cluster.
func (f File) Valid() bool { return f.Verdict.Valid() && !f.Invalid() }

// state is the state of one version of a file.
type state struct {
	since      time.Time // when it was first listed, or its modification time in the first listing
	verdict    *Verdict
	growing    bool       // invalid, but may still be written
	comparison Comparison // the last one
	logged     []string   // reasons of the problems that are in the log

	err   error         // why the last read failed
	pause time.Duration // after that read
	retry time.Time     // do not read it again before
}

// Refresh lists the store for the next report.
func (s *Store) Refresh(ctx context.Context) error {
	files, err := s.list(ctx)
	drill, drillErr := s.readDrill(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	s.report = Report{Checked: now, Err: err, Drill: drill, DrillErr: drillErr}
	if err != nil {
		return err
	}

	states := make(map[string]*state, len(files))
	logged := map[string]bool{} // a wrong setting affects every file
	for _, f := range files {
		known := s.states[f.key()]
		if known == nil {
			known = &state{since: now} // by our clock: that of a file server may be wrong
			if s.states == nil {
				known.since = f.Modified
			}
		}
		states[f.key()] = known

		if f.Problem != nil && !logged[f.Problem.Reason] {
			logged[f.Problem.Reason] = true
			s.logOnce(f, known, *f.Problem)
		}
	}

	isNewlyEmpty := len(files) == 0 && (s.states == nil || len(s.files) > 0)
	if isNewlyEmpty {
		s.log.Info("the backup store has no snapshot", "location", s.String())
	}

	s.files = files
	s.states = states
	return nil
}

// readDrill returns no error before the first drill.
func (s *Store) readDrill(ctx context.Context) (Drill, error) {
	name := s.Config.DrillResultFile
	if name == "" {
		return Drill{}, nil
	}

	ctx, cancel := context.WithTimeoutCause(ctx, stallTimeout, fmt.Errorf("%s: %w", name, errStalled))
	defer cancel()
	drill, err := await(ctx, s.readingDrill, func() (Drill, error) { return ReadDrill(name) })

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Drill{}, nil
	case drill.Time.Sub(s.now()) > maxAhead:
		return Drill{}, fmt.Errorf("%s: the time of the drill is in the future: check the clocks", name)
	}
	return drill, err
}

func (s *Store) logOnce(f File, known *state, p Problem) {
	if !slices.Contains(known.logged, p.Reason) {
		known.logged = append(known.logged, p.Reason)
		s.log.Warn("backup problem", "file", f.Name, "reason", p.Reason, "err", p.Err)
	}
}

// Verify reads the newest complete files until one is valid, and reports whether it has found a
// new valid one. It reads a file again only if it could not be verified.
func (s *Store) Verify(ctx context.Context) (found bool) {
	for s.Config.Verify {
		f, ok := s.next()
		if !ok {
			break
		}

		valid, err := s.verifyInTurn(ctx, f)
		if err != nil {
			break
		}
		found = found || valid
	}
	return found
}

// verifyInTurn waits for a turn and reads a file. The error is that of ctx.
func (s *Store) verifyInTurn(ctx context.Context, f File) (valid bool, err error) {
	first, err := s.Limit.Wait(ctx, readPatience)
	if err != nil {
		return false, err
	}

	var turn atomic.Pointer[limit.Turn] // a read that hangs can outlast this function
	turn.Store(first)
	defer func() { turn.Load().End() }()
	keepTurn := func(int64) {
		if turn.Load().Extend(readPatience) {
			return
		}
		if again, err := s.Limit.Wait(ctx, readPatience); err == nil {
			turn.Store(again)
		}
	}

	s.mu.Lock()
	_, isStillListed := s.states[f.key()]
	s.mu.Unlock()
	if !isStillListed {
		return false, nil
	}

	v, err := s.verifyFile(ctx, f, keepTurn)
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	s.record(f, v, err)
	return err == nil && v.Valid(), nil
}

// next returns the file to read now. It logs what the comparison finds on the way.
func (s *Store) next() (File, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	passed := 0
	for _, f := range s.files {
		known := s.states[f.key()]
		if f.Problem != nil || !s.complete(f, known) {
			continue
		}

		// Older files do not change whether the store has a recent backup.
		isRecent := s.now().Sub(f.Time) < 2*s.Config.Interval && passed < maxRecentInvalid
		if passed >= maxInvalid && !isRecent {
			break
		}
		if s.isDue(known) {
			return f, true
		}

		f = s.withResults(f)
		if f.Verdict.Valid() {
			for _, p := range s.history.problems(f) {
				s.logOnce(f, known, p)
			}
		}

		// What keeps one file from being verified applies to older ones, too.
		if f.Valid() || f.Verdict.hasRightChecksum() && f.Verdict.Skipped != nil || errors.Is(known.err, errStalled) {
			break
		}
		passed++
	}
	return File{}, false
}

// isDue reports whether a file should be read now.
func (s *Store) isDue(known *state) bool {
	if s.now().Before(known.retry) {
		return false
	}
	v := known.verdict
	if v == nil {
		return true
	}
	if v.Skipped == nil || v.Skipped.Reason != ReasonScratch {
		return false
	}

	known.retry = s.now().Add(minRetryPause)
	return hasRoom(s.scratchDirectory(), v.Size)
}

func (s *Store) record(f File, v Verdict, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.states[f.key()]
	if known == nil { // changed or removed meanwhile
		return
	}

	mayBeGrowing := err == nil && v.Problem != nil && s.unchangedFor(known) < settleTimeComplete
	if mayBeGrowing || errors.Is(err, errChanged) {
		known.growing = true
		known.retry = s.now().Add(settleTimeComplete)
		return
	}

	known.err = err
	known.pause = min(max(2*known.pause, minRetryPause), maxRetryPause)
	known.retry = s.now().Add(known.pause)
	if err != nil {
		s.logOnce(f, known, Problem{ReasonUnreadable, err})
		return
	}

	known.verdict = &v
	switch {
	case v.Problem != nil:
		s.log.Warn("snapshot verification failed", "file", f.Name, "reason", v.Problem.Reason, "err", v.Problem.Err)
	case v.Skipped != nil:
		s.logOnce(f, known, *v.Skipped)
	default:
		args := []any{"file", f.Name, "size", v.Size, "revision", v.Contents.Revision, "keys", v.Contents.Keys}
		if f = s.withResults(f); f.Valid() {
			s.keepUsage(f)
		}
		if s.change != nil && s.usage == v.Contents.Usage {
			args = append(args, "change", s.change.Change())
		}
		s.log.Info("snapshot verified", args...)
	}

	if v.Contents != nil {
		v.Contents.Usage = nil // only the newest one is kept
	}
}

func (s *Store) keepUsage(f File) {
	newest := f.Verdict.Contents.Usage
	newest.Shrink(keptDirectories)

	s.change = nil
	if s.hasUsage() {
		s.change = newest.Since(s.usage)
	}
	s.usage = newest
	s.usageOf = f
}

// hasUsage is false if the snapshot that was read last has turned out to be of another cluster.
func (s *Store) hasUsage() bool {
	return s.usage != nil && s.history.compare(s.usageOf, s.Config.Interval).SameCluster.Status != etcd.False
}

// complete reports whether a file is no longer being written.
func (s *Store) complete(f File, known *state) bool {
	if completeSize(f.Size) {
		return !known.growing || s.unchangedFor(known) >= settleTimeComplete
	}
	return s.unchangedFor(known) >= settleTime
}

func (s *Store) unchangedFor(known *state) time.Duration {
	if s.Complete || s.bucket != nil {
		return settleTime
	}
	return s.now().Sub(known.since)
}

// withResults adds the verdict and the comparison to a file.
func (s *Store) withResults(f File) File {
	known := s.states[f.key()]
	f.Verdict = known.verdict
	f.Comparison = Comparison{DataTime: f.Time}

	if f.Verdict.Valid() {
		known.comparison = s.history.compare(f, s.Config.Interval).keeping(known.comparison)
		f.Comparison = known.comparison
	}
	return f
}

// Report returns the results of the last calls of Refresh, Verify and Observe.
func (s *Store) Report() Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.report

	for _, f := range s.files {
		if f.Problem != nil {
			r.addProblems(*f.Problem)
			continue
		}
		r.Files++

		known := s.states[f.key()]
		if r.Valid != nil || !s.complete(f, known) {
			continue
		}
		f = s.withResults(f)

		if r.Newest == nil {
			r.Newest = &f
			r.addProblems(s.problems(f, known)...)
		}
		if r.Err == nil && errors.Is(known.err, errStalled) {
			r.Err = fmt.Errorf("read %s: %w", f.Name, known.err)
		}

		isBeingRead := r.Newest == &f && f.Verdict == nil && known.err == nil && s.usage == nil
		isTrusted := f.Size != 0 && (!s.Config.Verify || isBeingRead)
		switch {
		case f.Valid():
			r.Valid = &f
		case r.Unverified == nil && (isTrusted || f.Verdict.hasRightChecksum() && !f.Invalid()):
			r.Unverified = &f
		}
	}

	if s.hasUsage() {
		r.Usage = s.usage
		r.Change = s.change
	}
	return r
}

// addProblems keeps the first problem of each reason.
func (r *Report) addProblems(problems ...Problem) {
	for _, p := range problems {
		if !slices.ContainsFunc(r.Problems, func(known Problem) bool { return known.Reason == p.Reason }) {
			r.Problems = append(r.Problems, p)
		}
	}
}

// problems returns those of a complete file.
func (s *Store) problems(f File, known *state) []Problem {
	switch v := f.Verdict; {
	case known.err != nil:
		return []Problem{{ReasonUnreadable, known.err}}
	case v == nil:
		return nil
	case v.Problem != nil:
		return []Problem{*v.Problem}
	case v.Skipped != nil:
		return []Problem{*v.Skipped}
	}
	return s.history.problems(f)
}
