// SPDX-License-Identifier: Apache-2.0

// Package events finds the Kubernetes events in etcd and chooses which of them to delete. It never writes to etcd.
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

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	// The first page has firstPageKeys keys. Later pages are sized to hold about targetPageBytes.
	firstPageKeys   = 100
	maxPageKeys     = 1000
	targetPageBytes = 1 << 20

	// If a span contains more than maxSpanKeys keys, subsequent spans are narrowed; see Cursor.
	maxSpanKeys = 20_000
	// If a request takes longer than maxWalkTime, the next span is limited to one namespace.
	maxWalkTime = 20 * time.Millisecond
)

// FindPrefix returns the prefix of the events under the API server's root. If there is no root or permission is
// denied, it returns /registry/events/.
func FindPrefix(ctx context.Context, api keyspace.API) (string, error) {
	root, err := keyspace.FindRoot(ctx, api)
	if err != nil && !errors.Is(err, etcd.ErrPermissionDenied) {
		return "", fmt.Errorf("find the events prefix: %w", err)
	}
	return kubernetes.EventsPrefix(cmp.Or(root, kubernetes.DefaultRoot)), nil
}

// Cursor reads the keys under an events prefix, one page at a time. A copy of a Cursor continues from the same
// position.
//
// etcd walks a request's entire key range (span) regardless of the request's limit, and writers have to wait
// in the meantime. The cursor therefore keeps spans small. A span ends at a namespace boundary and grows to
// cover more namespaces as long as pages are not full. If a span contains more than maxSpanKeys keys, subsequent
// spans cover only the keys that share a prefix with the next unread key. That prefix starts as the whole key
// and shrinks by one byte after each page that is not full.
type Cursor struct {
	prefix   string
	revision int64

	next            []byte   // the first unread key; nil at the end
	ends            [][]byte // where each namespace's events end, followed by the end of the prefix
	limit           int      // keys per page
	extraNamespaces int      // additional namespaces per request
	sharedPrefixLen int      // length of the prefix that the keys in a span share
}

// NewCursor returns a cursor that reads at the given revision. If revision is 0, each page is read at the
// newest revision.
func NewCursor(prefix string, revision int64) Cursor {
	return Cursor{prefix: prefix, revision: revision, next: []byte(prefix), limit: firstPageKeys}
}

// CursorsOutside returns two cursors, for the keys that sort before and after the prefix's key range. Keys that
// start with the byte 0xff are not read.
func CursorsOutside(prefix string, revision int64) []Cursor {
	span := etcd.PrefixSpan(prefix)
	return []Cursor{
		{revision: revision, next: []byte{0}, ends: [][]byte{span.From}, limit: firstPageKeys},
		{revision: revision, next: span.To, ends: [][]byte{{0xff}}, limit: firstPageKeys},
	}
}

// Done reports whether all keys have been read.
func (c *Cursor) Done() bool { return c.next == nil }

// Next returns the next page of keys with their values, or no keys at the end. It returns etcd.ErrCompacted if
// the cursor's revision has been compacted.
func (c *Cursor) Next(ctx context.Context, api keyspace.API) ([]etcd.KeyValue, error) {
	if c.ends == nil {
		c.ends = namespaceEnds(ctx, api, c.prefix)
	}

	for !c.Done() {
		keys, err := c.readSpan(ctx, api)
		switch {
		case etcd.IsTooLarge(err) && c.limit > 1:
			c.limit = max(c.limit/10, 1) // retry with a smaller page
		case err != nil:
			return nil, fmt.Errorf("list keys: %w", err)
		case len(keys) > 0:
			// Size the next page based on the average size of these keys.
			keysPerPage := int(targetPageBytes * int64(len(keys)) / totalSize(keys))
			c.limit = min(max(keysPerPage, 1), maxPageKeys)
			return keys, nil
		}
	}
	return nil, nil
}

// EstimateRemainingBytes reads all remaining keys and estimates how many bytes they take up in the database.
func (c *Cursor) EstimateRemainingBytes(ctx context.Context, api keyspace.API) (total int64, err error) {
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
	span, narrowed, isLast := c.nextSpan()

	start := time.Now()
	page, err := api.Range(ctx, etcd.RangeRequest{Span: span, Revision: c.revision, Limit: int64(c.limit)})
	if err != nil {
		return nil, err
	}

	switch {
	case len(page.Keys) == c.limit: // the span may have more keys, so continue right after the last key read
		c.next = append(bytes.Clone(page.Keys[c.limit-1].Key), 0)
		c.extraNamespaces = 0
		if page.Count > maxSpanKeys {
			c.sharedPrefixLen = len(c.next)
		}
	case narrowed: // the narrowed span is exhausted, so widen the next span
		c.next = span.To
		c.sharedPrefixLen--
	case isLast:
		c.next = nil
	default: // the span's namespaces are exhausted, so read twice as many next time
		c.next = span.To
		c.sharedPrefixLen = 0
		c.extraNamespaces = 2*c.extraNamespaces + 1
	}

	// A span with few keys can still be slow because etcd also walks deleted keys until they are compacted.
	if time.Since(start) > maxWalkTime {
		c.extraNamespaces = 0
	}
	return page.Keys, nil
}

// nextSpan returns the key range for the next request. narrowed reports whether the range is limited to keys
// with a shared prefix, and isLast reports whether it extends to the end of the cursor's keys.
func (c *Cursor) nextSpan() (span etcd.Span, narrowed, isLast bool) {
	// The span covers the rest of the current namespace and the extraNamespaces that follow.
	last := len(c.ends) - 1
	current := sort.Search(last, func(i int) bool { return bytes.Compare(c.ends[i], c.next) > 0 })
	end := min(current+c.extraNamespaces, last)

	if c.sharedPrefixLen > 0 {
		sharedPrefix := c.next[:min(c.sharedPrefixLen, len(c.next))]
		sharedEnd := etcd.PrefixSpan(string(sharedPrefix)).To
		if bytes.Compare(sharedEnd, c.ends[end]) < 0 {
			return etcd.Span{From: c.next, To: sharedEnd}, true, false
		}
	}
	return etcd.Span{From: c.next, To: c.ends[end]}, false, end == last
}

// namespaceEnds returns, in sorted order, the key at which each namespace's events end, followed by the end of
// the prefix. If the namespaces cannot be read, it returns only the end of the prefix.
func namespaceEnds(ctx context.Context, api keyspace.API, prefix string) [][]byte {
	ends := [][]byte{etcd.PrefixSpan(prefix).To}
	root, coversAllNamespaces := kubernetes.RootOfEvents(prefix)
	if !coversAllNamespaces {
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
