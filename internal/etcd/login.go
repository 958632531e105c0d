// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

// login is the auth token of an endpoint. Authenticate writes a raft entry, so a token is used
// until a member refuses it.
//
// That is why clientv3 is not given the password. It would log in when it is created and before
// each stream, so that neither Status nor a snapshot would work without a quorum. It would also log
// in once for each of several concurrent requests, and again for each new connection of Send.
type login struct {
	token atomic.Pointer[string] // nil: none was requested yet; empty: auth is disabled
	turn  chan struct{}          // has an element during Authenticate, so that requests share one
}

func newLogin() *login { return &login{turn: make(chan struct{}, 1)} }

// withToken calls f with the auth token, if a user is configured.
func (c *Client) withToken(ctx context.Context, conn *connection, f func(context.Context, *clientv3.Client) error) error {
	if c.cluster.cfg.Auth.Username == "" {
		// With --client-cert-auth, a member refuses what it was answering while a user or a role changed.
		for try := 1; ; try++ {
			if err := f(ctx, conn.client); try == 3 || !errors.Is(rpctypes.Error(err), rpctypes.ErrAuthOldRevision) {
				return err
			}
		}
	}
	if c.login.token.Load() == nil && c.loginErr == nil {
		some, cancel := share(ctx, 1./3)
		err := c.authenticate(some, conn, nil)
		cancel()
		refused, ok := errors.AsType[*Error](err)
		if ok && (Classify(err) == ReasonAuth || !refused.Answered && !isTimeout(err)) {
			return err
		}
		// Without a quorum the cluster cannot issue a token. The request is sent without:
		// Status needs none.
		if c.pinned {
			c.loginErr = err
		}
	}
	token := c.login.token.Load()
	err := f(addToken(ctx, token), conn.client)
	if isTokenError(err) {
		if c.loginErr != nil {
			return c.loginErr
		}
		if err = c.authenticate(ctx, conn, token); err == nil {
			err = f(addToken(ctx, c.login.token.Load()), conn.client)
		}
	}
	return err
}

func addToken(ctx context.Context, token *string) context.Context {
	if token == nil || *token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token)
}

// authenticate requests a new auth token, unless another request has already replaced the
// stale one.
func (c *Client) authenticate(ctx context.Context, conn *connection, stale *string) error {
	const method = "Authenticate"
	if c.dialer.isTLS() && c.cluster.cfg.TLS.InsecureSkipVerify {
		return wrap(method, errUnverified)
	}
	select {
	case c.login.turn <- struct{}{}:
		defer func() { <-c.login.turn }()
	case <-ctx.Done():
		return wrap(method, ctx.Err())
	}
	if token := c.login.token.Load(); token != nil && token != stale {
		return nil
	}
	// The stale token stays until there is a new one: etcd may take a request without any for
	// one of the certificate's user.
	r, err := conn.client.Authenticate(ctx, c.cluster.cfg.Auth.Username, conn.secrets.password)
	if err == nil || errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		c.login.token.Store(new((*pb.AuthenticateResponse)(r).GetToken()))
		return nil
	}
	err = wrap(method, contextError(ctx, err))
	if Classify(err) == ReasonAuth {
		c.login.token.Store(nil) // even Status fails then, to report it
	}
	return err
}
