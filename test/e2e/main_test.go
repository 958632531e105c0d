// SPDX-License-Identifier: Apache-2.0

// Package e2e runs etcd_exporter the way users do, as a process with flags and files, against real
// etcd members of several versions.
//
// The tests must pass on a busy machine, so they never assert how long something takes. The
// exceptions are in timing_test.go, behind the slow build tag.
package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	// awaitTimeout limits every wait. Only a failing test should reach it.
	awaitTimeout = 2 * time.Minute

	// defaultScrapeTimeout is for tests with an endpoint that hangs. Every scrape of such an endpoint
	// lasts until the timeout, so longScrapeTimeout would make these tests too slow.
	defaultScrapeTimeout = "--scrape.timeout=5s"
	longScrapeTimeout    = "--scrape.timeout=1m"

	// timeoutHeader is the header in which Prometheus sends its scrape timeout.
	timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"

	repositoryRoot = "../.."
)

// exporterBinary is the path of the binary under test.
var exporterBinary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "etcdops-e2e-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)

	if err := stack.Build(repositoryRoot, dir, "etcd_exporter"); err != nil {
		panic(err)
	}
	exporterBinary = filepath.Join(dir, "etcd_exporter")

	m.Run()
}

// must stops the test if any of the errors is not nil.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// check reports any errors and lets the test continue.
func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Error(err)
	}
}

// await calls try until it succeeds, and stops the test after awaitTimeout.
func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), awaitTimeout, what, try))
}

func startLab(t testing.TB, options lab.Options) *lab.Lab {
	t.Helper()
	l, err := lab.Start(t.Context(), options)
	must(t, err)
	t.Cleanup(func() { check(t, l.Close()) })
	return l
}

// putKeys writes n keys under a prefix.
func putKeys(t testing.TB, l *lab.Lab, prefix string, n int) {
	t.Helper()
	client, err := l.Client()
	must(t, err)

	for i := range n {
		await(t, "a key is written", func() error { // a member may just have been killed
			_, err := client.Put(t.Context(), fmt.Sprintf("%s%04d", prefix, i), "value")
			return err
		})
	}
}

func write(t testing.TB, file, text string) {
	t.Helper()
	must(t, os.WriteFile(file, []byte(text), 0o600))
}

// writeConfig writes a configuration file to a new directory and returns its path.
func writeConfig(t testing.TB, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "etcdops.yml")
	write(t, file, text)
	return file
}

// containsAll returns an error that names every substring that text does not contain.
func containsAll(text string, substrings ...string) error {
	var errs []error
	for _, substring := range substrings {
		if !strings.Contains(text, substring) {
			errs = append(errs, fmt.Errorf("%q is missing", substring))
		}
	}
	return errors.Join(errs...)
}

// containsNone returns an error that names every substring that text contains.
func containsNone(text string, substrings ...string) error {
	var errs []error
	for _, substring := range substrings {
		if strings.Contains(text, substring) {
			errs = append(errs, fmt.Errorf("%q must not appear", substring))
		}
	}
	return errors.Join(errs...)
}

// exporter is a running etcd_exporter.
type exporter struct {
	*stack.Program
	client *http.Client
}

// startExporter starts the exporter on a free port and stops it when the test finishes. It uses
// longScrapeTimeout unless args set a scrape timeout.
func startExporter(t testing.TB, args ...string) *exporter {
	t.Helper()
	args = append(slices.Clone(args), "--web.listen-address=127.0.0.1:0")
	setsTimeout := func(arg string) bool { return strings.HasPrefix(arg, "--scrape.timeout=") }
	if !slices.ContainsFunc(args, setsTimeout) {
		args = append(args, longScrapeTimeout)
	}

	process, err := stack.StartProgram(t.Context(), exporterBinary, args...)
	must(t, err)

	transport := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32}
	e := &exporter{Program: process, client: &http.Client{Transport: transport}}
	t.Cleanup(func() { e.stop(t) })
	return e
}

// stop terminates the exporter, which must exit with status 0 and must not have panicked.
func (e *exporter) stop(t testing.TB) {
	t.Helper()
	if e.Ended() {
		return
	}

	e.client.CloseIdleConnections()
	check(t, e.Stop())
	if !e.ProcessState.Success() {
		t.Errorf("the exporter did not stop cleanly: %s", e.ProcessState)
	}

	if found := stack.PanicPattern.FindString(e.Log()); found != "" {
		t.Errorf("the exporter log contains %q", found)
	}
	if t.Failed() {
		t.Logf("exporter log:\n%.20000s", e.Log())
	}
}

