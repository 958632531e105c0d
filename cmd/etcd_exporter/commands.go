// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/template"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/internal/cli"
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
		prefixes = []string{"etcd.", "backup.", "age-", "config.file"}
	case verifyCommand:
		prefixes = []string{"age-"}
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
