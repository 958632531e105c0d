// SPDX-License-Identifier: Apache-2.0

// Package alerts tests the alerts with real etcd members, Prometheus, Alertmanager and the
// remediator. TestLoop causes problems that the remediator solves. The slow tests have their own
// targets: make gallery causes many kinds of faults, make soak causes none, make prevention fills a
// database in real time, and make rule-engines measures the rules' cost and runs them in vmalert.
package alerts

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var root = filepath.Join("..", "..")

const (
	// scale divides all durations in the rules, so two hours become a minute. The shortest ranges
	// must still contain several scrapes.
	scale = 120

	// scrapeInterval is the scrape and evaluation interval at that scale.
	scrapeInterval = 500 * time.Millisecond
)

// must fails the test if any of the errors is not nil.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// tool returns the path of a tool that make tools builds.
func tool(t *testing.T, name string) string {
	t.Helper()

	file, err := stack.Tool(root, name)
	need.Tool(t, err)
	return file
}

// logOnFailure logs the end of a program's log if the test has failed.
func logOnFailure(t *testing.T, p *stack.Program) {
	t.Helper()
	if !t.Failed() {
		return
	}

	const tailBytes = 8000
	log := p.Log()
	t.Logf("end of the %s log:\n%s", p.Name, log[max(0, len(log)-tailBytes):])
}

// build builds the exporter and the remediator, and returns their directory.
func build(t *testing.T) string {
	t.Helper()

	dir := t.TempDir()
	must(t, stack.Build(root, dir, "etcd_exporter", "etcd_remediator"))
	return dir
}

// start starts a stack, loads some keys and takes a backup.
func start(t *testing.T, options stack.Options) *stack.Stack {
	t.Helper()

	options.Root = root
	options.Log = t.Logf
	if options.Programs == "" {
		options.Programs = build(t)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // This includes the first build of etcd.
	defer cancel()

	s, err := stack.Start(ctx, options)
	if _, missing := errors.AsType[*stack.NoToolError](err); missing {
		need.Tool(t, err)
	}
	must(t, err)

	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		for _, p := range s.Programs() {
			logOnFailure(t, p)
		}
	})

	// Replace the backup of the empty cluster, which an alert would report as too small.
	must(t, s.Lab.Load(ctx, lab.LoadOptions{Keys: 500}), s.TakeBackup(ctx))
	return s
}
