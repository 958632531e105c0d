// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/top"
)

const topCommand = "top"

func (f *flags) addTopCommand() {
	c := f.app.Command(topCommand,
		"Show which keys are written most often. The writes are counted by writer, resource, namespace, key, and event."+clusterLookupHelp)
	c.Flag("cluster", clusterFlagHelp).PlaceHolder("NAME").StringVar(&f.cluster)
	c.Flag("for", "How long to watch. The watch stops early after receiving 1 GiB.").
		Default("30s").SetValue(cli.Duration("--for", &f.top.Duration))
	c.Flag("prefix", "Only watch keys with this prefix.").PlaceHolder("PREFIX").StringVar(&f.top.Prefix)
	c.Flag("rows", "Number of rows per table.").Default("10").IntVar(&f.top.Rows)
	addOutputFlag(c, &f.top.Output)
}

func (f *flags) showTop(ctx context.Context, stdout, stderr io.Writer) error {
	if f.top.Duration <= 0 || f.top.Rows < 1 {
		return errors.New("--for and --rows must be positive")
	}
	return top.Run(ctx, f.target(), f.top, stdout, stderr)
}
