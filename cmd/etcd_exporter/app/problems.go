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

// Level is the severity of a problem. Higher levels are worse.
type Level int

// Warning and Critical correspond to the severity label of the alerts.
const (
	OK Level = iota
	Unknown
	Warning
	Critical
)

func (l Level) String() string { return [...]string{"ok", "unknown", "warning", "critical"}[l] }

// MarshalText encodes the level as its name.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// Diagnosis describes a problem with a cluster and what to do about it. Alert names the alert for the same
// problem.
type Diagnosis struct {
	Level    Level
	Alert    string
	Summary  string
	Details  []string // one entry per affected member, endpoint, or store
	NextStep string   // the first step to take, in full sentences
	Command  string   // optional command for that step, without the flags that select the cluster
}

// Runbook returns the URL of the alert's runbook.
func (d Diagnosis) Runbook() string {
	return "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/" + d.Alert + ".md"
}

// These thresholds match the defaults of the alerting rules.
const (
	quotaWarning     = 0.75
	quotaCritical    = 0.9
	maxClockSkew     = time.Second
	overdueIntervals = 2 // a backup or restore drill is stale after this many intervals

	// A certificate is reported once the time until it expires is less than both a fixed duration and a
	// fraction of its lifetime. The fraction keeps short-lived certificates from being reported constantly.
	caExpiryWarning     = 180 * 24 * time.Hour
	certificateWarning  = 30 * 24 * time.Hour
	certificateCritical = 7 * 24 * time.Hour
	lifetimeWarning     = 0.2
	lifetimeCritical    = 0.1

	// A data disk needs room for a copy of the data in use, and every disk needs a reserve.
	diskCopyFactor   = 1.2  // room for the copy, relative to the data in use
	diskReserveShare = 0.1  // fraction of the disk's size
	minDiskReserve   = 64e6 // bytes
	maxDiskReserve   = 1e9  // bytes
	minFreeInodes    = 1000
)

// An endpoint is reported as slow after at least minSlowReads consecutive slow reads that span at least
// minSlowTime.
const (
	minSlowReads = 3
	minSlowTime  = time.Minute
)

// Each of these summaries has its own next step, which replaces the alert's default step.
const (
	summaryNoResponse    = "No endpoint is responding"
	summaryLoginTimeout  = "A member is running, but logins are timing out, which suggests that quorum is lost"
	summaryCannotConnect = "The exporter cannot connect to an endpoint"
)

// These commands are suggested as next steps. Before changing etcd, they show a plan and ask for
// confirmation.
const (
	snapshotCommand     = "etcd_remediator run snapshot"
	recoverSpaceCommand = "etcd_remediator run recover_space"
)

// Diagnose returns a cluster's problems, most severe first.
func Diagnose(r *collector.Results, now time.Time) []Diagnosis {
	var found diagnoses
	found.checkQuorum(r)
	found.checkAgreement(r)
	found.checkAlarmsAndHashes(r)
	found.checkMembers(r)

	for i := range r.Endpoints {
		found.checkEndpoint(r, &r.Endpoints[i])
	}
	found.checkCertificates(r, now)

	exporterPerMember := r.ActiveExporter != nil
	for _, store := range r.Backups {
		found.checkStore(store.Config, store.Status(), exporterPerMember, now)
	}
	found.checkCollectors(r)

	found.sort()
	return found
}

// diagnoses collects the problems of one cluster.
type diagnoses []Diagnosis

// add records a problem with one formatted detail. Problems with the same alert and summary are merged.
func (ds *diagnoses) add(level Level, alert, summary, format string, args ...any) {
	i := slices.IndexFunc(*ds, func(d Diagnosis) bool { return d.Alert == alert && d.Summary == summary })
	if i < 0 {
		i = len(*ds)
		*ds = append(*ds, Diagnosis{Alert: alert, Summary: summary}.withNextStep())
	}

	d := &(*ds)[i]
	d.Level = max(d.Level, level)
	d.Details = append(d.Details, fmt.Sprintf(format, args...))
}

