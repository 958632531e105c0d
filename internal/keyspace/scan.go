// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// part is a span of keys that is counted with one request. The gaps between parts had no keys in the last scan.
type part struct {
	from  string
	to    string // exclusive; empty if there is no upper bound
	group string
	leaf  bool // whether the keys are directly under the prefix instead of in a group
	keys  int64
}

// scan holds the state of one pass over the keys under a prefix.
type scan struct {
	api           API
	prefix        string
	parts         []part
	partsLeft     int   // how many more parts the scan may add
	pageSize      int64 // keys to list per request; 1 except among keys directly under the prefix
	ungroupedKeys int64 // keys that are in no part because partsLeft reached zero or time ran out

	splitPoints []string // sorted keys at which an unknown span is divided before it is searched
	totalOnly   bool     // count the keys without identifying groups

	groupsUntil time.Time // if set, the keys that remain at this time count only toward the total
}

func (s *scan) isLate() bool { return !s.groupsUntil.IsZero() && time.Now().After(s.groupsUntil) }

// splitPointsOf returns keys at which to divide directories whose contents are still unknown. The letters
// separate the large Kubernetes resources: configmaps, events, pods, replicasets, and secrets.
func splitPointsOf(directories ...string) []string {
	var points []string
	for _, directory := range directories {
		points = append(points, prefixEnd(directory)) // a span that ends with its group is walked only once
		for _, letter := range "defmpqs" {
			points = append(points, directory+string(letter))
		}
	}
	slices.Sort(points)
	return points
}

// runInitial performs the initial scan. Because most Kubernetes keys are events, runInitial lists the
// namespaces and counts the events in each. Discovering the namespaces from the event keys would take
// several requests per namespace, and a single request for all events could time out.
func (s *scan) runInitial(ctx context.Context) error {
	root, _ := kubernetes.RootOfEvents(s.prefix)
	known, err := s.eventParts(ctx, root)
	if err != nil {
		return err
	}

	if len(known) == 0 {
		if s.prefix == root { // an etcd that stores only events has no namespaces
			s.splitPoints = splitPointsOf(root, kubernetes.EventsPrefix(root))
		}
		return s.run(ctx, s.prefix, nil)
	}

	if err := s.explore(ctx, s.prefix, known[0].from); err != nil {
		return err
	}
	return s.run(ctx, known[0].from, known)
}

// eventParts lists the namespaces under root and returns sorted parts that cover their events.
func (s *scan) eventParts(ctx context.Context, root string) ([]part, error) {
	namespacesPrefix := kubernetes.NamespacesPrefix(root)
	_, keys, err := s.query(ctx, namespacesPrefix, prefixEnd(namespacesPrefix), maxParts)
	if err != nil && !errors.Is(err, etcd.ErrPermissionDenied) { // the user may be allowed to read only events
		return nil, err
	}

	var parts []part
	for _, key := range keys {
		namespace := key[len(namespacesPrefix):]
		parts = append(parts, s.partUnder(kubernetes.EventsPrefix(root)+namespace+"/"))
	}

	// Events sort differently from namespaces: "kube-system/" comes before "kube/".
	slices.SortFunc(parts, func(a, b part) int { return strings.Compare(a.from, b.from) })
	if s.prefix != root {
		return parts, nil
	}

	// When the root is scanned, all events are in one group, so each request can count several namespaces.
	const maxRequests = 100
	namespacesPerRequest := len(parts)/maxRequests + 1
	var merged []part
	for chunk := range slices.Chunk(parts, namespacesPerRequest) {
		merged = append(merged, part{from: chunk[0].from, to: chunk[len(chunk)-1].to, group: chunk[0].group})
	}
	return merged, nil
}

// run recounts the known parts and searches the gaps around them for new groups. Keys before from are
// skipped.
func (s *scan) run(ctx context.Context, from string, known []part) error {
	for _, p := range known {
		if s.isLate() {
			break
		}
		if err := s.recount(ctx, from, p); err != nil {
			return err
		}
		if p.to == "" { // the part extends to the end of the keyspace
			return nil
		}
		from = p.to
	}
	return s.explore(ctx, from, prefixEnd(s.prefix))
}

