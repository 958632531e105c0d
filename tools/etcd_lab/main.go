// SPDX-License-Identifier: Apache-2.0

// Command etcd_lab runs an etcd cluster with Kubernetes-like keys until Ctrl-C is pressed or a
// given command exits.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/alecthomas/units"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
)

const help = `Run an etcd cluster with Kubernetes-like keys until Ctrl-C.
If a COMMAND follows --, run it and stop when it exits. In its arguments, {config}, {dir} and
{endpoints} are replaced with the configuration file, the directory and the client URLs.`

// userPrefix is the prefix that the etcdops user may read with --auth.
const userPrefix = "/registry/"

type flags struct {
	options   lab.Options
	load      lab.LoadOptions
	tls       bool
	learner   bool
	unstarted bool
	auth      bool
	exporter  string
	command   []string
}

func parseFlags(args []string) *flags {
	// The defaults are set here because kingpin applies none if a flag named "version" is given.
	f := &flags{tls: true, options: lab.Options{Members: 3}, load: lab.LoadOptions{Keys: 2000, Events: 5000}}
	var quota units.Base2Bytes

	app := kingpin.New("etcd_lab", help)
	app.HelpFlag.Short('h')
	app.Flag("members", "Number of voters.").PlaceHolder("3").IntVar(&f.options.Members)
	app.Flag("version", "etcd version, such as 3.5.35. It is built on first use.").
		PlaceHolder(lab.DefaultVersion).StringVar(&f.options.Version)
	app.Flag("tls", "Use mutual TLS on client and peer ports.").BoolVar(&f.tls)

	app.Flag("keys", "Number of keys under /registry/, excluding events.").PlaceHolder("2000").IntVar(&f.load.Keys)
	app.Flag("events", "Number of keys under /registry/events/.").PlaceHolder("5000").IntVar(&f.load.Events)

	app.Flag("base-port", "Member i listens for clients on this port plus 10*i, and for peers on the next port. 0 selects free ports.").
		PlaceHolder("0").IntVar(&f.options.BasePort)
	app.Flag("dir", "New directory for data, logs and certificates, which is kept on exit. Defaults to a temporary directory.").
		StringVar(&f.options.Dir)
	app.Flag("quota", "Database quota of each member, such as 64MB. 0 keeps etcd's default.").
		PlaceHolder("0").BytesVar(&quota)
	app.Flag("learner", "Add a learner.").BoolVar(&f.learner)
	app.Flag("unstarted", "Add a voter that never starts.").BoolVar(&f.unstarted)
	app.Flag("exporter", "Listen address of the etcd_exporter that COMMAND starts. Only used to print its URLs.").
		PlaceHolder("HOST:PORT").StringVar(&f.exporter)
	app.Flag("auth", "Enable authentication, with an etcdops user who may read "+userPrefix+".").BoolVar(&f.auth)
	app.Arg("command", "Command to run, after --.").StringsVar(&f.command)
	kingpin.MustParse(app.Parse(args))

	f.options.QuotaBytes = int64(quota)
	if !f.tls {
		f.options.TLS = lab.Plain
	}
	return f
}

func main() {
	f := parseFlags(os.Args[1:])
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately

	code, err := run(ctx, f)
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "etcd_lab:", err)
		code = 1
	}
	os.Exit(code)
}

// run runs the cluster and returns the exit status of the command.
func run(ctx context.Context, f *flags) (code int, err error) {
	begin := time.Now()
	l, err := lab.Start(ctx, f.options)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()

	if err := l.Load(ctx, f.load); err != nil {
		return 0, err
	}
	if f.learner {
		if _, err := l.AddLearner(ctx); err != nil {
			return 0, err
		}
	}
	if f.unstarted {
		if _, _, err := l.AddUnstarted(ctx); err != nil {
			return 0, err
		}
	}

	etcdctl := "etcdctl --endpoints=" + strings.Join(l.Endpoints(), ",")
	if f.tls {
		etcdctl += fmt.Sprintf(" --cacert=%s --cert=%s --key=%s", l.CAFile(), l.ClientCert(), l.ClientKey())
	}

	var user *lab.User
	if f.auth {
		user = &lab.User{Name: "etcdops", Password: rand.Text(), Prefix: userPrefix}
		password := rand.Text()
		if err := l.EnableAuth(ctx, password, *user); err != nil {
			return 0, err
		}
		etcdctl += " --user=root:" + password
	}

	config, err := l.WriteConfig(user)
	if err != nil {
		return 0, err
	}

	fmt.Printf("etcd is ready with %d keys after %.1f s.\n\n", f.load.Keys+f.load.Events, time.Since(begin).Seconds())
	fmt.Printf("  endpoints  %s\n  config     %s\n  logs       %s/logs\n\n  %s endpoint status -w table\n\n",
		strings.Join(l.Endpoints(), "\n             "), config, l.Dir(), etcdctl)
	if f.exporter != "" {
		address := f.exporter
		if strings.HasPrefix(address, ":") {
			address = "localhost" + address
		}
		fmt.Printf("  status page  http://%s/\n  metrics      http://%s/metrics\n\n", address, address)
	}
	fmt.Println("Press Ctrl-C to stop.")

	if len(f.command) == 0 {
		<-ctx.Done()
		return 0, nil
	}

	replacer := strings.NewReplacer("{config}", config, "{dir}", l.Dir(), "{endpoints}", strings.Join(l.Endpoints(), ","))
	for i := range f.command {
		f.command[i] = replacer.Replace(f.command[i])
	}
	return runCommand(ctx, f.command)
}

// runCommand runs a command in its own process group, and stops it when ctx is done.
func runCommand(ctx context.Context, args []string) (int, error) {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), args[0], args[1:]...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	p, err := child.Start(cmd)
	if err != nil {
		return 1, err
	}

	select {
	case <-p.Done():
		if !cmd.ProcessState.Exited() {
			return 1, fmt.Errorf("%s: %s", args[0], cmd.ProcessState)
		}
		return cmd.ProcessState.ExitCode(), nil
	case <-ctx.Done():
		return 0, p.Stop(10 * time.Second)
	}
}
