// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"path/filepath"

	"github.com/prometheus/common/config"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/installation"
)

const installationCommand = "check-installation"

func (f *flags) addInstallationCommand() {
	o := &f.installation
	c := f.app.Command(installationCommand, "Check that the exporters, remediators, and alerting rules work. "+
		"helm test runs this command. The exit status is 1 if a check fails.")

	c.Flag("exporter", "URL of the Service for a cluster's exporters or for one shard of a fleet. "+
		"Every address that the host name resolves to is checked. Can be repeated. (default: none)").PlaceHolder("URL").
		SetValue(cli.Repeatable{Value: httpURL("--exporter", func(u *url.URL) { o.Exporters = append(o.Exporters, u) })})
	c.Flag("exporter.credentials", "Directory with the files ca.crt, username, and password for the exporters. (default: none)").
		PlaceHolder("DIR").SetValue(cli.Value(func(dir string) error {
		o.ExporterClient.TLSConfig.CAFile = filepath.Join(dir, "ca.crt")
		o.ExporterClient.BasicAuth = &config.BasicAuth{
			UsernameFile: filepath.Join(dir, "username"),
			PasswordFile: filepath.Join(dir, "password"),
		}
		return nil
	}))
	c.Flag("metrics-only", "Accept exporters that run no collectors and only forward etcd's own metrics. (default: off)").
		BoolVar(&o.MetricsOnly)

	c.Flag("remediator", "URL of the Service for the remediators. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--remediator", func(u *url.URL) { o.Remediator = u }))
	c.Flag("remediator.ca-file", "CA certificates (PEM) for the remediators. (default: the system's CA certificates)").
		PlaceHolder("FILE").StringVar(&o.RemediatorClient.TLSConfig.CAFile)

	c.Flag("prometheus.url", "URL of Prometheus, to check that it has the series and the rules. (default: none)").
		PlaceHolder("URL").SetValue(httpURL("--prometheus.url", func(u *url.URL) { o.Prometheus = u }))
	c.Flag("wait", "How long to keep retrying until all checks pass.").
		Default("3m").SetValue(cli.Duration("--wait", &o.Wait))
}

func (f *flags) checkInstallation(ctx context.Context, stdout io.Writer) error {
	if f.installation.Prometheus == nil {
		fmt.Fprintln(stdout, "Without prometheus.url, this does not check that Prometheus scrapes the exporters and has the rules.")
	}

	if err := installation.Check(ctx, f.installation); err != nil {
		return err
	}
	fmt.Fprintln(stdout, "All checks passed.")
	return nil
}
