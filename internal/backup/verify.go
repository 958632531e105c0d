// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

const sectorSize = 512 // every page size of a database is a multiple of it

// DefaultQuota is the size in bytes at which etcd raises NOSPACE without --quota-backend-bytes.
const DefaultQuota = 2 << 30

// Verdict is the result of verifying a snapshot. It is invalid if there is a Problem, unknown if
// something was Skipped, and otherwise valid.
type Verdict struct {
	At          time.Time
	Problem     *Problem  // why it is invalid, or nil
	Skipped     *Problem  // why it could not be verified completely, or nil
	Contents    *Contents // of a valid snapshot or an intact copy of a database file, else nil
	Compression string
	Size        int64    // decompressed
	SHA256      [32]byte // of the database; zero if the file was not read completely
}

// Valid reports whether everything was verified and no problem was found.
func (v *Verdict) Valid() bool { return v != nil && v.Problem == nil && v.Skipped == nil }

// hasRightChecksum reports whether the file is as the member sent it.
func (v *Verdict) hasRightChecksum() bool {
	return v != nil && v.Problem == nil && v.SHA256 != [32]byte{}
}

// Warnings returns what would stop the restored cluster from working until an operator undoes it.
// quota is that of the restored members in bytes, or 0 if it is unknown.
func (v *Verdict) Warnings(quota int64) []Problem {
	if v == nil || v.Contents == nil {
		return nil
	}

	var warnings []Problem
	if slices.Contains(v.Contents.Alarms, etcd.AlarmNoSpace) {
		warnings = append(warnings, *problem(ReasonNoSpace,
			"it contains the NOSPACE alarm, so the restored cluster refuses writes: free space or raise the quota, then run etcdctl alarm disarm"))
	}
	if slices.Contains(v.Contents.Alarms, etcd.AlarmCorrupt) {
		warnings = append(warnings, *problem(ReasonCorrupt,
			"it contains the CORRUPT alarm, so its data may be wrong and the restored cluster refuses requests: prefer an older snapshot, or run etcdctl alarm disarm"))
	}
	if quota > 0 && v.Size >= quota {
		warnings = append(warnings, *problem(ReasonQuota,
			"it is larger than a quota of %s: start the restored members with a higher --quota-backend-bytes", display.Size(quota)))
	}
	return warnings
}

// VerifyFile verifies a local file, or the target of a link. A compressed file is unpacked into
// the directory scratch; empty means $TMPDIR or /var/tmp. progress may be nil. An error means that
// the file could not be read.
func VerifyFile(ctx context.Context, path, scratch string, progress func(read int64)) (Verdict, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Verdict{}, err
	}
	f := newFile(path, "", path, info)
	if !info.Mode().IsRegular() {
		return Verdict{Problem: f.Problem}, nil
	}

	s := &Store{Config: Config{ScratchDirectory: scratch}, verifying: make(chan struct{}, 1)}
	return s.verifyFile(ctx, f, progress)
}

// verifyFile returns an error if the store failed or the file changed meanwhile.
func (s *Store) verifyFile(ctx context.Context, f File, progress func(read int64)) (Verdict, error) {
	return await(ctx, s.verifying, func() (Verdict, error) {
		var v Verdict
		err := s.verify(ctx, f, &v, progress)
		v.At = time.Now()

		p, isProblem := errors.AsType[*Problem](err)
		switch {
		case !isProblem:
			return v, err
		case p.isLimit():
			v.Skipped = p
			return v, nil
		}

		v.Problem = p
		return v, s.checkUnchanged(ctx, f)
	})
}

