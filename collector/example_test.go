// SPDX-License-Identifier: Apache-2.0

package collector_test

import (
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcdops/etcdops/collector"
)

func ExampleNew() {
	// Canceling the context closes the connections to etcd.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	etcd, err := collector.New(ctx, collector.Options{
		Endpoints:  []string{"http://127.0.0.1:1"}, // Nothing is listening on this port.
		Collectors: []string{"status", "alarms"},
	})
	if err != nil {
		fmt.Println(err)
		return
	}

	// A server would pass this registry to promhttp.HandlerFor.
	registry := prometheus.NewRegistry()
	registry.MustRegister(etcd)

	families, err := registry.Gather()
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, family := range families {
		if family.GetName() == "etcdops_endpoint_up" {
			fmt.Println(family.GetName(), family.GetMetric()[0].GetGauge().GetValue())
		}
	}
	// Output: etcdops_endpoint_up 0
}
