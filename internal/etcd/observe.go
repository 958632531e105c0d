// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"
)

// ObserveOption is a bit set of options for Observe. Most options request data that only some callers need.
type ObserveOption uint8

const (
	// WithCertificates reads the certificate files, and the certificates presented at the client and peer URLs.
	// The latter are cached for 10 minutes, and failures for 1 minute.
	WithCertificates ObserveOption = 1 << iota
	// WithDisks reads the free space of the data and WAL directories on this host.
	WithDisks
	// WithAllRevisions repeats Status until every member's revision has been compared with the others'. Under
	// load, a single response may be inconclusive, which matters to a caller that observes only once.
	WithAllRevisions
	// WithCompactRevision determines the compacted revision.
	WithCompactRevision
	// WithProcessInfo reads each member's /metrics and clock, and refreshes the quota.
	WithProcessInfo
	// FailFast waits only briefly for endpoints that were down in the last observation, and for linearizable reads
	// that failed in it, as those of a member that is cut off do. Do not set it on every call, or a slow endpoint
	// will never be reported as up again.
	FailFast
)

// failFastTimeout is how long FailFast waits for an endpoint that was down.
const failFastTimeout = 400 * time.Millisecond

// Observe queries all endpoints concurrently. If ctx expires first, Observe returns the responses received
// so far. An unresponsive endpoint does not affect the results for the others.
func (c *Cluster) Observe(ctx context.Context, options ObserveOption) *Observation {
	// If the files hang, leave enough time to send the requests with the previous credentials.
	secretsCtx, cancel := withDeadlineFraction(ctx, 1.0/4)
	c.reloadSecrets(secretsCtx)
	cancel()

	c.mu.Lock()
	noListYet := c.lastList == nil
	c.mu.Unlock()

	// Discover the endpoints in advance so that even the first observation includes all of them.
	if c.cfg.Discover && noListYet {
		discoveryCtx, cancel := withDeadlineFraction(ctx, 1.0/2)
		c.observe(discoveryCtx, 0)
		cancel()
	}
	return c.observe(ctx, options)
}

// observe takes one observation in two rounds. The first round queries every endpoint. The second round uses
// those responses to compare revisions, find the compacted revision, read certificates, and explain timeouts.
func (c *Cluster) observe(ctx context.Context, options ObserveOption) *Observation {
	o := &Observation{At: time.Now()}
	stopWatchingScheduling := watchScheduling()

	var clients []*Client
	for _, e := range c.Endpoints() {
		if client := c.Client(e.URL); client != nil {
			o.Endpoints = append(o.Endpoints, EndpointState{Endpoint: e})
			clients = append(clients, client)
		}
	}

	// Leave time for the second round in case an endpoint hangs.
	firstRoundCtx, cancel := withDeadlineFraction(ctx, 2.0/3)
	defer cancel()
	failFastCtx, cancelFailFast := context.WithTimeout(firstRoundCtx, failFastTimeout)
	defer cancelFailFast()

	// The defragmentation check needs its own context because it may span both rounds.
	defragCtx, cancelDefrag := context.WithCancel(ctx)
	defer cancelDefrag()

	var previous map[string]outcome // nil unless the caller does not want to wait for known failures
	if options&FailFast != 0 {
		c.mu.Lock()
		previous = maps.Clone(c.lastOutcome)
		c.mu.Unlock()
	}

	var group sync.WaitGroup
	observers := make([]*endpointObserver, len(clients))
	for i, client := range clients {
		observers[i] = &endpointObserver{
			client:          client,
			result:          &o.Endpoints[i],
			options:         options,
			failFast:        previous[o.Endpoints[i].URL].isDown,
			isDefragmenting: sync.OnceValue(func() bool { return client.isDefragmenting(defragCtx) }),
		}

		switch {
		case observers[i].failFast:
			observers[i].start(failFastCtx, failFastCtx, &group)
		case previous[o.Endpoints[i].URL].readFailed:
			observers[i].start(firstRoundCtx, failFastCtx, &group)
		default:
			observers[i].start(firstRoundCtx, firstRoundCtx, &group)
		}
	}
	group.Wait()

	starved := stopWatchingScheduling()
	o.CPUStarved = starved && o.hasTimeout()
	c.deriveMembers(o)

	var diverged map[uint64]int64
	group.Go(func() { diverged = divergedMembers(c.compareRevisions(ctx, o, options&WithAllRevisions != 0)) })
	if options&WithCompactRevision != 0 {
		group.Go(func() { o.CompactRevision, o.CompactErr = c.findCompaction(ctx, o) })
	}
	if options&WithCertificates != 0 {
		group.Go(func() { o.Certificates, o.CertificatesErr = c.readCertificates(ctx, o) })
	}
	for _, observer := range observers {
		observer.explainTimeout(ctx, &group)
		if options&WithDisks != 0 {
			group.Go(func() { observer.disks, observer.disksErr = c.readDisks(ctx, observer.result.URL) })
		}
	}
	group.Wait()

	// The second round reads the endpoints concurrently, so its results are added only now.
	for _, observer := range observers {
		observer.finish(diverged)
	}
	c.deriveMembers(o)
	o.Took = time.Since(o.At)

	// Do not remember failures caused by cancellation or local CPU starvation, which say nothing about the
	// state of the cluster.
	canceled := errors.Is(ctx.Err(), context.Canceled)
	if !canceled && !o.CPUStarved {
		c.recordFailures(o)
		if o.MemberListErr == nil {
			c.discover(o.memberList())
		}
	}

	o.RPCErrors = c.rpcErrors()
	return o
}

