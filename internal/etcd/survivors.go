// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Survivors returns the members that still answer after the cluster has lost its quorum, the one
// with the newest data first. It returns none if the cluster has a quorum.
//
// Unlike HasQuorum it needs no view of the other members and no member list, and it ignores
// endpoints that lead to another cluster.
func (o *Observation) Survivors() []MemberState {
	own := o.ownEndpoints()
	if slices.ContainsFunc(own, showsQuorum) {
		return nil
	}

	var survivors []MemberState
	for _, e := range own {
		id := e.Status.MemberID
		if !slices.ContainsFunc(survivors, func(m MemberState) bool { return m.ID == id }) {
			survivors = append(survivors, MemberState{Member: listedMember(own, e), Answers: e})
		}
	}

	// A learner of etcd 3.4 serves no snapshot, so it comes after a voter with the same keys.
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

// showsQuorum reports whether the answers of an endpoint are evidence of a quorum. Without one, a
// linearizable read times out. It also fails after an election, and under the CORRUPT alarm.
func showsQuorum(e Answers) bool {
	wasElected := errors.Is(e.ReadErr, rpctypes.ErrLeaderChanged)
	knowsLeader := e.Status.Leader != 0 && !e.Status.Learner // a learner never notices that its leader is gone
	wasRefused := !isTimeout(e.ReadErr) && !IsTransient(e.ReadErr)

	return e.ReadErr == nil || wasElected || knowsLeader && wasRefused
}

// ownEndpoints returns the endpoints that answer and belong to the configured cluster. If they
// report several cluster IDs, the majority says little, since most members may be down. The cluster
// that accounts for the most configured endpoints wins, then the one with more answers, and then
// one without a quorum.
func (o *Observation) ownEndpoints() []Answers {
	var own []Answers
	for _, e := range o.Endpoints {
		if !e.Up() {
			continue
		}

		group := slices.DeleteFunc(slices.Clone(o.Endpoints), func(other Answers) bool {
			return !other.Up() || other.Status.ClusterID != e.Status.ClusterID
		})
		order := cmp.Or(
			cmp.Compare(o.configuredEndpointsOf(own), o.configuredEndpointsOf(group)),
			cmp.Compare(len(own), len(group)),
			falseFirst(slices.ContainsFunc(group, showsQuorum), slices.ContainsFunc(own, showsQuorum)),
		)
		if order < 0 {
			own = group
		}
	}
	return own
}

// configuredEndpointsOf counts the configured endpoints that are in a group or in its member lists.
func (o *Observation) configuredEndpointsOf(group []Answers) (count int) {
	var urls []string
	for _, e := range group {
		urls = append(urls, e.URL)
		for _, m := range cmp.Or(e.List, &MemberList{}).Members {
			urls = append(urls, m.ClientURLs...)
		}
	}

	for _, e := range o.Endpoints {
		isSame := func(u string) bool { return strings.EqualFold(strings.TrimSuffix(u, "/"), e.URL) }
		if !e.Discovered && slices.ContainsFunc(urls, isSame) {
			count++
		}
	}
	return count
}

// listedMember returns the member that answers at an endpoint. Its name is empty if no endpoint of
// the group has a member list, which learners refuse.
func listedMember(group []Answers, e Answers) Member {
	for _, other := range group {
		for _, m := range cmp.Or(other.List, &MemberList{}).Members {
			if m.ID == e.Status.MemberID {
				return m
			}
		}
	}
	return Member{ID: e.Status.MemberID, Learner: e.Status.Learner}
}

// isCorrupt reports whether the member knows of a CORRUPT alarm for itself.
func (a *Answers) isCorrupt() bool {
	return slices.ContainsFunc(a.Status.Errors, func(text string) bool {
		alarm, _ := parseAlarm(text)
		return alarm == Alarm{MemberID: a.Status.MemberID, Type: AlarmCorrupt}
	})
}

// falseFirst compares two conditions like cmp.Compare.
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
