// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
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

	"github.com/etcdops/etcdops/cmd/etcd_exporter/top"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/writes"
	"github.com/etcdops/etcdops/test/lab"
)

// TestAPIServerWriters updates objects at known rates with five field managers. top must find
// their order and their shares every time.
func TestAPIServerWriters(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	a := newAPIServer(t, w)
	a.createNamespace(t, "shop")
	var writers sync.WaitGroup
	writing, stop := context.WithCancel(t.Context())
	t.Cleanup(func() { stop(); writers.Wait() })
	perSecond := []int{40, 25, 16, 10, 5}
	written := make([]atomic.Int64, len(perSecond)) // a busy host does not reach these rates
	for i, rate := range perSecond {
		object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("map-%d", i), Namespace: "shop"}, Data: map[string]string{"n": ""}}
		manager := fmt.Sprintf("controller-%d", i)
		_, err := a.CoreV1().ConfigMaps("shop").Create(writing, object, metav1.CreateOptions{FieldManager: manager})
		must(t, err)
		writers.Go(func() {
			tick := time.NewTicker(time.Second / time.Duration(rate))
			defer tick.Stop()
			var err error
			for n := 0; err == nil; n++ {
				select {
				case <-writing.Done():
					return
				case <-tick.C:
				}
				object.Data = map[string]string{"n": strconv.Itoa(n)}
				_, err = a.CoreV1().ConfigMaps("shop").Update(writing, object, metav1.UpdateOptions{FieldManager: manager})
				written[i].Add(1)
			}
			if writing.Err() == nil {
				t.Error(err)
			}
		})
	}
	cluster := etcd.NewCluster(config.Cluster{
		Name: "lab", Endpoints: w.lab.Endpoints(), TLS: config.TLS{CAFile: w.lab.CAFile(), CertFile: w.lab.ClientCert(), KeyFile: w.lab.ClientKey()},
	}, slog.New(slog.DiscardHandler))
	t.Cleanup(cluster.Close)
	for round := range 20 {
		counts := map[string]int64{}
		var total int64
		count := func(sign int64) {
			for i := range written {
				n := sign * written[i].Load()
				counts[fmt.Sprintf("controller-%d", i)] += n
				total += n
			}
		}
		var out bytes.Buffer
		count(-1)
		must(t, top.Run(t.Context(), cluster, top.Options{Prefix: "/registry/configmaps/shop/", For: 3 * time.Second, Rows: 10, Output: "json"}, &out))
		count(1)
		var r writes.Summary
		must(t, json.Unmarshal(out.Bytes(), &r))
		rows := r.Tables[0].Rows
		if len(rows) != len(perSecond) {
			t.Fatalf("round %d: %s", round, out.String())
		}
		most := slices.Max(slices.Collect(maps.Values(counts)))
		for i, row := range rows {
			share, want := 100*float64(row.Writes)/float64(r.Total.Writes), 100*float64(counts[row.Name])/float64(total)
			if math.Abs(share-want) > 5 || row.Touches[0] != "configmaps in shop" || i == 0 && want < 100*float64(most)/float64(total)-5 {
				t.Errorf("round %d: %+v has %.1f%% of the writes, want %.1f%%", round, row, share, want)
			}
		}
	}
}
