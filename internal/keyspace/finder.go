// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// Finder finds out what a cluster stores when a prefix has no keys. It remembers what it has learned,
// so that it can be asked after every scan. It is safe for concurrent use, and its zero value is ready.
type Finder struct {
	mu       sync.Mutex
	root     string
	parts    []part // of all keys
	searched int64  // keys at the last search for an unusual root
}

// Root returns the prefix of a Kubernetes API server. If there is none, it returns the result of Keys.
func (f *Finder) Root(ctx context.Context, api API) (root string, keys int64, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.root == "" {
		f.root, err = usualRoot(ctx, api, namespacesOf)
	}
	if f.root != "" || err != nil {
		return f.root, 0, err
	}

	if keys, err = f.count(ctx, api); err != nil {
		return "", 0, err
	}

	// This search walks whole directories, so it is repeated only when the keys have doubled.
	f.searched = min(f.searched, keys)
	if keys <= 2*f.searched {
		return "", keys, nil
	}

	root, err = usualRoot(ctx, api, allOf) // an etcd only for events has no namespaces
	if root == "" && err == nil {
		root, err = Root(ctx, api, "/")
	}
	if err != nil {
		return "", 0, err
	}

	f.root = root
	f.searched = keys
	if root != "" {
		return root, 0, nil
	}
	return "", keys, nil
}

// Keys counts all keys, except for the bookkeeping of the API server and of the remediator.
func (f *Finder) Keys(ctx context.Context, api API) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count(ctx, api)
}

func (f *Finder) count(ctx context.Context, api API) (int64, error) {
	s := &scan{api: api, search: maxParts - len(f.parts), page: 1, totalOnly: true}
	if len(f.parts) == 0 {
		s.cuts = cutsOf(append(kubernetes.DefaultRoots(), "", "/", kubernetes.EventsPrefix(kubernetes.DefaultRoot))...)
	}
	if err := s.run(ctx, "", f.parts); err != nil {
		return 0, fmt.Errorf("count all keys: %w", err)
	}
	f.parts = s.parts

	keys := s.result(0).Keys
	for _, prefix := range []string{kubernetes.CompactRevisionKey, "/etcdops/"} {
		answer, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), CountOnly: true})
		if err != nil {
			return 0, fmt.Errorf("count all keys: %w", err)
		}
		keys -= answer.Count
	}
	return max(keys, 0), nil
}

// usualRoot returns the first of the usual roots that has keys between any two of its bounds, or nothing.
func usualRoot(ctx context.Context, api API, boundsOf func(root string) []string) (string, error) {
	s := &scan{api: api}
	for _, root := range kubernetes.DefaultRoots() {
		bounds := boundsOf(root)
		for i := range len(bounds) - 1 {
			n, _, err := s.look(ctx, bounds[i], bounds[i+1], 0)
			if err != nil {
				return "", fmt.Errorf("search for keys below %q: %w", root, err)
			}
			if n > 0 {
				return root, nil
			}
		}
	}
	return "", nil
}

func namespacesOf(root string) []string {
	namespaces := kubernetes.NamespacesPrefix(root)
	return []string{namespaces, endOf(namespaces)}
}

func allOf(root string) []string {
	return slices.Concat([]string{root}, cutsOf(root, kubernetes.EventsPrefix(root)), []string{endOf(root)})
}
