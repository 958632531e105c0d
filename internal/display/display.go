// SPDX-License-Identifier: Apache-2.0

// Package display formats numbers, times and untrusted text for pages and terminals.
package display

import (
	"strings"
	"time"
	"unicode"

	"github.com/dustin/go-humanize"
)

// maxMarks is the maximum number of combining marks per letter. More of them would cover the
// neighboring rows.
const maxMarks = 3

// Clean makes untrusted text safe to display. It replaces invisible characters and those that
// change the text direction by U+FFFD, so that different names look different, and truncates the
// text to most characters. It does not escape HTML.
func Clean(text string, most int) string {
	var out strings.Builder
	shown, marks, hidden := 0, 0, false
	for _, r := range text {
		if shown >= most {
			return out.String() + "…"
		}
		if unicode.In(r, unicode.Mn, unicode.Me) {
			if marks++; marks > maxMarks {
				continue
			}
		} else {
			marks = 0
		}
		if !unicode.IsGraphic(r) {
			r = unicode.ReplacementChar
		}
		if r == unicode.ReplacementChar && hidden {
			continue
		}
		hidden = r == unicode.ReplacementChar
		out.WriteRune(r)
		shown++
	}
	return strings.TrimSpace(out.String())
}

// Printable turns a name or an error message from an untrusted source into a single line of at most
// 1000 characters. See Clean.
func Printable(text string) string { return Clean(text, 1000) }

// Size formats bytes in binary units.
func Size[N int | int64 | float64](bytes N) string { return humanize.IBytes(uint64(max(bytes, 0))) }

// Whole formats a duration in whole seconds.
func Whole(d time.Duration) string { return d.Round(time.Second).String() }

// Stamp formats a time in UTC.
func Stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
