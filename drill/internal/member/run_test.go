// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestResult: a full disk, a lack of memory, a signal and the end of the context are no
// failures of the snapshot. All other reasons why etcd exits are.
func TestResult(t *testing.T) {
	timeout, cancel := context.WithCancelCause(t.Context())
	cancel(ErrTimeout)
	starting := Found{Stage: StageStart}
	for name, c := range map[string]struct {
		found  Found
		ctx    context.Context
		exit   string // shell command
		stderr string
		fails  string // text of a FailedError
		cannot string // text of another error
	}{
		"success":        {found: Found{Stage: StageEnd}},
		"refused":        {found: Found{Stage: StageRestore, Failure: "expected sha256"}, fails: "restore: expected sha256"},
		"full disk":      {found: Found{Stage: StageRestore, Failure: "write x: no space left on device", System: true}, cannot: "no space left"},
		"full disk log":  {found: starting, exit: "exit 1", stderr: `{"level":"panic","msg":"x","error":"no space left on device"}`, cannot: "no space left"},
		"fatal":          {found: starting, exit: "exit 1", stderr: `{"level":"fatal","msg":"failed to find revision pair","key":"c2VjcmV0","error":"none"}` + "\ngoroutine 1:", fails: "failed to find revision pair: none"},
		"panic":          {found: starting, exit: "exit 2", stderr: "panic: page \x1b[31m\xff already freed\n\ngoroutine 1:", fails: "already freed"},
		"fault":          {found: starting, exit: "kill -SEGV $$", stderr: "unexpected fault address 0x7f\nfatal error: fault", fails: "unexpected fault address"},
		"memory":         {found: starting, exit: "exit 2", stderr: "fatal error: runtime: out of memory", cannot: "out of memory"},
		"killed":         {found: starting, exit: "kill -KILL $$", cannot: "killed"},
		"timeout":        {found: starting, ctx: timeout, exit: "kill -KILL $$", fails: ErrTimeout.Error()},
		"timeout before": {ctx: timeout, exit: "kill -KILL $$", cannot: ErrTimeout.Error()},
		"no child":       {exit: "exit 2", stderr: "usage", cannot: "did not start"},
	} {
		if c.ctx == nil {
			c.ctx = t.Context()
		}
		exit := exec.CommandContext(t.Context(), "sh", "-c", c.exit).Run()
		err := c.found.failure(c.ctx, exit, c.stderr)
		if c.fails+c.cannot == "" {
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		_, failed := errors.AsType[*FailedError](err)
		text := fmt.Sprint(err)
		if failed != (c.fails != "") || !strings.Contains(text, c.fails+c.cannot) {
			t.Errorf("%s: failure %t: %q, want %q", name, failed, text, c.fails+c.cannot)
		}
		if strings.Contains(text, "\x1b") || !utf8.ValidString(text) || strings.Contains(text, "c2VjcmV0") {
			t.Errorf("%s: control characters or a secret in %q", name, text)
		}
	}
}

// TestTail shows that a child cannot fill the memory with its log.
func TestTail(t *testing.T) {
	var log tail
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "head -c 1000000 /dev/zero; echo last")
	cmd.Stdout = &log
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}

	if kept := log.String(); len(kept) > 2*tailBytes || !strings.HasSuffix(kept, "last\n") {
		t.Errorf("%d bytes are kept, want the last %d at most", len(kept), 2*tailBytes)
	}
}
