// SPDX-License-Identifier: Apache-2.0

package events

import (
	"maps"
	"math"
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxBuckets limits the memory of a Survey.
const maxBuckets = 4096

// amount is a number of keys and the estimated bytes that they take up in the database.
type amount struct{ keys, bytes int64 }

func (a amount) plus(b amount) amount { return amount{a.keys + b.keys, a.bytes + b.bytes} }

// Survey adds up the space of events by class, and that of deletable ones by age.
type Survey struct {
	Bytes [Deletable + 1]int64 // estimated, by class

	buckets map[int64]amount // by mod revision >> shift
	shift   int
}

// Add counts a key.
func (s *Survey) Add(kv etcd.KeyValue, class Class) {
	size := storedSize(kv)
	s.Bytes[class] += size
	if class != Deletable {
		return
	}

	if s.buckets == nil {
		s.buckets = map[int64]amount{}
	}
	bucket := kv.ModRevision >> s.shift
	s.buckets[bucket] = s.buckets[bucket].plus(amount{1, size})

	for len(s.buckets) > maxBuckets {
		merged := map[int64]amount{}
		for bucket, a := range s.buckets {
			merged[bucket>>1] = merged[bucket>>1].plus(a)
		}
		s.buckets = merged
		s.shift++
	}
}

// Oldest selects the oldest deletable events that take up some bytes, but no more than maxKeys. It
// also returns their estimated size, which is lower if there are too few.
func (s *Survey) Oldest(bytes, maxKeys int64) (selection Selection, selectedBytes int64) {
	left := amount{maxKeys, bytes}
	for _, bucket := range slices.Sorted(maps.Keys(s.buckets)) {
		a := s.buckets[bucket]
		if a.keys >= left.keys || a.bytes >= left.bytes {
			selection = Selection{allBefore: bucket << s.shift, someBefore: (bucket + 1) << s.shift, some: left}
			return selection, selectedBytes + min(left.bytes, a.bytes*min(left.keys, a.keys)/a.keys)
		}

		selectedBytes += a.bytes
		left.keys -= a.keys
		left.bytes -= a.bytes
	}
	return All(), selectedBytes
}

// Selection chooses among deletable events: all before one revision, and up to an amount of those
// before another one. The same keys in the same order give the same choice.
type Selection struct {
	allBefore, someBefore int64
	some                  amount
}

// All selects every deletable event.
func All() Selection { return Selection{allBefore: math.MaxInt64} }

// Wants reports whether a key is selected if it is deletable.
func (s *Selection) Wants(kv etcd.KeyValue) bool {
	if kv.ModRevision < s.allBefore {
		return true
	}
	return kv.ModRevision < s.someBefore && s.some.keys > 0 && s.some.bytes > 0
}

// Take records that a wanted key is going to be deleted.
func (s *Selection) Take(kv etcd.KeyValue) {
	if kv.ModRevision >= s.allBefore {
		s.some.keys--
		s.some.bytes -= storedSize(kv)
	}
}
