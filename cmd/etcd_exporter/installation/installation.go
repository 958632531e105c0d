// SPDX-License-Identifier: Apache-2.0

// Package installation is the command check-installation, which helm test runs. It tells whether
// an installation works, and what it does not watch. It only sends GET requests, to exporters,
// remediators and Prometheus.
package installation

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// Options are the flags of the command.
type Options struct {
	Exporters    []*url.URL // of one cluster, and of the shards of a fleet
	Credentials  string     // directory with ca.crt, username and password of the exporters
	MetricsOnly  bool       // the cluster's exporters only forward /native
	Remediator   *url.URL   // nil: not installed
	RemediatorCA string     // file; empty: the system's roots
	Nodes        []netip.Addr
	Prometheus   *url.URL // nil: the rules are not checked
	Wait         time.Duration
}

// retryInterval is the pause between two rounds of checks.
const retryInterval = 3 * time.Second

// Check repeats all checks until waiting cannot improve the result or o.Wait has passed, and prints
// the last result. It reports whether nothing has failed. An error means that there is no result.
func Check(ctx context.Context, o Options, stdout io.Writer) (works bool, err error) {
	exporter, err := exporterClient(o.Credentials)
	if err != nil {
		return false, fmt.Errorf("--exporter.credentials: %w", err)
	}
	remediator, err := newClient(o.RemediatorCA)
	if err != nil {
		return false, fmt.Errorf("--remediator.ca-file: %w", err)
	}

	deadline := time.Now().Add(o.Wait)
	for {
		var r report
		r.exporters(ctx, o, exporter)
		r.remediators(ctx, o, remediator)
		r.rules(ctx, o)
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}

		isFinal := r.count(failed, pending) == 0
		if isFinal || time.Now().After(deadline) {
			return r.count(failed) == 0, r.print(stdout)
		}

		if timeutil.Sleep(ctx, min(retryInterval, time.Until(deadline))) != nil {
			return false, r.print(stdout)
		}
	}
}

type verdict int

const (
	ok verdict = iota
	failed
	notWatched
	unknown
	pending // unknown, but worth waiting for
)

func (v verdict) String() string {
	return [...]string{"ok", "FAILED", "not watched", "unknown", "unknown"}[v]
}

// finding is the result of one check.
type finding struct {
	verdict verdict
	subject string
	text    string
	advice  string   // the next step; may be empty
	where   []string // the processes to which it applies
}

// report is the result of one round of checks.
type report []finding

// add adds a finding. Processes with the same finding share it.
func (r *report) add(v verdict, subject, text, advice string, where ...string) {
	for i, f := range *r {
		if f.verdict == v && f.subject == subject && f.text == text && f.advice == advice {
			(*r)[i].where = slices.Concat(f.where, where)
			return
		}
	}
	*r = append(*r, finding{v, subject, text, advice, where})
}

func (r *report) count(verdicts ...verdict) (n int) {
	for _, f := range *r {
		if slices.Contains(verdicts, f.verdict) {
			n++
		}
	}
	return n
}

func (r *report) print(w io.Writer) error {
	const longest = 300 // characters; labels and errors come from outside

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range *r {
		text := display.Clean(f.text, longest)
		if len(f.where) > 0 {
			text += " (" + display.Clean(strings.Join(slices.Compact(f.where), ", "), longest) + ")"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", f.verdict, f.subject, text)
		if f.advice != "" {
			fmt.Fprintf(table, "\t\t-> %s\n", f.advice)
		}
	}

	summary := "Nothing failed"
	if n := r.count(failed); n > 0 {
		summary = fmt.Sprintf("%d FAILED", n)
	}
	fmt.Fprintf(table, "\n%s: %d ok, %d not watched, %d unknown.\n", summary, r.count(ok), r.count(notWatched), r.count(unknown, pending))
	return table.Flush()
}

// ask reads /metrics at every address of a Service. It reports those that do not answer, and returns
// all of them. subject is "exporter" or "remediator".
func (r *report) ask(ctx context.Context, subject string, service *url.URL, c client) []*process {
	pods := "see the pods and their logs: kubectl get pods -A -o wide -l app.kubernetes.io/name=etcd-" + subject

	all, err := c.processes(ctx, net.DefaultResolver.LookupNetIP, service)
	if err != nil {
		r.add(failed, subject, "no address of "+service.Hostname()+": "+reason(err), pods)
	}

	for _, p := range all {
		switch {
		case p.err == nil:
			r.add(ok, subject, "answers at "+service.Host, "", p.name())
		case isRejected(p.err):
			r.add(failed, subject, service.Host+": "+reason(p.err), "the pod and this check must use the same Secret: restart the pod if the Secret has changed", p.name())
		default:
			r.add(failed, subject, service.Host+": "+reason(p.err), pods, p.name())
		}
	}
	return all
}

// missing reports the nodes on which none of the processes runs.
func (r *report) missing(subject string, nodes []netip.Addr, all []*process) {
	for _, node := range nodes {
		if !slices.ContainsFunc(all, func(p *process) bool { return p.address == node }) {
			r.add(failed, subject, "does not run on a node that is listed",
				"see why the node has no ready pod; if the node is gone, run helm upgrade or correct nodeAddresses", node.String())
		}
	}
}
