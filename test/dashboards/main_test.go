// SPDX-License-Identifier: Apache-2.0

// Package dashboards tests the queries in dashboards/ in a Prometheus without rules. Two slow
// tests require Node: make dashboards-check processes the panels with the libraries of each
// Grafana version, and make dashboards-faults renders them during faults.
package dashboards

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var root = filepath.Join("..", "..")

// must fails the test if any of the errors is not nil.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// tool returns the path of a tool that make tools builds.
func tool(t *testing.T, name string) string {
	t.Helper()

	file, err := stack.Tool(root, name)
	need.Tool(t, err)
	return file
}

// mapping is a YAML mapping.
type mapping = map[string]any

// writeYAML writes the document to a temporary file and returns its path.
func writeYAML(t *testing.T, document mapping) string {
	t.Helper()

	file := filepath.Join(t.TempDir(), "file.yml")
	text, err := json.Marshal(document)
	must(t, err, os.WriteFile(file, text, 0o600))
	return file
}

type dashboard struct {
	Templating struct {
		List []struct {
			Name  string
			Query string
		}
	}
	Panels []panel
}

type panel struct {
	Title   string
	Targets []struct {
		Expr  string
		RefID string
	}
	Panels          []panel // The panels in a collapsed row.
	Transformations []struct {
		Options struct{ Sort []sortKey }
	}
	FieldConfig struct {
		Overrides []struct {
			Properties []struct {
				ID    string
				Value json.RawMessage
			}
		}
	}
}

type sortKey struct {
	Field string
	Desc  bool
}

// load reads a dashboard and expands its collapsed rows.
func load(t *testing.T, name string) (d dashboard) {
	t.Helper()

	text, err := os.ReadFile(filepath.Join(root, "dashboards", "etcdops-"+name+".json"))
	must(t, err, json.Unmarshal(text, &d))

	for _, row := range d.Panels {
		d.Panels = append(d.Panels, row.Panels...)
	}
	return d
}

// panel returns the panel with the given title.
func (d dashboard) panel(t *testing.T, title string) panel {
	t.Helper()

	for _, p := range d.Panels {
		if p.Title == title {
			return p
		}
	}

	t.Fatalf("no panel %q", title)
	return panel{}
}
