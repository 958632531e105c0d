// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
)

// handshakeTimeout is how long a connection that is being established may stay silent.
const handshakeTimeout = 10 * time.Second

// connection is the clientv3 client of an endpoint. It connects with the first request, and again
// with the next one after the connection was lost.
type connection struct {
	client  *clientv3.Client // not embedded, which would hide its methods from the linter
	secrets *secrets         // that it was made with

	heard      atomic.Pointer[time.Time] // when the latest bytes arrived
	unanswered atomic.Pointer[time.Time] // when a request began that has timed out; nil: none has
	requests   sync.WaitGroup            // in flight
}

// clientConfig returns the settings that all clientv3 clients have. The first endpoint decides
// whether TLS is used. dial replaces gRPC's dialer, which knows nothing of allow_cidrs and reads the
// proxy variables.
func clientConfig(endpoints []string, s *secrets, dial func(context.Context, string) (net.Conn, error)) clientv3.Config {
	cfg := clientv3.Config{
		Endpoints: endpoints,
		TLS:       s.tls.Clone(),
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{
			grpc.WithContextDialer(dial),
			grpc.WithNoProxy(),
			grpc.WithAuthority(s.tls.ServerName), // clientv3 would verify the endpoint's host instead
			grpc.WithMaxHeaderListSize(maxHeader),
			// The defaults are 32 KiB each. Answers are small, and there may be thousands of endpoints.
			grpc.WithReadBufferSize(4 << 10),
			grpc.WithWriteBufferSize(4 << 10),
		},
	}
	if !usesTLS(endpoints[0]) {
		cfg.TLS = nil
	}
	return cfg
}

// newConnection returns a client that sends each request once, and reports every failure.
func (c *Client) newConnection(s *secrets) (*connection, error) {
	conn := &connection{secrets: s}

	var dialed atomic.Bool
	dialed.Store(c.conn != nil)
	cfg := clientConfig([]string{c.dialer.url}, s, func(ctx context.Context, _ string) (net.Conn, error) {
		reconnecting := dialed.Swap(true)
		if reconnecting && c.pinned {
			return nil, errors.New("the connection was lost")
		}

		raw, err := c.dialer.dial(ctx)
		if err != nil {
			return nil, err
		}
		if reconnecting {
			c.quota.expire() // the member may have been restarted with another quota
		}
		return monitoredConn{raw, conn}, nil
	})

	cfg.MaxUnaryRetries = 1 // it counts the first attempt
	// A long request, such as a snapshot, ends if its member has disappeared.
	cfg.DialKeepAliveTime = 30 * time.Second
	cfg.DialKeepAliveTimeout = 30 * time.Second
	cfg.DialOptions = append(cfg.DialOptions,
		grpc.WithChainUnaryInterceptor(limitRequest),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswer)),
		// Only a request connects: not clientv3's load balancer, and not a timer after a failure.
		grpc.WithDisableServiceConfig(),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Hour, Multiplier: 1, MaxDelay: time.Hour}}),
	)
	if cfg.TLS != nil {
		cfg.TLS.VerifyConnection = func(state tls.ConnectionState) error {
			c.certificates.set(state.PeerCertificates, nil)
			return nil
		}
	}

	client, err := clientv3.New(cfg)
	if err != nil {
		return nil, err
	}

	// By default, Status, HashKV and Defragment open a connection for each request.
	client.Maintenance = clientv3.NewMaintenanceFromMaintenanceClient(clientv3.RetryMaintenanceClient(client, client.ActiveConnection()), client)
	conn.client = client
	return conn, nil
}

// limitRequest replaces two defaults of clientv3. It waits for a connection, which would turn a
// refused connection or a failed handshake into a timeout, and it accepts answers of 2 GiB.
func limitRequest(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	limit := maxAnswer
	if r, ok := request.(*pb.RangeRequest); ok && !r.GetCountOnly() {
		limit = maxKeys
	}
	return invoke(ctx, method, request, answer, conn, append(options, grpc.WaitForReady(false), grpc.MaxCallRecvMsgSize(limit))...)
}

// monitoredConn notes when bytes arrive.
type monitoredConn struct {
	net.Conn
	owner *connection
}

func (m monitoredConn) Read(p []byte) (int, error) {
	n, err := m.Conn.Read(p)
	if n > 0 {
		m.owner.heard.Store(new(time.Now()))
	}
	return n, err
}

// noteTimeout notes that a request that began at that time has timed out.
func (c *connection) noteTimeout(began time.Time) {
	if c.silentSince() == nil {
		c.unanswered.Store(&began)
	}
}

// silentSince returns when a request began that has timed out, if nothing has arrived since then.
func (c *connection) silentSince() *time.Time {
	since := c.unanswered.Load()
	if heard := c.heard.Load(); since != nil && heard != nil && heard.After(*since) {
		return nil
	}
	return since
}

// isBroken reports whether the next request needs a new client. After a failed attempt to connect,
// gRPC would only repeat that error. And a connection over which nothing has arrived since a request
// that timed out may be dead, which TCP would need minutes to notice. One that is only slow stays:
// under load, new handshakes would make everything slower.
func (c *connection) isBroken() bool {
	since := c.silentSince()
	switch c.client.ActiveConnection().GetState() {
	case connectivity.TransientFailure:
		return true
	case connectivity.Connecting:
		return since != nil && time.Since(*since) > handshakeTimeout
	default:
		return since != nil
	}
}

// drain closes the client when its requests have ended, or after requestTimeout. gRPC cancels the
// requests of a closed client, which would hide their answers or why they failed.
func (c *connection) drain() {
	deadline := time.AfterFunc(requestTimeout, func() { _ = c.client.ActiveConnection().Close() })
	defer deadline.Stop()

	c.requests.Wait()
	_ = c.client.Close() // takes up to five seconds if the server does not read
}

// NewBalancedClient returns a client that uses any endpoint, retries, and logs in by itself, as
// etcd's election and lock need it. The caller closes it. It has the current credentials: create a
// new one after a failure. Only the package mutate may call it.
func (c *Cluster) NewBalancedClient() (*clientv3.Client, error) {
	c.reloadSecrets()
	s, err := c.currentSecrets()
	if err != nil {
		return nil, err
	}

	var urls []string
	for _, e := range c.Endpoints() {
		urls = append(urls, e.URL)
	}
	if c.cfg.Auth.Username != "" && usesTLS(urls[0]) && c.cfg.TLS.InsecureSkipVerify {
		return nil, errUnverified
	}

	cfg := clientConfig(urls, s, c.dialAddress)
	cfg.Username = c.cfg.Auth.Username
	cfg.Password = s.password
	cfg.MaxCallRecvMsgSize = maxKeys
	cfg.DialTimeout = 5 * time.Second
	cfg.DialKeepAliveTime = 5 * time.Second
	cfg.DialKeepAliveTimeout = 5 * time.Second
	return clientv3.New(cfg)
}

// dialAddress connects to the endpoint that clientv3 names by HOST:PORT or unix:PATH.
func (c *Cluster) dialAddress(ctx context.Context, address string) (net.Conn, error) {
	for _, e := range c.Endpoints() {
		if client := c.Client(e.URL); client != nil && e.Address() == (Endpoint{URL: address}).Address() {
			return client.dialer.dial(ctx)
		}
	}
	return nil, fmt.Errorf("%s is no longer an endpoint", address)
}
