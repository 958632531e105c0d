// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/metric"
	"github.com/etcdops/etcdops/internal/metric/remediator"
)

// maxHeartbeatAge matches EtcdRemediatorUnreachable. It is twice the Alertmanager route's repeat_interval.
const maxHeartbeatAge = 20 * time.Minute

// processStartTime is defined by the Prometheus client library, which has no variable for it.
var processStartTime = &metric.Definition{Name: "process_start_time_seconds"}

// checkRemediators checks that the remediators are running, able to act, and receiving alerts.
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
	for _, check := range []func(*process){r.checkMode, r.checkPolicies, r.checkHeartbeat} {
		for _, p := range running {
			check(p)
		}
	}
}

// checkMode reports whether a remediator is allowed to change etcd.
func (r *report) checkMode(p *process) {
	switch {
	case p.first(remediator.StateWritable).value == 0:
		r.add(failed, "mode", "only dry runs are allowed because the state cannot be written",
			"check the remediator's log and its state directory on the node", p.name())
	case p.first(remediator.Paused).value == 1:
		r.add(notMonitored, "mode", "paused: nothing is remediated", "run etcd_remediator resume in the pod", p.name())
	case p.first(remediator.Mode, "mode", "enforce").value == 1:
		r.add(ok, "mode", "enforce: runs start automatically", "", p.name())
	case p.first(remediator.Mode, "mode", "approve").value == 1:
		r.add(ok, "mode", "approve: each run waits for an operator's approval", "", p.name())
	default:
		r.add(notMonitored, "mode", "plan: all runs are dry runs, so nothing is remediated",
			"set remediator.mode=enforce", p.name())
	}
}

// checkPolicies reports anything that keeps a policy from acting.
func (r *report) checkPolicies(p *process) {
	const advice = "check the remediator's log for the reason"

	for _, s := range p.all(remediator.ClusterConfigValid) {
		if s.value == 0 {
			r.add(failed, "policies", "the configuration of cluster "+s.labels["cluster"]+" is invalid", advice, p.name())
		}
	}

	for _, s := range p.all(remediator.BreakerOpen) {
		cluster := s.labels["cluster"]
		policy := s.labels["policy"]
		name := policy + " on cluster " + cluster

		if s.value == 1 {
			r.add(notMonitored, "policies", name+" is blocked because its last runs reclaimed too little space",
				"find the cause, then run etcd_remediator resume in the pod", p.name())
		}
		if p.first(remediator.LastingRefusals, "cluster", cluster, "policy", policy).value > 0 {
			r.add(notMonitored, "policies", name+" would be refused if its alert fired",
				`to find the reason, search the remediator's log for "policy would be refused"`,
				p.name())
		}
	}
}

// checkHeartbeat checks that alerts travel from Prometheus through Alertmanager to a remediator. After a
// restart, the remediator may not receive a heartbeat until Alertmanager's repeat_interval has elapsed.
func (r *report) checkHeartbeat(p *process) {
	const advice = "check that EtcdRemediationHeartbeat is firing and that Alertmanager routes it to the remediator; " +
		"with prometheus-operator, also check that the Alertmanager object selects the AlertmanagerConfig"

	lastHeartbeat := p.first(remediator.HeartbeatTimestamp).value
	started := p.first(processStartTime).value
	requests := func(code string) float64 {
		return p.first(remediator.WebhookRequests, "code", code).value
	}
	allRejected := requests("200") == 0 && requests("401")+requests("403") > 0

	switch {
	case lastHeartbeat > 0 && p.age(lastHeartbeat) <= maxHeartbeatAge:
		r.add(ok, "heartbeat", "alerts are arriving from Prometheus through Alertmanager", "", p.name())
	case lastHeartbeat > 0:
		r.add(failed, "heartbeat", "the last heartbeat arrived "+display.Duration(p.age(lastHeartbeat))+" ago",
			advice, p.name())
	case allRejected:
		r.add(failed, "heartbeat", "all notifications were rejected because of missing or invalid credentials",
			"give Alertmanager the token from the bearer key of the remediator's Secret", p.name())
	case started > 0 && p.age(started) > maxHeartbeatAge:
		r.add(failed, "heartbeat", "none received since the remediator started over 20 minutes ago", advice, p.name())
	default:
		r.add(pending, "heartbeat", "none received yet (this can take 10 minutes after a restart)",
			"run the test again later. If there is still no heartbeat, "+advice, p.name())
	}
}
