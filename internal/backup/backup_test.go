// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"archive/zip"
	"bytes"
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

// etcdSnapshot is a snapshot of etcd 3.7.3, taken after 40 events and 11 pods were left
// at revision 84, and compacted at 75.
func etcdSnapshot(t *testing.T) []byte {
	t.Helper()
	packed, err := os.Open("testdata/etcd-3.7.db.gz")
	check(t, err)
	defer packed.Close()
	r, err := gzip.NewReader(packed)
	check(t, err)
	content, err := io.ReadAll(r)
	check(t, err)
	return content
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func packed(content []byte, to func(io.Writer) io.WriteCloser) []byte {
	var b bytes.Buffer
	w := to(&b)
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

func gzipped(content []byte) []byte {
	return packed(content, func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) })
}

func zstandard(content []byte) []byte {
	return packed(content, func(w io.Writer) io.WriteCloser { z, _ := zstd.NewWriter(w); return z })
}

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

// tarred returns an archive that also has the database file of a data directory.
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

// resealed gives a damaged database the right sha256, as a member would.
func resealed(database []byte) []byte {
	sum := sha256.Sum256(database)
	return slices.Concat(database, sum[:])
}

func flipped(content []byte) []byte {
	content = bytes.Clone(content)
	content[len(content)/2] ^= 1
	return content
}

// place is a directory of snapshots and a store for it, with its own clock.
type place struct {
	*testing.T
	dir   string
	now   time.Time
	log   bytes.Buffer
	store *Store
}

func newPlace(t *testing.T, cfg Config) *place {
	t.Helper()
	p := &place{T: t, dir: t.TempDir(), now: time.Now()}
	cfg.Verify = true
	if cfg.Path = p.dir + cfg.Path; cfg.Pattern == "" {
		cfg.Pattern = DefaultPattern
	}
	store, err := New(cfg, slog.New(slog.NewTextHandler(&p.log, nil)))
	check(t, err)
	store.now = func() time.Time { return p.now }
	p.store = store
	return p
}

func (p *place) path(name string) string { return filepath.Join(p.dir, name) }

func (p *place) write(name string, content []byte, age time.Duration) {
	p.Helper()
	at := p.now.Add(-age)
	check(p.T, os.MkdirAll(filepath.Dir(p.path(name)), 0o700), os.WriteFile(p.path(name), content, 0o600), os.Chtimes(p.path(name), at, at))
}

// look returns the report of a check. Newest and valid are names.
func (p *place) look() (r Report, newest, valid, problems string) {
	p.Helper()
	check(p.T, p.store.Refresh(p.Context()))
	p.store.Verify(p.Context())
	r = p.store.Report()
	if r.Newest != nil {
		newest = r.Newest.Name
	}
	if r.Valid != nil {
		valid = r.Valid.Name
	}
	for _, found := range r.Problems {
		problems += found.Reason + " "
	}
	return r, newest, valid, strings.TrimSpace(problems)
}

func (p *place) want(newest, valid, problems string) Report {
	p.Helper()
	r, isNewest, isValid, isProblems := p.look()
	if isNewest != newest || isValid != valid || isProblems != problems {
		p.Fatalf("newest %q, valid %q, problems %q (%v); want %q, %q, %q", isNewest, isValid, isProblems, r.Problems, newest, valid, problems)
	}
	return r
}

