// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/internal/config"
)

func TestPolicyAccept(t *testing.T) {
	for _, test := range []struct {
		advertised string
		want       string // empty if the URL is rejected
		local      bool
		cidrs      string
	}{
		// Accepted URLs are normalized.
		{advertised: "https://10.0.0.1:2379", want: "https://10.0.0.1:2379"},
		{advertised: "https://10.0.0.1:2379/", want: "https://10.0.0.1:2379"},
		{advertised: "HTTPS://ETCD-1.Example.org.:2379", want: "https://etcd-1.example.org:2379"},
		{advertised: "https://etcd_1:2379", want: "https://etcd_1:2379"},
		{advertised: "https://[2001:DB8:0::1]:2379", want: "https://[2001:db8::1]:2379"},
		{advertised: "https://[::ffff:10.0.0.1]:2379", want: "https://10.0.0.1:2379"},
		{advertised: "https://[2001:db8::1%25eth0]:02379", want: "https://[2001:db8::1]:2379"},
		{advertised: "https://10.0.0.1:2379", want: "https://10.0.0.1:2379", cidrs: "10.0.0.0/8"},
		{advertised: "https://127.0.0.1:2379", want: "https://127.0.0.1:2379", local: true},
		{advertised: "https://localhost:2379", want: "https://localhost:2379", local: true},
		{advertised: "https://[::1]:2379", want: "https://[::1]:2379", local: true},

		// URLs that are not of the form https://host:port.
		{advertised: "http://10.0.0.1:2379"},
		{advertised: "unix://10.0.0.1:2379"},
		{advertised: "//10.0.0.1:2379"},
		{advertised: "https:10.0.0.1:2379"},
		{advertised: "https://10.0.0.1"},
		{advertised: "https://10.0.0.1:0"},
		{advertised: "https://10.0.0.1:65536"},
		{advertised: "https://:2379"},
		{advertised: "https://.:2379"},
		{advertised: "https://user@10.0.0.1:2379"},
		{advertised: "https://user:password@10.0.0.1:2379"},
		{advertised: "https://10.0.0.1:2379/latest/meta-data"},
		{advertised: "https://10.0.0.1:2379?x=y"},
		{advertised: "https://10.0.0.1:2379#x"},
		{advertised: "https://<b>:2379"},
		{advertised: "https://a,b:2379"},
		{advertised: "https://" + strings.Repeat("a", 300) + ":2379"},
		{advertised: "https://a b:2379"},
		{advertised: "\x00\xff"},

		// Link-local, unspecified, and multicast addresses are rejected even for a local member.
		{advertised: "https://169.254.169.254:80", local: true},
		{advertised: "https://[::ffff:169.254.169.254]:80", local: true},
		{advertised: "https://[fe80::1%25eth0]:2379", local: true},
		{advertised: "https://0.0.0.0:2379", local: true},
		{advertised: "https://[::]:2379", local: true},
		{advertised: "https://[::ffff:0.0.0.0]:2379", local: true},
		{advertised: "https://224.0.0.1:2379", local: true},
		{advertised: "https://[ff02::1]:2379", local: true},

		// Loopback addresses are rejected for a remote member.
		{advertised: "https://127.0.0.1:2379"},
		{advertised: "https://127.8.9.1:2379"},
		{advertised: "https://[::1]:2379"},
		{advertised: "https://[::ffff:127.0.0.1]:2379"},
		{advertised: "https://127.0.0.1.:2379"},
		{advertised: "https://LOCALHOST:2379"},
		{advertised: "https://localhost.:2379"},
		{advertised: "https://localhost..:2379"},
		{advertised: "https://x.localhost:2379"},

		// Addresses outside allow_cidrs.
		{advertised: "https://11.0.0.1:2379", cidrs: "10.0.0.0/8"},
		{advertised: "https://[::ffff:11.0.0.1]:2379", cidrs: "10.0.0.0/8"},
		{advertised: "https://127.0.0.1:2379", local: true, cidrs: "10.0.0.0/8"},
		{advertised: "https://[2001:db8::1]:2379", cidrs: "10.0.0.0/8"},
	} {
		cfg := config.Cluster{Endpoints: []string{"https://10.0.0.9:2379"}}
		if test.cidrs != "" {
			cfg.AllowCIDRs = []netip.Prefix{netip.MustParsePrefix(test.cidrs)}
		}

		u, err := newPolicy(&cfg).validateURL(test.advertised, test.local)
		got := ""
		if err == nil {
			got = u.String()
		}
		if got != test.want {
			t.Errorf("validateURL(%.60q, local %v, within %q) = %q, %v; want %q",
				test.advertised, test.local, test.cidrs, got, err, test.want)
		}
	}
}

