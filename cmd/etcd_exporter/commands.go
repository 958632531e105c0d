// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/app"
	"github.com/etcdops/etcdops/internal/cli"
)

const (
	serveCommand  = "serve"
	statusCommand = "status"
	reportCommand = "report"
)

// clusterLookupHelp is appended to the help text of the status, top, and report commands.
const clusterLookupHelp = "\n\nThe cluster is taken from the first of these that is available: --config.file, " +
	"the --etcd.* flags, the ETCDCTL_* environment variables, or the kubeadm, k3s, or RKE2 files on this host. " +
	"Without a configuration file, the other members are discovered automatically. " +
	"See etcd_exporter --help for these flags and for --backup.path."

const statusHelp = "Show a cluster's members, sizes, alarms, certificates, largest key groups, and backups, " +
	"and suggest a next step for each problem.\n\n" +
	"The exit status is 0 for healthy, 1 for warning, 2 for critical, and 3 for unknown. " +
	"Unknown means that no problem was found but a check could not run, or that the flags or configuration are invalid."

const clusterFlagHelp = "Name of the cluster. Required if --config.file lists more than one."

// The status command's exit statuses follow the Monitoring Plugins convention, which Nagios and Icinga
// expect.
const (
	exitHealthy  = 0
	exitWarning  = 1
	exitCritical = 2
	exitUnknown  = 3
)

func (f *flags) addCommands() {
	// By default, a command's help text also lists every global flag. Show only the command's own flags, and
	// fall back to the global flags if the command has none or if no command is selected.
	const shownFlags = "(or (and .Context.SelectedCommand .Context.SelectedCommand.Flags) .App.Flags)"
	f.app.UsageTemplate(strings.ReplaceAll(kingpin.DefaultUsageTemplate, ".Context.Flags", shownFlags))

	f.app.Command(serveCommand, "Serve metrics. This is the default command.").Default()

	status := f.app.Command(statusCommand, statusHelp+clusterLookupHelp)
	status.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	status.Flag("timeout", "How long to wait for results. Checks that take longer are shown as unknown.").
		Default("15s").SetValue(cli.Duration("--timeout", &f.timeout))
	addOutputFlag(status, &f.output)

	f.addVerifyCommand()
	f.addTopCommand()

	report := f.app.Command(reportCommand,
		"Print a JSON diagnostic report to attach to an issue. It contains no secrets or key names."+clusterLookupHelp)
	report.Flag("cluster", "Name of the cluster. Required if --config.file lists more than 4. (default: all)").
		PlaceHolder("NAME").StringVar(&f.cluster)
	report.Flag("timeout", "How long to wait for results. Checks that take longer are reported as unknown.").
		Default("30s").SetValue(cli.Duration("--timeout", &f.timeout))
}

func addOutputFlag(command *kingpin.CmdClause, output *string) {
	command.Flag("output", "Output format: text or json.").
		Default("text").SetValue(cli.Enum("--output", output, "text", "json"))
}

// target returns the cluster for the status, top, and report commands. Unlike serve, these commands have no
// default endpoint, and they discover members by default.
func (f *flags) target() app.Target {
	t := app.Target{ConfigFile: f.options.ConfigFile, Name: f.cluster, Flags: f.options.Cluster, Getenv: os.Getenv}
	if !f.isSet("etcd.endpoints") {
		t.Flags.Endpoints = nil
	}
	if !f.isSet("etcd.discover") {
		t.Flags.Discover = true
	}

	// Record the --etcd.* flags for the etcd_remediator commands that status suggests. The only boolean
	// flag, --etcd.discover, is on by default in those commands, so record it only if the user turned it
	// off.
	for _, flag := range f.app.Model().Flags {
		if !strings.HasPrefix(flag.Name, "etcd.") || !f.isSet(flag.Name) {
			continue
		}

		if !flag.IsBoolFlag() {
			t.Args = append(t.Args, "--"+flag.Name+"="+flag.String())
		} else if flag.String() == "false" {
			t.Args = append(t.Args, "--no-"+flag.Name)
		}
	}
	return t
}

func (f *flags) showStatus(ctx context.Context, options app.Options, stdout, stderr io.Writer) int {
	level, err := app.Status(ctx, options, f.target(), f.timeout, f.output, stdout)
	if err != nil {
		printError(stderr, err)
		return exitUnknown
	}

	switch level {
	case app.OK:
		return exitHealthy
	case app.Warning:
		return exitWarning
	case app.Critical:
		return exitCritical
	default:
		return exitUnknown
	}
}

func (f *flags) printReport(ctx context.Context, options app.Options, stdout, stderr io.Writer) int {
	if err := app.Report(ctx, options, f.target(), f.timeout, stdout); err != nil {
		printError(stderr, err)
		return 1
	}
	return 0
}

func printError(stderr io.Writer, err error) {
	fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
}
