// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestLibrary uses package collector the way another program would, without etcd_exporter.
func TestLibrary(t *testing.T) {
	t.Parallel()

	l := startLab(t, lab.Options{Members: 1, TLS: lab.MTLS})
	putKeys(t, l, "/registry/pods/default/", 3)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	etcdCollector, err := collector.New(ctx, collector.Options{
		Endpoints: l.Endpoints(),
		CAFile:    l.CAFile(),
		CertFile:  l.ClientCert(),
		KeyFile:   l.ClientKey(),
	})
	must(t, err)

	// A pedantic registry rejects metrics that Describe does not announce.
	registry := prometheus.NewPedanticRegistry()
	must(t, registry.Register(etcdCollector))

	want := map[string]float64{
		"etcdops_endpoint_up":        1,
		"etcdops_cluster_has_quorum": 1,
		"etcdops_keyspace_keys":      3, // counted by a background job
	}
	await(t, "the collector reports a healthy cluster and its keys", func() error {
		got, err := sumGauges(registry)
		if err != nil {
			return err
		}

		for name, value := range want {
			if got[name] != value {
				return fmt.Errorf("%s is %v, want %v", name, got[name], value)
			}
		}
		return nil
	})

	cancel()
	if err := testutil.GatherAndCompare(registry, strings.NewReader("")); err != nil {
		t.Errorf("the collector still exports metrics after its context was canceled: %v", err)
	}
}

// sumGauges scrapes a registry and returns the sum of each gauge's series, by metric name.
func sumGauges(registry prometheus.Gatherer) (map[string]float64, error) {
	families, err := registry.Gather()
	if err != nil {
		return nil, err
	}

	sums := map[string]float64{}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			sums[family.GetName()] += series.GetGauge().GetValue()
		}
	}
	return sums, nil
}
