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

// RunContext is the mutable context of one run: its cluster, its policy and the newest observation.
type RunContext struct {
	Name     string
	Address  string            // a hash of the endpoints: it changes if the name is given to another etcd
	DataDirs map[string]string // data directories on this host, by client URL
	Backups  []*backup.Store
	Live     Live
	History  History
	// DefaultRescueDirectory takes the rescue snapshots that no store takes; empty: there is none.
	DefaultRescueDirectory string

	Policy config.Policy
	Run    *Run
	Outage bool              // the rules for NOSPACE or a rescue apply instead of those for maintenance
	Seen   *etcd.Observation // the newest observation
	Ledger Ledger
	Now    func() time.Time

	// StillAllowed returns an error if a long step must stop, for example after a pause.
	StillAllowed func(ctx context.Context, s *Step) error
	// Progress shows a person what the run is doing.
	Progress func(format string, args ...any)
}

// Observe replaces c.Seen with a new observation.
func (c *RunContext) Observe(ctx context.Context) { c.Seen = c.Live.Observe(ctx) }

// Keys returns the keys as the member at url has them.
func (c *RunContext) Keys(url string) keyspace.API { return memberKeys{c.Live, url} }

type memberKeys struct {
	live Live
	url  string
}

func (k memberKeys) Range(ctx context.Context, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	return k.live.Range(ctx, k.url, q)
}

// RulesChanged reports whether the NOSPACE alarm has been raised or disarmed since a run that can
// end it was planned.
func (c *RunContext) RulesChanged() bool {
	return c.Policy.EndsOutage() && c.Seen.AlarmsErr == nil && c.Seen.NoSpace() != c.Outage
}

// AlarmSteps returns the steps that this run and earlier ones have started during the current
// NOSPACE alarm, oldest first.
func (c *RunContext) AlarmSteps() []*Step {
	writable := c.History.LastWritable()

	steps := slices.Clone(c.Run.Steps)
	for _, r := range c.Ledger.Runs {
		isRecovery := r.Applied() && r.Outage() && !r.Rescues()
		if r.Cluster != c.Name || r.ID == c.Run.ID || !isRecovery {
			continue
		}
		if r.Last(StepDisarm) != nil || r.StartedAt.Before(writable) {
			break
		}
		steps = slices.Concat(r.Steps, steps)
	}
	return steps
}

// Fingerprint changes when a recovery that could not help is worth another attempt: keys were
// deleted, or members were restarted, defragmented or given another quota.
func Fingerprint(o *etcd.Observation) string {
	parts := []any{o.Revision()}
	for _, m := range o.Reachable() {
		used, _ := m.QuotaUsed()
		parts = append(parts, m.ID, m.Quota, m.Status.RaftTerm, used < DisarmBelow)
	}
	return fmt.Sprint(parts...)
}

// Live sends requests to a cluster. The caller chooses the endpoint. Requests for a certain
// member return etcd.ErrOtherMember if another one answers at url, as behind a load balancer.
type Live interface {
	// Observe asks every endpoint. It writes no raft entry.
	Observe(ctx context.Context) *etcd.Observation
	// Compacted returns the revision of the last compaction, 0 if there was none.
	Compacted(ctx context.Context, m etcd.MemberState) (int64, error)
	Range(ctx context.Context, url string, q etcd.RangeRequest) (etcd.RangeResponse, error)

	// MayDefragment returns etcd.ErrPermissionDenied if the user of etcd may not send the requests below.
	MayDefragment(ctx context.Context, url string) error
	// Defragment blocks the member. If ctx ends, the member continues nevertheless.
	Defragment(ctx context.Context, url string, member uint64) error
	// MoveLeader asks the leader at url to transfer the leadership to the member target.
	MoveLeader(ctx context.Context, url string, leader, target uint64) error
	// Compact compacts the cluster, and waits up to 10 s until the member has finished.
	Compact(ctx context.Context, url string, member uint64, revision int64) error
	// Delete deletes the keys that still have the given mod revision, in one transaction.
	// deleted[i] says whether it deleted keys[i]; revision is that of the deletes.
	Delete(ctx context.Context, url string, keys []etcd.KeyValue) (deleted []bool, revision int64, err error)
	// Disarm clears the alarm NOSPACE of one member.
	Disarm(ctx context.Context, url string, member uint64) error
	// TryWrite checks that the cluster accepts writes. It grants and revokes a lease, and
	// changes no key.
	TryWrite(ctx context.Context, url string) error
	// Snapshot writes the member's database and its sha256 to w.
	Snapshot(ctx context.Context, url string, member uint64, w io.Writer) error
}

// History is what this process has observed of a cluster since it started.
type History interface {
	// Stable returns since when leader, term, members and versions have not changed, and the
	// last change. The time is zero if the cluster is not stable now, or was not observed for 30 s.
	Stable() (since time.Time, last string)
	// Latest returns the newest periodic observation. Before the first one it is empty.
	Latest() *etcd.Observation
	// LastWritable returns when the cluster was last observed without the NOSPACE alarm; zero: never.
	LastWritable() time.Time
	// LastActivity returns when somebody last seemed to compact, defragment or delete many keys.
	LastActivity() time.Time
	// TermSince returns when the current raft term was first observed; zero: never.
	TermSince() time.Time
	// Changed describes what has changed since the last observation; empty: nothing.
	Changed(o *etcd.Observation) string
	// ExpectLeader says that this process is moving the leadership to a member, so that the
	// change does not make the cluster unstable.
	ExpectLeader(member uint64)
	// Maintain says that this process is working on a member, such as a defragmentation. The
	// member need not answer until 30 s after the call of done.
	Maintain(member uint64) (done func())
	// RevisionAt returns the highest revision that is known to be as old as t or older; false if
	// there is no sample from that time.
	RevisionAt(t time.Time) (revision int64, ok bool)
	// FirstSample returns the oldest sample of a revision; false if there is none.
	FirstSample() (at time.Time, revision int64, ok bool)
}
