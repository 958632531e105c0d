// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/metric/remediator"
)

// checkRemediators checks that the remediators are running, able to act, and not rejecting alerts.
func (r *report) checkRemediators(ctx context.Context, o Options, c client) {
	if o.Remediator == nil {
		if len(o.Exporters) > 0 && !o.NativeMetricsOnly {
			r.add(notMonitored, "remediator", "not installed, so nothing is remediated",
				"set remediator.enabled=true and remediator.mode=enforce")
		}
		return
	}

	all := r.checkService(ctx, "remediator", o.Remediator, c)
	r.checkNodes("remediator", o.Nodes, all)

	var running []*process
	for _, p := range all {
		if len(o.Nodes) > 0 && !slices.Contains(o.Nodes, p.address) {
			r.add(failed, "remediator", "receives no alerts because its address is not in the node list",
				"run helm upgrade, or add the address to nodeAddresses", p.name())
		}

		switch {
		case p.err != nil: // already reported
		case p.hasName("etcd_remediator_build_info"):
			running = append(running, p)
		default:
			r.add(failed, "remediator", p.service.Host+" is not an etcd_remediator", adviceCheckPort, p.name())
		}
	}

	// Run each check on all remediators before starting the next so that the report is grouped by subject.
	for _, check := range []func(*process){r.checkMode, r.checkBlocked, r.checkWebhook} {
		for _, p := range running {
			check(p)
		}
	}
}

// checkMode reports whether a remediator is allowed to change etcd.
func (r *report) checkMode(p *process) {
	for _, s := range p.all(remediator.Paused) {
		if s.value == 1 {
			r.add(notMonitored, "mode", "paused: cluster "+s.labels["cluster"]+" is not remediated",
				"check the remediator's log, then run etcd_remediator resume in the pod", p.name())
		}
	}

	var enforced, dryRuns []string
	for _, s := range p.all(remediator.DryRun) {
		if s.value == 1 {
			dryRuns = append(dryRuns, s.labels["action"])
		} else {
			enforced = append(enforced, s.labels["action"])
		}
	}

	switch {
	case len(enforced) > 0 && len(dryRuns) > 0:
		slices.Sort(dryRuns)
		r.add(ok, "mode", "enforce, with dry runs of "+strings.Join(slices.Compact(dryRuns), ", "), "", p.name())
	case len(enforced) > 0:
		r.add(ok, "mode", "enforce: runs start automatically", "", p.name())
	case len(dryRuns) > 0:
		r.add(notMonitored, "mode", "plan: all runs are dry runs, so nothing is remediated",
			"set remediator.mode=enforce", p.name())
	default:
		r.add(notMonitored, "mode", "no action is on for any cluster, so nothing is remediated",
			"check the clusters and actions in the remediator's configuration", p.name())
	}
}

// checkBlocked reports anything that keeps an action from running.
func (r *report) checkBlocked(p *process) {
	const advice = "check the remediator's log for the reason"

	for _, s := range p.all(remediator.Blocked) {
		cluster := s.labels["cluster"]

		switch check := s.labels["check"]; check {
		case "window", "cooldown", "stable", "nospace": // these waits end by themselves
		case "paused": // already reported
		case "config":
			r.add(failed, "actions", "the configuration of cluster "+cluster+" is invalid", advice, p.name())
		case "unreachable":
			r.add(failed, "actions", "the remediator cannot reach cluster "+cluster, advice, p.name())
		default:
			r.add(notMonitored, "actions", s.labels["action"]+" on cluster "+cluster+" is blocked by the "+check+" check",
				advice, p.name())
		}
	}
}

// checkWebhook reports whether a remediator accepts notifications. Alertmanager sends none until an alert
// needs maintenance, so there is no point in waiting for one.
func (r *report) checkWebhook(p *process) {
	requests := func(code string) float64 {
		return p.first(remediator.WebhookRequests, "code", code).value
	}

	switch {
	case requests("200") > 0:
		r.add(ok, "webhook", "notifications have arrived", "", p.name())
	case requests("401")+requests("403") > 0:
		r.add(failed, "webhook", "all notifications were rejected because of missing or invalid credentials",
			"give Alertmanager the token from the bearer key of the remediator's Secret", p.name())
	default:
		r.add(unknown, "webhook", "no notification yet, which is normal until an alert needs maintenance", "", p.name())
	}
}
