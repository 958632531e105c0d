// SPDX-License-Identifier: Apache-2.0

package app

import (
	"encoding/json"
	"maps"
	"net/http"
)

// targetGroup is one entry of Prometheus' http_sd_configs.
type targetGroup struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// sd lists the clusters, one target group each, so that one scrape job covers all.
func (s *server) sd(w http.ResponseWriter, r *http.Request) {
	groups := []targetGroup{}
	for _, c := range s.clusters.list() {
		groups = append(groups, s.target(r, c, "/probe", map[string]string{
			"__param_cluster": c.name,
			"cluster":         c.name,
		}))
	}
	writeJSON(w, groups)
}

// sdNative lists the endpoints for /native, one target group each. instance is
// the member's own host:port, as if Prometheus scraped it itself. via tells the
// rules that a failed scrape may be the fault of the exporter, not of the member.
func (s *server) sdNative(w http.ResponseWriter, r *http.Request) {
	groups := []targetGroup{}
	for _, c := range s.clusters.list() {
		for _, e := range c.endpoints() {
			if cfg := c.monitor.config; cfg.ExporterPerMember && e.URL != cfg.LocalEndpoint() {
				continue // its own exporter lists it
			}

			groups = append(groups, s.target(r, c, "/native", map[string]string{
				"__param_cluster": c.name,
				"__param_url":     e.URL,
				"cluster":         c.name,
				"instance":        e.Address(),
				"via":             "etcd_exporter",
			}))
		}
	}
	writeJSON(w, groups)
}

// target makes a target group that leads back to this exporter.
func (s *server) target(r *http.Request, c cluster, path string, labels map[string]string) targetGroup {
	scheme, host := "http", r.Host
	if r.TLS != nil {
		scheme = "https"
	}
	if own := s.options.ExternalURL; own != nil {
		scheme, host, path = own.Scheme, own.Host, own.JoinPath(path).Path
	}

	maps.Copy(labels, c.labels)
	labels["__scheme__"] = scheme
	labels["__metrics_path__"] = path
	return targetGroup{Targets: []string{host}, Labels: labels}
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_ = json.NewEncoder(w).Encode(v) // fails if the client has disconnected
}
