// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcdops/etcdops/internal/config"
)

func TestClientAnswers(t *testing.T) {
	server := startFake(t, nil)
	client := clusterAt(t, config.Cluster{ProbeKey: "health"}, "http://"+server.address).Client("http://" + server.address)
	s, err := client.Status(t.Context())
	if err != nil || s.Version != "3.6.16" || s.ClusterID != 7 || s.MemberID != 1 || s.Revision != 42 {
		t.Errorf("Status = %+v, %v", s, err)
	}
	for code, want := range map[error]error{
		rpctypes.ErrGRPCCompacted: ErrCompacted, rpctypes.ErrGRPCFutureRev: ErrFutureRevision,
		rpctypes.ErrGRPCPermissionDenied: ErrPermissionDenied, rpctypes.ErrGRPCNotSupportedForLearner: ErrLearner,
	} {
		server.set(func() { server.answer = func(context.Context, string) error { return code } })
		var e *Error
		if err := client.Read(t.Context(), false, 1); !errors.Is(err, want) || !errors.As(err, &e) || !e.Answered || e.Method != "Range" {
			t.Errorf("Read = %#v, want %v", err, want)
		}
	}
}

// Requests share one connection. There is none before the first request.
func TestClientConnectsOnce(t *testing.T) {
	server := startFake(t, nil)
	c := clusterAt(t, config.Cluster{}, "http://"+server.address)
	client := c.Client("http://" + server.address)
	if n := server.conns.n.Load(); n != 0 {
		t.Errorf("%d connections before the first request", n)
	}
	Each(make([]int, 20), func(int) struct{} {
		if _, err := client.Status(t.Context()); err != nil {
			t.Error(err)
		}
		return struct{}{}
	})
	if n := server.conns.n.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

// The next scrape reconnects, without a backoff.
func TestMemberRestarts(t *testing.T) {
	ca := newAuthority(t, "ca")
	conf := ca.server(t, time.Now().Add(time.Hour), ca)
	server := startFake(t, conf)
	c := clusterAt(t, ca.files(t, t.TempDir()), "https://"+server.address)
	if _, err := scrape(t, c, 2*time.Second); err != nil {
		t.Fatal(err)
	}
	server.stop()
	server.start(t, conf)
	_, _ = scrape(t, c, 2*time.Second) // may still use the lost connection
	if reason, err := scrape(t, c, 2*time.Second); err != nil {
		t.Errorf("second round after a restart: %s, %v", reason, err)
	}
	server.stop()
	for range 3 {
		start := time.Now()
		if reason, err := scrape(t, c, 5*time.Second); reason != ReasonRefused {
			t.Errorf("killed: %q, %v", reason, err)
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("a refused connection is reported after %s", took)
		}
	}
	server.start(t, conf)
	if reason, err := scrape(t, c, 2*time.Second); err != nil {
		t.Errorf("first round after it came back: %s, %v", reason, err)
	}
}

// A request gets its own result, even if another one fails and the connection is replaced.
func TestReconnectingCancelsNoRequest(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	client := clusterAt(t, config.Cluster{}, url).Client(url)

	arrived := make(chan struct{})
	release := make(chan struct{})
	answer := func(_ context.Context, method string) error {
		switch method {
		case "Status":
			close(arrived)
			<-release
		case "Range":
			return status.Error(codes.Unavailable, "connection lost")
		}
		return nil
	}
	server.set(func() { server.answer = answer })

	result := make(chan error, 1)
	go func() {
		_, err := client.Status(t.Context())
		result <- err
	}()
	<-arrived

	if err := client.Read(t.Context(), false, 0); err == nil {
		t.Error("Read succeeded")
	}
	if _, err := client.MemberList(t.Context()); err != nil {
		t.Error(err)
	}
	if n := server.conns.n.Load(); n != 2 {
		t.Errorf("%d connections, want 2", n)
	}

	close(release)
	if err := <-result; err != nil {
		t.Errorf("the request on the old connection failed: %v", err)
	}
}

// Every request to a closed port replaces the connection that the others are using.
func TestConcurrentScrapesOfClosedPort(t *testing.T) {
	c := clusterAt(t, config.Cluster{}, "http://127.0.0.1:1")

	var scrapers sync.WaitGroup
	for range 8 {
		scrapers.Go(func() {
			for range 100 {
				if reason, err := scrape(t, c, time.Minute); reason != ReasonRefused {
					t.Errorf("reason %q (%v), want refused", reason, err)
					return
				}
			}
		})
	}
	scrapers.Wait()
}

// If only one kind of request hangs, the connection stays.
func TestDefragmentingMemberKeepsItsConnection(t *testing.T) {
	server := startFake(t, nil)
	c := clusterAt(t, config.Cluster{}, "http://"+server.address)
	if _, err := scrape(t, c, time.Second); err != nil {
		t.Fatal(err)
	}
	server.set(func() { server.answer = hang("Status") })
	if reason, err := scrape(t, c, 300*time.Millisecond); reason != ReasonDefragmenting {
		t.Errorf("reason %q (%v), want defragmenting", reason, err)
	}
	server.set(func() { server.answer = nil })
	if _, err := scrape(t, c, time.Second); err != nil {
		t.Error(err)
	}
	if n := server.conns.n.Load(); n > 3 { // gRPC, and HTTP that this server refuses
		t.Errorf("%d connections: that of gRPC was closed", n)
	}
}

func TestCanceledObservationIsNoFailure(t *testing.T) {
	server := startFake(t, nil)
	entered := make(chan struct{}, 10)
	server.answer = func(ctx context.Context, _ string) error {
		entered <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	}
	var log logged
	c := loggingCluster(t, &log, config.Cluster{}, "http://"+server.address)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-entered
		cancel()
	}()
	if err := c.Observe(ctx, 0).Endpoints[0].StatusErr; !errors.Is(err, context.Canceled) {
		t.Errorf("Status = %v", err)
	}
	if len(c.rpcErrors()) > 0 || log.count("endpoint is down") > 0 {
		t.Errorf("errors are counted or logged: %v", c.rpcErrors())
	}
}

