// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// TestTooManyKeys: the keys are counted without remembering them, but not during a compaction.
func TestTooManyKeys(t *testing.T) {
	records := []struct { // the newest first
		key       string
		version   int64
		tombstone bool
	}{
		{"c", 2, false}, {"a", 0, true}, {"b", 1, false}, {"c", 1, false}, {"b", 0, true}, {"d", 4, false}, // after the compaction
		{"d", 3, false}, {"b", 7, false}, {"a", 1, false},
	}
	for tracked := range 5 {
		for _, compacting := range []bool{false, true} {
			r := NewRecords(3, compacting)
			r.tracked = tracked
			var err error
			for i, record := range records {
				kv := &mvccpb.KeyValue{Key: []byte(record.key), Version: record.version}
				err = errors.Join(err, r.Add(int64(len(records)-i), kv, 1, record.tombstone))
			}
			if compacting && tracked < 4 {
				if !errors.Is(err, ErrTooManyKeys) {
					t.Errorf("during a compaction, %d tracked: %v", tracked, err)
				}
			} else if keys := r.Usage.Total().Keys; err != nil || keys != 3 { // b, c and d
				t.Errorf("%d tracked: %d keys, %v", tracked, keys, err)
			}
		}
	}
}
