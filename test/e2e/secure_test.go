// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

const notAfter = "certificate_not_after_timestamp_seconds"

// expirySeries returns the expected series for a certificate with the given role.
func expirySeries(role string, at time.Time) string {
	return fmt.Sprintf("%s{role=%q} %d", notAfter, role, at.Unix())
}

// TestCertificates runs two members with bad server certificates, and renews certificates on both
// sides while the exporter is running.
func TestCertificates(t *testing.T) {
	t.Parallel()
	past := time.Now().Add(-time.Hour)
	future := time.Now().Add(100 * time.Hour)
	l := startLab(t, lab.Options{Member: map[int]lab.MemberOptions{
		1: {ServerCert: &lab.ServerCert{Spec: pki.Spec{NotAfter: future}, Foreign: true}},
		2: {ServerCert: &lab.ServerCert{Spec: pki.Spec{NotAfter: past}}},
	}})
	good := l.Member(0).ClientURL()
	foreign := l.Member(1).ClientURL()
	expired := l.Member(2).ClientURL()

	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.crt")
	cert := filepath.Join(dir, "client.crt")
	key := filepath.Join(dir, "client.key")
	write(t, ca, string(l.CA().PEM()))
	pair, err := l.CA().Client(pki.Spec{CommonName: "exporter", NotAfter: future})
	must(t, err, pair.Write(cert, key))

	e := startExporter(t,
		"--etcd.endpoints="+strings.Join(l.Endpoints(), ","),
		"--etcd.ca-file="+ca,
		"--etcd.cert-file="+cert,
		"--etcd.key-file="+key,
	)
	for range 2 { // the second scrape must not log the failures again
		s := e.scrape(t, "/metrics")
		check(t,
			s.up(good),
			s.failing(),
			s.down(foreign, "tls"),
			s.down(expired, "tls"),
			s.at(foreign, expirySeries("server", future)),
			s.at(expired, expirySeries("server", past)),
			s.has(expirySeries("client", future), `cluster_members{role="voter"} 3`),
		)
	}
	check(t,
		e.logged(t.Context(), 1, "endpoint is down", foreign, "reason=tls"),
		e.logged(t.Context(), 1, "endpoint is down", expired, "reason=tls"),
	)

	renewed, err := l.CA().Server(pki.Spec{CommonName: "renewed", Hosts: pki.Loopback()})
	must(t, err, renewed.Write(l.Member(2).ServerCert(), l.Member(2).ServerKey()))

	// While the key file is incomplete, the exporter keeps using the previous key.
	pair, err = l.CA().Client(pki.Spec{CommonName: "exporter", NotAfter: future.Add(time.Hour)})
	must(t, err)
	write(t, key, string(pair.Key[:100]))
	check(t, e.recovers(t, good), e.logged(t.Context(), 1, "failed to read credentials", key))

	// A file that would block its reader costs nothing either, and is reported.
	must(t, os.Remove(key), syscall.Mkfifo(key, 0o600))
	check(t,
		e.recovers(t, good),
		e.scrape(t, "/metrics").failing("tls"),
		e.get(t, "/sd/native").has(http.StatusOK, good),
		e.get(t, "/").has(http.StatusOK, "must be a regular file"),
	)
	must(t, os.Remove(key))

	// The exporter picks up the new files without a reload.
	must(t, pair.Write(cert, key))
	write(t, ca, string(l.CA().PEM())+string(l.ForeignCA().PEM()))
	check(t,
		e.recovers(t, l.Endpoints()...),
		e.logged(t.Context(), 1, "endpoint is up again", expired),
		e.scrape(t, "/metrics").has(expirySeries("client", future.Add(time.Hour))),
	)

	testClientTLSFlags(t, l, good)
}

// testClientTLSFlags starts exporters with correct and incorrect TLS flags. The member at url has a valid
// certificate.
func testClientTLSFlags(t *testing.T, l *lab.Lab, url string) {
	e := startExporter(t, append(flagsFor(l, url), "--etcd.server-name=localhost")...)
	check(t, e.scrape(t, "/metrics").up(url))

	expiredCert, expiredKey, err := l.IssueClient(pki.Spec{CommonName: "late", NotAfter: time.Now().Add(-time.Hour)})
	must(t, err)
	ca := "--etcd.ca-file=" + l.CAFile()
	cert := "--etcd.cert-file=" + l.ClientCert()
	key := "--etcd.key-file=" + l.ClientKey()

	for name, flags := range map[string][]string{
		"wrong CA":                   {"--etcd.ca-file=" + l.ForeignCAFile(), cert, key},
		"no client certificate":      {ca},
		"expired client certificate": {ca, "--etcd.cert-file=" + expiredCert, "--etcd.key-file=" + expiredKey},
		"wrong server name":          {ca, cert, key, "--etcd.server-name=other"},
	} {
		e := startExporter(t, append(flags, "--etcd.endpoints="+url)...)
		s := e.scrape(t, "/metrics")
		if err := s.down(url, "tls"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if n := len(s.find(notAfter + `{role="server"}`)); n != 1 {
			t.Errorf("%s: %d server certificates, want 1", name, n)
		}
	}
}

const (
	rootPassword  = "the-secret-of-root"
	firstPassword = "first-secret-of-reader"
	nextPassword  = "second-secret-of-reader"
	eventsPrefix  = "/registry/events/"
)

// TestAuth enables authentication while the exporter is running, with a user who may read one prefix.
func TestAuth(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.4.23", "3.5.35", "3.7.3"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			testAuth(t, version)
		})
	}
}

