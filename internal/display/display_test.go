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
		name string
		text string
		want string
	}{
		{name: "plain text", text: "etcd-1", want: "etcd-1"},
		{name: "surrounding spaces", text: " spaced ", want: "spaced"},
		{name: "right-to-left override", text: "\u202egnp.exe", want: "\uFFFDgnp.exe"},
		{name: "run of control characters", text: "a\x00\x1b\u200bb", want: "a\uFFFDb"},
		{name: "line break", text: "a\r\nb", want: "a\uFFFDb"},
		{name: "stacked combining marks", text: "Z" + strings.Repeat("\u0301", 9), want: "Z\u0301\u0301\u0301"},
		{name: "invalid UTF-8", text: "\xff\xfe", want: "\uFFFD"},
		{name: "too long", text: "12345678901", want: "1234567890…"},
		{name: "too long with multibyte characters", text: "日本語日本語日本語日本語", want: "日本語日本語日本語日…"},
		{name: "HTML is not escaped", text: "<b>", want: "<b>"},
	}

	for _, tc := range tests {
		if got := Sanitize(tc.text, 10); got != tc.want {
			t.Errorf("%s: Sanitize(%q) = %q, want %q", tc.name, tc.text, got, tc.want)
		}
	}
}

func FuzzSanitize(f *testing.F) {
	f.Add("etcd\u202e-1\x00")

	f.Fuzz(func(t *testing.T, text string) {
		const maxLength = 20
		got := Sanitize(text, maxLength)

		hasInvisible := strings.ContainsFunc(got, func(r rune) bool { return !unicode.IsGraphic(r) })
		isTooLong := utf8.RuneCountInString(got) > maxLength+1 // allow for the ellipsis
		if hasInvisible || isTooLong {
			t.Errorf("Sanitize(%q) = %q", text, got)
		}
	})
}
