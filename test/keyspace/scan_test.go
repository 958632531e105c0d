// SPDX-License-Identifier: Apache-2.0

// Package keyspace_test checks key counts and size estimates against a full listing from a real member.
package keyspace_test

import (
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/tools/lab"
)

const prefix = "/registry/events/"

// TestScan counts events before and after changes. Some of their namespaces have no Namespace object, and
// one is large enough to be split into windows.
func TestScan(t *testing.T) {
	l, err := lab.Start(t.Context(), lab.Options{Members: 1, TLS: lab.Plain})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	for namespaces, events := range map[int]int{1: 110_000, 60: 10_000} {
		load := lab.LoadOptions{Keys: 100, Events: events, Namespaces: namespaces, ValueBytes: 10, Seed: uint64(events)}
		if err := l.Load(t.Context(), load); err != nil {
			t.Fatal(err)
		}
	}

	client, err := l.Client()
	if err != nil {
		t.Fatal(err)
	}
	cfg := config.Cluster{Name: "lab", Endpoints: l.Endpoints(), ProbeKey: "health"}
	cluster := etcd.NewCluster(cfg, slog.New(slog.DiscardHandler))
	t.Cleanup(cluster.Close)

	put := func(key string) {
		if _, err := client.Put(t.Context(), key, "v"); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 30 {
		put(fmt.Sprintf("/registry/namespaces/team-%03d", i))
	}
	put(prefix + "leaf")

	events := keyspace.New(prefix, 100)
	all := keyspace.New("/registry/", 100)
	for range 4 {
		compare(t, client, cluster.Client(l.Endpoints()[0]), events, prefix)
		compare(t, client, cluster.Client(l.Endpoints()[0]), all, "/registry/")

		put(prefix + "kube-system/\xff\x00")
		if _, err := client.Delete(t.Context(), prefix+"team-000/api-b", clientv3.WithPrefix()); err != nil {
			t.Fatal(err)
		}
		if _, err := client.Delete(t.Context(), prefix+"team-007/", clientv3.WithPrefix()); err != nil {
			t.Fatal(err)
		}
	}
}

// compare scans the prefix and checks the result against a listing of its keys.
func compare(t *testing.T, client *clientv3.Client, api keyspace.API, c *keyspace.Counter, prefix string) {
	t.Helper()
	listing, err := client.Get(t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		t.Fatal(err)
	}

	want := map[string]int64{"": 0}
	for _, kv := range listing.Kvs {
		group, _, nested := strings.Cut(string(kv.Key[len(prefix):]), "/")
		if !nested {
			group = ""
		}
		want[group]++
	}

	r, err := c.Scan(t.Context(), api)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("counted %d keys under %s with %d requests in %s", r.Keys, prefix, r.Requests, r.RequestTime)

	got := map[string]int64{"": r.LeafKeys}
	for _, g := range r.Groups {
		got[string(g.Name)] = g.Keys
	}
	if !maps.Equal(got, want) || r.Keys != listing.Count || r.OtherKeys != 0 {
		t.Errorf("%d keys, %d others and %v under %s, want %d and %v",
			r.Keys, r.OtherKeys, got, prefix, listing.Count, want)
	}
}
