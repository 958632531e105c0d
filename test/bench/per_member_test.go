// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// BenchmarkPerMember measures the load per minute that the exporter and the remediator put on three
// otherwise idle members, using the members' own counters. Run it with -benchtime=1x.
func BenchmarkPerMember(b *testing.B) {
	const (
		warmUp         = 20 * time.Second
		scrapeInterval = 30 * time.Second
	)

	l := startLab(b, lab.LoadOptions{Keys: 8000, Events: 12_000})
	tls, err := l.TLSConfig()
	must(b, err)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: tls}}

	counters := func() map[string]float64 {
		total := map[string]float64{}
		for _, m := range l.Members() {
			for name, value := range scrape(b, client, m.HTTPURL()) {
				total[name] += value
			}
		}
		return total
	}

	serve := []string{"serve", "--mode=enforce", "--web.allow-unauthenticated"}
	for _, setup := range []struct {
		name      string
		program   string
		args      []string
		count     int
		perMember bool
	}{
		{name: "nothing"},
		{name: "one-exporter", program: exporter, count: 1},
		{name: "three-exporters", program: exporter, count: 3},
		{name: "exporter_per_member", program: exporter, count: 3, perMember: true},
		{name: "one-remediator", program: remediator, args: serve, count: 1},
		{name: "three-remediators", program: remediator, args: serve, count: 3},
	} {
		b.Run(setup.name, func(b *testing.B) {
			var programs []*stack.Program
			for _, m := range l.Members()[:setup.count] {
				file := writeNodeConfig(b, l, m, setup.perMember)
				flags := []string{"--config.file=" + file, "--web.listen-address=127.0.0.1:0"}
				p, err := stack.StartProgram(b.Context(), setup.program, append(setup.args, flags...)...)
				must(b, err)
				b.Cleanup(func() { must(b, p.Stop()) })
				programs = append(programs, p)
			}
			time.Sleep(warmUp)

			before := counters()
			for b.Loop() {
				for range time.Minute / scrapeInterval {
					next := time.Now().Add(scrapeInterval)
					for _, p := range programs {
						scrape(b, http.DefaultClient, p.URL)
					}
					time.Sleep(time.Until(next))
				}
			}
			after := counters()

			const metricsReads = "promhttp_metric_handler_requests_total"
			after[metricsReads] -= float64(len(l.Members())) // exclude the benchmark's own scrapes
			for unit, name := range map[string]string{
				"requests/min":      "grpc_server_started_total",
				"sent-bytes/min":    "etcd_network_client_grpc_sent_bytes_total",
				"metrics-reads/min": metricsReads,
				"cpu-s/min":         "process_cpu_seconds_total",
			} {
				b.ReportMetric((after[name]-before[name])/float64(b.N), unit)
			}
		})
	}
}

// writeNodeConfig writes the configuration for a member's host, using the chart's actions.
func writeNodeConfig(b *testing.B, l *lab.Lab, m *lab.Member, perMember bool) (file string) {
	text, err := yaml.Marshal(map[string]any{
		"remediation": map[string]any{"state_dir": "state", "actions": shippedActions(b)},
	})
	must(b, err)

	const clusters = "clusters: [{name: prod, endpoints: [%q], discover: true, exporter_per_member: %t, " +
		"tls: {ca_file: %q, cert_file: %q, key_file: %q}}]\n"
	text = fmt.Appendf(text, clusters, m.ClientURL(), perMember, l.CAFile(), l.ClientCert(), l.ClientKey())

	file = filepath.Join(b.TempDir(), "etcdops.yml")
	must(b, os.WriteFile(file, text, 0o600))
	return file
}
