// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"sync"

	"github.com/etcdops/etcdops/internal/config"
)

// Cluster has a client for each endpoint of a cluster, and remembers what later observations
// need.
type Cluster struct {
	cfg    config.Cluster
	log    *slog.Logger
	policy policy

	mu         sync.Mutex
	secrets    *secrets // nil: they could not be read so far
	secretsErr error
	clients    map[string]*Client // by URL
	discovered []string           // in the order of the member list
	refused    map[string]bool    // advertised URLs that were logged as refused
	closed     bool

	list       *MemberList       // the last one; nil before the first
	served     map[string]uint64 // by endpoint: the member that answered last
	down       map[string]Reason // by endpoint, as logged
	stalled    map[string]bool   // by endpoint: Answers.Stalled in the last observation
	failed     map[Call]uint64   // requests since start
	peers      map[string]*cached[chain]
	compaction compaction
}

// NewCluster returns a cluster with the configured endpoints. It sends no request yet. Invalid
// certificates or passwords are logged, and requests fail until they are replaced.
func NewCluster(cfg config.Cluster, log *slog.Logger) (*Cluster, error) {
	c := &Cluster{
		cfg: cfg, log: log, policy: newPolicy(&cfg),
		clients: map[string]*Client{}, refused: map[string]bool{},
		served: map[string]uint64{}, down: map[string]Reason{}, stalled: map[string]bool{},
		failed: map[Call]uint64{}, peers: map[string]*cached[chain]{},
	}
	c.reloadSecrets()
	for _, endpoint := range cfg.Endpoints {
		c.clients[endpoint] = c.newClient(endpoint, nil)
	}
	return c, nil
}

// Endpoints returns the configured endpoints, then the discovered ones.
func (c *Cluster) Endpoints() []Endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []Endpoint
	for _, u := range c.cfg.Endpoints {
		all = append(all, Endpoint{URL: u})
	}
	for _, u := range c.discovered {
		all = append(all, Endpoint{URL: u, Discovered: true})
	}
	return all
}

// Call is a kind of failed request.
type Call struct {
	Method string // Status, MemberList, Range, ...
	Code   string // gRPC code
}

// count counts a failed request, unless the error is an expected answer or we canceled it.
func (c *Cluster) count(err error) {
	e, ok := errors.AsType[*Error](err)
	if !ok || errors.Is(err, context.Canceled) || errors.Is(err, ErrCompacted) || errors.Is(err, ErrFutureRevision) || errors.Is(err, ErrLearner) ||
		(e.Method == "Range" || e.Method == "Watch") && errors.Is(err, ErrPermissionDenied) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed[Call{Method: e.Method, Code: e.Code}]++
}

func (c *Cluster) rpcErrors() map[Call]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.failed)
}

func (c *Cluster) unknownEndpoint(url string) error {
	return fmt.Errorf("%q is not an endpoint of cluster %s", url, c.cfg.Name)
}

// Client returns the client of an endpoint, nil if there is no such endpoint.
func (c *Cluster) Client(endpoint string) *Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clients[endpoint]
}

// Metrics requests the /metrics of an endpoint. encoding becomes the header Accept-Encoding. The
// caller closes the body. Reading it fails after 32 MiB.
func (c *Cluster) Metrics(ctx context.Context, endpoint, encoding string) (*http.Response, error) {
	client := c.Client(endpoint)
	if client == nil {
		return nil, c.unknownEndpoint(endpoint)
	}
	c.reloadSecrets()
	client.scraped.Store(true)
	resp, _, err := client.metrics(ctx, encoding)
	return resp, err
}

// OwnCertificates returns our client certificate with its intermediates, nil if there is none, and
// the certificates of the CA file.
func (c *Cluster) OwnCertificates() (own, cas []*x509.Certificate) {
	secrets, err := c.currentSecrets()
	if err != nil {
		return nil, nil
	}
	return secrets.own, secrets.cas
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
