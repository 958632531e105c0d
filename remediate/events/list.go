// SPDX-License-Identifier: Apache-2.0

// Package events finds the Kubernetes events in etcd and chooses which of them to delete. It only reads.
package events

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	firstPageKeys = 100
	maxPageKeys   = 1000
	pageBytes     = 1 << 20
	maxWalk       = 20_000 // keys in the span of one request
	slowWalk      = 20 * time.Millisecond
)

// FindPrefix returns the prefix of a policy, or its counterpart if the API server stores its objects
// below another root than /registry/, as on OpenShift. A prefix from a flag is never replaced.
func FindPrefix(ctx context.Context, api keyspace.API, policy config.Policy) (string, error) {
	configured := policy.PruneEvents.Prefix
	rest, isDefault := strings.CutPrefix(configured, kubernetes.DefaultRoot)
	if !isDefault || policy.Explicit.EventsPrefix {
		return configured, nil
	}

	// While /registry/ is in use, any other root belongs to another Kubernetes cluster.
	for _, prefix := range []string{kubernetes.NamespacesPrefix(kubernetes.DefaultRoot), kubernetes.DefaultRoot} {
		found, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), CountOnly: true})
		if found.Count > 0 || errors.Is(err, etcd.ErrPermissionDenied) {
			return configured, nil
		}
		if err != nil {
			return "", fmt.Errorf("find the events prefix: %w", err)
		}
	}

	root, err := keyspace.Root(ctx, api, "/")
	if err != nil && !errors.Is(err, etcd.ErrPermissionDenied) {
		return "", fmt.Errorf("find the events prefix: %w", err)
	}
	return cmp.Or(root, kubernetes.DefaultRoot) + rest, nil
}

// Cursor reads the keys below an events prefix in pages. A copy continues from the same position.
//
// Whatever its limit is, a request makes etcd walk its whole span, and writers wait meanwhile. So a
// span ends with a namespace, after more and more of them while pages are short. In a large
// namespace it has only the keys that share their first bytes with the next key: all bytes after a
// page with many keys behind it, and one fewer after each short page.
type Cursor struct {
	prefix   string
	revision int64

	next   []byte   // the first key that was not read; nil at the end
	ends   [][]byte // of the events of each namespace, and of the prefix
	limit  int      // keys per page
	more   int      // additional namespaces per request
	shared int      // bytes that the keys of a span share
}

// NewCursor returns a cursor that reads at a revision; 0: at the newest one.
func NewCursor(prefix string, revision int64) Cursor {
	return Cursor{prefix: prefix, revision: revision, next: []byte(prefix), limit: firstPageKeys}
}

// OtherKeys returns cursors for the keys before and after those below a prefix.
func OtherKeys(prefix string, revision int64) []Cursor {
	span := etcd.PrefixSpan(prefix)
	return []Cursor{
		{revision: revision, next: []byte{0}, ends: [][]byte{span.From}, limit: firstPageKeys},
		{revision: revision, next: span.To, ends: [][]byte{{0xff}}, limit: firstPageKeys},
	}
}

// Done reports whether all keys were read.
func (c *Cursor) Done() bool { return c.next == nil }

// Next returns the next keys with their values, or none at the end. The error is
// etcd.ErrCompacted if the revision of the cursor is gone.
func (c *Cursor) Next(ctx context.Context, api keyspace.API) ([]etcd.KeyValue, error) {
	if c.ends == nil {
		c.ends = namespaceEnds(ctx, api, c.prefix)
	}

	for !c.Done() {
		keys, err := c.readSpan(ctx, api)
		switch {
		case etcd.IsTooLarge(err) && c.limit > 1:
			c.limit = max(c.limit/10, 1)
		case err != nil:
			return nil, fmt.Errorf("list keys: %w", err)
		case len(keys) > 0:
			c.limit = min(max(int(pageBytes*int64(len(keys))/totalSize(keys)), 1), maxPageKeys)
			return keys, nil
		}
	}
	return nil, nil
}

// Bytes reads all remaining keys and estimates the bytes that they take up in the database.
func (c *Cursor) Bytes(ctx context.Context, api keyspace.API) (total int64, err error) {
	for !c.Done() {
		keys, err := c.Next(ctx, api)
		if err != nil {
			return 0, err
		}
		total += totalSize(keys)
	}
	return total, nil
}

// readSpan sends one request and advances the cursor.
func (c *Cursor) readSpan(ctx context.Context, api keyspace.API) ([]etcd.KeyValue, error) {
	last := len(c.ends) - 1
	end := sort.Search(last, func(i int) bool { return bytes.Compare(c.ends[i], c.next) > 0 })
	end = min(end+c.more, last)

	span := etcd.Span{From: c.next, To: c.ends[end]}
	sharedEnd := etcd.PrefixSpan(string(c.next[:min(c.shared, len(c.next))])).To
	narrowed := c.shared > 0 && bytes.Compare(sharedEnd, span.To) < 0
	if narrowed {
		span.To = sharedEnd
	}

	start := time.Now()
	page, err := api.Range(ctx, etcd.RangeRequest{Span: span, Revision: c.revision, Limit: int64(c.limit)})
	if err != nil {
		return nil, err
	}

	switch {
	case len(page.Keys) == c.limit:
		c.next = append(bytes.Clone(page.Keys[c.limit-1].Key), 0)
		c.more = 0
		if page.Count > maxWalk {
			c.shared = len(c.next)
		}
	case narrowed:
		c.next = span.To
		c.shared--
	case end == last:
		c.next = nil
	default:
		c.next = span.To
		c.shared = 0
		c.more = 2*c.more + 1
	}

	if time.Since(start) > slowWalk { // deleted keys are walked, too, until they are compacted
		c.more = 0
	}
	return page.Keys, nil
}

// namespaceEnds returns where the events of each namespace end, if the namespaces can be read, and
// where all of them end.
func namespaceEnds(ctx context.Context, api keyspace.API, prefix string) [][]byte {
	ends := [][]byte{etcd.PrefixSpan(prefix).To}
	root, allNamespaces := kubernetes.RootOfEvents(prefix)
	if !allNamespaces {
		return ends
	}

	namespacesPrefix := kubernetes.NamespacesPrefix(root)
	namespaces, _ := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(namespacesPrefix), KeysOnly: true})
	for _, kv := range namespaces.Keys {
		name := strings.TrimPrefix(string(kv.Key), namespacesPrefix)
		ends = append(ends, etcd.PrefixSpan(prefix+name+"/").To)
	}

	slices.SortFunc(ends, bytes.Compare)
	return ends
}
