// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"io"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/status"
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

func (f *flags) printReport(ctx context.Context, stdout, stderr io.Writer) int {
	if err := status.PrintPublic(ctx, f.statusOptions(), stdout); err != nil {
		printError(stderr, err)
		return 1
	}
	return 0
}
