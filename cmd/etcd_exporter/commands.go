// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"golang.org/x/term"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/app"
	"github.com/etcdops/etcdops/cmd/etcd_exporter/verifysnapshot"
	"github.com/etcdops/etcdops/internal/cli"
)

const (
	serveCommand  = "serve"
	verifyCommand = "verify-snapshot"
	statusCommand = "status"
	topCommand    = "top"
	reportCommand = "report"
)

// findHelp ends the help of the commands that look at a cluster once.
const findHelp = `

The cluster is that of --config.file, or else of the --etcd.* flags, the ETCDCTL_* variables, or the files of kubeadm, k3s or RKE2 on this host. Without a configuration file, the other members are discovered. For these flags and --backup.path, see etcd_exporter --help.`

const statusHelp = `Show the members, sizes, alarms, certificates, largest keys and backups of a cluster, and each problem with its next step.

Exit status: 0 healthy; 1 warning; 2 critical; 3 unknown: no problem was found but something could not be checked, or the usage or configuration is invalid.`

func (f *flags) commands() {
	// The help of a command only lists its own flags.
	f.app.UsageTemplate(strings.ReplaceAll(kingpin.DefaultUsageTemplate, ".Context.Flags",
		"(or (and .Context.SelectedCommand .Context.SelectedCommand.Flags) .App.Flags)"))

	f.app.Command(serveCommand, "Serve metrics. This is the default command.").Default()

	s := f.app.Command(statusCommand, statusHelp+findHelp)
	s.Flag("cluster", "Name of the cluster, if --config.file has several.").PlaceHolder("NAME").StringVar(&f.cluster)
	s.Flag("timeout", "What is not known after this time is shown as unknown.").Default("15s").SetValue(cli.Duration("--timeout", &f.timeout))
	s.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.output, "text", "json"))

	v := f.app.Command(verifyCommand, "Verify snapshot files. The exit status is 0 if all are valid.")
	v.Arg("FILE", "Snapshot files. Compressed ones are unpacked into $TMPDIR.").Required().StringsVar(&f.files)
	v.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.output, "text", "json"))
	v.Flag("contents", "Also print what fills the snapshot, or the difference of two snapshots. (default: off)").BoolVar(&f.contents)

	t := f.app.Command(topCommand, "Show which keys are written most, by resource, namespace, key and event."+findHelp)
	t.Flag("cluster", "Name of the cluster, if --config.file has several.").PlaceHolder("NAME").StringVar(&f.cluster)
	t.Flag("for", "How long to watch. The watch also ends after 1 GiB has been received.").Default("30s").SetValue(cli.Duration("--for", &f.top.For))
	t.Flag("prefix", "Only watch keys with this prefix.").PlaceHolder("PREFIX").StringVar(&f.top.Prefix)
	t.Flag("rows", "Rows per table.").Default("10").IntVar(&f.top.Rows)
	t.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.top.Output, "text", "json"))

	r := f.app.Command(reportCommand, "Print what the exporter knows about its clusters, as JSON without secrets and names of keys, to attach it to an issue."+findHelp)
	r.Flag("cluster", "Name of the cluster. It is required if --config.file has more than 4. (default: all)").PlaceHolder("NAME").StringVar(&f.cluster)
	r.Flag("timeout", "What is not known after this time is reported as unknown.").Default("30s").SetValue(cli.Duration("--timeout", &f.timeout))
}

// target returns the cluster of status, top and report. Unlike serve, they search for it.
func (f *flags) target() app.Target {
	t := app.Target{ConfigFile: f.options.ConfigFile, Name: f.cluster, Flags: f.options.Cluster, Getenv: os.Getenv}
	if !*f.set["etcd.endpoints"] {
		t.Flags.Endpoints = nil
	}
	if !*f.set["etcd.discover"] {
		t.Flags.Discover = true
	}

	for _, flag := range f.app.Model().Flags {
		switch isSet := strings.HasPrefix(flag.Name, "etcd.") && *f.set[flag.Name]; {
		case !isSet:
		case !flag.IsBoolFlag():
			t.Args = append(t.Args, "--"+flag.Name+"="+flag.String())
		case flag.String() == "false":
			t.Args = append(t.Args, "--no-"+flag.Name)
		}
	}
	return t
}

// exitUnknown is the exit status of status if it cannot tell. The statuses are those of the
// Monitoring Plugins, which Nagios and Icinga expect.
const exitUnknown = 3

func (f *flags) showStatus(ctx context.Context, options app.Options, stdout, stderr io.Writer) int {
	level, err := app.Status(ctx, options, f.target(), f.timeout, f.output, stdout)
	if err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
		return exitUnknown
	}

	switch level {
	case app.OK:
		return 0
	case app.Warning:
		return 1
	case app.Critical:
		return 2
	default:
		return exitUnknown
	}
}

func (f *flags) verifySnapshots(ctx context.Context, stdout, stderr io.Writer) int {
	var progress io.Writer
	if terminal(stderr) != nil {
		progress = stderr
	}
	valid, err := verifysnapshot.Run(ctx, f.files, f.output, f.contents, stdout, progress)
	if err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
	}
	if err != nil || !valid {
		return 1
	}
	return 0
}

func (f *flags) showTop(ctx context.Context, stdout, stderr io.Writer) int {
	if f.top.For <= 0 || f.top.Rows < 1 {
		fmt.Fprintln(stderr, "etcd_exporter: --for and --rows must be positive")
		return 1
	}
	if file := terminal(stdout); file != nil && os.Getenv("TERM") != "dumb" {
		f.top.TerminalSize = func() (columns, lines int) {
			columns, lines, _ = term.GetSize(int(file.Fd()))
			return columns, lines
		}
	}
	if err := app.Top(ctx, f.target(), f.top, stdout, stderr); err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
		return 1
	}
	return 0
}

// terminal returns the file behind w if it is a terminal, otherwise nil.
func terminal(w io.Writer) *os.File {
	if file, ok := w.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return file
	}
	return nil
}
