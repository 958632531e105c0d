// SPDX-License-Identifier: Apache-2.0

//go:build slow

package e2e

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"maps"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/test/internal/s3"
	"github.com/etcdops/etcdops/tools/lab"
)

// files maps object names to their contents.
type files = map[string][]byte

// layout describes how a backup tool names its files.
type layout struct {
	tool         string
	backups      int                      // number of backups to upload
	every        time.Duration            // time between backups
	timeFromName string                   // value of time_from_name
	zone         string                   // time zone of the file names; UTC if empty
	files        func(at time.Time) files // returns the files of one backup
}

func layouts(t *testing.T, snapshot []byte) []layout {
	t.Helper()
	gzipped := gzipOf(t, snapshot)
	zipped := zipOf(t, snapshot)
	tarred := gzipOf(t, tarOf(t, snapshot))
	other := gzipOf(t, []byte(`{"etcdVersion": "3.6.16"}`)) // an archive that is not a snapshot

	return []layout{
		{
			tool:         "kops",
			backups:      1000,
			every:        time.Hour,
			timeFromName: time.RFC3339,
			files: func(at time.Time) files {
				dir := at.Format(time.RFC3339) + "-000001/"
				return files{
					dir + "etcd.backup.gz":      gzipped,
					dir + "_etcd_backup.meta":   []byte("{}"),
					"control/etcd-cluster-spec": []byte("{}"),
				}
			},
		},
		{
			tool:         "k3s",
			backups:      300,
			every:        12 * time.Hour,
			timeFromName: "unix",
			files: func(at time.Time) files {
				name := fmt.Sprint("etcd-snapshot-node1-", at.Unix())
				return files{name: snapshot, ".metadata/" + name: []byte("{}")}
			},
		},
		{
			tool:         "rke2",
			backups:      300,
			every:        12 * time.Hour,
			timeFromName: "unix",
			files: func(at time.Time) files {
				return files{fmt.Sprint("etcd-snapshot-node1-", at.Unix(), ".zip"): zipped}
			},
		},
		{
			tool:         "rke1",
			backups:      60,
			every:        12 * time.Hour,
			timeFromName: time.RFC3339,
			files: func(at time.Time) files {
				return files{at.Format(time.RFC3339) + "_etcd.zip": zipped}
			},
		},
		{
			tool:         "druid",
			backups:      14,
			every:        24 * time.Hour,
			timeFromName: "unix",
			files: func(at time.Time) files {
				all := files{fmt.Sprintf("v2/Full-00000000-00004711-%d.gz", at.Unix()): gzipped}
				for i := range int64(288) { // a day of incremental snapshots, one per 5 minutes
					all[fmt.Sprintf("v2/Incr-00004712-00004800-%d.gz", at.Unix()+i)] = other
				}
				return all
			},
		},
		{
			tool:         "openshift",
			backups:      200,
			every:        24 * time.Hour,
			timeFromName: "2006-01-02_150405",
			files: func(at time.Time) files {
				stamp := at.Format("2006-01-02_150405")
				return files{"snapshot_" + stamp + ".db": snapshot, "static_kuberesources_" + stamp + ".tar.gz": other}
			},
		},
		{
			tool:         "kubespray",
			backups:      50,
			every:        24 * time.Hour,
			timeFromName: "2006-01-02_15:04:05",
			zone:         "Asia/Tokyo",
			files: func(at time.Time) files {
				dir := at.Format("etcd-2006-01-02_15:04:05/")
				const checksumBytes = 32 // a copy of the database file lacks the snapshot's SHA-256
				return files{dir + "snapshot.db": snapshot, dir + "member/snap/db": snapshot[:len(snapshot)-checksumBytes]}
			},
		},
		{
			tool:         "bitnami",
			backups:      500,
			every:        30 * time.Minute,
			timeFromName: "2006-01-02_15-04",
			zone:         "America/Phoenix",
			files: func(at time.Time) files {
				return files{at.Format("db-2006-01-02_15-04"): snapshot}
			},
		},
		{
			tool:         "k0s",
			backups:      100,
			every:        24 * time.Hour,
			timeFromName: "2006-01-02T15_04_05",
			files: func(at time.Time) files {
				return files{"k0s_backup_" + at.Format("2006-01-02T15_04_05") + "_000Z.tar.gz": tarred}
			},
		},
	}
}

