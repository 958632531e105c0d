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
	memberInfo = membersMetrics.gauge(
		"member_info",
		"Information from the member list, with a constant value of 1. URLs are separated by commas, and the "+
			"learner label is true or false. The member label is empty until the member has started for the first time.",
		"member_id", "member", "peer_urls", "client_urls", "learner",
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
	endpointView = membersMetrics.endpointGauge(
		"endpoint_view",
		"Checksum of the value that a voter reports for the property in the \"of\" label (membership, leader, or "+
			"cluster_id). Voters that agree have the same checksum. Absent for a voter without a leader, whose "+
			"view may be out of date.",
		"of",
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
	}
	addViews(o, out)

	out.AddCondition(clusterHasQuorum, o.HasQuorum())
	if tolerance, ok := o.FailureTolerance(); ok {
		out.Add(clusterFailureTolerance, float64(tolerance))
	}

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

	var learners int
	for _, m := range o.Members {
		id := etcd.FormatID(m.ID)
		peerURLs := strings.Join(m.PeerURLs, ",")
		clientURLs := strings.Join(m.ClientURLs, ",")
		out.Add(memberInfo, 1, id, m.Name, peerURLs, clientURLs, strconv.FormatBool(m.Learner))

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
}

// addViews adds the metrics that show whether the voters agree with each other.
func addViews(o *etcd.Observation, out *Output) {
	for _, property := range []string{etcd.ViewMembership, etcd.ViewLeader, etcd.ViewClusterID} {
		views := o.Views(property)
		for _, e := range o.Endpoints {
			if view, ok := views[e.URL]; ok && e.Status.Leader != 0 {
				checksum := crc32.ChecksumIEEE([]byte(view))
				out.addEndpoint(endpointView, float64(checksum), e.Endpoint, property)
			}
		}
	}
}
