// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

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

// MarshalText makes reports readable.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// Problem is something that is wrong with a cluster. It has the name and the severity of the
// alert that reports it.
type Problem struct {
	Level   Level
	Alert   string
	Summary string
	Details []string // affected members, endpoints or stores
}

// These limits are the defaults of the alerts.
const (
	quotaWarning, quotaCritical             = 0.75, 0.9
	certificateWarning, certificateCritical = 30 * 24 * time.Hour, 7 * 24 * time.Hour
	maxClockSkew                            = time.Second
	overdueIntervals                        = 2 // after which a backup is stale
)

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
		all = append(all, Problem{level, alert, summary, []string{detail}})
	}

	quorum := r.HasQuorum()
	if leader := r.HasLeader(); quorum.Status == etcd.False {
		add(Critical, "EtcdQuorumLost", "The cluster has lost its quorum: writes fail", "%s", quorum.Reason)
	} else if leader.Status == etcd.False && quorum.Status != etcd.True && len(r.Members) == len(r.Endpoints) {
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
			add(Warning, "EtcdMonitoringDegraded", "The exporter cannot connect to an endpoint", "%s: %v", e.URL, e.StatusErr)
		case !e.Up() && len(r.Members) == 0:
			add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %v", e.URL, e.StatusErr)
		}
		if used, ok := e.QuotaUsed(); ok && used >= quotaWarning {
			level := Warning
			if used >= quotaCritical {
				level = Critical
			}
			add(level, "EtcdQuotaLow", "The database is close to its quota", "%s: %s of %s", e.URL, display.Size(e.Status.DBSize), display.Size(e.Quota))
		}
		if level, text := expiry(e.Certificates, now); level > OK {
			add(level, "EtcdCertificateExpiring", "A certificate expires soon or has expired", "%s: %s", e.URL, text)
		}
		if c, ok := r.Clocks[e.URL]; ok && c.Skew.Abs()-c.MaxError > maxClockSkew {
			add(Warning, "EtcdClockSkew", "A member's clock differs from the exporter's", "%s: %s", e.URL, c.Skew.Round(time.Millisecond))
		}
	}
	for _, p := range r.PeerCertificates {
		if level, text := expiry(p.Chain, now); level > OK {
			add(level, "EtcdCertificateExpiring", "A certificate expires soon or has expired", "%s: %s", p.URL, text)
		}
	}
	for _, b := range r.Backups {
		backupProblems(b.Config, b.Report(), now, add)
	}
	for name, err := range r.Failing {
		if name != "backup" && quorum.Status != etcd.False {
			add(Warning, "EtcdMonitoringDegraded", "A collector of the exporter is failing", "%s: %v", name, err)
		}
	}
	slices.SortStableFunc(all, func(a, b Problem) int { return cmp.Compare(b.Level, a.Level) })
	return all
}

func backupProblems(store backup.Config, r backup.Report, now time.Time, add func(level Level, alert, summary, format string, args ...any)) {
	switch {
	case r.Checked.IsZero():
		return
	case r.Err != nil:
		add(Warning, "EtcdBackupStale", "A backup store cannot be listed", "%s: %v", store.Name, r.Err)
	case r.Newest == nil, !store.Verify && r.Unverified == nil:
		add(Warning, "EtcdBackupStale", "There is no backup", "%s", store.Name)
	default:
		newest := r.Newest
		if newest.Verdict != nil && !newest.Verdict.Sound() {
			add(Warning, "EtcdBackupInvalid", "The newest backup cannot be restored", "%s: %s", store.Name, newest.Name)
		}
		newest = cmp.Or(r.Sound, r.Unverified, newest)
		if now.Sub(newest.Time) > overdueIntervals*store.Interval {
			add(Warning, "EtcdBackupStale", "There is no recent backup", "%s: the last one is from %s, one is due every %s", store.Name, humanize.RelTime(newest.Time, now, "ago", "from now"), store.Interval)
		}
	}
	if !r.Drill.Time.IsZero() && !r.Drill.Success {
		add(Warning, "EtcdBackupInvalid", "The last restore drill failed", "%s", store.Name)
	}
}

// expiry returns how soon the first certificate of a chain expires.
func expiry(chain []*x509.Certificate, now time.Time) (level Level, text string) {
	if len(chain) == 0 {
		return OK, ""
	}
	first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	switch left := first.NotAfter.Sub(now); {
	case left < certificateCritical:
		level = Critical
	case left < certificateWarning:
		level = Warning
	}
	return level, humanize.RelTime(first.NotAfter, now, "ago", "from now")
}
