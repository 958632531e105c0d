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
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// handshakeTimeout is how long a new connection may go without data from the server before it is replaced.
const handshakeTimeout = 10 * time.Second

// connection wraps the clientv3 client for an endpoint. The client connects only when a request is sent,
// whether for the first time or after losing the connection.
type connection struct {
	client  *clientv3.Client // not embedded because embedding would hide its methods from the linter
	secrets *secrets         // the credentials that the client was created with

	lastReceived         atomic.Pointer[time.Time] // when data last arrived
	timedOutRequestStart atomic.Pointer[time.Time] // nil if no request has timed out
	requests             sync.WaitGroup            // requests in flight
}

// clientConfig returns the settings that all clientv3 clients share. The first endpoint determines
// whether TLS is used. dial replaces gRPC's dialer, which does not enforce allow_cidrs and would honor the
// proxy environment variables.
func clientConfig(endpoints []string, s *secrets, dial func(context.Context, string) (net.Conn, error)) clientv3.Config {
	cfg := clientv3.Config{
		Endpoints: endpoints,
		TLS:       s.tls.Clone(),
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{
			grpc.WithContextDialer(dial),
			grpc.WithNoProxy(),
			grpc.WithAuthority(s.tls.ServerName), // clientv3 would verify the endpoint's host instead
			grpc.WithMaxHeaderListSize(maxHeaderBytes),
			// The defaults are 32 KiB each. Responses are small, and there may be thousands of endpoints.
			grpc.WithReadBufferSize(4 << 10),
			grpc.WithWriteBufferSize(4 << 10),
		},
	}
	if !usesTLS(endpoints[0]) {
		cfg.TLS = nil
	}
	return cfg
}

// newConnection returns a connection that never retries a request so that every failure is reported.
func (c *Client) newConnection(s *secrets) (*connection, error) {
	conn := &connection{secrets: s}

	// dialed is true once the endpoint has been dialed, by this or an earlier connection.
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
			c.quota.expire() // the member may have been restarted with a different quota
		}
		return monitoredConn{Conn: raw, owner: conn}, nil
	})

	cfg.MaxUnaryRetries = 1 // the count includes the first attempt, so 1 disables retries

	// Keepalives abort a long request, such as a snapshot, if the member disappears.
	cfg.DialKeepAliveTime = 30 * time.Second
	cfg.DialKeepAliveTimeout = 30 * time.Second
	cfg.DialOptions = append(cfg.DialOptions,
		grpc.WithChainUnaryInterceptor(limitRequest),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponseBytes)),
		// Connect only when a request is sent. This requires disabling clientv3's load balancer and setting
		// a backoff so long that gRPC effectively never reconnects on its own.
		grpc.WithDisableServiceConfig(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: time.Hour, Multiplier: 1, MaxDelay: time.Hour},
		}),
	)

	// Cache the server's certificates so that reporting them does not take an extra handshake.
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

	// By default, Status, HashKV, and Defragment open a new connection for each request. Make them use the
	// existing connection.
	maintenance := clientv3.RetryMaintenanceClient(client, client.ActiveConnection())
	client.Maintenance = clientv3.NewMaintenanceFromMaintenanceClient(maintenance, client)

	conn.client = client
	return conn, nil
}

// limitRequest is a gRPC interceptor that makes a request fail fast and limits the size of its response.
// By default, clientv3 waits for a connection, which turns a refused connection or a failed handshake
// into a timeout. clientv3 also accepts responses of up to 2 GiB.
func limitRequest(
	ctx context.Context, method string, request, response any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	maxBytes, maxFields := maxResponseBytes, maxResponseFields
	if r, ok := request.(*pb.RangeRequest); ok && !r.GetCountOnly() {
		maxBytes, maxFields = maxRangeBytes, maxRangeFields
		if r.GetLimit() > 0 {
			const otherFields = 10 // header, more, count, and any that a later version adds
			maxFields = int(r.GetLimit()) + otherFields
		}
	}

	options = append(options,
		grpc.WaitForReady(false), grpc.MaxCallRecvMsgSize(maxBytes), grpc.ForceCodec(countingCodec{maxFields}))
	return invoke(ctx, method, request, response, conn, options...)
}

// countingCodec is a gRPC codec that counts the fields of a response before it decodes them. A limit on bytes
// is not enough, because an empty key takes 2 bytes in a response but 200 in memory.
type countingCodec struct{ maxFields int }

// Name is empty so that the content type remains application/grpc.
func (countingCodec) Name() string { return "" }

