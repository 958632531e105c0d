// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/usage"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// verifiedSeries returns the series that the exporter reports for a store with a valid snapshot.
func verifiedSeries(store string, keys, revision int64) []string {
	return []string{
		fmt.Sprintf("backup_store_up{store=%q} 1", store),
		fmt.Sprintf("backup_verified{store=%q} 1", store),
		fmt.Sprintf("backup_keys{store=%q} %d", store, keys),
		fmt.Sprintf("backup_revision{store=%q} %d", store, revision),
	}
}

// takeSnapshot saves a snapshot to file and returns its contents.
func takeSnapshot(t *testing.T, l *lab.Lab, file string) []byte {
	t.Helper()
	must(t, l.Snapshot(t.Context(), file))

	data, err := os.ReadFile(file)
	must(t, err)
	return data
}

// withFlippedBit returns a copy of data with one bit changed.
func withFlippedBit(data []byte) []byte {
	data = bytes.Clone(data)
	data[len(data)/2] ^= 4
	return data
}

// writeHistory updates, deletes, and recreates keys, both before and after a compaction. It mixes
// single-key operations, range deletions, and transactions.
func writeHistory(t *testing.T, client *clientv3.Client) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	key := func() string { return fmt.Sprintf("/registry/events/%03d", random.IntN(300)) }

	for i := range 600 {
		op := clientv3.OpPut(key(), strings.Repeat("v", random.IntN(3000)))
		switch i % 10 {
		case 0:
			op = clientv3.OpDelete(key())
		case 1:
			op = clientv3.OpDelete(key(), clientv3.WithRange("/registry/events/1"))
		case 2:
			ops := []clientv3.Op{clientv3.OpPut(key()+"/a", ""), clientv3.OpDelete(key()), clientv3.OpPut(key()+"/b", "")}
			op = clientv3.OpTxn(nil, ops, nil)
		}
		_, err := client.Do(t.Context(), op)
		must(t, err)

		if i == 400 {
			_, err := client.Compact(t.Context(), 200, clientv3.WithCompactPhysical())
			must(t, err)
		}
	}
}

// TestSnapshots verifies snapshots from every etcd version.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
			client, err := l.Client()
			must(t, err)
			writeHistory(t, client)

			all, err := client.Get(t.Context(), "\x00", clientv3.WithFromKey(), clientv3.WithCountOnly())
			must(t, err)
			dir := t.TempDir()
			file := filepath.Join(dir, "a.db")
			data := takeSnapshot(t, l, file)

			// Backups are verified even though the endpoint has the wrong scheme.
			wrongScheme := strings.Replace(l.Endpoints()[0], "http", "https", 1)
			e := startExporter(t, "--etcd.endpoints="+wrongScheme, "--backup.path="+dir, "--backup.interval=6h")
			want := append(verifiedSeries(dir, all.Count, all.Header.Revision),
				"backup_files 1",
				"backup_interval_seconds 21600",
				"backup_problem none",
				fmt.Sprintf("backup_size_bytes %d", len(data)),
				`backup_group_bytes{prefix="/registry/",group="__other__"} 0`,
			)
			e.awaitSeries(t, "the snapshot is verified", "/metrics", want...)
			check(t, e.get(t, "/").has(http.StatusOK, "Largest resources in", "<bdi>events</bdi>"))

			// Each etcd version responds differently to a TLS handshake on a plaintext port.
			check(t, e.scrape(t, "/metrics").down(wrongScheme, "tls"))

			compacted := filepath.Join(t.TempDir(), "compacted.db")
			_, err = client.Compact(t.Context(), all.Header.Revision, clientv3.WithCompactPhysical())
			must(t, err, l.Snapshot(t.Context(), compacted))
			flipped := filepath.Join(t.TempDir(), "flipped.db")
			must(t, os.WriteFile(flipped, withFlippedBit(data), 0o600))

			verification := runExporter(t, "verify-snapshot", "--output=json", file, compacted, flipped)
			var files []struct {
				Valid    bool
				Revision int64
				Keys     int64
				Reason   string
				Contents []usage.Table
			}
			must(t, verification.has(1), json.Unmarshal([]byte(verification.stdout), &files))
			if len(files) != 3 || files[2].Reason != "checksum_mismatch" {
				t.Fatalf("want three results, the last with a checksum mismatch; %s", verification)
			}
			if !files[0].Valid || files[0].Keys != all.Count || files[0].Revision != all.Header.Revision {
				t.Fatalf("want a valid snapshot with %d keys at revision %d; %s", all.Count, all.Header.Revision, verification)
			}

			// A compaction removes the bytes that are reported as old revisions, and nothing else.
			before := files[0].Contents[0].Rows[0]
			after := files[1].Contents[0].Rows[0]
			hasAllEvents := before.Name == "events" && before.Keys == all.Count
			keptLiveBytes := before.Bytes-before.OldBytes == after.Bytes-after.OldBytes
			removedOldBytes := before.OldBytes >= 10000 && after.OldBytes <= 100
			if !hasAllEvents || !keptLiveBytes || !removedOldBytes {
				t.Errorf("got %+v before the compaction and %+v after it", before, after)
			}

			comparison := runExporter(t, "verify-snapshot", "--contents", file, compacted)
			check(t, comparison.has(0, "From a.db to compacted.db: -", "99% of it events\n"))
		})
	}
}

