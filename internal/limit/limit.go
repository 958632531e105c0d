// SPDX-License-Identifier: Apache-2.0

// Package limit restricts how many clusters do the same kind of work concurrently. It provides a semaphore
// whose slots expire so that one cluster's hung work cannot block the other clusters.
package limit

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// Limiter grants turns in the order in which they were requested. A nil Limiter grants every turn immediately.
type Limiter struct {
	slots *semaphore.Weighted
}

// New returns a Limiter that allows n concurrent turns.
func New(n int) *Limiter { return &Limiter{slots: semaphore.NewWeighted(int64(n))} }

// Wait blocks until a turn is available. The turn expires after d unless it is extended. If ctx is done
// first, Wait returns ctx.Err().
func (l *Limiter) Wait(ctx context.Context, d time.Duration) (*Turn, error) {
	release := func() {}
	if l != nil {
		if err := l.slots.Acquire(ctx, 1); err != nil {
			return nil, err
		}
		release = sync.OnceFunc(func() { l.slots.Release(1) })
	}

	return &Turn{release: release, expiry: time.AfterFunc(d, release)}, nil
}

// Turn holds a slot in a Limiter. When a turn expires, its work continues, but the slot goes to the next
// caller.
type Turn struct {
	release func()
	expiry  *time.Timer
}

// Extend resets the turn to expire after d. It returns false if the turn has already expired or ended.
func (t *Turn) Extend(d time.Duration) bool {
	if !t.expiry.Stop() {
		return false
	}

	t.expiry.Reset(d)
	return true
}

// End releases the turn. It is safe to call more than once.
func (t *Turn) End() {
	t.expiry.Stop()
	t.release()
}
