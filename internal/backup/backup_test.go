// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/thanos-io/objstore"
	"go.yaml.in/yaml/v3"
	"google.golang.org/api/option"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/limit"
)

// These constants describe the snapshot that etcdSnapshot returns.
const (
	snapshotPageSize        = 4096
	snapshotMetaBytes       = metaPages * snapshotPageSize // total size of the meta pages
	snapshotPods            = 11
	snapshotEvents          = 40
	snapshotKeys            = snapshotPods + snapshotEvents
	snapshotRevision        = 84
	snapshotCompactRevision = 75
)

// etcdSnapshot returns a real snapshot that was taken from etcd 3.7.3.
func etcdSnapshot(t *testing.T) []byte {
	t.Helper()

	packed, err := os.Open("testdata/etcd-3.7.db.gz")
	must(t, err)
	defer packed.Close()

	r, err := gzip.NewReader(packed)
	must(t, err)
	content, err := io.ReadAll(r)
	must(t, err)
	return content
}

// must stops the test if any of the errors is not nil.
func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func compress(content []byte, newWriter func(io.Writer) io.WriteCloser) []byte {
	var b bytes.Buffer
	w := newWriter(&b)
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

func gzipped(content []byte) []byte {
	return compress(content, func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) })
}

func zstdCompressed(content []byte) []byte {
	return compress(content, func(w io.Writer) io.WriteCloser {
		z, _ := zstd.NewWriter(w)
		return z
	})
}

// zipped returns a zip archive with the layout of an RKE1 backup.
func zipped(content []byte) []byte {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)

	_, _ = archive.Create("backup/")
	w, _ := archive.Create("backup/cluster.rkestate")
	_, _ = w.Write([]byte("{}"))
	w, _ = archive.Create("backup/etcd-snapshot-node1-1796043200")
	_, _ = w.Write(content)

	_ = archive.Close()
	return b.Bytes()
}

// tarred returns a tar archive that contains the snapshot, preceded by a certificate and a data
// directory's database file, both of which must be skipped.
func tarred(content []byte) []byte {
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	add := func(name string, content []byte) {
		_ = archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))})
		_, _ = archive.Write(content)
	}

	add("pki/ca.crt", []byte("certificate"))
	add("member/snap/db", content[:len(content)-sha256.Size])
	add("etcd-snapshot.db", content)
	_ = archive.Close()
	return b.Bytes()
}

// withChecksum appends a correct checksum to a database, as a member does even if the database is damaged.
func withChecksum(database []byte) []byte {
	sum := sha256.Sum256(database)
	return slices.Concat(database, sum[:])
}

// withFlippedBit returns a copy of content with one bit flipped.
func withFlippedBit(content []byte) []byte {
	content = bytes.Clone(content)
	content[len(content)/2] ^= 1
	return content
}

// fixture is a store backed by a temporary directory and a fake clock.
type fixture struct {
	*testing.T
	dir   string
	now   time.Time
	log   bytes.Buffer
	store *Store
}

// newFixture returns a fixture with verification enabled. cfg.Path is appended to the temporary directory.
func newFixture(t *testing.T, cfg Config) *fixture {
	t.Helper()

	f := &fixture{T: t, dir: t.TempDir(), now: time.Now()}
	cfg.Verify = true
	cfg.Path = f.dir + cfg.Path
	if cfg.Pattern == "" {
		cfg.Pattern = DefaultPattern
	}

	store, err := New(cfg, slog.New(slog.NewTextHandler(&f.log, nil)))
	must(t, err)
	store.now = func() time.Time { return f.now }
	f.store = store
	return f
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

// write creates a file and backdates its modification time by age.
func (f *fixture) write(name string, content []byte, age time.Duration) {
	f.Helper()

	modified := f.now.Add(-age)
	must(f.T, os.MkdirAll(filepath.Dir(f.path(name)), 0o700))
	must(f.T, os.WriteFile(f.path(name), content, 0o600))
	must(f.T, os.Chtimes(f.path(name), modified, modified))
}

// refresh lists and verifies the store. It returns the status, the names of the newest file and the
// newest valid file, and the problem reasons separated by spaces.
func (f *fixture) refresh() (r StoreStatus, newest, valid, problems string) {
	f.Helper()
	must(f.T, f.store.Refresh(f.Context()))
	f.store.Verify(f.Context())

	r = f.store.Status()
	if r.Newest != nil {
		newest = r.Newest.Name
	}
	if r.NewestValid != nil {
		valid = r.NewestValid.Name
	}
	for _, found := range r.Problems {
		problems += found.Reason + " "
	}
	return r, newest, valid, strings.TrimSpace(problems)
}

// refreshAndExpect calls refresh and stops the test unless the results match the arguments.
func (f *fixture) refreshAndExpect(newest, valid, problems string) StoreStatus {
	f.Helper()

	r, gotNewest, gotValid, gotProblems := f.refresh()
	if gotNewest != newest || gotValid != valid || gotProblems != problems {
		f.Fatalf("got newest %q, valid %q, problems %q (%v); want %q, %q, %q",
			gotNewest, gotValid, gotProblems, r.Problems, newest, valid, problems)
	}
	return r
}

// TestContents checks that a snapshot yields the same contents in every file format.
func TestContents(t *testing.T) {
	scratch := t.TempDir()
	good := etcdSnapshot(t)
	byCompression := map[string][]byte{
		"":         good,
		"gzip":     gzipped(good),
		"zstd":     zstdCompressed(good),
		"zip":      zipped(good),
		"tar":      tarred(good),
		"tar+gzip": gzipped(tarred(good)),
	}

	for name, content := range byCompression {
		f := newFixture(t, Config{ScratchDirectory: scratch})
		f.write("a.db", content, time.Hour)

		r := f.refreshAndExpect("a.db", "a.db", "")
		v := r.Newest.Verification
		if v == nil || v.Contents == nil {
			t.Fatalf("%s: unexpected verification result %+v", name, v)
		}
		sum := sha256.Sum256(good[:len(good)-sha256.Size])
		if v.Compression != name || v.Size != int64(len(good)) || v.SHA256 != sum {
			t.Errorf("%s: unexpected verification result %+v", name, v)
		}

		c := v.Contents
		hasRevisions := c.Revision == snapshotRevision && c.StartRevision == snapshotRevision &&
			c.CompactRevision == snapshotCompactRevision
		if !hasRevisions || c.Keys != snapshotKeys || c.StorageVersion != "3.7.0" {
			t.Errorf("%s: unexpected contents %+v", name, c)
		}

		const maxRows = 9 // enough for all resources
		resources := r.Usage.Tables(maxRows)[0].Rows
		if len(resources) != 2 {
			t.Fatalf("%s: got resources %+v, want pods and events", name, resources)
		}
		pods := resources[0]
		events := resources[1]
		const minPodBytes = 2000
		hasPods := pods.Name == "pods" && pods.Keys == snapshotPods && pods.Bytes >= snapshotPods*minPodBytes
		if !hasPods || events.Keys != snapshotEvents {
			t.Errorf("%s: unexpected resources %+v", name, resources)
		}
	}

	left, err := os.ReadDir(scratch)
	if err != nil || len(left) > 0 {
		t.Errorf("files were left in the scratch directory: %v, %v", left, err)
	}
}

// TestCopiedDatabaseFile checks that a copied database file is invalid but still has its contents reported.
func TestCopiedDatabaseFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	good := etcdSnapshot(t)
	database := good[:len(good)-sha256.Size]

	for _, content := range [][]byte{database, gzipped(database)} {
		must(t, os.WriteFile(path, content, 0o600))

		v, err := VerifyFile(t.Context(), path, "")
		must(t, err)
		if v.Valid() || v.Problem.Reason != ReasonNoChecksum {
			t.Errorf("got %+v, want a missing checksum", v)
		}
		if v.Contents == nil || v.Contents.Keys != snapshotKeys {
			t.Errorf("got contents %+v, want %d keys", v.Contents, snapshotKeys)
		}
	}
}

