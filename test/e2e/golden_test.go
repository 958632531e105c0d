// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/tools/lab"
)

const goldenFile = "testdata/metrics.txt"

var update = flag.Bool("update", false, "rewrite "+goldenFile)

// TestGoldenMetrics compares the names, types, help texts, and label names at /metrics with goldenFile. The cluster has
// an old version, a wrong endpoint, and a damaged backup, so that the metrics that report faults appear too.
func TestGoldenMetrics(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Version: "3.4.23"})
	putKeys(t, l, "/registry/pods/", 3)

	good, bad := t.TempDir(), t.TempDir()
	snapshot := takeSnapshot(t, l, filepath.Join(good, "a.db"))
	write(t, filepath.Join(bad, "a.db"), string(withFlippedBit(snapshot)))
	drill := filepath.Join(t.TempDir(), "drill.json")
	must(t, backup.WriteDrillResult(drill, backup.DrillResult{
		Success:         true,
		Time:            time.Now(),
		RecoverySeconds: map[string]float64{"restore": 1},
		Failures:        map[string]int64{"unknown_api": 1},
	}))

	url := l.Endpoints()[0]
	wrongScheme := strings.Replace(url, "https", "http", 1)
	e := startExporter(t, "--collector.hash", "--config.file="+writeConfig(t, fmt.Sprintf(`clusters:
  - name: lab
    endpoints: [%s, %s]
    tls: {ca_file: %q, cert_file: %q, key_file: %q}
    data_dirs: {%q: %q}
    backups:
      - {name: good, path: %q, drill_result_file: %q}
      - {name: bad, path: %q}
`, strings.Join(l.Endpoints(), ", "), wrongScheme, l.CAFile(), l.ClientCert(), l.ClientKey(), url, l.Member(0).DataDir(), good, drill, bad)))

	var s *metrics
	await(t, "the background jobs have results", func() error {
		s = e.scrape(t, "/metrics")
		return s.has(
			"count(endpoint_clock_skew_seconds) 3",
			`keyspace_keys{prefix="/registry/"} 3`,
			"cluster_hash_consistent 1",
			`backup_matches_cluster{store="good",check="identity"} 1`,
			`backup_verified{store="bad"} 0`,
		)
	})

	if *update {
		write(t, goldenFile, s.schema())
	}
	if got, want := s.schema(), readGoldenFile(t); got != want {
		t.Errorf("/metrics differs from %s. If that is intended, run this test with -update.\nAdded:\n%sRemoved:\n%s",
			goldenFile, linesMissingFrom(want, got), linesMissingFrom(got, want))
	}
}

// linesMissingFrom returns the lines of other that text does not have.
func linesMissingFrom(text, other string) string {
	isInText := func(line string) bool { return strings.Contains("\n"+text, "\n"+line) }
	return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(other)), isInText), "")
}

// schema returns the etcdops metrics in the text format, but without values and with only the names of the labels.
func (m *metrics) schema() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(m.families)) {
		if short, isOurs := strings.CutPrefix(name, "etcdops_"); !isOurs || dependsOnHost(short) {
			continue
		}

		family := m.families[name]
		labels := slices.Sorted(maps.Keys(labelsOf(family.GetMetric()[0])))
		fmt.Fprintf(&text, "# HELP %s %s\n", name, family.GetHelp())
		fmt.Fprintf(&text, "# TYPE %s %s\n", name, strings.ToLower(family.GetType().String()))
		fmt.Fprintf(&text, "%s{%s}\n", name, strings.Join(labels, ","))
	}
	return text.String()
}

// dependsOnHost reports whether a metric exists only on some file systems. TestDisks covers it.
func dependsOnHost(name string) bool { return name == "endpoint_disk_free_inodes" }

func readGoldenFile(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(goldenFile)
	must(t, err)
	return string(text)
}

var metricWithURL = regexp.MustCompile(`(?m)^etcdops_(\w+)\{.*\burl\b`)

// goldenEndpointMetrics returns the sorted names of the metrics in goldenFile that have a url label.
func goldenEndpointMetrics(t *testing.T) (names []string) {
	t.Helper()
	for _, match := range metricWithURL.FindAllStringSubmatch(readGoldenFile(t), -1) {
		names = append(names, match[1])
	}
	return names
}
