// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/prometheus/common/model"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/events"
)

// minVoters is the size of the smallest cluster that keeps quorum while one voter is out of service.
const minVoters = 3

// checkVoterCount refuses to interrupt a member or transfer leadership in a cluster with fewer than three
// voters, which would be unavailable during the step, unless allow_small_cluster is set.
func checkVoterCount(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if n := len(c.Observation.Voters()); n < minVoters && !c.Policy.AllowSmallCluster {
		return remediate.Refuse(
			"the cluster has %s and would be unavailable during this step; "+
				"to allow the downtime, set allow_small_cluster: true or use --allow-small-cluster",
			english.Plural(n, "voter", ""))
	}
	return nil
}

// checkPermission refuses if the etcd user lacks the root role, which would make the run fail partway through.
// It applies only before the first step and never to a rescue snapshot.
func checkPermission(ctx context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	m, ok := c.Observation.MemberForReads()
	started := len(c.Run.Steps) > 0
	if !ok || started || c.NeedsRescue() {
		return nil
	}

	if err := c.Client.CheckDefragmentPermission(ctx, m.URL); err != nil {
		return remediate.Refuse("the etcd user needs the root role (etcdctl user grant-role USER root): %v", err)
	}
	return nil
}

// checkQueries refuses unless each of the policy's PromQL expressions returns at least one series.
func (o Options) checkQueries(ctx context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	for _, q := range c.Policy.RequireQueries {
		result, err := o.evaluate(ctx, q)
		if err != nil {
			return err
		}
		if len(result) == 0 {
			return remediate.Refuse("query %s returns nothing; fix the cause, change require_queries, or use --ignore-queries", q)
		}
	}
	return nil
}

// queryTimeout limits each PromQL query.
const queryTimeout = 10 * time.Second

