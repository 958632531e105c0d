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
	// maxSize is the maximum size of a decompressed snapshot.
	maxSize = 128 << 30
	// stallTimeout is the maximum time without data from a store.
	stallTimeout = 30 * time.Second
	readAhead    = 64 << 10
)

// errStalled means that a store hangs.
var errStalled = fmt.Errorf("no answer within %s", stallTimeout)

// Reader reads the snapshot in a file, decompressed.
type Reader struct {
	Compression string // empty, gzip, zstd, bzip2, zip, tar, or such as tar+gzip

	source  *source
	content *bufio.Reader
	left    int64
	close   []func()
}

// source reads a stored file, with the rate limit, until ctx ends.
type source struct {
	ctx      context.Context //nolint:containedctx // io.Reader takes no context
	file     io.Reader
	limiter  *rate.Limiter
	stalled  *time.Timer
	progress func(read int64)
	read     int64
	err      error // of the store, to distinguish it from damaged content
}

func (s *source) Read(p []byte) (int, error) {
	if s.ctx.Err() != nil {
		s.err = context.Cause(s.ctx)
		return 0, s.err
	}
	if s.limiter != nil {
		p = p[:min(len(p), s.limiter.Burst())]
	}

	// Only the time that the store takes counts.
	s.stalled.Reset(stallTimeout)
	n, err := s.file.Read(p)
	s.stalled.Stop()

	s.read += int64(n)
	if s.progress != nil {
		s.progress(s.read)
	}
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

// Open opens the snapshot in a file. An error of type *Problem is a problem with the file, others
// with the store.
func (s *Store) Open(ctx context.Context, f File) (*Reader, error) { return s.open(ctx, f, nil) }

func (s *Store) open(ctx context.Context, f File, progress func(read int64)) (*Reader, error) {
	ctx, stalled, cancel := withStallTimeout(ctx)
	r := &Reader{left: maxSize, close: []func(){cancel}}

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

	r.close = append(r.close, func() { _ = file.Close() })
	r.source = &source{ctx: ctx, file: file, limiter: s.limiter, stalled: stalled, progress: progress}
	if err := r.unpack(); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// withStallTimeout returns a context that ends with errStalled unless the timer is reset in time.
func withStallTimeout(ctx context.Context) (context.Context, *time.Timer, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })

	return ctx, timer, func() {
		timer.Stop()
		cancel(nil)
	}
}

// Read returns a *Problem if the content cannot be unpacked.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.content.Read(p)
	r.left -= int64(n)
	if r.left < 0 {
		return n, problem(ReasonTooLarge, "more than %d GiB", maxSize>>30)
	}

	if err != nil && !errors.Is(err, io.EOF) || r.source.err != nil {
		return n, r.failure(err)
	}
	return n, err
}

// failure tells errors of the store from problems with the content.
func (r *Reader) failure(err error) error {
	_, isProblem := errors.AsType[*Problem](err)
	switch {
	case r.source.err != nil:
		return r.source.err
	case isProblem:
		return err
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return problem(ReasonFormat, "zstd needs a window of more than %d MiB: compress it with a lower --long", maxZstdWindow>>20)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return problem(ReasonDecompress, "%s: the end of the file is missing", r.Compression)
	}
	return problem(ReasonDecompress, "%s: %w", r.Compression, err)
}

// isDatabase reports whether the content begins like an etcd database.
func (r *Reader) isDatabase() bool {
	head, _ := r.content.Peek(headerSize + 4)
	return hasMagic(head)
}

// Close ends the download of a remote file.
func (r *Reader) Close() {
	for _, f := range r.close {
		f()
	}
}
