// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
)

// ruleGroup is a group in the answer of Prometheus's /api/v1/rules.
type ruleGroup struct {
	Name     string  `json:"name"`
	Interval float64 `json:"interval"` // seconds
	Rules    []struct {
		Name      string `json:"name"`
		Health    string `json:"health"` // ok, err, or unknown before the first evaluation
		LastError string `json:"lastError"`
	} `json:"rules"`
}

// rules checks that Prometheus has loaded our rules, and that none fails.
func (r *report) rules(ctx context.Context, o Options) {
	const load = "with prometheus-operator, set operator.labels to the labels that your Prometheus selects; " +
		"without it, add the rules as helm get notes says"

	if o.Prometheus == nil {
		r.add(unknown, "rules", "Prometheus was not asked whether they are loaded", "set prometheus.url")
		return
	}

	u := o.Prometheus.JoinPath("api/v1/rules")
	u.RawQuery = "exclude_alerts=true"
	var answer struct {
		Data struct {
			Groups []ruleGroup `json:"groups"`
		} `json:"data"`
	}
	if err := new(client).getJSON(ctx, u, netip.Addr{}, &answer); err != nil {
		r.add(failed, "rules", "cannot ask Prometheus at "+u.Host+": "+reason(err), "correct prometheus.url")
		return
	}

	var loaded, failing, waiting int
	var hasHeartbeat bool
	for _, group := range answer.Data.Groups {
		if !strings.HasPrefix(group.Name, "etcdops-") {
			continue
		}
		for _, rule := range group.Rules {
			loaded++
			hasHeartbeat = hasHeartbeat || rule.Name == "EtcdRemediationHeartbeat"
			switch {
			case rule.Health == "err":
				failing++
				r.add(failed, "rules", rule.Name+" fails: "+rule.LastError, "see the page Rules of Prometheus")
			case rule.Health != "ok" && group.Interval <= 60: // a slower group would outlast the wait
				waiting++
			}
		}
	}

	switch {
	case loaded == 0:
		r.add(failed, "rules", "Prometheus has no rule group etcdops-*", load)
	case o.Remediator != nil && !hasHeartbeat:
		r.add(failed, "rules", "Prometheus lacks the rules for the remediator", load)
	case failing > 0:
	case waiting > 0:
		r.add(pending, "rules", fmt.Sprintf("%d are loaded, but %d have not been evaluated yet", loaded, waiting), "")
	default:
		r.add(ok, "rules", fmt.Sprintf("%d are loaded, and none fails", loaded), "")
	}
}
