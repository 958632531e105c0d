// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// ObserveOption is a bit set of options for Observe. Most options request data that only some callers need.
type ObserveOption uint8

const (
	// WithCertificates reads the certificates presented at the client and peer URLs. Certificates are cached for
	// 10 minutes, and failures for 1 minute.
	WithCertificates ObserveOption = 1 << iota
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
	c.reloadSecrets()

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

// observe takes one observation in two rounds. The first round queries every endpoint. The second round
// uses those responses to find the compacted revision, read peer certificates, and explain timeouts.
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

	var group sync.WaitGroup
	observers := make([]*endpointObserver, len(clients))
	for i, client := range clients {
		observers[i] = &endpointObserver{
			client:          client,
			result:          &o.Endpoints[i],
			options:         options,
			failFast:        options&FailFast != 0 && c.wasDown(o.Endpoints[i].URL),
			isDefragmenting: sync.OnceValue(func() bool { return client.isDefragmenting(defragCtx) }),
		}

		switch {
		case observers[i].failFast:
			observers[i].start(failFastCtx, failFastCtx, &group)
		case options&FailFast != 0 && c.hasFailedRead(o.Endpoints[i].URL):
			observers[i].start(firstRoundCtx, failFastCtx, &group)
		default:
			observers[i].start(firstRoundCtx, firstRoundCtx, &group)
		}
	}
	group.Wait()

	starved := stopWatchingScheduling()
	o.CPUStarved = starved && o.hasTimeout()
	c.deriveMembers(o)
	o.Alarms, o.AlarmsErr = statusAlarms(o)

	if options&WithCompactRevision != 0 {
		group.Go(func() { o.CompactRevision, o.CompactErr = c.findCompaction(ctx, o) })
	}
	if options&WithCertificates != 0 {
		c.readPeerCertificates(ctx, &group, o)
	}
	for _, observer := range observers {
		observer.explainTimeout(ctx, &group)
	}
	group.Wait()

	c.deriveMembers(o) // the second round may have changed the failure reasons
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

// wasDown reports whether an endpoint was down in the last observation, rather than merely stalled or being
// defragmented.
func (c *Cluster) wasDown(endpoint string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	failure := c.lastFailure[endpoint]
	wasBusy := failure == ReasonDefragmenting || c.wasStalled[endpoint]
	return failure != "" && !wasBusy
}

// hasFailedRead reports whether an endpoint was up but failed its linearizable read in the last observation.
func (c *Cluster) hasFailedRead(endpoint string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.readFailed[endpoint]
}

// deriveMembers records which member serves each endpoint and then calls o.DeriveMembers.
func (c *Cluster) deriveMembers(o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && c.clients[e.URL] != nil {
			c.lastMember[e.URL] = e.Status.MemberID
		}
	}
	o.DeriveMembers(c.lastList, c.lastMember)
}

