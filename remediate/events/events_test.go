// SPDX-License-Identifier: Apache-2.0

package events

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"testing"
	"testing/synctest"

	"github.com/etcdops/etcdops/internal/etcd"
)

const prefix = "/registry/events/"

// store serves a sorted list of keys. It returns an error if a response would exceed 16 MiB.
type store struct {
	keys      []etcd.KeyValue
	longWalks int // number of requests whose span held more than maxSpanKeys keys
}

func (s *store) Range(_ context.Context, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	index := func(key []byte) int {
		return sort.Search(len(s.keys), func(i int) bool { return bytes.Compare(s.keys[i].Key, key) >= 0 })
	}
	keys := s.keys[index(q.From):index(q.To)]

	count := int64(len(keys))
	if count > maxSpanKeys {
		s.longWalks++
	}
	if q.Limit > 0 {
		keys = keys[:min(q.Limit, count)]
	}

	if totalSize(keys) > 16<<20 {
		return etcd.RangeResponse{}, &etcd.Error{Code: "ResourceExhausted", Err: errors.New("too large")}
	}
	return etcd.RangeResponse{Keys: keys, Count: count}, nil
}

// TestCursor checks that each key under the prefix is read exactly once and that at most three requests make
// etcd walk more than maxSpanKeys keys.
func TestCursor(t *testing.T) {
	for name, test := range map[string]struct {
		keys       int
		namespaces int
		size       int
	}{
		"no events":           {},
		"exactly one page":    {keys: firstPageKeys, namespaces: 1, size: 500},
		"deleted namespaces":  {keys: 5000, namespaces: 300, size: 500},
		"one large namespace": {keys: 50_000, namespaces: 1, size: 500},
		"large values":        {keys: 300, namespaces: 2, size: 2 << 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			var want []string
			for i := range test.keys {
				want = append(want, fmt.Sprintf("%sns-%d/web.%d", prefix, i%test.namespaces, i))
			}
			slices.Sort(want)

			// Surround the events with keys that the cursor must skip. Only two of the namespaces exist.
			s := &store{}
			after := []string{"/registry/events0", "/registry/namespaces/ns-0", "/registry/namespaces/ns-17"}
			for _, key := range slices.Concat([]string{"/registry/events"}, want, after) {
				s.keys = append(s.keys, etcd.KeyValue{Key: []byte(key), Size: test.size})
			}

			var got []string
			for cursor := NewCursor(prefix, 0); !cursor.Done(); {
				keys, err := cursor.Next(t.Context(), s)
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				for _, kv := range keys {
					got = append(got, string(kv.Key))
				}
			}

			if !slices.Equal(got, want) || s.longWalks > 3 {
				t.Errorf("%s: read %d of %d keys, with %d long walks", name, len(got), len(want), s.longWalks)
			}
		})
	}
}

func TestCursorValueTooLarge(t *testing.T) {
	s := &store{keys: []etcd.KeyValue{{Key: []byte(prefix + "a/b"), Size: 20 << 20}}}

	cursor := NewCursor(prefix, 0)
	if _, err := cursor.Next(t.Context(), s); !etcd.IsTooLarge(err) {
		t.Errorf("got error %v, want one for a response that is too large", err)
	}
}
