// SPDX-License-Identifier: Apache-2.0

// Package top implements the top command, which measures who is writing to an etcd cluster. It watches all
// changes for a limited time and counts them by writer, Kubernetes resource, namespace, and key. Kubernetes
// events are also counted by reason and by involved object.
//
// etcd does not record who wrote a key. The writer is inferred by comparing an object with its previous
// version and may be unknown; see kubernetes.AttributeWrite.
//
// The command opens one watch on one member, preferably a follower. That member sends both the new and the
// previous value with every change. To limit this traffic, the watch stops after receiving 1 GiB.
package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// Options holds the top command's flags.
type Options struct {
	Prefix   string        // watch only the keys with this prefix
	Duration time.Duration // how long to watch
	Rows     int           // maximum number of rows per table
	Output   string        // "text" or "json"
}

// Run watches the cluster until opts.Duration has elapsed, 1 GiB has been received, or ctx is canceled, and then
// prints the result. It returns an error if the watch cannot be started, is denied by etcd, or ends while no
// member is being watched. Any writes that were counted before the error are still printed.
func Run(ctx context.Context, target cli.Target, opts Options, out, stderr io.Writer) error {
	found, source, err := target.Find(1)
	if err != nil {
		return err
	}

	cfg := found.Clusters[0]
	fmt.Fprintf(stderr, "Using cluster %s at %s (from %s)\n", cfg.Name, strings.Join(cfg.Endpoints, ", "), source)
	cluster := etcd.NewCluster(cfg, slog.New(slog.DiscardHandler)) // errors are returned instead of logged
	defer cluster.Close()

	summary, watchErr := watch(ctx, cluster, opts)
	watchErr = withPermissionHint(watchErr, opts.Prefix)
	if watchErr != nil && summary.Total.Writes == 0 {
		return watchErr
	}

	if opts.Output == "json" {
		return errors.Join(watchErr, display.JSON(out, summary))
	}

	_, err = io.WriteString(out, formatSummary(summary))
	return errors.Join(watchErr, err)
}

// withPermissionHint extends an authentication or authorization error with the permission that the user
// needs.
func withPermissionHint(err error, prefix string) error {
	if err == nil || etcd.Classify(err) != etcd.ReasonAuth {
		return err
	}

	const grant = "etcdctl role grant-permission ROLE read"
	if prefix == "" {
		return fmt.Errorf(`%w; the user needs read permission for all keys (%s "" --from-key)`, err, grant)
	}
	return fmt.Errorf("%w; the user needs read permission for the prefix %q (%s %q --prefix)", err, prefix, grant, prefix)
}
