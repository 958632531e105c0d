// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Metrics exported by the members collector.
var (
	membersMetrics metricList

	clusterMembers = membersMetrics.gauge(
		"cluster_members",
		"Number of members in the member list. The role label is voter or learner. Absent until a member "+
			"list has been received.",
		"role",
	)
	clusterMembersUnstarted = membersMetrics.gauge(
		"cluster_members_unstarted",
		"Number of members that were added but have never started. An unstarted voter counts toward the "+
			"quorum size but cannot vote.",
	)
	memberInfo = membersMetrics.gauge(
		"member_info",
		"Information from the member list, with a constant value of 1. URLs are separated by commas, and the "+
			"learner label is true or false.",
		"member_id", "member", "peer_urls", "client_urls", "learner",
	)
	memberStarted = membersMetrics.gauge(
		"member_started",
		"Whether the member has started at least once, which is when etcd publishes its name.",
		"member_id", "member",
	)
	memberHealthy = membersMetrics.gauge(
		"member_healthy",
		"Whether the voter completed a linearizable read and has not diverged. The value is 0 if the voter has never "+
			"started. Absent if the exporter has no endpoint for the voter, cannot connect or log in, or fails to reach "+
			"more voters than the cluster's quorum allows to be down.",
		"member_id", "member",
	)
	memberDivergedRevisions = membersMetrics.gauge(
		"member_diverged_revisions",
		"Lower bound for how far the member's revision is from the other members' after applying the same raft "+
			"entries. A value above 0 means that the member has different data. Lag does not count. Absent unless "+
			"this member and at least one other are responding.",
		"member_id", "member",
	)
	clusterVotersHealthy = membersMetrics.gauge(
		"cluster_voters_healthy",
		"Number of voters that are known to be healthy. Absent if the number is below the quorum size although "+
			"quorum is not known to be lost.",
	)
	clusterQuorumSize = membersMetrics.gauge(
		"cluster_quorum_size",
		"Number of voters required for a quorum. This is a majority of all voters, including those that have "+
			"never started.",
	)
	clusterHasQuorum = membersMetrics.gauge(
		"cluster_has_quorum",
		"Whether the cluster has a quorum, based on linearizable reads. Absent if no read proved a quorum but "+
			"too few voters are known to be unhealthy to rule one out, or no member list has been received.",
	)
	clusterFailureTolerance = membersMetrics.gauge(
		"cluster_failure_tolerance",
		"Number of voters that can fail before quorum is lost (healthy voters minus the quorum size). "+
			"Absent if this exporter cannot check every voter.",
	)
	clusterHasLeader = membersMetrics.gauge(
		"cluster_has_leader",
		"Whether the cluster has a leader. Absent if no voter reports a leader but quorum is not known to be lost.",
	)
	clusterViews = membersMetrics.gauge(
		"cluster_views",
		"Number of distinct values that the responding voters report for the property in the \"of\" label "+
			"(membership, leader, or cluster_id). A value above 1 means that the voters disagree.",
		"of",
	)
	endpointView = membersMetrics.gauge(
		"endpoint_view",
		"Checksum of the value that a voter reports for the property in the \"of\" label (membership, leader, or "+
			"cluster_id). Voters that agree have the same checksum.",
		"url", "of",
	)
	clusterEndpointsUnlisted = membersMetrics.gauge(
		"cluster_endpoints_unlisted",
		"Number of endpoints served by a member that is not in the member list.",
	)
	clusterMembersUnmonitored = membersMetrics.gauge(
		"cluster_members_unmonitored",
		"Number of started members for which this exporter has no endpoint.",
	)
)

func membersCollector() Spec {
	return Spec{
		Name:             "members",
		Help:             "Membership, quorum, and agreement between voters, from serializable Cluster.MemberList requests.",
		EnabledByDefault: true,
		Metrics:          membersMetrics,
		New:              func(Deps) UpdateFunc { return updateMembers },
	}
}

func updateMembers(o *etcd.Observation, out *Output) error {
	if len(o.Members) > 0 {
		addMembers(o, out)
		addUnlistedEndpoints(o, out)
	}
	addQuorum(o, out)
	addViews(o, out)

	var errs []error
	for _, e := range o.Endpoints {
		lacksList := e.Up() && e.MemberList == nil
		if lacksList && !errors.Is(e.MemberListErr, etcd.ErrLearner) { // learners reject MemberList requests
			errs = append(errs, e.MemberListErr)
		}
	}
	return errors.Join(errs...)
}

// addMembers adds each member's series, along with the quorum size and the number of members of each kind.
func addMembers(o *etcd.Observation, out *Output) {
	canCompare := len(o.ReachableMembers()) > 1

	var learners, unstarted, unmonitored int
	for _, m := range o.Members {
		id := etcd.FormatID(m.ID)
		peerURLs := strings.Join(m.PeerURLs, ",")
		clientURLs := strings.Join(m.ClientURLs, ",")
		out.Add(memberInfo, 1, id, m.Name, peerURLs, clientURLs, strconv.FormatBool(m.Learner))
		out.AddBool(memberStarted, m.Started(), id, m.Name)

		switch {
		case !m.Started():
			unstarted++
		case m.URL == "":
			unmonitored++
		}

		if m.Up() && canCompare {
			out.Add(memberDivergedRevisions, float64(m.DivergedRevisions), id, m.Name)
		}
		if m.Learner {
			learners++
		} else {
			out.AddCondition(memberHealthy, m.Healthy(), id, m.Name)
		}
	}

	voters := len(o.Members) - learners
	out.Add(clusterMembers, float64(voters), "voter")
	out.Add(clusterMembers, float64(learners), "learner")
	out.Add(clusterQuorumSize, float64(etcd.QuorumSize(voters)))
	out.Add(clusterMembersUnstarted, float64(unstarted))
	out.Add(clusterMembersUnmonitored, float64(unmonitored))
}

func addUnlistedEndpoints(o *etcd.Observation, out *Output) {
	unlisted := 0
	for _, e := range o.Endpoints {
		if _, listed := o.Member(e.Status.MemberID); e.Up() && !listed {
			unlisted++
		}
	}
	out.Add(clusterEndpointsUnlisted, float64(unlisted))
}

func addQuorum(o *etcd.Observation, out *Output) {
	quorum := o.HasQuorum()
	out.AddCondition(clusterHasQuorum, quorum)
	out.AddCondition(clusterHasLeader, o.HasLeader())
	if tolerance, ok := o.FailureTolerance(); ok {
		out.Add(clusterFailureTolerance, float64(tolerance))
	}

	// A count that leaves out voters that cannot be checked must not look like a lost quorum.
	healthy := len(o.HealthyVoters())
	if healthy >= etcd.QuorumSize(len(o.Voters())) || quorum.Status == etcd.False {
		out.Add(clusterVotersHealthy, float64(healthy))
	}
}

// addViews adds the metrics that show whether the voters agree with each other.
func addViews(o *etcd.Observation, out *Output) {
	for _, property := range []string{etcd.ViewMembership, etcd.ViewLeader, etcd.ViewClusterID} {
		for url, view := range o.Views(property) {
			checksum := crc32.ChecksumIEEE([]byte(view))
			out.Add(endpointView, float64(checksum), url, property)
		}

		out.Add(clusterViews, float64(len(o.DistinctViews(property))), property)
	}
}
