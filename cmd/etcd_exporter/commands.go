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

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/exporter"
	"github.com/etcdops/etcdops/internal/verify"
)

const (
	serveCommand  = "serve"
	verifyCommand = "verify-snapshot"
	topCommand    = "top"
	reportCommand = "report"
)

func (f *flags) commands() {
	// The help of a command only lists its own flags.
	f.app.UsageTemplate(strings.ReplaceAll(kingpin.DefaultUsageTemplate, ".Context.Flags",
		"(or (and .Context.SelectedCommand .Context.SelectedCommand.Flags) .App.Flags)"))

	f.app.Command(serveCommand, "Serve metrics. This is the default command.").Default()

	v := f.app.Command(verifyCommand, "Verify snapshot files. The exit status is 0 if all are valid.")
	v.Arg("FILE", "Snapshot files. Compressed ones are unpacked into $TMPDIR.").Required().StringsVar(&f.files)
	v.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.output, "text", "json"))
	v.Flag("contents", "Also print what fills the snapshot, or the difference of two snapshots. (default: off)").BoolVar(&f.contents)

	t := f.app.Command(topCommand, "Show which keys are written most, by resource, namespace, key and event. "+
		"The flags --etcd.* or --config.file select the cluster, see etcd_exporter --help.")
	t.Flag("cluster", "Name of the cluster, if --config.file has several.").PlaceHolder("NAME").StringVar(&f.cluster)
	t.Flag("for", "How long to watch. The watch also ends after 1 GiB has been received.").Default("30s").SetValue(cli.Duration("--for", &f.top.For))
	t.Flag("prefix", "Only watch keys with this prefix.").PlaceHolder("PREFIX").StringVar(&f.top.Prefix)
	t.Flag("rows", "Rows per table.").Default("10").IntVar(&f.top.Rows)
	t.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.top.Output, "text", "json"))

	f.app.Command(reportCommand, "Print what the exporter knows about its clusters, as JSON without secrets, to attach it to an issue. "+
		"It takes up to 30s. The flags are those of etcd_exporter, see etcd_exporter --help.")
}

func (f *flags) verifySnapshots(ctx context.Context, stdout, stderr io.Writer) int {
	var progress io.Writer
	if terminal(stderr) != nil {
		progress = stderr
	}
	valid, err := verify.Run(ctx, f.files, f.output, f.contents, stdout, progress)
	if err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
	}
	if err != nil || !valid {
		return 1
	}
	return 0
}

func (f *flags) showTop(ctx context.Context, options exporter.Options, stdout, stderr io.Writer) int {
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
	if err := exporter.Top(ctx, options, f.cluster, f.top, stdout); err != nil {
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
