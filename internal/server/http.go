// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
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

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/display"
)

// minTimeout is the shortest timeout that a scrape can request. Anything shorter would expire before etcd could
// respond.
const minTimeout = 50 * time.Millisecond

// timeoutHeader is the header in which Prometheus sends the timeout of each scrape.
const timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", s.metrics)
	mux.HandleFunc("GET /probe", s.probe)
	mux.HandleFunc("GET /native", s.nativeMetrics)
	mux.HandleFunc("GET /sd", s.sd)
	mux.HandleFunc("GET /sd/native", s.sdNative)

	mux.HandleFunc("GET /{$}", s.statusPage)
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		_, _ = w.Write([]byte(pageCSS))
	})

	mux.HandleFunc("GET /-/healthy", staticText("etcd_exporter is healthy\n"))
	mux.HandleFunc("GET /-/ready", staticText("etcd_exporter is ready\n"))
	mux.HandleFunc("POST /-/reload", s.handleReload)

	if s.options.Pprof {
		mux.HandleFunc("GET /debug/pprof/", pprof.Index)
		mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
		mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
		mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	}

	// Keep other websites from triggering a reload through an operator's browser. Clients that send
	// neither Origin nor Sec-Fetch-Site, such as curl, are not affected.
	return http.NewCrossOriginProtection().Handler(mux)
}

func staticText(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) }
}

func (s *server) handleReload(w http.ResponseWriter, r *http.Request) {
	if err := s.reload(r.Context()); err != nil {
		http.Error(w, "reload failed, keeping the previous configuration:\n"+err.Error(), http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "reloaded")
	for _, c := range s.clusters.failed() {
		fmt.Fprintf(w, "cluster %s has an invalid configuration: %v\n", c.name, c.configErr)
	}
}

// metrics serves the exporter's own metrics. With a single cluster, it also serves that cluster's metrics.
func (s *server) metrics(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.clusters.acquire(s.clusters.singleName())
	defer release()

	if !ok { // a fleet's clusters are served at /probe
		s.writeMetrics(w, r, s.registry, configValidGatherer(s.clusters.list()...))
		return
	}
	s.scrape(w, r, c, nil, s.registry)
}

// probe serves the metrics of the cluster named in the request. A request can never supply a URL to scrape.
func (s *server) probe(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.findCluster(w, r)
	if !ok {
		return
	}
	defer release()

	only := r.URL.Query()["collect[]"]
	for _, name := range only {
		if c.monitor != nil && !slices.Contains(c.monitor.scraper.Names(), name) {
			message := fmt.Sprintf("collect[]=%.60q is not an enabled collector; enabled collectors: %s",
				name, strings.Join(c.monitor.scraper.Names(), ", "))
			http.Error(w, message, http.StatusBadRequest)
			return
		}
	}

	s.scrape(w, r, c, only)
}

// scrape serves a cluster's metrics together with the metrics from others. It runs the collectors named in
// only, or all enabled collectors if only is empty.
func (s *server) scrape(
	w http.ResponseWriter, r *http.Request, c cluster, only []string, others ...prometheus.Gatherer,
) {
	others = append(others, configValidGatherer(c))
	if c.configErr != nil {
		others = append(others, collector.ConfigurationProblem())
	}
	if c.monitor == nil {
		s.writeMetrics(w, r, others...)
		return
	}

	families, err := c.monitor.scraper.Scrape(r.Context(), only, s.timeout(r))
	if err != nil {
		http.Error(w, "scrape: "+err.Error(), http.StatusServiceUnavailable)
		return
	}

	scraped := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return families, nil })
	s.writeMetrics(w, r, append(others, scraped)...)
}

// configValidGatherer returns a gatherer that reports whether each cluster's configuration is valid.
func configValidGatherer(clusters ...cluster) prometheus.Gatherer {
	valid := collector.ConfigValid.NewGaugeVec()
	for _, c := range clusters {
		series := valid.WithLabelValues(c.name) // starts at 0
		if c.configErr == nil {
			series.Set(1)
		}
	}

	registry := prometheus.NewRegistry()
	registry.MustRegister(valid)
	return registry
}

func (s *server) writeMetrics(w http.ResponseWriter, r *http.Request, gatherers ...prometheus.Gatherer) {
	// A client that stops reading must not keep its connection forever.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))

	promhttp.HandlerFor(prometheus.Gatherers(gatherers), promhttp.HandlerOpts{
		ErrorLog:      slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // mostly disconnected clients
		ErrorHandling: promhttp.ContinueOnError,
	}).ServeHTTP(w, r)
}

// findCluster returns the cluster named by the cluster parameter, which stays open until release is
// called. If there is no such cluster, it writes an error response and returns false.
func (s *server) findCluster(w http.ResponseWriter, r *http.Request) (c cluster, release func(), ok bool) {
	names := r.URL.Query()["cluster"]
	if len(names) != 1 || names[0] == "" {
		message := "the cluster parameter must be given exactly once; known clusters: " + s.knownClusters()
		http.Error(w, message, http.StatusBadRequest)
		return cluster{}, nil, false
	}

	name := names[0]
	c, release, ok = s.clusters.acquire(name)
	if ok {
		return c, release, true
	}

	message := fmt.Sprintf("unknown cluster %.100q; known clusters: %s", name, s.knownClusters())
	if shard := &s.options.Shard; !shard.has(name) {
		message = fmt.Sprintf("unknown cluster %.100q: this is shard %s, and that name belongs to shard %d",
			name, shard, shard.indexOf(name))
	}
	http.Error(w, message, http.StatusNotFound)
	return c, release, false
}

// knownClusters returns the first few cluster names for an error message.
func (s *server) knownClusters() string {
	const maxListed = 10

	var names []string
	for _, c := range s.clusters.list() {
		names = append(names, c.name)
	}
	return cmp.Or(display.List(names, maxListed), "none")
}

// timeout returns the timeout that Prometheus sends, minus --scrape.timeout-offset. It falls back to
// --scrape.timeout if the header is missing or invalid, or if the result is below minTimeout or above
// --scrape.timeout.
func (s *server) timeout(r *http.Request) time.Duration {
	seconds, _ := strconv.ParseFloat(r.Header.Get(timeoutHeader), 64) // 0 if missing or malformed
	timeout := time.Duration(seconds*float64(time.Second)) - s.options.TimeoutOffset
	if timeout < minTimeout || timeout > s.options.ScrapeTimeout {
		return s.options.ScrapeTimeout
	}
	return timeout
}
