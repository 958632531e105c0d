// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/etcdops/etcdops/cmd/etcd_remediator/app"
	"github.com/etcdops/etcdops/cmd/internal/etcdflags"
	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
)

const help = `Maintains etcd clusters, either when an Alertmanager alert fires (serve) or manually (run). ` +
	`It can defragment members, compact history, delete old Kubernetes events, disarm the NOSPACE alarm, ` +
	`take snapshots, and recover a database that has reached its quota. ` +
	`Safety checks (guards) run before each step. The serve command runs in dry-run mode by default.

If etcd returns "mvcc: database space exceeded", run this on a control plane node:

  sudo etcd_remediator run recover_space

If etcd has lost its quorum, do not restart the members that are still running. Save their data first:

  sudo etcd_remediator run snapshot

Exit status: 0 done or nothing to do, 1 failed, 2 invalid usage or configuration, 3 refused by a guard.`

// Command names.
const (
	serveCommand   = "serve"
	runCommand     = "run"
	planCommand    = "plan"
	approveCommand = "approve"
	pauseCommand   = "pause"
	resumeCommand  = "resume"
	checkCommand   = "check-config"
)

// flags holds the parsed command line.
type flags struct {
	app    *kingpin.Application
	stderr io.Writer

	command   string
	options   app.Options
	request   app.Command
	output    string
	yes       bool
	wait      time.Duration
	logLevel  string
	logFormat string

	printedInfo     bool   // kingpin has printed the help or the version
	configFileSet   bool   // --config.file was given, possibly with an empty value
	lastClusterFlag string // the last --etcd.* or --backup.* flag that was given
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: kingpin.New("etcd_remediator", help), stderr: stderr}
	f.request.Overrides = &config.Overrides{}
	f.request.Etcd = config.Default[config.Cluster]()
	f.request.Etcd.Discover = true

	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Version(version.Print("etcd_remediator"))
	f.app.HelpFlag.Short('h')

	// kingpin calls this function instead of os.Exit after printing the help or the version. Parsing then
	// continues, so discard any further output to avoid printing the help twice.
	f.app.Terminate(func(int) {
		f.printedInfo = true
		f.app.UsageWriter(io.Discard)
	})

	f.addGlobalFlags()
	f.addServeFlags()
	f.addManualFlags(f.app.Command(planCommand,
		"Show the plan for an action and the result of each guard, without changing anything."))
	f.addManualFlags(f.app.Command(runCommand,
		"Show the plan for an action, ask for confirmation, and run it."))

	approve := f.app.Command(approveCommand,
		"Approve a run that is awaiting approval. The run never does more than its plan.")
	approve.Arg("RUN_ID", "ID of the run, as shown on the status page and by /api/v1/runs.").
		Required().StringVar(&f.request.ApproveRunID)

	f.app.Command(pauseCommand,
		"Pause the serve process on this host. Runs stop after their current step, "+
			"and no new runs start until you resume it. The pause persists across restarts.")
	f.app.Command(resumeCommand,
		"Resume the serve process on this host and reset its circuit breakers.")
	f.app.Command(checkCommand,
		"Validate the configuration file, and warn about policies that a guard would refuse. "+
			"Exits with status 2 if the file is invalid.")
	return f
}

func (f *flags) addGlobalFlags() {
	f.app.Flag("config.file",
		"Path to the YAML configuration file. Without it, plan and run find etcd through the --etcd.* flags, "+
			"the ETCDCTL_* environment variables, or the files of a kubeadm, k3s, or RKE2 node.").
		PlaceHolder("FILE").IsSetByUser(&f.configFileSet).StringVar(&f.options.ConfigFile)
	f.app.Flag("log.level",
		"Only log messages with the given severity or above: debug, info, warn, or error. "+
			"(default: info for serve, warn for other commands)").
		PlaceHolder("LEVEL").SetValue(cli.Enum("--log.level", &f.logLevel, "debug", "info", "warn", "error"))
	f.app.Flag("log.format", "Output format of log messages: logfmt or json.").
		Default("logfmt").SetValue(cli.Enum("--log.format", &f.logFormat, "logfmt", "json"))
}

func (f *flags) addServeFlags() {
	c := f.app.Command(serveCommand, "Receive alerts from Alertmanager and run the policies that match them.")
	c.Flag("mode",
		"Most permissive mode that any policy may use: plan (dry runs only), "+
			"approve (each run waits up to 30m for approval), or enforce (runs start automatically).").
		Default("plan").SetValue(cli.Enum("--mode", &f.options.Mode, "plan", "approve", "enforce"))
	c.Flag("web.allow-unauthenticated",
		"Allow serving without authentication. Anyone who can reach the port can then trigger a run. (default: off)").
		BoolVar(&f.options.AllowUnauthenticated)
	f.options.Web = kingpinflag.AddFlags(c, "127.0.0.1:10380")
}

