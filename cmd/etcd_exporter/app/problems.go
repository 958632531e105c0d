// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// Level is how bad something is.
type Level int

// The levels, in the words of the alerts.
const (
	OK Level = iota
	Unknown
	Warning
	Critical
)

func (l Level) String() string { return [...]string{"ok", "unknown", "warning", "critical"}[l] }

// MarshalText makes JSON readable.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// Problem is something that is wrong with a cluster. It has the name and the severity of the
// alert that reports it.
type Problem struct {
	Level   Level
	Alert   string
	Summary string
	Details []string // affected members, endpoints or stores
	Next    string   // what to do first, in whole sentences
	Command string   // that does it, without the flags that select the cluster; may be empty
}

// Runbook returns the URL of the alert's runbook.
func (p Problem) Runbook() string {
	return "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/" + p.Alert + ".md"
}

// These limits are the defaults of the alerts.
const (
	quotaWarning     = 0.75
	quotaCritical    = 0.9
	maxClockSkew     = time.Second
	overdueIntervals = 2 // after which a backup is stale

	// The time that a certificate has left, but at most a share of its lifetime.
	caWarning           = 180 * 24 * time.Hour
	certificateWarning  = 30 * 24 * time.Hour
	certificateCritical = 7 * 24 * time.Hour
	lifetimeWarning     = 0.2
	lifetimeCritical    = 0.1

	// A disk needs a reserve, and room for a copy of the data in use.
	diskCopyFactor   = 1.2
	diskReserveShare = 0.1
	minDiskReserve   = 64e6 // bytes
	maxDiskReserve   = 1e9
	minFreeInodes    = 1000
)

// Slow reads are a problem if there were that many in a row, for that long.
const (
	minSlowReads = 3
	minSlowTime  = time.Minute
)

// addProblem adds a detail to a problem.
type addProblem func(level Level, alert, summary, format string, args ...any)