func (o Options) evaluate(ctx context.Context, query string) (model.Vector, error) {
	if o.Query == nil {
		return nil, errors.New("require_queries needs remediation.prometheus.url to be set")
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	result, err := o.Query(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("query %s: %w", query, err)
	}
	return result, nil
}

// checkQuota refuses steps after which the database would soon be full again.
func checkQuota(_ context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if s.Action == remediate.StepDisarm {
		return checkDisarm(c, s)
	}

	// Only the defrag action is refused here. For a recovery, the quota is checked at the disarm step instead.
	if s.MemberID == "" || c.Policy.Action != config.ActionDefrag {
		return nil
	}

	m, err := targetMember(c, s)
	if err != nil {
		return err
	}

	used := float64(m.Status.DBInUse)
	nearQuota := m.Quota > 0 && used > remediate.DisarmThresholdRatio*float64(m.Quota)
	if nearQuota {
		return remediate.Refuse("%s uses %s of its quota of %s, and defragmenting will not change that; delete keys or raise the quota",
			m.DisplayName(), display.Size(used), display.Size(float64(m.Quota)))
	}
	return nil
}

// checkDisarm requires every reachable database to be well below the lowest quota. If a database is just below
// the quota or the quota is unknown, a manual run gets a warning instead of a refusal.
func checkDisarm(c *remediate.RunContext, s *remediate.Step) error {
	reachable := c.Observation.ReachableMembers()

	var warning error
	quotaUnknown := slices.ContainsFunc(reachable, func(m etcd.MemberState) bool { return m.Quota == 0 })
	if quotaUnknown {
		if !c.Run.Manual() {
			return remediate.Refuse("the quota of a member is unknown; set metrics_urls if it serves /metrics at another URL")
		}
		warning = remediate.Warn("the quota is unknown for at least one member, so the next write may raise the alarm again")
	}

	quota := c.Observation.LowestQuota()
	if quota == 0 {
		return warning
	}

	for _, m := range reachable {
		if m.Status.DBSize <= 0 {
			return fmt.Errorf("the database size of %s is unknown", m.DisplayName())
		}

		// For a tentative step, the current size does not matter, because earlier steps will reduce it.
		usedRatio := float64(m.Status.DBSize) / float64(quota)
		if usedRatio < remediate.DisarmThresholdRatio || s.Tentative {
			continue
		}

		problem := fmt.Sprintf("the database of %s is %s, which is at least %g%% of the quota of %s",
			m.DisplayName(), display.Size(m.Status.DBSize), 100*remediate.DisarmThresholdRatio, display.Size(quota))
		if usedRatio >= 1 || !c.Run.Manual() {
			return remediate.Refuse("%s; %s", problem, fullDatabaseAdvice(m))
		}
		warning = remediate.Warn("%s, so the alarm may soon be raised again; %s", problem, fullDatabaseAdvice(m))
	}
	return warning
}

// fullDatabaseAdvice tells the operator what to do about a member whose database is too large.
func fullDatabaseAdvice(m etcd.MemberState) string {
	if m.Learner {
		return "etcd does not defragment learners, so stop the learner or run etcdctl member remove " + etcd.FormatID(m.ID)
	}
	return "to reclaim space, run `etcd_remediator run recover_space`"
}

const (
	// maxSurvivablePause is the longest pause that a member is assumed to survive. kubeadm's liveness probe
	// kills etcd after 80 seconds.
	maxSurvivablePause = 75 * time.Second
	// assumedDefragRate is the rate, in bytes per second, that is assumed until the run has measured one.
	assumedDefragRate = 100e6
	// minMeasuredSize is the smallest database size, in bytes, that yields a meaningful defragmentation rate.
	minMeasuredSize = 16 << 20
)

// slowestDefragRate returns the rate of the run's slowest defragmentation, in bytes per second, along with the
// member on which it was measured. The rate is 0 if the run has no measurement yet.
func slowestDefragRate(run *remediate.Run) (rate float64, member string) {
	for _, s := range run.Steps {
		if s.Action != remediate.StepDefrag || !s.Succeeded() {
			continue
		}
		seconds := s.FinishedAt.Sub(s.StartedAt).Seconds()
		if seconds <= 0 || s.AfterBytes < minMeasuredSize {
			continue
		}

		if measured := float64(s.AfterBytes) / seconds; rate == 0 || measured < rate {
			rate = measured
			member = s.Member
		}
	}
	return rate, member
}

// expectedDefragRate returns the expected rate of the next defragmentation, in bytes per second, along with a
// description of the rate and its source, such as "an assumed 95 MiB/s".
func expectedDefragRate(run *remediate.Run) (rate float64, text string) {
	if measured, member := slowestDefragRate(run); measured != 0 {
		return measured, fmt.Sprintf("%s/s, as measured on %s", display.Size(measured), member)
	}
	return assumedDefragRate, fmt.Sprintf("an assumed %s/s", display.Size(float64(assumedDefragRate)))
}

// checkMaxPause refuses to defragment a member that would be unresponsive for longer than max_pause. During an
// outage, it only warns, unless a liveness probe might kill a member that is needed for quorum.
func checkMaxPause(_ context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if s.Tentative {
		return nil
	}
	m, err := targetMember(c, s)
	if err != nil {
		return err
	}

	rate, rateText := expectedDefragRate(c.Run)
	seconds := float64(m.Status.DBInUse) / rate
	if seconds <= c.Policy.Defrag.MaxPause.Seconds() {
		return nil
	}

	estimate := fmt.Sprintf("defragmenting %s would block it for about %.0fs (%s at %s), and max_pause is %s",
		m.DisplayName(), seconds, display.Size(m.Status.DBInUse), rateText, c.Policy.Defrag.MaxPause)
	mayBeKilled := seconds > maxSurvivablePause.Seconds()
	neededForQuorum := len(c.Observation.HealthyVoters()) <= etcd.QuorumSize(len(c.Observation.Voters()))

	switch {
	case !c.Outage:
		return remediate.Refuse("%s. Kubernetes controllers whose API server uses this member can lose their leader election "+
			"after 10s, and kubeadm's liveness probe kills etcd after 80s. "+
			"To allow a longer pause, raise max_pause or use --max-pause",
			estimate)
	case mayBeKilled && neededForQuorum:
		return remediate.Refuse("%s. A liveness probe may kill the member, and the cluster would then lose its quorum. "+
			"To allow a longer pause, raise max_pause or use --max-pause",
			estimate)
	default:
		return remediate.Warn("%s", estimate)
	}
}

// checkEncryption refuses a plan if every value on the first page of events is encrypted at rest and the policy
// does not accept such values. The check only serves to fail early; the step that deletes events examines every value.
func checkEncryption(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	m, ok := c.Observation.MemberForReads()
	if !s.Tentative || !ok {
		return nil
	}

	prefix, err := events.FindPrefix(ctx, c.KeyReader(m.URL), c.Policy)
	if err != nil {
		return err
	}

	cursor := events.NewCursor(prefix, 0)
	keys, err := cursor.Next(ctx, c.KeyReader(m.URL))
	if err != nil || len(keys) == 0 {
		return err
	}

	filter := events.Filter{Prefix: prefix, AcceptOpaque: c.Policy.PruneEvents.AcceptOpaqueValues}
	for _, kv := range keys {
		if class, _ := filter.Classify(kv); class != events.Encrypted {
			return nil
		}
	}
	return remediate.Refuse("the values under %s are encrypted at rest; %s", prefix, events.EncryptedHelp)
}

// checkRecentSnapshot refuses to delete keys without a recent verified snapshot.
func checkRecentSnapshot(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	maxAge := c.Policy.RequireSnapshot
	if maxAge == 0 { // no snapshot is required
		return nil
	}

	willTakeSnapshot := s.Tentative && c.SnapshotStore() != nil
	tookSnapshot := c.Run.LastSuccessfulStep(remediate.StepSnapshot) != nil
	if willTakeSnapshot || tookSnapshot {
		return nil
	}

	// Do not delay a recovery by verifying snapshots in advance. Verification can take minutes, and the
	// recovery may finish without deleting anything.
	planningRecovery := s.Tentative && c.Outage && c.Observation.NoSpace()
	if planningRecovery {
		return remediate.Warn("require_snapshot needs a verified snapshot from the last %s, but no snapshot directory is configured",
			maxAge)
	}

	if why := c.WhyNoSnapshot(ctx); why != "" {
		return remediate.Refuse("no verified snapshot from the last %s (require_snapshot): %s. "+
			"Take a snapshot, configure a snapshot directory (the backups section or --backup.path), "+
			"or use --require-snapshot=off",
			maxAge, why)
	}
	return nil
}

// checkSnapshotStore refuses to write a snapshot that its store would ignore or that would fill the disk.
func checkSnapshotStore(_ context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if c.IsRescue() && c.RescueDirectory() != "" {
		return checkRescueDirectory(c, s)
	}

	destination := c.SnapshotStore()
	if destination == nil {
		return remediate.Refuse("cluster %s has no backup store whose path is a directory; "+
			"add one to the backups section or use --backup.path",
			c.ClusterName)
	}
	settings := destination.Config
	dir := settings.Directory()

	if matches, _ := path.Match(path.Clean(settings.Pattern), c.SnapshotName()); !matches {
		return remediate.Refuse("store %s would ignore files named %s-TIME.db because its pattern is %q",
			settings.Name, c.ClusterName, settings.Pattern)
	}
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return remediate.Refuse("cannot write a snapshot to %s: %v", dir, err)
	}

	free, _, err := diskSpace(dir)
	if err != nil {
		return err
	}

	// Require twice the database size so that the snapshot does not fill the disk.
	if need := 2 * float64(s.BeforeBytes); free < need {
		return remediate.Refuse("%s has %s free, but a snapshot of %s needs %s",
			dir, display.Size(free), s.Member, display.Size(need))
	}
	return nil
}

