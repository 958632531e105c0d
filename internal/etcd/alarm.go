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

var errNoVoter = errors.New("alarms are unknown: no voting member is responding")

// alarmText matches an AlarmMember as protobuf prints it. The spaces differ by version (3.7 prints
// two) and by build, the order of the fields is fixed. An id of 0 is omitted: etcd does not know the
// member of every corruption.
var alarmText = regexp.MustCompile(`^\s*(?:memberID:\s*"?(\d+)"?[\s,]+)?alarm:\s*"?(NOSPACE|CORRUPT)"?\s*$`)

// statusAlarms reads the alarms from the Status of all endpoints. This needs no raft entry, as
// AlarmList does.
func statusAlarms(o *Observation) (alarms []Alarm, err error) {
	voters := 0
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() {
			continue
		}
		if !e.Status.Learner {
			voters++
		}
		for _, text := range e.Status.Errors {
			alarm, ok := parseAlarm(text)
			switch {
			case ok && !slices.Contains(alarms, alarm):
				alarms = append(alarms, alarm)
			case !ok && strings.TrimSpace(text) != "" && text != "etcdserver: no leader":
				err = fmt.Errorf("unknown error in the status of %s: %.100q", e.URL, text)
			}
		}
	}
	if voters == 0 {
		err = errNoVoter
	}
	return alarms, err
}

func parseAlarm(text string) (alarm Alarm, ok bool) {
	m := alarmText.FindStringSubmatch(text)
	if m == nil {
		return Alarm{}, false
	}
	id, err := strconv.ParseUint(cmp.Or(m[1], "0"), 10, 64)
	return Alarm{MemberID: id, Type: m[2]}, err == nil
}
