// SPDX-License-Identifier: Apache-2.0

// Package state stores what etcd_remediator must remember across restarts: accepted alerts, runs, the
// pause status, and revision samples. Everything is kept in one bbolt file, and every write reaches the
// disk before the method that made it returns.
package state

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/history"
)

// ErrInUse is returned if another process has the state file open.
var ErrInUse = errors.New("in use by another process")

var errDamaged = errors.New("damaged file")

const (
	fileName = "state.db"
	// damagedName is the name to which an unreadable state file is renamed. Only dry runs are allowed
	// while a file with this name exists.
	damagedName = "state.db.damaged"
	lockTimeout = time.Second
)

// The buckets of the state file.
var (
	metaBucket    = []byte("meta")    // meta, under metaKey
	alertsBucket  = []byte("alerts")  // Alert, by policy and cluster
	runsBucket    = []byte("runs")    // remediate.Run, by ID
	samplesBucket = []byte("samples") // []history.Sample, by cluster

	metaKey = []byte("meta")
)

// meta holds the state that is not specific to any cluster.
type meta struct {
	Since     time.Time `json:"since"`               // when the file was created
	PausedAt  time.Time `json:"paused,omitzero"`     // zero if not paused
	PausedBy  string    `json:"paused_by,omitempty"` // who paused the remediator
	ResumedAt time.Time `json:"resumed,omitzero"`    // circuit breakers ignore the runs before this time
}

// State is the remediator's persistent state. It is safe for concurrent use.
type State struct {
	dir string
	log *slog.Logger
	now func() time.Time
	db  *bbolt.DB // nil if nothing can be stored

	inMemory bool // runs may change a cluster without being stored

	mu           sync.RWMutex
	meta         meta
	runs         []*remediate.Run            // newest first; never modified, only replaced
	openErr      error                       // why nothing can be stored until a restart
	lastWriteErr error                       // nil if the last write succeeded
	samples      map[string][]history.Sample // by cluster
}

// Open opens the state file in dir, creating it if necessary. The only error it returns is ErrInUse. If
// the file is damaged or not writable, Open still succeeds, but only dry runs are allowed and Err reports
// why.
func Open(dir string, log *slog.Logger) (*State, error) {
	s := &State{dir: dir, log: log, now: time.Now, samples: map[string][]history.Sample{}}

	err := s.open()
	if errors.Is(err, errDamaged) {
		log.Error("state file is damaged", "file", s.path(fileName), "renamed_to", s.path(damagedName), "err", err)
		if err = os.Rename(s.path(fileName), s.path(damagedName)); err == nil {
			err = s.open()
		}
	}
	if errors.Is(err, ErrInUse) {
		return nil, fmt.Errorf("%s: %w", s.path(fileName), err)
	}
	if err != nil {
		s.openErr = fmt.Errorf("cannot store state: %w; fix the problem and restart", err)
		s.meta.Since = s.now()
		return s, nil
	}

	s.markInterrupted()
	s.CorrectTimes()
	return s, nil
}

// InMemory returns a state that is not backed by a file, for a manual run without a configuration file.
func InMemory(log *slog.Logger) *State {
	return &State{log: log, now: time.Now, inMemory: true, samples: map[string][]history.Sample{}}
}

// Read returns a read-only copy of the state for a dry run. It neither creates the file nor keeps it open,
// so another process, possibly running as a different user, can open the file at any time.
func Read(dir string, log *slog.Logger) *State {
	s := &State{dir: dir, log: log, now: time.Now, samples: map[string][]history.Sample{}}
	s.meta.Since = s.now()

	db, err := openFile(s.path(fileName), &bbolt.Options{ReadOnly: true, Timeout: lockTimeout})
	if errors.Is(err, fs.ErrNotExist) {
		return s
	}
	if err == nil {
		err = s.load(db)
		_ = db.Close()
	}
	if err != nil {
		s.openErr = fmt.Errorf("%s: %w", s.path(fileName), err)
	}

	s.CorrectTimes()
	return s
}

func (s *State) path(name string) string { return filepath.Join(s.dir, name) }

// open creates or opens the state file and loads it.
func (s *State) open() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}

	info, err := os.Stat(s.dir)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o022 != 0 { // writable by the group or by others
		return fmt.Errorf("%s: other users can write to this directory (mode %04o); run chmod 700 on it, or use a new subdirectory",
			s.dir, mode)
	}

	if _, err := os.Stat(s.path(fileName)); errors.Is(err, fs.ErrNotExist) {
		if err := s.create(info); err != nil {
			return err
		}
	}

	db, err := openFile(s.path(fileName), &bbolt.Options{Timeout: lockTimeout})
	if err != nil {
		return err
	}
	if err := s.load(db); err != nil {
		return errors.Join(err, db.Close())
	}

	s.db = db
	return nil
}

