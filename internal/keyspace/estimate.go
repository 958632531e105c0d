// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	firstValues    = 3        // per request; a value may have 1.5 MiB
	recordOverhead = 50       // approximate bytes that etcd stores next to a key and its value
	sampleBytes    = 16 << 20 // read per region
	listedBytes    = 64 << 20 // of the values whose keys one request lists
	pageValues     = 100      // per request of Complete
	safePageValues = 10       // fit in an answer, whatever their size is
	largestObjects = 3        // in an Estimate
)

// Effort selects how many requests an estimate may send.
type Effort int

// Thorough tells more directories apart than Quick, and reads more values. Complete reads all.
const (
	Quick Effort = iota
	Thorough
	Complete
)

type limits struct {
	searchRequests int   // after that many requests, no further directory is opened
	directoryParts int   // the rest of a directory is estimated as a whole
	sampleRequests int   // shared by all regions
	sampleKeys     int64 // samples are drawn from that many keys at the start of a region
	readAll        bool  // instead of samples
}

func (e Effort) limits() limits {
	if e == Quick {
		return limits{searchRequests: 800, directoryParts: 200, sampleRequests: 150, sampleKeys: 200}
	}
	return limits{searchRequests: 6000, directoryParts: 1000, sampleRequests: 3000, sampleKeys: 10_000, readAll: e == Complete}
}

// region is a span of keys below one directory, with an estimate of their size.
type region struct {
	span      etcd.Span
	directory string
	root      string // prefix of the Kubernetes API server that has the keys, if any
	keys      int64
	keyBytes  int64 // mean size of a key with its value
	nested    bool  // it is a whole directory that may have subdirectories
	encoded   bool  // a value has Kubernetes' encoding or encryption
}

func (r region) bytes() int64 { return r.keys * r.keyBytes }

// estimator divides the keys into regions. Each has its own sample, so that many small keys in one
// directory cannot hide a few large ones in another.
type estimator struct {
	limits
	api      API
	requests int
	objects  []Object // the largest that were read, in descending order

	large map[[2]string]etcd.RangeResponse // count and first values of spans with many keys
}

// Range counts the requests, and lets a span begin before the first key: etcd rejects an empty key.
// A directory is counted, read and opened, and etcd would walk all its keys each time. So the first
// of these requests fetches what the others need.
func (e *estimator) Range(ctx context.Context, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	e.requests++
	if len(q.From) == 0 {
		q.From = []byte{0}
	}

	span := [2]string{string(q.From), string(q.To)}
	if answer, ok := e.large[span]; ok && q.Limit <= firstValues {
		answer.Keys = answer.Keys[:min(int(q.Limit), len(answer.Keys))]
		return answer, nil
	}

	if q.CountOnly {
		q = etcd.RangeRequest{Span: q.Span, Limit: firstValues}
	}
	answer, err := e.api.Range(ctx, q)
	if err != nil || q.KeysOnly {
		return answer, err
	}

	if answer.Count > fewKeys {
		e.large[span] = answer
	}
	for _, kv := range answer.Keys {
		e.remember(Object{Key: string(kv.Key), Bytes: int64(len(kv.Value))})
	}
	return answer, nil
}

// remember keeps an object if it is among the largest.
func (e *estimator) remember(object Object) {
	if slices.ContainsFunc(e.objects, func(known Object) bool { return known.Key == object.Key }) {
		return
	}

	e.objects = append(e.objects, object)
	slices.SortStableFunc(e.objects, func(a, b Object) int { return cmp.Compare(b.Bytes, a.Bytes) })
	e.objects = e.objects[:min(len(e.objects), largestObjects)]
}

// estimate returns regions that together have all keys below a directory.
func (e *estimator) estimate(ctx context.Context, directory string) ([]region, error) {
	var regions []region
	pending := []region{{directory: directory, nested: true}}
	for len(pending) > 0 {
		r := pending[0]
		pending = pending[1:]
		if !r.nested || e.requests >= e.searchRequests {
			regions = append(regions, r)
			continue
		}

		children, err := e.open(ctx, r)
		if err != nil {
			return nil, err
		}
		pending = append(pending, children...)
		slices.SortFunc(pending, func(a, b region) int { return cmp.Compare(b.bytes(), a.bytes()) })
	}

	if e.readAll {
		for i := range regions {
			if err := e.measure(ctx, &regions[i]); err != nil {
				return nil, err
			}
		}
		return regions, nil
	}

	// Small regions come first, and leave the requests that they do not need to the others.
	slices.SortFunc(regions, func(a, b region) int { return cmp.Compare(a.keys, b.keys) })
	limit := e.requests + e.sampleRequests
	for i := range regions {
		samples := (limit - e.requests) / (len(regions) - i)
		if err := e.sample(ctx, &regions[i], samples); err != nil {
			return nil, err
		}
	}
	return regions, nil
}

