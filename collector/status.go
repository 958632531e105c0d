// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"fmt"

	"github.com/etcdops/etcdops/internal/etcd"
)

func statusCollector() Collector {
	return Collector{
		Name: "status", Default: true,
		Help: "Status of each endpoint (Maintenance.Status).",
		Metrics: []Metric{
			gauge("endpoint_up", "Whether the endpoint answered Maintenance.Status in time. Every known endpoint has this series.", "url"),
			gauge("endpoint_info", "Information about the member that serves the endpoint, always 1. IDs are in hex, as etcdctl prints them; storage_version is known since etcd 3.6.", "url", "member", "member_id", "cluster_id", "version", "storage_version"),
			gauge("endpoint_db_size_bytes", "Size of the database file, including free pages.", "url"),
			gauge("endpoint_db_in_use_bytes", "Size of the database without free pages. A defragmentation frees the rest.", "url"),
			gauge("endpoint_db_quota_bytes", "Database size at which etcd raises the NOSPACE alarm: from Status (etcd 3.6), else from etcd_server_quota_backend_bytes of the endpoint's own metrics. Missing if neither is available.", "url"),
			gauge("endpoint_is_leader", "Whether the member is the leader.", "url"),
			gauge("endpoint_has_leader", "Whether the member knows a leader.", "url"),
			gauge("endpoint_is_learner", "Whether the member is a learner, which does not vote.", "url"),
			gauge("endpoint_raft_term", "Raft term of the member.", "url"),
			gauge("endpoint_raft_index", "Committed raft index that the member knows.", "url"),
			gauge("endpoint_raft_applied_index", "Raft index that the member has applied.", "url"),
			gauge("endpoint_revision", "Revision of the member's key space.", "url"),
			gauge("endpoint_failure", "Always 1, while endpoint_up is 0. reason: refused, timeout, defragmenting (a timeout while the member's /metrics report a defragmentation), tls, auth, dns, not_etcd (kine, which emulates etcd), other (also if the name of an endpoint that has answered no longer exists).", "url", "reason"),
			gauge("endpoint_known_issue", "Always 1, if the member's version has a known issue that a patch release fixes. issue: number in etcd's issue tracker, CVE or GHSA; severity: critical, warning.", "url", "issue", "severity"),
			gauge("endpoint_disk_free_bytes", "Free bytes of the file system with the member's data directory, if data_dirs names it. Also while the member is down.", "url"),
			gauge("endpoint_disk_size_bytes", "Size of the file system with the member's data directory.", "url"),
			gauge("endpoint_disk_free_inodes", "Files that can still be created on a file system of the member. disk: data, wal. Missing if the file system has no such limit.", "url", "disk"),
			gauge("endpoint_wal_disk_free_bytes", "Free bytes of the file system with the member's write-ahead log (wal_dirs, or else member/wal in the data directory). Missing if it is that of the data directory.", "url"),
			gauge("endpoint_wal_disk_size_bytes", "Size of the file system with the member's write-ahead log. Missing if it is that of the data directory.", "url"),
		},
		New: func(d Deps) Update {
			return func(o *etcd.Observation, out *Output) error { return updateStatus(o, out, d) }
		},
	}
}

func updateStatus(o *etcd.Observation, out *Output, d Deps) error {
	var errs []error
	for _, e := range o.Endpoints {
		// A member may be down because its disk is full. It may also have no directories then.
		if err := addDisks(out, e.URL, d.DataDirs[e.URL], d.WALDirs[e.URL]); err != nil && e.Up() {
			errs = append(errs, err)
		}

		out.AddBool("endpoint_up", e.Up(), e.URL)
		if !e.Up() {
			out.Add("endpoint_failure", 1, e.URL, string(e.Failure))
			continue
		}
		s := e.Status
		member, _ := o.Member(s.MemberID) // without a member list the name stays empty
		out.Add("endpoint_info", 1, e.URL, member.Name, etcd.FormatID(s.MemberID), etcd.FormatID(s.ClusterID), s.Version, s.StorageVersion)
		out.Add("endpoint_db_size_bytes", float64(s.DBSize), e.URL)
		out.Add("endpoint_db_in_use_bytes", float64(s.DBInUse), e.URL)
		if e.Quota > 0 {
			out.Add("endpoint_db_quota_bytes", float64(e.Quota), e.URL)
		} else {
			errs = append(errs, fmt.Errorf("%s: the quota is unknown, because the endpoint does not serve /metrics: configure metrics_urls", e.URL))
		}
		out.AddBool("endpoint_is_leader", s.Leader != 0 && s.Leader == s.MemberID, e.URL)
		out.AddBool("endpoint_has_leader", s.Leader != 0, e.URL)
		out.AddBool("endpoint_is_learner", s.Learner, e.URL)
		out.Add("endpoint_raft_term", float64(s.RaftTerm), e.URL)
		out.Add("endpoint_raft_index", float64(s.RaftIndex), e.URL)
		out.Add("endpoint_raft_applied_index", float64(s.RaftAppliedIndex), e.URL)
		out.Add("endpoint_revision", float64(s.Revision), e.URL)
		for _, issue := range etcd.KnownIssues(s.Version) {
			out.Add("endpoint_known_issue", 1, e.URL, issue.Number, issue.Severity)
		}
	}
	return errors.Join(errs...)
}
