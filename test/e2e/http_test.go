// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// TestClusters starts with one cluster, then adds and removes a second cluster by reloading.
func TestClusters(t *testing.T) {
	t.Parallel()
	plain := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	secure := startLab(t, lab.Options{Members: 1})
	a := plain.Endpoints()[0]
	b := secure.Endpoints()[0]
	oneCluster := fmt.Sprintf("clusters:\n  - {name: a, endpoints: [%s]}\n", a)
	twoClusters := oneCluster + fmt.Sprintf("  - {name: b, endpoints: [%s], tls: {ca_file: %s, cert_file: %s, key_file: %s}}\n",
		b, secure.CAFile(), secure.ClientCert(), secure.ClientKey())

	config := writeConfig(t, oneCluster)
	e := startExporter(t, "--config.file="+config)
	const lastReload = "exporter_config_last_reload_success_timestamp_seconds"
	s := e.scrape(t, "/metrics")
	startedAt := s.value(t, lastReload)
	check(t,
		s.up(a),
		e.get(t, "/probe?cluster=b").has(http.StatusNotFound, `"b"`, "a"),
		e.get(t, "/probe").has(http.StatusBadRequest),
		e.get(t, "/-/healthy").has(http.StatusOK),
		e.get(t, "/-/ready").has(http.StatusOK),
		e.get(t, "/-/ready", "Padding", strings.Repeat("x", 20<<10)).has(http.StatusRequestHeaderFieldsTooLarge),
	)

	write(t, config, twoClusters)
	check(t,
		e.reload(t).has(http.StatusOK),
		e.scrape(t, "/probe?cluster=a").up(a),
		e.scrape(t, "/probe?cluster=b").up(b),
		e.get(t, "/?cluster=a").has(http.StatusOK, a),
		e.get(t, "/?cluster=b").has(http.StatusOK, b),
	)

	// With several clusters, /metrics serves only the exporter's own metrics.
	s = e.scrape(t, "/metrics")
	check(t, s.has("endpoint_up none", "exporter_config_last_reload_successful 1", "etcd_exporter_build_info 1"))
	reloadedAt := s.value(t, lastReload)
	if reloadedAt <= startedAt {
		t.Errorf("the last reload was at %v, want a time after %v", reloadedAt, startedAt)
	}

	testScrapeTargets(t, e, b)

	// If the file is invalid, the previous configuration stays in use.
	write(t, config, strings.Replace(oneCluster, "{", "{nope: 1, ", 1))
	check(t, e.reload(t).has(http.StatusInternalServerError, "etcdops.yml:2", "nope"))
	must(t, e.Signal(syscall.SIGHUP))
	check(t,
		e.logged(t.Context(), 2, "level=error", "reload failed"),
		e.scrape(t, "/probe?cluster=b").up(b),
		e.scrape(t, "/metrics").has("exporter_config_last_reload_successful 0", fmt.Sprintf("%s %v", lastReload, reloadedAt)),
	)

	write(t, config, oneCluster)
	must(t, e.Signal(syscall.SIGHUP))
	await(t, "SIGHUP reloads the configuration", func() error {
		return e.get(t, "/probe?cluster=b").has(http.StatusNotFound)
	})
}

// testScrapeTargets checks the targets that Prometheus finds through service discovery, including
// etcd's own metrics. b is the endpoint of cluster b.
func testScrapeTargets(t *testing.T, e *exporter, b string) {
	check(t,
		e.get(t, "/sd").has(http.StatusOK, `"__metrics_path__":"/probe","__param_cluster":"b"`),
		e.get(t, "/sd/native").has(http.StatusOK, `"__param_url":"`+b+`"`),
	)

	check(t,
		e.get(t, "/native?cluster=b&url="+url.QueryEscape(b), "Accept-Encoding", "gzip").has(http.StatusOK, "\netcd_server_has_leader 1\n"),
		e.get(t, "/native?cluster=a&url="+b).has(http.StatusNotFound),
		e.get(t, "/native?cluster=b&url="+b+"/metrics").has(http.StatusNotFound),
	)

	s := e.scrape(t, "/probe?cluster=b&collect[]=health&collect[]=alarms")
	check(t, s.has("endpoint_up none"))
	if n := len(s.find("exporter_collector_success")); n != 2 {
		t.Errorf("%d collectors ran, want 2", n)
	}
}

