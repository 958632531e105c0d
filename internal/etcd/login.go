// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// login is the auth token of an endpoint. Authenticate writes a raft entry, so a token is used
// until a member refuses it.
type login struct {
	token atomic.Pointer[string] // nil: none was requested yet; empty: auth is disabled
	turn  chan struct{}          // has an element during Authenticate, so that requests share one
}

func newLogin() *login { return &login{turn: make(chan struct{}, 1)} }

// withToken calls f with the auth token, if a user is configured.
func (c *Client) withToken(ctx context.Context, conn *connection, f func(context.Context, *grpc.ClientConn) error) error {
	if c.cluster.cfg.Auth.Username == "" {
		// With --client-cert-auth, a member refuses what it was answering while a user or a role changed.
		for try := 1; ; try++ {
			if err := f(ctx, conn.ClientConn); try == 3 || !errors.Is(rpctypes.Error(err), rpctypes.ErrAuthOldRevision) {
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
	err := f(addToken(ctx, token), conn.ClientConn)
	if isTokenError(err) {
		if c.loginErr != nil {
			return c.loginErr
		}
		if err = c.authenticate(ctx, conn, token); err == nil {
			err = f(addToken(ctx, c.login.token.Load()), conn.ClientConn)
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
	r, err := pb.NewAuthClient(conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: c.cluster.cfg.Auth.Username, Password: conn.secrets.password})
	if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled) {
		c.login.token.Store(new(r.GetToken()))
		return nil
	}
	err = wrap(method, contextError(ctx, err))
	if Classify(err) == ReasonAuth {
		c.login.token.Store(nil) // even Status fails then, to report it
	}
	return err
}
