// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// store is a fake etcd server that supports only the transactions that Delete sends.
type store struct {
	pb.UnimplementedKVServer
	t        *testing.T
	keys     map[string]int64 // ModRevision by key
	revision int64
	txns     int
	respond  func(*pb.TxnRequest) (*pb.TxnResponse, error) // replaces the normal response if set
}

func (s *store) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	s.txns++
	s.checkGuardedDeletes(r)

	if s.respond != nil {
		return s.respond(r)
	}
	return s.apply(r), nil
}

// checkGuardedDeletes fails the test unless each operation deletes one key and is guarded by its ModRevision.
func (s *store) checkGuardedDeletes(r *pb.TxnRequest) {
	if len(r.GetCompare()) == 0 || len(r.GetCompare()) != len(r.GetSuccess()) {
		s.t.Errorf("%d operations are guarded by %d comparisons", len(r.GetSuccess()), len(r.GetCompare()))
	}

	for i, op := range r.GetSuccess() {
		d := op.GetRequestDeleteRange()
		c := r.GetCompare()[i]
		deletesOneKey := d != nil && len(d.GetRangeEnd()) == 0 && string(d.GetKey()) == string(c.GetKey())
		isGuarded := c.GetTarget() == pb.Compare_MOD && c.GetResult() == pb.Compare_EQUAL && c.GetModRevision() > 0
		if !deletesOneKey || !isGuarded {
			s.t.Errorf("operation %d, %v, is not a guarded delete of one key", i, op)
		}
	}
}

// apply deletes the keys if all comparisons succeed. Otherwise, it returns their current revisions.
func (s *store) apply(r *pb.TxnRequest) *pb.TxnResponse {
	out := &pb.TxnResponse{Succeeded: true}
	for _, c := range r.GetCompare() {
		out.Succeeded = out.Succeeded && s.keys[string(c.GetKey())] == c.GetModRevision()
	}

	if out.Succeeded {
		s.revision++
	}
	out.Header = &pb.ResponseHeader{Revision: s.revision}

	for _, c := range r.GetCompare() {
		key := string(c.GetKey())
		if out.Succeeded {
			delete(s.keys, key)
			out.Responses = append(out.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{
				ResponseDeleteRange: &pb.DeleteRangeResponse{Deleted: 1},
			}})
			continue
		}

		found := &pb.RangeResponse{}
		if modRevision := s.keys[key]; modRevision > 0 {
			found.Kvs = []*mvccpb.KeyValue{{Key: c.GetKey(), ModRevision: modRevision}}
		}
		out.Responses = append(out.Responses, rangeOp(found))
	}
	return out
}

func rangeOp(r *pb.RangeResponse) *pb.ResponseOp {
	return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: r}}
}

// startStore starts a store with the keys a, b, c, and d at revision 20. It returns the store, a client, and
// the store's URL.
func startStore(t *testing.T) (*store, *Client, string) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	s := &store{t: t, keys: map[string]int64{"a": 11, "b": 12, "c": 13, "d": 14}, revision: 20}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, s)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)

	url := "http://" + listener.Addr().String()
	c := etcd.NewCluster(config.Cluster{Name: "fake", Endpoints: []string{url}}, slog.New(slog.DiscardHandler))
	t.Cleanup(c.Close)
	return s, New(c), url
}

// listing returns keys as a caller might have read them earlier. Two of the keys no longer match the store.
func listing() []etcd.KeyValue {
	return []etcd.KeyValue{
		{Key: []byte("a"), ModRevision: 11},
		{Key: []byte("b"), ModRevision: 10}, // has changed
		{Key: []byte("c"), ModRevision: 13},
		{Key: []byte("x"), ModRevision: 9}, // no longer exists
	}
}

// The first transaction fails because b has changed and x is gone. The second transaction deletes a and c.
func TestDelete(t *testing.T) {
	s, client, url := startStore(t)

	deleted, revision, err := client.Delete(t.Context(), url, listing())
	if err != nil || !slices.Equal(deleted, []bool{true, false, true, false}) || revision != 21 || s.txns != 2 {
		t.Errorf("deleted %v at revision %d in %d transactions (%v), want a and c at 21 in 2",
			deleted, revision, s.txns, err)
	}
	if len(s.keys) != 2 || s.keys["b"] != 12 || s.keys["d"] != 14 {
		t.Errorf("remaining keys: %v, want b and d", s.keys)
	}
}

// An unexpected response neither causes a loop nor counts as a delete.
func TestDeleteUnexpectedResponses(t *testing.T) {
	failUnchanged := func(r *pb.TxnRequest) (*pb.TxnResponse, error) {
		out := &pb.TxnResponse{}
		for _, c := range r.GetCompare() {
			kv := &mvccpb.KeyValue{Key: c.GetKey(), ModRevision: c.GetModRevision()}
			out.Responses = append(out.Responses, rangeOp(&pb.RangeResponse{Kvs: []*mvccpb.KeyValue{kv}}))
		}
		return out, nil
	}

	tests := map[string]struct {
		respond     func(*pb.TxnRequest) (*pb.TxnResponse, error)
		wantNoSpace bool
	}{
		"transaction fails although no key has changed": {respond: failUnchanged},
		"too few responses": {
			respond: func(*pb.TxnRequest) (*pb.TxnResponse, error) { return &pb.TxnResponse{Succeeded: true}, nil },
		},
		"database is full": {
			respond:     func(*pb.TxnRequest) (*pb.TxnResponse, error) { return nil, rpctypes.ErrGRPCNoSpace },
			wantNoSpace: true,
		},
	}

	for name, test := range tests {
		s, client, url := startStore(t)
		s.respond = test.respond

		deleted, revision, err := client.Delete(t.Context(), url, listing())
		deletedNothing := slices.Equal(deleted, []bool{false, false, false, false}) && revision == 0
		if err == nil || !deletedNothing || s.txns != 1 {
			t.Errorf("%s: deleted %v at revision %d in %d transactions (%v), want one failed transaction",
				name, deleted, revision, s.txns, err)
		}
		if errors.Is(err, etcd.ErrNoSpace) != test.wantNoSpace {
			t.Errorf("%s: unexpected error %v", name, err)
		}
	}
}
