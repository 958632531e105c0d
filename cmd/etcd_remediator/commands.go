// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/dustin/go-humanize/english"
	"golang.org/x/term"

	"github.com/etcdops/etcdops/internal/remediator"
)

// checkConfig is the command check-config.
func (f *flags) checkConfig(ctx context.Context, stdout, stderr io.Writer) int {
	v, err := remediator.Check(f.options.ConfigFile)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return remediator.ExitUsage
	}
	problems, err := remediator.Preflight(ctx, v, f.options.Logger)
	if err != nil {
		problems = append(problems, err.Error())
	}
	for _, warning := range slices.Concat(v.Warnings, problems) {
		fmt.Fprintln(stdout, "warning:", warning)
	}
	fmt.Fprintf(stdout, "the configuration is valid: %s, %s\n",
		english.Plural(len(v.Clusters), "cluster", ""), english.Plural(len(v.Remediation.Policies), "policy", "policies"))
	return remediator.ExitDone
}

// serve is the command serve.
func (f *flags) serve(ctx context.Context, stderr io.Writer) int {
	// With many clusters, a scrape briefly needs half as much memory again as everything else. By
	// default the heap could then grow to twice the sum.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50)
	}

	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	err := remediator.Serve(ctx, f.options, reload)
	switch {
	case err == nil:
		return remediator.ExitDone
	case remediator.IsUsage(err):
		fmt.Fprintf(stderr, "etcd_remediator: %v\n", err)
		return remediator.ExitUsage
	default:
		f.options.Logger.Error("exiting", "err", err)
		return remediator.ExitFailed
	}
}

// setPaused runs the commands pause and resume.
func (f *flags) setPaused(ctx context.Context, stdout, stderr io.Writer) int {
	result, err := remediator.SetPaused(ctx, f.options.ConfigFile, f.command == pauseCommand)
	if err == nil {
		fmt.Fprintln(stdout, result)
		return remediator.ExitDone
	}

	fmt.Fprintf(stderr, "etcd_remediator: %v\n", err)
	if remediator.IsUsage(err) {
		return remediator.ExitUsage
	}
	return remediator.ExitFailed
}

// manual runs the commands plan, run and approve.
func (f *flags) manual(ctx context.Context, stdin *os.File, stdout, stderr io.Writer) int {
	c := f.request
	c.ConfigFile, c.Approve, c.Plan, c.JSON = f.options.ConfigFile, f.runID, f.command == planCommand, f.output == "json"
	c.WaitSeconds = int(math.Ceil(f.wait.Seconds()))
	c.Stdout, c.Stderr, c.Logger = stdout, stderr, f.options.Logger
	if file, ok := stderr.(*os.File); ok {
		c.Terminal = term.IsTerminal(int(file.Fd()))
	}
	if f.command == runCommand && !f.yes {
		if !term.IsTerminal(int(stdin.Fd())) {
			fmt.Fprintln(stderr, "etcd_remediator: cannot ask for confirmation without a terminal: use --yes")
			return remediator.ExitUsage
		}
		c.Confirm = func(question string) bool { return confirm(ctx, stdin, stderr, question) }
	}
	return c.Run(ctx)
}

// confirm asks on the terminal. Ctrl-C cancels ctx and counts as no.
func confirm(ctx context.Context, stdin io.Reader, stderr io.Writer, question string) bool {
	fmt.Fprint(stderr, question)
	answer := make(chan string, 1)
	go func() { // a read from a terminal cannot be interrupted
		line, _ := bufio.NewReader(stdin).ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()
	select {
	case said := <-answer:
		return strings.EqualFold(said, "y") || strings.EqualFold(said, "yes")
	case <-ctx.Done():
		fmt.Fprintln(stderr)
		return false
	}
}
