// SPDX-License-Identifier: Apache-2.0

// Package guard implements the safety checks that decide whether a step may run. Each guard checks one
// condition, and none of them changes the cluster.
package guard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// Query evaluates a PromQL expression. A scalar result is returned as a sample without labels.
type Query func(ctx context.Context, promql string) (model.Vector, error)

// Options holds the guards' dependencies that are not part of a RunContext.
type Options struct {
	// Leader returns the name of the replica that won a cluster's election and reports whether that replica is
	// this process. The name is empty if no replica holds a lease. Leader is nil if the election is disabled.
	Leader func(ctx context.Context, c *remediate.RunContext) (name string, isSelf bool, err error)
	// Windows lists the times at which alert-triggered maintenance is allowed. If it is empty, any time is allowed.
	Windows []timeinterval.TimeInterval
	// Query is nil if no Prometheus server is configured.
	Query Query
}

// All returns the guards in the order in which they are displayed.
func All(o Options) []remediate.Guard {
	var (
		defrag     = []string{remediate.StepDefrag}
		prune      = []string{remediate.StepPrune}
		interrupts = []string{remediate.StepDefrag, remediate.StepMoveLeader}
		others     = []string{remediate.StepWait, remediate.StepCompact, remediate.StepDisarm}
		changes    = slices.Concat(interrupts, prune, others)
		all        = slices.Concat(changes, []string{remediate.StepSnapshot})
	)

	// TestMutants removes these entries one by one, so each must stay on a single line.
	return []remediate.Guard{
		// May this process act now?
		{Name: "paused", Steps: all, Check: checkPaused, DuringStep: true},
		{Name: "state", Steps: all, Check: checkState},
		{Name: "election", Steps: changes, Check: o.checkElection},
		{Name: "window", Steps: all, Check: o.checkWindow, MaintenanceOnly: true},
		{Name: "breaker", Steps: all, Check: checkBreaker, MaintenanceOnly: true},
		{Name: "cooldown", Steps: all, Check: checkCooldown, MaintenanceOnly: true},
		{Name: "budget", Steps: all, Check: checkBudget, MaintenanceOnly: true},

		// Is the cluster healthy and stable?
		{Name: "members", Steps: changes, Check: requires(memberList, checkMembers)},
		{Name: "corrupt", Steps: changes, Check: requires(memberList, checkCorruption)},
		{Name: "agreement", Steps: changes, Check: requires(memberList, checkAgreement)},
		{Name: "health", Steps: changes, Check: requires(memberList, checkHealth)},
		{Name: "lag", Steps: changes, Check: requires(memberList, checkLag)},
		{Name: "version", Steps: changes, Check: requires(memberList, checkVersion)},
		{Name: "voters", Steps: interrupts, Check: requires(memberList, checkVoterCount), MaintenanceOnly: true},
		{Name: "stable", Steps: changes, Check: requires(processInfo, checkStability)},
		{Name: "defragmenting", Steps: changes, Check: requires(processInfo, checkNotDefragmenting)},
		{Name: "clock", Steps: changes, Check: requires(processInfo, checkClockSkew)},

		// Is this step safe and useful?
		{Name: "permission", Steps: []string{remediate.StepDefrag, remediate.StepSnapshot}, Check: checkPermission},
		{Name: "disk", Steps: defrag, Check: o.checkDiskSpace},
		{Name: "queries", Steps: all, Check: o.checkQueries},
		{Name: "quota", Steps: []string{remediate.StepDefrag, remediate.StepDisarm}, Check: requires(memberList, checkQuota)},
		{Name: "max_pause", Steps: defrag, Check: checkMaxPause},
		{Name: "values", Steps: prune, Check: checkEncryption},
		{Name: "snapshot", Steps: prune, Check: checkRecentSnapshot},
		{Name: "store", Steps: []string{remediate.StepSnapshot}, Check: checkSnapshotStore},
	}
}

