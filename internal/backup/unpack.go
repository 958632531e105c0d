// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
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
	// maxZstdWindow is the largest supported window in bytes. The zstd command has the same default limit.
	maxZstdWindow = 128 << 20
	// maxArchiveSearchBytes limits how far into an archive to search for a snapshot.
	maxArchiveSearchBytes = 256 << 20

	// entryOverhead is added to each archive entry's size during that search so that an archive with
	// countless empty entries also reaches the limit.
	entryOverhead = 512

	// tarBlockSize is the size of a tar header in bytes.
	tarBlockSize = 512

	// The first bytes of each file format.
	gzipMagic  = "\x1f\x8b"
	zstdMagic  = "\x28\xb5\x2f\xfd"
	bzip2Magic = "BZh"
	zipMagic   = "PK\x03\x04"
	xzMagic    = "\xfd7zXZ\x00"
	lz4Magic   = "\x04\x22\x4d\x18"

	// zstdSkippableMagic marks a skippable frame, which pzstd writes first. The low four bits may vary.
	zstdSkippableMagic = 0x184d2a50

	// maxZipDescriptorSize is the size in bytes of a zip64 data descriptor: a signature, a CRC, and two sizes.
	maxZipDescriptorSize = 24

	// Zip compression methods.
	zipStored   = 0
	zipDeflated = 8

	// Flags in a zip file header.
	zipEncrypted     = 0x1
	zipSizeAfterData = 0x8

	// zip64Size in a zip file header means that the real size is in an extra field.
	zip64Size = 0xffffffff
)

var errNotInArchive = problem(ReasonNotSnapshot,
	"found no etcd snapshot in the archive (only the first %d MiB are searched)", maxArchiveSearchBytes>>20)

// unpack detects the encryption, compression, and archive formats from the first bytes and sets r.content. A plain
// snapshot starts with page ID 0 (eight zero bytes), so it cannot be mistaken for any of these formats.
func (r *Reader) unpack(ageIdentityFile string) error {
	in, err := r.decrypt(bufio.NewReaderSize(r.source, readBufferSize), ageIdentityFile)
	if err != nil {
		return err
	}

	magic, _ := in.Peek(len(xzMagic)) // the longest magic number; a short file returns fewer bytes
	begins := func(prefix string) bool { return bytes.HasPrefix(magic, []byte(prefix)) }
	isSkippableFrame := len(magic) >= len(zstdMagic) && binary.LittleEndian.Uint32(magic)&^0xf == zstdSkippableMagic

	var content io.Reader = in
	switch {
	case begins(gzipMagic):
		r.addFormat("gzip")
		content, err = gzip.NewReader(in)
	case begins(zstdMagic), isSkippableFrame:
		r.addFormat("zstd")
		content, err = r.unzstd(in)
	case begins(bzip2Magic):
		r.addFormat("bzip2")
		content = bzip2.NewReader(in)
	case begins(zipMagic):
		r.addFormat("zip")
		content, err = unzip(in)
	case begins(xzMagic), begins(lz4Magic):
		err = problem(ReasonFormat, "xz and lz4 are not supported: use gzip, zstd or bzip2, or set verify: false")
	}

	if err != nil {
		return err
	}
	r.content = bufio.NewReaderSize(content, readBufferSize)

	// Peek reports a read error only once, so handle the error here.
	head, err := r.content.Peek(tarBlockSize)
	if r.isReadFailure(err) {
		return cmp.Or(r.source.err, err)
	}

	if !isTarHeader(head) {
		return nil
	}

	r.addFormat("tar")
	r.content, err = untar(r.content)
	return err
}

// addFormat records a format that was found inside the formats so far.
func (r *Reader) addFormat(name string) {
	r.Compression = strings.TrimSuffix(name+"+"+r.Compression, "+")
}

// isTarHeader reports whether head is the first block of a tar archive.
func isTarHeader(head []byte) bool {
	const tarMagicOffset = 257
	return len(head) == tarBlockSize && !hasMagic(head) && bytes.HasPrefix(head[tarMagicOffset:], []byte("ustar"))
}

