// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"
	"github.com/thanos-io/objstore"
)

// newIdentity returns a new age key, the file that holds it, and a function that encrypts for it.
func newIdentity(t *testing.T) (key, file string, encrypt func([]byte) []byte) {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	file = filepath.Join(t.TempDir(), "age.key")
	must(t, os.WriteFile(file, []byte("# a comment\n"+identity.String()+"\n"), 0o600))

	return identity.String(), file, func(content []byte) []byte {
		return compress(content, func(w io.Writer) io.WriteCloser {
			encrypted, err := age.Encrypt(w, identity.Recipient())
			must(t, err)
			return encrypted
		})
	}
}

// TestAgeWithKey checks that encrypted files are found with the default pattern and get a verdict.
func TestAgeWithKey(t *testing.T) {
	_, keyFile, encrypt := newIdentity(t)
	good := etcdSnapshot(t)
	packed := encrypt(zstdCompressed(good))

	for name, test := range map[string]struct {
		content []byte
		reason  string // empty if the file is valid
	}{
		"prod-20261227T091000Z-51keys.db.zst.age": {content: packed},
		"talos.snap.age":   {content: encrypt(good)},
		"armored.age":      {content: compress(packed, armor.NewWriter)},
		"truncated.age":    {content: packed[:len(packed)-1], reason: ReasonDecompress},
		"half-header.age":  {content: packed[:50], reason: ReasonDecompress},
		"flipped.age":      {content: withFlippedBit(encrypt(good)), reason: ReasonDecompress},
		"bad-input.db.age": {content: encrypt(withFlippedBit(good)), reason: ReasonChecksum},
		"no-input.db.age":  {content: encrypt(nil), reason: ReasonEmpty},
		"empty.db.age":     {reason: ReasonEmpty},
	} {
		f := newFixture(t, Config{AgeIdentityFile: keyFile})
		f.write(name, test.content, time.Hour)
		f.write("pki.tar.gz.age", encrypt(gzipped([]byte("pki"))), time.Minute)

		r, newest, _, problems := f.refresh()
		isValid := r.NewestValid != nil
		if newest != name || problems != test.reason || isValid != (test.reason == "") || r.NewestUnverified != nil {
			t.Errorf("%s: got %+v, want reason %q", name, r, test.reason)
		}
	}
}

// TestAgeWithoutKey checks that only the newest file is opened, and that it counts without a verdict.
func TestAgeWithoutKey(t *testing.T) {
	key, _, encrypt := newIdentity(t)
	_, wrongFile, _ := newIdentity(t)
	invalidFile := filepath.Join(t.TempDir(), "age.key")
	must(t, os.WriteFile(invalidFile, []byte(key+"!"), 0o600))

	for keyFile, want := range map[string]string{
		"":          "set age_identity_file",
		key:         "no such file",
		t.TempDir(): "must be a regular file",
		invalidFile: "is invalid",
		wrongFile:   "does not have its key",
	} {
		f := newFixture(t, Config{AgeIdentityFile: keyFile})
		f.write("etcd-1.age", encrypt(etcdSnapshot(t)), 2*time.Hour)
		f.write("etcd-2.age", encrypt(etcdSnapshot(t)), time.Hour)

		r := f.refreshAndExpect("etcd-2.age", "", ReasonNoKey)
		if r.Newest.Invalid() || r.NewestUnverified != r.Newest || !strings.Contains(fmt.Sprint(r.Problems[0].Err), want) {
			t.Errorf("got %+v, want an unverified file and %q", r, want)
		}
		if log := f.log.String(); strings.Contains(log, "etcd-1.age") || strings.Contains(log, key) {
			t.Errorf("the log has the older file or the key: %s", log)
		}
	}
}

// TestRemediatorNamesInBucket checks that the remediator's uploads are found without a request for each.
func TestRemediatorNamesInBucket(t *testing.T) {
	_, _, encrypt := newIdentity(t)
	packed := zstdCompressed(etcdSnapshot(t))

	for suffix, content := range map[string][]byte{".db.zst": packed, ".db.zst.age": encrypt(packed)} {
		downloads := 0
		objects := &faultyBucket{InMemBucket: objstore.NewInMemBucket()}
		objects.get = func(_ context.Context, content io.Reader) (io.Reader, error) {
			downloads++
			return content, nil
		}
		for day := range 3 {
			must(t, objects.Upload(t.Context(), fmt.Sprintf("prod-2026122%dT091000Z-51keys%s", day, suffix), bytes.NewReader(content)))
		}

		s := newObjectStore(t, objects, "")
		must(t, s.Refresh(t.Context()))
		s.Verify(t.Context())
		if r := s.Status(); r.FileCount != 3 || cmp.Or(r.NewestValid, r.NewestUnverified) != r.Newest || downloads != 1 {
			t.Errorf("%s: got %+v after %d downloads, want the newest of three files after one", suffix, r, downloads)
		}
	}
}
