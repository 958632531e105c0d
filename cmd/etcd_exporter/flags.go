// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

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
	app     *cli.App
	stderr  io.Writer
	command string // the selected command

	// Global flags.
	options         server.Options
	collectors      map[string]*bool
	disableDefaults bool
	backupPaths     []string
	backupInterval  time.Duration
	ageIdentityFile string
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
	f := &flags{app: cli.NewApp("etcd_exporter", help, stdout, stderr), stderr: stderr, collectors: map[string]*bool{}}
	f.addClusterFlags()
	f.addExporterFlags()
	f.addCollectorFlags()
	f.addWebFlags()
	f.addCommands()
	return f
}

func (f *flags) addClusterFlags() {
	f.options.Cluster = config.Default[config.Cluster]()
	cli.AddEtcdFlags(f.app.Flag, &f.options.Cluster)
	f.app.GetFlag("etcd.endpoints").Default("http://127.0.0.1:2379")

	f.app.Flag("backup.path", "Directory or glob pattern of the cluster's snapshots. "+
		"The path is also the value of the store label. Can be repeated. (default: none)").
		PlaceHolder("PATH").StringsVar(&f.backupPaths)
	f.app.Flag("backup.interval", "Expected time between backups.").
		Default("24h").SetValue(cli.Duration("--backup.interval", &f.backupInterval))
	f.app.Flag("age-identity-file", "File with the private keys for snapshots that are encrypted with age, "+
		"for --backup.path and verify-snapshot. (default: none)").PlaceHolder("FILE").StringVar(&f.ageIdentityFile)
}

func (f *flags) addExporterFlags() {
	f.app.Flag("config.file", "YAML configuration file. Cannot be combined with --etcd.* or --backup.* flags. (default: none)").
		PlaceHolder("FILE").StringVar(&f.options.ConfigFile)
	f.app.Flag("config.check", "Validate the configuration and exit with status 0 if it is valid, or 1 if not. (default: off)").
		BoolVar(&f.checkConfig)

	f.app.Flag("shard", "Only monitor the clusters in shard I of N, where I is between 0 and N-1. Clusters are assigned "+
		"by a hash of their name. Run N processes with the same configuration. (default: all clusters)").
		PlaceHolder("I/N").SetValue(&f.options.Shard)
	f.app.Flag("limit.snapshot-reads", "Maximum number of snapshots to read concurrently across all clusters. "+
		"A read that stalls for 5s stops counting toward the limit.").
		Default("4").IntVar(&f.options.MaxSnapshotReads)
	f.app.Flag("limit.key-counts", "Maximum number of key counts to run concurrently across all clusters. "+
		"A count that stalls for 3s stops counting toward the limit.").
		Default("8").IntVar(&f.options.MaxKeyCounts)

	f.app.Flag("scrape.timeout", "Maximum duration of a scrape. A shorter timeout sent by Prometheus takes precedence.").
		Default("5s").SetValue(cli.Duration("--scrape.timeout", &f.options.ScrapeTimeout))
	f.app.Flag("scrape.timeout-offset", "Offset to subtract from the timeout sent by Prometheus.").
		Default("250ms").SetValue(cli.Duration("--scrape.timeout-offset", &f.options.TimeoutOffset))
}

func (f *flags) addCollectorFlags() {
	for _, c := range collector.All() {
		state := "off"
		if c.EnabledByDefault {
			state = "on; disable with --no-collector." + c.Name
		}
		f.collectors[c.Name] = f.app.Flag("collector."+c.Name, c.Help+" (default: "+state+")").
			Default(strconv.FormatBool(c.EnabledByDefault)).Bool()
	}

	f.app.Flag("collector.disable-defaults", "Run only the collectors that are explicitly enabled. "+
		"Even without collectors, the exporter can forward etcd's own metrics at /native. (default: off)").
		BoolVar(&f.disableDefaults)
}

func (f *flags) addWebFlags() {
	f.options.Web = kingpinflag.AddFlags(f.app, ":10379")
	f.app.Flag("web.external-url", "URL of the exporter to use in /sd responses, such as https://exporter.example:10379. "+
		"(default: the Host header of the request)").
		PlaceHolder("URL").SetValue(httpURL("--web.external-url", func(u *url.URL) { f.options.ExternalURL = u }))
	f.app.Flag("web.enable-pprof", "Serve Go runtime profiles at /debug/pprof/. (default: off)").BoolVar(&f.options.Pprof)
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
	case f.app.PrintedInfo: // --help and --version do not require arguments
		return *o, nil
	case err != nil:
		return *o, err
	}

	f.fillCluster(&o.Cluster)

	for _, c := range collector.All() {
		isDisabledDefault := f.disableDefaults && !f.app.IsSet("collector."+c.Name)
		if *f.collectors[c.Name] && !isDisabledDefault {
			o.Collectors = append(o.Collectors, c.Name)
		}
	}

	o.Logger = f.app.NewLogger(f.stderr)
	return *o, f.validate()
}

// fillCluster adds the backup stores to c. If a kubeadm manifest is given, fillCluster also removes the
// default endpoint so that only explicit endpoints override the manifest.
func (f *flags) fillCluster(c *config.Cluster) {
	if !f.app.IsSet("etcd.endpoints") && c.KubeadmManifest != "" {
		c.Endpoints = nil
	}

	for _, path := range f.backupPaths {
		b := config.Default[config.Backup]()
		b.Name = path
		b.Path = path
		b.Interval = f.backupInterval
		b.AgeIdentityFile = f.ageIdentityFile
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
	usesTimeout := f.command == statusCommand || f.command == reportCommand

	switch {
	case f.app.IsSet("shard") && o.ConfigFile == "":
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
	case o.ExternalURL != nil && (o.ExternalURL.User != nil || o.ExternalURL.RawQuery != ""):
		return errors.New("invalid --web.external-url: a scrape target cannot have credentials or a query")
	}

	if err := web.Validate(*o.Web.WebConfigFile); err != nil {
		return fmt.Errorf("--web.config.file: %w", err)
	}
	return cmp.Or(f.app.CheckReplacedByFile("etcd."), f.app.CheckReplacedByFile("backup."), f.app.CheckReplacedByFile("age-"))
}

// httpURL returns a flag value that parses an HTTP or HTTPS URL and passes it to set. The error message
// omits the URL, which may contain a password.
func httpURL(flag string, set func(*url.URL)) cli.Value {
	return func(text string) error {
		u, err := url.Parse(text)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" {
			return fmt.Errorf("invalid %s: use http://host:port or https://host:port", flag)
		}

		set(u)
		return nil
	}
}
