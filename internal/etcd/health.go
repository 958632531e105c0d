// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// ConditionStatus is True, False, or Unknown, as in Kubernetes.
type ConditionStatus int

// Possible values of Condition.Status.
const (
	Unknown ConditionStatus = iota
	True
	False
)

func (s ConditionStatus) String() string { return [...]string{"unknown", "yes", "no"}[s] }

// MarshalText encodes the status as its name.
func (s ConditionStatus) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Condition is the result of a check on a cluster or member. Reason explains a False or Unknown status.
type Condition struct {
	Status ConditionStatus `json:"status"`
	Reason string          `json:"reason,omitempty"`
}

// Explanations for failures that may not be the member's fault.
const (
	doubtStarved = "requests timed out while this process was waiting for a CPU"
	doubtQuorum  = "not reachable from this host, although the cluster has a quorum"
)

// Serves checks whether the endpoint served a read. readErr is e.ReadErr or e.SerializableErr. The result is
// Unknown if the failure says nothing about the member, because this process cannot connect or may not read.
func (e *EndpointState) Serves(readErr error) Condition {
	switch {
	case e.Up() && readErr == nil:
		return Condition{Status: True}
	case errors.Is(cmp.Or(e.StatusErr, readErr), rpctypes.ErrUserEmpty):
		return Condition{Status: Unknown, Reason: errNeedsUser.Error()}
	case e.StateUnknown():
		return Condition{Status: Unknown, Reason: fmt.Sprintf("cannot connect (%s): %v", e.FailureReason, e.StatusErr)}
	case e.doubt != "":
		return Condition{Status: Unknown, Reason: fmt.Sprintf("%s: %v", e.doubt, cmp.Or(e.StatusErr, readErr))}
	case !e.Up():
		return Condition{Status: False, Reason: fmt.Sprintf("not responding (%s): %v", e.FailureReason, e.StatusErr)}
	case isAuthError(readErr): // before 3.4.42 and 3.5.28, etcd requires a user for reads but not for Status
		return Condition{Status: Unknown, Reason: fmt.Sprintf("cannot log in: %v", readErr)}
	default:
		return Condition{Status: False, Reason: fmt.Sprintf("read failed: %v", readErr)}
	}
}

// Healthy checks whether the member is serving the cluster's data. A voter must complete a linearizable read,
// whereas a learner only has to respond to Status. A member whose data has diverged is not healthy.
func (m *MemberState) Healthy() Condition {
	switch {
	case !m.Started():
		return Condition{Status: False, Reason: errNeverStarted.Error()}
	case m.URL == "":
		return Condition{Status: Unknown, Reason: errNoEndpoint.Error()}
	case m.DivergedRevisions > 0:
		reason := fmt.Sprintf("its revision differs from the others' by at least %d at the same raft index", m.DivergedRevisions)
		return Condition{Status: False, Reason: reason}
	case m.Learner:
		return m.Serves(nil)
	default:
		return m.Serves(m.ReadErr)
	}
}

// markDoubtfulFailures finds the failures that cannot be blamed on the members, even though they look like
// those of a member that is down.
func (o *Observation) markDoubtfulFailures() {
	isSilent := func(e *EndpointState) bool { return !e.IsRunning() && !e.StateUnknown() }

	// If more voters seem to be down than a quorum allows, some of them are running. A firewall or a wrong
	// client URL keeps this process from reaching them, and there is no telling which they are.
	voters := o.Voters()
	mayBeRunning := slices.DeleteFunc(slices.Clone(voters), func(m MemberState) bool {
		return !m.Started() || (m.URL != "" && isSilent(&m.EndpointState))
	})
	tooManyDown := len(voters) > 0 && len(mayBeRunning) < QuorumSize(len(voters))
	contradictsQuorum := tooManyDown && slices.ContainsFunc(o.ownEndpoints(), provesQuorum)

	mark := func(e *EndpointState) {
		switch {
		case o.CPUStarved && (isTimeout(e.StatusErr) || isTimeout(e.ReadErr)):
			e.doubt = doubtStarved
		case contradictsQuorum && isSilent(e):
			e.doubt = doubtQuorum
		default:
			e.doubt = ""
		}
	}
	for i := range o.Endpoints {
		mark(&o.Endpoints[i])
	}
	for i := range o.Members {
		mark(&o.Members[i].EndpointState)
	}
}

// HealthyVoters returns the voters that are known to be healthy.
func (o *Observation) HealthyVoters() []MemberState { return o.votersWithHealth(True) }

func (o *Observation) votersWithHealth(status ConditionStatus) []MemberState {
	return slices.DeleteFunc(o.Voters(), func(m MemberState) bool { return m.Healthy().Status != status })
}

// QuorumSize returns the number of voters that form a majority.
func QuorumSize(voters int) int { return voters/2 + 1 }

// provesQuorum reports whether the responses of an endpoint that is up are evidence of a quorum. Without a
// quorum, a linearizable read times out. A read that is rejected outright, as happens after an election or
// during a CORRUPT alarm, therefore implies a quorum just as a successful read does. That does not hold for
// rejected credentials, because a login can fail before the read is sent.
func provesQuorum(e EndpointState) bool {
	leaderChanged := errors.Is(e.ReadErr, rpctypes.ErrLeaderChanged)
	wasRejected := !isTimeout(e.ReadErr) && !IsTransient(e.ReadErr) && !isAuthError(e.ReadErr)
	return e.ReadErr == nil || leaderChanged || (wasRejected && reportsLeader(e))
}

