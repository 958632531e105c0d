// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/display"
)

const (
	// stallTimeout is how long a transfer may go without progress.
	stallTimeout = 30 * time.Second
	// syncInterval is how many bytes are written to a store between two syncs. One large sync at the end would look like
	// a stall, and would delay the write-ahead log of a member on the same disk.
	syncInterval = 32 << 20
)

var errStalled = fmt.Errorf("no progress for %s", stallTimeout)

// transferFunc accesses a store, and records its progress in the transfer.
type transferFunc func(context.Context, store, *transfer) error

// transfer tracks the progress of an access to a member or a store. It is safe for concurrent use.
type transfer struct {
	log *slog.Logger

	mu         sync.Mutex
	activity   string // such as "uploading"
	bytes      int64  // since the activity began
	progressAt time.Time
}

// runTransfer opens a store and calls f, and gives up after stallTimeout without progress. In the meantime, it passes
// the status to report. If f is stuck in a system call, as on a dead NFS mount, it is left running, and further transfers
// to that store fail until it has returned. The caller must therefore not read what f writes unless the error is nil.
func (c *Cluster) runTransfer(ctx context.Context, to destination, report func(string), f transferFunc) error {
	location := to.String()
	if _, isStuck := c.stuckLocations.Load(location); isStuck {
		return fmt.Errorf("%w: an earlier attempt is still waiting for %s", errStalled, location)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	t := &transfer{log: c.log}
	t.begin("opening " + location)
	done := make(chan error, 1)
	go func() {
		store, err := to.open(t)
		if err == nil {
			err = f(ctx, store, t)
		}
		done <- err
	}()

	for {
		select {
		case err := <-done:
			if err != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
			return nil
		case <-time.After(time.Second):
		}

		status, idle := t.status()
		switch {
		case idle < stallTimeout:
			report(status)
		case ctx.Err() == nil: // give f one more second to return
			cancel(fmt.Errorf("%w while %s", errStalled, status))
		default:
			c.stuckLocations.Store(location, true)
			go func() {
				c.log.Info("the store is responding again", "store", location, "abandoned_attempt", <-done)
				c.stuckLocations.Delete(location)
			}()
			return context.Cause(ctx)
		}
	}
}

// begin starts the next activity.
func (t *transfer) begin(activity string) {
	t.log.Debug("transfer in progress", "status", activity)

	t.mu.Lock()
	defer t.mu.Unlock()

	t.activity, t.bytes, t.progressAt = activity, 0, time.Now()
}

// advance records progress.
func (t *transfer) advance(bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.bytes += int64(bytes)
	t.progressAt = time.Now()
}

// status describes the current activity, and returns the time since the last progress.
func (t *transfer) status() (status string, idle time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.bytes == 0 {
		return t.activity, time.Since(t.progressAt)
	}
	return fmt.Sprintf("%s (%s so far)", t.activity, display.Size(t.bytes)), time.Since(t.progressAt)
}

// trackedFile is a file whose reads and writes count as a transfer's progress. Its reads fail once ctx is done.
type trackedFile struct {
	ctx      context.Context //nolint:containedctx // io.ReaderAt takes no context
	file     *os.File
	transfer *transfer

	durable  bool // whether to sync after every syncInterval
	unsynced int
}

func (f *trackedFile) ReadAt(p []byte, offset int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}

	f.transfer.advance(0)
	return f.file.ReadAt(p, offset)
}

func (f *trackedFile) Write(p []byte) (int, error) {
	n, err := f.file.Write(p)
	if f.unsynced += n; err == nil && f.durable && f.unsynced >= syncInterval {
		f.unsynced = 0
		err = f.file.Sync()
	}

	f.transfer.advance(n)
	return n, err
}

// trackedTransport counts request bodies as progress while they are sent. Reads from the uploaded file would not do,
// because the clients read parts of many megabytes into memory first.
type trackedTransport struct {
	http.RoundTripper
	transfer *transfer
}

func (t trackedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil && request.Body != http.NoBody {
		request = request.Clone(request.Context())
		request.Body = trackedBody{request.Body, t.transfer}
	}
	return t.RoundTripper.RoundTrip(request)
}

type trackedBody struct {
	io.ReadCloser
	transfer *transfer
}

func (b trackedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.transfer.advance(n)
	return n, err
}
