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
	firstValues    = 3        // values read per request; each can be up to 1.5 MiB
	recordOverhead = 50       // approximate bytes that etcd stores in addition to a key and its value
	sampleBytes    = 16 << 20 // maximum bytes sampled per region
	listedBytes    = 64 << 20 // maximum total size of the values whose keys one request lists
	pageValues     = 100      // values per request with Complete
	safePageValues = 10       // this many values fit in a response, regardless of their size
	largestObjects = 3        // number of objects in an Estimate
)

// Effort selects how many requests an estimate may send.
type Effort int

// Levels of effort, in increasing order.
const (
	Quick    Effort = iota
	Thorough        // distinguishes more directories and samples more values
	Complete        // reads all values
)

// limits are the budgets that an Effort stands for.
type limits struct {
	searchRequests int   // no more directories are opened after this many requests
	directoryParts int   // beyond this many parts, the rest of a directory is estimated as a whole
	sampleRequests int   // shared by all regions
	sampleKeys     int64 // samples are drawn from this many keys at the start of a region
	readAll        bool  // read all values instead of sampling
}

func (e Effort) limits() limits {
	if e == Quick {
		return limits{searchRequests: 800, directoryParts: 200, sampleRequests: 150, sampleKeys: 200}
	}
	return limits{
		searchRequests: 6000,
		directoryParts: 1000,
		sampleRequests: 3000,
		sampleKeys:     10_000,
		readAll:        e == Complete,
	}
}

// region is a span of keys below one directory, with an estimate of their size.
type region struct {
	span       etcd.Span
	directory  string
	root       string // root of the Kubernetes API server that owns the keys, if any
	keys       int64
	meanBytes  int64 // mean size of a key with its value
	canOpen    bool  // the region is a whole directory that may have subdirectories
	hasObjects bool  // at least one value looks like a Kubernetes object
}

func (r region) bytes() int64 { return r.keys * r.meanBytes }

// estimator divides the keys into regions. Each region is sampled separately, so that many small keys in
// one directory cannot hide a few large values in another.
type estimator struct {
	limits
	api      API
	requests int
	objects  []Object // the largest objects read so far, in descending order

	largeSpans map[[2]string]etcd.RangeResponse // count and first values of spans with many keys
}

// Range implements API on top of e.api. It counts the requests, and replaces an empty start key, which
// etcd rejects.
//
// Counting, reading and opening a directory would each make etcd walk all of its keys. The first of these
// requests therefore fetches what the others need, and the response is cached.
func (e *estimator) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	e.requests++
	if len(req.From) == 0 {
		req.From = []byte{0}
	}

	span := [2]string{string(req.From), string(req.To)}
	if response, ok := e.largeSpans[span]; ok && req.Limit <= firstValues {
		response.Keys = response.Keys[:min(int(req.Limit), len(response.Keys))]
		return response, nil
	}

	if req.CountOnly {
		req = etcd.RangeRequest{Span: req.Span, Limit: firstValues}
	}
	response, err := e.api.Range(ctx, req)
	if err != nil || req.KeysOnly {
		return response, err
	}

	if response.Count > fewKeys {
		e.largeSpans[span] = response
	}
	for _, kv := range response.Keys {
		e.trackLargest(Object{Key: string(kv.Key), Bytes: int64(len(kv.Value))})
	}
	return response, nil
}

// trackLargest keeps an object if it is among the largest.
func (e *estimator) trackLargest(object Object) {
	if slices.ContainsFunc(e.objects, func(known Object) bool { return known.Key == object.Key }) {
		return
	}

	e.objects = append(e.objects, object)
	slices.SortStableFunc(e.objects, func(a, b Object) int { return cmp.Compare(b.Bytes, a.Bytes) })
	e.objects = e.objects[:min(len(e.objects), largestObjects)]
}

