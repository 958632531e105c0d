// SPDX-License-Identifier: Apache-2.0

// Package dashboards tests the queries of dashboards/ with the rules of alerts/. Two slow tests
// need Node: make dashboards-check passes the panels through the library of each Grafana version,
// and make dashboards-faults draws them during faults.
package dashboards

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/test/stack"
)

var root = filepath.Join("..", "..")

// must ends the test on any error.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// tool returns a tool of make tools. Without it the test is skipped, but not in CI.
func tool(t *testing.T, name string) string {
	t.Helper()
	file, err := stack.Tool(root, name)
	if _, missing := errors.AsType[*stack.NoToolError](err); missing && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	must(t, err)
	return file
}

// ruleFiles returns the absolute names of files of alerts/.
func ruleFiles(t *testing.T, groups ...string) (files []string) {
	t.Helper()
	for _, group := range groups {
		file, err := filepath.Abs(filepath.Join(root, "alerts", "etcdops-"+group+".yaml"))
		must(t, err)
		files = append(files, file)
	}
	return files
}

type mapping = map[string]any

// writeYAML returns a temporary file with the document.
func writeYAML(t *testing.T, document mapping) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file.yml")
	text, err := json.Marshal(document)
	must(t, err, os.WriteFile(file, text, 0o600))
	return file
}

type dashboard struct {
	Templating struct {
		List []struct{ Name, Query string }
	}
	Panels []panel
}

type panel struct {
	Title           string
	Targets         []struct{ Expr, RefID string }
	Panels          []panel // of a collapsed row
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

// load reads a dashboard and opens its rows.
func load(t *testing.T, name string) (d dashboard) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "dashboards", "etcdops-"+name+".json"))
	must(t, err, json.Unmarshal(text, &d))

	for _, row := range d.Panels {
		d.Panels = append(d.Panels, row.Panels...)
	}
	return d
}

// panel returns the panel with that title.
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
