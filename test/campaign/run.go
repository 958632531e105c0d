// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/webhook"
	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
)

const (
	quota = 8 << 20 // bytes

	// requestDelay is how long the proxy holds each request that a step sends.
	requestDelay = 100 * time.Millisecond

	// These timeouts are generous because the host may be busy.
	requestTimeout  = 5 * time.Second
	waitTimeout     = 3 * time.Minute // for anything that has to happen eventually
	scheduleTimeout = 10 * time.Minute
)

// run is the execution of a schedule.
type run struct {
	dir        string // contains all logs and data
	lab        *lab.Lab
	servers    []*server
	load       *load
	snapshotAt time.Time
	background sync.WaitGroup

	mu       sync.Mutex
	facts    Facts
	pending  []Fault               // faults that are waiting for their step
	inject   func(Fault, *Request) // starts a pending fault
	active   int                   // number of faults that are in effect
	faultErr error
}

func (r *run) path(name string) string { return filepath.Join(r.dir, name) }

// Run executes a schedule with the given etcd_remediator binary and leaves the logs in dir. It
// returns an error if a process crashed or the schedule could not be executed. In that case, the
// facts are incomplete.
func Run(ctx context.Context, s Schedule, binary, dir string) (facts *Facts, err error) {
	r := &run{dir: dir}
	facts = &r.facts
	facts.Runs = make([][]*remediate.Run, s.Remediators)

	r.lab, err = lab.Start(ctx, lab.Options{
		Members:    s.Members,
		Version:    "3.6.16" + etcdbin.SkewSuffix,
		TLS:        lab.Plain,
		Relay:      s.has("member is isolated"),
		Fsync:      s.has("member has a slow disk"),
		QuotaBytes: quota,
		Dir:        r.path("etcd"),
		Args:       []string{"--heartbeat-interval=300", "--election-timeout=2000"}, // for busy hosts
	})
	if err != nil {
		return facts, err
	}

	ctx, cancel := context.WithTimeout(ctx, scheduleTimeout)
	defer func() {
		cancel()
		err = errors.Join(err, r.close())
	}()

	for i := range s.Remediators {
		address, release, err := lab.FreeAddress()
		if err != nil {
			return facts, err
		}
		defer release()

		stateDir := r.path(fmt.Sprintf("remediator-%d", i))
		r.servers = append(r.servers, &server{
			number:   i,
			binary:   binary,
			stateDir: stateDir,
			address:  address,
			proxies:  map[string]string{},
		})
	}

	if err := r.start(ctx); err != nil {
		return facts, err
	}

	for _, round := range s.Rounds {
		result, err := r.play(ctx, round)
		if err != nil {
			return facts, fmt.Errorf("%s: %w", round.Problem, err)
		}

		facts.Results = append(facts.Results, result)
		if result.Unsolved != "" {
			break
		}
	}

	err = r.load.endHistory(ctx)
	facts.Histories = r.load.past

	return facts, err
}

// start starts the load, the proxies, and the remediators.
func (r *run) start(ctx context.Context) error {
	client, err := r.lab.Client()
	if err != nil {
		return err
	}
	r.load = &load{client: client}
	r.background.Go(func() { r.load.trickle(ctx) })

	err = errors.Join(os.Mkdir(r.path("backups"), 0o700), r.configure(ctx))
	for _, s := range r.servers {
		err = errors.Join(err, s.start(ctx))
	}

	return err
}

// play causes a problem, fires its alerts until the problem is solved, and waits for all runs to finish.
func (r *run) play(ctx context.Context, round Round) (Result, error) {
	p := problems[round.Problem]
	result := Result{Span: Span{From: time.Now()}, Problem: round.Problem}
	if err := errors.Join(await(ctx, r.load.compact), await(ctx, r.takeSnapshot), r.load.cause(ctx, p)); err != nil {
		return result, err
	}

	var workers sync.WaitGroup
	r.mu.Lock()
	r.pending = slices.Clone(round.Faults)
	r.inject = func(f Fault, request *Request) {
		started := make(chan struct{})
		workers.Go(func() { r.cause(ctx, p, f, request, sync.OnceFunc(func() { close(started) })) })
		<-started
	}
	r.mu.Unlock()

	stop := make(chan struct{})
	for _, s := range r.servers {
		workers.Go(func() { s.fire(ctx, p, stop) })
	}
	if err := await(ctx, func(ctx context.Context) error { return r.checkRoundFinished(ctx, p) }); err != nil {
		result.Unsolved = err.Error()
	}
	close(stop)
	workers.Wait()

	err := r.faultErr
	for _, s := range r.servers {
		err = errors.Join(err, s.notify(ctx, p.alerts, webhook.Resolved))
	}
	if err != nil {
		return result, err
	}

	if err := await(ctx, r.readRuns); err != nil {
		result.Running = err.Error()
	}
	err = await(ctx, func(ctx context.Context) (err error) {
		result.Events, err = r.load.countEvents(ctx)
		return err
	})
	result.To = time.Now()

	return result, err
}

