// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// partialPrefix begins the name of a file that is still being written. Backup stores ignore such files.
const partialPrefix = ".partial-"

// writeDurably creates a private file in dir, which gets its final name only if write succeeds. Several processes
// may write to the directory at once, so each one locks its own temporary file.
func writeDurably(dir *os.Root, name string, write func(*os.File) error) error {
	removeAbandonedFiles(dir)

	partial := partialPrefix + rand.Text()
	file, err := dir.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		_ = dir.Remove(partial)
		_ = file.Close()
	}()

	// If the file system does not support locks, removeAbandonedFiles cannot lock the file either and keeps it.
	_ = unix.Flock(int(file.Fd()), unix.LOCK_EX)

	if err := write(file); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err := dir.Rename(partial, name); err != nil {
		return err
	}

	// Sync the directory so that the new name survives a crash.
	parent, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(parent.Sync(), parent.Close())
}

// removeAbandonedFiles removes the temporary files that a crash has left behind.
func removeAbandonedFiles(dir *os.Root) {
	entries, _ := fs.ReadDir(dir.FS(), ".")

	for _, entry := range entries {
		if !entry.Type().IsRegular() || !strings.HasPrefix(entry.Name(), partialPrefix) {
			continue
		}
		file, err := dir.OpenFile(entry.Name(), os.O_WRONLY, 0)
		if err != nil {
			continue
		}

		if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
			_ = dir.Remove(entry.Name())
		}
		_ = file.Close()
	}
}
