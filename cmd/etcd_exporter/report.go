// SPDX-License-Identifier: Apache-2.0

package main

import (
	"github.com/etcdops/etcdops/internal/cli"
)

const reportCommand = "report"

func (f *flags) addReportCommand() {
	c := f.app.Command(reportCommand,
		"Print the status as JSON to attach to an issue. It contains no secrets or key names."+clusterLookupHelp)
	c.Flag("cluster", "Name of the cluster. Required if --config.file lists more than 4. (default: all)").
		PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("timeout", "How long to wait for results. Checks that take longer are reported as unknown.").
		Default("30s").SetValue(cli.Duration("--timeout", &f.timeout))
}
