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

var errNoVoter = errors.New("no voting member is responding")

// alarmText matches an AlarmMember in protobuf's text format. The spacing varies by version (3.7 prints
// two spaces) and by build, but the field order is fixed. The member ID is omitted if it is 0, as it is
// when etcd cannot attribute corruption to a specific member.
var alarmText = regexp.MustCompile(`^\s*(?:memberID:\s*"?(\d+)"?[\s,]+)?alarm:\s*"?(NOSPACE|CORRUPT)"?\s*$`)

// statusAlarms collects the alarms from the Status responses of all endpoints. Unlike AlarmList, Status
// does not write a raft entry. If err is not nil, alarms may be incomplete.
func statusAlarms(o *Observation) (alarms []Alarm, err error) {
	voterResponded := false
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() {
			continue
		}

		if !e.Status.Learner {
			voterResponded = true
		}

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

	if !voterResponded {
		err = errNoVoter
	}
	return alarms, err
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
