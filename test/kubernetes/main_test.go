// SPDX-License-Identifier: Apache-2.0

// Package kubernetes tests the manifests and the Helm chart in deploy/. It decodes them with the
// Kubernetes API types and runs the exporter and the remediator the way their pods would. It also
// runs every documented Prometheus and Alertmanager setup, including setups without Kubernetes.
package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"testing"
)

var (
	root   = filepath.Join("..", "..")
	deploy = filepath.Join(root, "deploy")

	programs string // directory with copies of the binaries, readable by the pods' users
)

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard) // Helm logs every symbolic link in the chart
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if programs, err = os.MkdirTemp("", "etcdops-kubernetes-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(programs)

	if err := copyBinaries(programs); err != nil {
		fmt.Fprintln(os.Stderr, "run make build first:", err)
		return 1
	}

	return m.Run()
}

// copyBinaries copies the exporter and the remediator to dir and makes them accessible to all users.
func copyBinaries(dir string) error {
	for _, name := range []string{"etcd_exporter", "etcd_remediator"} {
		content, err := os.ReadFile(filepath.Join(root, "bin", name))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o755); err != nil {
			return err
		}
	}

	return os.Chmod(dir, 0o755)
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	must(t, err)
	return content
}
