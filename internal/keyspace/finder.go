// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// maxRootSearchTime limits a Finder's search, which is slow if another application has many directories.
const maxRootSearchTime = 6 * time.Second

// Finder examines a cluster whose configured prefix has no keys. It remembers what it has found, so it is cheap
// enough to use after every scan. A Finder is safe for concurrent use, and the zero value is ready to use.
type Finder struct {
	mu       sync.Mutex
	root     string
	searched bool

	parts      []part // from the last count of all keys
	fewestKeys int64  // the lowest count since the last search
}

// Root returns the result of FindRoot. Because the search walks whole directories, it is repeated only if it
// has found nothing and CountKeys has since seen the number of keys more than double.
func (f *Finder) Root(ctx context.Context, api API) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.root != "" || f.searched {
		return f.root, nil
	}

	searchCtx, cancel := context.WithTimeout(ctx, maxRootSearchTime)
	defer cancel()

	root, err := FindRoot(searchCtx, api)
	if err != nil && !isOver(searchCtx) {
		return "", err
	}

	f.root = root
	f.searched = true
	f.fewestKeys = math.MaxInt64
	return root, nil
}

// CountKeys counts all keys except the API server's compact_rev_key and the remediator's keys under /etcdops/.
func (f *Finder) CountKeys(ctx context.Context, api API) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	s := &scan{api: &pacer{api: api}, partsLeft: maxParts - len(f.parts), pageSize: 1, totalOnly: true}
	if len(f.parts) == 0 {
		s.splitPoints = splitPointsOf("", "/", kubernetes.DefaultRoot, kubernetes.EventsPrefix(kubernetes.DefaultRoot))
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
		keys = max(keys-response.Count, 0)
	}

	f.fewestKeys = min(f.fewestKeys, keys)
	if keys > 2*f.fewestKeys {
		f.searched = false
	}
	return keys, nil
}

// FindRoot returns the prefix under which a Kubernetes API server stores its objects, or "" if there is none.
// Its errors contain no part of any key.
func FindRoot(ctx context.Context, api API) (string, error) {
	paced := &pacer{api: api}

	// If /registry/ is in use, any other root belongs to another Kubernetes cluster. Count the namespaces
	// first because that is cheaper than counting all keys.
	for _, prefix := range []string{kubernetes.NamespacesPrefix(kubernetes.DefaultRoot), kubernetes.DefaultRoot} {
		response, err := paced.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), CountOnly: true})
		if err != nil {
			return "", err
		}
		if response.Count > 0 {
			return kubernetes.DefaultRoot, nil
		}
	}
	return findRootUnder(ctx, paced, "/")
}

// findRootUnder searches a directory for a root such as /kubernetes.io/ or /k8s/prod/.
func findRootUnder(ctx context.Context, api *pacer, parent string) (string, error) {
	const maxCandidates = 20 // only the subdirectories with the most keys are checked
	top, err := New(parent, maxCandidates).Scan(ctx, api.api)
	if err != nil {
		return "", errors.Unwrap(err) // without the name of the directory
	}

	for _, g := range top.Groups {
		root := parent + string(g.Name) + "/"
		found, err := isRoot(ctx, api, root)
		if err != nil {
			return "", err
		}
		if found {
			return root, nil
		}

		// Descend only one level because --etcd-prefix rarely has more than two segments.
		if parent == "/" {
			if deeper, err := findRootUnder(ctx, api, root); err != nil || deeper != "" {
				return deeper, err
			}
		}
	}
	return "", nil
}

// isRoot reports whether an API server stores its objects under directory. Any application may have directories
// named namespaces and events, so only a value is evidence. An etcd that stores only events has no namespaces.
func isRoot(ctx context.Context, api API, directory string) (bool, error) {
	for _, prefix := range []string{kubernetes.NamespacesPrefix(directory), kubernetes.EventsPrefix(directory)} {
		response, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), Limit: 1})
		if err != nil {
			return false, err
		}

		for _, kv := range response.Keys {
			if kubernetes.IsCoreObject(strings.TrimPrefix(string(kv.Key), prefix), kv.Value) {
				return true, nil
			}
		}
	}
	return false, nil
}
