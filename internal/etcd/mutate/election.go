// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// Election chooses which of several replicas handles the alerts of a cluster. It is etcd's own
// election: each replica has a lease and a key with it, and the oldest key wins. Under NOSPACE a
// lease can be renewed but not granted, so only replicas that joined earlier take part.
//
// An election is not mutual exclusion: a request that was sent before the lease expired may arrive
// later. So each step must be safe to repeat.
type Election struct {
	tenure
	client *Client
	prefix string
	name   string
	ttl    time.Duration
	log    *slog.Logger

	leading bool // as logged; only Run uses it
}

// Elect takes part in the election below a prefix. Run does the work. The ttl is in whole
// seconds.
func (m *Client) Elect(prefix, name string, ttl time.Duration, log *slog.Logger) (*Election, error) {
	if len(prefix) < 2 || !strings.HasSuffix(prefix, "/") || strings.HasPrefix(prefix, kubernetes.DefaultRoot) {
		return nil, fmt.Errorf("election: invalid prefix %q: must be outside /registry/ and end with a slash", prefix)
	}
	if name == "" || ttl < 2*time.Second {
		return nil, fmt.Errorf("election: invalid name %q or TTL %s", name, ttl)
	}
	return &Election{client: m, prefix: prefix, name: name, ttl: ttl, log: log}, nil
}

// hold records that this replica was the leader after a renewal that was sent at a time.
func (e *Election) hold(sent time.Time) {
	if !e.leading {
		e.log.Info("became leader", "name", e.name)
	}

	e.leading = true
	e.extend(sent, e.ttl)
}

func (e *Election) lose() {
	if e.leading {
		e.log.Info("lost leadership", "name", e.name)
	}

	e.leading = false
	e.extend(time.Now(), 0)
}

// Leader returns the name of the replica that has won the election below a prefix, as the member at
// url knows it. It is empty if no replica has a lease.
func (m *Client) Leader(ctx context.Context, url, prefix string) (string, error) {
	client := m.cluster.Client(url)
	if client == nil {
		return "", fmt.Errorf("%q is not an endpoint", url)
	}

	candidates, err := client.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix + "election/")})
	if err != nil || len(candidates.Keys) == 0 {
		return "", err
	}

	oldest := slices.MinFunc(candidates.Keys, func(a, b etcd.KeyValue) int { return cmp.Compare(a.ModRevision, b.ModRevision) })
	return string(oldest.Value), nil
}

// Run takes part until ctx ends, and then resigns. It retries after every failure.
func (e *Election) Run(ctx context.Context) {
	logged := ""
	for ctx.Err() == nil {
		err := e.run(ctx)
		if text := fmt.Sprint(err); err != nil && ctx.Err() == nil && text != logged {
			e.log.Warn("election failed, retrying", "err", err)
			logged = text
		}
		_ = timeutil.Sleep(ctx, e.ttl/5)
	}
}

func (e *Election) run(ctx context.Context) error {
	client, err := e.client.cluster.NewBalancedClient()
	if err != nil {
		return err
	}
	defer client.Close()

	session, err := newSession(ctx, client, e.ttl)
	if err != nil {
		return err
	}
	defer session.Close() // revokes the lease, so that another replica need not wait

	return e.campaign(ctx, session)
}

// campaign takes part with a lease until that or the key is lost.
func (e *Election) campaign(ctx context.Context, session *concurrency.Session) error {
	election := concurrency.NewElection(session, e.prefix+"election")
	key := fmt.Sprintf("%selection/%x", e.prefix, session.Lease())
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	var campaignErr error
	go func() {
		defer close(ended)
		campaignErr = election.Campaign(ctx, e.name) // writes the key, and waits until it is the oldest
	}()
	defer func() {
		stop()
		e.lose()
		// Campaign resigns without a deadline, which would wait for a lost connection forever.
		timeout := time.AfterFunc(e.ttl, func() { _ = session.Client().Close() })
		<-ended
		timeout.Stop()
	}()
	for wait := ended; ; {
		leader, err := e.renew(ctx, session, election)
		switch {
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			return err
		case wait == nil && err == nil && leader != key:
			return errors.New("this replica's election key was deleted")
		}
		select {
		case <-ctx.Done():
			return nil
		case <-wait:
			if campaignErr != nil {
				return fmt.Errorf("campaign: %w", campaignErr)
			}
			wait = nil
		case <-time.After(e.ttl / 10):
		}
	}
}

// renew renews the lease and returns the leader's key. After a failure, a leader stays one
// for as long as its last renewal is good.
func (e *Election) renew(ctx context.Context, session *concurrency.Session, election *concurrency.Election) (leader string, err error) {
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
		e.lose()
		return "", nil
	}
	if err != nil {
		return "", err
	}

	first := response.Kvs[0]
	if clientv3.LeaseID(first.Lease) == session.Lease() {
		e.hold(sent)
	} else {
		e.lose()
	}
	return string(first.Key), nil
}
