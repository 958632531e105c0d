// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Options holds the top command's flags.
type Options struct {
	Prefix   string        // watch only the keys with this prefix
	Duration time.Duration // how long to watch
	Rows     int           // maximum number of rows per table
	Output   string        // "text" or "json"
}

// watcher is the part of *Watcher that the command uses.
type watcher interface {
	Wait() error
	Summary(maxRows int) Summary
}

// Run watches the cluster until opts.Duration has elapsed, 1 GiB has been received, or ctx is canceled, and then
// prints the result. It returns an error if the watch cannot be started, is denied by etcd, or ends while no
// member is being watched.
func Run(ctx context.Context, cluster *etcd.Cluster, opts Options, out io.Writer) error {
	w, err := Watch(ctx, cluster, opts.Prefix, opts.Duration)
	if err != nil {
		return err
	}
	return show(w, opts, out)
}

// show prints the result of a watch. If the watch failed, it still prints any writes that were counted.
func show(w watcher, opts Options, out io.Writer) error {
	watchErr := w.Wait()
	summary := w.Summary(opts.Rows)
	if watchErr != nil && summary.Total.Writes == 0 {
		return watchErr
	}

	if opts.Output == "json" {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return errors.Join(watchErr, encoder.Encode(summary))
	}

	_, err := io.WriteString(out, formatSummary(summary))
	return errors.Join(watchErr, err)
}
