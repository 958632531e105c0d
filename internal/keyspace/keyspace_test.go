// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/etcd"
)

// store is an in-memory etcd member.
type store struct {
	keys         []string // sorted
	deniedPrefix string   // reads under this prefix are denied
	values       map[string]string
	requests     int
	maxWalked    int // most keys walked by a single request
	walked       int // keys walked by all requests
}

func newStore(keys ...string) *store {
	s := &store{}
	s.put(keys...)
	return s
}

// put adds keys. Without arguments, it only sorts the keys that were appended directly.
func (s *store) put(keys ...string) {
	s.keys = append(s.keys, keys...)
	slices.Sort(s.keys)
	s.keys = slices.Compact(s.keys)
}

func (s *store) delete(gone func(key string) bool) { s.keys = slices.DeleteFunc(s.keys, gone) }

func (s *store) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	from := string(req.From)
	to := string(req.To)
	if s.deniedPrefix != "" && strings.HasPrefix(from, s.deniedPrefix) {
		return etcd.RangeResponse{}, etcd.ErrPermissionDenied
	}

	first := sort.SearchStrings(s.keys, from)
	end := len(s.keys)
	if to != "\x00" {
		end = max(first, sort.SearchStrings(s.keys, to))
	}

	s.requests++
	s.maxWalked = max(s.maxWalked, end-first)
	s.walked += end - first

	response := etcd.RangeResponse{Count: int64(end - first)}
	if !req.CountOnly {
		for _, key := range s.keys[first:min(end, first+int(req.Limit))] {
			response.Keys = append(response.Keys, etcd.KeyValue{Key: []byte(key), Value: []byte(s.values[key])})
		}
	}
	return response, ctx.Err()
}

// counts returns the true number of keys in each group. Keys directly under the prefix count as __leaf__.
func (s *store) counts(prefix string) map[string]int64 {
	counts := map[string]int64{}
	for _, key := range s.keys {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			group, _, nested := strings.Cut(rest, "/")
			if !nested {
				group = "__leaf__"
			}
			counts[group]++
		}
	}
	return counts
}

// scanAndCheck runs a scan and checks its result against the true counts.
func scanAndCheck(t *testing.T, c *Counter, s *store) Result {
	t.Helper()
	r, err := c.Scan(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}

	counts := map[string]int64{}
	sum := r.LeafKeys + r.OtherKeys
	if r.LeafKeys > 0 {
		counts["__leaf__"] = r.LeafKeys
	}
	for _, g := range r.Groups {
		counts[string(g.Name)] = g.Keys
		sum += g.Keys
	}

	if want := s.counts(c.prefix); !maps.Equal(counts, want) || r.OtherKeys != 0 || sum != r.Keys {
		t.Errorf("got %d keys, %d of them ungrouped, and groups %v; want groups %v", r.Keys, r.OtherKeys, counts, want)
	}
	return r
}

// numbered returns n keys, formatted with the numbers 0 to n-1.
func numbered(format string, n int) []string {
	var keys []string
	for i := range n {
		keys = append(keys, fmt.Sprintf(format, i))
	}
	return keys
}

// Scans handle empty segments, binary keys, and names that sort next to a slash. Each prefix is scanned twice
// because the second scan reuses the parts from the first.
func TestOddKeys(t *testing.T) {
	s := newStore(slices.Concat(
		numbered("/r/kube/%d", 5),
		numbered("/r/kube-system/%d", 7),
		[]string{"/r/kube", "/r/kube-system", "/r/kube0", "/r/kube."},
		[]string{"/r/one/x", "/r/", "/r//", "/r//x", "/r/a/b/c/d", "/r/a/r/a"},
		[]string{"/r/\x00/\xff", "/r/\xff\xff", "/r/\xff\xff/a", "/r/\xff/\xff\xff\xff"},
		[]string{"/r", "/q/x", "/r0", "/s/x", "\x00", "\xff\xff/x"},
	)...)

	for _, prefix := range []string{"/r/", "/r/a/", "/", "/r", "\xff", "\xff\xff/", "/none/"} {
		c := New(prefix, 100)
		scanAndCheck(t, c, s)
		scanAndCheck(t, c, s)
	}
}

