// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/pki"
)

// TestClusters configures one cluster, then two, by reloads.
func TestClusters(t *testing.T) {
	t.Parallel()
	first, second := startLab(t, lab.Options{Members: 1, TLS: lab.Plain}), startLab(t, lab.Options{Members: 1})
	a, b := first.Endpoints()[0], second.Endpoints()[0]
	config := filepath.Join(t.TempDir(), "etcdops.yml")
	one := fmt.Sprintf("clusters:\n  - {name: a, endpoints: [%s]}\n", a)
	two := one + fmt.Sprintf("  - {name: b, endpoints: [%s], tls: {ca_file: %s, cert_file: %s, key_file: %s}}\n", b, second.CAFile(), second.ClientCert(), second.ClientKey())
	write(t, config, one)
	e := startExporter(t, "--config.file="+config)
	const loaded = "exporter_config_last_reload_success_timestamp_seconds"
	s := e.scrape(t, "/metrics")
	began := s.value(t, loaded)
	check(t, s.up(a), e.get(t, "/probe?cluster=b").has(404, `"b"`, "a"), e.get(t, "/probe").has(400), e.get(t, "/-/healthy").has(200), e.get(t, "/-/ready").has(200))

	write(t, config, two)
	check(t, e.reload(t).has(200), e.scrape(t, "/probe?cluster=a").up(a), e.scrape(t, "/probe?cluster=b").up(b), e.get(t, "/?cluster=a").has(200, a), e.get(t, "/?cluster=b").has(200, b))
	s = e.scrape(t, "/metrics") // with several clusters it has only the exporter's own metrics
	check(t, s.has("endpoint_up none", "exporter_config_last_reload_successful 1"))
	now := s.value(t, loaded)
	if now <= began || len(s.find("etcd_exporter_build_info")) != 1 {
		t.Errorf("last reload at %v, before at %v; build info %v", now, began, s.find("etcd_exporter_build_info"))
	}

	// Prometheus finds the metrics by service discovery, including those that etcd serves itself.
	check(t, e.get(t, "/sd").has(200, `"__metrics_path__":"/probe","__param_cluster":"b"`), e.get(t, "/sd/native").has(200, `"__param_url":"`+b+`"`))
	a1 := e.get(t, "/native?cluster=b&url="+url.QueryEscape(b))
	check(t, a1.has(200, "\netcd_server_has_leader 1\n"), e.get(t, "/native?cluster=a&url="+b).has(404), e.get(t, "/native?cluster=b&url="+b+"/metrics").has(404))
	if packed := e.get(t, "/native?cluster=b&url="+b, "Accept-Encoding", "gzip"); packed.header.Get("Content-Encoding") != "gzip" || len(packed.body) > len(a1.body)/2 {
		t.Errorf("%d bytes, encoded as %q", len(packed.body), packed.header.Get("Content-Encoding"))
	}
	s = e.scrape(t, "/probe?cluster=b&collect[]=health&collect[]=alarms")
	if n := len(s.find("exporter_collector_success")); n != 2 || s.has("endpoint_up none") != nil {
		t.Errorf("%d collectors ran, want 2", n)
	}

	// A file with an error keeps the old configuration.
	write(t, config, strings.Replace(one, "{", "{nope: 1, ", 1))
	check(t, e.reload(t).has(500, "etcdops.yml:2", "nope"))
	must(t, e.Signal(syscall.SIGHUP))
	check(t, e.logged(t.Context(), 2, "level=error", "reload failed"), e.scrape(t, "/probe?cluster=b").up(b),
		e.scrape(t, "/metrics").has("exporter_config_last_reload_successful 0", fmt.Sprintf("%s %v", loaded, now)))
	write(t, config, one)
	must(t, e.Signal(syscall.SIGHUP))
	await(t, "SIGHUP reloads", func() error { return e.get(t, "/probe?cluster=b").has(404) })
}

