// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/etcdops/etcdops/internal/timeutil"
)

// ErrLocked means that another process holds the lock.
var ErrLocked = concurrency.ErrLocked

// Lock is held by the process that is changing a cluster. As with an Election, losing the lock does not
// stop a request that has already been sent.
type Lock struct {
	leaseValidity
	session  *concurrency.Session
	stop     context.CancelFunc
	renewing sync.WaitGroup
}

// TryLock acquires the lock under prefix and holds it until Unlock is called. ttl is truncated to whole
// seconds. TryLock returns ErrLocked if another process holds the lock, and etcd.ErrNoSpace while the
// NOSPACE alarm is active.
func (c *Client) TryLock(ctx context.Context, prefix string, ttl time.Duration) (*Lock, error) {
	client, err := c.cluster.NewBalancedClient(ctx)
	if err != nil {
		return nil, err
	}

	sent := time.Now()
	session, err := tryLock(ctx, client, prefix+"lock", ttl)
	if err != nil {
		_ = client.Close()
		return nil, err
	}

	// Keep renewing the lease until Unlock is called, even if ctx is canceled first.
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	lock := &Lock{session: session, stop: stop}
	lock.extend(sent, ttl)
	lock.renewing.Go(func() {
		for timeutil.Sleep(ctx, ttl/renewalsPerTTL) == nil {
			sent := time.Now()
			if c.renew(ctx, session) == nil {
				lock.extend(sent, ttl)
			}
		}
	})
	return lock, nil
}

// tryLock acquires the named mutex with a new session and returns that session.
func tryLock(ctx context.Context, client *clientv3.Client, name string, ttl time.Duration) (*concurrency.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, ttl/3)
	defer cancel()

	// Check for a holder first so that polling for the lock does not write to etcd.
	holders, err := client.Get(ctx, name+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return nil, err
	}
	if holders.Count > 0 {
		return nil, ErrLocked
	}

	session, err := newSession(ctx, client, ttl)
	if err != nil {
		return nil, err
	}
	if err := concurrency.NewMutex(session, name).TryLock(ctx); err != nil {
		_ = session.Close()
		return nil, err
	}
	return session, nil
}

// Unlock releases the lock. If etcd does not respond, the lock is released when its lease expires.
// IsHeld must not be used afterward.
func (l *Lock) Unlock() {
	l.stop()
	l.renewing.Wait()

	_ = l.session.Close()
	_ = l.session.Client().Close()
}
