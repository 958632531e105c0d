// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
)

// This file imitates the scrape jobs of Kubernetes distributions, with the metrics of real members.

// lostTarget is what service discovery does with the target of a server that is lost.
type lostTarget int

const (
	keepsLostTarget lostTarget = iota
	removesLostTarget
)

// addK3sJob adds kube-prometheus-stack's API server job for three k3s servers. The job discovers the
// endpoints of the `kubernetes` Service, which can change only while etcd accepts writes.
func (s *setup) addK3sJob(lost lostTarget) {
	var servers []string
	for _, member := range s.metrics {
		servers = append(servers, s.startK3sServer(member))
	}

	discovery := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		targets := slices.Clone(servers)
		if lost == removesLostTarget && s.memberIsLost.Load() {
			targets = slices.Delete(targets, lostMember, lostMember+1)
		}

		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode([]mapping{{
			"targets": targets,
			"labels":  mapping{"namespace": "default", "service": "kubernetes", "endpoint": "https"},
		}})
	}))
	s.t.Cleanup(discovery.Close)

	s.jobs["apiserver"] = mapping{"http_sd_configs": []mapping{{"url": discovery.URL, "refresh_interval": "30s"}}}
}

// startK3sServer returns an address that serves a member's metrics together with some of the API server's.
// k3s runs both in one process, so the scrape fails if the member is down.
func (s *setup) startK3sServer(member string) string {
	const apiServerMetrics = `apiserver_storage_size_bytes{storage_cluster_id="etcd-0"} 1e6
etcd_requests_total{operation="get",type="pods"} 1
`

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, "http://"+member+"/metrics", nil)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		defer response.Body.Close()

		fmt.Fprint(w, apiServerMetrics)
		_, _ = io.Copy(w, response.Body)
	}))
	s.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// addAKSJob adds the job in which AKS provides a few of etcd's metrics.
func (s *setup) addAKSJob() {
	kept := []string{
		"etcd_mvcc_db_total_size_in_bytes",
		"etcd_mvcc_db_total_size_in_use_in_bytes",
		"etcd_network_client_grpc_sent_bytes_total",
		"etcd_server_has_leader",
		"etcd_server_heartbeat_send_failures_total",
		"etcd_server_slow_apply_total",
		"etcd_server_slow_read_indexes_total",
	}

	s.jobs["controlplane-etcd"] = mapping{
		"static_configs": []mapping{{"targets": s.metrics, "labels": mapping{"cluster": "aks"}}},
		"metric_relabel_configs": []mapping{
			{"source_labels": []string{"__name__"}, "action": "keep", "regex": strings.Join(kept, "|")},
		},
	}
}