func TestContents(t *testing.T) {
	scratch, good := t.TempDir(), etcdSnapshot(t)
	files := map[string][]byte{
		"": good, "gzip": gzipped(good), "zstd": zstandard(good), "zip": zipped(good), "tar": tarred(good), "tar+gzip": gzipped(tarred(good)),
	}
	for name, content := range files {
		p := newPlace(t, Config{ScratchDirectory: scratch})
		p.write("a.db", content, time.Hour)
		r := p.want("a.db", "a.db", "")
		v := r.Newest.Verdict
		if v == nil || v.Contents == nil {
			t.Fatalf("%s: verdict %+v", name, v)
		}
		sum := sha256.Sum256(good[:len(good)-32])
		if v.Compression != name || v.Size != int64(len(good)) || v.SHA256 != sum {
			t.Errorf("%s: verdict %+v", name, v)
		}
		c := v.Contents
		if c.Revision != 84 || c.StartRevision != 84 || c.CompactRevision != 75 || c.Keys != 51 || c.StorageVersion != "3.7.0" {
			t.Errorf("%s: contents %+v", name, c)
		}
		if resources := r.Usage.Tables(9)[0].Rows; len(resources) != 2 || resources[0].Name != "pods" || resources[0].Keys != 11 || resources[0].Bytes < 22000 || resources[1].Keys != 40 {
			t.Errorf("%s: resources %+v", name, resources)
		}
	}
	left, err := os.ReadDir(scratch)
	if err != nil || len(left) > 0 {
		t.Errorf("left in the scratch directory: %v, %v", left, err)
	}
}

// TestChange: the contents are compared with those of the previous backup.
func TestChange(t *testing.T) {
	p := newPlace(t, Config{})
	p.write("monday.db", databaseOf(t, []record{{2, "/registry/pods/shop/a", 1, false}}, 0, 0), time.Hour)
	if r := p.want("monday.db", "monday.db", ""); r.Change != nil {
		t.Errorf("change %+v", r.Change)
	}
	p.write("tuesday.db", databaseOf(t, []record{{2, "/registry/pods/shop/a", 1, false}, {3, "/registry/events/ci/a", 1, false}}, 0, 0), time.Minute)
	r := p.want("tuesday.db", "tuesday.db", "")
	if r.Usage.Total().Keys != 2 || r.Change.Total().Keys != 1 || !strings.Contains(p.log.String(), `change="+44 B, 100 % of it events in ci"`) {
		t.Errorf("%+v, change %+v: %s", r.Usage.Total(), r.Change.Total(), p.log.String())
	}
}

// TestPlainCopy: a copied database file cannot be verified, but shows what fills the database.
func TestPlainCopy(t *testing.T) {
	path, good := filepath.Join(t.TempDir(), "db"), etcdSnapshot(t)
	for _, content := range [][]byte{good[:len(good)-32], gzipped(good[:len(good)-32])} {
		check(t, os.WriteFile(path, content, 0o600))
		v, err := VerifyFile(t.Context(), path, t.TempDir(), nil)
		if err != nil || v.Valid() || v.Problem.Reason != ReasonNoChecksum || v.Contents == nil || v.Contents.Keys != 51 {
			t.Errorf("%+v, %v", v, err)
		}
	}
}

// TestWithoutScratch: a compressed file that cannot be unpacked counts for the age, but is not
// called valid until it can.
func TestWithoutScratch(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "scratch")
	p := newPlace(t, Config{ScratchDirectory: directory})
	p.write("a.db", gzipped(etcdSnapshot(t)), time.Hour)
	if r := p.want("a.db", "", ReasonScratch); r.Unverified == nil || r.Newest.Invalid() {
		t.Errorf("report %+v", r)
	}

	check(t, os.Mkdir(directory, 0o700))
	p.now = p.now.Add(minRetryPause)
	p.want("a.db", "a.db", "")

	full := newScratch(directory)
	defer full.Close()
	full.left = 10
	if n, err := full.Write(make([]byte, 100)); n != 100 || err != nil || full.err == nil {
		t.Errorf("a full scratch file takes %d bytes: %v, %v", n, err, full.err)
	}
}

// TestUnsupportedFormat: what we cannot unpack is neither valid nor invalid.
func TestUnsupportedFormat(t *testing.T) {
	const zstdWithHugeWindow = "\x28\xb5\x2f\xfd\x00\xa0\x09\x00\x00x"

	for _, content := range []string{"\xfd7zXZ\x00 and more", zstdWithHugeWindow} {
		p := newPlace(t, Config{})
		p.write("a.db", []byte(content), time.Hour)
		if r := p.want("a.db", "", ReasonFormat); r.Newest.Invalid() || r.Unverified != nil {
			t.Errorf("report %+v", r)
		}
	}
}