// TestWithoutScratch checks that a compressed file counts toward the backup age while there is nowhere
// to unpack it, but becomes valid only after it has been unpacked.
func TestWithoutScratch(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "scratch")
	f := newFixture(t, Config{ScratchDirectory: directory})

	f.write("a.db", gzipped(etcdSnapshot(t)), time.Hour)
	if r := f.refreshAndExpect("a.db", "", ReasonScratch); r.NewestUnverified == nil || r.Newest.Invalid() {
		t.Errorf("unexpected status %+v", r)
	}

	must(t, os.Mkdir(directory, 0o700))
	f.now = f.now.Add(minBackoff)
	f.refreshAndExpect("a.db", "a.db", "")

	// A scratch file that runs out of space records the error but keeps accepting writes.
	full := newScratch(directory)
	defer full.Close()
	full.remaining = 10

	if n, err := full.Write(make([]byte, 100)); n != 100 || err != nil || full.err == nil {
		t.Errorf("writing to a full scratch file returned %d, %v and recorded %v", n, err, full.err)
	}
}

// TestUnsupportedFormat checks that a file in an unsupported format counts toward the backup age, but is neither
// valid nor invalid.
func TestUnsupportedFormat(t *testing.T) {
	const zstdWithHugeWindow = "\x28\xb5\x2f\xfd\x00\xa0\x09\x00\x00x"

	for _, content := range []string{xzMagic + " and more", zstdWithHugeWindow} {
		f := newFixture(t, Config{})
		f.write("a.db.xz", []byte(content), time.Hour)

		if r := f.refreshAndExpect("a.db.xz", "", ReasonFormat); r.Newest.Invalid() || r.NewestUnverified == nil {
			t.Errorf("unexpected status %+v", r)
		}
	}
}

// TestInvalid checks that each kind of damage is reported with the right reason, and that the store falls
// back to an older snapshot.
func TestInvalid(t *testing.T) {
	good := etcdSnapshot(t)
	database := good[:len(good)-sha256.Size]
	withoutLastPage := database[:len(database)-snapshotPageSize]
	zeroedAfterMeta := slices.Concat(database[:snapshotMetaBytes], make([]byte, len(database)-snapshotMetaBytes))

	tests := map[string]struct {
		content []byte
		reason  string
	}{
		"empty":                         {content: nil, reason: ReasonEmpty},
		"text":                          {content: bytes.Repeat([]byte("text"), 5000), reason: ReasonNotSnapshot},
		"zeros":                         {content: gzipped(make([]byte, 1<<20)), reason: ReasonNotSnapshot},
		"shorter than a header":         {content: good[:headerSize+1], reason: ReasonNotSnapshot},
		"only a header":                 {content: good[:25], reason: ReasonTruncated},
		"truncated":                     {content: good[:len(good)/2+1], reason: ReasonTruncated},
		"truncated at a page boundary":  {content: good[:snapshotMetaBytes], reason: ReasonTruncated},
		"truncated to a plausible size": {content: good[:snapshotMetaBytes+sha256.Size], reason: ReasonTruncated},
		"truncated in the checksum":     {content: good[:len(good)-1], reason: ReasonTruncated},
		"missing checksum":              {content: database, reason: ReasonNoChecksum},
		"flipped bit":                   {content: withFlippedBit(good), reason: ReasonChecksum},
		"flipped bit in a zip archive":  {content: zipped(withFlippedBit(good)), reason: ReasonChecksum},
		"truncated by the member":       {content: withChecksum(withoutLastPage), reason: ReasonTruncated},
		"first page zeroed": {
			content: withChecksum(slices.Concat(make([]byte, snapshotPageSize), database[snapshotPageSize:])),
			reason:  ReasonDamaged,
		},
		"size is not a whole page": {content: withChecksum(good[:len(database)+1]), reason: ReasonTruncated},
		"damaged database in a zip archive": {
			content: zipped(withChecksum(zeroedAfterMeta)),
			reason:  ReasonDamaged,
		},
		"truncated gzip": {content: gzipped(good)[:1000], reason: ReasonDecompress},
		"truncated zstd": {content: zstdCompressed(good)[:1000], reason: ReasonDecompress},
		"truncated zip":  {content: zipped(good)[:1000], reason: ReasonDecompress},
		"damaged gzip":   {content: withFlippedBit(gzipped(good)), reason: ReasonDecompress},
	}

	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, Config{})
			f.write("old.db", good, 2*time.Hour)
			f.write("new.db", c.content, time.Hour)

			f.refreshAndExpect("new.db", "old.db", c.reason)
			if !strings.Contains(f.log.String(), `msg="snapshot verification failed" file=new.db reason=`+c.reason) {
				t.Errorf("the failure was not logged: %s", f.log.String())
			}
		})
	}
}

