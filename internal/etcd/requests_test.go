// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/etcdops/etcdops/internal/config"
)

// errStopWatch is returned by a watch callback to stop the watch.
var errStopWatch = errors.New("stop the watch")

func TestPrefixSpan(t *testing.T) {
	for prefix, to := range map[string]string{
		"/registry/": "/registry0",
		"a":          "b",
		"a\xff":      "b",
		"\xff\xff":   "\x00",
		"a\x00":      "a\x01",
	} {
		if s := PrefixSpan(prefix); string(s.From) != prefix || string(s.To) != to {
			t.Errorf("PrefixSpan(%q) = %q to %q, want to %q", prefix, s.From, s.To, to)
		}
	}

	if s := PrefixSpan(""); string(s.From) != "\x00" || string(s.To) != "\x00" {
		t.Errorf(`PrefixSpan("") = %q to %q, want all keys`, s.From, s.To)
	}
}

// A request that times out is counted as an error and does not affect the next request.
func TestRangeThatHangs(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	server.set(func() { server.hook = hang("Range") })
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := c.Client(url).Range(ctx, RangeRequest{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}

	server.set(func() { server.hook = nil })
	if _, err := c.Client(url).Range(t.Context(), RangeRequest{}); err != nil {
		t.Error(err)
	}
	if n := c.rpcErrors()[RPCErrorKey{Method: "Range", Code: "DeadlineExceeded"}]; n != 1 {
		t.Errorf("got error counts %v, want one Range timeout", c.rpcErrors())
	}
}

// An emulator such as kine is reported as not_etcd rather than as a cluster that has lost quorum.
func TestEmulatedEtcd(t *testing.T) {
	server := startFake(t, nil)
	server.emulated = true
	url := server.url()

	o := newTestCluster(t, config.Cluster{}, url).Observe(t.Context(), 0)
	if e := o.Endpoints[0]; e.FailureReason != ReasonNotEtcd || !e.StateUnknown() {
		t.Errorf("reason %q (%v), want %q", e.FailureReason, e.StatusErr, ReasonNotEtcd)
	}
	if o.HasLeader().Status != Unknown || o.HasQuorum().Status == False {
		t.Errorf("got leader %+v and quorum %+v, want an unknown leader and no loss of quorum",
			o.HasLeader(), o.HasQuorum())
	}
}

// confirmWatch receives the request to create a watch and confirms it.
func confirmWatch(stream pb.Watch_WatchServer) error {
	if _, err := stream.Recv(); err != nil {
		return err
	}
	return stream.Send(&pb.WatchResponse{Created: true, Header: &pb.ResponseHeader{Revision: 40}})
}

// putEvent returns a put event. A version of 1 means that the put created the key.
func putEvent(key string, version int64) *mvccpb.Event {
	kv := &mvccpb.KeyValue{Key: []byte(key), Value: []byte("value"), ModRevision: 41, Version: version}
	return &mvccpb.Event{Type: mvccpb.Event_PUT, Kv: kv}
}

func TestWatch(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	server.watch = func(stream pb.Watch_WatchServer) error {
		if err := confirmWatch(stream); err != nil {
			return err
		}

		deletion := &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte("c"), ModRevision: 42}}
		responses := []*pb.WatchResponse{
			{Header: &pb.ResponseHeader{Revision: 41}, Events: []*mvccpb.Event{putEvent("a", 1), putEvent("b", 2)}},
			{Header: &pb.ResponseHeader{Revision: 41}}, // progress notification
			{Header: &pb.ResponseHeader{Revision: 42}, Events: []*mvccpb.Event{deletion}},
		}
		for _, response := range responses {
			if err := stream.Send(response); err != nil {
				return err
			}
		}
		<-stream.Context().Done()
		return nil
	}

	var seen []KeyValue
	err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(b WatchBatch) error {
		if b.Bytes == 0 {
			t.Error("the batch has a size of 0 bytes")
		}
		seen = append(seen, b.Keys...)
		if len(seen) == 3 {
			return errStopWatch
		}
		return nil
	})

	if !errors.Is(err, errStopWatch) {
		t.Fatalf("got %v after %d changes, want the callback's error", err, len(seen))
	}
	if !seen[0].Created || string(seen[0].Value) != "value" {
		t.Errorf("want a created key, got %+v", seen[0])
	}
	if seen[1].Created || seen[1].Deleted {
		t.Errorf("want an updated key, got %+v", seen[1])
	}
	if !seen[2].Deleted {
		t.Errorf("want a deleted key, got %+v", seen[2])
	}
}

func TestWatchIsRefused(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	denied := status.Convert(rpctypes.ErrGRPCPermissionDenied).Message()
	for name, test := range map[string]struct {
		response *pb.WatchResponse
		want     error
	}{
		"compacted": {response: &pb.WatchResponse{Canceled: true, CompactRevision: 30}, want: ErrCompacted},
		"denied":    {response: &pb.WatchResponse{Canceled: true, CancelReason: denied}, want: ErrPermissionDenied},
	} {
		for _, beforeCreation := range []bool{true, false} {
			server.set(func() {
				server.watch = func(stream pb.Watch_WatchServer) error {
					if !beforeCreation {
						if err := confirmWatch(stream); err != nil {
							return err
						}
					}
					return stream.Send(test.response)
				}
			})

			err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 1, func(WatchBatch) error { return nil })
			isAuthFailure := Classify(err) == ReasonAuth
			wantAuthFailure := errors.Is(test.want, ErrPermissionDenied)
			if !errors.Is(err, test.want) || isAuthFailure != wantAuthFailure {
				t.Errorf("%s (before creation: %t): got %v, want %v", name, beforeCreation, err, test.want)
			}
		}
	}
}

// Watch logs in again if the member rejects an expired token.
func TestWatchRenewsItsToken(t *testing.T) {
	server, cfg := startFakeWithAuth(t)
	url := server.url()
	c := newTestCluster(t, cfg, url)

	server.watch = func(stream pb.Watch_WatchServer) error {
		token := metadata.ValueFromIncomingContext(stream.Context(), rpctypes.TokenFieldNameGRPC)
		if len(token) == 0 || token[0] != server.token {
			if _, err := stream.Recv(); err != nil {
				return err
			}
			reason := status.Convert(rpctypes.ErrGRPCInvalidAuthToken).Message()
			return stream.Send(&pb.WatchResponse{Created: true, Canceled: true, CancelReason: reason})
		}

		if err := confirmWatch(stream); err != nil {
			return err
		}
		return stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{putEvent("a", 1)}})
	}

	for range 2 {
		err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(WatchBatch) error { return errStopWatch })
		if !errors.Is(err, errStopWatch) {
			t.Errorf("got %v, want the callback's error", err)
		}
		server.set(func() { server.token = "another" }) // invalidates the token for the next watch
	}
}

// Responses with keys and values may exceed the size limit for other responses.
func TestLargeResponses(t *testing.T) {
	server := startFake(t, nil)
	url := server.url()
	c := newTestCluster(t, config.Cluster{}, url)

	large := strings.Repeat("x", 2*maxResponseBytes)
	server.watch = func(stream pb.Watch_WatchServer) error {
		if err := confirmWatch(stream); err != nil {
			return err
		}
		return stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{putEvent(large, 1)}})
	}

	err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(WatchBatch) error { return errStopWatch })
	if !errors.Is(err, errStopWatch) {
		t.Errorf("got %v, want the callback's error", err)
	}
}
