// SPDX-License-Identifier: Apache-2.0

package main

import (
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

const help = `Defragments, compacts, deletes old Kubernetes events, disarms alarms, takes snapshots and recovers from NOSPACE, when an Alertmanager alert fires (serve) or manually (run). Safety checks run before each step. serve runs in dry-run mode by default.

If etcd answers "mvcc: database space exceeded", run this on a control plane node: sudo etcd_remediator run recover_space

If etcd has lost its quorum, do not restart the members that still run. First save their data: sudo etcd_remediator run snapshot

Exit status: 0 done, or nothing to do; 1 failed; 2 invalid usage or configuration; 3 refused by a safety check.`

// The commands.
const (
	serveCommand   = "serve"
	runCommand     = "run"
	planCommand    = "plan"
	approveCommand = "approve"
	pauseCommand   = "pause"
	resumeCommand  = "resume"
	checkCommand   = "check-config"
)

// flags are the command line of etcd_remediator.
type flags struct {
	app     *kingpin.Application
	options app.Options
	request app.Command
	runID   string
	output  string
	yes     bool
	wait    time.Duration
	level   string
	format  string
	command string
	done    bool // --help or --version was printed
	stderr  io.Writer

	fileGiven   bool
	clusterFlag string // one that was set and cannot be used with --config.file
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: kingpin.New("etcd_remediator", help), stderr: stderr}
	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Terminate(func(int) { // kingpin continues, and would print its help again
		f.done = true
		f.app.UsageWriter(io.Discard)
	})
	f.app.Version(version.Print("etcd_remediator"))
	f.app.HelpFlag.Short('h')
	f.app.Flag("config.file", "YAML file with clusters and remediation. Without it, plan and run use the --etcd.* flags, the ETCDCTL_* variables, or the files of kubeadm, k3s or RKE2.").
		PlaceHolder("FILE").IsSetByUser(&f.fileGiven).StringVar(&f.options.ConfigFile)
	f.app.Flag("log.level", "Only log messages with the given severity or above: debug, info, warn or error. (default: info for serve, else warn)").
		PlaceHolder("LEVEL").SetValue(cli.Word("--log.level", &f.level, "debug", "info", "warn", "error"))
	f.app.Flag("log.format", "Format of log lines: logfmt or json.").Default("logfmt").SetValue(cli.Word("--log.format", &f.format, "logfmt", "json"))
	f.serveFlags()
	f.manualFlags()
	f.app.Command(pauseCommand, "Pause the serve on this host: runs stop after their current step, and none starts until resume, also after a restart.")
	f.app.Command(resumeCommand, "End the pause of the serve on this host, and close its circuit breakers.")
	f.app.Command(checkCommand, "Validate the configuration, and exit 0 or 2. Warn of what would refuse each policy when it is needed.")
	return f
}

func (f *flags) serveFlags() {
	c := f.app.Command(serveCommand, "Serve Alertmanager's webhook.")
	c.Flag("mode", "Limit of every policy's mode: plan is a dry run, approve waits 30m for an approval, enforce acts.").
		Default("plan").SetValue(cli.Word("--mode", &f.options.Mode, "plan", "approve", "enforce"))
	c.Flag("web.allow-unauthenticated", "Serve without authentication: everybody who can reach the port can start a run. (default: off)").
		BoolVar(&f.options.AllowUnauthenticated)
	f.options.Web = kingpinflag.AddFlags(c, "127.0.0.1:10380")
}

