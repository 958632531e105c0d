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
	"path/filepath"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// sectorSize is the size of a disk sector in bytes. A database's size is always a multiple of sectorSize.
const sectorSize = 512

// DefaultQuota is the database size in bytes at which etcd raises the NOSPACE alarm if
// --quota-backend-bytes is not set.
const DefaultQuota = 2 << 30

// Verification is the result of verifying a snapshot. If Problem is set, the snapshot is invalid. If SkipReason
// is set, its validity is unknown. Otherwise, it is valid.
type Verification struct {
	At          time.Time // when the verification finished
	Problem     *Problem  // why the snapshot is invalid, or nil
	SkipReason  *Problem  // why the snapshot could not be fully verified, or nil
	Contents    *Contents // set for a valid snapshot or an intact copy of a database file
	Compression string    // see Reader.Compression
	Size        int64     // decompressed size in bytes
	SHA256      [32]byte  // checksum of the database; zero if the file was not read to the end
}

// Valid reports whether the snapshot was fully verified and no problem was found. v may be nil.
func (v *Verification) Valid() bool { return v != nil && v.Problem == nil && v.SkipReason == nil }

// Skipped reports whether the file was read, but could not be fully verified. v may be nil.
func (v *Verification) Skipped() bool { return v != nil && v.SkipReason != nil }

// Warnings returns the conditions that would keep a restored cluster from working until an operator
// intervenes. quota is the restored members' quota in bytes, or 0 if unknown.
func (v *Verification) Warnings(quota int64) []Problem {
	if v == nil || v.Contents == nil {
		return nil
	}

	var warnings []Problem
	if slices.Contains(v.Contents.Alarms, etcd.AlarmNoSpace) {
		warnings = append(warnings, *problem(ReasonNoSpace,
			"the snapshot contains the NOSPACE alarm, so the restored cluster will reject writes: "+
				"compact and defragment the database or raise the quota, then run etcdctl alarm disarm"))
	}

	if slices.Contains(v.Contents.Alarms, etcd.AlarmCorrupt) {
		warnings = append(warnings, *problem(ReasonCorrupt,
			"the snapshot contains the CORRUPT alarm, so its data may be wrong and the restored cluster will "+
				"reject requests: use an older snapshot if possible, or run etcdctl alarm disarm"))
	}

	if quota > 0 && v.Size >= quota {
		warnings = append(warnings, *problem(ReasonQuota,
			"the snapshot is larger than the quota of %s: start the restored members with a higher --quota-backend-bytes",
			display.Size(quota)))
	}
	return warnings
}

// VerifyFile verifies a local file, following symlinks. A compressed file is unpacked in $TMPDIR or
// /var/tmp, and an age file is decrypted with ageIdentityFile, if any. An error means that the file could not be read.
func VerifyFile(ctx context.Context, path, ageIdentityFile string) (Verification, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Verification{}, err
	}

	f := newFile(path, "", path, info)
	if !info.Mode().IsRegular() {
		return Verification{Problem: f.Problem}, nil
	}

	s := &Store{Config: Config{AgeIdentityFile: ageIdentityFile}, verifySlot: make(chan struct{}, 1)}
	return s.verifyFile(ctx, f, func() {})
}

// VerifyPlain verifies an uncompressed snapshot that is already open. It returns an error unless the snapshot is valid.
func VerifyPlain(file io.ReaderAt) (*Contents, error) {
	if err := new(Verification).verifyChecksum(io.NewSectionReader(file, 0, maxSize), io.Discard); err != nil {
		return nil, err
	}
	return readContents(file)
}

// verifyFile verifies a listed file. It returns an error if the store fails, or if the file appears
// invalid but has changed since it was listed.
func (s *Store) verifyFile(ctx context.Context, f File, progress func()) (Verification, error) {
	// A context cannot interrupt a read from a local file, so stop waiting if the verification makes no progress.
	ctx, stallTimer, cancel := withStallTimeout(ctx)
	defer cancel()
	noteProgress := func() {
		progress()
		stallTimer.Reset(stallTimeout)
	}

	return runInSlot(ctx, s.verifySlot, func() (Verification, error) {
		var v Verification
		err := s.verify(ctx, f, &v, noteProgress)
		v.At = time.Now()

		p, isProblem := errors.AsType[*Problem](err)
		switch {
		case !isProblem:
			return v, err
		case p.isLimitation():
			v.SkipReason = p
		case s.bucket == nil && f.hasChanged(): // objects are replaced atomically, so a download is consistent
			return v, errChanged
		default:
			v.Problem = p
		}
		return v, nil
	})
}

// hasChanged reports whether a local file has changed since it was listed.
func (f File) hasChanged() bool {
	info, err := os.Stat(filepath.Join(f.root, f.path))
	return err != nil || fileVersion(info) != f.version
}

