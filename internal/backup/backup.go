// SPDX-License-Identifier: Apache-2.0

// Package backup finds a cluster's snapshots and verifies that they can be restored. It never
// changes a store, although the remediator gets its client from OpenForWriting.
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
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/usage"
)

// DefaultPattern is the default pattern for snapshot file names. With this pattern, a store also
// accepts files with other names if they begin with a snapshot header.
const DefaultPattern = "*.db"

// Config configures a store.
type Config = config.Backup

// Store is a directory or an object store that contains snapshots. Its methods are safe for
// concurrent use.
type Store struct {
	Config Config
	// AssumeComplete makes the store treat every file as fully written, however recently it changed.
	AssumeComplete bool
	// Limit restricts how many files Verify reads concurrently. Stores can share one limit. Nil
	// means unlimited.
	Limit *limit.Limiter

	log     *slog.Logger
	now     func() time.Time
	limiter *rate.Limiter  // nil if the read rate is unlimited
	bucket  *bucket        // nil for local files
	zone    *time.Location // time zone of the timestamps in file names

	// Each slot is a semaphore that lets one operation of its kind run at a time. See runInSlot.
	listSlot   chan struct{}
	verifySlot chan struct{}

	// guard protects short accesses to the drill result file and the scratch directory.
	guard disk.Guard

	// sniffed records whether a file looks like a snapshot. It is used only for files that do not
	// match the pattern. Hold listSlot to access it.
	sniffed map[string]bool

	mu          sync.Mutex
	history     history
	lastRefresh StoreStatus           // result of the latest Refresh, without the per-file results
	failedTime  time.Time             // Time of the file that last failed verification, or zero if one has passed since
	stalledRead error                 // set if the latest verification stalled
	files       []File                // newest first
	states      map[string]*fileState // by File.key
	usage       *usage.Usage          // space usage of the most recently read valid snapshot, or nil
	usageFile   File                  // the snapshot that usage describes
}

// Open returns a cluster's backup stores without accessing them.
func Open(c config.Cluster, log *slog.Logger) ([]*Store, error) {
	var stores []*Store
	for _, b := range c.Backups {
		store, err := New(b, log.With("store", b.Name))
		if err != nil {
			return nil, fmt.Errorf("cluster %s: backup store %s: %w", c.Name, b.Name, err)
		}
		stores = append(stores, store)
	}

	return stores, nil
}

// New returns a store without accessing it. Errors name the invalid configuration field and
// contain no secrets.
func New(cfg Config, log *slog.Logger) (*Store, error) {
	s := &Store{
		Config:     cfg,
		log:        log,
		now:        time.Now,
		listSlot:   make(chan struct{}, 1),
		verifySlot: make(chan struct{}, 1),
	}
	if cfg.MaxBytesPerSecond > 0 {
		burst := min(cfg.MaxBytesPerSecond, readBufferSize)
		s.limiter = rate.NewLimiter(rate.Limit(cfg.MaxBytesPerSecond), int(burst))
	}

	var err error
	if s.zone, err = time.LoadLocation(cfg.TimeZone); err != nil {
		return nil, fmt.Errorf("time_zone: %w", err)
	}

	if cfg.ObjStore != nil {
		if s.bucket, err = newBucket(*cfg.ObjStore, nil); err != nil {
			return nil, fmt.Errorf("objstore: %w", err)
		}
	}
	return s, nil
}

// String returns the path of a local store, or a description of an object store.
func (s *Store) String() string {
	if s.bucket != nil {
		return s.bucket.String()
	}
	return s.Config.Path
}

// File is one file or object in a store.
type File struct {
	Name         string
	Size         int64         // stored size in bytes, or -1 if unknown
	Time         time.Time     // parsed from the name if time_from_name is set, otherwise Modified
	Modified     time.Time     // modification time according to the store
	Problem      *Problem      // why the file cannot be a snapshot, or nil
	Verification *Verification // nil if the file has not been verified
	Comparison   Comparison    // how the snapshot compares with the cluster, if its contents are known

	root    string // directory that a local file must stay within, or empty
	path    string // path of a local file relative to root, with symlinks resolved
	link    bool   // whether Name is a symlink to path
	version string // changes whenever the content changes
}

// key identifies one version of a file.
func (f File) key() string { return f.Name + "\x00" + f.version }

// Problem describes what is wrong with a file. It implements error.
type Problem struct { //nolint:errname // usually stored, rarely returned
	Reason string // one of the Reason constants, used as a label value
	Err    error  // the details
}

func (p *Problem) Error() string { return p.Reason + ": " + p.Err.Error() }

// isLimitation reports whether the problem is a limitation of the verification rather than a defect
// in the file.
func (p *Problem) isLimitation() bool {
	return slices.Contains([]string{ReasonScratch, ReasonWalkFailed, ReasonTooLarge, ReasonFormat, ReasonNoKey}, p.Reason)
}

// problem returns a Problem whose error is formatted with fmt.Errorf.
func problem(reason, format string, args ...any) *Problem {
	return &Problem{Reason: reason, Err: fmt.Errorf(format, args...)}
}

// These are the values of Problem.Reason. docs/backups.md explains each of them.
const (
	// Found while listing the store.
	ReasonNotRegular   = "not_a_regular_file"
	ReasonUnreadable   = "unreadable"
	ReasonLinkOutside  = "link_outside"
	ReasonFuture       = "time_in_future"
	ReasonNoTimeInName = "no_time_in_name"
	ReasonNoMatch      = "no_match"

	// Found while reading the file. Each of these makes the snapshot invalid.
	ReasonEmpty       = "empty"
	ReasonNotSnapshot = "not_a_snapshot"
	ReasonNoChecksum  = "no_checksum"
	ReasonTruncated   = "truncated"
	ReasonChecksum    = "checksum_mismatch"
	ReasonDecompress  = "cannot_decompress"
	ReasonDamaged     = "damaged"
	ReasonNoKeySpace  = "no_keyspace"

	// The file could not be fully verified, so it is neither valid nor invalid.
	ReasonScratch    = "scratch_directory"
	ReasonWalkFailed = "walk_failed"
	ReasonTooLarge   = "too_large"
	ReasonFormat     = "unsupported_format"
	ReasonNoKey      = "no_age_identity"

	// Found by comparing the file with the cluster.
	ReasonOtherCluster = "other_cluster"
	ReasonOutdated     = "outdated"

	// The file is valid, but restoring it requires an extra step.
	ReasonNoSpace = "nospace_alarm"
	ReasonCorrupt = "corrupt_alarm"
	ReasonQuota   = "exceeds_quota"
	ReasonVersion = "newer_version"
)

// errChanged means that a file has changed since it was listed.
var errChanged = errors.New("the file changed while it was being read")

// runInSlot runs f in a goroutine and waits until f returns or ctx is done. If a network file system
// is unavailable, f may never return. The slot stays occupied while f runs, so at most one goroutine per
// slot can get stuck. Unlike with disk.Do, f may take hours.
func runInSlot[T any](ctx context.Context, slot chan struct{}, f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}

	var none T
	select {
	case slot <- struct{}{}:
	case <-ctx.Done():
		return none, fmt.Errorf("an earlier attempt to access the store is still running: %w", context.Cause(ctx))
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