// TestLoad sends concurrent scrapes, first on their own and then while the configuration is reloaded.
func TestLoad(t *testing.T) {
	t.Parallel()
	const (
		concurrency = 20
		waves       = 15
	)
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	member := l.Member(0)
	configText := func(probeKey int) string {
		return fmt.Sprintf("clusters: [{name: lab, endpoints: ['%s'], keyspaces: [], probe_key: key%d}]",
			member.ClientURL(), probeKey)
	}
	config := writeConfig(t, configText(0))
	e := startExporter(t, "--config.file="+config, "--web.enable-pprof")

	startWave := func() *errgroup.Group {
		var wave errgroup.Group
		for range concurrency {
			wave.Go(func() error {
				r, err := e.request(t.Context(), http.MethodGet, "/metrics")
				if err != nil {
					return err
				}
				return r.has(http.StatusOK, fmt.Sprintf("etcdops_endpoint_up{member=%q,url=%q} 1\n", member.Name(), member.ClientURL()))
			})
		}
		return &wave
	}
	must(t, startWave().Wait())
	goroutines := e.scrape(t, "/metrics").value(t, "go_goroutines")

	// Overlapping scrapes share one observation. Pausing the member forces the scrapes to overlap.
	const statusRequests = `grpc_server_started_total{grpc_method="Status"}`
	before := scrapeMember(t, l, member).sum(statusRequests)
	for range waves {
		must(t, member.Pause())
		wave := startWave()
		e.awaitGoroutines(t, concurrency, "net/http.(*conn).serve", "etcdops/collector.")
		must(t, member.Resume(), wave.Wait())
	}
	if sent := scrapeMember(t, l, member).sum(statusRequests) - before; sent < waves || sent > 2*waves {
		t.Errorf("%d waves of %d scrapes sent %v Status requests", waves, concurrency, sent)
	}

	// Each reload replaces the cluster while a wave is running. Reload only once per wave: more reloads
	// would exceed the limit on clusters that connect at the same time, and scrapes of a cluster that is
	// waiting its turn have no endpoint_up.
	for i := range waves {
		write(t, config, configText(i+1))
		wave := startWave()
		check(t, e.reload(t).has(http.StatusOK))
		check(t, wave.Wait())
	}

	const (
		goroutineSlack   = 10
		maxResidentBytes = 60 << 20
	)
	e.client.CloseIdleConnections()
	await(t, "the goroutines exit", func() error {
		if now := e.scrape(t, "/metrics").value(t, "go_goroutines"); now > goroutines+goroutineSlack {
			return fmt.Errorf("there are %v goroutines, up from %v", now, goroutines)
		}
		return nil
	})
	if resident := e.scrape(t, "/metrics").value(t, "process_resident_memory_bytes"); resident > maxResidentBytes {
		t.Errorf("the exporter uses %.0f MiB of memory", resident/(1<<20))
	}
}

// basicAuth is the Authorization header for prometheus:opensesame, the account that writeWebConfig sets up.
const basicAuth = "Basic cHJvbWV0aGV1czpvcGVuc2VzYW1l"

// writeWebConfig writes a server certificate and a web.yml to dir. The web.yml enables TLS and basic
// authentication. writeWebConfig returns the CA that issued the certificate.
func writeWebConfig(t *testing.T, dir string) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA("web CA")
	must(t, err)
	pair, err := ca.Server(pki.Spec{CommonName: "exporter", Hosts: pki.Loopback()})
	must(t, err)
	must(t, pair.Write(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")))

	write(t, filepath.Join(dir, "web.yml"), `tls_server_config: {cert_file: tls.crt, key_file: tls.key}
basic_auth_users: {prometheus: '$2a$04$bUK/bLqk2vrViGO7pQ2oNOFfDYM.m4W5BG3iBD3R051veWbkUaeOi'}
`)
	return ca
}

// useTLS makes the test connect to the exporter over HTTPS.
func (e *exporter) useTLS(ca *pki.CA) {
	e.URL = strings.Replace(e.URL, "http", "https", 1)
	e.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}
}

// TestWebConfig enables TLS and basic authentication with an exporter-toolkit web configuration.
func TestWebConfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca := writeWebConfig(t, dir)
	e := startExporter(t, "--etcd.endpoints=http://127.0.0.1:1", "--web.config.file="+filepath.Join(dir, "web.yml"))
	e.useTLS(ca)

	for _, path := range []string{"/metrics", "/probe?cluster=default", "/sd", "/native?cluster=default&url=x", "/"} {
		check(t, e.get(t, path).has(http.StatusUnauthorized))
	}
	check(t, e.get(t, "/sd", "Authorization", basicAuth).has(http.StatusOK, `"__scheme__":"https"`))
}

// TestReloadOrigin checks that a form on another website cannot trigger a reload.
func TestReloadOrigin(t *testing.T) {
	t.Parallel()
	config := writeConfig(t, "clusters: [{name: lab, endpoints: ['http://127.0.0.1:1']}]")
	e := startExporter(t, "--config.file="+config)

	for _, test := range []struct {
		name   string
		header http.Header
		want   int
	}{
		{name: "not a browser", header: http.Header{}, want: http.StatusOK},
		{name: "same origin", header: http.Header{"Origin": {e.URL}}, want: http.StatusOK},
		{name: "other origin", header: http.Header{"Origin": {"https://other.example"}}, want: http.StatusForbidden},
		{name: "opaque origin", header: http.Header{"Origin": {"null"}}, want: http.StatusForbidden},
		{name: "cross-site fetch", header: http.Header{"Sec-Fetch-Site": {"cross-site"}}, want: http.StatusForbidden},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, e.URL+"/-/reload", nil)
		must(t, err)
		request.Header = test.header

		response, err := http.DefaultClient.Do(request)
		must(t, err)
		must(t, response.Body.Close())
		if response.StatusCode != test.want {
			t.Errorf("%s: status %d, want %d", test.name, response.StatusCode, test.want)
		}
	}
}
