// SPDX-License-Identifier: Apache-2.0

package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// leaderMoveTime is how long a leader change counts as expected after this process requests a
	// transfer.
	leaderMoveTime = time.Minute
	// recoveryTime is how long a member may stay unresponsive after maintenance.
	recoveryTime = 30 * time.Second
)

// view is the part of an observation that the history needs.
type view struct {
	problem               string // why the observation is unusable; empty if it is usable
	clusterID             uint64
	memberListFingerprint string            // fingerprint of the member list
	names                 map[uint64]string // by member ID
	versions              map[uint64]string // by member ID, for the members that respond
	unresponsive          []uint64          // voters that do not respond
	quorum                bool              // whether a majority of the voters responded

	// The remaining fields summarize the voters that respond.
	leader      uint64    // 0 if they disagree
	term        uint64    // 0 if they disagree
	minRevision int64     // lowest revision
	maxRevision int64     // highest revision
	index       uint64    // highest raft index
	applied     uint64    // lowest applied raft index
	started     time.Time // earliest process start according to the local clock; zero if unknown
}

// newView summarizes an observation, which may be nil.
func newView(o *etcd.Observation) view {
	switch {
	case o == nil:
		return view{problem: "the cluster was not observed"}
	case o.MemberListErr != nil:
		return view{problem: o.MemberListErr.Error()}
	case len(o.Voters()) == 0:
		return view{problem: "the member list has no voters"}
	}

	v := view{clusterID: o.ClusterID, names: map[uint64]string{}, versions: map[uint64]string{}}
	var list etcd.MemberList
	responding := 0
	for _, m := range o.Members {
		list.Members = append(list.Members, m.Member)
		v.names[m.ID] = m.DisplayName()
		if m.Up() {
			v.versions[m.ID] = m.Status.Version
		}

		if m.Learner {
			continue
		}
		if !m.Up() {
			v.unresponsive = append(v.unresponsive, m.ID)
			continue
		}
		responding++
		v.addVoter(m, responding == 1)
	}

	v.memberListFingerprint = list.Fingerprint()
	v.quorum = responding >= etcd.QuorumSize(len(o.Voters()))

	// Without a leader, some members cannot report the member list, which looks like a disagreement.
	if disagreements := o.Disagreements(); len(disagreements) > 0 && v.leader != 0 {
		v.problem = disagreements[0]
	}
	return v
}

// addVoter merges a responding voter's status into the view. first is true for the first such voter.
func (v *view) addVoter(m etcd.MemberState, first bool) {
	s := m.Status
	if first {
		v.leader = s.Leader
		v.term = s.RaftTerm
		v.minRevision = s.Revision
		v.applied = s.RaftAppliedIndex
	}
	if s.Leader != v.leader || s.RaftTerm != v.term {
		v.leader = 0
		v.term = 0
	}

	v.minRevision = min(v.minRevision, s.Revision)
	v.maxRevision = max(v.maxRevision, s.Revision)
	v.index = max(v.index, s.RaftIndex)
	v.applied = min(v.applied, s.RaftAppliedIndex)

	if m.ProcessErr == nil && !m.Process.StartTime.IsZero() {
		started := m.Process.StartTime.Add(-m.Process.SkewMin) // convert to the local clock
		if v.started.IsZero() || started.Before(v.started) {
			v.started = started
		}
	}
}

// stability tracks how long the cluster has been unchanged.
type stability struct {
	last        *view   // last successful observation
	lastSeen    clocks  // time of the last successful observation
	stableSince *clocks // nil if the cluster is not stable
	event       string  // last change
	eventAt     clocks  // time of the last change

	expectedLeader     uint64 // the leader that this process has requested
	expectedAt         clocks
	maintenanceEndedAt map[uint64]*clocks // end of maintenance, by member ID; nil while in progress
}

