// SPDX-License-Identifier: Apache-2.0

package top

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	maxReceivedBytes = 1 << 30

	// statusInterval is how often the watched member's status is checked. A watch on a member that hangs
	// or is partitioned does not fail; it just stops delivering changes.
	statusInterval = 5 * time.Second
	statusTimeout  = 3 * time.Second

	retryDelay = 500 * time.Millisecond
)

// member is an endpoint that can be watched.
type member struct {
	url string
	client
}

// client is the part of *etcd.Client that a watch uses.
type client interface {
	Status(ctx context.Context) (etcd.Status, error)
	Watch(ctx context.Context, s etcd.Span, revision int64, f func(etcd.WatchBatch) error) error
}

// revision returns the member's current revision, or an error if the member would not deliver changes.
func (m member) revision(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	status, err := m.Status(ctx)
	if err == nil && status.Leader == 0 {
		return 0, errors.New("the member has no leader")
	}
	return status.Revision, err
}

// watch counts the writes that one member reports, and chooses a member again if the watch fails. The
// summary is valid even if there is an error.
func watch(ctx context.Context, cluster *etcd.Cluster, opts Options) (Summary, error) {
	m, revision, err := connect(ctx, cluster)
	if err != nil {
		return Summary{}, err
	}
	t := newTally(revision)

	// Use a timer instead of a deadline. gRPC would send a deadline to the server, which could then
	// close the watch before the client does, making a normal stop look like a failure.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(opts.Duration, cancel).Stop()

	for {
		err := watchMember(ctx, m, opts.Prefix, t)
		if err == nil || etcd.Classify(err) == etcd.ReasonAuth {
			return t.summary(opts.Rows), err
		}
		t.notef("%s: %v", m.url, err)
		wasCompacted := errors.Is(err, etcd.ErrCompacted)

		m, revision, err = reconnect(ctx, cluster, err)
		if err != nil {
			return t.summary(opts.Rows), err
		}
		if wasCompacted {
			t.skipTo(revision)
		}
	}
}

// connect returns the member to watch and its revision, or the reason that each endpoint is unusable.
func connect(ctx context.Context, cluster *etcd.Cluster) (member, int64, error) {
	observeCtx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	o := cluster.Observe(observeCtx, 0)

	best, ok := o.MemberForReads()
	client := cluster.Client(best.URL)
	if !ok || client == nil {
		err := errors.New("no voting member can be watched")
		for _, e := range o.Endpoints {
			if cause := cmp.Or(e.StatusErr, e.MemberListErr, e.ReadErr); cause != nil {
				err = fmt.Errorf("%w; %s: %w", err, e.URL, cause)
			}
		}
		return member{}, 0, err
	}

	// The observation may have waited for an unresponsive member, so its revision would include earlier writes
	// in the rates.
	m := member{url: best.URL, client: client}
	revision, err := m.revision(ctx)
	if err != nil {
		return member{}, 0, fmt.Errorf("cannot watch %s: %w", m.url, err)
	}
	return m, revision, nil
}

// reconnect calls connect until it succeeds. If ctx is canceled first, it returns the most recent reason
// that no member is being watched, which is initially lastErr.
func reconnect(ctx context.Context, cluster *etcd.Cluster, lastErr error) (member, int64, error) {
	for timeutil.Sleep(ctx, retryDelay) == nil {
		m, revision, err := connect(ctx, cluster)
		if err == nil {
			return m, revision, nil
		}
		if ctx.Err() == nil {
			lastErr = err
		}
	}
	return member{}, 0, lastErr
}

// watchMember adds one member's changes to t until the watch fails. It returns nil once ctx is canceled or
// maxReceivedBytes have been received.
func watchMember(ctx context.Context, m member, prefix string, t *tally) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	t.Endpoint = m.url
	batches, failed := m.startWatch(ctx, prefix, t.nextRevision)
	ticker := time.NewTicker(statusInterval)
	defer ticker.Stop()

	var previousRevision int64 // the member's revision one interval ago
	for t.ReceivedBytes < maxReceivedBytes {
		var err error
		select {
		case batch := <-batches:
			t.add(ctx, batch)
		case <-ticker.C:
			// A watch on a prefix never receives revisions that changed only other keys, so it would wrongly
			// appear to be behind.
			if prefix == "" && t.nextRevision <= previousRevision {
				t.notef("the watch is more than %s behind, so the reported rates are too low", statusInterval)
			}
			previousRevision, err = m.revision(ctx)
		case err = <-failed:
		}

		if ctx.Err() != nil {
			return nil // cancellation is the normal way to stop
		}
		if err != nil {
			return err
		}
	}

	t.notef("stopped early after receiving %d MiB", maxReceivedBytes>>20)
	return nil
}

// startWatch delivers the changes from the given revision on, and then the reason that the watch ended.
func (m member) startWatch(ctx context.Context, prefix string, revision int64) (<-chan etcd.WatchBatch, <-chan error) {
	batches := make(chan etcd.WatchBatch)
	failed := make(chan error, 1)

	go func() {
		failed <- m.Watch(ctx, etcd.PrefixSpan(prefix), revision, func(batch etcd.WatchBatch) error {
			select {
			case batches <- batch:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	return batches, failed
}
