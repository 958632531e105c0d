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
	// settleTime is how long a file must remain unchanged to count as complete. settleTimeComplete
	// applies instead if the file has the size of a complete snapshot. Even that is no proof, because
	// some tools preallocate the space before they copy.
	settleTime         = time.Minute
	settleTimeComplete = 10 * time.Second

	// The pause after a failed read starts at minRetryPause and doubles up to maxRetryPause.
	minRetryPause = 5 * time.Second
	maxRetryPause = 5 * time.Minute

	// The search for a valid snapshot gives up after maxInvalid other files, or after
	// maxRecentInvalid while the files are from the last two backup intervals.
	maxInvalid       = 10
	maxRecentInvalid = 100

	// maxReadStall is how long a read may stall before it loses its turn to another store. If the
	// read resumes later, it waits for a new turn.
	maxReadStall = 5 * time.Second

	// keptDirectories limits the size of the usage breakdown that stays in memory between backups.
	keptDirectories = 2000
)

// StoreStatus holds the results of listing and verifying a store.
type StoreStatus struct {
	Checked  time.Time // time of the last listing, or zero if there has been none
	Err      error     // why the store is down; if set, the other fields may be stale
	Files    int       // number of files that may be snapshots
	Newest   *File     // newest completely written file
	Valid    *File     // newest valid snapshot that is not known to be from another cluster
	Problems []Problem // problems with the newest file and with unusable directory entries

	// Unverified is a file that counts toward the backup age although it is not known to be valid. It
	// is the newest file with a correct checksum if nothing else could be verified. If the store has
	// verify: false, or its first file is still being read, it is the newest non-empty file.
	Unverified *File

	Usage  *usage.Usage // space usage of the most recently read valid snapshot, or nil
	Change *usage.Usage // difference from the previous snapshot, or nil

	Drill    DrillResult // last restore drill; its Time is zero if there has been none
	DrillErr error       // why the drill result could not be read
}

// Partial reports whether the store may contain backups that could not be read.
func (r StoreStatus) Partial() bool {
	return r.Err != nil || slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.hidesFiles() })
}

// Invalid reports whether the file is known to be unusable for restoring its cluster.
func (f File) Invalid() bool {
	failedVerification := f.Verification != nil && f.Verification.Problem != nil
	return failedVerification || f.Comparison.SameCluster.Status == etcd.False
}

// Valid reports whether the file passed verification and is not known to be from another cluster.
func (f File) Valid() bool { return f.Verification.Valid() && !f.Invalid() }

// fileState is what a store remembers about one version of a file.
type fileState struct {
	since        time.Time     // when it was first listed; for the initial listing, its modification time
	verification *Verification // nil until the file has been read
	growing      bool          // the file was invalid, but a writer may not have finished yet
	comparison   Comparison    // latest comparison with the cluster
	logged       []string      // reasons of the problems that have been logged

	err   error         // why the last read failed
	pause time.Duration // current pause between reads
	retry time.Time     // earliest time for the next read
}