// If endpoints with both schemes are configured, only https URLs are accepted.
func TestPolicyScheme(t *testing.T) {
	for name, test := range map[string]struct {
		endpoints []string
		wantHTTP  bool
		wantHTTPS bool
	}{
		"only http":    {endpoints: []string{"http://a:1"}, wantHTTP: true},
		"only https":   {endpoints: []string{"https://a:1"}, wantHTTPS: true},
		"both schemes": {endpoints: []string{"http://a:1", "https://b:1"}, wantHTTPS: true},
	} {
		p := newPolicy(&config.Cluster{Endpoints: test.endpoints})

		_, httpErr := p.validateURL("http://c:1", false)
		_, httpsErr := p.validateURL("https://c:1", false)
		acceptsHTTP := httpErr == nil
		acceptsHTTPS := httpsErr == nil
		if acceptsHTTP != test.wantHTTP || acceptsHTTPS != test.wantHTTPS {
			t.Errorf("%s: got error %v for http and %v for https", name, httpErr, httpsErr)
		}
	}
}

func TestLocality(t *testing.T) {
	remote := Member{ID: 1, PeerURLs: []string{"https://10.0.0.1:2380"}}
	local := Member{ID: 2, PeerURLs: []string{"https://127.0.0.1:2380"}}
	otherLocal := Member{ID: 3, PeerURLs: []string{"https://localhost:22380"}}

	for _, test := range []struct {
		name       string
		members    []Member
		lastMember map[string]uint64
		member     Member
		want       bool
	}{
		{
			name:       "the member responded at a loopback endpoint",
			members:    []Member{remote, local},
			lastMember: map[string]uint64{"https://127.0.0.1:2379": 1},
			member:     remote,
			want:       true,
		},
		{
			name:       "loopback peer URLs alone do not make a member local",
			members:    []Member{remote, local},
			lastMember: map[string]uint64{"https://127.0.0.1:2379": 1},
			member:     local,
			want:       false,
		},
		{
			name:       "the whole cluster is local",
			members:    []Member{local, otherLocal},
			lastMember: map[string]uint64{"https://localhost:2379": 2},
			member:     otherLocal,
			want:       true,
		},
		{
			name:       "no endpoint is a loopback address",
			members:    []Member{local, otherLocal},
			lastMember: map[string]uint64{"https://10.0.0.1:2379": 2},
			member:     otherLocal,
			want:       false,
		},
		{
			name:       "a member has no peer URLs",
			members:    []Member{local, {ID: 4}},
			lastMember: map[string]uint64{"https://127.0.0.1:2379": 2},
			member:     Member{ID: 4},
			want:       false,
		},
	} {
		c := &Cluster{lastList: &MemberList{Members: test.members}, lastMember: test.lastMember}
		if got := c.isLocal(test.member.ID); got != test.want {
			t.Errorf("%s: isLocal = %t, want %t", test.name, got, test.want)
		}
	}
}

// Discovery adds endpoints for new client URLs, keeps the clients of unchanged URLs, and removes endpoints
// that are no longer advertised.
func TestDiscoverAddsAndRemovesEndpoints(t *testing.T) {
	var log bytes.Buffer
	c := newLoggingCluster(t, &log, config.Cluster{Discover: true}, "http://10.0.0.1:2379")
	list := func(urls ...string) *MemberList {
		return &MemberList{Members: []Member{{ID: 1, Name: "a", ClientURLs: urls}}}
	}

	c.discover(list(
		"http://10.0.0.1:2379", // configured
		"http://10.0.0.2:2379",
		"http://10.0.0.2:2379",  // duplicate
		"http://127.0.0.1:1",    // loopback
		"https://10.0.0.3:2379", // different scheme
	))
	want := "[{http://10.0.0.1:2379 false } {http://10.0.0.2:2379 true a}]"
	if got := fmt.Sprint(c.Endpoints()); got != want {
		t.Errorf("endpoints = %s, want %s", got, want)
	}

	kept := c.Client("http://10.0.0.2:2379")
	c.discover(list("http://10.0.0.2:2379", "http://127.0.0.1:1"))
	if c.Client("http://10.0.0.2:2379") != kept {
		t.Error("the client of an unchanged endpoint was replaced")
	}

	c.lastOutcome["http://10.0.0.2:2379"] = outcome{failure: ReasonOther}
	c.lastMember["http://10.0.0.2:2379"] = 1
	c.discover(list("http://10.0.0.4:2379"))
	if c.Client("http://10.0.0.2:2379") != nil || c.Client("http://10.0.0.1:2379") == nil {
		t.Error("discovery must drop removed endpoints and keep configured endpoints")
	}
	if len(c.lastMember)+len(c.lastOutcome) != 0 {
		t.Errorf("state of removed endpoints was kept: %v %v", c.lastMember, c.lastOutcome)
	}
	if _, err := kept.Status(t.Context()); !errors.Is(err, errClosed) {
		t.Errorf("Status of a removed endpoint: got %v, want %v", err, errClosed)
	}

	if n := strings.Count(log.String(), "is not used"); n != 2 {
		t.Errorf("%d rejections were logged, want one for each of the two URLs:\n%s", n, &log)
	}
}