// TestFileBeingWritten checks that the previous backup is reported while a file is being written, and that the file
// is verified once it is complete.
func TestFileBeingWritten(t *testing.T) {
	f := newFixture(t, Config{})
	good := etcdSnapshot(t)
	f.write("old.db", good, time.Hour)
	f.refreshAndExpect("old.db", "old.db", "")

	preallocated := make([]byte, len(good)) // has its final size, but only the first bytes are written
	copy(preallocated, good[:9000])
	plausibleSize := good[:snapshotMetaBytes+sha256.Size]
	for _, content := range [][]byte{nil, good[:1000], good[:snapshotPageSize], plausibleSize, preallocated} {
		f.write("new.db", content, 0)
		f.refreshAndExpect("old.db", "old.db", "")
		f.now = f.now.Add(shortSettleTime - time.Second)
		f.refreshAndExpect("old.db", "old.db", "")
	}

	f.write("new.db", good, 0)
	f.refreshAndExpect("new.db", "new.db", "")

	// The size of a compressed file does not show whether it is complete.
	f.now = f.now.Add(time.Second)
	f.write("new.db.zst", zstdCompressed(good)[:1000], 0)
	f.refreshAndExpect("new.db", "new.db", "")
	f.write("new.db.zst", zstdCompressed(good), 0)
	f.refreshAndExpect("new.db.zst", "new.db.zst", "")

	f.write("newer.db", good[:snapshotPageSize], 0)
	f.refreshAndExpect("new.db.zst", "new.db.zst", "")
	f.now = f.now.Add(settleTime)
	f.refreshAndExpect("newer.db", "new.db.zst", ReasonTruncated) // the copy never finished
}

// TestWaitingForVerification checks which files count toward the backup age before they have been read.
func TestWaitingForVerification(t *testing.T) {
	f := newFixture(t, Config{})
	good := etcdSnapshot(t)
	expectWaiting := func(want string) {
		t.Helper()
		must(t, f.store.Refresh(t.Context()))
		if got := cmp.Or(f.store.Status().NewestUnverified, &File{}); got.Name != want {
			t.Fatalf("the unverified file that counts is %q, want %q", got.Name, want)
		}
	}

	f.store.AssumeComplete = true
	f.write("1.db", good, 5*time.Hour)
	f.refreshAndExpect("1.db", "1.db", "")
	f.write("2.db", good, 4*time.Hour)
	f.write("3.db", withFlippedBit(good), 3*time.Hour)
	expectWaiting("3.db")

	_, err := f.store.verifyWithLimit(t.Context(), *f.store.Status().Newest)
	must(t, err)
	expectWaiting("2.db")

	// A job that keeps writing bad files must not look healthy while they are being read.
	f.write("4.db", withFlippedBit(good), 2*time.Hour)
	expectWaiting("2.db")
	f.refreshAndExpect("4.db", "2.db", ReasonChecksum)
	expectWaiting("")
}

// TestLeftovers checks that temporary files left by a killed process do not count as backups.
func TestLeftovers(t *testing.T) {
	leftovers := []string{
		"a.db.part", ".partial-prod-20261123T120000Z.db", ".a.db.Xy12ab", "a.db.tmp", "a.tmp123.db", "a.part.minio", "a.db~",
	}

	for _, path := range []string{"", "/*"} {
		f := newFixture(t, Config{Path: path, Glob: path != ""})
		for _, name := range leftovers {
			f.write(name, etcdSnapshot(t)[:snapshotPageSize], time.Hour)
		}

		r := f.refreshAndExpect("", "", ReasonNoMatch)
		problems := fmt.Sprint(r.Problems)
		if r.FileCount != 0 || !strings.Contains(problems, "7 files, but no complete snapshot that matches") {
			t.Errorf("got %d files and problems %s", r.FileCount, problems)
		}

		f.write("a.db", etcdSnapshot(t), 2*time.Hour)
		f.refreshAndExpect("a.db", "a.db", "")
	}
}

