// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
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

	mu     sync.Mutex
	conn   *connection // nil before the first request
	closed bool

	quota        cached[int64]
	certificates cached[chain]
}

// connection is a gRPC connection. gRPC reconnects once if it is lost.
type connection struct {
	*grpc.ClientConn
	secrets *secrets  // that it was made with
	heard   time.Time // when the latest answer arrived
	failed  time.Time // requests that start later need a new connection; zero: it works

	requests sync.WaitGroup // in flight
}

// drain closes the connection when its requests have ended, or after requestTimeout. gRPC cancels
// the requests of a closed connection, which would hide their answers or why they failed.
func (c *connection) drain() {
	deadline := time.AfterFunc(requestTimeout, func() { _ = c.Close() })
	defer deadline.Stop()

	c.requests.Wait()
	_ = c.Close() // takes up to five seconds if the server does not read
}

// newClient returns a client that is not connected yet. allowed checks the addresses of a
// discovered URL; it is nil for a configured one.
func (c *Cluster) newClient(u *url.URL, allowed func(netip.Addr) error) (*Client, error) {
	d := &dialer{url: u, secrets: c.currentSecrets, allowed: allowed}
	client := &Client{cluster: c, dialer: d, login: newLogin(), httpURL: u.String()}
	if configured := c.cfg.MetricsURLs[u.String()]; configured != "" {
		m, err := url.Parse(strings.TrimSuffix(strings.TrimSuffix(configured, "/"), "/metrics"))
		if err != nil {
			return nil, fmt.Errorf("metrics URL of %s: %w", u, err)
		}
		d = &dialer{url: m, secrets: c.currentSecrets}
		client.httpURL = m.String()
	}

	client.metricsHTTP = d.httpClient()
	client.clockHTTP = d.httpClient()
	return client, nil
}

// connect returns the connection for a request that began at that time. The caller must call
// requests.Done when the request has ended.
func (c *Client) connect(began time.Time) (*connection, error) {
	secrets, err := c.cluster.currentSecrets()
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errClosed
	}
	if old := c.conn; old != nil {
		works := old.failed.IsZero() || began.Before(old.failed)
		reusable := works && old.secrets == secrets
		if reusable || c.pinned {
			old.requests.Add(1)
			return old, nil
		}
	}

	transport := insecure.NewCredentials()
	if c.dialer.isTLS() {
		conf := c.dialer.tlsConfig(secrets)
		conf.VerifyConnection = func(state tls.ConnectionState) error {
			c.certificates.set(state.PeerCertificates, nil)
			return nil
		}
		transport = credentials.NewTLS(conf)
	}
	var dialed atomic.Bool
	dialed.Store(c.conn != nil)
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		reconnecting := dialed.Swap(true)
		if reconnecting && c.pinned {
			return nil, errors.New("the connection was lost")
		}

		conn, err := c.dialer.dial(ctx)
		if reconnecting && err == nil {
			c.quota.expire() // the member may have been restarted with another quota
		}
		return conn, err
	}
	conn, err := grpc.NewClient("passthrough:///"+c.dialer.url.Host,
		grpc.WithTransportCredentials(transport),
		grpc.WithContextDialer(dial),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswer)),
		grpc.WithMaxHeaderListSize(maxHeader),
		// The defaults are 32 KiB each. Answers are small, and there may be hundreds of endpoints.
		grpc.WithReadBufferSize(4<<10),
		grpc.WithWriteBufferSize(4<<10),
		// A long request, such as a snapshot, ends if its member has disappeared.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 30 * time.Second, Timeout: 30 * time.Second}),
		// After a failure the next scrape reconnects, not gRPC.
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Hour, Multiplier: 1, MaxDelay: time.Hour}}),
	)
	if err != nil {
		return nil, err
	}

	if c.conn != nil {
		go c.conn.drain()
	}
	c.conn = &connection{ClientConn: conn, secrets: secrets}
	c.conn.requests.Add(1)
	return c.conn, nil
}

// invoke sends a request that only reads, and stores its answer.
func (c *Client) invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	timeout := requestTimeout
	if method == pb.Maintenance_HashKV_FullMethodName {
		timeout = hashTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return c.send(ctx, path.Base(method), func(ctx context.Context, conn *grpc.ClientConn) error {
		return conn.Invoke(ctx, method, request, answer, options...)
	})
}

// send calls f to send a request. If the member refuses the auth token, it requests a new one and
// calls f once more.
func (c *Client) send(ctx context.Context, method string, f func(context.Context, *grpc.ClientConn) error) error {
	began := time.Now()
	conn, err := c.connect(began)
	if err == nil {
		defer conn.requests.Done()
		err = contextError(ctx, c.withToken(ctx, conn, f))
	}
	err = wrap(method, err)
	if conn != nil {
		c.note(conn, began, err)
	}
	c.cluster.count(err)
	return err
}

// note notes whether a connection works. If a request timed out and no other one was answered
// meanwhile, the connection may be dead, and TCP would need minutes to notice.
func (c *Client) note(conn *connection, began time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch failed, _ := errors.AsType[*Error](err); {
	case failed == nil || failed.Answered:
		conn.heard = time.Now()
	case conn.failed.IsZero() && (failed.isLost() || isTimeout(err) && conn.heard.Before(began)):
		conn.failed = time.Now()
	}
}

// Close closes the connections.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.conn != nil {
		go c.conn.Close()
	}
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
// if there is no such connection.
func (c *Cluster) Send(ctx context.Context, endpoint string, member uint64, method string, f func(context.Context, *grpc.ClientConn) error) error {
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
