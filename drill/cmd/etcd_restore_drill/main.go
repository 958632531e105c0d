// SPDX-License-Identifier: Apache-2.0

// Command etcd_restore_drill restores the newest valid snapshot of a backup store into a
// temporary directory, starts an etcd member on it, compares the contents with the
// snapshot, and removes everything again. It writes the result file that etcd_exporter
// reads.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/etcdops/etcdops/drill/internal/drill"
	"github.com/etcdops/etcdops/drill/internal/member"
	"github.com/etcdops/etcdops/internal/backup"
)

// Exit statuses.
const (
	exitSuccess = 0
	exitFailed  = 1 // the drill failed: the result file says why
	exitNotRun  = 2 // the drill could not run: the result file is unchanged
)

func main() {
	if member.Child(context.Background()) {
		return
	}
	// Keep handling signals until the end: a second one must not prevent the cleanup.
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	exit := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	cancel()
	os.Exit(exit)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	f := newFlags(stdout, stderr)
	plan, err := f.parse(args)
	if f.done {
		return exitSuccess
	}
	if err != nil {
		fmt.Fprintf(stderr, "etcd_restore_drill: %v\n", err)
		return exitNotRun
	}
	if f.command == copyCommand {
		program, err := os.ReadFile("/proc/self/exe")
		if err == nil {
			err = os.WriteFile(f.copyTo, program, 0o755) //nolint:gosec // others may run it
		}
		if err != nil {
			fmt.Fprintln(stderr, "etcd_restore_drill:", err)
			return exitNotRun
		}
		return exitSuccess
	}
	log := plan.options.Log
	plan.options.Output = stdout
	result, err := drill.Run(ctx, plan.options)
	switch {
	case err != nil && ctx.Err() != nil:
		log.Error("drill interrupted, the result file is unchanged")
		return exitNotRun
	case err != nil:
		log.Error("drill could not run, the result file is unchanged", "err", err)
		return exitNotRun
	}
	if plan.resultFile != "" {
		if err := backup.WriteDrill(plan.resultFile, result); err != nil {
			log.Error("writing the result failed", "success", result.Success, "reason", result.Reason, "err", err)
			return exitNotRun
		}
	}
	about := []any{"file", result.Snapshot, "revision", result.Revision, "keys", result.Keys, "seconds", fmt.Sprintf("%.1f", result.Seconds)}
	if !result.Success {
		log.Error("drill failed", append(about, "reason", result.Reason)...)
		return exitFailed
	}
	log.Info("drill succeeded", about...)
	return exitSuccess
}
