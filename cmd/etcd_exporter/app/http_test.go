// SPDX-License-Identifier: Apache-2.0

package app

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

func testServer(t *testing.T, o Options, clusters ...config.Cluster) *server {
	t.Helper()
	o.Logger = slog.New(slog.DiscardHandler)
	o.ScrapeTimeout = time.Second
	s := newServer(o)
	s.apply(t.Context(), &config.Config{Clusters: clusters})
	t.Cleanup(s.clusters.close)
	return s
}

func testCluster(name string) config.Cluster {
	return config.Cluster{Name: name, Endpoints: []string{"http://127.0.0.1:1"}, ProbeKey: "health"}
}

func TestRequests(t *testing.T) {
	external, err := url.Parse("https://exporter.example/etcd/")
	if err != nil {
		t.Fatal(err)
	}
	internal := testServer(t, Options{Collectors: []string{"status"}}, testCluster("one"))
	twoEndpoints := testCluster("one")
	twoEndpoints.Endpoints = append(twoEndpoints.Endpoints, "http://127.0.0.1:2")
	behindProxy := testServer(t, Options{ExternalURL: external}, testCluster("one"))
	for _, test := range []struct {
		server  *server
		request string
		status  int
		want    string
	}{
		{internal, "GET /sd", 200, `[{"targets":["example.com"],"labels":{"__metrics_path__":"/probe","__param_cluster":"one","__scheme__":"http","cluster":"one"}}]`},
		{internal, "GET /sd/native", 200, `[{"targets":["example.com"],"labels":{"__metrics_path__":"/native","__param_cluster":"one","__param_url":"http://127.0.0.1:1","__scheme__":"http","cluster":"one","instance":"127.0.0.1:1","via":"etcd_exporter"}}]`},
		{behindProxy, "GET /sd", 200, `[{"targets":["exporter.example"],"labels":{"__metrics_path__":"/etcd/probe","__param_cluster":"one","__scheme__":"https","cluster":"one"}}]`},
		{testServer(t, Options{}), "GET /sd", 200, "[]"}, // Prometheus rejects null
		{internal, "GET /probe", 400, "known clusters: one"},
		{internal, "GET /probe?cluster=one&cluster=two", 400, "exactly once"},
		{internal, "GET /probe?cluster=http://10.0.0.1:2379", 404, "unknown cluster"},
		{internal, "GET /probe?cluster=one&collect[]=tls", 400, "not an enabled collector"},
		{internal, "GET /native?cluster=one", 502, "127.0.0.1:1"},
		{internal, "GET /native?cluster=one&url=", 400, "url"},
		{testServer(t, Options{}, twoEndpoints), "GET /native?cluster=one", 400, "url"},
		{internal, "GET /native?cluster=one&url=http://10.0.0.9:1", 404, "not an endpoint"},
		{internal, "GET /native?cluster=two&url=http://127.0.0.1:1", 404, "unknown cluster"},
		{internal, "POST /metrics", 405, ""},
		{internal, "GET /-/reload", 405, ""},
		{internal, "GET /debug/pprof/", 404, ""},
		{internal, "GET /-/healthy", 200, "healthy"},
		{internal, "GET /-/ready", 200, "ready"},
	} {
		method, path, _ := strings.Cut(test.request, " ")
		w := httptest.NewRecorder()
		test.server.routes().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, nil))
		if text := strings.TrimSpace(w.Body.String()); w.Code != test.status || !strings.Contains(text, test.want) || strings.Contains(text, "\n") {
			t.Errorf("%s: %d %s, want %d %s", test.request, w.Code, text, test.status, test.want)
		}
	}
}

func TestTimeout(t *testing.T) {
	s := &server{options: Options{ScrapeTimeout: 5 * time.Second, TimeoutOffset: 250 * time.Millisecond}}
	for header, want := range map[string]time.Duration{
		"":     5 * time.Second,
		"10":   5 * time.Second, // the flag is the upper bound
		"3":    2750 * time.Millisecond,
		"0.25": 5 * time.Second, // nothing is left of it
		"-1":   5 * time.Second,
		"NaN":  5 * time.Second,
		"Inf":  5 * time.Second,
		"ten":  5 * time.Second,
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil)
		r.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", header)
		if got := s.timeout(r); got != want {
			t.Errorf("header %q: timeout %v, want %v", header, got, want)
		}
	}
}
