// SPDX-License-Identifier: Apache-2.0

// Command docgen writes docs/metrics.md and docs/configuration.md into a directory, from the
// tables and types that the programs themselves use. It runs in the root of the repository.
package main

import (
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/prometheus/client_golang/prometheus"

	remediator "github.com/etcdops/etcdops/cmd/etcd_remediator/metrics"
	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/etcd"
)

//go:embed *.tmpl
var templates embed.FS

func main() {
	pages, err := render("internal/config")
	for name, text := range pages {
		if err == nil {
			err = os.WriteFile(filepath.Join(os.Args[1], name), []byte(text), 0o644) //nolint:gosec // make names the directory
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "docgen:", err)
		os.Exit(1)
	}
}

// render returns the pages by file name. config is the directory of package config.
func render(config string) (map[string]string, error) {
	configuration, err := readConfiguration(config)
	if err != nil {
		return nil, err
	}
	kinds := map[any]string{prometheus.CounterValue: "Counter. ", remediator.Counter: "Counter. ", remediator.Histogram: "Histogram. "}
	all, err := template.New("").Funcs(template.FuncMap{"kind": func(kind any) string { return kinds[kind] }}).ParseFS(templates, "*.tmpl")
	if err != nil {
		return nil, err
	}
	pages := map[string]string{}
	for name, data := range map[string]any{
		"configuration.md": configuration,
		"metrics.md": map[string]any{
			"Collectors": collector.All(), "Exporter": collector.ExporterMetrics(), "Process": collector.ProcessMetrics(),
			"Issues": etcd.Issues(), "Remediator": remediator.Metrics(),
		},
	} {
		var page strings.Builder
		if err := all.ExecuteTemplate(&page, name+".tmpl", data); err != nil {
			return nil, err
		}
		pages[name] = page.String()
	}
	return pages, nil
}
