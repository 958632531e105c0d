// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/etcdops/etcdops/internal/config"
)

func TestClientResponses(t *testing.T) {
	server := startFake(t, nil)
	client := newTestClient(t, config.Cluster{ProbeKey: "health"}, server.url())

	s, err := client.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if s.Version != "3.6.16" || s.ClusterID != 7 || s.MemberID != 1 || s.Revision != 42 {
		t.Errorf("Status = %+v, want version 3.6.16, cluster 7, member 1, and revision 42", s)
	}

	for serverErr, want := range map[error]error{
		rpctypes.ErrGRPCCompacted:              ErrCompacted,
		rpctypes.ErrGRPCFutureRev:              ErrFutureRevision,
		rpctypes.ErrGRPCPermissionDenied:       ErrPermissionDenied,
		rpctypes.ErrGRPCNotSupportedForLearner: ErrLearner,
	} {
		server.set(func() { server.hook = func(context.Context, string) error { return serverErr } })

		err := client.ReadProbeKey(t.Context(), serializableRead, 1)
		e, ok := errors.AsType[*Error](err)
		if !errors.Is(err, want) || !ok || !e.FromServer || e.Method != "Range" {
			t.Errorf("Read = %#v, want %v", err, want)
		}
	}
}

// The first request opens a connection, and concurrent requests share it.
func TestClientConnectsOnce(t *testing.T) {
	server := startFake(t, nil)
	client := newTestClient(t, config.Cluster{}, server.url())
	if n := server.conns.Load(); n != 0 {
		t.Errorf("%d connections before the first request", n)
	}

	errs := concurrently(20, func() error {
		_, err := client.Status(t.Context())
		return err
	})
	if err := errors.Join(errs...); err != nil {
		t.Error(err)
	}

	if n := server.conns.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

// After a member restarts, the next scrape reconnects without waiting for a backoff.
func TestMemberRestarts(t *testing.T) {
	ca := newAuthority(t, "ca")
	conf := ca.serverConfig(t, time.Now().Add(time.Hour), ca)
	server := startFake(t, conf)
	c := newTestCluster(t, ca.writeClientFiles(t, t.TempDir()), "https://"+server.address)
	if _, err := scrape(t, c, longTimeout); err != nil {
		t.Fatal(err)
	}

	server.stop()
	server.start(t, conf)
	_, _ = scrape(t, c, longTimeout) // may still use the lost connection
	if reason, err := scrape(t, c, longTimeout); err != nil {
		t.Errorf("second scrape after a restart: %s, %v", reason, err)
	}

	server.stop()
	for range 3 {
		// A client that waited for a connection would report a timeout instead.
		if reason, err := scrape(t, c, longTimeout); reason != ReasonRefused {
			t.Errorf("stopped member: reason %q (%v), want refused", reason, err)
		}

		// gRPC fails the requests just before it leaves the Connecting state. Unlike real scrapes, the next
		// one could start within that moment and get the same error without dialing.
		grpcConn := c.Client("https://" + server.address).conn.client.ActiveConnection()
		grpcConn.WaitForStateChange(t.Context(), connectivity.Connecting)
	}

	server.start(t, conf)
	if reason, err := scrape(t, c, longTimeout); err != nil {
		t.Errorf("first scrape after the member came back: %s, %v", reason, err)
	}
}

// Each request of an observation is sent only once. By default, clientv3 would retry after a leader change
// and hide the failure.
func TestNoRequestIsRetried(t *testing.T) {
	server := startFake(t, nil)
	server.hook = func(context.Context, string) error { return rpctypes.ErrGRPCLeaderChanged }
	c := newTestCluster(t, config.Cluster{}, server.url())

	if _, err := scrape(t, c, longTimeout); !errors.Is(err, rpctypes.ErrLeaderChanged) {
		t.Errorf("got %v, want %v", err, rpctypes.ErrLeaderChanged)
	}

	// An observation sends two Range requests: a linearizable read and a serializable read.
	for method, want := range map[string]int{"Status": 1, "MemberList": 1, "Range": 2} {
		if got := server.callCount(method); got != want {
			t.Errorf("%d %s requests, want %d", got, method, want)
		}
	}
}

// pausableProxy forwards connections to a server. Lock pauses the server's responses, and Unlock releases
// them.
type pausableProxy struct {
	sync.Mutex
	url   string
	conns atomic.Int32
}

func (proxy *pausableProxy) forward(to, from net.Conn) {
	buffer := make([]byte, 4096)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}

		proxy.Lock()
		_, _ = to.Write(buffer[:n])
		proxy.Unlock()
	}
}

