// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"
)

const (
	maxAnswer = 1 << 20 // bytes of a gRPC message
	// maxKeys is the same for keys and values. etcd limits a request to 1.5 MiB by default, and so
	// a value.
	maxKeys = 16 << 20

	requestTimeout = 10 * time.Second
	// hashTimeout is for reading the whole database (1.9 GB took 7 s).
	hashTimeout = 2 * time.Minute
)

// Client sends requests to one endpoint. It connects with the first one.
type Client struct {
	cluster *Cluster
	dialer  *dialer
	login   *login
	member  uint64 // that advertised the URL, if it was discovered
	pinned  bool   // connects only once, so that all requests reach the same member
	// loginErr is why the first login of a pinned client has failed. Without a quorum, each of its
	// requests would otherwise wait for a login again.
	loginErr error

	metricsHTTP *http.Client
	clockHTTP   *http.Client // separate, because the timeout of a sample closes the connection
	httpURL     string       // base URL of /metrics
	scraped     atomic.Bool  // /metrics is read regularly, so its connection is worth keeping

	mu     sync.Mutex
	conn   *connection // nil before the first request
	closed bool

	quota        cached[int64]
	certificates cached[chain]
}

// newClient returns a client that is not connected yet. allowed checks the addresses of a
// discovered URL; it is nil for a configured one.
func (c *Cluster) newClient(url string, allowed func(netip.Addr) error) *Client {
	d := &dialer{url: url, secrets: c.currentSecrets, allowed: allowed}
	client := &Client{cluster: c, dialer: d, login: newLogin()}
	if configured := c.cfg.MetricsURLs[url]; configured != "" {
		d = &dialer{url: strings.TrimSuffix(strings.TrimSuffix(configured, "/"), "/metrics"), secrets: c.currentSecrets}
	}

	client.httpURL = d.httpURL()
	client.metricsHTTP = d.httpClient()
	client.clockHTTP = d.httpClient()
	return client
}

// connect returns the connection for a request. The caller must call requests.Done when the request
// has ended.
func (c *Client) connect() (*connection, error) {
	secrets, err := c.cluster.currentSecrets()
	if err != nil {
		return nil, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errClosed
	}

	old := c.conn
	reusable := old != nil && (c.pinned || old.secrets == secrets && !old.isBroken())
	if !reusable {
		conn, err := c.newConnection(secrets)
		if err != nil {
			return nil, err
		}
		if old != nil {
			go old.drain()
		}
		c.conn = conn
	}

	c.conn.requests.Add(1)
	return c.conn, nil
}

// isConnected reports whether the member has completed a handshake.
func (c *Client) isConnected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.conn != nil && c.conn.client.ActiveConnection().GetState() == connectivity.Ready
}

// read sends a request that only reads, and returns its answer.
func read[T any](ctx context.Context, c *Client, method string, f func(context.Context, *clientv3.Client) (T, error)) (answer T, err error) {
	timeout := requestTimeout
	if method == "HashKV" {
		timeout = hashTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err = c.send(ctx, method, func(ctx context.Context, client *clientv3.Client) (err error) {
		answer, err = f(ctx, client)
		return err
	})
	return answer, err
}

// send calls f to send a request. If the member refuses the auth token, it requests a new one and
// calls f once more.
func (c *Client) send(ctx context.Context, method string, f func(context.Context, *clientv3.Client) error) error {
	began := time.Now()
	hasTime := ctx.Err() == nil // otherwise nothing is sent, which says nothing about the connection

	conn, err := c.connect()
	if err == nil {
		defer conn.requests.Done()
		err = contextError(ctx, c.withToken(ctx, conn, f))
	}

	err = wrap(method, err)
	if conn != nil && hasTime && isTimeout(err) {
		conn.noteTimeout(began)
	}
	c.cluster.count(err)
	return err
}

// Close closes the connections.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil && !c.closed {
		go c.conn.client.Close()
	}
	c.closed = true
	if c.metricsHTTP != nil {
		c.closeIdleHTTP()
	}
}

// Send sends a request that changes something, or that takes long. It is sent once: if the
// connection is lost or ctx ends, nobody knows whether the member executes it, and the caller
// has to check. Only a request that was refused because of an expired auth token is sent again.
//
// member is the one that must receive the request; 0 stands for any. Then the request has a
// connection of its own, over which the member has just answered. Send returns ErrOtherMember
// if there is no such connection. Only the package mutate may call it.
func (c *Cluster) Send(ctx context.Context, endpoint string, member uint64, method string, f func(context.Context, *clientv3.Client) error) error {
	c.reloadSecrets()
	client := c.Client(endpoint)
	if client == nil {
		return fmt.Errorf("%s: %w", method, c.unknownEndpoint(endpoint))
	}
	if member == 0 {
		return client.send(ctx, method, f)
	}
	// A load balancer chooses a member for each connection, or for each request.
	const connections, confirmations = 10, 20
	for try := 1; ; try++ {
		own := &Client{cluster: c, dialer: client.dialer, login: client.login, pinned: true}
		var err error
		for i := 0; i < confirmations && err == nil; i++ {
			var status Status
			if status, err = own.Status(ctx); err == nil && status.MemberID != member {
				err = fmt.Errorf("%s: %w: %s instead of %s", method, ErrOtherMember, FormatID(status.MemberID), FormatID(member))
			}
		}
		if err == nil {
			err = own.send(ctx, method, f)
		}
		own.Close()
		if !errors.Is(err, ErrOtherMember) || try == connections {
			return err
		}
	}
}

// share returns a context that ends when a part of the remaining time has passed.
func share(ctx context.Context, part float64) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Duration(part*float64(time.Until(deadline))))
}