// takeSnapshot saves all acknowledged writes in case a fault restores the cluster.
func (r *run) takeSnapshot(ctx context.Context) error {
	r.load.mu.Lock()
	defer r.load.mu.Unlock()

	r.snapshotAt = time.Now()

	return errors.Join(r.lab.WaitReady(ctx), r.lab.Snapshot(ctx, r.path("snapshot.db")))
}

// hold is called by the proxies. It starts the faults that are waiting for a request or its
// response and returns once those faults have taken effect.
func (r *run) hold(request *Request, isResponse bool) {
	var due []Fault

	r.mu.Lock()
	r.pending = slices.DeleteFunc(r.pending, func(f Fault) bool {
		isDue := f.Step == request.Step && f.AtResponse == isResponse
		if isDue {
			due = append(due, f)
		}
		return isDue
	})
	r.active += len(due)
	inject := r.inject
	r.mu.Unlock()

	for _, f := range due {
		inject(f, request)
	}
	if !isResponse {
		time.Sleep(requestDelay)
	}
}

// cause injects a fault, calls started, and reverts the fault when its duration has passed.
func (r *run) cause(ctx context.Context, p problem, f Fault, request *Request, started func()) {
	defer started()

	members := r.lab.Members()
	receiver := slices.IndexFunc(members, func(m *lab.Member) bool { return m.Name() == request.Member })
	receiver = max(receiver, 0) // the receiver may have been removed by another fault
	member := members[(receiver+f.Offset)%len(members)]

	hit := Hit{Fault: f, Member: member.Name(), Request: request}
	waitOut := func() {
		hit.From = time.Now()
		started()
		sleep(ctx, f.Duration)
		hit.To = time.Now()
	}
	affected := target{run: r, problem: p, member: member, server: r.servers[request.Remediator], waitOut: waitOut}
	err := f.kind().cause(affected, ctx)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.active--
	r.facts.Hits = append(r.facts.Hits, hit)
	if err != nil {
		r.faultErr = errors.Join(r.faultErr, fmt.Errorf("%s: %w", f, err))
	}
}

// checkRoundFinished returns nil if the problem is solved and the cluster is writable, with no fault in effect.
// It then drops the pending faults whose step never ran.
func (r *run) checkRoundFinished(ctx context.Context, p problem) error {
	errFault := errors.New("a fault is in effect")

	r.mu.Lock()
	active := r.active
	pending := len(r.pending)
	r.mu.Unlock()
	if active > 0 {
		return errFault
	}

	if err := p.checkSolved(r, ctx); err != nil {
		return err
	}
	if err := r.checkWritable(ctx); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.pending) < pending { // a fault started during the checks
		return errFault
	}
	r.pending = nil

	return nil
}

// readRuns stores the runs of all remediators in the facts. It returns an error if any run is unfinished.
func (r *run) readRuns(ctx context.Context) (err error) {
	for i, s := range r.servers {
		var runs []*remediate.Run
		if err := s.send(ctx, http.MethodGet, "/api/v1/runs?limit=1000", nil, &runs); err != nil {
			return err
		}
		r.facts.Runs[i] = runs

		for _, record := range runs {
			if !record.Ended() {
				err = fmt.Errorf("run %s of remediator %d has no outcome", record.ID, i)
			}
		}
	}

	return err
}

// close stops all processes and removes the data but keeps the logs.
func (r *run) close() (err error) {
	for _, s := range r.servers {
		err = errors.Join(err, s.kill())
	}
	err = errors.Join(err, r.lab.Close())
	r.background.Wait()

	return errors.Join(
		err,
		os.RemoveAll(r.path("etcd/members")),
		os.RemoveAll(r.path("backups")),
		os.RemoveAll(r.path("snapshot.db")),
	)
}

// await repeats an attempt until it succeeds. After waitTimeout, it returns the last error.
func await(ctx context.Context, try func(context.Context) error) error {
	deadline := time.Now().Add(waitTimeout)
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		err := try(attempt)
		cancel()

		if err == nil || time.Now().After(deadline) || !sleep(ctx, 500*time.Millisecond) {
			return err
		}
	}
}

// sleep waits for d. It returns false if ctx is canceled first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
