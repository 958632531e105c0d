// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// maxFutureOffset is how far a file's timestamp may be ahead of the local clock.
const maxFutureOffset = 10 * time.Minute

// setTime sets f.Time to the time when the snapshot was taken. It sets f.Problem if that time is
// missing or in the future.
func (s *Store) setTime(f *File) {
	f.Time = f.Modified
	if f.Problem != nil {
		return
	}

	hint := "check the clocks"
	if layout := s.Config.TimeFromName; layout != "" {
		t, ok := timeInName(layout, path.Base(f.Name), s.zone)
		if !ok { // the timestamp may be in a directory name
			t, ok = timeInName(layout, f.Name, s.zone)
		}
		if !ok {
			f.Problem = problem(ReasonNoTimeInName, "%s contains no timestamp in the layout %q", f.Name, layout)
			return
		}

		f.Time = t
		hint = "check time_zone, which is " + s.zone.String()
	}

	if ahead := f.Time.Sub(s.now()); ahead > maxFutureOffset {
		f.Problem = problem(ReasonFuture,
			"the timestamp of %s is %s ahead of this host's clock: %s", f.Name, ahead.Round(time.Second), hint)
	}
}

// timeInName returns the first timestamp in a file name. It uses zone if the layout has no time zone.
func timeInName(layout, name string, zone *time.Location) (time.Time, bool) {
	if layout == config.UnixTime {
		return unixTimeInName(name)
	}

	for start := range len(name) {
		text := name[start:]
		t, err := time.ParseInLocation(layout, text, zone)

		// Time zones and month names vary in length, so use the parse error to find where the timestamp ends.
		parseErr, ok := errors.AsType[*time.ParseError](err)
		if ok && strings.HasPrefix(parseErr.Message, ": extra text") {
			timestamp := strings.TrimSuffix(text, parseErr.ValueElem) // ValueElem holds the extra text
			t, err = time.ParseInLocation(layout, timestamp, zone)
		}
		if err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// unixTimeInName interprets the last ten-digit number in a file name as a Unix timestamp. Earlier
// numbers are ignored because etcd-druid puts revisions before the timestamp.
func unixTimeInName(name string) (time.Time, bool) {
	const timestampDigits = 10 // from 2001 to 2286

	for _, number := range slices.Backward(digits.FindAllString(name, -1)) {
		seconds, err := strconv.ParseInt(number, 10, 64)
		if err == nil && len(number) == timestampDigits {
			return time.Unix(seconds, 0), true
		}
	}
	return time.Time{}, false
}