func testAuth(t *testing.T, version string) {
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
	url := l.Endpoints()[0]
	putKeys(t, l, eventsPrefix+"a/", 30)
	client, err := l.Client()
	must(t, err)
	_, err = client.Compact(t.Context(), 20)
	must(t, err)

	config := writeConfig(t, fmt.Sprintf(`clusters:
  - name: good
    endpoints: [%[1]s]
    probe_key: %[2]shealth
    auth: {username: reader, password_file: password}
    keyspaces: [{prefix: /registry/, interval: 1s}, {prefix: %[2]s, interval: 1s}]
  - {name: other_key, endpoints: [%[1]s], auth: {username: reader, password_file: password}, keyspaces: []}
  - {name: wrong_password, endpoints: [%[1]s], auth: {username: reader, password_file: wrong}, keyspaces: []}
  - {name: no_user, endpoints: [%[1]s], keyspaces: []}
`, url, eventsPrefix))
	passwordFile := filepath.Join(filepath.Dir(config), "password")
	write(t, passwordFile, firstPassword+"\n")
	write(t, filepath.Join(filepath.Dir(config), "wrong"), "wrong")
	e := startExporter(t, "--config.file="+config)

	accepted := func() error { return e.scrape(t, "/probe?cluster=good").up(url) }
	refused := func(cluster string) error {
		s := e.scrape(t, "/probe?cluster="+cluster)
		if version == "3.4.23" { // 3.4 requires authentication only for access to keys
			return errors.Join(
				s.at(url, "endpoint_up 1", "endpoint_healthy none"),
				s.has("cluster_has_quorum none", `exporter_collector_success{collector="health"} 0`),
			)
		}
		return s.down(url, "auth")
	}

	// Finish the first scrape of every cluster before enabling authentication.
	for _, cluster := range e.discoveredLabels(t, "cluster") {
		must(t, e.scrape(t, "/probe?cluster="+cluster).up(url))
	}
	must(t, l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Password: firstPassword, Prefix: eventsPrefix}))
	await(t, "the exporter authenticates", accepted)

	e.awaitSeries(t, "only the permitted prefix is counted", "/probe?cluster=good",
		fmt.Sprintf(`keyspace_group_keys{prefix=%q,group="a"} 30`, eventsPrefix),
		`keyspace_scan_success{prefix="/registry/"} 0`,
	)
	s := e.scrape(t, "/probe?cluster=good")
	check(t,
		s.failing("keyspace"),
		s.has("cluster_compact_revision 20"),
		e.logged(t.Context(), 1, "level=warn", "cluster=good", "permission denied"),
	)

	// A member that denies permission is healthy, but its compacted revision remains unknown.
	s = e.scrape(t, "/probe?cluster=other_key")
	check(t, s.up(url), s.failing("compaction"), s.has("exporter_rpc_errors_total none", "cluster_compact_revision none"))
	check(t, refused("wrong_password"), refused("no_user"))

	// Authenticate writes a raft entry, so the exporter requests only one token per connection.
	// The check is retried because a new member also writes a few entries of its own.
	await(t, "scrapes write no raft entries", func() error {
		before := scrapeMember(t, l, l.Member(0))
		for range 20 {
			must(t, accepted())
		}
		after := scrapeMember(t, l, l.Member(0))
		increase := func(selector string) float64 { return after.sum(selector) - before.sum(selector) }

		if n := increase(`grpc_server_started_total{grpc_method="Authenticate"}`); n > 1 {
			t.Fatalf("20 scrapes requested %v tokens", n)
		}
		if n := increase("etcd_server_proposals_committed_total"); n > 1 {
			return fmt.Errorf("20 scrapes wrote %v raft entries", n)
		}
		return nil
	})

	client, err = l.Client()
	must(t, err)
	_, err = client.UserChangePassword(t.Context(), "reader", nextPassword)
	must(t, err)
	await(t, "the old password is refused", func() error { return refused("good") })

	write(t, passwordFile, nextPassword+"\n")
	await(t, "the new password is accepted", accepted)

	_, err = client.AuthDisable(t.Context())
	must(t, err)
	await(t, "the exporter works without authentication", accepted)
	check(t, e.hides(t, rootPassword, firstPassword, nextPassword))
}

// TestAuthByCertificate authenticates with the common name of the client certificate as the etcd user.
func TestAuthByCertificate(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})
	url := l.Endpoints()[0]
	must(t, l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Prefix: "/registry/"}))
	cert, key, err := l.IssueClient(pki.Spec{CommonName: "reader"})
	must(t, err)

	e := startExporter(t,
		"--etcd.endpoints="+url,
		"--etcd.ca-file="+l.CAFile(),
		"--etcd.cert-file="+cert,
		"--etcd.key-file="+key,
		"--etcd.probe-key=/registry/health",
	)
	s := e.scrape(t, "/metrics")
	check(t, s.up(url), s.failing(), s.has("exporter_rpc_errors_total none"))

	// A client with a trusted certificate but no matching user may do everything except read keys.
	s = startExporter(t, append(flagsFor(l, url), "--no-collector.keyspace")...).scrape(t, "/metrics")
	check(t, s.up(url), s.failing("compaction"))
}
