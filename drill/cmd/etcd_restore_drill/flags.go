// SPDX-License-Identifier: Apache-2.0

package main

import (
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

const help = `Restores the newest valid snapshot of a backup store into a temporary directory, starts an etcd member on it, compares revision and keys, and removes everything again. With --kube-apiserver it also starts an API server and reads every object. Writes the result file that etcd_exporter reads.

The drill connects to no cluster. Only kube-apiserver opens a port, on a loopback address. Exit status: 0 if it succeeded, 1 if it failed (the result file has the reason), 2 if it could not run (usage, configuration, disk space, backup store unavailable, signal). With exit status 2 the result file is unchanged.`

// Commands.
const (
	drillCommand = "drill"
	getCommand   = "get"
	copyCommand  = "copy"
)

var kms = regexp.MustCompile(`\bkms"?\s*:`) //nolint:gochecknoglobals // a constant

// flags are the command line.
type flags struct {
	app        *kingpin.Application
	configFile string
	cluster    string
	store      string
	snapshot   string
	directory  string
	resultFile string
	timeout    time.Duration
	apiServer  member.APIServer
	encryption string // configuration file
	allowKMS   bool
	get        member.Name
	command    string
	copyTo     string
	level      string
	format     string
	done       bool // --help or --version has been printed
	stderr     io.Writer
}

// plan is the result of the flags and the configuration.
type plan struct {
	options    drill.Options
	resultFile string
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: kingpin.New("etcd_restore_drill", help), stderr: stderr}
	f.app.UsageWriter(stdout).ErrorWriter(stderr)
	f.app.Terminate(func(int) { f.done = true })
	f.app.Version(version.Print("etcd_restore_drill"))
	f.app.HelpFlag.Short('h')
	f.app.Flag("config.file", "Configuration file of etcd_exporter, which has the backup store. (default: none)").PlaceHolder("FILE").StringVar(&f.configFile)
	f.app.Flag("cluster", "Name of the cluster in --config.file. (default: the only one)").PlaceHolder("NAME").StringVar(&f.cluster)
	f.app.Flag("store", "Name of the cluster's backup store. (default: the only one)").PlaceHolder("NAME").StringVar(&f.store)
	f.app.Flag("snapshot", "Restore this snapshot file, plain or compressed, instead of one from --config.file. (default: none)").PlaceHolder("FILE").SetValue(absolute(&f.snapshot))
	f.app.Flag("directory", "Directory for temporary data. Needs free space for three times the snapshot and 256 MiB. Only this user can read the data, and it is removed at the end.").
		PlaceHolder("DIR").StringVar(&f.directory)
	f.app.Flag("result-file", "File for the result. (default: the store's drill_result_file)").PlaceHolder("FILE").StringVar(&f.resultFile)
	f.app.Flag("timeout", "Time limit. A drill that is still restoring by then has failed.").Default("30m").SetValue(cli.Duration("--timeout", &f.timeout))
	f.app.Flag("kube-apiserver", "Also start this kube-apiserver, of the cluster's version, on the restored data, and read every object. (default: none)").PlaceHolder("FILE").SetValue(absolute(&f.apiServer.Program))
	f.app.Flag("kube-apiserver-flag", "Additional flag of kube-apiserver, such as --feature-gates=NAME=true. (repeatable)").PlaceHolder("FLAG").StringsVar(&f.apiServer.Flags)
	f.app.Flag("encryption-provider-config", "The API server's configuration of encryption at rest. (default: none)").PlaceHolder("FILE").SetValue(absolute(&f.encryption))
	f.app.Flag("allow-kms", "Allow KMS providers in that file. The drill then asks the real key service.").BoolVar(&f.allowKMS)
	f.app.Flag("ignore-resource", "Resource with keys that no API server knows any more, such as podsecuritypolicy. (repeatable)").PlaceHolder("NAME").StringsVar(&f.apiServer.Ignore)
	f.app.Flag("log.level", "Only log messages with this severity or above: debug, info, warn, error.").Default("info").SetValue(cli.Word("--log.level", &f.level, "debug", "info", "warn", "error"))
	f.app.Flag("log.format", "Output format of log messages: logfmt or json.").Default("logfmt").SetValue(cli.Word("--log.format", &f.format, "logfmt", "json"))

	f.app.Command(drillCommand, "Run a restore drill.").Default()
	get := f.app.Command(getCommand, "Print one object of the snapshot as YAML. Needs --kube-apiserver.")
	get.Arg("kind", "Kind or resource, such as configmap or deployments.apps.").Required().StringVar(&f.get.Kind)
	get.Arg("name", "Name of the object.").Required().StringVar(&f.get.Name)
	get.Flag("namespace", "Its namespace.").Short('n').Default("default").StringVar(&f.get.Namespace)
	get.Flag("show-secrets", "Also print Secrets.").BoolVar(&f.get.ShowSecrets)
	f.app.Command(copyCommand, "Copy this program, for images without a shell.").Arg("file", "The new file.").Required().StringVar(&f.copyTo)
	return f
}

