// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"testing"
)

// TestFresh fails when a page was not generated from the present tables and types.
func TestFresh(t *testing.T) {
	pages, err := render("../../../internal/config")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range pages {
		committed, err := os.ReadFile("../../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if text != string(committed) {
			t.Errorf("docs/%s is stale: run make generate", name)
		}
	}
}