// open returns the regions of a directory.
func (e *estimator) open(ctx context.Context, parent region) ([]region, error) {
	s := &scan{api: e, prefix: parent.directory, search: e.directoryParts, page: 1}
	if err := s.explore(ctx, s.prefix, endOf(s.prefix)); err != nil {
		return nil, err
	}
	if s.unknown > 0 && len(s.parts) > 0 {
		s.parts = append(s.parts, part{from: s.parts[len(s.parts)-1].to, to: endOf(s.prefix), leaf: true})
	}

	var children []region
	root := parent.root
	for _, p := range s.parts {
		child, err := e.read(ctx, parent.directory, p)
		if err != nil {
			return nil, err
		}
		children = append(children, child)

		revealsRoot := child.encoded && (p.group == kubernetes.Namespaces || p.group == kubernetes.Events)
		if root == "" && (revealsRoot || kubernetes.IsKnownRoot(parent.directory)) {
			root = parent.directory
		}
	}

	for i := range children {
		children[i].root = root
	}
	return children, nil
}

// read estimates a part of a directory from its first values.
func (e *estimator) read(ctx context.Context, directory string, p part) (region, error) {
	r := region{span: etcd.Span{From: []byte(p.from), To: []byte(p.to)}, directory: directory}
	if p.to == "" {
		r.span.To = etcd.NoEnd
	}
	if !p.leaf {
		r.directory += p.group + "/"
	}

	answer, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: firstValues})
	if err != nil {
		return region{}, err
	}
	r.keys = answer.Count

	// A directory that begins with plain keys is taken to have only those: opening it would list them all.
	hasDirectories := r.directory == "/" || kubernetes.IsKnownRoot(r.directory)
	for _, kv := range answer.Keys {
		r.keyBytes += storedBytes(kv) / int64(len(answer.Keys))
		r.encoded = r.encoded || kubernetes.LooksLikeObject(kv.Value)
		hasDirectories = hasDirectories || strings.Contains(strings.TrimPrefix(string(kv.Key), r.directory), "/")
	}
	r.nested = hasDirectories && !p.leaf
	return r, nil
}

// sample improves the estimate of a region with the values of up to n random keys.
func (e *estimator) sample(ctx context.Context, r *region, n int) error {
	if min(r.keys, int64(n)) <= firstValues || r.keyBytes == 0 {
		return nil
	}

	// etcd may load the values of the keys that it lists.
	limit := min(e.sampleKeys, listedBytes/r.keyBytes+1)
	listing, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: limit, KeysOnly: true})
	if err != nil {
		return err
	}

	var total, values int64
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(listing.Keys)) // the same keys give the same estimate
	for _, i := range order[:min(n, len(order))] {
		key := listing.Keys[i].Key
		answer, err := e.Range(ctx, etcd.RangeRequest{Span: etcd.Span{From: key, To: slices.Concat(key, []byte{0})}, Limit: 1})
		if err != nil {
			return err
		}

		for _, kv := range answer.Keys { // none if it was just deleted
			total += storedBytes(kv)
			values++
			r.keyBytes = total / values
		}
		if total >= sampleBytes {
			break
		}
	}
	return nil
}

// measure replaces the estimate of a region with the size of all its values.
func (e *estimator) measure(ctx context.Context, r *region) error {
	if r.keys <= firstValues { // they were read already
		return nil
	}

	var total, values int64
	rest := r.span
	if len(rest.From) == 0 {
		rest.From = []byte{0}
	}
	for limit := int64(pageValues); values < r.keys; {
		answer, err := e.api.Range(ctx, etcd.RangeRequest{Span: rest, Limit: limit})
		if etcd.IsTooLarge(err) && limit > safePageValues {
			limit = safePageValues
			continue
		}
		if err != nil || len(answer.Keys) == 0 { // the others were just deleted
			return err
		}

		for _, kv := range answer.Keys {
			e.remember(Object{Key: string(kv.Key), Bytes: int64(len(kv.Value))})
			total += storedBytes(kv)
			values++
		}
		r.keyBytes = total / values
		rest.From = slices.Concat(answer.Keys[len(answer.Keys)-1].Key, []byte{0})
	}
	return nil
}

func storedBytes(kv etcd.KeyValue) int64 { return int64(len(kv.Key) + len(kv.Value) + recordOverhead) }
