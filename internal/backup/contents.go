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

// Contents is what a snapshot contains.
type Contents struct {
	Revision        int64 // of the newest record, as etcdutl snapshot status shows it; 0: no record
	CompactRevision int64 // 0: never compacted
	StartRevision   int64 // of a restored member; higher than Revision if the newest records were compacted
	Keys            int64 // that exist at Revision
	Usage           *usage.Usage

	StorageVersion string        // from etcd 3.6 on
	ClusterVersion string        // such as 3.5.0; empty in the first seconds of a cluster
	Members        []etcd.Member // of the cluster at that time; a restore replaces them
	RemovedMembers []uint64      // their IDs
	Alarms         []string      // their types, sorted; a restore keeps them

	Buckets   map[string]Bucket // by etcd's name for them, such as key and lease
	FreeBytes int64             // in pages that a defragmentation would remove
}

// Bucket is the size of one of the tables in which etcd keeps keys, leases, users and so on.
type Bucket struct {
	Entries int64 `json:"entries"`
	Bytes   int64 `json:"bytes"` // of its pages; 0 if it is so small that it has none
}

// Leases returns the size of the leases.
func (c *Contents) Leases() Bucket { return c.Buckets["lease"] }

// readContents reads every page and record that etcd would read. Errors are of type *Problem, or
// read errors.
func readContents(file io.ReaderAt) (*Contents, error) {
	c, err := readDatabase(file)

	_, isProblem := errors.AsType[*Problem](err)
	_, isReadError := errors.AsType[*fs.PathError](err)
	if err != nil && !isProblem && !isReadError {
		return nil, problem(ReasonDamaged, "%w; take a snapshot of another member, and check the disk of the one that this file is from", err)
	}
	return c, err
}

func readDatabase(file io.ReaderAt) (*Contents, error) {
	d, err := openDatabase(file)
	if err != nil {
		return nil, err
	}
	headers, err := d.buckets()
	if err != nil {
		return nil, fmt.Errorf("list of buckets: %w", err)
	}
	if headers["key"] == nil && headers["members_removed"] == nil {
		return nil, problem(ReasonNoKeySpace, "no bucket key: not a database of etcd 3")
	}

	c := &Contents{Buckets: map[string]Bucket{}}
	read := func(name string, visit func(key, value []byte) error) error {
		header := headers[name]
		if header == nil {
			return fmt.Errorf("bucket %q is missing", name)
		}
		delete(headers, name)

		var entries int64
		usedBefore := d.used
		err := d.bucket(header, func(key, value []byte) error {
			entries++
			return visit(key, value)
		})
		if err != nil {
			return fmt.Errorf("bucket %.40q: %w", name, err)
		}

		c.Buckets[name] = Bucket{Entries: entries, Bytes: int64((d.used - usedBefore) * d.pageSize)}
		return nil
	}

	s := schema{Contents: c}
	for _, b := range s.buckets() {
		if err := read(b.name, b.visit); err != nil {
			return nil, err
		}
	}
	if err := s.check(); err != nil {
		return nil, err
	}

	records := usage.NewRecords(c.CompactRevision, s.scheduledRevision > c.CompactRevision)
	err = read("key", func(name, value []byte) error { return addRecord(records, name, value) })
	if errors.Is(err, usage.ErrTooManyKeys) {
		return nil, &Problem{ReasonWalk, usage.ErrTooManyKeys}
	}
	if err != nil {
		return nil, err
	}

	// bbolt also walks through the buckets that etcd does not know.
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if err := read(name, func(_, _ []byte) error { return nil }); err != nil {
			return nil, err
		}
	}
	if err := d.checkFreelist(); err != nil {
		return nil, fmt.Errorf("list of free pages: %w", err)
	}

	c.Revision = records.Revision
	c.StartRevision = max(1, c.Revision, c.CompactRevision, s.scheduledRevision)
	c.Keys = records.Usage.Total().Keys
	c.Usage = records.Usage
	c.FreeBytes = d.size() - int64((2+d.used)*d.pageSize)
	return c, nil
}