// TestRandomKeys uses a small alphabet so that groups appear and disappear and names are prefixes of each
// other.
func TestRandomKeys(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		alphabetSize := 3 + random.IntN(6) // 3 to 8
		alphabet := []string{"a", "b", "-", ".", "0", "/", "\x00", "\xff"}[:alphabetSize]
		key := func() string {
			var text strings.Builder
			for range random.IntN(9) {
				text.WriteString(alphabet[random.IntN(len(alphabet))])
			}
			return "/p/" + text.String()
		}

		s := newStore("/p", "/p0", "/o/x")
		c := New("/p/", 10_000)
		for range 5 {
			for range random.IntN(3000) {
				s.keys = append(s.keys, key())
			}
			s.put()
			fifthsToDelete := random.IntN(5)
			s.delete(func(string) bool { return random.IntN(5) < fifthsToDelete })
			scanAndCheck(t, c, s)
		}

		if t.Failed() {
			t.Fatalf("failed with seed %d", seed)
		}
	}
}

// Each existing namespace's events are counted with a single request.
func TestNamespaces(t *testing.T) {
	const prefix = "/registry/events/"
	s := newStore(numbered("/registry/namespaces/team-%04d", 3000)...)
	s.put(numbered("/registry/namespaces/team-%04d-x", 3000)...)
	for i := range 3000 {
		s.put(fmt.Sprintf("%steam-%04d/a", prefix, i))
	}
	s.put(numbered(prefix+"team-0007/%d", 200)...)
	s.put(numbered(prefix+"unlisted/%d", 200)...)

	c := New(prefix, 5000)
	scanAndCheck(t, c, s)
	if s.requests > 6100 {
		t.Errorf("%d requests for 6,000 namespaces, want at most 6,100", s.requests)
	}

	// Permission to list the namespaces is optional.
	s.deniedPrefix = "/registry/namespaces/"
	scanAndCheck(t, New(prefix, 5000), s)

	// Permission to read the events is required, but a failed scan does not affect the next scan.
	s.deniedPrefix = prefix
	if _, err := c.Scan(t.Context(), s); !errors.Is(err, etcd.ErrPermissionDenied) {
		t.Errorf("got %v, want %v", err, etcd.ErrPermissionDenied)
	}

	s.deniedPrefix = ""
	if r, err := c.Scan(t.Context(), s); err != nil || r.TotalGroups != 3001 {
		t.Errorf("scan after an error: %d groups (%v), want 3001", r.TotalGroups, err)
	}
}

// Even in the first scan, no request walks all events, of which there may be a million.
func TestFirstScan(t *testing.T) {
	s := newStore(numbered("/registry/namespaces/team-%d", 50)...)
	for i := range 50 {
		s.put(numbered(fmt.Sprintf("/registry/events/team-%d/%%d", i), 1000)...)
	}
	for _, resource := range []string{
		"apiregistration.k8s.io/apiservices", "configmaps/default", "minions", "pods/default", "services/specs/default",
	} {
		s.put(numbered("/registry/"+resource+"/%d", 100)...)
	}

	scanAndCheck(t, New("/registry/", 100), s)
	if s.maxWalked > 2000 || s.walked > 60_000 {
		t.Errorf("walked %d keys in total and %d in one request, want at most 60,000 and 2,000", s.walked, s.maxWalked)
	}
}

