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

	"github.com/etcdops/etcdops/cmd/etcd_remediator/app"
)

// checkConfig runs the check-config command.
func (f *flags) checkConfig(ctx context.Context, stdout, stderr io.Writer) int {
	cfg, err := app.Check(f.options.ConfigFile)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return app.ExitUsage
	}

	// Preflight problems are only warnings because the file itself is valid.
	problems, err := app.Preflight(ctx, cfg, f.options.Logger)
	if err != nil {
		problems = append(problems, err.Error())
	}
	for _, warning := range slices.Concat(cfg.Warnings, problems) {
		fmt.Fprintln(stdout, "warning:", warning)
	}

	fmt.Fprintf(stdout, "the configuration is valid: %s, %s\n",
		english.Plural(len(cfg.Clusters), "cluster", ""),
		english.Plural(len(cfg.Remediation.Policies), "policy", "policies"))
	return app.ExitDone
}

// serve runs the serve command.
func (f *flags) serve(ctx context.Context, stderr io.Writer) int {
	// Collect garbage more often than by default. With many clusters, a scrape briefly raises memory
	// usage by about 50%, and the default GOGC would let the heap grow to twice that peak.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50)
	}

	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)

	err := app.Serve(ctx, f.options, reload)
	switch {
	case err == nil:
		return app.ExitDone
	case app.IsUsageError(err):
		fmt.Fprintf(stderr, "etcd_remediator: %v\n", err)
		return app.ExitUsage
	default:
		f.options.Logger.Error("exiting because of an error", "err", err)
		return app.ExitFailed
	}
}

// setPaused runs the pause and resume commands.
func (f *flags) setPaused(ctx context.Context, stdout, stderr io.Writer) int {
	result, err := app.SetPaused(ctx, f.options.ConfigFile, f.command == pauseCommand)
	if err == nil {
		fmt.Fprintln(stdout, result)
		return app.ExitDone
	}

	fmt.Fprintf(stderr, "etcd_remediator: %v\n", err)
	if app.IsUsageError(err) {
		return app.ExitUsage
	}
	return app.ExitFailed
}

// runManual runs the plan, run, and approve commands.
func (f *flags) runManual(ctx context.Context, stdin *os.File, stdout, stderr io.Writer) int {
	c := f.request
	c.ConfigFile = f.options.ConfigFile
	c.DryRun = f.command == planCommand
	c.JSON = f.output == "json"
	c.WaitSeconds = int(math.Ceil(f.wait.Seconds()))
	c.Stdout = stdout
	c.Stderr = stderr
	c.Logger = f.options.Logger
	if file, ok := stderr.(*os.File); ok {
		c.Terminal = term.IsTerminal(int(file.Fd()))
	}

	if f.command == runCommand && !f.yes {
		if !term.IsTerminal(int(stdin.Fd())) {
			fmt.Fprintln(stderr, "etcd_remediator: cannot ask for confirmation without a terminal: use --yes")
			return app.ExitUsage
		}
		c.Confirm = func(question string) bool { return confirm(ctx, stdin, stderr, question) }
	}

	return c.Run(ctx)
}

// confirm asks a yes-or-no question on the terminal. Ctrl-C cancels ctx and counts as "no".
func confirm(ctx context.Context, stdin io.Reader, stderr io.Writer, question string) bool {
	fmt.Fprint(stderr, question)

	answer := make(chan string, 1)
	go func() { // read in the background because ctx cannot interrupt a read from a terminal
		line, _ := bufio.NewReader(stdin).ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()

	select {
	case text := <-answer:
		return strings.EqualFold(text, "y") || strings.EqualFold(text, "yes")
	case <-ctx.Done():
		fmt.Fprintln(stderr)
		return false
	}
}
