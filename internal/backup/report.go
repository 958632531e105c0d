// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/etcdops/etcdops/internal/usage"
)

const (
	// settleTime is how long a file must be unchanged to count as complete. settleTimeComplete is
	// the same for files with the size of a complete snapshot, because some programs allocate the
	// space before they copy.
	settleTime         = time.Minute
	settleTimeComplete = 10 * time.Second
	retryAfter         = 5 * time.Minute
	// maxInvalid is the maximum number of files that are read to find a valid one.
	maxInvalid = 10
	// keptDirectories limits the memory between two backups.
	keptDirectories = 2000
)

// Report has the results of listing and verifying a store.
type Report struct {
	Checked  time.Time // of the last listing; zero: none yet
	Err      error     // of the last listing; the other fields are older then
	Files    int       // that may be snapshots
	Newest   *File     // that is complete
	Valid    *File     // the newest that was verified to be valid
	Problems []Problem // with the newest file, and with other entries

	// Unverified is the newest complete file that is not empty, if the store has verify: false.
	// It takes the place of Valid for the age of the backups.
	Unverified *File

	Usage  *usage.Usage // of the newest valid snapshot whose contents were read, or nil
	Change *usage.Usage // since the one before it, or nil

	Drill    Drill // the last restore drill; without a time if there was none
	DrillErr error
}

// state is the state of one version of a file.
type state struct {
	since   time.Time // when it was first listed, or its modification time in the first listing
	verdict *Verdict
	growing bool      // not valid, but may still be written
	err     error     // why there is no verdict
	retry   time.Time // do not retry before
}

// Refresh lists the store for the next report.
func (s *Store) Refresh(ctx context.Context) error {
	files, err := s.list(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	drill, drillErr := ReadDrill(s.Config.DrillResultFile)
	if errors.Is(drillErr, fs.ErrNotExist) { // before the first drill
		drillErr = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	s.report = Report{Checked: now, Err: err, Drill: drill, DrillErr: drillErr}
	if err != nil {
		return err
	}
	states := make(map[string]*state, len(files))
	for _, f := range files {
		known := s.states[f.key()]
		if known == nil {
			known = &state{since: now} // by our clock: that of a file server may be wrong
			if s.states == nil {
				known.since = f.Modified
			}
			if f.Problem != nil {
				s.log.Warn("backup problem", "file", f.Name, "reason", f.Problem.Reason, "err", f.Problem.Err)
			}
		}
		states[f.key()] = known
	}
	s.files, s.states = files, states
	return nil
}

// Verify reads the newest complete files until one is valid. It reads each file only once.
func (s *Store) Verify(ctx context.Context) {
	for s.Config.Verify {
		f, ok := s.next()
		if !ok {
			return
		}
		v, err := s.verifyFile(ctx, f, nil)
		if ctx.Err() != nil {
			return
		}
		s.record(f, v, err)
	}
}

func (s *Store) next() (File, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	invalid := 0
	for _, f := range s.files {
		known := s.states[f.key()]
		switch {
		case f.Problem != nil, !s.complete(f, known):
		case known.verdict.Valid(), invalid == maxInvalid:
			return File{}, false
		case known.verdict == nil && !s.now().Before(known.retry):
			return f, true
		default:
			invalid++
		}
	}
	return File{}, false
}

func (s *Store) record(f File, v Verdict, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.states[f.key()]
	log := s.log.With("file", f.Name)
	switch {
	case known == nil: // changed or removed meanwhile
	case errors.Is(err, errChanged), err == nil && !v.Valid() && s.unchangedFor(known) < settleTimeComplete:
		known.growing, known.retry = true, s.now().Add(settleTimeComplete)
	case err != nil:
		known.err, known.retry = err, s.now().Add(retryAfter)
		log.Warn("cannot read snapshot", "err", err)
	case v.Valid():
		known.verdict = &v
		args := []any{"size", v.Size}
		if v.Contents != nil {
			args = append(args, "revision", v.Contents.Revision, "keys", v.Contents.Keys)
			s.compare(v.Contents.Usage)
			v.Contents.Usage = nil // only the newest one is kept
			if s.change != nil {
				args = append(args, "change", s.change.Change())
			}
		}
		if v.Skipped != nil {
			args = append(args, "contents_not_read", v.Skipped)
		}
		log.Info("snapshot verified", args...)
	default:
		known.verdict = &v
		log.Warn("snapshot verification failed", "reason", v.Problem.Reason, "err", v.Problem.Err)
	}
}

func (s *Store) compare(newest *usage.Usage) {
	newest.Shrink(keptDirectories)
	if s.usage != nil {
		s.change = newest.Since(s.usage)
	}
	s.usage = newest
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

// Report returns the results of the last calls of Refresh and Verify.
func (s *Store) Report() Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.report
	r.Usage, r.Change = s.usage, s.change
	for _, f := range s.files {
		known := s.states[f.key()]
		if f.Problem != nil {
			r.Problems = append(r.Problems, *f.Problem)
			continue
		}
		r.Files++
		if !s.complete(f, known) {
			continue
		}
		f.Verdict = known.verdict
		if r.Newest == nil {
			r.Newest = &f
			switch v := known.verdict; {
			case v == nil && known.err != nil:
				r.Problems = append(r.Problems, Problem{ReasonUnreadable, known.err})
			case v != nil && v.Problem != nil:
				r.Problems = append(r.Problems, *v.Problem)
			case v != nil && v.Skipped != nil:
				r.Problems = append(r.Problems, *v.Skipped)
			}
		}
		if r.Valid == nil && f.Verdict.Valid() {
			r.Valid = &f
		}

		countsUnverified := !s.Config.Verify && f.Size != 0
		if r.Unverified == nil && countsUnverified {
			r.Unverified = &f
		}
	}
	return r
}
