// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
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
	"github.com/prometheus/common/version"

	"github.com/etcdops/etcdops/collector"
)

// minTimeout is the shortest useful timeout of a scrape. A scraper that allows less has given
// up before any answer could arrive.
const minTimeout = 50 * time.Millisecond

// timeoutHeader is sent by Prometheus with every scrape.
const timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", s.recordScrape(s.metrics))
	mux.HandleFunc("GET /probe", s.recordScrape(s.probe))
	mux.HandleFunc("GET /sd", s.sd)
	mux.HandleFunc("GET /sd/native", s.sdNative)
	mux.HandleFunc("GET /native", s.recordScrape(s.nativeMetrics))
	mux.HandleFunc("GET /{$}", s.statusPage)
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		_, _ = w.Write([]byte(pageCSS))
	})
	mux.HandleFunc("GET /-/healthy", text("etcd_exporter is healthy\n"))
	mux.HandleFunc("GET /-/ready", text("etcd_exporter is ready\n"))
	mux.HandleFunc("POST /-/reload", s.reloadRequest)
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

// recordScrape records when Prometheus, as opposed to a person or a check, last sent a request.
func (s *server) recordScrape(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(timeoutHeader) != "" {
			s.lastScrape.SetToCurrentTime()
		}
		next(w, r)
	}
}

func text(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) }
}

func (s *server) reloadRequest(w http.ResponseWriter, r *http.Request) {
	failed, err := s.reload(r.Context())
	if err != nil {
		http.Error(w, "reload failed, keeping the previous configuration:\n"+err.Error(), http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "reloaded")
	for _, c := range failed {
		fmt.Fprintf(w, "cluster %s has an invalid configuration: %v\n", c.name, c.configErr)
	}
}

// metrics serves the exporter's own metrics and, unless it has a fleet, those of its cluster.
func (s *server) metrics(w http.ResponseWriter, r *http.Request) {
	c, release, ok := s.clusters.use(s.clusters.only())
	defer release()

	if !ok {
		s.answer(w, r, s.registry, configValid(s.clusters.list()...))
		return
	}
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
		if c.monitor != nil && !slices.Contains(c.monitor.scraper.Names(), name) {
			http.Error(w, fmt.Sprintf("collect[]=%.60q is not an enabled collector; enabled collectors: %s",
				name, strings.Join(c.monitor.scraper.Names(), ", ")), http.StatusBadRequest)
			return
		}
	}
	s.scrape(w, r, c, only)
}

// scrape serves the metrics of a cluster together with others.
func (s *server) scrape(w http.ResponseWriter, r *http.Request, c cluster, only []string, others ...prometheus.Gatherer) {
	others = append(others, configValid(c))
	if c.monitor == nil {
		s.answer(w, r, others...)
		return
	}

	families, err := c.monitor.scraper.Scrape(r.Context(), only, s.timeout(r))
	if err != nil {
		http.Error(w, "scrape: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	s.answer(w, r, append(others, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return families, nil }))...)
}

func configValid(clusters ...cluster) prometheus.Gatherer {
	valid := collector.ConfigValid.NewGaugeVec()
	for _, c := range clusters {
		if series := valid.WithLabelValues(c.name); c.configErr == nil {
			series.Set(1)
		}
	}

	registry := prometheus.NewRegistry()
	registry.MustRegister(valid)
	return registry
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
func (s *server) findCluster(w http.ResponseWriter, r *http.Request) (c cluster, release func(), ok bool) {
	names := r.URL.Query()["cluster"]
	if len(names) != 1 || names[0] == "" {
		http.Error(w, "give the parameter cluster exactly once; known clusters: "+s.knownClusters(), http.StatusBadRequest)
		return cluster{}, nil, false
	}

	name := names[0]
	c, release, ok = s.clusters.use(name)
	shard := &s.options.Shard
	switch {
	case ok:
	case !shard.has(name):
		http.Error(w, fmt.Sprintf("unknown cluster %.100q: this is shard %s, and that name belongs to shard %d", name, shard, shard.of(name)), http.StatusNotFound)
	default:
		http.Error(w, fmt.Sprintf("unknown cluster %.100q; known clusters: %s", name, s.knownClusters()), http.StatusNotFound)
	}
	return c, release, ok
}

// knownClusters returns the first few names, for an error.
func (s *server) knownClusters() string {
	const shown = 10

	all := s.clusters.list()
	var names []string
	for _, c := range all[:min(len(all), shown)] {
		names = append(names, c.name)
	}
	if len(all) > shown {
		names = append(names, fmt.Sprintf("and %d more, which /sd lists", len(all)-shown))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// timeout is the shorter one of --scrape.timeout and the timeout that Prometheus sends, minus
// the offset. An invalid header is ignored.
func (s *server) timeout(r *http.Request) time.Duration {
	seconds, _ := strconv.ParseFloat(r.Header.Get(timeoutHeader), 64)
	timeout := time.Duration(seconds*float64(time.Second)) - s.options.TimeoutOffset
	if timeout < minTimeout || timeout > s.options.ScrapeTimeout {
		return s.options.ScrapeTimeout
	}
	return timeout
}

// statusPage shows the results of the last scrapes: of one cluster, or a row for each. It sends no
// request to etcd.
func (s *server) statusPage(w http.ResponseWriter, r *http.Request) {
	p := page{Version: version.Version, Now: time.Now(), IsFleet: s.clusters.only() == ""}
	if s.options.Shard != (Shard{}) {
		p.Shard = s.options.Shard.String()
	}

	shown := s.clusters.list()
	p.IsList = p.IsFleet
	if r.URL.Query().Has("cluster") {
		c, release, ok := s.findCluster(w, r)
		if !ok {
			return
		}
		release()
		shown = []cluster{c}
		p.IsList = false
	}

	var all []scrapedCluster
	for _, c := range shown {
		one := scrapedCluster{Name: c.name, Labels: c.labels, ConfigErr: c.configErr}
		if c.monitor != nil {
			one.Last = c.monitor.scraper.Last()
		}
		all = append(all, one)
	}

	var text bytes.Buffer
	if err := p.write(&text, all); err != nil {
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
	_, _ = text.WriteTo(w)
}
