// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/etcdops/etcdops/internal/disk"
)

// scratchDirectory defaults to /var/tmp rather than /tmp, which is often kept in memory.
func (s *Store) scratchDirectory() string {
	return cmp.Or(s.Config.ScratchDirectory, os.Getenv("TMPDIR"), "/var/tmp")
}

// scratch is a file without a name, so that a killed process leaves nothing behind. After an error
// it ignores writes, because the sha256 is verified anyway.
type scratch struct {
	file *os.File
	left int64 // bytes
	err  error
}

// newScratch returns a file that may take half of the free space of a directory.
func newScratch(directory string) *scratch {
	space, err := disk.Stat(directory)
	if err != nil {
		return &scratch{err: fmt.Errorf("%s: %w", directory, err)}
	}

	file, err := os.CreateTemp(directory, ".etcdops-*")
	if err != nil {
		return &scratch{err: err}
	}
	return &scratch{file: file, left: int64(space.FreeBytes) / 2, err: os.Remove(file.Name())}
}

// hasRoom reports whether a snapshot of that many bytes could be unpacked in a directory now.
func hasRoom(directory string, size int64) bool {
	s := newScratch(directory)
	defer s.Close()
	return s.err == nil && s.left >= size
}

func (s *scratch) Write(p []byte) (int, error) {
	if s.err != nil {
		return len(p), nil //nolint:nilerr // see above
	}

	s.left -= int64(len(p))
	if s.left < 0 {
		s.err = fmt.Errorf("%s: the snapshot needs more than half of the free space", s.file.Name())
	} else {
		_, s.err = s.file.Write(p)
	}

	if s.err != nil {
		s.err = errors.Join(s.err, s.file.Truncate(0)) // the rest of the file may take hours
	}
	return len(p), nil
}

// Close frees the space.
func (s *scratch) Close() {
	if s.file != nil {
		_ = s.file.Close()
	}
}
