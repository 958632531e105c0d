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
)

const (
	// maxFiles limits the memory of a listing.
	maxFiles = 200_000
	// maxOlderSniffed is how many files that are older than a snapshot are opened per listing.
	maxOlderSniffed = 100
	// maxFailures is how many unreadable files of one kind are tried per listing.
	maxFailures = 10
)

var errTooManyFiles = fmt.Errorf("more than %d files: use a path or prefix that has only the backups", maxFiles)

var (
	// temporary matches incomplete files: etcdctl writes NAME.part, the remediator .partial-NAME,
	// and rsync hidden files.
	temporary = regexp.MustCompile(`(?i)^\.|^tmp[.\d]|\.(part|partial|tmp|temp)\d*(\.|$)|~$`)
	// delta matches the files with changes that etcd-druid writes between two snapshots.
	delta = regexp.MustCompile(`^Incr-\d+-\d+-\d+`)
	// opaque matches files whose content cannot be recognized.
	opaque = regexp.MustCompile(`\.(aes|age|enc|gpg|pgp|lz4|xz)$`)

	digits = regexp.MustCompile(`\d+`)
)

// isIgnoredDirectory reports whether a subdirectory has no backups: it is hidden, belongs to the
// file system, or is part of a data directory of etcd.
func isIgnoredDirectory(name string) bool {
	isHidden := strings.HasPrefix(name, ".") && name != "."
	return isHidden || name == "lost+found" || name == "member" || name == "snap"
}

// list returns the snapshots in the store, newest first. It includes entries that have a Problem.
// An error means that the store cannot be read.
func (s *Store) list(ctx context.Context) ([]File, error) {
	ctx, stalled, cancel := withStallTimeout(ctx)
	defer cancel()
	progress := func() { stalled.Reset(stallTimeout) }

	files, err := await(ctx, s.listing, func() ([]File, error) {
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

// addSizes asks an object store for the sizes of the newest files, up to one that is not empty.
// Its listings have none.
func (s *Store) addSizes(ctx context.Context, files []File) {
	for i := range files {
		if s.bucket == nil || files[i].Problem != nil {
			continue
		}

		size, _, err := s.bucket.stat(ctx, files[i].Name)
		if err != nil {
			return
		}
		files[i].Size = size
		if size > 0 {
			return
		}
	}
}

// filter returns the files that may be snapshots, and the entries whose problem may hide one.
func (s *Store) filter(ctx context.Context, all []File, progress func()) ([]File, error) {
	isSingleFile := len(all) == 1 && s.bucket == nil && all[0].root == "" && all[0].path != ""
	if isSingleFile {
		return all, nil // it may have any name
	}

	found := slices.DeleteFunc(slices.Clone(all), func(f File) bool {
		name := path.Base(f.Name)
		return temporary.MatchString(name) || delta.MatchString(name)
	})

	var kinds map[string]bool
	if s.Config.Pattern == DefaultPattern && !s.Config.Glob {
		var err error
		if kinds, err = s.recognize(ctx, found, progress); err != nil {
			return nil, err
		}
	}
	found = slices.DeleteFunc(found, func(f File) bool {
		return !s.matches(f) && !kinds[kind(f)] && !f.Problem.hidesFiles()
	})
	found = withoutDuplicateLinks(found)

	if len(found) == 0 && len(all) > 0 {
		pattern := s.Config.Pattern
		if s.Config.Glob {
			pattern = s.Config.Path
		}
		return []File{{Name: s.String(), Size: -1, Problem: problem(ReasonNoMatch,
			"%d files, none is a complete snapshot that matches %s; encrypted files need verify: false", len(all), pattern)}}, nil
	}
	return found, nil
}

// hidesFiles reports whether there may be backups behind the problem.
func (p *Problem) hidesFiles() bool {
	return p != nil && (p.Reason == ReasonUnreadable || p.Reason == ReasonLink)
}

// matches reports whether a file counts because of its name.
func (s *Store) matches(f File) bool {
	name := f.Name
	if !strings.Contains(s.Config.Pattern, "/") {
		name = path.Base(name)
	}
	matches, _ := path.Match(path.Clean(s.Config.Pattern), name) // the configuration was checked

	trusted := !s.Config.Verify && s.Config.Pattern == DefaultPattern && opaque.MatchString(name)
	return matches || trusted || s.Config.Glob
}

// kind is the same for files whose names differ only in numbers: those that one job writes.
func kind(f File) string { return digits.ReplaceAllLiteralString(f.Name, "0") }

// recognize finds the kinds of files that are snapshots although their names do not match. If one
// file of a kind begins like a snapshot, all count. That saves a request for each old backup, and a
// damaged new one is not overlooked.
//
// It opens every file that is newer than the newest snapshot, and one of each kind among the older
// ones. It sets the Problem of a newer file that cannot be read. An error means that the store hangs.
func (s *Store) recognize(ctx context.Context, files []File, progress func()) (map[string]bool, error) {
	kinds := map[string]bool{}
	failures := map[string]int{}
	sniffed := map[string]bool{}
	hasNewerSnapshot := false
	budget := maxOlderSniffed

	for i, f := range files {
		k := kind(f)
		isSnapshot, triedKind := kinds[k]
		hasContent := f.version != "" && (f.Problem == nil || f.Problem.Reason != ReasonNotRegular)
		if s.matches(f) || isSnapshot {
			hasNewerSnapshot = hasNewerSnapshot || f.Problem == nil
			continue
		}
		if !hasContent || failures[k] == maxFailures || hasNewerSnapshot && triedKind {
			continue
		}

		isSnapshot, known := s.sniffed[f.key()]
		if !known && hasNewerSnapshot {
			budget--
		}
		if !known && budget < 0 {
			continue
		}

		var err error
		if !known {
			isSnapshot, err = s.sniff(ctx, f, progress)
		}
		if errors.Is(err, errStalled) {
			maps.Copy(sniffed, s.sniffed) // the next listing continues here
			s.sniffed = sniffed
			return nil, err
		}
		if err != nil {
			failures[k]++
			if !hasNewerSnapshot {
				files[i].Problem = problem(ReasonUnreadable, "%s: %w", f.Name, err)
			}
			continue
		}

		sniffed[f.key()] = isSnapshot
		kinds[k] = isSnapshot
		hasNewerSnapshot = hasNewerSnapshot || isSnapshot && f.Problem == nil
	}

	s.sniffed = sniffed
	return kinds, nil
}

// sniff reports whether a file begins like a snapshot. An error is one of the store.
func (s *Store) sniff(ctx context.Context, f File, progress func()) (bool, error) {
	r, err := s.open(ctx, f, func(int64) { progress() })
	if _, isProblem := errors.AsType[*Problem](err); isProblem {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	defer r.Close()
	return r.isDatabase(), nil
}

// withoutDuplicateLinks removes links to other files of the list, such as latest.db.
func withoutDuplicateLinks(files []File) []File {
	targets := map[string]bool{}
	for _, f := range files {
		if !f.link {
			targets[f.path] = true
		}
	}
	return slices.DeleteFunc(files, func(f File) bool { return f.link && targets[f.path] })
}
