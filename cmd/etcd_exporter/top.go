// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/app"
	"github.com/etcdops/etcdops/internal/cli"
)

const topCommand = "top"

func (f *flags) addTopCommand() {
	top := f.app.Command(topCommand,
		"Show which keys are written most often, by resource, namespace, key, and event."+clusterLookupHelp)
	top.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	top.Flag("for", "How long to watch. The watch stops early after receiving 1 GiB.").
		Default("30s").SetValue(cli.Duration("--for", &f.top.Duration))
	top.Flag("prefix", "Only watch keys with this prefix.").PlaceHolder("PREFIX").StringVar(&f.top.Prefix)
	top.Flag("rows", "Number of rows per table.").Default("10").IntVar(&f.top.Rows)
	addOutputFlag(top, &f.top.Output)
}

func (f *flags) showTop(ctx context.Context, stdout, stderr io.Writer) int {
	if f.top.Duration <= 0 || f.top.Rows < 1 {
		fmt.Fprintln(stderr, "etcd_exporter: --for and --rows must be positive")
		return 1
	}

	if err := app.Top(ctx, f.target(), f.top, stdout, stderr); err != nil {
		printError(stderr, err)
		return 1
	}
	return 0
}
