// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLabel(t *testing.T) {
	long := strings.Repeat("a", maxLabelBytes+1)
	for name, want := range map[string]string{
		"kube-system":    "kube-system",
		"ns_1.example":   "ns_1.example",
		"_one":           "_one",
		"日本":             "日本",
		"":               `\empty`,
		`\empty`:         `\\empty`,
		"__other__":      `\x5f_other__`,
		`\x5f_leaf__`:    `\\x5f_leaf__`,
		"a\nb\xff\u200b": `a\nb\xff\u200b`,
		"\ufffd":         "\ufffd",
		long:             long[:truncatedNameBytes] + `\sha256:a92efd82109373e58f9a2056dee01e807e216ce6075f7051207c0a9f7d666e50`,
	} {
		if got := Label([]byte(name)); got != want {
			t.Errorf("Label(%q) = %q, want %q", name, got, want)
		}
	}
}

func FuzzLabel(f *testing.F) {
	f.Add([]byte("a"), []byte("b"))
	f.Add([]byte("\xff"), []byte(`\xff`))
	f.Add([]byte(strings.Repeat("\x01", 100)), []byte(strings.Repeat("é", 120)))
	f.Add([]byte(""), []byte(`\empty`))

	f.Fuzz(func(t *testing.T, a, b []byte) {
		first := Label(a)
		second := Label(b)
		sameLabel := first == second
		sameName := string(a) == string(b)
		if sameLabel != sameName {
			t.Fatalf("labels must be equal only for equal names: %q gives %q, and %q gives %q", a, first, b, second)
		}

		const maxBytes = 300 // leaves room for the hash after a truncated name
		isReserved := strings.HasPrefix(first, "__")
		if first == "" || !utf8.ValidString(first) || len(first) > maxBytes || isReserved {
			t.Fatalf("Label(%q) = %q, which is not a valid group label", a, first)
		}
	})
}
