// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"path/filepath"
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

func TestPrefixSpan(t *testing.T) {
	for prefix, to := range map[string]string{
		"/registry/": "/registry0", "a": "b", "a\xff": "b", "\xff\xff": "\x00", "a\x00": "a\x01",
	} {
		if s := PrefixSpan(prefix); string(s.From) != prefix || string(s.To) != to {
			t.Errorf("PrefixSpan(%q) = %q to %q, want to %q", prefix, s.From, s.To, to)
		}
	}
	if s := PrefixSpan(""); string(s.From) != "\x00" || string(s.To) != "\x00" {
		t.Errorf("all keys are %q to %q", s.From, s.To)
	}
}

// A request without an answer is counted, and does not delay the next one.
func TestRangeThatHangs(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	server.set(func() { server.answer = hang("Range") })
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := c.Client(url).Range(ctx, RangeRequest{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("error %v", err)
	}
	server.set(func() { server.answer = nil })
	if _, err := c.Client(url).Range(t.Context(), RangeRequest{}); err != nil {
		t.Error(err)
	}
	if n := c.rpcErrors()[Call{"Range", "DeadlineExceeded"}]; n != 1 {
		t.Errorf("errors counted: %v", c.rpcErrors())
	}
}

func TestEmulatedEtcd(t *testing.T) {
	server := startFake(t, nil)
	server.emulated = true
	url := "http://" + server.address
	o := clusterAt(t, config.Cluster{}, url).Observe(t.Context(), 0)
	if e := o.Endpoints[0]; e.Failure != ReasonNotEtcd || !e.CannotConnect() || o.HasLeader().Status != Unknown || o.HasQuorum().Status == False {
		t.Errorf("%+v, leader %+v, quorum %+v", e, o.HasLeader(), o.HasQuorum())
	}
}

// created reads the request for a watch and confirms it.
func created(stream pb.Watch_WatchServer) error {
	if _, err := stream.Recv(); err != nil {
		return err
	}
	return stream.Send(&pb.WatchResponse{Created: true, Header: &pb.ResponseHeader{Revision: 40}})
}

func put(key string, version int64) *mvccpb.Event {
	return &mvccpb.Event{Type: mvccpb.Event_PUT, Kv: &mvccpb.KeyValue{Key: []byte(key), Value: []byte("value"), ModRevision: 41, Version: version}}
}

func TestWatch(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	server.watch = func(stream pb.Watch_WatchServer) error {
		if err := created(stream); err != nil {
			return err
		}
		gone := &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte("c"), ModRevision: 42}}
		answers := []*pb.WatchResponse{
			{Header: &pb.ResponseHeader{Revision: 41}, Events: []*mvccpb.Event{put("a", 1), put("b", 2)}},
			{Header: &pb.ResponseHeader{Revision: 41}}, // progress
			{Header: &pb.ResponseHeader{Revision: 42}, Events: []*mvccpb.Event{gone}},
		}
		for _, a := range answers {
			if err := stream.Send(a); err != nil {
				return err
			}
		}
		<-stream.Context().Done()
		return nil
	}
	enough := errors.New("enough")
	var seen []KeyValue
	err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(b WatchBatch) error {
		if b.Bytes == 0 {
			t.Error("a batch of 0 bytes")
		}
		if seen = append(seen, b.Keys...); len(seen) == 3 {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) {
		t.Errorf("error %v", err)
	}
	if len(seen) != 3 || !seen[0].Created || seen[1].Created || seen[1].Deleted || !seen[2].Deleted || string(seen[0].Value) != "value" {
		t.Errorf("seen %+v", seen)
	}
}

func TestWatchIsRefused(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	for _, k := range []struct {
		answer *pb.WatchResponse
		want   error
	}{
		{&pb.WatchResponse{Canceled: true, CompactRevision: 30}, ErrCompacted},
		{&pb.WatchResponse{Canceled: true, CancelReason: status.Convert(rpctypes.ErrGRPCPermissionDenied).Message()}, ErrPermissionDenied},
	} {
		for _, early := range []bool{true, false} {
			server.set(func() {
				server.watch = func(stream pb.Watch_WatchServer) error {
					if !early {
						if err := created(stream); err != nil {
							return err
						}
					}
					return stream.Send(k.answer)
				}
			})
			err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 1, func(WatchBatch) error { return nil })
			if !errors.Is(err, k.want) || (Classify(err) == ReasonAuth) != errors.Is(err, ErrPermissionDenied) {
				t.Errorf("early %v: error %v, want %v", early, err, k.want)
			}
		}
	}
}

// A watch renews an expired token.
func TestWatchRenewsItsToken(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	server.password = "secret"
	password := filepath.Join(t.TempDir(), "password")
	write(t, password, []byte("secret"))
	c := clusterAt(t, config.Cluster{Auth: config.Auth{Username: "exporter", PasswordFile: password}}, url)
	enough := errors.New("enough")
	server.watch = func(stream pb.Watch_WatchServer) error {
		token := metadata.ValueFromIncomingContext(stream.Context(), rpctypes.TokenFieldNameGRPC)
		if len(token) == 0 || token[0] != server.token {
			if _, err := stream.Recv(); err != nil {
				return err
			}
			return stream.Send(&pb.WatchResponse{Created: true, Canceled: true, CancelReason: status.Convert(rpctypes.ErrGRPCInvalidAuthToken).Message()})
		}
		if err := created(stream); err != nil {
			return err
		}
		return stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{put("a", 1)}})
	}
	for range 2 {
		err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(WatchBatch) error { return enough })
		if !errors.Is(err, enough) {
			t.Errorf("error %v", err)
		}
		server.set(func() { server.token = "another" })
	}
}

// TestLargeAnswers: keys and values may be larger than other answers.
func TestLargeAnswers(t *testing.T) {
	server := startFake(t, nil)
	url := "http://" + server.address
	c := clusterAt(t, config.Cluster{}, url)
	large := strings.Repeat("x", 2*maxAnswer)
	server.watch = func(stream pb.Watch_WatchServer) error {
		if err := created(stream); err != nil {
			return err
		}
		return stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{put(large, 1)}})
	}
	enough := errors.New("enough")
	if err := c.Client(url).Watch(t.Context(), PrefixSpan(""), 0, func(WatchBatch) error { return enough }); !errors.Is(err, enough) {
		t.Errorf("error %v", err)
	}
}
