// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/drill/internal/drill"
	"github.com/etcdops/etcdops/drill/internal/member"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
)

const help = `Tests that an etcd backup can be restored. The drill restores the newest valid snapshot in a backup ` +
	`store into a temporary directory, starts an etcd member on it, checks its revision and key count, and ` +
	`cleans up. With --kube-apiserver, it also starts an API server and reads every object. ` +
	`The result is written to a file for etcd_exporter.

The drill does not connect to any cluster. Only kube-apiserver opens a port, on a loopback address.

The exit status is 0 if the drill succeeded, 1 if it failed (the result file has the reason), and 2 if it ` +
	`could not run or was interrupted (the result file is unchanged).`

// Command names.
const (
	drillCommand = "drill"
	getCommand   = "get"
	copyCommand  = "copy"
)

// kmsProvider matches a KMS provider in an EncryptionConfiguration written in either YAML or JSON.
var kmsProvider = regexp.MustCompile(`\bkms"?\s*:`)

// flags holds the parsed command line.
type flags struct {
	app    *kingpin.Application
	stderr io.Writer

	command     string
	printedInfo bool // --help or --version has been handled
	logLevel    string
	logFormat   string

	configFile string
	cluster    string
	store      string
	snapshot   string
	directory  string
	resultFile string
	timeout    time.Duration

	apiServer      member.APIServer
	encryptionFile string
	allowKMS       bool

	get    member.ObjectRef // arguments of the get command
	copyTo string           // argument of the copy command
}

// settings holds the drill's settings, derived from the flags and the configuration file.
type settings struct {
	options    drill.Options
	resultFile string // empty if the result should not be written
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: kingpin.New("etcd_restore_drill", help), stderr: stderr}
	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Terminate(func(int) { f.printedInfo = true })
	f.app.Version(version.Print("etcd_restore_drill"))
	f.app.HelpFlag.Short('h')

	f.addDrillFlags()
	f.addAPIServerFlags()
	f.app.Flag("log.level", "Only log messages with the given severity or above: debug, info, warn, or error.").
		Default("info").SetValue(cli.Enum("--log.level", &f.logLevel, "debug", "info", "warn", "error"))
	f.app.Flag("log.format", "Output format of log messages: logfmt or json.").
		Default("logfmt").SetValue(cli.Enum("--log.format", &f.logFormat, "logfmt", "json"))

	f.app.Command(drillCommand, "Run a restore drill. This is the default command.").Default()

	get := f.app.Command(getCommand, "Print a Kubernetes object from the snapshot as YAML. Requires --kube-apiserver.")
	get.Arg("kind", "Kind or resource name, such as configmap or deployments.apps.").Required().StringVar(&f.get.Kind)
	get.Arg("name", "Name of the object.").Required().StringVar(&f.get.Name)
	get.Flag("namespace", "Namespace of the object.").Short('n').Default("default").StringVar(&f.get.Namespace)
	get.Flag("show-secrets", "Allow printing a Secret.").BoolVar(&f.get.ShowSecrets)

	f.app.Command(copyCommand, "Copy this binary to a file, for use in container images that have no shell.").
		Arg("file", "Destination path.").Required().StringVar(&f.copyTo)
	return f
}