// TestNamesWithoutDBSuffix covers k3s, RKE2, Bitnami, and Talos, whose snapshot names do not end in .db.
func TestNamesWithoutDBSuffix(t *testing.T) {
	good := etcdSnapshot(t)
	files := map[string][]byte{
		"etcd-snapshot-node1-1796043200": good,
		"db-2026-12-17_10-00":            good,
		"db.snapshot":                    good,
		"on-demand.zip":                  zipped(good),
		"etcd.db.gz":                     gzipped(good),
		"etcd.db.zst":                    zstdCompressed(good),
	}

	for name, content := range files {
		f := newFixture(t, Config{})
		f.write("notes.txt", []byte("text"), time.Minute)
		f.write("certificates.tar.gz", gzipped([]byte("pki")), time.Minute)
		f.write(name, content, time.Hour)
		if r := f.refreshAndExpect(name, name, ""); r.FileCount != 1 {
			t.Errorf("%s: got %d files, want 1", name, r.FileCount)
		}

		// With a custom pattern, files are not recognized by their content.
		f = newFixture(t, Config{Pattern: "prod-*.db"})
		f.write(name, content, time.Hour)
		r := f.refreshAndExpect("", "", ReasonNoMatch)
		if !strings.Contains(fmt.Sprint(r.Problems), "1 file, but no complete snapshot that matches prod-*.db") {
			t.Errorf("%s: unexpected problems %v", name, r.Problems)
		}
	}
}

// TestUnusualDirectoryEntries checks that unusual directory entries are reported and do not hide a valid backup.
func TestUnusualDirectoryEntries(t *testing.T) {
	f := newFixture(t, Config{})
	good := etcdSnapshot(t)
	f.write("good.db", good, time.Hour)
	f.write("future.db", good, -time.Hour)

	must(t,
		syscall.Mkfifo(f.path("fifo.db"), 0o600),
		os.Mkdir(f.path("dir.db"), 0o700),
		os.Mkdir(f.path("lost+found"), 0o700),
		os.Symlink("/missing.db", f.path("dangling.db")),
		os.Symlink(f.path("loop.db"), f.path("loop.db")),
		os.Symlink("good.db", f.path("latest.db")),
		os.Symlink(f.path("good.db"), f.path("absolute.db")),
	)

	r, newest, valid, problems := f.refresh()
	got := strings.Fields(problems)
	slices.Sort(got)
	want := []string{ReasonNotRegular, ReasonFuture, ReasonUnreadable}
	if newest != "good.db" || valid != "good.db" || r.FileCount != 1 || !slices.Equal(got, want) {
		t.Errorf("got newest %s, valid %s, %d files, problems %q", newest, valid, r.FileCount, got)
	}
}

// TestLinks checks that a symlink is followed if it stays within the store and is reported otherwise.
func TestLinks(t *testing.T) {
	outside := newFixture(t, Config{})
	outside.write("a.db", etcdSnapshot(t), time.Hour)

	// A file links to a location outside the store.
	f := newFixture(t, Config{})
	must(t, os.Symlink(outside.path("a.db"), f.path("a.db")))
	if r := f.refreshAndExpect("", "", ReasonLinkOutside); !r.Partial() {
		t.Error("the store is reported as empty")
	}

	// A directory links to a location outside the store.
	f = newFixture(t, Config{Path: "/*/*.db", Glob: true})
	must(t, os.Symlink(outside.dir, f.path("node1")))
	f.refreshAndExpect("", "", ReasonLinkOutside)

	// A file links into a hidden directory, as in a Kubernetes volume.
	f = newFixture(t, Config{})
	f.write("..data/a.db", etcdSnapshot(t), time.Hour)
	must(t, os.Symlink("..data/a.db", f.path("a.db")))
	f.refreshAndExpect("a.db", "a.db", "")

	// The file is replaced with a symlink between the listing and the read.
	f = newFixture(t, Config{})
	f.write("a.db", etcdSnapshot(t), time.Hour)
	must(t, f.store.Refresh(t.Context()))
	must(t, os.Remove(f.path("a.db")), os.Symlink(outside.path("a.db"), f.path("a.db")))
	if f.store.Verify(t.Context()) {
		t.Error("a file outside the store was read")
	}

	// The configured path itself may be a symlink.
	f = newFixture(t, Config{Path: "/store"})
	must(t, os.Symlink(outside.dir, f.path("store")))
	f.refreshAndExpect("a.db", "a.db", "")
}

// TestDetectionAmongOtherFiles checks that a backup whose name does not match *.db is found even if many other
// files are newer, and that a damaged backup in the same series is not overlooked.
func TestDetectionAmongOtherFiles(t *testing.T) {
	f := newFixture(t, Config{})
	for i := range 3 * maxOlderSniffed {
		f.write(fmt.Sprintf("job-%x.log", i), []byte("text"), time.Minute)
	}

	f.write("etcd-snapshot-1", etcdSnapshot(t), 3*time.Hour)
	f.write("etcd-snapshot-9", etcdSnapshot(t), 2*time.Hour)
	f.write("etcd-snapshot-10", nil, time.Hour)

	if r := f.refreshAndExpect("etcd-snapshot-10", "etcd-snapshot-9", ReasonEmpty); r.FileCount != 3 {
		t.Errorf("got %d files, want 3", r.FileCount)
	}
}

