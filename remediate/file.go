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

// writeDurably creates a file in dir, which gets the name that write returns only if write succeeds. Several
// processes may write to the directory at once, so each one locks its own temporary file.
func writeDurably(dir *os.Root, mode fs.FileMode, write func(*os.File) (name string, err error)) error {
	removeAbandonedFiles(dir)

	partial := partialPrefix + rand.Text()
	file, err := dir.OpenFile(partial, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		_ = dir.Remove(partial)
		_ = file.Close()
	}()

	// If the file system does not support locks, removeAbandonedFiles cannot lock the file either and keeps it.
	_ = unix.Flock(int(file.Fd()), unix.LOCK_EX)

	name, err := write(file)
	if err != nil {
		return err
	}
	_ = file.Chmod(mode) // whatever the umask is; some network file systems have no modes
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

// createUnlinked returns a private temporary file that has no name, so even a killed process leaves nothing behind.
func createUnlinked(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, ".etcdops-*")
	if err != nil {
		return nil, err
	}

	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
