// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/debug"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/etcd"
)

const loginNeedsQuorum = "a login with a password needs a quorum; " +
	"use a client certificate whose common name is a user with the root role, or copy the member's data directory"

// writer saves a member's database in a store, for both the snapshot and the rescue action.
type writer struct {
	cluster    *Cluster
	member     etcd.MemberState
	store      destination
	recipients []age.Recipient // nil unless the file is encrypted
}

// nameFunc returns the name for a verified snapshot, just before the file gets it. An error discards the file.
type nameFunc func(context.Context, store, *backup.Contents) (string, error)

// written describes a snapshot that is in its store.
type written struct {
	name     string
	bytes    int64 // as stored
	contents *backup.Contents
}

// isPacked reports whether the file is compressed, and possibly encrypted. Other files are ready for etcdutl.
func (w writer) isPacked() bool { return w.store.ObjStore != nil || w.recipients != nil }

// extension returns the end of the file's name.
func (w writer) extension() string {
	switch {
	case w.recipients != nil:
		return ".db.zst.age"
	case w.isPacked():
		return ".db.zst"
	default:
		return ".db"
	}
}

// write downloads, verifies, and packs a snapshot, and only then puts it in the store.
func (w writer) write(ctx context.Context, to store, t *transfer, name nameFunc) (result written, err error) {
	err = to.put(ctx, func(file *os.File) (string, error) {
		stored := &trackedFile{ctx: ctx, file: file, transfer: t, durable: w.store.ObjStore == nil}
		if result.contents, err = w.fill(ctx, t, stored); err != nil {
			return "", err
		}
		if result.bytes, err = file.Seek(0, io.SeekCurrent); err != nil {
			return "", err
		}

		t.begin("finishing the file")
		result.name, err = name(ctx, to, result.contents)
		return result.name, errors.Join(err, ctx.Err())
	})
	return result, err
}

// fill writes a verified snapshot to a file. The download ends before anything slow begins, because the member keeps a
// read transaction open in the meantime.
func (w writer) fill(ctx context.Context, t *transfer, stored *trackedFile) (*backup.Contents, error) {
	m := w.member

	plain := stored
	if w.isPacked() {
		file, err := createUnlinked(w.store.Scratch())
		if err != nil {
			return nil, err
		}
		defer file.Close()
		plain = &trackedFile{ctx: ctx, file: file, transfer: t}
	}

	t.begin("downloading from " + m.DisplayName())
	err := w.cluster.Client.Snapshot(ctx, m.URL, m.ID, plain)
	if etcd.IsLoginTimeout(err) {
		return nil, fmt.Errorf("cannot authenticate to %s: %s", m.URL, loginNeedsQuorum)
	}
	if err != nil {
		return nil, fmt.Errorf("download from %s: %w", m.DisplayName(), err)
	}

	t.begin("verifying the snapshot")
	contents, err := backup.VerifyPlain(plain)
	if err != nil {
		return nil, fmt.Errorf("the snapshot of %s failed verification: %w", m.DisplayName(), err)
	}
	if contents.StartRevision < m.Status.Revision {
		return nil, fmt.Errorf("the snapshot of %s ends at revision %d, but the member was already at %d",
			m.DisplayName(), contents.StartRevision, m.Status.Revision)
	}

	if w.isPacked() {
		debug.FreeOSMemory() // of the verification, or the buffers of the upload would come on top of it
		t.begin("compressing the snapshot")
		err = w.pack(stored, io.NewSectionReader(plain, 0, math.MaxInt64))
	}
	return contents, err
}

// pack compresses a snapshot with zstd, and then encrypts it if there are recipients.
func (w writer) pack(out io.Writer, plain io.Reader) error {
	if w.recipients == nil {
		return compress(out, plain)
	}

	encrypted, err := age.Encrypt(out, w.recipients...)
	if err != nil {
		return err
	}
	if err := compress(encrypted, plain); err != nil {
		return err
	}
	return encrypted.Close()
}

// compress uses the fastest level, because the next one takes much longer and saves only a few percent.
func compress(out io.Writer, plain io.Reader) error {
	compressed, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}

	_, err = io.Copy(compressed, plain)
	if closeErr := compressed.Close(); err == nil {
		return closeErr
	}
	return err
}
