// SPDX-License-Identifier: Apache-2.0

// Package state keeps what etcd_remediator must not forget: accepted alerts, runs,
// a pause, and samples of the revision. It is one bbolt file, and what a method has
// reported as done is on the disk.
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

// ErrInUse says that another process has the file open.
var ErrInUse = errors.New("in use by another process")

const (
	fileName = "state.db"
	// damagedName is what a file that cannot be read is renamed to. Nothing but dry
	// runs is allowed as long as it exists.
	damagedName = "state.db.damaged"
	lockTime    = time.Second
)

// The buckets.
var (
	metaBucket    = []byte("meta")
	alertsBucket  = []byte("alerts")  // policy and cluster: Alert
	runsBucket    = []byte("runs")    // id: Run
	samplesBucket = []byte("samples") // cluster: []history.Sample

	metaKey = []byte("meta")
)

// meta is what there is once.
type meta struct {
	Since    time.Time `json:"since"`               // when the file was created
	Paused   time.Time `json:"paused,omitzero"`     // zero: not paused
	PausedBy string    `json:"paused_by,omitempty"` // who paused
	Resumed  time.Time `json:"resumed,omitzero"`    // closes the breakers of the runs before
}

// State is safe for concurrent use.
type State struct {
	dir string
	log *slog.Logger
	now func() time.Time
	db  *bbolt.DB // nil: nothing can be stored

	inMemory bool // runs may change a cluster without being stored

	mu      sync.RWMutex
	meta    meta
	runs    []*remediate.Run            // newest first; never modified, only replaced
	fault   error                       // why nothing can be stored until a restart
	failed  error                       // of the last write
	samples map[string][]history.Sample // by cluster
}

// Open opens the state in a directory, and creates it if there is none. If the file is
// damaged or not writable, only dry runs are allowed, and Fit returns the reason. ErrInUse
// is the only error.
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
		s.fault = fmt.Errorf("cannot store state: %w; fix the problem and restart", err)
		s.meta.Since = s.now()
		return s, nil
	}
	s.interrupt()
	s.CorrectTimes()
	return s, nil
}

// InMemory returns a state without a file, for one manual run without a configuration file.
func InMemory(log *slog.Logger) *State {
	return &State{log: log, now: time.Now, inMemory: true, samples: map[string][]history.Sample{}}
}

// Read returns the state as it is, for a dry run. It creates and keeps open no file, so
// that another process, perhaps of another user, can open it at any time.
func Read(dir string, log *slog.Logger) *State {
	s := &State{dir: dir, log: log, now: time.Now, samples: map[string][]history.Sample{}}
	s.meta.Since = s.now()
	db, err := openFile(s.path(fileName), &bbolt.Options{ReadOnly: true, Timeout: lockTime})
	if errors.Is(err, fs.ErrNotExist) {
		return s
	}
	if err == nil {
		err = s.load(db)
		_ = db.Close()
	}
	if err != nil {
		s.fault = fmt.Errorf("%s: %w", s.path(fileName), err)
	}
	s.CorrectTimes()
	return s
}

func (s *State) path(name string) string { return filepath.Join(s.dir, name) }

// open creates or opens the file, and reads all of it.
func (s *State) open() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	info, err := os.Stat(s.dir)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s: other users can write to this directory (mode %04o); run chmod 700 on it, or use a new subdirectory", s.dir, mode)
	}
	if _, err := os.Stat(s.path(fileName)); errors.Is(err, fs.ErrNotExist) {
		if err := s.create(info); err != nil {
			return err
		}
	}
	db, err := openFile(s.path(fileName), &bbolt.Options{Timeout: lockTime})
	if err != nil {
		return err
	}
	if err := s.load(db); err != nil {
		return errors.Join(err, db.Close())
	}
	s.db = db
	return nil
}

// create makes a new file. It has another name until it is complete, so that a crash
// leaves no file that seems damaged.
func (s *State) create(dir fs.FileInfo) error {
	name := s.path(fmt.Sprintf(".new-%d.db", os.Getpid()))
	_ = os.Remove(name)
	defer func() { _ = os.Remove(name) }()
	db, err := openFile(name, &bbolt.Options{Timeout: lockTime})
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
	if owner, ok := dir.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 { // the service must be able to open what root created
		if err := os.Chown(name, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
	}
	if err := os.Link(name, s.path(fileName)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

var errDamaged = errors.New("damaged file")

// openFile opens a file that may hold anything.
func openFile(name string, o *bbolt.Options) (db *bbolt.DB, err error) {
	defer catch(&err)()
	db, err = bbolt.Open(name, 0o600, o)
	_, system := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, bbolterrors.ErrTimeout):
		return nil, ErrInUse
	case err != nil && !system: // it is about the content
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	return db, err
}

// catch turns the panics of bbolt into errDamaged. It panics at a page that makes no
// sense, and a page beyond the end of a file that was cut off is a memory fault.
func catch(err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = fmt.Errorf("%w: %v", errDamaged, p)
		}
	}
}

