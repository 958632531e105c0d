// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"fmt"

	"github.com/etcdops/etcdops/internal/etcd"
)

var alarmsMetrics metricList

var alarmActive = alarmsMetrics.gauge(
	"alarm_active",
	"Whether the alarm is active for the member. The alarm label is NOSPACE (etcd is rejecting writes) or "+
		"CORRUPT (members have different data). Every member has a series for both, unless the alarms are "+
		"unknown. The report of a member that is cut off from the others is ignored.",
	"member_id", "member", "alarm",
)

func alarmsCollector() Spec {
	return Spec{
		Name:             "alarms",
		Help:             "Active alarms. They are read with Maintenance.Status, which writes nothing to the raft log.",
		EnabledByDefault: true,
		Metrics:          alarmsMetrics,
		New:              func(Deps) UpdateFunc { return updateAlarms },
	}
}

func updateAlarms(o *etcd.Observation, out *Output) error {
	// The alarms of removed members are included, because they still block writes.
	for _, alarm := range o.Alarms {
		out.Add(alarmActive, 1, etcd.FormatID(alarm.MemberID), o.MemberName(alarm.MemberID), alarm.Type)
	}

	if o.AlarmsErr != nil {
		if o.HasLeader().Status != etcd.True { // other metrics show why no member knows the alarms
			return nil
		}
		return fmt.Errorf("the alarms are unknown: %w", o.AlarmsErr)
	}

	// Output.Add ignores the series that have already been added as active.
	for _, m := range o.Members {
		out.Add(alarmActive, 0, etcd.FormatID(m.ID), m.Name, etcd.AlarmNoSpace)
		out.Add(alarmActive, 0, etcd.FormatID(m.ID), m.Name, etcd.AlarmCorrupt)
	}
	return nil
}
