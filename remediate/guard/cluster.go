// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

const (
	// maxLag is how many raft entries a member may be behind during maintenance.
	maxLag = 1000
	// catchUpThreshold is how many raft entries a member must be behind to count as catching up. Even members
	// that are queried at almost the same time differ by a few entries.
	catchUpThreshold = 100
	// maxSkew limits the difference between a member's clock and the local clock. Some values, such as a
	// member's uptime, are computed from both clocks.
	maxSkew = 5 * time.Second
	// shortRetryDelay is the retry delay for refusals that are expected to clear quickly.
	shortRetryDelay = 5 * time.Second
)

// checkMembers refuses maintenance if a member has never started or has no endpoint, or if a learner is down.
func checkMembers(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if c.Outage {
		return nil
	}

	for _, m := range c.Observation.Members {
		switch {
		case !m.Started():
			return remediate.Refuse("member %s was added but has never started; start or remove it",
				etcd.FormatID(m.ID))
		case m.URL == "":
			return remediate.Refuse("no endpoint reaches member %s; add its client URL to the cluster's endpoints",
				m.DisplayName())
		case m.Learner && !m.Up():
			return remediate.Refuse("learner %s is not responding: %v; start or remove it", m.DisplayName(), m.StatusErr)
		}
	}
	return nil
}

// checkAgreement refuses if the reachable members report different cluster IDs or member lists.
func checkAgreement(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if disagreements := c.Observation.Disagreements(); len(disagreements) > 0 {
		return remediate.Refuse("the endpoints disagree: %s; check that all endpoints belong to the same cluster",
			disagreements[0])
	}
	return nil
}

// checkHealth refuses maintenance unless every voter serves a linearizable read and all voters agree on the
// leader. A recovery from NOSPACE needs only a quorum.
func checkHealth(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if c.Outage {
		return checkQuorum(c)
	}

	for _, m := range c.Observation.Voters() {
		if m.Defragmenting() {
			continue // the defragmenting guard reports this
		}
		if health := m.Healthy(); health.Status != etcd.True {
			return remediate.Refuse("voter %s failed the health check: %s; fix the cause first",
				m.DisplayName(), health.Reason)
		}
		if m.Status.Leader == 0 {
			return remediate.Refuse("voter %s has no leader", m.DisplayName())
		}
	}

	if leader, ok := c.Observation.Leader(); !ok || leader.Learner {
		return remediate.Refuse("the voters disagree on the leader")
	}
	return nil
}

// checkQuorum refuses unless a majority of the voters are healthy. It warns about voters that are down.
func checkQuorum(c *remediate.RunContext) error {
	voters := c.Observation.Voters()
	needed := etcd.QuorumSize(len(voters))

	var down []string
	for _, m := range voters {
		if !m.Up() && !m.Defragmenting() {
			down = append(down, fmt.Sprintf("%s (%s)", m.DisplayName(), cmp.Or(string(m.FailureReason), "no endpoint")))
		}
	}

	reachable := len(voters) - len(down)
	healthy := len(c.Observation.HealthyVoters())
	switch {
	case reachable < needed:
		return remediate.Refuse("a quorum of %d voters is needed, but the following voters are unreachable: %s; start them or add their endpoints",
			needed, strings.Join(down, ", "))
	case healthy < needed:
		return remediate.RefuseTemporarily(shortRetryDelay,
			"%d of %d voters can serve a linearizable read, but a quorum of %d with a leader is needed",
			healthy, len(voters), needed)
	case len(down) > 0:
		return remediate.Warn("members that are down are skipped, and may raise the alarm again when they return: %s",
			strings.Join(down, ", "))
	}
	return nil
}

// checkLag refuses maintenance while any member, including a learner, is far behind. Taking another member out
// of service could then cause more than a brief loss of quorum. A recovery from NOSPACE waits only for the
// member that the step acts on.
func checkLag(_ context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if !c.Outage {
		for _, m := range c.Observation.ReachableMembers() {
			if entries := entriesBehind(c.Observation, m); entries > maxLag {
				return remediate.RefuseTemporarily(shortRetryDelay, "%s is %d raft entries behind (limit %d)",
					m.DisplayName(), entries, maxLag)
			}
		}
		return nil
	}

	m, ok := remediate.Target(c.Observation, s)
	if ok && !s.Tentative && isCatchingUp(c.Observation, m) {
		return remediate.RefuseTemporarily(shortRetryDelay,
			"%s has not caught up with the leader; if the member is partitioned, stop it so that the recovery skips it",
			m.DisplayName())
	}
	return nil
}

