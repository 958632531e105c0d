// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	// attemptTimeout limits one attempt to ask a member for its leader.
	attemptTimeout = 2 * time.Second
	// connectTimeout limits a TLS handshake or a login.
	connectTimeout = 10 * time.Second
)

// Client returns an administrator client that is connected to all voters. The lab closes the client.
// EnableAuth invalidates it, so call Client again afterward.
func (l *Lab) Client() (*clientv3.Client, error) {
	return l.client(slices.DeleteFunc(l.Members(), func(m *Member) bool { return m.learner })...)
}

// client returns the administrator client for the given members, creating it on first use.
func (l *Lab) client(members ...*Member) (*clientv3.Client, error) {
	// Members restart often, so reconnect much sooner than gRPC does by default.
	reconnect := grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.5, MaxDelay: 200 * time.Millisecond},
		MinConnectTimeout: connectTimeout,
	}
	config := clientv3.Config{
		Logger:      zap.NewNop(),
		DialTimeout: connectTimeout,
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(reconnect)},
	}
	for _, m := range members {
		config.Endpoints = append(config.Endpoints, m.clientURL)
	}
	name := strings.Join(config.Endpoints, ",")

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, errors.New("the lab is closed")
	}
	if client := l.clients[name]; client != nil {
		return client, nil
	}

	if !members[0].learner { // learners reject Authenticate
		config.Username = l.user
		config.Password = l.password
	}
	var err error
	if config.TLS, err = l.adminTLS(); err != nil {
		return nil, err
	}

	client, err := clientv3.New(config)
	if err != nil {
		return nil, fmt.Errorf("create client for %s: %w", name, err)
	}
	l.clients[name] = client
	return client, nil
}

// poll calls try until it succeeds, ctx is done, or a member crashes.
func (l *Lab) poll(ctx context.Context, what string, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}

		for _, m := range l.Members() {
			if crash := m.crashError(); crash != nil {
				return fmt.Errorf("%s: %w", what, crash)
			}
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("%s: %w: %w", what, ctx.Err(), err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// WaitReady waits until every running, unpaused member serves a read and all of them agree on the
// leader. The read is linearizable for voters and serializable for learners.
func (l *Lab) WaitReady(ctx context.Context) error {
	return l.poll(ctx, "lab is not ready", func() error {
		_, err := l.leader(ctx)
		return err
	})
}

// Leader waits until there is a leader and returns its index in Members.
func (l *Lab) Leader(ctx context.Context) (int, error) {
	leader := -1
	err := l.poll(ctx, "find the leader", func() error {
		id, err := l.leader(ctx)
		if err != nil {
			return err
		}

		leader = slices.IndexFunc(l.Members(), func(m *Member) bool { return m.ID() == id && m.running() })
		if leader < 0 {
			return fmt.Errorf("the leader %x is not running", id)
		}
		return nil
	})
	return leader, err
}

// leader returns the leader's ID if all running members agree on it.
func (l *Lab) leader(ctx context.Context) (uint64, error) {
	members := l.Members()
	leaders := make([]uint64, len(members))
	var group errgroup.Group
	for i, m := range members {
		if m.running() {
			group.Go(func() (err error) {
				leaders[i], err = m.leader(ctx)
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		return 0, err
	}

	// The ID is 0 for members that were skipped or that denied access.
	reported := slices.DeleteFunc(leaders, func(id uint64) bool { return id == 0 })
	agreed := slices.Compact(reported)
	if len(agreed) != 1 {
		return 0, fmt.Errorf("want one leader, but the members report %x", agreed)
	}
	return agreed[0], nil
}

// leader returns the leader ID that the member reports, or 0 if the member is a learner that denies
// access. It also records the member's own ID.
func (m *Member) leader(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	client, err := m.lab.client(m)
	if err != nil {
		return 0, fmt.Errorf("member %s: %w", m.name, err)
	}

	var options []clientv3.OpOption
	if m.learner {
		options = append(options, clientv3.WithSerializable())
	}
	_, err = client.Get(ctx, "health", options...)
	denied := errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrPermissionDenied)
	if m.learner && denied {
		return 0, nil // with authentication enabled, a learner serves only clients with certificates
	}
	if err != nil {
		return 0, fmt.Errorf("member %s: %w", m.name, err)
	}

	status, err := client.Status(ctx, m.clientURL)
	if err != nil {
		return 0, fmt.Errorf("member %s: %w", m.name, err)
	}
	if status.Leader == 0 {
		return 0, fmt.Errorf("member %s has no leader", m.name)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.id = status.Header.MemberId
	return status.Leader, nil
}

// status calls the Status RPC on a member.
func (l *Lab) status(ctx context.Context, m *Member) (*clientv3.StatusResponse, error) {
	client, err := l.client(m)
	if err != nil {
		return nil, err
	}

	return client.Status(ctx, m.clientURL)
}
