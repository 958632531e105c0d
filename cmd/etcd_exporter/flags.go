// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web"
	"github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/installation"
	"github.com/etcdops/etcdops/internal/server"
	"github.com/etcdops/etcdops/internal/top"
)

const help = "A read-only Prometheus exporter for etcd clusters. It monitors database size, health, clock skew, " +
	"membership, quorum, alarms, compaction, certificates, key counts, and the age and integrity of backups.\n\n" +
	"To diagnose the etcd member on this host, run: sudo etcd_exporter status"

// flags holds etcd_exporter's command line.
type flags struct {
	app         *kingpin.Application
	stderr      io.Writer
	setByUser   map[string]*bool // keyed by the name of a global flag
	command     string           // the selected command
	printedInfo bool             // whether --help or --version has been handled

	// Global flags.
	options         server.Options
	collectors      map[string]*bool
	disableDefaults bool
	backupPaths     []string
	backupInterval  time.Duration
	externalURL     string
	logLevel        string
	logFormat       string
	checkConfig     bool

	// Flags and arguments of individual commands.
	cluster      string        // status, top, and report
	timeout      time.Duration // status and report
	output       string        // status and verify-snapshot
	files        []string      // verify-snapshot
	contents     bool          // verify-snapshot
	top          top.Options
	installation installation.Options
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{
		app:        kingpin.New("etcd_exporter", help),
		stderr:     stderr,
		setByUser:  map[string]*bool{},
		collectors: map[string]*bool{},
	}

	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Terminate(func(int) { f.printedInfo = true })
	f.app.Version(version.Print("etcd_exporter"))
	f.app.HelpFlag.Short('h')

	f.addClusterFlags()
	f.addExporterFlags()
	f.addCollectorFlags()
	f.addWebFlags()
	f.addCommands()
	return f
}

// flag declares a global flag and tracks whether the user sets it.
func (f *flags) flag(name, help string) *kingpin.FlagClause {
	f.setByUser[name] = new(bool)
	return f.app.Flag(name, help).IsSetByUser(f.setByUser[name])
}

// isSet reports whether the user set a flag that was declared with f.flag.
func (f *flags) isSet(name string) bool { return *f.setByUser[name] }

func (f *flags) addClusterFlags() {
	f.options.Cluster = config.Default[config.Cluster]()
	cli.AddEtcdFlags(f.flag, &f.options.Cluster)
	f.app.GetFlag("etcd.endpoints").Default("http://127.0.0.1:2379")

	f.flag("backup.path", "Directory or glob pattern of the cluster's snapshots. "+
		"The path is also the value of the store label. Can be repeated. (default: none)").
		PlaceHolder("PATH").StringsVar(&f.backupPaths)
	f.flag("backup.interval", "Expected time between backups.").
		Default("24h").SetValue(cli.Duration("--backup.interval", &f.backupInterval))
}

func (f *flags) addExporterFlags() {
	f.flag("config.file", "YAML configuration file. Cannot be combined with --etcd.* or --backup.* flags. (default: none)").
		PlaceHolder("FILE").StringVar(&f.options.ConfigFile)
	f.flag("config.check", "Validate the configuration and exit with status 0 if it is valid, or 1 if not. (default: off)").
		BoolVar(&f.checkConfig)

	f.flag("shard", "Only monitor the clusters in shard I of N, where I is between 0 and N-1. Clusters are assigned "+
		"by a hash of their name. Run N processes with the same configuration. (default: all clusters)").
		PlaceHolder("I/N").SetValue(&f.options.Shard)
	f.flag("limit.snapshot-reads", "Maximum number of snapshots to read concurrently across all clusters. "+
		"A read that stalls for 5s stops counting toward the limit.").
		Default("4").IntVar(&f.options.MaxSnapshotReads)
	f.flag("limit.key-counts", "Maximum number of key counts to run concurrently across all clusters. "+
		"A count that stalls for 3s stops counting toward the limit.").
		Default("8").IntVar(&f.options.MaxKeyCounts)

	f.flag("scrape.timeout", "Maximum duration of a scrape. A shorter timeout sent by Prometheus takes precedence.").
		Default("5s").SetValue(cli.Duration("--scrape.timeout", &f.options.ScrapeTimeout))
	f.flag("scrape.timeout-offset", "Offset to subtract from the timeout sent by Prometheus.").
		Default("250ms").SetValue(cli.Duration("--scrape.timeout-offset", &f.options.TimeoutOffset))

	f.flag("log.level", "Only log messages with the given severity or above: debug, info, warn, or error.").
		Default("info").SetValue(cli.Enum("--log.level", &f.logLevel, "debug", "info", "warn", "error"))
	f.flag("log.format", "Output format of log messages: logfmt or json.").
		Default("logfmt").SetValue(cli.Enum("--log.format", &f.logFormat, "logfmt", "json"))
}

func (f *flags) addCollectorFlags() {
	for _, c := range collector.All() {
		state := "off"
		if c.EnabledByDefault {
			state = "on; disable with --no-collector." + c.Name
		}
		f.collectors[c.Name] = f.flag("collector."+c.Name, c.Help+" (default: "+state+")").
			Default(strconv.FormatBool(c.EnabledByDefault)).Bool()
	}

	f.flag("collector.disable-defaults", "Run only the collectors that are explicitly enabled. "+
		"Even without collectors, the exporter can forward etcd's own metrics at /native. (default: off)").
		BoolVar(&f.disableDefaults)
}

