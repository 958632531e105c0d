// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"slices"

	"github.com/coreos/go-semver/semver"
)

// Issue is a known bug in some versions of etcd.
type Issue struct {
	ID          string // number in etcd's issue tracker, or the ID of a security advisory
	Severity    string // "critical" if data, quorum, or access control is at risk, otherwise "warning"
	Ranges      []VersionRange
	Description string

	AffectsDefrag     bool // the issue makes defragmentation dangerous
	AffectsCompaction bool // the issue makes compaction dangerous
	WhileCatchingUp   bool // the danger exists only while a member is catching up with the others
}

// VersionRange is a range of affected releases.
type VersionRange struct {
	From  string // first release with the issue
	Fixed string // first release with the fix
}

// contains reports whether v may be affected. Pre-releases of both From and Fixed count as affected.
func (r VersionRange) contains(v semver.Version) bool {
	release := semver.Version{Major: v.Major, Minor: v.Minor, Patch: v.Patch}
	return !release.LessThan(*semver.New(r.From)) && v.LessThan(*semver.New(r.Fixed))
}

// Issues returns the known issues that are fixed in a patch release. Issues without a fix are omitted
// because an operator could do nothing about the alert except silence it.
//
// The ranges come from etcd's changelogs (CHANGELOG/CHANGELOG-3.x.md) and release notes. Where these
// sources name only the fixed release, the range starts at the first release of the minor version.
func Issues() []Issue { return issues }

var issues = []Issue{
	{
		ID:          "13766",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.5.0", "3.5.3"}},
		Description: "killing a member under load can leave the members permanently inconsistent",
	},
	{
		ID:            "14685",
		Severity:      "critical",
		Ranges:        []VersionRange{{"3.5.0", "3.5.6"}},
		Description:   "a crash during a defragmentation causes entries to be applied twice, so revisions diverge",
		AffectsDefrag: true,
	},
	{
		ID:              "20650",
		Severity:        "critical",
		Ranges:          []VersionRange{{"3.4.0", "3.4.38"}, {"3.5.0", "3.5.23"}, {"3.6.0", "3.6.5"}},
		Description:     "a defragmentation while the member is applying a snapshot from the leader can corrupt the database; see also issue 20271",
		AffectsDefrag:   true,
		WhileCatchingUp: true,
	},
	{
		ID:                "17780",
		Severity:          "critical",
		Ranges:            []VersionRange{{"3.4.0", "3.4.32"}, {"3.5.0", "3.5.14"}},
		Description:       "a crash during a compaction can make the revision go backward after the restart",
		AffectsCompaction: true,
	},
	{
		ID:            "11613",
		Severity:      "critical",
		Ranges:        []VersionRange{{"3.4.0", "3.4.4"}},
		Description:   "a defragmentation can corrupt data",
		AffectsDefrag: true,
	},
	{
		ID:          "14382",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.5.3", "3.5.5"}},
		Description: "a member that is killed after alarms were listed (for example, by etcdctl endpoint health) may fail to start again",
	},
	{
		ID:          "14571",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.5.5", "3.5.6"}},
		Description: "with auth enabled, a member restored from a snapshot silently skips writes",
	},
	{
		ID:          "17529",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.4.0", "3.4.31"}, {"3.5.0", "3.5.13"}},
		Description: "slow watchers lose events after a compaction",
	},
	{
		ID:          "20418",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.4.0", "3.4.42"}, {"3.5.0", "3.5.28"}, {"3.6.0", "3.6.9"}},
		Description: "a linearizable read can be stale after the process was paused",
	},
	{
		ID:          "CVE-2026-33413",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.4.0", "3.4.42"}, {"3.5.0", "3.5.28"}, {"3.6.0", "3.6.9"}},
		Description: "with auth enabled, unauthorized users can call the member list, alarm, lease, and compaction APIs",
	},
	{
		ID:          "CVE-2026-33343",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.4.0", "3.4.42"}, {"3.5.0", "3.5.28"}, {"3.6.0", "3.6.9"}},
		Description: "with auth enabled, nested transactions bypass all key permissions",
	},
	{
		ID:          "CVE-2026-73500",
		Severity:    "critical",
		Ranges:      []VersionRange{{"3.5.0", "3.5.33"}, {"3.6.0", "3.6.14"}, {"3.7.0", "3.7.1"}},
		Description: "any client can exhaust a member's memory with idle TLS connections",
	},
	{
		ID:          "14370",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.21"}, {"3.5.0", "3.5.5"}},
		Description: "a single-member cluster acknowledges writes before they are durable",
	},
	{
		ID:          "15247",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.31"}, {"3.5.0", "3.5.13"}},
		Description: "a stale leader revokes active leases, which deletes their keys",
	},
	{
		ID:          "15271",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.25"}, {"3.5.0", "3.5.8"}},
		Description: "a watch goes back in time after a member loads a snapshot",
	},
	{
		ID:          "15402",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.5.0", "3.5.8"}},
		Description: "over TLS, heavy reads starve watches on the same connection",
	},
	{
		ID:          "18679",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.5.0", "3.5.17"}},
		Description: "a failed transaction can be partially persisted before etcd panics",
	},
	{
		ID:          "18810",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.35"}, {"3.5.0", "3.5.17"}},
		Description: "a defragmentation on a full disk crashes the process",
	},
	{
		ID:          "19179",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.36"}, {"3.5.0", "3.5.18"}},
		Description: "a watch opened at the revision being compacted misses a delete",
	},
	{
		ID:          "20616",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.38"}, {"3.5.0", "3.5.23"}, {"3.6.0", "3.6.5"}},
		Description: "renewing a revoked lease reports success",
	},
	{
		ID:          "20967",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.5.0", "3.5.26"}},
		Description: "removed members can reappear after an upgrade to 3.6; upgrade to 3.5.26 first",
	},
	{
		ID:          "20387",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.6.0", "3.6.4"}},
		Description: "a member fails to start when it replays a learner's promotion",
	},
	{
		ID:          "22340",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.5.0", "3.5.35"}, {"3.6.0", "3.6.15"}, {"3.7.0", "3.7.2"}},
		Description: "a received snapshot can be lost in a power failure, which prevents the member from starting",
	},
	{
		ID:          "CVE-2026-44283",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.4.0", "3.4.44"}, {"3.5.0", "3.5.30"}, {"3.6.0", "3.6.11"}},
		Description: "with auth enabled, a put inside a transaction skips permission checks",
	},
	{
		ID:          "GHSA-xg4h-6gfc-h4m8",
		Severity:    "warning",
		Ranges:      []VersionRange{{"3.5.0", "3.5.33"}, {"3.6.0", "3.6.14"}, {"3.7.0", "3.7.1"}},
		Description: "with auth enabled, permission for one key allows watching all keys after it",
	},
}

// KnownIssues returns the issues that affect an etcd version, given in the format of Status.Version. It
// returns nil if the version cannot be parsed.
func KnownIssues(version string) []Issue {
	v, err := semver.NewVersion(version)
	if err != nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(issues), func(issue Issue) bool {
		return !slices.ContainsFunc(issue.Ranges, func(r VersionRange) bool { return r.contains(*v) })
	})
}
