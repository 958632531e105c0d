// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdops/etcdops/internal/config"
)

// startFakeWithAuth starts a server that requires a password. It also returns a configuration with that
// password.
func startFakeWithAuth(t *testing.T) (*fakeServer, config.Cluster) {
	t.Helper()
	server := startFake(t, nil)
	server.password = "secret"

	password := filepath.Join(t.TempDir(), "password")
	writeFile(t, password, []byte("secret\n"))
	return server, config.Cluster{Auth: config.Auth{Username: "root", PasswordFile: password}}
}

// expectReadsSucceed sends many concurrent requests and expects all of them to succeed.
func expectReadsSucceed(t *testing.T, client *Client) {
	t.Helper()
	for _, err := range concurrently(16, func() error { return client.ReadProbeKey(t.Context(), linearizableRead, 0) }) {
		if err != nil {
			t.Error(err)
		}
	}
}

// Concurrent requests share one login, both initially and after the token expires.
func TestTokenIsShared(t *testing.T) {
	server, cfg := startFakeWithAuth(t)
	client := newTestClient(t, cfg, server.url())

	expectReadsSucceed(t, client)
	expectReadsSucceed(t, client)
	if n := server.callCount("Authenticate"); n != 1 {
		t.Errorf("%d Authenticate calls, want 1", n)
	}

	for range 3 {
		before := server.callCount("Authenticate")
		server.set(func() { server.token = "another" }) // expires the client's token
		expectReadsSucceed(t, client)
		if n := server.callCount("Authenticate") - before; n != 1 {
			t.Errorf("a stale token was renewed %d times, want 1", n)
		}
	}

	if n := server.conns.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

// If the password is changed only in etcd, requests keep failing. They must not be sent without a token,
// because etcd could then fall back to the user in the client certificate.
func TestPasswordIsChanged(t *testing.T) {
	server, cfg := startFakeWithAuth(t)
	c := newTestCluster(t, cfg, server.url())
	client := c.Client(server.url())
	expectReadsSucceed(t, client)

	server.set(func() {
		server.password = "changed"
		server.token = "another"
		server.certAuth = true
	})
	for range 3 {
		for _, err := range concurrently(16, func() error { return client.ReadProbeKey(t.Context(), linearizableRead, 0) }) {
			if Classify(err) != ReasonAuth {
				t.Errorf("got %v, want an authentication error", err)
			}
		}
	}

	writeFile(t, cfg.Auth.PasswordFile, []byte("changed"))
	c.reloadSecrets(t.Context())
	expectReadsSucceed(t, client)
}

// Without a quorum, etcd cannot issue a token, but Status does not need a token and must still succeed.
func TestStatusWithoutToken(t *testing.T) {
	t.Parallel()
	for name, hook := range map[string]func(context.Context, string) error{
		"Authenticate hangs": hang("Authenticate"),
		"Authenticate fails": func(_ context.Context, method string) error {
			if method == "Authenticate" {
				return rpctypes.ErrGRPCNoLeader
			}
			return nil
		},
	} {
		server, cfg := startFakeWithAuth(t)
		server.hook = hook
		c := newTestCluster(t, cfg, server.url())
		for range 2 {
			if reason, err := scrape(t, c, hangTimeout); err != nil {
				t.Errorf("%s: Status failed with reason %q: %v", name, reason, err)
			}
		}

		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if err := c.Client(server.url()).ReadProbeKey(ctx, linearizableRead, 0); err == nil {
			t.Errorf("%s: a read succeeded without a token", name)
		}

		server.set(func() { server.hook = nil }) // there is a leader again
		if err := c.Client(server.url()).ReadProbeKey(t.Context(), linearizableRead, 0); err != nil {
			t.Errorf("%s: the read failed after the recovery: %v", name, err)
		}
	}
}

func TestPasswordOnlyOverVerifiedTLS(t *testing.T) {
	ca := newAuthority(t, "ca")
	server := startFake(t, ca.serverConfig(t, time.Now().Add(time.Hour), nil))
	server.password = "secret"

	_, cfg := startFakeWithAuth(t)
	cfg.TLS.InsecureSkipVerify = true
	c := newTestCluster(t, cfg, "https://"+server.address)

	if reason, err := scrape(t, c, longTimeout); reason != ReasonAuth {
		t.Errorf("reason %q (%v), want %q", reason, err, ReasonAuth)
	}
	if n := server.callCount("Authenticate"); n != 0 {
		t.Errorf("the password was sent %d times", n)
	}
}

// With --client-cert-auth, a member rejects requests while a role is changing. The client retries those
// requests.
func TestRoleChanges(t *testing.T) {
	server := startFake(t, nil)
	client := newTestClient(t, config.Cluster{}, server.url())

	server.hook = func(context.Context, string) error {
		if server.callCount("Range") < 3 { // only the last of three attempts succeeds
			return rpctypes.ErrGRPCAuthOldRevision
		}
		return nil
	}

	if err := client.ReadProbeKey(t.Context(), serializableRead, 0); err != nil {
		t.Error(err)
	}
}
