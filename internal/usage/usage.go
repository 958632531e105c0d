// SPDX-License-Identifier: Apache-2.0

// Package usage shows what fills a database: the space that keys and their old revisions take up, by
// Kubernetes resource and namespace. Keys of other programs are grouped by directory. It keeps the
// names of keys, and no values.
package usage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	maxDirectories = 100_000 // while a database is read
	maxDepth       = 6       // of directories; Kubernetes uses five
	maxObjects     = 20
	maxEncryptions = 50
	maxNameLength  = 300
	// others is the last segment of a directory that stands for several small ones.
	others = "*"
)

// Sum is the space that some keys take up, or a difference.
type Sum struct {
	Keys     int64 `json:"keys"`
	Bytes    int64 `json:"bytes"`     // of all stored revisions
	OldBytes int64 `json:"old_bytes"` // of revisions that were replaced or deleted
}

// Row is a Sum with a name.
type Row struct {
	Name string `json:"name"`
	Sum
}

// Table sums up the keys by one property, the largest first.
type Table struct {
	By   string `json:"by"`
	Rows []Row  `json:"rows"`
}

// sums are Sums by name.
type sums map[string]*Sum

func (s sums) add(name string, sum Sum, sign int64) {
	if s[name] == nil {
		s[name] = &Sum{}
	}
	s[name].Keys += sign * sum.Keys
	s[name].Bytes += sign * sum.Bytes
	s[name].OldBytes += sign * sum.OldBytes
}

func (s sums) sorted() []Row {
	rows := make([]Row, 0, len(s))
	for name, sum := range s {
		if *sum != (Sum{}) { // a difference
			rows = append(rows, Row{name, *sum})
		}
	}
	slices.SortFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(max(b.Bytes, -b.Bytes), max(a.Bytes, -a.Bytes)), cmp.Compare(a.Name, b.Name))
	})
	return rows
}

// Usage sums up keys by directory: the name up to the last slash, such as /registry/pods/shop/. If
// there are too many directories, the smallest ones are merged with their neighbors.
type Usage struct {
	Secrets map[string]int64 // number of Kubernetes' Secrets by the way they are encrypted at rest

	directories sums
	objects     []Row // the largest ones, in descending order
}

// New returns an empty Usage.
func New() *Usage { return &Usage{directories: sums{}, Secrets: map[string]int64{}} }

// Add adds a revision of a key. size includes its metadata, keys is how it changes the number of keys.
// Only the newest revision of an existing key is current.
func (u *Usage) Add(key, value []byte, size, keys int64, current bool) {
	key = key[:min(len(key), maxNameLength)]
	directory, sum := head(string(key), maxDepth), Sum{Keys: keys, Bytes: size}
	if !current {
		sum.OldBytes = size
	}
	u.directories.add(directory, sum, 1)
	if len(u.directories) > maxDirectories {
		u.Shrink(maxDirectories / 10)
	}
	if !current {
		return
	}
	if len(u.objects) < maxObjects || size > u.objects[maxObjects-1].Bytes {
		at, _ := slices.BinarySearchFunc(u.objects, size, func(o Row, size int64) int { return cmp.Compare(size, o.Bytes) })
		u.objects = slices.Insert(u.objects[:min(len(u.objects), maxObjects-1)], at, Row{string(key), Sum{Keys: 1, Bytes: size}})
	}
	if kubernetes.IsSecretsPrefix(head(directory, 3)) {
		if how := kubernetes.SecretEncryption(value); how != "" && (u.Secrets[how] > 0 || len(u.Secrets) < maxEncryptions) {
			u.Secrets[how]++
		}
	}
}

// Shrink merges small directories until there are at most n. Up to n/2 large ones stay.
func (u *Usage) Shrink(n int) {
	for depth := maxDepth - 1; len(u.directories) > n; depth-- {
		var sizes []int64
		for _, sum := range u.directories {
			sizes = append(sizes, sum.Bytes)
		}
		slices.Sort(sizes)
		merged := sums{}
		for name, sum := range u.directories {
			if parent := head(name, depth); sum.Bytes <= sizes[len(sizes)-n/2] && parent != name {
				name = parent + others + "/"
			}
			merged.add(name, *sum, 1)
		}
		u.directories = merged
	}
}

// head returns a name up to its last slash, or up to the one with the number depth.
func head(name string, depth int) string {
	end := 0
	for range depth {
		end += strings.IndexByte(name[end:], '/') + 1
	}
	return name[:end]
}

// Since returns the difference from an older Usage.
func (u *Usage) Since(old *Usage) *Usage {
	difference := New()
	for name, sum := range u.directories {
		difference.directories.add(name, *sum, 1)
	}
	for name, sum := range old.directories {
		difference.directories.add(name, *sum, -1)
	}
	return difference
}

// Total returns the sum of all keys.
func (u *Usage) Total() Sum {
	total := sums{"": {}}
	for _, sum := range u.directories {
		total.add("", *sum, 1)
	}
	return *total[""]
}

// Tables returns the largest resources, namespaces, pairs of both, and the 20 largest objects.
func (u *Usage) Tables(rows int) []Table {
	resources, namespaces, pairs := sums{}, sums{}, sums{}
	for directory, sum := range u.directories {
		key := kubernetes.ParseKey(directory)
		pair := key.Resource
		if key.Namespace != "" {
			pair += " in " + key.Namespace
			namespaces.add(key.Namespace, *sum, 1)
		} else if key.Name != "" {
			pair = directory
		}
		resources.add(key.Resource, *sum, 1)
		pairs.add(pair, *sum, 1)
	}
	tables := []Table{{"resource", resources.sorted()}, {"namespace", namespaces.sorted()}, {"resource and namespace", pairs.sorted()}}
	for i, t := range tables {
		tables[i].Rows = t.Rows[:min(rows, len(t.Rows))]
	}
	return append(tables, Table{"object", u.objects})
}

// Groups returns the sums of the largest groups below a prefix. As for the key counts, a group is the
// next segment of the name. leaf are the bytes of keys without one, other those of all other groups.
func (u *Usage) Groups(prefix string, most int) (groups []Row, leaf, other int64) {
	below := sums{}
	for directory, sum := range u.directories {
		rest, ok := strings.CutPrefix(directory, prefix)
		switch group, _, nested := strings.Cut(rest, "/"); {
		case !ok:
		case !nested:
			leaf += sum.Bytes
		case group == others:
			other += sum.Bytes
		default:
			below.add(group, *sum, 1)
		}
	}
	groups = below.sorted()
	for _, g := range groups[min(most, len(groups)):] {
		other += g.Bytes
	}
	return groups[:min(most, len(groups))], leaf, other
}

// Change describes a difference: +1.2 GiB, 97 % of it ephemeralreports in ci.
func (u *Usage) Change() string {
	total, pairs := u.Total().Bytes, u.Tables(len(u.directories))[2].Rows
	text, same := Signed(total), int64(0)
	pairs = slices.DeleteFunc(pairs, func(r Row) bool { return r.Bytes > 0 != (total > 0) || r.Bytes == 0 })
	for _, r := range pairs {
		same += r.Bytes
	}
	if len(pairs) == 0 {
		return text
	}
	return fmt.Sprintf("%s, %d %% of it %s", text, 100*pairs[0].Bytes/same, pairs[0].Name)
}

// Signed formats a difference of bytes.
func Signed(bytes int64) string {
	if bytes < 0 {
		return "-" + display.Size(-bytes)
	}
	return "+" + display.Size(bytes)
}
