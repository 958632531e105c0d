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
	"github.com/etcdops/etcdops/internal/timeutil"
)

// part is a span of keys that one request can count. The gaps between parts were empty when last scanned.
type part struct {
	from  string
	to    string // exclusive; empty if there is no upper bound
	group string
	leaf  bool // contains keys directly below the prefix
	keys  int64
}

// scan is one pass over the prefix.
type scan struct {
	api           API
	prefix        string
	parts         []part
	partsLeft     int   // how many more parts the scan may add
	pageSize      int64 // more than one only for keys directly below the prefix
	ungroupedKeys int64 // counted after partsLeft reached zero

	splitPoints []string // sorted keys at which an unknown span is divided before it is searched
	totalOnly   bool     // count the keys without identifying groups

	requests    int
	requestTime time.Duration
}

// splitPointsOf returns keys at which to divide directories whose contents are still unknown. The letters
// separate the large Kubernetes resources: configmaps, events, pods, replicasets and secrets.
func splitPointsOf(directories ...string) []string {
	var cuts []string
	for _, directory := range directories {
		for _, letter := range "defmpqs" {
			cuts = append(cuts, directory+string(letter))
		}
	}
	slices.Sort(cuts)
	return cuts
}

// runInitial performs the initial scan. Most Kubernetes keys are events, so it lists the namespaces and counts
// the events in each. Searching for the groups would take several requests per namespace, and a single
// request for all events could time out.
func (s *scan) runInitial(ctx context.Context) error {
	root, _ := kubernetes.RootOfEvents(s.prefix)
	namespaces := kubernetes.NamespacesPrefix(root)
	_, keys, err := s.query(ctx, namespaces, prefixEnd(namespaces), maxParts)
	if err != nil && !errors.Is(err, etcd.ErrPermissionDenied) { // the user may only be allowed to read events
		return err
	}

	var known []part
	for _, key := range keys {
		known = append(known, s.partBelow(kubernetes.EventsPrefix(root)+key[len(namespaces):]+"/"))
	}
	// Events sort differently from namespaces: "kube-system/" comes before "kube/".
	slices.SortFunc(known, func(a, b part) int { return strings.Compare(a.from, b.from) })

	if s.prefix == root { // all events are in one group, so each request can count several namespaces
		var merged []part
		for chunk := range slices.Chunk(known, len(known)/100+1) {
			merged = append(merged, part{from: chunk[0].from, to: chunk[len(chunk)-1].to, group: chunk[0].group})
		}
		known = merged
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

// run recounts the known parts, and searches the gaps around them for new groups. It starts at from.
func (s *scan) run(ctx context.Context, from string, known []part) error {
	for _, p := range known {
		if err := s.recount(ctx, from, p); err != nil || p.to == "" {
			return err
		}
		from = p.to
	}
	return s.explore(ctx, from, prefixEnd(s.prefix))
}

// recount counts a known part, and any new keys in the gap before it, which starts at gapStart.
func (s *scan) recount(ctx context.Context, gapStart string, p part) error {
	n, keys, err := s.query(ctx, gapStart, p.to, 1)
	if err != nil || n == 0 {
		return err
	}

	if keys[0] < p.from {
		if err := s.explore(ctx, gapStart, p.from); err != nil {
			return err
		}
		if n, keys, err = s.query(ctx, p.from, p.to, 1); err != nil || n == 0 {
			return err
		}
	}

	// Keys directly below the prefix are listed again if their number has changed, or if that is cheap,
	// because there may be a group among them now.
	needsListing := n != p.keys || n <= pageKeys
	if p.leaf && needsListing {
		return s.findGroups(ctx, p.from, p.to, n, keys)
	}

	isNew := p.keys == 0
	p.keys = n
	if isNew { // splitting would delay the first result
		s.add(p)
		return nil
	}
	return s.split(ctx, p, keys[0])
}

// split divides a part into windows of at most windowKeys keys, which later scans count separately. first
// is the first key in the part.
func (s *scan) split(ctx context.Context, p part, first string) error {
	if p.keys <= windowKeys || s.partsLeft <= 0 || len(first) > len(s.prefix)+maxSplitLength {
		s.add(p)
		return nil
	}

	s.partsLeft--
	afterFirst := first + "\x00"
	s.add(part{from: p.from, to: afterFirst, group: p.group, leaf: p.leaf, keys: 1})

	splitWindow := func(ctx context.Context, from, to string, n int64, keys []string) error {
		if n == 0 {
			return nil
		}
		return s.split(ctx, part{from: from, to: to, group: p.group, leaf: p.leaf, keys: n}, keys[0])
	}
	return s.visit(ctx, afterFirst, p.to, p.keys-1, windowKeys, splitWindow)
}

// explore finds the groups in a span whose contents are unknown.
func (s *scan) explore(ctx context.Context, from, to string) error {
	for _, cut := range s.splitPoints {
		if from < cut && before(cut, to) {
			if err := s.explore(ctx, from, cut); err != nil {
				return err
			}
			from = cut
		}
	}

	n, keys, err := s.query(ctx, from, to, s.pageSize)
	if err != nil {
		return err
	}
	return s.findGroups(ctx, from, to, n, keys)
}

// findGroups finds the groups in a span that contains n keys. keys holds the first few of them.
func (s *scan) findGroups(ctx context.Context, from, to string, n int64, keys []string) error {
	for n > 0 {
		s.partsLeft--
		if s.partsLeft < 0 {
			s.ungroupedKeys += n
			return nil
		}

		p := s.partOf(keys)
		p.from = max(p.from, from)
		if !before(p.to, to) {
			p.to = to
			p.keys = n
			s.add(p)
			return nil
		}

		var err error
		if p.leaf {
			s.pageSize = pageKeys
		} else {
			s.pageSize = 1
			if p.keys, _, err = s.query(ctx, p.from, p.to, 0); err != nil {
				return err
			}
		}
		s.add(p)

		from = p.to
		n -= p.keys
		if n > fewKeys {
			return s.visit(ctx, from, to, n, fewKeys, s.findGroups)
		}
		if n, keys, err = s.query(ctx, from, to, s.pageSize); err != nil {
			return err
		}
	}
	return nil
}

// visitor handles a span that contains n keys. keys holds the first few of them.
type visitor func(ctx context.Context, from, to string, n int64, keys []string) error

// visit passes the n keys of a span to the visitor in short subspans. Once at most lastKeys keys remain,
// the last subspan covers all of them.
//
// The first subspan contains the keys that share all but the last byte with from, the second those that
// share all but the last two, and so on. If such a subspan would include all remaining keys, it advances
// the last byte instead, by one, then two, then four. Bisection would need eight requests for each byte
// that the keys have in common, and each of those would walk all keys.
func (s *scan) visit(ctx context.Context, from, to string, n, lastKeys int64, handle visitor) error {
	for step := 1; before(from, to); {
		end := to
		if n > lastKeys {
			stem := from[:min(len(from)-1, len(s.prefix)+maxSplitLength)]
			if end = prefixEnd(stem); !before(end, to) {
				lastByte := min(int(from[len(stem)])+step, 0xff)
				end = stem + string([]byte{byte(lastByte)})
				step *= 2
			}
			if !before(end, to) || end <= from {
				end = to
			}
		}

		found, keys, err := s.query(ctx, from, end, s.pageSize)
		if err != nil {
			return err
		}
		if err := handle(ctx, from, end, found, keys); err != nil {
			return err
		}

		from = end
		if found > 0 {
			n -= found
			step = 1
		}
	}
	return nil
}

// partOf returns the part that starts with keys[0]. That is either a group, which has yet to be counted,
// or the leading run of keys that are directly below the prefix.
func (s *scan) partOf(keys []string) part {
	if s.totalOnly { // take the rest of the span, and merge only parts with the same first byte
		return part{from: keys[0], group: keys[0][:1]}
	}

	if name, _, nested := strings.Cut(keys[0][len(s.prefix):], "/"); nested {
		return s.partBelow(s.prefix + name + "/")
	}

	n := 1
	for n < len(keys) && !strings.Contains(keys[n][len(s.prefix):], "/") {
		n++
	}
	return part{from: keys[0], to: keys[n-1] + "\x00", leaf: true, keys: int64(n)}
}

// partBelow returns the part that contains all keys below a directory.
func (s *scan) partBelow(directory string) part {
	group, _, _ := strings.Cut(directory[len(s.prefix):], "/")
	return part{from: directory, to: prefixEnd(directory), group: group}
}

// add appends a part, or merges it into the previous one if both are small and in the same group.
func (s *scan) add(p part) {
	if p.keys == 0 {
		return
	}

	if len(s.parts) > 0 {
		last := &s.parts[len(s.parts)-1]
		if last.leaf == p.leaf && last.group == p.group && last.keys+p.keys <= windowKeys {
			last.to = p.to
			last.keys += p.keys
			return
		}
	}
	s.parts = append(s.parts, p)
}

// query returns the number of keys in a span, and up to limit of those keys. Walking many keys blocks
// writers, so after a large span it pauses for as long as the request took.
func (s *scan) query(ctx context.Context, from, to string, limit int64) (int64, []string, error) {
	req := etcd.RangeRequest{
		Span:      etcd.Span{From: []byte(from), To: []byte(to)},
		Limit:     limit,
		KeysOnly:  limit > 0,
		CountOnly: limit == 0,
	}
	if from == "" { // etcd rejects an empty key
		req.From = []byte{0}
	}
	if to == "" {
		req.To = etcd.NoEnd
	}

	begun := time.Now()
	response, err := s.api.Range(ctx, req)
	took := time.Since(begun)
	s.requests++
	s.requestTime += took
	if err != nil {
		return 0, nil, err
	}

	if response.Count > fewKeys && timeutil.Sleep(ctx, took) != nil {
		return 0, nil, ctx.Err()
	}

	var keys []string
	for _, kv := range response.Keys {
		keys = append(keys, string(kv.Key))
	}

	keysMissing := limit > 0 && response.Count > 0 && len(keys) == 0
	if keysMissing || response.Count < int64(len(keys)) || !isSortedWithin(keys, from, to) {
		return 0, nil, fmt.Errorf("inconsistent range response with %d keys and a count of %d", len(keys), response.Count)
	}
	return response.Count, keys, nil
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
