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

// Finder examines a cluster whose configured prefix has no keys. It looks for a Kubernetes prefix or counts
// all keys, and it caches the results, so it is cheap enough to use after every scan. A Finder is safe for
// concurrent use, and the zero value is ready to use.
type Finder struct {
	mu               sync.Mutex
	root             string
	parts            []part // from the last count of all keys
	keysAtLastSearch int64  // number of keys when a custom root was last searched for
}

// Root returns the prefix of a Kubernetes API server. If no such prefix is found, Root instead returns the
// number of keys, as counted by CountKeys.
func (f *Finder) Root(ctx context.Context, api API) (root string, keys int64, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.root == "" {
		if f.root, err = findDefaultRoot(ctx, api, namespaceBounds); err != nil {
			return "", 0, err
		}
	}
	if f.root != "" {
		return f.root, 0, nil
	}

	if keys, err = f.count(ctx, api); err != nil {
		return "", 0, err
	}

	// The following search walks whole directories, so it is repeated only when the number of keys has more
	// than doubled from its lowest value since the last search.
	f.keysAtLastSearch = min(f.keysAtLastSearch, keys)
	if keys <= 2*f.keysAtLastSearch {
		return "", keys, nil
	}

	if root, err = searchAllRoots(ctx, api); err != nil {
		return "", 0, err
	}

	f.root = root
	f.keysAtLastSearch = keys
	if root != "" {
		return root, 0, nil
	}
	return "", keys, nil
}

// CountKeys counts all keys except the API server's compact_rev_key and the remediator's keys under /etcdops/.
func (f *Finder) CountKeys(ctx context.Context, api API) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count(ctx, api)
}

// count implements CountKeys. The caller must hold f.mu.
func (f *Finder) count(ctx context.Context, api API) (int64, error) {
	s := &scan{api: &pacer{api: api}, partsLeft: maxParts - len(f.parts), pageSize: 1, totalOnly: true}
	if len(f.parts) == 0 {
		directories := append(kubernetes.DefaultRoots(), "", "/", kubernetes.EventsPrefix(kubernetes.DefaultRoot))
		s.splitPoints = splitPointsOf(directories...)
	}
	if err := s.run(ctx, "", f.parts); err != nil {
		return 0, fmt.Errorf("count all keys: %w", err)
	}
	f.parts = s.parts

	keys := s.result(0).Keys
	for _, prefix := range []string{kubernetes.CompactRevisionKey, "/etcdops/"} {
		response, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), CountOnly: true})
		if err != nil {
			return 0, fmt.Errorf("count all keys: %w", err)
		}
		keys -= response.Count
	}
	return max(keys, 0), nil
}

// searchAllRoots returns the first default root that has any keys, falling back to a search for a custom
// root. It returns an empty string if no root is found.
func searchAllRoots(ctx context.Context, api API) (string, error) {
	// Check all keys under the default roots because an etcd that stores only events has no namespaces.
	root, err := findDefaultRoot(ctx, api, allKeyBounds)
	if err != nil || root != "" {
		return root, err
	}
	return FindRoot(ctx, api, "/")
}

// findDefaultRoot returns the first default root that has any keys, or an empty string. boundsOf selects the
// keys to check, with one request for each pair of consecutive bounds.
func findDefaultRoot(ctx context.Context, api API, boundsOf func(root string) []string) (string, error) {
	s := &scan{api: api}
	for _, root := range kubernetes.DefaultRoots() {
		bounds := boundsOf(root)
		for i := range len(bounds) - 1 {
			n, _, err := s.query(ctx, bounds[i], bounds[i+1], 0)
			if err != nil {
				return "", fmt.Errorf("search for keys under %q: %w", root, err)
			}
			if n > 0 {
				return root, nil
			}
		}
	}
	return "", nil
}

// namespaceBounds returns the bounds of the Namespace objects under root.
func namespaceBounds(root string) []string {
	namespaces := kubernetes.NamespacesPrefix(root)
	return []string{namespaces, prefixEnd(namespaces)}
}

// allKeyBounds returns bounds that divide all keys under root into several spans.
func allKeyBounds(root string) []string {
	return slices.Concat([]string{root}, splitPointsOf(root, kubernetes.EventsPrefix(root)), []string{prefixEnd(root)})
}