// load reads everything, and so finds all damage.
func (s *State) load(db *bbolt.DB) (err error) {
	defer catch(&err)()
	s.runs = nil
	clear(s.samples)
	return db.View(func(tx *bbolt.Tx) error {
		if err := get(tx, metaBucket, metaKey, &s.meta); err != nil {
			return err
		}
		if err := each(tx, runsBucket, func(_ string, r *remediate.Run) { s.runs = append(s.runs, r) }); err != nil {
			return err
		}
		slices.SortFunc(s.runs, newestFirst)
		if err := each(tx, alertsBucket, func(string, *Alert) {}); err != nil {
			return err
		}
		return each(tx, samplesBucket, func(cluster string, all *[]history.Sample) { s.samples[cluster] = *all })
	})
}

// Close closes the file.
func (s *State) Close() error {
	if s.db == nil {
		return nil
	}
	return s.db.Close()
}

// Fit returns why only dry runs are allowed; nil: everything is.
func (s *State) Fit() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.fault != nil || s.inMemory {
		return s.fault
	}
	if _, err := os.Stat(s.path(damagedName)); err == nil {
		return fmt.Errorf("the state file was damaged, and earlier runs are unknown; remove %s to start over", s.path(damagedName))
	}
	return s.failed
}

// write changes the file. Concurrent calls share a commit, so that a slow disk can store
// many alerts per second. f may be called more than once.
func (s *State) write(f func(tx *bbolt.Tx) error) error {
	if s.db == nil {
		return cmp.Or(s.fault, errors.New("the state was opened read-only"))
	}
	err := s.db.Batch(f)
	if err != nil {
		err = fmt.Errorf("write %s: %w", s.path(fileName), err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = err
	return err
}

// put stores a value as JSON behind a checksum of key and value: bbolt has none for its
// pages, and a flipped bit must not pass for a different past.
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

func decode(key, stored []byte, into any) error {
	if len(stored) < 4 || binary.BigEndian.Uint32(stored) != checksum(key, stored[4:]) {
		return fmt.Errorf("%w: wrong checksum of %q", errDamaged, key)
	}
	if err := json.Unmarshal(stored[4:], into); err != nil {
		return fmt.Errorf("%w: %q: %w", errDamaged, key, err)
	}
	return nil
}

// get reads a value that exists.
func get(tx *bbolt.Tx, bucket, key []byte, into any) error {
	b := tx.Bucket(bucket)
	if b == nil {
		return fmt.Errorf("%w: no bucket %s", errDamaged, bucket)
	}
	return decode(key, b.Get(key), into)
}

// each reads all values of a bucket.
func each[T any](tx *bbolt.Tx, bucket []byte, f func(key string, value *T)) error {
	b := tx.Bucket(bucket)
	if b == nil {
		return fmt.Errorf("%w: no bucket %s", errDamaged, bucket)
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

// Pause lets no run start until Resume, also after a restart.
func (s *State) Pause(by string) error {
	s.log.Warn("paused", "by", by)
	return s.setMeta(func(m *meta) {
		if m.Paused.IsZero() {
			m.Paused, m.PausedBy = s.now(), by
		}
	})
}

// Resume ends the pause, and closes all circuit breakers.
func (s *State) Resume(by string) error {
	s.log.Warn("resumed", "by", by)
	return s.setMeta(func(m *meta) { m.Paused, m.PausedBy, m.Resumed = time.Time{}, "", s.now() })
}

func (s *State) setMeta(change func(*meta)) error {
	var now meta
	err := s.write(func(tx *bbolt.Tx) error {
		if err := get(tx, metaBucket, metaKey, &now); err != nil {
			return err
		}
		change(&now)
		return put(tx, metaBucket, metaKey, now)
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meta = now
	return nil
}

// Ledger implements remediate.State.
func (s *State) Ledger() remediate.Ledger {
	fault := s.Fit()
	s.mu.RLock()
	defer s.mu.RUnlock()
	return remediate.Ledger{
		Runs: s.runs, Since: s.meta.Since, Paused: s.meta.Paused, PausedBy: s.meta.PausedBy, Resumed: s.meta.Resumed, Fault: fault,
	}
}

// PutSamples implements history.SampleStore.
func (s *State) PutSamples(cluster string, all []history.Sample) {
	s.mu.Lock()
	s.samples[cluster] = all
	s.mu.Unlock()
	if s.db == nil {
		return
	}
	if err := s.write(func(tx *bbolt.Tx) error { return put(tx, samplesBucket, []byte(cluster), all) }); err != nil {
		s.log.Error("cannot store revision samples", "cluster", cluster, "err", err)
	}
}

// Samples implements history.SampleStore.
func (s *State) Samples(cluster string) []history.Sample {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.samples[cluster]
}

// Retain deletes the alerts of all clusters but these, and all samples but those with these keys. Runs
// stay: a cluster that is removed and added again gets no new budget.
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
				_, cluster, _ := strings.Cut(key, "\x00")
				return slices.Contains(clusters, cluster)
			}),
		)
	})
}

// retain deletes the keys that are not wanted.
func retain(bucket *bbolt.Bucket, wanted func(key string) bool) error {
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