// addManualFlags declares the ACTION argument and the flags for the plan or run command.
func (f *flags) addManualFlags(c *kingpin.CmdClause) {
	c.Arg("ACTION", "One of defrag, compact, prune_events, disarm, snapshot, or recover_space.").
		Required().SetValue(cli.Enum("ACTION", &f.request.Action, config.Actions...))
	c.Flag("cluster", "Name of the cluster. Required if more than one is configured.").
		PlaceHolder("NAME").StringVar(&f.request.Cluster)
	c.Flag("policy",
		"Name of the policy whose settings to use. Flags such as --keep and --max-keys override these settings. "+
			"A flag's default applies only if the policy does not set a value. "+
			"(default: the first policy for this action and cluster, if any)").
		PlaceHolder("NAME").StringVar(&f.request.Policy)
	c.Flag("output", "Output format: text or json.").
		Default("text").SetValue(cli.Enum("--output", &f.output, "text", "json"))
	c.Flag("ignore-cooldown", "Ignore the policy's cooldown. The override is recorded with the run. (default: off)").
		BoolVar(&f.request.IgnoreCooldown)

	defaultWait := "20s"
	if c.FullCommand() == runCommand {
		defaultWait = "15m"
		c.Flag("yes",
			"Do not ask for confirmation. "+
				"Risks such as unknown free disk space must still be accepted separately. (default: off)").
			BoolVar(&f.yes)
	}
	c.Flag("wait",
		"Maximum time to wait if a guard refuses the run temporarily, such as while the cluster is unstable.").
		Default(defaultWait).SetValue(cli.Duration("--wait", &f.wait))

	addPolicyFlags(c, f.request.Overrides)
	f.addClusterFlags(c)
}

// addClusterFlags declares the flags that describe a cluster when there is no configuration file.
func (f *flags) addClusterFlags(c *kingpin.CmdClause) {
	// Record when one of these flags is used so that parse can reject it in combination with
	// --config.file.
	flag := func(name, help string) *kingpin.FlagClause {
		return c.Flag(name, help).Action(func(*kingpin.ParseContext) error {
			f.lastClusterFlag = name
			return nil
		})
	}

	etcdflags.Add(flag, &f.request.Etcd)
	flag("backup.path",
		"Snapshot directory for the snapshot action and for --require-snapshot. "+
			"(default: the working directory for the snapshot action, otherwise none)").
		PlaceHolder("DIR").SetValue(cli.Value(f.setBackupPath))
}

// setBackupPath configures the directory at path as the cluster's only backup store.
func (f *flags) setBackupPath(path string) error {
	store := config.Default[config.Backup]()
	store.Name = path
	store.Path = path
	f.request.Etcd.Backups = []config.Backup{store}
	return nil
}

// parse parses and validates the command line. Any error it returns fits on one line.
func (f *flags) parse(args []string) error {
	var err error
	f.command, err = f.app.Parse(args)
	switch {
	case f.printedInfo && slices.ContainsFunc(args, isInfoFlag): // ignore errors such as missing arguments
		return nil
	case f.printedInfo: // kingpin prints its help when there is no command
		return errors.New("a command is required: serve, plan, run, approve, pause, resume, or check-config")
	case err != nil:
		return err
	}

	defaultLevel := "warn" // plan and run print their steps, so logging the steps would be redundant
	if f.command == serveCommand {
		defaultLevel = "info"
	}
	f.options.Logger = cli.NewLogger(f.stderr, cmp.Or(f.logLevel, defaultLevel), f.logFormat)
	return f.resolveConfigSource()
}

// resolveConfigSource checks that the cluster is described by a configuration file or by flags, but not
// both. Without a file, it makes the working directory the snapshot action's default destination.
func (f *flags) resolveConfigSource() error {
	hasFile := f.options.ConfigFile != ""
	needsFile := f.command != planCommand && f.command != runCommand
	needsDefaultStore := f.request.Action == config.ActionSnapshot && len(f.request.Etcd.Backups) == 0

	switch {
	case !hasFile && needsFile:
		return errors.New("--config.file is required")
	case !hasFile && f.configFileSet: // probably an unset shell variable, so do not fall back to a local cluster
		return errors.New("--config.file requires a path")
	case hasFile && f.lastClusterFlag != "":
		return fmt.Errorf("--config.file cannot be used with --%s: move that setting to the configuration file",
			f.lastClusterFlag)
	case !hasFile && needsDefaultStore:
		dir, err := os.Getwd()
		if err != nil {
			return fmt.Errorf("cannot determine the working directory, so --backup.path is required: %w", err)
		}
		return f.setBackupPath(dir)
	}
	return nil
}

// isInfoFlag reports whether arg requests the help or the version.
func isInfoFlag(arg string) bool {
	return slices.Contains([]string{"--help", "-h", "--help-long", "--help-man", "--version"}, arg)
}
