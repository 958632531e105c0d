// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io"
	"path/filepath"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/drill"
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

// flags holds the parsed command line.
type flags struct {
	app     *cli.App
	command string

	options drill.Options
	get     drill.ObjectRef // arguments of the get command
	copyTo  string          // argument of the copy command
}

func newFlags(stdout, stderr io.Writer) *flags {
	f := &flags{app: cli.NewApp("etcd_restore_drill", help, stdout, stderr)}
	f.addDrillFlags()
	f.addAPIServerFlags()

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
		PlaceHolder("FILE").StringVar(&f.options.ConfigFile)
	f.app.Flag("cluster", "Name of the cluster in --config.file. Only needed if there are several.").
		PlaceHolder("NAME").StringVar(&f.options.Cluster)
	f.app.Flag("store", "Name of the backup store in --config.file. Only needed if there are several.").
		PlaceHolder("NAME").StringVar(&f.options.Store)
	f.app.Flag("snapshot", "Path to a snapshot file to restore, instead of using --config.file. It may be compressed.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.options.Snapshot))
	f.app.Flag("age-identity-file", "File with the private keys for snapshots that are encrypted with age. "+
		"(default: the store's age_identity_file)").PlaceHolder("FILE").StringVar(&f.options.AgeIdentityFile)
	f.app.Flag("directory",
		"Directory for temporary data (required). It must have room for three times the snapshot size plus 256 MiB. "+
			"The data is only readable by the current user and is removed afterward.").
		PlaceHolder("DIR").StringVar(&f.options.Directory)
	f.app.Flag("result-file", "File to write the result to. (default: the store's drill_result_file)").
		PlaceHolder("FILE").StringVar(&f.options.ResultFile)
	f.app.Flag("timeout", "Time limit for the drill. A drill that takes longer records no result.").
		Default("30m").SetValue(cli.Duration("--timeout", &f.options.Timeout))
}

// addAPIServerFlags declares the flags for reading the restored data through kube-apiserver.
func (f *flags) addAPIServerFlags() {
	f.app.Flag("kube-apiserver",
		"Path to a kube-apiserver binary of the same version as the cluster. "+
			"If set, the drill starts it on the restored data and reads every object.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.options.APIServer.Binary))
	f.app.Flag("kube-apiserver-flag",
		"Extra flag to pass to kube-apiserver, such as --feature-gates=NAME=true. Can be repeated.").
		PlaceHolder("FLAG").StringsVar(&f.options.APIServer.Flags)
	f.app.Flag("encryption-provider-config",
		"Path to the cluster's EncryptionConfiguration file, if it uses encryption at rest.").
		PlaceHolder("FILE").SetValue(absolutePath(&f.options.APIServer.EncryptionFile))
	f.app.Flag("allow-kms",
		"Allow KMS providers in --encryption-provider-config. The drill then sends requests to the real KMS.").
		BoolVar(&f.options.APIServer.AllowKMS)
	f.app.Flag("ignore-resource",
		"Resource to skip. Use this for resources that still have keys but are no longer served, "+
			"such as podsecuritypolicy. Can be repeated.").
		PlaceHolder("NAME").StringsVar(&f.options.APIServer.Ignore)
}

// parse parses the command line into f.
func (f *flags) parse(args []string) (err error) {
	f.command, err = f.app.Parse(args)
	if err != nil || f.command == copyCommand {
		return err
	}

	if f.command == getCommand {
		f.options.APIServer.Get = &f.get
	}
	return checkOptions(f.options)
}

// checkOptions rejects missing or conflicting flags.
func checkOptions(o drill.Options) error {
	usesConfig := o.ConfigFile != "" || o.Cluster != "" || o.Store != ""
	needsAPIServer := o.APIServer.Get != nil || o.APIServer.EncryptionFile != "" || len(o.APIServer.Flags) > 0

	switch {
	case o.Snapshot == "" && o.ConfigFile == "":
		return errors.New("--config.file or --snapshot is required")
	case o.Snapshot != "" && usesConfig:
		return errors.New("--snapshot cannot be used together with --config.file, --cluster or --store")
	case o.Timeout <= 0:
		return errors.New("--timeout must be positive")
	case o.Directory == "":
		return errors.New("--directory is required")
	case needsAPIServer && o.APIServer.Binary == "":
		return errors.New("--kube-apiserver is required for get, --encryption-provider-config and --kube-apiserver-flag")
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
