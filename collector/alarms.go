// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"fmt"
	"slices"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

var alarmActive = gauge(
	"alarm_active",
	"Whether the alarm is active for the member. The alarm label is NOSPACE (etcd is rejecting writes) or "+
		"CORRUPT (members have different data). Every member has a series for both, unless all endpoints are "+
		"down.",
	"member_id", "member", "alarm",
)

func alarmsCollector() Spec {
	return Spec{
		Name:             "alarms",
		Help:             "Active alarms. They are read with Maintenance.Status, which writes nothing to the raft log.",
		EnabledByDefault: true,
		Metrics:          []*metric.Definition{alarmActive},
		New:              func(Deps) UpdateFunc { return updateAlarms },
	}
}

func updateAlarms(o *etcd.Observation, out *Output) error {
	if !o.AnyUp() {
		return nil
	}

	for _, m := range o.Members {
		for _, alarmType := range []string{etcd.AlarmNoSpace, etcd.AlarmCorrupt} {
			isActive := slices.Contains(o.Alarms, etcd.Alarm{MemberID: m.ID, Type: alarmType})
			out.AddBool(alarmActive, isActive, etcd.FormatID(m.ID), m.Name, alarmType)
		}
	}

	// Also export the alarms of removed members, because those alarms still block writes. Output.Add ignores
	// the series that the loop above already added.
	for _, alarm := range o.Alarms {
		member, _ := o.Member(alarm.MemberID)
		out.Add(alarmActive, 1, etcd.FormatID(alarm.MemberID), member.Name, alarm.Type)
	}

	if o.AlarmsErr != nil {
		return fmt.Errorf("the alarms are unknown: %w", o.AlarmsErr)
	}
	return nil
}
