// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"
	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// check is a safety check. None of them changes the cluster.
type check struct {
	name string
	// test returns nil or a warning to allow a step, and any other error to refuse it.
	test func(context.Context, *run, *Step) error
	// steps lists the kinds of steps to test. If it is nil, the check is about the whole cluster and gets no step.
	steps []string
	// patience is how long a run waits for a refusal to clear.
	patience time.Duration
}

const (
	// electionPatience is enough for an election, even with long timeouts.
	electionPatience = 10 * time.Second
	// catchUpPatience is enough for a member to apply the writes that it missed during its defragmentation.
	catchUpPatience = 30 * time.Second
	// defragPatience is enough for another actor to defragment a large database.
	defragPatience = 3 * time.Minute
)

// maintenanceChecks returns the checks for prune_events, compact, and defrag. The first refusal names the cause.
// TestMutants removes the rows of both lists one by one, so each must stay on a single line.
func maintenanceChecks() []check {
	defrag := []string{StepDefrag, StepMoveLeader}
	revisions := []string{StepCompact, StepPrune}
	all := slices.Concat(defrag, revisions)

	return []check{
		{name: "nospace", test: checkNoAlarm},
		{name: "defragmenting", test: checkNotDefragmenting, patience: catchUpPatience},
		{name: "corrupt", test: checkCorruption},
		{name: "agreement", test: checkAgreement},
		{name: "members", test: checkMembers},
		{name: "health", test: checkHealth, patience: electionPatience},
		{name: "lag", test: checkLag, steps: all, patience: catchUpPatience},
		{name: "version", test: checkKnownIssues, steps: all},
		{name: "upgrade", test: checkSameVersion, steps: all},
		{name: "restore", test: checkNotRestored, steps: revisions},
		{name: "voters", test: checkVoterCount, steps: defrag},
		{name: "permission", test: checkPermission, steps: defrag},
		{name: "disk", test: checkDiskSpace, steps: defrag},
		{name: "max_pause", test: checkMaxPause, steps: defrag},
	}
}

// noSpaceChecks returns the checks for recover_space and disarm.
func noSpaceChecks() []check {
	defrag := []string{StepDefrag, StepMoveLeader}
	revisions := []string{StepCompact, StepPrune}
	all := slices.Concat(defrag, revisions, []string{StepDisarm})

	return []check{
		{name: "defragmenting", test: checkNotDefragmenting, patience: defragPatience},
		{name: "corrupt", test: checkCorruption},
		{name: "agreement", test: checkAgreement},
		{name: "quorum", test: checkQuorum, patience: electionPatience},
		{name: "lag", test: checkCaughtUp, steps: defrag, patience: catchUpPatience},
		{name: "died", test: checkNoneDied, steps: defrag, patience: electionPatience},
		{name: "version", test: checkKnownIssues, steps: all},
		{name: "upgrade", test: warnOnly(checkSameVersion), steps: all},
		{name: "restore", test: checkNotRestored, steps: revisions},
		{name: "permission", test: checkPermission, steps: defrag},
		{name: "disk", test: checkDiskSpace, steps: defrag},
		{name: "max_pause", test: checkSurvivablePause, steps: defrag},
		{name: "quota", test: checkRoomToDisarm, steps: []string{StepDisarm}},
	}
}

// warning is the result of a check that allows a step despite a risk.
type warning struct{ error }

func warnf(format string, args ...any) error { return warning{fmt.Errorf(format, args...)} }

// warnOnly turns a check's refusals into warnings.
func warnOnly(test func(context.Context, *run, *Step) error) func(context.Context, *run, *Step) error {
	return func(ctx context.Context, r *run, s *Step) error {
		if err := test(ctx, r, s); err != nil {
			return warning{err}
		}
		return nil
	}
}