func TestInvalid(t *testing.T) {
	good := etcdSnapshot(t)
	for name, c := range map[string]struct {
		content []byte
		reason  string
	}{
		"empty":                  {nil, ReasonEmpty},
		"text":                   {bytes.Repeat([]byte("text"), 5000), ReasonNotSnapshot},
		"zeros":                  {gzipped(make([]byte, 1<<20)), ReasonNotSnapshot},
		"short":                  {good[:17], ReasonNotSnapshot},
		"only a header":          {good[:25], ReasonTruncated},
		"cut":                    {good[:len(good)/2+1], ReasonTruncated},
		"cut at a page":          {good[:8192], ReasonTruncated},
		"cut to a good size":     {good[:8192+32], ReasonTruncated},
		"cut in the sha256":      {good[:len(good)-1], ReasonTruncated},
		"without sha256":         {good[:len(good)-32], ReasonNoChecksum},
		"flipped byte":           {flipped(good), ReasonChecksum},
		"flipped, in a zip":      {zipped(flipped(good)), ReasonChecksum},
		"cut before it was sent": {resealed(good[:len(good)-32-4096]), ReasonTruncated},
		"first page zeroed":      {resealed(slices.Concat(make([]byte, 4096), good[4096:len(good)-32])), ReasonDamaged},
		"odd size":               {resealed(good[:len(good)-31]), ReasonTruncated},
		"damaged, in a zip":      {zipped(resealed(slices.Concat(good[:8192], make([]byte, len(good)-8192-32)))), ReasonDamaged},
		"cut gzip":               {gzipped(good)[:1000], ReasonDecompress},
		"cut zstd":               {zstandard(good)[:1000], ReasonDecompress},
		"cut zip":                {zipped(good)[:1000], ReasonDecompress},
		"damaged gzip":           {flipped(gzipped(good)), ReasonDecompress},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t, Config{})
			p.write("old.db", good, 2*time.Hour)
			p.write("new.db", c.content, time.Hour)
			p.want("new.db", "old.db", c.reason)
			if !strings.Contains(p.log.String(), `msg="snapshot verification failed" file=new.db reason=`+c.reason) {
				t.Errorf("log: %s", p.log.String())
			}
		})
	}
}

// TestGrowing: until a file is complete the one before it counts, and then it is
// verified again.
func TestGrowing(t *testing.T) {
	p := newPlace(t, Config{})
	good := etcdSnapshot(t)
	p.write("old.db", good, time.Hour)
	p.want("old.db", "old.db", "")
	reserved := make([]byte, len(good)) // by a program that makes room first
	copy(reserved, good[:9000])
	for _, content := range [][]byte{nil, good[:1000], good[:4096], good[:8192+32], reserved} {
		p.write("new.db", content, 0)
		p.want("old.db", "old.db", "")
		p.now = p.now.Add(9 * time.Second)
		p.want("old.db", "old.db", "")
	}
	p.write("new.db", good, 0)
	p.want("new.db", "new.db", "")
	p.write("newer.db", good[:4096], 0)
	p.want("new.db", "new.db", "")
	p.now = p.now.Add(settleTime)
	p.want("newer.db", "new.db", ReasonTruncated) // the copy was cut short
}

// TestLeftovers: what a killed process leaves is no backup.
func TestLeftovers(t *testing.T) {
	for _, path := range []string{"", "/*"} {
		p := newPlace(t, Config{Path: path, Glob: path != ""})
		for _, name := range []string{"a.db.part", ".partial-prod-20261123T120000Z.db", ".a.db.Xy12ab", "a.db.tmp", "a.tmp123.db", "a.part.minio", "a.db~"} {
			p.write(name, etcdSnapshot(t)[:4096], time.Hour)
		}
		r := p.want("", "", ReasonNoMatch)
		if text := fmt.Sprint(r.Problems); r.Files != 0 || !strings.Contains(text, "7 files, none is a complete snapshot that matches") {
			t.Errorf("%d files, %s", r.Files, text)
		}
		p.write("a.db", etcdSnapshot(t), 2*time.Hour)
		p.want("a.db", "a.db", "")
	}
}

