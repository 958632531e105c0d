// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"io"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/status"
)

const statusCommand = "status"

// The status command's exit statuses follow the Monitoring Plugins convention, which Nagios and Icinga
// expect.
const (
	exitHealthy  = 0
	exitWarning  = 1
	exitCritical = 2
	exitUnknown  = 3
)

func (f *flags) addStatusCommand() {
	c := f.app.Command(statusCommand, "Check a cluster once, and say what to do about problems. "+
		"This covers members, sizes, alarms, certificates, the largest key groups, and backups.\n\n"+
		"The exit status is 0 for healthy, 1 for warning, 2 for critical, and 3 for unknown. Unknown means that no "+
		"problem was found but a check could not run, or that the flags or configuration are invalid."+clusterLookupHelp)
	c.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("timeout", "How long to wait for results. Checks that take longer are shown as unknown.").
		Default("15s").SetValue(cli.Duration("--timeout", &f.timeout))
	addOutputFlag(c, &f.output)
}

func (f *flags) statusOptions() status.Options {
	return status.Options{
		Target:        f.target(),
		Collectors:    f.options.Collectors,
		ScrapeTimeout: f.options.ScrapeTimeout,
		Timeout:       f.timeout,
	}
}

func (f *flags) showStatus(ctx context.Context, stdout, stderr io.Writer) int {
	state, err := status.Print(ctx, f.statusOptions(), f.output, stdout)
	if err != nil {
		printError(stderr, err)
		return exitUnknown
	}

	switch state {
	case status.Healthy:
		return exitHealthy
	case status.Warning:
		return exitWarning
	case status.Critical:
		return exitCritical
	default:
		return exitUnknown
	}
}
