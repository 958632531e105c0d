// SPDX-License-Identifier: Apache-2.0

package events

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/etcdops/etcdops/internal/etcd"
)

// These constants describe bbolt's file layout; sizes are in bytes. A defragmentation writes the records in
// revision order. bbolt fills each node to 90% of a page, with at least two records, and rounds the node up to
// whole pages. It uses the host's page size, which etcd does not report.
const (
	defaultPageSize = 4 << 10
	largePageSize   = 64 << 10 // on some ARM hosts
	nodeFillPercent = 90
	minNodeRecords  = 2
	nodeHeader      = 16
	recordHeader    = 16 + 17 // bbolt's element header plus the revision that serves as the record's key
)

// A survey of more than maxRecords keys keeps only a sample. It divides the revisions into blocks of
// revisionsPerBlock and keeps evenly spaced blocks.
const (
	maxRecords        = 400_000
	revisionsPerBlock = 16
)

// record is a key-value pair as stored by bbolt.
type record struct {
	revision int64
	bytes    int32
	class    Class
}

// Survey estimates the size of a defragmented database after events have been deleted. It needs all keys, not
// just the events, because an event's cost depends on its neighbors: stored between larger objects, an event
// may fit into space that would otherwise stay empty, or it may take up a whole page.
type Survey struct {
	// Keys is the number of keys that have been added.
	Keys int64
	// MaxFreedBytes is an upper bound on the space that deleting all events can free. It depends only on the
	// keys under the events prefix.
	MaxFreedBytes int64

	size           int64    // measured size of the database with all keys
	records        []record // the sample
	sampleInterval int64    // one in this many blocks of revisions is sampled
}

// NewSurvey returns an empty survey. size is the size of the defragmented database in bytes.
func NewSurvey(size int64) *Survey { return &Survey{size: size, sampleInterval: 1} }

// Add adds a key to the survey.
func (s *Survey) Add(kv etcd.KeyValue, class Class) {
	r := record{revision: kv.ModRevision, bytes: int32(kv.Size) + recordHeader, class: class}

	s.Keys++
	if class != Other {
		s.MaxFreedBytes += int64(r.bytes) + defaultPageSize // in the worst case, the event also costs a whole page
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
	block := 1 + r.revision/revisionsPerBlock // numbered from 1 because block 0 would never be skipped
	return block%s.sampleInterval != 0
}

// SizeWithout estimates the database size, in bytes, after all keys of the given classes are deleted.
func (s *Survey) SizeWithout(classes ...Class) int64 {
	return s.estimator()(func(_ int, r record) bool { return slices.Contains(classes, r.class) })
}

// Oldest selects just enough of the oldest deletable events to shrink the database to targetSize bytes, but no
// more than maxKeys events (approximately, if the survey holds only a sample). It also returns the estimated size
// after the deletion, which exceeds targetSize if too few events could be selected.
func (s *Survey) Oldest(targetSize, maxKeys int64) (selection Selection, sizeAfter int64) {
	estimate := s.estimator()
	sizeWithoutFirst := func(n int) int64 {
		return estimate(func(i int, r record) bool { return i < n && r.class == Deletable })
	}

	// Find the smallest n such that removing the deletable events among the oldest n records frees enough
	// space.
	enough := sort.Search(len(s.records), func(n int) bool { return sizeWithoutFirst(n) <= targetSize })

	// Select those events. Each sampled record represents sampleInterval keys.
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

// recordFilter reports whether the record at an index is treated as deleted.
type recordFilter func(index int, r record) bool

// deleteNone is the recordFilter that keeps all records.
func deleteNone(int, record) bool { return false }

// estimator sorts the records by revision and returns a function that estimates the database size, in bytes,
// after a given set of records has been deleted.
func (s *Survey) estimator() func(deleted recordFilter) int64 {
	slices.SortStableFunc(s.records, func(a, b record) int { return cmp.Compare(a.revision, b.revision) })
	if s.hasMixedTransactions() {
		return s.interpolatingEstimator()
	}

	pageSize := s.guessPageSize()
	overhead := max(s.size-s.pack(pageSize, deleteNone), 0) // branch pages, leases, users, and members
	return func(deleted recordFilter) int64 { return overhead + s.pack(pageSize, deleted) }
}

// interpolatingEstimator returns the estimator to use when events share transactions with other keys. The
// order of records within a transaction is unknown, so only the size without any events can be computed. The
// estimator interpolates between that size and the measured size.
func (s *Survey) interpolatingEstimator() func(deleted recordFilter) int64 {
	withEvents := s.pack(defaultPageSize, deleteNone)
	withoutEvents := s.pack(defaultPageSize, func(_ int, r record) bool { return r.class != Other })
	eventBytes := max(withEvents-withoutEvents, 1)

	return func(deleted recordFilter) int64 {
		deletedShare := float64(withEvents-s.pack(defaultPageSize, deleted)) / float64(eventBytes)
		return s.size - int64(deletedShare*float64(s.size-withoutEvents))
	}
}

// guessPageSize returns largePageSize if the measured size is a multiple of largePageSize and default pages
// would make the database more than 5% larger than measured. Otherwise, it returns defaultPageSize.
func (s *Survey) guessPageSize() int64 {
	if s.size%largePageSize == 0 && s.pack(defaultPageSize, deleteNone) > s.size+s.size/20 {
		return largePageSize
	}
	return defaultPageSize
}

// hasMixedTransactions reports whether any event shares a revision with another kind of key. That is unusual
// because an API server writes one key per transaction.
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

// pack returns the total size of the pages needed to hold the records that are not deleted.
func (s *Survey) pack(pageSize int64, deleted recordFilter) int64 {
	var total, nodeBytes, nodeRecords int64
	for i, r := range s.records {
		if deleted(i, r) {
			continue
		}

		nodeIsFull := nodeRecords >= minNodeRecords && nodeHeader+nodeBytes+int64(r.bytes) > pageSize*nodeFillPercent/100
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

// totalSize estimates how many bytes the keys take up in a defragmented database, assuming that each key is
// surrounded by keys of the same size.
func totalSize(keys []etcd.KeyValue) (total int64) {
	for _, kv := range keys {
		size := int64(kv.Size) + recordHeader
		perNode := max((defaultPageSize*nodeFillPercent/100-nodeHeader)/size, minNodeRecords)
		total += nodeSize(defaultPageSize, perNode*size) / perNode
	}
	return total
}

// Selection identifies a subset of the deletable events: all events before a revision, plus a given number of
// events at that revision. The same keys in the same order always yield the same selection.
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

// Take records that a key accepted by Wants will be deleted.
func (s *Selection) Take(kv etcd.KeyValue) {
	if kv.ModRevision == s.revision {
		s.keys--
	}
}
