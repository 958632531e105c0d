// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"fmt"
	"hash/maphash"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// maxTracked limits the memory to tell old revisions from current ones to about 80 MB.
const maxTracked = 4 << 20

// ErrTooManyKeys means that the keys cannot be counted.
var ErrTooManyKeys = fmt.Errorf("cannot count more than %d keys in a snapshot that was taken during a compaction", maxTracked)

// Records sums up the records in which etcd stores its keys, the newest first.
//
// The newest record of a key shows whether it exists. Keys that were not written since the last
// compaction have only one. While a compaction is running, any key may have old ones.
type Records struct {
	Revision int64 // of the newest record
	Usage    *Usage

	compacted  int64 // revision of the last compaction; 0 if one is running
	compacting bool
	seed       maphash.Seed
	written    map[uint64]struct{} // keys that were written since the compaction, as hashes
	tracked    int                 // maximum size of written
}

// NewRecords expects the records after the compaction of a revision, or during the next one.
func NewRecords(compacted int64, compacting bool) *Records {
	if compacting {
		compacted = 0
	}
	return &Records{Usage: New(), compacted: compacted, compacting: compacting, seed: maphash.MakeSeed(), written: map[uint64]struct{}{}, tracked: maxTracked}
}

// Add adds a record of size bytes. A tombstone is the record of a deletion. The only error is
// ErrTooManyKeys.
func (r *Records) Add(revision int64, kv *mvccpb.KeyValue, size int64, tombstone bool) error {
	r.Revision = max(r.Revision, revision)
	if len(kv.GetKey()) == 0 { // etcdutl snapshot restore --bump-revision writes one
		return nil
	}

	hash := maphash.Bytes(r.seed, kv.GetKey())
	_, replaced := r.written[hash]
	var keys int64
	switch {
	case replaced:
	case revision > r.compacted && len(r.written) == r.tracked:
		// Too many keys to remember. The number of keys is still right if no record is missing: a put
		// with version 1 created a key, and a tombstone deleted one.
		if r.compacting {
			return ErrTooManyKeys
		}
		if tombstone {
			keys = -1
		} else if kv.GetVersion() == 1 {
			keys = 1
		}
	default:
		if revision > r.compacted {
			r.written[hash] = struct{}{}
		}
		if !tombstone {
			keys = 1
		}
	}
	r.Usage.Add(kv.GetKey(), kv.GetValue(), size, keys, !replaced && !tombstone)
	return nil
}
