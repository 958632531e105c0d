// SPDX-License-Identifier: Apache-2.0

// Command etcd_remediator maintains etcd clusters, either manually or when an alert fires. The
// serve command runs in dry-run mode by default.
package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // remediation.windows needs time zone data, which the container image lacks

	"github.com/etcdops/etcdops/cmd/etcd_remediator/app"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes a command line and returns its exit status, which is one of the app.Exit constants.
func run(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	flags := newFlags(stdout, stderr)
	if err := flags.parse(args); err != nil {
		fmt.Fprintf(stderr, "etcd_remediator: %v; see etcd_remediator --help\n", err)
		return app.ExitUsage
	}
	if flags.printedInfo {
		return app.ExitDone
	}

	ctx, cancel := signalContext(flags.options.Logger)
	defer cancel()

	switch flags.command {
	case checkCommand:
		return flags.checkConfig(ctx, stdout, stderr)
	case serveCommand:
		return flags.serve(ctx, stderr)
	case pauseCommand, resumeCommand:
		return flags.setPaused(ctx, stdout, stderr)
	default:
		return flags.runManual(ctx, stdin, stdout, stderr)
	}
}

// signalContext returns a context that is canceled by the first SIGTERM or interrupt, which stops runs
// after their current step. A second signal exits the process immediately.
func signalContext(logger *slog.Logger) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)

	go func() {
		received := <-signals
		logger.Warn("shutting down after the current step; send the signal again to exit now",
			"signal", received.String())
		cancel()

		<-signals
		logger.Error("exiting without waiting for the current step to finish")
		os.Exit(app.ExitFailed)
	}()

	return ctx, cancel
}
