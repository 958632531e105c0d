// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// workDirPrefix begins every working directory's name. It is specific enough not to match unrelated files.
const workDirPrefix = "etcd_restore_drill.tmp-"

// workDir is the private directory in which a drill keeps its copy of a cluster's data. A drill removes its
// own directory when it finishes. If a drill is killed, the next drill removes the leftover directory.
type workDir struct {
	// path is the absolute path of the directory, which has mode 0700.
	path string
	// lock is the open directory. It stays locked for as long as this process or a child keeps it open.
	lock *os.File
}

// newWorkDir removes the directories that killed drills left in parent, and then creates and locks a new working
// directory there.
func newWorkDir(parent string, log *slog.Logger) (*workDir, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", parent, err)
	}
	removeLeftovers(parent, log)

	path, err := os.MkdirTemp(parent, workDirPrefix+"*")
	if err != nil {
		return nil, fmt.Errorf("create working directory: %w", err)
	}
	dir, err := lockDir(path, 0)
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return &workDir{path: path, lock: dir}, nil
}

// lockDir opens a directory without following symbolic links and takes an exclusive flock on it. flags holds
// additional flock flags, such as LOCK_NB.
func lockDir(path string, flags int) (*os.File, error) {
	dir, err := os.OpenFile(path, unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|flags); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), dir.Close())
	}
	return dir, nil
}

// remove deletes the directory and its contents and releases the lock.
func (d *workDir) remove() error {
	err := os.RemoveAll(d.path)
	if err != nil {
		err = fmt.Errorf("%s may contain cluster data and must be removed manually: %w", d.path, err)
	}
	return errors.Join(err, d.lock.Close())
}

// removeLeftovers removes the directories left by this user's killed drills. It only logs errors because
// the later free space check will fail if the leftovers take up too much room.
func removeLeftovers(parent string, log *slog.Logger) {
	entries, err := os.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // newWorkDir reports a missing parent
		log.Warn("cannot list the directories of killed drills", "err", err)
	}

	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !isOwnWorkDir(info) {
			continue
		}

		path := filepath.Join(parent, entry.Name())
		dir, err := lockDir(path, unix.LOCK_NB)
		if err != nil { // a running drill holds the lock
			continue
		}

		// An empty directory may belong to a drill that has not locked it yet.
		if names, _ := dir.Readdirnames(1); len(names) > 0 {
			log.Info("removing the directory of a killed drill", "name", path)
			if err := os.RemoveAll(path); err != nil {
				log.Warn("cannot remove the directory of a killed drill; it may contain cluster data", "err", err)
			}
		}
		_ = dir.Close()
	}
}

// isOwnWorkDir reports whether a file is a working directory that belongs to the current user.
func isOwnWorkDir(info fs.FileInfo) bool {
	if !info.IsDir() || !strings.HasPrefix(info.Name(), workDirPrefix) {
		return false
	}

	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}
