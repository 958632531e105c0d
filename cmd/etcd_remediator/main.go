// SPDX-License-Identifier: Apache-2.0

// Command etcd_remediator maintains etcd clusters, by hand or when an alert fires. It runs in
// dry-run mode by default.
package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // for remediation.windows: container images have no time zones

	"github.com/etcdops/etcdops/cmd/etcd_remediator/app"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run returns the exit status: 0 done or nothing to do, 1 failed, 2 invalid usage or
// configuration, 3 refused by a guard.
func run(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	flags := newFlags(stdout, stderr)
	if err := flags.parse(args); err != nil {
		fmt.Fprintf(stderr, "etcd_remediator: %v; see etcd_remediator --help\n", err)
		return app.ExitUsage
	}
	if flags.done {
		return app.ExitDone
	}
	ctx, cancel := untilSignal(flags.options.Logger)
	defer cancel()
	switch flags.command {
	case checkCommand:
		return flags.checkConfig(ctx, stdout, stderr)
	case serveCommand:
		return flags.serve(ctx, stderr)
	case pauseCommand, resumeCommand:
		return flags.setPaused(ctx, stdout, stderr)
	default:
		return flags.manual(ctx, stdin, stdout, stderr)
	}
}

// untilSignal returns a context that ends with the first SIGTERM or interrupt: runs stop
// after the current step. The second one ends the program.
func untilSignal(logger *slog.Logger) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		received := <-signals
		logger.Warn("shutting down after the current step; send the signal again to exit now", "signal", received.String())
		cancel()
		<-signals
		logger.Error("exiting during a step; its run is recorded as interrupted at the next start")
		os.Exit(app.ExitFailed)
	}()
	return ctx, cancel
}