// entriesBehind returns how many raft entries a reachable member has yet to apply.
func entriesBehind(o *etcd.Observation, m etcd.MemberState) uint64 {
	head := m.Status.RaftAppliedIndex
	for _, other := range o.Members {
		head = max(head, other.Status.RaftIndex)
	}
	return head - m.Status.RaftAppliedIndex
}

// isCatchingUp reports whether a member is more than catchUpThreshold entries behind or is not known to be
// healthy.
func isCatchingUp(o *etcd.Observation, m etcd.MemberState) bool {
	return m.Healthy().Status != etcd.True || entriesBehind(o, m) > catchUpThreshold
}

// checkCorruption refuses while the CORRUPT alarm or an unknown alarm is raised. CORRUPT means that the
// members have different data, so any change may spread or hide the damage.
func checkCorruption(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	for _, a := range c.Observation.Alarms {
		switch a.Type {
		case etcd.AlarmNoSpace:
			continue
		case etcd.AlarmCorrupt:
			return remediate.Refuse("the CORRUPT alarm is raised for %s; find out which members have the correct data",
				alarmMemberName(c.Observation, a))
		default:
			return remediate.Refuse(
				"unknown alarm %s is raised; upgrade to a version of etcd_remediator that supports this etcd version",
				a.Type)
		}
	}

	if c.Observation.AlarmsErr != nil {
		return fmt.Errorf("the alarms are unknown: %w", c.Observation.AlarmsErr)
	}
	return nil
}

// alarmMemberName returns the name of the member that an alarm was raised for.
func alarmMemberName(o *etcd.Observation, a etcd.Alarm) string {
	if m, ok := o.Member(a.MemberID); ok {
		return m.DisplayName()
	}
	if a.MemberID == 0 { // etcd omits the ID if it could not identify the member
		return "an unknown member"
	}
	return etcd.FormatID(a.MemberID)
}

// checkVersion refuses if a known etcd issue makes the step dangerous. It also refuses maintenance during an
// upgrade.
func checkVersion(_ context.Context, c *remediate.RunContext, s *remediate.Step) error {
	reachable := c.Observation.ReachableMembers()
	for _, m := range reachable {
		if err := checkKnownIssues(c, s, m); err != nil {
			return err
		}
	}

	for _, m := range reachable {
		if first := reachable[0]; m.Status.Version != first.Status.Version {
			return refuseMaintenance(c, "%s runs etcd %s and %s runs %s; finish the upgrade",
				first.DisplayName(), first.Status.Version, m.DisplayName(), m.Status.Version)
		}
	}
	return nil
}

// checkKnownIssues refuses if the member's etcd version is unsupported or has a known issue that affects the
// step and is not listed in accept_known_issues.
func checkKnownIssues(c *remediate.RunContext, s *remediate.Step, m etcd.MemberState) error {
	v, err := semver.NewVersion(m.Status.Version)
	if err != nil {
		return fmt.Errorf("invalid etcd version %q: %w", m.Status.Version, err)
	}
	if v.LessThan(semver.Version{Major: 3, Minor: 4}) {
		return remediate.Refuse("etcd %s is not supported; upgrade to 3.4 or later", v)
	}

	var descriptions, numbers []string
	var temporaryRefusal error
	for _, issue := range etcd.KnownIssues(m.Status.Version) {
		accepted := slices.Contains(c.Policy.AcceptKnownIssues, issue.ID)
		if accepted || !affectsStep(issue, c, s, m) {
			continue
		}

		description := fmt.Sprintf("issue %s (%s)", issue.ID, issue.Description)
		switch {
		case !issue.WhileCatchingUp:
			descriptions = append(descriptions, description)
			numbers = append(numbers, issue.ID)
		case !s.Tentative && isCatchingUp(c.Observation, m):
			temporaryRefusal = remediate.RefuseTemporarily(shortRetryDelay, "etcd %s has %s, and %s is catching up",
				v, description, m.DisplayName())
		}
	}

	if len(descriptions) > 0 {
		return remediate.Refuse("etcd %s has %s; upgrade, set %s, or use %s",
			v, strings.Join(descriptions, " and "), acceptIssuesSetting(numbers), acceptIssuesFlags(numbers))
	}
	return temporaryRefusal
}

