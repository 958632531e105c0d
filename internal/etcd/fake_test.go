// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/etcdops/etcdops/internal/config"
)

const (
	// longTimeout is for requests that are expected to finish. No test should ever reach it.
	longTimeout = time.Minute
	// hangTimeout is for observations that wait for a request that never returns. Such an observation takes
	// almost this long.
	hangTimeout = 3 * time.Second
)

// fakeServer is an etcd server whose responses are controlled by the test.
type fakeServer struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedClusterServer
	pb.UnimplementedKVServer
	pb.UnimplementedAuthServer
	pb.UnimplementedWatchServer

	address string
	conns   atomic.Int32 // number of accepted connections

	mu           sync.Mutex
	server       *grpc.Server
	password     string // empty disables authentication
	token        string // the currently valid token
	calls        map[string]int
	hook         func(ctx context.Context, method string) error // runs first; an error replaces the response
	members      []*pb.Member
	keys         []*mvccpb.KeyValue               // returned by Range, whatever the request
	watch        func(pb.Watch_WatchServer) error // handles watch streams
	tokensIssued int
	certAuth     bool // the client certificate names a user, so no token is needed

	quota     int64         // reported in Status
	emulated  bool          // omit the IDs, as kine does
	balanced  bool          // alternate between two members, as a load balancer does
	responses atomic.Uint64 // counts responses if balanced is set
}

// countingListener counts the connections that it accepts.
type countingListener struct {
	net.Listener
	conns *atomic.Int32
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.conns.Add(1)
	}
	return conn, err
}

func startFake(t *testing.T, conf *tls.Config) *fakeServer {
	t.Helper()
	f := &fakeServer{calls: map[string]int{}, address: "127.0.0.1:0"}
	f.start(t, conf)
	t.Cleanup(f.stop)
	return f
}

// url returns the client URL of a server without TLS.
func (f *fakeServer) url() string { return "http://" + f.address }

// start starts the server. After a stop, it listens on the same address again.
func (f *fakeServer) start(t *testing.T, conf *tls.Config) {
	t.Helper()
	listener := listen(t, f.address)
	f.address = listener.Addr().String()

	options := []grpc.ServerOption{grpc.UnaryInterceptor(f.intercept)}
	if conf != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(conf)))
	}

	server := grpc.NewServer(options...)
	pb.RegisterMaintenanceServer(server, f)
	pb.RegisterClusterServer(server, f)
	pb.RegisterKVServer(server, f)
	pb.RegisterAuthServer(server, f)
	pb.RegisterWatchServer(server, f)

	f.mu.Lock()
	f.server = server
	f.mu.Unlock()
	go func() { _ = server.Serve(countingListener{Listener: listener, conns: &f.conns}) }()
}

func (f *fakeServer) stop() {
	f.mu.Lock()
	server := f.server
	f.mu.Unlock()
	server.Stop()
}

// set calls change with f.mu held so that a running server can be reconfigured safely.
func (f *fakeServer) set(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// callCount returns how many requests for a given method the server has received.
func (f *fakeServer) callCount(method string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls[method]
}

func (f *fakeServer) intercept(
	ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (any, error) {
	method := info.FullMethod[strings.LastIndex(info.FullMethod, "/")+1:]
	sentTokens := metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC)

	f.mu.Lock()
	f.calls[method]++
	hook := f.hook
	validToken := f.token
	authEnabled := f.password != ""
	certAuth := f.certAuth
	f.mu.Unlock()

	isPublic := method == "Authenticate" || method == "Status" // etcd serves these without a token
	if authEnabled && !isPublic {
		if len(sentTokens) == 0 && !certAuth {
			return nil, rpctypes.ErrGRPCUserEmpty
		}
		if len(sentTokens) > 0 && sentTokens[0] != validToken {
			return nil, rpctypes.ErrGRPCInvalidAuthToken
		}
	}

	if hook != nil {
		if err := hook(ctx, method); err != nil {
			return nil, err
		}
	}
	return handler(ctx, req)
}

func (f *fakeServer) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: f.header(), Version: "3.6.16", Leader: 1, DbSizeQuota: f.quota}, nil
}