// addUnknown records a check that could not be completed. It does nothing if there are no details.
func (ds *diagnoses) addUnknown(summary, next string, details ...string) {
	if len(details) == 0 {
		return
	}

	*ds = append(*ds, Diagnosis{
		Level:    Unknown,
		Alert:    "EtcdMonitoringDegraded",
		Summary:  summary,
		Details:  details,
		NextStep: next,
	})
}

// sort moves the most severe problems to the front.
func (ds *diagnoses) sort() {
	slices.SortStableFunc(*ds, func(a, b Diagnosis) int { return cmp.Compare(b.Level, a.Level) })
}

func (ds *diagnoses) checkQuorum(r *collector.Results) {
	quorum := r.HasQuorum()
	leader := r.HasLeader()

	isQuorumLost := quorum.Status == etcd.False
	neverResponded := len(r.Members) == 0 && !r.AnyUp()

	// A missing leader is conclusive only if every member is monitored and no linearizable read succeeded.
	monitorsAllMembers := len(r.Members) == len(r.Endpoints)
	isLeaderless := leader.Status == etcd.False && monitorsAllMembers && quorum.Status != etcd.True

	// Logging in requires a quorum, so login timeouts on a running member suggest that quorum is lost.
	loginTimeoutIndex := slices.IndexFunc(r.Endpoints, func(e etcd.EndpointState) bool {
		return e.Stalled && etcd.IsLoginTimeout(e.StatusErr)
	})

	switch {
	case loginTimeoutIndex >= 0 && !r.AnyUp():
		ds.add(Critical, "EtcdQuorumLost", summaryLoginTimeout, "%s", r.Endpoints[loginTimeoutIndex].URL)
	case isQuorumLost && neverResponded:
		ds.add(Critical, "EtcdQuorumLost", summaryNoResponse,
			"the member list is unknown, so members at other addresses may still have a quorum")
	case isQuorumLost:
		ds.add(Critical, "EtcdQuorumLost", "The cluster has lost quorum, so writes are failing", "%s", quorum.Reason)
	case isLeaderless:
		ds.add(Critical, "EtcdQuorumLost", "The cluster has no leader, so writes are failing", "%s", leader.Reason)
	}
}

// checkAgreement checks that all responding voters report the same cluster ID, members, and leader.
func (ds *diagnoses) checkAgreement(r *collector.Results) {
	for _, subject := range []string{etcd.ViewClusterID, etcd.ViewMembership, etcd.ViewLeader} {
		distinct := map[string]bool{}
		for _, view := range r.Views(subject) {
			distinct[view] = true
		}

		if len(distinct) > 1 {
			ds.add(Critical, "EtcdMembersDisagree", "Members disagree",
				"the endpoints report %d different values for the %s", len(distinct), strings.ReplaceAll(subject, "_", " "))
		}
	}
}

func (ds *diagnoses) checkAlarmsAndHashes(r *collector.Results) {
	const (
		summaryFull         = "The database is full: etcd rejects writes until space is freed and the alarm is disarmed"
		summaryInconsistent = "Members have different data"
	)

	for _, a := range r.Alarms {
		member, _ := r.Member(a.MemberID)
		name := cmp.Or(member.Name, etcd.FormatID(a.MemberID))
		if a.Type == etcd.AlarmNoSpace {
			ds.add(Critical, "EtcdAlarmNoSpace", summaryFull, "%s", name)
		} else {
			ds.add(Critical, "EtcdDataInconsistent", summaryInconsistent, "%s alarm on %s", a.Type, name)
		}
	}

	if r.Hash != nil && !r.Hash.Consistent {
		ds.add(Critical, "EtcdDataInconsistent", summaryInconsistent, "different hashes at revision %d", r.Hash.Revision)
	}
}

func (ds *diagnoses) checkMembers(r *collector.Results) {
	for _, m := range r.Members {
		health := m.Healthy()
		switch {
		case !m.Started():
			ds.add(Warning, "EtcdMemberNotJoined", "A member was added but has never started", "%s", etcd.FormatID(m.ID))
		case m.Learner:
			ds.add(Warning, "EtcdMemberNotJoined", "A learner has not been promoted", "%s", m.DisplayName())
		case health.Status == etcd.False:
			ds.add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %s", m.DisplayName(), health.Reason)
		}
	}
}