// parse reads the command line and the configuration.
func (f *flags) parse(args []string) (plan, error) {
	var err error
	if f.command, err = f.app.Parse(args); err != nil && !f.done {
		return plan{}, fmt.Errorf("%w; see etcd_restore_drill --help", err)
	}
	if f.done || f.command == copyCommand {
		return plan{}, nil
	}
	if err := f.check(); err != nil {
		return plan{}, fmt.Errorf("%w; see etcd_restore_drill --help", err)
	}
	log := cli.NewLogger(f.stderr, f.level, f.format)
	backup, err := f.backup()
	if err != nil {
		return plan{}, err
	}
	if f.resultFile == "" {
		f.resultFile = backup.DrillResultFile
	}
	if err := writable(f.resultFile); err != nil {
		return plan{}, err
	}
	return f.plan(backup, log)
}

func (f *flags) check() error {
	switch {
	case f.snapshot == "" && f.configFile == "":
		return errors.New("--config.file or --snapshot is required")
	case f.snapshot != "" && f.configFile+f.cluster+f.store != "":
		return errors.New("--snapshot cannot be used together with --config.file, --cluster or --store")
	case f.timeout <= 0:
		return errors.New("--timeout must be positive")
	case f.directory == "":
		return errors.New("--directory is required")
	case f.apiServer.Program != "":
		return f.checkAPIServer()
	case f.command == getCommand || f.encryption != "" || len(f.apiServer.Flags) > 0:
		return errors.New("--kube-apiserver is required")
	}
	return nil
}

// checkAPIServer returns an error if the drill could not start kube-apiserver.
func (f *flags) checkAPIServer() error {
	if err := exec.Command(f.apiServer.Program, "--version").Run(); err != nil { //nolint:gosec,noctx // chosen by the user, and returns at once
		return fmt.Errorf("--kube-apiserver: %s --version: %w", f.apiServer.Program, err)
	}
	if f.encryption == "" {
		return nil
	}
	text, err := os.ReadFile(f.encryption)
	if err != nil {
		return fmt.Errorf("--encryption-provider-config: %w", err)
	}
	if kms.Match(text) && !f.allowKMS {
		return fmt.Errorf("%s has a KMS provider, which the drill would ask for keys: add --allow-kms if it may", f.encryption)
	}
	f.apiServer.Flags = append(f.apiServer.Flags, "--encryption-provider-config="+f.encryption)
	return nil
}

func (f *flags) plan(b config.Backup, log *slog.Logger) (plan, error) {
	b.Verify, b.ScratchDirectory = true, f.directory
	store, err := backup.New(b, log)
	if err != nil {
		return plan{}, fmt.Errorf("backup store %s: %w", b.Name, err)
	}
	store.Complete = f.snapshot != ""
	p := plan{resultFile: f.resultFile, options: drill.Options{
		Store: store, Name: b.Name,
		Directory: f.directory, Timeout: f.timeout, Log: log,
	}}
	if f.apiServer.Program != "" {
		p.options.APIServer = &f.apiServer
	}
	if f.command == getCommand {
		f.apiServer.Get, p.resultFile = &f.get, ""
	}
	return p, nil
}

// writable fails early if the result could not be written at the end.
func writable(name string) error {
	directory := filepath.Dir(name)
	if err := unix.Access(directory, unix.W_OK|unix.X_OK); err != nil && name != "" {
		return fmt.Errorf("cannot write result file %s: directory %s: %w", name, directory, err)
	}
	return nil
}

// absolute is a file name for the drill, which has another working directory.
func absolute(into *string) cli.Value {
	return func(text string) (err error) {
		*into, err = filepath.Abs(text)
		return err
	}
}

// backup returns the store that the flags select.
func (f *flags) backup() (config.Backup, error) {
	if f.snapshot != "" {
		path, err := filepath.EvalSymlinks(f.snapshot)
		if err != nil {
			return config.Backup{}, fmt.Errorf("--snapshot: %w", err)
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			return config.Backup{}, fmt.Errorf("--snapshot: %s is not a regular file", f.snapshot)
		}
		return config.Backup{Path: path}, nil
	}
	validated, err := config.NewLoader(f.configFile).Load()
	if err != nil {
		return config.Backup{}, err
	}

	// In a fleet, a bad file of another cluster does not matter.
	validated.Failed = slices.DeleteFunc(validated.Failed, func(failed config.Failure) bool { return f.cluster != "" && failed.Name != f.cluster })
	if err := validated.Err(); err != nil {
		return config.Backup{}, err
	}

	var selected []config.Backup
	var names []string
	for _, cluster := range validated.Clusters {
		for _, store := range cluster.Backups {
			names = append(names, cluster.Name+"/"+store.Name)
			if (f.cluster == "" || f.cluster == cluster.Name) && (f.store == "" || f.store == store.Name) {
				selected = append(selected, store)
			}
		}
	}
	if len(selected) != 1 {
		return config.Backup{}, fmt.Errorf("--cluster and --store select %d backup stores, select one of: %s", len(selected), strings.Join(names, ", "))
	}
	return selected[0], nil
}
