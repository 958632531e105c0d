// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"
)

const (
	// maxFiles limits the memory used by a listing.
	maxFiles = 200_000
	// maxOlderSniffed limits how many files a listing opens after it has found the newest snapshot.
	maxOlderSniffed = 100
	// maxFailuresPerSeries is the number of failed reads after which a listing skips a series. See seriesKey.
	maxFailuresPerSeries = 10
)

var errTooManyFiles = fmt.Errorf("more than %d files: use a path or prefix that contains only backups", maxFiles)

var (
	// temporaryName matches the names of incomplete files: etcdctl writes NAME.part, the remediator
	// writes .partial-RANDOM, and rsync writes hidden files.
	temporaryName = regexp.MustCompile(`(?i)^\.|^tmp[.\d]|\.(part|partial|tmp|temp)\d*(\.|$)|~$`)
	// deltaName matches the incremental backups that etcd-druid writes between full snapshots.
	deltaName = regexp.MustCompile(`^Incr-\d+-\d+-\d+`)
	// opaqueName matches encrypted files and unsupported compression formats.
	opaqueName = regexp.MustCompile(`\.(aes|age|enc|gpg|pgp|lz4|xz)$`)
	// packedName matches the names that say that a compressed or encrypted file is a snapshot, such as the
	// remediator's NAME.db.zst.age and talos-backup's NAME.snap.age.
	packedName = regexp.MustCompile(`\.(db|snap)\.(age|lz4|xz|zst|zst\.age)$`)

	digits = regexp.MustCompile(`\d+`)
)

// isIgnoredDirectory reports whether to skip a subdirectory when searching for backups. A subdirectory
// is skipped if it is hidden, belongs to the file system, or is part of an etcd data directory.
func isIgnoredDirectory(name string) bool {
	isHidden := strings.HasPrefix(name, ".") && name != "."
	return isHidden || name == "lost+found" || name == "member" || name == "snap"
}

// list returns the snapshots in the store, newest first, including entries that have a Problem.
// An error means that the store cannot be read.
func (s *Store) list(ctx context.Context) ([]File, error) {
	ctx, stallTimer, cancel := withStallTimeout(ctx)
	defer cancel()
	progress := func() { stallTimer.Reset(stallTimeout) }

	files, err := runInSlot(ctx, s.listSlot, func() ([]File, error) {
		all, err := s.listAll(ctx, progress)
		if err != nil {
			return nil, err
		}

		for i := range all {
			s.setTime(&all[i])
		}
		slices.SortFunc(all, func(a, b File) int {
			return cmp.Or(b.Time.Compare(a.Time), strings.Compare(b.Name, a.Name))
		})

		files, err := s.filter(ctx, all, progress)
		if err != nil {
			return nil, err
		}

		s.addSizes(ctx, files)
		return files, context.Cause(ctx)
	})
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", s, cmp.Or(context.Cause(ctx), err))
	}
	return files, nil
}

func (s *Store) listAll(ctx context.Context, progress func()) ([]File, error) {
	if s.bucket != nil {
		return s.bucket.list(ctx, progress)
	}
	return s.listLocal(progress)
}

// addSizes fetches object sizes, which object store listings do not include. It starts with the newest
// object and stops at the first non-empty object or the first error.
func (s *Store) addSizes(ctx context.Context, files []File) {
	if s.bucket == nil {
		return
	}

	for i := range files {
		if files[i].Problem != nil {
			continue
		}

		size, err := s.bucket.size(ctx, files[i].Name)
		if err != nil {
			return
		}
		files[i].Size = size
		if size > 0 {
			return
		}
	}
}

// filter returns the files that may be snapshots, along with entries that may hide a snapshot, such as
// unreadable directories.
func (s *Store) filter(ctx context.Context, all []File, progress func()) ([]File, error) {
	// A local file has a path without a root only if the store's path points directly at that file.
	isSingleFile := len(all) == 1 && s.bucket == nil && all[0].root == "" && all[0].path != ""
	if isSingleFile {
		return all, nil // a file that is configured directly may have any name
	}

	found := slices.DeleteFunc(slices.Clone(all), func(f File) bool {
		name := path.Base(f.Name)
		return temporaryName.MatchString(name) || deltaName.MatchString(name)
	})

	var isSnapshotSeries map[string]bool
	if s.Config.Pattern == DefaultPattern && !s.Config.Glob {
		var err error
		if isSnapshotSeries, err = s.detectSnapshotSeries(ctx, found, progress); err != nil {
			return nil, err
		}
	}
	found = slices.DeleteFunc(found, func(f File) bool {
		mayBeSnapshot := s.matchesByName(f) || isSnapshotSeries[seriesKey(f)]
		return !mayBeSnapshot && !f.Problem.hidesFiles()
	})
	found = withoutDuplicateLinks(found)

	if len(found) == 0 && len(all) > 0 {
		return []File{{Name: s.String(), Size: -1, Problem: s.noMatchProblem(len(all))}}, nil
	}
	return found, nil
}