// checkEndpoint checks an endpoint's connection, quota, disks, read latency, and clock.
func (ds *diagnoses) checkEndpoint(r *collector.Results, e *etcd.EndpointState) {
	switch {
	case e.StateUnknown():
		ds.add(Warning, "EtcdMonitoringDegraded", summaryCannotConnect, "%s: %v", e.URL, e.StatusErr)
	case !e.Up() && len(r.Members) == 0: // with a member list, checkMembers reports this
		ds.add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %v", e.URL, e.StatusErr)
	}

	if level := quotaLevel(e); level > OK {
		ds.add(level, "EtcdQuotaLow", "The database is close to its quota",
			"%s: %s of %s", e.URL, display.Size(e.Status.DBSize), display.Size(e.Quota))
	}
	ds.checkDisks(e, r.Disks[e.URL])

	slow := r.SlowReads[e.URL]
	if slow.Count >= minSlowReads && r.At.Sub(slow.Since) >= minSlowTime {
		ds.add(Warning, "EtcdRequestsSlow", "The exporter's linearizable reads are slow",
			"%s: each of the last %d reads took more than %s", e.URL, slow.Count, collector.SlowReadThreshold)
	}

	clock, ok := r.Clocks[e.URL]
	minSkew := clock.Skew.Abs() - clock.MaxError // allow for the measurement error
	if ok && minSkew > maxClockSkew {
		ds.add(Warning, "EtcdClockSkew", "A member's clock differs from the exporter's",
			"%s: %s", e.URL, clock.Skew.Round(time.Millisecond))
	}
}

// checkDisks checks a member's disks. Every disk needs a reserve. The data disk also needs room for the
// copy that defragmentation writes, but the size of that copy is known only while the member is up.
func (ds *diagnoses) checkDisks(e *etcd.EndpointState, disks []collector.Disk) {
	for _, disk := range disks {
		need := min(max(diskReserveShare*disk.Size, minDiskReserve), maxDiskReserve)
		if !disk.WAL && e.Up() {
			need += diskCopyFactor * float64(e.Status.DBInUse)
		}

		if disk.Free < need {
			ds.add(Warning, "EtcdDiskLow", "A member is running out of disk space",
				"%s: the %s disk has %s of %s free, but needs %s",
				e.URL, disk.Name(), display.Size(disk.Free), display.Size(disk.Size), display.Size(need))
		}
		if disk.HasInodeLimit && disk.FreeInodes < minFreeInodes {
			ds.add(Warning, "EtcdDiskLow", "A member is running out of inodes",
				"%s: the %s disk has %.0f inodes left", e.URL, disk.Name(), disk.FreeInodes)
		}
	}
}

func (ds *diagnoses) checkCertificates(r *collector.Results, now time.Time) {
	for _, c := range r.Certificates {
		if level := certificateLevel(c, now); level > OK {
			location := cmp.Or(c.URL, "in the exporter's TLS files")
			ds.add(level, "EtcdCertificateExpiring", "A certificate is about to expire or has expired",
				"%s: %s certificate %s (%s)", relativeTime(c.NotAfter, now), c.Role, c.Subject, location)
		}
	}
}

// checkStore checks a store's backups and restore drills. With one exporter per member, a missing file may
// be on another member's host, so checkStore leaves that case to the alerts.
func (ds *diagnoses) checkStore(store backup.Config, state backup.StoreStatus, perMember bool, now time.Time) {
	if state.ListedAt.IsZero() { // the store has not been listed yet
		return
	}

	isEmptyDirectory := store.Path != "" && state.Err == nil && state.FileCount == 0 && len(state.Problems) == 0
	backupsMayBeElsewhere := perMember && isEmptyDirectory
	if !backupsMayBeElsewhere {
		ds.checkBackupAge(store, state, now)
		ds.checkNewestBackup(store, state.Newest)
	}

	hasNoDrill := state.DrillErr == nil && state.Drill.Time.IsZero()
	drillMayBeElsewhere := perMember && hasNoDrill
	if !drillMayBeElsewhere {
		ds.checkDrill(store, state, now)
	}
}

