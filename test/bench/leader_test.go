// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdops/etcdops/tools/lab"
)

// BenchmarkMoveLeader measures the impact on clients while the leader is defragmented. Each iteration
// defragments the leader once without and once after transferring leadership.
func BenchmarkMoveLeader(b *testing.B) {
	for _, version := range []string{"3.5.35", "3.6.16", "3.7.3"} {
		b.Run(version, func(b *testing.B) {
			l := startMembers(b, lab.Options{Version: version, QuotaBytes: 8 << 30})
			must(b, l.Load(b.Context(), lab.LoadOptions{Keys: 100_000, ValueBytes: 6000}))

			// The first defragmentation of a member takes longer than later ones.
			for _, endpoint := range l.Endpoints() {
				_, err := connect(b, l, endpoint).Defragment(b.Context(), endpoint)
				must(b, err)
			}

			stayed := &leaderTrial{move: false}
			moved := &leaderTrial{move: true}
			for b.Loop() {
				stayed.run(b, l)
				moved.run(b, l)
			}

			b.Logf("not moved: %s", stayed)
			b.Logf("moved first: %s", moved)
			reportLoad(b)
		})
	}
}

// leaderTrial collects the results for one way of defragmenting the leader.
type leaderTrial struct {
	move bool

	pauses       []time.Duration
	putsToOthers requests
	putsToAll    requests
	renewals     requests // lease renewals sent to the other members
	expired      int      // 5-second leases that expired despite keepalives through the other members
}

func (t *leaderTrial) String() string {
	return fmt.Sprintf("pauses %v, %d leases expired\nputs to the others: %s\nputs to all: %s\nrenewals: %s",
		t.pauses, t.expired, &t.putsToOthers, &t.putsToAll, &t.renewals)
}

func (t *leaderTrial) run(b *testing.B, l *lab.Lab) {
	ctx := b.Context()
	index, err := l.Leader(ctx)
	must(b, err)

	leaderURL := l.Member(index).ClientURL()
	leader := connect(b, l, leaderURL)
	others := connect(b, l, slices.Delete(l.Endpoints(), index, index+1)...)
	all := connect(b, l, l.Endpoints()...)

	long, err := others.Grant(ctx, 3600)
	must(b, err)
	short, err := others.Grant(ctx, 5)
	must(b, err)

	sending, stop := context.WithCancel(ctx)
	defer stop()
	_, err = others.KeepAlive(sending, short.ID)
	must(b, err)

	renew := func(ctx context.Context) error {
		_, err := others.KeepAliveOnce(ctx, long.ID)
		return err
	}

	var clients sync.WaitGroup
	clients.Go(func() { t.putsToOthers.send(sending, 50, putRequest(others)) })
	clients.Go(func() { t.putsToAll.send(sending, 50, putRequest(all)) })
	clients.Go(func() { t.renewals.send(sending, 10, renew) })
	time.Sleep(time.Second)

	if t.move {
		_, err := leader.MoveLeader(ctx, l.Member((index+1)%3).ID())
		must(b, err)
	}

	begun := time.Now()
	_, err = leader.Defragment(ctx, leaderURL)
	must(b, err)
	t.pauses = append(t.pauses, time.Since(begun).Round(100*time.Millisecond))

	time.Sleep(time.Second)
	left, err := others.TimeToLive(ctx, short.ID)
	must(b, err)
	if left.TTL < 0 {
		t.expired++
	}

	stop()
	clients.Wait()
}

func connect(b *testing.B, l *lab.Lab, endpoints ...string) *clientv3.Client {
	tls, err := l.TLSConfig()
	must(b, err)

	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: tls, Logger: zap.NewNop()})
	must(b, err)
	b.Cleanup(func() { client.Close() })
	return client
}

// putRequest returns a request that writes a small key.
func putRequest(client *clientv3.Client) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := client.Put(ctx, "/bench/probe", "v")
		return err
	}
}

// requests collects the outcomes of requests that have a 5-second timeout.
type requests struct {
	mu     sync.Mutex
	took   []time.Duration // includes failed requests
	failed int
}

// send starts requests at a fixed rate until ctx is canceled, without waiting for earlier responses.
func (r *requests) send(ctx context.Context, perSecond int, request func(context.Context) error) {
	var open sync.WaitGroup
	defer open.Wait()

	for ticks := time.Tick(time.Second / time.Duration(perSecond)); ctx.Err() == nil; <-ticks {
		open.Go(func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()

			begun := time.Now()
			err := request(ctx)

			r.mu.Lock()
			defer r.mu.Unlock()
			r.took = append(r.took, time.Since(begun).Round(time.Millisecond))
			if err != nil {
				r.failed++
			}
		})
	}
}

func (r *requests) String() string {
	slices.Sort(r.took)
	n := len(r.took)
	return fmt.Sprintf("%d of %d failed, median %s, p99 %s, max %s",
		r.failed, n, r.took[n/2], r.took[n*99/100], r.took[n-1])
}