// checkUnchanged returns errChanged if a file is not as it was listed.
func (s *Store) checkUnchanged(ctx context.Context, f File) error {
	if s.bucket == nil {
		info, err := os.Stat(f.localPath())
		if err != nil || fileVersion(info) != f.version {
			return errChanged
		}
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	_, version, err := s.bucket.stat(ctx, f.Name)
	if err == nil && version != f.version {
		return errChanged
	}
	return err
}

// verify fills in the verdict, and returns the first problem. It does not open a database with a
// wrong sha256.
func (s *Store) verify(ctx context.Context, f File, v *Verdict, progress func(read int64)) error {
	r, err := s.open(ctx, f, progress)
	if err != nil {
		return err
	}
	defer r.Close()
	v.Compression = r.Compression

	// The pages are not read in order, so anything but a plain local file needs a copy.
	var content io.Reader = r
	copied := &scratch{}
	file, isLocal := r.source.file.(*os.File)
	if !isLocal || r.Compression != "" {
		copied = newScratch(s.scratchDirectory())
		defer copied.Close()
		content = io.TeeReader(r, copied)
		file = copied.file
	}

	checksumErr := v.checksum(content)
	p, _ := errors.AsType[*Problem](checksumErr)
	isDatabaseFile := p != nil && p.Reason == ReasonNoChecksum
	if checksumErr != nil && !isDatabaseFile {
		return checksumErr
	}
	if copied.err != nil {
		return cmp.Or[error](checksumErr, problem(ReasonScratch, "the sha256 is right, but there is no place to unpack the file: %w", copied.err))
	}

	v.Contents, err = readContents(pages{file: file, source: r.source})
	return cmp.Or(err, checksumErr)
}

// pages reads a database after its source has been read to the end. It keeps calling the progress
// function, which shows that the work does not hang.
type pages struct {
	file   io.ReaderAt
	source *source
}

func (p pages) ReadAt(buffer []byte, offset int64) (int, error) {
	if p.source.progress != nil {
		p.source.progress(p.source.read)
	}
	return p.file.ReadAt(buffer, offset)
}

// checksum reads the whole snapshot, and checks its size and the sha256 that follows the database.
func (v *Verdict) checksum(r io.Reader) error {
	hash := sha256.New()
	buffer := make([]byte, 1<<20)
	var header meta
	kept := 0 // bytes at the start of the buffer that may be the sha256

	for end := false; !end; {
		n, err := fill(r, buffer[kept:])
		end = errors.Is(err, io.EOF)
		if err != nil && !end {
			return err
		}

		if v.Size == 0 {
			if n == 0 {
				return problem(ReasonEmpty, "the file is empty")
			}
			secondPage := buffer[min(n, os.Getpagesize()):n]
			if !hasMagic(buffer[:n]) && !hasMagic(secondPage) {
				return problem(ReasonNotSnapshot, "it does not begin like an etcd database: it is encrypted, or another kind of file")
			}
			header = parseMeta(buffer[:n])
		}

		v.Size += int64(n)
		kept += n
		if body := kept - sha256.Size; body > 0 {
			hash.Write(buffer[:body])
			kept = copy(buffer, buffer[body:kept])
		}
	}
	hash.Sum(v.SHA256[:0])

	// etcdutl recognizes the sha256 by the size of the file.
	switch {
	case v.Size < header.size():
		return problem(ReasonTruncated, "%d bytes of at least %d", v.Size, header.size())
	case v.Size%sectorSize == 0 && !bytes.Equal(v.SHA256[:], buffer[:kept]):
		return problem(ReasonNoChecksum, "no sha256 at the end: a copy of a member's database file, or cut off right before it; take snapshots with etcdctl snapshot save")
	case !completeSize(v.Size):
		return problem(ReasonTruncated, "a complete snapshot cannot have %d bytes", v.Size)
	case !bytes.Equal(v.SHA256[:], buffer[:kept]):
		return problem(ReasonChecksum, "the sha256 is %x..., want %x...", v.SHA256[:6], buffer[:6])
	}
	return nil
}

// fill is like io.ReadFull, but returns io.EOF at the end. A download that breaks off returns
// io.ErrUnexpectedEOF, which must not look like the end of a short file.
func fill(r io.Reader, buffer []byte) (n int, err error) {
	for n < len(buffer) && err == nil {
		var read int
		read, err = r.Read(buffer[n:])
		n += read
	}
	return n, err
}

// completeSize reports whether a file may be a complete, uncompressed snapshot.
func completeSize(size int64) bool { return size%sectorSize == sha256.Size }