// estimate returns regions that together cover all keys below a directory.
func (e *estimator) estimate(ctx context.Context, directory string) ([]region, error) {
	var regions []region
	pending := []region{{directory: directory, canOpen: true}}
	for len(pending) > 0 {
		r := pending[0]
		pending = pending[1:]
		if !r.canOpen || e.requests >= e.searchRequests {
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

	// Sample small regions first, so that the requests they do not need are left for the larger ones.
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

// open divides a directory into regions.
func (e *estimator) open(ctx context.Context, parent region) ([]region, error) {
	s := &scan{api: e, prefix: parent.directory, partsLeft: e.directoryParts, pageSize: 1}
	if err := s.explore(ctx, s.prefix, prefixEnd(s.prefix)); err != nil {
		return nil, err
	}
	if s.ungroupedKeys > 0 && len(s.parts) > 0 {
		s.parts = append(s.parts, part{from: s.parts[len(s.parts)-1].to, to: prefixEnd(s.prefix), leaf: true})
	}

	var children []region
	root := parent.root
	for _, p := range s.parts {
		child, err := e.newRegion(ctx, parent.directory, p)
		if err != nil {
			return nil, err
		}
		children = append(children, child)

		// Namespaces or Events that look like Kubernetes objects reveal a custom root.
		isIndicator := p.group == kubernetes.Namespaces || p.group == kubernetes.Events
		revealsRoot := child.hasObjects && isIndicator
		if revealsRoot || kubernetes.IsKnownRoot(parent.directory) {
			root = cmp.Or(root, parent.directory)
		}
	}

	for i := range children {
		children[i].root = root
	}
	return children, nil
}

// newRegion estimates the size of one part of a directory from its first values.
func (e *estimator) newRegion(ctx context.Context, directory string, p part) (region, error) {
	r := region{span: etcd.Span{From: []byte(p.from), To: []byte(p.to)}, directory: directory}
	if p.to == "" {
		r.span.To = etcd.NoEnd
	}
	if !p.leaf {
		r.directory += p.group + "/"
	}

	response, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: firstValues})
	if err != nil {
		return region{}, err
	}
	r.keys = response.Count

	// If a directory starts with plain keys, assume that it has no subdirectories. Opening it would
	// list all of its keys.
	hasDirectories := r.directory == "/" || kubernetes.IsKnownRoot(r.directory)
	for _, kv := range response.Keys {
		r.meanBytes += storedBytes(kv) / int64(len(response.Keys))
		r.hasObjects = r.hasObjects || kubernetes.LooksLikeObject(kv.Value)
		hasDirectories = hasDirectories || strings.Contains(strings.TrimPrefix(string(kv.Key), r.directory), "/")
	}
	r.canOpen = hasDirectories && !p.leaf
	return r, nil
}

// sample improves the estimate of a region with the values of up to n random keys.
func (e *estimator) sample(ctx context.Context, r *region, n int) error {
	if min(r.keys, int64(n)) <= firstValues || r.meanBytes == 0 {
		return nil
	}

	// etcd may load the values even if only keys are requested.
	limit := min(e.sampleKeys, listedBytes/r.meanBytes+1)
	listing, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: limit, KeysOnly: true})
	if err != nil {
		return err
	}

	var total, values int64
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(listing.Keys)) // a fixed seed makes estimates repeatable
	for _, i := range order[:min(n, len(order))] {
		key := listing.Keys[i].Key
		span := etcd.Span{From: key, To: slices.Concat(key, []byte{0})}
		response, err := e.Range(ctx, etcd.RangeRequest{Span: span, Limit: 1})
		if err != nil {
			return err
		}

		for _, kv := range response.Keys { // empty if the key has just been deleted
			total += storedBytes(kv)
			values++
			r.meanBytes = total / values
		}
		if total >= sampleBytes {
			break
		}
	}
	return nil
}

// measure replaces a region's estimate with the actual size of its values.
func (e *estimator) measure(ctx context.Context, r *region) error {
	if r.keys <= firstValues { // all values have already been read
		return nil
	}

	var total, values int64
	rest := r.span
	if len(rest.From) == 0 {
		rest.From = []byte{0}
	}

	limit := int64(pageValues)
	for values < r.keys {
		response, err := e.api.Range(ctx, etcd.RangeRequest{Span: rest, Limit: limit})
		if etcd.IsTooLarge(err) && limit > safePageValues {
			limit = safePageValues
			continue
		}
		if err != nil || len(response.Keys) == 0 { // the remaining keys have just been deleted
			return err
		}

		for _, kv := range response.Keys {
			e.trackLargest(Object{Key: string(kv.Key), Bytes: int64(len(kv.Value))})
			total += storedBytes(kv)
			values++
		}
		r.meanBytes = total / values
		rest.From = slices.Concat(response.Keys[len(response.Keys)-1].Key, []byte{0})
	}
	return nil
}

// storedBytes estimates the space that a key and its value take up in the database.
func storedBytes(kv etcd.KeyValue) int64 { return int64(len(kv.Key) + len(kv.Value) + recordOverhead) }
