// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcdops/etcdops/internal/config"
)

// An unusable endpoint fails with a specific reason rather than simply timing out.
func TestFailureReason(t *testing.T) {
	ca := newAuthority(t, "ca")
	inAnHour := time.Now().Add(time.Hour)

	valid := ca.writeClientFiles(t, t.TempDir())
	otherCAFile := newAuthority(t, "other").writeClientFiles(t, t.TempDir()).TLS.CAFile
	otherCA := config.Cluster{TLS: config.TLS{CAFile: otherCAFile}}
	onlyCA := config.Cluster{TLS: config.TLS{CAFile: valid.TLS.CAFile}}
	withServerName := valid
	withServerName.TLS.ServerName = "etcd.example.org"

	oldTLS := ca.serverConfig(t, inAnHour, nil)
	oldTLS.MinVersion = tls.VersionTLS10
	oldTLS.MaxVersion = tls.VersionTLS11
	outdated := startFake(t, oldTLS)
	secure := startFake(t, ca.serverConfig(t, inAnHour, ca))
	plain := startFake(t, nil)
	otherName := startFake(t, ca.serverConfig(t, inAnHour, nil, "etcd.example.org"))

	silent := startTCPServer(t, func(net.Conn) {})
	closing := startTCPServer(t, func(c net.Conn) { c.Close() })
	endless := startTCPServer(t, func(c net.Conn) { _, _ = io.Copy(c, endlessReader("x")) })

	for _, test := range []struct {
		name string
		cfg  config.Cluster
		url  string
		want Reason
	}{
		{name: "nothing listens", cfg: valid, url: "https://127.0.0.1:1", want: ReasonRefused},
		{name: "no such socket", url: "unix:///no/such.sock", want: ReasonRefused},
		{name: "unknown host name", url: "http://no-such-host.invalid:2379", want: ReasonDNS},
		{name: "server never responds", cfg: valid, url: "https://" + silent, want: ReasonTimeout},
		{name: "server closes connections", cfg: valid, url: "https://" + closing, want: ReasonOther},
		{name: "endless response", url: "http://" + endless, want: ReasonNotEtcd},
		{name: "http:// to TLS", url: "http://" + secure.address, want: ReasonTLS},
		{name: "https:// to plain", cfg: valid, url: "https://" + plain.address, want: ReasonTLS},
		{name: "no client certificate", cfg: onlyCA, url: "https://" + secure.address, want: ReasonTLS},
		{name: "unknown CA", cfg: otherCA, url: "https://" + secure.address, want: ReasonTLS},
		{name: "certificate for another name", cfg: valid, url: "https://" + otherName.address, want: ReasonTLS},
		{name: "right server_name", cfg: withServerName, url: "https://" + otherName.address},
		{name: "TLS 1.1 only", cfg: valid, url: "https://" + outdated.address, want: ReasonTLS},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := newTestCluster(t, test.cfg, test.url)
			timeout := longTimeout
			if test.want == ReasonTimeout {
				timeout = hangTimeout
			}

			for range 2 {
				if reason, err := scrape(t, c, timeout); reason != test.want {
					t.Errorf("reason %q (%v), want %q", reason, err, test.want)
				}
			}
		})
	}
}

// endlessReader is a reader that repeats a string forever.
type endlessReader string

func (e endlessReader) Read(p []byte) (int, error) {
	const maxChunkBytes = 4096
	repeats := max(1, min(len(p), maxChunkBytes)/len(e))
	return copy(p, strings.Repeat(string(e), repeats)), nil
}

