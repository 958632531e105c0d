// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// BenchmarkRemediatorFleet measures `serve` with the shipped actions, maintenance as a dry run, on 100 clusters:
// the same three members under 90 names, and 10 clusters that are down. Two alerts fire for each
// cluster, and then one more cluster has to be recovered from NOSPACE. Run it with -benchtime=1x.
func BenchmarkRemediatorFleet(b *testing.B) {
	const (
		tenants = 100
		phase   = time.Minute

		maxCores    = 1.0 / 3
		maxBytes    = 200e6
		maxRecovery = 30 * time.Second
	)

	shared := startLab(b, lab.LoadOptions{Keys: 2000, Events: 3000})
	full := newOutage(b, scenario{quota: smallQuota, fill: (*outage).writeHistory})
	file := writeTenants(b, shared, full.lab, tenants)

	// Keep writing, because the remediator only stores a sample when the revision has changed.
	ctx, stop := context.WithCancel(b.Context())
	put := putRequest(connect(b, shared, shared.Endpoints()...))
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			_ = put(ctx)
			time.Sleep(time.Second)
		}
	})
	defer writer.Wait()
	defer stop()

	started := time.Now()
	server, err := stack.StartProgram(b.Context(), remediator, "serve", "--config.file="+file,
		"--mode=enforce", "--web.listen-address=127.0.0.1:0", "--web.allow-unauthenticated")
	must(b, err)
	defer func() {
		must(b, server.Kill())
		for line := range strings.Lines(server.Log()) {
			if strings.Contains(line, "cluster=prod") {
				b.Log(line)
			}
		}
	}()
	b.ReportMetric(time.Since(started).Seconds(), "s-to-listen")

	// scrapeUntil scrapes every 30 seconds and returns the average cores used since its last call.
	var (
		metrics map[string]float64
		slowest time.Duration
		used    float64
		since   = started
	)
	scrapeUntil := func(end time.Time) float64 {
		for time.Now().Before(end) {
			time.Sleep(min(30*time.Second, time.Until(end)))
			begun := time.Now()
			metrics = scrape(b, http.DefaultClient, server.URL)
			slowest = max(slowest, time.Since(begun))
		}

		total := cpuSeconds(server.Process.Process.Pid)
		cores := (total - used) / time.Since(since).Seconds()
		used = total
		since = time.Now()
		return cores
	}
	starting := scrapeUntil(started.Add(phase))

	var alerts []string
	for i := range tenants {
		alerts = append(alerts, firingAlert("EtcdFragmented", tenantName(i)), firingAlert("EtcdQuotaLow", tenantName(i)))
	}

	alerted := time.Now()
	postAlerts(b, server, alerts...)
	recovery := full.awaitWrite(full.begin())
	alerting := scrapeUntil(alerted.Add(phase))

	peak := peakBytes(server.Process.Process.Pid)
	b.ReportMetric(peak/1e6, "MB")
	b.ReportMetric(starting, "cores-starting")
	b.ReportMetric(alerting, "cores-alerting")
	b.ReportMetric(recovery, "s-to-recover")
	b.ReportMetric(slowest.Seconds(), "s-to-scrape")
	b.ReportMetric(metrics["etcdops_remediation_runs_total"], "runs")
	falselyDown := strings.Count(server.Log(), `msg="endpoint is down" cluster=tenant-live`)
	b.ReportMetric(float64(falselyDown), "falsely-down")

	// A failed benchmark prints no metrics, so the message repeats them.
	if max(starting, alerting) > maxCores || peak > maxBytes || recovery > maxRecovery.Seconds() {
		b.Errorf("used %.2f cores at startup, %.2f cores with alerts and %.0f MB, and recovered in %.1f s; "+
			"want at most %.2f cores, %.0f MB and %s",
			starting, alerting, peak/1e6, recovery, maxCores, maxBytes/1e6, maxRecovery)
	}
}

// writeTenants writes a configuration with one cluster file per tenant and the Helm chart's actions.
// Maintenance is a dry run, because the tenants share their members.
func writeTenants(b *testing.B, shared, prod *lab.Lab, tenants int) (file string) {
	dir := b.TempDir()
	write := func(name string, value any) {
		text, err := yaml.Marshal(value)
		must(b, err, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}

	for i, endpoints := range tenantEndpoints(b, shared, tenants) {
		write("cluster-"+tenantName(i)+".yml", clusterConfig(tenantName(i), shared, endpoints))
	}

	actions := shippedActions(b)
	for _, name := range []string{"prune_events", "compact", "defrag"} {
		actions[name]["dry_run"] = true
	}

	write("etcdops.yml", map[string]any{
		"clusters":      []any{clusterConfig("prod", prod, prod.Endpoints())},
		"cluster_files": []string{"cluster-*.yml"},
		"remediation":   map[string]any{"state_dir": "state", "actions": actions},
	})
	return filepath.Join(dir, "etcdops.yml")
}

func firingAlert(alert, cluster string) string {
	return fmt.Sprintf(`{"status":"firing","labels":{"alertname":%q,"severity":"critical","cluster":%q}}`, alert, cluster)
}

// shippedActions returns the Helm chart's actions.
func shippedActions(b *testing.B) map[string]map[string]any {
	text, err := os.ReadFile("../../deploy/helm/etcdops/values.yaml")
	must(b, err)

	var values struct {
		Remediator struct {
			Actions map[string]map[string]any `json:"actions"`
		} `json:"remediator"`
	}
	must(b, yaml.Unmarshal(text, &values))
	if len(values.Remediator.Actions) == 0 {
		b.Fatal("the chart lists no actions")
	}
	return values.Remediator.Actions
}
