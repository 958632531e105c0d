// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"testing"
)

// TestPagesAreUpToDate fails if a committed page differs from what docgen generates.
func TestPagesAreUpToDate(t *testing.T) {
	pages, err := render("../../internal/config")
	if err != nil {
		t.Fatal(err)
	}

	for name, text := range pages {
		committed, err := os.ReadFile("../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if text != string(committed) {
			t.Errorf("docs/%s is stale: run make generate", name)
		}
	}
}
