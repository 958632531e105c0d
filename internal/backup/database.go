// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math"
)

// A bbolt page consists of a header (ID, flags, count, and overflow), an element table, and the
// elements' keys and values, with no gaps in between.
const (
	headerSize  = 16
	elementSize = 16
	pageIDSize  = 8
	metaPages   = 2 // number of meta pages at the start of the file
	metaSize    = 64
	metaMagic   = 0xED0CDAED
	magicEnd    = headerSize + 4 // offset just past metaMagic, which follows the page header
	metaVersion = 2

	// Page types, as stored in the header's flags field.
	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10

	bucketFlag       = 1  // marks an element whose value is a bucket
	bucketHeaderSize = 16 // root page ID and sequence number

	noFreelist = math.MaxUint64 // page ID meaning that no freelist is stored, as is usual for etcd on Linux
)

// These limits bound the memory used by one verification.
const (
	maxDepth      = 64
	maxBuckets    = 100
	maxBranchSize = 1 << 20
	maxKeySize    = 32 << 10 // bbolt's own limit
	maxLeafSize   = 64 << 20 // a leaf may hold four values, and etcd recommends at most 10 MiB per request
)

// largePages is the index of the buffer that is shared by all pages of up to maxLeafSize. Only one of them is
// in use at a time, and a buffer of that size for every level would exhaust the memory.
const largePages = maxDepth

// database reads a bbolt database and checks its structure. It avoids the bbolt library, which
// memory-maps the file. With bbolt, a concurrent truncation or a cycle of pages would crash the process,
// and recover cannot catch a stack overflow or an out-of-memory error.
type database struct {
	meta
	file io.ReaderAt

	claimed   []uint64             // bitmap of the pages that have been referenced
	usedPages uint64               // number of pages in the trees read so far
	buffers   [maxDepth + 1][]byte // one page buffer per tree level, and one for largePages
}

// meta is the content of a meta page.
type meta struct {
	pageSize    uint64
	root        uint64 // root page of the bucket tree
	freelist    uint64 // page that lists the IDs of the free pages
	pages       uint64 // number of allocated pages, including free pages; the file may be larger
	transaction uint64
}

// size returns the size of the database in bytes.
func (m meta) size() int64 { return int64(m.pages * m.pageSize) }

// hasMagic reports whether data begins with a page that carries bbolt's magic number.
func hasMagic(data []byte) bool {
	return len(data) >= magicEnd && binary.LittleEndian.Uint32(data[headerSize:]) == metaMagic
}

// parseMeta parses a meta page. It returns the zero value if the page is damaged.
func parseMeta(page []byte) meta {
	if !hasMagic(page) || len(page) < headerSize+metaSize {
		return meta{}
	}

	// The offsets follow the layout of bbolt's Meta struct.
	data := page[headerSize:]
	m := meta{
		pageSize:    uint64(binary.LittleEndian.Uint32(data[8:])),
		root:        binary.LittleEndian.Uint64(data[16:]),
		freelist:    binary.LittleEndian.Uint64(data[32:]),
		pages:       binary.LittleEndian.Uint64(data[40:]),
		transaction: binary.LittleEndian.Uint64(data[48:]),
	}

	// The last field is an FNV-1a checksum of all preceding fields.
	const checksumOffset = 56
	sum := fnv.New64a()
	sum.Write(data[:checksumOffset])
	intact := binary.LittleEndian.Uint64(data[checksumOffset:]) == sum.Sum64()
	supported := binary.LittleEndian.Uint32(data[4:]) == metaVersion

	const minPageSize, maxPageSize = 1 << 10, 64 << 10
	plausible := m.pageSize >= minPageSize && m.pageSize <= maxPageSize && m.pages <= maxSize/m.pageSize
	if !intact || !supported || !plausible {
		return meta{}
	}
	return m
}

// openDatabase opens a database. Like bbolt, it uses the meta page with the latest transaction. Unlike
// bbolt, it requires the first meta page to be intact, which is always the case in a good snapshot.
func openDatabase(file io.ReaderAt) (*database, error) {
	page := make([]byte, headerSize+metaSize)
	if _, err := file.ReadAt(page, 0); err != nil {
		return nil, err
	}

	latest := parseMeta(page)
	if latest.pages == 0 {
		return nil, errors.New("the meta page is invalid")
	}

	if _, err := file.ReadAt(page, int64(latest.pageSize)); err != nil {
		return nil, err
	}
	if second := parseMeta(page); second.transaction > latest.transaction {
		latest = second
	}

	claimed := make([]uint64, latest.pages/64+1) // one bit per page
	return &database{meta: latest, file: file, claimed: claimed}, nil
}

