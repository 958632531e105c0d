// SPDX-License-Identifier: Apache-2.0

// Package usage breaks down the database space used by keys and their old revisions, by Kubernetes resource
// and namespace. Other applications' keys are grouped by directory. The package retains key names but never
// values.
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
	maxDirectories = 100_000 // directories kept in memory while a database is being read
	maxDepth       = 6       // directory levels; Kubernetes uses five
	maxObjects     = 20      // largest objects to report
	maxEncryptions = 50      // distinct entries in Usage.Secrets
	maxNameLength  = 300     // bytes of a key that are retained

	// resourceDepth is the number of slashes in a resource's prefix, such as /registry/secrets/.
	resourceDepth = 3

	// mergedSegment is the last path segment of a directory that stands for several merged small
	// directories.
	mergedSegment = "*"
)

// Sum is the space that a set of keys takes up, or the difference between two such sums.
type Sum struct {
	Keys     int64 `json:"keys"`
	Bytes    int64 `json:"bytes"`     // size of all stored revisions
	OldBytes int64 `json:"old_bytes"` // size of the revisions that were replaced or deleted
}

// Row is a Sum with a name.
type Row struct {
	Name string `json:"name"`
	Sum
}

// Table groups keys by one property and lists the largest row first.
type Table struct {
	By   string `json:"by"`
	Rows []Row  `json:"rows"`
}

// sums maps names to their Sum.
type sums map[string]*Sum

// add adds sum to the named entry if sign is 1 and subtracts sum from the entry if sign is -1.
func (s sums) add(name string, sum Sum, sign int64) {
	if s[name] == nil {
		s[name] = &Sum{}
	}
	s[name].Keys += sign * sum.Keys
	s[name].Bytes += sign * sum.Bytes
	s[name].OldBytes += sign * sum.OldBytes
}

// sorted returns the nonzero sums in descending order of absolute size.
func (s sums) sorted() []Row {
	rows := make([]Row, 0, len(s))
	for name, sum := range s {
		if *sum != (Sum{}) { // a difference can be zero
			rows = append(rows, Row{Name: name, Sum: *sum})
		}
	}

	slices.SortFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(abs(b.Bytes), abs(a.Bytes)), cmp.Compare(a.Name, b.Name))
	})
	return rows
}

func abs(n int64) int64 { return max(n, -n) }

// Usage totals key counts and sizes by directory. A key's directory is the part up to its last slash, such
// as /registry/pods/shop/. If there are too many directories, the smallest are merged with their siblings.
type Usage struct {
	Secrets map[string]int64 // number of Kubernetes Secrets, by encryption method

	directories sums
	objects     []Row // the largest objects, in descending order
}

// New returns an empty Usage.
func New() *Usage { return &Usage{directories: sums{}, Secrets: map[string]int64{}} }

// Add records one revision of a key. size is the revision's size in bytes, including metadata. keys is the
// resulting change in the number of keys. current is true only for the newest revision of a key that still
// exists.
func (u *Usage) Add(key, value []byte, size, keys int64, current bool) {
	key = key[:min(len(key), maxNameLength)]
	directory := directoryOf(string(key), maxDepth)
	sum := Sum{Keys: keys, Bytes: size}
	if !current {
		sum.OldBytes = size
	}

	u.directories.add(directory, sum, 1)
	if len(u.directories) > maxDirectories {
		u.Shrink(maxDirectories / 10) // shrink well below the limit so that merging is rare
	}

	if current {
		u.addObject(key, size)

		resourcePrefix := directoryOf(directory, resourceDepth)
		if kubernetes.IsSecretsPrefix(resourcePrefix) {
			u.addSecret(value)
		}
	}
}

// addObject records an object if it is among the maxObjects largest so far.
func (u *Usage) addObject(key []byte, size int64) {
	if len(u.objects) >= maxObjects && size <= u.objects[maxObjects-1].Bytes {
		return
	}

	largestFirst := func(o Row, size int64) int { return cmp.Compare(size, o.Bytes) }
	i, _ := slices.BinarySearchFunc(u.objects, size, largestFirst)
	u.objects = slices.Insert(u.objects, i, Row{Name: string(key), Sum: Sum{Keys: 1, Bytes: size}})
	u.objects = u.objects[:min(len(u.objects), maxObjects)]
}

// addSecret counts a Secret under its encryption method.
func (u *Usage) addSecret(value []byte) {
	encryption := kubernetes.SecretEncryption(value)
	if encryption == "" {
		return
	}

	known := u.Secrets[encryption] > 0
	hasRoom := len(u.Secrets) < maxEncryptions
	if known || hasRoom {
		u.Secrets[encryption]++
	}
}

