// SPDX-License-Identifier: Apache-2.0

package rules

import "testing"

// TestQuotaForecasts checks that a database that fills within an hour pages at least 25 minutes before it
// is full, and that compaction cycles and single imports never page.
func TestQuotaForecasts(t *testing.T) {
	t.Parallel()

	for _, test := range []struct {
		name    string
		minutes int
		inUse   func(minute int) float64 // In percent of the quota. The file grows to hold it.
		file    float64                  // The file's initial size.
		defrag  int                      // The minute in which the file shrinks.
		want    []string
	}{
		{
			name: "from empty to full in an hour", minutes: 35, inUse: line(0, 1.67, 0),
			want: []string{"28-35 exporter critical EtcdQuotaLow member=m0"},
		},
		{
			name: "from half full to full in an hour", minutes: 35, inUse: line(50, 0.84, 0),
			want: []string{"20-35 exporter critical EtcdQuotaLow member=m0"},
		},
		{
			name: "full in an hour, after three quiet hours", minutes: 215, inUse: line(10, 1.5, 180),
			want: []string{"204-215 exporter critical EtcdQuotaLow member=m0"},
		},
		{
			name: "full in an hour, in a file with many free pages", minutes: 215, inUse: line(10, 1.5, 180), file: 70,
			want: []string{"204-215 exporter critical EtcdQuotaLow member=m0"},
		},
		{
			name: "full in 55 minutes, in steps", minutes: 30, inUse: func(minute int) float64 { return float64(12 + minute/5*8) },
			want: []string{"30-30 exporter critical EtcdQuotaLow member=m0"},
		},
		{
			name: "full in five hours", minutes: 150, inUse: line(40, 0.2, 0),
			want: []string{
				"71-150 exporter critical EtcdQuotaLow member=m0",
				"90-150 exporter warning EtcdQuotaLow member=m0",
			},
		},
		{
			name: "full in twenty hours", minutes: 150, inUse: line(40, 0.05, 0),
			want: []string{"90-150 exporter warning EtcdQuotaLow member=m0"},
		},

		{name: "a compaction every five minutes", minutes: 150, inUse: sawtooth(40, 6, 5), file: 65},
		{name: "a compaction every five minutes, in a new file", minutes: 150, inUse: sawtooth(40, 6, 5)},
		{name: "a compaction every five minutes, and a defragmentation", minutes: 150, inUse: sawtooth(40, 6, 5), file: 70, defrag: 30},
		{name: "an hourly compaction that frees most of the data", minutes: 240, inUse: sawtooth(10, 1, 60), file: 70},
		{name: "an hourly compaction, in a new file", minutes: 240, inUse: sawtooth(35, 0.5, 60)},
		{name: "an hourly compaction, and a defragmentation", minutes: 300, inUse: sawtooth(35, 0.5, 60), file: 70, defrag: 120},
		{name: "a large import", minutes: 55, inUse: func(minute int) float64 { return 30 + 30*number(minute > 20) }},
		{name: "an import after two quiet hours", minutes: 195, inUse: func(minute int) float64 { return min(45, line(30, 3, 129)(minute)) }},
		{
			name: "keys are written quickly, and deleted in minute 150", minutes: 200,
			inUse: func(minute int) float64 { return 10 + line(0, 0.8, 100)(minute)*number(minute < 150) },
			want:  []string{"135-154 exporter critical EtcdQuotaLow member=m0"},
		},
	} {
		run(t, scenario{
			name: test.name, setup: exporter, minutes: test.minutes, sources: []string{"exporter"}, only: "QuotaLow", want: test.want,
			change: func(minute int, c *cluster) {
				c.members[1].down, c.members[2].down = true, true // One member is enough.
				c.inUse = test.inUse(minute) / 100

				switch minute {
				case 0:
					c.size = test.file / 100
				case test.defrag:
					c.size = 0
				}
				c.size = max(c.size, c.inUse)
			},
		})
	}
}

// line starts to grow in the given minute.
func line(start, perMinute float64, from int) func(int) float64 {
	return func(minute int) float64 { return start + perMinute*float64(max(0, minute-from)) }
}

// sawtooth grows, and returns to its start after each period.
func sawtooth(start, perMinute float64, period int) func(int) float64 {
	return func(minute int) float64 { return start + perMinute*float64(minute%period) }
}