// claim marks a page and its overflow pages as referenced. It fails if any of these pages does not
// exist or is already referenced.
func (d *database) claim(first, overflow uint64) error {
	exists := first >= metaPages && first < d.pages
	if !exists || overflow >= d.pages-first {
		return fmt.Errorf("page %d does not exist", first+overflow)
	}

	for id := first; id <= first+overflow; id++ {
		bit := uint64(1) << (id % 64)
		if d.claimed[id/64]&bit != 0 {
			return fmt.Errorf("page %d is used twice", id)
		}
		d.claimed[id/64] |= bit
	}
	return nil
}

// page is a page with its overflow pages, or the inline page of a small bucket.
type page []byte

func (p page) id() uint64       { return binary.LittleEndian.Uint64(p) }
func (p page) flags() uint16    { return binary.LittleEndian.Uint16(p[8:]) }
func (p page) count() uint64    { return uint64(binary.LittleEndian.Uint16(p[10:])) }
func (p page) overflow() uint64 { return uint64(binary.LittleEndian.Uint32(p[12:])) }

// element is an entry in a branch or leaf page. Its offsets are relative to the start of the page.
type element struct {
	key   uint64 // offset of the key
	value uint64 // offset of the value
	end   uint64 // offset just past the value

	child uint64 // page ID of the child; set only in a branch page
	flags uint64 // set only in a leaf page
}

// element decodes entry i of the element table.
func (p page) element(i uint64) element {
	at := headerSize + i*elementSize
	// field returns the element's nth 32-bit field.
	field := func(n uint64) uint64 { return uint64(binary.LittleEndian.Uint32(p[at+4*n:])) }

	// A branch element has a key offset, a key size, and a 64-bit child page ID.
	if p.flags() == branchPage {
		key := at + field(0)
		end := key + field(1)
		return element{key: key, value: end, end: end, child: binary.LittleEndian.Uint64(p[at+8:])}
	}

	// A leaf element has flags, a key offset, a key size, and a value size.
	key := at + field(1)
	value := key + field(2)
	return element{key: key, value: value, end: value + field(3), flags: field(0)}
}

// length checks the element table and returns how many bytes the page needs.
func (p page) length() (uint64, error) {
	if p.flags() != branchPage && p.flags() != leafPage {
		return 0, fmt.Errorf("unexpected flags %#x", p.flags())
	}

	// bbolt splits a page before its element table would extend into an overflow page.
	end := headerSize + p.count()*elementSize
	if end > uint64(len(p)) {
		return 0, fmt.Errorf("too small for %d elements", p.count())
	}

	for i := range p.count() {
		e := p.element(i)
		followsPrevious := e.key == end
		hasValidKey := e.value > e.key && e.value-e.key <= maxKeySize
		if !followsPrevious || !hasValidKey {
			return 0, fmt.Errorf("element %d has an invalid offset or size", i)
		}
		end = e.end
	}
	return end, nil
}

// read returns the first length bytes of a page. The result is valid until the next read at the
// same tree level.
func (d *database) read(id, length uint64, level int) (page, error) {
	if uint64(len(d.buffers[level])) < length {
		d.buffers[level] = make([]byte, length)
	}

	p := page(d.buffers[level][:length])
	if _, err := d.file.ReadAt(p, int64(id*d.pageSize)); err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}

	if p.id() != id {
		return nil, fmt.Errorf("page %d has the wrong ID %d", id, p.id())
	}
	return p, nil
}

// readNode reads and checks a branch or leaf page. The result is valid until the next read at the same
// tree level, or of another leaf.
func (d *database) readNode(id uint64, level int) (page, error) {
	if level == maxDepth {
		return nil, fmt.Errorf("the tree has more than %d levels", maxDepth)
	}
	if err := d.claim(id, 0); err != nil {
		return nil, err
	}

	p, err := d.read(id, d.pageSize, level)
	if err != nil {
		return nil, err
	}

	length, err := p.length()
	if err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}

	overflow := p.overflow()
	matchesOverflow := length >= overflow*d.pageSize && length <= (overflow+1)*d.pageSize
	isOversizedBranch := p.flags() == branchPage && length > maxBranchSize
	if !matchesOverflow || isOversizedBranch {
		return nil, fmt.Errorf("page %d has an invalid size: %d bytes with %d overflow pages", id, length, overflow)
	}

	d.usedPages += 1 + overflow
	if overflow == 0 {
		return p, nil
	}

	// The first page was claimed above, before the number of overflow pages was known.
	if err := d.claim(id+1, overflow-1); err != nil {
		return nil, err
	}
	if length > maxLeafSize {
		return nil, problem(ReasonWalkFailed, "page %d is larger than %d MiB", id, maxLeafSize>>20)
	}
	if p.flags() == leafPage {
		return d.read(id, length, largePages)
	}
	return d.read(id, length, level)
}

// tree holds the state of a walk through a B+tree, from its last key to its first.
type tree struct {
	*database
	visit   func(key, value []byte) error // must not retain its arguments
	flags   uint64                        // flags that every leaf element must have
	lastKey []byte                        // most recently visited key
}