// Refresh lists the files in the store and reads the latest drill result. It returns an error if the
// store cannot be listed or ctx is done.
func (s *Store) Refresh(ctx context.Context) error {
	files, err := s.list(ctx)
	drill, drillErr := s.readDrill(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	now := s.now()
	s.report = StoreStatus{Checked: now, Err: err, Drill: drill, DrillErr: drillErr}
	if err != nil {
		return err
	}

	wasEmpty := s.states != nil && len(s.files) == 0
	if len(files) == 0 && !wasEmpty {
		s.log.Info("the backup store has no snapshot", "location", s.String())
	}

	s.setFiles(files, now)
	return nil
}

// setFiles replaces the list of files, keeping the state of those that have not changed. The caller
// must hold s.mu.
func (s *Store) setFiles(files []File, now time.Time) {
	states := make(map[string]*fileState, len(files))
	logged := map[string]bool{} // log each reason once, because a wrong setting affects every file

	for _, f := range files {
		known := s.states[f.key()]
		if known == nil {
			known = &fileState{since: now} // the file server's clock may be wrong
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

	s.files = files
	s.states = states
}

// readDrill reads the drill result file. A missing file is not an error.
func (s *Store) readDrill(ctx context.Context) (DrillResult, error) {
	name := s.Config.DrillResultFile
	if name == "" {
		return DrillResult{}, nil
	}

	ctx, cancel := context.WithTimeoutCause(ctx, stallTimeout, fmt.Errorf("%s: %w", name, errStalled))
	defer cancel()
	drill, err := await(ctx, s.readingDrill, func() (DrillResult, error) { return ReadDrillResult(name) })

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return DrillResult{}, nil
	case drill.Time.Sub(s.now()) > maxAhead:
		return DrillResult{}, fmt.Errorf("%s: the drill's timestamp is in the future: check the clocks", name)
	}
	return drill, err
}

// logOnce logs a problem unless its reason has already been logged for this file.
func (s *Store) logOnce(f File, known *fileState, p Problem) {
	if !slices.Contains(known.logged, p.Reason) {
		known.logged = append(known.logged, p.Reason)
		s.log.Warn("backup problem", "file", f.Name, "reason", p.Reason, "err", p.Err)
	}
}

// Verify reads complete files, newest first, until it reaches a valid snapshot. It reports whether it
// found a new one. A file is read again only if the previous attempt could not verify it.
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

// verifyInTurn waits for a turn under s.Limit and then verifies a file. It returns an error only if
// ctx is done.
func (s *Store) verifyInTurn(ctx context.Context, f File) (valid bool, err error) {
	first, err := s.Limit.Wait(ctx, maxReadStall)
	if err != nil {
		return false, err
	}

	var turn atomic.Pointer[limit.Turn] // atomic, because a stalled read can outlive this function
	turn.Store(first)
	defer func() { turn.Load().End() }()

	keepTurn := func(int64) {
		if turn.Load().Extend(maxReadStall) {
			return
		}
		if again, err := s.Limit.Wait(ctx, maxReadStall); err == nil {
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

// next returns the next file to verify, if any. It also logs the problems of already verified files.
func (s *Store) next() (File, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	skipped := 0
	for _, f := range s.files {
		known := s.states[f.key()]
		if f.Problem != nil || !s.complete(f, known) {
			continue
		}

		// Older files cannot change whether the store has a recent backup.
		isRecent := s.now().Sub(f.Time) < 2*s.Config.Interval && skipped < maxRecentInvalid
		if skipped >= maxInvalid && !isRecent {
			break
		}
		if s.isDue(known) {
			return f, true
		}

		f = s.withResults(f)
		if f.Verification.Valid() {
			for _, p := range s.history.problems(f) {
				s.logOnce(f, known, p)
			}
		}

		// Whatever prevents this file from being verified would affect the older files too.
		isOnlyChecksummed := f.Verification.hasRightChecksum() && f.Verification.Skipped != nil
		if f.Valid() || isOnlyChecksummed || errors.Is(known.err, errStalled) {
			break
		}
		skipped++
	}
	return File{}, false
}

// isDue reports whether a file should be read now.
func (s *Store) isDue(known *fileState) bool {
	if s.now().Before(known.retry) {
		return false
	}

	v := known.verification
	if v == nil {
		return true
	}
	if v.Skipped == nil || v.Skipped.Reason != ReasonScratch {
		return false
	}

	known.retry = s.now().Add(minRetryPause)
	return hasRoom(s.scratchDirectory(), v.Size)
}

// record stores and logs the outcome of verifying a file, and schedules the next attempt.
func (s *Store) record(f File, v Verification, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	known := s.states[f.key()]
	if known == nil { // the file has changed or been removed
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
		s.logOnce(f, known, Problem{Reason: ReasonUnreadable, Err: err})
		return
	}

	known.verification = &v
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
		v.Contents.Usage = nil // only s.usage stays in memory
	}
}

// keepUsage makes f the source of the reported space usage, and computes the change since the
// previous snapshot.
func (s *Store) keepUsage(f File) {
	newest := f.Verification.Contents.Usage
	newest.Shrink(keptDirectories)

	s.change = nil
	if s.hasUsage() {
		s.change = newest.Since(s.usage)
	}
	s.usage = newest
	s.usageOf = f
}

// hasUsage reports whether s.usage is set and its snapshot has not turned out to be from another cluster.
func (s *Store) hasUsage() bool {
	return s.usage != nil && s.history.compare(s.usageOf, s.Config.Interval).SameCluster.Status != etcd.False
}

// complete reports whether a file is no longer being written.
func (s *Store) complete(f File, known *fileState) bool {
	if completeSize(f.Size) {
		return !known.growing || s.unchangedFor(known) >= settleTimeComplete
	}
	return s.unchangedFor(known) >= settleTime
}

// unchangedFor returns how long a file has not changed. Objects appear atomically, so they always
// count as settled.
func (s *Store) unchangedFor(known *fileState) time.Duration {
	if s.AssumeComplete || s.bucket != nil {
		return settleTime
	}
	return s.now().Sub(known.since)
}

// withResults returns f with the results of its verification and its comparison with the cluster.
func (s *Store) withResults(f File) File {
	known := s.states[f.key()]
	f.Verification = known.verification
	f.Comparison = Comparison{DataTime: f.Time}

	if f.Verification.Valid() {
		known.comparison = s.history.compare(f, s.Config.Interval).keeping(known.comparison)
		f.Comparison = known.comparison
	}
	return f
}

// Status returns the results of the latest calls to Refresh, Verify and Observe. It does no I/O.
func (s *Store) Status() StoreStatus {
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

		isBeingRead := r.Newest == &f && f.Verification == nil && known.err == nil && s.usage == nil
		isAssumedValid := !s.Config.Verify || isBeingRead
		isTrusted := isAssumedValid && f.Size != 0
		isOnlyChecksummed := f.Verification.hasRightChecksum() && !f.Invalid()

		switch {
		case f.Valid():
			r.Valid = &f
		case r.Unverified != nil: // keep the newer file
		case isTrusted || isOnlyChecksummed:
			r.Unverified = &f
		}
	}

	if s.hasUsage() {
		r.Usage = s.usage
		r.Change = s.change
	}
	return r
}

// addProblems adds problems, keeping only the first one for each reason.
func (r *StoreStatus) addProblems(problems ...Problem) {
	for _, p := range problems {
		if !slices.ContainsFunc(r.Problems, func(known Problem) bool { return known.Reason == p.Reason }) {
			r.Problems = append(r.Problems, p)
		}
	}
}

// problems returns the problems of a completely written file.
func (s *Store) problems(f File, known *fileState) []Problem {
	switch v := f.Verification; {
	case known.err != nil:
		return []Problem{{Reason: ReasonUnreadable, Err: known.err}}
	case v == nil:
		return nil
	case v.Problem != nil:
		return []Problem{*v.Problem}
	case v.Skipped != nil:
		return []Problem{*v.Skipped}
	}
	return s.history.problems(f)
}
