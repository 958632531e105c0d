// SPDX-License-Identifier: Apache-2.0

// Package display formats numbers, times, and untrusted text for web pages and terminals.
package display

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"github.com/dustin/go-humanize"
)

// maxMarks is the maximum number of combining marks per letter. A taller stack of marks would overlap the
// adjacent lines.
const maxMarks = 3

// Sanitize makes untrusted text safe to display. Text beyond maxLength characters is replaced with an ellipsis.
// To keep one name from passing for another, each run of control characters, including invisible and
// bidirectional formatting characters, is replaced with U+FFFD. Sanitize does not escape HTML.
func Sanitize(text string, maxLength int) string {
	var (
		out      strings.Builder
		length   int  // characters written so far
		marks    int  // consecutive combining marks
		replaced bool // whether the last character written was U+FFFD
	)

	for _, r := range text {
		if length >= maxLength {
			return out.String() + "…"
		}

		if unicode.In(r, unicode.Mn, unicode.Me) { // nonspacing and enclosing marks
			marks++
		} else {
			marks = 0
		}
		if marks > maxMarks {
			continue
		}

		if !unicode.IsGraphic(r) {
			r = unicode.ReplacementChar
		}
		if r == unicode.ReplacementChar && replaced {
			continue
		}

		replaced = r == unicode.ReplacementChar
		out.WriteRune(r)
		length++
	}

	return strings.TrimSpace(out.String())
}

// Printable turns a name or an error message from an untrusted source into a single line, truncated after
// 1000 characters. See Sanitize.
func Printable(text string) string { return Sanitize(text, 1000) }

// Size formats a number of bytes in binary units, such as "1.5 GiB". Negative numbers are shown as 0 B.
func Size[N int | int64 | float64](bytes N) string { return humanize.IBytes(uint64(max(bytes, 0))) }

// Duration formats a duration rounded to seconds, such as "1m30s".
func Duration(d time.Duration) string { return d.Round(time.Second).String() }

// Time formats a time in UTC, such as "2026-01-02 15:04:05 UTC".
func Time(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

// Ago formats t relative to now, such as "3 hours ago" or "2 days from now".
func Ago(t, now time.Time) string { return humanize.RelTime(t, now, "ago", "from now") }

// List joins the first n items and mentions how many more there are.
func List(items []string, n int) string {
	if len(items) <= n {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:n], ", "), len(items)-n)
}

// plainWord matches text that needs no quoting in a shell.
var plainWord = regexp.MustCompile(`^[\w./:=,@-]+$`)

// Command joins the words of a command, quoted where necessary so that it can be pasted into a shell.
func Command(words ...string) string {
	var quoted []string
	for _, word := range words {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted = append(quoted, word)
	}
	return strings.Join(quoted, " ")
}

// JSON prints indented JSON. Because a terminal might interpret invisible characters, JSON escapes
// them even where JSON does not require it.
func JSON(out io.Writer, value any) error {
	encoded, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}

	var text strings.Builder
	for _, r := range string(encoded) {
		if r == '\n' || unicode.IsGraphic(r) {
			text.WriteRune(r)
			continue
		}

		// A JSON escape holds one UTF-16 code unit, so some characters need two escapes.
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&text, `\u%04x`, unit)
		}
	}

	_, err = fmt.Fprintln(out, text.String())
	return err
}
