// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/thanos-io/objstore"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
)

// store is a directory or a bucket that snapshots are written to. It ignores subdirectories.
type store interface {
	// list returns the names of the files.
	list(ctx context.Context) ([]string, error)
	// put lets write fill a temporary file and choose its name. The file appears under that name only if write succeeds.
	put(ctx context.Context, write func(*os.File) (name string, err error)) error
	// remove deletes a file. It succeeds if the file does not exist.
	remove(ctx context.Context, name string) error
}

// destination says where snapshots are written to.
type destination struct {
	config.Backup
	subdirectory string // below Path
}

func (d destination) directory() directory {
	return directory{parent: d.Path, subdirectory: d.subdirectory}
}

// String names the destination in messages.
func (d destination) String() string { return cmp.Or(d.directory().path(), "object store "+d.Name) }

// open returns the store, whose accesses count as the progress of t. It sends no requests.
func (d destination) open(t *transfer) (store, error) {
	if d.ObjStore == nil {
		return d.directory(), nil
	}

	client, prefix, err := backup.OpenForWriting(*d.ObjStore, func(transport http.RoundTripper) http.RoundTripper {
		return trackedTransport{transport, t}
	})
	if err != nil {
		return nil, Refuse("store", "%s: %v", d, err)
	}
	return bucket{client: client, prefix: prefix, scratch: d.Scratch(), transfer: t}, nil
}

// directory is subdirectory below parent. Symbolic links in parent are not followed out of it, because the state
// directory belongs to the service's user and a manual run may be root's.
type directory struct {
	parent       string
	subdirectory string
}

func (d directory) path() string { return filepath.Join(d.parent, d.subdirectory) }

func (d directory) list(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(d.path())
	for _, entry := range entries {
		if entry.Type().IsRegular() {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

func (d directory) put(_ context.Context, write func(*os.File) (string, error)) error {
	dir, err := d.open()
	if err != nil {
		return err
	}
	defer dir.Close()

	// A setgid directory that is closed to others is how an exporter that runs as another user is given access.
	info, err := dir.Stat(".")
	if err != nil {
		return err
	}
	mode := fs.FileMode(0o600)
	if isSharedWithGroup := info.Mode()&fs.ModeSetgid != 0 && info.Mode()&0o007 == 0; isSharedWithGroup {
		mode = 0o640
	}
	return writeDurably(dir, mode, write)
}

func (d directory) remove(_ context.Context, name string) error {
	dir, err := d.open()
	if err != nil {
		return err
	}
	defer dir.Close()

	if err := dir.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// open creates the directory if necessary and opens it.
func (d directory) open() (*os.Root, error) {
	if err := os.MkdirAll(d.parent, 0o700); err != nil {
		return nil, err
	}
	parent, err := os.OpenRoot(d.parent)
	if err != nil {
		return nil, err
	}
	defer parent.Close()

	subdirectory := cmp.Or(d.subdirectory, ".")
	if err := parent.MkdirAll(subdirectory, 0o700); err != nil {
		return nil, err
	}
	return parent.OpenRoot(subdirectory)
}

// bucket is a prefix in an object store. An object appears only when its upload is complete.
type bucket struct {
	client   objstore.Bucket
	prefix   string
	scratch  string // directory for the file to upload
	transfer *transfer
}

func (b bucket) list(ctx context.Context) (names []string, err error) {
	err = b.client.Iter(ctx, b.prefix, func(name string) error {
		b.transfer.advance(0)
		names = append(names, strings.TrimPrefix(name, b.prefix))
		return nil
	})
	return names, backup.Redact(err)
}

// put uploads from a file because the S3 client needs a buffer of more than 500 MiB for a stream of unknown size.
func (b bucket) put(ctx context.Context, write func(*os.File) (string, error)) error {
	file, err := createUnlinked(b.scratch)
	if err != nil {
		return err
	}
	defer file.Close()

	name, err := write(file)
	if err != nil {
		return err
	}
	if _, err := file.Seek(0, 0); err != nil {
		return err
	}

	b.transfer.begin("uploading " + name)
	if err := b.client.Upload(ctx, b.prefix+name, file); err != nil {
		return fmt.Errorf("write %s to bucket %s: %w", b.prefix+name, b.client.Name(), backup.Redact(err))
	}
	return nil
}

func (b bucket) remove(ctx context.Context, name string) error {
	if err := b.client.Delete(ctx, b.prefix+name); err != nil && !b.client.IsObjNotFoundErr(err) {
		return backup.Redact(err)
	}
	return nil
}

// checkRoom returns an error unless dir is writable and has room for the given number of bytes. A member that shares
// the disk must still have room for two files of its write-ahead log.
func checkRoom(dir string, bytes int64) error {
	const twoWALFiles = 128e6

	if err := unix.Access(dir, unix.W_OK); err != nil {
		return fmt.Errorf("cannot write a snapshot to %s: %w", dir, err)
	}
	space, err := disk.Stat(dir)
	if err != nil {
		return fmt.Errorf("read the free space of %s: %w", dir, err)
	}

	if need := float64(bytes) + min(walReserve(space), twoWALFiles); float64(space.FreeBytes) < need {
		return fmt.Errorf("%s has %s free, but a snapshot needs %s to avoid filling the disk; "+
			"free some space, or take the snapshot by hand with --backup.path",
			dir, display.Size(float64(space.FreeBytes)), display.Size(need))
	}
	return nil
}

// existingAncestor returns dir if it exists, and otherwise its nearest existing ancestor.
func existingAncestor(dir string) string {
	for errors.Is(unix.Access(dir, unix.F_OK), fs.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}
