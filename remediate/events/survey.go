// SPDX-License-Identifier: Apache-2.0

package events

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/etcdops/etcdops/internal/etcd"
)

// These constants describe bbolt's file layout, with sizes in bytes. A defragmentation writes the records in
// revision order. bbolt fills each node to 90% of a page, with at least two records, and rounds the node up
// to whole pages. It uses the host's page size, which etcd does not report.
const (
	defaultPageSize = 4 << 10
	largePageSize   = 64 << 10 // on some ARM hosts
	minNodeRecords  = 2
	nodeHeader      = 16
	recordHeader    = 16 + 17 // bbolt's element header, and the revision that serves as its key
)

// A survey of more than maxRecords keys only keeps a sample: evenly spaced runs of runRevisions revisions.
const (
	maxRecords   = 400_000
	runRevisions = 16
)

// record is a key-value pair as stored by bbolt.
type record struct {
	revision int64
	bytes    int32
	class    Class
}

// Survey estimates the size of a defragmented database after events have been deleted. It needs all keys,
// not just the events. Between larger objects, an event may use space that would otherwise stay empty, or
// it may cost a whole page.
type Survey struct {
	// Keys is the number of keys that have been added.
	Keys int64
	// MaxFreedBytes is an upper bound on the bytes that deleting all events can free. It only depends on the
	// keys below the events prefix.
	MaxFreedBytes int64

	size           int64    // measured size of the database with all keys
	records        []record // the sample
	sampleInterval int64    // one in this many runs of revisions is sampled
}

// NewSurvey returns an empty survey. size is the size of the defragmented database in bytes.
func NewSurvey(size int64) *Survey { return &Survey{size: size, sampleInterval: 1} }

// Add adds a key to the survey.
func (s *Survey) Add(kv etcd.KeyValue, class Class) {
	r := record{revision: kv.ModRevision, bytes: int32(kv.Size) + recordHeader, class: class}

	s.Keys++
	if class != Other {
		s.MaxFreedBytes += int64(r.bytes) + defaultPageSize
	}
	if s.skips(r) {
		return
	}

	s.records = append(s.records, r)
	if len(s.records) > maxRecords {
		s.sampleInterval *= 2
		s.records = slices.DeleteFunc(s.records, s.skips)
	}
}

// skips reports whether a record is left out of the sample.
func (s *Survey) skips(r record) bool {
	run := 1 + r.revision/runRevisions // numbered from 1, because run 0 would never be skipped
	return run%s.sampleInterval != 0
}

// SizeWithout estimates the size of the database in bytes without the keys of the given classes.
func (s *Survey) SizeWithout(classes ...Class) int64 {
	return s.estimator()(func(_ int, r record) bool { return slices.Contains(classes, r.class) })
}

// Oldest selects just enough of the oldest deletable events to shrink the database to targetSize bytes, but no
// more than maxKeys. It also returns the estimated size after they are deleted, which exceeds targetSize if
// too few events could be selected.
func (s *Survey) Oldest(targetSize, maxKeys int64) (selection Selection, sizeAfter int64) {
	estimate := s.estimator()
	sizeWithoutFirst := func(n int) int64 {
		return estimate(func(i int, r record) bool { return i < n && r.class == Deletable })
	}
	enough := sort.Search(len(s.records), func(n int) bool { return sizeWithoutFirst(n) <= targetSize })

	var keys int64
	for i, r := range s.records {
		if i == enough || keys >= maxKeys {
			return selection, sizeWithoutFirst(i)
		}
		if r.class != Deletable {
			continue
		}

		if r.revision != selection.revision {
			selection = Selection{revision: r.revision}
		}
		selection.keys++
		keys += s.sampleInterval
	}
	return All(), sizeWithoutFirst(len(s.records))
}

// estimator sorts the records, and returns a function that estimates the size without some of them.
func (s *Survey) estimator() func(deleted func(int, record) bool) int64 {
	slices.SortStableFunc(s.records, func(a, b record) int { return cmp.Compare(a.revision, b.revision) })
	none := func(int, record) bool { return false }

	// If events share transactions with other keys, the order of the records is unknown. Only the size without
	// any events can then be computed, so interpolate between that and the measured size.
	if s.hasMixedTransactions() {
		largest := s.pack(defaultPageSize, none)
		smallest := s.pack(defaultPageSize, func(_ int, r record) bool { return r.class != Other })
		return func(deleted func(int, record) bool) int64 {
			share := float64(largest-s.pack(defaultPageSize, deleted)) / float64(max(largest-smallest, 1))
			return s.size - int64(share*float64(s.size-smallest))
		}
	}

	// Assume large pages if the measured size is a multiple of them, and is clearly (5%) smaller than the
	// default page size would allow.
	pageSize := int64(defaultPageSize)
	if s.size%largePageSize == 0 && s.pack(pageSize, none) > s.size+s.size/20 {
		pageSize = largePageSize
	}

	overhead := max(s.size-s.pack(pageSize, none), 0) // branch pages, leases, users and members
	return func(deleted func(int, record) bool) int64 { return overhead + s.pack(pageSize, deleted) }
}

// hasMixedTransactions reports whether events share a revision with other keys. That is unusual, because
// an API server writes one key per transaction.
func (s *Survey) hasMixedTransactions() bool {
	for i := 1; i < len(s.records); i++ {
		a := s.records[i-1]
		b := s.records[i]
		mixed := (a.class == Other) != (b.class == Other)
		if a.revision == b.revision && mixed {
			return true
		}
	}
	return false
}

// pack returns the total size of the pages that hold the records that are not deleted.
func (s *Survey) pack(pageSize int64, deleted func(int, record) bool) int64 {
	var total, nodeBytes, nodeRecords int64
	for i, r := range s.records {
		if deleted(i, r) {
			continue
		}

		nodeIsFull := nodeRecords >= minNodeRecords && nodeHeader+nodeBytes+int64(r.bytes) > pageSize*9/10
		if nodeIsFull {
			total += nodeSize(pageSize, nodeBytes)
			nodeBytes = 0
			nodeRecords = 0
		}
		nodeBytes += int64(r.bytes)
		nodeRecords++
	}
	return (total + nodeSize(pageSize, nodeBytes)) * s.sampleInterval
}

// nodeSize returns the size of the pages for a node whose records take up the given number of bytes.
func nodeSize(pageSize, recordBytes int64) int64 {
	pages := (nodeHeader + recordBytes + pageSize - 1) / pageSize
	return pages * pageSize
}

// totalSize estimates the bytes that keys take up in a defragmented database, assuming that each key is
// surrounded by keys of the same size.
func totalSize(keys []etcd.KeyValue) (total int64) {
	for _, kv := range keys {
		size := int64(kv.Size) + recordHeader
		perNode := max((defaultPageSize*9/10-nodeHeader)/size, minNodeRecords)
		total += nodeSize(defaultPageSize, perNode*size) / perNode
	}
	return total
}

// Selection chooses among the deletable events. It includes all events before a revision, and the first
// few with that revision. The same keys in the same order always give the same selection.
type Selection struct {
	revision int64
	keys     int64 // how many more events with that revision are selected
}

// All selects every deletable event.
func All() Selection { return Selection{revision: math.MaxInt64} }

// Wants reports whether a key is selected, provided that it is deletable.
func (s *Selection) Wants(kv etcd.KeyValue) bool {
	if kv.ModRevision == s.revision {
		return s.keys > 0
	}
	return kv.ModRevision < s.revision
}

// Take records that a wanted key is going to be deleted.
func (s *Selection) Take(kv etcd.KeyValue) {
	if kv.ModRevision == s.revision {
		s.keys--
	}
}
