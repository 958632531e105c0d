// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/top"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestAPIServerWriters updates objects at known rates with five field managers. In every round, top
// must find the busiest writer and report each writer's share correctly.
func TestAPIServerWriters(t *testing.T) {
	const tolerance = 5 // percentage points

	w := newWorld(t, lab.Options{Members: 1})
	a := newAPIServer(t, w)
	a.createNamespace(t, "shop")

	// A busy host may not reach these rates, so the test counts the actual writes.
	written := map[string]*atomic.Int64{}
	for i, rate := range []int{40, 25, 16, 10, 5} {
		manager := fmt.Sprintf("controller-%d", i)
		written[manager] = a.startWriter(t, manager, fmt.Sprintf("map-%d", i), rate)
	}

	target := cli.Target{Flags: config.Default[config.Cluster]()}
	target.Flags.Endpoints = w.lab.Endpoints()
	target.Flags.TLS = config.TLS{CAFile: w.lab.CAFile(), CertFile: w.lab.ClientCert(), KeyFile: w.lab.ClientKey()}
	options := top.Options{Prefix: "/registry/configmaps/shop/", Duration: 3 * time.Second, Rows: 10, Output: "json"}

	for round := range 20 {
		var out bytes.Buffer
		shares := measureShares(written, func() { must(t, top.Run(t.Context(), target, options, &out, io.Discard)) })

		var summary top.Summary
		must(t, json.Unmarshal(out.Bytes(), &summary))
		rows := summary.Tables[0].Rows
		if len(rows) != len(written) {
			t.Fatalf("round %d: want %d writers in %s", round, len(written), out.String())
		}

		largest := slices.Max(slices.Collect(maps.Values(shares)))
		if first := rows[0].Name; shares[first] < largest-tolerance {
			t.Errorf("round %d: %s is listed first, but the shares are %v", round, first, shares)
		}

		for _, row := range rows {
			got := 100 * float64(row.Writes) / float64(summary.Total.Writes)
			want := shares[row.Name]
			if math.Abs(got-want) > tolerance || row.TopTargets[0] != "configmaps in shop" {
				t.Errorf("round %d: %+v has %.1f%% of the writes, want %.1f%%", round, row, got, want)
			}
		}
	}
}

// startWriter creates a ConfigMap in the shop namespace and updates it as the given field manager
// until the test ends. It returns a counter of the updates.
func (a *apiServer) startWriter(t *testing.T, manager, name string, perSecond int) *atomic.Int64 {
	t.Helper()
	ctx := t.Context()
	configMaps := a.CoreV1().ConfigMaps("shop")

	object := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "shop"},
		Data:       map[string]string{"n": ""},
	}
	_, err := configMaps.Create(ctx, object, metav1.CreateOptions{FieldManager: manager})
	must(t, err)

	var written atomic.Int64
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)

	writer.Go(func() {
		tick := time.NewTicker(time.Second / time.Duration(perSecond))
		defer tick.Stop()

		var err error
		for n := 0; err == nil; n++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}

			object.Data = map[string]string{"n": strconv.Itoa(n)}
			_, err = configMaps.Update(ctx, object, metav1.UpdateOptions{FieldManager: manager})
			written.Add(1)
		}

		if ctx.Err() == nil {
			t.Error(err)
		}
	})

	return &written
}

// measureShares returns each writer's percentage of the writes that happen during the call to run.
func measureShares(written map[string]*atomic.Int64, run func()) map[string]float64 {
	before := map[string]int64{}
	for manager, count := range written {
		before[manager] = count.Load()
	}

	run()

	shares := map[string]float64{}
	var total float64
	for manager, count := range written {
		shares[manager] = float64(count.Load() - before[manager])
		total += shares[manager]
	}

	for manager := range shares {
		shares[manager] *= 100 / total
	}
	return shares
}
