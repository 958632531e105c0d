// SPDX-License-Identifier: Apache-2.0

// Command etcd_demo runs etcd, the exporter, Prometheus, Alertmanager and the remediator,
// causes a problem, and prints what each of them does about it.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

type flags struct {
	root   string
	after  time.Duration
	events int
	once   bool
}

// scale divides all durations in the alerts: one hour becomes a minute.
const scale = 60

func main() {
	f := &flags{}
	app := kingpin.New("etcd_demo", "Run the whole stack, cause a problem in etcd, and print how it is detected and remediated.")
	app.HelpFlag.Short('h')
	app.Flag("root", "Root directory of the repository, after make build and make tools.").Default(".").StringVar(&f.root)
	app.Flag("after", "How long to wait for input before causing a flood of events.").Default("1m").DurationVar(&f.after)
	app.Flag("events", "Number of events in a flood.").Default("25000").IntVar(&f.events)
	app.Flag("once", "Exit after the first problem is resolved.").BoolVar(&f.once)
	kingpin.MustParse(app.Parse(os.Args[1:]))

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx, f, os.Stdin, os.Stdout); err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "etcd_demo:", err)
		os.Exit(1)
	}
}

// problems maps each line that the user can type to the problem that it causes.
var problems = map[string]func(ctx context.Context, f *flags, s *stack.Stack) error{
	"":  func(ctx context.Context, f *flags, s *stack.Stack) error { return s.Flood(ctx, f.events) },
	"f": func(ctx context.Context, _ *flags, s *stack.Stack) error { return s.Fragment(ctx, 24) },
	"n": func(ctx context.Context, _ *flags, s *stack.Stack) error { return s.Fill(ctx) },
}

// watchedAlerts lists the alerts that the problems cause. Others may only be firing because of the scaled durations.
var watchedAlerts = []string{"EtcdKeysFlood", "EtcdFragmented", "EtcdAlarmNoSpace", recovered}

// recovered keeps firing for a while after the problem is resolved.
const recovered = "EtcdRecoveredFromNoSpace"

const usage = `
  Enter     a flood of Kubernetes events
  f Enter   fragmented databases
  n Enter   full databases (NOSPACE)
  Ctrl-C    exit
`

func run(ctx context.Context, f *flags, in io.Reader, out io.Writer) (err error) {
	root, err := filepath.Abs(f.root)
	if err != nil {
		return err
	}

	log := func(format string, args ...any) { fmt.Fprintf(out, format+"\n", args...) }
	s, err := stack.Start(ctx, stack.Options{
		Root:        root,
		Scale:       scale,
		Log:         log,
		MixinConfig: map[string]string{"floodKeys": "20000"},
	})
	if err != nil {
		return err
	}
	defer func() {
		log("Stopping.")
		err = errors.Join(err, s.Close())
	}()

	// Replace the first backup, which has no keys and would be reported as too small.
	if err := errors.Join(s.Lab.Load(ctx, lab.LoadOptions{Keys: 2000}), s.TakeBackup(ctx)); err != nil {
		return err
	}

	log("")
	for _, p := range s.Programs() {
		log("  %-15s  %s", p.Name, p.URL)
	}
	log("%s\nWithout input, a flood starts in %s. All durations in alerts are divided by %d.\n", usage, f.after, scale)

	return interact(ctx, f, in, &watcher{stack: s, log: log, seen: map[string]string{}})
}

// interact causes the problems that the user selects, and prints their consequences.
func interact(ctx context.Context, f *flags, in io.Reader, w *watcher) error {
	typed := make(chan string)
	go func() {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			typed <- strings.TrimSpace(lines.Text())
		}
	}()

	timer := time.NewTimer(f.after)
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()

	for {
		name := ""
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			resolved, err := w.update(ctx)
			if err != nil {
				return err
			}
			if resolved && f.once {
				return nil
			}
			if resolved {
				w.log("Resolved.\n%s", usage)
			}
			continue
		case name = <-typed:
		case <-timer.C:
		}

		timer.Stop()
		if cause := problems[name]; cause != nil {
			w.began = time.Now()
			if err := cause(ctx, f, w.stack); err != nil {
				return err
			}
		}
	}
}

// watcher polls the stack and prints what has changed.
type watcher struct {
	stack      *stack.Stack
	log        func(string, ...any)
	began      time.Time
	seen       map[string]string // state by component and subject
	runs       int               // number of runs that have been printed
	steps      int               // number of steps that have been printed
	remediated bool              // whether a run has succeeded since the last problem was resolved
}

// printIfChanged prints a state if it differs from the previous one.
func (w *watcher) printIfChanged(component, subject, state string) {
	if state == "" || w.seen[component+subject] == state {
		return
	}

	w.seen[component+subject] = state
	w.print(component, subject+" "+state)
}

func (w *watcher) print(component, text string) {
	if !w.began.IsZero() {
		w.log("%6.1f s  %-12s  %s", time.Since(w.began).Seconds(), component, text)
	}
}

// update prints what has changed, and reports whether the problem has just been resolved: a run has
// succeeded, and no alert is firing anymore. An alert can resolve before its run has finished.
func (w *watcher) update(ctx context.Context) (resolved bool, err error) {
	if events, err := w.stack.Events(ctx); err == nil { // etcd may be overloaded
		w.printIfChanged("etcd", "events:", fmt.Sprintf("about %d thousand", (events+500)/1000))
	}

	alerts, err := w.stack.Alerts(ctx)
	if err != nil {
		return false, err
	}

	firing := false
	for _, name := range watchedAlerts {
		isFiring := func(a stack.Alert) bool { return a.Name() == name && a.State == "firing" }
		state := ""
		if slices.ContainsFunc(alerts, isFiring) {
			state = "firing"
			firing = firing || name != recovered
		} else if w.seen["Prometheus"+name] == "firing" {
			state = "resolved"
		}
		w.printIfChanged("Prometheus", name, state)
	}

	w.printRemediator()
	if firing || !w.remediated {
		return false, nil
	}

	w.remediated = false
	return true, nil
}

// printRemediator prints the defragmentations and the runs that have finished since the last call.
func (w *watcher) printRemediator() {
	runs := w.stack.Runs() // read first, so that no run is printed before its steps

	for _, step := range w.stack.Steps()[w.steps:] {
		w.steps++
		if step.Step == "defrag" {
			w.print("remediator", fmt.Sprintf("defrag %s from %d to %d MiB", step.Member, step.BeforeBytes>>20, step.AfterBytes>>20))
		}
	}

	for _, r := range runs[w.runs:] {
		w.runs++
		w.print("remediator", fmt.Sprintf("%s %s: %s", r.Action, strings.ReplaceAll(r.Outcome, "_", " "), r.Reason))
		w.remediated = w.remediated || r.Outcome == "succeeded"
	}
}
