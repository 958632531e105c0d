// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// TestFindings covers states that would take too long to reach end to end.
func TestFindings(t *testing.T) {
	const (
		blocked  = "etcdops_remediation_blocked"
		dryRun   = "etcdops_remediation_dry_run"
		requests = "etcdops_remediation_webhook_requests_total"
	)

	tests := []struct {
		name   string
		check  func(*report, *process)
		metric string
		series []string
		want   []outcome
	}{
		{
			name:   "one action is a dry run",
			check:  (*report).checkMode,
			metric: dryRun,
			series: []string{`{action="defrag"} 0`, `{action="recover_space"} 1`},
			want:   []outcome{ok},
		},
		{
			name:   "no action is on",
			check:  (*report).checkMode,
			metric: dryRun,
			want:   []outcome{notMonitored},
		},
		{
			name:   "normal waits",
			check:  (*report).checkBlocked,
			metric: blocked,
			series: []string{`{action="defrag",check="stable"} 1`, `{action="compact",check="cooldown"} 1`},
		},
		{
			name:   "a refusal",
			check:  (*report).checkBlocked,
			metric: blocked,
			series: []string{`{action="defrag",check="voters"} 1`},
			want:   []outcome{notMonitored},
		},
		{
			name:   "an invalid configuration is reported once",
			check:  (*report).checkBlocked,
			metric: blocked,
			series: []string{`{action="defrag",check="config"} 1`, `{action="compact",check="config"} 1`},
			want:   []outcome{failed},
		},
		{
			name:   "some notifications were accepted",
			check:  (*report).checkWebhook,
			metric: requests,
			series: []string{`{code="200"} 1`, `{code="401"} 1`},
			want:   []outcome{ok},
		},
		{
			name:   "no longer scraped",
			check:  (*report).checkScrapes,
			metric: "etcdops_exporter_last_scrape_timestamp_seconds",
			series: []string{" 9640"}, // six minutes ago
			want:   []outcome{failed},
		},
	}

	for _, test := range tests {
		var text strings.Builder
		text.WriteString("# TYPE " + test.metric + " gauge\n")
		for _, series := range test.series {
			text.WriteString(test.metric + series + "\n")
		}

		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text.String()))
		if err != nil {
			t.Fatal(err)
		}

		var r report
		test.check(&r, &process{metrics: metrics{families: families, now: time.Unix(10000, 0)}})
		if !slices.EqualFunc(r, test.want, func(f finding, want outcome) bool { return f.outcome == want }) {
			t.Errorf("%s: got %+v, want %v", test.name, r, test.want)
		}
	}
}