func (f *flags) addWebFlags() {
	f.options.Web = kingpinflag.AddFlags(f.app, ":10379")
	f.flag("web.external-url", "URL of the exporter to use in /sd responses, such as https://exporter.example:10379. "+
		"(default: the Host header of the request)").
		PlaceHolder("URL").StringVar(&f.externalURL)
	f.flag("web.enable-pprof", "Serve Go runtime profiles at /debug/pprof/. (default: off)").BoolVar(&f.options.Pprof)
}

// parse parses and validates the command line.
func (f *flags) parse(args []string) (server.Options, error) {
	o := &f.options
	if err := f.checkMissingValues(args); err != nil {
		return *o, err
	}

	var err error
	f.command, err = f.app.Parse(args)
	switch {
	case f.printedInfo: // --help and --version do not require arguments
		return *o, nil
	case err != nil:
		return *o, err
	}

	f.fillCluster(&o.Cluster)

	for _, c := range collector.All() {
		isDisabledDefault := f.disableDefaults && !f.isSet("collector."+c.Name)
		if *f.collectors[c.Name] && !isDisabledDefault {
			o.Collectors = append(o.Collectors, c.Name)
		}
	}

	o.Logger = cli.NewLogger(f.stderr, f.logLevel, f.logFormat)
	return *o, f.validate()
}

// fillCluster adds the backup stores to c. If a kubeadm manifest is given, fillCluster also removes the
// default endpoint so that only explicit endpoints override the manifest.
func (f *flags) fillCluster(c *config.Cluster) {
	if !f.isSet("etcd.endpoints") && c.KubeadmManifest != "" {
		c.Endpoints = nil
	}

	for _, path := range f.backupPaths {
		b := config.Default[config.Backup]()
		b.Name = path
		b.Path = path
		b.Interval = f.backupInterval
		c.Backups = append(c.Backups, b)
	}
}

// checkMissingValues returns an error if a global flag is missing its value. In a program with a default
// command, kingpin blames the wrong flag for this mistake, or reports no error at all if the flag comes last.
func (f *flags) checkMissingValues(args []string) error {
	for i, arg := range args {
		name, isFlag := strings.CutPrefix(arg, "--")
		flag := f.app.GetFlag(name)
		if !isFlag || flag == nil || flag.Model().IsBoolFlag() {
			continue
		}

		hasValue := i+1 < len(args) && !strings.HasPrefix(args[i+1], "--")
		if !hasValue {
			return fmt.Errorf("expected argument for flag '--%s'", name)
		}
	}
	return nil
}

// validate checks flag combinations and the values that kingpin does not check.
func (f *flags) validate() error {
	o := &f.options
	conflicting := f.clusterFlagsSet()
	usesTimeout := f.command == statusCommand || f.command == reportCommand

	switch {
	case f.isSet("config.file") && o.ConfigFile == "":
		return errors.New("--config.file requires a path")
	case o.ConfigFile != "" && len(conflicting) > 0:
		return fmt.Errorf("--config.file cannot be used with %s: move these settings to the configuration file",
			strings.Join(conflicting, ", "))
	case f.isSet("shard") && o.ConfigFile == "":
		return errors.New("--shard requires --config.file")
	case o.MaxSnapshotReads < 1 || o.MaxKeyCounts < 1:
		return errors.New("--limit.snapshot-reads and --limit.key-counts must be at least 1")
	case o.Cluster.ProbeKey == "":
		return errors.New("--etcd.probe-key is empty: use a key that the etcd user is allowed to read (it need not exist)")
	case o.ScrapeTimeout < 10*time.Millisecond:
		return fmt.Errorf("--scrape.timeout=%s is too short: use at least 10ms", o.ScrapeTimeout)
	case usesTimeout && f.timeout < time.Second:
		return fmt.Errorf("--timeout=%s is too short: use at least 1s", f.timeout)
	case f.backupInterval <= 0:
		return errors.New("--backup.interval must be positive")
	}

	if err := web.Validate(*o.Web.WebConfigFile); err != nil {
		return fmt.Errorf("--web.config.file: %w", err)
	}

	if f.externalURL == "" {
		return nil
	}
	var err error
	o.ExternalURL, err = parseExternalURL(f.externalURL)
	return err
}

// clusterFlagsSet returns the --etcd.* and --backup.* flags that the user set, sorted by name.
func (f *flags) clusterFlagsSet() []string {
	var names []string
	for name := range f.setByUser {
		describesCluster := strings.HasPrefix(name, "etcd.") || strings.HasPrefix(name, "backup.")
		if describesCluster && f.isSet(name) {
			names = append(names, "--"+name)
		}
	}

	slices.Sort(names)
	return names
}

// parseExternalURL parses --web.external-url. Its error omits the value, which may contain a password.
func parseExternalURL(text string) (*url.URL, error) {
	errInvalid := errors.New("invalid --web.external-url: use http://host:port or https://host:port")

	u, err := url.Parse(text)
	if err != nil || !isHTTP(u) || u.Host == "" {
		return nil, errInvalid
	}

	// A service discovery target cannot include credentials, a query, or a fragment.
	if u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, errInvalid
	}
	return u, nil
}

func isHTTP(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }
