// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/etcdops/etcdops/internal/display"
)

const (
	tailBytes       = 32 << 10        // trailing bytes of stderr to keep
	maxReasonLength = 300             // length limit for a failure reason
	waitDelay       = 5 * time.Second // how long to wait for the pipes of a killed child to close
)

// failedError means that the snapshot cannot be restored. Any other error means that the drill could not
// run, so nothing is known about the snapshot.
type failedError struct{ error }

// failedErrorf formats a message like fmt.Errorf and returns it as a failedError.
func failedErrorf(format string, args ...any) error { return &failedError{fmt.Errorf(format, args...)} }

var (
	// panicLine matches the first line that a crashing process prints.
	panicLine = regexp.MustCompile(`^(panic:|fatal error:|unexpected fault|Error:)`)
	// systemErrorPattern matches errors that are caused by the host rather than by the snapshot.
	systemErrorPattern = regexp.MustCompile(`no space left on device|out of memory|cannot allocate memory`)
)

// runChild restores a snapshot in a child process whose working directory is dir. The child keeps dir locked
// until it exits. runChild calls onStage at the start of each stage and returns after the child has exited. The
// error is a failedError if the snapshot cannot be restored.
func runChild(ctx context.Context, dir *workDir, apiServer APIServer, onStage func(Stage)) (childResult, error) {
	cmd, err := childCommand(ctx, dir, apiServer)
	if err != nil {
		return childResult{}, err
	}
	var stderr tailBuffer
	cmd.Stderr = &stderr

	// Nothing is written to stdin. The child uses the pipe only to detect that this process has exited.
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return childResult{}, err
	}
	defer stdin.Close()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return childResult{}, err
	}
	if err := cmd.Start(); err != nil {
		return childResult{}, err
	}

	// The child reports its result so far at the start of each stage, so the last report is the most complete.
	var result childResult
	decoder := json.NewDecoder(stdout)
	for decoder.Decode(&result) == nil {
		onStage(result.Stage)
	}

	_ = cmd.Cancel() // kill any processes that the child left behind
	err = cmd.Wait()
	return result, result.toError(ctx, err, stderr.String())
}

// childCommand returns the command that runs the current binary as the child, with apiServer as its argument.
func childCommand(ctx context.Context, dir *workDir, apiServer APIServer) (*exec.Cmd, error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, err
	}
	request, err := json.Marshal(apiServer)
	if err != nil {
		return nil, err
	}

	cmd := exec.CommandContext(ctx, binary) //nolint:gosec // the current binary
	cmd.Args = []string{childName, string(request)}
	cmd.Dir = dir.path
	cmd.Env = []string{"GOTRACEBACK=none"} // do not pass on the environment, which may contain secrets
	cmd.ExtraFiles = []*os.File{dir.lock}

	// etcd may make the child exit at any time, and kube-apiserver must not outlive the child. Give the
	// child its own process group so that the whole group can be killed at the end.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = waitDelay
	return cmd, nil
}

// toError returns nil if the child completed all stages. Otherwise, it returns a failedError if the
// snapshot is at fault, and a plain error if the drill could not run.
func (r childResult) toError(ctx context.Context, exit error, stderr string) error {
	if r.Stage == stageEnd {
		return nil
	}

	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	reason := r.Failure
	hostAtFault := r.SystemFailure
	if reason == "" { // the child exited without reporting why
		reason = fmt.Sprintf("etcd exited: %v: %s", exit, exitReason(stderr))
		hostAtFault = hostAtFault || wasKilled(exit) || systemErrorPattern.MatchString(stderr)
	}

	switch {
	case r.Stage == "":
		return fmt.Errorf("the restore process did not start: %s", reason)
	case hostAtFault:
		return fmt.Errorf("%s: %s", r.Stage, reason)
	default:
		return failedErrorf("%s: %s", r.Stage, reason)
	}
}

// wasKilled reports whether a process was terminated by SIGKILL or SIGTERM. The kernel sends SIGKILL when
// it runs out of memory, and systemd sends SIGTERM to all of a service's processes when stopping it.
func wasKilled(exit error) bool {
	if exit == nil {
		return false
	}
	return exit.Error() == "signal: killed" || exit.Error() == "signal: terminated"
}

// exitReason searches the log of etcd or kube-apiserver for the reason that the process exited. It returns
// only the message and the error because other log fields may contain etcd keys.
func exitReason(stderr string) string {
	var reason string
	for line := range strings.Lines(stderr) {
		line = strings.TrimSpace(line)
		var entry struct {
			Level string
			Msg   string
			Error string
		}
		_, commandErr, commandFailed := strings.Cut(line, `"command failed" err=`)
		isJSON := json.Unmarshal([]byte(line), &entry) == nil

		switch {
		case isJSON && entry.Level != "warn": // an etcd log entry at error level or above
			reason = strings.Trim(entry.Msg+": "+entry.Error, ": ")
		case commandFailed: // kube-apiserver's exit message
			reason = commandErr
		case reason == "" && panicLine.MatchString(line):
			reason = line
		}
	}
	return oneLine(cmp.Or(reason, "no reason logged"))
}

// oneLine reduces text to a single printable line of limited length.
func oneLine(text string) string {
	return display.Sanitize(strings.Join(strings.Fields(text), " "), maxReasonLength)
}

// tailBuffer is a writer that keeps only the end of its input. The buffer must not be an embedded field,
// because io.Copy would then call its ReadFrom method and bypass the limit.
type tailBuffer struct{ buffer bytes.Buffer }

// Write implements io.Writer.
func (t *tailBuffer) Write(p []byte) (int, error) {
	_, _ = t.buffer.Write(p)
	if t.buffer.Len() > 2*tailBytes { // discard in large chunks, not on every write
		t.buffer.Next(t.buffer.Len() - tailBytes)
	}
	return len(p), nil
}

func (t *tailBuffer) String() string { return t.buffer.String() }
