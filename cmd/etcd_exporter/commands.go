// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/config"
	"golang.org/x/term"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/installation"
	"github.com/etcdops/etcdops/internal/status"
	"github.com/etcdops/etcdops/internal/top"
	"github.com/etcdops/etcdops/internal/verifysnapshot"
)

// Command names.
const (
	statusCommand       = "status"
	topCommand          = "top"
	reportCommand       = "report"
	verifyCommand       = "verify-snapshot"
	installationCommand = "check-installation"
)

// usage replaces kingpin's help, which lists every global flag for every command, and the commands last.
const usage = `{{with .Context.SelectedCommand -}}
usage: {{$.App.Name}} {{.Name}} [<flags>]{{range .Args}} {{.Name}}...{{end}}

{{.Help | Wrap 0}}
{{else -}}
usage: {{.App.Name}} [<command>] [<flags>]

{{.App.Help | Wrap 0}}
Commands:
{{range .App.Commands}}{{if ne .Name "help"}}  {{printf "%-20s" .Name}}{{summary .Help}}
{{end}}{{end}}
Run {{.App.Name}} <command> --help for a command's flags. These are the flags of serve.

{{end -}}
Flags:
{{flagsOf .App .Context.SelectedCommand | FlagsToTwoColumns | FormatTwoColumns}}`

// clusterLookupHelp is appended to the help text of the status, top, and report commands.
const clusterLookupHelp = "\n\nThe cluster is taken from the first of these that is available: --config.file, " +
	"the --etcd.* flags, the ETCDCTL_* environment variables, the kubeadm, k3s, or RKE2 files on this host " +
	"(use sudo), or 127.0.0.1:2379. Without a configuration file, the other members are discovered automatically. " +
	"To connect with TLS:\n\n" +
	"  --etcd.endpoints=https://10.0.0.1:2379 --etcd.ca-file=ca.crt \\\n  --etcd.cert-file=client.crt --etcd.key-file=client.key"

const clusterFlagHelp = "Name of the cluster. Required if --config.file lists more than one."

func (f *flags) addCommands() {
	f.app.UsageTemplate(usage).UsageFuncs(template.FuncMap{
		"flagsOf": flagsOf,
		"summary": func(help string) string { return strings.SplitAfter(help, ".")[0] },
	})

	f.app.Command("serve", "Serve metrics and a status page (the default).").Default()
	f.addStatusCommand()
	f.addTopCommand()
	f.addReportCommand()
	f.addVerifyCommand()
	f.addInstallationCommand()
}

// flagsOf returns the flags that apply to a command, which may be nil.
func flagsOf(app *kingpin.ApplicationModel, command *kingpin.CmdModel) []*kingpin.FlagModel {
	if command == nil || command.Default {
		return app.Flags
	}

	var prefixes []string
	switch command.Name {
	case statusCommand, reportCommand:
		prefixes = []string{"etcd.", "backup.", "config.file"}
	case topCommand:
		prefixes = []string{"etcd.", "config.file"}
	}

	shown := slices.Clone(command.Flags)
	for _, flag := range app.Flags {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(flag.Name, prefix) }) {
			shown = append(shown, flag)
		}
	}
	return shown
}

func addOutputFlag(command *kingpin.CmdClause, output *string) {
	command.Flag("output", "Output format: text or json.").
		Default("text").SetValue(cli.Enum("--output", output, "text", "json"))
}

// target returns the cluster for the status, top, and report commands. Unlike serve, these commands have no
// default endpoint, and they discover members by default.
func (f *flags) target() cli.Target {
	t := cli.Target{ConfigFile: f.options.ConfigFile, Name: f.cluster, Flags: f.options.Cluster, Args: f.app.Words("etcd.")}
	if !f.app.IsSet("etcd.endpoints") {
		t.Flags.Endpoints = nil
	}
	if !f.app.IsSet("etcd.discover") {
		t.Flags.Discover = true
	}
	return t
}

func printError(stderr io.Writer, err error) {
	fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
}

// The status command's exit statuses follow the Monitoring Plugins convention, which Nagios and Icinga
// expect.
const (
	exitHealthy  = 0
	exitWarning  = 1
	exitCritical = 2
	exitUnknown  = 3
)

func (f *flags) addStatusCommand() {
	c := f.app.Command(statusCommand, "Check a cluster once, and say what to do about problems. "+
		"This covers members, sizes, alarms, certificates, the largest key groups, and backups.\n\n"+
		"The exit status is 0 for healthy, 1 for warning, 2 for critical, and 3 for unknown. Unknown means that no "+
		"problem was found but a check could not run, or that the flags or configuration are invalid."+clusterLookupHelp)
	c.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("timeout", "How long to wait for results. Checks that take longer are shown as unknown.").
		Default("15s").SetValue(cli.Duration("--timeout", &f.timeout))
	addOutputFlag(c, &f.output)
}

func (f *flags) statusOptions() status.Options {
	return status.Options{
		Target:        f.target(),
		Collectors:    f.options.Collectors,
		ScrapeTimeout: f.options.ScrapeTimeout,
		Timeout:       f.timeout,
	}
}