// TestOtherNames: k3s, RKE2, Bitnami and Talos write no .db.
func TestOtherNames(t *testing.T) {
	good := etcdSnapshot(t)
	for _, name := range []string{"etcd-snapshot-node1-1796043200", "db-2026-12-17_10-00", "db.snapshot", "on-demand.zip", "etcd.db.gz", "etcd.db.zst"} {
		content := good
		switch filepath.Ext(name) {
		case ".zip":
			content = zipped(good)
		case ".gz":
			content = gzipped(good)
		case ".zst":
			content = zstandard(good)
		}
		p := newPlace(t, Config{})
		p.write("notes.txt", []byte("text"), time.Minute)
		p.write("certificates.tar.gz", gzipped([]byte("pki")), time.Minute)
		p.write(name, content, time.Hour)
		if r := p.want(name, name, ""); r.Files != 1 {
			t.Errorf("%s: %d files", name, r.Files)
		}
		p = newPlace(t, Config{Pattern: "prod-*.db"})
		p.write(name, content, time.Hour)
		if r := p.want("", "", ReasonNoMatch); !strings.Contains(fmt.Sprint(r.Problems), "1 files, none is a complete snapshot that matches prod-*.db") {
			t.Errorf("%v", r.Problems)
		}
	}
}

// TestOddEntries: they are reported, and hide nothing.
func TestOddEntries(t *testing.T) {
	p := newPlace(t, Config{})
	good := etcdSnapshot(t)
	p.write("good.db", good, time.Hour)
	p.write("future.db", good, -time.Hour)
	check(t, syscall.Mkfifo(p.path("fifo.db"), 0o600), os.Mkdir(p.path("dir.db"), 0o700), os.Mkdir(p.path("lost+found"), 0o700),
		os.Symlink("/missing.db", p.path("dangling.db")), os.Symlink(p.path("loop.db"), p.path("loop.db")), os.Symlink("good.db", p.path("latest.db")),
		os.Symlink(p.path("good.db"), p.path("absolute.db")))
	r, newest, valid, problems := p.look()
	got := strings.Fields(problems)
	slices.Sort(got)
	want := []string{ReasonNotRegular, ReasonFuture, ReasonUnreadable}
	if newest != "good.db" || valid != "good.db" || r.Files != 1 || !slices.Equal(got, want) {
		t.Errorf("newest %s, valid %s, %d files, problems %q", newest, valid, r.Files, got)
	}
}

// TestLinks: links are followed within the store, and reported if they lead out of it.
func TestLinks(t *testing.T) {
	outside := newPlace(t, Config{})
	outside.write("a.db", etcdSnapshot(t), time.Hour)

	p := newPlace(t, Config{})
	check(t, os.Symlink(outside.path("a.db"), p.path("a.db")))
	if r := p.want("", "", ReasonLink); !r.Partial() {
		t.Error("the store is reported as empty")
	}

	p = newPlace(t, Config{Path: "/*/*.db", Glob: true})
	check(t, os.Symlink(outside.dir, p.path("node1")))
	p.want("", "", ReasonLink)

	p = newPlace(t, Config{})
	p.write("..data/a.db", etcdSnapshot(t), time.Hour)
	check(t, os.Symlink("..data/a.db", p.path("a.db")))
	p.want("a.db", "a.db", "")

	// It becomes a link between the listing and the read.
	p = newPlace(t, Config{})
	p.write("a.db", etcdSnapshot(t), time.Hour)
	check(t, p.store.Refresh(t.Context()), os.Remove(p.path("a.db")), os.Symlink(outside.path("a.db"), p.path("a.db")))
	if p.store.Verify(t.Context()) {
		t.Error("a file outside of the store was read")
	}

	p = newPlace(t, Config{Path: "/store"})
	check(t, os.Symlink(outside.dir, p.path("store")))
	p.want("a.db", "a.db", "")
}

