// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"
	"unicode"
)

const (
	tailBytes = 32 << 10 // kept of the end of its stderr
	textBytes = 300      // of a reason
	killDelay = 5 * time.Second
)

// FailedError means that the snapshot cannot be restored. Any other error means that the
// drill could not run, and says nothing about the snapshot.
type FailedError struct{ error }

// Failed returns a FailedError.
func Failed(format string, args ...any) error { return &FailedError{fmt.Errorf(format, args...)} }

// ErrTimeout is the cause of a context that ended because of --timeout. Then the drill has
// failed. If the context ends for another reason, it has not.
var ErrTimeout = errors.New("exceeded --timeout") //nolint:gochecknoglobals // a constant

//nolint:gochecknoglobals // constants
var (
	panicLine   = regexp.MustCompile(`^(panic:|fatal error:|unexpected fault|Error:)`)
	systemError = regexp.MustCompile(`no space left on device|out of memory|cannot allocate memory`) // says nothing about the snapshot
)

// Run restores the snapshot in a child process with the working directory dir. The child
// keeps lock open until it exits. Run calls began for each stage, and returns after the
// child has exited.
func Run(ctx context.Context, dir string, lock *os.File, r Request, began func(Stage)) (Found, error) {
	program, err := os.Executable()
	if err != nil {
		return Found{}, err
	}
	request, err := json.Marshal(r)
	if err != nil {
		return Found{}, err
	}
	var stderr tail
	cmd := exec.CommandContext(ctx, program) //nolint:gosec // this very program
	cmd.Args, cmd.Dir, cmd.Stderr = []string{childName, string(request)}, dir, &stderr
	cmd.Env = []string{"GOTRACEBACK=none"} // the environment may contain secrets
	cmd.ExtraFiles = []*os.File{lock}
	// The child is the leader of a process group, which ends with it: etcd may end the child
	// at any time, and kube-apiserver must not outlive it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = killDelay
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return Found{}, err
	}
	defer stdin.Close()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return Found{}, err
	}
	if err := cmd.Start(); err != nil {
		return Found{}, err
	}
	var found Found
	for out := json.NewDecoder(stdout); out.Decode(&found) == nil; {
		began(found.Stage)
	}
	_ = cmd.Cancel()
	err = cmd.Wait()
	return found, found.failure(ctx, err, stderr.String())
}

// failure returns a FailedError if the snapshot caused the error, and another error if the
// system did.
func (f Found) failure(ctx context.Context, exit error, stderr string) error {
	reason := f.Failure
	if reason == "" {
		reason = fmt.Sprintf("etcd exited: %v: %s", exit, exitReason(stderr))
	}
	switch {
	case f.Stage == StageEnd:
		return nil
	case f.Stage != "" && errors.Is(context.Cause(ctx), ErrTimeout):
		return Failed("%s: %w", f.Stage, ErrTimeout)
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case f.Stage == "":
		return fmt.Errorf("the child did not start (does main call member.Child?): %s", reason)
	case f.System, f.Failure == "" && (killed(exit) || systemError.MatchString(stderr)):
		return fmt.Errorf("%s: %s", f.Stage, reason)
	}
	return Failed("%s: %s", f.Stage, reason)
}

// killed reports whether a signal from outside ended a process: the kernel sends one for lack
// of memory, and systemd to all processes of a service that it stops.
func killed(exit error) bool {
	return exit != nil && (exit.Error() == "signal: killed" || exit.Error() == "signal: terminated")
}

// exitReason finds the reason in the log of etcd or kube-apiserver. It returns only the
// message and the error, because other fields may contain keys.
func exitReason(stderr string) string {
	var reason string
	for line := range strings.Lines(stderr) {
		line = strings.TrimSpace(line)
		var entry struct{ Level, Msg, Error string }
		_, command, failed := strings.Cut(line, `"command failed" err=`)
		switch {
		case json.Unmarshal([]byte(line), &entry) == nil && entry.Level != "warn":
			reason = strings.Trim(entry.Msg+": "+entry.Error, ": ")
		case failed:
			reason = command
		case reason == "" && panicLine.MatchString(line):
			reason = line
		}
	}
	return oneLine(cmp.Or(reason, "no reason logged"))
}

// oneLine returns one short line for a log or a result file.
func oneLine(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text, "?"))
	text = strings.Join(strings.Fields(text), " ")
	return strings.ToValidUTF8(text[:min(len(text), textBytes)], "")
}

// tail keeps the end of what is written to it. It does not embed its buffer: io.Copy would call the
// buffer's ReadFrom, which has no limit.
type tail struct{ buffer bytes.Buffer }

// Write implements io.Writer.
func (t *tail) Write(p []byte) (int, error) {
	_, _ = t.buffer.Write(p)
	if over := t.buffer.Len() - tailBytes; over > tailBytes { // not for each line
		t.buffer.Next(over)
	}
	return len(p), nil
}

func (t *tail) String() string { return t.buffer.String() }
