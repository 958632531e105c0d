// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/server"
)

const help = `Maintains etcd clusters and ends their outages, either by itself (serve) or by hand (run). ` +
	`It can recover a database that has reached its quota, defragment members, compact history, ` +
	`delete old Kubernetes events, and take snapshots. ` +
	`Safety checks run before each step. The serve command only does dry runs by default.

If etcd returns "mvcc: database space exceeded", run this on a control plane node:

  sudo etcd_remediator run recover_space

If etcd has lost its quorum, do not restart the members that are still running. Save their data first:

  sudo etcd_remediator run snapshot

Exit status: 0 done or nothing to do, 1 failed, 2 invalid usage or configuration, 3 refused by a safety check.`

// Command names.
const (
	serveCommand  = "serve"
	runCommand    = "run"
	planCommand   = "plan"
	pauseCommand  = "pause"
	resumeCommand = "resume"
	checkCommand  = "check-config"
)

// flags holds the parsed command line.
type flags struct {
	app            *cli.App
	stdout, stderr io.Writer
	actionsByFlag  map[string][]string // for the flags that apply only to some actions

	command    string
	configFile string
	cluster    string

	mode  string
	serve server.Options

	action      string
	output      string
	yes         bool
	backupPath  string
	etcd        config.Cluster
	overrides   overrides
	actionFlags []string // the flags in actionsByFlag that were given, which suggested commands repeat
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: cli.NewApp("etcd_remediator", help, stdout, stderr), stdout: stdout, stderr: stderr, actionsByFlag: map[string][]string{}}
	f.etcd = config.Default[config.Cluster]()
	f.etcd.Discover = true

	f.app.Flag("config.file", "Path to the YAML configuration file. Without it, plan and run find etcd through the "+
		"--etcd.* flags, the ETCDCTL_* environment variables, or the files of a kubeadm, k3s, or RKE2 node.").
		PlaceHolder("FILE").StringVar(&f.configFile)
	f.app.GetFlag("log.level").PlaceHolder("LEVEL").Help("Only log messages with the given severity or above: " +
		"debug, info, warn, or error. (default: info for serve, error for other commands)")

	f.addServeFlags(f.app.Command(serveCommand,
		"Watch the clusters, and run the configured actions in an outage, on a schedule, or when an alert fires."))
	f.addManualFlags(f.app.Command(planCommand,
		"Show an action's steps, its limits, and the checks that warn or refuse, without changing anything."))

	run := f.app.Command(runCommand, "Show the plan for an action, ask for confirmation, and run it.")
	run.Flag("yes", "Do not ask for confirmation, even after a warning. (default: off)").BoolVar(&f.yes)
	f.addManualFlags(run)

	f.app.Command(pauseCommand, "Keep the replica on this host from changing etcd, even after a restart. Other replicas are not affected.").
		Flag("cluster", "Pause only this cluster.").PlaceHolder("NAME").StringVar(&f.cluster)
	f.app.Command(resumeCommand, "End the pause of the replica on this host.").
		Flag("cluster", "Resume only this cluster.").PlaceHolder("NAME").StringVar(&f.cluster)
	f.app.Command(checkCommand,
		"Validate the configuration file, and name what would block its actions. Exits with status 2 if the file is invalid.")
	return f
}

func (f *flags) addServeFlags(c *kingpin.CmdClause) {
	c.Flag("mode", "plan (every action is a dry run) or enforce.").
		Default("plan").SetValue(cli.Enum("--mode", &f.mode, "plan", "enforce"))
	c.Flag("web.allow-unauthenticated", "Accept alerts without authentication, even in enforce mode or from other hosts. "+
		"Anyone who can reach the port can then make maintenance due. (default: off)").
		BoolVar(&f.serve.AllowUnauthenticated)
	f.serve.Web = kingpinflag.AddFlags(c, "127.0.0.1:10380")
}

// addManualFlags declares the ACTION argument and the flags that plan and run share.
func (f *flags) addManualFlags(c *kingpin.CmdClause) {
	actions := []string{
		config.ActionDefrag, config.ActionCompact, config.ActionPruneEvents,
		config.ActionDisarm, config.ActionSnapshot, config.ActionRecoverSpace,
	}
	c.Arg("ACTION", "One of "+strings.Join(actions, ", ")+". Its settings come from the flags, then the file, then the defaults.").
		Required().SetValue(cli.Enum("ACTION", &f.action, actions...))
	c.Flag("cluster", "Name of the cluster. Required if more than one is configured.").
		PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("output", "Output format: text or json.").
		Default("text").SetValue(cli.Enum("--output", &f.output, "text", "json"))

	f.addActionFlags(c)
	cli.AddEtcdFlags(c.Flag, &f.etcd)
}

// parse parses and validates the command line. Any error it returns fits on one line.
func (f *flags) parse(args []string) error {
	var err error
	f.command, err = f.app.Parse(args)
	switch {
	case f.app.PrintedInfo && slices.ContainsFunc(args, isInfoFlag): // ignore errors such as missing arguments
		return nil
	case f.app.PrintedInfo: // kingpin prints its help when there is no command
		return errors.New("a command is required: serve, plan, run, pause, resume, or check-config")
	case err != nil:
		return err
	case f.configFile == "" && (f.command == serveCommand || f.command == checkCommand):
		return errors.New("--config.file is required")
	}

	if f.command != serveCommand && !f.app.IsSet("log.level") {
		f.app.LogLevel = "error" // the other commands print what they do
	}
	f.serve.Logger = f.app.NewLogger(f.stderr)

	if f.action == config.ActionSnapshot && f.configFile == "" && f.backupPath == "" {
		f.backupPath, _ = os.Getwd() // without it, the action asks for --backup.path
	}

	for _, flag := range f.app.Given {
		actions, isForAction := f.actionsByFlag[flag.Name]
		switch {
		case isForAction && !slices.Contains(actions, f.action):
			return fmt.Errorf("--%s only applies to %s", flag.Name, strings.Join(actions, " and "))
		case isForAction:
			f.actionFlags = append(f.actionFlags, flag.Word)
		}
	}
	return f.app.CheckReplacedByFile("etcd.")
}

// isInfoFlag reports whether arg requests the help or the version.
func isInfoFlag(arg string) bool {
	return slices.Contains([]string{"--help", "-h", "--help-long", "--help-man", "--version"}, arg)
}
