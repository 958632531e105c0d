// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/usage"
	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
)

// verified returns what the exporter reports about a snapshot in a store.
func verified(store string, keys, revision int64) []string {
	return []string{
		fmt.Sprintf("backup_store_up{store=%q} 1", store), fmt.Sprintf("backup_verified{store=%q} 1", store),
		fmt.Sprintf("backup_keys{store=%q} %d", store, keys), fmt.Sprintf("backup_revision{store=%q} %d", store, revision),
	}
}

// TestSnapshots verifies snapshots of each version. The members' history has keys that were
// changed, deleted and created again, in transactions and by range, before and after a compaction.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
			client, err := l.Client()
			must(t, err)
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
					op = clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut(key()+"/a", ""), clientv3.OpDelete(key()), clientv3.OpPut(key()+"/b", "")}, nil)
				}
				_, err := client.Do(t.Context(), op)
				must(t, err)
				if i == 400 {
					_, err := client.Compact(t.Context(), 200, clientv3.WithCompactPhysical())
					must(t, err)
				}
			}
			all, err := client.Get(t.Context(), "\x00", clientv3.WithFromKey(), clientv3.WithCountOnly())
			dir := t.TempDir()
			file, flipped := filepath.Join(dir, "a.db"), filepath.Join(t.TempDir(), "flipped.db")
			must(t, err, l.Snapshot(t.Context(), file))
			data, err := os.ReadFile(file)
			must(t, err)

			e := startExporter(t, "--etcd.endpoints="+strings.Replace(l.Endpoints()[0], "http", "https", 1), "--backup.path="+dir, "--backup.interval=6h")
			await(t, "the snapshot is verified", func() error {
				return e.scrape(t, "/metrics").has(append(verified(dir, all.Count, all.Header.Revision), "backup_files 1", "backup_interval_seconds 21600",
					"backup_problem none", fmt.Sprintf("backup_size_bytes %d", len(data)), `backup_group_bytes{prefix="/registry/",group="__other__"} 0`)...)
			})
			check(t, e.get(t, "/").has(200, "Largest in", "<bdi>events</bdi>"))
			// Versions answer a TLS handshake on a plain port in different ways.
			check(t, e.scrape(t, "/metrics").down(strings.Replace(l.Endpoints()[0], "http", "https", 1), "tls"))

			// A compaction removes what counts as old revisions, and nothing else.
			compacted := filepath.Join(t.TempDir(), "compacted.db")
			_, err = client.Compact(t.Context(), all.Header.Revision, clientv3.WithCompactPhysical())
			must(t, err, l.Snapshot(t.Context(), compacted))

			data[len(data)/2] ^= 4
			must(t, os.WriteFile(flipped, data, 0o600))
			status, stdout, stderr := runExporter(t, "verify-snapshot", "--output=json", file, compacted, flipped)
			var files []struct {
				Valid          bool
				Revision, Keys int64
				Reason         string
				Contents       []usage.Table
			}
			must(t, json.Unmarshal([]byte(stdout), &files))
			if len(files) != 3 || status != 1 || !files[0].Valid || files[0].Keys != all.Count || files[0].Revision != all.Header.Revision || files[2].Reason != "checksum_mismatch" {
				t.Fatalf("exit status %d: %s%s", status, stdout, stderr)
			}
			before, after := files[0].Contents[0].Rows[0], files[1].Contents[0].Rows[0]
			if before.Name != "events" || before.Keys != all.Count || before.Bytes-before.OldBytes != after.Bytes-after.OldBytes || before.OldBytes < 10000 || after.OldBytes > 100 {
				t.Errorf("before the compaction %+v, after it %+v", before, after)
			}
			if status, stdout, stderr := runExporter(t, "verify-snapshot", "--contents", file, compacted); status != 0 ||
				!strings.Contains(stdout, "From a.db to compacted.db: -") || !strings.Contains(stdout, "99 % of it events\n") {
				t.Errorf("exit status %d: %s%s", status, stdout, stderr)
			}
		})
	}
}

// TestBackupStores has a directory with a damaged snapshot, an object store that stops, and one
// that does not answer.
func TestBackupStores(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	putKeys(t, l, "/registry/", 50)
	root := t.TempDir()
	older, newer := filepath.Join(root, "older.db"), filepath.Join(root, "newer.db")
	must(t, l.Snapshot(t.Context(), older))
	good, err := os.Open(older)
	must(t, err)
	defer good.Close()
	info, err := good.Stat()
	must(t, err)
	data, err := os.ReadFile(older)
	must(t, err)
	data[len(data)/2] ^= 4
	past := time.Now().Add(-time.Hour).Truncate(time.Second) // a file that just changed may not be complete
	must(t, os.WriteFile(newer, data, 0o600), os.Chtimes(newer, past, past), os.Chtimes(older, past.Add(-time.Hour), past.Add(-time.Hour)))

	const accessKey, secretKey = "key-of-s3", "secret-of-s3"
	bucket := s3mem.New()
	must(t, bucket.CreateBucket("snapshots"))
	_, err = bucket.PutObject("snapshots", "prod/a.db", map[string]string{"Last-Modified": past.UTC().Format(http.TimeFormat)}, good, info.Size(), nil)
	must(t, err)
	s3 := httptest.NewServer(gofakes3.New(bucket).Server())
	t.Cleanup(s3.Close)
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(hanging.Close) // after the exporter has stopped
	store := func(name, url string) string {
		return fmt.Sprintf("      - {name: %s, check_interval: 500ms, scratch_directory: '%s', objstore: {type: S3, prefix: prod/, config: {bucket: snapshots, endpoint: '%s', insecure: true, access_key: %s, secret_key: %s}}}\n",
			name, root, strings.TrimPrefix(url, "http://"), accessKey, secretKey)
	}
	config := filepath.Join(t.TempDir(), "etcdops.yml")
	write(t, config, fmt.Sprintf("clusters:\n  - name: lab\n    endpoints: [%s]\n    backups:\n      - {name: damaged, check_interval: 1s, path: '%s'}\n", l.Endpoints()[0], root)+
		store("s3", s3.URL)+store("hanging", hanging.URL))
	e := startExporter(t, "--config.file="+config)
	scrape := func() *metrics {
		s := e.scrape(t, "/metrics")
		if s.took > 2*time.Second {
			t.Errorf("a scrape took %s", s.took)
		}
		return s
	}
	await(t, "all stores are checked", func() error {
		s := scrape()
		return errors.Join(s.has(verified("s3", 50, 51)...), s.has(`backup_verified{store="damaged"} 0`, `backup_problem{store="damaged",reason="checksum_mismatch"} 1`,
			fmt.Sprintf(`backup_valid_timestamp_seconds{store="damaged"} %d`, past.Add(-time.Hour).Unix()), `backup_verified{store="hanging"} none`))
	})
	s3.CloseClientConnections()
	s3.Close()
	await(t, "the object store is down", func() error {
		return scrape().has(`backup_store_up{store="s3"} 0`, `backup_verified{store="s3"} 1`)
	})
	check(t, e.hides(t, accessKey, secretKey), e.reload(t).has(200))
}

// TestEncryptedBackups has a file that cannot be verified, and a newer, empty one of a failed job.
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

	await(t, "only the store without verification has a backup", func() error {
		return e.scrape(t, "/metrics").has(
			fmt.Sprintf(`backup_unverified_timestamp_seconds{store="trusted"} %d`, taken.Unix()),
			`backup_verified{store="checked"} 0`,
			`backup_unverified_timestamp_seconds{store="checked"} none`,
			`backup_valid_timestamp_seconds none`,
		)
	})
}
