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

// part is a span of keys that one request counts. No keys were found between two parts.
type part struct {
	from, to string // to is not included; "": up to the last key
	group    string
	leaf     bool // contains keys directly below the prefix
	keys     int64
}

// scan is one pass over the prefix.
type scan struct {
	api     API
	prefix  string
	parts   []part
	search  int   // how many more parts may be found
	page    int64 // how many keys an answer contains; more than one among keys directly below the prefix
	unknown int64 // keys that the search did not reach

	cuts      []string // keys at which the search of an unknown span is divided, in order
	totalOnly bool     // do not look for groups

	requests    int
	requestTime time.Duration
}

// cutsOf returns where to divide the keys of some directories as long as nothing is known about them.
// The letters separate Kubernetes' large resources: configmaps, events, pods, replicasets, secrets.
func cutsOf(directories ...string) []string {
	var cuts []string
	for _, directory := range directories {
		for _, letter := range "defmpqs" {
			cuts = append(cuts, directory+string(letter))
		}
	}
	slices.Sort(cuts)
	return cuts
}

// first is the first scan. Most keys of Kubernetes are events, so it counts them by namespace. A
// search would take several requests per namespace, and a single request for all events could take
// longer than its timeout.
func (s *scan) first(ctx context.Context) error {
	root, _ := kubernetes.RootOfEvents(s.prefix)
	namespaces := kubernetes.NamespacesPrefix(root)
	_, keys, err := s.look(ctx, namespaces, endOf(namespaces), maxParts)
	if err != nil && !errors.Is(err, etcd.ErrPermissionDenied) { // the user may only be allowed to read events
		return err
	}
	var known []part
	for _, key := range keys {
		known = append(known, s.partBelow(kubernetes.EventsPrefix(root)+key[len(namespaces):]+"/"))
	}
	// The events have another order: "kube-system/" sorts before "kube/".
	slices.SortFunc(known, func(a, b part) int { return strings.Compare(a.from, b.from) })
	if s.prefix == root { // all are in the group "events", so a request can count several namespaces
		var merged []part
		for some := range slices.Chunk(known, len(known)/100+1) {
			merged = append(merged, part{from: some[0].from, to: some[len(some)-1].to, group: some[0].group})
		}
		known = merged
	}
	if len(known) == 0 {
		if s.prefix == root { // an etcd only for events has no namespaces
			s.cuts = cutsOf(root, kubernetes.EventsPrefix(root))
		}
		return s.run(ctx, s.prefix, nil)
	}

	if err := s.explore(ctx, s.prefix, known[0].from); err != nil {
		return err
	}
	return s.run(ctx, known[0].from, known)
}

// run counts the known parts from a key on, and searches for groups between them.
func (s *scan) run(ctx context.Context, at string, known []part) error {
	for _, p := range known {
		if err := s.recount(ctx, at, p); err != nil || p.to == "" {
			return err
		}
		at = p.to
	}
	return s.explore(ctx, at, endOf(s.prefix))
}

// recount counts a known part, and any new keys between at and that part.
func (s *scan) recount(ctx context.Context, at string, p part) error {
	n, keys, err := s.look(ctx, at, p.to, 1)
	if err != nil || n == 0 {
		return err
	}
	if keys[0] < p.from {
		if err := s.explore(ctx, at, p.from); err != nil {
			return err
		}
		if n, keys, err = s.look(ctx, p.from, p.to, 1); err != nil || n == 0 {
			return err
		}
	}
	if p.leaf && (n != p.keys || n <= pageKeys) { // there may be a group now
		return s.find(ctx, p.from, p.to, n, keys)
	}
	isNew := p.keys == 0
	if p.keys = n; isNew { // the first result should not wait for windows
		s.add(p)
		return nil
	}
	return s.split(ctx, p, keys[0])
}

// split splits a part into windows of at most windowKeys, which later scans count separately.
// first is its first key.
func (s *scan) split(ctx context.Context, p part, first string) error {
	if p.keys <= windowKeys || s.search <= 0 || len(first) > len(s.prefix)+longKey {
		s.add(p)
		return nil
	}
	s.search--
	s.add(part{p.from, first + "\x00", p.group, p.leaf, 1})
	return s.visit(ctx, first+"\x00", p.to, p.keys-1, windowKeys, func(ctx context.Context, from, to string, n int64, keys []string) error {
		if n == 0 {
			return nil
		}
		return s.split(ctx, part{from, to, p.group, p.leaf, n}, keys[0])
	})
}

// explore finds the groups of an unknown span.
func (s *scan) explore(ctx context.Context, from, to string) error {
	for _, cut := range s.cuts {
		if from < cut && before(cut, to) {
			if err := s.explore(ctx, from, cut); err != nil {
				return err
			}
			from = cut
		}
	}

	n, keys, err := s.look(ctx, from, to, s.page)
	if err != nil {
		return err
	}
	return s.find(ctx, from, to, n, keys)
}

