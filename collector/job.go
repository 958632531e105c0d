// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/timeutil"
)

// Jobs runs a cluster's background work.
type Jobs struct {
	ctx    context.Context //nolint:containedctx // the lifetime of the jobs
	cancel context.CancelFunc

	mu    sync.Mutex
	group sync.WaitGroup
}

// NewJobs returns a Jobs whose work runs until ctx is canceled or Stop is called.
func NewJobs(ctx context.Context) *Jobs {
	ctx, cancel := context.WithCancel(ctx)
	return &Jobs{ctx: ctx, cancel: cancel}
}

// Go runs f in a new goroutine, unless the jobs have been stopped.
func (j *Jobs) Go(f func(ctx context.Context)) {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.ctx.Err() == nil {
		j.group.Go(func() { f(j.ctx) })
	}
}

// child returns a Jobs that can be canceled separately. Stopping j also stops the child.
func (j *Jobs) child() *Jobs {
	child := NewJobs(j.ctx)
	j.Go(func(context.Context) {
		<-child.ctx.Done()
		child.Stop()
	})
	return child
}

// Stop cancels all jobs and waits for them to return.
func (j *Jobs) Stop() {
	j.mu.Lock()
	j.cancel()
	j.mu.Unlock()

	j.group.Wait()
}

// job repeats a task in the background until it is canceled or its idle timeout expires.
type job struct {
	jobs *Jobs
	log  *slog.Logger
	// run performs the task once and returns the delay until the next run.
	run func(ctx context.Context) (delay time.Duration)
	// idleTimeout is how long the job continues after the last call to keepRunning. Zero means forever.
	idleTimeout time.Duration

	mu       sync.Mutex
	running  bool
	lastUsed time.Time
}

// panicDelay is how long a job waits before it retries a task that panicked.
const panicDelay = time.Minute

// keepRunning resets the idle timeout and starts the job if it is not running.
func (j *job) keepRunning() {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.lastUsed = time.Now()
	if !j.running {
		j.running = true
		j.jobs.Go(j.loop)
	}
}

func (j *job) loop(ctx context.Context) {
	for !j.stopIfIdle() {
		delay := j.runOnce(ctx)
		if err := timeutil.Sleep(ctx, delay); err != nil {
			return
		}
	}
}

// stopIfIdle marks the job as stopped and returns true if the idle timeout has expired.
func (j *job) stopIfIdle() bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	isIdle := j.idleTimeout != 0 && time.Since(j.lastUsed) >= j.idleTimeout
	j.running = !isIdle
	return isIdle
}

// runOnce performs the task. It recovers from panics because tasks parse untrusted data from etcd and from
// files.
func (j *job) runOnce(ctx context.Context) (delay time.Duration) {
	defer func() {
		if r := recover(); r != nil {
			delay = panicDelay
			j.log.Error("background job panicked", "panic", r, "stack", string(debug.Stack()))
		}
	}()
	return j.run(ctx)
}
