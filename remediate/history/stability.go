// SPDX-License-Identifier: Apache-2.0

package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	moveTime = time.Minute      // for an expected change of the leader
	restTime = 30 * time.Second // for a member to answer after maintenance
)

// view is what the history needs of an observation.
type view struct {
	problem      string // why it shows nothing
	clusterID    uint64
	members      string // equal for equal member lists
	names        map[uint64]string
	versions     map[uint64]string // of the members that answer
	silent       []uint64          // voters that do not answer
	quorum       bool              // most voters answer
	leader, term uint64            // 0 if the voters that answer disagree

	// Of the voters that answer: the lowest and the highest revision, the highest index in the
	// raft log, the lowest applied one, and the earliest start of a process, by our clock.
	lowest, highest int64
	index, applied  uint64
	started         time.Time // zero if unknown
}

func newView(o *etcd.Observation) view {
	switch {
	case o == nil:
		return view{problem: "the cluster was not observed"}
	case o.ListErr != nil:
		return view{problem: o.ListErr.Error()}
	case len(o.Voters()) == 0:
		return view{problem: "the member list has no voters"}
	}
	v := view{clusterID: o.ClusterID, names: map[uint64]string{}, versions: map[uint64]string{}}
	list, answers := etcd.MemberList{}, 0
	for _, m := range o.Members {
		list.Members = append(list.Members, m.Member)
		v.names[m.ID] = m.Label()
		if m.Up() {
			v.versions[m.ID] = m.Status.Version
		}
		if m.Learner {
			continue
		}
		if !m.Up() {
			v.silent = append(v.silent, m.ID)
			continue
		}
		s := m.Status
		if answers++; answers == 1 {
			v.leader, v.term, v.lowest, v.applied = s.Leader, s.RaftTerm, s.Revision, s.RaftAppliedIndex
		}
		if s.Leader != v.leader || s.RaftTerm != v.term {
			v.leader, v.term = 0, 0
		}
		v.lowest, v.highest = min(v.lowest, s.Revision), max(v.highest, s.Revision)
		v.index, v.applied = max(v.index, s.RaftIndex), min(v.applied, s.RaftAppliedIndex)
		if m.ProcessErr == nil && !m.Process.Started.IsZero() {
			if at := m.Process.Started.Add(-m.Process.SkewMin); v.started.IsZero() || at.Before(v.started) {
				v.started = at
			}
		}
	}
	v.members, v.quorum = list.Fingerprint(), answers >= etcd.QuorumSize(len(o.Voters()))
	if all := o.Disagreements(); len(all) > 0 && v.leader != 0 { // without a leader, some cannot report members
		v.problem = all[0]
	}
	return v
}

// stability knows since when nothing has changed.
type stability struct {
	last  *view // the last good one
	seen  clocks
	since *clocks // nil: not stable
	event string  // the last change
	at    clocks

	expected   uint64 // the leader that this process asked for
	expectedAt clocks
	maintained map[uint64]*clocks // when the maintenance of a member ended; nil: not yet
}

// add compares an observation with the one before. It returns a change that is new.
func (s *stability) add(v view, now clocks) (change string) {
	if now.since(s.expectedAt) > moveTime {
		s.expected = 0
	}
	if gap := now.since(s.seen); s.since != nil && gap > maxGap {
		change = s.end(fmt.Sprintf("the cluster was not observed for %s", gap.Round(time.Second)), now)
	}
	i := slices.IndexFunc(v.silent, func(id uint64) bool { return !s.mayBeSilent(id, now) })
	switch {
	case v.problem != "":
		return s.end(v.problem, now)
	case i >= 0:
		return s.end(v.names[v.silent[i]]+" did not respond", now)
	case v.highest == 0 && len(v.silent) > 0 && s.last != nil: // the only voter is being defragmented
		s.seen = now
		return change
	case v.leader == 0 && s.expected != 0:
		return change
	case v.leader == 0:
		return s.end("the voters had no common leader", now)
	}
	different := s.change(&v)
	switch {
	case s.last == nil:
		s.event, s.at, s.since = "first observation", now, &now
	case s.since == nil:
		s.since = &now
	case different != "":
		change, s.event, s.at, s.since = different, different, now, &now
	}
	if s.last != nil {
		if v.leader != s.last.leader || v.term != s.last.term {
			s.expected = 0
		}
		for id, version := range s.last.versions { // of a member in maintenance
			if v.versions[id] == "" {
				v.versions[id] = version
			}
		}
	}
	s.last, s.seen = &v, now
	return change
}

// end says that the cluster is not stable. The same event is only new once.
func (s *stability) end(event string, now clocks) (change string) {
	if s.since != nil || s.event != event {
		change = event
	}
	s.since, s.event, s.at = nil, event, now
	return change
}

func (s *stability) mayBeSilent(member uint64, now clocks) bool {
	ended, ok := s.maintained[member]
	return ok && (ended == nil || now.since(*ended) <= restTime)
}

// change describes how a view differs from the last one, except for an expected leader.
func (s *stability) change(v *view) string {
	was := s.last
	switch {
	case was == nil:
		return ""
	case v.clusterID != was.clusterID:
		return "the cluster ID changed"
	case v.members != was.members:
		return "the member list changed"
	}
	for id, version := range v.versions {
		if before := was.versions[id]; before != "" && before != version {
			return fmt.Sprintf("%s changed from version %s to %s", v.names[id], before, version)
		}
	}
	switch {
	case v.highest == 0 || v.leader == was.leader && v.term == was.term:
		return ""
	case v.leader == 0:
		return "the voters have no common leader"
	case v.leader == was.leader:
		return fmt.Sprintf("%s was reelected in term %d", v.names[v.leader], v.term)
	case v.leader == s.expected && v.term > was.term:
		return ""
	default:
		return fmt.Sprintf("the leader changed from %s to %s", v.names[was.leader], v.names[v.leader])
	}
}

func (s *stability) stable(now clocks) (since time.Time, last string) {
	switch gap := now.since(s.seen); {
	case s.event == "":
		return time.Time{}, "the cluster has not been observed yet"
	case s.since != nil && gap > maxGap:
		return time.Time{}, fmt.Sprintf("the last successful observation was %s ago", gap.Round(time.Second))
	}
	last = fmt.Sprintf("%s (%s ago)", s.event, max(now.since(s.at), 0).Round(time.Second))
	if s.since == nil {
		return time.Time{}, last
	}
	return s.since.wall, last
}
