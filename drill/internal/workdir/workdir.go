// SPDX-License-Identifier: Apache-2.0

// Package workdir creates a private directory for the data of a drill, which is a copy of
// all data of a cluster. The directory is removed at the end, or by the next drill if this
// one was killed.
package workdir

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

	"github.com/etcdops/etcdops/internal/disk"
)

const prefix = "etcd_restore_drill.tmp-" // nothing else has such a name

// Dir is a directory that only this drill uses.
type Dir struct {
	Path string   // 0700
	Lock *os.File // the directory, locked while it is open, here or in a child
}

// New removes the directories of killed drills in parent and creates a new one.
func New(parent string, log *slog.Logger) (*Dir, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", parent, err)
	}
	cleanup(parent, log)
	path, err := os.MkdirTemp(parent, prefix+"*")
	if err != nil {
		return nil, fmt.Errorf("make working directory: %w", err)
	}
	dir, err := lock(path, 0)
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return &Dir{path, dir}, nil
}

func lock(path string, flags int) (*os.File, error) {
	dir, err := os.OpenFile(path, unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|flags); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), dir.Close())
	}
	return dir, nil
}

// Free returns the free space in bytes.
func (d *Dir) Free() (int64, error) {
	space, err := disk.Stat(d.Path)
	if err != nil {
		return 0, fmt.Errorf("free space of %s: %w", d.Path, err)
	}
	return int64(space.FreeBytes), nil
}

// Remove removes the directory and its contents.
func (d *Dir) Remove() error {
	err := os.RemoveAll(d.Path)
	if err != nil {
		err = fmt.Errorf("remove it manually, it contains the data of a cluster: %w", err)
	}
	return errors.Join(err, d.Lock.Close())
}

// cleanup removes the directories of killed drills of this user. Errors are only logged:
// the free space is checked later.
func cleanup(parent string, log *slog.Logger) {
	entries, err := os.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the new directory cannot be created then, which is an error
		log.Warn("listing the directories of killed drills failed", "err", err)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !info.IsDir() || !strings.HasPrefix(entry.Name(), prefix) || !ours(info) {
			continue
		}
		path := filepath.Join(parent, entry.Name())
		dir, err := lock(path, unix.LOCK_NB)
		if err != nil { // a drill is using it
			continue
		}
		if names, _ := dir.Readdirnames(1); len(names) > 0 { // an empty one may be new, and not locked yet
			log.Info("removing the directory of a killed drill", "name", path)
			if err := os.RemoveAll(path); err != nil {
				log.Warn("removing it failed, it may contain the data of a cluster", "err", err)
			}
		}
		_ = dir.Close()
	}
}

func ours(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}
