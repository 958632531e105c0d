// SPDX-License-Identifier: Apache-2.0

// Package limit bounds how many clusters do the same kind of work at a time. Unlike with a plain
// semaphore, work that hangs does not keep the others waiting.
package limit

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// Limit grants turns in the order in which they were requested. A nil Limit grants all at once.
type Limit struct{ slots *semaphore.Weighted }

// New returns a Limit of n turns at a time.
func New(n int) *Limit { return &Limit{slots: semaphore.NewWeighted(int64(n))} }

// Wait waits for a turn, which expires after d unless it is extended. The error is that of ctx.
func (l *Limit) Wait(ctx context.Context, d time.Duration) (*Turn, error) {
	release := func() {}
	if l != nil {
		if err := l.slots.Acquire(ctx, 1); err != nil {
			return nil, err
		}
		release = sync.OnceFunc(func() { l.slots.Release(1) })
	}
	return &Turn{release: release, expiry: time.AfterFunc(d, release)}, nil
}

// Turn is the right to work. Its expiry does not stop the work; it lets the next one begin.
type Turn struct {
	release func()
	expiry  *time.Timer
}

// Extend reports progress: the turn expires d from now. It returns false if it has already expired.
func (t *Turn) Extend(d time.Duration) bool {
	if !t.expiry.Stop() {
		return false
	}
	t.expiry.Reset(d)
	return true
}

// End lets the next one begin. It may be called more than once.
func (t *Turn) End() {
	t.expiry.Stop()
	t.release()
}
