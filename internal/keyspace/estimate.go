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
	// maxInitialValues is how many values are read for a region's initial estimate. The number is small
	// because each value can be up to 1.5 MiB.
	maxInitialValues = 3
	// recordOverhead is the approximate number of bytes that etcd stores in addition to a key and its value.
	recordOverhead = 50
	// maxSampleBytes is how many bytes are sampled from a region before sampling stops.
	maxSampleBytes = 16 << 20
	// maxListedBytes limits the estimated size of the values that etcd may load for one keys-only request.
	maxListedBytes = 64 << 20
	// maxPageValues is how many values one request reads when the effort is Complete.
	maxPageValues = 100
	// safePageValues is how many values always fit in a response, regardless of their size.
	safePageValues = 10
	// maxEstimateObjects limits the number of objects in an Estimate.
	maxEstimateObjects = 3
)

// Effort selects how many requests an estimate may send.
type Effort int

// Levels of effort, in increasing order.
const (
	Quick    Effort = iota // suitable when the result is needed quickly
	Thorough               // distinguishes more directories and samples more values
	Complete               // reads all values
)

// limits bounds the work done for one estimate. Each Effort has its own limits.
type limits struct {
	maxSearchRequests int   // no more directories are opened after this many requests
	maxDirectoryParts int   // beyond this many parts, the rest of a directory is estimated as a whole
	maxSampleRequests int   // requests for sampling values, shared by all regions
	maxSampleKeys     int64 // samples are drawn from this many keys at the start of a region
	readAll           bool  // read all values instead of sampling
}

func (e Effort) limits() limits {
	if e == Quick {
		return limits{maxSearchRequests: 800, maxDirectoryParts: 200, maxSampleRequests: 150, maxSampleKeys: 200}
	}
	return limits{
		maxSearchRequests: 6000,
		maxDirectoryParts: 1000,
		maxSampleRequests: 3000,
		maxSampleKeys:     10_000,
		readAll:           e == Complete,
	}
}

// region is a span of keys under one directory, along with their estimated size.
type region struct {
	span       etcd.Span
	directory  string
	root       string // root of the Kubernetes API server that owns the keys, if any
	keys       int64
	meanBytes  int64 // mean size of a key and its value
	canSplit   bool  // the region is a whole directory that may have subdirectories
	hasObjects bool  // at least one value looks like a Kubernetes object
}

func (r region) bytes() int64 { return r.keys * r.meanBytes }

// estimator divides the keys into regions. Each region is sampled separately so that many small keys in one
// directory cannot hide a few large values in another.
type estimator struct {
	limits
	api      API
	requests int
	objects  []Object // the largest objects read so far, in descending order

	// largeSpans caches the count and the first values of spans with many keys, by start and end key.
	largeSpans map[[2]string]etcd.RangeResponse
}

