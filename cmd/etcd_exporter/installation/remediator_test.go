// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// TestMissingHeartbeatsAndScrapes covers missing heartbeats and scrapes, which would take too long to test end to end.
func TestMissingHeartbeatsAndScrapes(t *testing.T) {
	const heartbeat = "etcdops_remediation_heartbeat_timestamp_seconds"

	now := time.Unix(10000, 0)
	ago := func(d time.Duration) string {
		return strconv.FormatInt(now.Add(-d).Unix(), 10)
	}

	tests := []struct {
		name   string
		check  func(*report, *process)
		gauges map[string]string
		want   outcome
	}{
		{
			name:   "no heartbeat yet after a recent restart",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "0", "process_start_time_seconds": ago(11 * time.Minute)},
			want:   pending,
		},
		{
			name:   "no heartbeat and an unknown start time",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "0"},
			want:   pending,
		},
		{
			name:   "never notified",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "0", "process_start_time_seconds": ago(21 * time.Minute)},
			want:   failed,
		},
		{
			name:   "last heartbeat was just over one repeat interval ago",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: ago(11 * time.Minute)},
			want:   ok,
		},
		{
			name:   "no longer notified",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: ago(21 * time.Minute)},
			want:   failed,
		},
		{
			name:   "no longer scraped",
			check:  (*report).checkScrapes,
			gauges: map[string]string{"etcdops_exporter_last_scrape_timestamp_seconds": ago(6 * time.Minute)},
			want:   failed,
		},
	}

	for _, test := range tests {
		var text strings.Builder
		for name, value := range test.gauges {
			text.WriteString("# TYPE " + name + " gauge\n" + name + " " + value + "\n")
		}

		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text.String()))
		if err != nil {
			t.Fatal(err)
		}

		var r report
		test.check(&r, &process{metrics: metrics{families: families, now: now}})
		if len(r) != 1 || r[0].outcome != test.want {
			t.Errorf("%s: got %+v, want one finding that is %s", test.name, r, test.want)
		}
	}
}
