// SPDX-License-Identifier: Apache-2.0

package top

import (
	"strings"
	"testing"
	"unicode"
)

func isUnprintable(r rune) bool { return !unicode.IsGraphic(r) }

// TestEscaping verifies that key names cannot inject escape sequences.
func TestEscaping(t *testing.T) {
	// hostile has escape sequences, a right-to-left override, invalid UTF-8, a wide character, and a newline.
	const hostile = "\x1b[2J\x1b]0;title\a\u202e\xff\u4e2d\n"

	summary := Summary{
		Endpoint: hostile,
		Tables:   []Table{{Rows: []Row{{Name: hostile, TopTargets: []string{hostile}}}}},
		Notes:    []string{hostile},
	}

	if text := formatSummary(summary); strings.ContainsFunc(strings.ReplaceAll(text, "\n", ""), isUnprintable) {
		t.Errorf("the tables are not printable: %q", text)
	}
}
