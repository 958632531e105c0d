// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// mapping is a YAML mapping.
type mapping = map[string]any

func parseYAML(t testing.TB, text string) mapping {
	t.Helper()
	var parsed mapping
	must(t, yaml.UnmarshalStrict([]byte(text), &parsed))
	return parsed
}

func formatYAML(t testing.TB, value any) string {
	t.Helper()
	text, err := yaml.Marshal(value)
	must(t, err)
	return string(text)
}

// field returns the value at a path of keys, or the zero value if there is none.
func field[T any](value any, keys ...string) T {
	for _, key := range keys {
		parent, _ := value.(mapping)
		value = parent[key]
	}

	typed, _ := value.(T)
	return typed
}

// readRepoFile returns the content of a file in the repository.
func readRepoFile(t testing.TB, name string) string {
	t.Helper()
	return string(read(t, filepath.Join(root, name)))
}

// writeFile writes a file into a new directory and returns its path.
func writeFile(t testing.TB, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// logProblem matches the warnings and errors that Prometheus and Alertmanager log.
var logProblem = regexp.MustCompile(`level=(WARN|ERROR) .*`)

// startProgram starts a program that runs until the test ends, and returns its listen address.
func startProgram(t testing.TB, binary string, args ...string) string {
	t.Helper()
	program, err := stack.StartProgram(t.Context(), binary, args...)
	must(t, err)

	t.Cleanup(func() {
		if problems := logProblem.FindAllString(program.Log(), 3); t.Failed() && problems != nil {
			t.Logf("%s logged:\n%s", program.Name, strings.Join(problems, "\n"))
		}
		must(t, program.Stop())
	})
	return strings.TrimPrefix(program.URL, "http://")
}

// prometheus is the address of a running Prometheus.
type prometheus string

func startPrometheus(t testing.TB, file, address string, flags ...string) prometheus {
	t.Helper()
	binary, err := stack.Tool(root, "prometheus")
	must(t, err)

	flags = append(flags, "--config.file="+file, "--storage.tsdb.path="+t.TempDir(), "--web.listen-address="+address)
	return prometheus(startProgram(t, binary, flags...))
}

// fastDiscovery skips most of the 5 seconds that Prometheus normally waits before scraping new targets.
const fastDiscovery = "--scrape.discovery-reload-interval=100ms"

// get sends a request to the Prometheus API and decodes the data field of the response.
func (p prometheus) get(t testing.TB, path string, data any) error {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+string(p)+"/api/v1/"+path, nil)
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	must(t, err)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, body)
	}
	return json.Unmarshal(body, &struct{ Data any }{Data: data})
}

// series is one element of a query result.
type series struct{ Metric map[string]string }

func (p prometheus) query(t testing.TB, query string) ([]series, error) {
	t.Helper()
	var data struct{ Result []series }
	err := p.get(t, "query?query="+url.QueryEscape(query), &data)
	return data.Result, err
}

// checkSeriesCount runs a query and returns an error unless the result has exactly want series.
func (p prometheus) checkSeriesCount(t testing.TB, query string, want int) error {
	t.Helper()
	got, err := p.query(t, query)
	if err == nil && len(got) != want {
		return fmt.Errorf("%s returns %v, want %d series", query, got, want)
	}
	return err
}

// hostJob returns a scrape job from deploy/prometheus.yml.
func hostJob(t testing.TB, name string) mapping {
	t.Helper()
	for _, job := range field[[]any](parseYAML(t, readRepoFile(t, "deploy/prometheus.yml")), "scrape_configs") {
		if field[string](job, "job_name") == name {
			return field[mapping](job)
		}
	}

	t.Fatalf("deploy/prometheus.yml has no job %s", name)
	return nil
}

// findAll returns every value of a key, at any depth in a document.
func findAll(node any, key string) (found []any) {
	if value, ok := field[mapping](node)[key]; ok {
		found = append(found, value)
	}

	children := slices.AppendSeq(field[[]any](node), maps.Values(field[mapping](node)))
	for _, child := range children {
		found = append(found, findAll(child, key)...)
	}
	return found
}
