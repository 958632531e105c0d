// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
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

// candidate takes part in the leader election like a replica of the remediator.
type candidate struct {
	*mutate.Election
	stop func() // like SIGTERM: the candidate resigns
	kill func() // like SIGKILL: its connections close, so it can neither renew its lease nor resign
}

// campaign starts a candidate with the given name.
func (c *cluster) campaign(name string) *candidate {
	c.t.Helper()

	// The candidate reaches each member through a load balancer so that kill can cut its connections.
	var urls []string
	var kills []func()
	for _, endpoint := range c.Endpoints() {
		url, kill := startLoadBalancer(c.t, endpoint)
		urls = append(urls, url)
		kills = append(kills, kill)
	}

	logger := slog.New(slog.DiscardHandler)
	connections := etcd.NewCluster(config.Cluster{Name: "lab", Endpoints: urls, ProbeKey: "health"}, logger)
	c.t.Cleanup(connections.Close)
	e, err := mutate.New(connections).NewElection(electionPrefix, name, electionTTL, logger)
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

	kill := func() {
		for _, closeConnections := range kills {
			closeConnections()
		}
	}
	return &candidate{Election: e, stop: stop, kill: kill}
}

// startLoadBalancer starts a round-robin TCP load balancer for the endpoints. Calling stop closes the listener
// and all connections.
func startLoadBalancer(t *testing.T, endpoints ...string) (url string, stop func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	must(t, err)
	context.AfterFunc(ctx, func() { _ = listener.Close() })

	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}

	go func() {
		for i := 0; ; i++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}

			address := strings.TrimPrefix(endpoints[i%len(endpoints)], "http://")
			server, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
			if err != nil {
				_ = client.Close()
				continue
			}

			context.AfterFunc(ctx, func() {
				_ = client.Close()
				_ = server.Close()
			})
			go forward(client, server)
			go forward(server, client)
		}
	}()
	return "http://" + listener.Addr().String(), stop
}

// expectOneLeader fails the test if more than one candidate is the leader at any time before the test ends.
func expectOneLeader(t *testing.T, all ...*candidate) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})

	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			leaders := 0
			for _, c := range all {
				if c.IsHeld() {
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

// TestElection checks that there is never more than one leader. It also checks that a candidate leads again
// after etcd's leader fails, after the elected candidate dies or resigns, and after the election keys are deleted.
func TestElection(t *testing.T) {
	t.Parallel()
	cluster := start(t, lab.Options{TLS: lab.Plain})
	a := cluster.campaign("a")
	awaitTrue(t, "a is the leader", a.IsHeld)

	b := cluster.campaign("b")
	c := cluster.campaign("c")
	awaitTrue(t, "b and c take part", func() bool { return len(cluster.keys(electionPrefix)) == 3 })
	expectOneLeader(t, a, b, c)

	member := cluster.Member(cluster.leader())
	must(t, member.Kill(), cluster.WaitReady(t.Context()), member.Restart(t.Context()))
	awaitTrue(t, "a is still or again the leader", a.IsHeld)

	a.kill()
	awaitTrue(t, "b or c is the leader", func() bool { return b.IsHeld() || c.IsHeld() })
	leader, standby := b, c
	if c.IsHeld() {
		leader, standby = c, b
	}

	leader.stop()

	if left := cluster.keys(electionPrefix); len(left) != 1 {
		t.Errorf("candidates after the leader has resigned: %v", left)
	}
	awaitTrue(t, "the last candidate is the leader", standby.IsHeld)

	_, err := cluster.client().Delete(t.Context(), electionPrefix, clientv3.WithPrefix())
	must(t, err)
	awaitTrue(t, "the last candidate campaigns again", func() bool {
		return len(cluster.keys(electionPrefix)) == 1 && standby.IsHeld()
	})

	standby.stop()
	left, err := cluster.client().Get(t.Context(), "", clientv3.WithFromKey(), clientv3.WithKeysOnly())
	must(t, err)
	for _, kv := range left.Kvs {
		t.Errorf("key %s was not deleted", kv.Key)
	}
}
