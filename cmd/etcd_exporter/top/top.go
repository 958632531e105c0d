// SPDX-License-Identifier: Apache-2.0

// Package top implements the top command, which shows the most frequently written keys in an etcd cluster.
// Package writes does the counting.
package top

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/writes"
)

// Options holds the top command's flags.
type Options struct {
	Prefix   string        // watch only the keys with this prefix
	Duration time.Duration // how long to watch
	Rows     int           // maximum number of rows per table
	Output   string        // "text" or "json"

	// TerminalSize returns the terminal's size. TerminalSize is nil if the output is not a terminal, in
	// which case only the final tables are printed.
	TerminalSize func() (columns, lines int)
}

// watcher is the part of *writes.Watcher that the command uses.
type watcher interface {
	Done() <-chan struct{}
	Wait() error
	Summary(maxRows int) writes.Summary
}

// Run watches the cluster until opts.Duration has elapsed, 1 GiB has been received, or ctx is canceled, and then
// prints the result. It returns an error if the watch cannot be started, is denied by etcd, or ends while no
// member is being watched.
func Run(ctx context.Context, cluster *etcd.Cluster, opts Options, out io.Writer) error {
	w, err := writes.Watch(ctx, cluster, opts.Prefix, opts.Duration)
	if err != nil {
		return err
	}
	return show(w, opts, out)
}

// show prints the result of a watch. If the watch failed, it still prints any writes that were counted.
func show(w watcher, opts Options, out io.Writer) error {
	if opts.TerminalSize != nil && opts.Output != "json" {
		showLive(w, opts, out)
	}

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

// ANSI escape sequences. The live view uses the alternate screen so that the terminal's previous contents
// are restored afterward.
const (
	alternateScreen = "\x1b[?1049h"
	normalScreen    = "\x1b[?1049l"
	cursorHome      = "\x1b[H"
	clearLine       = "\x1b[K"
	clearBelow      = "\x1b[J"
)

// The live view limits each table to a fraction of the terminal's height so that several tables are visible.
const (
	tablesPerScreen = 8
	minLiveRows     = 5
)

// showLive redraws the tables every second until the watch stops. It ignores write errors, which show
// reports when it prints the final tables.
func showLive(w watcher, opts Options, out io.Writer) {
	_, _ = io.WriteString(out, alternateScreen)
	defer func() { _, _ = io.WriteString(out, normalScreen) }()

	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	for {
		columns, height := opts.TerminalSize()
		rowsThatFit := max(minLiveRows, height/tablesPerScreen)
		summary := w.Summary(min(opts.Rows, rowsThatFit))
		_, _ = io.WriteString(out, frame(formatSummary(summary), columns, height))

		select {
		case <-w.Done():
			return
		case <-ticker.C:
		}
	}
}

// frame crops ASCII text to the terminal's size and adds the escape sequences that overwrite the previous
// frame.
func frame(text string, columns, height int) string {
	lines := strings.Split(text, "\n")
	maxLines := max(height-1, 1) // leave the bottom line free
	lines = lines[:min(len(lines), maxLines)]

	for i, line := range lines {
		lines[i] = line[:min(len(line), columns)] + clearLine
	}
	return cursorHome + strings.Join(lines, "\r\n") + clearBelow
}
