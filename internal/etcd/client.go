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
	// maxResponseBytes limits the size of a gRPC response.
	maxResponseBytes = 1 << 20
	// maxRangeBytes replaces maxResponseBytes for responses that contain keys and values. By default, etcd
	// limits a request, and therefore a value, to 1.5 MiB.
	maxRangeBytes = 16 << 20

	// maxResponseFields limits the number of entries, such as members or alarms, in a gRPC response.
	maxResponseFields = 10_000
	// maxRangeFields replaces maxResponseFields for watches and for reads without a limit.
	maxRangeFields = 250_000

	requestTimeout = 10 * time.Second
	// hashTimeout applies to HashKV, which reads the whole database (1.9 GB took 7 s).
	hashTimeout = 2 * time.Minute
)

// requestFunc sends a request with the given client.
type requestFunc = func(context.Context, *clientv3.Client) error

// Client sends requests to one endpoint. It connects when the first request is sent.
type Client struct {
	cluster      *Cluster
	dialer       *dialer
	login        *login
	advertisedBy uint64 // ID of the member that advertises the URL; 0 for a configured URL
	pinned       bool   // connects only once so that all requests reach the same member
	// loginErr is the error from a pinned client's first login. Keeping the error spares each later request
	// from waiting for another login to time out while quorum is lost.
	loginErr error

	metricsHTTP     *http.Client
	clockHTTP       *http.Client // separate because a timed-out clock sample closes its connection
	httpURL         string       // base URL of /metrics
	keepMetricsConn atomic.Bool  // keep the connection open because /metrics is read regularly

	mu     sync.Mutex
	conn   *connection // nil before the first request
	closed bool

	quota        cached[int64]
	certificates cached[chain]
}

// newClient returns a client that is not connected yet. validateAddress checks the addresses that a
// discovered URL resolves to, and is nil for a configured URL.
func (c *Cluster) newClient(url string, validateAddress func(netip.Addr) error) *Client {
	d := &dialer{url: url, secrets: c.currentSecrets, validateAddress: validateAddress}
	client := &Client{cluster: c, dialer: d, login: newLogin()}

	// HTTP requests go to the endpoint itself unless metrics_urls overrides the URL.
	httpDialer := d
	if metricsURL := c.cfg.MetricsURLs[url]; metricsURL != "" {
		baseURL := strings.TrimSuffix(metricsURL, "/")
		baseURL = strings.TrimSuffix(baseURL, "/metrics") // the path is optional in the configuration
		httpDialer = &dialer{url: baseURL, secrets: c.currentSecrets}
	}

	client.httpURL = httpDialer.httpURL()
	client.metricsHTTP = httpDialer.httpClient()
	client.clockHTTP = httpDialer.httpClient()
	return client
}

// connect returns the connection to use for a request. The caller must call requests.Done on that
// connection when the request has finished.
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

	if old := c.conn; !c.canReuse(old, secrets) {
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

// canReuse reports whether the next request should use conn, which may be nil. A pinned client always
// reuses its connection. Other clients reconnect if conn is broken or the credentials have changed.
func (c *Client) canReuse(conn *connection, current *secrets) bool {
	if conn == nil {
		return false
	}
	if c.pinned {
		return true
	}
	return conn.secrets == current && !conn.isBroken()
}

// isConnected reports whether the gRPC connection to the endpoint is established.
func (c *Client) isConnected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.conn != nil && c.conn.client.ActiveConnection().GetState() == connectivity.Ready
}

// read sends a read-only request with a timeout and returns its response.
func read[T any](
	ctx context.Context, c *Client, method string, f func(context.Context, *clientv3.Client) (T, error),
) (response T, err error) {
	timeout := requestTimeout
	if method == "HashKV" {
		timeout = hashTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err = c.send(ctx, method, func(ctx context.Context, client *clientv3.Client) (err error) {
		response, err = f(ctx, client)
		return err
	})
	return response, err
}

// send calls f to send a request. It retries only if the member rejects the auth token or reports an outdated
// auth revision; see withToken.
func (c *Client) send(ctx context.Context, method string, f requestFunc) error {
	began := time.Now()
	// If ctx has expired before the request is sent, a timeout does not indicate a broken connection.
	alreadyDone := ctx.Err() != nil

	conn, err := c.connect()
	if err == nil {
		defer conn.requests.Done()
		err = contextError(ctx, c.withToken(ctx, conn, f))
	}

	err = wrapError(method, err)
	wasSent := conn != nil && !alreadyDone
	if wasSent && isTimeout(err) {
		conn.noteTimeout(began)
	}
	c.cluster.countError(err)
	return err
}

// Close closes the client's connections. Later requests fail.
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

// Send sends a request that changes the cluster or takes a long time. Only package mutate may call it.
//
// The request is retried only if the member rejects the auth token or reports an outdated auth revision. If
// the connection is lost or ctx is done, the member may still execute the request, so the caller has to check
// whether it took effect.
//
// If member is not 0, the request must reach that member. Send then opens a dedicated connection and
// verifies which member responds. It returns ErrOtherMember if every attempt reaches a different member.
func (c *Cluster) Send(ctx context.Context, endpoint string, member uint64, method string, f requestFunc) error {
	c.reloadSecrets(ctx)

	client := c.Client(endpoint)
	if client == nil {
		return fmt.Errorf("%s: %w", method, c.unknownEndpoint(endpoint))
	}
	if member == 0 {
		return client.send(ctx, method, f)
	}

	// Retry on a new connection, which a load balancer may route to the right member.
	const maxConnections = 10
	for attempt := 1; ; attempt++ {
		err := client.sendPinned(ctx, member, method, f)
		if !errors.Is(err, ErrOtherMember) || attempt == maxConnections {
			return err
		}
	}
}

// sendPinned opens a new connection, confirms that it reaches member, and sends the request over it.
func (c *Client) sendPinned(ctx context.Context, member uint64, method string, f requestFunc) error {
	pinned := &Client{cluster: c.cluster, dialer: c.dialer, login: c.login, pinned: true}
	defer pinned.Close()

	// One confirmation is not enough, because some load balancers choose a member for each request.
	const confirmations = 20
	for range confirmations {
		status, err := pinned.Status(ctx)
		if err != nil {
			return err
		}
		if status.MemberID != member {
			return fmt.Errorf("%s: %w: %s instead of %s",
				method, ErrOtherMember, FormatID(status.MemberID), FormatID(member))
		}
	}

	return pinned.send(ctx, method, f)
}

// withDeadlineFraction returns a context that expires after the given fraction of the time that ctx has left.
func withDeadlineFraction(ctx context.Context, fraction float64) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}

	remaining := time.Until(deadline)
	return context.WithTimeout(ctx, time.Duration(fraction*float64(remaining)))
}
