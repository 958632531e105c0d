// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// Election chooses which of several replicas runs a cluster's recoveries and schedules. It uses etcd's election recipe:
// each replica writes a key that is attached to its lease, and the oldest key wins. While the NOSPACE alarm
// is active, leases can be renewed but not granted, so only replicas that joined earlier can take part.
//
// An election does not guarantee mutual exclusion, because a request that was sent before the lease
// expired may arrive afterward. Every step must therefore be safe to repeat.
type Election struct {
	leaseValidity
	client *Client
	prefix string
	name   string
	ttl    time.Duration
	log    *slog.Logger

	leading bool // used only by Run, to log changes of leadership
}

// NewElection prepares an election under prefix. Call Run to take part. ttl is truncated to whole seconds
// and must be at least two seconds.
func (c *Client) NewElection(prefix, name string, ttl time.Duration, log *slog.Logger) *Election {
	return &Election{client: c, prefix: prefix, name: name, ttl: ttl, log: log}
}

// markLeader records that this replica is the leader, as confirmed by a lease renewal sent at the given time.
func (e *Election) markLeader(sent time.Time) {
	if !e.leading {
		e.log.Info("became leader", "name", e.name)
	}

	e.leading = true
	e.extend(sent, e.ttl)
}

// markFollower records that this replica is not the leader.
func (e *Election) markFollower() {
	if e.leading {
		e.log.Info("lost leadership", "name", e.name)
	}

	e.leading = false
	e.extend(time.Now(), 0)
}

// Leader returns the name of the replica that has won the election under prefix, as seen by the member
// at url. The name is empty if no replica holds a lease.
func (c *Client) Leader(ctx context.Context, url, prefix string) (string, error) {
	client := c.cluster.Client(url)
	if client == nil {
		return "", fmt.Errorf("%q is not an endpoint", url)
	}

	candidates, err := client.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix + "election/")})
	if err != nil || len(candidates.Keys) == 0 {
		return "", err
	}

	oldest := slices.MinFunc(candidates.Keys, func(a, b etcd.KeyValue) int {
		return cmp.Compare(a.ModRevision, b.ModRevision)
	})
	return string(oldest.Value), nil
}

// Run takes part in the election until ctx is done and then resigns. It retries after every failure.
func (e *Election) Run(ctx context.Context) {
	lastLogged := ""
	for ctx.Err() == nil {
		err := e.run(ctx)
		failed := err != nil && ctx.Err() == nil
		if failed && err.Error() != lastLogged {
			e.log.Warn("election failed, retrying", "err", err)
			lastLogged = err.Error()
		}
		_ = timeutil.Sleep(ctx, e.ttl/5)
	}
}

// run takes part in the election with a new client and a new lease.
func (e *Election) run(ctx context.Context) error {
	client, err := e.client.cluster.NewBalancedClient(ctx)
	if err != nil {
		return err
	}
	defer client.Close()

	session, err := newSession(ctx, client, e.ttl)
	if err != nil {
		return err
	}
	defer session.Close() // revokes the lease so that another replica can take over immediately

	return e.campaign(ctx, session)
}

// campaign takes part in the election until ctx is done or the session's lease or key is lost.
func (e *Election) campaign(ctx context.Context, session *concurrency.Session) error {
	election := concurrency.NewElection(session, e.prefix+"election")
	ownKey := fmt.Sprintf("%selection/%x", e.prefix, session.Lease()) // the key that Campaign writes

	ctx, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	var campaignErr error
	go func() {
		defer close(ended)
		campaignErr = election.Campaign(ctx, e.name) // writes the key and waits until that key is the oldest
	}()

	defer func() {
		stop()
		e.markFollower()

		// When canceled, Campaign resigns without a deadline, which blocks forever on a lost connection.
		// Closing the client unblocks the call.
		timeout := time.AfterFunc(e.ttl, func() { _ = session.Client().Close() })
		<-ended
		timeout.Stop()
	}()

	campaigning := ended // nil once Campaign has returned
	for {
		leaderKey, err := e.renew(ctx, session, election)
		hasKey := campaigning == nil
		wasElected := hasKey && campaignErr == nil
		switch {
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			return err
		case err == nil && ((wasElected && leaderKey != ownKey) || (hasKey && leaderKey == "")):
			return errors.New("this replica's election key was deleted")
		}

		select {
		case <-ctx.Done():
			return nil
		case <-campaigning:
			// Campaign's watch cannot move to another member once its revision has been compacted. Keep the key,
			// which could not be written again under NOSPACE, since renew notices when it is the oldest.
			if campaignErr != nil && !errors.Is(campaignErr, rpctypes.ErrCompacted) {
				return fmt.Errorf("campaign: %w", campaignErr)
			}
			campaigning = nil
		case <-time.After(e.ttl / renewalsPerTTL):
		}
	}
}

// renew renews the lease, updates whether this replica is the leader, and returns the leader's key. If
// the renewal fails, a leader keeps its role for as long as its last renewal is valid.
func (e *Election) renew(
	ctx context.Context, session *concurrency.Session, election *concurrency.Election,
) (leaderKey string, err error) {
	sent := time.Now()
	if err := e.client.renew(ctx, session); err != nil {
		return "", err
	}

	var response *clientv3.GetResponse
	err = onAnyEndpoint(ctx, session.Client(), func(ctx context.Context) (err error) {
		response, err = election.Leader(ctx)
		return err
	})
	if errors.Is(err, concurrency.ErrElectionNoLeader) {
		e.markFollower()
		return "", nil
	}
	if err != nil {
		return "", err
	}

	leader := response.Kvs[0]
	if clientv3.LeaseID(leader.Lease) == session.Lease() {
		e.markLeader(sent)
	} else {
		e.markFollower()
	}
	return string(leader.Key), nil
}
