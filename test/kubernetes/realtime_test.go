// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"context"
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
	s.loseMember()
	s.awaitFullFromSize()

	// The API server's metrics show neither the quota nor the members, but they show failing writes.
	s.awaitAlert("EtcdRequestsFailing", func(s *setup) bool { return s.apiServerOnly })

	must(t, s.world.lab.Member(1).Kill())
	s.awaitAlert("EtcdQuorumLost", (*setup).seesMembers)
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
			s.install(s.block(alerting, "alerts.sources={apiserver}"))
			scrape(s)
		}},
		{name: "API server and unreachable kube-etcd", apiServerOnly: true, downTargets: 3, steps: func(s *setup) {
			s.useKubePrometheusStack()
			s.addKubeEtcdJob(s.freeAddress(), s.freeAddress(), s.freeAddress())
			s.install(s.block(alerting, "alerts.sources={apiserver}"))
			scrape(s)
		}},
		{name: "API server and no certificate", downTargets: 3, steps: func(s *setup) {
			withoutCertificate(s)
			scrape(s)
		}},
		{name: "API server, kube-etcd and chart", steps: func(s *setup) {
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
