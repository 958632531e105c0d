// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
	"github.com/minio/minio-go/v7"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/test/internal/s3"
)

// store is a directory or a prefix in a bucket, with a scratch directory and a key.
type store struct {
	t        *testing.T
	scratch  string
	identity *age.X25519Identity // nil if the backups are not encrypted

	dir string // empty for a bucket

	client  *minio.Client
	address string                                  // of the proxy through which the remediator reaches the bucket
	fault   atomic.Pointer[func(*http.Request) int] // returns the status with which the proxy rejects a request, or 0
}

const storePrefix = "backups/"

// forEachStore runs a test with a plain directory, an encrypted directory, and an encrypted bucket.
func forEachStore(t *testing.T, test func(*testing.T, *store)) {
	t.Helper()
	for _, kind := range []string{"directory", "encrypted directory", "encrypted bucket"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, newStore(t, kind))
		})
	}
}

func newStore(t *testing.T, kind string) *store {
	t.Helper()
	s := &store{t: t, scratch: t.TempDir()}
	if strings.HasPrefix(kind, "encrypted") {
		var err error
		s.identity, err = age.GenerateX25519Identity()
		must(t, err)
	}
	if strings.HasSuffix(kind, "directory") {
		s.dir = t.TempDir()
		return s
	}

	s.client = s3.Start(t)
	s.heal()
	proxy := httputil.NewSingleHostReverseProxy(s.client.EndpointURL())
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := (*s.fault.Load())(r); status != 0 {
			w.WriteHeader(status)
		} else {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	s.address = server.Listener.Addr().String()
	return s
}

// reject makes the bucket reject the requests with a method, or all requests if method is empty.
func (s *store) reject(method string, status int) {
	s.fault.Store(new(func(r *http.Request) int {
		if method == "" || r.Method == method {
			return status
		}
		return 0
	}))
}

// holdUploads keeps uploads waiting until release is called. Each one is announced on the channel.
func (s *store) holdUploads() (started <-chan struct{}, release func()) {
	uploads := make(chan struct{}, 100)
	held, release := context.WithCancel(s.t.Context())

	s.fault.Store(new(func(r *http.Request) int {
		if r.Method != http.MethodPut || held.Err() != nil {
			return 0
		}
		uploads <- struct{}{}
		<-held.Done()
		return http.StatusServiceUnavailable // a client that is still there tries again
	}))
	return uploads, release
}

func (s *store) heal() { s.reject("", 0) }

// useStore writes a new configuration with the store and the snapshot action, whose fields are given.
func (c *cluster) useStore(s *store, fields string, otherActions ...string) {
	c.t.Helper()
	if s.identity != nil {
		recipients := filepath.Join(c.t.TempDir(), "recipients")
		must(c.t, os.WriteFile(recipients, []byte(s.identity.Recipient().String()), 0o600))
		fields = "age_recipients_file: " + recipients + ", " + fields
	}
	c.configure(nil, append(otherActions, "snapshot: {"+fields+"}")...)

	location := "path: " + s.dir
	if s.dir == "" {
		location = "objstore: " + s3.Config(s.address, storePrefix)
	}
	edit(c.t, c.file, "path: .}", location+", scratch_directory: "+s.scratch+"}")
}

// files returns the sorted names of the files that are not hidden.
func (s *store) files() (names []string) {
	s.t.Helper()
	if s.dir != "" {
		for _, file := range glob(s.t, s.dir, "[^.]*") {
			names = append(names, filepath.Base(file))
		}
		return names
	}

	for object := range s.client.ListObjects(s.t.Context(), s3.Bucket, minio.ListObjectsOptions{Prefix: storePrefix}) {
		must(s.t, object.Err)
		names = append(names, strings.TrimPrefix(object.Key, storePrefix))
	}
	return names
}

func (s *store) expectFiles(want ...string) {
	s.t.Helper()
	slices.Sort(want)
	if got := s.files(); !slices.Equal(got, want) {
		s.t.Fatalf("%sthe store has %q, want %q", violation, got, want)
	}
}

// plant creates files that are not snapshots, and returns their names.
func (s *store) plant(names ...string) []string {
	s.t.Helper()
	for _, name := range names {
		if s.dir != "" {
			must(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte("x"), 0o600))
			continue
		}
		_, err := s.client.PutObject(s.t.Context(), s3.Bucket, storePrefix+name, strings.NewReader("x"), 1, minio.PutObjectOptions{})
		must(s.t, err)
	}
	return names
}

// backupName returns the name of a backup that was taken at an offset from now.
func (c *cluster) backupName(offset time.Duration) string {
	return fmt.Sprintf("lab-%s-%x-1keys.db", time.Now().Add(offset).UTC().Format("20060102T150405Z"), c.status().Header.ClusterId)
}

// unpack decrypts and decompresses a backup, checks that it is valid, and returns the plain file.
func (s *store) unpack(name string) string {
	s.t.Helper()
	var file io.ReadCloser
	var err error
	if s.dir != "" {
		file, err = os.Open(filepath.Join(s.dir, name))
	} else {
		file, err = s.client.GetObject(s.t.Context(), s3.Bucket, storePrefix+name, minio.GetObjectOptions{})
	}
	must(s.t, err)
	defer file.Close()

	var content io.Reader = file
	if s.identity != nil {
		content, err = age.Decrypt(content, s.identity)
		must(s.t, err)
	}
	if s.identity != nil || s.dir == "" {
		decompressed, err := zstd.NewReader(content)
		must(s.t, err)
		defer decompressed.Close()
		content = decompressed
	}

	data, err := io.ReadAll(content)
	must(s.t, err)
	contents, err := backup.VerifyPlain(bytes.NewReader(data))
	must(s.t, err)
	expectContains(s.t, name, fmt.Sprintf("-%dkeys.db", contents.Keys))

	plain := filepath.Join(s.t.TempDir(), "snapshot.db")
	must(s.t, os.WriteFile(plain, data, 0o600))
	return plain
}

// expectIntact checks that the store still has an earlier backup, that all of its files are valid, and that no plain
// copy of an encrypted backup exists.
func (s *store) expectIntact(earlier string) {
	s.t.Helper()
	names := s.files()
	if !slices.Contains(names, earlier) {
		s.t.Fatalf("%sthe store has %q, but not %s", violation, names, earlier)
	}
	for _, name := range names {
		must(s.t, os.Remove(s.unpack(name)))
	}

	if s.identity == nil {
		return
	}
	files := glob(s.t, s.scratch, "*")
	if s.dir != "" {
		files = append(files, glob(s.t, s.dir, "*")...)
	}
	for _, file := range files {
		if data, _ := os.ReadFile(file); len(data) > 0 && !bytes.HasPrefix(data, []byte("age-encryption.org/")) {
			s.t.Errorf("%s%s is not encrypted", violation, file)
		}
	}
}

const secretsPrefix = "/registry/secrets/"

// writeSecrets writes keys whose values cannot be compressed.
func (c *cluster) writeSecrets(n, size int) {
	c.t.Helper()
	value := make([]byte, size)
	for i := range n {
		rand.Read(value)
		c.put(fmt.Sprint(secretsPrefix, i), string(value))
	}
}

// backUp takes a backup by hand and returns its name. It first waits for the next second, which gives it a new name.
func (c *cluster) backUp() string {
	c.t.Helper()
	awaitNextSecond()
	return filepath.Base(c.expectSuccess("snapshot").Steps[0].File)
}

func awaitNextSecond() { time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) }
