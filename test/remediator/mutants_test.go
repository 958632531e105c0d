// SPDX-License-Identifier: Apache-2.0

//go:build slow

package remediator

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"text/tabwriter"

	"github.com/etcdops/etcdops/remediate/guard"
)

// TestMutants builds the remediator without each guard in turn and checks that the guard's subtest in
// TestGuards then fails. A build overlay removes the guard, so the released binary needs no switch for it.
func TestMutants(t *testing.T) {
	guardFile, err := filepath.Abs("../../remediate/guard/guard.go")
	must(t, err)
	source, err := os.ReadFile(guardFile)
	must(t, err)

	if output, err := runTests(t, buildWith(t, guardFile, source), "^TestGuards$"); err != nil {
		t.Fatalf("the tests fail with all guards: %v\n%s", err, output)
	}

	names := guard.Names()
	failures := make([]string, len(names)) // how each guard's subtest fails without the guard
	t.Run("without", func(t *testing.T) {
		for i, name := range names {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				failures[i] = "NOT CAUGHT"

				row := regexp.MustCompile(`(?m)^\t+\{Name: "` + name + `",.*\},$`)
				if len(row.FindAll(source, -1)) != 1 {
					t.Fatalf("%s does not have exactly one line for guard %s", guardFile, name)
				}
				failures[i] = mutantFailure(t, buildWith(t, guardFile, row.ReplaceAll(source, nil)), name)
			})
		}
	})

	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "GUARD\tTEST\tWITHOUT THE GUARD")
	for i, name := range names {
		fmt.Fprintf(out, "%s\tTestGuards/%[1]s\t%s\n", name, cmp.Or(failures[i], "not run"))
	}
	must(t, out.Flush())
}

// mutantFailure returns the message with which a guard's test fails on its mutant. Unrelated failures, such as a
// member that does not start, do not count.
func mutantFailure(t *testing.T, mutant, name string) string {
	t.Helper()
	output, err := runTests(t, mutant, "^TestGuards$/^"+name+"$")
	if err == nil {
		t.Fatal("the mutant survived")
	}

	for _, failure := range []string{forbiddenChange, missingRefusal} {
		if line := regexp.MustCompile(failure + ".*").FindString(output); line != "" {
			return line
		}
	}
	t.Fatalf("the test failed for another reason:\n%s", output)
	return ""
}

// buildWith builds the remediator with one file's contents replaced by source and returns the binary's path.
func buildWith(t *testing.T, file string, source []byte) string {
	t.Helper()
	dir := t.TempDir()
	replacement := filepath.Join(dir, "replacement.go")
	overlay := filepath.Join(dir, "overlay.json")
	binary := filepath.Join(dir, "etcd_remediator")

	text, err := json.Marshal(map[string]any{"Replace": map[string]string{file: replacement}})
	must(t, err, os.WriteFile(overlay, text, 0o600), os.WriteFile(replacement, source, 0o600))

	// Use the same settings as make build in order to reuse its build cache.
	build := exec.CommandContext(t.Context(), "go", "-C", "../..", "build",
		"-trimpath", "-tags=disable_grpc_modules", "-ldflags=-s -w",
		"-overlay="+overlay, "-o", binary, "./cmd/etcd_remediator")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	expectExit(t, 0, build)
	return binary
}

// runTests runs this package's tests that match pattern against the given remediator binary.
func runTests(t *testing.T, binary, pattern string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-program="+binary, "-test.run="+pattern, "-test.timeout=10m")
	output, err := cmd.CombinedOutput()
	return string(output), err
}