// affectsStep reports whether a known issue in m's etcd version makes the step dangerous.
func affectsStep(issue etcd.Issue, c *remediate.RunContext, s *remediate.Step, m etcd.MemberState) bool {
	switch s.Action {
	case remediate.StepDefrag:
		isTarget := s.MemberID == "" || s.MemberID == etcd.FormatID(m.ID)
		return issue.AffectsDefrag && isTarget
	case remediate.StepCompact:
		// A recovery defragments after compacting, so report both steps' issues in a single refusal.
		defragFollows := s.Tentative && c.Policy.Action == config.ActionRecoverSpace
		if defragFollows && issue.AffectsDefrag {
			return true
		}
		return issue.AffectsCompaction
	default:
		return false
	}
}

// acceptIssuesSetting returns the policy setting that accepts the issues with the given numbers.
func acceptIssuesSetting(numbers []string) string {
	return fmt.Sprintf(`accept_known_issues: ["%s"]`, strings.Join(numbers, `", "`))
}

// acceptIssuesFlags returns the command-line flags that accept the issues with the given numbers.
func acceptIssuesFlags(numbers []string) string {
	var flags []string
	for _, number := range numbers {
		flags = append(flags, "--accept-known-issue="+number)
	}
	return strings.Join(flags, " ")
}

// checkStability refuses until this process has observed the same leader, term, members, and versions for
// stable_for and every member has been running for at least that long. For outages, see checkStableLeader.
func checkStability(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	now := c.Now()
	required := c.Policy.StableFor
	if required == 0 {
		return nil
	}
	if c.Outage {
		return checkStableLeader(c)
	}

	since, lastChange := c.History.StableSince()
	if since.IsZero() {
		return remediate.RefuseTemporarily(required, "the cluster is not stable: %s", lastChange)
	}
	if age := now.Sub(since); age < required {
		return remediate.RefuseTemporarily(required-age,
			"the cluster has been stable for %s, but stable_for (--stable-for) is %s; last change: %s",
			round(age), required, lastChange)
	}
	if change := c.History.DescribeChange(c.Observation); change != "" {
		return remediate.RefuseTemporarily(required, "the cluster has just changed: %s", change)
	}

	return checkUptime(c.Observation, now, required)
}

// checkUptime refuses until every reachable member has been running for the required time.
func checkUptime(o *etcd.Observation, now time.Time, required time.Duration) error {
	for _, m := range o.ReachableMembers() {
		// The start time comes from the member's clock, which is at least SkewMin ahead of the local clock.
		memberNow := now.Add(m.Process.SkewMin)
		if uptime := memberNow.Sub(m.Process.StartTime); uptime < required {
			return remediate.RefuseTemporarily(required-uptime, "%s was started %s ago, but stable_for (--stable-for) is %s",
				m.DisplayName(), round(uptime), required)
		}
	}
	return nil
}

// checkStableLeader implements stable_for during a NOSPACE alarm, when members may be down. It applies only if
// the user has set stable_for explicitly, and it delays only the first step.
func checkStableLeader(c *remediate.RunContext) error {
	if !c.Policy.Explicit.StableFor || len(c.Run.Steps) > 0 {
		return nil
	}

	now := c.Now()
	termStart := cmp.Or(c.History.TermSince(), now) // no term may have been observed yet
	age := now.Sub(termStart)
	if required := c.Policy.StableFor; age < required {
		return remediate.RefuseTemporarily(required-age,
			"stable_for (--stable-for) prolongs the outage: the current leader has been observed for only %s of the required %s",
			round(age), required)
	}
	return nil
}

// checkNotDefragmenting refuses while any member may be defragmenting, even if another tool started the
// defragmentation.
func checkNotDefragmenting(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	for _, m := range c.Observation.Members {
		if !m.Defragmenting() {
			continue
		}

		confirmed := m.Process.DefragInflight || m.FailureReason == etcd.ReasonDefragmenting
		if confirmed {
			return remediate.RefuseTemporarily(shortRetryDelay, "%s is being defragmented", m.DisplayName())
		}
		return remediate.RefuseTemporarily(shortRetryDelay,
			"%s is not reporting its status, and its /metrics cannot be read to rule out a defragmentation",
			m.DisplayName())
	}
	return nil
}

// checkClockSkew refuses maintenance if a member's clock differs from the local clock by more than maxSkew.
func checkClockSkew(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	for _, m := range c.Observation.ReachableMembers() {
		isAhead := m.Process.SkewMin > maxSkew
		isBehind := m.Process.SkewMax < -maxSkew
		if isAhead || isBehind {
			return refuseMaintenance(c, "the clock of %s differs from the local clock by more than %s; check time synchronization on both hosts",
				m.DisplayName(), maxSkew)
		}
	}
	return nil
}