// endpointObserver queries one endpoint during an observation.
type endpointObserver struct {
	client   *Client
	result   *EndpointState
	options  ObserveOption
	failFast bool // the endpoint was down, and the caller does not want to wait for it

	// isDefragmenting reads /metrics on the first call and returns the same result on later calls.
	isDefragmenting func() bool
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
			e.Certificates, _ = c.certificates.get(func() (chain, error) { return c.dialer.certificates(ctx) })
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
// The result is available after group.Wait returns.
func (o *endpointObserver) explainTimeout(ctx context.Context, group *sync.WaitGroup) {
	e := o.result
	if e.FailureReason != ReasonTimeout {
		return
	}

	// The member is stalled if it still responds to MemberList or to an HTTP request, neither of which
	// needs the database. With failFast, there is no time for the HTTP request.
	listedMembers := e.MemberListErr == nil
	e.Stalled = listedMembers
	if !listedMembers && !o.failFast {
		group.Go(func() {
			_, err := o.client.ServerTime(ctx)
			e.Stalled = err == nil
		})
	}

	// Read /metrics unless the WithProcessInfo option has done so or the member is unlikely to respond in time.
	worthWaiting := listedMembers || !o.failFast
	needsMetrics := o.options&WithProcessInfo == 0 && worthWaiting && o.client.isConnected()
	group.Go(func() {
		defragmenting := e.Process.DefragInflight
		if !defragmenting && needsMetrics {
			defragmenting = o.isDefragmenting()
		}
		if defragmenting {
			e.FailureReason = ReasonDefragmenting
		}
	})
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

// endpointOf chooses the endpoint that represents a member, or returns nil if the member has no endpoint.
// The criteria, in order of priority, are that the endpoint is up, passed the linearizable read, and is
// configured rather than discovered.
func endpointOf(m Member, endpoints []EndpointState, lastMember map[string]uint64) *EndpointState {
	// Each criterion outweighs all the later criteria combined.
	rank := func(e *EndpointState) (score int) {
		if e.Up() {
			score += 4
		}
		if e.ReadErr == nil {
			score += 2
		}
		if !e.Discovered {
			score++
		}
		return score
	}

	var best *EndpointState
	for i := range endpoints {
		e := &endpoints[i]
		if !servesMember(e, m, lastMember) {
			continue
		}
		if best == nil || rank(e) > rank(best) {
			best = e
		}
	}
	return best
}

// servesMember reports whether endpoint e belongs to member m. An endpoint that is down is attributed to
// the member that last responded there or, failing that, to any member that advertises it. The
// endpoint's error then explains why the member is not responding.
func servesMember(e *EndpointState, m Member, lastMember map[string]uint64) bool {
	if e.Up() {
		return e.Status.MemberID == m.ID
	}

	last := lastMember[e.URL]
	if last == m.ID {
		return true
	}
	return last == 0 && containsURL(m.ClientURLs, e.URL)
}

// containsURL reports whether endpoint is among urls, ignoring case and any trailing slash in urls.
func containsURL(urls []string, endpoint string) bool {
	return slices.ContainsFunc(urls, func(u string) bool {
		return strings.EqualFold(strings.TrimSuffix(u, "/"), endpoint)
	})
}

// readPeerCertificates fills in o.PeerCertificates, which is complete after group.Wait returns. An
// unreachable peer URL is not an error, because a firewall may block the peer port.
func (c *Cluster) readPeerCertificates(ctx context.Context, group *sync.WaitGroup, o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()

	previous := c.peerCertificates
	c.peerCertificates = map[string]*cached[chain]{}

	var mu sync.Mutex // guards o.PeerCertificates
	for _, m := range o.Members {
		for _, peerURL := range m.PeerURLs {
			u, err := url.Parse(peerURL)
			isHTTPSWithPort := err == nil && u.Scheme == "https" && u.Port() != ""
			if !isHTTPSWithPort {
				continue
			}

			isDuplicate := c.peerCertificates[peerURL] != nil
			if isDuplicate || len(c.peerCertificates) == maxDiscovered {
				continue
			}

			certificates := cmp.Or(previous[peerURL], &cached[chain]{})
			c.peerCertificates[peerURL] = certificates
			d := &dialer{url: u.String(), secrets: c.currentSecrets, validateAddress: c.addressValidator(m.ID)}

			group.Go(func() {
				found, _ := certificates.get(func() (chain, error) { return d.certificates(ctx) })
				if len(found) > 0 {
					mu.Lock()
					defer mu.Unlock()
					o.PeerCertificates = append(o.PeerCertificates, PeerCertificate{URL: peerURL, Chain: found})
				}
			})
		}
	}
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

		c.wasStalled[e.URL] = e.Stalled
		c.readFailed[e.URL] = e.Up() && e.ReadErr != nil
		if c.lastFailure[e.URL] == e.FailureReason {
			continue
		}

		c.lastFailure[e.URL] = e.FailureReason
		if e.Up() {
			c.log.Info("endpoint is up again", "url", e.URL)
		} else {
			c.log.Warn("endpoint is down", "url", e.URL, "reason", string(e.FailureReason), "err", e.StatusErr)
		}
	}
}
