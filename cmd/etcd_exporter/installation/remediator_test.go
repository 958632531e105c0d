// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// TestLongSilence has the cases that take too long for test/e2e. The server's time is 10000.
func TestLongSilence(t *testing.T) {
	const heartbeat = "etcdops_remediation_heartbeat_timestamp_seconds"

	for _, test := range []struct {
		name   string
		check  func(*report, *process)
		gauges map[string]string
		want   verdict
	}{
		{"restarted", (*report).heartbeat, map[string]string{heartbeat: "0", "process_start_time_seconds": "9300"}, pending},
		{"start unknown", (*report).heartbeat, map[string]string{heartbeat: "0"}, pending},
		{"never notified", (*report).heartbeat, map[string]string{heartbeat: "0", "process_start_time_seconds": "8700"}, failed},
		{"one repeat ago", (*report).heartbeat, map[string]string{heartbeat: "9300"}, ok},
		{"no longer notified", (*report).heartbeat, map[string]string{heartbeat: "8700"}, failed},
		{"no longer scraped", (*report).scraped, map[string]string{"etcdops_exporter_last_scrape_timestamp_seconds": "9600"}, failed},
	} {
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
		test.check(&r, &process{metrics: metrics{families, time.Unix(10000, 0)}})
		if len(r) != 1 || r[0].verdict != test.want {
			t.Errorf("%s: %+v", test.name, r)
		}
	}
}
