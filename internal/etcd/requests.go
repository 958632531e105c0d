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

// maxMemberListEntries limits the combined number of members and URLs in a member list because each member and each URL
// becomes a time series.
const maxMemberListEntries = 1024

// Status calls the Maintenance.Status RPC.
func (c *Client) Status(ctx context.Context) (Status, error) {
	getStatus := func(ctx context.Context, client *clientv3.Client) (*clientv3.StatusResponse, error) {
		return client.Status(ctx, c.dialer.url)
	}
	response, err := read(ctx, c, "Status", getStatus)
	if err != nil {
		return Status{}, err
	}

	r := (*pb.StatusResponse)(response)
	hasIDs := r.GetHeader().GetClusterId() != 0 || r.GetHeader().GetMemberId() != 0
	if !hasIDs { // emulators such as kine leave both IDs unset
		return Status{}, wrapError("Status", errNotEtcd)
	}

	return Status{
		ClusterID:        r.GetHeader().GetClusterId(),
		MemberID:         r.GetHeader().GetMemberId(),
		Version:          r.GetVersion(),
		StorageVersion:   r.GetStorageVersion(),
		DBSize:           r.GetDbSize(),
		DBInUse:          r.GetDbSizeInUse(),
		DBQuota:          r.GetDbSizeQuota(),
		Leader:           r.GetLeader(),
		RaftTerm:         r.GetRaftTerm(),
		RaftIndex:        r.GetRaftIndex(),
		RaftAppliedIndex: r.GetRaftAppliedIndex(),
		Revision:         r.GetHeader().GetRevision(),
		Learner:          r.GetIsLearner(),
		Errors:           r.GetErrors(),
	}, nil
}

// MemberList returns the member's local view of the member list. The request is serializable, so it
// works without a leader.
func (c *Client) MemberList(ctx context.Context) (*MemberList, error) {
	listMembers := func(ctx context.Context, client *clientv3.Client) (*clientv3.MemberListResponse, error) {
		return client.MemberList(ctx, clientv3.WithSerializable())
	}
	r, err := read(ctx, c, "MemberList", listMembers)
	if err != nil {
		return nil, err
	}

	list := &MemberList{ClusterID: r.Header.GetClusterId()}
	rows := 0
	for _, m := range r.Members {
		if m.GetID() == 0 { // a grpc-proxy lists itself without an ID
			return nil, wrapError("MemberList", errGRPCProxy)
		}

		rows += 1 + len(m.GetPeerURLs()) + len(m.GetClientURLs())
		if rows > maxMemberListEntries {
			return nil, wrapError("MemberList", fmt.Errorf("invalid member list: more than %d members and URLs", maxMemberListEntries))
		}

		list.Members = append(list.Members, Member{
			ID:         m.GetID(),
			Name:       m.GetName(),
			PeerURLs:   redactUser(m.GetPeerURLs()),
			ClientURLs: redactUser(m.GetClientURLs()),
			Learner:    m.GetIsLearner(),
		})
	}
	return list, nil
}

// redactUser masks the user and password in advertised URLs, which end up in labels and logs. The
// placeholder that remains still causes discovery to reject the URL.
func redactUser(advertised []string) []string {
	urls := slices.Clone(advertised)
	for i := range urls {
		if u, err := url.Parse(urls[i]); err == nil && u.User != nil {
			u.User = url.User("xxxxx")
			urls[i] = u.String()
		}
	}
	return urls
}

// Values for the linearizable parameter of ReadProbeKey.
const (
	linearizableRead = true
	serializableRead = false
)

// ReadProbeKey performs a count-only read of the probe key, so no value is loaded or sent. A linearizable read
// involves the leader and a quorum, whereas a serializable read is served locally. A revision of 0 means
// the current revision.
func (c *Client) ReadProbeKey(ctx context.Context, linearizable bool, revision int64) error {
	options := []clientv3.OpOption{clientv3.WithCountOnly(), clientv3.WithRev(revision)}
	if !linearizable {
		options = append(options, clientv3.WithSerializable())
	}

	_, err := c.getKeys(ctx, c.cluster.cfg.ProbeKey, options)
	return err
}

func (c *Client) getKeys(ctx context.Context, key string, options []clientv3.OpOption) (*pb.RangeResponse, error) {
	get := func(ctx context.Context, client *clientv3.Client) (*clientv3.GetResponse, error) {
		return client.Get(ctx, key, options...)
	}
	response, err := read(ctx, c, "Range", get)
	return (*pb.RangeResponse)(response), err
}