// TestKinds: a backup with another name than *.db is found behind any number of other files, and a
// damaged one of the same kind is not overlooked.
func TestKinds(t *testing.T) {
	p := newPlace(t, Config{})
	for i := range 3 * maxOlderSniffed {
		p.write(fmt.Sprintf("job-%x.log", i), []byte("text"), time.Minute)
	}
	p.write("etcd-snapshot-1", etcdSnapshot(t), 3*time.Hour)
	p.write("etcd-snapshot-9", etcdSnapshot(t), 2*time.Hour)
	p.write("etcd-snapshot-10", nil, time.Hour)

	if r := p.want("etcd-snapshot-10", "etcd-snapshot-9", ReasonEmpty); r.Files != 3 {
		t.Errorf("%d files", r.Files)
	}
}

func TestPlaces(t *testing.T) {
	good := etcdSnapshot(t)
	for _, c := range []struct {
		cfg          Config
		file, newest string
	}{
		{Config{Path: "/latest"}, "latest", "latest"}, // one file, which each backup overwrites
		{Config{Path: "/*/*.db", Glob: true}, "node1/a.db", "node1/a.db"},
		{Config{Path: "/*/*.db", Glob: true}, "a.db", ""},
		{Config{Path: "/.//*.db", Glob: true}, "a.db", "a.db"},
		{Config{Pattern: "etcd-*.db"}, "etcd-1.db", "etcd-1.db"},
		{Config{}, "prod/etcd/2026/12/25/10/snapshot", "prod/etcd/2026/12/25/10/snapshot"},
		{Config{}, "etcd-2026-12-25/member/snap/db", ""},
		{Config{Pattern: "*/etcd.backup.gz"}, "1/etcd.backup.gz", "1/etcd.backup.gz"},
		{Config{Pattern: "./*.db"}, "a.db", "a.db"},
	} {
		p := newPlace(t, c.cfg)
		p.write(c.file, good, time.Hour)
		p.want(c.newest, c.newest, "")
	}

	p := newPlace(t, Config{Pattern: "./*.db"})
	p.write("other/a.db", good, time.Hour)
	p.want("", "", ReasonNoMatch)

	for _, cfg := range []Config{{Path: "/missing"}, {Path: "/missing/*.db", Glob: true}} {
		p := newPlace(t, cfg)
		if err := p.store.Refresh(t.Context()); !errors.Is(err, fs.ErrNotExist) || p.store.Report().Err == nil {
			t.Errorf("%+v: %v", cfg, err)
		}
	}
}

func TestTimeFromName(t *testing.T) {
	want := time.Date(2026, 11, 23, 2, 0, 0, 0, time.UTC)
	for _, c := range []struct{ layout, name string }{
		{"20060102-1504", "etcd-20261123-0200.db"},
		{"2006-01-02T15-04-05", "2026-11-23T02-00-00_node1.db"},
		{"2006-01-02T15:04:05Z07:00", "a-2026-11-23T04:00:00+02:00.db.gz"},
		{"Jan-02-2006-15h", "Nov-23-2026-02h.db"},
		{"January-2-2006-15h", "November-23-2026-02h.db"},
		{"2006-01-02T15:04:05Z07:00", "2026-11-23T02:00:00Z-000001/etcd.backup.gz"},
		{"unix", "Full-00000000-1000000021-1795399200.gz"},
	} {
		if got, ok := timeInName(c.layout, c.name, time.UTC); !ok || !got.Equal(want) {
			t.Errorf("%s in %s: %v, %v", c.layout, c.name, got, ok)
		}
	}
	p := newPlace(t, Config{TimeFromName: "20060102"})
	p.write("etcd-20261123.db", etcdSnapshot(t), time.Hour)
	p.now = want.Add(time.Hour)
	p.write("etcd.db", etcdSnapshot(t), 0)
	if r := p.want("etcd-20261123.db", "etcd-20261123.db", ReasonNameTime); !r.Newest.Time.Equal(want.Truncate(24 * time.Hour)) {
		t.Errorf("time %v", r.Newest.Time)
	}
}

