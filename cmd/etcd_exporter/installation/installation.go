// SPDX-License-Identifier: Apache-2.0

// Package installation implements the check-installation command, which helm test runs. The command reports
// whether an installation works and what the installation does not monitor. It sends nothing but GET
// requests to the exporters, the remediators, and Prometheus.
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

// Options holds the flags of the check-installation command.
type Options struct {
	Exporters         []*url.URL    // exporters of one cluster, and any fleet shards
	CredentialsDir    string        // directory with the exporters' ca.crt, username, and password files
	NativeMetricsOnly bool          // whether the cluster's exporters serve only /native
	Remediator        *url.URL      // nil if the remediator is not installed
	RemediatorCA      string        // CA file for the remediators; empty for the system's CA certificates
	Nodes             []netip.Addr  // nodes that Prometheus and Alertmanager are configured to reach
	Prometheus        *url.URL      // nil to skip checking the rules
	Wait              time.Duration // how long to keep retrying
}

// retryInterval is the pause between rounds of checks.
const retryInterval = 3 * time.Second

// Check repeats all checks until none is failing or pending, or until o.Wait has elapsed, and then prints
// the latest results. passed is true if no check failed and Check was not interrupted. An error means that
// no results could be printed.
func Check(ctx context.Context, o Options, stdout io.Writer) (passed bool, err error) {
	exporters, err := exporterClient(o.CredentialsDir)
	if err != nil {
		return false, fmt.Errorf("--exporter.credentials: %w", err)
	}
	remediators, err := newClient(o.RemediatorCA)
	if err != nil {
		return false, fmt.Errorf("--remediator.ca-file: %w", err)
	}

	deadline := time.Now().Add(o.Wait)
	for {
		var r report
		r.checkExporters(ctx, o, exporters)
		r.checkRemediators(ctx, o, remediators)
		r.checkRules(ctx, o)
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}

		isFinal := r.count(failed, pending) == 0
		if isFinal || time.Now().After(deadline) {
			return r.count(failed) == 0, r.print(stdout)
		}

		pause := min(retryInterval, time.Until(deadline))
		if err := timeutil.Sleep(ctx, pause); err != nil {
			return false, r.print(stdout) // interrupted, so show the results so far
		}
	}
}

// outcome classifies the result of a check. The outcomes after ok are ordered from most to least severe.
type outcome int

const (
	ok outcome = iota
	failed
	notMonitored // nothing is broken, but something is not monitored or remediated
	unknown
	pending // unknown for now, but a retry may give a result
)

func (o outcome) String() string {
	return [...]string{
		ok:           "ok",
		failed:       "FAILED",
		notMonitored: "not watched",
		unknown:      "unknown",
		pending:      "unknown",
	}[o]
}

// finding is the result of one check.
type finding struct {
	outcome outcome
	subject string
	text    string
	advice  string   // suggested next step, if any
	where   []string // the processes or members that the finding applies to
}

// report is the result of one round of checks.
type report []finding

// add adds a finding, or merges it with an identical finding about another process.
func (r *report) add(result outcome, subject, text, advice string, where ...string) {
	for i, f := range *r {
		isIdentical := f.outcome == result && f.subject == subject && f.text == text && f.advice == advice
		if isIdentical {
			(*r)[i].where = slices.Concat(f.where, where)
			return
		}
	}

	*r = append(*r, finding{outcome: result, subject: subject, text: text, advice: advice, where: where})
}

// count returns the number of findings with any of the given outcomes.
func (r *report) count(outcomes ...outcome) (n int) {
	for _, f := range *r {
		if slices.Contains(outcomes, f.outcome) {
			n++
		}
	}
	return n
}

func (r *report) print(w io.Writer) error {
	const maxLength = 300 // labels and errors are untrusted input

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range *r {
		text := display.Sanitize(f.text, maxLength)
		if len(f.where) > 0 {
			where := strings.Join(slices.Compact(f.where), ", ")
			text += " (" + display.Sanitize(where, maxLength) + ")"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", f.outcome, f.subject, text)
		if f.advice != "" {
			fmt.Fprintf(table, "\t\t-> %s\n", f.advice)
		}
	}

	summary := "Nothing failed"
	if n := r.count(failed); n > 0 {
		summary = fmt.Sprintf("%d FAILED", n)
	}
	fmt.Fprintf(table, "\n%s: %d ok, %d not watched, %d unknown.\n",
		summary, r.count(ok), r.count(notMonitored), r.count(unknown, pending))
	return table.Flush()
}

// checkService reads /metrics from every address of a Service and reports which addresses respond. It
// returns one process per address, including those that did not respond. subject is "exporter" or
// "remediator".
func (r *report) checkService(ctx context.Context, subject string, service *url.URL, c client) []*process {
	checkPods := "check the pods and their logs: kubectl get pods -A -o wide -l app.kubernetes.io/name=etcd-" + subject

	all, err := c.scrapeService(ctx, net.DefaultResolver.LookupNetIP, service)
	if err != nil {
		r.add(failed, subject, "cannot resolve "+service.Hostname()+": "+shortError(err), checkPods)
	}

	for _, p := range all {
		switch {
		case p.err == nil:
			r.add(ok, subject, "responding at "+service.Host, "", p.name())
		case isRejected(p.err):
			r.add(failed, subject, service.Host+": "+shortError(p.err),
				"the pod and this check must use the same Secret: restart the pod if the Secret has changed", p.name())
		default:
			r.add(failed, subject, service.Host+": "+shortError(p.err), checkPods, p.name())
		}
	}
	return all
}

// checkNodes reports each node that is not running one of the given processes.
func (r *report) checkNodes(subject string, nodes []netip.Addr, all []*process) {
	for _, node := range nodes {
		if !slices.ContainsFunc(all, func(p *process) bool { return p.address == node }) {
			r.add(failed, subject, "missing from a node where it should be running",
				"find out why the node has no ready pod; if the node is gone, run helm upgrade or correct nodeAddresses",
				node.String())
		}
	}
}
