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

// Jobs runs the background work of one cluster.
type Jobs struct {
	ctx    context.Context //nolint:containedctx // the lifetime of the jobs
	cancel context.CancelFunc
	mu     sync.Mutex
	group  sync.WaitGroup
}

// NewJobs runs jobs until ctx ends or Stop is called.
func NewJobs(ctx context.Context) *Jobs {
	ctx, cancel := context.WithCancel(ctx)
	return &Jobs{ctx: ctx, cancel: cancel}
}

// Go runs f in the background, unless the jobs have been stopped.
func (j *Jobs) Go(f func(ctx context.Context)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.ctx.Err() == nil {
		j.group.Go(func() { f(j.ctx) })
	}
}

// child returns jobs that can be canceled on their own. Stop of j also stops them.
func (j *Jobs) child() *Jobs {
	child := NewJobs(j.ctx)
	j.Go(func(context.Context) {
		<-child.ctx.Done()
		child.Stop()
	})
	return child
}

// Stop cancels all jobs and waits for them.
func (j *Jobs) Stop() {
	j.mu.Lock()
	j.cancel()
	j.mu.Unlock()
	j.group.Wait()
}

// job repeats its work as long as its results are read.
type job struct {
	jobs *Jobs
	log  *slog.Logger
	// run does the work once and returns how long to wait until the next run.
	run func(ctx context.Context) (pause time.Duration)
	// idle is how long the job continues after the last call of want; 0 means forever.
	idle time.Duration

	mu      sync.Mutex
	running bool
	wanted  time.Time
}

// afterPanic is the pause after a run that panicked.
const afterPanic = time.Minute

// want notes that the results are read. It starts the job if it is not running.
func (j *job) want() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.wanted = time.Now()
	if j.running {
		return
	}
	j.running = true
	j.jobs.Go(func(ctx context.Context) {
		for j.isWanted() {
			if timeutil.Sleep(ctx, j.once(ctx)) != nil {
				return
			}
		}
	})
}

func (j *job) isWanted() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.running = j.idle == 0 || time.Since(j.wanted) < j.idle
	return j.running
}

// once runs the work and survives a panic: it reads what etcd and files contain.
func (j *job) once(ctx context.Context) (pause time.Duration) {
	defer func() {
		if r := recover(); r != nil {
			pause = afterPanic
			j.log.Error("background job panicked", "panic", r, "stack", string(debug.Stack()))
		}
	}()
	return j.run(ctx)
}
