// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	errNoVoter = errors.New("no voting member is responding")
	errCutOff  = errors.New("the responding members have no leader, so their alarms may be out of date")
)

// alarmText matches an AlarmMember in protobuf's text format. The spacing varies by version (3.7 prints
// two spaces) and by build, but the field order is fixed. The member ID is omitted if it is 0, as it is
// when etcd cannot attribute corruption to a specific member.
var alarmText = regexp.MustCompile(`^\s*(?:memberID:\s*"?(\d+)"?[\s,]+)?alarm:\s*"?(NOSPACE|CORRUPT)"?\s*$`)

// HasAlarm reports whether an alarm of the given type is in effect for any member.
func (o *Observation) HasAlarm(alarmType string) bool {
	return slices.ContainsFunc(o.Alarms, func(a Alarm) bool { return a.Type == alarmType })
}

// NoSpace reports whether the cluster is rejecting writes because of the NOSPACE alarm.
func (o *Observation) NoSpace() bool { return o.HasAlarm(AlarmNoSpace) }

// currentAlarms collects the alarms from the Status responses. Unlike AlarmList, Status does not write a raft
// entry. If err is not nil, alarms may be incomplete.
func (o *Observation) currentAlarms() (alarms []Alarm, err error) {
	where := func(keep func(EndpointState) bool) []EndpointState {
		return slices.DeleteFunc(o.ownEndpoints(), func(e EndpointState) bool { return !keep(e) })
	}

	// A member that is cut off keeps reporting an alarm that has been disarmed, so believe only the members
	// that are most likely to be up to date.
	sources := where(provesQuorum)
	if len(sources) == 0 {
		sources = where(reportsLeader)
	}
	if len(sources) == 0 {
		sources = where(func(e EndpointState) bool { return !e.Status.Learner })
		switch {
		case len(sources) == 0:
			return nil, errNoVoter
		case o.HasQuorum().Status != False: // without a quorum, nobody can have disarmed an alarm
			return nil, errCutOff
		}
	}

	for _, e := range sources {
		for _, text := range e.Status.Errors {
			alarm, isAlarm := parseAlarm(text)
			isExpected := isAlarm || strings.TrimSpace(text) == "" || text == "etcdserver: no leader"
			if !isExpected {
				err = fmt.Errorf("unknown error in the status of %s: %.100q", e.URL, text)
			}
			if isAlarm && !slices.Contains(alarms, alarm) {
				alarms = append(alarms, alarm)
			}
		}
	}
	return alarms, err
}

// CorruptMembers returns the IDs of the members that have a CORRUPT alarm according to this member's own Status,
// which may be out of date.
func (e *EndpointState) CorruptMembers() []uint64 {
	var ids []uint64
	for _, text := range e.Status.Errors {
		if alarm, _ := parseAlarm(text); alarm.Type == AlarmCorrupt {
			ids = append(ids, alarm.MemberID)
		}
	}
	return ids
}

// parseAlarm parses an element of Status.Errors. ok is false if the text does not describe an alarm.
func parseAlarm(text string) (alarm Alarm, ok bool) {
	match := alarmText.FindStringSubmatch(text)
	if match == nil {
		return Alarm{}, false
	}

	memberID := cmp.Or(match[1], "0") // the text format omits an ID of 0
	id, err := strconv.ParseUint(memberID, 10, 64)
	return Alarm{MemberID: id, Type: match[2]}, err == nil
}
