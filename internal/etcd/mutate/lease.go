// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// renewalsPerTTL is how many times a lease is renewed per TTL. Several renewals in a row can fail before
// the lease is no longer valid.
const renewalsPerTTL = 10

// leaseValidity is the period during which this process may rely on a lease.
type leaseValidity struct {
	mu      sync.Mutex
	renewed time.Time // when the last renewal was sent
	expires time.Time
}

// IsHeld reports whether this process may still rely on its lease. The lease is trusted for two-thirds of
// its TTL, counted from when the last renewal was sent. IsHeld also checks the wall clock because the
// monotonic clock stops while a machine is suspended.
func (t *leaseValidity) IsHeld() bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := time.Now()
	wall := now.Round(0) // strips the monotonic reading
	expired := !now.Before(t.expires) || !wall.Before(t.expires)
	clockWasSetBack := wall.Before(t.renewed)
	return !expired && !clockWasSetBack
}

// extend records a renewal that was sent at the given time. A TTL of 0 means that the lease has expired.
func (t *leaseValidity) extend(sent time.Time, ttl time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.renewed = sent
	t.expires = sent.Add(ttl * 2 / 3)
}

// newSession returns a session with a new lease, which the caller must renew. It returns etcd.ErrNoSpace
// while the NOSPACE alarm is active.
func newSession(ctx context.Context, client *clientv3.Client, ttl time.Duration) (*concurrency.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, ttl/3)
	defer cancel()

	lease, err := client.Grant(ctx, int64(ttl.Seconds()))
	if err != nil {
		return nil, fmt.Errorf("grant lease: %w", err)
	}
	return concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(int(ttl.Seconds())))
}

// renew renews a lease. The session's own keepalives are insufficient because they always go to the same
// member, which stops responding while it is being defragmented.
func (c *Client) renew(ctx context.Context, session *concurrency.Session) error {
	client := session.Client()
	if urls := c.endpoints(); !slices.Equal(urls, client.Endpoints()) {
		client.SetEndpoints(urls...)
	}

	return onAnyEndpoint(ctx, client, func(ctx context.Context) error {
		_, err := client.KeepAliveOnce(ctx, session.Lease())
		return err
	})
}

// onAnyEndpoint sends a request and retries it after a timeout, with at most one attempt per endpoint. The
// client uses round-robin load balancing, so each attempt goes to the next endpoint.
func onAnyEndpoint(ctx context.Context, client *clientv3.Client, request func(context.Context) error) (err error) {
	const timeout = 1500 * time.Millisecond

	for range client.Endpoints() {
		attemptCtx, cancel := context.WithTimeout(ctx, timeout)
		err = request(attemptCtx)
		cancel()

		if !errors.Is(err, context.DeadlineExceeded) {
			break
		}
	}
	return err
}