// A server can answer with any number as its code. All unknown ones are counted as Unknown.
func TestUnknownCodes(t *testing.T) {
	server := startFake(t, nil)
	var n atomic.Uint32
	server.answer = func(context.Context, string) error { return status.Error(codes.Code(1000+n.Add(1)), "x\ny") }
	c := clusterAt(t, config.Cluster{}, "http://"+server.address)
	for range 3 {
		if reason, err := scrape(t, c, time.Second); reason != ReasonOther {
			t.Errorf("reason %q, %v", reason, err)
		}
	}
	if got := c.rpcErrors(); got[Call{"Status", "Unknown"}] != 3 {
		t.Errorf("errors = %v", got)
	}
}

func TestCloseLeavesNothingBehind(t *testing.T) {
	ca := newAuthority(t, "ca")
	server := startFake(t, ca.server(t, time.Now().Add(time.Hour), ca))
	hung := startHostile(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	before := runtime.NumGoroutine()
	endpoints := []string{"https://" + server.address, "https://127.0.0.1:1", "https://" + hung}
	cfg := ca.files(t, t.TempDir())
	cfg.Endpoints = endpoints
	var closing sync.WaitGroup
	for range 5 {
		c := must(NewCluster(cfg, slog.New(slog.DiscardHandler)))(t)
		for range 2 {
			_, _ = scrape(t, c, 50*time.Millisecond)
		}
		if _, err := c.Client(endpoints[0]).Status(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, _ = c.Client(endpoints[0]).ServerTime(t.Context())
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
	server.stop() // its own goroutines end with the connections
	eventually(t, "the goroutines have ended", func() bool { return runtime.NumGoroutine() <= before })
}