// Problems finds what is wrong with a cluster, the worst first.
func Problems(r *collector.Results, now time.Time) []Problem {
	var all []Problem
	add := func(level Level, alert, summary, format string, args ...any) {
		detail := fmt.Sprintf(format, args...)
		for i := range all {
			if all[i].Alert == alert && all[i].Summary == summary {
				all[i].Level, all[i].Details = max(all[i].Level, level), append(all[i].Details, detail)
				return
			}
		}
		all = append(all, Problem{Level: level, Alert: alert, Summary: summary, Details: []string{detail}}.withNextStep())
	}

	quorum := r.HasQuorum()
	survivor := slices.IndexFunc(r.Endpoints, func(e etcd.Answers) bool { return e.Stalled && etcd.IsLoginTimeout(e.StatusErr) })
	switch leader := r.HasLeader(); {
	case survivor >= 0 && !r.AnyUp():
		add(Critical, "EtcdQuorumLost", noLogin, "%s", r.Endpoints[survivor].URL)
	case quorum.Status == etcd.False && len(r.Members) == 0 && !r.AnyUp():
		add(Critical, "EtcdQuorumLost", noAnswer, "the member list is unknown, so members at other addresses may still have a quorum")
	case quorum.Status == etcd.False:
		add(Critical, "EtcdQuorumLost", "The cluster has lost its quorum: writes fail", "%s", quorum.Reason)
	case leader.Status == etcd.False && quorum.Status != etcd.True && len(r.Members) == len(r.Endpoints):
		add(Critical, "EtcdQuorumLost", "The cluster has no leader: writes fail", "%s", leader.Reason)
	}
	for _, of := range []string{etcd.ViewClusterID, etcd.ViewMembership, etcd.ViewLeader} {
		different := map[string]bool{}
		for _, view := range r.Views(of) {
			different[view] = true
		}
		if len(different) > 1 {
			add(Critical, "EtcdMembersDisagree", "Members disagree", "%d different values of %s", len(different), strings.ReplaceAll(of, "_", " "))
		}
	}
	for _, a := range r.Alarms {
		member, _ := r.Member(a.MemberID)
		name := cmp.Or(member.Name, etcd.FormatID(a.MemberID))
		if a.Type == etcd.AlarmNoSpace {
			add(Critical, "EtcdAlarmNoSpace", "The database is full: etcd refuses writes until space is freed and the alarm is disarmed", "%s", name)
		} else {
			add(Critical, "EtcdDataInconsistent", "Members have different data", "alarm %s for %s", a.Type, name)
		}
	}
	if r.Hash != nil && !r.Hash.Consistent {
		add(Critical, "EtcdDataInconsistent", "Members have different data", "different hashes at revision %d", r.Hash.Revision)
	}

	for _, m := range r.Members {
		health := m.Healthy()
		switch {
		case !m.Started():
			add(Warning, "EtcdMemberNotJoined", "A member was added and never started", "%s", etcd.FormatID(m.ID))
		case m.Learner:
			add(Warning, "EtcdMemberNotJoined", "A learner was not promoted", "%s", m.Label())
		case health.Status == etcd.False:
			add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %s", m.Label(), health.Reason)
		}
	}
	for i := range r.Endpoints {
		e := &r.Endpoints[i]
		switch {
		case e.CannotConnect():
			add(Warning, "EtcdMonitoringDegraded", cannotConnect, "%s: %v", e.URL, e.StatusErr)
		case !e.Up() && len(r.Members) == 0:
			add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %v", e.URL, e.StatusErr)
		}
		if level := quotaLevel(e); level > OK {
			add(level, "EtcdQuotaLow", "The database is close to its quota", "%s: %s of %s", e.URL, display.Size(e.Status.DBSize), display.Size(e.Quota))
		}
		diskProblems(e, r.Disks[e.URL], add)
		if slow := r.SlowReads[e.URL]; slow.Count >= minSlowReads && r.At.Sub(slow.Since) >= minSlowTime {
			add(Warning, "EtcdRequestsSlow", "The exporter's linearizable reads are slow", "%s: each of the last %d took more than %s", e.URL, slow.Count, collector.SlowRead)
		}
		if c, ok := r.Clocks[e.URL]; ok && c.Skew.Abs()-c.MaxError > maxClockSkew {
			add(Warning, "EtcdClockSkew", "A member's clock differs from the exporter's", "%s: %s", e.URL, c.Skew.Round(time.Millisecond))
		}
	}
	for _, c := range r.Certificates {
		if level := certificateLevel(c, now); level > OK {
			add(level, "EtcdCertificateExpiring", "A certificate expires soon or has expired", "%s: %s certificate %s (%s)",
				humanize.RelTime(c.NotAfter, now, "ago", "from now"), c.Role, c.Subject, cmp.Or(c.URL, "in the exporter's TLS files"))
		}
	}
	for _, b := range r.Backups {
		storeProblems(b.Config, b.Report(), r.Duty != nil, now, add)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Failing)) {
		if name != "backup" && quorum.Status != etcd.False {
			for line := range strings.SplitSeq(r.Failing[name].Error(), "\n") { // one for each joined error
				add(Warning, "EtcdMonitoringDegraded", "A collector of the exporter is failing", "%s: %s", name, line)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Problem) int { return cmp.Compare(b.Level, a.Level) })
	return all
}

// Summaries of problems that have another next step than the rest of their alert.
const (
	noAnswer      = "No endpoint answers"
	noLogin       = "A member is running, but the login times out, as it does without a quorum"
	cannotConnect = "The exporter cannot connect to an endpoint"
)

// Commands of next steps. Those that change etcd show their plan and ask first.
const (
	snapshotCommand     = "etcd_remediator run snapshot"
	recoverSpaceCommand = "etcd_remediator run recover_space"
)

