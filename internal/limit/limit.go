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

// Limiter grants slots in the order in which they were requested. A nil Limiter grants every slot immediately.
type Limiter struct {
	slots *semaphore.Weighted
}

// New returns a Limiter that allows n concurrent slots.
func New(n int) *Limiter { return &Limiter{slots: semaphore.NewWeighted(int64(n))} }

// Wait blocks until a slot is available. The slot expires after d unless it is extended. If ctx is done
// first, Wait returns ctx.Err().
func (l *Limiter) Wait(ctx context.Context, d time.Duration) (*Slot, error) {
	release := func() {}
	if l != nil {
		if err := l.slots.Acquire(ctx, 1); err != nil {
			return nil, err
		}
		release = sync.OnceFunc(func() { l.slots.Release(1) })
	}

	return &Slot{release: release, expiry: time.AfterFunc(d, release)}, nil
}

// Slot is the right to do one unit of work under a Limiter. When a slot expires, its work
// continues, but the next caller can start.
type Slot struct {
	release func()
	expiry  *time.Timer
}

// Extend resets the slot to expire after d. A slot that has expired or been released stays free.
func (s *Slot) Extend(d time.Duration) { s.expiry.Reset(d) }

// Release frees the slot. It is safe to call more than once.
func (s *Slot) Release() {
	s.expiry.Stop()
	s.release()
}