// deriveMembers records which member serves each endpoint, calls o.DeriveMembers, and names the endpoints.
func (c *Cluster) deriveMembers(o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && c.clients[e.URL] != nil {
			_, previousIsListed := c.lastList.member(c.lastMember[e.URL])
			if previousIsListed && c.lastMember[e.URL] != e.Status.MemberID {
				c.isLoadBalancer[e.URL] = true
			}
			c.lastMember[e.URL] = e.Status.MemberID
		}
	}
	o.DeriveMembers(c.lastList, c.lastMember)

	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		for _, m := range o.Members {
			if m.Started() && servesMember(e, m.Member, c.lastMember) && c.clients[e.URL] != nil {
				e.memberName = m.Name
				c.memberNames[e.URL] = m.Name
			}
		}
	}
}

// endpointObserver queries one endpoint during an observation.
type endpointObserver struct {
	client   *Client
	result   *EndpointState
	options  ObserveOption
	failFast bool // the endpoint was down, and the caller does not want to wait for it

	// isDefragmenting reads /metrics on the first call and returns the same result on later calls.
	isDefragmenting func() bool

	// Results of the second round.
	stalled       bool
	defragmenting bool
	disks         []Disk
	disksErr      error
}

// start sends the first round of requests concurrently. The caller waits for them with group. readCtx applies
// to the linearizable read, and ctx to all others.
func (o *endpointObserver) start(ctx, readCtx context.Context, group *sync.WaitGroup) {
	c := o.client
	e := o.result
	wasConnected := c.isConnected()

	readProcess := sync.OnceFunc(func() {
		if o.options&WithProcessInfo != 0 {
			c.quota.expire()
			e.Process, e.ProcessErr = c.Process(ctx)
		}
	})
	group.Go(readProcess)

	group.Go(func() {
		o.readStatus(ctx, wasConnected)

		if e.Up() && e.Status.DBQuota == 0 { // before 3.6, Status does not include the quota
			group.Go(func() {
				readProcess() // caches the quota, which saves a second read of /metrics
				e.Quota, _ = c.Quota(ctx)
			})
		}

		// If Status opened a new connection, the certificates are already cached, which saves a handshake.
		// Errors are ignored because StatusErr already reports an endpoint that is down.
		needsCertificates := o.options&WithCertificates != 0 && c.dialer.isTLS()
		if needsCertificates && ctx.Err() == nil {
			e.serverChain, _ = c.certificates.get(func() (chain, error) { return c.dialer.certificates(ctx) })
		}
	})

	group.Go(func() { e.MemberList, e.MemberListErr = c.MemberList(ctx) })
	group.Go(func() { e.ReadTook, e.ReadErr = c.probe(readCtx, linearizableRead) })
	group.Go(func() { e.SerializableTook, e.SerializableErr = c.probe(ctx, serializableRead) })
}