// find finds the groups of a span with n keys. keys has the first of them.
func (s *scan) find(ctx context.Context, from, to string, n int64, keys []string) error {
	for n > 0 {
		if s.search--; s.search < 0 {
			s.unknown += n
			return nil
		}
		p := s.partOf(keys)
		p.from = max(p.from, from)
		if !before(p.to, to) {
			p.to, p.keys = to, n
			s.add(p)
			return nil
		}
		var err error
		if s.page = pageKeys; !p.leaf {
			s.page = 1
			if p.keys, _, err = s.look(ctx, p.from, p.to, 0); err != nil {
				return err
			}
		}
		s.add(p)
		from = p.to
		if n -= p.keys; n > fewKeys {
			return s.visit(ctx, from, to, n, fewKeys, s.find)
		}
		if n, keys, err = s.look(ctx, from, to, s.page); err != nil {
			return err
		}
	}
	return nil
}

// visitor handles a span with n keys. keys has the first of them.
type visitor func(ctx context.Context, from, to string, n int64, keys []string) error

// visit visits the n keys of a span in short spans, until at most few are left for the last one.
// The first span has the keys that share all but the last byte with from, the next one those that
// share all but the last two, and so on. If that would include all remaining keys, the span has the
// keys with the next last byte, then the next two, the next four. Bisecting would need eight
// requests for each common byte of the keys, and each request would walk all of them.
func (s *scan) visit(ctx context.Context, from, to string, n, few int64, visit visitor) error {
	for step := 1; before(from, to); {
		end := to
		if n > few {
			stem := from[:min(len(from)-1, len(s.prefix)+longKey)]
			if end = endOf(stem); !before(end, to) {
				end = stem + string([]byte{byte(min(int(from[len(stem)])+step, 0xff))})
				step *= 2
			}
			if !before(end, to) || end <= from {
				end = to
			}
		}
		found, keys, err := s.look(ctx, from, end, s.page)
		if err != nil {
			return err
		}
		if err := visit(ctx, from, end, found, keys); err != nil {
			return err
		}
		if from = end; found > 0 {
			n, step = n-found, 1
		}
	}
	return nil
}

// partOf returns the part that begins with the first key: a group that is not counted yet, or the
// given keys that are directly below the prefix.
func (s *scan) partOf(keys []string) part {
	if s.totalOnly { // the rest of the span; only parts with the same first byte are merged
		return part{from: keys[0], group: keys[0][:1]}
	}
	if name, _, nested := strings.Cut(keys[0][len(s.prefix):], "/"); nested {
		return s.partBelow(s.prefix + name + "/")
	}
	n := 1
	for n < len(keys) && !strings.Contains(keys[n][len(s.prefix):], "/") {
		n++
	}
	return part{keys[0], keys[n-1] + "\x00", "", true, int64(n)}
}

// partBelow returns the part with all keys below a directory.
func (s *scan) partBelow(directory string) part {
	group, _, _ := strings.Cut(directory[len(s.prefix):], "/")
	return part{from: directory, to: endOf(directory), group: group}
}

// add appends a part, or merges it with the previous one if both are small and of the same group.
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

// look returns the number of keys in a span, and up to limit keys. If there are many, writers have
// waited for the request, and it pauses for as long as that took.
func (s *scan) look(ctx context.Context, from, to string, limit int64) (int64, []string, error) {
	q := etcd.RangeRequest{Span: etcd.Span{From: []byte(from), To: []byte(to)}, Limit: limit, KeysOnly: limit > 0, CountOnly: limit == 0}
	if from == "" { // etcd rejects an empty key
		q.From = []byte{0}
	}
	if to == "" {
		q.To = etcd.NoEnd
	}
	begun := time.Now()
	answer, err := s.api.Range(ctx, q)
	took := time.Since(begun)
	s.requests++
	s.requestTime += took
	if err != nil {
		return 0, nil, err
	}
	if answer.Count > fewKeys {
		if timeutil.Sleep(ctx, took) != nil {
			return 0, nil, ctx.Err()
		}
	}
	var keys []string
	for _, kv := range answer.Keys {
		keys = append(keys, string(kv.Key))
	}
	wrong := !slices.IsSorted(keys) || answer.Count < int64(len(keys)) || answer.Count > 0 && limit > 0 && len(keys) == 0
	if wrong || len(keys) > 0 && (keys[0] < from || !before(keys[len(keys)-1], to)) {
		return 0, nil, fmt.Errorf("inconsistent range response with %d keys and a count of %d", len(keys), answer.Count)
	}
	return answer.Count, keys, nil
}

// endOf returns the end of the span of all keys with a prefix, "" if it has none.
func endOf(prefix string) string {
	if end := etcd.PrefixSpan(prefix).To; !bytes.Equal(end, etcd.NoEnd) {
		return string(end)
	}
	return ""
}

// before reports whether a key or the end of a span is before the end of another span.
func before(a, b string) bool { return a != "" && (b == "" || a < b) }
