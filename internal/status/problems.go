// SPDX-License-Identifier: Apache-2.0

package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Level is the severity of a problem. Higher levels are worse.
type Level int

// Warning and Critical correspond to the severity label of the alerts. Unknown means that something could not be
// checked, so the cluster itself may be fine.
const (
	Healthy Level = iota
	Unknown
	Warning
	Critical
)

func (l Level) String() string { return [...]string{"healthy", "unknown", "warning", "critical"}[l] }

// MarshalText encodes the level as its name.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// Problem describes what is wrong with a cluster and what to do about it.
type Problem struct {
	Level    Level    `json:"level"`
	Alert    string   `json:"alert"` // the alert for the same problem
	Summary  string   `json:"summary"`
	Details  []string `json:"details"`           // one entry per affected member, endpoint, or store
	NextStep string   `json:"next_step"`         // in full sentences
	Command  string   `json:"command,omitempty"` // runs action; only the status command knows the flags for it
	Runbook  string   `json:"runbook"`

	action string // the action of etcd_remediator that takes the next step, if there is one
}

// firstSteps holds the first step from each alert's runbook.
var firstSteps = map[string]string{
	"EtcdQuorumLost":          "Do not restart the running members. Save a snapshot, then start the members that are down.",
	"EtcdAlarmNoSpace":        "Compact, defragment, and disarm the alarm. The remediator asks first and deletes no keys.",
	"EtcdQuotaLow":            "Delete unneeded keys and then compact and defragment, or raise --quota-backend-bytes.",
	"EtcdMembersDisagree":     "Check that all endpoints belong to the same cluster, then check the network between members.",
	"EtcdDataInconsistent":    "Do not disarm a CORRUPT alarm. Save a snapshot of every member, then compare their hashes.",
	"EtcdMemberNotJoined":     "Start the new member or remove it. Promote a learner once it has caught up.",
	"EtcdMemberDown":          "On the member's host, check etcd's recent logs, disk space, memory, and network.",
	"EtcdDiskLow":             "Delete unrelated files or grow the disk. Never touch member/wal or member/snap.",
	"EtcdClockSkew":           "Check time synchronization on the members' hosts.",
	"EtcdCertificateExpiring": "Renew the certificate, keeping the same names. Replacing a CA takes several steps.",
	"EtcdBackupStale":         "Check the store and the backup or restore drill job, then rerun the job.",
	"EtcdBackupInvalid":       "Keep the older backups. Take a new one from another member, and verify it.",
	"EtcdMonitoringDegraded":  "Check the settings, credentials, and network access on this host. The cluster may be fine.",
}

// add records a problem with one formatted detail and updates the cluster's state. Problems with the same summary
// are merged. The result is valid until the next call.
func (r *Report) add(level Level, alert, summary, format string, args ...any) *Problem {
	hasSummary := func(p Problem) bool { return p.Summary == summary }
	if !slices.ContainsFunc(r.Problems, hasSummary) {
		r.Problems = append(r.Problems, Problem{
			Alert:    alert,
			Summary:  summary,
			NextStep: firstSteps[alert],
			Runbook:  "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/" + alert + ".md",
		})
	}

	p := &r.Problems[slices.IndexFunc(r.Problems, hasSummary)]
	p.Level = max(p.Level, level)
	for detail := range strings.SplitSeq(fmt.Sprintf(format, args...), "\n") { // joined errors have one line each
		if !slices.Contains(p.Details, detail) {
			p.Details = append(p.Details, detail)
		}
	}

	slices.SortStableFunc(r.Problems, func(a, b Problem) int { return cmp.Compare(b.Level, a.Level) })
	r.State = r.Problems[0].Level
	return &r.Problems[slices.IndexFunc(r.Problems, hasSummary)]
}

// AddUnknown records that something could not be checked, which keeps the cluster from being reported as healthy.
func (r *Report) AddUnknown(summary, format string, args ...any) *Problem {
	return r.add(Unknown, "EtcdMonitoringDegraded", summary, format, args...)
}