func (f *fakeServer) Alarm(context.Context, *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	alarms := []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_NOSPACE}, {MemberID: 1}}
	return &pb.AlarmResponse{Alarms: alarms}, nil
}

func (f *fakeServer) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return &pb.MemberListResponse{Header: f.header(), Members: f.members}, nil
}

func (f *fakeServer) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	f.mu.Lock()
	keys := f.keys
	f.mu.Unlock()
	return &pb.RangeResponse{Header: f.header(), Kvs: keys}, nil
}

func (f *fakeServer) Authenticate(_ context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	switch {
	case f.password == "":
		return nil, rpctypes.ErrGRPCAuthNotEnabled
	case r.GetPassword() != f.password:
		return nil, rpctypes.ErrGRPCAuthFailed
	}

	f.tokensIssued++
	f.token = "token." + strings.Repeat("I", f.tokensIssued)
	return &pb.AuthenticateResponse{Token: f.token}, nil
}

func (f *fakeServer) Watch(stream pb.Watch_WatchServer) error {
	f.mu.Lock()
	watch := f.watch
	f.mu.Unlock()
	return watch(stream)
}

func (f *fakeServer) header() *pb.ResponseHeader {
	if f.emulated {
		return &pb.ResponseHeader{}
	}

	id := uint64(1)
	if f.balanced {
		id += f.responses.Add(1) % 2
	}
	return &pb.ResponseHeader{ClusterId: 7, MemberId: id, Revision: 42}
}

// hang returns a hook that blocks the given methods until the request is canceled.
func hang(methods ...string) func(context.Context, string) error {
	return func(ctx context.Context, method string) error {
		if !slices.Contains(methods, method) {
			return nil
		}
		<-ctx.Done()
		return ctx.Err()
	}
}

// newTestClient creates a cluster with a single endpoint and returns that endpoint's client.
func newTestClient(t *testing.T, cfg config.Cluster, url string) *Client {
	t.Helper()
	return newTestCluster(t, cfg, url).Client(url)
}

// newTestCluster returns a cluster with the given endpoints. The cluster is closed at the end of the test.
func newTestCluster(t *testing.T, cfg config.Cluster, endpoints ...string) *Cluster {
	t.Helper()
	return newLoggingCluster(t, io.Discard, cfg, endpoints...)
}

// newLoggingCluster is like newTestCluster, but the cluster logs to log.
func newLoggingCluster(t *testing.T, log io.Writer, cfg config.Cluster, endpoints ...string) *Cluster {
	t.Helper()
	cfg.Endpoints = endpoints
	c := NewCluster(cfg, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(c.Close)
	return c
}

// scrape observes the cluster and returns the outcome of the first endpoint's Status request.
func scrape(t *testing.T, c *Cluster, timeout time.Duration) (Reason, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()

	first := c.Observe(ctx, 0).Endpoints[0]
	return first.FailureReason, first.StatusErr
}

// concurrently calls f in n goroutines and returns the results.
func concurrently(n int, f func() error) []error {
	errs := make([]error, n)

	var group sync.WaitGroup
	for i := range errs {
		group.Go(func() { errs[i] = f() })
	}
	group.Wait()
	return errs
}

// logBuffer is a log buffer that is safe for concurrent use.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// member returns a member with a loopback peer URL and the given client URLs.
func member(id uint64, name string, urls ...string) *pb.Member {
	return &pb.Member{ID: id, Name: name, PeerURLs: []string{"http://127.0.0.1:2380"}, ClientURLs: urls}
}

func listen(t *testing.T, address string) net.Listener {
	t.Helper()
	return must(new(net.ListenConfig).Listen(t.Context(), "tcp", address))(t)
}