// withNextStep adds the first step of the runbook.
func (p Problem) withNextStep() Problem {
	switch p.Alert {
	case "EtcdQuorumLost":
		p.Next = "Do not restart the members that still run. Save a snapshot, then start those that are down."
		p.Command = snapshotCommand
	case "EtcdAlarmNoSpace":
		p.Next = "Compact, defragment and disarm the alarm. The remediator asks first, and deletes no key."
		p.Command = recoverSpaceCommand
	case "EtcdQuotaLow":
		p.Next = "Delete keys that are not needed, then compact and defragment. Or raise --quota-backend-bytes."
	case "EtcdMembersDisagree":
		p.Next = "Check that all endpoints are of one cluster, and the network of the member that differs."
	case "EtcdDataInconsistent":
		p.Next = "Do not disarm the alarm. Save a snapshot of every member, then compare their hashes."
	case "EtcdMemberNotJoined":
		p.Next = "Start a new member or remove it. Promote a learner once it has caught up."
	case "EtcdMemberDown":
		p.Next = "On its host, read the end of etcd's log, and check disk space, memory and network."
	case "EtcdDiskLow":
		p.Next = "Delete files that are not etcd's, or enlarge the disk. Never touch member/wal or member/snap."
	case "EtcdRequestsSlow":
		p.Next = "Check the disk latency and the CPU of the members, and the network between them."
	case "EtcdClockSkew":
		p.Next = "Check the time service on the member's host and on the exporter's."
	case "EtcdCertificateExpiring":
		p.Next = "Renew the certificate with the same names. A CA takes several steps."
	case "EtcdBackupStale":
		p.Next = "Check the store and the job that writes to it or tests it, then run that job."
	case "EtcdBackupInvalid":
		p.Next = "Keep the older backups. Take a new one from another member, and verify it."
	case "EtcdMonitoringDegraded":
		p.Next = "Correct the setting or the permission that the error names."
	}

	switch p.Summary {
	case noAnswer:
		p.Next = "Check the endpoints, and whether etcd runs there. Ask another member before you restart any."
		p.Command = ""
	case noLogin:
		p.Next = "Do not restart this member. Check the others, and start those that are down."
		p.Command = ""
	case cannotConnect:
		p.Next = "Check the URL, the CA, the client certificate, and the user and password."
	}
	return p
}

// storeProblems adds those of a store's backups and drills. With an exporter for each member they
// may be on any of their hosts, and only the alerts can tell that all have none.
func storeProblems(store backup.Config, r backup.Report, perMember bool, now time.Time, add addProblem) {
	if r.Checked.IsZero() {
		return
	}

	isEmpty := store.Path != "" && r.Err == nil && r.Files == 0 && len(r.Problems) == 0
	if !perMember || !isEmpty {
		backupProblems(store, r, now, add)
	}

	hasNoDrill := r.DrillErr == nil && r.Drill.Time.IsZero()
	if !perMember || !hasNoDrill {
		drillProblems(store, r, now, add)
	}
}