// checkBackupAge reports a store that cannot be read or has no recent backup.
func (ds *diagnoses) checkBackupAge(store backup.Config, state backup.StoreStatus, now time.Time) {
	var lastBackup time.Time
	if state.NewestUnverified != nil {
		lastBackup = state.NewestUnverified.Time
	} else if state.NewestValid != nil {
		lastBackup = state.NewestValid.Comparison.DataTime
	}
	overdue := now.Sub(lastBackup) > overdueIntervals*store.Interval

	switch {
	case state.Err != nil:
		ds.add(Warning, "EtcdBackupStale", "A backup store cannot be read", "%s: %v", store.Name, state.Err)
	case overdue && state.Partial(): // a newer backup may be among the files that could not be read
		ds.add(Warning, "EtcdBackupStale", "Part of a backup store cannot be read", "%s", describeProblems(store, state))
	case state.Newest != nil && state.Newest.Comparison.UpToDate.Status == etcd.False:
		ds.add(Warning, "EtcdBackupStale", "The newest backup has old data",
			"%s: %s: %s", store.Name, state.Newest.Name, state.Newest.Comparison.UpToDate.Reason)
	case lastBackup.IsZero():
		ds.add(Warning, "EtcdBackupStale", "There is no valid backup", "%s", describeProblems(store, state))
	case overdue:
		ds.add(Warning, "EtcdBackupStale", "There is no recent backup",
			"%s: the newest usable backup is from %s, but one is due every %s",
			store.Name, relativeTime(lastBackup, now), model.Duration(store.Interval))
	}
}

// checkNewestBackup reports a problem if f, the store's newest backup, is invalid. f is nil if the store has
// no backups.
func (ds *diagnoses) checkNewestBackup(store backup.Config, f *backup.File) {
	if f == nil || !f.Invalid() {
		return
	}

	if f.Verification.Valid() { // the file is intact, so it must have failed the comparison with the cluster
		ds.add(Warning, "EtcdBackupInvalid", "The newest backup is from another cluster",
			"%s: %s: %s", store.Name, f.Name, f.Comparison.SameCluster.Reason)
	} else {
		ds.add(Warning, "EtcdBackupInvalid", "The newest backup cannot be restored",
			"%s: %s: %v", store.Name, f.Name, f.Verification.Problem)
	}
}

func (ds *diagnoses) checkDrill(store backup.Config, state backup.StoreStatus, now time.Time) {
	const summaryStale = "There is no recent restore drill result"

	switch {
	case store.DrillResultFile == "": // drills are not configured
	case state.DrillErr != nil:
		ds.add(Warning, "EtcdBackupStale", summaryStale, "%s: %v", store.Name, state.DrillErr)
	case state.Drill.Time.IsZero():
		ds.add(Warning, "EtcdBackupStale", summaryStale, "%s: there is no result yet; run etcd_restore_drill", store.Name)
	case now.Sub(state.Drill.Time) > overdueIntervals*store.DrillInterval:
		ds.add(Warning, "EtcdBackupStale", summaryStale, "%s: the last drill finished %s, but one is due every %s",
			store.Name, relativeTime(state.Drill.Time, now), model.Duration(store.DrillInterval))
	}

	if !state.Drill.Time.IsZero() && !state.Drill.Success {
		ds.add(Warning, "EtcdBackupInvalid", "The last restore drill failed", "%s", store.Name)
	}
}

// checkCollectors reports failing collectors, unless quorum is lost and explains the failures. It skips the
// backup collector, which checkStore covers.
func (ds *diagnoses) checkCollectors(r *collector.Results) {
	if r.HasQuorum().Status == etcd.False {
		return
	}

	for _, name := range slices.Sorted(maps.Keys(r.CollectorErrors)) {
		if name == "backup" {
			continue
		}
		for line := range strings.SplitSeq(r.CollectorErrors[name].Error(), "\n") { // joined errors have one line each
			ds.add(Warning, "EtcdMonitoringDegraded", "One of the exporter's collectors is failing", "%s: %s", name, line)
		}
	}
}

