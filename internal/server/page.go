// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bytes"
	"cmp"
	_ "embed" // for the template and the style sheet
	"fmt"
	"html/template"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/prometheus/common/model"
	"github.com/prometheus/common/version"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/status"
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string
)

// The status page truncates text that exceeds these lengths.
const (
	maxPageValueLength  = 200
	maxPageDetailLength = 500 // details of a problem
)

// maxScrapeAge is how long the result of a scrape can show that a cluster is healthy.
const maxScrapeAge = 15 * time.Minute

// page is the template data for the status page.
type page struct {
	Version string
	Shard   string // I/N, or empty without --shard
	Now     time.Time
	IsFleet bool // whether clusters are scraped at /probe rather than /metrics
	IsList  bool // whether to show one row per cluster rather than a single cluster's details

	Clusters []clusterView // most severe first
	Counts   []stateCount  // most severe first
}

// clusterView is the template data for one cluster.
type clusterView struct {
	*status.Report
	Labels    map[string]string
	ScrapedAt time.Time // zero before the first scrape

	last *etcd.Observation
}

// stateCount is the number of clusters in a given state.
type stateCount struct {
	State    status.Level
	Clusters int
}

// statusPage shows the results of the last scrapes, either in detail for one cluster or as one row per
// cluster. It sends no requests to etcd.
func (s *server) statusPage(w http.ResponseWriter, r *http.Request) {
	p := page{Version: version.Version, Now: time.Now(), IsFleet: s.clusters.singleName() == ""}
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
		release() // the page only reads stored results, so the cluster need not stay open
		shown = []cluster{c}
		p.IsList = false
	}

	var body bytes.Buffer
	if err := p.write(&body, shown); err != nil {
		http.Error(w, "status page: "+err.Error(), http.StatusInternalServerError)
		return
	}

	// Member names are untrusted. The template escapes them, and these headers are a second line of defense.
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy",
		"default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	_, _ = body.WriteTo(w)
}

// write renders the page for the given clusters.
func (p page) write(w io.Writer, clusters []cluster) error {
	for _, c := range clusters {
		p.Clusters = append(p.Clusters, viewOf(c, p.Now))
	}
	slices.SortStableFunc(p.Clusters, func(a, b clusterView) int { return cmp.Compare(b.State, a.State) })

	// After sorting, clusters in the same state are adjacent.
	for i, c := range p.Clusters {
		if i == 0 || c.State != p.Clusters[i-1].State {
			p.Counts = append(p.Counts, stateCount{State: c.State})
		}
		p.Counts[len(p.Counts)-1].Clusters++
	}

	tmpl, err := template.New("page").Funcs(templateFuncs(p.Now)).Parse(pageHTML)
	if err != nil {
		return err
	}
	return tmpl.Execute(w, p)
}

func templateFuncs(now time.Time) template.FuncMap {
	return template.FuncMap{
		"clean":    func(s string) string { return display.Sanitize(s, maxPageValueLength) },
		"detail":   func(s string) string { return display.Sanitize(s, maxPageDetailLength) },
		"plural":   english.Plural,
		"bytes":    display.Size[int64],
		"comma":    humanize.Comma,
		"ago":      func(t time.Time) string { return display.Ago(t, now) },
		"duration": func(seconds float64) model.Duration { return model.Duration(seconds * float64(time.Second)) },
		"elapsed": func(seconds float64) time.Duration {
			return time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
		},
	}
}

// viewOf returns the template data for a cluster's last scrape.
func viewOf(c cluster, now time.Time) clusterView {
	v := clusterView{Report: &status.Report{Cluster: c.name, State: status.Unknown}, Labels: c.labels}
	if c.monitor == nil {
		v.AddUnknown("The configuration is invalid, and there is no data for the cluster", "%v", c.configErr)
		return v
	}

	if last := c.monitor.last.Load(); last != nil {
		v.Report = status.New(c.monitor.config, *last, now)
		v.ScrapedAt = last.At
		v.last = last.Observation
		if now.Sub(last.At) > maxScrapeAge {
			p := v.AddUnknown("The page is out of date", "the last complete scrape was %s", display.Ago(last.At, now))
			p.NextStep = `Check that Prometheus scrapes the cluster, or click "Scrape now" and reload the page.`
		}
	}
	if c.configErr != nil {
		v.AddUnknown("The configuration is invalid, so the last valid one is still in use", "%v", c.configErr)
	}
	return v
}

// Voters returns how many of the voters are healthy, such as "2 of 3", or "unknown" unless all could be checked.
func (v clusterView) Voters() string {
	if v.FailureTolerance == nil {
		return "unknown"
	}
	return fmt.Sprintf("%d of %d", len(v.last.HealthyVoters()), len(v.last.Voters()))
}

// LargestDatabase returns the response with the largest database, or nil if all endpoints are down.
func (v clusterView) LargestDatabase() *status.Response {
	var largest *status.Response
	for _, e := range v.Endpoints {
		if e.Up && (largest == nil || e.Status.DBSizeBytes > largest.DBSizeBytes) {
			largest = e.Status
		}
	}
	return largest
}
