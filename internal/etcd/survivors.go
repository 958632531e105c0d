// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Survivors returns the members that are still responding after the cluster has lost quorum, starting with
// the member that has the newest data. It returns nil if the cluster has a quorum or no endpoint is up.
//
// Unlike HasQuorum, Survivors needs neither a member list nor access to the other members, and it ignores
// endpoints that belong to another cluster.
func (o *Observation) Survivors() []MemberState {
	own := o.ownEndpoints()
	if slices.ContainsFunc(own, showsQuorum) {
		return nil
	}

	var survivors []MemberState
	for _, e := range own {
		id := e.Status.MemberID
		if !slices.ContainsFunc(survivors, func(m MemberState) bool { return m.ID == id }) {
			survivors = append(survivors, MemberState{Member: listedMember(own, e), EndpointState: e})
		}
	}

	// At the same revision, prefer members that are not corrupt. Then prefer voters because a learner
	// cannot serve a snapshot in etcd 3.4.
	slices.SortStableFunc(survivors, func(a, b MemberState) int {
		return cmp.Or(
			cmp.Compare(b.Status.Revision, a.Status.Revision),
			falseFirst(a.isCorrupt(), b.isCorrupt()),
			falseFirst(a.Status.Learner, b.Status.Learner),
			cmp.Compare(b.Status.RaftAppliedIndex, a.Status.RaftAppliedIndex),
		)
	})
	return survivors
}

// showsQuorum reports whether an endpoint's responses are evidence of a quorum. Without a quorum, a
// linearizable read times out. A read that is rejected outright, as happens after an election or during a
// CORRUPT alarm, therefore implies a quorum just as a successful read does.
func showsQuorum(e EndpointState) bool {
	leaderChanged := errors.Is(e.ReadErr, rpctypes.ErrLeaderChanged)
	reportsLeader := e.Status.Leader != 0 && !e.Status.Learner // a learner never notices that its leader is gone
	wasRejected := !isTimeout(e.ReadErr) && !IsTransient(e.ReadErr)
	rejectedDespiteLeader := reportsLeader && wasRejected

	return e.ReadErr == nil || leaderChanged || rejectedDespiteLeader
}

// ownEndpoints returns the endpoints that are up and belong to the configured cluster.
// If they report different cluster IDs, compareGroups decides which cluster the configuration refers to.
func (o *Observation) ownEndpoints() []EndpointState {
	var own []EndpointState
	for _, e := range o.Endpoints {
		if !e.Up() {
			continue
		}

		group := slices.DeleteFunc(slices.Clone(o.Endpoints), func(other EndpointState) bool {
			return !other.Up() || other.Status.ClusterID != e.Status.ClusterID
		})
		if o.compareGroups(group, own) > 0 {
			own = group
		}
	}
	return own
}

// compareGroups compares the responding endpoints of two clusters. The result is positive if a is more
// likely than b to be the configured cluster.
//
// A simple majority is unreliable because most members may be down. The cluster that accounts for the most
// configured endpoints wins. Ties go to the cluster with more responding endpoints, and then to the cluster
// that has lost quorum.
func (o *Observation) compareGroups(a, b []EndpointState) int {
	aLostQuorum := !slices.ContainsFunc(a, showsQuorum)
	bLostQuorum := !slices.ContainsFunc(b, showsQuorum)

	return cmp.Or(
		cmp.Compare(o.configuredEndpointsOf(a), o.configuredEndpointsOf(b)),
		cmp.Compare(len(a), len(b)),
		falseFirst(aLostQuorum, bLostQuorum),
	)
}

// configuredEndpointsOf counts the configured endpoints that appear in group or in its member lists.
func (o *Observation) configuredEndpointsOf(group []EndpointState) (count int) {
	var urls []string
	for _, e := range group {
		urls = append(urls, e.URL)
		if e.MemberList == nil {
			continue
		}
		for _, m := range e.MemberList.Members {
			urls = append(urls, m.ClientURLs...)
		}
	}

	for _, e := range o.Endpoints {
		if !e.Discovered && containsURL(urls, e.URL) {
			count++
		}
	}
	return count
}

// listedMember returns the member that serves endpoint e. The name is empty if no endpoint in the group
// lists the member, as when only learners respond (they return no member list).
func listedMember(group []EndpointState, e EndpointState) Member {
	for _, other := range group {
		if other.MemberList == nil {
			continue
		}
		for _, m := range other.MemberList.Members {
			if m.ID == e.Status.MemberID {
				return m
			}
		}
	}
	return Member{ID: e.Status.MemberID, Learner: e.Status.Learner}
}

// isCorrupt reports whether the member's Status includes a CORRUPT alarm for that same member.
func (e *EndpointState) isCorrupt() bool {
	return slices.ContainsFunc(e.Status.Errors, func(text string) bool {
		alarm, _ := parseAlarm(text)
		return alarm == Alarm{MemberID: e.Status.MemberID, Type: AlarmCorrupt}
	})
}

// falseFirst compares two booleans like cmp.Compare, with false ordered before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	default:
		return 1
	}
}