// add compares an observation with the previous observation. It returns a description of what has changed,
// or "" if there is nothing new to report.
func (s *stability) add(v view, now clocks) (change string) {
	if now.since(s.expectedAt) > leaderMoveTime {
		s.expectedLeader = 0
	}
	if gap := now.since(s.lastSeen); s.stableSince != nil && gap > maxGap {
		change = s.markUnstable(fmt.Sprintf("the cluster was not observed for %s", gap.Round(time.Second)), now)
	}

	shouldRespond := func(id uint64) bool { return !s.mayBeUnresponsive(id, now) }
	firstMissing := slices.IndexFunc(v.unresponsive, shouldRespond)
	noVoterResponded := v.maxRevision == 0 && len(v.unresponsive) > 0
	switch {
	case v.problem != "":
		return s.markUnstable(v.problem, now)
	case firstMissing >= 0:
		return s.markUnstable(v.names[v.unresponsive[firstMissing]]+" did not respond", now)
	case noVoterResponded && s.last != nil: // the only voter is being defragmented
		s.lastSeen = now
		return change
	case v.leader == 0 && s.expectedLeader != 0: // the requested leader transfer is in progress
		return change
	case v.leader == 0:
		return s.markUnstable("the voters had no common leader", now)
	}

	difference := s.change(&v)
	switch {
	case s.last == nil:
		s.restart("first observation", now)
	case s.stableSince == nil:
		s.stableSince = &now
	case difference != "":
		change = difference
		s.restart(difference, now)
	}

	s.remember(&v, now)
	return change
}

// remember stores v as the baseline for the next observation.
func (s *stability) remember(v *view, now clocks) {
	if s.last != nil {
		if v.leader != s.last.leader || v.term != s.last.term {
			s.expectedLeader = 0
		}

		// A member under maintenance does not report its version, so keep its last known version.
		for id, version := range s.last.versions {
			if v.versions[id] == "" {
				v.versions[id] = version
			}
		}
	}

	s.last = v
	s.lastSeen = now
}

// restart begins a new stable period after an event.
func (s *stability) restart(event string, now clocks) {
	s.stableSince = &now
	s.event = event
	s.eventAt = now
}

// markUnstable marks the cluster as unstable. It returns event, or "" if event was already reported.
func (s *stability) markUnstable(event string, now clocks) (change string) {
	if s.stableSince != nil || s.event != event {
		change = event
	}

	s.stableSince = nil
	s.event = event
	s.eventAt = now
	return change
}

// mayBeUnresponsive reports whether a member is under maintenance or finished maintenance within the last
// recoveryTime.
func (s *stability) mayBeUnresponsive(member uint64, now clocks) bool {
	finished, ok := s.maintenanceEndedAt[member]
	if !ok {
		return false
	}
	return finished == nil || now.since(*finished) <= recoveryTime
}

// change describes how v differs from the previous view, or returns "" if it does not. An expected leader
// change does not count as a difference.
func (s *stability) change(v *view) string {
	was := s.last
	switch {
	case was == nil:
		return ""
	case v.clusterID != was.clusterID:
		return "the cluster ID changed"
	case v.memberListFingerprint != was.memberListFingerprint:
		return "the member list changed"
	}

	for id, version := range v.versions {
		if before := was.versions[id]; before != "" && before != version {
			return fmt.Sprintf("%s changed from version %s to %s", v.names[id], before, version)
		}
	}

	sameLeadership := v.leader == was.leader && v.term == was.term
	noVoterResponded := v.maxRevision == 0
	switch {
	case noVoterResponded || sameLeadership:
		return ""
	case v.leader == 0:
		return "the voters have no common leader"
	case v.leader == was.leader:
		return fmt.Sprintf("%s was reelected in term %d", v.names[v.leader], v.term)
	case v.leader == s.expectedLeader && v.term > was.term: // the requested transfer has completed
		return ""
	default:
		return fmt.Sprintf("the leader changed from %s to %s", v.names[was.leader], v.names[v.leader])
	}
}

// stable returns the start of the current stable period and a description of the last change. The start is
// zero if the cluster is not stable.
func (s *stability) stable(now clocks) (since time.Time, last string) {
	switch gap := now.since(s.lastSeen); {
	case s.event == "":
		return time.Time{}, "the cluster has not been observed yet"
	case s.stableSince != nil && gap > maxGap:
		return time.Time{}, fmt.Sprintf("the last successful observation was %s ago", gap.Round(time.Second))
	}

	last = fmt.Sprintf("%s (%s ago)", s.event, max(now.since(s.eventAt), 0).Round(time.Second))
	if s.stableSince == nil {
		return time.Time{}, last
	}
	return s.stableSince.wall, last
}
