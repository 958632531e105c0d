// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Metrics exported by the status collector.
var (
	statusMetrics metricList

	endpointUp = statusMetrics.gauge(
		"endpoint_up",
		"Whether the endpoint responded to Maintenance.Status in time. This series exists for every known "+
			"endpoint.",
		"url",
	)
	endpointInfo = statusMetrics.gauge(
		"endpoint_info",
		"Information about the member that serves the endpoint, with a constant value of 1. IDs are "+
			"hexadecimal, as in etcdctl. The storage_version label is empty before etcd 3.6.",
		"url", "member", "member_id", "cluster_id", "version", "storage_version",
	)
	endpointDBSizeBytes = statusMetrics.gauge(
		"endpoint_db_size_bytes",
		"Size of the database file in bytes, including free pages.",
		"url",
	)
	endpointDBInUseBytes = statusMetrics.gauge(
		"endpoint_db_in_use_bytes",
		"Size of the database in bytes, excluding the free pages that a defragmentation would reclaim.",
		"url",
	)
	endpointDBQuotaBytes = statusMetrics.gauge(
		"endpoint_db_quota_bytes",
		"Database size in bytes at which etcd raises the NOSPACE alarm. Absent if the quota is disabled. "+
			"Before etcd 3.6, this requires access to the member's /metrics.",
		"url",
	)
	endpointIsLeader = statusMetrics.gauge(
		"endpoint_is_leader",
		"Whether the member is the leader.",
		"url",
	)
	endpointHasLeader = statusMetrics.gauge(
		"endpoint_has_leader",
		"Whether the member reports that the cluster has a leader.",
		"url",
	)
	endpointIsLearner = statusMetrics.gauge(
		"endpoint_is_learner",
		"Whether the member is a learner (a non-voting member).",
		"url",
	)
	endpointRaftTerm = statusMetrics.gauge(
		"endpoint_raft_term",
		"Current raft term of the member.",
		"url",
	)
	endpointRaftIndex = statusMetrics.gauge(
		"endpoint_raft_index",
		"Highest raft index that the member knows to be committed.",
		"url",
	)
	endpointRaftAppliedIndex = statusMetrics.gauge(
		"endpoint_raft_applied_index",
		"Highest raft index that the member has applied.",
		"url",
	)
	endpointRevision = statusMetrics.gauge(
		"endpoint_revision",
		"Current keyspace revision of the member.",
		"url",
	)
	endpointFailure = statusMetrics.gauge(
		"endpoint_failure",
		"Reason that the endpoint is down, with a constant value of 1. The reason label is refused, timeout, "+
			"defragmenting, tls, auth, dns, not_etcd (a metrics port, another service, or an emulator such as kine), or other.",
		"url", "reason",
	)
	endpointKnownIssue = statusMetrics.gauge(
		"endpoint_known_issue",
		"Known issue in the member's etcd version that a patch release fixes, with a constant value of 1. The "+
			"issue label is an etcd issue number, CVE ID, or GHSA ID. The severity label is critical or warning.",
		"url", "issue", "severity",
	)
	endpointDiskFreeBytes = statusMetrics.gauge(
		"endpoint_disk_free_bytes",
		"Free space on the file system that holds the member's data directory, in bytes. This metric requires "+
			"a known data directory (see data_dirs) and is also exported while the member is down.",
		"url",
	)
	endpointDiskSizeBytes = statusMetrics.gauge(
		"endpoint_disk_size_bytes",
		"Size of the file system that holds the member's data directory, in bytes.",
		"url",
	)
	endpointDiskFreeInodes = statusMetrics.gauge(
		"endpoint_disk_free_inodes",
		"Number of free inodes on a file system that the member writes to. The disk label is data (the data "+
			"directory) or wal (the write-ahead log). Absent if the file system has no inode limit.",
		"url", "disk",
	)
	endpointWALDiskFreeBytes = statusMetrics.gauge(
		"endpoint_wal_disk_free_bytes",
		"Free space on the file system that holds the member's write-ahead log (wal_dirs, or member/wal by "+
			"default), in bytes. Absent if the log shares a file system with the data directory.",
		"url",
	)
	endpointWALDiskSizeBytes = statusMetrics.gauge(
		"endpoint_wal_disk_size_bytes",
		"Size of the file system that holds the member's write-ahead log, in bytes. Absent if the log shares "+
			"a file system with the data directory.",
		"url",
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
		addDisks(out, e.URL, e.Disks)
		out.AddBool(endpointUp, e.Up(), e.URL)
		if !e.Up() {
			out.Add(endpointFailure, 1, e.URL, string(e.FailureReason))
			continue
		}
		errs = append(errs, e.DisksErr)

		addStatus(out, e.URL, o.MemberName(e.Status.MemberID), e.Status)
		if e.Quota > 0 {
			out.Add(endpointDBQuotaBytes, float64(e.Quota), e.URL)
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

func addDisks(out *Output, url string, disks []etcd.Disk) {
	for _, d := range disks {
		if d.WAL {
			out.Add(endpointWALDiskFreeBytes, float64(d.FreeBytes), url)
			out.Add(endpointWALDiskSizeBytes, float64(d.TotalBytes), url)
		} else {
			out.Add(endpointDiskFreeBytes, float64(d.FreeBytes), url)
			out.Add(endpointDiskSizeBytes, float64(d.TotalBytes), url)
		}

		if d.TotalInodes > 0 {
			out.Add(endpointDiskFreeInodes, float64(d.FreeInodes), url, d.Name())
		}
	}
}

// addStatus adds the metrics from one Maintenance.Status response.
func addStatus(out *Output, url, memberName string, s etcd.Status) {
	memberID := etcd.FormatID(s.MemberID)
	clusterID := etcd.FormatID(s.ClusterID)
	out.Add(endpointInfo, 1, url, memberName, memberID, clusterID, s.Version, s.StorageVersion)
	for _, issue := range etcd.KnownIssues(s.Version) {
		out.Add(endpointKnownIssue, 1, url, issue.ID, issue.Severity)
	}

	out.Add(endpointDBSizeBytes, float64(s.DBSize), url)
	out.Add(endpointDBInUseBytes, float64(s.DBInUse), url)
	out.Add(endpointRevision, float64(s.Revision), url)

	hasLeader := s.Leader != 0
	out.AddBool(endpointHasLeader, hasLeader, url)
	out.AddBool(endpointIsLeader, hasLeader && s.Leader == s.MemberID, url)
	out.AddBool(endpointIsLearner, s.Learner, url)

	out.Add(endpointRaftTerm, float64(s.RaftTerm), url)
	out.Add(endpointRaftIndex, float64(s.RaftIndex), url)
	out.Add(endpointRaftAppliedIndex, float64(s.RaftAppliedIndex), url)
}
