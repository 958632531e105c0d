// SPDX-License-Identifier: Apache-2.0

// Package kubernetes tests the manifests and the Helm chart of deploy/: the types of the
// Kubernetes API decode them, and both programs run with them as their pods would. It also
// runs every documented setup of Prometheus and Alertmanager, including those for hosts.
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

	programs string // directory of both programs that the users of the pods can read
)

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard) // helm logs every symbolic link of the chart
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if programs, err = os.MkdirTemp("", "etcdops-kubernetes-"); err == nil {
		defer os.RemoveAll(programs)
		err = os.Chmod(programs, 0o755)
	}
	for _, name := range []string{"etcd_exporter", "etcd_remediator"} {
		content, failed := os.ReadFile(filepath.Join(root, "bin", name))
		err = errors.Join(err, failed, os.WriteFile(filepath.Join(programs, name), content, 0o755))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "run make build:", err)
		return 1
	}
	return m.Run()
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
