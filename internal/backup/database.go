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

// The format of bbolt's pages: a header (ID, flags, count, overflow), a table of elements, and
// then the keys and values of the elements, without gaps.
const (
	headerSize  = 16
	elementSize = 16
	metaSize    = 64
	metaMagic   = 0xED0CDAED
	metaVersion = 2

	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10

	bucketFlag       = 1  // of an element whose value is a bucket
	bucketHeaderSize = 16 // the ID of its root page, and a sequence number

	noFreelist = math.MaxUint64 // etcd on Linux stores none
)

// Limits for the memory of one verification.
const (
	maxDepth      = 64
	maxBuckets    = 100
	maxBranchSize = 1 << 20
	maxLeafSize   = 256 << 20 // a leaf may hold four values of any size
)

// database reads a bbolt database and checks its structure. It does not use bbolt, which maps the
// file into memory: a file that is truncated meanwhile, or pages that refer to each other in a
// cycle, would crash the process. recover does not catch a stack overflow or a lack of memory.
type database struct {
	meta
	file io.ReaderAt

	claimed []uint64 // one bit for each page that has a use
	used    uint64   // number of pages in the trees that were read
	buffers [maxDepth][]byte
}

// meta is the content of a meta page.
type meta struct {
	pageSize    uint64
	root        uint64 // page of the tree of buckets
	freelist    uint64 // page with the IDs of the free pages
	pages       uint64 // number of pages in the file
	transaction uint64
}

// size returns the number of bytes that the database needs.
func (m meta) size() int64 { return int64(m.pages * m.pageSize) }

// hasMagic reports whether data begins like a database.
func hasMagic(data []byte) bool {
	return len(data) >= headerSize+4 && binary.LittleEndian.Uint32(data[headerSize:]) == metaMagic
}

// parseMeta parses a meta page. It returns the zero value if the page is damaged.
func parseMeta(page []byte) meta {
	if !hasMagic(page) || len(page) < headerSize+metaSize {
		return meta{}
	}

	data := page[headerSize:]
	m := meta{
		pageSize:    uint64(binary.LittleEndian.Uint32(data[8:])),
		root:        binary.LittleEndian.Uint64(data[16:]),
		freelist:    binary.LittleEndian.Uint64(data[32:]),
		pages:       binary.LittleEndian.Uint64(data[40:]),
		transaction: binary.LittleEndian.Uint64(data[48:]),
	}

	sum := fnv.New64a()
	sum.Write(data[:56])
	intact := binary.LittleEndian.Uint64(data[56:]) == sum.Sum64() && binary.LittleEndian.Uint32(data[4:]) == metaVersion
	plausible := m.pageSize >= 1<<10 && m.pageSize <= 1<<16 && m.pages <= maxSize/m.pageSize
	if !intact || !plausible {
		return meta{}
	}
	return m
}

// openDatabase uses the meta page of the latest transaction, as bbolt does. In a snapshot, the
// first page is always intact.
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

	return &database{meta: latest, file: file, claimed: make([]uint64, latest.pages/64+1)}, nil
}