// withNextStep returns d with the first step from its runbook.
func (d Diagnosis) withNextStep() Diagnosis {
	switch d.Alert {
	case "EtcdQuorumLost":
		d.NextStep = "Do not restart the running members. Save a snapshot, then start the members that are down."
		d.Command = snapshotCommand
	case "EtcdAlarmNoSpace":
		d.NextStep = "Compact, defragment, and disarm the alarm. The remediator asks first and deletes no keys."
		d.Command = recoverSpaceCommand
	case "EtcdQuotaLow":
		d.NextStep = "Delete unneeded keys and then compact and defragment, or raise --quota-backend-bytes."
	case "EtcdMembersDisagree":
		d.NextStep = "Check that all endpoints belong to the same cluster, then check the network between members."
	case "EtcdDataInconsistent":
		d.NextStep = "Do not disarm a CORRUPT alarm. Save a snapshot of every member, then compare their hashes."
	case "EtcdMemberNotJoined":
		d.NextStep = "Start the new member or remove it. Promote a learner once it has caught up."
	case "EtcdMemberDown":
		d.NextStep = "On the member's host, check etcd's recent logs, disk space, memory, and network."
	case "EtcdDiskLow":
		d.NextStep = "Delete unrelated files or grow the disk. Never touch member/wal or member/snap."
	case "EtcdRequestsSlow":
		d.NextStep = "Check the members' disk latency and CPU usage, and the network between them."
	case "EtcdClockSkew":
		d.NextStep = "Check time synchronization on both the member's and the exporter's host."
	case "EtcdCertificateExpiring":
		d.NextStep = "Renew the certificate, keeping the same names. Replacing a CA takes several steps."
	case "EtcdBackupStale":
		d.NextStep = "Check the store and the backup or restore drill job, then rerun the job."
	case "EtcdBackupInvalid":
		d.NextStep = "Keep the older backups. Take a new one from another member, and verify it."
	case "EtcdMonitoringDegraded":
		d.NextStep = "Fix the setting or permission mentioned in the error."
	}

	// Some summaries override the alert's default step.
	switch d.Summary {
	case summaryNoResponse:
		d.NextStep = "Check the endpoints and whether etcd is running. Query the other members before any restart."
		d.Command = ""
	case summaryLoginTimeout:
		d.NextStep = "Do not restart this member. Check the other members, and start any that are down."
		d.Command = ""
	case summaryCannotConnect:
		d.NextStep = "Check the URL, the CA, the client certificate, and the username and password."
	}
	return d
}

// quotaLevel rates a member's database size against its quota. It returns OK if the quota is unknown.
func quotaLevel(e *etcd.EndpointState) Level {
	switch used, known := e.QuotaUsedRatio(); {
	case !known || used < quotaWarning:
		return OK
	case used < quotaCritical:
		return Warning
	default:
		return Critical
	}
}

// certificateLevel rates how close a certificate is to expiring.
func certificateLevel(c collector.Certificate, now time.Time) Level {
	warnBefore := certificateWarning
	if c.Role == collector.RoleIssuer {
		warnBefore = caExpiryWarning
	}

	lifetime := c.NotAfter.Sub(c.NotBefore).Seconds()
	switch left := c.NotAfter.Sub(now).Seconds(); {
	case left < min(certificateCritical.Seconds(), lifetimeCritical*lifetime):
		return Critical
	case left < min(warnBefore.Seconds(), lifetimeWarning*lifetime):
		return Warning
	default:
		return OK
	}
}

// describeProblems returns a store's name followed by its problems.
func describeProblems(store backup.Config, state backup.StoreStatus) string {
	parts := []string{store.Name}
	for _, p := range state.Problems {
		parts = append(parts, p.Error())
	}
	return strings.Join(parts, ": ")
}

// relativeTime formats t relative to now, such as "3 hours ago" or "2 days from now".
func relativeTime(t, now time.Time) string { return humanize.RelTime(t, now, "ago", "from now") }
