// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/test/lab"
)

// TestBackupComparison has backups of the cluster, of another one whose member has the same name,
// and a copy of an old one. Then a member is added, and the cluster is restored.
func TestBackupComparison(t *testing.T) {
	t.Parallel()
	ours := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	theirs := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }

	write(t, path("etcdops.yml"), fmt.Sprintf(`clusters:
  - name: lab
    endpoints: [%s]
    backups:
      - {name: right, path: ., pattern: right.db, check_interval: 200ms}
      - {name: other, path: ., pattern: other.db, check_interval: 200ms}
      - {name: copy, path: ., pattern: copy.db, check_interval: 200ms, interval: 1m}
`, ours.Endpoints()[0]))
	e := startExporter(t, "--config.file="+path("etcdops.yml"))
	expect := func(what string, series ...string) {
		t.Helper()
		await(t, what, func() error { return e.scrape(t, "/metrics").has(series...) })
	}

	must(t, ours.Snapshot(t.Context(), path("old")), theirs.Snapshot(t.Context(), path("foreign")))
	putKeys(t, ours, "/registry/", 20)
	expect("the exporter has seen the writes", "cluster_revision 21")

	// Instead of waiting, the files are dated ahead, within the limit for wrong clocks.
	later := time.Now().Add(5 * time.Minute)
	must(t, os.Chtimes(path("old"), later, later), os.Rename(path("old"), path("copy.db")))
	must(t, os.Chtimes(path("foreign"), later, later), os.Rename(path("foreign"), path("other.db")))
	must(t, ours.Snapshot(t.Context(), path("new")), os.Rename(path("new"), path("right.db")))

	expect("all are compared",
		`backup_verified{store="right"} 1`, `backup_problem{store="right"} none`,
		`backup_matches_cluster{store="right",check="identity"} 1`, `backup_matches_cluster{store="right",check="age"} 1`,
		`backup_verified{store="other"} 0`, `backup_problem{store="other",reason="other_cluster"} 1`, `backup_valid_timestamp_seconds{store="other"} none`,
		`backup_matches_cluster{store="copy",check="age"} 0`, `backup_problem{store="copy",reason="outdated"} 1`)
	check(t, e.get(t, "/").has(200, "The newest backup is of another cluster", theirs.Member(0).PeerURL(), "The newest backup has old data"))

	must(t, ours.Restore(t.Context(), path("copy.db")))
	expect("a restore of older data contradicts no backup", "cluster_revision 1",
		`backup_verified{store="right"} 1`, `backup_matches_cluster{store="right"} none`, `backup_problem{store="right"} none`)

	putKeys(t, ours, "/registry/", 30)
	_, err := ours.AddLearner(t.Context())
	must(t, err)
	expect("a new member does no harm", `cluster_members{role="learner"} 1`, `backup_matches_cluster{store="right",check="identity"} 1`)
}

// TestBackupOfReplacedMembers starts the exporter after every member in the backup has left, as
// after a rolling replacement of the control plane nodes.
func TestBackupOfReplacedMembers(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Args: []string{"--strict-reconfig-check=false"}})
	file := filepath.Join(t.TempDir(), "a.db")
	must(t, l.Snapshot(t.Context(), file))

	founder := l.Member(0)
	successor, err := l.AddLearner(t.Context())
	must(t, err)
	must(t, l.Promote(t.Context(), successor))
	must(t, l.MoveLeader(t.Context(), 1))
	must(t, l.Remove(t.Context(), founder))

	e := startExporter(t, "--etcd.endpoints="+successor.ClientURL(), "--backup.path="+file)
	await(t, "the backup is recognized", func() error {
		return e.scrape(t, "/metrics").has(`cluster_members{role="voter"} 1`, "backup_verified 1", `backup_matches_cluster{check="identity"} 1`)
	})
}

// TestSnapshotWarnings has a snapshot with the NOSPACE alarm, whose space is taken up by leases.
func TestSnapshotWarnings(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	for range 500 {
		_, err := client.Grant(t.Context(), 3600)
		must(t, err)
	}

	alarm := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: l.Member(0).ID(), Alarm: etcdserverpb.AlarmType_NOSPACE}
	_, err = etcdserverpb.NewMaintenanceClient(client.ActiveConnection()).Alarm(t.Context(), alarm)
	file := filepath.Join(t.TempDir(), "a.db")
	must(t, err, l.Snapshot(t.Context(), file))

	status, stdout, stderr := runExporter(t, "verify-snapshot", "--contents", file)
	if status != 0 || !strings.Contains(stdout, "contains the NOSPACE alarm") || !strings.Contains(stdout, "500 leases take up") {
		t.Errorf("exit status %d: %s%s", status, stdout, stderr)
	}

	e := startExporter(t, "--etcd.endpoints="+l.Endpoints()[0], "--backup.path="+file)
	await(t, "the snapshot is valid, with a warning", func() error {
		return e.scrape(t, "/metrics").has("backup_verified 1", "backup_leases 500", `backup_problem{reason="nospace_alarm"} 1`)
	})
}
