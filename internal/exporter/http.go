// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/version"
)

// minTimeout is the shortest useful timeout of a scrape. A scraper that allows less has given
// up before any answer could arrive.
const minTimeout = 50 * time.Millisecond

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", s.metrics)
	mux.HandleFunc("GET /probe", s.probe)
	mux.HandleFunc("GET /sd", s.sd)
	mux.HandleFunc("GET /sd/native", s.sdNative)
	mux.HandleFunc("GET /native", s.nativeMetrics)
	mux.HandleFunc("GET /{$}", s.statusPage)
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		_, _ = w.Write([]byte(pageCSS))
	})
	mux.HandleFunc("GET /-/healthy", text("etcd_exporter is healthy\n"))
	mux.HandleFunc("GET /-/ready", text("etcd_exporter is ready\n"))
	mux.HandleFunc("POST /-/reload", func(w http.ResponseWriter, r *http.Request) {
		if err := s.reload(r.Context()); err != nil {
			http.Error(w, "reload failed, keeping the previous configuration:\n"+err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = w.Write([]byte("reloaded\n"))
	})
	if s.options.Pprof {
		mux.HandleFunc("GET /debug/pprof/", pprof.Index)
		mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
		mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
		mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	}

	// A page in an operator's browser must not be able to POST here. Clients that send neither
	// Origin nor Sec-Fetch-Site, such as curl, are not affected.
	return http.NewCrossOriginProtection().Handler(mux)
}

func text(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) }
}

// metrics serves the exporter's own metrics and, if there is one cluster, those of the cluster.
func (s *server) metrics(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.clusters.use("")
	if !ok {
		s.answer(w, r, s.registry)
		return
	}
	defer release()
	s.scrape(w, r, c, nil, s.registry)
}

// probe serves the metrics of one cluster, selected by name. A URL is never taken from a request.
func (s *server) probe(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.findCluster(w, r)
	if !ok {
		return
	}
	defer release()
	only := r.URL.Query()["collect[]"]
	for _, name := range only {
		if !slices.Contains(c.scraper.Names(), name) {
			http.Error(w, fmt.Sprintf("collect[]=%.60q is not an enabled collector; enabled collectors: %s",
				name, strings.Join(c.scraper.Names(), ", ")), http.StatusBadRequest)
			return
		}
	}
	s.scrape(w, r, c, only)
}

// scrape serves the metrics of a cluster together with others.
func (s *server) scrape(w http.ResponseWriter, r *http.Request, c *cluster, only []string, others ...prometheus.Gatherer) {
	families, err := c.scraper.Scrape(r.Context(), only, s.timeout(r))
	if err != nil {
		http.Error(w, "scrape: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	s.answer(w, r, append(others, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return families, nil }))...)
}

func (s *server) answer(w http.ResponseWriter, r *http.Request, gatherers ...prometheus.Gatherer) {
	// A client that stops reading must not hold its connection forever.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	promhttp.HandlerFor(prometheus.Gatherers(gatherers), promhttp.HandlerOpts{
		ErrorLog:      slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // clients that disconnect
		ErrorHandling: promhttp.ContinueOnError,
	}).ServeHTTP(w, r)
}

// findCluster finds the cluster that the parameter cluster names. If there is none it has
// answered the request. The cluster stays open until release is called.
func (s *server) findCluster(w http.ResponseWriter, r *http.Request) (c *cluster, release func(), ok bool) {
	names := r.URL.Query()["cluster"]
	known := strings.Join(s.clusters.names(), ", ")
	if len(names) != 1 || names[0] == "" {
		http.Error(w, "give the parameter cluster exactly once; known clusters: "+known, http.StatusBadRequest)
		return nil, nil, false
	}
	if c, release, ok = s.clusters.use(names[0]); !ok {
		http.Error(w, fmt.Sprintf("unknown cluster %.100q; known clusters: %s", names[0], known), http.StatusNotFound)
	}
	return c, release, ok
}

// timeout is the shorter one of --scrape.timeout and the timeout that Prometheus sends, minus
// the offset. An invalid header is ignored.
func (s *server) timeout(r *http.Request) time.Duration {
	seconds, _ := strconv.ParseFloat(r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"), 64)
	timeout := time.Duration(seconds*float64(time.Second)) - s.options.TimeoutOffset
	if timeout < minTimeout || timeout > s.options.ScrapeTimeout {
		return s.options.ScrapeTimeout
	}
	return timeout
}

// statusPage shows the results of the last scrape. It sends no request to etcd.
func (s *server) statusPage(w http.ResponseWriter, _ *http.Request) {
	var all []Cluster
	for _, c := range s.clusters.list() {
		all = append(all, Cluster{Name: c.config.Name, Last: c.scraper.Last()})
	}
	var page bytes.Buffer
	if err := WritePage(&page, time.Now(), version.Version, all); err != nil {
		http.Error(w, "status page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	// Names of members come from outside: the browser is the second line of defense.
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	_, _ = page.WriteTo(w)
}
