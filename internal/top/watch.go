// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	statusTimeout = 3 * time.Second
	// statusInterval is how often the watched member is asked for its Status: a watch on a
	// member that hangs or is partitioned does not fail, it is silent.
	statusInterval = 5 * time.Second
	maxRetryDelay  = 2 * time.Second
	// maxLag is how many raft entries a member may be behind the others.
	maxLag = 1000
)

var errMaxBytes = errors.New("received the maximum number of bytes")

// watcher watches one member, and another one if that fails.
type watcher struct {
	observe  func(context.Context) []member
	prefix   string
	failures map[string]int // by URL
	report   report
}

type member struct {
	etcd.Answers
	client interface { // *etcd.Client
		Status(ctx context.Context) (etcd.Status, error)
		Watch(ctx context.Context, s etcd.Span, revision int64, f func(etcd.WatchBatch) error) error
	}
}

// start begins to watch for that time. The channel gets the result at the end.
func (w *watcher) start(ctx context.Context, d time.Duration) (ended chan error, err error) {
	w.failures = map[string]int{}
	first, err := w.pick(ctx)
	if err != nil {
		return nil, err
	}

	// The choice may have waited for a member that hangs. Writes of that time must not be counted.
	asking, done := context.WithTimeout(ctx, statusTimeout)
	defer done()
	if status, err := first.client.Status(asking); err == nil {
		first.Status = status
	}

	// Not a deadline: gRPC would send it to the server, which could end the watch first.
	watching, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(d, cancel)
	w.report.start(first.Status.Revision)
	ended = make(chan error, 1)
	go func() {
		defer cancel()
		defer timer.Stop()
		ended <- w.follow(watching, first)
	}()
	return ended, nil
}

// pick returns the best member to watch: one that has not failed, is up to date, and is
// not the leader, in this order of importance.
func (w *watcher) pick(ctx context.Context) (member, error) {
	all := w.observe(ctx)
	var newest uint64
	for _, m := range all {
		newest = max(newest, m.Status.RaftAppliedIndex)
	}
	best, least, failed := member{}, 0, errors.New("no endpoint can be watched")
	for _, m := range all {
		if err := usable(m.Status, m.StatusErr); err != nil {
			failed = fmt.Errorf("%w; %s: %w", failed, m.URL, err)
			continue
		}
		penalty := 4 * w.failures[m.URL]
		if m.Status.RaftAppliedIndex+maxLag < newest {
			penalty += 2
		}
		if m.Status.Leader == m.Status.MemberID {
			penalty++
		}
		if best.client == nil || penalty < least {
			best, least = m, penalty
		}
	}
	if best.client == nil {
		return best, w.explain(failed)
	}
	return best, nil
}

// usable returns why a member cannot be watched.
func usable(status etcd.Status, err error) error {
	switch {
	case err != nil:
		return err
	case status.Learner:
		return errors.New("the member is a learner")
	case status.Leader == 0:
		return errors.New("the member has no leader")
	}
	return nil
}

// explain names the permission that is missing.
func (w *watcher) explain(err error) error {
	if etcd.Classify(err) != etcd.ReasonAuth {
		return err
	}
	if w.prefix == "" {
		return fmt.Errorf(`%w; the user needs read permission for all keys (etcdctl role grant-permission ROLE read "" --from-key)`, err)
	}
	return fmt.Errorf("%w; the user needs read permission for the prefix %q (etcdctl role grant-permission ROLE read %[2]q --prefix)", err, w.prefix)
}

// follow watches until ctx ends or maxBytes have been received. It returns an error if no
// member was watched at that time, or if etcd denies the watch.
func (w *watcher) follow(ctx context.Context, m member) error {
	var err error
	for delay := 100 * time.Millisecond; ; delay = min(2*delay, maxRetryDelay) {
		if err == nil {
			began := time.Now()
			err = w.watch(ctx, m)
			switch {
			case ctx.Err() != nil:
				return nil //nolint:nilerr // this is how a watch normally ends
			case errors.Is(err, errMaxBytes):
				w.report.note("stopped after %d MiB", maxBytes>>20)
				return nil
			case etcd.Classify(err) == etcd.ReasonAuth:
				return w.explain(err)
			case errors.Is(err, etcd.ErrCompacted): // not the member's fault
			default:
				w.failures[m.URL]++
			}
			w.report.note("%s: %v", m.URL, err)
			if time.Since(began) > statusInterval {
				delay = 100 * time.Millisecond
			}
		}
		if timeutil.Sleep(ctx, delay) != nil {
			return err
		}
		next, failed := w.pick(ctx)
		if failed == nil {
			if errors.Is(err, etcd.ErrCompacted) {
				w.report.skip(next.Status.Revision)
			}
			m, err = next, nil
		} else if ctx.Err() == nil && !errors.Is(err, etcd.ErrCompacted) {
			err = failed
		}
	}
}

// watch watches one member until that fails.
func (w *watcher) watch(ctx context.Context, m member) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		var earlier int64 // the member's revision one interval ago
		for {
			if timeutil.Sleep(ctx, statusInterval) != nil {
				return
			}
			asking, done := context.WithTimeout(ctx, statusTimeout)
			status, err := m.client.Status(asking)
			done()
			if err := usable(status, err); err != nil {
				cancel(err)
				return
			}

			// With a prefix, the missing revisions may be those of other keys.
			if w.prefix == "" && !w.report.hasCounted(earlier) {
				w.report.note("the watch is more than %s behind: the rates are too low", statusInterval)
			}
			earlier = status.Revision
		}
	}()
	err := m.client.Watch(ctx, etcd.PrefixSpan(w.prefix), w.report.watching(m.URL), func(b etcd.WatchBatch) error {
		if w.report.add(b) >= maxBytes {
			return errMaxBytes
		}
		return nil
	})
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}