// twoWALFiles is the size of two write-ahead log files, in bytes.
const twoWALFiles = 128e6

// checkRescueDirectory refuses unless the snapshot leaves enough room for a survivor that shares the disk. The
// survivor needs space for its write-ahead log and for any database that a new leader sends it.
func checkRescueDirectory(c *remediate.RunContext, s *remediate.Step) error {
	dir := c.RescueDirectory()
	existing := remediate.ExistingAncestor(dir)
	if err := unix.Access(existing, unix.W_OK); err != nil {
		return remediate.Refuse("cannot write a rescue snapshot to %s: %v", dir, err)
	}

	size := s.BeforeBytes
	if s.Tentative { // the step has no size yet, so assume the largest database
		for _, m := range c.Observation.ReachableMembers() {
			size = max(size, m.Status.DBSize)
		}
	}

	free, volume, err := diskSpace(existing)
	if err != nil {
		return err
	}

	// The size counts twice: once for the snapshot and once for a database sent by a new leader.
	if need := 2*float64(size) + min(walReserve(volume), twoWALFiles); free < need {
		return remediate.Refuse("%s has %s free, but a rescue snapshot of %s needs %s to avoid filling the disk; "+
			"free some space or run `etcd_remediator run snapshot --backup.path=DIR`",
			dir, display.Size(free), display.Size(size), display.Size(need))
	}
	return nil
}
