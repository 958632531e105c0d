// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestSetupsInRealTime runs all documented setups with the shipped timers while an API server is
// using etcd.
func TestSetupsInRealTime(t *testing.T) {
	s := newSite(t, 1)
	a := newAPIServer(t, s.world)
	go a.keepWriting(t.Context())

	for _, c := range slices.Concat(scenarios, a.scenarios()) {
		s.addScenario(c)
	}

	s.awaitQuiet(10 * time.Minute)
	s.fillDatabase()
	s.sendTrigger()

	must(t, s.world.lab.Member(2).Kill())
	s.awaitAlert("EtcdMemberDown")

	// The API server's metrics show neither the quota nor the members, but they show failing writes.
	s.await("operators have received EtcdErrorBudgetBurn", 0, func(s *setup) error {
		if received := s.received(); s.apiServerOnly && len(received["EtcdErrorBudgetBurn"]) != 1 {
			return fmt.Errorf("received %v", received)
		}
		return nil
	})
	for _, st := range s.setups {
		if alerts := st.received()["EtcdMemberDown"]; len(alerts) > 1 {
			t.Errorf("%s: losing one member caused several alerts: %v", st.name, alerts)
		}
	}

	must(t, s.world.lab.Member(1).Kill())
	s.awaitAlert("EtcdQuorumLost")
	s.await("slower sources have had time to send duplicates", 6*time.Minute, (*setup).checkRules)
	s.checkNotifications()
}

// scenarios returns the setups in which Prometheus scrapes the API server. As in
// kube-prometheus-stack, the API server job has no `cluster` label.
func (a *apiServer) scenarios() []scenario {
	scrape := func(s *setup) {
		s.jobs["apiserver"] = mapping{
			"scheme":        "https",
			"tls_config":    mapping{"ca": string(a.config.CAData)},
			"authorization": mapping{"credentials": a.config.BearerToken},
			"static_configs": []mapping{{
				"targets": []string{strings.TrimPrefix(a.config.Host, "https://")},
				"labels":  mapping{"namespace": "default", "service": "kubernetes", "endpoint": "https"},
			}},
		}
	}

	return []scenario{
		{name: "API server only", apiServerOnly: true, steps: func(s *setup) {
			s.useKubePrometheusStack()
			s.install(s.block("README.md", "exporter.enabled=false"))
			scrape(s)
		}},
		{name: "API server and unreachable kube-etcd", apiServerOnly: true, downTargets: 3, steps: func(s *setup) {
			s.useKubePrometheusStack()
			s.addKubeEtcdJob(s.freeAddress(), s.freeAddress(), s.freeAddress())
			s.install(s.block("README.md", "exporter.enabled=false"))
			scrape(s)
		}},
		{name: "API server and no certificate", downTargets: 3, steps: func(s *setup) {
			withoutCertificate(s)
			scrape(s)
		}},
		{name: "all three sources", steps: func(s *setup) {
			chartFromReadme(s)
			scrape(s)
		}},
	}
}

// keepWriting simulates controllers by creating a ConfigMap every second until ctx is done.
func (a *apiServer) keepWriting(ctx context.Context) {
	object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "load-"}}
	repeat(ctx, time.Second, func() {
		// Writes are expected to fail during the faults.
		_, _ = a.CoreV1().ConfigMaps("default").Create(ctx, object, metav1.CreateOptions{})
	})
}
