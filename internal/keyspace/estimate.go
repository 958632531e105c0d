// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// Limits on the cost of an estimate. Reaching one makes the estimate less precise, but does not fail it.
const (
	maxEstimateTime   = 10 * time.Second
	maxSearchTime     = 7 * time.Second // for opening all directories
	maxSearchRequests = 4000
	maxDirectoryTime  = 4 * time.Second // for opening one; the rest of it is then estimated as a whole
	maxDirectoryParts = 1000            // likewise
	maxSampleRequests = 500
	maxSampleBytes    = 64 << 20
	maxRegionValues   = 2000
)

const (
	// minPageValues is how many values are read at once if they may be large. Each can be up to 1.5 MiB.
	minPageValues = 3
	// maxPageValues is how many values are read at once if they have been small so far. It also applies to
	// keys-only requests, for which etcd may load the values too.
	maxPageValues = 100
	// targetPageBytes is the intended size of a response.
	targetPageBytes = 1 << 20
	// recordOverhead is the approximate number of bytes that etcd stores in addition to a key and its value.
	recordOverhead = 50
	// maxEstimateObjects limits the number of objects in an Estimate.
	maxEstimateObjects = 3
)

// region is a span of keys under one directory. Its size is estimated from the values at its start.
type region struct {
	from      string
	to        string // exclusive; empty if there is no upper bound
	directory string
	root      string // root of the Kubernetes API server that owns the keys, if any
	canSplit  bool   // the region may have subdirectories

	keys       int64
	firstKey   string
	lastKey    string // the last key whose value was read
	valuesRead int64
	bytesRead  int64
	pageSize   int64 // how many values to read next
}

func (r region) bytes() int64 { return r.keys * r.bytesRead / max(r.valuesRead, 1) }

func (r region) isSampled() bool { return r.valuesRead < r.keys }

// estimator divides the keys into regions. Each region is sampled separately so that many small keys in one
// directory cannot hide a few large values in another.
type estimator struct {
	api     *pacer
	counted map[[2]string]region // by the start and end key of the request
	objects []Object             // the largest objects read so far, in descending order
}

// estimate returns regions that together cover all keys under a directory.
func (e *estimator) estimate(ctx context.Context, directory string) ([]region, error) {
	searchUntil := time.Now().Add(maxSearchTime)
	refineCtx, cancel := context.WithTimeout(ctx, maxEstimateTime)
	defer cancel()

	// Most keys are usually under the default root. Opening it directly saves a walk over all of them for each
	// directory on the way.
	top := []region{{directory: directory, from: directory, to: prefixEnd(directory)}}
	if directory == "" {
		const root = kubernetes.DefaultRoot
		top = []region{{to: root}, {directory: root, from: root, to: prefixEnd(root)}, {from: prefixEnd(root)}}
	}

	var regions []region
	for _, r := range top {
		children, err := e.split(ctx, r, searchUntil)
		if err != nil {
			return nil, err
		}
		regions = append(regions, children...)
	}

	regions, err := e.search(refineCtx, regions, searchUntil)
	if err != nil {
		return nil, err
	}
	return regions, e.sample(refineCtx, regions)
}

// search replaces directories with their contents, largest first, until it reaches a limit or ctx is done.
func (e *estimator) search(ctx context.Context, regions []region, until time.Time) ([]region, error) {
	for e.api.requests < maxSearchRequests && time.Now().Before(until) {
		slices.SortFunc(regions, func(a, b region) int { return cmp.Compare(b.bytes(), a.bytes()) })
		i := slices.IndexFunc(regions, func(r region) bool { return r.canSplit })
		if i < 0 {
			break
		}

		children, err := e.split(ctx, regions[i], time.Now().Add(maxDirectoryTime))
		if isOver(ctx) {
			break
		}
		if err != nil {
			return nil, err
		}
		regions = slices.Replace(regions, i, i+1, children...)
	}
	return regions, nil
}

// sample reads more values, one page from each region in turn, until it has read them all, reaches a limit, or
// ctx is done.
func (e *estimator) sample(ctx context.Context, regions []region) error {
	var queue []*region
	for i := range regions {
		if regions[i].isSampled() {
			queue = append(queue, &regions[i])
		}
	}
	slices.SortStableFunc(queue, func(a, b *region) int { return cmp.Compare(b.keys, a.keys) })

	var bytesRead int64
	for requests := 0; len(queue) > 0 && requests < maxSampleRequests && bytesRead < maxSampleBytes; requests++ {
		r := queue[0]
		queue = queue[1:]

		before := r.bytesRead
		err := e.readPage(ctx, r)
		switch {
		case isOver(ctx):
			return nil
		case etcd.IsTooLarge(err) && r.pageSize > minPageValues:
			r.pageSize = minPageValues
			bytesRead += maxSampleBytes / 4 // the size of the response is unknown
		case err != nil:
			return err
		}
		bytesRead += r.bytesRead - before

		// etcd walks the rest of the region for every page, so a large region gets only one.
		if r.isSampled() && r.keys <= maxWindowKeys && r.valuesRead < maxRegionValues {
			queue = append(queue, r)
		}
	}
	return nil
}

