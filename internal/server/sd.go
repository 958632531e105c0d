// SPDX-License-Identifier: Apache-2.0

package server

import (
	"encoding/json"
	"maps"
	"net/http"
)

// targetGroup is one entry in a Prometheus HTTP service discovery response.
type targetGroup struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// sd lists one target group per cluster so that a single scrape job can cover every cluster.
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

// sdNative lists one target group per endpoint, to be scraped through /native. The instance label is
// the member's own host:port, as if Prometheus scraped it directly. The rules use the via label to
// recognize scrapes that can fail because of the exporter rather than the member.
func (s *server) sdNative(w http.ResponseWriter, r *http.Request) {
	groups := []targetGroup{}
	for _, c := range s.clusters.list() {
		for _, e := range c.endpoints() {
			cfg := c.monitor.config
			if cfg.ExporterPerMember && e.URL != cfg.LocalEndpoint() {
				continue // each exporter lists only its own member
			}

			groups = append(groups, s.target(r, c, "/native", map[string]string{
				"__param_cluster": c.name,
				"__param_url":     e.URL,
				"cluster":         c.name,
				"instance":        e.Address(),
				"member":          e.MemberLabel(),
				"via":             "etcd_exporter",
			}))
		}
	}
	writeJSON(w, groups)
}

// target returns a target group that points back to this exporter.
func (s *server) target(r *http.Request, c cluster, path string, labels map[string]string) targetGroup {
	scheme := "http"
	if r.TLS != nil {
		scheme = "https"
	}

	host := r.Host
	if external := s.options.ExternalURL; external != nil {
		scheme = external.Scheme
		host = external.Host
		path = external.JoinPath(path).Path
	}

	maps.Copy(labels, c.labels)
	labels["__scheme__"] = scheme
	labels["__metrics_path__"] = path
	return targetGroup{Targets: []string{host}, Labels: labels}
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}
