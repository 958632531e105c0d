// SPDX-License-Identifier: Apache-2.0

// Package top implements the top command, which measures who is writing to an etcd cluster. It watches all changes for a limited time and
// counts them by writer, Kubernetes resource, namespace, and key. Kubernetes events are also counted by
// reason and by involved object.
//
// etcd does not record who wrote a key. The writer is inferred by comparing an object with its previous
// version and may be unknown; see kubernetes.AttributeWrite.
//
// A Watcher opens one watch on one member, preferably a follower. That member sends both the new and the
// previous value with every change. To limit this traffic, the watch stops after receiving 1 GiB.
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
	// maxReceivedBytes limits how much data a Watcher receives.
	maxReceivedBytes = 1 << 30
	// maxRaftLag is how many raft entries a member can be behind and still count as up to date.
	maxRaftLag = 1000

	// statusInterval is how often the watched member's status is checked. A watch on a member that hangs
	// or is partitioned does not fail; it just stops delivering changes.
	statusInterval = 5 * time.Second
	statusTimeout  = 3 * time.Second

	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 2 * time.Second
)

// pickMember chooses the member with the lowest total penalty. Each penalty outweighs all the smaller
// penalties combined.
const (
	leaderPenalty  = 1
	lagPenalty     = 2
	failurePenalty = 4 // per failed watch
)

var errMaxBytes = errors.New("received the maximum number of bytes")

// Watcher counts the writes that one member reports and switches to another member if the watch fails.
type Watcher struct {
	listMembers func(context.Context) []member
	prefix      string
	failures    map[string]int // number of failed watches, by URL
	tally       *tally

	done chan struct{}
	err  error // set before done is closed
}

// member is an endpoint that can be watched.
type member struct {
	etcd.EndpointState
	client client
}

// client is the part of *etcd.Client that a Watcher uses.
type client interface {
	Status(ctx context.Context) (etcd.Status, error)
	Watch(ctx context.Context, s etcd.Span, revision int64, f func(etcd.WatchBatch) error) error
}

// Watch starts counting writes to the keys under prefix, or to all keys if prefix is empty. Counting
// continues in the background until duration has elapsed, ctx is canceled, 1 GiB has been received, or etcd
// denies the watch. Watch returns an error if no member can be watched.
func Watch(ctx context.Context, cluster *etcd.Cluster, prefix string, duration time.Duration) (*Watcher, error) {
	listMembers := func(ctx context.Context) []member { return observeMembers(ctx, cluster) }
	return start(ctx, listMembers, prefix, duration)
}

// observeMembers returns all of the cluster's endpoints with their current status.
func observeMembers(ctx context.Context, cluster *etcd.Cluster) []member {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	var members []member
	for _, e := range cluster.Observe(ctx, 0).Endpoints {
		if client := cluster.Client(e.URL); client != nil {
			members = append(members, member{EndpointState: e, client: client})
		}
	}
	return members
}

// start implements Watch for any source of members.
func start(
	ctx context.Context, listMembers func(context.Context) []member, prefix string, duration time.Duration,
) (*Watcher, error) {
	w := &Watcher{
		listMembers: listMembers,
		prefix:      prefix,
		failures:    map[string]int{},
		done:        make(chan struct{}),
	}
	first, err := w.pickMember(ctx)
	if err != nil {
		return nil, err
	}

	// pickMember may have waited for an unresponsive member. Refresh the revision so that writes made in the
	// meantime are not counted.
	if status, err := first.currentStatus(ctx); err == nil {
		first.Status = status
	}

	// Use a timer instead of a deadline. gRPC would send a deadline to the server, which could then
	// close the watch before the client does, making a normal stop look like a failure.
	watchCtx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(duration, cancel)
	w.tally = newTally(first.Status.Revision)

	go func() {
		defer close(w.done)
		defer cancel()
		defer timer.Stop()

		w.err = w.watchWithFailover(watchCtx, first)
		w.tally.stop()
	}()
	return w, nil
}

// Wait blocks until the watch has stopped. It returns an error if etcd denied the watch or if no member was
// being watched when the watch ended. Any writes counted before the error remain available.
func (w *Watcher) Wait() error {
	<-w.done
	return w.err
}

// Summary returns the counts so far, with at most maxRows rows in each table.
func (w *Watcher) Summary(maxRows int) Summary { return w.tally.summary(maxRows) }

func (m member) currentStatus(ctx context.Context) (etcd.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	return m.client.Status(ctx)
}