// verify fills in v and returns the first problem that it finds. It does not parse a database whose
// checksum is wrong.
func (s *Store) verify(ctx context.Context, f File, v *Verification, progress func()) error {
	r, err := s.open(ctx, f, progress)
	if err != nil {
		return err
	}
	defer r.Close()
	v.Compression = r.Compression

	// Pages are read in random order, so anything but an uncompressed local file must be copied first.
	copyTo := io.Discard
	scratchCopy := &scratch{}
	file, isLocal := r.source.file.(*os.File)
	if !isLocal || r.Compression != "" {
		scratchCopy = newScratch(s.Config.Scratch())
		defer scratchCopy.Close()
		copyTo = scratchCopy
		file = scratchCopy.file
	}

	// A copy of a member's database file has no checksum. Such a copy is invalid, but its contents are
	// still reported.
	checksumErr := v.verifyChecksum(r, copyTo)
	p, _ := errors.AsType[*Problem](checksumErr)
	isDatabaseFile := p != nil && p.Reason == ReasonNoChecksum
	if checksumErr != nil && !isDatabaseFile {
		return checksumErr
	}

	if scratchCopy.err != nil {
		noScratch := problem(ReasonScratch,
			"the sha256 is correct, but the snapshot cannot be copied to the scratch directory: %w", scratchCopy.err)
		return cmp.Or[error](checksumErr, noScratch)
	}

	v.Contents, err = readContents(pageReader{file: file, progress: progress})
	return cmp.Or(err, checksumErr)
}

// pageReader reads database pages after the source has been read to the end. It keeps calling the
// progress function to show that the verification has not stalled.
type pageReader struct {
	file     io.ReaderAt
	progress func()
}

func (p pageReader) ReadAt(buffer []byte, offset int64) (int, error) {
	p.progress()
	return p.file.ReadAt(buffer, offset)
}

// verifyChecksum reads the whole snapshot, sets v.Size and v.SHA256, and checks both. A snapshot is a
// database followed by its SHA-256 checksum. The database is copied to w, without most of any padding
// that follows the size declared in its meta pages.
func (v *Verification) verifyChecksum(r io.Reader, w io.Writer) error {
	hash := sha256.New()
	buffer := make([]byte, 1<<20) // large enough for the first read to include both meta pages
	var header meta
	var declaredSize int64
	tailSize := 0 // number of bytes at the start of buffer that may be the trailing checksum

	for atEOF := false; !atEOF; {
		n, err := readFull(r, buffer[tailSize:])
		atEOF = errors.Is(err, io.EOF)
		if err != nil && !atEOF {
			return err
		}

		if v.Size == 0 { // first read
			if header, err = parseFileHeader(buffer[:n]); err != nil {
				return err
			}

			// In a copy of a database file, the second meta page may be the newer one.
			second := parseMeta(buffer[min(int(header.pageSize), n):n])
			declaredSize = max(header.size(), second.size())
		}

		if v.Size <= declaredSize {
			if _, err := w.Write(buffer[tailSize : tailSize+n]); err != nil {
				return err
			}
		}

		v.Size += int64(n)
		tailSize += n

		// Hash all but the last sha256.Size bytes, and move those bytes to the start of the buffer.
		if bodySize := tailSize - sha256.Size; bodySize > 0 {
			hash.Write(buffer[:bodySize])
			tailSize = copy(buffer, buffer[bodySize:tailSize])
		}
	}
	copy(v.SHA256[:], hash.Sum(nil))

	return v.checkSizeAndChecksum(header, buffer[:tailSize])
}

// checkSizeAndChecksum compares v.Size with the size in the meta page, and v.SHA256 with the last bytes
// of the file. Like etcdutl, it uses the file size to determine whether the file ends with a checksum.
func (v *Verification) checkSizeAndChecksum(header meta, tail []byte) error {
	matches := bytes.Equal(v.SHA256[:], tail)
	switch {
	case v.Size < header.size():
		return problem(ReasonTruncated, "the snapshot has %d bytes, expected at least %d", v.Size, header.size())
	case v.Size%sectorSize == 0 && !matches:
		return problem(ReasonNoChecksum, "no sha256 at the end, so the file is either truncated or a copy of "+
			"a member's database file: take snapshots with etcdctl snapshot save")
	case !isCompleteSize(v.Size):
		return problem(ReasonTruncated, "the snapshot has %d bytes, which is not a valid size", v.Size)
	case !matches:
		return problem(ReasonChecksum, "the sha256 is %x..., expected %x...", v.SHA256[:6], tail[:6])
	}
	return nil
}

// parseFileHeader checks that data is the start of a database and returns its first meta page, or the
// zero value if that page is damaged.
func parseFileHeader(data []byte) (meta, error) {
	if len(data) == 0 {
		return meta{}, problem(ReasonEmpty, "the snapshot is empty")
	}

	// If only the second meta page has the magic number, this is a damaged database, not another kind of file.
	secondPage := data[min(len(data), os.Getpagesize()):]
	if !hasMagic(data) && !hasMagic(secondPage) {
		return meta{}, problem(ReasonNotSnapshot, "the file does not look like an etcd database and may be encrypted")
	}
	return parseMeta(data), nil
}

// readFull is like io.ReadFull, but returns io.EOF rather than io.ErrUnexpectedEOF after a partial read. An
// interrupted download also returns io.ErrUnexpectedEOF and must not be mistaken for the end of the file.
func readFull(r io.Reader, buffer []byte) (n int, err error) {
	for n < len(buffer) && err == nil {
		var read int
		read, err = r.Read(buffer[n:])
		n += read
	}
	return n, err
}

// isCompleteSize reports whether a complete, uncompressed snapshot can have the given size: a whole number
// of sectors plus a checksum.
func isCompleteSize(size int64) bool { return size%sectorSize == sha256.Size }