// passChecks returns nil once the checks allow the steps. It returns a *Refusal if one outlasts its check's patience,
// and errNoAlarm if the run is about an alarm that is not active.
func (r *run) passChecks(ctx context.Context, steps ...*Step) error {
	var refusals []*Refusal

	err := r.retry(ctx, func() (patience time.Duration, _ error) {
		refusals = nil
		if r.endsAlarm() && isWritable(r.observation) {
			return 0, errNoAlarm
		}

		if refusals, patience = r.runChecks(ctx, steps); len(refusals) == 0 {
			return 0, nil
		}
		if r.DryRun {
			patience = min(patience, electionPatience)
		}
		return patience, refusals[0]
	})

	for _, refusal := range refusals {
		r.report.addRefusal(refusal)
	}
	return err
}

// runChecks tests the newest observation and records the warnings. It returns at most one refusal per check, and the
// patience of the first.
func (r *run) runChecks(ctx context.Context, steps []*Step) (refusals []*Refusal, patience time.Duration) {
	if unreachable, ok := errors.AsType[*Refusal](CheckReachable(r.observation)); ok && len(r.checks) > 0 {
		return []*Refusal{unreachable}, 0
	}

	for _, c := range r.checks {
		tested := []*Step{nil}
		if c.steps != nil {
			tested = slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return !slices.Contains(c.steps, s.Kind) })
		}

		for _, s := range tested {
			err := c.test(ctx, r, s)
			if _, isWarning := errors.AsType[warning](err); isWarning {
				r.warn(c.name, err.Error())
			} else if err != nil {
				if len(refusals) == 0 {
					patience = c.patience
				}
				refusals = append(refusals, &Refusal{Check: c.name, Reason: display.Printable(err.Error())})
				break
			}
		}
	}
	return refusals, patience
}

// Preflight returns the refusals that an action would meet if it were needed in the observed state. It changes
// nothing.
func (c *Cluster) Preflight(ctx context.Context, o *etcd.Observation, request Request) []*Refusal {
	r := c.newRun(request)
	r.observation = o

	// The name of a maintenance action is also the kind of its steps.
	kinds := []string{r.Action}
	switch r.Action {
	case config.ActionRescue:
		kinds = []string{StepSnapshot}
		r.checks = []check{{name: "permission", test: checkPermission}, {name: "store", test: checkRescueDirectory}}
	case config.ActionSnapshot:
		kinds = []string{StepSnapshot}
		r.checks = []check{{name: "permission", test: checkPermission}, {name: "store", test: checkBackupStore}}
	case config.ActionRecoverSpace:
		kinds = []string{StepCompact, StepDefrag, StepDisarm}
	}

	recoveryPrunes := r.Action == config.ActionRecoverSpace && r.Settings.Actions.RecoverSpace.PruneEvents
	if recoveryPrunes || r.Action == config.ActionPruneEvents {
		r.checks = append(r.checks, check{name: "values", test: checkEventsReadable})
	}

	for _, m := range r.observation.HealthyVoters() {
		for _, kind := range kinds {
			s := memberStep(kind, m, "")
			s.tentative = kind != StepDefrag || r.observation.NoSpace()
			r.planned = append(r.planned, s)
		}
	}

	refusals, _ := r.runChecks(ctx, r.planned)
	return refusals
}

