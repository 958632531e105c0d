// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
)

// runAction runs the plan and run commands.
func (f *flags) runAction(ctx context.Context, stdin *os.File) int {
	person := &operator{out: f.stderr}
	if f.command == runCommand && !f.yes {
		if !term.IsTerminal(int(stdin.Fd())) {
			return f.fail(exitUsage, errors.New("cannot ask for confirmation without a terminal: use --yes"))
		}
		person.ask = func(question string) bool { return confirm(ctx, stdin, f.stderr, question) }
	}

	target := cli.Target{ConfigFile: f.configFile, Name: f.cluster, Flags: f.etcd, Args: f.app.Words("etcd.")}
	cfg, source, err := target.Find(1)
	if err != nil {
		return f.fail(exitUsage, err)
	}
	selected := cfg.Clusters[0]
	fmt.Fprintf(f.stderr, "Using cluster %s at %s (from %s)\n", selected.Name, strings.Join(selected.Endpoints, ", "), source)

	cluster := remediate.NewCluster(selected, &remediate.StateFile{}, f.serve.Logger)
	defer cluster.Close()

	command := remediate.Command{
		Sudo:         cli.Sudo(),
		Program:      os.Args[0],
		ClusterFlags: slices.Concat(target.ClusterFlags(selected, source), f.app.Words("accept-known-issue")),
		ActionFlags:  f.actionFlags,
	}
	report := cluster.Run(ctx, remediate.Request{
		Action:     f.action,
		Trigger:    "manual",
		Settings:   f.overrides.apply(*cfg.Remediation),
		DryRun:     f.command == planCommand,
		Command:    command,
		Operator:   person,
		BackupPath: f.backupPath,
	})
	if f.command == runCommand && report.Outcome == remediate.Planned {
		return f.fail(exitUsage, errors.New("not confirmed; nothing was changed"))
	}

	if err := f.printReport(report, person.sawPlan); err != nil {
		return f.fail(exitFailed, err)
	}
	switch report.Outcome {
	case remediate.Failed:
		return exitFailed
	case remediate.Refused:
		return exitRefused
	default:
		return exitDone
	}
}

func (f *flags) printReport(report *remediate.Report, sawPlan bool) error {
	if f.output == "json" {
		return display.JSON(f.stdout, report)
	}

	if !sawPlan {
		report.PrintPlan(f.stdout)
	}
	_, err := fmt.Fprintln(f.stdout, report.Summary())
	return err
}

// operator implements remediate.Operator for a terminal or a cron job.
type operator struct {
	out     io.Writer
	ask     func(question string) bool // nil with --yes
	sawPlan bool
}

func (o *operator) Confirm(report *remediate.Report) bool {
	report.PrintPlan(o.out)
	o.sawPlan = true
	return o.ask == nil || o.ask(fmt.Sprintf("Run this plan on cluster %s? [y/N] ", report.Cluster))
}

func (o *operator) Tell(line string) {
	indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
	fmt.Fprintln(o.out, indent+display.Printable(line))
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