// Range implements API on top of e.api. It counts the requests and replaces an empty start key, which etcd
// rejects.
//
// Counting a directory, reading its first values, and opening it would each make etcd walk all of its keys.
// To avoid the repeated walks, a count request also fetches the first values, and the response is cached if
// the span is large.
func (e *estimator) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	e.requests++
	if len(req.From) == 0 {
		req.From = []byte{0}
	}

	span := [2]string{string(req.From), string(req.To)}
	fitsCachedResponse := req.Limit <= maxInitialValues
	if response, ok := e.largeSpans[span]; ok && fitsCachedResponse {
		response.Keys = response.Keys[:min(int(req.Limit), len(response.Keys))]
		return response, nil
	}

	if req.CountOnly {
		req = etcd.RangeRequest{Span: req.Span, Limit: maxInitialValues}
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

// trackLargest adds an object to e.objects if it is one of the largest objects read so far.
func (e *estimator) trackLargest(object Object) {
	if slices.ContainsFunc(e.objects, func(known Object) bool { return known.Key == object.Key }) {
		return
	}

	e.objects = append(e.objects, object)
	slices.SortStableFunc(e.objects, func(a, b Object) int { return cmp.Compare(b.Bytes, a.Bytes) })
	e.objects = e.objects[:min(len(e.objects), maxEstimateObjects)]
}

// estimate returns regions that together cover all keys under a directory. It opens directories, largest
// first, until it has sent maxSearchRequests requests, and then samples or measures each region.
func (e *estimator) estimate(ctx context.Context, directory string) ([]region, error) {
	var regions []region
	pending := []region{{directory: directory, canSplit: true}}
	for len(pending) > 0 {
		r := pending[0]
		pending = pending[1:]
		if !r.canSplit || e.requests >= e.maxSearchRequests {
			regions = append(regions, r)
			continue
		}

		children, err := e.splitDirectory(ctx, r)
		if err != nil {
			return nil, err
		}
		pending = append(pending, children...)
		slices.SortFunc(pending, func(a, b region) int { return cmp.Compare(b.bytes(), a.bytes()) })
	}

	if e.readAll {
		return regions, e.measureAll(ctx, regions)
	}
	return regions, e.sampleAll(ctx, regions)
}

// measureAll replaces each region's estimate with the actual size of the region's values.
func (e *estimator) measureAll(ctx context.Context, regions []region) error {
	for i := range regions {
		if err := e.measure(ctx, &regions[i]); err != nil {
			return err
		}
	}
	return nil
}

// sampleAll divides maxSampleRequests among the regions. It sorts regions in place and starts with the
// smallest so that larger regions can use any leftover requests.
func (e *estimator) sampleAll(ctx context.Context, regions []region) error {
	slices.SortFunc(regions, func(a, b region) int { return cmp.Compare(a.keys, b.keys) })

	requestLimit := e.requests + e.maxSampleRequests
	for i := range regions {
		requestsLeft := requestLimit - e.requests
		regionsLeft := len(regions) - i
		if err := e.sample(ctx, &regions[i], requestsLeft/regionsLeft); err != nil {
			return err
		}
	}
	return nil
}

// splitDirectory divides a directory into regions.
func (e *estimator) splitDirectory(ctx context.Context, parent region) ([]region, error) {
	s := &scan{api: e, prefix: parent.directory, partsLeft: e.maxDirectoryParts, pageSize: 1}
	if err := s.explore(ctx, s.prefix, prefixEnd(s.prefix)); err != nil {
		return nil, err
	}

	// If the scan reached maxDirectoryParts, cover the remaining keys with one part that is never opened.
	if s.ungroupedKeys > 0 && len(s.parts) > 0 {
		last := s.parts[len(s.parts)-1]
		s.parts = append(s.parts, part{from: last.to, to: prefixEnd(s.prefix), leaf: true})
	}

	var children []region
	root := parent.root
	for _, p := range s.parts {
		child, err := e.newRegion(ctx, parent.directory, p)
		if err != nil {
			return nil, err
		}
		children = append(children, child)

		// A directory is a custom root if it has a namespaces or events subdirectory with Kubernetes objects.
		isNamespacesOrEvents := p.group == kubernetes.Namespaces || p.group == kubernetes.Events
		isCustomRoot := isNamespacesOrEvents && child.hasObjects
		if isCustomRoot || kubernetes.IsKnownRoot(parent.directory) {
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

	response, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: maxInitialValues})
	if err != nil {
		return region{}, err
	}
	r.keys = response.Count

	// If none of the first keys is in a subdirectory, assume that the directory is flat and leave it
	// unopened because opening it would list all of its keys. The exceptions are "/" and the known roots,
	// which are always worth opening.
	hasDirectories := r.directory == "/" || kubernetes.IsKnownRoot(r.directory)
	for _, kv := range response.Keys {
		r.meanBytes += storedBytes(kv) / int64(len(response.Keys))
		r.hasObjects = r.hasObjects || kubernetes.LooksLikeObject(kv.Value)

		relativeKey := strings.TrimPrefix(string(kv.Key), r.directory)
		hasDirectories = hasDirectories || strings.Contains(relativeKey, "/")
	}
	r.canSplit = hasDirectories && !p.leaf
	return r, nil
}

// sample refines a region's estimate by reading the values of up to maxSamples random keys.
func (e *estimator) sample(ctx context.Context, r *region, maxSamples int) error {
	if r.meanBytes == 0 { // the region is empty
		return nil
	}
	// Sampling is pointless unless it reads more values than the initial estimate did.
	if min(r.keys, int64(maxSamples)) <= maxInitialValues {
		return nil
	}

	// List fewer keys if the values are large because etcd may load the values even for a keys-only request.
	limit := min(e.maxSampleKeys, maxListedBytes/r.meanBytes+1)
	listing, err := e.Range(ctx, etcd.RangeRequest{Span: r.span, Limit: limit, KeysOnly: true})
	if err != nil {
		return err
	}

	var totalBytes, valuesRead int64
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(listing.Keys)) // a fixed seed makes estimates repeatable
	for _, i := range order[:min(maxSamples, len(order))] {
		key := listing.Keys[i].Key
		span := etcd.Span{From: key, To: keyAfter(key)}
		response, err := e.Range(ctx, etcd.RangeRequest{Span: span, Limit: 1})
		if err != nil {
			return err
		}

		for _, kv := range response.Keys { // empty if the key has just been deleted
			totalBytes += storedBytes(kv)
			valuesRead++
			r.meanBytes = totalBytes / valuesRead
		}
		if totalBytes >= maxSampleBytes {
			break
		}
	}
	return nil
}

// measure replaces a region's estimate with the actual size of its values.
func (e *estimator) measure(ctx context.Context, r *region) error {
	if r.keys <= maxInitialValues { // all values have already been read
		return nil
	}

	var totalBytes, valuesRead int64
	unread := r.span
	if len(unread.From) == 0 { // etcd rejects an empty key
		unread.From = []byte{0}
	}

	limit := int64(maxPageValues)
	for valuesRead < r.keys {
		response, err := e.api.Range(ctx, etcd.RangeRequest{Span: unread, Limit: limit})
		if etcd.IsTooLarge(err) && limit > safePageValues {
			limit = safePageValues
			continue
		}
		if err != nil {
			return err
		}
		if len(response.Keys) == 0 { // the remaining keys have just been deleted
			return nil
		}

		for _, kv := range response.Keys {
			e.trackLargest(Object{Key: string(kv.Key), Bytes: int64(len(kv.Value))})
			totalBytes += storedBytes(kv)
			valuesRead++
		}
		r.meanBytes = totalBytes / valuesRead
		unread.From = keyAfter(response.Keys[len(response.Keys)-1].Key)
	}
	return nil
}

// keyAfter returns the smallest key that is greater than key.
func keyAfter(key []byte) []byte { return slices.Concat(key, []byte{0}) }

// storedBytes estimates the space that a key and its value take up in the database.
func storedBytes(kv etcd.KeyValue) int64 { return int64(len(kv.Key) + len(kv.Value) + recordOverhead) }
