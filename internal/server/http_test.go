// SPDX-License-Identifier: Apache-2.0

package server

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

// testCluster returns a cluster whose only endpoint refuses connections.
func testCluster(name string) config.Cluster {
	return config.Cluster{Name: name, Endpoints: []string{"http://127.0.0.1:1"}, ProbeKey: "health"}
}

func TestRequests(t *testing.T) {
	external, err := url.Parse("https://exporter.example/etcd/")
	if err != nil {
		t.Fatal(err)
	}

	direct := testServer(t, Options{Collectors: []string{"status"}}, testCluster("one"))
	behindProxy := testServer(t, Options{ExternalURL: external}, testCluster("one"))
	withoutClusters := testServer(t, Options{})

	cluster := testCluster("one")
	cluster.Endpoints = append(cluster.Endpoints, "http://127.0.0.1:2")
	withTwoEndpoints := testServer(t, Options{}, cluster)

	tests := []struct {
		name    string
		server  *server
		request string
		status  int
		want    string
	}{
		{
			name:    "cluster targets",
			server:  direct,
			request: "GET /sd",
			status:  200,
			want: `[{"targets":["example.com"],"labels":{` +
				`"__metrics_path__":"/probe","__param_cluster":"one","__scheme__":"http","cluster":"one"}}]`,
		},
		{
			name:    "endpoint targets",
			server:  direct,
			request: "GET /sd/native",
			status:  200,
			want: `[{"targets":["example.com"],"labels":{` +
				`"__metrics_path__":"/native","__param_cluster":"one","__param_url":"http://127.0.0.1:1",` +
				`"__scheme__":"http","cluster":"one","instance":"127.0.0.1:1","member":"127.0.0.1:1","via":"etcd_exporter"}}]`,
		},
		{
			name:    "external URL",
			server:  behindProxy,
			request: "GET /sd",
			status:  200,
			want: `[{"targets":["exporter.example"],"labels":{` +
				`"__metrics_path__":"/etcd/probe","__param_cluster":"one","__scheme__":"https","cluster":"one"}}]`,
		},
		{
			name:    "no clusters",
			server:  withoutClusters,
			request: "GET /sd",
			status:  200,
			want:    "[]", // Prometheus rejects null
		},
		{
			name:    "missing cluster parameter",
			server:  direct,
			request: "GET /probe",
			status:  400,
			want:    "known clusters: one",
		},
		{
			name:    "repeated cluster parameter",
			server:  direct,
			request: "GET /probe?cluster=one&cluster=two",
			status:  400,
			want:    "exactly once",
		},
		{
			name:    "URL instead of a cluster name",
			server:  direct,
			request: "GET /probe?cluster=http://10.0.0.1:2379",
			status:  404,
			want:    "unknown cluster",
		},
		{
			name:    "disabled collector",
			server:  direct,
			request: "GET /probe?cluster=one&collect[]=tls",
			status:  400,
			want:    "not an enabled collector",
		},
		{
			name:    "default endpoint is down",
			server:  direct,
			request: "GET /native?cluster=one",
			status:  502,
			want:    "127.0.0.1:1",
		},
		{
			name:    "empty url parameter",
			server:  direct,
			request: "GET /native?cluster=one&url=",
			status:  400,
			want:    "url",
		},
		{
			name:    "no default endpoint",
			server:  withTwoEndpoints,
			request: "GET /native?cluster=one",
			status:  400,
			want:    "url",
		},
		{
			name:    "unknown endpoint",
			server:  direct,
			request: "GET /native?cluster=one&url=http://10.0.0.9:1",
			status:  404,
			want:    "not an endpoint",
		},
		{
			name:    "unknown cluster",
			server:  direct,
			request: "GET /native?cluster=two&url=http://127.0.0.1:1",
			status:  404,
			want:    "unknown cluster",
		},
		{name: "wrong method for /metrics", server: direct, request: "POST /metrics", status: 405},
		{name: "wrong method for /-/reload", server: direct, request: "GET /-/reload", status: 405},
		{name: "pprof is disabled by default", server: direct, request: "GET /debug/pprof/", status: 404},
		{name: "liveness", server: direct, request: "GET /-/healthy", status: 200, want: "healthy"},
		{name: "readiness", server: direct, request: "GET /-/ready", status: 200, want: "ready"},
	}

	for _, test := range tests {
		method, path, _ := strings.Cut(test.request, " ")
		w := httptest.NewRecorder()
		test.server.routes().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, nil))

		text := strings.TrimSpace(w.Body.String())
		isOneLine := !strings.Contains(text, "\n")
		if w.Code != test.status || !strings.Contains(text, test.want) || !isOneLine {
			t.Errorf("%s: got %d %s, want %d and one line with %s", test.name, w.Code, text, test.status, test.want)
		}
	}
}

func TestTimeout(t *testing.T) {
	s := &server{options: Options{ScrapeTimeout: 5 * time.Second, TimeoutOffset: 250 * time.Millisecond}}
	tests := map[string]time.Duration{
		"":     5 * time.Second,
		"10":   5 * time.Second, // --scrape.timeout is the upper bound
		"3":    2750 * time.Millisecond,
		"0.25": 5 * time.Second, // the offset leaves no time
		"-1":   5 * time.Second,
		"NaN":  5 * time.Second,
		"Inf":  5 * time.Second,
		"ten":  5 * time.Second,
	}

	for header, want := range tests {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil)
		r.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", header)
		if got := s.timeout(r); got != want {
			t.Errorf("header %q: got timeout %v, want %v", header, got, want)
		}
	}
}
