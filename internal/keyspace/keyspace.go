// SPDX-License-Identifier: Apache-2.0

// Package keyspace counts the keys below a prefix, in total and by group. A group is
// the path segment after the prefix: a resource below /registry/, a namespace below
// /registry/events/.
//
// For a Range request, etcd walks its index over the whole span, regardless of the limit, and blocks
// writers while it does: 20,000 keys take 5 ms, and a million take 0.26 s. A scan therefore counts one
// group at a time, and pauses after each large group for as long as the request took.
package keyspace

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	// fewKeys is how many keys etcd walks in about the time that an empty request takes.
	fewKeys = 1500
	// maxWindowKeys is the most keys that one request should walk. Larger groups are split.
	maxWindowKeys = 20_000
	// maxParts limits the parts, and thus the requests, per scan. Any remaining keys only count toward
	// the total.
	maxParts = 20_000
	// maxPageKeys is how many keys one request lists when they are directly below the prefix.
	maxPageKeys = 1000
	// maxSplitLength is how many bytes after the prefix are considered when a span is split. Kubernetes keys
	// are shorter.
	maxSplitLength = 400
)

// API is the part of etcd.Client that this package uses.
type API interface {
	Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error)
}

// Group is a path segment and the number of keys below it.
type Group struct {
	Name []byte
	Keys int64
}

// Result is the outcome of a scan.
type Result struct {
	Keys        int64   // total number of keys below the prefix
	Groups      []Group // the largest groups, in descending order
	Leaf        int64   // keys directly below the prefix
	Other       int64   // keys that are in neither Groups nor Leaf
	TotalGroups int     // number of groups, including those not in Groups

	Requests    int
	RequestTime time.Duration // total duration of the requests
}

// Counter counts the keys below one prefix, and reuses what it learned in the previous scan. It is not
// safe for concurrent use.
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

// Scan counts the keys. Each scan may use a different member. If it fails, the Counter is unchanged, and only
// Requests and RequestTime are set in the result.
func (c *Counter) Scan(ctx context.Context, api API) (Result, error) {
	s := &scan{api: api, prefix: c.prefix, partsLeft: maxParts - len(c.parts), pageSize: 1}
	if len(c.parts) == 0 {
		s.splitPoints = splitPointsOf(c.prefix)
	}

	var err error
	if c.scanned {
		err = s.run(ctx, c.prefix, c.parts)
	} else {
		err = s.runInitial(ctx)
	}
	if err != nil {
		cost := Result{Requests: s.requests, RequestTime: s.requestTime}
		return cost, fmt.Errorf("count keys below %q: %w", s.prefix, err)
	}

	c.parts = s.parts
	c.scanned = true
	return s.result(c.maxGroups), nil
}

// FindRoot searches the parent directory for the prefix of a Kubernetes API server, such as OpenShift's
// /kubernetes.io/ or a custom /k8s/prod/. It returns an empty string if there is none.
func FindRoot(ctx context.Context, api API, parent string) (string, error) {
	const maxCandidates = 20 // only the subdirectories with the most keys are checked
	top, err := New(parent, maxCandidates).Scan(ctx, api)
	if err != nil {
		return "", err
	}

	for _, g := range top.Groups {
		root := parent + string(g.Name) + "/"
		for _, prefix := range []string{kubernetes.NamespacesPrefix(root), kubernetes.EventsPrefix(root)} {
			r, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), CountOnly: true})
			if err != nil || r.Count > 0 {
				return root, err
			}
		}

		if parent == "/" { // descend only one level, because --etcd-prefix rarely has more than two segments
			if deeper, err := FindRoot(ctx, api, root); err != nil || deeper != "" {
				return deeper, err
			}
		}
	}
	return "", nil
}

// result adds up the parts of each group, and lists the maxGroups largest groups.
func (s *scan) result(maxGroups int) Result {
	r := Result{Keys: s.ungroupedKeys, Requests: s.requests, RequestTime: s.requestTime}
	groups := map[string]int64{}
	for _, p := range s.parts {
		r.Keys += p.keys
		if p.leaf {
			r.Leaf += p.keys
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

	r.Other = r.Keys - r.Leaf
	for _, g := range r.Groups {
		r.Other -= g.Keys
	}
	return r
}