// create creates the state file. It builds the file under a temporary name so that a crash cannot leave
// behind an incomplete file that looks damaged.
func (s *State) create(dir fs.FileInfo) error {
	tempPath := s.path(fmt.Sprintf(".new-%d.db", os.Getpid()))
	_ = os.Remove(tempPath) // a crashed process may have had the same PID
	defer func() { _ = os.Remove(tempPath) }()

	db, err := openFile(tempPath, &bbolt.Options{Timeout: lockTimeout})
	if err != nil {
		return err
	}

	err = db.Update(func(tx *bbolt.Tx) error {
		for _, name := range [][]byte{metaBucket, alertsBucket, runsBucket, samplesBucket} {
			if _, err := tx.CreateBucket(name); err != nil {
				return err
			}
		}
		return put(tx, metaBucket, metaKey, meta{Since: s.now()})
	})
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}

	// If root creates the file, the service user must still be able to open it.
	if owner, ok := dir.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		if err := os.Chown(tempPath, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
	}

	// Unlike a rename, a link does not replace a file that another process has just created.
	if err := os.Link(tempPath, s.path(fileName)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// openFile opens a bbolt file. It returns ErrInUse if the file is locked and errDamaged if its contents
// are invalid.
func openFile(name string, o *bbolt.Options) (db *bbolt.DB, err error) {
	defer catchDamage(&err)()

	db, err = bbolt.Open(name, 0o600, o)
	_, isSystemError := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, bbolterrors.ErrTimeout):
		return nil, ErrInUse
	case err != nil && !isSystemError:
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	return db, err
}

// catchDamage returns a function that, when deferred, turns a panic or memory fault into errDamaged. bbolt
// panics on an invalid page, and reading past the end of a truncated file causes a memory fault.
func catchDamage(err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = fmt.Errorf("%w: %v", errDamaged, p)
		}
	}
}

// load reads every record so that any damage is found at startup.
func (s *State) load(db *bbolt.DB) (err error) {
	defer catchDamage(&err)()

	s.runs = nil
	clear(s.samples)
	return db.View(func(tx *bbolt.Tx) error {
		if err := get(tx, metaBucket, metaKey, &s.meta); err != nil {
			return err
		}

		err := each(tx, runsBucket, func(_ string, r *remediate.Run) { s.runs = append(s.runs, r) })
		if err != nil {
			return err
		}
		slices.SortFunc(s.runs, newestFirst)

		// Alerts are not kept in memory, so decode them only to check for damage.
		if err := each(tx, alertsBucket, func(string, *Alert) {}); err != nil {
			return err
		}

		return each(tx, samplesBucket, func(cluster string, samples *[]history.Sample) {
			s.samples[cluster] = *samples
		})
	})
}

// Close closes the state file.
func (s *State) Close() error {
	if s.db == nil {
		return nil
	}
	return s.db.Close()
}

// Err returns the reason that only dry runs are allowed, or nil if the state is usable.
func (s *State) Err() error {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if s.inMemory {
		return nil
	}
	if s.openErr != nil {
		return s.openErr
	}

	if _, err := os.Stat(s.path(damagedName)); err == nil {
		return fmt.Errorf("the state file was damaged, and earlier runs are unknown; remove %s to start over",
			s.path(damagedName))
	}
	return s.lastWriteErr
}

// write calls f in a write transaction. Concurrent calls share a commit so that even a slow disk can store
// many alerts per second. As with bbolt's Batch, f may be called more than once.
func (s *State) write(f func(tx *bbolt.Tx) error) error {
	if s.db == nil {
		return s.readOnlyError()
	}

	err := s.db.Batch(f)
	if err != nil {
		err = fmt.Errorf("write %s: %w", s.path(fileName), err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastWriteErr = err
	return err
}

// readOnlyError explains why a state without an open file cannot be written.
func (s *State) readOnlyError() error {
	return cmp.Or(s.openErr, errors.New("the state was opened read-only"))
}

// put stores a value as JSON, preceded by a checksum of the key and the value. bbolt has no checksums
// for data pages, and a flipped bit must not go unnoticed.
func put(tx *bbolt.Tx, bucket, key []byte, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}

	sum := binary.BigEndian.AppendUint32(nil, checksum(key, data))
	return tx.Bucket(bucket).Put(key, append(sum, data...))
}

func checksum(key, data []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, data)
}

// decode verifies the checksum of a record written by put and unmarshals the record's value.
func decode(key, stored []byte, into any) error {
	intact := len(stored) >= crc32.Size && binary.BigEndian.Uint32(stored) == checksum(key, stored[crc32.Size:])
	if !intact {
		return fmt.Errorf("%w: checksum mismatch for key %q", errDamaged, key)
	}
	if err := json.Unmarshal(stored[crc32.Size:], into); err != nil {
		return fmt.Errorf("%w: %q: %w", errDamaged, key, err)
	}
	return nil
}

