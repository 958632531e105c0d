// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/usage"
)

// Contents summarizes the data in a snapshot.
type Contents struct {
	// Revision is the revision of the newest record, as shown by etcdutl snapshot status. It is 0 if
	// there are no records.
	Revision int64
	// CompactRevision is the revision of the last finished compaction, or 0 if there was none.
	CompactRevision int64
	// StartRevision is the revision at which a restored member starts. It is higher than Revision if
	// the newest records were compacted.
	StartRevision int64
	// Keys is the number of live keys at Revision.
	Keys int64
	// Usage breaks down key counts and sizes by key prefix. It is nil for the files in a StoreStatus;
	// use StoreStatus.Usage instead.
	Usage *usage.Usage

	StorageVersion string        // empty before etcd 3.6
	ClusterVersion string        // such as 3.5.0; empty in the first seconds after a cluster is created
	Members        []etcd.Member // members at the time of the snapshot, which a restore replaces
	RemovedMembers []uint64      // IDs of the members that had been removed
	Alarms         []string      // sorted types of the active alarms, which survive a restore

	Buckets   map[string]Bucket // by etcd's bucket name, such as key or lease
	FreeBytes int64             // size of the free pages, which defragmentation would reclaim
}

// Bucket holds the size of a bbolt bucket. etcd has separate buckets for keys, leases, users, and so on.
type Bucket struct {
	Entries int64 `json:"entries"`
	Bytes   int64 `json:"bytes"` // size of its pages; 0 for a small bucket that is stored inline
}

// LeaseBucket returns the size of the lease bucket.
func (c *Contents) LeaseBucket() Bucket { return c.Buckets["lease"] }

// readContents reads every page and record that etcd would read. Any error is either a *Problem or an
// I/O error.
func readContents(file io.ReaderAt) (*Contents, error) {
	c, err := readDatabase(file)

	_, isProblem := errors.AsType[*Problem](err)
	_, isReadError := errors.AsType[*fs.PathError](err)
	if err != nil && !isProblem && !isReadError {
		return nil, problem(ReasonDamaged,
			"%w; take a snapshot from another member, and check the disk of the member that this file came from", err)
	}
	return c, err
}

// readDatabase is like readContents, but reports most damage as plain errors.
func readDatabase(file io.ReaderAt) (*Contents, error) {
	d, err := openDatabase(file)
	if err != nil {
		return nil, err
	}

	headers, err := d.readBucketHeaders()
	if err != nil {
		return nil, fmt.Errorf("read the list of buckets: %w", err)
	}

	// Without either bucket, this is not an etcd database. If only the key bucket is missing, the database
	// is damaged, and reading that bucket below reports the damage.
	if headers["key"] == nil && headers["members_removed"] == nil {
		return nil, problem(ReasonNoKeySpace, "not an etcd v3 database: the key bucket is missing")
	}

	c := &Contents{Buckets: map[string]Bucket{}}

	// read walks a bucket, records its size, and removes it from headers.
	read := func(name string, visit func(key, value []byte) error) error {
		header := headers[name]
		if header == nil {
			return fmt.Errorf("bucket %q is missing", name)
		}
		delete(headers, name)

		var entries int64
		usedBefore := d.usedPages
		err := d.walkBucket(header, func(key, value []byte) error {
			entries++
			return visit(key, value)
		})
		if err != nil {
			return fmt.Errorf("bucket %.40q: %w", name, err)
		}

		pages := d.usedPages - usedBefore
		c.Buckets[fmt.Sprintf("%.100s", name)] = Bucket{Entries: entries, Bytes: int64(pages * d.pageSize)}
		return nil
	}

	s := schema{Contents: c}
	for _, b := range s.buckets() {
		if err := read(b.name, b.decode); err != nil {
			return nil, err
		}
	}
	if err := s.checkConsistency(); err != nil {
		return nil, err
	}

	isCompacting := s.scheduledRevision > c.CompactRevision
	records := usage.NewRecords(c.CompactRevision, isCompacting)
	err = read("key", func(name, value []byte) error { return addRecord(records, name, value) })
	if errors.Is(err, usage.ErrTooManyKeys) {
		return nil, &Problem{Reason: ReasonWalkFailed, Err: usage.ErrTooManyKeys}
	}
	if err != nil {
		return nil, err
	}

	// bbolt also walks the buckets that etcd does not use, so they must be intact too.
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if err := read(name, func(_, _ []byte) error { return nil }); err != nil {
			return nil, err
		}
	}
	if err := d.checkFreelist(); err != nil {
		return nil, fmt.Errorf("freelist: %w", err)
	}

	c.Revision = records.Revision
	c.StartRevision = max(1, c.Revision, c.CompactRevision, s.scheduledRevision) // an empty etcd starts at 1
	c.Keys = records.Usage.Total().Keys
	c.Usage = records.Usage
	c.FreeBytes = d.size() - int64((metaPages+d.usedPages)*d.pageSize)
	return c, nil
}
