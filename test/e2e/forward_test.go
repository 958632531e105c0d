// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"

	"github.com/etcdops/etcdops/test/lab"
)

// TestForwardOnly runs the exporter without collectors, on a port that serves only metrics.
func TestForwardOnly(t *testing.T) {
	t.Parallel()
	address, release, err := lab.FreeAddress()
	must(t, err)
	t.Cleanup(release)

	url := "http://" + address
	l := startLab(t, lab.Options{Members: 1, Member: map[int]lab.MemberOptions{0: {Args: []string{"--listen-metrics-urls=" + url}}}})
	e := startExporter(t, "--etcd.endpoints="+url, "--collector.disable-defaults")
	await(t, "metrics are forwarded", func() error {
		return e.get(t, "/native?cluster=default").has(200, "etcd_server_has_leader 1")
	})
	check(t, e.scrape(t, "/metrics").has("endpoint_up none"), e.hides(t, "level=warn", "EtcdMemberDown"))

	status, report, _ := runExporter(t, "report", "--etcd.endpoints="+url, "--collector.disable-defaults")
	if status != 0 || !strings.Contains(report, "no collector is enabled") {
		t.Errorf("report ends with status %d: %s", status, report)
	}

	e = startExporter(t, append(flagsFor(l, l.Endpoints()...), "--collector.disable-defaults", "--collector.status")...)
	await(t, "only the named collector runs", func() error {
		return e.scrape(t, "/metrics").has("endpoint_up 1", "endpoint_healthy none")
	})
}
