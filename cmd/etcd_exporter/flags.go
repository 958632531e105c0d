// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/app"
	"github.com/etcdops/etcdops/cmd/etcd_exporter/installation"
	"github.com/etcdops/etcdops/cmd/internal/etcdflags"
	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/top"
)

const help = `A Prometheus exporter for etcd clusters: database size, health, clock skew, membership, quorum, alarms, compaction, certificates, key counts, and the age and integrity of backups. It is read-only.

To see what is wrong with the etcd of this host, run: sudo etcd_exporter status

Without flags it monitors http://127.0.0.1:2379. On a kubeadm control plane, use --etcd.kubeadm-manifest=/etc/kubernetes/manifests/etcd.yaml. For several clusters, use --config.file.`

// flags are the command line of etcd_exporter.
type flags struct {
	app            *kingpin.Application
	options        app.Options
	collectors     map[string]*bool
	noDefaults     bool // only collectors that a flag enables
	backups        []string
	backupInterval time.Duration
	external       string
	level          string
	format         string
	check          bool
	done           bool // --help or --version was printed
	command        string
	files          []string // of verify-snapshot
	output         string   // of status and verify-snapshot
	contents       bool     // of verify-snapshot
	top            top.Options
	installation   installation.Options
	cluster        string        // of status, top and report
	timeout        time.Duration // of status and report
	set            map[string]*bool
	stderr         io.Writer
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: kingpin.New("etcd_exporter", help), collectors: map[string]*bool{}, set: map[string]*bool{}, stderr: stderr}
	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Terminate(func(int) { f.done = true })
	f.app.Version(version.Print("etcd_exporter"))
	f.app.HelpFlag.Short('h')
	f.etcdFlags()
	f.programFlags()
	f.commands()
	f.installationFlags()
	return f
}

// flag declares a flag, and records whether the user sets it.
func (f *flags) flag(name, help string) *kingpin.FlagClause {
	f.set[name] = new(bool)
	return f.app.Flag(name, help).IsSetByUser(f.set[name])
}

func (f *flags) etcdFlags() {
	f.options.Cluster = config.Default[config.Cluster]()
	etcdflags.Add(f.flag, &f.options.Cluster)
	f.app.GetFlag("etcd.endpoints").Default("http://127.0.0.1:2379")

	f.flag("backup.path", "Directory or glob of the cluster's snapshots. It is also the value of the label store. Repeatable. (default: none)").
		PlaceHolder("PATH").StringsVar(&f.backups)
	f.flag("backup.interval", "Expected time between two backups.").Default("24h").SetValue(cli.Duration("--backup.interval", &f.backupInterval))
}

func (f *flags) programFlags() {
	f.flag("config.file", "YAML configuration file. Cannot be used with --etcd.* and --backup.*. (default: none)").
		PlaceHolder("FILE").StringVar(&f.options.ConfigFile)
	f.flag("config.check", "Validate the configuration, print errors and exit with status 0 or 1. (default: off)").BoolVar(&f.check)
	f.flag("shard", "Only monitor the share I of N of the clusters, selected by a hash of their names. I is from 0 to N-1. Run N processes with the same configuration. (default: all clusters)").
		PlaceHolder("I/N").SetValue(&f.options.Shard)
	f.flag("limit.snapshot-reads", "Maximum number of snapshots that are read at a time, of all clusters. One that hangs for 5s no longer counts.").
		Default("4").IntVar(&f.options.MaxSnapshotReads)
	f.flag("limit.key-counts", "Maximum number of key counts that run at a time, of all clusters. One that hangs for 3s no longer counts.").
		Default("8").IntVar(&f.options.MaxKeyCounts)
	f.flag("scrape.timeout", "Maximum duration of a scrape. A shorter timeout sent by Prometheus takes precedence.").Default("5s").SetValue(cli.Duration("--scrape.timeout", &f.options.ScrapeTimeout))
	f.flag("scrape.timeout-offset", "Offset to subtract from the timeout sent by Prometheus.").
		Default("250ms").SetValue(cli.Duration("--scrape.timeout-offset", &f.options.TimeoutOffset))
	f.flag("log.level", "Only log messages with the given severity or above: debug, info, warn or error.").Default("info").SetValue(cli.Word("--log.level", &f.level, "debug", "info", "warn", "error"))
	f.flag("log.format", "Format of log lines: logfmt or json.").Default("logfmt").SetValue(cli.Word("--log.format", &f.format, "logfmt", "json"))
	for _, c := range collector.All() {
		state := "off"
		if c.Default {
			state = "on; disable with --no-collector." + c.Name
		}
		f.collectors[c.Name] = f.flag("collector."+c.Name, c.Help+" (default: "+state+")").Default(fmt.Sprint(c.Default)).Bool()
	}
	f.flag("collector.disable-defaults", "Run only the collectors that a flag enables. With none, the exporter can forward a metrics port at /native. (default: off)").BoolVar(&f.noDefaults)
	f.options.Web = kingpinflag.AddFlags(f.app, ":10379")
	f.flag("web.external-url", "URL of the exporter in the responses of /sd, such as https://exporter.example:10379. (default: the Host header of the request)").
		PlaceHolder("URL").StringVar(&f.external)
	f.flag("web.enable-pprof", "Serve profiles at /debug/pprof/. (default: off)").BoolVar(&f.options.Pprof)
}

