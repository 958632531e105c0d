// SPDX-License-Identifier: Apache-2.0

package usage_test

import (
	"fmt"
	"maps"
	"runtime"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/usage"
)

// cluster returns the usage of three pods in the shop namespace, n reports in the ci namespace, and one key
// directly under /registry/. Each pod also has an old revision.
func cluster(n int) *usage.Usage {
	u := usage.New()
	for i := range 3 {
		u.Add(fmt.Appendf(nil, "/registry/pods/shop/web-%d", i), []byte("k8s\x00"), 1000+int64(i), 1, true)
		u.Add(fmt.Appendf(nil, "/registry/pods/shop/web-%d", i), nil, 500, 0, false)
	}
	for i := range n {
		u.Add(fmt.Appendf(nil, "/registry/reports.kyverno.io/ephemeralreports/ci/%d", i), nil, 100, 1, true)
	}
	u.Add([]byte("/registry/health"), nil, 10, 1, true)
	return u
}

func TestTables(t *testing.T) {
	u := cluster(40)
	want := map[string]string{ // each table's first row: name, keys, bytes, and old bytes
		"resource":               "pods 3 4503 1500",
		"namespace":              "shop 3 4503 1500",
		"resource and namespace": "pods in shop 3 4503 1500",
		"object":                 "/registry/pods/shop/web-2 1 1002 0",
	}

	for _, table := range u.Tables(10) {
		r := table.Rows[0]
		if got := fmt.Sprint(r.Name, " ", r.Keys, " ", r.Bytes, " ", r.OldBytes); got != want[table.By] {
			t.Errorf("%s: got %s, want %s", table.By, got, want[table.By])
		}
		if len(table.Rows) > 20 {
			t.Errorf("%s has %d rows, want at most 20", table.By, len(table.Rows))
		}
	}

	wantTotal := usage.Sum{Keys: 44, Bytes: 8513, OldBytes: 1500}
	if total := u.Total(); total != wantTotal {
		t.Errorf("got total %+v, want %+v", total, wantTotal)
	}

	groups, leaf, other := u.Groups("/registry/", 1)
	if len(groups) != 1 || groups[0].Name != "pods" || leaf != 10 || other != 4000 {
		t.Errorf("got groups %+v, leaf %d and other %d; want pods, 10 and 4000", groups, leaf, other)
	}
}

func TestChange(t *testing.T) {
	small := cluster(10)
	large := cluster(20_000)

	// The Secret changes in the opposite direction, so it affects the total but not the percentage.
	small.Add([]byte("/registry/secrets/shop/a"), nil, 600_000, 1, true)

	for want, change := range map[string]*usage.Usage{
		"+1.3 MiB, 100% of it reports.kyverno.io/ephemeralreports in ci": large.Sub(small),
		"-1.3 MiB, 100% of it reports.kyverno.io/ephemeralreports in ci": small.Sub(large),
		"+0 B": small.Sub(small),
	} {
		if got := change.DescribeChange(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	for _, table := range small.Sub(small).Tables(10) {
		if len(table.Rows) > 0 {
			t.Errorf("want no rows without a difference, got %+v", table)
		}
	}
}

func TestSecrets(t *testing.T) {
	u := usage.New()
	for i, value := range []string{
		"k8s:enc:aescbc:v1:key1:\x01\x02",
		"k8s:enc:aescbc:v1:key1:\x03",
		"k8s:enc:kms:v2:vault:x",
		"k8s\x00plain",
		"k8s\x00plain",
		`{"kind":"Secret"}`,

		// These values are not in a recognized format, so they are not counted.
		"text",
		"",
		"k8s:enc:",
		"k8s:enc:aescbc:" + strings.Repeat("x", 1000),
	} {
		u.Add(fmt.Appendf(nil, "/registry/secrets/shop/%d", i), []byte(value), 100, 1, true)
	}

	// Neither an old revision nor a pod in a namespace named secrets is counted.
	u.Add([]byte("/registry/secrets/shop/0"), []byte("k8s\x00old revision"), 100, 0, false)
	u.Add([]byte("/registry/pods/secrets/0"), []byte("k8s\x00"), 100, 1, true)

	want := map[string]int64{"aescbc:v1:key1": 2, "kms:v2:vault": 1, "not encrypted": 3}
	if !maps.Equal(u.Secrets, want) {
		t.Errorf("got %v, want %v", u.Secrets, want)
	}
}

// TestMemory adds more directories than Usage keeps. Memory use must stay bounded, and the totals must be
// exact.
func TestMemory(t *testing.T) {
	const n = 150_000
	tests := map[string]struct {
		keyFormat    string
		wantOnlyPods bool
	}{
		"one directory per key": {keyFormat: "/lock/%d/holder"},
		"deeply nested keys":    {keyFormat: "%d" + strings.Repeat("/", 500)},
		"one namespace per pod": {keyFormat: "/registry/pods/team-%d/web", wantOnlyPods: true},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&before)

			u := usage.New()
			u.Add([]byte("/registry/pods/large/web"), nil, 1e6, 1, true)
			for i := range n {
				u.Add(fmt.Appendf(nil, test.keyFormat, i), nil, 100, 1, true)
			}

			runtime.GC()
			runtime.ReadMemStats(&after)
			if used := int64(after.HeapAlloc) - int64(before.HeapAlloc); used > 32<<20 {
				t.Errorf("the heap grew by %d MiB, want at most 32", used>>20)
			}

			u.Shrink(1000)
			if total := u.Total(); total.Keys != n+1 || total.Bytes != 100*n+1e6 {
				t.Errorf("got total %+v, want %d keys and %d bytes", total, n+1, 100*n+1_000_000)
			}

			if test.wantOnlyPods {
				resources := u.Tables(2)[0].Rows
				if len(resources) != 1 || resources[0].Name != "pods" || resources[0].Keys != n+1 {
					t.Errorf("got resources %+v, want only pods, with %d keys", resources, n+1)
				}
				groups, _, other := u.Groups("/registry/pods/", 1000)
				mostlyMerged := other >= 90*n // at least 90% of the small pods, which take 100 bytes each
				if !mostlyMerged || len(groups) == 0 || groups[0].Name != "large" {
					t.Errorf("got %d groups and %d other bytes, want the large namespace first and the rest merged",
						len(groups), other)
				}
			}
		})
	}
}