// Later scans need one request per group, and still detect changes.
func TestManyGroups(t *testing.T) {
	s := newStore()
	for i := range 10_000 {
		s.keys = append(s.keys, numbered(fmt.Sprintf("/p/%04x-%d/%%02d", i*7, i), 10)...)
	}
	s.put()

	c := New("/p/", 20_000)
	scanAndCheck(t, c, s)

	s.requests = 0
	// Grow one group, add another, and delete many.
	s.put(numbered("/p/0007-1/x%d", 3000)...)
	s.put("/p/0007/new")
	s.delete(func(key string) bool { return strings.HasPrefix(key, "/p/8") })

	scanAndCheck(t, c, s)
	if s.requests > 10_010 {
		t.Errorf("%d requests for 10,000 groups, want at most 10,010", s.requests)
	}
}

// If there are more groups than a scan can track, the total is still correct.
func TestPartsAreLimited(t *testing.T) {
	s := newStore(numbered("/p/%06d/x", 2*maxParts)...)
	const maxGroups = 10 // of one key each
	c := New("/p/", maxGroups)
	for range 3 {
		r, err := c.Scan(t.Context(), s)
		if err != nil || r.Keys != int64(len(s.keys)) || r.OtherKeys != r.Keys-maxGroups || r.TotalGroups != maxParts {
			t.Fatalf("got %d keys, %d others, and %d groups (%v), want %d, %d, and %d",
				r.Keys, r.OtherKeys, r.TotalGroups, err, len(s.keys), len(s.keys)-maxGroups, maxParts)
		}
	}
}

// From the third scan on, no request walks more than one window of keys.
func TestLargeSpansAreSplit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for name, key := range map[string]func(i int) string{
		"long common prefix": func(int) string {
			return fmt.Sprintf("ns/checkout-backend-7d9f8c6b5-x2x4p.%016x", random.Uint64())
		},
		"binary keys":                func(int) string { return "ns/" + string(binary.LittleEndian.AppendUint64(nil, random.Uint64())) },
		"keys without a group":       func(i int) string { return fmt.Sprintf("key-%d", i) },
		"prefixes of varying length": func(i int) string { return "ns/" + strings.Repeat("a", i%300) + fmt.Sprint(i) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore("/p/a/1", "/p/z/1")
			for i := range 200_000 {
				s.keys = append(s.keys, "/p/"+key(i))
			}
			s.put()

			c := New("/p/", 10)
			scanAndCheck(t, c, s)
			scanAndCheck(t, c, s)

			s.maxWalked = 0
			s.requests = 0
			scanAndCheck(t, c, s)
			if s.maxWalked > maxWindowKeys || s.requests > 100 {
				t.Errorf("got %d requests of up to %d keys, want at most 100 of up to %d",
					s.requests, s.maxWalked, maxWindowKeys)
			}
		})
	}
}

// FindRoot finds an API server's prefix among the keys of other applications, and is not misled by their names.
func TestRoot(t *testing.T) {
	const event = `{"kind":"Event","apiVersion":"v1","metadata":{"name":"a","namespace":"ci","uid":"1"}}`

	for _, test := range []struct{ key, value, want string }{
		{key: "/registry/pods/default/a", want: "/registry/"},
		{key: "/kubernetes.io/namespaces/default", value: "k8s\x00\n", want: "/kubernetes.io/"},
		{key: "/k8s/prod/namespaces/default", value: "k8s:enc:aescbc:v1:key1:x", want: "/k8s/prod/"},
		{key: "/k8s/events/ci/a", value: event, want: "/k8s/"},

		{key: "/archive/events/alice/a", value: event},
		{key: "/shop/events/ci/a", value: strings.Replace(event, "v1", "shop/v1", 1)},
		{key: "/shop/namespaces/alice", value: "k8s-cluster-1"},
		{key: "/kubernetes.io/namespaces/default", value: `{"total": 3}`},
		{key: "/events/events/alice", value: "\x8f\x03\xd1"},
	} {
		s := newStore(append(numbered("/calico/resources/%d", 50), test.key)...)
		s.values = map[string]string{test.key: test.value}

		if root, err := FindRoot(t.Context(), s); root != test.want || err != nil {
			t.Errorf("%s: found %q (%v), want %q", test.key, root, err, test.want)
		}
	}

	s := newStore("/PRIVATE/a/1")
	s.deniedPrefix = "/PRIVATE/d"
	if _, err := FindRoot(t.Context(), s); !errors.Is(err, etcd.ErrPermissionDenied) || strings.Contains(err.Error(), "PRIVATE") {
		t.Errorf("got the error %v, want one without the directory's name", err)
	}
}

