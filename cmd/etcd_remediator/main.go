// SPDX-License-Identifier: Apache-2.0

// Command etcd_remediator maintains etcd clusters and ends their outages, either by itself or by hand. The serve
// command only does dry runs by default.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // remediation.windows needs time zone data, which the container image lacks
)

// Exit statuses.
const (
	exitDone    = 0 // the command succeeded, or there was nothing to do
	exitFailed  = 1
	exitUsage   = 2 // the flags or the configuration are invalid, or the operator did not confirm
	exitRefused = 3
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes a command line and returns its exit status.
func run(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	f := newFlags(stdout, stderr)
	if err := f.parse(args); err != nil {
		return f.fail(exitUsage, fmt.Errorf("%w; see etcd_remediator --help", err))
	}
	if f.app.PrintedInfo {
		return exitDone
	}

	ctx, cancel := signalContext(f.serve.Logger)
	defer cancel(nil)

	switch f.command {
	case serveCommand:
		return f.runServe(ctx)
	case checkCommand:
		return f.runCheckConfig(ctx)
	case pauseCommand, resumeCommand:
		return f.runPause()
	default:
		return f.runAction(ctx, stdin)
	}
}

// fail prints an error and returns status.
func (f *flags) fail(status int, err error) int {
	fmt.Fprintf(f.stderr, "etcd_remediator: %v\n", err)
	return status
}

// signalContext returns a context that is canceled by the first SIGTERM or interrupt, which stops runs after their
// current step. A second signal exits the process immediately.
func signalContext(logger *slog.Logger) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)

	go func() {
		received := <-signals
		logger.Warn("shutting down after the current step; send the signal again to exit now", "signal", received.String())
		cancel(errors.New("interrupted by a signal"))

		<-signals
		logger.Error("exiting without waiting for the current step to finish")
		os.Exit(exitFailed)
	}()

	return ctx, cancel
}
