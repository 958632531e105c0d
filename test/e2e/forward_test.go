// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"net/http"
	"testing"

	"github.com/etcdops/etcdops/tools/lab"
)

// startLabWithMetricsPort starts a single member with an additional, metrics-only port. It returns the
// lab and that port's URL.
func startLabWithMetricsPort(t *testing.T, mode lab.TLSMode) (*lab.Lab, string) {
	t.Helper()
	address, release, err := lab.FreeAddress()
	must(t, err)
	t.Cleanup(release)

	url := "http://" + address
	return startLab(t, lab.Options{Members: 1, TLS: mode, Args: []string{"--listen-metrics-urls=" + url}}), url
}

// TestForwardOnly runs the exporter without collectors against a metrics-only port.
func TestForwardOnly(t *testing.T) {
	t.Parallel()
	l, url := startLabWithMetricsPort(t, lab.MTLS)

	e := startExporter(t, "--etcd.endpoints="+url, "--collector.disable-defaults")
	await(t, "metrics are forwarded", func() error {
		return e.get(t, "/native?cluster=default").has(http.StatusOK, "etcd_server_has_leader 1")
	})
	check(t, e.scrape(t, "/metrics").has("endpoint_up none"), e.hides(t, "level=warn", "EtcdMemberDown"))

	report := runExporter(t, "report", "--etcd.endpoints="+url, "--collector.disable-defaults")
	check(t, report.has(0, `"state": "unknown"`))

	e = startExporter(t, append(flagsFor(l, l.Endpoints()...), "--collector.disable-defaults", "--collector.status")...)
	e.awaitSeries(t, "only the enabled collector runs", "/metrics", "endpoint_up 1", "endpoint_healthy none")
}