// parse reads the command line. Each error is one line.
func (f *flags) parse(args []string) (app.Options, error) {
	o := &f.options
	if err := f.checkValues(args); err != nil {
		return *o, err
	}
	var err error
	f.command, err = f.app.Parse(args)
	switch {
	case f.done: // arguments may be missing
		return *o, nil
	case err != nil:
		return *o, err
	}
	f.fillCluster(&o.Cluster)
	for _, c := range collector.All() {
		allowed := !f.noDefaults || *f.set["collector."+c.Name]
		if allowed && *f.collectors[c.Name] {
			o.Collectors = append(o.Collectors, c.Name)
		}
	}
	o.Logger = cli.NewLogger(f.stderr, f.level, f.format)
	return *o, f.validate()
}

// fillCluster adds the backup stores. Endpoints override those of a manifest only if the
// user has set them.
func (f *flags) fillCluster(c *config.Cluster) {
	if !*f.set["etcd.endpoints"] && c.KubeadmManifest != "" {
		c.Endpoints = nil
	}
	for _, path := range f.backups {
		b := config.Default[config.Backup]()
		b.Name, b.Path, b.Interval = path, path, f.backupInterval
		c.Backups = append(c.Backups, b)
	}
}

// checkValues finds a flag without a value. With a default command, kingpin names the next
// flag instead, and accepts the last one.
func (f *flags) checkValues(args []string) error {
	for i, arg := range args {
		name, isFlag := strings.CutPrefix(arg, "--")
		flag := f.app.GetFlag(name)
		if !isFlag || flag == nil || flag.Model().IsBoolFlag() {
			continue
		}
		if i+1 == len(args) || strings.HasPrefix(args[i+1], "--") {
			return fmt.Errorf("expected argument for flag '--%s'", name)
		}
	}
	return nil
}

// validate checks combinations of flags, and values that kingpin accepts.
func (f *flags) validate() error {
	o := &f.options
	var both []string // flags that have no effect with a configuration file
	for name, set := range f.set {
		if *set && (strings.HasPrefix(name, "etcd.") || strings.HasPrefix(name, "backup.")) {
			both = append(both, "--"+name)
		}
	}
	slices.Sort(both)
	switch {
	case *f.set["config.file"] && o.ConfigFile == "":
		return errors.New("--config.file is empty")
	case o.ConfigFile != "" && len(both) > 0:
		return fmt.Errorf("--config.file cannot be used with %s: set it in the file", strings.Join(both, ", "))
	case *f.set["shard"] && o.ConfigFile == "":
		return errors.New("--shard needs --config.file, which lists the clusters")
	case o.MaxSnapshotReads < 1 || o.MaxKeyCounts < 1:
		return errors.New("--limit.snapshot-reads and --limit.key-counts must be at least 1")
	case o.Cluster.ProbeKey == "":
		return errors.New("--etcd.probe-key is empty: use a key that the user may read; it need not exist")
	case o.ScrapeTimeout < 10*time.Millisecond:
		return fmt.Errorf("--scrape.timeout=%s is too short: use at least 10ms", o.ScrapeTimeout)
	case (f.command == statusCommand || f.command == reportCommand) && f.timeout < time.Second:
		return fmt.Errorf("--timeout=%s is too short: use at least 1s", f.timeout)
	case f.backupInterval <= 0:
		return errors.New("--backup.interval must be positive")
	}
	if f.external == "" {
		return nil
	}
	u, err := url.Parse(f.external)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return errors.New("invalid --web.external-url: use http://host:port or https://host:port") // the value may contain a password
	}
	o.ExternalURL = u
	return nil
}