// recount counts the keys in a known part, as well as any new keys between gapStart and the part.
func (s *scan) recount(ctx context.Context, gapStart string, p part) error {
	n, keys, err := s.query(ctx, gapStart, p.to, 1)
	if err != nil || n == 0 {
		return err
	}

	if keys[0] < p.from { // the gap has new keys, so count the gap and the part separately
		if err := s.explore(ctx, gapStart, p.from); err != nil {
			return err
		}
		if n, keys, err = s.query(ctx, p.from, p.to, 1); err != nil || n == 0 {
			return err
		}
	}

	// A new group may have appeared among the keys directly under the prefix. List those keys again if
	// their number has changed or if they fit in one page.
	needsListing := n != p.keys || n <= maxPageKeys
	if p.leaf && needsListing {
		return s.findGroups(ctx, p.from, p.to, n, keys)
	}

	isNew := p.keys == 0
	p.keys = n
	if isNew { // leave splitting to the next scan so that the first result is not delayed
		s.add(p)
		return nil
	}
	return s.split(ctx, p, keys[0])
}

// split divides p, where possible, into parts of at most maxWindowKeys keys, which later scans count
// separately. first is the first key in p.
func (s *scan) split(ctx context.Context, p part, first string) error {
	isKeyTooLong := len(first) > len(s.prefix)+maxSplitLength
	canSplit := s.partsLeft > 0 && !isKeyTooLong
	if p.keys <= maxWindowKeys || !canSplit {
		s.add(p)
		return nil
	}

	// visit derives its subspans from the start key, so start right after a key that exists.
	s.partsLeft--
	afterFirst := first + "\x00"
	s.add(part{from: p.from, to: afterFirst, group: p.group, leaf: p.leaf, keys: 1})

	splitWindow := func(ctx context.Context, from, to string, n int64, keys []string) error {
		if n == 0 {
			return nil
		}
		return s.split(ctx, part{from: from, to: to, group: p.group, leaf: p.leaf, keys: n}, keys[0])
	}
	return s.visit(ctx, afterFirst, p.to, p.keys-1, maxWindowKeys, splitWindow)
}

// explore finds the groups in a span whose contents are unknown.
func (s *scan) explore(ctx context.Context, from, to string) error {
	for _, point := range s.splitPoints {
		if from < point && before(point, to) {
			if err := s.explore(ctx, from, point); err != nil {
				return err
			}
			from = point
		}
	}

	n, keys, err := s.query(ctx, from, to, s.pageSize)
	if err != nil {
		return err
	}
	return s.findGroups(ctx, from, to, n, keys)
}

// findGroups finds the groups in a span that contains n keys. The keys slice holds the span's first few keys.
func (s *scan) findGroups(ctx context.Context, from, to string, n int64, keys []string) error {
	for n > 0 {
		s.partsLeft--
		if s.partsLeft < 0 || s.isLate() {
			s.ungroupedKeys += n
			return nil
		}

		p := s.partOf(keys)
		p.from = max(p.from, from)
		if !before(p.to, to) { // the part contains all remaining keys
			p.to = to
			p.keys = n
			s.add(p)
			return nil
		}

		var err error
		if p.leaf { // more keys directly under the prefix are likely to follow
			s.pageSize = maxPageKeys
		} else {
			s.pageSize = 1
			if p.keys, _, err = s.query(ctx, p.from, p.to, 0); err != nil {
				return err
			}
		}
		s.add(p)

		from = p.to
		n -= p.keys
		if n > fewKeys { // avoid walking all remaining keys once per group
			return s.visit(ctx, from, to, n, fewKeys, s.findGroups)
		}
		if n, keys, err = s.query(ctx, from, to, s.pageSize); err != nil {
			return err
		}
	}
	return nil
}

// visitor handles a span that contains n keys. The keys slice holds the span's first few keys.
type visitor func(ctx context.Context, from, to string, n int64, keys []string) error

// visit divides a span of n keys into short subspans and calls handle for each subspan. Once at most
// maxFinalKeys keys remain, a single subspan covers them all.
func (s *scan) visit(ctx context.Context, from, to string, n, maxFinalKeys int64, handle visitor) error {
	step := 1
	for before(from, to) {
		end := to
		if n > maxFinalKeys {
			end, step = s.subspanEnd(from, to, step)
		}

		found, keys, err := s.query(ctx, from, end, s.pageSize)
		if err != nil {
			return err
		}
		if err := handle(ctx, from, end, found, keys); err != nil {
			return err
		}

		from = end
		if found > 0 { // the step only grows while the subspans are empty
			n -= found
			step = 1
		}
	}
	return nil
}