// TestTimeZone: east of Greenwich, a new backup would otherwise be from the future.
func TestTimeZone(t *testing.T) {
	for zone, valid := range map[string]bool{"Asia/Tokyo": true, "UTC": false} {
		p := newPlace(t, Config{TimeFromName: "2006-01-02_15:04", TimeZone: zone})
		p.now = time.Date(2026, 11, 23, 2, 5, 0, 0, time.UTC)
		p.write("etcd-2026-11-23_11:00/snapshot", etcdSnapshot(t), 0)

		r, _, _, _ := p.look()
		if valid && (r.Valid == nil || p.now.Sub(r.Valid.Time) != 5*time.Minute) {
			t.Errorf("%s: report %+v", zone, r)
		}
		if !valid && !strings.Contains(fmt.Sprint(r.Problems), "check time_zone") {
			t.Errorf("%s: problems %v", zone, r.Problems)
		}
	}
}

// TestPassingFailure: a file that cannot be read now is not invalid, and is read later.
func TestPassingFailure(t *testing.T) {
	p := newPlace(t, Config{})
	p.write("a.db", etcdSnapshot(t), time.Hour)
	check(t, p.store.Refresh(t.Context()), os.Rename(p.path("a.db"), p.path("b")))
	p.store.Verify(t.Context())
	if r := p.store.Report(); r.Newest.Verdict != nil || len(r.Problems) != 1 || r.Problems[0].Reason != ReasonUnreadable {
		t.Errorf("newest %+v, problems %v", r.Newest, r.Problems)
	}
	check(t, os.Rename(p.path("b"), p.path("a.db")))
	p.now = p.now.Add(minRetryPause)
	p.want("a.db", "a.db", "")
}

// TestChangedWhileRead: there is no verdict about a file that changes between the check
// of its sha256 and that of its pages.
func TestChangedWhileRead(t *testing.T) {
	good := etcdSnapshot(t)
	for name, change := range map[string]func(path string) error{
		"truncated":   func(path string) error { return os.Truncate(path, 5000) },
		"emptied":     func(path string) error { return os.Truncate(path, 0) },
		"overwritten": func(path string) error { return os.WriteFile(path, make([]byte, len(good)), 0o600) },
		"removed":     func(path string) error { return errors.Join(os.Truncate(path, 5000), os.Remove(path)) },
	} {
		path, changes := filepath.Join(t.TempDir(), "a.db"), 0
		past := time.Now().Add(-time.Hour)
		check(t, os.WriteFile(path, good, 0o600), os.Chtimes(path, past, past))
		v, err := VerifyFile(t.Context(), path, "", func(read int64) {
			if read == int64(len(good)) && changes == 0 {
				changes++
				check(t, change(path))
			}
		})
		if !errors.Is(err, errChanged) || changes == 0 {
			t.Errorf("%s: %+v, %v", name, v, err)
		}
	}
}

// TestMemory reads much more than it may keep.
func TestMemory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db.gz")
	check(t, os.WriteFile(path, append(gzipped(etcdSnapshot(t)), bytes.Repeat(gzipped(make([]byte, 1<<20)), 300)...), 0o600))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	v, err := VerifyFile(t.Context(), path, "/nowhere", nil)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err != nil || v.Size < 300<<20 || used > 8<<20 {
		t.Errorf("%d bytes allocated for %d: %v", used, v.Size, err)
	}
}

// faultyBucket is a bucket in memory whose downloads can be replaced.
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