// TestPathsAndPatterns checks which files are found for various combinations of path and pattern.
func TestPathsAndPatterns(t *testing.T) {
	good := etcdSnapshot(t)
	tests := map[string]struct {
		cfg    Config
		file   string
		newest string // empty if the file must be ignored
	}{
		"single file":             {cfg: Config{Path: "/latest"}, file: "latest", newest: "latest"},
		"glob":                    {cfg: Config{Path: "/*/*.db", Glob: true}, file: "node1/a.db", newest: "node1/a.db"},
		"glob at another depth":   {cfg: Config{Path: "/*/*.db", Glob: true}, file: "a.db", newest: ""},
		"glob with extra slashes": {cfg: Config{Path: "/.//*.db", Glob: true}, file: "a.db", newest: "a.db"},
		"custom pattern":          {cfg: Config{Pattern: "etcd-*.db"}, file: "etcd-1.db", newest: "etcd-1.db"},
		"nested directories":      {file: "prod/etcd/2026/12/25/10/snapshot", newest: "prod/etcd/2026/12/25/10/snapshot"},
		"data directory":          {file: "etcd-2026-12-25/member/snap/db", newest: ""},
		"pattern with a slash": {
			cfg:    Config{Pattern: "*/etcd.backup.gz"},
			file:   "1/etcd.backup.gz",
			newest: "1/etcd.backup.gz",
		},
		"top-level pattern": {cfg: Config{Pattern: "./*.db"}, file: "a.db", newest: "a.db"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, test.cfg)
			f.write(test.file, good, time.Hour)
			f.refreshAndExpect(test.newest, test.newest, "")
		})
	}

	// A top-level pattern does not match files in subdirectories.
	f := newFixture(t, Config{Pattern: "./*.db"})
	f.write("other/a.db", good, time.Hour)
	f.refreshAndExpect("", "", ReasonNoMatch)

	for _, cfg := range []Config{{Path: "/missing"}, {Path: "/missing/*.db", Glob: true}} {
		f := newFixture(t, cfg)
		if err := f.store.Refresh(t.Context()); !errors.Is(err, fs.ErrNotExist) || f.store.Status().Err == nil {
			t.Errorf("%+v: got %v, want a missing directory", cfg, err)
		}
	}
}

func TestTimeFromName(t *testing.T) {
	want := time.Date(2026, 11, 23, 2, 0, 0, 0, time.UTC)
	tests := []struct {
		layout string
		name   string
	}{
		{layout: "20060102-1504", name: "etcd-20261123-0200.db"},
		{layout: "2006-01-02T15-04-05", name: "2026-11-23T02-00-00_node1.db"},
		{layout: "2006-01-02T15:04:05Z07:00", name: "a-2026-11-23T04:00:00+02:00.db.gz"},
		{layout: "Jan-02-2006-15h", name: "Nov-23-2026-02h.db"},
		{layout: "January-2-2006-15h", name: "November-23-2026-02h.db"},
		{layout: "2006-01-02T15:04:05Z07:00", name: "2026-11-23T02:00:00Z-000001/etcd.backup.gz"},
		{layout: "unix", name: "Full-00000000-1000000021-1795399200.gz"},
	}

	for _, c := range tests {
		if got, ok := timeInName(c.layout, c.name, time.UTC); !ok || !got.Equal(want) {
			t.Errorf("timeInName(%q, %q) = %v, %v; want %v", c.layout, c.name, got, ok, want)
		}
	}

	// A file without a timestamp in its name is reported and does not count as the newest backup.
	f := newFixture(t, Config{TimeFromName: "20060102"})
	f.write("etcd-20261123.db", etcdSnapshot(t), time.Hour)
	f.now = want.Add(time.Hour)
	f.write("etcd.db", etcdSnapshot(t), 0)

	r := f.refreshAndExpect("etcd-20261123.db", "etcd-20261123.db", ReasonNoTimeInName)
	if midnight := want.Truncate(24 * time.Hour); !r.Newest.Time.Equal(midnight) {
		t.Errorf("got time %v, want %v", r.Newest.Time, midnight)
	}
}

// TestTimeZone checks that a backup named in Tokyo time appears to be from the future unless time_zone is set.
func TestTimeZone(t *testing.T) {
	for zone, wantValid := range map[string]bool{"Asia/Tokyo": true, "UTC": false} {
		f := newFixture(t, Config{TimeFromName: "2006-01-02_15:04", TimeZone: zone})
		f.now = time.Date(2026, 11, 23, 2, 5, 0, 0, time.UTC)
		f.write("etcd-2026-11-23_11:00/snapshot", etcdSnapshot(t), 0)

		r, _, _, _ := f.refresh()
		isRecent := r.NewestValid != nil && f.now.Sub(r.NewestValid.Time) == 5*time.Minute
		if wantValid && !isRecent {
			t.Errorf("%s: unexpected status %+v", zone, r)
		}
		if !wantValid && !strings.Contains(fmt.Sprint(r.Problems), "check time_zone") {
			t.Errorf("%s: got problems %v, want a hint to check time_zone", zone, r.Problems)
		}
	}
}

// TestTransientReadFailure checks that a temporarily unreadable file is not marked invalid and is read again later.
func TestTransientReadFailure(t *testing.T) {
	f := newFixture(t, Config{})
	f.write("a.db", etcdSnapshot(t), time.Hour)

	must(t, f.store.Refresh(t.Context()), os.Rename(f.path("a.db"), f.path("b")))
	f.store.Verify(t.Context())

	r := f.store.Status()
	if r.Newest.Verification != nil || len(r.Problems) != 1 || r.Problems[0].Reason != ReasonUnreadable {
		t.Errorf("got newest %+v, problems %v", r.Newest, r.Problems)
	}

	must(t, os.Rename(f.path("b"), f.path("a.db")))
	f.now = f.now.Add(minBackoff)
	f.refreshAndExpect("a.db", "a.db", "")
}