func (countingCodec) Marshal(request any) ([]byte, error) {
	return proto.Marshal(request.(proto.Message))
}

func (c countingCodec) Unmarshal(data []byte, response any) error {
	for rest, fields := data, 0; len(rest) > 0; fields++ {
		if fields == c.maxFields {
			return fmt.Errorf("the response has more than %d entries", c.maxFields)
		}

		_, _, length := protowire.ConsumeField(rest)
		if length < 0 {
			return protowire.ParseError(length)
		}
		rest = rest[length:]
	}
	return proto.Unmarshal(data, response.(proto.Message))
}

// monitoredConn is a net.Conn that updates owner.lastReceived whenever data arrives.
type monitoredConn struct {
	net.Conn
	owner *connection
}

func (m monitoredConn) Read(p []byte) (int, error) {
	n, err := m.Conn.Read(p)
	if n > 0 {
		m.owner.lastReceived.Store(new(time.Now()))
	}
	return n, err
}

// noteTimeout records the start time of a request that timed out. If no data has arrived since an earlier
// timeout, the earlier start time is kept.
func (c *connection) noteTimeout(began time.Time) {
	if c.silentSince() == nil {
		c.timedOutRequestStart.Store(&began)
	}
}

// silentSince returns the start time that noteTimeout recorded. It returns nil if no request has timed out
// or if data has arrived since that start time.
func (c *connection) silentSince() *time.Time {
	since := c.timedOutRequestStart.Load()
	received := c.lastReceived.Load()

	receivedSince := since != nil && received != nil && received.After(*since)
	if receivedSince {
		return nil
	}
	return since
}

// isBroken reports whether the next request needs a new client. A connection that is merely slow is
// kept because new handshakes would add to the member's load.
func (c *connection) isBroken() bool {
	// Read the state first. Otherwise, a handshake that finishes in between would look ready but silent.
	state := c.client.ActiveConnection().GetState()
	since := c.silentSince()

	switch state {
	case connectivity.TransientFailure:
		// After a failed connection attempt, gRPC would only repeat the error.
		return true
	case connectivity.Connecting:
		// Give a slow handshake time to finish, even if a request has timed out waiting for it.
		return since != nil && time.Since(*since) > handshakeTimeout
	default:
		// A connection that has been silent since a timeout may be dead, which TCP takes minutes to detect.
		return since != nil
	}
}

// drain closes the client once its requests have finished, or after requestTimeout. Closing the client
// earlier would cancel those requests and hide their responses or errors.
func (c *connection) drain() {
	deadline := time.AfterFunc(requestTimeout, func() { _ = c.client.ActiveConnection().Close() })
	defer deadline.Stop()

	c.requests.Wait()
	_ = c.client.Close() // blocks for up to five seconds if the server has stopped reading
}

// NewBalancedClient returns a client that balances requests across all endpoints, retries them, and logs in
// automatically, as etcd's election and lock implementations require. Only package mutate may call this
// method.
//
// The caller must close the client. Its credentials are not reloaded, so create a new client after a
// failure.
func (c *Cluster) NewBalancedClient(ctx context.Context) (*clientv3.Client, error) {
	c.reloadSecrets(ctx)
	s, err := c.currentSecrets()
	if err != nil {
		return nil, err
	}

	var urls []string
	for _, e := range c.Endpoints() {
		urls = append(urls, e.URL)
	}

	sendsPassword := c.cfg.Auth.Username != ""
	isUnverifiedTLS := usesTLS(urls[0]) && c.cfg.TLS.InsecureSkipVerify
	if sendsPassword && isUnverifiedTLS {
		return nil, errUnverifiedTLS
	}

	cfg := clientConfig(urls, s, c.dialAddress)
	cfg.Username = c.cfg.Auth.Username
	cfg.Password = s.password
	cfg.MaxCallRecvMsgSize = maxResponseBytes
	cfg.DialTimeout = 5 * time.Second
	cfg.DialKeepAliveTime = 5 * time.Second
	cfg.DialKeepAliveTimeout = 5 * time.Second
	return clientv3.New(cfg)
}

// dialAddress connects to the endpoint that clientv3 identifies as HOST:PORT or unix:PATH.
func (c *Cluster) dialAddress(ctx context.Context, address string) (net.Conn, error) {
	wanted := Endpoint{URL: address}.Address() // strips the unix: prefix
	for _, e := range c.Endpoints() {
		if client := c.Client(e.URL); client != nil && e.Address() == wanted {
			return client.dialer.dial(ctx)
		}
	}
	return nil, fmt.Errorf("%s is no longer an endpoint", address)
}
