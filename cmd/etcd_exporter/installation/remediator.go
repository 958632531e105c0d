// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
)

// lateHeartbeat is twice the repeat_interval of Alertmanager's route, as in EtcdRemediatorUnreachable.
const lateHeartbeat = 20 * time.Minute

func (r *report) remediators(ctx context.Context, o Options, c client) {
	if o.Remediator == nil {
		if len(o.Exporters) > 0 && !o.MetricsOnly {
			r.add(notWatched, "remediator", "not installed: nothing is remediated", "set remediator.enabled=true and remediator.mode=enforce")
		}
		return
	}

	all := r.ask(ctx, "remediator", o.Remediator, c)
	r.missing("remediator", o.Nodes, all)

	var running []*process
	for _, p := range all {
		if len(o.Nodes) > 0 && !slices.Contains(o.Nodes, p.address) {
			r.add(failed, "remediator", "Alertmanager does not notify it, because its address is not listed", "run helm upgrade, or add it to nodeAddresses", p.name())
		}
		switch {
		case p.err != nil:
		case p.has("etcd_remediator_build_info"):
			running = append(running, p)
		default:
			r.add(failed, "remediator", p.service.Host+" is not an etcd_remediator", "see which program uses this port on the node", p.name())
		}
	}

	for _, check := range []func(*process){r.mode, r.policies, r.heartbeat} {
		for _, p := range running {
			check(p)
		}
	}
}

func (r *report) mode(p *process) {
	switch {
	case p.first("etcdops_remediation_state_writable").value == 0:
		r.add(failed, "mode", "only dry runs: the state cannot be written", "see the remediator's log, and its state directory on the node", p.name())
	case p.first("etcdops_remediation_paused").value == 1:
		r.add(notWatched, "mode", "paused: nothing is remediated", "run etcd_remediator resume in the pod", p.name())
	case p.first("etcdops_remediation_mode", "mode", "enforce").value == 1:
		r.add(ok, "mode", "enforce, not paused, and the state is writable", "", p.name())
	case p.first("etcdops_remediation_mode", "mode", "approve").value == 1:
		r.add(ok, "mode", "approve: each run waits for a person", "", p.name())
	default:
		r.add(notWatched, "mode", "plan: only dry runs, nothing is remediated", "set remediator.mode=enforce", p.name())
	}
}

// policies reports what keeps a policy from acting.
func (r *report) policies(p *process) {
	const advice = "the remediator's log has the reason"

	for _, s := range p.all("etcdops_remediation_cluster_config_valid") {
		if s.value == 0 {
			r.add(failed, "policies", "the configuration of cluster "+s.labels["cluster"]+" is invalid", advice, p.name())
		}
	}

	for _, s := range p.all("etcdops_remediation_breaker_open") {
		cluster := s.labels["cluster"]
		policy := s.labels["policy"]
		name := policy + " on cluster " + cluster

		if s.value == 1 {
			r.add(notWatched, "policies", name+" is blocked, because its last runs had no effect", "find the cause, then run etcd_remediator resume in the pod", p.name())
		}
		if p.first("etcdops_remediation_lasting_refusals", "cluster", cluster, "policy", policy).value > 0 {
			r.add(notWatched, "policies", name+" would be refused", `the remediator logs "policy would be refused" with the reason and the setting`, p.name())
		}
	}
}

// heartbeat checks the way from the rules over Alertmanager to a remediator. The remediator forgets
// the last heartbeat when it restarts, and Alertmanager sends the next one after its repeat_interval.
func (r *report) heartbeat(p *process) {
	const advice = "see whether EtcdRemediationHeartbeat fires, and whether Alertmanager has the route; " +
		"with prometheus-operator, it must select the AlertmanagerConfig and not add a matcher for the namespace"

	last := p.first("etcdops_remediation_heartbeat_timestamp_seconds").value
	started := p.first("process_start_time_seconds").value
	requests := func(code string) float64 {
		return p.first("etcdops_remediation_webhook_requests_total", "code", code).value
	}

	switch {
	case last > 0 && p.age(last) <= lateHeartbeat:
		r.add(ok, "heartbeat", "alerts arrive from Prometheus through Alertmanager", "", p.name())
	case last > 0:
		r.add(failed, "heartbeat", "the last one arrived "+display.Whole(p.age(last))+" ago", advice, p.name())
	case requests("200") == 0 && requests("401")+requests("403") > 0:
		r.add(failed, "heartbeat", "all notifications were rejected for their credentials", "give Alertmanager the token bearer of the remediator's Secret", p.name())
	case started > 0 && p.age(started) > lateHeartbeat:
		r.add(failed, "heartbeat", "none since the remediator started, more than 20 minutes ago", advice, p.name())
	default:
		r.add(pending, "heartbeat", "none yet: after a restart, the next one can take 10 minutes", "test again later; if none arrives, "+advice, p.name())
	}
}
