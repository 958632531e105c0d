// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

// Metrics exported by the status collector.
var (
	statusMetrics metricList

	endpointUp = statusMetrics.endpointGauge(
		"endpoint_up",
		"Whether the endpoint responded to Maintenance.Status in time. This series exists for every known endpoint.",
	)
	endpointInfo = statusMetrics.endpointGauge(
		"endpoint_info",
		"Information about the member that serves the endpoint, with a constant value of 1. IDs are "+
			"hexadecimal, as in etcdctl. The storage_version label is empty before etcd 3.6.",
		"member_id", "cluster_id", "version", "storage_version",
	)
	endpointDBSizeBytes = statusMetrics.endpointGauge(
		"endpoint_db_size_bytes",
		"Size of the database file in bytes, including free pages.",
	)
	endpointDBInUseBytes = statusMetrics.endpointGauge(
		"endpoint_db_in_use_bytes",
		"Size of the database in bytes, excluding the free pages that a defragmentation would reclaim.",
	)
	endpointDBQuotaBytes = statusMetrics.endpointGauge(
		"endpoint_db_quota_bytes",
		"Database size in bytes at which etcd raises the NOSPACE alarm. Absent if the quota is disabled. "+
			"Before etcd 3.6, this requires access to the member's /metrics.",
	)
	endpointIsLeader = statusMetrics.endpointGauge(
		"endpoint_is_leader",
		"Whether the member is the leader.",
	)
	endpointHasLeader = statusMetrics.endpointGauge(
		"endpoint_has_leader",
		"Whether the member reports that the cluster has a leader.",
	)
	endpointRaftTerm = statusMetrics.endpointGauge(
		"endpoint_raft_term",
		"Current raft term of the member.",
	)
	endpointRaftIndex = statusMetrics.endpointGauge(
		"endpoint_raft_index",
		"Highest raft index that the member knows to be committed.",
	)
	endpointRaftAppliedIndex = statusMetrics.endpointGauge(
		"endpoint_raft_applied_index",
		"Highest raft index that the member has applied.",
	)
	endpointRevision = statusMetrics.endpointGauge(
		"endpoint_revision",
		"Current keyspace revision of the member.",
	)
	endpointFailure = statusMetrics.endpointGauge(
		"endpoint_failure",
		"Reason that the endpoint is down, with a constant value of 1. The reason label is refused, timeout, "+
			"defragmenting, tls, auth, dns, not_etcd (a metrics port, another service, or an emulator such as kine), or other.",
		"reason",
	)
	endpointKnownIssue = statusMetrics.endpointGauge(
		"endpoint_known_issue",
		"Known issue in the member's etcd version that a patch release fixes, with a constant value of 1. The "+
			"issue label is an etcd issue number, CVE ID, or GHSA ID. The severity label is critical or warning.",
		"issue", "severity",
	)
	endpointDiskFreeBytes = statusMetrics.endpointGauge(
		"endpoint_disk_free_bytes",
		"Free space on a file system that the member writes to, in bytes. The disk label is data (the data "+
			"directory) or wal (the write-ahead log, if it is on another file system). This metric requires a known "+
			"data directory (see data_dirs) and is also exported while the member is down.",
		"disk",
	)
	endpointDiskSizeBytes = statusMetrics.endpointGauge(
		"endpoint_disk_size_bytes",
		"Size of a file system that the member writes to, in bytes.",
		"disk",
	)
	endpointDiskFreeInodes = statusMetrics.endpointGauge(
		"endpoint_disk_free_inodes",
		"Number of free inodes on a file system that the member writes to. Absent if the file system has no inode limit.",
		"disk",
	)
)

func statusCollector() Spec {
	return Spec{
		Name:             "status",
		Help:             "Status of each endpoint, from Maintenance.Status.",
		EnabledByDefault: true,
		ObserveOptions:   etcd.WithDisks,
		Metrics:          statusMetrics,
		New:              func(Deps) UpdateFunc { return updateStatus },
	}
}

func updateStatus(o *etcd.Observation, out *Output) error {
	var errs []error
	for _, e := range o.Endpoints {
		// Export the disks even while the member is down, because a full disk may be the cause. Ignore errors
		// in that case, since the directories may not exist.
		addDisks(out, e.Endpoint, e.Disks)
		out.addEndpoint(endpointUp, metric.Bool(e.Up()), e.Endpoint)
		if !e.Up() {
			out.addEndpoint(endpointFailure, 1, e.Endpoint, string(e.FailureReason))
			continue
		}
		errs = append(errs, e.DisksErr)

		addStatus(out, e.Endpoint, e.Status)
		if e.Quota > 0 {
			out.addEndpoint(endpointDBQuotaBytes, float64(e.Quota), e.Endpoint)
		}
	}

	// One member's quota is enough to warn about a filling database. k3s and RKE2 reveal only the local member's.
	knowsQuota := slices.ContainsFunc(o.Endpoints, func(e etcd.EndpointState) bool { return e.Quota != 0 })
	if o.AnyUp() && !knowsQuota {
		errs = append(errs, errUnknownQuota)
	}
	return errors.Join(errs...)
}

var errUnknownQuota = errors.New("cannot read the quota from /metrics: if etcd serves its metrics on a separate URL, set metrics_urls")

func addDisks(out *Output, e etcd.Endpoint, disks []etcd.Disk) {
	for _, d := range disks {
		out.addEndpoint(endpointDiskFreeBytes, float64(d.FreeBytes), e, d.Name())
		out.addEndpoint(endpointDiskSizeBytes, float64(d.TotalBytes), e, d.Name())
		if d.TotalInodes > 0 {
			out.addEndpoint(endpointDiskFreeInodes, float64(d.FreeInodes), e, d.Name())
		}
	}
}

// addStatus adds the metrics from one Maintenance.Status response.
func addStatus(out *Output, e etcd.Endpoint, s etcd.Status) {
	memberID := etcd.FormatID(s.MemberID)
	clusterID := etcd.FormatID(s.ClusterID)
	out.addEndpoint(endpointInfo, 1, e, memberID, clusterID, s.Version, s.StorageVersion)
	for _, issue := range etcd.KnownIssues(s.Version) {
		out.addEndpoint(endpointKnownIssue, 1, e, issue.ID, issue.Severity)
	}

	out.addEndpoint(endpointDBSizeBytes, float64(s.DBSize), e)
	out.addEndpoint(endpointDBInUseBytes, float64(s.DBInUse), e)
	out.addEndpoint(endpointRevision, float64(s.Revision), e)

	hasLeader := s.Leader != 0
	out.addEndpoint(endpointHasLeader, metric.Bool(hasLeader), e)
	out.addEndpoint(endpointIsLeader, metric.Bool(hasLeader && s.Leader == s.MemberID), e)

	out.addEndpoint(endpointRaftTerm, float64(s.RaftTerm), e)
	out.addEndpoint(endpointRaftIndex, float64(s.RaftIndex), e)
	out.addEndpoint(endpointRaftAppliedIndex, float64(s.RaftAppliedIndex), e)
}
