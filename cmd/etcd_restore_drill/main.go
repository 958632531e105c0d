// SPDX-License-Identifier: Apache-2.0

// Command etcd_restore_drill tests that an etcd backup can be restored. It restores the newest valid
// snapshot in a backup store to a temporary directory, starts an etcd member on the restored data, and
// compares the member's contents with the snapshot. It writes the result to a file that etcd_exporter
// reads.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/etcdops/etcdops/internal/drill"
)

// Exit statuses.
const (
	exitSuccess = 0
	exitFailed  = 1 // the drill failed, and the result file has the reason
	exitNotRun  = 2 // the drill could not run, and the result file is unchanged
)

func main() {
	if drill.RunIfChild(context.Background()) {
		return
	}

	// Keep handling signals until run returns so that a second signal cannot prevent cleanup.
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	exit := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	cancel()
	os.Exit(exit)
}

// run executes a command line and returns its exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	f := newFlags(stdout, stderr)
	err := f.parse(args)
	if f.app.PrintedInfo {
		return exitSuccess
	}
	if err != nil {
		fmt.Fprintf(stderr, "etcd_restore_drill: %v; see etcd_restore_drill --help\n", err)
		return exitNotRun
	}

	if f.command == copyCommand {
		if err := copyExecutable(f.copyTo); err != nil {
			fmt.Fprintln(stderr, "etcd_restore_drill:", err)
			return exitNotRun
		}
		return exitSuccess
	}

	log := f.app.NewLogger(stderr)
	d, err := drill.New(f.options, stdout, log)
	if err != nil {
		fmt.Fprintln(stderr, "etcd_restore_drill:", err)
		return exitNotRun
	}

	succeeded, err := d.Run(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		log.Error("drill interrupted, the result file is unchanged")
		return exitNotRun
	case err != nil:
		log.Error("drill could not run, the result file is unchanged", "err", err)
		return exitNotRun
	case !succeeded:
		return exitFailed
	}
	return exitSuccess
}

// copyExecutable copies the running binary to path.
func copyExecutable(path string) error {
	binary, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		return err
	}
	return os.WriteFile(path, binary, 0o755) //nolint:gosec // other users may run it
}
