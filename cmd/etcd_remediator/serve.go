// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/etcdops/etcdops/remediate/server"
)

func (f *flags) runServe(ctx context.Context) int {
	// Collect garbage more often than by default. With many clusters, a scrape briefly raises memory usage by about
	// 50%, and the default GOGC would let the heap grow to twice that peak.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50)
	}

	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)

	f.serve.ConfigFile = f.configFile
	f.serve.Enforce = f.mode == "enforce"

	switch err := server.Serve(ctx, f.serve, reload); {
	case errors.Is(err, server.ErrConfig):
		return f.fail(exitUsage, err)
	case err != nil:
		f.serve.Logger.Error("exiting because of an error", "err", err)
		return exitFailed
	}
	return exitDone
}
