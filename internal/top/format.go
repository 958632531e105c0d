// SPDX-License-Identifier: Apache-2.0

package top

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/dustin/go-humanize"

	"github.com/etcdops/etcdops/internal/display"
)

// formatSummary formats a summary as tables. The result is safe to print, even though
// keys and errors can contain arbitrary bytes.
func formatSummary(s Summary) string {
	var out strings.Builder
	seconds := max(s.Seconds, 0.001) // avoid dividing by zero

	fmt.Fprintf(&out, "%.0f s: %s writes, %.2f/s, %s/s\n",
		s.Seconds,
		humanize.Comma(int64(s.Total.Writes)),
		float64(s.Total.Writes)/seconds,
		display.Size(float64(s.Total.Bytes)/seconds),
	)
	fmt.Fprintf(&out, "watching %s, received %s\n", display.Printable(s.Endpoint), display.Size(s.ReceivedBytes))

	const minColumnWidth, padding = 10, 2
	tables := tabwriter.NewWriter(&out, minColumnWidth, 0, padding, ' ', tabwriter.AlignRight)
	for _, table := range s.Tables {
		if len(table.Rows) > 0 {
			writeTable(tables, table, seconds)
		}
	}
	_ = tables.Flush() // writing to a strings.Builder cannot fail

	if s.Encrypted > 0 {
		fmt.Fprintf(&out, "\n%d values are encrypted, so their writers are unknown "+
			"and the event tables may be incomplete\n", s.Encrypted)
	}
	for _, note := range s.Notes {
		fmt.Fprintf(&out, "\n%s", display.Printable(note))
	}
	return strings.TrimSuffix(out.String(), "\n") + "\n"
}

// writeTable writes a table with tab-separated columns, converting its counts to rates.
func writeTable(w io.Writer, table Table, seconds float64) {
	perSecond := func(n int) float64 { return float64(n) / seconds }

	fmt.Fprintf(w, "\nWRITES/S\tNEW/S\tDELETED/S\tUNCHANGED/S\tBYTES/S\t  %s\n", strings.ToUpper(table.By))
	for _, row := range table.Rows {
		name := row.Name
		if len(row.TopTargets) > 0 {
			name += ": " + strings.Join(row.TopTargets, ", ")
		}

		fmt.Fprintf(w, "%.2f\t%.2f\t%.2f\t%.2f\t%s\t  %s\n",
			perSecond(row.Writes),
			perSecond(row.Created),
			perSecond(row.Deleted),
			perSecond(row.Unchanged),
			display.Size(perSecond(row.Bytes)),
			display.Printable(name),
		)
	}

	if table.Partial {
		fmt.Fprintln(w, "(too many distinct names to track, so the rates may be too low)")
	}
}
