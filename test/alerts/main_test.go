// SPDX-License-Identifier: Apache-2.0

// Package alerts tests the alerts with real etcd members, Prometheus, Alertmanager and
// remediator. TestLoop has problems that the remediator solves. Three slow tests run by
// themselves: make gallery causes many kinds of faults, make soak causes none, and make
// prevention fills a database in real time.
package alerts

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

var root = filepath.Join("..", "..")

const (
	// All durations in the alerts are divided by scale: two hours become a minute. The shortest
	// range is four minutes, and must still contain some scrapes.
	scale = 120
	every = 500 * time.Millisecond
	// heartbeat is an alert that always fires.
	heartbeat = "EtcdRemediationHeartbeat"
)

// must ends the test on any error.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// mustHaveTools is like must, but skips the test without the tools of make tools, except in CI.
func mustHaveTools(t *testing.T, err error) {
	t.Helper()
	if _, missing := errors.AsType[*stack.NoToolError](err); missing && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	must(t, err)
}

// tool returns the file name of a tool of make tools.
func tool(t *testing.T, name string) string {
	t.Helper()
	file, err := stack.Tool(root, name)
	mustHaveTools(t, err)
	return file
}

// build builds the exporter and the remediator, and returns their directory.
func build(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must(t, stack.Build(root, dir, "etcd_exporter", "etcd_remediator"))
	return dir
}

// start starts a stack with some keys.
func start(t *testing.T, options stack.Options) *stack.Stack {
	t.Helper()
	options.Root = root
	options.Log = t.Logf
	if options.Programs == "" {
		options.Programs = build(t)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // includes the first build of etcd
	defer cancel()
	s, err := stack.Start(ctx, options)
	mustHaveTools(t, err)
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		for _, p := range s.Programs() {
			if log := p.Log(); t.Failed() {
				t.Logf("the log of %s ends:\n%s", p.Name, log[max(0, len(log)-8000):])
			}
		}
	})
	// An alert would report that the backup of the empty cluster is too small.
	must(t, s.Lab.Load(ctx, lab.LoadOptions{Keys: 500}), s.TakeBackup(ctx))
	return s
}