// TestChangedWhileRead checks that verification returns errChanged if a file changes after its checksum
// is computed but before its pages are read.
func TestChangedWhileRead(t *testing.T) {
	good := etcdSnapshot(t)
	changes := map[string]func(path string) error{
		"truncated":   func(path string) error { return os.Truncate(path, 5000) },
		"emptied":     func(path string) error { return os.Truncate(path, 0) },
		"overwritten": func(path string) error { return os.WriteFile(path, make([]byte, len(good)), 0o600) },
		"removed":     func(path string) error { return errors.Join(os.Truncate(path, 5000), os.Remove(path)) },
	}

	for name, change := range changes {
		path := filepath.Join(t.TempDir(), "a.db")
		past := time.Now().Add(-time.Hour)
		must(t, os.WriteFile(path, good, 0o600), os.Chtimes(path, past, past))

		info, err := os.Stat(path)
		must(t, err)
		s, err := New(Config{}, nil)
		must(t, err)

		// Change the file after the first read.
		changeOnce := sync.OnceFunc(func() { must(t, change(path)) })
		v, err := s.verifyFile(t.Context(), newFile(path, "", path, info), changeOnce)

		if !errors.Is(err, errChanged) {
			t.Errorf("%s: got %+v, %v; want errChanged", name, v, err)
		}
	}
}

// TestMemory checks that verifying a 300 MiB snapshot allocates only a few MiB.
func TestMemory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db.gz")
	padding := bytes.Repeat(gzipped(make([]byte, 1<<20)), 300) // concatenated gzip streams are read as one
	must(t, os.WriteFile(path, slices.Concat(gzipped(etcdSnapshot(t)), padding), 0o600))

	t.Setenv("TMPDIR", "/nowhere")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	v, err := VerifyFile(t.Context(), path, "")
	runtime.ReadMemStats(&after)

	if used := after.TotalAlloc - before.TotalAlloc; err != nil || v.Size < 300<<20 || used > 8<<20 {
		t.Errorf("allocated %d bytes for a snapshot of %d bytes: %v", used, v.Size, err)
	}
}

// TestPadding checks that data after the declared size is verified but does not fill the scratch directory.
func TestPadding(t *testing.T) {
	good := etcdSnapshot(t)
	padded := withChecksum(slices.Concat(good[:len(good)-sha256.Size], make([]byte, 20<<20)))

	var v Verification
	var copied bytes.Buffer
	must(t, v.verifyChecksum(bytes.NewReader(padded), &copied))
	if copied.Len() > 2<<20 {
		t.Errorf("copied %d bytes of a database of %d bytes", copied.Len(), len(good))
	}

	// A database that takes several reads must be copied completely.
	large := buildSnapshot(t, []record{{revision: 2, key: strings.Repeat("k", 5<<20), version: 1}}, 0, 0)
	for _, content := range [][]byte{padded, large} {
		f := newFixture(t, Config{ScratchDirectory: t.TempDir()})
		f.write("a.db", gzipped(content), time.Hour)
		f.refreshAndExpect("a.db", "a.db", "")
	}
}

// faultyBucket is an in-memory bucket whose downloads can be intercepted.
type faultyBucket struct {
	*objstore.InMemBucket
	get func(ctx context.Context, content io.Reader) (io.Reader, error)
}

func (b *faultyBucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	content, err := b.InMemBucket.Get(ctx, name)
	if err != nil || b.get == nil {
		return content, err
	}

	r, err := b.get(ctx, content)
	return io.NopCloser(r), err
}

// newObjectStore returns a store that reads the objects under a prefix.
func newObjectStore(t *testing.T, objects bucketReader, prefix string) *Store {
	t.Helper()

	s3 := &config.ObjStore{
		Type:   "S3",
		Prefix: prefix,
		Config: []byte("{bucket: b, endpoint: s3.invalid, access_key: a, secret_key: s}"),
	}
	s, err := New(Config{Pattern: DefaultPattern, Verify: true, ObjStore: s3}, slog.New(slog.DiscardHandler))
	must(t, err)

	s.bucket.reader = objects
	return s
}

// TestLimit makes three stores share a single slot. The first store hangs and must give up its slot. The
// other two make slow progress for longer than maxReadStall and must keep their slots.
func TestLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		snapshot := etcdSnapshot(t)
		const readTime = 20 * time.Second
		slots := limit.New(1)
		start := time.Now()

		var began [3]time.Duration // when each store started its download
		var stores sync.WaitGroup
		for i := range began {
			objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket()}
			must(t, objects.Upload(t.Context(), "a.db", bytes.NewReader(snapshot)))
			objects.get = func(ctx context.Context, content io.Reader) (io.Reader, error) {
				began[i] = time.Since(start)
				if i == 0 {
					<-ctx.Done()
				}
				pause := readTime / time.Duration(len(snapshot))
				return slowReader{content: iotest.OneByteReader(content), pause: pause}, ctx.Err()
			}

			s := newObjectStore(t, objects, "")
			s.Limit = slots
			must(t, s.Refresh(t.Context()))

			stores.Go(func() {
				wantValid := i > 0
				if valid := s.Verify(t.Context()); valid != wantValid {
					t.Errorf("store %d: Verify returned %t, want %t", i, valid, wantValid)
				}
			})
			synctest.Wait()
		}

		stores.Wait()
		if began[1] != maxReadStall || began[2].Round(time.Second) != maxReadStall+readTime {
			t.Errorf("the reads began after %v, want 0s, %v and %v", began, maxReadStall, maxReadStall+readTime)
		}
	})
}

// slowReader pauses before each read.
type slowReader struct {
	content io.Reader
	pause   time.Duration
}

func (r slowReader) Read(p []byte) (int, error) {
	time.Sleep(r.pause)
	return r.content.Read(p)
}

