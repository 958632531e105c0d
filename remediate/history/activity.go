// SPDX-License-Identifier: Apache-2.0

package history

import (
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// busyRevisions between two observations show that somebody is deleting keys. Under NOSPACE,
// expiring leases add a few revisions, too.
const busyRevisions = 20

// activity is what a recovery from NOSPACE needs to know of the past.
type activity struct {
	latest    *etcd.Observation
	writable  time.Time
	busy      time.Time
	term      uint64
	termSince time.Time
}

func (a *activity) add(o *etcd.Observation) {
	if o.AlarmsErr == nil && !o.NoSpace() {
		a.writable = o.At
	}
	if isBusy(a.latest, o) {
		a.busy = o.At
	}
	if m, ok := o.Reader(); ok && m.Status.RaftTerm != a.term {
		a.term = m.Status.RaftTerm
		a.termSince = o.At
	}

	a.latest = o
}

// isBusy reports whether somebody has visibly worked on the databases between two observations.
func isBusy(before, now *etcd.Observation) bool {
	for _, m := range now.Reachable() {
		was, _ := before.Member(m.ID)
		noise := m.Status.DBSize / 100
		compacted := m.Status.DBInUse < was.Status.DBInUse-noise
		defragmented := m.Status.DBSize < was.Status.DBSize-noise || was.Defragmenting()
		if compacted || defragmented {
			return true
		}
	}
	return now.Revision() > before.Revision()+busyRevisions
}

func (h *History) currentActivity() activity {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.activity
}

// Latest implements remediate.History.
func (h *History) Latest() *etcd.Observation { return h.currentActivity().latest }

// LastWritable implements remediate.History.
func (h *History) LastWritable() time.Time { return h.currentActivity().writable }

// LastActivity implements remediate.History.
func (h *History) LastActivity() time.Time { return h.currentActivity().busy }

// TermSince implements remediate.History.
func (h *History) TermSince() time.Time { return h.currentActivity().termSince }
