// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// maxRows limits a member list. Each URL counts as well, because each row becomes a series.
const maxRows = 1024

// Status requests Maintenance.Status.
func (c *Client) Status(ctx context.Context) (Status, error) {
	answer, err := read(ctx, c, "Status", func(ctx context.Context, client *clientv3.Client) (*clientv3.StatusResponse, error) {
		return client.Status(ctx, c.dialer.url)
	})
	if err != nil {
		return Status{}, err
	}

	r := (*pb.StatusResponse)(answer)
	if r.GetHeader().GetClusterId() == 0 && r.GetHeader().GetMemberId() == 0 {
		return Status{}, wrap("Status", errNotEtcd)
	}
	return Status{
		ClusterID: r.GetHeader().GetClusterId(), MemberID: r.GetHeader().GetMemberId(),
		Version: r.GetVersion(), StorageVersion: r.GetStorageVersion(),
		DBSize: r.GetDbSize(), DBInUse: r.GetDbSizeInUse(), DBQuota: r.GetDbSizeQuota(),
		Leader: r.GetLeader(), RaftTerm: r.GetRaftTerm(),
		RaftIndex: r.GetRaftIndex(), RaftAppliedIndex: r.GetRaftAppliedIndex(),
		Revision: r.GetHeader().GetRevision(), Learner: r.GetIsLearner(), Errors: r.GetErrors(),
	}, nil
}

// MemberList requests the member list as the member itself has it (serializable), which needs no
// leader.
func (c *Client) MemberList(ctx context.Context) (*MemberList, error) {
	r, err := read(ctx, c, "MemberList", func(ctx context.Context, client *clientv3.Client) (*clientv3.MemberListResponse, error) {
		return client.MemberList(ctx, clientv3.WithSerializable())
	})
	if err != nil {
		return nil, err
	}

	list, rows := &MemberList{ClusterID: r.Header.GetClusterId()}, 0
	for _, m := range r.Members {
		if m.GetID() == 0 {
			return nil, wrap("MemberList", errors.New("the endpoint is an etcd grpc-proxy, which reports itself instead of the members"))
		}
		if rows += 1 + len(m.GetPeerURLs()) + len(m.GetClientURLs()); rows > maxRows {
			return nil, wrap("MemberList", fmt.Errorf("invalid member list: more than %d rows", maxRows))
		}
		list.Members = append(list.Members, Member{
			ID: m.GetID(), Name: m.GetName(), PeerURLs: withoutUser(m.GetPeerURLs()),
			ClientURLs: withoutUser(m.GetClientURLs()), Learner: m.GetIsLearner(),
		})
	}
	return list, nil
}

// withoutUser replaces the user and password in advertised URLs, which become labels and log
// lines. Discovery still sees that there was one, and refuses the URL.
func withoutUser(advertised []string) []string {
	urls := slices.Clone(advertised)
	for i := range urls {
		if u, err := url.Parse(urls[i]); err == nil && u.User != nil {
			u.User = url.User("xxxxx")
			urls[i] = u.String()
		}
	}
	return urls
}

// Read counts the probe key, so that no value is read or sent. A linearizable read goes through
// the leader and a quorum, others are answered by the member alone. Revision 0 is the current one.
func (c *Client) Read(ctx context.Context, linearizable bool, revision int64) error {
	options := []clientv3.OpOption{clientv3.WithCountOnly(), clientv3.WithRev(revision)}
	if !linearizable {
		options = append(options, clientv3.WithSerializable())
	}

	_, err := c.getKeys(ctx, c.cluster.cfg.ProbeKey, options)
	return err
}

func (c *Client) getKeys(ctx context.Context, key string, options []clientv3.OpOption) (*pb.RangeResponse, error) {
	answer, err := read(ctx, c, "Range", func(ctx context.Context, client *clientv3.Client) (*clientv3.GetResponse, error) {
		return client.Get(ctx, key, options...)
	})
	return (*pb.RangeResponse)(answer), err
}

