// SPDX-License-Identifier: Apache-2.0

// Package keyspace counts the keys under a prefix, in total and by group. A group is the path segment after
// the prefix, such as a resource under /registry/ or a namespace under /registry/events/.
//
// For a Range request, etcd walks its index over the whole span, regardless of the limit, and blocks
// writers in the meantime. Walking 20,000 keys takes 5 ms, and walking a million takes 0.26 s. A scan
// therefore counts one group at a time and pauses after each large group.
package keyspace

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// fewKeys is the size of a cheap span. Walking this many keys takes etcd about as long as serving an
	// empty request.
	fewKeys = 1500
	// maxWindowKeys is the most keys that one request should walk. Larger groups are split.
	maxWindowKeys = 20_000
	// maxParts limits the number of parts, and thus of requests, per scan. Keys beyond the last part count
	// toward the total but not toward any group.
	maxParts = 20_000
	// maxInitialScanTime is how long the first scan looks for groups, so that there is a total soon even with
	// thousands of groups. The next scan finds the remaining groups.
	maxInitialScanTime = 7 * time.Second
	// maxPageKeys is the page size for listing keys that are directly under the prefix.
	maxPageKeys = 1000
	// maxSplitLength is how many bytes after the prefix are considered when a span is split. Kubernetes keys
	// are shorter.
	maxSplitLength = 400
)

// API is the part of etcd.Client that this package uses.
type API interface {
	Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error)
}

// Group is a path segment and the number of keys under it.
type Group struct {
	Name []byte
	Keys int64
}

// Result is the outcome of a scan.
type Result struct {
	Keys        int64   // total number of keys under the prefix
	Groups      []Group // the largest groups, in descending order
	LeafKeys    int64   // keys directly under the prefix
	OtherKeys   int64   // keys that are in neither Groups nor LeafKeys
	TotalGroups int     // number of groups, including those not in Groups

	Requests    int
	RequestTime time.Duration // total duration of the requests
}

// Counter counts the keys under one prefix. Each scan starts from the groups that the previous scan found.
// It is not safe for concurrent use.
type Counter struct {
	prefix    string
	maxGroups int    // limit for Result.Groups
	parts     []part // from the last complete scan, in key order
	scanned   bool
}

// New returns a Counter whose results list at most maxGroups groups.
func New(prefix string, maxGroups int) *Counter {
	return &Counter{prefix: prefix, maxGroups: maxGroups}
}

// Scan counts the keys. Each scan may use a different member. If a scan fails, the Counter is unchanged and
// only Requests and RequestTime are set in the result.
func (c *Counter) Scan(ctx context.Context, api API) (Result, error) {
	paced := &pacer{api: api}
	s := &scan{api: paced, prefix: c.prefix, partsLeft: maxParts - len(c.parts), pageSize: 1}
	if len(c.parts) == 0 {
		s.splitPoints = splitPointsOf(c.prefix)
	}

	var err error
	if c.scanned {
		err = s.run(ctx, c.prefix, c.parts)
	} else {
		s.groupsUntil = time.Now().Add(maxInitialScanTime)
		err = s.runInitial(ctx)
	}
	if err != nil {
		cost := Result{Requests: paced.requests, RequestTime: paced.requestTime}
		return cost, fmt.Errorf("count keys under %q: %w", s.prefix, err)
	}

	c.parts = s.parts
	c.scanned = true

	result := s.result(c.maxGroups)
	result.Requests = paced.requests
	result.RequestTime = paced.requestTime
	return result, nil
}

// result adds up the parts of each group and lists the maxGroups largest groups.
func (s *scan) result(maxGroups int) Result {
	r := Result{Keys: s.ungroupedKeys}
	groups := map[string]int64{}
	for _, p := range s.parts {
		r.Keys += p.keys
		if p.leaf {
			r.LeafKeys += p.keys
		} else {
			groups[p.group] += p.keys
		}
	}

	for name, keys := range groups {
		r.Groups = append(r.Groups, Group{Name: []byte(name), Keys: keys})
	}
	slices.SortFunc(r.Groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(b.Keys, a.Keys), strings.Compare(string(a.Name), string(b.Name)))
	})

	r.TotalGroups = len(r.Groups)
	r.Groups = r.Groups[:min(len(r.Groups), maxGroups)]

	r.OtherKeys = r.Keys - r.LeafKeys
	for _, g := range r.Groups {
		r.OtherKeys -= g.Keys
	}
	return r
}
