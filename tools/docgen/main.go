// SPDX-License-Identifier: Apache-2.0

// Command docgen generates metrics.md and configuration.md from the metric definitions and
// configuration types that the binaries use. Run it from the root of the repository:
//
//	go run ./tools/docgen docs
package main

import (
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate/server"
)

//go:embed *.tmpl
var templateFiles embed.FS

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "docgen:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return errors.New("expected one argument, the output directory")
	}

	pages, err := render("internal/config")
	if err != nil {
		return err
	}

	for name, text := range pages {
		path := filepath.Join(args[0], name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// render returns the generated pages, keyed by file name. configDir is the source directory of package
// config.
func render(configDir string) (map[string]string, error) {
	templates, err := template.ParseFS(templateFiles, "*.tmpl")
	if err != nil {
		return nil, err
	}
	configuration, err := readConfiguration(configDir)
	if err != nil {
		return nil, err
	}

	dataByPage := map[string]any{
		"configuration.md": configuration,
		"metrics.md": map[string]any{
			"Collectors": collector.All(),
			"Exporter":   collector.ExporterMetrics,
			"Process":    collector.ProcessMetrics,
			"Issues":     etcd.Issues(),
			"Remediator": server.Metrics(),
		},
	}

	pages := map[string]string{}
	for name, data := range dataByPage {
		var page strings.Builder
		if err := templates.ExecuteTemplate(&page, name+".tmpl", data); err != nil {
			return nil, err
		}
		pages[name] = page.String()
	}
	return pages, nil
}