func startPausableProxy(t *testing.T, server *fakeServer) *pausableProxy {
	t.Helper()
	proxy := &pausableProxy{}
	proxy.url = "http://" + startTCPServer(t, func(client net.Conn) {
		proxy.conns.Add(1)
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", server.address)
		if err != nil {
			return
		}
		defer conn.Close()

		go proxy.forward(client, conn)
		_, _ = io.Copy(conn, client)
	})
	return proxy
}

// After a timeout, a connection is replaced only if it was fully established and has received no data since
// the request was sent.
func TestSlowConnectionIsKept(t *testing.T) {
	proxy := startPausableProxy(t, startFake(t, nil))
	client := newTestClient(t, config.Cluster{}, proxy.url)

	expectTimeout := func() {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if _, err := client.Status(ctx); Classify(err) != ReasonTimeout {
			t.Errorf("error %v, want a timeout", err)
		}
	}

	expectResponse := func(scenario string, wantConns int32) {
		if _, err := client.Status(t.Context()); err != nil || proxy.conns.Load() != wantConns {
			t.Fatalf("%s: %d connections, want %d (%v)", scenario, proxy.conns.Load(), wantConns, err)
		}
	}

	// A connection that is still being established is kept.
	proxy.Lock()
	expectTimeout()
	expectTimeout()
	proxy.Unlock()
	expectResponse("slow handshake", 1)

	// A connection that receives a late response is kept.
	proxy.Lock()
	expectTimeout()
	proxy.Unlock()
	eventually(t, "the late response", func() bool {
		// Provoke a response in case the request timed out before it was sent.
		_ = client.conn.client.ActiveConnection().Invoke(t.Context(), "/none/None", &pb.StatusRequest{}, nil)
		return !client.conn.isBroken()
	})
	expectResponse("late response", 1)

	// A connection that stays silent is replaced.
	proxy.Lock()
	expectTimeout()
	expectTimeout()
	expectTimeout()
	proxy.Unlock()
	expectResponse("no response", 2)
}

// Every request to a closed port replaces the shared connection. Concurrent requests that are still using
// the old connection must nevertheless report ReasonRefused.
func TestConcurrentScrapesOfClosedPort(t *testing.T) {
	c := newTestCluster(t, config.Cluster{}, "http://127.0.0.1:1")

	var scrapers sync.WaitGroup
	for range 8 {
		scrapers.Go(func() {
			for range 100 {
				if reason, err := scrape(t, c, longTimeout); reason != ReasonRefused {
					t.Errorf("reason %q (%v), want refused", reason, err)
					return
				}
			}
		})
	}
	scrapers.Wait()
}

// clusterWithMetrics returns a cluster whose /metrics is served on a separate port, along with a counter of
// requests for /metrics.
func clusterWithMetrics(t *testing.T, server *fakeServer, text string) (*Cluster, *atomic.Int32) {
	t.Helper()
	var reads atomic.Int32
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			reads.Add(1)
			_, _ = io.WriteString(w, text)
		}
	}))
	t.Cleanup(web.Close)

	url := server.url()
	return newTestCluster(t, config.Cluster{MetricsURLs: map[string]string{url: web.URL}}, url), &reads
}

