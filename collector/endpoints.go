// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxRevisionLag is how many revisions a member can be behind and still count as up to date. Some lag is
// normal because members report their revisions at slightly different times.
const maxRevisionLag = 1000

// Background jobs try the endpoints with the lowest rank first.
const (
	rankFollower = iota
	rankLearner
	rankLeader  // already has the highest load
	rankLagging // more than maxRevisionLag revisions behind
)

// backgroundEndpoints returns the endpoints that background jobs can read from, in order of preference.
// These jobs use serializable reads, so unlike Observation.MemberForReads, this function does not require a
// quorum.
func backgroundEndpoints(o *etcd.Observation) []etcd.EndpointState {
	var endpoints []etcd.EndpointState
	for _, e := range o.Endpoints {
		inCluster := o.ClusterID == 0 || e.Status.ClusterID == o.ClusterID // the ID is 0 if it is unknown
		if e.Up() && inCluster {
			endpoints = append(endpoints, e)
		}
	}

	rank := func(e etcd.EndpointState) int {
		switch {
		case o.Revision()-e.Status.Revision > maxRevisionLag:
			return rankLagging
		case e.Status.Leader == e.Status.MemberID:
			return rankLeader
		case e.Status.Learner:
			return rankLearner
		default:
			return rankFollower
		}
	}
	slices.SortStableFunc(endpoints, func(a, b etcd.EndpointState) int { return rank(a) - rank(b) })
	return endpoints
}