// TestLimit: of three stores that share one turn, one hangs and two take longer than the patience.
func TestLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		snapshot := etcdSnapshot(t)
		const readTime = 20 * time.Second
		turns := limit.New(1)
		start := time.Now()

		var began [3]time.Duration
		var stores sync.WaitGroup
		for i := range began {
			objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket()}
			check(t, objects.Upload(t.Context(), "a.db", bytes.NewReader(snapshot)))
			objects.get = func(ctx context.Context, content io.Reader) (io.Reader, error) {
				began[i] = time.Since(start)
				if i == 0 {
					<-ctx.Done()
				}
				return slowReader{content: iotest.OneByteReader(content), pause: readTime / time.Duration(len(snapshot))}, ctx.Err()
			}

			s, err := New(Config{Pattern: DefaultPattern, Verify: true, ObjStore: &config.ObjStore{
				Type: "S3", Config: []byte("{bucket: b, endpoint: s3.invalid, access_key: a, secret_key: s}"),
			}}, slog.New(slog.DiscardHandler))
			check(t, err)
			s.bucket.reader = objects
			s.Limit = turns
			check(t, s.Refresh(t.Context()))

			stores.Go(func() {
				if valid := s.Verify(t.Context()); valid != (i > 0) {
					t.Errorf("store %d: valid is %t", i, valid)
				}
			})
			synctest.Wait()
		}

		stores.Wait()
		if began[1] != readPatience || began[2].Round(time.Second) != readPatience+readTime {
			t.Errorf("the reads began after %v", began)
		}
	})
}

type slowReader struct {
	content io.Reader
	pause   time.Duration
}

func (r slowReader) Read(p []byte) (int, error) {
	time.Sleep(r.pause)
	return r.content.Read(p)
}

// TestFaultyDownloads: a download that fails gives no verdict, and is repeated.
func TestFaultyDownloads(t *testing.T) {
	faults := map[string]func(context.Context, io.Reader) (io.Reader, error){
		"denied": func(context.Context, io.Reader) (io.Reader, error) { return nil, errors.New("access denied") },
		"breaks off": func(_ context.Context, content io.Reader) (io.Reader, error) {
			return io.MultiReader(io.LimitReader(content, 20_000), iotest.ErrReader(io.ErrUnexpectedEOF)), nil
		},
		"hangs": func(ctx context.Context, _ io.Reader) (io.Reader, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
	}

	for fault, get := range faults {
		for _, name := range []string{"a.db", "1/etcd.backup"} {
			t.Run(fault+" "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket(), get: get}
					check(t, objects.Upload(t.Context(), "prod/"+name, bytes.NewReader(etcdSnapshot(t))))
					check(t, objects.Upload(t.Context(), "production/b.db", strings.NewReader("of another prefix")))
					s, err := New(Config{Pattern: DefaultPattern, Verify: true, ObjStore: &config.ObjStore{
						Type: "S3", Prefix: "/prod/", Config: []byte("{bucket: b, endpoint: s3.invalid, access_key: a, secret_key: s}"),
					}}, slog.New(slog.DiscardHandler))
					check(t, err)
					s.bucket.reader = objects

					_ = s.Refresh(t.Context()) // the report has the error
					s.Verify(t.Context())
					r := s.Report()
					hasVerdict := r.Newest != nil && r.Newest.Verdict != nil
					if hasVerdict || !r.Partial() || r.Unverified != nil || (r.Err != nil) != (fault == "hangs") {
						t.Errorf("report %+v", r)
					}

					time.Sleep(minRetryPause)
					objects.get = nil
					check(t, s.Refresh(t.Context()))
					s.Verify(t.Context())
					if r := s.Report(); r.Valid == nil || r.Files != 1 || r.Partial() {
						t.Errorf("afterwards: report %+v", r)
					}
				})
			})
		}
	}
}