// get decodes the value stored under key. A missing key counts as damage.
func get(tx *bbolt.Tx, bucket, key []byte, into any) error {
	b := tx.Bucket(bucket)
	if b == nil {
		return fmt.Errorf("%w: bucket %s is missing", errDamaged, bucket)
	}
	return decode(key, b.Get(key), into)
}

// each decodes every value in a bucket and calls f with it.
func each[T any](tx *bbolt.Tx, bucket []byte, f func(key string, value *T)) error {
	b := tx.Bucket(bucket)
	if b == nil {
		return fmt.Errorf("%w: bucket %s is missing", errDamaged, bucket)
	}

	return b.ForEach(func(key, stored []byte) error {
		value := new(T)
		if err := decode(key, stored, value); err != nil {
			return err
		}
		f(string(key), value)
		return nil
	})
}

// Pause prevents runs from starting until Resume is called, even across restarts. The by argument
// identifies who requested the pause.
func (s *State) Pause(by string) error {
	s.log.Warn("remediation paused", "by", by)
	return s.updateMeta(func(m *meta) {
		if m.PausedAt.IsZero() {
			m.PausedAt = s.now()
			m.PausedBy = by
		}
	})
}

// Resume ends the pause and closes all circuit breakers. The by argument identifies the requester.
func (s *State) Resume(by string) error {
	s.log.Warn("remediation resumed", "by", by)
	return s.updateMeta(func(m *meta) {
		m.PausedAt = time.Time{}
		m.PausedBy = ""
		m.ResumedAt = s.now()
	})
}

// updateMeta applies change to the stored meta record and, if the write succeeds, to the copy in memory.
func (s *State) updateMeta(change func(*meta)) error {
	var updated meta
	err := s.write(func(tx *bbolt.Tx) error {
		if err := get(tx, metaBucket, metaKey, &updated); err != nil {
			return err
		}
		change(&updated)
		return put(tx, metaBucket, metaKey, updated)
	})
	if err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.meta = updated
	return nil
}

// Ledger implements remediate.State.
func (s *State) Ledger() remediate.Ledger {
	fault := s.Err()

	s.mu.RLock()
	defer s.mu.RUnlock()

	return remediate.Ledger{
		Runs:      s.runs,
		Since:     s.meta.Since,
		PausedAt:  s.meta.PausedAt,
		PausedBy:  s.meta.PausedBy,
		ResumedAt: s.meta.ResumedAt,
		StateErr:  fault,
	}
}

// PutSamples implements history.SampleStore.
func (s *State) PutSamples(cluster string, samples []history.Sample) {
	s.mu.Lock()
	s.samples[cluster] = samples
	s.mu.Unlock()

	if s.db == nil {
		return
	}

	err := s.write(func(tx *bbolt.Tx) error { return put(tx, samplesBucket, []byte(cluster), samples) })
	if err != nil {
		s.log.Error("cannot store revision samples", "cluster", cluster, "err", err)
	}
}

// Samples implements history.SampleStore.
func (s *State) Samples(cluster string) []history.Sample {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.samples[cluster]
}

// Retain deletes the alerts for any cluster not listed in clusters and the samples for any key not listed
// in sampleKeys. Runs are kept so that removing a cluster and adding it back does not reset its budget.
func (s *State) Retain(clusters, sampleKeys []string) error {
	if s.db == nil {
		return nil
	}

	s.mu.Lock()
	maps.DeleteFunc(s.samples, func(key string, _ []history.Sample) bool { return !slices.Contains(sampleKeys, key) })
	s.mu.Unlock()

	return s.write(func(tx *bbolt.Tx) error {
		return errors.Join(
			retain(tx.Bucket(samplesBucket), func(key string) bool { return slices.Contains(sampleKeys, key) }),
			retain(tx.Bucket(alertsBucket), func(key string) bool {
				_, cluster, _ := strings.Cut(key, alertKeySeparator)
				return slices.Contains(clusters, cluster)
			}),
		)
	})
}

// retain deletes every key in bucket for which wanted returns false.
func retain(bucket *bbolt.Bucket, wanted func(key string) bool) error {
	// Collect the keys first because a bucket must not be modified during ForEach.
	var unwanted []string
	err := bucket.ForEach(func(key, _ []byte) error {
		if !wanted(string(key)) {
			unwanted = append(unwanted, string(key))
		}
		return nil
	})

	for _, key := range unwanted {
		err = errors.Join(err, bucket.Delete([]byte(key)))
	}
	return err
}
