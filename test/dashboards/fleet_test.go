// SPDX-License-Identifier: Apache-2.0

//go:build slow

package dashboards

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// startFleet starts a stack with the shipped timers, whose own cluster is named lab, and one more
// cluster for each fault. Prometheus also scrapes the first of those as the kube-etcd job, without
// a cluster label, so that it looks like a cluster that no exporter monitors.
func startFleet(t *testing.T, faults []fault) (*stack.Stack, []*lab.Lab) {
	t.Helper()

	var labs []*lab.Lab
	var clusters strings.Builder
	for _, f := range faults {
		l := startCluster(t, f.options)
		labs = append(labs, l)

		backups := t.TempDir()
		must(t, l.Snapshot(t.Context(), filepath.Join(backups, "snapshot.db")))
		fmt.Fprintf(&clusters, "  - {name: %s, endpoints: [%s], backups: [{name: local, path: %q}]}\n",
			f.cluster, strings.Join(l.Endpoints(), ", "), backups)
	}

	programs := t.TempDir()
	must(t, stack.Build(root, programs, "etcd_exporter", "etcd_remediator"))

	s, err := stack.Start(t.Context(), stack.Options{
		Root:     root,
		Programs: programs,
		Shipped:  true,
		Config: func(text string) string {
			return strings.Replace(text, "clusters:\n", "clusters:\n"+clusters.String(), 1)
		},
	})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })

	targets := strings.ReplaceAll(strings.Join(labs[0].Endpoints(), ", "), "http://", "")
	must(t, s.AddJob(t.Context(), "{job_name: kube-etcd, static_configs: [{targets: ["+targets+"]}]}"))
	t.Logf("Prometheus: %s", s.Prometheus.URL)

	return s, labs
}

// startCluster starts three members with m0 as the leader, loads some keys, and keeps a client busy.
func startCluster(t *testing.T, options lab.Options) *lab.Lab {
	t.Helper()

	ctx := t.Context()
	options.TLS = lab.Plain
	options.Fsync = true
	options.Args = []string{"--heartbeat-interval=500", "--election-timeout=5000"}

	l, err := lab.Start(ctx, options)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	must(t, l.MoveLeader(ctx, 0), l.Load(ctx, lab.LoadOptions{Keys: 500, Events: 1000}))
	client, err := l.Client()
	must(t, err)

	var working sync.WaitGroup
	t.Cleanup(working.Wait)
	working.Go(func() {
		for ticks := time.Tick(time.Second); ctx.Err() == nil; <-ticks {
			// These fail during some of the faults.
			_, _ = client.Put(ctx, "/registry/leases/kube-system/scheduler", "holder")
			_, _ = client.Get(ctx, "/registry/leases/kube-system/scheduler")
		}
	})

	return l
}

func killMember(_ context.Context, l *lab.Lab) error {
	return l.Member(2).Kill()
}

func cutLink(_ context.Context, l *lab.Lab) error {
	l.Cut(l.Member(1), l.Member(2))
	return nil
}

// fillWithConfigMaps fills the database with a few large ConfigMaps, so that events still far outnumber them.
func fillWithConfigMaps(ctx context.Context, l *lab.Lab) error {
	client, err := l.Client()
	for i := 0; err == nil; i++ {
		_, err = client.Put(ctx, fmt.Sprintf("/registry/configmaps/shop/catalog-%d", i), strings.Repeat("x", 256<<10))
	}

	if errors.Is(err, rpctypes.ErrNoSpace) {
		return nil
	}
	return err
}

// floodNamespace writes 30,000 events to a namespace that sorts last.
func floodNamespace(ctx context.Context, l *lab.Lab) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	for batch := range 300 {
		var puts []clientv3.Op
		for i := range 100 {
			key := fmt.Sprintf("/registry/events/webshop/cart-%d.%d", batch, i)
			puts = append(puts, clientv3.OpPut(key, "BackOff"))
		}

		if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// slowDownDisk delays each fsync of m1 by 600 ms until the context is canceled.
func slowDownDisk(ctx context.Context, l *lab.Lab) error {
	tracer := exec.CommandContext(ctx, "strace", "-f", "-qq", "-o", os.DevNull, "-e", "trace=fdatasync,fsync",
		"-e", "inject=fdatasync,fsync:delay_enter=600000", "-p", strconv.Itoa(l.Member(1).PID()))
	tracer.Stderr = os.Stderr
	return tracer.Start()
}