// TestFaultyDownloads checks that a failed download yields no result and is retried.
func TestFaultyDownloads(t *testing.T) {
	faults := map[string]struct {
		get      func(context.Context, io.Reader) (io.Reader, error)
		wantDown bool
	}{
		"access is denied": {
			get: func(context.Context, io.Reader) (io.Reader, error) { return nil, errors.New("access denied") },
		},
		"download is interrupted": {
			get: func(_ context.Context, content io.Reader) (io.Reader, error) {
				return io.MultiReader(io.LimitReader(content, 20_000), iotest.ErrReader(io.ErrUnexpectedEOF)), nil
			},
		},
		"download hangs": {
			get: func(ctx context.Context, _ io.Reader) (io.Reader, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			},
			wantDown: true,
		},
	}

	for description, fault := range faults {
		// The first name matches the pattern. The second does not, so the listing already has to download it.
		for _, name := range []string{"a.db", "1/etcd.backup"} {
			t.Run(description+" "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket(), get: fault.get}
					must(t, objects.Upload(t.Context(), "prod/"+name, bytes.NewReader(etcdSnapshot(t))))
					must(t, objects.Upload(t.Context(), "production/b.db", strings.NewReader("under another prefix")))

					s := newObjectStore(t, objects, "/prod/")

					_ = s.Refresh(t.Context()) // the error is checked through Status below
					s.Verify(t.Context())
					r := s.Status()
					isVerified := r.Newest != nil && r.Newest.Verification != nil
					isDown := r.Err != nil
					if isVerified || !r.Partial() || r.NewestUnverified != nil || isDown != fault.wantDown {
						t.Errorf("unexpected status %+v", r)
					}

					time.Sleep(minBackoff)
					objects.get = nil
					must(t, s.Refresh(t.Context()))
					s.Verify(t.Context())
					if r := s.Status(); r.NewestValid == nil || r.FileCount != 1 || r.Partial() {
						t.Errorf("unexpected status after the retry: %+v", r)
					}
				})
			})
		}
	}
}

// TestHungRead checks a read that ignores its context, as a read from a dead NFS mount does.
func TestHungRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung, mount := io.Pipe()
		objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket()}
		objects.get = func(_ context.Context, content io.Reader) (io.Reader, error) {
			return io.MultiReader(hung, content), nil
		}
		s := newObjectStore(t, objects, "")

		expectDown := func(when string) {
			t.Helper()
			if r := s.Status(); !errors.Is(r.Err, errStalled) || r.NewestValid != nil || r.NewestUnverified != nil {
				t.Errorf("%s: unexpected status %+v", when, r)
			}
		}

		must(t, objects.Upload(t.Context(), "a.db", bytes.NewReader(etcdSnapshot(t))), s.Refresh(t.Context()))
		s.Verify(t.Context())
		expectDown("after the first read")

		must(t, objects.Delete(t.Context(), "a.db"))
		must(t, objects.Upload(t.Context(), "b.db", bytes.NewReader(etcdSnapshot(t))), s.Refresh(t.Context()))
		expectDown("after the file was replaced")
		s.Verify(t.Context())
		expectDown("after the second read")

		must(t, mount.Close())
		time.Sleep(minBackoff)
		s.Verify(t.Context())
		if r := s.Status(); r.Err != nil || r.NewestValid == nil {
			t.Errorf("after the read has returned: unexpected status %+v", r)
		}
	})
}

// TestSlowReadIsNotHung checks a read that makes progress, but takes much longer than stallTimeout.
func TestSlowReadIsNotHung(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket()}
		objects.get = func(_ context.Context, content io.Reader) (io.Reader, error) {
			return slowReader{content: iotest.OneByteReader(content), pause: stallTimeout / 2}, nil
		}
		s := newObjectStore(t, objects, "")

		must(t, objects.Upload(t.Context(), "a.db", bytes.NewReader(gzipped(etcdSnapshot(t)))), s.Refresh(t.Context()))
		if !s.Verify(t.Context()) {
			t.Errorf("unexpected status %+v", s.Status())
		}
	})
}

