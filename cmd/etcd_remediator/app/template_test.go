// SPDX-License-Identifier: Apache-2.0

package app

import (
	"testing"

	"github.com/jba/templatecheck"
)

// TestPageTemplates checks that the templates refer only to fields and methods that exist. The compiler
// cannot check templates, and the other tests do not reach every branch in them.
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
