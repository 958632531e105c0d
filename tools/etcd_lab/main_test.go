// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/tools/lab"
)

// TestCommand runs a command that uses the configuration, and expects its exit status.
func TestCommand(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lab")
	f := &flags{
		options: lab.Options{Members: 1, Dir: dir},
		load:    lab.LoadOptions{Keys: 10, Events: 10},
		tls:     true,
		auth:    true,
		command: []string{"sh", "-c", `grep -q 'username: "etcdops"' {config} && test -d {dir} && exit 3`},
	}

	if code, err := run(t.Context(), f); code != 3 || err != nil {
		t.Errorf("exit status %d, %v; want 3", code, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "logs", "m0.log")); err != nil {
		t.Errorf("--dir was removed: %v", err)
	}

	if _, err := run(t.Context(), f); err == nil {
		t.Error("a second lab started in the same directory")
	}
	if _, err := os.Stat(filepath.Join(dir, "members", "m0")); err != nil {
		t.Errorf("the data of the first lab was removed: %v", err)
	}
}

func TestKilledCommandFails(t *testing.T) {
	code, err := runCommand(t.Context(), []string{"sh", "-c", "kill -KILL $$"})
	if code == 0 || err == nil {
		t.Errorf("exit status %d, %v; want a failure", code, err)
	}
}
