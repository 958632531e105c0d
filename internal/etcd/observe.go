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

// Extra selects answers that not every reader of an Observation needs.
type Extra uint8

const (
	// Certificates of the client and peer URLs: at most one handshake per URL in 10 minutes.
	Certificates Extra = 1 << iota
	// Compaction is the compacted revision.
	Compaction
	// Processes are the members' own /metrics and their clocks. The quota is read again, too.
	Processes
	// FailFast waits only briefly for endpoints that were down in the last observation. Use it
	// next to regular observations without it, which notice when a slow endpoint is back.
	FailFast
)

// failFastTimeout is how long FailFast waits for an endpoint that was down.
const failFastTimeout = 400 * time.Millisecond

// Observe asks all endpoints at the same time and returns at the deadline of ctx at the
// latest, with whatever has arrived: an endpoint that hangs costs only its own answers.
func (c *Cluster) Observe(ctx context.Context, extra Extra) *Observation {
	c.reloadSecrets()
	c.mu.Lock()
	isFirst := c.list == nil
	c.mu.Unlock()
	if c.cfg.Discover && isFirst { // so that even the first observation has every endpoint
		half, cancel := share(ctx, 1./2)
		c.observe(half, 0)
		cancel()
	}
	return c.observe(ctx, extra)
}

func (c *Cluster) observe(ctx context.Context, extra Extra) *Observation {
	o := &Observation{At: time.Now()}
	starved := watchScheduling()
	var clients []*Client
	for _, e := range c.Endpoints() {
		if client := c.Client(e.URL); client != nil {
			o.Endpoints = append(o.Endpoints, Answers{Endpoint: e})
			clients = append(clients, client)
		}
	}
	// If an endpoint hangs, the requests that depend on other answers still need some time.
	first, cancel := share(ctx, 2./3)
	defer cancel()
	brief, cancelBrief := context.WithTimeout(first, failFastTimeout)
	defer cancelBrief()

	evidence, cancelEvidence := context.WithCancel(ctx)
	defer cancelEvidence()

	var group sync.WaitGroup
	failFast := make([]bool, len(clients))
	defragmenting := make([]func() bool, len(clients))
	for i, client := range clients {
		e := &o.Endpoints[i]
		defragmenting[i] = sync.OnceValue(func() bool { return client.isDefragmenting(evidence) })
		wasConnected := client.isConnected() // otherwise the handshake may be what takes long
		ifLate := func() {
			if extra&Processes == 0 && wasConnected {
				defragmenting[i]()
			}
		}

		failFast[i] = extra&FailFast != 0 && c.wasDown(e.URL)
		if failFast[i] {
			client.observe(brief, &group, e, extra, ifLate)
		} else {
			client.observe(first, &group, e, extra, ifLate)
		}
	}
	group.Wait()
	o.Starved = starved() && o.hasTimeout()
	c.join(o)

	o.Alarms, o.AlarmsErr = statusAlarms(o)
	if extra&Compaction != 0 {
		group.Go(func() { o.CompactRevision, o.CompactErr = c.askCompaction(ctx, o) })
	}
	if extra&Certificates != 0 {
		c.askPeerCertificates(ctx, &group, o)
	}
	for i, client := range clients {
		e := &o.Endpoints[i]
		if e.Failure != ReasonTimeout {
			continue
		}

		e.Stalled = e.ListErr == nil
		if !e.Stalled && !failFast[i] {
			group.Go(func() {
				_, err := client.ServerTime(ctx)
				e.Stalled = err == nil
			})
		}

		needsMetrics := extra&Processes == 0 && (e.ListErr == nil || !failFast[i]) && client.isConnected()
		group.Go(func() {
			if e.Process.DefragInflight || needsMetrics && defragmenting[i]() {
				e.Failure = ReasonDefragmenting
			}
		})
	}
	group.Wait()
	c.join(o) // again, with the changed reasons
	o.Took = time.Since(o.At)
	if !errors.Is(ctx.Err(), context.Canceled) && !o.Starved { // what was cut short says nothing about the cluster
		c.logFailures(o)
		if o.ListErr == nil {
			c.discover(o.memberList())
		}
	}
	o.RPCErrors = c.rpcErrors()
	return o
}

// wasDown reports whether an endpoint gave no sign of life in the last observation.
func (c *Cluster) wasDown(endpoint string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.down[endpoint] != "" && c.down[endpoint] != ReasonDefragmenting && !c.stalled[endpoint]
}

// join interprets the answers with what earlier observations have shown.
func (c *Cluster) join(o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && c.clients[e.URL] != nil {
			c.served[e.URL] = e.Status.MemberID
		}
	}
	o.Join(c.list, c.served)
}

