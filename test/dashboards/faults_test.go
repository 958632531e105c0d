// SPDX-License-Identifier: Apache-2.0

//go:build slow

package dashboards

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var keep = flag.Duration("keep", 0, "how long TestFaults keeps its clusters running at the end, for use with make dashboards")

// fault is a fault in one cluster, and what the dashboards must show for it.
type fault struct {
	cluster string
	options lab.Options
	cause   func(context.Context, *lab.Lab) error
	alert   string
	subject string // A regular expression for the alert's subject.
	shows   string // A regular expression for another panel on the first screen of the Details dashboard.
}

var faults = []fault{
	{
		cluster: "athens",
		cause:   killMember,
		alert:   "EtcdMemberDown",
		subject: "m2",
		shows:   `Members: .* m2 unhealthy`,
	},
	{
		cluster: "berlin",
		options: lab.Options{QuotaBytes: 64 << 20},
		cause:   fillWithConfigMaps,
		alert:   "EtcdAlarmNoSpace",
		shows:   `(?s)Health: m0 [a-z ]*no writes m1 .*New keys by resource: Name Last \* configmaps`,
	},
	{
		cluster: "cairo",
		cause:   floodNamespace,
		alert:   "EtcdKeysFlood",
		subject: "events",
		shows:   `Events by namespace: Name Last \* webshop`,
	},
	{
		cluster: "dublin",
		cause:   slowDownDisk,
		alert:   "EtcdDiskSlow",
		subject: "m1",
		shows:   `Disk: WAL fsync: Name Last \* m1`,
	},
	{
		cluster: "espoo",
		options: lab.Options{Relay: true},
		cause:   cutLink,
		alert:   "EtcdPeerUnreachable",
		subject: `m1 to [0-9a-f]+`,
		shows:   `Members: .* m1 healthy follower 1 `,
	},
}

// TestFaults causes five faults in real time and renders the dashboards to bin/dashboards. Each
// fault and the affected member or resource must be visible without scrolling.
func TestFaults(t *testing.T) {
	s, labs := startFleet(t, faults)
	defer time.Sleep(*keep)

	// The graphs need some time before the faults.
	await(t, s, `count(etcdops_keyspace_keys{cluster="cairo", prefix="/registry/"} offset 1m) == 3`)
	for i, f := range faults {
		must(t, f.cause(t.Context(), labs[i]))
	}
	must(t, s.Fill(t.Context())) // Give the remediator something to do.

	for _, f := range faults {
		await(t, s, fmt.Sprintf(`ALERTS{alertstate="firing", alertname=%q, cluster=%q} offset 30s`, f.alert, f.cluster))
	}
	runNodeScript(t, "look.mjs", s.Prometheus.URL, "bin/dashboards", "1200")

	for _, f := range faults {
		checkScreen(t, "overview", f.alert+" "+f.cluster+" "+f.subject)
		checkScreen(t, "details-"+f.cluster, f.alert+" "+f.subject)
		checkScreen(t, "details-"+f.cluster, f.shows)
	}
	checkScreen(t, "details-kube-etcd", `EtcdMemberDown 127\.0\.0\.1:\d+`)
}

// TestGrafanaVersions runs tools/dashboards/check.mjs on a healthy, a degraded and a full cluster.
func TestGrafanaVersions(t *testing.T) {
	s, labs := startFleet(t, faults[:2])
	await(t, s, `sum(etcd_server_has_leader{job="kube-etcd"}) == 3 and on () count(etcdops_cluster_has_quorum) == 9`)

	for i, l := range labs {
		must(t, faults[i].cause(t.Context(), l))
	}

	await(t, s, `ALERTS{alertname="EtcdAlarmNoSpace"} offset 30s`)
	await(t, s, `count(etcdops_member_healthy offset 30s == 0) == 3 and on () up{job="kube-etcd"} == 0`)
	runNodeScript(t, "check.mjs", s.Prometheus.URL, "berlin", "athens", "kube-etcd", "lab")
}

// await waits until a query has a result.
func await(t *testing.T, s *stack.Stack, query string) {
	t.Helper()

	ticks := time.Tick(2 * time.Second)
	for began := time.Now(); time.Since(began) < 25*time.Minute; <-ticks {
		if series, err := s.Series(t.Context(), query, time.Now()); err == nil && series > 0 {
			return
		}
	}

	t.Fatalf("no result for %s", query)
}

// runNodeScript runs a script in tools/dashboards.
func runNodeScript(t *testing.T, script string, args ...string) {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "node", filepath.Join("tools", "dashboards", script))
	cmd.Args = append(cmd.Args, args...)
	cmd.Dir = root
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout

	must(t, cmd.Run())
}

// checkScreen checks the text that is visible on the first screen of a rendered dashboard.
func checkScreen(t *testing.T, picture, want string) {
	t.Helper()

	text, err := os.ReadFile(filepath.Join(root, "bin", "dashboards", picture+".txt"))
	must(t, err)

	if !regexp.MustCompile(want).Match(text) {
		t.Errorf("%s does not show %q:\n%s", picture, want, text)
	}
}
