// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// TestLongSilence covers the cases that would take too long in an end-to-end test. The server's Unix
// time is 10000.
func TestLongSilence(t *testing.T) {
	const heartbeat = "etcdops_remediation_heartbeat_timestamp_seconds"

	tests := []struct {
		name   string
		check  func(*report, *process)
		gauges map[string]string
		want   outcome
	}{
		{
			name:   "no heartbeat yet after a recent restart",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "0", "process_start_time_seconds": "9300"},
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
			gauges: map[string]string{heartbeat: "0", "process_start_time_seconds": "8700"},
			want:   failed,
		},
		{
			name:   "last heartbeat was one repeat interval ago",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "9300"},
			want:   ok,
		},
		{
			name:   "no longer notified",
			check:  (*report).checkHeartbeat,
			gauges: map[string]string{heartbeat: "8700"},
			want:   failed,
		},
		{
			name:   "no longer scraped",
			check:  (*report).checkScrapes,
			gauges: map[string]string{"etcdops_exporter_last_scrape_timestamp_seconds": "9600"},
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
		test.check(&r, &process{metrics: metrics{families: families, now: time.Unix(10000, 0)}})
		if len(r) != 1 || r[0].outcome != test.want {
			t.Errorf("%s: got %+v, want one finding that is %s", test.name, r, test.want)
		}
	}
}
