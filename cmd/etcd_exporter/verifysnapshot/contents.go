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

// writeContents prints what fills a snapshot, or the difference of two.
func writeContents(out io.Writer, results []Result) error {
	for _, r := range results {
		if r.contents == nil {
			return fmt.Errorf("cannot read the contents of %s", r.File)
		}
	}
	u, size := results[0].contents.Usage, display.Size[int64]
	if len(results) == 2 {
		older, newer := results[0], results[1]
		if older.Revision > newer.Revision {
			older, newer = newer, older
		}
		u, size = newer.contents.Usage.Since(older.contents.Usage), usage.Signed
		fmt.Fprintf(out, "\nFrom %s to %s: %s\n", name(filepath.Base(older.File)), name(filepath.Base(newer.File)), name(u.Change()))
		writeOtherData(out, newer.Buckets, older.Buckets, size)
	} else {
		total := u.Total()
		fmt.Fprintf(out, "\n%s keys take up %s of %s, %d %% of it for old revisions\n", humanize.Comma(total.Keys), size(total.Bytes), size(results[0].SnapshotBytes), 100*total.OldBytes/max(total.Bytes, 1))
		writeOtherData(out, results[0].Buckets, nil, size)
		if free := results[0].FreeBytes; free > 0 {
			fmt.Fprintf(out, "Free pages take up %s, which a defragmentation releases\n", size(free))
		}
		for _, how := range slices.Sorted(maps.Keys(u.Secrets)) {
			fmt.Fprintf(out, "%s Secrets: %s\n", humanize.Comma(u.Secrets[how]), name(how))
		}
	}
	w := tabwriter.NewWriter(out, 10, 0, 2, ' ', tabwriter.AlignRight)
	for _, t := range u.Tables(maxRows) {
		if len(t.Rows) == 0 {
			continue
		}
		fmt.Fprintf(w, "\nSIZE\tOLD REVISIONS\tKEYS\t  %s\n", strings.ToUpper(t.By))
		for _, r := range t.Rows {
			fmt.Fprintf(w, "%s\t%s\t%s\t  %s\n", size(r.Bytes), size(r.OldBytes), humanize.Comma(r.Keys), name(r.Name))
		}
	}
	return w.Flush()
}

// writeOtherData prints what takes up pages besides the keys, or how that differs from an older
// snapshot.
func writeOtherData(out io.Writer, buckets, older map[string]backup.Bucket, size func(int64) string) {
	words := map[string]string{"lease": "leases", "authUsers": "users", "authRoles": "roles", "members_removed": "removed members"}

	for _, bucket := range slices.Sorted(maps.Keys(buckets)) {
		b := buckets[bucket]
		if bucket == "key" || b.Bytes == older[bucket].Bytes {
			continue
		}

		what := cmp.Or(words[bucket], "entries of the bucket "+name(bucket))
		if older == nil {
			fmt.Fprintf(out, "%s %s take up %s\n", humanize.Comma(b.Entries), what, size(b.Bytes))
		} else {
			fmt.Fprintf(out, "Besides that, %s for %s: from %s to %s\n", size(b.Bytes-older[bucket].Bytes), what, humanize.Comma(older[bucket].Entries), humanize.Comma(b.Entries))
		}
	}
}

func name(text string) string { return display.Clean(text, 200) }
