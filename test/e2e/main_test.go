// SPDX-License-Identifier: Apache-2.0

// Package e2e runs etcd_exporter as users do, as a process with flags and files, against
// real etcd members of several versions.
package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

const (
	soon     = 20 * time.Second // for what takes one or two scrapes on an idle machine
	stopTime = 3 * time.Second  // from SIGTERM to the end of the exporter
	// fast is how long a read of a healthy member takes at most on a busy machine.
	fast = 500 * time.Millisecond
	// slack is what a scrape may take beyond its timeout.
	slack = 300 * time.Millisecond
)

// program is the file name of the exporter.
var program string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "etcdops-e2e-")
	if err == nil {
		err = stack.Build(filepath.Join("..", ".."), dir, "etcd_exporter")
	}
	if err != nil {
		panic(err)
	}
	program = filepath.Join(dir, "etcd_exporter")
	status := m.Run()
	os.RemoveAll(dir)
	os.Exit(status)
}

// must ends the test on any error.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// check reports errors and continues.
func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Error(err)
	}
}

func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), soon, what, try))
}

func startLab(t testing.TB, options lab.Options) *lab.Lab {
	t.Helper()
	l, err := lab.Start(t.Context(), options)
	must(t, err)
	t.Cleanup(func() { check(t, l.Close()) })
	return l
}

// putKeys writes n keys below a prefix.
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

// exporter is a running etcd_exporter.
type exporter struct {
	*stack.Program
	client *http.Client
}

// startExporter starts the exporter on a free port. The end of the test stops it.
func startExporter(t testing.TB, args ...string) *exporter {
	t.Helper()
	p, err := stack.StartProgram(t.Context(), program, append(args, "--web.listen-address=127.0.0.1:0")...)
	must(t, err)
	e := &exporter{p, &http.Client{Transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32}}}
	t.Cleanup(func() { e.stop(t) })
	return e
}

// stop stops the exporter, which must exit soon and with status 0.
func (e *exporter) stop(t testing.TB) {
	t.Helper()
	if e.Ended() {
		return
	}
	e.client.CloseIdleConnections()
	begin := time.Now()
	check(t, e.Stop())
	if took := time.Since(begin); took > stopTime || !e.ProcessState.Success() {
		t.Errorf("the exporter stopped after %s: %s", took, e.ProcessState)
	}
	if found := stack.Failures.FindString(e.Log()); found != "" {
		t.Errorf("the log of the exporter contains %q", found)
	}
	if t.Failed() {
		t.Logf("the log of the exporter:\n%.20000s", e.Log())
	}
}

// flagsFor are the flags for endpoints of a lab.
func flagsFor(l *lab.Lab, endpoints ...string) []string {
	flags := []string{"--etcd.endpoints=" + strings.Join(endpoints, ",")}
	if l.CAFile() != "" {
		flags = append(flags, "--etcd.ca-file="+l.CAFile(), "--etcd.cert-file="+l.ClientCert(), "--etcd.key-file="+l.ClientKey())
	}
	return flags
}

// runExporter runs a command of the exporter to its end.
func runExporter(t testing.TB, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	status, stdout, stderr, err := stack.RunProgram(ctx, program, args...)
	must(t, err)
	return status, stdout, stderr
}

// answer is an answer of the exporter.
type answer struct {
	status int
	header http.Header
	body   string
	took   time.Duration
}

// request sends a request. Headers are names and values in turn.
func (e *exporter) request(ctx context.Context, method, path string, headers ...string) (*answer, error) {
	request, err := http.NewRequestWithContext(ctx, method, e.URL+path, nil)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	begin := time.Now()
	response, err := e.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return &answer{response.StatusCode, response.Header, string(body), time.Since(begin)}, err
}

func (e *exporter) get(t testing.TB, path string, headers ...string) *answer {
	t.Helper()
	a, err := e.request(t.Context(), http.MethodGet, path, headers...)
	must(t, err)
	return a
}

// reload sends a reload request, which must not wait for slow endpoints.
func (e *exporter) reload(t testing.TB) *answer {
	t.Helper()
	a, err := e.request(t.Context(), http.MethodPost, "/-/reload")
	must(t, err)
	if a.took > stopTime {
		t.Errorf("the reload took %s", a.took)
	}
	return a
}

// has returns an error unless the answer has that status and contains the texts.
func (a *answer) has(status int, texts ...string) error {
	for _, text := range texts {
		if !strings.Contains(a.body, text) {
			return fmt.Errorf("status %d, no %q in %.500q", a.status, text, a.body)
		}
	}
	if a.status != status {
		return fmt.Errorf("status %d, want %d: %.500q", a.status, status, a.body)
	}
	return nil
}

// logged returns an error unless exactly n lines of the log contain all texts.
func (e *exporter) logged(ctx context.Context, n int, texts ...string) error {
	return stack.Await(ctx, 2*time.Second, "log lines arrive", func() error {
		found := 0
		for line := range strings.Lines(e.Log()) {
			all := true
			for _, text := range texts {
				all = all && strings.Contains(line, text)
			}
			if all {
				found++
			}
		}
		if found != n {
			return fmt.Errorf("%d lines contain %q, want %d", found, texts, n)
		}
		return nil
	})
}

// hides returns an error if the log, the metrics or a status page contain one of the secrets.
func (e *exporter) hides(t testing.TB, secrets ...string) error {
	t.Helper()
	all := e.Log() + e.get(t, "/metrics").body + e.get(t, "/").body
	for _, cluster := range e.discovered(t, "cluster") {
		all += e.get(t, "/?cluster="+cluster).body
	}

	for _, secret := range secrets {
		if strings.Contains(all, secret) {
			return fmt.Errorf("%q is visible", secret)
		}
	}
	return nil
}
