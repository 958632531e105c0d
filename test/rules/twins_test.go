// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"slices"
	"testing"
)

// TestTwins checks the faults that both the exporter and a direct scrape report. Alertmanager mutes the
// twin from etcd's metrics only while the exporter's alert fires, so that alert must start earlier and must
// not end earlier.
func TestTwins(t *testing.T) {
	t.Parallel()

	for _, s := range []scenario{
		{
			name: "a member is down", minutes: 25,
			change: func(minute int, c *cluster) { c.members[2].down = minute >= 3 && minute < 15 },
			want: []string{
				"7-20 exporter warning EtcdMemberDown member=m2",
				"8-19 etcd warning EtcdMemberDown instance=m2",
			},
		},
		{
			name: "a member is down for three minutes out of ten", minutes: 90, only: "MemberDown",
			change: func(minute int, c *cluster) { c.members[2].down = minute < 40 && minute%10 >= 7 },
			want: []string{
				"31-80 exporter warning EtcdMemberDown member=m2",
				"32-79 etcd warning EtcdMemberDown instance=m2",
			},
		},
		{
			name: "quorum is lost", minutes: 35,
			change: func(minute int, c *cluster) {
				c.members[1].down = minute >= 3 && minute < 25
				c.members[2].down = c.members[1].down
			},
			want: []string{
				"5-29 exporter critical EtcdQuorumLost",
				"6-27 etcd critical EtcdQuorumLost",
				"7-30 exporter warning EtcdMemberDown member=m0",
				"7-30 exporter warning EtcdMemberDown member=m1",
				"7-30 exporter warning EtcdMemberDown member=m2",
				"8-29 etcd warning EtcdMemberDown instance=m0",
				"8-29 etcd warning EtcdMemberDown instance=m1",
				"8-29 etcd warning EtcdMemberDown instance=m2",
			},
		},
		{
			name: "a learner is promoted late", minutes: 45, only: "Member",
			change: func(minute int, c *cluster) { c.members[2].learner = minute < 40 },
			want: []string{
				"30-41 exporter warning EtcdMemberNotJoined member_id=a2",
				"32-39 etcd warning EtcdMemberNotJoined instance=m2",
			},
		},
		{
			name: "the database fills up, and clients keep writing", minutes: 65,
			change: fillUp,
			want: []string{
				"10-39 exporter critical EtcdQuotaLow member=m0",
				"10-39 exporter critical EtcdQuotaLow member=m1",
				"10-39 exporter critical EtcdQuotaLow member=m2",
				"11-37 etcd critical EtcdQuotaLow instance=m0",
				"11-37 etcd critical EtcdQuotaLow instance=m1",
				"11-37 etcd critical EtcdQuotaLow instance=m2",
				"30-39 exporter warning EtcdQuotaLow member=m0",
				"30-39 exporter warning EtcdQuotaLow member=m1",
				"30-39 exporter warning EtcdQuotaLow member=m2",
				"31-37 etcd warning EtcdQuotaLow instance=m0",
				"31-37 etcd warning EtcdQuotaLow instance=m1",
				"31-37 etcd warning EtcdQuotaLow instance=m2",
				"35-57 exporter critical EtcdAlarmNoSpace",
				"36-55 etcd critical EtcdAlarmNoSpace",
			},
		},
		{
			name: "the database fills up, and clients give up", minutes: 65,
			change: func(minute int, c *cluster) {
				fillUp(minute, c)
				c.idle = minute > 36
			},
			want: []string{
				"10-39 exporter critical EtcdQuotaLow member=m0",
				"10-39 exporter critical EtcdQuotaLow member=m1",
				"10-39 exporter critical EtcdQuotaLow member=m2",
				"11-37 etcd critical EtcdQuotaLow instance=m0",
				"11-37 etcd critical EtcdQuotaLow instance=m1",
				"11-37 etcd critical EtcdQuotaLow instance=m2",
				"30-39 exporter warning EtcdQuotaLow member=m0",
				"30-39 exporter warning EtcdQuotaLow member=m1",
				"30-39 exporter warning EtcdQuotaLow member=m2",
				"31-37 etcd warning EtcdQuotaLow instance=m0",
				"31-37 etcd warning EtcdQuotaLow instance=m1",
				"31-37 etcd warning EtcdQuotaLow instance=m2",
				"35-57 exporter critical EtcdAlarmNoSpace",
				"36-37 etcd critical EtcdAlarmNoSpace",
			},
		},
		{
			name: "the database is fragmented and not compacted", minutes: 140, only: "Fragmented|Compaction",
			change: func(minute int, c *cluster) {
				c.size, c.inUse = 0.1, 0.02
				if minute >= 130 {
					c.size, c.compacted = c.inUse, c.revision
				}
			},
			want: []string{
				"120-131 exporter warning EtcdFragmented member=m0",
				"120-131 exporter warning EtcdFragmented member=m1",
				"120-131 exporter warning EtcdFragmented member=m2",
				"120-134 exporter warning EtcdCompactionStalled",
				"121-129 etcd warning EtcdFragmented instance=m0",
				"121-129 etcd warning EtcdFragmented instance=m1",
				"121-129 etcd warning EtcdFragmented instance=m2",
				"121-132 etcd warning EtcdCompactionStalled",
			},
		},
		{
			name: "a small file is fragmented, compaction is hourly, and a learner is promoted in time", minutes: 130,
			only: "Fragmented|Compaction|NotJoined|QuotaLow",
			change: func(minute int, c *cluster) {
				c.inUse = 0.002
				c.members[2].learner = minute < 20
				if minute%60 == 59 {
					c.compacted = c.revision
				}
			},
		},
		{
			name: "the CORRUPT alarm is raised", minutes: 20,
			change: func(minute int, c *cluster) { c.corrupt = minute >= 3 && minute < 10 },
			want: []string{
				"3-14 exporter critical EtcdDataInconsistent member=m2",
				"4-11 etcd critical EtcdDataInconsistent",
			},
		},
		{
			name: "an old snapshot is restored", minutes: 130, only: "Revision",
			change: func(minute int, c *cluster) {
				if minute == 5 {
					c.revision = 1000
				}
			},
			want: []string{
				"6-123 exporter critical EtcdRevisionRegressed",
				"7-118 etcd critical EtcdRevisionRegressed",
			},
		},
		{
			name: "reads are slow", minutes: 35,
			change: func(minute int, c *cluster) { c.slow = minute >= 3 && minute < 20 },
			want: []string{
				"13-30 exporter warning EtcdRequestsSlow member=m0",
				"13-30 exporter warning EtcdRequestsSlow member=m1",
				"13-30 exporter warning EtcdRequestsSlow member=m2",
				"15-25 etcd warning EtcdRequestsSlow instance=m0",
				"15-25 etcd warning EtcdRequestsSlow instance=m1",
				"15-25 etcd warning EtcdRequestsSlow instance=m2",
			},
		},
		{
			name: "there is an election every three minutes", minutes: 60, only: "Leader",
			change: func(minute int, c *cluster) { c.elections += number(minute > 15 && minute < 40 && minute%3 == 0) },
			want:   []string{"29-48 exporter warning EtcdLeaderChanges"},
		},
		{
			name: "there are three elections, and later a fourth", minutes: 45, only: "Leader",
			change: func(minute int, c *cluster) { c.elections += number(slices.Contains([]int{16, 17, 18, 25}, minute)) },
			want:   []string{"27-34 exporter warning EtcdLeaderChanges"},
		},
	} {
		s.setup = both(exporter, direct)
		run(t, s)
		expectInhibited(t, s)
	}
}

// fillUp keeps the database nearly full, raises NOSPACE in minute 35, and recovers in minute 55.
func fillUp(minute int, c *cluster) {
	c.noSpace = minute >= 35 && minute < 55

	switch {
	case c.noSpace:
		c.size = 0.999
	case minute < 35:
		c.size = 0.91
	default:
		c.size = 0.2
	}
	c.inUse = c.size
}

// expectInhibited fails if an alert from etcd's metrics fires outside the exporter's alert of the same name
// and severity.
func expectInhibited(t *testing.T, s scenario) {
	t.Helper()

	var alerts []alert
	for _, text := range s.want {
		alerts = append(alerts, parseAlert(t, text))
	}

	for _, twin := range alerts {
		inhibits := func(a alert) bool {
			isSame := a.labels["alertname"] == twin.labels["alertname"] && a.labels["severity"] == twin.labels["severity"]
			return a.labels["source"] == "exporter" && isSame && a.from < twin.from && a.to >= twin.to
		}

		if twin.labels["source"] == "etcd" && !slices.ContainsFunc(alerts, inhibits) {
			t.Errorf("%s: not inhibited: %v", s.name, twin)
		}
	}
}
