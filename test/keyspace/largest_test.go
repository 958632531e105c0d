// SPDX-License-Identifier: Apache-2.0

package keyspace_test

import (
	"fmt"
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestLargest checks the estimate against a listing. Like a manual run, it connects with a password from
// etcdctl's environment variables.
func TestLargest(t *testing.T) {
	const reports = "/registry/example.com/reports/"
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	l, err := lab.Start(t.Context(), lab.Options{Members: 1, TLS: lab.Plain})
	check(err)
	t.Cleanup(func() { _ = l.Close() })
	check(l.Load(t.Context(), lab.LoadOptions{Keys: 2000, Events: 15_000}))

	client, err := l.Client()
	check(err)
	for i := range 25 {
		_, err := client.Put(t.Context(), fmt.Sprintf("%sci/r%d", reports, i), strings.Repeat("x", 1_500_000))
		check(err)
	}

	listing, err := client.Get(t.Context(), "/", clientv3.WithPrefix())
	check(err)
	total := 0
	for _, kv := range listing.Kvs {
		total += len(kv.Key) + len(kv.Value)
	}
	share := 25 * 1_500_000 / float64(total)

	check(l.EnableAuth(t.Context(), "secret"))
	env := map[string]string{"ETCDCTL_ENDPOINTS": l.Endpoints()[0], "ETCDCTL_USER": "root:secret"}
	found, _, err := config.Find(config.Default[config.Cluster](), func(name string) string { return env[name] })
	check(err)
	cluster := etcd.NewCluster(found.Clusters[0], slog.New(slog.DiscardHandler))
	t.Cleanup(cluster.Close)

	begun := time.Now()
	got, err := keyspace.LargestGroup(t.Context(), cluster.Client(l.Endpoints()[0]), 0)
	check(err)
	t.Logf("%s after %s; the listing gives %.3f", got, time.Since(begun), share)

	want := keyspace.Usage{
		Resource:  "reports.example.com",
		Namespace: "ci",
		Prefix:    reports,
		Keys:      25,
		Share:     got.Share,
		Bytes:     got.Bytes,
	}
	if got != want || math.Abs(got.Share-share) > 0.05 {
		t.Errorf("got %#v, want reports in ci with a share of %.2f", got, share)
	}
}