// Range reads or counts the keys in a span with the KV.Range RPC.
func (c *Client) Range(ctx context.Context, req RangeRequest) (RangeResponse, error) {
	options := []clientv3.OpOption{
		clientv3.WithRange(string(req.To)),
		clientv3.WithRev(req.Revision),
		clientv3.WithLimit(req.Limit),
		clientv3.WithSerializable(),
	}
	if req.CountOnly {
		options = append(options, clientv3.WithCountOnly())
	}
	if req.KeysOnly {
		options = append(options, clientv3.WithKeysOnly())
	}

	r, err := c.getKeys(ctx, string(req.From), options)
	response := RangeResponse{Count: r.GetCount(), Revision: r.GetHeader().GetRevision()}
	for _, kv := range r.GetKvs() {
		response.Keys = append(response.Keys, KeyValue{
			Key:         kv.GetKey(),
			Value:       kv.GetValue(),
			ModRevision: kv.GetModRevision(),
			Size:        proto.Size(kv),
		})
	}
	return response, err
}

// HashKV returns the hash of the key-value history up to a revision. If auth is enabled, it requires the root role.
func (c *Client) HashKV(ctx context.Context, revision int64) (KVHash, error) {
	hashKV := func(ctx context.Context, client *clientv3.Client) (*clientv3.HashKVResponse, error) {
		return client.HashKV(ctx, c.dialer.url, revision)
	}
	response, err := read(ctx, c, "HashKV", hashKV)

	r := (*pb.HashKVResponse)(response)
	return KVHash{
		MemberID:        r.GetHeader().GetMemberId(),
		ClusterID:       r.GetHeader().GetClusterId(),
		Hash:            r.GetHash(),
		CompactRevision: r.GetCompactRevision(),
		HashRevision:    r.GetHashRevision(),
	}, err
}

// Watch passes batches of changes in the span, including values, to f until ctx is done, f returns an
// error, or the watch fails. It starts at the given revision, or with the next change if revision is 0. It
// returns ErrCompacted if the revision has been compacted.
func (c *Client) Watch(ctx context.Context, span Span, revision int64, f func(WatchBatch) error) error {
	const method = "Watch"
	streamCtx, cancel := context.WithCancel(ctx) // closes the stream
	defer cancel()

	var stream pb.Watch_WatchClient
	err := c.send(streamCtx, method, func(ctx context.Context, client *clientv3.Client) (err error) {
		stream, err = openWatch(ctx, client.ActiveConnection(), &pb.WatchCreateRequest{
			Key:           span.From,
			RangeEnd:      span.To,
			StartRevision: revision,
			Fragment:      true,
			PrevKv:        true,
		})
		return err
	})
	if err != nil {
		return err
	}

	for {
		r, err := receiveWatch(stream)
		if err != nil {
			err = wrapError(method, contextError(ctx, err))
			c.cluster.countError(err)
			return err
		}

		if err := f(newWatchBatch(r)); err != nil {
			return err
		}
	}
}

func newWatchBatch(r *pb.WatchResponse) WatchBatch {
	batch := WatchBatch{Bytes: proto.Size(r)}
	for _, event := range r.GetEvents() {
		kv := event.GetKv()
		batch.Keys = append(batch.Keys, KeyValue{
			Key:         kv.GetKey(),
			Value:       kv.GetValue(),
			ModRevision: kv.GetModRevision(),
			Created:     event.GetType() == mvccpb.Event_PUT && kv.GetVersion() == 1,
			Deleted:     event.GetType() == mvccpb.Event_DELETE,
			Previous:    event.GetPrevKv().GetValue(),
		})
	}
	return batch
}

// openWatch opens a watch and waits until the server has created it so that Client.send can detect an
// expired token and log in again. It uses the gRPC stub because clientv3's Watch reconnects forever, which
// would make a member that is down look idle.
func openWatch(ctx context.Context, conn *grpc.ClientConn, create *pb.WatchCreateRequest) (pb.Watch_WatchClient, error) {
	const maxEventBytes = 2 * maxRangeBytes // an event contains both the old and the new value
	stream, err := pb.NewWatchClient(conn).Watch(ctx,
		grpc.MaxCallRecvMsgSize(maxEventBytes), grpc.ForceCodec(countingCodec{maxRangeFields}))
	if err != nil {
		return nil, err
	}

	err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	if err != nil && !errors.Is(err, io.EOF) { // after EOF, Recv returns the reason
		return nil, err
	}

	_, err = receiveWatch(stream) // the first response confirms that the watch was created
	return stream, err
}

// receiveWatch returns the next response, or an error if the stream fails or the server cancels the watch.
func receiveWatch(stream pb.Watch_WatchClient) (*pb.WatchResponse, error) {
	r, err := stream.Recv()
	if err != nil {
		return nil, err
	}
	return r, watchError(r)
}

// watchError returns an error if the response says that the server canceled the watch. The server sends the
// reason only as text, without a gRPC code.
func watchError(r *pb.WatchResponse) error {
	if !r.GetCanceled() {
		return nil
	}
	if r.GetCompactRevision() > 0 {
		return rpctypes.ErrGRPCCompacted
	}

	// The reason may be a formatted gRPC error, such as "rpc error: code = ... desc = MESSAGE".
	reason := r.GetCancelReason()
	if _, text, ok := strings.Cut(reason, "desc = "); ok {
		reason = text
	}
	return status.Error(codes.Unknown, reason)
}
