// SPDX-License-Identifier: Apache-2.0

// Package mutate contains all requests that modify etcd. Only the remediator may import it, and
// `make lint` verifies that the exporter does not depend on it.
//
// The API rules out requests that are never safe. A defragmentation must name its member, the CORRUPT
// alarm cannot be disarmed, and a key is deleted only if it has not changed since it was read.
//
// Except for elections and locks, a request is not retried if its response is lost. The member may or may not
// have executed the request, and the caller has to check whether it took effect.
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
	// shortTimeout applies to all requests except those for Defragment, Snapshot, elections, and locks.
	shortTimeout = 10 * time.Second
	// tryWriteTTL is the TTL of TryWrite's lease in seconds. It matters only if the lease cannot be revoked.
	tryWriteTTL = 10
	// anyMember accepts whichever member serves a URL.
	anyMember = 0
)

// Client modifies one cluster. The url parameter of its methods selects the endpoint that receives the
// request. Failed requests return the errors defined in package etcd.
type Client struct {
	cluster *etcd.Cluster
}

// New returns a client that uses the cluster's connections.
func New(cluster *etcd.Cluster) *Client { return &Client{cluster: cluster} }

// send sends a request with shortTimeout. The request must reach member unless member is anyMember.
func (c *Client) send(
	ctx context.Context, url string, member uint64, method string, f func(context.Context, *clientv3.Client) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, shortTimeout)
	defer cancel()
	return c.cluster.Send(ctx, url, member, method, f)
}

// Defragment rewrites the member's database without its free pages. The member serves almost no requests
// in the meantime. The call has no timeout other than ctx, and canceling ctx does not stop the
// defragmentation. If the error is etcd.ErrOtherMember, nothing was defragmented.
func (c *Client) Defragment(ctx context.Context, url string, member uint64) error {
	if member == 0 {
		return errors.New("defragment: a member ID is required")
	}

	return c.cluster.Send(ctx, url, member, "Defragment", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Defragment(ctx, url)
		return err
	})
}

// MoveLeader transfers leadership from leader, which must be the member at url, to target. It waits until
// target has taken over. If the member at url is not the leader, the error is etcd.ErrNotLeader.
func (c *Client) MoveLeader(ctx context.Context, url string, leader, target uint64) error {
	return c.send(ctx, url, leader, "MoveLeader", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.MoveLeader(ctx, target)
		return err
	})
}

// Compact discards the history before revision throughout the cluster and waits until the given member has
// removed that history from its database. If the revision has already been compacted, the member still
// waits for the removal before it returns ErrCompacted, so Compact treats ErrCompacted as success. A
// timeout does not stop the compaction. Call Compact again to keep waiting.
func (c *Client) Compact(ctx context.Context, url string, member uint64, revision int64) error {
	err := c.send(ctx, url, member, "Compact", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Compact(ctx, revision, clientv3.WithCompactPhysical())
		return err
	})
	if errors.Is(err, etcd.ErrCompacted) {
		return nil
	}
	return err
}

// Disarm clears one member's NOSPACE alarm.
func (c *Client) Disarm(ctx context.Context, url string, member uint64) error {
	return c.send(ctx, url, anyMember, "Alarm", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{MemberID: member, Alarm: pb.AlarmType_NOSPACE})
		return err
	})
}

// TryWrite grants and revokes a lease to check that the cluster is accepting writes. A grant is subject to
// the quota just like a put. TryWrite returns etcd.ErrNoSpace if the cluster is out of space.
func (c *Client) TryWrite(ctx context.Context, url string) error {
	var lease *clientv3.LeaseGrantResponse
	err := c.send(ctx, url, anyMember, "LeaseGrant", func(ctx context.Context, client *clientv3.Client) (err error) {
		lease, err = client.Grant(ctx, tryWriteTTL)
		return err
	})
	if err != nil {
		return err
	}

	return c.send(ctx, url, anyMember, "LeaseRevoke", func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Revoke(ctx, lease.ID)
		return err
	})
}

// Snapshot streams the member's database to w, followed by its 32-byte SHA-256 hash. It does not verify the
// hash. If Snapshot fails, the data written to w is unusable. A snapshot does not modify the cluster, but
// it keeps a transaction open on the member and requires the same permissions as Defragment.
func (c *Client) Snapshot(ctx context.Context, url string, member uint64, w io.Writer) error {
	return c.cluster.Send(ctx, url, member, "Snapshot", func(ctx context.Context, client *clientv3.Client) error {
		// clientv3's Snapshot retries forever, which would hide a lost connection or a rejected token.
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

// endpoints returns the configured and discovered client URLs.
func (c *Client) endpoints() []string {
	var urls []string
	for _, e := range c.cluster.Endpoints() {
		urls = append(urls, e.URL)
	}
	return urls
}