// CheckReachable returns a *Refusal unless the observation has a member list, and a member has responded or is known
// to be busy with a defragmentation.
func CheckReachable(o *etcd.Observation) error {
	switch {
	case slices.ContainsFunc(o.Members, isKnownToDefragment):
		return nil
	case len(o.Endpoints) > 0 && !o.AnyUp():
		return Refuse("unreachable", "%v", unreachableError(o.Endpoints[0]))
	case o.MemberListErr != nil:
		return Refuse("unreachable", "the member list is unknown: %v", o.MemberListErr)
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

// checkNoAlarm refuses maintenance under NOSPACE, when only a recovery may change the cluster.
func checkNoAlarm(_ context.Context, r *run, _ *Step) error {
	if r.observation.NoSpace() {
		return fmt.Errorf("etcd has raised the NOSPACE alarm, which %s alone does not end; run %s",
			r.Action, r.suggest(config.ActionRecoverSpace))
	}
	return nil
}

// checkNotDefragmenting refuses while any member may be defragmenting, even if another tool started that.
func checkNotDefragmenting(_ context.Context, r *run, _ *Step) error {
	for _, m := range r.observation.Members {
		switch {
		case isKnownToDefragment(m):
			return fmt.Errorf("%s is being defragmented", m.DisplayName())
		case m.Defragmenting():
			return fmt.Errorf("%s is not reporting its status, and its /metrics cannot be read to rule out a defragmentation",
				m.DisplayName())
		}
	}
	return nil
}

// checkCorruption refuses while the CORRUPT alarm is raised or the alarms are unknown. CORRUPT means that the
// members have different data, so any change may spread or hide the damage.
func checkCorruption(_ context.Context, r *run, _ *Step) error {
	if r.observation.HasAlarm(etcd.AlarmCorrupt) {
		return errors.New("the CORRUPT alarm is raised; find out which members have the correct data")
	}
	if err := r.observation.AlarmsErr; err != nil {
		return fmt.Errorf("the alarms are unknown: %w", err)
	}
	return nil
}

// checkAgreement refuses if members report different cluster IDs or member lists. Members without a leader do not
// count, because a member that is cut off cannot learn of changes.
func checkAgreement(_ context.Context, r *run, _ *Step) error {
	withLeader := *r.observation
	withLeader.Endpoints = slices.DeleteFunc(slices.Clone(withLeader.Endpoints), func(e etcd.EndpointState) bool {
		return e.Status.Leader == 0
	})

	if disagreements := withLeader.Disagreements(); len(disagreements) > 0 {
		return fmt.Errorf("the endpoints disagree: %s; check that all endpoints belong to the same cluster", disagreements[0])
	}
	return nil
}

// checkMembers refuses if a member has never started or has no endpoint, or if a learner is down.
func checkMembers(_ context.Context, r *run, _ *Step) error {
	for _, m := range r.observation.Members {
		switch {
		case !m.Started():
			return fmt.Errorf("member %s was added but has never started; start or remove it", m.DisplayName())
		case m.URL == "":
			return fmt.Errorf("no endpoint reaches member %s; add its client URL to the cluster's endpoints", m.DisplayName())
		case m.Learner && !m.Up():
			return fmt.Errorf("learner %s is not responding: %w; start or remove it", m.DisplayName(), m.StatusErr)
		}
	}
	return nil
}

// checkHealth refuses unless every voter serves a linearizable read and all voters agree on the leader.
func checkHealth(_ context.Context, r *run, _ *Step) error {
	for _, m := range r.observation.Voters() {
		switch {
		case m.Up() && m.Status.Leader == 0:
			return fmt.Errorf("voter %s has no leader; fix the cause first", m.DisplayName())
		case !isHealthy(m):
			return fmt.Errorf("voter %s failed the health check: %s; fix the cause first", m.DisplayName(), m.Healthy().Reason)
		}
	}

	if _, ok := r.observation.Leader(); !ok {
		return errors.New("the voters disagree on the leader")
	}
	return nil
}

// checkQuorum refuses unless a majority of the voters are healthy. It names the others, which a recovery skips.
func checkQuorum(_ context.Context, r *run, _ *Step) error {
	voters := r.observation.Voters()
	skipped := slices.DeleteFunc(slices.Clone(voters), isHealthy)
	needed := etcd.QuorumSize(len(voters))

	if len(voters)-len(skipped) < needed {
		return fmt.Errorf("a quorum of %d voters with a leader is needed, but %s cannot serve a linearizable read; "+
			"start the members that are down, or add their endpoints. Do not restart a running member before you have run %s",
			needed, describeMembers(skipped), r.suggest(config.ActionSnapshot))
	}

	skipped = slices.DeleteFunc(skipped, func(m etcd.MemberState) bool { return m.Defragmenting() })
	if len(skipped) > 0 {
		return warnf("members that are down or cut off are skipped, and may raise the alarm again when they return: %s",
			describeMembers(skipped))
	}
	return nil
}

// checkLag refuses while any member, including a learner, is far behind. Taking another member out of service could
// then cause more than a brief loss of quorum.
func checkLag(ctx context.Context, r *run, s *Step) error {
	const maxLag = 1000 // raft entries

	for _, m := range r.observation.ReachableMembers() {
		if entries := entriesBehind(r.observation, m); entries > maxLag {
			return fmt.Errorf("%s is %d raft entries behind (limit %d)", m.DisplayName(), entries, maxLag)
		}
	}

	if s.Kind == StepDefrag {
		return checkCaughtUp(ctx, r, s)
	}
	return nil
}

// checkCaughtUp refuses to defragment a member that is catching up. If it is applying a snapshot from the leader,
// some etcd versions corrupt the database (#20650).
func checkCaughtUp(_ context.Context, r *run, s *Step) error {
	const maxLag = 100 // even members that are queried at almost the same time differ by a few raft entries

	m := r.member(s.memberID)
	if !s.tentative && (!isHealthy(m) || entriesBehind(r.observation, m) > maxLag) {
		return fmt.Errorf("%s has not caught up with the leader", s.Member)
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

// checkNoneDied refuses while a member has not recovered from its defragmentation. Whatever killed it, such as a
// liveness probe or a memory limit, would kill the next member too. A manual run does not know about earlier runs,
// so it can only warn.
func checkNoneDied(_ context.Context, r *run, _ *Step) error {
	if id := r.cluster.state.Get(r.cluster.Config.Name).Unfinished; id != 0 {
		m := r.member(id)
		return fmt.Errorf("%s may have died during a defragmentation, so no other member is defragmented until it is healthy again; "+
			"start it, or risk the quorum with %s",
			m.DisplayName(), r.suggest(config.ActionRecoverSpace))
	}

	down := slices.DeleteFunc(r.observation.Voters(), func(m etcd.MemberState) bool { return m.Up() || m.Defragmenting() })
	if r.isManual() && len(down) > 0 {
		return warnf("if %s died during a defragmentation, defragmenting another member may kill that one too and lose the quorum",
			describeMembers(down))
	}
	return nil
}

// checkKnownIssues refuses if an etcd version is unsupported, or has a bug that can damage data in one of the planned
// steps and is not accepted. It names the bugs of all those steps at once.
func checkKnownIssues(_ context.Context, r *run, _ *Step) error {
	plans := func(kind string) bool {
		return slices.ContainsFunc(r.planned, func(s *Step) bool { return s.Kind == kind })
	}

	for _, m := range r.observation.ReachableMembers() {
		version, err := semver.NewVersion(m.Status.Version)
		if err != nil || version.LessThan(semver.Version{Major: 3, Minor: 4}) {
			return fmt.Errorf("etcd %.40q is not supported; upgrade to 3.4 or later", m.Status.Version)
		}

		var descriptions, numbers []string
		for _, issue := range etcd.KnownIssues(m.Status.Version) {
			affectsDefrag := issue.AffectsDefrag && !issue.WhileCatchingUp // see checkCaughtUp
			isDangerous := (affectsDefrag && plans(StepDefrag)) || (issue.AffectsCompaction && plans(StepCompact))
			if isDangerous && !slices.Contains(r.Settings.AcceptKnownIssues, issue.ID) {
				descriptions = append(descriptions, fmt.Sprintf("issue %s (%s)", issue.ID, issue.Description))
				numbers = append(numbers, issue.ID)
			}
		}

		if len(numbers) > 0 {
			return fmt.Errorf(`etcd %s has %s; upgrade, set accept_known_issues: ["%s"], or use --accept-known-issue=%s`,
				version, strings.Join(descriptions, " and "),
				strings.Join(numbers, `", "`), strings.Join(numbers, " --accept-known-issue="))
		}
	}
	return nil
}

// checkSameVersion refuses during an upgrade.
func checkSameVersion(_ context.Context, r *run, _ *Step) error {
	reachable := r.observation.ReachableMembers()
	for _, m := range reachable {
		if first := reachable[0]; m.Status.Version != first.Status.Version {
			return fmt.Errorf("%s runs etcd %s and %s runs %s; finish the upgrade",
				first.DisplayName(), first.Status.Version, m.DisplayName(), m.Status.Version)
		}
	}
	return nil
}

// checkNotRestored refuses a step whose revisions may now refer to other data.
func checkNotRestored(_ context.Context, r *run, s *Step) error {
	if !s.tentative && s.epoch != r.cluster.history.Epoch() {
		return errors.New("the cluster may have been restored, or the clock has jumped, so the run has to start again")
	}
	return nil
}

// checkVoterCount refuses to interrupt a member of a cluster that needs all its voters for a quorum.
func checkVoterCount(_ context.Context, r *run, _ *Step) error {
	if n := len(r.observation.Voters()); n < 3 && !r.Settings.AllowSmallCluster {
		return fmt.Errorf("the cluster has %s and would be unavailable during the defragmentation; "+
			"to allow the downtime, set allow_small_cluster: true or use --allow-small-cluster",
			english.Plural(n, "voter", ""))
	}
	return nil
}

// checkPermission refuses if the etcd user lacks the root role, which would make the run fail partway through.
func checkPermission(ctx context.Context, r *run, _ *Step) error {
	// HashKV requires the same role as Defragment and Snapshot. etcd checks the role first and then rejects the
	// future revision without hashing anything, so any other error can be ignored.
	if _, client, err := r.reader(); err == nil {
		if _, err := client.HashKV(ctx, math.MaxInt64); errors.Is(err, etcd.ErrPermissionDenied) {
			return fmt.Errorf("the etcd user needs the root role: %w", err)
		}
	}
	return nil
}

// checkDiskSpace refuses to defragment a member whose disk has no room for a copy of the data in use. A full disk
// would stop the member.
func checkDiskSpace(_ context.Context, r *run, s *Step) error {
	const copyFactor = 1.2 // the space to allow for the copy, as a multiple of the size in use

	m := r.member(s.memberID)
	dataDirs := r.cluster.Config.DataDirs
	if dataDirs[m.URL] == "" {
		unknown := slices.DeleteFunc(r.observation.Voters(), func(m etcd.MemberState) bool { return dataDirs[m.URL] != "" })
		return warnf("the free disk space of %s is unknown; a defragmentation needs %g times the size in use",
			describeMembers(unknown), copyFactor)
	}

	space, err := disk.Stat(dataDirs[m.URL])
	if err != nil {
		return warnf("the free disk space of %s is unknown: %s: %w", s.Member, dataDirs[m.URL], err)
	}

	need := walReserve(space)
	if !s.tentative {
		need += copyFactor * float64(m.Status.DBInUse)
	}
	if free := float64(space.FreeBytes); free < need || free == 0 {
		return fmt.Errorf("%s has %s free in %s, but a defragmentation needs at least %s; free some space or enlarge the disk",
			s.Member, display.Size(free), dataDirs[m.URL], display.Size(need))
	}
	return nil
}

// walReserve returns how many bytes must stay free for the write-ahead log: one-tenth of the volume, up to 1 GiB.
func walReserve(space disk.Space) float64 { return min(float64(space.TotalBytes)/10, 1<<30) }

// expectedPause estimates how long a defragmentation will block a member. isMeasured is false if there is no recent
// measurement, in which case the estimate assumes an ordinary disk.
func (r *run) expectedPause(m etcd.MemberState) (pause time.Duration, isMeasured bool) {
	const (
		maxMeasurementAge = 7 * 24 * time.Hour
		assumedRate       = 100e6    // bytes per second
		minSize           = 16 << 20 // below this many bytes, the time hardly depends on the size
	)

	size := float64(max(m.Status.DBInUse, minSize))
	last := r.cluster.state.Get(r.cluster.Config.Name).LastDefrag
	if time.Since(last.At) > maxMeasurementAge {
		return time.Duration(size / assumedRate * float64(time.Second)), false
	}

	growth := size / float64(max(last.Bytes, minSize))
	return max(time.Duration(growth*float64(last.Took)), r.longestPause), true
}

// describePause compares an expected pause with max_pause, and names the setting that would allow it.
func (r *run) describePause(s *Step, pause time.Duration) (estimate, remedy string) {
	sufficient := (pause + pause/5).Truncate(time.Second) + time.Second

	return fmt.Sprintf("defragmenting %s is expected to block it for %s, and max_pause is %s",
			s.Member, pause.Round(10*time.Millisecond), r.Settings.Actions.Defrag.MaxPause),
		fmt.Sprintf("To allow that, set max_pause: %s under actions.defrag, or use --max-pause=%[1]s", sufficient)
}

// checkMaxPause refuses to block a member for longer than max_pause. Without a measurement, it lets the first member
// provide one. Close to the quota it only warns, because NOSPACE would be worse.
func checkMaxPause(_ context.Context, r *run, s *Step) error {
	const urgentRatio = 0.8

	m := r.member(s.memberID)
	pause, isMeasured := r.expectedPause(m)
	if !isMeasured || pause <= r.Settings.Actions.Defrag.MaxPause {
		return nil
	}

	estimate, remedy := r.describePause(s, pause)
	if used, _ := m.QuotaUsedRatio(); used > urgentRatio {
		return warnf("%s, but the database is close to its quota", estimate)
	}
	return fmt.Errorf("%s. Kubernetes controllers whose API server uses this member give up their leadership after 10s. %s",
		estimate, remedy)
}

// checkSurvivablePause warns about a long pause. It refuses only if a liveness probe might kill a member that is
// needed for the quorum.
func checkSurvivablePause(_ context.Context, r *run, s *Step) error {
	const maxSurvivablePause = 75 * time.Second // kubeadm's liveness probe kills etcd after 80 seconds

	pause, _ := r.expectedPause(r.member(s.memberID))
	if s.tentative || pause <= r.Settings.Actions.Defrag.MaxPause {
		return nil
	}

	estimate, remedy := r.describePause(s, pause)
	neededForQuorum := len(r.observation.HealthyVoters()) <= etcd.QuorumSize(len(r.observation.Voters()))
	if pause > maxSurvivablePause && neededForQuorum {
		return fmt.Errorf("%s. A liveness probe may kill the member, and the cluster would then lose its quorum. %s", estimate, remedy)
	}
	return warnf("%s", estimate)
}

// checkRoomToDisarm requires every database that is not skipped to be well below the lowest quota. If a database is
// just below the quota or the quota is unknown, a manual run gets a warning instead.
func checkRoomToDisarm(_ context.Context, r *run, s *Step) error {
	members := slices.DeleteFunc(r.observation.ReachableMembers(), func(m etcd.MemberState) bool { return !isHealthy(m) })
	quota := r.observation.LowestQuota()

	var risk error
	if slices.ContainsFunc(members, func(m etcd.MemberState) bool { return m.Quota == 0 }) {
		risk = errors.New("the quota of a member is unknown, so the next write may raise the alarm again; " +
			"set metrics_urls if it serves /metrics at another URL")
	}

	for _, m := range members {
		if s.tentative || quota == 0 || !r.isFull(m.Status.DBSize) {
			continue
		}

		advice := "to reclaim space, run " + r.suggest(config.ActionRecoverSpace)
		if m.Learner {
			advice = "etcd does not defragment learners, so stop or remove it"
		}
		risk = fmt.Errorf("the database of %s takes up %d%% of the quota of %s, so the alarm would soon return; %s",
			m.DisplayName(), 100*m.Status.DBSize/quota, display.Size(quota), advice)

		if m.Status.DBSize >= quota {
			return risk
		}
	}

	if risk != nil && r.isManual() {
		return warning{risk}
	}
	return risk
}