// Only /metrics can distinguish a defragmentation from a slow disk. Without /metrics, a stalled member is
// assumed to be defragmenting.
func TestDefragmentationDetection(t *testing.T) {
	const (
		inFlight = "process_start_time_seconds 1\netcd_disk_defrag_inflight 1\n"
		idle     = "process_start_time_seconds 1\netcd_disk_defrag_inflight 0\n"
	)

	for name, test := range map[string]struct {
		metrics           string
		options           ObserveOption
		want              Reason
		wantDefragmenting bool
	}{
		"defragmenting member": {
			metrics:           inFlight,
			want:              ReasonDefragmenting,
			wantDefragmenting: true,
		},
		"defragmenting member, with process metrics": {
			metrics:           inFlight,
			options:           WithProcessInfo,
			want:              ReasonDefragmenting,
			wantDefragmenting: true,
		},
		"slow member": {
			metrics:           idle,
			want:              ReasonTimeout,
			wantDefragmenting: true,
		},
		"slow member, with process metrics": {
			metrics:           idle,
			options:           WithProcessInfo,
			want:              ReasonTimeout,
			wantDefragmenting: false,
		},
		"process metrics are unavailable": {
			options:           WithProcessInfo,
			want:              ReasonTimeout,
			wantDefragmenting: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := startFake(t, nil)
			server.hook = hang("Status")
			c, _ := clusterWithMetrics(t, server, test.metrics)

			ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
			defer cancel()
			e := c.Observe(ctx, test.options).Endpoints[0]
			if e.FailureReason != test.want || e.Defragmenting() != test.wantDefragmenting || c.lastOutcome[e.URL].isDown {
				t.Errorf("got reason %q, defragmenting %t, and down %t; want %q, %t, and false",
					e.FailureReason, e.Defragmenting(), c.lastOutcome[e.URL].isDown, test.want, test.wantDefragmenting)
			}

			server.set(func() { server.hook = nil })
			if _, err := scrape(t, c, longTimeout); err != nil || server.conns.Load() != 1 {
				t.Errorf("after the recovery: got %d connections and error %v, want 1 and no error",
					server.conns.Load(), err)
			}
		})
	}
}

// The quota is read from /metrics, and then cached, only if Status does not include it (before etcd 3.6).
func TestMetricsAreReadOnlyForAnUnknownQuota(t *testing.T) {
	for name, test := range map[string]struct {
		inStatus  int64
		wantQuota int64
		wantReads int32
	}{
		"quota only in /metrics": {inStatus: 0, wantQuota: 100, wantReads: 1},
		"quota in Status":        {inStatus: 200, wantQuota: 200, wantReads: 0},
	} {
		server := startFake(t, nil)
		server.quota = test.inStatus
		c, reads := clusterWithMetrics(t, server, "etcd_server_quota_backend_bytes 100\n")

		for range 2 {
			e := c.Observe(t.Context(), 0).Endpoints[0]
			if e.Quota != test.wantQuota || reads.Load() != test.wantReads {
				t.Errorf("%s: got quota %d after %d requests, want %d after %d",
					name, e.Quota, reads.Load(), test.wantQuota, test.wantReads)
			}
		}
	}
}

// With the WithProcessInfo option, one read of /metrics per observation also supplies the quota.
func TestProcessesNeedOneReadOfMetrics(t *testing.T) {
	const metrics = "process_start_time_seconds 1\netcd_server_quota_backend_bytes 100\n"
	c, reads := clusterWithMetrics(t, startFake(t, nil), metrics)

	for i := range int32(2) {
		e := c.Observe(t.Context(), WithProcessInfo).Endpoints[0]
		if e.Quota != 100 || e.ProcessErr != nil || reads.Load() != i+1 {
			t.Errorf("got quota %d after %d requests (%v), want 100 after %d", e.Quota, reads.Load(), e.ProcessErr, i+1)
		}
	}
}