// TestBackupStores monitors a directory with a damaged snapshot, an object store that goes down,
// and an object store that never responds.
func TestBackupStores(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	putKeys(t, l, "/registry/", 50)

	// The files are backdated because a file that has just changed may still be incomplete.
	dir := t.TempDir()
	older := filepath.Join(dir, "older.db")
	newer := filepath.Join(dir, "newer.db")
	newerTime := time.Now().Add(-time.Hour).Truncate(time.Second)
	olderTime := newerTime.Add(-time.Hour)
	snapshot := takeSnapshot(t, l, older)
	must(t,
		os.WriteFile(newer, withFlippedBit(snapshot), 0o600),
		os.Chtimes(newer, newerTime, newerTime),
		os.Chtimes(older, olderTime, olderTime),
	)

	bucket := s3mem.New()
	must(t, bucket.CreateBucket("snapshots"))
	metadata := map[string]string{"Last-Modified": newerTime.UTC().Format(http.TimeFormat)}
	_, err := bucket.PutObject("snapshots", "prod/a.db", metadata, bytes.NewReader(snapshot), int64(len(snapshot)), nil)
	must(t, err)
	s3 := httptest.NewServer(gofakes3.New(bucket).Server())
	t.Cleanup(s3.Close)

	var hangingRequests atomic.Int64
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		hangingRequests.Add(1)
		defer hangingRequests.Add(-1)
		<-r.Context().Done()
	}))
	t.Cleanup(hanging.Close) // runs after the exporter has stopped

	const (
		accessKey = "key-of-s3"
		secretKey = "secret-of-s3"
	)
	objectStore := func(name string, server *httptest.Server) string {
		return fmt.Sprintf(`
      - name: %s
        check_interval: 500ms
        scratch_directory: '%s'
        objstore:
          type: S3
          prefix: prod/
          config: {bucket: snapshots, endpoint: '%s', insecure: true, access_key: %s, secret_key: %s}`,
			name, dir, server.Listener.Addr(), accessKey, secretKey)
	}

	config := fmt.Sprintf(`clusters:
  - name: lab
    endpoints: [%s]
    backups:
      - {name: damaged, check_interval: 1s, path: '%s'}`, l.Endpoints()[0], dir)
	config += objectStore("s3", s3) + objectStore("hanging", hanging)
	e := startExporter(t, "--config.file="+writeConfig(t, config))

	// A new cluster starts at revision 1, so 50 writes bring it to revision 51.
	want := append(verifiedSeries("s3", 50, 51),
		`backup_verified{store="damaged"} 0`,
		`backup_problem{store="damaged",reason="checksum_mismatch"} 1`,
		fmt.Sprintf(`backup_valid_timestamp_seconds{store="damaged"} %d`, olderTime.Unix()),
		`backup_verified{store="hanging"} none`,
	)
	await(t, "a scrape reports the other stores while one is hanging", func() error {
		s := e.scrape(t, "/metrics")
		if hangingRequests.Load() == 0 {
			return errors.New("no request is hanging")
		}
		return s.has(want...)
	})

	s3.CloseClientConnections()
	s3.Close()
	e.awaitSeries(t, "the object store is down", "/metrics", `backup_store_up{store="s3"} 0`, `backup_verified{store="s3"} 1`)
	check(t, e.hides(t, accessKey, secretKey), e.reload(t).has(http.StatusOK))
}

