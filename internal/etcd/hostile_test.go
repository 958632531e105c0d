// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/internal/config"
)

// TestFailureReason: an endpoint that cannot be used fails with the right reason, at once if that
// is possible.
func TestFailureReason(t *testing.T) {
	ca := newAuthority(t, "ca")
	inAnHour := time.Now().Add(time.Hour)
	client := ca.files(t, t.TempDir())
	stranger := config.Cluster{TLS: config.TLS{CAFile: newAuthority(t, "stranger").files(t, t.TempDir()).TLS.CAFile}}
	named := client
	named.TLS.ServerName = "etcd.example.org"
	old := ca.server(t, inAnHour, nil)
	old.MinVersion, old.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
	secure, onOld, plain := startFake(t, ca.server(t, inAnHour, ca)), startFake(t, old), startFake(t, nil)
	byName := startFake(t, ca.server(t, inAnHour, nil, "etcd.example.org"))
	silent := startHostile(t, func(net.Conn) {})
	closing := startHostile(t, func(c net.Conn) { c.Close() })
	endless := startHostile(t, func(c net.Conn) { _, _ = io.Copy(c, endlessly("x")) })
	for _, test := range []struct {
		name string
		cfg  config.Cluster
		url  string
		want Reason
	}{
		{"nothing listens", client, "https://127.0.0.1:1", ReasonRefused},
		{"no such socket", config.Cluster{}, "unix:///no/such.sock", ReasonRefused},
		{"no such name", config.Cluster{}, "http://no-such-host.invalid:2379", ReasonDNS},
		{"silent", client, "https://" + silent, ReasonTimeout},
		{"closes connections", client, "https://" + closing, ReasonOther},
		{"endless answer", config.Cluster{}, "http://" + endless, ReasonOther},
		{"http:// to TLS", config.Cluster{}, "http://" + secure.address, ReasonTLS},
		{"https:// to plain", client, "https://" + plain.address, ReasonTLS},
		{"no client certificate", config.Cluster{TLS: config.TLS{CAFile: client.TLS.CAFile}}, "https://" + secure.address, ReasonTLS},
		{"unknown CA", stranger, "https://" + secure.address, ReasonTLS},
		{"wrong name", client, "https://" + byName.address, ReasonTLS},
		{"right server_name", named, "https://" + byName.address, ""},
		{"TLS 1.1 only", client, "https://" + onOld.address, ReasonTLS},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := clusterAt(t, test.cfg, test.url)
			for range 2 {
				start := time.Now()
				reason, err := scrape(t, c, 3*time.Second)
				if reason != test.want {
					t.Errorf("reason %q (%v), want %q", reason, err, test.want)
				}
				if took := time.Since(start); took > 5*time.Second {
					t.Errorf("took %s", took)
				}
			}
		})
	}
}

// endlessly repeats itself.
type endlessly string

func (e endlessly) Read(p []byte) (int, error) {
	n := copy(p, strings.Repeat(string(e), max(1, min(len(p), 4096)/len(e))))
	return n, nil
}

func TestMemberListIsBounded(t *testing.T) {
	server := startFake(t, nil)
	client := clusterAt(t, config.Cluster{}, "http://"+server.address).Client("http://" + server.address)
	for i := range maxRows / 4 {
		server.members = append(server.members, &pb.Member{ID: uint64(i + 1), PeerURLs: []string{"a"}, ClientURLs: []string{"b", "c"}})
	}
	if list, err := client.MemberList(t.Context()); err != nil || len(list.Members) != maxRows/4 {
		t.Errorf("%d members, %v", len(list.Members), err)
	}
	server.set(func() { server.members = append(server.members, &pb.Member{ID: 1}) })
	if _, err := client.MemberList(t.Context()); err == nil {
		t.Error("a list that is too long is accepted")
	}
	server.set(func() {
		server.members = []*pb.Member{{ID: 1, Name: strings.Repeat("x", maxAnswer)}}
	})
	if _, err := client.MemberList(t.Context()); Classify(err) != ReasonOther {
		t.Errorf("an answer that is too long: %v", err)
	}
}

// Environment variables that name a proxy are ignored.
func TestNoProxyVariableIsRead(t *testing.T) {
	proxy := startHostile(t, func(c net.Conn) { t.Error("the proxy got a request"); c.Close() })
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy", "ALL_PROXY", "grpc_proxy"} {
		t.Setenv(name, "http://"+proxy)
	}
	server := startFake(t, nil)
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	// Go uses no proxy for loopback addresses, so the name must not look like one.
	hosts := func(u string) string { return strings.Replace(u, "127.0.0.1", "127.0.0.1.", 1) }
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for _, u := range []string{"http://" + server.address, hosts("http://" + server.address), "http://etcd.invalid:2379", "https://etcd.invalid:2379"} {
		client := clusterAt(t, config.Cluster{}, u).Client(u)
		_, err := client.Status(ctx)
		_, timeErr := client.ServerTime(ctx)
		if u == "http://"+server.address && err != nil {
			t.Errorf("Status = %v (%v)", err, timeErr)
		}
	}
	u := "http://" + server.address
	client := clusterAt(t, config.Cluster{MetricsURLs: map[string]string{u: web.URL}}, u).Client(u)
	if _, err := client.ServerTime(ctx); err != nil {
		t.Error(err)
	}
}

// startHostile calls serve for each connection, and returns the address.
func startHostile(t *testing.T, serve func(net.Conn)) string {
	t.Helper()
	listener := listen(t, "127.0.0.1:0")
	var mu sync.Mutex
	var all []net.Conn
	t.Cleanup(func() {
		listener.Close()
		mu.Lock()
		defer mu.Unlock()
		for _, conn := range all {
			conn.Close()
		}
	})
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			all = append(all, conn)
			mu.Unlock()
			go serve(conn)
		}
	}()
	return listener.Addr().String()
}