func (f *flags) manualFlags() {
	f.request.Overrides = &config.Overrides{}
	f.request.Etcd = config.Default[config.Cluster]()
	f.request.Etcd.Discover = true

	for _, command := range []struct{ name, help string }{
		{planCommand, "Dry run: print the most that a run would do, and the result of each safety check."},
		{runCommand, "Run an action now, after a confirmation of its plan."},
	} {
		c := f.app.Command(command.name, command.help)
		c.Arg("ACTION", "defrag, compact, prune_events, disarm, snapshot or recover_space.").Required().
			SetValue(cli.Word("ACTION", &f.request.Action, config.Actions...))
		c.Flag("cluster", "Name of the cluster. (default: the only one)").PlaceHolder("NAME").StringVar(&f.request.Cluster)
		c.Flag("policy", "Policy with the parameters. (default: the first one with the action that allows the cluster, else the action's defaults)").
			PlaceHolder("NAME").StringVar(&f.request.Policy)
		c.Flag("output", "Output format: text or json.").Default("text").SetValue(cli.Word("--output", &f.output, "text", "json"))
		c.Flag("ignore-cooldown", "Ignore the policy's cooldown. This is recorded. (default: off)").BoolVar(&f.request.IgnoreCooldown)
		wait := "20s"
		if command.name == runCommand {
			wait = "15m"
			c.Flag("yes", "Do not ask before acting. This accepts no risk, such as unknown disk space. (default: off)").BoolVar(&f.yes)
		}
		c.Flag("wait", "How long to wait for safety checks that pass with time, such as stable.").Default(wait).
			SetValue(cli.Duration("--wait", &f.wait))

		policyFlags(c, f.request.Overrides)
		f.clusterFlags(c)
	}
	c := f.app.Command(approveCommand, "Approve a run that waits for it. The run does no more than its plan.")
	c.Arg("RUN_ID", "Id of the run, as /api/v1/runs shows it.").Required().StringVar(&f.runID)
}

// clusterFlags declares the flags that replace the configuration file.
func (f *flags) clusterFlags(c *kingpin.CmdClause) {
	flag := func(name, help string) *kingpin.FlagClause {
		return c.Flag(name, help).Action(func(*kingpin.ParseContext) error {
			f.clusterFlag = name
			return nil
		})
	}

	etcdflags.Add(flag, &f.request.Etcd)
	flag("backup.path", "Directory for the snapshot action and for --require-snapshot. (default: the working directory for the snapshot action, else none)").
		PlaceHolder("DIR").SetValue(cli.Value(f.setBackupPath))
}

// setBackupPath makes a directory the only backup store.
func (f *flags) setBackupPath(path string) error {
	store := config.Default[config.Backup]()
	store.Name = path
	store.Path = path
	f.request.Etcd.Backups = []config.Backup{store}
	return nil
}

// parse reads the command line. Each error is one line.
func (f *flags) parse(args []string) error {
	var err error
	f.command, err = f.app.Parse(args)
	asked := slices.ContainsFunc(args, func(arg string) bool {
		return slices.Contains([]string{"--help", "-h", "--help-long", "--help-man", "--version"}, arg)
	})
	switch {
	case f.done && asked: // arguments may be missing
		return nil
	case f.done: // kingpin has printed its help
		return errors.New("a command is required: serve, plan, run, approve, pause, resume or check-config")
	case err != nil:
		return err
	}
	level := f.level
	if level == "" {
		level = "info"
		if f.command != serveCommand {
			level = "warn" // the steps are printed
		}
	}
	f.options.Logger = cli.NewLogger(f.stderr, level, f.format)

	hasFile := f.options.ConfigFile != ""
	needsFile := f.command != planCommand && f.command != runCommand
	switch {
	case !hasFile && needsFile:
		return errors.New("--config.file is required")
	case !hasFile && f.fileGiven: // an unset shell variable must not select another cluster
		return errors.New("--config.file is empty")
	case hasFile && f.clusterFlag != "":
		return fmt.Errorf("--config.file cannot be used with --%s: set it in the file", f.clusterFlag)
	case !hasFile && f.request.Action == config.ActionSnapshot && len(f.request.Etcd.Backups) == 0:
		dir, err := os.Getwd()
		if err != nil {
			return fmt.Errorf("the working directory is unknown: use --backup.path: %w", err)
		}
		return f.setBackupPath(dir)
	}
	return nil
}
