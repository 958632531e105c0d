// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"strings"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/installation"
	"github.com/etcdops/etcdops/internal/cli"
)

const installationCommand = "check-installation"

const installationHelp = `Tell whether exporters, remediators and rules work together, and what is not being watched. helm test runs this command.

The exit status is 1 if a check has failed.`

// repeatable is the value of a flag that may be given several times.
type repeatable struct{ cli.Value }

func (repeatable) IsCumulative() bool { return true }

func (f *flags) installationFlags() {
	o := &f.installation
	c := f.app.Command(installationCommand, installationHelp)

	c.Flag("exporter", "URL of the exporters of the cluster, or of a shard of a fleet. Every address of the host is asked. Repeatable. (default: none)").
		PlaceHolder("URL").SetValue(repeatable{httpURL("--exporter", func(u *url.URL) { o.Exporters = append(o.Exporters, u) })})
	c.Flag("exporter.credentials", "Directory with the files ca.crt, username and password for the exporters. Each is optional. (default: none)").
		PlaceHolder("DIR").StringVar(&o.Credentials)
	c.Flag("metrics-only", "The exporters of the cluster only forward etcd's own metrics. (default: off)").BoolVar(&o.MetricsOnly)
	c.Flag("remediator", "URL of the remediators. Every address of the host is asked. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--remediator", func(u *url.URL) { o.Remediator = u }))
	c.Flag("remediator.ca-file", "CA certificate of the remediators. (default: those of the system)").PlaceHolder("FILE").StringVar(&o.RemediatorCA)
	c.Flag("node", "IP address of a node that the configurations of Prometheus and Alertmanager list. Repeatable. (default: none)").
		PlaceHolder("ADDRESS").SetValue(repeatable{f.addNode})
	c.Flag("prometheus.url", "URL of Prometheus, to check that the rules are loaded and none fails. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--prometheus.url", func(u *url.URL) { o.Prometheus = u }))
	c.Flag("wait", "How long to repeat the checks until everything works.").Default("3m").SetValue(cli.Duration("--wait", &o.Wait))
}

func httpURL(flag string, set func(*url.URL)) cli.Value {
	return func(text string) error {
		u, err := url.Parse(text)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" {
			return fmt.Errorf("invalid %s: use http://host:port or https://host:port", flag) // the value may contain a password
		}
		set(u)
		return nil
	}
}

func (f *flags) addNode(text string) error {
	address, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil {
		return fmt.Errorf("invalid --node %.60q: use an IP address without a port", text)
	}
	f.installation.Nodes = append(f.installation.Nodes, address.Unmap())
	return nil
}

func (f *flags) checkInstallation(ctx context.Context, stdout, stderr io.Writer) int {
	works, err := installation.Check(ctx, f.installation, stdout)
	if err != nil {
		fmt.Fprintf(stderr, "etcd_exporter: %v\n", err)
	}
	if err != nil || !works {
		return 1
	}
	return 0
}