// withoutEvents returns the keys of a cluster that keeps its events in another etcd.
func withoutEvents(root string) *store {
	s := newStore(numbered(root+"namespaces/team-%d", 500)...)
	for _, resource := range []string{"configmaps", "endpointslices", "pods", "replicasets", "secrets"} {
		s.put(numbered(root+resource+"/team-1/%d", 10_000)...)
	}
	return s
}

// TestNoRequestWalksAllKeys sends the requests that the collector sends when a prefix is empty.
func TestNoRequestWalksAllKeys(t *testing.T) {
	onlyEvents := newStore()
	for _, namespace := range []string{"apps", "default", "kube-system", "monitoring", "shop"} {
		onlyEvents.put(numbered("/registry/events/"+namespace+"/%d", 10_000)...)
	}

	for name, test := range map[string]struct {
		store *store
		root  string
	}{
		"no events":   {store: withoutEvents("/registry/"), root: "/registry/"},
		"only events": {store: onlyEvents, root: "/registry/"},
	} {
		s := test.store
		var finder Finder
		counters := []*Counter{New(test.root, 100), New(test.root+"events/", 100)}
		for scan := range 3 {
			s.requests = 0
			for _, c := range counters {
				if scanAndCheck(t, c, s).Keys > 0 {
					continue
				}
				if root, err := finder.Root(t.Context(), s); root != test.root || err != nil {
					t.Errorf("%s: got root %q (%v), want %q", name, root, err, test.root)
				}
			}

			if s.maxWalked > maxWindowKeys+500 {
				t.Errorf("%s, scan %d: a request walked %d of %d keys", name, scan, s.maxWalked, len(s.keys))
			}
			if scan > 0 && s.requests > 50 {
				t.Errorf("%s, scan %d: %d requests, want at most 50", name, scan, s.requests)
			}
		}
	}
}

// Finder counts the keys of non-Kubernetes applications with a few small requests, and still notices a
// Kubernetes root that appears later.
func TestOtherApplications(t *testing.T) {
	s := newStore("compact_rev_key", "/etcdops/remediator/leader/1") // bookkeeping keys are not counted
	var finder Finder
	expect := func(wantRoot string, wantKeys int64) {
		t.Helper()
		s.requests = 0
		s.maxWalked = 0
		root, rootErr := finder.Root(t.Context(), s)
		keys, err := finder.CountKeys(t.Context(), s)
		if err = errors.Join(rootErr, err); root != wantRoot || keys != wantKeys || err != nil {
			t.Fatalf("root %q and %d keys (%v), want %q and %d", root, keys, err, wantRoot, wantKeys)
		}
	}
	expect("", 0)

	s.put("\x00", "\xff\xff")
	s.put(numbered("by-dev/meta/%d", 50_000)...)
	s.put(numbered("/apisix/routes/%d", 50_000)...)
	s.put(numbered("token-%d", 50_000)...)
	for range 3 {
		expect("", 150_002)
	}
	if s.maxWalked > maxWindowKeys || s.requests > 100 {
		t.Errorf("got %d requests of up to %d keys, want at most 100 of up to %d",
			s.requests, s.maxWalked, maxWindowKeys)
	}

	s.delete(func(string) bool { return true })
	expect("", 0)
	s.put("/k8s/prod/namespaces/default")
	s.values = map[string]string{"/k8s/prod/namespaces/default": "k8s\x00"}
	expect("", 1)
	expect("/k8s/prod/", 1)
}