// An advertised host name may resolve to a loopback address only after its member is known to be local.
func TestDiscoverWithMemberThatBecomesLocal(t *testing.T) {
	c := newTestCluster(t, config.Cluster{Discover: true}, "http://127.0.0.1:2379")
	list := &MemberList{Members: []Member{{
		ID:         1,
		Name:       "a",
		PeerURLs:   []string{"http://10.0.0.1:2380"},
		ClientURLs: []string{"http://this-host:2379"},
	}}}
	loopback := netip.MustParseAddr("127.0.1.1") // what this-host resolves to on Debian

	c.discover(list)
	if err := c.Client("http://this-host:2379").dialer.validateAddress(loopback); !errors.Is(err, errForbidden) {
		t.Errorf("remote member at a loopback address: got %v, want %v", err, errForbidden)
	}

	c.lastMember = map[string]uint64{"http://127.0.0.1:2379": 1}
	c.discover(list)
	if err := c.addressValidator(1)(loopback); err != nil {
		t.Errorf("local member at a loopback address: %v", err)
	}
	if got := c.Endpoints(); len(got) != 1 {
		t.Errorf("the member has the endpoints %v, want only the configured one", got)
	}
}

// allow_cidrs also applies to the addresses that a discovered host name resolves to.
func TestDiscoveredNameToForbiddenAddress(t *testing.T) {
	server := startFake(t, nil)
	_, port, _ := strings.Cut(server.address, ":")
	cfg := config.Cluster{Discover: true, AllowCIDRs: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
	c := newTestCluster(t, cfg, "http://127.0.0.1:1")

	list := &MemberList{Members: []Member{{ID: 1, Name: "a", ClientURLs: []string{"http://localhost:" + port}}}}
	c.lastMember = map[string]uint64{"http://127.0.0.1:1": 1}
	c.isLoadBalancer["http://127.0.0.1:1"] = true // otherwise, the member needs no other endpoint
	c.discover(list)

	client := c.Client("http://localhost:" + port)
	if client == nil {
		t.Fatal("the URL was not discovered")
	}

	if _, err := client.Status(t.Context()); err == nil || !strings.Contains(err.Error(), errForbidden.Error()) {
		t.Errorf("Status = %v, want %v", err, errForbidden)
	}
	if _, err := client.ServerTime(t.Context()); !errors.Is(err, errForbidden) {
		t.Errorf("ServerTime = %v, want %v", err, errForbidden)
	}
	if n := server.conns.Load(); n != 0 {
		t.Errorf("%d connections to a forbidden address", n)
	}
}

// A peer certificate is reported even if it has expired and the peer rejects the client certificate. Peer
// URLs other than https://host:port are skipped.
func TestPeerCertificates(t *testing.T) {
	ca := newAuthority(t, "peers")
	peer := startFake(t, ca.serverConfig(t, time.Now().Add(-time.Minute), newAuthority(t, "strangers")))

	server := startFake(t, nil)
	m := member(1, "a", server.url())
	m.PeerURLs = []string{"https://" + peer.address, "http://127.0.0.1:1", "https://127.0.0.1", "\x00", ""}
	server.members = []*pb.Member{m}

	c := newTestCluster(t, config.Cluster{}, server.url())
	certificates := func() []Certificate { return c.Observe(t.Context(), WithCertificates).Certificates }
	for range 2 { // the second result is cached
		got := certificates()
		if len(got) != 1 || got[0].URL != m.PeerURLs[0] || !got[0].NotAfter.Before(time.Now()) {
			t.Errorf("want the expired certificate, got %v", got)
		}
	}

	if n := peer.conns.Load(); n != 1 {
		t.Errorf("%d handshakes, want 1", n)
	}

	// The number of peer URLs is limited.
	server.set(func() {
		for i := range 2 * maxDiscovered {
			m.PeerURLs = append(m.PeerURLs, fmt.Sprintf("https://169.254.0.%d:2380", i))
		}
	})
	certificates()
	if len(c.peerCertificates) != maxDiscovered {
		t.Errorf("%d peer URLs, want %d", len(c.peerCertificates), maxDiscovered)
	}
}
