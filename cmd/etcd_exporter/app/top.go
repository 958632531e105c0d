// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/top"
)

// Top runs the top command: it watches the target's cluster and prints which keys are written most often.
func Top(ctx context.Context, target Target, options top.Options, stdout, stderr io.Writer) error {
	found, source, err := target.find(1)
	if err != nil {
		return err
	}

	cfg := found[0]
	fmt.Fprintf(stderr, "Using cluster %s at %s (from %s)\n", cfg.Name, strings.Join(cfg.Endpoints, ", "), source)

	cluster := etcd.NewCluster(cfg, slog.New(slog.DiscardHandler)) // top prints errors itself
	defer cluster.Close()

	return top.Run(ctx, cluster, options, stdout)
}
