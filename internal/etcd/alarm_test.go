// SPDX-License-Identifier: Apache-2.0

package etcd

import "testing"

func TestParseAlarm(t *testing.T) {
	const id = 10276657743932975437
	noSpace := Alarm{MemberID: id, Type: AlarmNoSpace}
	corrupt := Alarm{MemberID: id, Type: AlarmCorrupt}

	// An empty Alarm means that the text must be rejected.
	for text, want := range map[string]Alarm{
		"memberID:10276657743932975437 alarm:NOSPACE ": noSpace, // 3.4 to 3.6
		"memberID:10276657743932975437  alarm:NOSPACE": noSpace, // 3.7
		"memberID:10276657743932975437 alarm:CORRUPT ": corrupt,
		"alarm:CORRUPT ": {Type: AlarmCorrupt},
		"memberID: 10276657743932975437\nalarm: NOSPACE\n":   noSpace,
		`memberID:"10276657743932975437", alarm:"NOSPACE"`:   noSpace,
		"memberID:18446744073709551616 alarm:NOSPACE ":       {}, // the ID overflows a uint64
		"memberID:8e9e05c52164694d alarm:NOSPACE ":           {},
		"memberID:1 alarm:ONFIRE ":                           {},
		"memberID:1 ":                                        {},
		"memberID:1 alarm:NOSPACE memberID:2 alarm:NOSPACE ": {},
		"etcdserver: no leader":                              {},
		"etcdserver: too many requests":                      {},
	} {
		got, ok := parseAlarm(text)
		if wantOK := want.Type != ""; ok != wantOK {
			t.Errorf("parseAlarm(%q): ok = %t, want %t", text, ok, wantOK)
		}
		if ok && got != want {
			t.Errorf("parseAlarm(%q) = %v, want %v", text, got, want)
		}
	}
}
