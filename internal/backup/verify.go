// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const sectorSize = 512 // every page size of a database is a multiple of it

// Verdict is the result of verifying a snapshot.
type Verdict struct {
	At          time.Time
	Problem     *Problem  // why it is not valid, or nil
	Contents    *Contents // nil if only the sha256 was verified
	Skipped     *Problem  // why the contents of a valid snapshot could not be read, or nil
	Compression string
	Size        int64    // decompressed
	SHA256      [32]byte // of the database; zero if the file was not read completely
}

// Valid reports whether no problem was found.
func (v *Verdict) Valid() bool { return v != nil && v.Problem == nil }

// VerifyFile verifies a local file. It follows links. scratch may be empty.
func VerifyFile(ctx context.Context, path, scratch string, progress func(read int64)) (Verdict, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Verdict{}, err
	}
	f := newFile(path, path, info)
	if !info.Mode().IsRegular() {
		return Verdict{Problem: f.Problem}, nil
	}
	s := &Store{Config: Config{ScratchDirectory: scratch}, verifying: make(chan struct{}, 1)}
	return s.verifyFile(ctx, f, progress)
}

// verifyFile returns an error if the store failed or the file changed meanwhile.
func (s *Store) verifyFile(ctx context.Context, f File, progress func(read int64)) (Verdict, error) {
	return await(ctx, s.verifying, func() (Verdict, error) {
		r, err := s.Open(ctx, f)
		var v Verdict
		if err == nil {
			defer r.Close()
			r.source.progress = progress
			v, err = s.verify(r)
			v.Compression = r.Compression
		}
		if p := (*Problem)(nil); errors.As(err, &p) {
			v.Problem, err = p, nil
		}
		if err == nil && v.Problem != nil && s.changed(ctx, f) {
			err = errChanged
		}
		v.At = time.Now()
		return v, err
	})
}

func (s *Store) changed(ctx context.Context, f File) bool {
	if s.bucket != nil {
		_, version, err := s.bucket.stat(ctx, f.Name)
		return err != nil || version != f.version
	}
	info, err := os.Stat(f.path)
	return err != nil || newFile(f.Name, f.path, info).version != f.version
}

// verify first streams the file to verify the sha256. It does not open a database with a wrong
// sha256.
func (s *Store) verify(r *Reader) (v Verdict, err error) {
	file, local := r.source.file.(*os.File)
	if local && r.Compression == "" {
		if err := v.checksum(r); err != nil || v.damaged() {
			return v, err
		}
	} else {
		if s.Config.ScratchDirectory == "" {
			return v, v.checksum(r)
		}
		copied, err := newScratch(s.Config.ScratchDirectory)
		if err != nil {
			v.Skipped = &Problem{ReasonScratch, err}
			return v, v.checksum(r)
		}
		defer copied.file.Close()
		if err := v.checksum(io.TeeReader(r, copied)); err != nil || v.damaged() {
			return v, err
		}
		if copied.err != nil {
			v.Skipped = &Problem{ReasonScratch, copied.err}
			return v, nil
		}
		file = copied.file
	}
	contents, err := readContents(file)
	switch p := (*Problem)(nil); {
	case err == nil:
		v.Contents = &contents
	case v.Problem != nil: // it has no sha256
	case errors.As(err, &p) && p.Reason == ReasonWalk:
		v.Skipped = p
	case errors.As(err, &p):
		v.Problem = p
	default:
		return v, err
	}
	return v, nil
}

// damaged reports whether the contents cannot be read. Those of a copied database file can.
func (v *Verdict) damaged() bool { return v.Problem != nil && v.Problem.Reason != ReasonNoChecksum }

// checksum reads the whole snapshot. The sha256 follows the database.
func (v *Verdict) checksum(r io.Reader) error {
	hash := sha256.New()
	buffer := make([]byte, 1<<20)
	var header meta
	kept := 0 // bytes at the start of the buffer that may be the sha256
	for end := false; !end; {
		n, err := io.ReadFull(r, buffer[kept:])
		end = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !end {
			return err
		}
		if v.Size == 0 {
			var isDatabase bool
			if header, isDatabase = parseMeta(buffer[:n]); n == 0 {
				v.Problem = problem(ReasonEmpty, "the file is empty")
				return nil
			} else if !isDatabase {
				v.Problem = problem(ReasonNotSnapshot, "it does not begin like an etcd database: it is encrypted, or another kind of file")
				return nil
			}
		}
		v.Size += int64(n)
		kept += n
		if body := kept - sha256.Size; body > 0 {
			hash.Write(buffer[:body])
			kept = copy(buffer, buffer[body:kept])
		}
	}
	hash.Sum(v.SHA256[:0])
	switch whole := int64(header.pages) * int64(header.pageSize); {
	case bytes.Equal(v.SHA256[:], buffer[:kept]):
	case v.Size < whole:
		v.Problem = problem(ReasonTruncated, "%d bytes of at least %d", v.Size, whole)
	case v.Size%sectorSize == 0:
		v.Problem = problem(ReasonNoChecksum, "no sha256 at the end: a copy of a member's database file, or cut off right before it; take snapshots with etcdctl snapshot save")
	case !completeSize(v.Size):
		v.Problem = problem(ReasonTruncated, "a complete snapshot cannot have %d bytes", v.Size)
	default:
		v.Problem = problem(ReasonChecksum, "the sha256 is %x..., want %x...", v.SHA256[:6], buffer[:6])
	}
	return nil
}

// completeSize reports whether a file may be a complete, uncompressed snapshot.
func completeSize(size int64) bool { return size%sectorSize == sha256.Size }

// scratch is a file without a name, so that a killed process leaves nothing behind. After the space
// is used up it ignores writes, because the sha256 is verified anyway.
type scratch struct {
	file *os.File
	left int64
	err  error
}

func newScratch(directory string) (*scratch, error) {
	var fs unix.Statfs_t
	if err := unix.Statfs(directory, &fs); err != nil {
		return nil, fmt.Errorf("%s: %w", directory, err)
	}
	file, err := os.CreateTemp(directory, ".etcdops-*")
	if err != nil {
		return nil, err
	}
	free := int64(fs.Bavail) * int64(fs.Bsize) //nolint:unconvert // the types differ between systems
	return &scratch{file: file, left: free / 2}, os.Remove(file.Name())
}

func (s *scratch) Write(p []byte) (int, error) {
	if s.err != nil {
		return len(p), nil //nolint:nilerr // see above
	}
	if s.left -= int64(len(p)); s.left < 0 {
		s.err = fmt.Errorf("%s: the snapshot needs more than half of the free space", s.file.Name())
	} else {
		_, s.err = s.file.Write(p)
	}
	if s.err != nil {
		s.err = errors.Join(s.err, s.file.Truncate(0)) // the rest of the file may take hours
	}
	return len(p), nil
}
