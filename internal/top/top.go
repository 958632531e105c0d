// SPDX-License-Identifier: Apache-2.0

// Package top shows who writes to an etcd cluster: it watches all changes for a while and
// counts them by writer, Kubernetes resource, namespace and key, and events also by reason and
// object.
//
// etcd does not know its callers. The writer follows from a comparison of the object with its
// previous version, or is unknown: see kubernetes.Attribute.
//
// It opens one watch on one member, preferably a follower. The server sends every change
// once more, with the new and the previous value. The watch ends when maxBytes have been received.
package top

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxBytes limits how much is received.
const maxBytes = 1 << 30

// Options are the arguments of the command.
type Options struct {
	Prefix string        // only watch keys with this prefix
	For    time.Duration // how long to watch
	Rows   int           // per table
	Output string        // text or json

	// TerminalSize returns the size of the terminal that the output goes to. It is nil if
	// the output is not a terminal: then only the final tables are printed.
	TerminalSize func() (columns, lines int)
}

// Run watches the cluster until the time is over or ctx ends, and prints the result. It
// returns an error if no member can be watched at the start or at the end.
func Run(ctx context.Context, cluster *etcd.Cluster, o Options, out io.Writer) error {
	return run(ctx, &watcher{observe: members(cluster), prefix: o.Prefix}, o, out)
}

// WriterRate is how often a writer wrote objects of a resource.
type WriterRate struct {
	Writer, Resource string
	PerSecond        float64
}

// Writers watches the whole cluster for a while and returns who wrote, the most active first.
func Writers(ctx context.Context, cluster *etcd.Cluster, d time.Duration) ([]WriterRate, error) {
	return writers(ctx, &watcher{observe: members(cluster)}, d)
}

func writers(ctx context.Context, w *watcher, d time.Duration) ([]WriterRate, error) {
	ended, err := w.start(ctx, d)
	if err != nil {
		return nil, err
	}

	err = <-ended
	w.report.stop()
	return w.report.writers(), err
}

// members returns a function that gives the status of all members.
func members(cluster *etcd.Cluster) func(context.Context) []member {
	return func(ctx context.Context) []member {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		var all []member
		for _, e := range cluster.Observe(ctx, 0).Endpoints {
			if client := cluster.Client(e.URL); client != nil {
				all = append(all, member{e, client})
			}
		}
		return all
	}
}

func run(ctx context.Context, w *watcher, o Options, out io.Writer) error {
	ended, err := w.start(ctx, o.For)
	if err != nil {
		return err
	}
	if o.TerminalSize != nil && o.Output != "json" {
		err = live(ended, &w.report, o, out)
	} else {
		err = <-ended
	}
	w.report.stop()
	if err != nil && w.report.Total.Writes == 0 {
		return err
	}
	if o.Output == "json" {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return errors.Join(err, encoder.Encode(w.report.top(o.Rows)))
	}
	_, printed := io.WriteString(out, w.report.text(o.Rows))
	return errors.Join(err, printed)
}

// Escape sequences of a terminal. The live tables use the alternate screen, so that the
// previous contents of the terminal come back.
const (
	alternateScreen = "\x1b[?1049h"
	normalScreen    = "\x1b[?1049l"
	home            = "\x1b[H"
	clearLine       = "\x1b[K"
	clearBelow      = "\x1b[J"
)

// live redraws the tables every second until the watch has ended.
func live(ended <-chan error, r *report, o Options, out io.Writer) error {
	_, _ = io.WriteString(out, alternateScreen) // a broken terminal shows at the final tables
	defer func() { _, _ = io.WriteString(out, normalScreen) }()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		columns, height := o.TerminalSize()
		lines := strings.Split(r.text(min(o.Rows, max(5, height/8))), "\n")
		lines = lines[:min(len(lines), max(height-1, 1))]
		for i, line := range lines { // all characters are ASCII
			lines[i] = line[:min(len(line), columns)] + clearLine
		}
		_, _ = io.WriteString(out, home+strings.Join(lines, "\r\n")+clearBelow)
		select {
		case err := <-ended:
			return err
		case <-tick.C:
		}
	}
}