func (f *flags) showStatus(ctx context.Context, stdout, stderr io.Writer) int {
	state, err := status.Print(ctx, f.statusOptions(), f.output, stdout)
	if err != nil {
		printError(stderr, err)
		return exitUnknown
	}

	switch state {
	case status.Healthy:
		return exitHealthy
	case status.Warning:
		return exitWarning
	case status.Critical:
		return exitCritical
	default:
		return exitUnknown
	}
}

func (f *flags) addTopCommand() {
	c := f.app.Command(topCommand,
		"Show which keys are written most often. The writes are counted by writer, resource, namespace, key, and event."+clusterLookupHelp)
	c.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("for", "How long to watch. The watch stops early after receiving 1 GiB.").
		Default("30s").SetValue(cli.Duration("--for", &f.top.Duration))
	c.Flag("prefix", "Only watch keys with this prefix.").PlaceHolder("PREFIX").StringVar(&f.top.Prefix)
	c.Flag("rows", "Number of rows per table.").Default("10").IntVar(&f.top.Rows)
	addOutputFlag(c, &f.top.Output)
}

func (f *flags) showTop(ctx context.Context, stdout, stderr io.Writer) error {
	if f.top.Duration <= 0 || f.top.Rows < 1 {
		return errors.New("--for and --rows must be positive")
	}
	return top.Run(ctx, f.target(), f.top, stdout, stderr)
}

func (f *flags) addReportCommand() {
	c := f.app.Command(reportCommand,
		"Print the status as JSON to attach to an issue. It contains no secrets or key names."+clusterLookupHelp)
	c.Flag("cluster", "Name of the cluster. Required if --config.file lists more than 4. (default: all)").
		PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("timeout", "How long to wait for results. Checks that take longer are reported as unknown.").
		Default("30s").SetValue(cli.Duration("--timeout", &f.timeout))
}

func (f *flags) addVerifyCommand() {
	verify := f.app.Command(verifyCommand, "Verify snapshot files. The exit status is 0 if all of them are valid.")
	verify.Arg("FILE", "Snapshot files. Compressed files are unpacked in $TMPDIR.").Required().StringsVar(&f.files)
	addOutputFlag(verify, &f.output)
	verify.Flag("contents", "Also show what takes up space in the snapshot, or what changed between two snapshots. "+
		"(default: off)").BoolVar(&f.contents)
}

func (f *flags) verifySnapshots(ctx context.Context, stdout, stderr io.Writer) int {
	var progress io.Writer
	if file, ok := stderr.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		progress = stderr
	}

	valid, err := verifysnapshot.Run(ctx, f.files, f.output, f.contents, stdout, progress)
	if err != nil {
		printError(stderr, err)
	}
	if err != nil || !valid {
		return 1
	}
	return 0
}

func (f *flags) addInstallationCommand() {
	o := &f.installation
	c := f.app.Command(installationCommand, "Check that the exporters, remediators, and alerting rules work. "+
		"helm test runs this command. The exit status is 1 if a check fails.")

	c.Flag("exporter", "URL of the Service for a cluster's exporters or for one shard of a fleet. "+
		"Every address that the host name resolves to is checked. Can be repeated. (default: none)").PlaceHolder("URL").
		SetValue(cli.Repeatable{Value: httpURL("--exporter", func(u *url.URL) { o.Exporters = append(o.Exporters, u) })})
	c.Flag("exporter.credentials", "Directory with the files ca.crt, username, and password for the exporters. (default: none)").
		PlaceHolder("DIR").SetValue(cli.Value(func(dir string) error {
		o.ExporterClient.TLSConfig.CAFile = filepath.Join(dir, "ca.crt")
		o.ExporterClient.BasicAuth = &config.BasicAuth{
			UsernameFile: filepath.Join(dir, "username"),
			PasswordFile: filepath.Join(dir, "password"),
		}
		return nil
	}))
	c.Flag("metrics-only", "Accept exporters that run no collectors and only forward etcd's own metrics. (default: off)").
		BoolVar(&o.MetricsOnly)

	c.Flag("remediator", "URL of the Service for the remediators. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--remediator", func(u *url.URL) { o.Remediator = u }))
	c.Flag("remediator.ca-file", "CA certificates (PEM) for the remediators. (default: the system's CA certificates)").
		PlaceHolder("FILE").StringVar(&o.RemediatorClient.TLSConfig.CAFile)

	c.Flag("prometheus.url", "URL of Prometheus, to check that it has the series and the rules. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--prometheus.url", func(u *url.URL) { o.Prometheus = u }))
	c.Flag("wait", "How long to keep retrying until all checks pass.").
		Default("3m").SetValue(cli.Duration("--wait", &o.Wait))
}

func (f *flags) checkInstallation(ctx context.Context, stdout io.Writer) error {
	if f.installation.Prometheus == nil {
		fmt.Fprintln(stdout, "Without prometheus.url, this does not check that Prometheus scrapes the exporters and has the rules.")
	}

	if err := installation.Check(ctx, f.installation); err != nil {
		return err
	}
	fmt.Fprintln(stdout, "All checks passed.")
	return nil
}