// Names returns the names of all guards so that their metrics can be initialized.
func Names() []string {
	var names []string
	for _, g := range All(Options{}) {
		names = append(names, g.Name)
	}
	return names
}

type check = func(context.Context, *remediate.RunContext, *remediate.Step) error

// requirement is the information that a guard needs from an observation. Each value implies those before it.
type requirement int

const (
	memberList  requirement = iota
	processInfo             // start time and clock of every reachable member, from its /metrics
)

// requires wraps a check so that it fails if the observation lacks the needed information. processInfo is not
// enforced during an outage, because a recovery must not depend on the members' /metrics endpoints.
func requires(needed requirement, f check) check {
	return func(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
		if err := checkMemberList(c.Observation); err != nil {
			return err
		}
		if needed == processInfo && !c.Outage {
			if err := checkProcesses(c.Observation); err != nil {
				return err
			}
		}
		return f(ctx, c, s)
	}
}

// checkMemberList returns an error unless the observation has a member list with at least one voter.
func checkMemberList(o *etcd.Observation) error {
	switch {
	case len(o.Endpoints) > 0 && !o.AnyUp():
		return unreachableError(o.Endpoints[0])
	case o.MemberListErr != nil:
		return fmt.Errorf("the member list is unknown: %w", o.MemberListErr)
	case len(o.Voters()) == 0:
		return errors.New("the member list has no voters")
	}
	return nil
}

// unreachableError explains why the cluster cannot be reached, using one endpoint as an example.
func unreachableError(e etcd.EndpointState) error {
	switch e.FailureReason {
	case etcd.ReasonTLS:
		return fmt.Errorf("cannot connect to %s: %w; check the URL and the certificates "+
			"(the tls section, or --etcd.ca-file, --etcd.cert-file and --etcd.key-file)",
			e.URL, e.StatusErr)
	case etcd.ReasonAuth:
		return fmt.Errorf("cannot authenticate to %s: %w; check the username and password "+
			"(the auth section, or --etcd.username and --etcd.password-file)",
			e.URL, e.StatusErr)
	default:
		return fmt.Errorf("no endpoint is responding (%s: %w); if that member is down, "+
			"specify another member with the endpoints setting or --etcd.endpoints, or use another control plane node",
			e.URL, e.StatusErr)
	}
}

// checkProcesses returns an error unless the start time and clock skew of every reachable member are known.
func checkProcesses(o *etcd.Observation) error {
	for _, m := range o.ReachableMembers() {
		skewKnown := m.Process.SkewMin < m.Process.SkewMax
		switch {
		case m.ProcessErr != nil:
			return fmt.Errorf("the start time and clock of %s are unknown (set metrics_urls if it serves /metrics at another URL): %w",
				m.DisplayName(), m.ProcessErr)
		case m.Process.StartTime.IsZero() || !skewKnown:
			return fmt.Errorf("the start time and clock of %s are unknown", m.DisplayName())
		}
	}
	return nil
}

// refuseMaintenance returns a refusal during maintenance but only a warning during an outage.
func refuseMaintenance(c *remediate.RunContext, format string, args ...any) error {
	if c.Outage {
		return remediate.Warn(format, args...)
	}
	return remediate.Refuse(format, args...)
}

// targetMember returns the member that a step acts on. It returns an error if that member is not listed, is
// down, or has not reported its database size.
func targetMember(c *remediate.RunContext, s *remediate.Step) (etcd.MemberState, error) {
	m, ok := remediate.Target(c.Observation, s)
	switch {
	case !ok:
		return m, fmt.Errorf("member %s is not in the member list", s.MemberID)
	case !m.Up():
		return m, fmt.Errorf("the status of %s is unknown: %w", m.DisplayName(), m.StatusErr)
	case m.Status.DBInUse <= 0:
		return m, fmt.Errorf("the database size of %s is unknown", m.DisplayName())
	}
	return m, nil
}

// round prepares a duration for use in a message by rounding it to seconds and treating negative values as 0.
func round(d time.Duration) time.Duration { return max(d, 0).Round(time.Second) }