// Range requests keys.
func (c *Client) Range(ctx context.Context, q RangeRequest) (RangeResponse, error) {
	options := []clientv3.OpOption{clientv3.WithRange(string(q.To)), clientv3.WithRev(q.Revision), clientv3.WithLimit(q.Limit), clientv3.WithSerializable()}
	if q.CountOnly {
		options = append(options, clientv3.WithCountOnly())
	}
	if q.KeysOnly {
		options = append(options, clientv3.WithKeysOnly())
	}

	r, err := c.getKeys(ctx, string(q.From), options)
	answer := RangeResponse{Count: r.GetCount(), Revision: r.GetHeader().GetRevision()}
	for _, kv := range r.GetKvs() {
		answer.Keys = append(answer.Keys, KeyValue{Key: kv.GetKey(), Value: kv.GetValue(), ModRevision: kv.GetModRevision(), Size: proto.Size(kv)})
	}
	return answer, err
}

// HashKV requests the hash of the keys at a revision. If auth is enabled it needs the root role.
func (c *Client) HashKV(ctx context.Context, revision int64) (KVHash, error) {
	answer, err := read(ctx, c, "HashKV", func(ctx context.Context, client *clientv3.Client) (*clientv3.HashKVResponse, error) {
		return client.HashKV(ctx, c.dialer.url, revision)
	})

	r := (*pb.HashKVResponse)(answer)
	return KVHash{
		MemberID: r.GetHeader().GetMemberId(), ClusterID: r.GetHeader().GetClusterId(),
		Hash: r.GetHash(), CompactRevision: r.GetCompactRevision(), HashRevision: r.GetHashRevision(),
	}, err
}

// Watch calls f for all changes in the span from a revision on (0: from now on), until ctx ends,
// f returns an error, or the watch fails. Values are always sent. Watch returns ErrCompacted if the
// revision was compacted.
func (c *Client) Watch(ctx context.Context, span Span, revision int64, f func(WatchBatch) error) error {
	const method = "Watch"
	watch, cancel := context.WithCancel(ctx) // ends the stream
	defer cancel()
	var stream pb.Watch_WatchClient
	err := c.send(watch, method, func(ctx context.Context, client *clientv3.Client) (err error) {
		stream, err = openWatch(ctx, client.ActiveConnection(), &pb.WatchCreateRequest{Key: span.From, RangeEnd: span.To, StartRevision: revision, Fragment: true, PrevKv: true})
		return err
	})
	if err != nil {
		return err
	}
	for {
		r, err := stream.Recv()
		if err == nil {
			err = watchError(r)
		}
		if err != nil {
			err = wrap(method, contextError(ctx, err))
			c.cluster.count(err)
			return err
		}
		batch := WatchBatch{Bytes: proto.Size(r)}
		for _, e := range r.GetEvents() {
			batch.Keys = append(batch.Keys, KeyValue{
				Key: e.GetKv().GetKey(), Value: e.GetKv().GetValue(), ModRevision: e.GetKv().GetModRevision(),
				Deleted: e.GetType() == mvccpb.Event_DELETE, Created: e.GetType() == mvccpb.Event_PUT && e.GetKv().GetVersion() == 1,
				Previous: e.GetPrevKv().GetValue(),
			})
		}
		if err := f(batch); err != nil {
			return err
		}
	}
}

// openWatch waits until the server has created the watch, so that an expired token is noticed
// while it can be renewed. It uses the stub because clientv3's Watch reconnects forever, which would
// make a member that is down look like one without writes.
func openWatch(ctx context.Context, conn *grpc.ClientConn, create *pb.WatchCreateRequest) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx, grpc.MaxCallRecvMsgSize(2*maxKeys)) // a change has two values
	if err != nil {
		return nil, err
	}
	err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	if err != nil && !errors.Is(err, io.EOF) { // after EOF, Recv returns the reason
		return nil, err
	}
	r, err := stream.Recv()
	if err == nil {
		err = watchError(r)
	}
	return stream, err
}

// watchError returns why the server canceled a watch, nil if it did not. It only sends a text.
func watchError(r *pb.WatchResponse) error {
	if !r.GetCanceled() {
		return nil
	}
	if r.GetCompactRevision() > 0 {
		return rpctypes.ErrGRPCCompacted
	}
	reason := r.GetCancelReason()
	if _, text, ok := strings.Cut(reason, "desc = "); ok {
		reason = text
	}
	return status.Error(codes.Unknown, reason)
}