// walk visits the keys in the subtree rooted at p, in descending order.
func (t *tree) walk(p page, level int) error {
	mayBeEmpty := level == 0 && p.flags() == leafPage
	if p.count() == 0 && !mayBeEmpty {
		return fmt.Errorf("page %d is empty", p.id())
	}

	for i := p.count(); i > 0; i-- {
		e := p.element(i - 1)
		key := p[e.key:e.value]

		var err error
		if p.flags() == branchPage {
			err = t.descend(e.child, key, level+1)
		} else {
			err = t.visitLeaf(e.flags, key, p[e.value:e.end])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// descend visits the keys in a branch element's subtree. The element's key must equal the child page's
// first key because bbolt looks up the element by that key when it rewrites the child.
func (t *tree) descend(id uint64, branchKey []byte, level int) error {
	child, err := t.readNode(id, level)
	if err != nil {
		return err
	}
	if err := t.walk(child, level); err != nil {
		return err
	}

	if !bytes.Equal(branchKey, t.lastKey) {
		return fmt.Errorf("the first key of page %d differs from the key in its parent", id)
	}
	return nil
}

// visitLeaf checks and visits a leaf element.
func (t *tree) visitLeaf(flags uint64, key, value []byte) error {
	if flags != t.flags {
		return fmt.Errorf("an element has unexpected flags %#x", flags)
	}
	if t.lastKey != nil && bytes.Compare(key, t.lastKey) >= 0 {
		return errors.New("the keys are not in order")
	}

	t.lastKey = append(t.lastKey[:0], key...)
	return t.visit(key, value)
}

// readBucketHeaders returns each bucket's header, keyed by bucket name.
func (d *database) readBucketHeaders() (map[string][]byte, error) {
	root, err := d.readNode(d.root, 0)
	if err != nil {
		return nil, err
	}

	headers := map[string][]byte{}
	t := tree{database: d, flags: bucketFlag, visit: func(name, header []byte) error {
		if len(headers) == maxBuckets {
			return fmt.Errorf("the database has more than %d buckets", maxBuckets)
		}
		if uint64(len(header)) > d.pageSize {
			return errors.New("a bucket header is larger than a page")
		}
		headers[string(name)] = bytes.Clone(header)
		return nil
	}}

	if err := t.walk(root, 0); err != nil {
		return nil, err
	}
	return headers, nil
}

// walkBucket calls visit for each key in a bucket, in descending order. The header either holds the
// root page's ID or, for a small bucket, is followed by the page itself.
func (d *database) walkBucket(header []byte, visit func(key, value []byte) error) error {
	t := tree{database: d, visit: visit}

	if len(header) == bucketHeaderSize {
		root, err := d.readNode(binary.LittleEndian.Uint64(header), 0)
		if err != nil {
			return err
		}
		return t.walk(root, 0)
	}

	// An inline bucket has root page ID 0.
	isInline := len(header) >= bucketHeaderSize+headerSize && binary.LittleEndian.Uint64(header) == 0
	if !isInline {
		return errors.New("invalid bucket header")
	}

	inline := page(header[bucketHeaderSize:])
	length, err := inline.length()
	hasValidLength := err == nil && length == uint64(len(inline))
	hasValidHeader := inline.flags() == leafPage && inline.id() == 0 && inline.overflow() == 0
	if !hasValidLength || !hasValidHeader {
		return errors.New("invalid inline page")
	}
	return t.walk(inline, 0)
}

// checkFreelist checks that the stored freelist, if any, lists no page that is in use.
// It must be called after all buckets have been read.
func (d *database) checkFreelist() error {
	if d.freelist == noFreelist {
		return nil
	}

	p, err := d.read(d.freelist, d.pageSize, 0)
	if err != nil {
		return err
	}

	length := (p.overflow() + 1) * d.pageSize
	if p.flags() != freelistPage || length > maxLeafSize {
		return fmt.Errorf("page %d has an invalid header", d.freelist)
	}

	if err := d.claim(d.freelist, p.overflow()); err != nil {
		return err
	}
	if p, err = d.read(d.freelist, length, largePages); err != nil {
		return err
	}

	// If the count does not fit in the page header, it is stored in place of the first ID.
	count := p.count()
	ids := p[headerSize:]
	if count == math.MaxUint16 {
		count = binary.LittleEndian.Uint64(ids)
		ids = ids[pageIDSize:]
	}
	if count > uint64(len(ids))/pageIDSize {
		return fmt.Errorf("page %d is too small for %d IDs", d.freelist, count)
	}

	for i := range count {
		if err := d.claim(binary.LittleEndian.Uint64(ids[pageIDSize*i:]), 0); err != nil {
			return err
		}
	}
	return nil
}
