// SPDX-License-Identifier: Apache-2.0

// Package mutate has all requests that change etcd. Only remediate may import it, and `make lint`
// shows that the exporter does not link it.
//
// It cannot send what is never safe: a defragmentation always names the member, the alarm CORRUPT
// is never disarmed, and a key is only deleted if it has not changed since it was read.
//
// No request is retried: if the answer was lost, nobody knows whether the member executed the
// request, and the caller has to check.
package mutate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// shortTimeout is for all requests but Defragment and Snapshot.
	shortTimeout = 10 * time.Second
	tryTTL       = 10 // seconds that the lease of TryWrite lasts if it cannot be revoked
)

// Client changes one cluster. Each method names the endpoint that gets the request. Errors are
// those of package etcd.
type Client struct {
	cluster *etcd.Cluster
}

// New returns a client that uses the connections of the cluster.
func New(cluster *etcd.Cluster) *Client { return &Client{cluster: cluster} }

// send sends a short request to a member, 0: to any.
func (m *Client) send(ctx context.Context, url string, member uint64, method string, f func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, shortTimeout)
	defer cancel()
	return m.cluster.Send(ctx, url, member, method, f)
}

// Defragment rewrites the member's database without its free pages. Meanwhile the member answers
// hardly any request. Only ctx limits the wait, and the member continues after its end. If
// Defragment returns etcd.ErrOtherMember, nothing was done.
func (m *Client) Defragment(ctx context.Context, url string, member uint64) error {
	if member == 0 {
		return errors.New("defragment: a member ID is required")
	}
	return m.cluster.Send(ctx, url, member, "Defragment", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Defragment(ctx, url)
		return err
	})
}

// MoveLeader makes the leader, which must be the named member at url, transfer leadership to
// target. It returns when target leads. If the member does not lead, it returns etcd.ErrNotLeader.
func (m *Client) MoveLeader(ctx context.Context, url string, leader, target uint64) error {
	return m.send(ctx, url, leader, "MoveLeader", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.MoveLeader(ctx, target)
		return err
	})
}

// Compact discards the history before revision in the whole cluster, and returns when the named
// member has removed it from its database. A member also waits for that if the revision was
// compacted before, so etcd's ErrCompacted counts as success. A timeout does not stop the
// compaction: call Compact again to keep waiting.
func (m *Client) Compact(ctx context.Context, url string, member uint64, revision int64) error {
	err := m.send(ctx, url, member, "Compact", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Compact(ctx, revision, clientv3.WithCompactPhysical())
		return err
	})
	if errors.Is(err, etcd.ErrCompacted) {
		return nil
	}
	return err
}

// Disarm clears the alarm NOSPACE of one member.
func (m *Client) Disarm(ctx context.Context, url string, member uint64) error {
	return m.send(ctx, url, 0, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{MemberID: member, Alarm: pb.AlarmType_NOSPACE})
		return err
	})
}

// TryWrite checks that the cluster accepts writes: it grants a lease, which needs space like a
// key, and revokes it. If there is no space, it returns etcd.ErrNoSpace.
func (m *Client) TryWrite(ctx context.Context, url string) error {
	var lease *clientv3.LeaseGrantResponse
	err := m.send(ctx, url, 0, "LeaseGrant", func(ctx context.Context, client *clientv3.Client) (err error) {
		lease, err = client.Grant(ctx, tryTTL)
		return err
	})
	if err != nil {
		return err
	}
	return m.send(ctx, url, 0, "LeaseRevoke", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Revoke(ctx, lease.ID)
		return err
	})
}

// Snapshot writes the member's database to w, followed by its sha256 (32 bytes), as the member
// sends it. Nothing is verified, and after an error w has no usable snapshot. It changes nothing,
// but keeps a transaction of the member open, and needs the same permissions as Defragment.
func (m *Client) Snapshot(ctx context.Context, url string, member uint64, w io.Writer) error {
	return m.cluster.Send(ctx, url, member, "Snapshot", func(ctx context.Context, client *clientv3.Client) error {
		// clientv3's Snapshot retries without a limit, which would hide a lost connection or a refused token.
		stream, err := pb.NewMaintenanceClient(client.ActiveConnection()).Snapshot(ctx, &pb.SnapshotRequest{})
		if err != nil {
			return err
		}
		for {
			r, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return err
			}
			if _, err := w.Write(r.GetBlob()); err != nil {
				return fmt.Errorf("write snapshot: %w", err)
			}
		}
	})
}

// endpoints returns the configured and the discovered client URLs.
func (m *Client) endpoints() []string {
	var urls []string
	for _, e := range m.cluster.Endpoints() {
		urls = append(urls, e.URL)
	}
	return urls
}
