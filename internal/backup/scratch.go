// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"os"

	"github.com/etcdops/etcdops/internal/disk"
)

// scratch is a temporary file that is unlinked on creation, so a killed process leaves nothing behind.
// After an error, further writes are discarded so that the caller can still verify the checksum.
type scratch struct {
	file      *os.File
	remaining int64 // bytes that may still be written
	err       error
}

// newScratch returns a temporary file that may use up to half of the free space in a directory.
func newScratch(directory string) *scratch {
	space, err := disk.Stat(directory)
	if err != nil {
		return &scratch{err: fmt.Errorf("%s: %w", directory, err)}
	}

	file, err := os.CreateTemp(directory, ".etcdops-*")
	if err != nil {
		return &scratch{err: err}
	}
	return &scratch{file: file, remaining: int64(space.FreeBytes) / 2, err: os.Remove(file.Name())}
}

// hasRoom reports whether a snapshot of size bytes could currently be unpacked in a directory.
func hasRoom(directory string, size int64) bool {
	s := newScratch(directory)
	defer s.Close()
	return s.err == nil && s.remaining >= size
}

// Write always succeeds. Errors are recorded in s.err.
func (s *scratch) Write(p []byte) (int, error) {
	if s.err != nil {
		return len(p), nil //nolint:nilerr // the caller checks s.err
	}

	s.remaining -= int64(len(p))
	if s.remaining < 0 {
		s.err = fmt.Errorf("%s: the snapshot needs more than half of the free space", s.file.Name())
	} else {
		_, s.err = s.file.Write(p)
	}

	if s.err != nil {
		// Reading the rest of the snapshot may take hours, so free the space now.
		s.err = errors.Join(s.err, s.file.Truncate(0))
	}
	return len(p), nil
}

// Close releases the disk space.
func (s *scratch) Close() {
	if s.file != nil {
		_ = s.file.Close()
	}
}