// subspanEnd returns the end of a short subspan at the start of [from, to), along with the step for the
// next call.
//
// The subspan normally covers the keys that share all but the last byte of from. For example, a subspan
// that starts at "abc" ends at "ac", and the next ends at "b". If that would cover the whole span, the end
// is instead computed by adding step to the last byte of from, and the step doubles. Bisection would be
// slower: it needs eight requests for each byte that the keys have in common, and each request walks all
// the keys.
func (s *scan) subspanEnd(from, to string, step int) (end string, nextStep int) {
	stem := from[:min(len(from)-1, len(s.prefix)+maxSplitLength)]
	end = prefixEnd(stem)
	if !before(end, to) {
		lastByte := min(int(from[len(stem)])+step, 0xff)
		end = stem + string([]byte{byte(lastByte)})
		step *= 2
	}

	isInsideSpan := from < end && before(end, to)
	if !isInsideSpan { // the span cannot be divided any further
		return to, step
	}
	return end, step
}

// partOf returns the part that starts with keys[0]. The part is either a group, which has yet to be
// counted, or the leading run of keys that are directly under the prefix.
func (s *scan) partOf(keys []string) part {
	if s.totalOnly {
		// The part covers the rest of the span. Using the first byte as its group keeps add from merging
		// parts that are far apart.
		return part{from: keys[0], group: keys[0][:1]}
	}

	if name, _, nested := strings.Cut(keys[0][len(s.prefix):], "/"); nested {
		return s.partUnder(s.prefix + name + "/")
	}

	leafKeys := 1
	for leafKeys < len(keys) && !strings.Contains(keys[leafKeys][len(s.prefix):], "/") {
		leafKeys++
	}
	afterLast := keys[leafKeys-1] + "\x00"
	return part{from: keys[0], to: afterLast, leaf: true, keys: int64(leafKeys)}
}

// partUnder returns the part that contains all keys under a directory.
func (s *scan) partUnder(directory string) part {
	group, _, _ := strings.Cut(directory[len(s.prefix):], "/")
	return part{from: directory, to: prefixEnd(directory), group: group}
}

// add appends p to s.parts. If p and the previous part are in the same group and together have at most
// maxWindowKeys keys, they are merged.
func (s *scan) add(p part) {
	if p.keys == 0 {
		return
	}

	if len(s.parts) > 0 {
		last := &s.parts[len(s.parts)-1]
		sameGroup := last.leaf == p.leaf && last.group == p.group
		fitsInWindow := last.keys+p.keys <= maxWindowKeys
		if sameGroup && fitsInWindow {
			last.to = p.to
			last.keys += p.keys
			return
		}
	}
	s.parts = append(s.parts, p)
}

// query returns the number of keys in a span and up to limit of those keys.
func (s *scan) query(ctx context.Context, from, to string, limit int64) (int64, []string, error) {
	req := etcd.RangeRequest{Span: spanOf(from, to), Limit: limit, KeysOnly: limit > 0, CountOnly: limit == 0}
	response, err := s.api.Range(ctx, req)
	if err != nil {
		return 0, nil, err
	}

	var keys []string
	for _, kv := range response.Keys {
		keys = append(keys, string(kv.Key))
	}

	// Callers index into the keys and continue from them, so reject a response that contradicts itself.
	keysMissing := limit > 0 && response.Count > 0 && len(keys) == 0
	tooManyKeys := int64(len(keys)) > response.Count
	if keysMissing || tooManyKeys || !isSortedWithin(keys, from, to) {
		return 0, nil, fmt.Errorf("inconsistent range response with %d keys and a count of %d", len(keys), response.Count)
	}
	return response.Count, keys, nil
}

// spanOf returns the span between two keys, where "" stands for the start or the end of the keyspace.
func spanOf(from, to string) etcd.Span {
	span := etcd.Span{From: []byte(from), To: []byte(to)}
	if from == "" { // etcd rejects an empty key
		span.From = []byte{0}
	}
	if to == "" {
		span.To = etcd.NoEnd
	}
	return span
}

// isSortedWithin reports whether keys are sorted and all lie in the given span.
func isSortedWithin(keys []string, from, to string) bool {
	if len(keys) == 0 {
		return true
	}
	return slices.IsSorted(keys) && keys[0] >= from && before(keys[len(keys)-1], to)
}

// prefixEnd returns the exclusive upper bound of the keys with a prefix, or "" if there is no such bound.
func prefixEnd(prefix string) string {
	if end := etcd.PrefixSpan(prefix).To; !bytes.Equal(end, etcd.NoEnd) {
		return string(end)
	}
	return ""
}

// before reports whether a is less than b, where "" stands for the end of the keyspace.
func before(a, b string) bool {
	if a == "" {
		return false
	}
	return b == "" || a < b
}
