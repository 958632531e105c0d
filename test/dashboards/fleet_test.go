// SPDX-License-Identifier: Apache-2.0

//go:build slow

package dashboards

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// startFleet starts a stack with the shipped timers, whose own cluster is named lab, and one more
// cluster for each fault. Three exporters monitor all of them. Prometheus also scrapes the first
// fault's cluster as the kube-etcd job, without a cluster label, so that it looks like a cluster
// that no exporter monitors.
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

	addExporter(t, s, programs, "second")
	addExporter(t, s, programs, "third")

	targets := strings.ReplaceAll(strings.Join(labs[0].Endpoints(), ", "), "http://", "")
	must(t, s.AddJob(t.Context(), "{job_name: kube-etcd, static_configs: [{targets: ["+targets+"]}]}"))
	t.Logf("Prometheus: %s", s.Prometheus.URL)

	return s, labs
}

// addExporter starts another exporter with the stack's configuration. Prometheus scrapes etcd's own
// metrics through it as well, so a query that adds up exporters shows too much.
func addExporter(t *testing.T, s *stack.Stack, programs, name string) {
	t.Helper()

	exporter, err := stack.StartProgram(t.Context(), filepath.Join(programs, "etcd_exporter"),
		"--config.file="+filepath.Join(s.Dir(), "etcdops.yml"), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, exporter.Stop()) })

	const scrape = "{job_name: %[1]s-%[2]s, http_sd_configs: [{url: '%[3]s'}], " +
		"relabel_configs: [{target_label: job, replacement: %[1]s}, {target_label: replica, replacement: %[2]s}]}"
	for job, path := range map[string]string{"etcd_cluster": "/sd", "etcd": "/sd/native"} {
		must(t, s.AddJob(t.Context(), fmt.Sprintf(scrape, job, name, exporter.URL+path)))
	}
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

// fillWithConfigMaps fills the database with a few large ConfigMaps, so that events still far outnumber
// them. It keeps writing until the context is canceled, so the remediator cannot end the outage.
func fillWithConfigMaps(ctx context.Context, l *lab.Lab) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	go func() {
		for i := 0; ctx.Err() == nil; i++ {
			key := fmt.Sprintf("/registry/configmaps/shop/catalog-%d", i)
			if _, err := client.Put(ctx, key, strings.Repeat("x", 256<<10)); err != nil {
				time.Sleep(time.Second)
			}
		}
	}()
	return nil
}

// floodNamespace writes 110,000 events to a namespace that sorts last.
func floodNamespace(ctx context.Context, l *lab.Lab) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	for batch := range 1100 {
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
