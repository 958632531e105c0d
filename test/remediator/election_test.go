// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
	"github.com/etcdops/etcdops/test/lab"
)

const (
	electionPrefix = "/etcdops/remediator/"
	electionTTL    = 10 * time.Second
)

// candidate takes part in the leader election, as a replica of the remediator.
type candidate struct {
	*mutate.Election
	stop func() // as SIGTERM: it resigns
	kill func() // as SIGKILL: its connections end, and it can neither renew nor resign
}

func (c *cluster) campaign(name string) *candidate {
	c.t.Helper()
	var urls []string
	var kills []func()
	for _, endpoint := range c.Endpoints() {
		url, kill := balance(c.t, endpoint)
		urls, kills = append(urls, url), append(kills, kill)
	}
	connections, err := etcd.NewCluster(config.Cluster{Name: "lab", Endpoints: urls, ProbeKey: "health"}, slog.New(slog.DiscardHandler))
	must(c.t, err)
	c.t.Cleanup(connections.Close)
	e, err := mutate.New(connections).Elect(electionPrefix, name, electionTTL, slog.New(slog.DiscardHandler))
	must(c.t, err)
	ctx, cancel := context.WithCancel(c.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		e.Run(ctx)
	}()
	stop := func() {
		cancel()
		<-done
	}
	c.t.Cleanup(stop)
	return &candidate{e, stop, func() {
		for _, kill := range kills {
			kill()
		}
	}}
}

// balance passes each connection to the next of the endpoints, until stop is called.
func balance(t *testing.T, endpoints ...string) (url string, stop func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	must(t, err)
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() {
		for i := 0; ; i++ {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := (&net.Dialer{}).DialContext(ctx, "tcp", strings.TrimPrefix(endpoints[i%len(endpoints)], "http://"))
			if err != nil {
				_ = near.Close()
				continue
			}
			context.AfterFunc(ctx, func() { _, _ = near.Close(), far.Close() })
			go pass(near, far)
			go pass(far, near)
		}
	}()
	return "http://" + listener.Addr().String(), stop
}

// oneLeader checks all the time that no two candidates are leaders.
func oneLeader(t *testing.T, all ...*candidate) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			leaders := 0
			for _, c := range all {
				if c.Holds() {
					leaders++
				}
			}
			if leaders > 1 {
				t.Errorf("%d leaders at the same time", leaders)
				return
			}
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

// isTrue is for await.
func isTrue(f func() bool) func() error {
	return func() error {
		if !f() {
			return errors.New("not yet")
		}
		return nil
	}
}

func TestElection(t *testing.T) {
	t.Parallel()
	cluster := start(t, lab.Options{TLS: lab.Plain})
	a := cluster.campaign("a")
	await(t, "a is the leader", isTrue(a.Holds))
	b, c := cluster.campaign("b"), cluster.campaign("c")
	await(t, "b and c take part", isTrue(func() bool { return len(cluster.keys(electionPrefix)) == 3 }))
	oneLeader(t, a, b, c)

	member := cluster.Member(cluster.leader())
	must(t, member.Kill(), cluster.WaitReady(t.Context()), member.Restart(t.Context()))
	await(t, "a is the leader, perhaps again", isTrue(a.Holds))

	a.kill()
	await(t, "b or c is the leader", isTrue(func() bool { return b.Holds() || c.Holds() }))
	if c.Holds() {
		b, c = c, b
	}
	b.stop()
	if left := cluster.keys(electionPrefix); len(left) != 1 {
		t.Errorf("candidates after the leader has resigned: %v", left)
	}
	await(t, "the last one is the leader", isTrue(c.Holds))

	_, err := cluster.client().Delete(t.Context(), electionPrefix, clientv3.WithPrefix())
	must(t, err)
	await(t, "it takes part again", isTrue(func() bool { return len(cluster.keys(electionPrefix)) == 1 && c.Holds() }))

	c.stop()
	left, err := cluster.client().Get(t.Context(), "", clientv3.WithFromKey(), clientv3.WithKeysOnly())
	must(t, err)
	for _, kv := range left.Kvs {
		t.Errorf("%s is left", kv.Key)
	}
}
