// SPDX-License-Identifier: Apache-2.0

// Package installation implements the check-installation command, which helm test runs. Every check needs
// evidence to pass: a missing address, series, or rule is a failure.
package installation

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/common/config"

	"github.com/etcdops/etcdops/internal/timeutil"
)

const retryInterval = 3 * time.Second

// Options holds the flags of the check-installation command.
type Options struct {
	Exporters        []*url.URL // the exporters of one cluster, and any fleet shards
	ExporterClient   config.HTTPClientConfig
	MetricsOnly      bool     // whether exporters may serve only /native
	Remediator       *url.URL // optional
	RemediatorClient config.HTTPClientConfig
	Prometheus       *url.URL // optional
	Wait             time.Duration
}

// Check repeats the checks until they pass or o.Wait has elapsed, and returns the failures of the last attempt.
func Check(ctx context.Context, o Options) error {
	if len(o.Exporters) == 0 && o.Remediator == nil && o.Prometheus == nil {
		return errors.New("nothing to check: set --exporter, --remediator, or --prometheus.url")
	}

	deadline := time.Now().Add(o.Wait)
	for {
		err := errors.Join(o.checkExporters(ctx), o.checkRemediators(ctx), o.checkPrometheus(ctx))
		if err == nil || time.Now().After(deadline) || timeutil.Sleep(ctx, retryInterval) != nil {
			return err
		}
	}
}

func (o Options) checkExporters(ctx context.Context) error {
	var shards, shardedClusters int

	err := checkEach(ctx, "exporter", o.Exporters, o.ExporterClient, func(exporter server) error {
		own, err := exporter.scrape(ctx, "/metrics")
		if err != nil {
			return err
		}

		// A shard may be empty, as long as another one is not.
		clusters := own["etcdops_exporter_cluster_config_valid"]
		if info := own["etcdops_exporter_shard_info"]; len(info) > 0 && info[0].Metric["shards"] != "1" {
			shards++
			shardedClusters += len(clusters)
		} else if len(clusters) == 0 {
			return errors.New("monitors no cluster")
		}

		for _, cluster := range clusters {
			name := string(cluster.Metric["name"])
			if err := o.checkCluster(ctx, exporter, name); err != nil {
				return fmt.Errorf("cluster %s: %w", name, err)
			}
		}
		return own.allOne("etcdops_exporter_config_last_reload_successful")
	})

	if err == nil && shards > 0 && shardedClusters == 0 {
		return errors.New("no shard of the fleet monitors a cluster")
	}
	return err
}

func (o Options) checkCluster(ctx context.Context, exporter server, name string) error {
	query := "?cluster=" + url.QueryEscape(name)
	probe, err := exporter.scrape(ctx, "/probe"+query)
	if err != nil {
		return err
	}
	if err := probe.allOne("etcdops_exporter_cluster_config_valid"); err != nil {
		return err
	}

	if o.MetricsOnly && len(probe["etcdops_endpoint_up"]) == 0 {
		return exporter.serves(ctx, "/native"+query, "etcd_server_has_leader")
	}
	return probe.allOne("etcdops_endpoint_up", "etcdops_exporter_collector_success")
}

func (o Options) checkRemediators(ctx context.Context) error {
	if o.Remediator == nil {
		return nil
	}

	return checkEach(ctx, "remediator", []*url.URL{o.Remediator}, o.RemediatorClient, func(remediator server) error {
		return remediator.serves(ctx, "/metrics", "etcd_remediator_build_info")
	})
}

func (o Options) checkPrometheus(ctx context.Context) error {
	if o.Prometheus == nil {
		return nil
	}

	// Without the exporter's collectors, the rules read etcd's own metrics or those of the API servers.
	query := "etcdops_endpoint_up"
	if len(o.Exporters) == 0 || o.MetricsOnly {
		query = "etcd_server_has_leader or apiserver_storage_size_bytes or apiserver_storage_db_total_size_in_bytes"
	}

	return checkEach(ctx, "Prometheus", []*url.URL{o.Prometheus}, config.HTTPClientConfig{}, func(prometheus server) error {
		var response struct{ Data struct{ Result []any } }
		if err := prometheus.getJSON(ctx, "/api/v1/query?limit=1&query="+url.QueryEscape(query), &response); err != nil {
			return err
		}
		if len(response.Data.Result) == 0 {
			return fmt.Errorf("has no series of %s: check its targets", query)
		}
		return checkRules(ctx, prometheus)
	})
}

func checkRules(ctx context.Context, prometheus server) error {
	type rule struct {
		Name, Health, LastError string
		Alerts                  []struct{ Labels map[string]string } // pending or firing
	}
	var response struct {
		Data struct {
			Groups []struct {
				Name  string
				Rules []rule
			}
		}
	}
	if err := prometheus.getJSON(ctx, "/api/v1/rules", &response); err != nil {
		return err
	}

	evaluated := 0
	for _, group := range response.Data.Groups {
		if !strings.HasPrefix(group.Name, "etcdops-") {
			continue
		}

		for _, r := range group.Rules {
			switch watchesMonitoring := r.Name == "EtcdMonitoringDegraded"; {
			case r.Health == "ok" && watchesMonitoring && len(r.Alerts) > 0:
				return fmt.Errorf("%s is pending or firing: %v", r.Name, r.Alerts[0].Labels)
			case r.Health == "ok":
				evaluated++
			case r.Health == "err" || watchesMonitoring: // other rules may have intervals that are too long to wait for
				return fmt.Errorf("the health of rule %s is %s %s", r.Name, r.Health, r.LastError)
			}
		}
	}

	if evaluated == 0 {
		return errors.New("has evaluated no etcdops rules: check that it loads them")
	}
	return nil
}
