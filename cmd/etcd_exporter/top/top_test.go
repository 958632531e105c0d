// SPDX-License-Identifier: Apache-2.0

package top

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/writes"
)

// fakeWatcher always returns the same summary and stops after 30 seconds.
type fakeWatcher struct {
	summary writes.Summary
	err     error
	done    chan struct{}
}

func newFakeWatcher(summary writes.Summary, err error) *fakeWatcher {
	w := &fakeWatcher{summary: summary, err: err, done: make(chan struct{})}
	time.AfterFunc(30*time.Second, func() { close(w.done) })
	return w
}

func (w *fakeWatcher) Done() <-chan struct{} { return w.done }

func (w *fakeWatcher) Summary(int) writes.Summary { return w.summary }

func (w *fakeWatcher) Wait() error {
	<-w.done
	return w.err
}

// summaryOf returns a summary in which each key was written once.
func summaryOf(keys ...string) writes.Summary {
	table := writes.Table{By: "key"}
	for _, key := range keys {
		table.Rows = append(table.Rows, writes.Row{Name: key, Count: writes.Count{Writes: 1}})
	}

	return writes.Summary{Seconds: 30, Total: writes.Count{Writes: len(keys)}, Tables: []writes.Table{table}}
}

func isUnprintable(r rune) bool { return r < ' ' || r > '~' }

// TestTerminal verifies that key names cannot inject escape sequences and that the live view fits the
// terminal.
func TestTerminal(t *testing.T) {
	const (
		columns = 60
		height  = 6

		// hostile has escape sequences, a right-to-left override, invalid UTF-8, a wide character, and a newline.
		hostile = "\x1b[2J\x1b]0;title\a\u202e\xff\u4e2d\n"
	)

	synctest.Test(t, func(t *testing.T) {
		summary := summaryOf("/registry/"+hostile+strings.Repeat("long", 100), "/a", "/b", "/c")
		summary.Endpoint = hostile
		summary.Notes = []string{hostile}
		opts := Options{Rows: 10, TerminalSize: func() (int, int) { return columns, height }}

		var out strings.Builder
		if err := show(newFakeWatcher(summary, nil), opts, &out); err != nil {
			t.Fatal(err)
		}
		live, final, found := strings.Cut(out.String(), normalScreen)
		if !found {
			t.Fatalf("the normal screen was not restored: %q", out.String())
		}

		live = strings.NewReplacer(alternateScreen, "", clearLine, "", clearBelow, "").Replace(live)
		frames := strings.Split(live, cursorHome)
		if len(frames) < 30 {
			t.Errorf("got %d frames in 30 seconds, want one per second", len(frames))
		}

		for _, frame := range frames {
			lines := strings.Split(frame, "\r\n")
			if len(lines) >= height {
				t.Errorf("a frame has %d lines, want fewer than %d", len(lines), height)
			}
			for _, line := range lines {
				if len(line) > columns || strings.ContainsFunc(line, isUnprintable) {
					t.Errorf("line is too long or not printable: %q", line)
				}
			}
		}

		if strings.ContainsFunc(strings.ReplaceAll(final, "\n", ""), isUnprintable) {
			t.Errorf("the final tables are not printable: %q", final)
		}
	})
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

// TestJSON verifies that JSON output has no live view, even on a terminal.
func TestJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := Options{Output: "json", TerminalSize: func() (int, int) { return 80, 24 }}
		var out strings.Builder
		if err := show(newFakeWatcher(summaryOf("/a/b"), nil), opts, &out); err != nil {
			t.Fatal(err)
		}

		var got writes.Summary
		if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got.Total.Writes != 1 {
			t.Errorf("got %q (%v), want a summary with one write", out.String(), err)
		}
	})
}
