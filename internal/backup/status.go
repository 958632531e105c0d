// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/usage"
)

const (
	// A file is read at once, but a failure counts only after the file has remained unchanged for settleTime, because
	// its writer may not have finished. A file that has a valid size for a snapshot waits only for shortSettleTime,
	// in case its writer has preallocated the space.
	settleTime      = time.Minute
	shortSettleTime = 10 * time.Second

	// The delay after a failed read starts at minBackoff and doubles up to maxBackoff.
	minBackoff = 5 * time.Second
	maxBackoff = 5 * time.Minute

	// maxInvalid is the number of unusable files after which the search for a valid snapshot gives up.
	maxInvalid = 100

	// maxReadStall is how long a read may stall before its slot in Store.Limit is released for other stores.
	maxReadStall = 5 * time.Second

	// maxUsageDirectories limits the size of the usage breakdown that stays in memory between backups.
	maxUsageDirectories = 2000
)

// StoreStatus holds the results of listing and verifying a store.
type StoreStatus struct {
	ListedAt    time.Time // time of the last listing, or zero if there has been none
	Err         error     // why the store is down; if set, the other fields may be stale
	FileCount   int       // number of files that may be snapshots
	Newest      *File     // newest file that does not appear to be still growing
	NewestValid *File     // newest valid snapshot that is not known to be from another cluster
	Problems    []Problem // problems with the newest file and with unusable directory entries

	// NewestUnverified is a file that is newer than NewestValid and counts toward the backup age even though it is not
	// known to be valid. A file qualifies if it could not be fully verified, for example without its key, if the
	// store has verify: false, or if it is waiting for its verification. Empty files never qualify.
	NewestUnverified *File

	Usage *usage.Usage // space usage of the most recently read valid snapshot, or nil

	Drill    DrillResult // last restore drill; its Time is zero if there has been none
	DrillErr error       // why the drill result could not be read
}

// Partial reports whether the store may contain backups that could not be read.
func (s StoreStatus) Partial() bool {
	return s.Err != nil || slices.ContainsFunc(s.Problems, func(p Problem) bool { return p.hidesFiles() })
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
	unchangedSince time.Time     // when the file was first listed; in the initial listing, its modification time
	verification   *Verification // nil until the file has been read
	mayBeGrowing   bool          // whether a read was inconclusive because a writer may not have finished
	comparison     Comparison    // latest comparison with the cluster
	loggedReasons  []string      // Problem.Reason values that have already been logged

	err     error         // why the last read failed
	backoff time.Duration // current delay between attempts to read the file
	retryAt time.Time     // earliest time for the next read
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
	s.lastRefresh = StoreStatus{ListedAt: now, Err: err, Drill: drill, DrillErr: drillErr}
	if err != nil {
		return err
	}

	wasEmpty := s.states != nil && len(s.files) == 0 // states is nil before the first listing
	if len(files) == 0 && !wasEmpty {
		s.log.Info("the backup store has no snapshot", "location", s.String())
	}

	s.setFiles(files, now)
	return nil
}