// TestAgeBackups reads a new encrypted backup without a key, with a missing identity file, and once that file exists.
func TestAgeBackups(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	putKeys(t, l, "/registry/", 50)
	identity, err := age.GenerateX25519Identity()
	must(t, err)

	var encrypted bytes.Buffer
	w, err := age.Encrypt(&encrypted, identity.Recipient())
	must(t, err)
	_, err = w.Write(takeSnapshot(t, l, filepath.Join(t.TempDir(), "a.db")))
	must(t, err, w.Close())

	dir := t.TempDir()
	file := filepath.Join(dir, "talos.snap.age")
	taken := time.Now().Truncate(time.Second)
	must(t, os.WriteFile(file, encrypted.Bytes(), 0o600), os.Chtimes(file, taken, taken))

	flags := []string{"--etcd.endpoints=" + l.Endpoints()[0], "--backup.path=" + dir}
	runStatus(t, flags, exitUnknown, "UNKNOWN: A backup could not be verified", "no_age_identity")
	check(t, runExporter(t, "verify-snapshot", file).has(1, "UNKNOWN: no_age_identity"))

	startExporter(t, flags...).awaitSeries(t, "keeping the key elsewhere is no failure", "/metrics",
		`backup_problem{reason="no_age_identity"} 1`, `exporter_collector_success{collector="backup"} 1`)

	keyFile := filepath.Join(t.TempDir(), "age.key")
	flags = append(flags, "--age-identity-file="+keyFile)
	e := startExporter(t, flags...)
	e.awaitSeries(t, "the backup counts without a verdict", "/metrics",
		`backup_problem{reason="no_age_identity"} 1`,
		fmt.Sprintf("backup_accepted_timestamp_seconds %d", taken.Unix()),
		"backup_verified none",
		`exporter_collector_success{collector="backup"} 0`, // fires EtcdMonitoringDegraded
	)

	write(t, keyFile, identity.String())
	e.awaitSeries(t, "the backup is verified", "/metrics", verifiedSeries(dir, 50, 51)...)
	runStatus(t, flags, exitHealthy, "talos.snap.age")
	check(t, e.hides(t, identity.String()), runExporter(t, "verify-snapshot", "--age-identity-file="+keyFile, file).has(0, "valid"))
}

// TestEncryptedBackups monitors a file that cannot be verified and a newer, empty file from a failed job.
func TestEncryptedBackups(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	encrypted := filepath.Join(dir, "monday.enc")
	empty := filepath.Join(dir, "tuesday.enc")
	taken := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	failed := taken.Add(time.Hour)
	write(t, encrypted, "ciphertext")
	must(t, os.WriteFile(empty, nil, 0o600), os.Chtimes(encrypted, taken, taken), os.Chtimes(empty, failed, failed))

	config := filepath.Join(dir, "etcdops.yml")
	write(t, config, `clusters:
  - name: lab
    endpoints: ['http://127.0.0.1:1']
    backups:
      - {name: trusted, path: ., pattern: '*.enc', verify: false}
      - {name: checked, path: ., pattern: '*.enc'}
`)
	e := startExporter(t, "--config.file="+config)

	e.awaitSeries(t, "only the store without verification has a backup", "/metrics",
		fmt.Sprintf(`backup_accepted_timestamp_seconds{store="trusted"} %d`, taken.Unix()),
		`backup_verified{store="checked"} 0`,
		`backup_accepted_timestamp_seconds{store="checked"} none`,
		`backup_valid_timestamp_seconds none`,
	)
}
