// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
)

// observeTimeout limits how long an observation waits for unresponsive endpoints.
const observeTimeout = 5 * time.Second

// clusterClient implements ClusterClient for a real cluster.
type clusterClient struct {
	*mutate.Client
	cluster *etcd.Cluster
}

// NewClusterClient returns a ClusterClient that sends its requests to cluster.
func NewClusterClient(cluster *etcd.Cluster) ClusterClient {
	return &clusterClient{Client: mutate.New(cluster), cluster: cluster}
}

func (c *clusterClient) Observe(ctx context.Context) *etcd.Observation {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()

	return c.cluster.Observe(ctx, etcd.WithProcessInfo|etcd.FailFast)
}

func (c *clusterClient) Compacted(ctx context.Context, m etcd.MemberState) (int64, error) {
	c.cluster.ForgetCompaction() // the cached revision may be out of date
	return c.cluster.CompactRevision(ctx, m.URL, m.Status)
}

func (c *clusterClient) Range(ctx context.Context, url string, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	client := c.cluster.Client(url)
	if client == nil {
		return etcd.RangeResponse{}, fmt.Errorf("%s is no longer an endpoint", url)
	}
	return client.Range(ctx, q)
}

func (c *clusterClient) CheckDefragmentPermission(ctx context.Context, url string) error {
	client := c.cluster.Client(url)
	if client == nil {
		return nil
	}

	// HashKV requires the same role as Defragment. etcd checks the role first and then rejects the future
	// revision without hashing anything, so any other error can be ignored.
	if _, err := client.HashKV(ctx, math.MaxInt64); errors.Is(err, etcd.ErrPermissionDenied) {
		return err
	}
	return nil
}
