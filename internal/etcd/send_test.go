// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/etcdops/etcdops/internal/config"
)

// send sends an Alarm request as a stand-in for a request that modifies the cluster.
func send(ctx context.Context, c *Cluster, url string, member uint64) error {
	return c.Send(ctx, url, member, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.AlarmList(ctx)
		return err
	})
}

// A request for a specific member is not sent if a different member responds or if a load balancer
// alternates between members.
func TestSendVerifiesMember(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	sent := 0
	defragment := func(member uint64) error {
		return c.Send(t.Context(), url, member, "Defragment", func(context.Context, *clientv3.Client) error {
			sent++
			return nil
		})
	}

	if err := defragment(1); err != nil || sent != 1 {
		t.Errorf("the member itself: error %v, sent %d times", err, sent)
	}
	if err := defragment(2); !errors.Is(err, ErrOtherMember) || sent != 1 {
		t.Errorf("another member: error %v, sent %d times", err, sent)
	}

	server.balanced = true
	for _, member := range []uint64{1, 2} {
		if err := defragment(member); !errors.Is(err, ErrOtherMember) || sent != 1 {
			t.Errorf("one of two members: error %v, sent %d times", err, sent)
		}
	}
}

// A request that modifies the cluster is sent only once because the member may have executed it even though
// the response was lost.
func TestSendOnce(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	for _, code := range []codes.Code{
		codes.Unavailable, codes.Canceled, codes.DeadlineExceeded, codes.ResourceExhausted,
	} {
		before := server.callCount("Alarm")
		server.set(func() {
			server.hook = func(context.Context, string) error { return status.Error(code, "gone") }
		})

		err := send(t.Context(), c, url, 0)
		if e, ok := errors.AsType[*Error](err); !ok || e.Method != "Alarm" || e.Code != code.String() {
			t.Errorf("%s: got %v, want an Alarm error with that code", code, err)
		}
		if n := server.callCount("Alarm") - before; n != 1 {
			t.Errorf("%s: sent %d times, want 1", code, n)
		}
	}

	// Restart the server while the request is in flight.
	received := make(chan struct{})
	server.set(func() {
		server.hook = func(ctx context.Context, _ string) error {
			close(received)
			<-ctx.Done()
			return ctx.Err()
		}
	})

	before := server.callCount("Alarm")
	var restart sync.WaitGroup
	defer restart.Wait()
	restart.Go(func() {
		<-received
		server.stop()
		server.set(func() { server.hook = nil })
		server.start(t, nil)
	})

	if err := send(t.Context(), c, url, 0); err == nil {
		t.Error("the lost response was not reported")
	}
	if n := server.callCount("Alarm") - before; n != 1 {
		t.Errorf("sent %d times, want 1", n)
	}
}

// Send does not reconnect after it has confirmed the member, because a new connection could reach a
// different member.
func TestSendDoesNotReconnect(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	err := c.Send(t.Context(), url, 1, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		server.stop()
		server.start(t, nil)
		client.ActiveConnection().WaitForStateChange(ctx, connectivity.Ready)
		_, err := client.AlarmList(ctx)
		return err
	})
	if err == nil || server.callCount("Alarm") > 0 {
		t.Errorf("got error %v and %d requests, want an error and no request", err, server.callCount("Alarm"))
	}
}

// A member rejects an expired token before it executes the request, so the request can safely be resent.
func TestSendRenewsTheToken(t *testing.T) {
	server, cfg := startFakeWithAuth(t)
	url := server.url()
	c := newTestCluster(t, cfg, url)

	if err := send(t.Context(), c, url, 0); err != nil {
		t.Fatal(err)
	}

	server.set(func() { server.token = "another" }) // invalidates the client's token
	if err := send(t.Context(), c, url, 0); err != nil {
		t.Error(err)
	}
	if n := server.callCount("Alarm"); n != 3 {
		t.Errorf("sent %d times, want 3 (the first request, the rejected request, and its retry)", n)
	}

	// If the new token is rejected too, Send gives up after one retry.
	server.set(func() {
		server.hook = func(_ context.Context, method string) error {
			if method == "Alarm" {
				return rpctypes.ErrGRPCInvalidAuthToken
			}
			return nil
		}
	})

	before := server.callCount("Alarm")
	if err := send(t.Context(), c, url, 0); Classify(err) != ReasonAuth {
		t.Errorf("got %v, want an authentication error", err)
	}
	if n := server.callCount("Alarm") - before; n != 2 {
		t.Errorf("sent %d times with an invalid token, want 2", n)
	}
}

// While a member is being defragmented, other requests time out and their connection is replaced. The
// defragmentation must keep its own connection.
func TestSendKeepsItsConnection(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	received := make(chan struct{})
	release := make(chan struct{})
	server.set(func() {
		server.hook = func(ctx context.Context, method string) error {
			if method == "Alarm" {
				close(received)
				<-release
				return nil
			}
			return hang("Range")(ctx, method)
		}
	})

	done := make(chan error)
	go func() { done <- send(t.Context(), c, url, 1) }()
	<-received

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := c.Client(url).Range(ctx, RangeRequest{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}

	server.set(func() { server.hook = nil })
	if _, err := c.Client(url).Range(t.Context(), RangeRequest{}); err != nil {
		t.Error(err)
	}

	close(release)
	if err := <-done; err != nil {
		t.Errorf("the request lost its connection: %v", err)
	}
}
