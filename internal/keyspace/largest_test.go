// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"errors"
	"math"
	"regexp"
	"testing"

	"github.com/etcdops/etcdops/internal/etcd"
)

// valueStore is a store that also returns values.
type valueStore struct {
	store
	sizes map[string]int // value size by key
	value []byte         // every value is a prefix of this slice
}

func (s *valueStore) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	response, err := s.store.Range(ctx, req)
	if req.KeysOnly {
		return response, err
	}

	const maxResponseBytes = 5 << 20 // enough for three values of the maximum size
	total := 0
	for i, kv := range response.Keys {
		response.Keys[i].Value = s.value[:s.sizes[string(kv.Key)]]
		total += len(response.Keys[i].Value)
	}
	if total > maxResponseBytes {
		return etcd.RangeResponse{}, errors.New("the response is too large")
	}
	return response, err
}

func TestLargest(t *testing.T) {
	const large = 1536 << 10 // 1.5 MiB, etcd's default limit for a request
	type keys struct {
		format string
		count  int
		bytes  int
	}
	events := keys{format: "/registry/events/default/e%d", count: 20_000, bytes: 400}

	for name, test := range map[string]struct {
		largest keys
		others  keys
		prefix  string
		text    string
	}{
		"few large custom resources": {
			largest: keys{format: "/registry/example.com/reports/ci/r%d", count: 25, bytes: large},
			others:  events,
			prefix:  "/registry/example.com/reports/",
			text:    "reports.example.com, mostly in namespace ci",
		},
		"another prefix": {
			largest: keys{format: "/k8s/prod/minions/n%d", count: 500, bytes: 9000},
			others:  keys{format: "/k8s/prod/namespaces/n%d", count: 900, bytes: 300},
			prefix:  "/k8s/prod/minions/",
			text:    "nodes",
		},
		"many namespaces": {
			largest: keys{format: "/registry/services/endpoints/n%d/a", count: 30_000, bytes: 900},
			others:  events,
			prefix:  "/registry/services/endpoints/",
			text:    "endpoints",
		},
		"many events": {
			largest: keys{format: "/registry/events/ci/e%d", count: 300_000, bytes: 400},
			others:  keys{format: "/registry/secrets/a/s%d", count: 20, bytes: large},
			prefix:  "/registry/events/",
			text:    "events, mostly in namespace ci",
		},
		"outside Kubernetes": {
			largest: keys{format: "/vault/logical/%d/data/x", count: 30_000, bytes: 900},
			others:  events,
			prefix:  "/vault/logical/",
			text:    "keys under /vault/logical/",
		},
		"unprintable directory": {
			largest: keys{format: "\xff\n/%d", count: 20, bytes: large},
			others:  events,
			prefix:  "\xff\n/",
			text:    `keys under \xff\n/`,
		},
		"no directory": {
			largest: keys{format: "key%d", count: 30_000, bytes: 900},
			others:  events,
			text:    "keys without a common prefix",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &valueStore{sizes: map[string]int{}, value: append([]byte("k8s\x00"), make([]byte, large)...)}
			put := func(k keys) (bytes float64) {
				names := numbered(k.format, k.count)
				s.put(names...)
				for _, key := range names {
					s.sizes[key] = k.bytes
					bytes += float64(len(key) + k.bytes)
				}
				return bytes
			}
			size := put(test.largest)
			share := size / (size + put(test.others))

			got, err := LargestGroup(t.Context(), s, 0)
			if err != nil {
				t.Fatal(err)
			}

			text := regexp.MustCompile(`^about \d\d% ` + regexp.QuoteMeta(test.text) + `$`)
			const shareTolerance = 0.03
			isShareClose := math.Abs(got.Share-share) <= shareTolerance
			if !text.MatchString(got.String()) || got.Prefix != test.prefix || !isShareClose {
				t.Errorf("got %q with prefix %q, want a share of %.2f for %q with prefix %q",
					got, got.Prefix, share, test.text, test.prefix)
			}
			if s.requests > 15_000 {
				t.Errorf("%d requests, want at most 15,000", s.requests)
			}

			s.requests = 0
			quick, err := EstimateSizes(t.Context(), s, "", Quick)
			if err != nil {
				t.Fatal(err)
			}

			keys := int64(test.largest.count + test.others.count)
			if quick.Keys != keys || quick.Groups[0].Prefix != test.prefix || s.requests > 2500 {
				t.Errorf("quick estimate after %d requests: %+v, want %d keys and the prefix %q",
					s.requests, quick, keys, test.prefix)
			}
		})
	}
}

func TestLargestWithoutKeys(t *testing.T) {
	if got, err := LargestGroup(t.Context(), newStore(), 0); err != nil || got != (Usage{}) {
		t.Errorf("got %v, %v; want an empty result", got, err)
	}
}
