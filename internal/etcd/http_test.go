// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// clientForHandler returns a client whose endpoint is an HTTP server.
func clientForHandler(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	web := httptest.NewServer(handler)
	t.Cleanup(web.Close)
	return newTestClient(t, config.Cluster{}, web.URL)
}

func TestServerTime(t *testing.T) {
	var seen atomic.Value
	client := clientForHandler(t, func(w http.ResponseWriter, r *http.Request) {
		seen.Store(r.Method + " " + r.URL.Path)
		http.NotFound(w, r)
	})

	before := time.Now()
	clock, err := client.ServerTime(t.Context())
	if err != nil || clock.Date.IsZero() {
		t.Fatalf("ServerTime = %+v, %v", clock, err)
	}

	isOutsideCall := clock.Sent.Before(before) || clock.Received.After(time.Now())
	if isOutsideCall || clock.Received.Before(clock.Sent) {
		t.Errorf("sent at %s and received at %s, want both in order and during the call", clock.Sent, clock.Received)
	}
	if seen.Load() != "HEAD "+clockPath {
		t.Errorf("got request %q, want HEAD %s", seen.Load(), clockPath)
	}
}

// An entry in metrics_urls works with or without the /metrics path and a trailing slash.
func TestMetricsURL(t *testing.T) {
	ca := newAuthority(t, "ca")
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			w.Header().Set("Content-Type", "text/plain; version=0.0.4")
			fmt.Fprint(w, "etcd_server_quota_backend_bytes 2.147483648e+09\n")
			return
		}
		http.NotFound(w, r)
	}))
	t.Cleanup(web.Close)

	for _, suffix := range []string{"", "/", "/metrics", "/metrics/"} {
		cfg := ca.writeClientFiles(t, t.TempDir())
		cfg.MetricsURLs = map[string]string{"https://127.0.0.1:1": web.URL + suffix}
		client := newTestClient(t, cfg, "https://127.0.0.1:1")

		if clock, err := client.ServerTime(t.Context()); err != nil || clock.Date.IsZero() {
			t.Errorf("%q: ServerTime = %+v, %v", suffix, clock, err)
		}
		if quota, err := client.Quota(t.Context()); err != nil || quota != 2<<30 {
			t.Errorf("%q: Quota = %d, %v", suffix, quota, err)
		}
	}
}

// The size limit would count only the compressed bytes of a response that a scraper then decompresses.
func TestCompressedMetricsAreRejected(t *testing.T) {
	client := clientForHandler(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain")
		w.Header().Set("Content-Encoding", "gzip")
	})

	if _, err := client.cluster.Metrics(t.Context(), client.dialer.url); err == nil {
		t.Error("a compressed response was accepted")
	}
}

func TestQuota(t *testing.T) {
	for name, test := range map[string]struct {
		body    string
		want    int64
		wantErr bool
	}{
		"among other lines": {body: "# HELP x\netcd_server_quota_backend_bytes 2.147483648e+09\nx 1\n", want: 2 << 30},
		"zero":              {body: "etcd_server_quota_backend_bytes 0\n", want: 0},
		"NaN":               {body: "etcd_server_quota_backend_bytes NaN\n", wantErr: true},
		"malformed":         {body: "etcd_server_quota_backend_bytes x\n", wantErr: true},
		"missing":           {body: "", wantErr: true},
	} {
		var requests atomic.Int32
		client := clientForHandler(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.Header().Set("Content-Type", "text/plain")
			fmt.Fprint(w, test.body)
		})

		for range 3 { // both results and errors are cached
			quota, err := client.Quota(t.Context())
			if (err != nil) != test.wantErr || quota != test.want {
				t.Errorf("%s: got %d, %v; want %d, error %t", name, quota, err, test.want, test.wantErr)
			}
		}

		if requests.Load() != 1 {
			t.Errorf("%s: %d requests, want 1", name, requests.Load())
		}
	}
}