// The client used for elections verifies server_name and checks the addresses of discovered URLs.
func TestBalancedClient(t *testing.T) {
	ca := newAuthority(t, "ca")
	conf := ca.serverConfig(t, time.Now().Add(time.Hour), ca, "etcd.example.org")
	server := startFake(t, conf)
	forbidden := startFake(t, conf)

	cfg := ca.writeClientFiles(t, t.TempDir())
	cfg.TLS.ServerName = "etcd.example.org"
	c := newTestCluster(t, cfg, "https://"+server.address)

	var refused atomic.Bool
	url := "https://" + forbidden.address
	c.discovered = []string{url}
	c.clients[url] = c.newClient(url, func(netip.Addr) error {
		refused.Store(true)
		return errForbidden
	})

	client := must(c.NewBalancedClient(t.Context()))(t)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), longTimeout)
	defer cancel()
	if _, err := client.Get(ctx, "key"); err != nil {
		t.Error(err)
	}

	eventually(t, "the discovered address to be checked", refused.Load)
	if n := forbidden.conns.Load(); n > 0 {
		t.Errorf("%d connections to a forbidden address", n)
	}
}

// Requests that fail because the caller canceled the observation are neither counted nor logged.
func TestCancellationIsNotCountedAsFailure(t *testing.T) {
	server := startFake(t, nil)
	entered := make(chan struct{}, 10)
	server.hook = func(ctx context.Context, _ string) error {
		entered <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	}

	var log logBuffer
	c := newLoggingCluster(t, &log, config.Cluster{}, server.url())

	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-entered
		cancel()
	}()

	if err := c.Observe(ctx, 0).Endpoints[0].StatusErr; !errors.Is(err, context.Canceled) {
		t.Errorf("Status = %v, want %v", err, context.Canceled)
	}
	if len(c.rpcErrors()) > 0 || log.count("endpoint is down") > 0 {
		t.Errorf("the canceled requests were counted or logged: %v", c.rpcErrors())
	}
}

// A server can respond with any number as its status code. All undefined codes are counted as Unknown.
func TestUnknownCodes(t *testing.T) {
	server := startFake(t, nil)
	var n atomic.Uint32
	server.hook = func(context.Context, string) error { return status.Error(codes.Code(1000+n.Add(1)), "x\ny") }
	c := newTestCluster(t, config.Cluster{}, server.url())

	for range 3 {
		if reason, err := scrape(t, c, longTimeout); reason != ReasonOther {
			t.Errorf("reason %q (%v), want %q", reason, err, ReasonOther)
		}
	}

	if got := c.rpcErrors(); got[RPCErrorKey{Method: "Status", Code: "Unknown"}] != 3 {
		t.Errorf("got error counts %v, want 3 Status errors with the code Unknown", got)
	}
}

// Close stops all goroutines, whether an endpoint is up, refusing connections, or unresponsive.
func TestCloseStopsGoroutines(t *testing.T) {
	ca := newAuthority(t, "ca")
	server := startFake(t, ca.serverConfig(t, time.Now().Add(time.Hour), ca))
	hung := startTCPServer(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	before := runtime.NumGoroutine()

	endpoints := []string{"https://" + server.address, "https://127.0.0.1:1", "https://" + hung}
	cfg := ca.writeClientFiles(t, t.TempDir())
	cfg.Endpoints = endpoints

	var closing sync.WaitGroup
	for range 5 {
		c := NewCluster(cfg, slog.New(slog.DiscardHandler))
		for range 2 {
			_, _ = scrape(t, c, 50*time.Millisecond)
		}

		if _, err := c.Client(endpoints[0]).Status(t.Context()); err != nil {
			t.Fatal(err)
		}

		_, _ = c.Client(endpoints[0]).ServerTime(t.Context())

		// Close the cluster twice, concurrently with a request.
		closing.Go(c.Close)
		closing.Go(c.Close)
		_, _ = c.Client(endpoints[0]).Status(t.Context())
		closing.Wait()

		if _, err := c.Client(endpoints[0]).Status(t.Context()); !errors.Is(err, errClosed) {
			t.Errorf("Status after Close: %v", err)
		}
		if _, err := c.Client(endpoints[0]).ServerTime(t.Context()); !errors.Is(err, errClosed) {
			t.Errorf("ServerTime after Close: %v", err)
		}
	}

	server.stop() // its goroutines exit when the connections close
	eventually(t, "the goroutines to exit", func() bool { return runtime.NumGoroutine() <= before })
}