func backupProblems(store backup.Config, r backup.Report, now time.Time, add addProblem) {
	details := []string{store.Name}
	for _, p := range r.Problems {
		details = append(details, p.Error())
	}

	var last time.Time
	if r.Unverified != nil {
		last = r.Unverified.Time
	} else if r.Valid != nil {
		last = r.Valid.Comparison.DataTime
	}
	overdue := now.Sub(last) > overdueIntervals*store.Interval

	switch {
	case r.Err != nil:
		add(Warning, "EtcdBackupStale", "A backup store cannot be read", "%s: %v", store.Name, r.Err)
	case overdue && r.Partial():
		add(Warning, "EtcdBackupStale", "A backup store cannot be read", "%s", strings.Join(details, ": "))
	case r.Newest != nil && r.Newest.Comparison.Current.Status == etcd.False:
		add(Warning, "EtcdBackupStale", "The newest backup has old data", "%s: %s: %s", store.Name, r.Newest.Name, r.Newest.Comparison.Current.Reason)
	case last.IsZero():
		add(Warning, "EtcdBackupStale", "There is no valid backup", "%s", strings.Join(details, ": "))
	case overdue:
		add(Warning, "EtcdBackupStale", "There is no recent backup", "%s: the last one is from %s, one is due every %s", store.Name, humanize.RelTime(last, now, "ago", "from now"), model.Duration(store.Interval))
	}

	if f := r.Newest; f != nil && f.Verdict.Valid() && f.Invalid() {
		add(Warning, "EtcdBackupInvalid", "The newest backup is of another cluster", "%s: %s: %s", store.Name, f.Name, f.Comparison.SameCluster.Reason)
	} else if f != nil && f.Invalid() {
		add(Warning, "EtcdBackupInvalid", "The newest backup cannot be restored", "%s: %s: %v", store.Name, f.Name, f.Verdict.Problem)
	}
}

func drillProblems(store backup.Config, r backup.Report, now time.Time, add addProblem) {
	const stale = "There is no recent restore drill"

	switch {
	case store.DrillResultFile == "":
	case r.DrillErr != nil:
		add(Warning, "EtcdBackupStale", stale, "%s: %v", store.Name, r.DrillErr)
	case r.Drill.Time.IsZero():
		add(Warning, "EtcdBackupStale", stale, "%s: there is no result yet; run etcd_restore_drill", store.Name)
	case now.Sub(r.Drill.Time) > overdueIntervals*store.DrillInterval:
		add(Warning, "EtcdBackupStale", stale, "%s: the last one ended %s, one is due every %s", store.Name, humanize.RelTime(r.Drill.Time, now, "ago", "from now"), model.Duration(store.DrillInterval))
	}

	if !r.Drill.Time.IsZero() && !r.Drill.Success {
		add(Warning, "EtcdBackupInvalid", "The last restore drill failed", "%s", store.Name)
	}
}

// diskProblems checks the disks of a member. One that is down needs only the reserve, since the
// size of its data is unknown.
func diskProblems(e *etcd.Answers, disks []collector.Disk, add addProblem) {
	for _, disk := range disks {
		need := min(max(diskReserveShare*disk.Size, minDiskReserve), maxDiskReserve)
		if !disk.WAL && e.Up() {
			need += diskCopyFactor * float64(e.Status.DBInUse)
		}

		if disk.Free < need {
			add(Warning, "EtcdDiskLow", "A member is running out of disk space", "%s: the %s disk has %s of %s free, and needs %s",
				e.URL, disk.Name(), display.Size(disk.Free), display.Size(disk.Size), display.Size(need))
		}
		if disk.LimitsInodes && disk.FreeInodes < minFreeInodes {
			add(Warning, "EtcdDiskLow", "A member is running out of inodes", "%s: the %s disk has %.0f left", e.URL, disk.Name(), disk.FreeInodes)
		}
	}
}

// quotaLevel compares a database with its quota. It is OK if the quota is unknown.
func quotaLevel(e *etcd.Answers) Level {
	switch used, known := e.QuotaUsed(); {
	case !known || used < quotaWarning:
		return OK
	case used < quotaCritical:
		return Warning
	default:
		return Critical
	}
}

// certificateLevel checks the time that a certificate has left.
func certificateLevel(c collector.Certificate, now time.Time) Level {
	warning := certificateWarning
	if c.Role == collector.RoleIssuer {
		warning = caWarning
	}

	lifetime := c.NotAfter.Sub(c.NotBefore).Seconds()
	switch left := c.NotAfter.Sub(now).Seconds(); {
	case left < min(certificateCritical.Seconds(), lifetimeCritical*lifetime):
		return Critical
	case left < min(warning.Seconds(), lifetimeWarning*lifetime):
		return Warning
	default:
		return OK
	}
}