// addDrillFlags declares the flags that select what to restore and where to restore it.
func (f *flags) addDrillFlags() {
	f.app.Flag("config.file", "Path to the etcd_exporter configuration file that defines the backup store.").
		PlaceHolder("FILE").StringVar(&f.configFile)
	f.app.Flag("cluster", "Name of the cluster in --config.file. Only needed if there are several.").
		PlaceHolder("NAME").StringVar(&f.cluster)
	f.app.Flag("store", "Name of the backup store in --config.file. Only needed if there are several.").
		PlaceHolder("NAME").StringVar(&f.store)
	f.app.Flag("snapshot", "Path to a snapshot file to restore, instead of using --config.file. It may be compressed.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.snapshot))
	f.app.Flag("directory",
		"Directory for temporary data (required). It must have room for three times the snapshot size plus 256 MiB. "+
			"The data is only readable by the current user and is removed afterward.").
		PlaceHolder("DIR").StringVar(&f.directory)
	f.app.Flag("result-file", "File to write the result to. (default: the store's drill_result_file)").
		PlaceHolder("FILE").StringVar(&f.resultFile)
	f.app.Flag("timeout", "Time limit for the drill. A restore that takes longer counts as failed.").
		Default("30m").SetValue(cli.Duration("--timeout", &f.timeout))
}

// addAPIServerFlags declares the flags for reading the restored data through kube-apiserver.
func (f *flags) addAPIServerFlags() {
	f.app.Flag("kube-apiserver",
		"Path to a kube-apiserver binary of the same version as the cluster. "+
			"If set, the drill starts it on the restored data and reads every object.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.apiServer.Binary))
	f.app.Flag("kube-apiserver-flag",
		"Extra flag to pass to kube-apiserver, such as --feature-gates=NAME=true. Can be repeated.").
		PlaceHolder("FLAG").StringsVar(&f.apiServer.Flags)
	f.app.Flag("encryption-provider-config",
		"Path to the cluster's EncryptionConfiguration file, if it uses encryption at rest.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.encryptionFile))
	f.app.Flag("allow-kms",
		"Allow KMS providers in --encryption-provider-config. The drill then sends requests to the real KMS.").
		BoolVar(&f.allowKMS)
	f.app.Flag("ignore-resource",
		"Resource to skip. Use this for resources that still have keys but are no longer served, "+
			"such as podsecuritypolicy. Can be repeated.").
		PlaceHolder("NAME").StringsVar(&f.apiServer.Ignore)
}

// parse parses the command line and loads the configuration.
func (f *flags) parse(args []string) (settings, error) {
	var err error
	f.command, err = f.app.Parse(args)
	if err != nil && !f.printedInfo {
		return settings{}, fmt.Errorf("%w; see etcd_restore_drill --help", err)
	}
	if f.printedInfo || f.command == copyCommand {
		return settings{}, nil
	}
	if err := f.validate(); err != nil {
		return settings{}, fmt.Errorf("%w; see etcd_restore_drill --help", err)
	}

	store, err := f.selectStore()
	if err != nil {
		return settings{}, err
	}

	if f.resultFile == "" {
		f.resultFile = store.DrillResultFile
	}
	if err := checkWritable(f.resultFile); err != nil {
		return settings{}, err
	}
	return f.newSettings(store, cli.NewLogger(f.stderr, f.logLevel, f.logFormat))
}

// validate rejects missing or conflicting flags. If --kube-apiserver is set, it also calls
// prepareAPIServer.
func (f *flags) validate() error {
	usesConfig := f.configFile != "" || f.cluster != "" || f.store != ""
	needsAPIServer := f.command == getCommand || f.encryptionFile != "" || len(f.apiServer.Flags) > 0

	switch {
	case f.snapshot == "" && f.configFile == "":
		return errors.New("--config.file or --snapshot is required")
	case f.snapshot != "" && usesConfig:
		return errors.New("--snapshot cannot be used together with --config.file, --cluster or --store")
	case f.timeout <= 0:
		return errors.New("--timeout must be positive")
	case f.directory == "":
		return errors.New("--directory is required")
	case f.apiServer.Binary != "":
		return f.prepareAPIServer()
	case needsAPIServer:
		return errors.New("--kube-apiserver is required for get, --encryption-provider-config and --kube-apiserver-flag")
	}
	return nil
}

// prepareAPIServer checks that the kube-apiserver binary runs and adds the encryption configuration to the
// API server's flags.
func (f *flags) prepareAPIServer() error {
	cmd := exec.Command(f.apiServer.Binary, "--version") //nolint:gosec,noctx // chosen by the user; exits immediately
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("--kube-apiserver: %s --version: %w", f.apiServer.Binary, err)
	}
	if f.encryptionFile == "" {
		return nil
	}

	text, err := os.ReadFile(f.encryptionFile)
	if err != nil {
		return fmt.Errorf("--encryption-provider-config: %w", err)
	}
	if kmsProvider.Match(text) && !f.allowKMS {
		return fmt.Errorf("%s contains a KMS provider: add --allow-kms to let the drill send requests to the KMS",
			f.encryptionFile)
	}

	f.apiServer.Flags = append(f.apiServer.Flags, "--encryption-provider-config="+f.encryptionFile)
	return nil
}

// newSettings opens the backup store and assembles the settings for the drill.
func (f *flags) newSettings(b config.Backup, log *slog.Logger) (settings, error) {
	b.Verify = true
	b.ScratchDirectory = f.directory
	store, err := backup.New(b, log)
	if err != nil {
		return settings{}, fmt.Errorf("backup store %s: %w", b.Name, err)
	}
	store.AssumeComplete = f.snapshot != ""

	s := settings{
		resultFile: f.resultFile,
		options: drill.Options{
			Store:     store,
			Name:      b.Name,
			Directory: f.directory,
			Timeout:   f.timeout,
			Log:       log,
		},
	}

	if f.apiServer.Binary != "" {
		s.options.APIServer = &f.apiServer
	}
	if f.command == getCommand {
		f.apiServer.Get = &f.get
		s.resultFile = "" // reading one object is not a complete drill
	}
	return s, nil
}

// checkWritable checks that the result file's directory is writable so that a drill that could not record
// its result fails before doing any work.
func checkWritable(name string) error {
	if name == "" {
		return nil
	}

	directory := filepath.Dir(name)
	if err := unix.Access(directory, unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("cannot write result file %s: directory %s: %w", name, directory, err)
	}
	return nil
}

// absolutePath returns a flag value that converts its argument to an absolute path. A relative path would
// not work in the child process, which runs in a different working directory.
func absolutePath(into *string) cli.Value {
	return func(text string) (err error) {
		*into, err = filepath.Abs(text)
		return err
	}
}

// selectStore returns the configuration of the backup store that the flags select.
func (f *flags) selectStore() (config.Backup, error) {
	if f.snapshot != "" {
		return singleFileStore(f.snapshot)
	}

	cfg, err := config.NewLoader(f.configFile).Load()
	if err != nil {
		return config.Backup{}, err
	}

	// Ignore configuration errors in clusters that --cluster does not select.
	cfg.FailedClusters = slices.DeleteFunc(cfg.FailedClusters, func(failed config.Failure) bool {
		return !selects(f.cluster, failed.Name)
	})
	if err := cfg.Err(); err != nil {
		return config.Backup{}, err
	}

	var selected []config.Backup
	var names []string
	for _, cluster := range cfg.Clusters {
		for _, store := range cluster.Backups {
			names = append(names, cluster.Name+"/"+store.Name)
			if selects(f.cluster, cluster.Name) && selects(f.store, store.Name) {
				selected = append(selected, store)
			}
		}
	}

	if len(selected) != 1 {
		return config.Backup{}, fmt.Errorf("%d backup stores match: use --cluster and --store to select one (configured: %s)",
			len(selected), cmp.Or(strings.Join(names, ", "), "none"))
	}
	return selected[0], nil
}

// singleFileStore returns the configuration of a backup store that contains only the given snapshot.
func singleFileStore(snapshot string) (config.Backup, error) {
	path, err := filepath.EvalSymlinks(snapshot)
	if err != nil {
		return config.Backup{}, fmt.Errorf("--snapshot: %w", err)
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return config.Backup{}, fmt.Errorf("--snapshot: %s is not a regular file", snapshot)
	}
	return config.Backup{Path: path}, nil
}

// selects reports whether a flag's value selects name. An empty value selects every name.
func selects(flagValue, name string) bool { return flagValue == "" || flagValue == name }