// claim notes the use of a page and its overflow pages. No page can have two uses.
func (d *database) claim(first, overflow uint64) error {
	if first < 2 || first >= d.pages || overflow >= d.pages-first {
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

// element is an entry of a branch or leaf page. Its offsets are from the start of the page.
type element struct {
	key, value, end uint64

	child uint64 // in a branch
	flags uint64 // in a leaf
}

func (p page) element(i uint64) element {
	at := headerSize + i*elementSize
	field := func(n uint64) uint64 { return uint64(binary.LittleEndian.Uint32(p[at+4*n:])) }

	if p.flags() == branchPage {
		key := at + field(0)
		end := key + field(1)
		return element{key: key, value: end, end: end, child: binary.LittleEndian.Uint64(p[at+8:])}
	}

	key := at + field(1)
	value := key + field(2)
	return element{key: key, value: value, end: value + field(3), flags: field(0)}
}

// length checks the table of elements, and returns how many bytes the page needs.
func (p page) length() (uint64, error) {
	if p.flags() != branchPage && p.flags() != leafPage {
		return 0, fmt.Errorf("it has the flags %#x", p.flags())
	}

	// bbolt splits a page before its table fills it.
	end := headerSize + p.count()*elementSize
	if end > uint64(len(p)) {
		return 0, fmt.Errorf("it has no room for %d elements", p.count())
	}

	for i := range p.count() {
		e := p.element(i)
		if e.key != end || e.key == e.value {
			return 0, fmt.Errorf("element %d is out of place", i)
		}
		end = e.end
	}
	return end, nil
}

// read returns the beginning of a page. It is valid until the next call for that level.
func (d *database) read(id, length uint64, level int) (page, error) {
	if uint64(len(d.buffers[level])) < length {
		d.buffers[level] = make([]byte, length)
	}

	p := page(d.buffers[level][:length])
	if _, err := d.file.ReadAt(p, int64(id*d.pageSize)); err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}
	if p.id() != id {
		return nil, fmt.Errorf("page %d has the ID %d", id, p.id())
	}
	return p, nil
}

// node reads and checks a branch or leaf page. It is valid until the next call for that level.
func (d *database) node(id uint64, level int) (page, error) {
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
	fits := length >= overflow*d.pageSize && length <= (overflow+1)*d.pageSize
	if !fits || p.flags() == branchPage && length > maxBranchSize {
		return nil, fmt.Errorf("page %d has %d bytes and %d overflow pages", id, length, overflow)
	}
	d.used += 1 + overflow
	if overflow == 0 {
		return p, nil
	}

	if err := d.claim(id+1, overflow-1); err != nil {
		return nil, err
	}
	if length > maxLeafSize {
		return nil, problem(ReasonWalk, "page %d has more than %d MiB", id, maxLeafSize>>20)
	}
	return d.read(id, length, level)
}

// tree is the state of one walk through a tree, from its last key to its first.
type tree struct {
	*database
	visit func(key, value []byte) error // its arguments are valid until it returns
	flags uint64                        // of all elements
	last  []byte                        // key that was visited last
}

// walk visits the keys below a page.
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
			err = t.leaf(e.flags, key, p[e.value:e.end])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// descend visits the keys below an element of a branch. bbolt finds that element by the first of
// these keys when it writes the page, so the two must be equal.
func (t *tree) descend(id uint64, first []byte, level int) error {
	child, err := t.node(id, level)
	if err != nil {
		return err
	}
	if err := t.walk(child, level); err != nil {
		return err
	}

	if !bytes.Equal(first, t.last) {
		return fmt.Errorf("page %d does not begin with the key that its parent has for it", id)
	}
	return nil
}

func (t *tree) leaf(flags uint64, key, value []byte) error {
	if flags != t.flags {
		return fmt.Errorf("an element has the flags %#x", flags)
	}
	if t.last != nil && bytes.Compare(key, t.last) >= 0 {
		return errors.New("the keys are not in order")
	}

	t.last = append(t.last[:0], key...)
	return t.visit(key, value)
}

// buckets returns the header of each bucket, by name.
func (d *database) buckets() (map[string][]byte, error) {
	root, err := d.node(d.root, 0)
	if err != nil {
		return nil, err
	}

	headers := map[string][]byte{}
	t := tree{database: d, flags: bucketFlag, visit: func(name, header []byte) error {
		if len(headers) == maxBuckets || uint64(len(header)) > d.pageSize {
			return errors.New("there are too many buckets, or one is too large")
		}
		headers[string(name)] = bytes.Clone(header)
		return nil
	}}
	return headers, t.walk(root, 0)
}

// bucket calls visit for each key of a bucket, the last one first. The header has the ID of its
// root page or, for a small bucket, is followed by the page itself.
func (d *database) bucket(header []byte, visit func(key, value []byte) error) error {
	t := tree{database: d, visit: visit}

	if len(header) == bucketHeaderSize {
		root, err := d.node(binary.LittleEndian.Uint64(header), 0)
		if err != nil {
			return err
		}
		return t.walk(root, 0)
	}

	if len(header) < bucketHeaderSize+headerSize || binary.LittleEndian.Uint64(header) != 0 {
		return errors.New("its header is invalid")
	}
	inline := page(header[bucketHeaderSize:])
	length, err := inline.length()
	intact := err == nil && length == uint64(len(inline)) && inline.flags() == leafPage && inline.id() == 0 && inline.overflow() == 0
	if !intact {
		return errors.New("its inline page is invalid")
	}
	return t.walk(inline, 0)
}

// checkFreelist checks that the stored list of free pages, if any, has no page of a tree. Call it
// after all buckets were read.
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
	if p, err = d.read(d.freelist, length, 0); err != nil {
		return err
	}

	// A count that does not fit into the header comes before the IDs.
	count := p.count()
	ids := p[headerSize:]
	if count == math.MaxUint16 {
		count = binary.LittleEndian.Uint64(ids)
		ids = ids[8:]
	}
	if count > uint64(len(ids))/8 {
		return fmt.Errorf("page %d has no room for %d IDs", d.freelist, count)
	}

	for i := range count {
		if err := d.claim(binary.LittleEndian.Uint64(ids[8*i:]), 0); err != nil {
			return err
		}
	}
	return nil
}