// Shrink merges small directories until at most n directories remain. Up to n/2 of the largest directories
// are left unchanged.
func (u *Usage) Shrink(n int) {
	for depth := maxDepth - 1; len(u.directories) > n; depth-- {
		var sizes []int64
		for _, sum := range u.directories {
			sizes = append(sizes, sum.Bytes)
		}
		slices.Sort(sizes)

		// Merge the small directories that are deeper than depth into their ancestor at that depth.
		merged := sums{}
		threshold := sizes[len(sizes)-n/2] // the smallest of the n/2 largest sizes
		for name, sum := range u.directories {
			ancestor := directoryOf(name, depth)
			isSmall := sum.Bytes <= threshold
			if isSmall && ancestor != name {
				name = ancestor + mergedSegment + "/"
			}
			merged.add(name, *sum, 1)
		}
		u.directories = merged
	}
}

// directoryOf returns the prefix of name that ends with slash number depth, or with the last slash if name
// has fewer slashes.
func directoryOf(name string, depth int) string {
	end := 0
	for range depth {
		slash := strings.IndexByte(name[end:], '/')
		if slash < 0 {
			break
		}
		end += slash + 1
	}
	return name[:end]
}

// Sub returns the change from old to u. The result has no Secrets or largest objects.
func (u *Usage) Sub(old *Usage) *Usage {
	difference := New()
	for name, sum := range u.directories {
		difference.directories.add(name, *sum, 1)
	}
	for name, sum := range old.directories {
		difference.directories.add(name, *sum, -1)
	}
	return difference
}

// Total returns the combined count and size of all keys.
func (u *Usage) Total() Sum {
	var total Sum
	for _, sum := range u.directories {
		total.Keys += sum.Keys
		total.Bytes += sum.Bytes
		total.OldBytes += sum.OldBytes
	}
	return total
}

// Tables returns four tables: by resource, by namespace, by resource and namespace, and by object. The first
// three have at most maxRows rows, and the last lists the 20 largest objects.
func (u *Usage) Tables(maxRows int) []Table {
	resources := sums{}
	namespaces := sums{}
	pairs := sums{}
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

	tables := []Table{
		{By: "resource", Rows: resources.sorted()},
		{By: "namespace", Rows: namespaces.sorted()},
		{By: "resource and namespace", Rows: pairs.sorted()},
	}
	for i, t := range tables {
		tables[i].Rows = t.Rows[:min(maxRows, len(t.Rows))]
	}
	return append(tables, Table{By: "object", Rows: u.objects})
}

// Groups returns up to maxGroups of the largest groups under prefix. As in package keyspace, a group is the
// path segment that follows the prefix. leaf is the size in bytes of the keys directly under the prefix, and
// other is the size of all remaining groups.
func (u *Usage) Groups(prefix string, maxGroups int) (groups []Row, leaf, other int64) {
	byGroup := sums{}
	for directory, sum := range u.directories {
		rest, ok := strings.CutPrefix(directory, prefix)
		if !ok {
			continue
		}

		group, _, nested := strings.Cut(rest, "/")
		switch {
		case !nested:
			leaf += sum.Bytes
		case group == mergedSegment:
			other += sum.Bytes
		default:
			byGroup.add(group, *sum, 1)
		}
	}

	groups = byGroup.sorted()
	n := min(maxGroups, len(groups))
	for _, g := range groups[n:] {
		other += g.Bytes
	}
	return groups[:n], leaf, other
}

// DescribeChange summarizes a Usage returned by Sub, as in "+1.2 GiB, 97% of it ephemeralreports in ci".
func (u *Usage) DescribeChange() string {
	total := u.Total().Bytes

	// Consider only the rows that changed in the same direction as the total.
	const byResourceAndNamespace = 2 // index in the result of Tables
	pairs := u.Tables(len(u.directories))[byResourceAndNamespace].Rows
	pairs = slices.DeleteFunc(pairs, func(r Row) bool { return r.Bytes == 0 || (r.Bytes > 0) != (total > 0) })
	if len(pairs) == 0 {
		return FormatSizeChange(total)
	}

	var sameDirectionBytes int64
	for _, r := range pairs {
		sameDirectionBytes += r.Bytes
	}

	largest := pairs[0]
	percent := 100 * largest.Bytes / sameDirectionBytes
	return fmt.Sprintf("%s, %d%% of it %s", FormatSizeChange(total), percent, largest.Name)
}

// FormatSizeChange formats a size difference with its sign, such as "+1.2 GiB".
func FormatSizeChange(bytes int64) string {
	if bytes < 0 {
		return "-" + display.Size(-bytes)
	}
	return "+" + display.Size(bytes)
}
