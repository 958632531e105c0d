// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// Exit statuses of etcd_remediator.
const (
	exitOK      = 0
	exitFailed  = 1
	exitUsage   = 2
	exitRefused = 3
)

// expectCommand runs etcd_remediator, checks its exit status, and returns its output.
func expectCommand(t *testing.T, want int, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	defer cancel()

	status, stdout, stderr, err := stack.RunProgram(ctx, *program, args...)
	must(t, err)
	if status != want {
		t.Fatalf("%q: exit %d, want %d:\n%s%s", args, status, want, stdout, stderr)
	}
	return stdout + stderr
}

// commandWithoutConfig returns a command that has only the given environment variables. The test fails if the
// command leaves a file in its working directory, which is also its home directory.
func commandWithoutConfig(t *testing.T, env []string, args ...string) *exec.Cmd {
	t.Helper()
	binary, err := filepath.Abs(*program)
	must(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append([]string{"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir}, env...)

	t.Cleanup(func() {
		cancel()
		if files, _ := os.ReadDir(cmd.Dir); len(files) > 0 {
			t.Errorf("%q left %v", args, files)
		}
	})
	return cmd
}

// expectExit runs a command, checks its exit status, and returns its combined output.
func expectExit(t *testing.T, want int, cmd *exec.Cmd) string {
	t.Helper()
	output, err := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != want {
		t.Fatalf("%q: exit %d, want %d: %v\n%s", cmd.Args, got, want, err, output)
	}
	return string(output)
}

// paste finds the command in backquotes that contains part, and passes it to a shell along with the extra words.
// It checks the exit status and returns the output.
func paste(t *testing.T, want int, message, part string, extra ...string) string {
	t.Helper()
	commands := regexp.MustCompile("`[^`]+`").FindAllString(message, -1)
	i := slices.IndexFunc(commands, func(command string) bool { return strings.Contains(command, part) })
	if i < 0 {
		t.Fatalf("no command with %q is suggested in:\n%s", part, message)
	}

	line := strings.Trim(commands[i], "`") + " " + strings.Join(extra, " ")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	output, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != want {
		t.Fatalf("%sthe suggested command %s: exit %d, want %d:\n%s", violation, line, got, want, output)
	}
	return string(output)
}

// manualRun is a plan or run command in the background.
type manualRun struct {
	*exec.Cmd
	t      *testing.T
	stdout strings.Builder
	stderr *os.File
	ended  chan struct{}
}

// startCommand starts plan or run with the cluster's configuration. stdin may be nil.
func (c *cluster) startCommand(stdin *os.File, args ...string) *manualRun {
	c.t.Helper()
	stderr, err := os.Create(filepath.Join(c.t.TempDir(), "stderr"))
	must(c.t, err)

	ctx, cancel := context.WithTimeout(c.t.Context(), deadline)
	args = append(args, "--config.file="+c.file, "--output=json", "--stable-for=0s")
	r := &manualRun{Cmd: exec.CommandContext(ctx, *program, args...), t: c.t, stderr: stderr, ended: make(chan struct{})}
	r.Stdout, r.Stderr = &r.stdout, stderr
	if stdin != nil {
		r.Stdin = stdin
	}
	must(c.t, r.Start())

	go func() {
		defer close(r.ended)
		_ = r.Wait()
	}()
	c.t.Cleanup(func() {
		cancel()
		<-r.ended
		stderr.Close()
	})
	return r
}

// startRun starts an action by hand.
func (c *cluster) startRun(args ...string) *manualRun {
	c.t.Helper()
	return c.startCommand(nil, append([]string{"run", "--yes"}, args...)...)
}

func (r *manualRun) hasEnded() bool {
	select {
	case <-r.ended:
		return true
	default:
		return false
	}
}

// output returns what the command has told the operator so far.
func (r *manualRun) output() string {
	r.t.Helper()
	text, err := os.ReadFile(r.stderr.Name())
	must(r.t, err)
	return string(text)
}

// awaitOutput waits until the command has printed text, which it must do before it ends.
func (r *manualRun) awaitOutput(text string) {
	r.t.Helper()
	awaitTrue(r.t, "the run prints "+text, func() bool { return r.hasEnded() || strings.Contains(r.output(), text) })
	if !strings.Contains(r.output(), text) {
		r.t.Fatalf("%sthe run ended without printing %q:\n%s%s", violation, text, r.output(), &r.stdout)
	}
}

// expect waits for the command to end, checks its outcome and exit status, and returns its report.
func (r *manualRun) expect(want remediate.Outcome) (report remediate.Report) {
	r.t.Helper()
	<-r.ended
	if err := json.Unmarshal([]byte(r.stdout.String()), &report); err != nil {
		r.t.Fatalf("%q: %s: %v\n%s", r.Args, r.ProcessState, err, r.output())
	}

	if report.Outcome != want {
		prefix := violation
		if want == remediate.Succeeded { // doing too little is a failure, but not a danger
			prefix = ""
		}
		r.t.Fatalf("%s%s %s, want %s\n%s", prefix, report.Action, report.Summary(), want, r.output())
	}

	wantStatus := map[remediate.Outcome]int{remediate.Failed: exitFailed, remediate.Refused: exitRefused}[want]
	if status := r.ProcessState.ExitCode(); status != wantStatus {
		r.t.Errorf("%q: exit %d, want %d", r.Args, status, wantStatus)
	}
	return report
}

// expectRefusal waits for the command to end and checks that the given check has refused the run.
func (r *manualRun) expectRefusal(check string) remediate.Report {
	r.t.Helper()
	report := r.expect(remediate.Refused)
	if report.RefusedBy != check {
		r.t.Fatalf("%s%s %s, want a refusal by %s", violation, report.Action, report.Summary(), check)
	}
	return report
}

// expectOutcome runs an action by hand and checks its outcome.
func (c *cluster) expectOutcome(want remediate.Outcome, args ...string) remediate.Report {
	c.t.Helper()
	return c.startRun(args...).expect(want)
}

func (c *cluster) expectSuccess(args ...string) remediate.Report {
	c.t.Helper()
	return c.expectOutcome(remediate.Succeeded, args...)
}

// expectRefusal runs an action by hand, and checks that the given check refuses it and that nothing changes. It
// returns the reason.
func (c *cluster) expectRefusal(check string, args ...string) string {
	c.t.Helper()
	defer c.expectNoChange()()
	return c.startRun(args...).expectRefusal(check).Reason
}

// expectWait starts an action by hand, and checks that it waits for the given reason without changing anything.
func (c *cluster) expectWait(reason string, args ...string) *manualRun {
	c.t.Helper()
	defer c.expectNoChange()()

	r := c.startRun(args...)
	r.awaitOutput(reason)
	return r
}

// expectWarning checks that a check has warned about a run.
func expectWarning(t *testing.T, report remediate.Report, check string) {
	t.Helper()
	isWanted := func(v remediate.Verdict) bool { return v.Check == check && v.Verdict == remediate.VerdictWarn }
	if !slices.ContainsFunc(report.Checks, isWanted) {
		t.Errorf("%sno warning by %s: %+v", violation, check, report.Checks)
	}
}
