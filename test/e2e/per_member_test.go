// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/tools/lab"
)

// membersByID returns the members of a lab, sorted by member ID.
func membersByID(l *lab.Lab) []*lab.Member {
	return slices.SortedFunc(slices.Values(l.Members()), func(a, b *lab.Member) int { return cmp.Compare(a.ID(), b.ID()) })
}

// TestExporterPerMember runs an exporter next to each of three members, on hosts without backups.
func TestExporterPerMember(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{})
	putKeys(t, l, "/registry/pods/shop/", 5)

	members := membersByID(l)
	var exporters []*exporter
	var config string
	for _, m := range members {
		dir := t.TempDir()
		write(t, dir+"/etcdops.yml", fmt.Sprintf(`clusters:
  - name: prod
    endpoints: [%q]
    discover: true
    exporter_per_member: true
    tls: {ca_file: %q, cert_file: %q, key_file: %q}
    keyspaces: [{prefix: /registry/, interval: 1s}]
    backups: [{name: local, path: %q, drill_result_file: missing.json}]
`, m.ClientURL(), l.CAFile(), l.ClientCert(), l.ClientKey(), t.TempDir()))

		config = "--config.file=" + dir + "/etcdops.yml"
		exporters = append(exporters, startExporter(t, config, "--collector.hash"))
	}

	// onlyOneCounts returns a check that exporters[chosen] is the only exporter that counts keys.
	onlyOneCounts := func(chosen int) func() error {
		return func() error {
			var errs []error
			for i, e := range exporters {
				want := []string{`keyspace_keys 5`, `exporter_collector_success{collector="keyspace"} 1`}
				if i != chosen {
					want = []string{
						"keyspace_keys none",
						"keyspace_scan_success none",
						`exporter_collector_success{collector="keyspace"} none`,
						`exporter_collector_success{collector="hash"} none`,
					}
				}

				s := e.scrape(t, "/metrics")
				errs = append(errs,
					s.has(want...),
					s.at(members[2].ClientURL(), "endpoint_up 1"),
				)
			}
			return errors.Join(errs...)
		}
	}
	await(t, "the exporter of the member with the lowest ID counts the keys", onlyOneCounts(0))

	for i, e := range exporters {
		e.awaitSeries(t, "the empty backup store is listed", "/metrics",
			"backup_files 0",
			`exporter_collector_success{collector="backup"} 1`,
		)
		check(t,
			e.get(t, "/native?cluster=prod").has(http.StatusOK, fmt.Sprintf(`etcd_server_id{server_id="%x"} 1`, members[i].ID())),
			e.logged(t.Context(), 1, "the backup store has no snapshot"),
			e.hides(t, "EtcdBackupStale"),
		)

		targets := e.get(t, "/sd/native").body
		if strings.Count(targets, "__param_url") != 1 || !strings.Contains(targets, members[i].ClientURL()) {
			t.Errorf("the exporter of %s lists %s", members[i].ClientURL(), targets)
		}
	}
	runStatus(t, []string{config}, exitHealthy, "pods")

	must(t, members[0].Kill())
	await(t, "the next exporter takes over", onlyOneCounts(1))

	must(t, members[0].Restart(t.Context()))
	await(t, "the first exporter counts again", onlyOneCounts(0))
}
