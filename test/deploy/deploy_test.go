// SPDX-License-Identifier: Apache-2.0

// Package deploy tests the files in deploy/ that are used outside Kubernetes: configuration files,
// systemd units, packages, and compose.yml.
package deploy

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var (
	root             = filepath.Join("..", "..")
	alertmanagerFile = filepath.Join(root, "deploy", "alertmanager.yml")
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// await calls try until it succeeds. The timeout is generous because the machine may be busy.
func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), 3*time.Minute, what, try))
}

// readFile returns the contents of the file at the joined path.
func readFile(t testing.TB, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}

func writeFile(t testing.TB, file, text string) {
	t.Helper()
	must(t, os.WriteFile(file, []byte(text), 0o600))
}

// copyFromRoot copies a top-level directory of the repository into dir.
func copyFromRoot(t testing.TB, dir, name string) {
	t.Helper()
	must(t, os.CopyFS(filepath.Join(dir, name), os.DirFS(filepath.Join(root, name))))
}

// tool returns the path of a tool that `make tools` builds.
func tool(t testing.TB, name string) string {
	t.Helper()
	file, err := stack.Tool(root, name)
	if errors.As(err, new(*stack.NoToolError)) {
		need.Tool(t, err)
	}
	must(t, err)
	return file
}

// hostTool returns the path of a tool that comes with the operating system.
func hostTool(t testing.TB, name string) string {
	t.Helper()
	file, err := exec.LookPath(name)
	need.Tool(t, err)
	return file
}

// program returns the path of an etcdops binary in bin/.
func program(t testing.TB, name string) string {
	t.Helper()
	file, err := filepath.Abs(filepath.Join(root, "bin", name))
	must(t, err)

	if _, err := os.Stat(file); err != nil {
		t.Fatalf("%v: run make build", err)
	}
	return file
}

// command runs a command and returns its output. It stops the test if the command fails.
func command(t testing.TB, name string, args ...string) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", filepath.Base(name), args, err, output)
	}
	return string(output)
}

// rule is an alerting rule.
type rule struct {
	Alert  string            `yaml:"alert"`
	Labels map[string]string `yaml:"labels"`
}

// labels returns the alert's static labels, including alertname.
func (r rule) labels() map[string]string {
	labels := map[string]string{"alertname": r.Alert}
	maps.Copy(labels, r.Labels)
	return labels
}

// alerts returns the alerting rules in the rule files or PrometheusRule objects that match a pattern.
func alerts(t testing.TB, pattern string) (rules []rule) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, pattern))
	must(t, err)

	for _, file := range files {
		type groups struct {
			Groups []struct{ Rules []rule }
		}
		var content struct {
			groups `yaml:",inline"`
			Spec   groups
		}
		must(t, yaml.Unmarshal([]byte(readFile(t, file)), &content))

		for _, group := range append(content.Groups, content.Spec.Groups...) {
			rules = append(rules, slices.DeleteFunc(group.Rules, func(r rule) bool { return r.Alert == "" })...)
		}
	}

	if len(rules) == 0 {
		t.Fatalf("no alerts in %s", pattern)
	}
	return rules
}

// start starts a server and stops it when the test finishes.
func start(t *testing.T, args ...string) *stack.Program {
	t.Helper()
	p, err := stack.StartProgram(t.Context(), args[0], args[1:]...)
	must(t, err)

	t.Cleanup(func() {
		must(t, p.Stop())
		if t.Failed() {
			t.Logf("%s log:\n%s", p.Name, p.Log())
		}
	})
	return p
}

// request sends a request and returns the response body. Any status other than 200 is an error.
func request(t *testing.T, method, url, body string) ([]byte, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	must(t, err)
	request.Header.Set("Content-Type", "application/json")

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return text, err
}

// TestPrometheus lints deploy/prometheus.yml together with the alerting rules.
func TestPrometheus(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "prometheus.yml")
	writeFile(t, file, readFile(t, root, "deploy", "prometheus.yml"))
	copyFromRoot(t, dir, "alerts")

	output := command(t, tool(t, "promtool"), "check", "config", "--lint=all", "--lint-fatal", file)
	if !strings.Contains(output, "rules found") {
		t.Errorf("no rules are loaded:\n%s", output)
	}
}
