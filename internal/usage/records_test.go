// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// TestTooManyKeys verifies that keys are counted correctly even if not all of them can be tracked, and that
// Add returns ErrTooManyKeys instead if a compaction is running.
func TestTooManyKeys(t *testing.T) {
	records := []struct { // newest first
		key       string
		version   int64
		tombstone bool
	}{
		// Written after the compaction.
		{key: "c", version: 2},
		{key: "a", tombstone: true},
		{key: "b", version: 1},
		{key: "c", version: 1},
		{key: "b", tombstone: true},
		{key: "d", version: 4},

		// Left by the compaction.
		{key: "d", version: 3},
		{key: "b", version: 7},
		{key: "a", version: 1},
	}

	const compactRevision = 3 // the last three records have revisions 3, 2, and 1
	for tracked := range 5 {
		for _, compacting := range []bool{false, true} {
			r := NewRecords(compactRevision, compacting)
			r.maxWritten = tracked

			var err error
			for i, record := range records {
				kv := &mvccpb.KeyValue{Key: []byte(record.key), Version: record.version}
				revision := int64(len(records) - i)
				err = errors.Join(err, r.Add(revision, kv, 1, record.tombstone))
			}

			wantTooManyKeys := compacting && tracked < 4 // the records have four distinct keys
			if wantTooManyKeys {
				if !errors.Is(err, ErrTooManyKeys) {
					t.Errorf("during a compaction, %d tracked: got %v, want %v", tracked, err, ErrTooManyKeys)
				}
				continue
			}
			if keys := r.Usage.Total().Keys; err != nil || keys != 3 { // b, c, and d
				t.Errorf("%d tracked: got %d keys (%v), want 3", tracked, keys, err)
			}
		}
	}
}
