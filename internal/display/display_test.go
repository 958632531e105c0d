// SPDX-License-Identifier: Apache-2.0

package display

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestSanitize(t *testing.T) {
	tests := []struct {
		text string
		want string
	}{
		{text: "etcd-1", want: "etcd-1"},
		{text: " spaced ", want: "spaced"},
		{text: "\u202egnp.exe", want: "\uFFFDgnp.exe"},
		{text: "a\x00\x1b\u200bb", want: "a\uFFFDb"},
		{text: "a\r\nb", want: "a\uFFFDb"},
		{text: "Z" + strings.Repeat("\u0301", 9), want: "Z\u0301\u0301\u0301"},
		{text: "\xff\xfe", want: "\uFFFD"},
		{text: "12345678901", want: "1234567890…"},
		{text: "日本語日本語日本語日本語", want: "日本語日本語日本語日…"},
		{text: "<b>", want: "<b>"},
	}

	for _, tc := range tests {
		if got := Sanitize(tc.text, 10); got != tc.want {
			t.Errorf("Sanitize(%q) = %q, want %q", tc.text, got, tc.want)
		}
	}
}

func FuzzSanitize(f *testing.F) {
	f.Add("etcd\u202e-1\x00")

	f.Fuzz(func(t *testing.T, text string) {
		got := Sanitize(text, 20)

		hasInvisible := strings.ContainsFunc(got, func(r rune) bool { return !unicode.IsGraphic(r) })
		if hasInvisible || utf8.RuneCountInString(got) > 21 {
			t.Errorf("Sanitize(%q) = %q", text, got)
		}
	})
}
