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

const installationHelp = "Check that the exporters, remediators, and alerting rules work together, " +
	"and list what is not being monitored. helm test runs this command.\n\n" +
	"The exit status is 1 if any check fails."

// repeatable is a flag value that may be given multiple times.
type repeatable struct{ cli.Value }

func (repeatable) IsCumulative() bool { return true }

func (f *flags) addInstallationCommand() {
	o := &f.installation
	c := f.app.Command(installationCommand, installationHelp)

	addExporter := func(u *url.URL) { o.Exporters = append(o.Exporters, u) }
	c.Flag("exporter", "URL of the Service for a cluster's exporters or for one shard of a fleet. "+
		"Every address that the host name resolves to is checked. Can be repeated. (default: none)").
		PlaceHolder("URL").SetValue(repeatable{httpURL("--exporter", addExporter)})
	c.Flag("exporter.credentials", "Directory containing the files ca.crt, username, and password "+
		"for connecting to the exporters. Each file is optional. (default: none)").
		PlaceHolder("DIR").StringVar(&o.CredentialsDir)
	c.Flag("metrics-only", "Expect the cluster's exporters to forward etcd's own metrics without running any collectors. "+
		"(default: off)").BoolVar(&o.NativeMetricsOnly)

	c.Flag("remediator", "URL of the Service for the remediators. "+
		"Every address that the host name resolves to is checked. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--remediator", func(u *url.URL) { o.Remediator = u }))
	c.Flag("remediator.ca-file", "CA certificates (PEM) used to verify the remediators' certificates. "+
		"(default: the system's CA certificates)").
		PlaceHolder("FILE").StringVar(&o.RemediatorCA)

	c.Flag("node", "IP address of a node that is listed in the Prometheus and Alertmanager configurations. "+
		"Can be repeated. (default: none)").
		PlaceHolder("ADDRESS").SetValue(repeatable{f.addNode})
	c.Flag("prometheus.url", "URL of Prometheus, used to check that the rules are loaded and evaluate without errors. "+
		"(default: none)").
		PlaceHolder("URL").SetValue(httpURL("--prometheus.url", func(u *url.URL) { o.Prometheus = u }))
	c.Flag("wait", "How long to keep retrying until all checks pass.").
		Default("3m").SetValue(cli.Duration("--wait", &o.Wait))
}

// httpURL returns a flag value that parses an HTTP or HTTPS URL and passes it to set. The error message
// omits the URL, which may contain a password.
func httpURL(flag string, set func(*url.URL)) cli.Value {
	return func(text string) error {
		u, err := url.Parse(text)
		if err != nil || !isHTTP(u) || u.Hostname() == "" {
			return fmt.Errorf("invalid %s: use http://host:port or https://host:port", flag)
		}

		set(u)
		return nil
	}
}

// addNode parses one --node flag. An IPv6 address may be enclosed in brackets.
func (f *flags) addNode(text string) error {
	address, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil {
		return fmt.Errorf("invalid --node %.60q: use an IP address without a port", text)
	}

	f.installation.Nodes = append(f.installation.Nodes, address.Unmap())
	return nil
}

func (f *flags) checkInstallation(ctx context.Context, stdout, stderr io.Writer) int {
	passed, err := installation.Check(ctx, f.installation, stdout)
	if err != nil {
		printError(stderr, err)
	}
	if err != nil || !passed {
		return 1
	}
	return 0
}
