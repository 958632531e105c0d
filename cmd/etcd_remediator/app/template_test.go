// SPDX-License-Identifier: Apache-2.0

package app

import (
	"testing"

	"github.com/jba/templatecheck"
)

// TestPageTemplates checks that every field and method that the templates use exists. The compiler
// cannot check that, and the other tests do not reach every branch.
func TestPageTemplates(t *testing.T) {
	pages := map[string]any{
		"overview": status{}.overview(),
		"cluster":  clusterPage{},
	}

	for name, data := range pages {
		if err := templatecheck.CheckHTML(pageTemplate.Lookup(name), data); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
