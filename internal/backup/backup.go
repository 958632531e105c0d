// SPDX-License-Identifier: Apache-2.0

// Package backup finds the snapshots of a cluster and verifies that they could be
// restored. It never writes to the place where they are stored.
package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/usage"
)

// DefaultPattern also accepts files with other names whose content begins like a snapshot.
const DefaultPattern = "*.db"

// Config configures a store.
type Config = config.Backup

// Store is a directory or an object store with snapshots.
type Store struct {
	Config   Config
	Complete bool         // the files are complete, regardless of their age
	Limit    *limit.Limit // of the files that Verify reads, shared with other stores; nil: none

	log     *slog.Logger
	now     func() time.Time
	limiter *rate.Limiter  // nil: no limit
	bucket  *bucket        // nil: local files
	zone    *time.Location // of times in names

	listing, verifying, readingDrill chan struct{} // hold a value while a call is running

	// sniffed says whether a file that does not match the pattern is a snapshot. It belongs to the
	// running listing.
	sniffed map[string]bool

	mu      sync.Mutex
	history history
	report  Report // without the results of the files
	files   []File // newest first
	states  map[string]*state
	usage   *usage.Usage // of the valid snapshot that was read last; nil before
	usageOf File         // that snapshot
	change  *usage.Usage // since the one before it; nil if there was none
}

// Open returns the stores of a cluster without contacting them.
func Open(c config.Cluster, log *slog.Logger) ([]*Store, error) {
	var all []*Store
	for _, b := range c.Backups {
		store, err := New(b, log.With("store", b.Name))
		if err != nil {
			return nil, fmt.Errorf("cluster %s: backup store %s: %w", c.Name, b.Name, err)
		}
		all = append(all, store)
	}
	return all, nil
}

// New returns a store without contacting it. Errors name the field of the
// configuration and contain no secrets.
func New(cfg Config, log *slog.Logger) (*Store, error) {
	s := &Store{
		Config:       cfg,
		log:          log,
		now:          time.Now,
		listing:      make(chan struct{}, 1),
		verifying:    make(chan struct{}, 1),
		readingDrill: make(chan struct{}, 1),
	}
	if cfg.MaxBytesPerSecond > 0 {
		s.limiter = rate.NewLimiter(rate.Limit(cfg.MaxBytesPerSecond), int(min(cfg.MaxBytesPerSecond, 64<<10)))
	}

	var err error
	if s.zone, err = time.LoadLocation(cfg.TimeZone); err != nil {
		return nil, fmt.Errorf("time_zone: %w", err)
	}

	if cfg.ObjStore != nil {
		if s.bucket, err = newBucket(*cfg.ObjStore); err != nil {
			return nil, fmt.Errorf("objstore: %w", err)
		}
	}
	return s, nil
}

// String returns the path or the name of the object store.
func (s *Store) String() string {
	if s.bucket != nil {
		return s.bucket.String()
	}
	return s.Config.Path
}

// File is one file or object in a store.
type File struct {
	Name       string
	Size       int64     // as stored; -1: unknown
	Time       time.Time // from the name if the configuration says so, else Modified
	Modified   time.Time
	Problem    *Problem   // why it cannot be a snapshot, or nil
	Verdict    *Verdict   // nil: not verified
	Comparison Comparison // with the cluster, if the contents are known

	root    string // directory that a local file must not be outside of, or empty
	path    string // of a local file, below root and without links
	link    bool   // Name is a link to path
	version string // changes with the content
}

func (f File) key() string { return f.Name + "\x00" + f.version }

// Problem is a problem with a file. The reason is the value of a label; the error has the details.
type Problem struct { //nolint:errname // mostly stored, seldom returned
	Reason string
	Err    error
}

func (p *Problem) Error() string { return p.Reason + ": " + p.Err.Error() }

// isLimit reports whether the problem is one of this program, which says nothing about the file.
func (p *Problem) isLimit() bool {
	return slices.Contains([]string{ReasonScratch, ReasonWalk, ReasonTooLarge, ReasonFormat}, p.Reason)
}

func problem(reason, format string, args ...any) *Problem {
	return &Problem{reason, fmt.Errorf(format, args...)}
}

// Reasons, as docs/backups.md explains them.
const (
	// Found by listing.
	ReasonNotRegular = "not_a_regular_file"
	ReasonUnreadable = "unreadable"
	ReasonLink       = "link_outside"
	ReasonFuture     = "time_in_future"
	ReasonNameTime   = "no_time_in_name"
	ReasonNoMatch    = "no_match"

	// Found by reading: the file is invalid.
	ReasonEmpty       = "empty"
	ReasonNotSnapshot = "not_a_snapshot"
	ReasonNoChecksum  = "no_checksum"
	ReasonTruncated   = "truncated"
	ReasonChecksum    = "checksum_mismatch"
	ReasonDecompress  = "cannot_decompress"
	ReasonDamaged     = "damaged"
	ReasonNoKeySpace  = "no_keyspace"

	// The file could not be verified completely: it is neither valid nor invalid.
	ReasonScratch  = "scratch_directory"
	ReasonWalk     = "walk_failed"
	ReasonTooLarge = "too_large"
	ReasonFormat   = "unsupported_format"

	// Found by comparing the file with the cluster.
	ReasonOtherCluster = "other_cluster"
	ReasonOutdated     = "outdated"

	// Warnings: the file is valid, but a restore needs another step.
	ReasonNoSpace = "nospace_alarm"
	ReasonCorrupt = "corrupt_alarm"
	ReasonQuota   = "exceeds_quota"
	ReasonVersion = "newer_version"
)

// errChanged means that a file has changed since it was listed.
var errChanged = errors.New("the file changed while it was read")

// await returns when f returns or when ctx ends. A call to an unavailable network file system may
// never return. It keeps its slot, so that there is at most one such call.
func await[T any](ctx context.Context, slot chan struct{}, f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var none T
	select {
	case slot <- struct{}{}:
	case <-ctx.Done():
		return none, fmt.Errorf("an earlier call is still running: %w", context.Cause(ctx))
	}
	done := make(chan result, 1)
	go func() {
		var r result
		defer func() {
			if p := recover(); p != nil {
				r.err = fmt.Errorf("panic: %v", p)
			}
			<-slot
			done <- r
		}()
		r.value, r.err = f()
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}