// unzstd returns a zstd decoder that is released when r is closed.
func (r *Reader) unzstd(in io.Reader) (io.Reader, error) {
	z, err := zstd.NewReader(in,
		zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(maxZstdWindow),
	)
	if err != nil {
		return nil, err
	}

	r.cleanups = append(r.cleanups, z.Close)
	return z, nil
}

// untar returns the first snapshot in a tar archive, such as a k0s backup.
func untar(in io.Reader) (*bufio.Reader, error) {
	archive := tar.NewReader(in)
	entry := bufio.NewReaderSize(nil, readBufferSize)

	for searched := int64(0); searched < maxArchiveSearchBytes; {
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

		searched += entryOverhead + min(header.Size, maxArchiveSearchBytes)
	}
	return nil, errNotInArchive
}

// unzip returns the first snapshot in a zip archive, such as a k3s, RKE2, or RKE1 backup. Unlike
// archive/zip, it does not need random access.
func unzip(in *bufio.Reader) (io.Reader, error) {
	entry := bufio.NewReaderSize(nil, readBufferSize)

	for searched := int64(0); searched < maxArchiveSearchBytes; {
		name, content, err := nextZipEntry(in)
		if err != nil {
			return nil, err
		}

		entry.Reset(content)
		if isSnapshotEntry(name, entry) {
			return entry, nil
		}

		skipped, err := io.Copy(io.Discard, io.LimitReader(entry, maxArchiveSearchBytes))
		if err != nil {
			return nil, err
		}
		searched += entryOverhead + skipped

		// An optional data descriptor may precede the next header.
		ahead, _ := in.Peek(maxZipDescriptorSize + len(zipMagic))
		next := bytes.Index(ahead, []byte(zipMagic))
		if next < 0 {
			break
		}
		_, _ = in.Discard(next) // cannot fail because the bytes are buffered
	}
	return nil, errNotInArchive
}

// nextZipEntry reads a local file header and returns the entry's name and decompressed content.
func nextZipEntry(in *bufio.Reader) (name string, content io.Reader, err error) {
	var header struct {
		Magic       uint32
		Version     uint16
		Flags       uint16
		Method      uint16
		Time        uint16
		Date        uint16
		CRC         uint32
		StoredSize  uint32
		Size        uint32
		NameLength  uint16
		ExtraLength uint16
	}
	if err := binary.Read(in, binary.LittleEndian, &header); err != nil {
		return "", nil, err
	}

	nameAndExtra := make([]byte, int(header.NameLength)+int(header.ExtraLength))
	if _, err := io.ReadFull(in, nameAndExtra); err != nil {
		return "", nil, err
	}
	name = string(nameAndExtra[:header.NameLength])

	// A deflate stream marks its own end, but an uncompressed entry can be read only if its size is known.
	encrypted := header.Flags&zipEncrypted != 0
	hasSize := header.Flags&zipSizeAfterData == 0 && header.StoredSize != zip64Size
	isDirectory := strings.HasSuffix(name, "/")
	isEndKnown := hasSize || isDirectory

	switch {
	case encrypted:
		return "", nil, problem(ReasonFormat, "the zip archive is encrypted and cannot be verified: set verify: false")
	case header.Method == zipDeflated:
		return name, flate.NewReader(in), nil
	case header.Method == zipStored && isEndKnown:
		return name, io.LimitReader(in, int64(header.StoredSize)), nil
	}
	return "", nil, problem(ReasonFormat,
		"the zip archive uses an unsupported compression method: use another format, or set verify: false")
}

// isSnapshotEntry reports whether an archive entry is a snapshot. The database file in a data directory
// (member/snap/db) starts with the same bytes but is not a snapshot.
func isSnapshotEntry(name string, content *bufio.Reader) bool {
	head, _ := content.Peek(magicEnd)
	return hasMagic(head) && !strings.HasSuffix(name, "snap/db")
}