// noMatchProblem returns the problem for a store that contains files but no snapshot.
func (s *Store) noMatchProblem(fileCount int) *Problem {
	pattern := s.Config.Pattern
	if s.Config.Glob {
		pattern = s.Config.Path
	}

	return problem(ReasonNoMatch,
		"found %s, but no complete snapshot that matches %s; encryption other than age requires verify: false",
		english.Plural(fileCount, "file", ""), pattern)
}

// hidesFiles reports whether the problem may keep backups from being found. p may be nil.
func (p *Problem) hidesFiles() bool {
	if p == nil {
		return false
	}
	return p.Reason == ReasonUnreadable || p.Reason == ReasonLinkOutside
}

// matchesByName reports whether a file counts as a snapshot based on its name alone.
func (s *Store) matchesByName(f File) bool {
	name := f.Name
	if !strings.Contains(s.Config.Pattern, "/") {
		name = path.Base(name)
	}
	matches, _ := path.Match(path.Clean(s.Config.Pattern), name) // the pattern has been validated

	// If verification is off, encrypted files are accepted by name. If the path is a glob, every listed
	// file already matches it.
	isAssumedSnapshot := packedName.MatchString(name) || (!s.Config.Verify && opaqueName.MatchString(name))
	return matches || (isAssumedSnapshot && s.Config.Pattern == DefaultPattern) || s.Config.Glob
}

// seriesKey identifies a file's series: the files whose names differ only in their numbers. Such
// files are usually written by the same job.
func seriesKey(f File) string { return digits.ReplaceAllLiteralString(f.Name, "0") }

// hasContent reports whether f is a regular file or an object.
func (f File) hasContent() bool {
	isSpecial := f.Problem != nil && f.Problem.Reason == ReasonNotRegular
	return f.version != "" && !isSpecial
}

// detectSnapshotSeries finds snapshots whose names do not match the pattern. The result is indexed by
// seriesKey. If one file in a series begins with a snapshot header, every file in the series counts as a
// snapshot. This saves a request per old backup and ensures that a damaged new backup is not overlooked.
//
// It checks the files that are newer than the newest snapshot, plus one older file per series, within the
// limits of maxFailuresPerSeries and maxOlderSniffed. If a newer file cannot be read, that file's Problem is
// set. An error means that the store is not responding.
func (s *Store) detectSnapshotSeries(ctx context.Context, files []File, progress func()) (map[string]bool, error) {
	isSnapshotSeries := map[string]bool{}
	failures := map[string]int{}
	sniffed := map[string]bool{}
	hasNewerSnapshot := false // whether a snapshot precedes f in files, which is sorted newest first
	olderOpened := 0          // number of opened files that are older than the newest snapshot

	for i, f := range files {
		series := seriesKey(f)
		isSnapshot, tried := isSnapshotSeries[series]
		if s.matchesByName(f) || isSnapshot {
			hasNewerSnapshot = hasNewerSnapshot || f.Problem == nil
			continue
		}

		isRuledOut := hasNewerSnapshot && tried
		hasFailedTooOften := failures[series] == maxFailuresPerSeries
		if !f.hasContent() || isRuledOut || hasFailedTooOften {
			continue
		}

		isSnapshot, cached := s.sniffed[f.key()]
		var err error
		if !cached {
			if hasNewerSnapshot {
				olderOpened++
			}
			if olderOpened > maxOlderSniffed {
				continue
			}
			isSnapshot, err = s.sniff(ctx, f, progress)
		}

		if errors.Is(err, errStalled) {
			maps.Copy(sniffed, s.sniffed) // keep all results so that the next listing resumes here
			s.sniffed = sniffed
			return nil, err
		}
		if err != nil {
			failures[series]++
			if !hasNewerSnapshot {
				files[i].Problem = problem(ReasonUnreadable, "%s: %w", f.Name, err)
			}
			continue
		}

		sniffed[f.key()] = isSnapshot
		isSnapshotSeries[series] = isSnapshot
		if isSnapshot && f.Problem == nil {
			hasNewerSnapshot = true
		}
	}

	s.sniffed = sniffed
	return isSnapshotSeries, nil
}

// sniff reports whether a file begins with a snapshot header. An error means that the file could not be read.
func (s *Store) sniff(ctx context.Context, f File, progress func()) (bool, error) {
	r, err := s.open(ctx, f, progress)
	if p, isProblem := errors.AsType[*Problem](err); isProblem {
		// An age file that cannot be decrypted may hold a snapshot.
		return path.Ext(f.Name) == ".age" && p.Reason != ReasonNotSnapshot, nil
	}
	if err != nil {
		return false, err
	}
	defer r.Close()

	head, _ := r.content.Peek(magicEnd) // a shorter file is not a snapshot
	return hasMagic(head), nil
}

// withoutDuplicateLinks removes symlinks, such as latest.db, that point to other files in the list.
func withoutDuplicateLinks(files []File) []File {
	targets := map[string]bool{}
	for _, f := range files {
		if !f.link {
			targets[f.path] = true
		}
	}
	return slices.DeleteFunc(files, func(f File) bool { return f.link && targets[f.path] })
}
