// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
)

// address returns the host and port of a member without TLS.
func address(m *lab.Member) string { return strings.TrimPrefix(m.ClientURL(), "http://") }

// stallingProxy is a proxy in front of a member that holds back the responses to one gRPC method.
type stallingProxy struct {
	target    atomic.Pointer[lab.Member]
	reject    atomic.Bool   // fail the method without forwarding it
	responses chan struct{} // receives a value each time the member has responded
	release   chan struct{} // each value lets one response through
}

// interpose starts a proxy for the gRPC method whose full name ends with method, and puts it in place of the
// member's URL in the configuration.
func (c *cluster) interpose(m *lab.Member, method string) *stallingProxy {
	c.t.Helper()
	const backlog = 9 // arbitrary; keeps senders from blocking
	p := &stallingProxy{responses: make(chan struct{}, backlog), release: make(chan struct{}, backlog)}
	p.target.Store(m)

	rewrite := func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: address(p.target.Load())}) }
	httpProxy := &httputil.ReverseProxy{Rewrite: rewrite, ErrorLog: log.New(io.Discard, "", 0)}

	var h2c http.Protocols
	h2c.SetUnencryptedHTTP2(true)
	grpcProxy := &httputil.ReverseProxy{Rewrite: rewrite, ErrorLog: httpProxy.ErrorLog}
	grpcProxy.Transport = &http.Transport{Protocols: &h2c}
	grpcProxy.FlushInterval = -1 // flush after every write, as gRPC streams require
	grpcProxy.ModifyResponse = func(r *http.Response) error {
		if strings.HasSuffix(r.Request.URL.Path, method) {
			p.hold(r.Request.Context())
		}

		// gRPC sends an error as headers that end the stream. Once the proxy has flushed them, they no longer do.
		if status := r.Header["Grpc-Status"]; status != nil {
			r.Trailer = http.Header{"Grpc-Status": status, "Grpc-Message": r.Header["Grpc-Message"]}
			r.Header.Del("Grpc-Status")
			r.Header.Del("Grpc-Message")
		}
		return nil
	}

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case p.reject.Load() && strings.HasSuffix(r.URL.Path, method):
			http.Error(w, "rejected by the test", http.StatusBadRequest)
		case r.ProtoMajor == 2:
			grpcProxy.ServeHTTP(w, r)
		default:
			httpProxy.ServeHTTP(w, r)
		}
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	c.t.Cleanup(server.Close)

	edit(c.t, c.file, m.ClientURL(), server.URL)
	return p
}

// hold announces a response and blocks until the response is released or ctx is canceled.
func (p *stallingProxy) hold(ctx context.Context) {
	select {
	case p.responses <- struct{}{}:
	default: // the test is not counting responses
	}

	select {
	case <-p.release:
	case <-ctx.Done():
	}
}

// awaitResponse waits until the proxy is holding a response from the member.
func (p *stallingProxy) awaitResponse(t *testing.T) {
	t.Helper()
	select {
	case <-p.responses:
	case <-time.After(deadline):
		t.Fatal("the member did not respond")
	}
}

// holdFirstDelete lets transactions pass, such as the one that takes the lock, until the proxy is holding the response
// to one that has left fewer than the given number of events.
func (c *cluster) holdFirstDelete(p *stallingProxy, events int64) {
	c.t.Helper()
	for p.awaitResponse(c.t); c.count(eventsPrefix) == events; p.awaitResponse(c.t) {
		p.release <- struct{}{}
	}
}

// startLoadBalancer starts a TCP load balancer. choose returns the member for the nth connection.
func startLoadBalancer(t *testing.T, choose func(n int) *lab.Member) (url string) {
	t.Helper()
	ctx := t.Context()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	must(t, err)
	context.AfterFunc(ctx, func() { _ = listener.Close() })

	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}

	go func() {
		for i := 0; ; i++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}

			server, err := (&net.Dialer{}).DialContext(ctx, "tcp", address(choose(i)))
			if err != nil {
				_ = client.Close()
				continue
			}

			context.AfterFunc(ctx, func() {
				_ = client.Close()
				_ = server.Close()
			})
			go forward(client, server)
			go forward(server, client)
		}
	}()
	return "http://" + listener.Addr().String()
}
