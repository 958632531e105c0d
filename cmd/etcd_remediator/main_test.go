// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestBadCommandLines checks that an invalid command line exits with status 2 and names the problem.
func TestBadCommandLines(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "broken.yml")
	text := "clusters: []\nremediation: {actions: {nothing: {}}}\n"
	if err := os.WriteFile(broken, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	// A stdin that is not a terminal makes run require --yes.
	stdin, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()

	tests := []struct {
		args       string
		want       string // expected substring of the error message
		printsHelp bool
	}{
		{args: "", want: "command", printsHelp: true},
		{args: "--config.file=x", want: "command", printsHelp: true},
		{args: "serve", want: "--config.file is required"},
		{args: "serve --config.file=", want: "--config.file requires a value"},
		{args: "serve --config.file=x --mode=act", want: "--mode"},
		{args: "serve --config.file=x --nope", want: "--nope"},
		{args: "plan --config.file=x", want: "ACTION"},
		{args: "plan nothing --config.file=x", want: "ACTION"},
		{args: "run defrag --config.file=/nonexistent --yes", want: "/nonexistent"},
		{args: "run defrag --config.file=x --settle=5 --yes", want: "--settle"},
		{args: "run defrag --config.file=/nonexistent", want: "--yes"},
		{args: "run recover_space --prune-events --older-than=1h --yes", want: "--older-than only applies to prune_events"},
		{args: "run defrag --config.file= --yes", want: "--config.file requires a value"},
		{args: "run defrag --config.file=x --etcd.endpoints=a --yes", want: "cannot be used with --etcd.endpoints"},
		{args: "pause --cluster=../x", want: "invalid cluster name"},
		{args: "pause --cluster=", want: "--cluster requires a value"},
		{args: "check-config --config.file=/nonexistent", want: "/nonexistent"},
		{args: "check-config --config.file=" + broken, want: broken + ":2"},
		{args: "serve --config.file=" + broken, want: broken + ":2"},
		{args: "serve --config.file=x --log.level=loud", want: "--log.level"},
		{args: "check-config --config.file=x --web.bogus=abc", want: "--web.bogus"},
	}
	for _, test := range tests {
		var stdout, stderr bytes.Buffer
		status := run(strings.Fields(test.args), stdin, &stdout, &stderr)

		if status != exitUsage {
			t.Errorf("%q: exit status %d, want %d", test.args, status, exitUsage)
		}
		if !strings.Contains(stderr.String(), test.want) {
			t.Errorf("%q: stderr is %q, want it to contain %q", test.args, &stderr, test.want)
		}
		if stdout.Len() > 0 && !test.printsHelp {
			t.Errorf("%q: unexpected output:\n%s", test.args, &stdout)
		}
	}
}

// TestHelp checks that --help prints the usage once and needs no other arguments.
func TestHelp(t *testing.T) {
	for _, command := range []string{"", "serve", "plan", "run", "pause", "resume", "check-config"} {
		var stdout, stderr bytes.Buffer
		status := run(append(strings.Fields(command), "--help"), os.Stdin, &stdout, &stderr)
		usageCount := strings.Count(stdout.String(), "usage: ")
		if status != 0 || stderr.Len() > 0 || usageCount != 1 {
			t.Errorf("%s --help: exit status %d\n%s\n%s", command, status, &stderr, &stdout)
		}
	}
}

// TestConfirm checks that only an explicit "y" or "yes" confirms a run.
func TestConfirm(t *testing.T) {
	tests := []struct {
		input string
		want  bool
	}{
		{input: "y\n", want: true},
		{input: " YES \n", want: true},
		{input: "n\n"},
		{input: "\n"},
		{input: ""},
		{input: "yes, but\n"},
	}
	for _, test := range tests {
		var stderr bytes.Buffer
		if got := confirm(t.Context(), strings.NewReader(test.input), &stderr, "Do it?"); got != test.want {
			t.Errorf("input %q: got %t, want %t", test.input, got, test.want)
		}
		if stderr.String() != "Do it?" {
			t.Errorf("input %q: the prompt is %q", test.input, &stderr)
		}
	}

	// Ctrl-C cancels the context while confirm is still waiting for input.
	silent, writer := io.Pipe()
	defer writer.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if confirm(ctx, silent, io.Discard, "Do it?") {
		t.Error("Ctrl-C counted as yes")
	}
}

// TestVersion checks that --version prints the version without the help.
func TestVersion(t *testing.T) {
	var stdout, stderr bytes.Buffer
	status := run([]string{"--version"}, os.Stdin, &stdout, &stderr)

	text := stdout.String()
	onlyVersion := strings.HasPrefix(text, "etcd_remediator, version") && !strings.Contains(text, "usage: ")
	if status != 0 || stderr.Len() > 0 || !onlyVersion {
		t.Errorf("exit status %d\n%s\n%s", status, text, &stderr)
	}
}
