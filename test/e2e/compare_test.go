// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/tools/lab"
)

// TestBackupComparison monitors three backups: a good backup of the cluster, a backup of another cluster
// with the same member name, and a fresh copy of an old backup. It then restores the cluster and adds
// a member.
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
		e.awaitSeries(t, what, "/metrics", series...)
	}

	must(t, ours.Snapshot(t.Context(), path("old")), theirs.Snapshot(t.Context(), path("foreign")))
	putKeys(t, ours, "/registry/", 20)
	expect("the exporter has seen the writes", "cluster_revision 21")

	// To avoid waiting, the files are dated in the future, but within the tolerance for clock skew.
	later := time.Now().Add(5 * time.Minute)
	must(t, os.Chtimes(path("old"), later, later), os.Rename(path("old"), path("copy.db")))
	must(t, os.Chtimes(path("foreign"), later, later), os.Rename(path("foreign"), path("other.db")))
	must(t, ours.Snapshot(t.Context(), path("new")), os.Rename(path("new"), path("right.db")))

	expect("all backups are compared with the cluster",
		`backup_verified{store="right"} 1`,
		`backup_problem{store="right"} none`,
		`backup_matches_cluster{store="right",check="identity"} 1`,
		`backup_matches_cluster{store="right",check="age"} 1`,
		`backup_verified{store="other"} 0`,
		`backup_problem{store="other",reason="other_cluster"} 1`,
		`backup_valid_timestamp_seconds{store="other"} none`,
		`backup_matches_cluster{store="copy",check="age"} 0`,
		`backup_problem{store="copy",reason="outdated"} 1`,
	)
	check(t, e.get(t, "/").has(http.StatusOK,
		"The newest backup is from another cluster",
		theirs.Member(0).PeerURL(),
		"The newest backup has old data",
	))

	must(t, ours.Restore(t.Context(), path("copy.db")))
	expect("restoring older data does not invalidate a backup",
		"cluster_revision 1",
		`backup_verified{store="right"} 1`,
		`backup_matches_cluster{store="right"} none`,
		`backup_problem{store="right"} none`,
	)

	putKeys(t, ours, "/registry/", 30)
	_, err := ours.AddLearner(t.Context())
	must(t, err)
	expect("adding a member does not invalidate a backup",
		`cluster_members{role="learner"} 1`,
		`backup_matches_cluster{store="right",check="identity"} 1`,
	)
}

// TestBackupOfReplacedMembers starts the exporter after every member listed in the backup has left the
// cluster, as happens in a rolling replacement of the control plane nodes.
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
	e.awaitSeries(t, "the backup is recognized", "/metrics",
		`cluster_members{role="voter"} 1`,
		"backup_verified 1",
		`backup_matches_cluster{check="identity"} 1`,
	)
}

// TestSnapshotWarnings verifies a snapshot that contains the NOSPACE alarm and consists mostly of leases.
func TestSnapshotWarnings(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	for range 500 {
		_, err := client.Grant(t.Context(), 3600)
		must(t, err)
	}

	alarm := &etcdserverpb.AlarmRequest{
		Action:   etcdserverpb.AlarmRequest_ACTIVATE,
		MemberID: l.Member(0).ID(),
		Alarm:    etcdserverpb.AlarmType_NOSPACE,
	}
	_, err = etcdserverpb.NewMaintenanceClient(client.ActiveConnection()).Alarm(t.Context(), alarm)
	must(t, err)

	file := filepath.Join(t.TempDir(), "a.db")
	must(t, l.Snapshot(t.Context(), file))
	verification := runExporter(t, "verify-snapshot", "--contents", file)
	check(t, verification.has(0, "contains the NOSPACE alarm", "500 leases take up"))

	e := startExporter(t, "--etcd.endpoints="+l.Endpoints()[0], "--backup.path="+file)
	e.awaitSeries(t, "the snapshot is valid, with a warning", "/metrics",
		"backup_verified 1",
		"backup_leases 500",
		`backup_problem{reason="nospace_alarm"} 1`,
	)
}
