// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/time/rate"
)

const (
	// maxSize is the maximum size in bytes of a decompressed snapshot.
	maxSize = 128 << 30
	// stallTimeout is how long a store may go without returning any data.
	stallTimeout = 30 * time.Second
	// readBufferSize is the size in bytes of the read buffers.
	readBufferSize = 64 << 10
)

// errStalled means that a store has stopped responding.
var errStalled = fmt.Errorf("no response within %s", stallTimeout)

// Reader reads the decrypted and decompressed snapshot from a backup file.
type Reader struct {
	// Compression is gzip, zstd, bzip2, zip, tar, age, a combination such as zstd+age, or empty.
	Compression string

	source    *source
	content   *bufio.Reader
	remaining int64 // bytes left before maxSize is reached
	cleanups  []func()
}

// source reads a stored file's raw bytes at a limited rate until ctx is done.
type source struct {
	ctx        context.Context //nolint:containedctx // io.Reader takes no context
	file       io.Reader
	limiter    *rate.Limiter
	stallTimer *time.Timer
	progress   func()
	err        error // error from the store, as opposed to damaged content
}

func (s *source) Read(p []byte) (int, error) {
	if s.ctx.Err() != nil {
		s.err = context.Cause(s.ctx)
		return 0, s.err
	}
	if s.limiter != nil {
		p = p[:min(len(p), s.limiter.Burst())]
	}

	// Only time spent waiting for the store counts toward the stall timeout.
	s.stallTimer.Reset(stallTimeout)
	n, err := s.file.Read(p)
	s.stallTimer.Stop()

	s.progress()
	if s.limiter != nil && err == nil {
		err = s.limiter.WaitN(s.ctx, n)
	}

	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
		if s.ctx.Err() != nil {
			s.err = context.Cause(s.ctx)
		}
	}
	return n, err
}

// Open returns a reader for the snapshot in a file. If the error is a *Problem, the file is at fault.
// Any other error comes from the store.
func (s *Store) Open(ctx context.Context, f File) (*Reader, error) {
	return s.open(ctx, f, func() {})
}

func (s *Store) open(ctx context.Context, f File, progress func()) (*Reader, error) {
	ctx, stallTimer, cancel := withStallTimeout(ctx)
	r := &Reader{remaining: maxSize, cleanups: []func(){cancel}}

	var file io.ReadCloser
	var err error
	if s.bucket != nil {
		file, err = s.bucket.get(ctx, f.Name)
	} else {
		file, err = openLocal(f)
	}
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		r.Close()
		return nil, err
	}

	r.cleanups = append(r.cleanups, func() { _ = file.Close() })
	r.source = &source{ctx: ctx, file: file, limiter: s.limiter, stallTimer: stallTimer, progress: progress}
	if err := r.unpack(s.Config.AgeIdentityFile); err != nil {
		r.Close()
		return nil, r.classifyError(err)
	}
	return r, nil
}

// withStallTimeout returns a context and a timer. The context is canceled with errStalled if the timer
// runs for stallTimeout without being reset.
func withStallTimeout(ctx context.Context) (context.Context, *time.Timer, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })

	return ctx, timer, func() {
		timer.Stop()
		cancel(nil)
	}
}

// Read implements io.Reader. It returns a *Problem if the content cannot be unpacked or exceeds maxSize.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.content.Read(p)
	r.source.progress() // a few stored bytes can take a long time to decompress

	r.remaining -= int64(n)
	if r.remaining < 0 {
		return n, problem(ReasonTooLarge, "the snapshot is larger than %d GiB", maxSize>>30)
	}

	if r.isReadFailure(err) {
		return n, r.classifyError(err)
	}
	return n, err
}

// isReadFailure reports whether a read that returned err failed, rather than succeeding or reaching EOF.
func (r *Reader) isReadFailure(err error) bool {
	if r.source.err != nil {
		return true
	}
	return err != nil && !errors.Is(err, io.EOF)
}

// classifyError returns the store's error if there was one, and otherwise converts err to a *Problem.
func (r *Reader) classifyError(err error) error {
	_, isProblem := errors.AsType[*Problem](err)
	switch {
	case r.source.err != nil:
		return r.source.err
	case isProblem:
		return err
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return problem(ReasonFormat,
			"the zstd window is larger than %d MiB: compress the file with a lower --long value", maxZstdWindow>>20)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return problem(ReasonDecompress, "%s: the end of the file is missing", r.Compression)
	}
	return problem(ReasonDecompress, "%s: %w", r.Compression, err)
}

// Close closes the file or aborts its download.
func (r *Reader) Close() {
	for _, cleanup := range r.cleanups {
		cleanup()
	}
}
