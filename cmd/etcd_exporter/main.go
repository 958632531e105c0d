// SPDX-License-Identifier: Apache-2.0

// Command etcd_exporter is a read-only Prometheus exporter for etcd clusters.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/server"
	"github.com/etcdops/etcdops/internal/status"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// run executes the command line and returns the exit status: 0 on success and 1 on any error. The
// status command has its own exit statuses.
func run(args []string, stdout, stderr io.Writer) int {
	flags := newFlags(stdout, stderr)
	options, err := flags.parse(args)
	if err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v; see etcd_exporter --help\n", err)
		if slices.Contains(args, statusCommand) { // the status command uses exit status 1 for warnings
			return exitUnknown
		}
		return 1
	}
	if flags.app.PrintedInfo {
		return 0
	}

	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()

	// --config.check takes precedence over the commands that read the configuration.
	switch {
	case flags.command == verifyCommand:
		return flags.verifySnapshots(ctx, stdout, stderr)
	case flags.command == installationCommand:
		err = flags.checkInstallation(ctx, stdout)
	case flags.checkConfig:
		return checkConfig(options, stdout, stderr)
	case flags.command == statusCommand:
		return flags.showStatus(ctx, stdout, stderr)
	case flags.command == topCommand:
		err = flags.showTop(ctx, stdout, stderr)
	case flags.command == reportCommand:
		err = status.PrintPublic(ctx, flags.statusOptions(), stdout)
	default:
		return serve(ctx, options)
	}

	if err != nil {
		printError(stderr, err)
		return 1
	}
	return 0
}

// serve runs the exporter until ctx is done. SIGHUP reloads the configuration.
func serve(ctx context.Context, options server.Options) int {
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)

	if err := server.Run(ctx, options, reload); err != nil {
		options.Logger.Error("exiting", "err", err)
		return 1
	}
	return 0
}

// checkConfig implements --config.check.
func checkConfig(options server.Options, stdout, stderr io.Writer) int {
	validated, err := server.Check(options)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}

	for _, warning := range validated.Warnings {
		fmt.Fprintln(stdout, "warning:", warning)
	}
	fmt.Fprintf(stdout, "the configuration is valid: %s\n", english.Plural(len(validated.Clusters), "cluster", ""))
	return 0
}
