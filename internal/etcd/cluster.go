// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"sync"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
)

// Cluster holds a client for each endpoint of an etcd cluster, along with the state that carries over from
// one observation to the next. It is safe for concurrent use.
type Cluster struct {
	cfg    config.Cluster
	log    *slog.Logger
	policy discoveryPolicy
	files  disk.Guard

	mu             sync.Mutex
	secrets        *secrets // nil until the files have been read successfully
	secretsErr     error
	clients        map[string]*Client // by URL
	discovered     []string           // in the order of the member list
	loggedRefusals map[string]bool    // advertised URLs whose rejection has been logged
	closed         bool

	// Results of earlier observations.
	lastList         *MemberList               // nil until a member list has been received
	lastMember       map[string]uint64         // ID of the member that last responded, by endpoint URL
	memberNames      map[string]string         // the last known name, by endpoint URL
	lastOutcome      map[string]outcome        // by endpoint URL
	isLoadBalancer   map[string]bool           // different members have responded, by endpoint URL
	revisionLeads    map[memberPair]int64      // the last result of compareRevisions
	errorCounts      map[RPCErrorKey]uint64    // unexpected failures since startup
	peerCertificates map[string]*cached[chain] // by peer URL
	compaction       compaction
}

// outcome is how an endpoint responded in an observation.
type outcome struct {
	failure    Reason // empty if the endpoint was up
	isDown     bool   // not merely stalled or being defragmented
	readFailed bool   // up, but without a linearizable read
}

// NewCluster returns a cluster with the configured endpoints. It does not connect yet. If a certificate or
// password file is invalid, the error is logged and requests fail until the file is fixed.
//
//nolint:contextcheck,nolintlint // disk.Timeout limits how long reading the files takes
func NewCluster(cfg config.Cluster, log *slog.Logger) *Cluster {
	c := &Cluster{
		cfg:              cfg,
		log:              log,
		policy:           newPolicy(&cfg),
		clients:          map[string]*Client{},
		loggedRefusals:   map[string]bool{},
		lastMember:       map[string]uint64{},
		memberNames:      map[string]string{},
		lastOutcome:      map[string]outcome{},
		isLoadBalancer:   map[string]bool{},
		errorCounts:      map[RPCErrorKey]uint64{},
		peerCertificates: map[string]*cached[chain]{},
	}

	c.reloadSecrets(context.Background()) //nolint:forbidigo // limited by disk.Timeout
	for _, endpoint := range cfg.Endpoints {
		c.clients[endpoint] = c.newClient(endpoint, nil)
	}
	return c
}

// Endpoints returns the configured endpoints, followed by the discovered endpoints.
func (c *Cluster) Endpoints() []Endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()

	var all []Endpoint
	for _, u := range c.cfg.Endpoints {
		all = append(all, Endpoint{URL: u, memberName: c.memberNames[u]})
	}
	for _, u := range c.discovered {
		all = append(all, Endpoint{URL: u, Discovered: true, memberName: c.memberNames[u]})
	}
	return all
}

// RPCErrorKey identifies a class of failed requests by method and status code.
type RPCErrorKey struct {
	Method string // Status, MemberList, Range, ...
	Code   string // gRPC code
}

// countError records a failed request unless the failure is expected.
func (c *Cluster) countError(err error) {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.isExpected() {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.errorCounts[RPCErrorKey{Method: e.Method, Code: e.Code}]++
}

// isExpected reports whether the request was canceled or failed in a way that is normal for a healthy
// member.
func (e *Error) isExpected() bool {
	switch {
	case errors.Is(e, context.Canceled), errors.Is(e, ErrLearner):
		return true
	case errors.Is(e, ErrCompacted), errors.Is(e, ErrFutureRevision):
		return true
	case errors.Is(e, ErrPermissionDenied):
		// The etcd user is not required to have permission to read keys.
		return e.Method == "Range" || e.Method == "Watch"
	default:
		return false
	}
}

func (c *Cluster) rpcErrors() map[RPCErrorKey]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.errorCounts)
}

func (c *Cluster) unknownEndpoint(url string) error {
	return fmt.Errorf("%q is not an endpoint of cluster %s", url, c.cfg.Name)
}

// Client returns the client for an endpoint, or nil if the cluster has no such endpoint.
func (c *Cluster) Client(endpoint string) *Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clients[endpoint]
}

// Metrics fetches an endpoint's /metrics. The caller must close the response body. Reading more than 32 MiB
// from the body fails.
func (c *Cluster) Metrics(ctx context.Context, endpoint string) (*http.Response, error) {
	client := c.Client(endpoint)
	if client == nil {
		return nil, c.unknownEndpoint(endpoint)
	}

	c.reloadSecrets(ctx)
	client.keepMetricsConn.Store(true)
	resp, _, err := client.metrics(ctx)
	return resp, err
}

// Close closes all connections.
func (c *Cluster) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.closed = true
	for _, client := range c.clients {
		client.Close()
	}
}
