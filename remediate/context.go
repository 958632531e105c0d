// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

// RunContext holds the mutable state of one run: its cluster, its policy, and the newest observation.
type RunContext struct {
	ClusterName   string
	EndpointsHash string            // hash of the endpoints; changes if the name is reused for another cluster
	DataDirs      map[string]string // data directories on this host, by client URL
	Backups       []*backup.Store
	Client        ClusterClient
	History       History
	// DefaultRescueDirectory receives rescue snapshots if no backup store is writable. It is optional.
	DefaultRescueDirectory string

	Policy      config.Policy
	Run         *Run
	Outage      bool              // the run is a recovery from NOSPACE or a rescue, rather than maintenance
	Observation *etcd.Observation // the newest observation
	Ledger      Ledger
	Now         func() time.Time

	// CheckStillAllowed returns an error if a long-running step must stop, for example because the remediator has
	// been paused.
	CheckStillAllowed func(ctx context.Context, s *Step) error
	// ReportProgress tells the operator what the run is doing.
	ReportProgress func(format string, args ...any)
}

// Observe replaces c.Observation with a new observation.
func (c *RunContext) Observe(ctx context.Context) { c.Observation = c.Client.Observe(ctx) }

// KeyReader returns an API that reads keys from the member at url.
func (c *RunContext) KeyReader(url string) keyspace.API { return memberKeys{live: c.Client, url: url} }

// memberKeys implements keyspace.API for one member.
type memberKeys struct {
	live ClusterClient
	url  string
}

func (k memberKeys) Range(ctx context.Context, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	return k.live.Range(ctx, k.url, q)
}

// AlarmChanged reports whether the NOSPACE alarm has been raised or disarmed since the run was planned.
// It is false if the alarms are unknown or the action cannot disarm the alarm.
func (c *RunContext) AlarmChanged() bool {
	alarmsKnown := c.Observation.AlarmsErr == nil
	if !c.Policy.CanClearNoSpace() || !alarmsKnown {
		return false
	}
	return c.Observation.NoSpace() != c.Outage
}

// AlarmSteps returns the steps that this run and earlier runs have started during the current NOSPACE alarm,
// oldest first.
func (c *RunContext) AlarmSteps() []*Step {
	lastWritable := c.History.LastWritable()

	steps := slices.Clone(c.Run.Steps)
	for _, r := range c.Ledger.Runs {
		isRecovery := r.HasStartedChanges() && r.Outage() && !r.IsRescue()
		isEarlierRun := r.Cluster == c.ClusterName && r.ID != c.Run.ID
		if !isEarlierRun || !isRecovery {
			continue
		}

		// The ledger is sorted newest first, so once a run belongs to an earlier alarm, all remaining runs do
		// too.
		earlierAlarm := r.LastSuccessfulStep(StepDisarm) != nil || r.StartedAt.Before(lastWritable)
		if earlierAlarm {
			break
		}
		steps = slices.Concat(r.Steps, steps)
	}
	return steps
}

// Fingerprint summarizes an observation in a string that changes when a failed recovery is worth retrying. It
// covers the revision and each reachable member's quota, raft term, and whether its database is small enough to
// disarm the alarm.
func Fingerprint(o *etcd.Observation) string {
	parts := []any{o.Revision()}
	for _, m := range o.ReachableMembers() {
		used, _ := m.QuotaUsedRatio()
		parts = append(parts, m.ID, m.Quota, m.Status.RaftTerm, used < DisarmThresholdRatio)
	}
	return fmt.Sprint(parts...)
}

// ClusterClient sends requests to a cluster. The caller chooses the endpoint. A request for a specific member
// returns etcd.ErrOtherMember if a different member responds at url, as can happen behind a load balancer.
type ClusterClient interface {
	// Observe queries every endpoint without adding entries to the raft log.
	Observe(ctx context.Context) *etcd.Observation
	// Compacted returns the revision of the last compaction, or 0 if there was none.
	Compacted(ctx context.Context, m etcd.MemberState) (int64, error)
	// Range reads keys from the member at url.
	Range(ctx context.Context, url string, q etcd.RangeRequest) (etcd.RangeResponse, error)

	// CheckDefragmentPermission returns etcd.ErrPermissionDenied if the etcd user lacks the root role.
	CheckDefragmentPermission(ctx context.Context, url string) error
	// Defragment defragments a member, which serves no requests in the meantime. Canceling ctx does not
	// stop the defragmentation.
	Defragment(ctx context.Context, url string, member uint64) error
	// MoveLeader asks the leader at url to transfer leadership to the target member.
	MoveLeader(ctx context.Context, url string, leader, target uint64) error
	// Compact compacts the keyspace and waits up to 10 seconds for the member to finish.
	Compact(ctx context.Context, url string, member uint64, revision int64) error
	// Delete deletes, in one transaction, those keys whose mod revision is unchanged. deleted[i] reports
	// whether keys[i] was deleted, and revision is the transaction's revision, or 0 if nothing was deleted.
	Delete(ctx context.Context, url string, keys []etcd.KeyValue) (deleted []bool, revision int64, err error)
	// Disarm clears the NOSPACE alarm of one member, which need not be the member at url.
	Disarm(ctx context.Context, url string, member uint64) error
	// TryWrite checks that the cluster accepts writes by granting and revoking a lease. No key is changed.
	TryWrite(ctx context.Context, url string) error
	// Snapshot writes the member's database to w, followed by its SHA-256 checksum.
	Snapshot(ctx context.Context, url string, member uint64, w io.Writer) error
}

// History gives access to this process's past observations of a cluster.
type History interface {
	// StableSince returns the time since which the leader, term, members, and versions have been unchanged, along
	// with a description of the last change. since is zero if the cluster is currently unstable or has not
	// been observed for 30 seconds.
	StableSince() (since time.Time, last string)
	// Latest returns the newest periodic observation, or an empty one if there has been none.
	Latest() *etcd.Observation
	// LastWritable returns when the cluster was last observed without the NOSPACE alarm, or the zero time.
	LastWritable() time.Time
	// LastActivity returns when a client last appeared to compact, defragment, or delete many keys.
	LastActivity() time.Time
	// TermSince returns when the current raft term was first observed, or the zero time.
	TermSince() time.Time
	// DescribeChange describes how o differs from the last observation. It returns "" if nothing has changed
	// unexpectedly or if o is unusable.
	DescribeChange(o *etcd.Observation) string
	// ExpectLeader announces that this process is transferring leadership to a member so that the leader
	// change does not count as instability.
	ExpectLeader(member uint64)
	// BeginMaintenance announces that this process is working on a member, for example defragmenting it. Until 30
	// seconds after done is called, the cluster does not count as unstable if that member is unresponsive.
	BeginMaintenance(member uint64) (done func())
	// RevisionAt returns the highest revision that is known to have existed at t. ok is false if there
	// is no sample that old or if the samples cannot be trusted.
	RevisionAt(t time.Time) (revision int64, ok bool)
	// FirstSample returns the oldest revision sample. ok is false if there is none or if it cannot be trusted.
	FirstSample() (at time.Time, revision int64, ok bool)
}
