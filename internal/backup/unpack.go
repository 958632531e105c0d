// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/flate"
	"encoding/binary"
	"errors"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

const (
	// maxZstdWindow is also the limit of the zstd command.
	maxZstdWindow = 128 << 20
	// maxOtherBytes is how much of an archive is searched for a snapshot.
	maxOtherBytes = 256 << 20

	zipMagic = "PK\x03\x04"
)

// errNotInArchive means that an archive has no snapshot.
var errNotInArchive = problem(ReasonNotSnapshot, "the archive contains no etcd snapshot")

// unpack detects compression and archives from the first bytes. A plain snapshot begins with the
// ID of its first page, eight zero bytes.
func (r *Reader) unpack() error {
	in := bufio.NewReaderSize(r.source, readAhead)
	magic, _ := in.Peek(6) // less at the end of the file
	begins := func(prefix string) bool { return bytes.HasPrefix(magic, []byte(prefix)) }
	isSkippableFrame := len(magic) >= 4 && binary.LittleEndian.Uint32(magic)&^0xf == 0x184d2a50 // of pzstd

	var content io.Reader = in
	var err error
	switch {
	case begins("\x1f\x8b"):
		r.Compression = "gzip"
		content, err = gzip.NewReader(in)
	case begins("\x28\xb5\x2f\xfd"), isSkippableFrame:
		r.Compression = "zstd"
		content, err = r.unzstd(in)
	case begins("BZh"):
		r.Compression = "bzip2"
		content = bzip2.NewReader(in)
	case begins(zipMagic):
		r.Compression = "zip"
		content, err = unzip(in)
	case begins("\xfd7zXZ\x00"), begins("\x04\x22\x4d\x18"):
		err = problem(ReasonFormat, "xz and lz4 cannot be read: use gzip, zstd or bzip2, or set verify: false")
	}
	if err != nil {
		return r.failure(err)
	}
	r.content = bufio.NewReaderSize(content, readAhead)

	// A failed Peek forgets its error, so it is returned here.
	head, err := r.content.Peek(sectorSize)
	if r.source.err != nil || err != nil && !errors.Is(err, io.EOF) {
		return r.failure(err)
	}
	isTar := len(head) == sectorSize && !hasMagic(head) && bytes.HasPrefix(head[257:], []byte("ustar"))
	if !isTar {
		return nil
	}

	r.Compression = strings.TrimSuffix("tar+"+r.Compression, "+")
	if r.content, err = untar(r.content); err != nil {
		return r.failure(err)
	}
	return nil
}

func (r *Reader) unzstd(in io.Reader) (io.Reader, error) {
	z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return nil, err
	}

	r.close = append(r.close, z.Close)
	return z, nil
}

// untar returns the first snapshot in an archive, as k0s writes it.
func untar(in io.Reader) (*bufio.Reader, error) {
	archive := tar.NewReader(in)
	entry := bufio.NewReaderSize(nil, readAhead)

	for searched := int64(0); searched < maxOtherBytes; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}

		entry.Reset(archive)
		if isSnapshotEntry(header.Name, entry) {
			return entry, nil
		}
		searched += sectorSize + min(header.Size, maxOtherBytes)
	}
	return nil, errNotInArchive
}

// unzip returns the first snapshot in an archive, as k3s, RKE2 and RKE1 write it. Unlike
// archive/zip, it needs no random access.
func unzip(in *bufio.Reader) (io.Reader, error) {
	entry := bufio.NewReaderSize(nil, readAhead)

	for searched := int64(0); searched < maxOtherBytes; {
		name, content, err := nextZipEntry(in)
		if err != nil {
			return nil, err
		}

		entry.Reset(content)
		if isSnapshotEntry(name, entry) {
			return entry, nil
		}
		skipped, err := io.Copy(io.Discard, io.LimitReader(entry, maxOtherBytes))
		if err != nil {
			return nil, err
		}
		searched += sectorSize + skipped

		// The next header may come after a data descriptor of up to 24 bytes.
		ahead, _ := in.Peek(24 + len(zipMagic))
		next := bytes.Index(ahead, []byte(zipMagic))
		if next < 0 {
			break
		}
		_, _ = in.Discard(next) // it is in the buffer
	}
	return nil, errNotInArchive
}

// nextZipEntry reads a local file header.
func nextZipEntry(in *bufio.Reader) (name string, content io.Reader, err error) {
	var header struct {
		Magic                              uint32
		Version, Flags, Method, Time, Date uint16
		CRC, StoredSize, Size              uint32
		NameLength, ExtraLength            uint16
	}
	if err := binary.Read(in, binary.LittleEndian, &header); err != nil {
		return "", nil, err
	}
	variable := make([]byte, int(header.NameLength)+int(header.ExtraLength))
	if _, err := io.ReadFull(in, variable); err != nil {
		return "", nil, err
	}
	name = string(variable[:header.NameLength])

	const stored, deflated = 0, 8
	encrypted := header.Flags&0x1 != 0
	hasSize := header.Flags&0x8 == 0 && header.StoredSize != 0xffffffff
	switch {
	case !encrypted && header.Method == deflated:
		return name, flate.NewReader(in), nil
	case !encrypted && header.Method == stored && (hasSize || strings.HasSuffix(name, "/")):
		return name, io.LimitReader(in, int64(header.StoredSize)), nil
	}
	return "", nil, problem(ReasonFormat, "the zip archive is encrypted or not deflated: use another format, or set verify: false")
}

// isSnapshotEntry reports whether a file in an archive is a database, other than that of a data
// directory.
func isSnapshotEntry(name string, content *bufio.Reader) bool {
	head, _ := content.Peek(headerSize + 4)
	return hasMagic(head) && !strings.HasSuffix(name, "snap/db")
}