// observe sends all requests to one endpoint. It calls ifLate if Status has used half of its time:
// after all of it, a defragmentation that has blocked it may be over.
func (c *Client) observe(ctx context.Context, group *sync.WaitGroup, e *Answers, extra Extra, ifLate func()) {
	askProcess := sync.OnceFunc(func() {
		if extra&Processes != 0 {
			c.quota.expire()
			e.Process, e.ProcessErr = c.Process(ctx)
		}
	})
	group.Go(askProcess)

	group.Go(func() {
		c.askStatus(ctx, e, ifLate)

		if e.Up() && e.Status.DBQuota == 0 { // Status has it since 3.6
			group.Go(func() {
				askProcess() // waits for it, which saves a second read of /metrics
				e.Quota, _ = c.Quota(ctx)
			})
		}

		// A new connection has just shown the certificates, which saves a handshake.
		if extra&Certificates != 0 && c.dialer.isTLS() && ctx.Err() == nil {
			e.Certificates, _ = c.certificates.get(func() (chain, error) { return c.dialer.certificates(ctx) }) // StatusErr says if the endpoint is down
		}
	})
	group.Go(func() { e.List, e.ListErr = c.MemberList(ctx) })
	group.Go(func() { e.ReadTook, e.ReadErr = c.probe(ctx, true) })
	group.Go(func() { e.SerializableTook, e.SerializableErr = c.probe(ctx, false) })
}

// askStatus requests the status, and finds the reason of a failure.
func (c *Client) askStatus(ctx context.Context, e *Answers, ifLate func()) {
	if deadline, ok := ctx.Deadline(); ok {
		late := time.AfterFunc(time.Until(deadline)/2, ifLate)
		defer late.Stop()
	}

	if e.Status, e.StatusErr = c.Status(ctx); e.StatusErr == nil {
		return
	}

	e.Failure = Classify(e.StatusErr)
	if failed, ok := errors.AsType[*Error](e.StatusErr); ok && failed.isLost() && e.Failure == ReasonOther {
		// gRPC reports only a text, so one more connection is opened to find the reason.
		if cause := c.dialer.probe(ctx); cause != nil {
			e.StatusErr, e.Failure = wrap("Status", cause), Classify(cause)
		}
	}
}

// probe reads the probe key.
func (c *Client) probe(ctx context.Context, linearizable bool) (time.Duration, error) {
	start := time.Now()
	err := c.Read(ctx, linearizable, 0)
	if errors.Is(err, ErrPermissionDenied) { // it is an answer, too
		err = nil
	}
	return time.Since(start), err
}

// endpointOf chooses the endpoint that represents a member: one that the member answers at,
// preferably healthy and configured; else one where it answered last or that it advertises,
// which tells why there is no answer.
func endpointOf(m Member, endpoints []Answers, served map[string]uint64) *Answers {
	var best *Answers
	rank := func(e *Answers) (n int) {
		if e.Up() {
			n += 4
		}
		if e.ReadErr == nil {
			n += 2
		}
		if !e.Discovered {
			n++
		}
		return n
	}
	for i := range endpoints {
		e := &endpoints[i]
		advertised := slices.ContainsFunc(m.ClientURLs, func(u string) bool { return strings.EqualFold(strings.TrimSuffix(u, "/"), e.URL) })
		if e.Up() && e.Status.MemberID != m.ID || !e.Up() && served[e.URL] != m.ID && (!advertised || served[e.URL] != 0) {
			continue
		}
		if best == nil || rank(e) > rank(best) {
			best = e
		}
	}
	return best
}

// askPeerCertificates reads the certificates of all peer URLs. One that cannot be reached is
// left out: a firewall may close a peer port to us.
func (c *Cluster) askPeerCertificates(ctx context.Context, group *sync.WaitGroup, o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.peers
	c.peers = map[string]*cached[chain]{}
	var mu sync.Mutex
	for _, m := range o.Members {
		for _, peerURL := range m.PeerURLs {
			u, err := url.Parse(peerURL)
			if err != nil || u.Scheme != "https" || u.Port() == "" || c.peers[peerURL] != nil || len(c.peers) == maxDiscovered {
				continue
			}
			certificates := cmp.Or(known[peerURL], &cached[chain]{})
			c.peers[peerURL] = certificates
			d := &dialer{url: u.String(), secrets: c.currentSecrets, allowed: c.allows(m.ID)}
			group.Go(func() {
				found, _ := certificates.get(func() (chain, error) { return d.certificates(ctx) })
				if len(found) > 0 {
					mu.Lock()
					defer mu.Unlock()
					o.PeerCertificates = append(o.PeerCertificates, PeerCertificate{peerURL, found})
				}
			})
		}
	}
}

// logFailures logs which endpoints went down or came back.
func (c *Cluster) logFailures(o *Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if c.closed || c.clients[e.URL] == nil { // we may have closed the connections
			continue
		}

		c.stalled[e.URL] = e.Stalled
		if c.down[e.URL] == e.Failure {
			continue
		}
		c.down[e.URL] = e.Failure
		if e.Up() {
			c.log.Info("endpoint is up again", "url", e.URL)
		} else {
			c.log.Warn("endpoint is down", "url", e.URL, "reason", string(e.Failure), "err", e.StatusErr)
		}
	}
}