func TestMemberListIsBounded(t *testing.T) {
	server := startFake(t, nil)
	client := newTestClient(t, config.Cluster{}, server.url())

	// Fill the list exactly to the limit. Each member takes one row, plus one for each of its three URLs.
	const maxMembers = maxMemberListEntries / 4
	for i := range maxMembers {
		m := &pb.Member{ID: uint64(i + 1), PeerURLs: []string{"a"}, ClientURLs: []string{"b", "c"}}
		server.members = append(server.members, m)
	}
	list, err := client.MemberList(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(list.Members) != maxMembers {
		t.Errorf("%d members, want %d", len(list.Members), maxMembers)
	}

	server.set(func() { server.members = append(server.members, &pb.Member{ID: 1}) })
	if _, err := client.MemberList(t.Context()); err == nil {
		t.Error("a list with too many rows was accepted")
	}

	server.set(func() {
		server.members = []*pb.Member{{ID: 1, Name: strings.Repeat("x", maxResponseBytes)}}
	})
	if _, err := client.MemberList(t.Context()); Classify(err) != ReasonOther {
		t.Errorf("oversized response: %v", err)
	}
}

// Empty keys fit within the size limit of a response, but take a hundred times as much memory.
func TestNumberOfKeysIsBounded(t *testing.T) {
	server := startFake(t, nil)
	client := newTestClient(t, config.Cluster{}, server.url())

	emptyKeys := func(n int) []*mvccpb.KeyValue { return slices.Repeat([]*mvccpb.KeyValue{{}}, n) }
	longKeys := slices.Repeat([]*mvccpb.KeyValue{{Key: make([]byte, 100<<10)}}, 100)
	for name, test := range map[string]struct {
		request RangeRequest
		keys    []*mvccpb.KeyValue
		wantErr bool
	}{
		"full page of long keys": {request: RangeRequest{KeysOnly: true, Limit: 100}, keys: longKeys},
		"no limit":               {keys: emptyKeys(2 * maxResponseFields)},
		"more than the limit":    {request: RangeRequest{KeysOnly: true, Limit: 1}, keys: emptyKeys(100), wantErr: true},
		"too many without limit": {keys: emptyKeys(maxRangeFields + 1), wantErr: true},
		"keys in a count":        {request: RangeRequest{CountOnly: true}, keys: emptyKeys(maxResponseFields + 1), wantErr: true},
	} {
		server.set(func() { server.keys = test.keys })
		if _, err := client.Range(t.Context(), test.request); (err != nil) != test.wantErr {
			t.Errorf("%s: got error %v, want an error: %t", name, err, test.wantErr)
		}
	}

	server.watch = func(stream pb.Watch_WatchServer) error {
		if err := confirmWatch(stream); err != nil {
			return err
		}
		return stream.Send(&pb.WatchResponse{Events: slices.Repeat([]*mvccpb.Event{{}}, maxRangeFields+1)})
	}
	err := client.Watch(t.Context(), PrefixSpan(""), 0, func(WatchBatch) error { return errStopWatch })
	if err == nil || !strings.Contains(err.Error(), "entries") {
		t.Errorf("watch: got %v, want an error about the number of entries", err)
	}
}

// The proxy environment variables are ignored.
func TestNoProxyVariableIsRead(t *testing.T) {
	proxy := startTCPServer(t, func(c net.Conn) {
		t.Error("the proxy received a request")
		c.Close()
	})
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy", "ALL_PROXY", "grpc_proxy"} {
		t.Setenv(name, "http://"+proxy)
	}

	server := startFake(t, nil)
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()

	// Go never uses a proxy for loopback addresses, so also try a name that does not look like a loopback
	// address.
	disguised := strings.Replace(server.url(), "127.0.0.1", "127.0.0.1.", 1)
	for _, u := range []string{server.url(), disguised, "http://etcd.invalid:2379", "https://etcd.invalid:2379"} {
		client := newTestClient(t, config.Cluster{}, u)
		_, err := client.Status(t.Context())
		_, timeErr := client.ServerTime(t.Context())
		if u == server.url() && err != nil {
			t.Errorf("Status = %v (%v)", err, timeErr)
		}
	}

	client := newTestClient(t, config.Cluster{MetricsURLs: map[string]string{server.url(): web.URL}}, server.url())
	if _, err := client.ServerTime(t.Context()); err != nil {
		t.Error(err)
	}
}

// startTCPServer starts a TCP server that calls serve for each connection. It returns the server's address.
func startTCPServer(t *testing.T, serve func(net.Conn)) string {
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