// readStatus calls Status and, if that fails, determines the reason.
func (o *endpointObserver) readStatus(ctx context.Context, wasConnected bool) {
	// A defragmentation may be over by the time Status times out, so check for it halfway to the deadline.
	// Skip the check if the connection is new (the handshake may explain the delay) or if the WithProcessInfo
	// option already reads /metrics.
	deadline, hasDeadline := ctx.Deadline()
	readsMetrics := o.options&WithProcessInfo != 0
	if hasDeadline && wasConnected && !readsMetrics {
		timer := time.AfterFunc(time.Until(deadline)/2, func() { o.isDefragmenting() })
		defer timer.Stop()
	}

	e := o.result
	if e.Status, e.StatusErr = o.client.Status(ctx); e.StatusErr == nil {
		return
	}

	e.FailureReason = Classify(e.StatusErr)
	rpcErr, ok := errors.AsType[*Error](e.StatusErr)
	connectionFailed := ok && rpcErr.isConnectionError()
	if connectionFailed && e.FailureReason == ReasonOther {
		// gRPC reports connection errors only as text, so open another connection to find the cause.
		if cause := o.client.dialer.diagnose(ctx); cause != nil {
			e.StatusErr = wrapError("Status", cause)
			e.FailureReason = Classify(cause)
		}
	}
}

// explainTimeout finds out whether a member whose Status timed out is stalled or is being defragmented.
// Call finish after group.Wait has returned.
func (o *endpointObserver) explainTimeout(ctx context.Context, group *sync.WaitGroup) {
	e := o.result
	if e.FailureReason != ReasonTimeout {
		return
	}

	// The member is stalled if it still responds to MemberList or to an HTTP request, neither of which
	// needs the database. With failFast, there is no time for the HTTP request.
	listedMembers := e.MemberListErr == nil
	o.stalled = listedMembers
	if !listedMembers && !o.failFast {
		group.Go(func() {
			_, err := o.client.ServerTime(ctx)
			o.stalled = err == nil
		})
	}

	// Read /metrics unless the WithProcessInfo option has done so or the member is unlikely to respond in time.
	worthWaiting := listedMembers || !o.failFast
	needsMetrics := o.options&WithProcessInfo == 0 && worthWaiting && o.client.isConnected()
	group.Go(func() { o.defragmenting = e.Process.DefragInflight || (needsMetrics && o.isDefragmenting()) })
}

// finish adds the results of the second round to the endpoint's state. diverged is the result of
// divergedMembers.
func (o *endpointObserver) finish(diverged map[uint64]int64) {
	e := o.result
	e.Stalled = o.stalled
	e.Disks, e.DisksErr = o.disks, o.disksErr
	e.DivergedRevisions = diverged[e.Status.MemberID]
	if o.defragmenting {
		e.FailureReason = ReasonDefragmenting
	}
}

// probe reads the probe key and returns how long the read took.
func (c *Client) probe(ctx context.Context, linearizable bool) (time.Duration, error) {
	start := time.Now()
	err := c.ReadProbeKey(ctx, linearizable, 0)
	if errors.Is(err, ErrPermissionDenied) { // a denial still proves that the member is serving reads
		err = nil
	}
	return time.Since(start), err
}

// recordFailures stores each endpoint's state for the next observation and logs the endpoints that have
// gone down or recovered.
func (c *Cluster) recordFailures(o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if c.closed || c.clients[e.URL] == nil { // closing the client may have caused the failure
			continue
		}

		hasChanged := c.lastOutcome[e.URL].failure != e.FailureReason
		c.lastOutcome[e.URL] = outcome{failure: e.FailureReason, isDown: !e.IsRunning(), readFailed: e.Up() && e.ReadErr != nil}
		if !hasChanged {
			continue
		}

		if e.Up() {
			c.log.Info("endpoint is up again", "url", e.URL)
		} else {
			c.log.Warn("endpoint is down", "url", e.URL, "reason", string(e.FailureReason), "err", e.StatusErr)
		}
	}
}
