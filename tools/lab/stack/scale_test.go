// SPDX-License-Identifier: Apache-2.0

package stack_test

import (
	"strings"
	"testing"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

func TestScaleRules(t *testing.T) {
	for _, test := range []struct {
		name  string
		rules string
		want  string
	}{
		{
			name:  "fields",
			rules: `groups: [{interval: 4m, rules: [{for: 3m30s, keep_firing_for: 1h, labels: {for: 1h}}]}]`,
			want:  `groups: [{interval: 4000ms, rules: [{for: 3500ms, keep_firing_for: 60000ms, labels: {for: 1h}}]}]`,
		},
		{
			name:  "range, subquery, and offset",
			rules: `expr: max_over_time(rate(a[5m])[1h:1m] offset 1d)`,
			want:  `expr: max_over_time(rate(a[5000ms])[60000ms:1000ms] offset 1440000ms)`,
		},
		{
			name:  "prediction",
			rules: `expr: predict_linear(max by (a, b) (c{d="(", e=""})[1h:], 4 * 3600) > clamp_min(f, 1)`,
			want:  `expr: predict_linear(max by (a, b) (c{d="(", e=""})[60000ms:], ( 4 * 3600) / 60) > clamp_min(f, 1)`,
		},
		{
			name:  "names, strings, and numbers are unchanged",
			rules: `expr: time() - a:rate5m:1h{window="5m"} > 1800 + 0`,
			want:  `expr: time() - a:rate5m:1h{window="5m"} > 1800 + 0`,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			const scale = 60 // one minute becomes one second
			got, err := stack.ScaleRules(test.rules, scale)
			if err != nil || strings.TrimSpace(got) != test.want {
				t.Errorf("got %s, %v; want %s", got, err, test.want)
			}
		})
	}
}