// TestMinIO monitors each backup tool's layout twice: once with the default settings and once with
// backup times taken from the file names. Finally, it makes the object store hang.
func TestMinIO(t *testing.T) {
	server, client := s3.StartMinIO(t)
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	putKeys(t, l, "/registry/", 50)
	snapshot := takeSnapshot(t, l, filepath.Join(t.TempDir(), "snapshot"))

	config := fmt.Sprintf("clusters:\n  - name: lab\n    endpoints: [%s]\n    backups:\n", l.Endpoints()[0])
	addStore := func(name, bucket, prefix, password, more string) {
		settings := fmt.Sprintf("{bucket: %s, endpoint: '%s', insecure: true, access_key: %s, secret_key: %s}",
			bucket, client.EndpointURL().Host, s3.User, password)
		config += fmt.Sprintf("      - {name: %s, objstore: {type: S3, prefix: %s, config: %s}%s}\n", name, prefix, settings, more)
	}

	addStore("missing", "missing", "kops", s3.Password, "")
	addStore("denied", "etcd", "kops", "wrong-password", "")
	addStore("often", "etcd", "rke1", s3.Password, ", check_interval: 1s")
	want := []string{
		`backup_store_up{store="missing"} 0`,
		`backup_files{store="missing"} none`,
		`backup_store_up{store="denied"} 0`,
		`backup_files{store="denied"} none`,
		`backup_store_up{store="often"} 1`,
		`backup_problem none`,
	}

	newest := time.Now().Add(-time.Hour).Truncate(time.Minute)
	for _, layout := range layouts(t, snapshot) {
		t.Logf("%s: %d objects", layout.tool, upload(t, client, layout, newest))
		named := layout.tool + "-named"
		addStore(layout.tool, "etcd", layout.tool, s3.Password, "")
		timeSettings := fmt.Sprintf(", time_from_name: '%s', time_zone: %s", layout.timeFromName, cmp.Or(layout.zone, "UTC"))
		addStore(named, "etcd", layout.tool, s3.Password, timeSettings)

		for _, store := range []string{layout.tool, named} {
			want = append(want, verifiedSeries(store, 50, 51)...)
			want = append(want, fmt.Sprintf("backup_files{store=%q} %d", store, layout.backups))
		}
		want = append(want, fmt.Sprintf("backup_valid_timestamp_seconds{store=%q} %d", named, newest.Unix()))
	}

	e := startExporter(t, "--config.file="+writeConfig(t, config))
	expect := func(what string, series ...string) {
		begin := time.Now()
		e.awaitSeries(t, what, "/metrics", series...)
		t.Logf("%s after %s", what, time.Since(begin).Round(time.Second))
	}

	expect("all backups are verified", want...)

	must(t, server.Signal(syscall.SIGSTOP))
	expect("a hanging store is down", `backup_store_up{store="often"} 0`, `backup_files{store="often"} 60`)

	must(t, server.Signal(syscall.SIGCONT))
	expect("the store is up again", `backup_store_up{store="often"} 1`)
	check(t, e.hides(t, s3.Password))
}

// upload uploads a layout's backups and returns the number of objects.
func upload(t *testing.T, client *minio.Client, l layout, newest time.Time) int {
	t.Helper()
	zone, err := time.LoadLocation(l.zone)
	must(t, err)

	objects := map[string][]byte{}
	for i := range l.backups {
		maps.Copy(objects, l.files(newest.Add(-time.Duration(i)*l.every).In(zone)))
	}

	var uploads errgroup.Group
	uploads.SetLimit(8)
	for name, content := range objects {
		uploads.Go(func() error {
			reader := bytes.NewReader(content)
			_, err := client.PutObject(t.Context(), "etcd", l.tool+"/"+name, reader, reader.Size(), minio.PutObjectOptions{})
			return err
		})
	}
	must(t, uploads.Wait())
	return len(objects)
}

func gzipOf(t *testing.T, content []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write(content)
	must(t, err, w.Close())
	return b.Bytes()
}

func zipOf(t *testing.T, content []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	w, err := archive.Create("backup/snapshot")
	must(t, err)

	_, err = w.Write(content)
	must(t, err, archive.Close())
	return b.Bytes()
}

func tarOf(t *testing.T, content []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	must(t, archive.WriteHeader(&tar.Header{Name: "pki/", Typeflag: tar.TypeDir}))
	must(t, archive.WriteHeader(&tar.Header{Name: "etcd-snapshot.db", Size: int64(len(content))}))

	_, err := archive.Write(content)
	must(t, err, archive.Close())
	return b.Bytes()
}
