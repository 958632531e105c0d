// SPDX-License-Identifier: Apache-2.0

package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"
)

const (
	// Timeout is how long a file system may take to respond.
	Timeout = 2 * time.Second
	// maxFileBytes limits the size of a file that is read whole. A bundle of all public CAs is about 200 KiB.
	maxFileBytes = 4 << 20
)

// ErrNotResponding means that a file operation did not return in time, as on a dead NFS mount.
var ErrNotResponding = errors.New("the file system is not responding")

// Guard keeps a file system that hangs from blocking its callers. A system call cannot be interrupted, so
// Guard leaves it running. Until it returns, further operations on the same path fail immediately.
//
// The zero value is ready to use. A Guard is safe for concurrent use.
type Guard struct {
	started sync.Map // the start time of a running operation, by path
}

// Do returns the result of operation, which accesses path. It returns an *fs.PathError with ErrNotResponding
// after Timeout or when ctx is done, whichever comes first.
func Do[T any](ctx context.Context, g *Guard, path string, operation func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	failure := result{err: &fs.PathError{Op: "read", Path: path, Err: ErrNotResponding}}

	started, isRunning := g.started.LoadOrStore(path, time.Now())
	if time.Since(started.(time.Time)) >= Timeout {
		return failure.value, failure.err
	}

	done := make(chan result, 1)
	go func() {
		value, err := operation()
		if !isRunning {
			g.started.Delete(path)
		}
		done <- result{value, err}
	}()

	select {
	case r := <-done:
		return r.value, r.err
	case <-time.After(Timeout):
	case <-ctx.Done():
	}
	return failure.value, failure.err
}

// ReadFile reads a certificate, key, password, or configuration file. It fails as Do does, and also if the
// file is not a regular file of at most 4 MiB. Errors include the file's name but never its contents.
func (g *Guard) ReadFile(ctx context.Context, name string) ([]byte, error) {
	return Do(ctx, g, name, func() ([]byte, error) { return ReadFile(name) })
}

// ReadFile is like Guard.ReadFile for callers that are already guarded. It may hang.
func ReadFile(name string) ([]byte, error) {
	// Check before opening the file, because opening a pipe blocks.
	errUnsuitable := &fs.PathError{Op: "read", Path: name, Err: fmt.Errorf("must be a regular file of at most %d MiB", maxFileBytes>>20)}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, errUnsuitable
	}

	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	data, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(data) > maxFileBytes {
		return nil, errUnsuitable
	}
	return data, err
}
