// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

// BenchmarkPrune deletes a tenth of the old events in 10,000 namespaces while one client writes 200
// keys per second and another watches the events.
func BenchmarkPrune(b *testing.B) {
	for _, events := range []int{1_000_000, 5_000_000} {
		b.Run(fmt.Sprintf("events=%d", events), func(b *testing.B) { measurePrune(b, events, events/10) })
	}
}

func measurePrune(b *testing.B, events, pruned int) {
	const namespaces = 10_000

	l := startLab(b, lab.LoadOptions{Keys: 1000})
	client, err := l.Client()
	must(b, err)
	must(b, loadEvents(b.Context(), client, events, namespaces, 2*time.Hour))

	file, err := l.WriteConfig(nil)
	must(b, err)

	p99 := func(do func()) float64 {
		ctx, stop := context.WithCancel(b.Context())
		latency := make(chan float64)
		go func() { latency <- writeLatency(ctx, client) }()
		do()
		stop()
		return <-latency
	}
	idle := p99(func() { time.Sleep(20 * time.Second) })

	watching, stop := context.WithCancel(b.Context())
	defer stop()

	deleted := 0
	watched := make(chan error, 1)
	go func() {
		for r := range client.Watch(watching, "/registry/events/", clientv3.WithPrefix()) {
			deleted += len(r.Events)
			if r.Err() != nil || deleted >= pruned {
				watched <- r.Err()
				return
			}
		}
	}()

	var run remediate.Report
	command := exec.CommandContext(b.Context(), remediator,
		"run", "prune_events", "--yes", "--output=json", "--config.file="+file, "--stable-for=1s", fmt.Sprint("--max-keys=", pruned))
	busy := p99(func() {
		output, err := command.Output()
		must(b, err, json.Unmarshal(output, &run))
	})

	select {
	case err := <-watched:
		must(b, err)
	case <-time.After(time.Minute):
		b.Fatalf("the watch received %d of %d deletes", deleted, run.PrunedKeys())
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(run.PrunedKeys())/run.FinishedAt.Sub(run.StartedAt).Seconds(), "keys/s")
	b.ReportMetric(idle, "write-p99-ms-idle")
	b.ReportMetric(busy, "write-p99-ms")
	b.ReportMetric(float64(command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1e3, "MB")
}

// loadEvents writes events of the given age, spread across namespaces.
func loadEvents(ctx context.Context, client *clientv3.Client, events, namespaces int, age time.Duration) error {
	const batch = 100

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8)

	for first := 0; first < events && ctx.Err() == nil; first += batch {
		group.Go(func() error {
			var ops []clientv3.Op
			for i := first; i < first+batch; i++ {
				e := kubernetes.Event{
					Namespace:     fmt.Sprintf("team-%d", i%namespaces),
					Name:          fmt.Sprintf("web-%d.17c", i),
					Reason:        strings.Repeat("x", 100),
					Component:     "kubelet",
					LastTimestamp: time.Now().Add(-age),
				}
				value, err := kubernetestest.Event(e)
				if err != nil {
					return err
				}

				ops = append(ops, clientv3.OpPut("/registry/events/"+e.Namespace+"/"+e.Name, string(value)))
				if i < namespaces {
					ops[len(ops)-1] = clientv3.OpPut("/registry/namespaces/"+e.Namespace, "v")
				}
			}

			// Retry a few times, because etcd may be overloaded.
			_, err := client.Txn(ctx).Then(ops...).Commit()
			for attempt := 0; attempt < 5 && err != nil && !errors.Is(err, rpctypes.ErrNoSpace); attempt++ {
				_, err = client.Txn(ctx).Then(ops...).Commit()
			}
			return err
		})
	}

	return group.Wait()
}