// TestGCS reads from a server that answers like Google's.
func TestGCS(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		switch url := r.URL.EscapedPath(); {
		case url == "/token":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"access_token": "t", "token_type": "Bearer", "expires_in": 3600}`)
		case r.Header.Get("Authorization") != "Bearer t":
			w.WriteHeader(http.StatusUnauthorized)
		case url == "/storage/v1/b/etcd/o" && query.Get("prefix") == "prod/" && query.Get("delimiter") == "" && query.Get("pageToken") == "":
			fmt.Fprint(w, `{"kind": "storage#objects", "nextPageToken": "n", "items": [{"name": "prod/a b.db", "size": "5", "updated": "2026-01-02T03:04:05.678Z"}]}`)
		case url == "/storage/v1/b/etcd/o" && query.Get("pageToken") == "n":
			fmt.Fprint(w, `{"items": [{"name": "prod/c.db", "size": "6", "updated": "2026-01-03T03:04:05Z"}]}`)
		case url == "/storage/v1/b/etcd/o/prod%2Fa%20b.db" && query.Get("alt") == "media":
			fmt.Fprint(w, "hello")
		case url == "/storage/v1/b/etcd/o/prod%2Fa%20b.db":
			fmt.Fprint(w, `{"name": "prod/a b.db", "size": "5", "updated": "2026-01-02T03:04:05.678Z"}`)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer server.Close()
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	account, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": "etcdops@example.org", "token_uri": server.URL + "/token",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})),
	})
	check(t, err)
	settings, err := yaml.Marshal(map[string]string{"bucket": "etcd", "service_account": string(account)})
	check(t, err)
	g, err := newGCS(settings)
	check(t, err)
	g.options = append(g.options, option.WithEndpoint(server.URL+"/storage/v1/"))
	b, err := newBucket(config.ObjStore{Type: "GCS", Prefix: "prod", Config: []byte("bucket: etcd")})
	check(t, err)
	b.reader = g
	files, err := b.list(t.Context(), func() {})
	if err != nil || len(files) != 2 || files[0].Name != "a b.db" || files[1].Modified.Day() != 3 {
		t.Errorf("files %+v, %v", files, err)
	}
	if size, version, err := b.stat(t.Context(), "a b.db"); err != nil || size != 5 || version != files[0].version {
		t.Errorf("size %d, version %s, %v", size, version, err)
	}
	content, err := b.get(t.Context(), "a b.db")
	check(t, err)
	defer content.Close()
	if text, err := io.ReadAll(content); string(text) != "hello" || err != nil {
		t.Errorf("content %q, %v", text, err)
	}
	if _, err := b.get(t.Context(), "gone.db"); err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("error %v", err)
	}
}

// TestErrorsHideSecrets in the configuration of object stores.
func TestErrorsHideSecrets(t *testing.T) {
	const secret = "hunter2"
	for _, c := range []struct{ kind, config, want string }{
		{"S4", "bucket: b", `objstore: type: unknown type "S4"`},
		{"S3", "bucket: b", "objstore: config: no s3 endpoint"},
		{"S3", "{bucket: b, endpoint: e, secret_key:" + secret + "}", "field secret_key not found"},
		{"S3", "{bucket: b, endpoint: e, insecure: " + secret + "}", "objstore: config: "},
		{"AZURE", "{container: c, storage_account: a, storage_account_key: '" + secret + "!'}", "objstore: config: "},
		{"GCS", "{bucket: b, service_account: [" + secret + "]}", "objstore: config: "},
		{"GCS", "service_account: x", "bucket is required"},
	} {
		_, err := New(Config{ObjStore: &config.ObjStore{Type: c.kind, Config: []byte(c.config)}}, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), secret) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s %s: %v, want %s", c.kind, c.config, err, c.want)
		}
	}
	err := clean(errors.New(`Get "https://a.example/c/b?sv=1&sig=` + secret + `": timeout`))
	if err.Error() != `Get "https://a.example/c/b": timeout` {
		t.Error(err)
	}
}

func TestDrill(t *testing.T) {
	name := filepath.Join(t.TempDir(), "drill.json")
	if _, err := ReadDrill(name); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	want := Drill{Success: true, Time: time.Unix(1_800_000_000, 0).UTC(), Keys: 3}
	check(t, WriteDrill(name, want))
	if got, err := ReadDrill(name); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	check(t, WriteDrill(name, Drill{}))
	if _, err := ReadDrill(name); err == nil {
		t.Error("a result without a time")
	}
}