// fakeGCS imitates Google's token endpoint and storage JSON API. Its bucket has two objects, which it
// lists on separate pages.
func fakeGCS(w http.ResponseWriter, r *http.Request) {
	const (
		first  = `{"name": "prod/a b.db", "size": "5", "updated": "2026-01-02T03:04:05.678Z"}`
		second = `{"name": "prod/c.db", "size": "6", "updated": "2026-01-03T03:04:05Z"}`
	)

	path := r.URL.EscapedPath()
	query := r.URL.Query()
	isListing := path == "/storage/v1/b/etcd/o"
	isFirstPage := query.Get("prefix") == "prod/" && query.Get("delimiter") == "" && query.Get("pageToken") == ""
	isFirstObject := path == "/storage/v1/b/etcd/o/prod%2Fa%20b.db"

	switch {
	case path == "/token":
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"access_token": "t", "token_type": "Bearer", "expires_in": 3600}`)
	case r.Header.Get("Authorization") != "Bearer t":
		w.WriteHeader(http.StatusUnauthorized)
	case isListing && isFirstPage:
		fmt.Fprintf(w, `{"kind": "storage#objects", "nextPageToken": "n", "items": [%s]}`, first)
	case isListing && query.Get("pageToken") == "n":
		fmt.Fprintf(w, `{"items": [%s]}`, second)
	case isFirstObject && query.Get("alt") == "media":
		fmt.Fprint(w, "hello")
	case isFirstObject:
		fmt.Fprint(w, first)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// TestGCS checks that the GCS client authenticates with a service account and can list, stat, and download
// objects.
func TestGCS(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(fakeGCS))
	defer server.Close()

	private, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})
	account, err := json.Marshal(map[string]string{
		"type":         "service_account",
		"client_email": "etcdops@example.org",
		"token_uri":    server.URL + "/token",
		"private_key":  string(keyPEM),
	})
	must(t, err)

	settings, err := yaml.Marshal(map[string]string{"bucket": "etcd", "service_account": string(account)})
	must(t, err)
	g, err := newGCS(settings)
	must(t, err)
	g.options = append(g.options, option.WithEndpoint(server.URL+"/storage/v1/"))

	b, err := newBucket(config.ObjStore{Type: "GCS", Prefix: "prod", Config: []byte("bucket: etcd")}, nil)
	must(t, err)
	b.reader = g

	files, err := b.list(t.Context(), func() {})
	if err != nil || len(files) != 2 || files[0].Name != "a b.db" || files[1].Modified.Day() != 3 {
		t.Errorf("got files %+v, %v", files, err)
	}

	if size, err := b.size(t.Context(), "a b.db"); err != nil || size != 5 {
		t.Errorf("got size %d, %v", size, err)
	}

	content, err := b.get(t.Context(), "a b.db")
	must(t, err)
	defer content.Close()
	if text, err := io.ReadAll(content); string(text) != "hello" || err != nil {
		t.Errorf("got content %q, %v", text, err)
	}

	if _, err := b.get(t.Context(), "gone.db"); err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("got %v for a missing object, want a 404 error", err)
	}
}

// TestConfigFileChanges checks that a store picks up rotated credentials, but keeps its initial prefix.
func TestConfigFileChanges(t *testing.T) {
	requests := make(chan *http.Request, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	}))
	defer server.Close()

	file := filepath.Join(t.TempDir(), "objstore.yml")
	writeConfig := func(accessKey, prefix string) {
		const format = `{type: S3, prefix: %q, config: {
			bucket: etcd, endpoint: %q, region: r, insecure: true, access_key: %q, secret_key: s}}`
		must(t, os.WriteFile(file, fmt.Appendf(nil, format, prefix, server.Listener.Addr(), accessKey), 0o600))
	}

	for initialPrefix, wantPrefix := range map[string]string{"": "", "prod": "prod/"} {
		writeConfig("old-key", initialPrefix)
		cfg := Config{Pattern: DefaultPattern, ObjStore: &config.ObjStore{ConfigFile: file}}
		store, err := New(cfg, slog.New(slog.DiscardHandler))
		must(t, err)

		writeConfig("new-key", "staging")
		must(t, store.Refresh(t.Context()))

		request := <-requests
		if got := request.Header.Get("Authorization"); !strings.Contains(got, "Credential=new-key/") {
			t.Errorf("got authorization %q, want the rotated access key", got)
		}
		if got := request.URL.Query().Get("prefix"); got != wantPrefix {
			t.Errorf("got prefix %q, want %q", got, wantPrefix)
		}
	}
}

// TestErrorsHideSecrets checks that errors about an object store configuration do not leak credentials.
func TestErrorsHideSecrets(t *testing.T) {
	const secret = "hunter2"
	tests := map[string]struct {
		provider string
		config   string
		want     string
	}{
		"unknown provider": {provider: "S4", config: "bucket: b", want: `objstore: type: unknown type "S4"`},
		"missing endpoint": {provider: "S3", config: "bucket: b", want: "objstore: config: no s3 endpoint"},
		"missing bucket":   {provider: "GCS", config: "service_account: x", want: "bucket is required"},
		"no space after the colon": {
			provider: "S3",
			config:   "{bucket: b, endpoint: e, secret_key:" + secret + "}",
			want:     "field secret_key not found",
		},
		"secret in a boolean field": {
			provider: "S3",
			config:   "{bucket: b, endpoint: e, insecure: " + secret + "}",
			want:     "objstore: config: ",
		},
		"key is not base64": {
			provider: "AZURE",
			config:   "{container: c, storage_account: a, storage_account_key: '" + secret + "!'}",
			want:     "objstore: config: ",
		},
		"secret in a list": {
			provider: "GCS",
			config:   "{bucket: b, service_account: [" + secret + "]}",
			want:     "objstore: config: ",
		},
	}

	for name, test := range tests {
		_, err := New(Config{ObjStore: &config.ObjStore{Type: test.provider, Config: []byte(test.config)}}, nil)

		message := fmt.Sprint(err)
		if !strings.Contains(message, test.want) || strings.Contains(message, secret) || strings.Contains(message, "\n") {
			t.Errorf("%s: got %v, want one line with %q and without the secret", name, err, test.want)
		}
	}

	err := Redact(errors.New(`Get "https://a.example/c/b?sv=1&sig=` + secret + `": timeout`))
	if err.Error() != `Get "https://a.example/c/b": timeout` {
		t.Errorf("the signed URL was not redacted: %v", err)
	}
}

func TestDrill(t *testing.T) {
	name := filepath.Join(t.TempDir(), "drill.json")
	if _, err := ReadDrillResult(name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v before the first drill, want fs.ErrNotExist", err)
	}

	want := DrillResult{Success: true, Time: time.Unix(1_800_000_000, 0).UTC(), Keys: 3}
	must(t, WriteDrillResult(name, want))
	if got, err := ReadDrillResult(name); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}

	must(t, WriteDrillResult(name, DrillResult{}))
	if _, err := ReadDrillResult(name); err == nil {
		t.Error("a result without a time was accepted")
	}

	// Reading a FIFO would block. It must cost neither the listing nor the verification.
	must(t, os.Remove(name), syscall.Mkfifo(name, 0o600))
	f := newFixture(t, Config{DrillResultFile: name})
	f.write("a.db", etcdSnapshot(t), time.Hour)
	if r := f.refreshAndExpect("a.db", "a.db", ""); r.DrillErr == nil || r.Err != nil {
		t.Errorf("got drill error %v and store error %v, want only a drill error", r.DrillErr, r.Err)
	}
}
