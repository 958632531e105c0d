// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestResult checks which failures are blamed on the snapshot. A full disk, a lack of memory, an external
// signal, a timeout, and a child that never started are not, but any other etcd exit is.
func TestResult(t *testing.T) {
	timeout, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("exceeded --timeout"))
	starting := childResult{Stage: stageStart}

	for name, test := range map[string]struct {
		result      childResult
		ctx         context.Context
		exit        string // shell command that exits the way the child did
		stderr      string
		wantFailure string // part of the expected failedError
		wantErr     string // part of any other expected error
	}{
		"success": {
			result: childResult{Stage: stageEnd},
		},
		"checksum mismatch": {
			result:      childResult{Stage: stageRestore, Failure: "expected sha256"},
			wantFailure: "restore: expected sha256",
		},
		"full disk": {
			result:  childResult{Stage: stageRestore, Failure: "write x: no space left on device", SystemFailure: true},
			wantErr: "no space left",
		},
		"full disk in the log": {
			result:  starting,
			exit:    "exit 1",
			stderr:  `{"level":"panic","msg":"x","error":"no space left on device"}`,
			wantErr: "no space left",
		},
		"fatal log entry": {
			result:      starting,
			exit:        "exit 1",
			stderr:      `{"level":"fatal","msg":"failed to find revision pair","key":"c2VjcmV0","error":"none"}` + "\ngoroutine 1:",
			wantFailure: "failed to find revision pair: none",
		},
		"panic": {
			result:      starting,
			exit:        "exit 2",
			stderr:      "panic: page \x1b[31m\xff already freed\n\ngoroutine 1:",
			wantFailure: "already freed",
		},
		"segmentation fault": {
			result:      starting,
			exit:        "kill -SEGV $$",
			stderr:      "unexpected fault address 0x7f\nfatal error: fault",
			wantFailure: "unexpected fault address",
		},
		"out of memory": {
			result:  starting,
			exit:    "exit 2",
			stderr:  "fatal error: runtime: out of memory",
			wantErr: "out of memory",
		},
		"killed": {
			result:  starting,
			exit:    "kill -KILL $$",
			wantErr: "killed",
		},
		"timeout": {
			result:  starting,
			ctx:     timeout,
			exit:    "kill -KILL $$",
			wantErr: "exceeded --timeout",
		},
		"child did not start": {
			exit:    "exit 2",
			stderr:  "usage",
			wantErr: "did not start",
		},
	} {
		if test.ctx == nil {
			test.ctx = t.Context()
		}

		exit := exec.CommandContext(t.Context(), "sh", "-c", test.exit).Run()
		err := test.result.toError(test.ctx, exit, test.stderr)
		wantText := test.wantFailure + test.wantErr // at most one of the two is set
		if wantText == "" {
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}

		_, failed := errors.AsType[*failedError](err)
		text := fmt.Sprint(err)
		wantFailed := test.wantFailure != ""
		if failed != wantFailed || !strings.Contains(text, wantText) {
			t.Errorf("%s: got %q (failedError: %t), want %q", name, text, failed, wantText)
		}
		if strings.Contains(text, "\x1b") || !utf8.ValidString(text) || strings.Contains(text, "c2VjcmV0") {
			t.Errorf("%s: control characters or a secret in %q", name, text)
		}
	}
}

// TestTail checks that a child cannot exhaust the parent's memory by logging.
func TestTail(t *testing.T) {
	var log tailBuffer
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "head -c 1000000 /dev/zero; echo last")
	cmd.Stdout = &log
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}

	if kept := log.String(); len(kept) > 2*tailBytes || !strings.HasSuffix(kept, "last\n") {
		t.Errorf("kept %d bytes, want at most the last %d", len(kept), 2*tailBytes)
	}
}