// isOver reports whether ctx is done. A request can fail at the deadline just before ctx.Err reports it.
func isOver(ctx context.Context) bool {
	deadline, _ := ctx.Deadline()
	return ctx.Err() != nil || !time.Now().Before(deadline)
}

// split divides a directory into regions.
func (e *estimator) split(ctx context.Context, parent region, until time.Time) ([]region, error) {
	s := &scan{api: e, prefix: parent.directory, partsLeft: maxDirectoryParts, pageSize: 1, groupsUntil: until}
	root := parent.root
	if parent.directory == kubernetes.DefaultRoot {
		root = parent.directory
		events := kubernetes.EventsPrefix(root) // in a span of their own, the events are walked only once
		s.splitPoints = append(splitPointsOf(root), events, prefixEnd(events))
		slices.Sort(s.splitPoints)
	}
	if err := s.explore(ctx, parent.from, parent.to); err != nil {
		return nil, err
	}

	// If the scan reached a limit, cover the remaining keys with one part that is never opened.
	if s.ungroupedKeys > 0 {
		rest := part{from: parent.from, to: parent.to, leaf: true}
		if len(s.parts) > 0 {
			rest.from = s.parts[len(s.parts)-1].to
		}
		s.parts = append(s.parts, rest)
	}

	suggestsRoot := func(p part) bool { return p.group == kubernetes.Namespaces || p.group == kubernetes.Events }
	if root == "" && slices.ContainsFunc(s.parts, suggestsRoot) {
		found, err := isRoot(ctx, e.api, parent.directory)
		if err != nil {
			return nil, err
		}
		if found {
			root = parent.directory
		}
	}

	var children []region
	for _, p := range s.parts {
		child, err := e.count(ctx, p.from, p.to)
		if err != nil {
			return nil, err
		}

		child.root = root
		child.directory = parent.directory
		if !p.leaf {
			child.directory += p.group + "/"

			// If the first keys are not in a subdirectory, assume that the directory is flat and leave it
			// unopened because opening it would list its keys. The exception is "/".
			isNested := func(key string) bool { return strings.Contains(strings.TrimPrefix(key, child.directory), "/") }
			child.canSplit = isNested(child.firstKey) || isNested(child.lastKey) || child.directory == "/"
		}
		children = append(children, child)
	}
	return children, nil
}

// Range implements API for the scans in split. Counting a directory, reading its first values, and opening it
// would each make etcd walk all of its keys, so one request serves all three.
func (e *estimator) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	if req.Limit > 1 {
		req.Limit = min(req.Limit, maxPageValues)
		return e.api.Range(ctx, req)
	}

	r, err := e.count(ctx, string(req.From), string(req.To))
	response := etcd.RangeResponse{Count: r.keys}
	if r.valuesRead > 0 {
		response.Keys = []etcd.KeyValue{{Key: []byte(r.firstKey)}}
	}
	return response, err
}

// count returns a span as a region whose keys have been counted and whose first values have been read.
func (e *estimator) count(ctx context.Context, from, to string) (region, error) {
	if r, ok := e.counted[[2]string{from, to}]; ok {
		return r, nil
	}

	r := region{from: from, to: to, pageSize: minPageValues}
	if err := e.readPage(ctx, &r); err != nil {
		return region{}, err
	}
	e.counted[[2]string{from, to}] = r
	return r, nil
}

// readPage reads a region's next values and updates its number of keys.
func (e *estimator) readPage(ctx context.Context, r *region) error {
	from := r.from
	if r.valuesRead > 0 {
		from = r.lastKey + "\x00"
	}
	response, err := e.api.Range(ctx, etcd.RangeRequest{Span: spanOf(from, r.to), Limit: r.pageSize})
	if err != nil {
		return err
	}
	r.keys = r.valuesRead + response.Count

	var pageBytes int64
	for _, kv := range response.Keys {
		r.lastKey = string(kv.Key)
		r.firstKey = cmp.Or(r.firstKey, r.lastKey)
		pageBytes += int64(len(kv.Key) + len(kv.Value) + recordOverhead)
		e.trackLargest(Object{Key: r.lastKey, Bytes: int64(len(kv.Value))})
	}

	values := int64(len(response.Keys))
	r.valuesRead += values
	r.bytesRead += pageBytes
	r.pageSize = min(max(targetPageBytes*values/max(pageBytes, 1), minPageValues), maxPageValues)
	return nil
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
