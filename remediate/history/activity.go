// SPDX-License-Identifier: Apache-2.0

package history

import (
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxIdleRevisions is how much a full cluster's revision may grow between two observations when no client
// is deleting keys. It is not 0 because expiring leases also add revisions.
const maxIdleRevisions = 20

// activity is the part of the history that a recovery from NOSPACE needs.
type activity struct {
	latest       *etcd.Observation
	lastWritable time.Time // time of the last observation without the NOSPACE alarm
	lastBusy     time.Time // time of the last observation for which isBusy was true
	term         uint64    // current raft term
	termSince    time.Time // when that term was first observed
}

func (a *activity) add(o *etcd.Observation) {
	if o.AlarmsErr == nil && !o.NoSpace() {
		a.lastWritable = o.At
	}
	if isBusy(a.latest, o) {
		a.lastBusy = o.At
	}
	if m, ok := o.MemberForReads(); ok && m.Status.RaftTerm != a.term {
		a.term = m.Status.RaftTerm
		a.termSince = o.At
	}

	a.latest = o
}

// isBusy reports whether, between two observations, the cluster was compacted or defragmented or had many
// keys deleted.
func isBusy(before, now *etcd.Observation) bool {
	for _, m := range now.ReachableMembers() {
		was, _ := before.Member(m.ID)
		noise := m.Status.DBSize / 100 // ignore changes of up to 1%
		compacted := m.Status.DBInUse < was.Status.DBInUse-noise
		defragmented := m.Status.DBSize < was.Status.DBSize-noise || was.Defragmenting()
		if compacted || defragmented {
			return true
		}
	}

	return now.Revision() > before.Revision()+maxIdleRevisions
}

func (h *History) currentActivity() activity {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.activity
}

// Latest implements remediate.History.
func (h *History) Latest() *etcd.Observation { return h.currentActivity().latest }

// LastWritable implements remediate.History.
func (h *History) LastWritable() time.Time { return h.currentActivity().lastWritable }

// LastActivity implements remediate.History.
func (h *History) LastActivity() time.Time { return h.currentActivity().lastBusy }

// TermSince implements remediate.History.
func (h *History) TermSince() time.Time { return h.currentActivity().termSince }
