// SPDX-License-Identifier: Apache-2.0

package verifysnapshot

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/dustin/go-humanize"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/usage"
)

// writeContents prints what takes up space in a single snapshot or what changed between two snapshots.
func writeContents(out io.Writer, results []Result) error {
	for _, r := range results {
		if r.contents == nil {
			return fmt.Errorf("cannot read the contents of %s", r.File)
		}
	}

	if len(results) == 1 {
		return writeSnapshot(out, results[0])
	}
	if results[0].Revision > results[1].Revision {
		return writeDifference(out, results[1], results[0])
	}
	return writeDifference(out, results[0], results[1])
}

// writeSnapshot prints what takes up space in a snapshot.
func writeSnapshot(out io.Writer, r Result) error {
	keyUsage := r.contents.Usage
	total := keyUsage.Total()
	oldPercent := 100 * total.OldBytes / max(total.Bytes, 1)
	fmt.Fprintf(out, "\n%s keys take up %s of %s, %d%% of it for old revisions\n",
		humanize.Comma(total.Keys), display.Size(total.Bytes), display.Size(r.SnapshotBytes), oldPercent)

	nonEmptyBuckets := changedBuckets(r.Buckets, nil)
	for _, name := range nonEmptyBuckets {
		b := r.Buckets[name]
		fmt.Fprintf(out, "%s %s take up %s\n", humanize.Comma(b.Entries), describeEntries(name), display.Size(b.Bytes))
	}
	if r.FreeBytes > 0 {
		fmt.Fprintf(out, "Free pages take up %s, which defragmentation would reclaim\n", display.Size(r.FreeBytes))
	}
	for _, encryption := range slices.Sorted(maps.Keys(keyUsage.Secrets)) {
		fmt.Fprintf(out, "%s Secrets: %s\n", humanize.Comma(keyUsage.Secrets[encryption]), display.Printable(encryption))
	}

	return writeTables(out, keyUsage, display.Size[int64])
}

// writeDifference prints what changed between two snapshots.
func writeDifference(out io.Writer, older, newer Result) error {
	change := newer.contents.Usage.Sub(older.contents.Usage)
	summary := fmt.Sprintf("From %s to %s: %s", filepath.Base(older.File), filepath.Base(newer.File), change.DescribeChange())
	fmt.Fprintf(out, "\n%s\n", display.Printable(summary))

	for _, name := range changedBuckets(newer.Buckets, older.Buckets) {
		before := older.Buckets[name]
		after := newer.Buckets[name]
		fmt.Fprintf(out, "In addition, %s for %s (from %s to %s)\n", usage.FormatSizeChange(after.Bytes-before.Bytes),
			describeEntries(name), humanize.Comma(before.Entries), humanize.Comma(after.Entries))
	}

	return writeTables(out, change, usage.FormatSizeChange)
}

// writeTables prints the largest rows of each table. formatSize formats a number of bytes.
func writeTables(out io.Writer, u *usage.Usage, formatSize func(int64) string) error {
	const minColumnWidth, padding = 10, 2
	w := tabwriter.NewWriter(out, minColumnWidth, 0, padding, ' ', tabwriter.AlignRight)
	for _, t := range u.Tables(maxRows) {
		if len(t.Rows) == 0 {
			continue
		}

		fmt.Fprintf(w, "\nSIZE\tOLD REVISIONS\tKEYS\t  %s\n", strings.ToUpper(t.By))
		for _, r := range t.Rows {
			fmt.Fprintf(w, "%s\t%s\t%s\t  %s\n",
				formatSize(r.Bytes), formatSize(r.OldBytes), humanize.Comma(r.Keys), display.Printable(r.Name))
		}
	}
	return w.Flush()
}

// changedBuckets returns the sorted names in buckets whose size differs from the size in older. It skips the
// key bucket. If older is nil, the result is all remaining buckets that occupy at least one page.
func changedBuckets(buckets, older map[string]backup.Bucket) []string {
	names := slices.Sorted(maps.Keys(buckets))
	return slices.DeleteFunc(names, func(name string) bool {
		return name == "key" || buckets[name].Bytes == older[name].Bytes
	})
}

// entryNouns holds the plural nouns for the entries in the best-known buckets.
var entryNouns = map[string]string{
	"lease":           "leases",
	"authUsers":       "users",
	"authRoles":       "roles",
	"members_removed": "removed members",
}

// describeEntries returns a plural noun for the entries in a bucket.
func describeEntries(bucket string) string {
	return cmp.Or(entryNouns[bucket], "entries in the "+display.Printable(bucket)+" bucket")
}
