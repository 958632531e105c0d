// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// Each step changes the credential files and reloads them. Valid changes take effect, whereas invalid files
// are logged once and leave the previous secrets in use.
func TestSecretsRotation(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, "first")
	cfg := ca.writeClientFiles(t, dir)
	cfg.Auth.Username = "root"
	cfg.Auth.PasswordFile = filepath.Join(dir, "password")
	writeFile(t, cfg.Auth.PasswordFile, []byte("secret\r\n"))

	var log bytes.Buffer
	c := newLoggingCluster(t, &log, cfg, "https://127.0.0.1:1")
	first, _ := c.currentSecrets()
	versions := []*secrets{first}

	// outcome is the expected state after a reload.
	type outcome struct {
		changed  bool // a change is logged
		failed   bool // a failure is logged
		version  int  // number of distinct secrets so far
		password string
	}
	reload := func(what string, want outcome) {
		t.Helper()
		log.Reset()
		c.reloadSecrets(t.Context())

		if strings.Contains(log.String(), "secret") {
			t.Errorf("%s: the log contains the password: %s", what, &log)
		}

		s := must(c.currentSecrets())(t)
		if s != versions[len(versions)-1] {
			versions = append(versions, s)
		}

		got := outcome{
			changed:  strings.Contains(log.String(), "reconnecting"),
			failed:   strings.Contains(log.String(), "failed"),
			version:  len(versions),
			password: s.password,
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", what, got, want)
		}
	}

	reload("first load", outcome{version: 1, password: "secret"})
	reload("unchanged files", outcome{version: 1, password: "secret"})

	cert, key := ca.issue(t, "second", time.Now().Add(time.Hour))
	writeFile(t, cfg.TLS.CertFile, cert)
	reload("new certificate with the old key", outcome{failed: true, version: 1, password: "secret"})
	reload("the same failure is not logged again", outcome{version: 1, password: "secret"})
	writeFile(t, cfg.TLS.KeyFile, key[:len(key)/2])
	reload("truncated key file", outcome{failed: true, version: 1, password: "secret"})
	writeFile(t, cfg.TLS.KeyFile, key)
	reload("new certificate and key", outcome{changed: true, version: 2, password: "secret"})
	if own, cas := c.secrets.clientChain, c.secrets.cas; own[0].Subject.CommonName != "second" || len(cas) != 1 {
		t.Errorf("got the certificate %v and %d CAs, want the second certificate and 1 CA", own[0].Subject, len(cas))
	}

	writeFile(t, cfg.Auth.PasswordFile, nil)
	reload("password file empty", outcome{failed: true, version: 2, password: "secret"})
	writeFile(t, cfg.Auth.PasswordFile, []byte("other"))
	reload("new password", outcome{changed: true, version: 3, password: "other"})

	writeFile(t, cfg.TLS.CAFile, ca.pem[:len(ca.pem)/2])
	reload("truncated CA file", outcome{failed: true, version: 3, password: "other"})
	if err := os.Remove(cfg.TLS.CAFile); err != nil {
		t.Fatal(err)
	}
	reload("no CA", outcome{failed: true, version: 3, password: "other"})
	reload("no CA, logged once", outcome{version: 3, password: "other"})

	writeFile(t, cfg.TLS.CAFile, ca.pem)
	reload("the old files again", outcome{version: 3, password: "other"})
	if err := os.Remove(cfg.TLS.CAFile); err != nil {
		t.Fatal(err)
	}
	reload("a new failure is logged again", outcome{failed: true, version: 3, password: "other"})
	writeFile(t, cfg.TLS.CAFile, append([]byte("a comment\n"), append(ca.pem, newAuthority(t, "next").pem...)...))
	reload("two CAs", outcome{changed: true, version: 4, password: "other"})
	if cas := c.secrets.cas; len(cas) != 2 {
		t.Errorf("%d CAs, want 2", len(cas))
	}
}

// If the credentials have never been loaded, every request fails, but the cause is logged only once.
func TestSecretsUnreadableFromTheStart(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*config.Cluster)
		want   Reason
	}{
		{name: "CA", change: func(c *config.Cluster) { c.TLS.CAFile = "missing" }, want: ReasonTLS},
		{name: "key", change: func(c *config.Cluster) { c.TLS.KeyFile = c.TLS.CAFile }, want: ReasonTLS},
		{
			name:   "password",
			change: func(c *config.Cluster) { c.Auth = config.Auth{Username: "root", PasswordFile: "missing"} },
			want:   ReasonAuth,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var log bytes.Buffer
			cfg := newAuthority(t, "ca").writeClientFiles(t, t.TempDir())
			test.change(&cfg)

			c := newLoggingCluster(t, &log, cfg, "https://127.0.0.1:1")
			for range 3 {
				if reason, err := scrape(t, c, longTimeout); reason != test.want {
					t.Errorf("reason %q (%v), want %q", reason, err, test.want)
				}
			}

			if n := strings.Count(log.String(), "failed to read credentials"); n != 1 {
				t.Errorf("the failure was logged %d times, want 1:\n%s", n, &log)
			}
		})
	}
}

// Rotating the credentials does not interrupt in-flight requests.
func TestRotationDoesNotFailRequestsUnderWay(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, "ca")
	server := startFake(t, ca.serverConfig(t, time.Now().Add(time.Hour), ca))

	// Hold the first Range request until the credentials have been rotated.
	entered := make(chan struct{})
	release := make(chan struct{})
	var holding atomic.Bool
	server.hook = func(_ context.Context, method string) error {
		if method == "Range" && holding.CompareAndSwap(false, true) {
			close(entered)
			<-release
		}
		return nil
	}

	c := newTestCluster(t, ca.writeClientFiles(t, dir), "https://"+server.address)
	ctx, cancel := context.WithTimeout(t.Context(), longTimeout)
	defer cancel()
	read := make(chan error, 1)
	go func() { read <- c.Observe(ctx, 0).Endpoints[0].ReadErr }()

	<-entered

	ca.writeClientFiles(t, dir) // writes a new key pair
	if _, err := scrape(t, c, longTimeout); err != nil {
		t.Fatal(err)
	}

	close(release)
	if err := <-read; err != nil {
		t.Errorf("the read failed: %v", err)
	}
	if len(c.rpcErrors()) > 0 {
		t.Errorf("errors were counted: %v", c.rpcErrors())
	}
}