// pickMember returns the best member to watch. In order of importance, it prefers members whose watch
// has not failed, members that are up to date, and followers.
func (w *Watcher) pickMember(ctx context.Context) (member, error) {
	members := w.listMembers(ctx)
	var highestIndex uint64
	for _, m := range members {
		highestIndex = max(highestIndex, m.Status.RaftAppliedIndex)
	}

	var best member
	var lowestPenalty int
	noMemberErr := errors.New("no endpoint can be watched")

	for _, m := range members {
		if err := checkWatchable(m.Status, m.StatusErr); err != nil {
			noMemberErr = fmt.Errorf("%w; %s: %w", noMemberErr, m.URL, err)
			continue
		}

		penalty := failurePenalty * w.failures[m.URL]
		if lag := highestIndex - m.Status.RaftAppliedIndex; lag > maxRaftLag {
			penalty += lagPenalty
		}
		if m.Status.Leader == m.Status.MemberID {
			penalty += leaderPenalty
		}

		if best.client == nil || penalty < lowestPenalty {
			best = m
			lowestPenalty = penalty
		}
	}

	if best.client == nil {
		return member{}, w.withPermissionHint(noMemberErr)
	}
	return best, nil
}

// checkWatchable returns an error if the result of a Status request shows that the member cannot be watched.
func checkWatchable(status etcd.Status, statusErr error) error {
	switch {
	case statusErr != nil:
		return statusErr
	case status.Learner:
		return errors.New("the member is a learner")
	case status.Leader == 0:
		return errors.New("the member has no leader")
	}
	return nil
}

// withPermissionHint extends an authentication or authorization error with the permission that the user
// needs.
func (w *Watcher) withPermissionHint(err error) error {
	if etcd.Classify(err) != etcd.ReasonAuth {
		return err
	}

	const grant = "etcdctl role grant-permission ROLE read"
	if w.prefix == "" {
		return fmt.Errorf(`%w; the user needs read permission for all keys (%s "" --from-key)`, err, grant)
	}
	return fmt.Errorf("%w; the user needs read permission for the prefix %q (%s %q --prefix)",
		err, w.prefix, grant, w.prefix)
}

// watchWithFailover watches m, and other members if that watch fails, until ctx is canceled or
// maxReceivedBytes have been received.
func (w *Watcher) watchWithFailover(ctx context.Context, m member) error {
	var err error // why no member is being watched
	for delay := minRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		if err == nil {
			started := time.Now()
			err = w.watchMember(ctx, m)

			switch {
			case ctx.Err() != nil:
				return nil //nolint:nilerr // cancellation is the normal way to stop
			case errors.Is(err, errMaxBytes):
				w.tally.notef("stopped early after receiving %d MiB", maxReceivedBytes>>20)
				return nil
			case etcd.Classify(err) == etcd.ReasonAuth:
				return w.withPermissionHint(err)
			case !errors.Is(err, etcd.ErrCompacted): // a compaction is not the member's fault
				w.failures[m.URL]++
			}

			w.tally.notef("%s: %v", m.URL, err)

			// Reset the backoff if the watch had been working for a while.
			if time.Since(started) > statusInterval {
				delay = minRetryDelay
			}
		}

		if timeutil.Sleep(ctx, delay) != nil {
			return err
		}

		wasCompacted := errors.Is(err, etcd.ErrCompacted)
		next, pickErr := w.pickMember(ctx)
		if pickErr != nil {
			// Keep the previous error if pickMember was merely canceled. Also keep ErrCompacted so that the
			// compacted revisions are still skipped once a member is available.
			if ctx.Err() == nil && !wasCompacted {
				err = pickErr
			}
			continue
		}

		if wasCompacted {
			w.tally.skipTo(next.Status.Revision)
		}
		m = next
		err = nil
	}
}

// watchMember watches one member until the watch fails or ctx is canceled. It returns an error that explains
// why the watch ended.
func (w *Watcher) watchMember(ctx context.Context, m member) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { cancel(w.monitorMember(ctx, m)) }()

	revision := w.tally.resume(m.URL)
	err := m.client.Watch(ctx, etcd.PrefixSpan(w.prefix), revision, func(batch etcd.WatchBatch) error {
		if received := w.tally.add(batch); received >= maxReceivedBytes {
			return errMaxBytes
		}
		return nil
	})

	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

// monitorMember checks the watched member periodically and adds a note if the watch is falling behind. It
// returns an error once the member can no longer be watched, or nil when ctx is canceled.
func (w *Watcher) monitorMember(ctx context.Context, m member) error {
	var previousRevision int64 // the member's revision one interval ago
	for timeutil.Sleep(ctx, statusInterval) == nil {
		status, statusErr := m.currentStatus(ctx)
		if err := checkWatchable(status, statusErr); err != nil {
			return err
		}

		// A watch on a prefix never receives revisions that changed only other keys, so it would wrongly
		// appear to be behind.
		if w.prefix == "" && !w.tally.hasCounted(previousRevision) {
			w.tally.notef("the watch is more than %s behind, so the reported rates are too low", statusInterval)
		}
		previousRevision = status.Revision
	}
	return nil
}
