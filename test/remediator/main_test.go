// SPDX-License-Identifier: Apache-2.0

// Package remediator runs etcd_remediator the way users do, with flags and files, against real etcd
// members. It checks what each action changes and that each safety rule prevents a change. TestMutants
// checks in turn that these tests notice a missing rule.
package remediator

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

var program = flag.String("program", "../../bin/etcd_remediator", "path of the binary to test")

// TestMain raises the default of -parallel because these tests mostly wait for the remediator's timers.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

const (
	// deadline limits every wait and every command. Only a failing test reaches it.
	deadline = 4 * time.Minute

	// attemptTimeout limits each attempt at a retried request. The client sends the retry to another member.
	attemptTimeout = 5 * time.Second

	// tick is how often serve looks at a cluster.
	tick = 5 * time.Second
)

// violation starts the message of every failure that shows a broken safety rule. TestMutants looks for it.
const violation = "safety violation: "

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// await calls try until it returns nil.
func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), deadline, what, try))
}

// awaitTrue waits until condition returns true.
func awaitTrue(t testing.TB, what string, condition func() bool) {
	t.Helper()
	await(t, what, func() error {
		if !condition() {
			return errors.New("the condition is still false")
		}
		return nil
	})
}

// expectThroughout checks that a condition stays true for at least d. Choose d to be longer than the
// remediator's timer that could make the condition false. Use expectThroughout only to show that
// something does not happen; a slow machine then cannot fail the test.
func expectThroughout(t *testing.T, d time.Duration, what string, condition func() bool) {
	t.Helper()
	for start := time.Now(); time.Since(start) < d; time.Sleep(250 * time.Millisecond) {
		if !condition() {
			t.Fatalf("%sno longer true after %s: %s", violation, time.Since(start), what)
		}
	}
}

// retry repeats a request to etcd until it succeeds.
func retry(t testing.TB, what string, request func(context.Context) error) {
	t.Helper()
	await(t, what, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), attemptTimeout)
		defer cancel()
		return request(ctx)
	})
}

// expectContains checks that text contains every one of parts.
func expectContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

// edit replaces the first occurrence of a string in a file.
func edit(t *testing.T, file, from, to string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)

	if !strings.Contains(string(text), from) {
		t.Fatalf("%q is missing from:\n%s", from, text)
	}
	must(t, os.WriteFile(file, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
}

// glob returns the files that match a pattern.
func glob(t *testing.T, pattern ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	must(t, err)
	return files
}
