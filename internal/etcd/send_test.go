// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/etcdops/etcdops/internal/config"
)

// send sends an Alarm request, which stands for one that changes something.
func send(ctx context.Context, c *Cluster, url string, member uint64) error {
	return c.Send(ctx, url, member, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.AlarmList(ctx)
		return err
	})
}

// A request for one member is not sent if another member answers, or if a load balancer sends
// each request to a different one.
func TestSendNeedsTheMember(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	sent := 0
	change := func(member uint64) error {
		return c.Send(t.Context(), url, member, "Defragment", func(context.Context, *clientv3.Client) error {
			sent++
			return nil
		})
	}
	if err := change(1); err != nil || sent != 1 {
		t.Errorf("the member itself: error %v, sent %d times", err, sent)
	}
	if err := change(2); !errors.Is(err, ErrOtherMember) || sent != 1 {
		t.Errorf("another member: error %v, sent %d times", err, sent)
	}
	server.balanced = true
	for member := range uint64(2) {
		if err := change(member + 1); !errors.Is(err, ErrOtherMember) || sent != 1 {
			t.Errorf("one of two members: error %v, sent %d times", err, sent)
		}
	}
}

// A change is sent once, because the member may have executed it although the answer was lost.
func TestSendOnce(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	for _, code := range []codes.Code{codes.Unavailable, codes.Canceled, codes.DeadlineExceeded, codes.ResourceExhausted} {
		before := server.called("Alarm")
		server.set(func() {
			server.answer = func(context.Context, string) error { return status.Error(code, "gone") }
		})
		err := send(t.Context(), c, url, 0)
		var e *Error
		if !errors.As(err, &e) || e.Method != "Alarm" || e.Code != code.String() {
			t.Errorf("%s: error %v", code, err)
		}
		if n := server.called("Alarm") - before; n != 1 {
			t.Errorf("%s: sent %d times", code, n)
		}
	}
	// The server stops during the request.
	begun := make(chan struct{})
	server.set(func() {
		server.answer = func(ctx context.Context, _ string) error {
			close(begun)
			<-ctx.Done()
			return ctx.Err()
		}
	})
	before := server.called("Alarm")
	go func() {
		<-begun
		server.stop()
		server.set(func() { server.answer = nil })
		server.start(t, nil)
	}()
	if err := send(t.Context(), c, url, 0); err == nil {
		t.Error("no error after a lost answer")
	}
	if n := server.called("Alarm") - before; n != 1 {
		t.Errorf("sent %d times", n)
	}
}

// If the connection is lost after the member has answered, a new one may lead to another member.
func TestSendStaysWithTheMember(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	err := c.Send(t.Context(), url, 1, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		server.stop()
		server.start(t, nil)
		client.ActiveConnection().WaitForStateChange(ctx, connectivity.Ready)
		_, err := client.AlarmList(ctx)
		return err
	})
	if err == nil || server.called("Alarm") > 0 {
		t.Errorf("error %v, and the server got %d requests", err, server.called("Alarm"))
	}
}

// A member refuses an expired token before it does anything, so the request is sent once more.
func TestSendRenewsTheToken(t *testing.T) {
	server, cfg := secured(t)
	url := "http://" + server.address
	c := clusterAt(t, cfg, url)
	if err := send(t.Context(), c, url, 0); err != nil {
		t.Fatal(err)
	}
	server.set(func() { server.token = "another" })
	if err := send(t.Context(), c, url, 0); err != nil {
		t.Error(err)
	}
	if n := server.called("Alarm"); n != 3 {
		t.Errorf("sent %d times, want 3", n)
	}
	server.set(func() {
		server.answer = func(_ context.Context, method string) error {
			if method == "Alarm" {
				return rpctypes.ErrGRPCInvalidAuthToken
			}
			return nil
		}
	})
	before := server.called("Alarm")
	if err := send(t.Context(), c, url, 0); Classify(err) != ReasonAuth {
		t.Errorf("error %v", err)
	}
	if n := server.called("Alarm") - before; n != 2 {
		t.Errorf("sent %d times with an invalid token, want 2", n)
	}
}

// A member that is being defragmented answers nothing else. Its other requests time out, and
// new ones get a new connection, but the defragmentation keeps its own.
func TestSendKeepsItsConnection(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	begun, end := make(chan struct{}), make(chan struct{})
	server.set(func() {
		server.answer = func(ctx context.Context, method string) error {
			if method == "Alarm" {
				close(begun)
				<-end
				return nil
			}
			return hang("Range")(ctx, method)
		}
	})
	done := make(chan error)
	go func() { done <- send(t.Context(), c, url, 1) }()
	<-begun
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := c.Client(url).Range(ctx, RangeRequest{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("error %v", err)
	}
	server.set(func() { server.answer = nil })
	if _, err := c.Client(url).Range(t.Context(), RangeRequest{}); err != nil {
		t.Error(err)
	}
	close(end)
	if err := <-done; err != nil {
		t.Errorf("the request lost its connection: %v", err)
	}
}
