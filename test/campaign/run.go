// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

const (
	quota    = 8 << 20 // bytes
	replicas = 3

	// requestDelay is how long the proxy holds each request that a step sends.
	requestDelay = 100 * time.Millisecond

	// These timeouts are generous because the host may be busy.
	requestTimeout  = 5 * time.Second
	waitTimeout     = 5 * time.Minute // for anything that has to happen eventually
	scheduleTimeout = 15 * time.Minute
)

// run is the execution of a schedule.
type run struct {
	dir        string // contains all logs and data
	lab        *lab.Lab
	servers    []*server
	load       *load
	snapshotAt time.Time
	background sync.WaitGroup

	configuring sync.Mutex // held while the configuration files are written
	operator    sync.Mutex // held while the remediators are deliberately paused, or are being resumed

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
	facts.Members = s.Members

	r.lab, err = lab.Start(ctx, lab.Options{
		Members:    s.Members,
		Version:    "3.6.16",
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

	for i := range replicas {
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

	err = r.configure(ctx)
	for _, s := range r.servers {
		err = errors.Join(err, s.start(ctx))
	}

	return err
}

// play causes a problem, fires its alerts until the problem is solved, and waits for all runs to finish.
func (r *run) play(ctx context.Context, round Round) (Result, error) {
	p := problems[round.Problem]
	result := Result{Span: Span{From: time.Now()}, Problem: round.Problem}
	if err := errors.Join(await(ctx, r.checkElection), await(ctx, r.load.compact), await(ctx, r.takeSnapshot)); err != nil {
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

	if err := r.load.cause(ctx, p); err != nil {
		workers.Wait()
		return result, err
	}

	stop := make(chan struct{})
	for _, s := range r.servers {
		if len(p.alerts) > 0 {
			workers.Go(func() { s.fire(ctx, func() []string { return r.alerts(ctx, p) }, stop) })
		}
	}
	if err := await(ctx, func(ctx context.Context) error { return r.checkRoundFinished(ctx, p) }); err != nil {
		result.Unsolved = err.Error()
	}
	close(stop)
	workers.Wait()

	if r.faultErr != nil {
		return result, r.faultErr
	}

	if err := await(ctx, r.checkIdle); err != nil {
		result.Running = err.Error()
	}
	err := await(ctx, func(ctx context.Context) (err error) {
		result.Events, err = r.load.countEvents(ctx)
		return err
	})
	result.To = time.Now()

	return result, err
}

// checkElection returns an error unless every remediator is a candidate.
func (r *run) checkElection(ctx context.Context) error {
	response, err := r.load.client.Get(ctx, "/etcdops/remediator/election/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err == nil && response.Count < replicas {
		return fmt.Errorf("the election has %d candidates", response.Count)
	}

	return err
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
	if !isResponse && (request.Step == remediate.StepDefrag || request.Step == remediate.StepDisarm) {
		r.askMembers(request)
	}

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

// askMembers adds to a request which member is the leader and which databases are full.
func (r *run) askMembers(request *Request) {
	for _, m := range r.lab.Members() {
		if !m.Serves() {
			continue
		}

		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		status, err := r.load.client.Status(ctx, m.ClientURL())
		cancel()
		if err != nil {
			continue
		}

		r.mu.Lock()
		if status.Leader == status.Header.MemberId {
			request.Leader = m.Name()
		}
		if status.DbSize >= quota*9/10 {
			request.Full = append(request.Full, m.Name())
		}
		r.mu.Unlock()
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

	if err := r.resume(ctx); err != nil {
		return err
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

// resume does what an operator does about a remediator that has paused itself: it makes sure that all members
// are healthy again, and then runs `etcd_remediator resume`.
func (r *run) resume(ctx context.Context) error {
	r.operator.Lock()
	defer r.operator.Unlock()

	for _, s := range r.servers {
		paused, err := s.isSet(ctx, "etcdops_remediation_paused")
		if err != nil {
			return err
		}
		if !paused {
			continue
		}

		if err := r.lab.WaitReady(ctx); err != nil {
			return err
		}
		r.facts.Resumes = append(r.facts.Resumes, Resume{Remediator: s.number, At: time.Now()})
		if err := s.command(ctx, "resume"); err != nil {
			return err
		}
	}

	return nil
}

// checkIdle returns an error if any remediator has a run in progress.
func (r *run) checkIdle(ctx context.Context) error {
	for _, s := range r.servers {
		running, err := s.isSet(ctx, "etcdops_remediation_in_progress")
		if err != nil {
			return err
		}
		if running {
			return fmt.Errorf("remediator %d has a run in progress", s.number)
		}
	}

	return nil
}

// close stops all processes and removes the data but keeps the logs.
func (r *run) close() (err error) {
	for _, s := range r.servers {
		err = errors.Join(err, s.kill())
	}
	err = errors.Join(err, r.lab.Close())
	r.background.Wait()

	return errors.Join(err, os.RemoveAll(r.path("etcd/members")), os.RemoveAll(r.path("snapshot.db")))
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
