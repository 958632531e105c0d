// SPDX-License-Identifier: Apache-2.0

package server

import (
	"html/template"
	"testing"
	"time"

	"github.com/jba/templatecheck"
)

// TestPageTemplate checks that every field and method that the template uses exists. The compiler
// cannot check that, and the other tests do not reach every branch.
func TestPageTemplate(t *testing.T) {
	html := template.Must(template.New("page").Funcs(templateFuncs(time.Now())).Parse(pageHTML))

	if err := templatecheck.CheckHTML(html, page{}); err != nil {
		t.Error(err)
	}
}
