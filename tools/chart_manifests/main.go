// SPDX-License-Identifier: Apache-2.0

// Command chart_manifests renders the plain manifests in deploy/kubernetes from the Helm chart.
//
//	manifests CHART DIR
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/releaseutil"
	"helm.sh/helm/v3/pkg/strvals"
)

// settings holds the chart values in --set syntax. The values refer to existing Secrets so that no keys
// or tokens are rendered.
const settings = "operator.enabled=true,exporter.existingSecret=etcdops-exporter," +
	"remediator.enabled=true,remediator.existingSecret=etcdops-remediator,nodeAddresses={10.0.0.1,10.0.0.2,10.0.0.3}"

const header = `# Generated from deploy/helm/etcdops by make generate. Do not edit it in this repository.
# Requires prometheus-operator, the etcdops-%s Secret, and the rules in deploy/prometheus-operator.
# See docs/install-kubernetes.md.
`

func main() {
	log.SetOutput(io.Discard) // Helm logs every symbolic link in the chart

	if err := write(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "manifests:", err)
		os.Exit(1)
	}
}

// write writes one manifest file per component to dir.
func write(chart, dir string) error {
	objects, err := render(chart)
	if err != nil {
		return err
	}

	helmLabels := regexp.MustCompile(`(?m)^ *(helm.sh/chart|app.kubernetes.io/managed-by): .*\n`)
	for _, program := range []string{"exporter", "remediator"} {
		var text strings.Builder
		fmt.Fprintf(&text, header, program)
		for _, object := range objects {
			if strings.Contains(object.Content, "app.kubernetes.io/name: etcd-"+program) {
				text.WriteString("---\n" + helmLabels.ReplaceAllString(object.Content+"\n", ""))
			}
		}

		if err := os.WriteFile(filepath.Join(dir, program+".yaml"), []byte(text.String()), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// render returns the objects in installation order, without the `helm test` pod.
func render(dir string) ([]releaseutil.Manifest, error) {
	chart, err := loader.Load(dir)
	if err != nil {
		return nil, err
	}
	set, err := strvals.Parse(settings)
	if err != nil {
		return nil, err
	}

	release := chartutil.ReleaseOptions{Name: "etcdops", Namespace: "etcdops", Revision: 1, IsInstall: true}
	values, err := chartutil.ToRenderValues(chart, set, release, chartutil.DefaultCapabilities)
	if err != nil {
		return nil, err
	}
	files, err := engine.Render(chart, values)
	if err != nil {
		return nil, err
	}

	delete(files, "etcdops/templates/NOTES.txt")
	_, objects, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	return objects, err
}
