// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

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

			estimate, err := EstimateDatabase(t.Context(), s, 0)
			if keys := int64(test.largest.count + test.others.count); err != nil || estimate.Keys != keys {
				t.Fatalf("got %d keys (%v), want %d", estimate.Keys, err, keys)
			}
			got := estimate.Groups[0]

			text := regexp.MustCompile(`^about \d\d% ` + regexp.QuoteMeta(test.text) + `$`)
			const shareTolerance = 0.03
			isShareClose := math.Abs(got.Share-share) <= shareTolerance
			if !text.MatchString(got.String()) || got.Prefix != test.prefix || !isShareClose {
				t.Errorf("got %q with prefix %q, want a share of %.2f for %q with prefix %q",
					got, got.Prefix, share, test.text, test.prefix)
			}
			if s.requests > 8000 {
				t.Errorf("%d requests, want at most 8,000", s.requests)
			}
		})
	}
}

// slowStore is a store that takes as long as etcd on a slow host.
type slowStore struct {
	*store
	busy time.Duration // how long writers were blocked
}

func (s *slowStore) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	const roundTrip, walkPerKey = time.Millisecond, 500 * time.Nanosecond
	response, err := s.store.Range(ctx, req)
	walk := time.Duration(response.Count) * walkPerKey
	s.busy += walk
	time.Sleep(roundTrip + walk)
	return response, err
}

// Whatever the shape of a million keys, the first count and the estimate finish within the timeout of the status
// command, and block writers for little more than a fifth of that time.
func TestCostIsBounded(t *testing.T) {
	const keys = 1_000_000
	for _, namespaces := range []int{1, 1000, 50_000} {
		events := newStore()
		for i := range keys {
			events.keys = append(events.keys, fmt.Sprintf("/registry/events/team-%05d/e%07d", i*namespaces/keys, i))
		}

		check := func(name string, count func(context.Context, API) (int64, error)) {
			synctest.Test(t, func(t *testing.T) {
				s := &slowStore{store: events}
				start := time.Now()
				got, err := count(t.Context(), s)
				took := time.Since(start)

				const lastRequest = time.Second / 2 // no pause follows it
				if got != keys || err != nil || took > 13*time.Second || s.busy > took/5+lastRequest {
					t.Errorf("%s of %d namespaces: %d keys (%v) after %s, with writers blocked for %s",
						name, namespaces, got, err, took, s.busy)
				}
			})
		}
		check("count", func(ctx context.Context, api API) (int64, error) {
			result, err := New("/registry/events/", 1).Scan(ctx, api)
			return result.Keys, err
		})
		check("estimate", func(ctx context.Context, api API) (int64, error) {
			estimate, err := EstimateDatabase(ctx, api, 0)
			if err != nil || estimate.Groups[0].Resource != "events" {
				return 0, fmt.Errorf("got groups %v: %w", estimate.Groups, err)
			}
			return estimate.Keys, nil
		})
	}
}

func TestLargestWithoutKeys(t *testing.T) {
	if got, err := LargestGroup(t.Context(), newStore(), 0); err != nil || got != (Usage{}) {
		t.Errorf("got %v, %v; want an empty result", got, err)
	}
}
