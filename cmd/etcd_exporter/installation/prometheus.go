// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
)

// The check waits for a rule's first evaluation only if the rule group's interval is at most
// maxAwaitedIntervalSeconds. Rules in slower groups might not be evaluated before --wait expires.
const maxAwaitedIntervalSeconds = 60

// ruleGroup is a rule group as returned by the Prometheus API at /api/v1/rules.
type ruleGroup struct {
	Name     string  `json:"name"`
	Interval float64 `json:"interval"` // seconds
	Rules    []struct {
		Name      string `json:"name"`
		Health    string `json:"health"` // "ok" or "err"; "unknown" before the first evaluation
		LastError string `json:"lastError"`
	} `json:"rules"`
}

// checkRules checks that Prometheus has loaded the etcdops rules and evaluates them without errors.
func (r *report) checkRules(ctx context.Context, o Options) {
	const advice = "with prometheus-operator, set operator.labels to the labels that your Prometheus selects; " +
		"without it, add the rules as described in the output of helm get notes"

	if o.Prometheus == nil {
		r.add(unknown, "rules", "not checked, because the Prometheus URL is not set", "set prometheus.url")
		return
	}

	u := o.Prometheus.JoinPath("api/v1/rules")
	u.RawQuery = "exclude_alerts=true"
	var response struct {
		Data struct {
			Groups []ruleGroup `json:"groups"`
		} `json:"data"`
	}
	var anonymous client
	if err := anonymous.getJSON(ctx, u, netip.Addr{}, &response); err != nil {
		r.add(failed, "rules", "cannot query Prometheus at "+u.Host+": "+shortError(err),
			"check prometheus.url and that Prometheus is running")
		return
	}

	var loaded, failing, waiting int
	var hasRemediation bool
	for _, group := range response.Data.Groups {
		if !strings.HasPrefix(group.Name, "etcdops-") {
			continue
		}

		hasRemediation = hasRemediation || group.Name == "etcdops-remediation"

		for _, rule := range group.Rules {
			loaded++

			switch {
			case rule.Health == "err":
				failing++
				r.add(failed, "rules", rule.Name+" is failing: "+rule.LastError, "check the Rules page in Prometheus")
			case rule.Health != "ok" && group.Interval <= maxAwaitedIntervalSeconds:
				waiting++
			}
		}
	}

	switch {
	case loaded == 0:
		r.add(failed, "rules", "Prometheus has no etcdops-* rule groups", advice)
	case o.Remediator != nil && !hasRemediation:
		r.add(failed, "rules", "Prometheus has not loaded the remediation rules", advice)
	case failing > 0: // already reported
	case waiting > 0:
		r.add(pending, "rules", fmt.Sprintf("%d rules are loaded, but %d have not been evaluated yet", loaded, waiting), "")
	default:
		r.add(ok, "rules", fmt.Sprintf("%d rules are loaded, and none are failing", loaded), "")
	}
}
