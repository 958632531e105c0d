// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"fmt"
	"hash/maphash"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// maxTracked is the maximum number of keys that Records remembers in order to tell old revisions from
// current revisions. Tracking that many keys takes about 80 MB of memory.
const maxTracked = 4 << 20

// ErrTooManyKeys means that a snapshot taken during a compaction has too many keys to count.
var ErrTooManyKeys = fmt.Errorf("cannot count more than %d keys in a snapshot that was taken during a compaction", maxTracked)

// Records computes key counts and sizes from etcd's MVCC records. Call Add for each record, from newest to
// oldest.
//
// A key's newest record determines whether the key exists. A key that has not been written since the last
// compaction has only one record. While a compaction is running, however, any key may have older records.
type Records struct {
	Revision int64 // revision of the newest record
	Usage    *Usage

	compactRevision int64 // revision of the last compaction; 0 if compacting is true
	compacting      bool
	seed            maphash.Seed
	written         map[uint64]struct{} // hashes of the keys written since the compaction
	maxWritten      int                 // maxTracked, except in tests
}

// NewRecords returns an empty Records. compacted is the revision of the last finished compaction, and
// compacting is true if another compaction was in progress.
func NewRecords(compacted int64, compacting bool) *Records {
	if compacting {
		compacted = 0
	}

	return &Records{
		Usage:           New(),
		compactRevision: compacted,
		compacting:      compacting,
		seed:            maphash.MakeSeed(),
		written:         map[uint64]struct{}{},
		maxWritten:      maxTracked,
	}
}

// Add counts a record that takes up size bytes. tombstone is true if the record marks a deletion. The only
// possible error is ErrTooManyKeys.
func (r *Records) Add(revision int64, kv *mvccpb.KeyValue, size int64, tombstone bool) error {
	r.Revision = max(r.Revision, revision)
	if len(kv.GetKey()) == 0 { // etcdutl snapshot restore --bump-revision writes an empty key
		return nil
	}

	hash := maphash.Bytes(r.seed, kv.GetKey())
	_, replaced := r.written[hash]
	afterCompaction := revision > r.compactRevision // if so, the key may also have older records

	var keys int64 // change in the number of keys
	switch {
	case replaced:
		// A newer record has already determined whether the key exists.
	case afterCompaction && len(r.written) == r.maxWritten:
		// There are too many keys to track, so count creations and deletions instead: each put with version
		// 1 created a key, and each tombstone deleted a key. This does not work during a compaction, which
		// may already have removed some of those records.
		if r.compacting {
			return ErrTooManyKeys
		}
		if tombstone {
			keys = -1
		} else if kv.GetVersion() == 1 {
			keys = 1
		}
	default:
		if afterCompaction {
			r.written[hash] = struct{}{}
		}
		if !tombstone {
			keys = 1
		}
	}

	isCurrent := !replaced && !tombstone
	r.Usage.Add(kv.GetKey(), kv.GetValue(), size, keys, isCurrent)
	return nil
}
