// SPDX-License-Identifier: Apache-2.0

package top

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fakeWatcher always returns the same summary and stops after 30 seconds.
type fakeWatcher struct {
	summary Summary
	err     error
	done    chan struct{}
}

func newFakeWatcher(summary Summary, err error) *fakeWatcher {
	w := &fakeWatcher{summary: summary, err: err, done: make(chan struct{})}
	time.AfterFunc(30*time.Second, func() { close(w.done) })
	return w
}

func (w *fakeWatcher) Summary(int) Summary { return w.summary }

func (w *fakeWatcher) Wait() error {
	<-w.done
	return w.err
}

// summaryOf returns a summary in which each key was written once.
func summaryOf(keys ...string) Summary {
	table := Table{By: "key"}
	for _, key := range keys {
		table.Rows = append(table.Rows, Row{Name: key, Count: Count{Writes: 1}})
	}

	return Summary{Seconds: 30, Total: Count{Writes: len(keys)}, Tables: []Table{table}}
}

func isUnprintable(r rune) bool { return r < ' ' || r > '~' }

// TestEscaping verifies that key names cannot inject escape sequences.
func TestEscaping(t *testing.T) {
	// hostile has escape sequences, a right-to-left override, invalid UTF-8, a wide character, and a newline.
	const hostile = "\x1b[2J\x1b]0;title\a\u202e\xff\u4e2d\n"

	summary := summaryOf("/registry/" + hostile)
	summary.Endpoint = hostile
	summary.Notes = []string{hostile}

	if text := formatSummary(summary); strings.ContainsFunc(strings.ReplaceAll(text, "\n", ""), isUnprintable) {
		t.Errorf("the tables are not printable: %q", text)
	}
}

// TestFailedWatch verifies that a failed watch still prints the writes that it counted.
func TestFailedWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		watchErr := errors.New("connection refused")
		summary := summaryOf("/a/b")
		summary.Endpoint = "http://c"
		summary.Notes = []string{"http://b: connection reset"}

		var out strings.Builder
		if err := show(newFakeWatcher(summary, watchErr), Options{}, &out); !errors.Is(err, watchErr) {
			t.Errorf("got error %v, want %v", err, watchErr)
		}
		for _, want := range []string{"/a/b", "watching http://c", "http://b: connection reset"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the output does not contain %q:\n%s", want, out.String())
			}
		}

		out.Reset()
		err := show(newFakeWatcher(summaryOf(), watchErr), Options{}, &out)
		if !errors.Is(err, watchErr) || out.Len() > 0 {
			t.Errorf("without writes, got error %v and output %q, want only the error", err, out.String())
		}
	})
}
