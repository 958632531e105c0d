// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// State is what a replica remembers about a cluster across restarts.
type State struct {
	Runs       map[string]RunTimes `json:"runs,omitempty"` // by action
	LastDefrag Measurement         `json:"last_defrag,omitzero"`

	// Unfinished is the ID of a member that has not been healthy since its defragmentation began, or 0.
	Unfinished uint64 `json:"unfinished,omitempty"`
	// Deaths counts this replica's defragmentations in a row during which the member died.
	Deaths int `json:"deaths,omitempty"`
}

// RunTimes records when an action last ran. A zero time means never.
type RunTimes struct {
	Finished  time.Time `json:"finished,omitzero"` // succeeded or had nothing to do, which satisfies every
	Changed   time.Time `json:"changed,omitzero"`  // completed a change, which starts the cooldown
	Succeeded time.Time `json:"succeeded,omitzero"`
}

// Measurement records how fast a defragmentation was.
type Measurement struct {
	At    time.Time     `json:"at"`
	Bytes int64         `json:"bytes"` // size in use
	Took  time.Duration `json:"took_ns"`
}

// StateFile holds the State of every cluster. The zero value keeps them only in memory. It is safe for concurrent
// use.
type StateFile struct {
	path string
	log  *slog.Logger

	mu       sync.Mutex
	clusters map[string]State
	failing  bool // the last write failed
}

// OpenState reads the state file in dir. If the file cannot be read or written, now or later, that is only logged,
// because a full disk must not disable a recovery.
func OpenState(dir string, log *slog.Logger) *StateFile {
	f := &StateFile{path: filepath.Join(dir, "state.json"), log: log}

	data, err := os.ReadFile(f.path)
	if err == nil {
		err = json.Unmarshal(data, &f.clusters)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.clusters = nil
		log.Warn("cannot read the state file, starting without it", "file", f.path, "err", err)
	}

	// After the clock was set back, a time in the future would hold off its action for too long.
	for _, state := range f.clusters {
		maps.DeleteFunc(state.Runs, func(_ string, t RunTimes) bool {
			return t.Finished.After(time.Now()) || t.Changed.After(time.Now())
		})
	}

	// Create the rescue directory now so that it does not belong to root after a manual rescue.
	_ = os.MkdirAll(filepath.Join(dir, rescueDirectory), 0o700) // save reports an unusable directory
	f.save()
	return f
}

// Get returns a cluster's state, which must not be modified.
func (f *StateFile) Get(cluster string) State {
	f.mu.Lock()
	defer f.mu.Unlock()

	return f.clusters[cluster]
}

// Update changes a cluster's state and writes the file.
func (f *StateFile) Update(cluster string, change func(*State)) {
	f.mu.Lock()
	defer f.mu.Unlock()

	state := f.clusters[cluster]
	state.Runs = map[string]RunTimes{}
	maps.Copy(state.Runs, f.clusters[cluster].Runs)
	change(&state)

	if f.clusters == nil {
		f.clusters = map[string]State{}
	}
	f.clusters[cluster] = state

	if f.path != "" {
		f.save()
	}
}

// save writes the file, and logs the first failure in a row.
func (f *StateFile) save() {
	err := f.write()
	if err != nil && !f.failing {
		f.log.Warn("cannot write the state file, keeping the state in memory", "file", f.path, "err", err)
	}
	f.failing = err != nil
}

// write replaces the file atomically. It never writes through a symbolic link in the directory.
func (f *StateFile) write() error {
	dir, err := os.OpenRoot(filepath.Dir(f.path))
	if err != nil {
		return err
	}
	defer dir.Close()

	return writeDurably(dir, 0o600, func(file *os.File) (string, error) {
		return filepath.Base(f.path), json.NewEncoder(file).Encode(f.clusters)
	})
}
