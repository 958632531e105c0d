// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

func TestSecretsRotation(t *testing.T) {
	dir, ca := t.TempDir(), newAuthority(t, "first")
	cfg := ca.files(t, dir)
	cfg.Auth.Username, cfg.Auth.PasswordFile = "root", filepath.Join(dir, "password")
	write(t, cfg.Auth.PasswordFile, []byte("secret\r\n"))
	var log bytes.Buffer
	c := loggingCluster(t, &log, cfg, "https://127.0.0.1:1")
	first, _ := c.currentSecrets()
	versions := []*secrets{first}
	step := func(what string, wantChanged, wantErr bool, version int, password string) {
		t.Helper()
		log.Reset()
		c.reloadSecrets()
		if changed, failed := strings.Contains(log.String(), "reconnecting"), strings.Contains(log.String(), "failed"); changed != wantChanged || failed != wantErr {
			t.Errorf("%s: changed %v, failed %v", what, changed, failed)
		}
		if strings.Contains(log.String(), "secret") {
			t.Errorf("%s: the log contains the password: %s", what, &log)
		}
		s, err := c.currentSecrets()
		if s != versions[len(versions)-1] {
			versions = append(versions, s)
		}
		if err != nil || len(versions) != version || s.password != password {
			t.Errorf("%s: version %d with %q, want %d with %q (%v)", what, len(versions), s.password, version, password, err)
		}
	}
	step("first", false, false, 1, "secret")
	step("same", false, false, 1, "secret")

	cert, key := ca.leaf(t, "second", time.Now().Add(time.Hour))
	write(t, cfg.TLS.CertFile, cert)
	step("certificate before its key", false, true, 1, "secret")
	step("logged once", false, false, 1, "secret")
	write(t, cfg.TLS.KeyFile, key[:len(key)/2])
	step("half a key", false, true, 1, "secret")
	write(t, cfg.TLS.KeyFile, key)
	step("both", true, false, 2, "secret")
	if own, cas := c.OwnCertificates(); own[0].Subject.CommonName != "second" || len(cas) != 1 {
		t.Errorf("leaf %v, %d CAs", own[0].Subject, len(cas))
	}

	write(t, cfg.Auth.PasswordFile, nil)
	step("password file empty", false, true, 2, "secret")
	write(t, cfg.Auth.PasswordFile, []byte("other"))
	step("password", true, false, 3, "other")

	write(t, cfg.TLS.CAFile, ca.pem[:len(ca.pem)/2])
	step("half a CA", false, true, 3, "other")
	if err := os.Remove(cfg.TLS.CAFile); err != nil {
		t.Fatal(err)
	}
	step("no CA", false, true, 3, "other")
	step("no CA, logged once", false, false, 3, "other")
	write(t, cfg.TLS.CAFile, ca.pem)
	step("the old files again", false, false, 3, "other")
	if err := os.Remove(cfg.TLS.CAFile); err != nil {
		t.Fatal(err)
	}
	step("no CA again is news again", false, true, 3, "other")
	write(t, cfg.TLS.CAFile, append([]byte("a comment\n"), append(ca.pem, newAuthority(t, "next").pem...)...))
	step("two CAs", true, false, 4, "other")
	if _, cas := c.OwnCertificates(); len(cas) != 2 {
		t.Errorf("%d CAs, want 2", len(cas))
	}
}

func TestSecretsUnreadableFromTheStart(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*config.Cluster)
		want   Reason
	}{
		{"CA", func(c *config.Cluster) { c.TLS.CAFile = "missing" }, ReasonTLS},
		{"key", func(c *config.Cluster) { c.TLS.KeyFile = c.TLS.CAFile }, ReasonTLS},
		{"password", func(c *config.Cluster) { c.Auth.Username, c.Auth.PasswordFile = "root", "missing" }, ReasonAuth},
	} {
		t.Run(test.name, func(t *testing.T) {
			var log bytes.Buffer
			cfg := newAuthority(t, "ca").files(t, t.TempDir())
			test.change(&cfg)
			c := loggingCluster(t, &log, cfg, "https://127.0.0.1:1")
			for range 3 {
				if reason, err := scrape(t, c, time.Second); reason != test.want {
					t.Errorf("reason %q (%v), want %q", reason, err, test.want)
				}
			}
			if n := strings.Count(log.String(), "failed to read credentials"); n != 1 {
				t.Errorf("logged %d times:\n%s", n, &log)
			}
		})
	}
}

// A rotation does not interrupt requests.
func TestRotationDoesNotFailRequestsUnderWay(t *testing.T) {
	dir, ca := t.TempDir(), newAuthority(t, "ca")
	server := startFake(t, ca.server(t, time.Now().Add(time.Hour), ca))
	entered, release, once := make(chan struct{}), make(chan struct{}), make(chan struct{}, 1)
	once <- struct{}{}
	server.answer = func(_ context.Context, method string) error {
		if method != "Range" {
			return nil
		}
		select {
		case <-once:
			close(entered)
			<-release
		default:
		}
		return nil
	}
	c := clusterAt(t, ca.files(t, dir), "https://"+server.address)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	read := make(chan error, 1)
	go func() { read <- c.Observe(ctx, 0).Endpoints[0].ReadErr }()
	<-entered
	ca.files(t, dir) // a new pair
	if _, err := scrape(t, c, 2*time.Second); err != nil {
		t.Fatal(err)
	}
	close(release)
	if err := <-read; err != nil {
		t.Errorf("the read failed: %v", err)
	}
	if len(c.rpcErrors()) > 0 {
		t.Errorf("errors are counted: %v", c.rpcErrors())
	}
}