// TestLoad scrapes in parallel while the configuration is reloaded.
func TestLoad(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, Version: "3.6.16", TLS: lab.Plain})
	endpoint, config := l.Endpoints()[0], filepath.Join(t.TempDir(), "etcdops.yml")
	text := fmt.Sprintf("clusters:\n  - name: lab\n    endpoints: [%s]\n    keyspaces: []\n    probe_key: key", endpoint)
	write(t, config, text+"\n")
	e := startExporter(t, "--config.file="+config)
	const together, waves = 20, 15
	scrape := func() {
		t.Helper()
		var group errgroup.Group
		for range together {
			group.Go(func() error {
				a, err := e.request(t.Context(), http.MethodGet, "/metrics")
				if err == nil {
					err = a.has(200, fmt.Sprintf("etcdops_endpoint_up{url=%q} 1\n", endpoint))
				}
				return err
			})
		}
		must(t, group.Wait())
	}
	scrape()
	goroutines := e.scrape(t, "/metrics").value(t, "go_goroutines")
	const status = `grpc_server_started_total{grpc_method="Status"}`
	before := native(t, l, l.Member(0)).sum(status)
	for range waves {
		scrape()
	}
	// At best, scrapes that arrive together share one observation.
	if asked := native(t, l, l.Member(0)).sum(status) - before; asked < waves || asked > waves*together/2 {
		t.Errorf("%d scrapes, %d at a time, sent %v Status requests", waves*together, together, asked)
	}
	var reloads sync.WaitGroup
	reloads.Go(func() {
		for i := range waves {
			write(t, config, fmt.Sprintf("%s%d\n", text, i))
			check(t, e.reload(t).has(200))
		}
	})
	for range waves {
		scrape()
	}
	reloads.Wait()
	e.client.CloseIdleConnections()
	await(t, "goroutines end", func() error {
		if now := e.scrape(t, "/metrics").value(t, "go_goroutines"); now > goroutines+10 {
			return fmt.Errorf("%v goroutines, %v before", now, goroutines)
		}
		return nil
	})
	if resident := e.scrape(t, "/metrics").value(t, "process_resident_memory_bytes"); resident > 60<<20 {
		t.Errorf("%.0f MiB resident", resident/(1<<20))
	}
}

// TestWebConfig serves over TLS and requires a password, as the exporter-toolkit does.
func TestWebConfig(t *testing.T) {
	t.Parallel()
	ca, err := pki.NewCA("web CA")
	must(t, err)
	pair, err := ca.Server(pki.Spec{CommonName: "exporter", Hosts: pki.Loopback()})
	dir := t.TempDir()
	must(t, err, pair.Write(filepath.Join(dir, "web.crt"), filepath.Join(dir, "web.key")))
	file := filepath.Join(dir, "web.yml")
	write(t, file, `tls_server_config: {cert_file: web.crt, key_file: web.key}
basic_auth_users: {prometheus: '$2a$04$bUK/bLqk2vrViGO7pQ2oNOFfDYM.m4W5BG3iBD3R051veWbkUaeOi'}
`)
	e := startExporter(t, "--etcd.endpoints=http://127.0.0.1:1", "--web.config.file="+file)
	e.URL = strings.Replace(e.URL, "http", "https", 1)
	e.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}
	for _, path := range []string{"/metrics", "/probe?cluster=default", "/sd", "/native?cluster=default&url=x", "/"} {
		check(t, e.get(t, path).has(401))
	}
	const authorization = "Basic cHJvbWV0aGV1czpvcGVuc2VzYW1l" // prometheus:opensesame
	check(t, e.get(t, "/sd", "Authorization", authorization).has(200, `"__scheme__":"https"`))
}

// TestReloadOrigin sends the headers that browsers add to a form.
func TestReloadOrigin(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "etcdops.yml")
	write(t, config, "clusters: [{name: lab, endpoints: ['http://127.0.0.1:1']}]")
	e := startExporter(t, "--config.file="+config)

	for _, test := range []struct {
		header http.Header
		want   int
	}{
		{header: http.Header{}, want: http.StatusOK},
		{header: http.Header{"Origin": {e.URL}}, want: http.StatusOK},
		{header: http.Header{"Origin": {"https://other.example"}}, want: http.StatusForbidden},
		{header: http.Header{"Origin": {"null"}}, want: http.StatusForbidden},
		{header: http.Header{"Sec-Fetch-Site": {"cross-site"}}, want: http.StatusForbidden},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, e.URL+"/-/reload", nil)
		must(t, err)
		request.Header = test.header

		response, err := http.DefaultClient.Do(request)
		must(t, err)
		must(t, response.Body.Close())
		if response.StatusCode != test.want {
			t.Errorf("%v: status %d, want %d", test.header, response.StatusCode, test.want)
		}
	}
}