// reportsLeader reports whether an endpoint's member has a leader. A learner never notices that its leader is gone.
func reportsLeader(e EndpointState) bool { return e.Status.Leader != 0 && !e.Status.Learner }

// HasQuorum checks whether the cluster has a quorum. One member's linearizable read is sufficient proof. The
// result is False only if so many voters are known to be unhealthy that the others cannot form a quorum.
func (o *Observation) HasQuorum() Condition {
	if slices.ContainsFunc(o.ownEndpoints(), provesQuorum) {
		return Condition{Status: True}
	}
	if len(o.Members) == 0 { // members at other addresses may have a quorum
		return Condition{Status: Unknown, Reason: ErrNoMemberList.Error()}
	}

	voters := len(o.Voters())
	unhealthy := len(o.votersWithHealth(False))
	if needed := QuorumSize(voters); voters-unhealthy < needed {
		reason := fmt.Sprintf("%d of %d voters are unhealthy, and a quorum needs %d healthy voters", unhealthy, voters, needed)
		return Condition{Status: False, Reason: reason}
	}
	return Condition{Status: Unknown, Reason: fmt.Sprintf("%d of %d voters cannot be checked", voters-unhealthy, voters)}
}

// Unavailable detects an outage in which no endpoint responds to Status, but HasQuorum lacks the evidence to
// call the quorum lost. It returns what is known about that outage, or "" if there is none.
func (o *Observation) Unavailable() (reason string) {
	if o.AnyUp() {
		return ""
	}

	for _, e := range o.Endpoints {
		switch {
		case e.Stalled && IsLoginTimeout(e.StatusErr): // logging in requires a quorum
			return e.URL + " is running, but logins are timing out, which suggests that quorum is lost"
		case len(o.Members) == 0 && e.Serves(nil).Status == False:
			reason = "the member list is unknown, so members at other addresses may still have a quorum"
		}
	}
	return reason
}

// HasLeader checks whether the cluster has a leader. A member without a leader may just be cut off, so the
// result is False only if quorum is lost as well.
func (o *Observation) HasLeader() Condition {
	if slices.ContainsFunc(o.ownEndpoints(), reportsLeader) {
		return Condition{Status: True}
	}
	return o.HasQuorum()
}

// FailureTolerance returns how many more voters can fail before quorum is lost. n is negative if quorum is
// already lost. ok is false unless the health of every voter is known.
func (o *Observation) FailureTolerance() (n int, ok bool) {
	if len(o.Members) == 0 || len(o.votersWithHealth(Unknown)) > 0 {
		return 0, false
	}

	n = len(o.HealthyVoters()) - QuorumSize(len(o.Voters()))
	if o.HasQuorum().Status == True { // a member can vote even though it fails to serve reads
		n = max(n, 0)
	}
	return n, true
}

// Survivors returns the members that are still responding after the cluster has lost quorum, starting with
// the member that has the newest data. It returns nil if the cluster has a quorum or no endpoint is up.
//
// These members are cut off from a quorum, but HasQuorum is still Unknown if the other members cannot be checked.
func (o *Observation) Survivors() []MemberState {
	mayHaveQuorum := func(e EndpointState) bool { return provesQuorum(e) || isAuthError(e.ReadErr) }
	if slices.ContainsFunc(o.ownEndpoints(), mayHaveQuorum) {
		return nil
	}
	return o.MembersForReads()
}

// MembersForReads returns the members that can be read from, best first. Healthy followers come first, starting
// with the fastest, and then the leader, which already has the highest load. The remaining members can serve
// only serializable reads, and are ordered by how new their data is.
func (o *Observation) MembersForReads() []MemberState {
	isCurrent := func(m MemberState) bool { return m.ReadErr == nil && m.DivergedRevisions == 0 }
	isFollower := func(m MemberState) bool { return m.Status.Leader != m.ID }
	isCorrupt := func(m MemberState) bool { return slices.Contains(m.CorruptMembers(), m.ID) }

	// Start from the endpoints, because a member list is not always available. Learners, for example, return none.
	var members []MemberState
	for _, e := range o.ownEndpoints() {
		m := MemberState{Member: Member{ID: e.Status.MemberID, Learner: e.Status.Learner}, EndpointState: e}
		listed, isListed := o.Member(m.ID)
		if isListed {
			m.Member = listed.Member
		}
		if isDuplicate := isListed && listed.URL != e.URL; !isDuplicate {
			members = append(members, m)
		}
	}

	slices.SortStableFunc(members, func(a, b MemberState) int {
		if isCurrent(a) && isCurrent(b) {
			return cmp.Or(trueFirst(isFollower(a), isFollower(b)), cmp.Compare(a.ReadTook, b.ReadTook))
		}

		// At the same revision, prefer members that are not corrupt. Then prefer voters because a learner
		// cannot serve a snapshot in etcd 3.4.
		return cmp.Or(
			trueFirst(isCurrent(a), isCurrent(b)),
			cmp.Compare(b.Status.Revision, a.Status.Revision),
			trueFirst(!isCorrupt(a), !isCorrupt(b)),
			trueFirst(!a.Status.Learner, !b.Status.Learner),
			cmp.Compare(b.Status.RaftAppliedIndex, a.Status.RaftAppliedIndex),
		)
	})
	return members
}

// MemberForReads returns the first of MembersForReads. ok is false if no member is responding.
func (o *Observation) MemberForReads() (m MemberState, ok bool) {
	members := o.MembersForReads()
	if len(members) == 0 {
		return MemberState{}, false
	}
	return members[0], true
}

// trueFirst compares two booleans like cmp.Compare, with true ordered before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}