// setFiles replaces the list of files and keeps the state of unchanged files. The caller must hold s.mu.
func (s *Store) setFiles(files []File, now time.Time) {
	isFirstListing := s.states == nil
	states := make(map[string]*fileState, len(files))
	logged := map[string]bool{} // a wrong setting affects every file, so log each reason only once

	for _, f := range files {
		state := s.states[f.key()]
		if state == nil {
			// Prefer the local clock because the file server's clock may be wrong. In the first listing,
			// however, only the modification time shows how long a file has been unchanged.
			state = &fileState{unchangedSince: now}
			if isFirstListing {
				state.unchangedSince = f.Modified
			}
		}
		states[f.key()] = state

		if f.Problem != nil && !logged[f.Problem.Reason] {
			logged[f.Problem.Reason] = true
			s.logOnce(f, state, *f.Problem)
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

	drill, err := disk.Do(ctx, &s.guard, name, func() (DrillResult, error) { return ReadDrillResult(name) })
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return DrillResult{}, nil
	case drill.Time.Sub(s.now()) > maxFutureOffset:
		return DrillResult{}, fmt.Errorf("%s: the drill's timestamp is in the future: check the clocks", name)
	}
	return drill, err
}

// logOnce logs a problem unless its reason has already been logged for this file.
func (s *Store) logOnce(f File, state *fileState, p Problem) {
	if !slices.Contains(state.loggedReasons, p.Reason) {
		state.loggedReasons = append(state.loggedReasons, p.Reason)
		s.log.Warn("found a problem with a backup file", "file", f.Name, "reason", p.Reason, "err", p.Err)
	}
}

// Verify reads files, newest first, until it reaches a valid snapshot. It reports whether a new
// valid snapshot was found. A file is read again only if the previous attempt could not verify it.
// Verify does nothing if Config.Verify is false.
func (s *Store) Verify(ctx context.Context) (found bool) {
	if !s.Config.Verify {
		return false
	}

	for {
		f, ok := s.nextToVerify(ctx)
		if !ok {
			return found
		}

		valid, err := s.verifyWithLimit(ctx, f)
		if err != nil {
			return found
		}
		found = found || valid
	}
}

// verifyWithLimit waits for a slot under s.Limit and then verifies a file. It returns an error only if
// ctx is done.
func (s *Store) verifyWithLimit(ctx context.Context, f File) (valid bool, err error) {
	slot, err := s.Limit.Wait(ctx, maxReadStall)
	if err != nil {
		return false, err
	}
	defer slot.Release()

	v, err := s.verifyFile(ctx, f, func() { slot.Extend(maxReadStall) })
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	s.recordVerification(f, v, err)
	return err == nil && v.Valid(), nil
}

// candidates returns the files that determine the store's status, with their results attached. It starts with the
// newest file and ends with the newest valid snapshot, if there is one. The caller must hold s.mu.
func (s *Store) candidates() []File {
	var files []File
	for _, f := range s.files {
		state := s.states[f.key()]
		if f.Problem != nil || (state.mayBeGrowing && !s.hasSettled(f, state)) {
			continue
		}

		if len(files) >= maxInvalid && !state.verification.Valid() {
			continue
		}

		f = s.attachResults(f)
		files = append(files, f)
		if f.Valid() {
			break
		}
	}
	return files
}

// nextToVerify returns the next file to verify, if any. It also logs problems with files that are already verified.
func (s *Store) nextToVerify(ctx context.Context) (File, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, f := range s.candidates() {
		state := s.states[f.key()]
		if s.checkDue(ctx, state) {
			return f, true
		}

		if f.Verification.Valid() {
			for _, p := range s.history.problems(f) {
				s.logOnce(f, state, p)
			}
		}

		// Reading older files would run into the same problem.
		if f.Verification.Skipped() || errors.Is(state.err, errStalled) {
			break
		}
	}
	return File{}, false
}

// checkDue reports whether a file should be read now. A file that was skipped for lack of scratch space
// is due once there is enough room. For such a file, checkDue also schedules the next free space check.
func (s *Store) checkDue(ctx context.Context, state *fileState) bool {
	if s.now().Before(state.retryAt) {
		return false
	}

	v := state.verification
	if !v.Skipped() {
		return v == nil
	}
	if v.SkipReason.Reason != ReasonScratch {
		// The identity file may have been corrected. If not, only the file's header is read.
		return v.SkipReason.Reason == ReasonNoKey && s.Config.AgeIdentityFile != ""
	}

	state.retryAt = s.now().Add(minBackoff)
	dir := s.Config.Scratch()
	fits, _ := disk.Do(ctx, &s.guard, dir, func() (bool, error) { return hasRoom(dir, v.Size), nil }) // false if it hangs
	return fits
}

// recordVerification stores and logs the outcome of verifying a file and schedules the next attempt.
func (s *Store) recordVerification(f File, v Verification, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.stalledRead = nil
	if errors.Is(err, errStalled) {
		s.stalledRead = fmt.Errorf("read %s: %w", f.Name, err)
	}

	state := s.states[f.key()]
	if state == nil { // the file has changed or been removed
		return
	}

	// A recently changed file may be invalid only because it is still being written, so try again later.
	mayBeGrowing := err == nil && v.Problem != nil && !s.hasSettled(f, state)
	if mayBeGrowing || errors.Is(err, errChanged) {
		state.mayBeGrowing = true
		state.retryAt = s.now().Add(shortSettleTime)
		return
	}

	state.err = err
	state.backoff = min(max(2*state.backoff, minBackoff), maxBackoff)
	state.retryAt = s.now().Add(state.backoff)
	if err != nil {
		s.logOnce(f, state, Problem{Reason: ReasonUnreadable, Err: err})
		return
	}

	state.verification = &v
	switch {
	case v.Problem != nil:
		s.failedTime = f.Time
		s.log.Warn("snapshot verification failed", "file", f.Name, "reason", v.Problem.Reason, "err", v.Problem.Err)
	case v.SkipReason != nil:
		s.logOnce(f, state, *v.SkipReason)
	default:
		s.recordValid(s.attachResults(f))
	}

	if v.Contents != nil {
		v.Contents.Usage = nil // to save memory, keep only the breakdown in s.usage
	}
}

// recordValid logs a snapshot that has passed verification. Unless the snapshot is from another cluster,
// it also becomes the source of the reported space usage. The caller must hold s.mu.
func (s *Store) recordValid(f File) {
	s.failedTime = time.Time{}
	v := f.Verification
	s.log.Info("snapshot verified", "file", f.Name, "size", v.Size, "revision", v.Contents.Revision, "keys", v.Contents.Keys)

	if f.Valid() {
		s.usage = v.Contents.Usage
		s.usage.Shrink(maxUsageDirectories)
		s.usageFile = f
	}
}

// hasSettled reports whether a file has been unchanged for so long that it is no longer being written. Objects in
// an object store appear atomically, so they have always settled, as have all files if AssumeComplete is set.
func (s *Store) hasSettled(f File, state *fileState) bool {
	wait := settleTime
	if isCompleteSize(f.Size) {
		wait = shortSettleTime
	}
	return s.AssumeComplete || s.bucket != nil || s.now().Sub(state.unchangedSince) >= wait
}

// attachResults returns f with its Verification and Comparison set. A valid snapshot is compared with
// the cluster again on every call.
func (s *Store) attachResults(f File) File {
	state := s.states[f.key()]
	f.Verification = state.verification
	f.Comparison = Comparison{DataTime: f.Time}

	if f.Verification.Valid() {
		state.comparison = s.history.compare(f, s.Config.Interval).withEarlierFindings(state.comparison)
		f.Comparison = state.comparison
	}
	return f
}

// Status returns the results of the latest calls to Refresh, Verify, and Observe. It does no I/O.
func (s *Store) Status() StoreStatus {
	s.mu.Lock()
	defer s.mu.Unlock()

	// A read that still hangs keeps every other file from being verified, even if its own file is gone.
	status := s.lastRefresh
	if isReading := len(s.verifySlot) > 0; isReading && status.Err == nil {
		status.Err = s.stalledRead
	}

	for _, f := range s.files {
		if f.Problem != nil {
			status.addProblems(*f.Problem)
		} else {
			status.FileCount++
		}
	}

	for _, f := range s.candidates() {
		state := s.states[f.key()]
		if status.Newest == nil {
			status.Newest = &f
			status.addProblems(s.problems(f, state)...)
		}
		if status.Err == nil && errors.Is(state.err, errStalled) {
			status.Err = fmt.Errorf("read %s: %w", f.Name, state.err)
		}

		if f.Valid() {
			status.NewestValid = &f
		} else if status.NewestUnverified == nil && s.countsAsUnverified(f, state, status.Err == nil) {
			status.NewestUnverified = &f
		}
	}

	// The snapshot may have turned out to be from another cluster since it was read.
	if s.usage != nil && s.history.compare(s.usageFile, s.Config.Interval).SameCluster.Status != etcd.False {
		status.Usage = s.usage
	}
	return status
}

// countsAsUnverified reports whether a file that is not known to be valid still counts toward the
// backup age. See StoreStatus.NewestUnverified.
func (s *Store) countsAsUnverified(f File, state *fileState, isStoreUp bool) bool {
	// A file that follows a bad one must pass first. Otherwise, a job that writes bad files faster than they can be
	// read would always have a recent backup.
	followsFailure := !s.failedTime.IsZero() && f.Time.After(s.failedTime)
	isWaiting := isStoreUp && f.Verification == nil && state.err == nil && !followsFailure

	return f.Size != 0 && (!s.Config.Verify || f.Verification.Skipped() || isWaiting)
}

// addProblems appends each problem unless s already has a problem with the same reason.
func (s *StoreStatus) addProblems(problems ...Problem) {
	for _, p := range problems {
		if !slices.ContainsFunc(s.Problems, func(other Problem) bool { return other.Reason == p.Reason }) {
			s.Problems = append(s.Problems, p)
		}
	}
}

// problems returns the problems found in a fully written file.
func (s *Store) problems(f File, state *fileState) []Problem {
	switch v := f.Verification; {
	case state.err != nil:
		return []Problem{{Reason: ReasonUnreadable, Err: state.err}}
	case v == nil:
		return nil
	case v.Problem != nil:
		return []Problem{*v.Problem}
	case v.SkipReason != nil:
		return []Problem{*v.SkipReason}
	}
	return s.history.problems(f)
}