// flagsFor returns the flags for connecting to the given endpoints of a lab.
func flagsFor(l *lab.Lab, endpoints ...string) []string {
	flags := []string{"--etcd.endpoints=" + strings.Join(endpoints, ",")}
	if l.CAFile() != "" {
		flags = append(flags,
			"--etcd.ca-file="+l.CAFile(),
			"--etcd.cert-file="+l.ClientCert(),
			"--etcd.key-file="+l.ClientKey(),
		)
	}
	return flags
}

// result is the outcome of an exporter command.
type result struct {
	status int
	stdout string
	stderr string
}

func (r result) String() string {
	return fmt.Sprintf("exit status %d:\n%s%s", r.status, r.stdout, r.stderr)
}

// has returns an error unless the command exited with the given status and wrote every text to stdout.
func (r result) has(status int, texts ...string) error {
	if r.status != status {
		return fmt.Errorf("want exit status %d, got %s", status, r)
	}
	if err := containsAll(r.stdout, texts...); err != nil {
		return fmt.Errorf("%w; %s", err, r)
	}
	return nil
}

// failedWith returns an error unless the command exited with status 1 and wrote every text to stderr.
func (r result) failedWith(texts ...string) error {
	if err := containsAll(r.stderr, texts...); err != nil {
		return fmt.Errorf("%w; %s", err, r)
	}
	return r.has(1)
}

// runExporter runs an exporter command and waits for it to exit.
func runExporter(t testing.TB, args ...string) result {
	t.Helper()
	// check-installation is the slowest command: it waits for several minutes by default.
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()

	status, stdout, stderr, err := stack.RunProgram(ctx, exporterBinary, args...)
	must(t, err)
	return result{status: status, stdout: stdout, stderr: stderr}
}

// response is an HTTP response whose body has been read.
type response struct {
	status int
	header http.Header
	body   string
}

// request sends a request to the exporter. headers alternates between names and values.
func (e *exporter) request(ctx context.Context, method, path string, headers ...string) (*response, error) {
	request, err := http.NewRequestWithContext(ctx, method, e.URL+path, nil)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}

	received, err := e.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer received.Body.Close()

	body, err := io.ReadAll(received.Body)
	return &response{status: received.StatusCode, header: received.Header, body: string(body)}, err
}

func (e *exporter) get(t testing.TB, path string, headers ...string) *response {
	t.Helper()
	r, err := e.request(t.Context(), http.MethodGet, path, headers...)
	must(t, err)
	return r
}

func (e *exporter) reload(t testing.TB) *response {
	t.Helper()
	r, err := e.request(t.Context(), http.MethodPost, "/-/reload")
	must(t, err)
	return r
}

// has returns an error unless the response has the given status and its body contains every text.
func (r *response) has(status int, texts ...string) error {
	if r.status != status {
		return fmt.Errorf("status %d, want %d: %.500q", r.status, status, r.body)
	}
	if err := containsAll(r.body, texts...); err != nil {
		return fmt.Errorf("%w in %.500q", err, r.body)
	}
	return nil
}

// countContaining returns the number of parts that contain every text.
func countContaining(parts []string, texts ...string) int {
	count := 0
	for _, part := range parts {
		if containsAll(part, texts...) == nil {
			count++
		}
	}
	return count
}

// logged waits until at least n log lines contain every text. It returns an error unless exactly n do.
func (e *exporter) logged(ctx context.Context, n int, texts ...string) error {
	var found int
	err := stack.Await(ctx, awaitTimeout, "the log lines arrive", func() error {
		found = countContaining(strings.Split(e.Log(), "\n"), texts...)
		if found < n {
			return errors.New("too few lines")
		}
		return nil
	})
	if err != nil || found != n {
		return fmt.Errorf("%d log lines contain %q, want %d", found, texts, n)
	}
	return nil
}

// awaitGoroutines waits until the stack traces of at least n goroutines contain every text. Tests use
// it to confirm where the exporter is blocked. The exporter must run with --web.enable-pprof.
func (e *exporter) awaitGoroutines(t testing.TB, n int, texts ...string) {
	t.Helper()
	await(t, "the goroutines are running", func() error {
		traces := strings.Split(e.get(t, "/debug/pprof/goroutine?debug=2").body, "\n\n")
		if found := countContaining(traces, texts...); found < n {
			return fmt.Errorf("%d stack traces contain %q, want %d", found, texts, n)
		}
		return nil
	})
}

// hides returns an error if any of the texts appears in the log, in the metrics, or on a status page.
func (e *exporter) hides(t testing.TB, texts ...string) error {
	t.Helper()
	visible := e.Log() + e.get(t, "/metrics").body + e.get(t, "/").body
	for _, cluster := range e.discoveredLabels(t, "cluster") {
		visible += e.get(t, "/?cluster="+cluster).body
	}
	return containsNone(visible, texts...)
}
