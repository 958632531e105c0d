// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

// login holds the auth token for an endpoint. Authenticate writes a raft entry, so a token is reused
// until a member rejects it.
//
// This type replaces clientv3's built-in login, which runs when the client is created and before each
// stream, and would therefore keep Status and Snapshot from working without a quorum. clientv3 would also
// log in separately for concurrent requests and for each connection that Send opens.
type login struct {
	token     atomic.Pointer[string] // nil until a login succeeds or after one is rejected; empty if auth is disabled
	semaphore chan struct{}          // held during Authenticate so that concurrent requests share one login
}

func newLogin() *login { return &login{semaphore: make(chan struct{}, 1)} }

// withToken calls f and, if a user is configured, adds the auth token to f's context. It logs in when there
// is no token yet or the member rejects the token.
func (c *Client) withToken(ctx context.Context, conn *connection, f requestFunc) error {
	if c.cluster.cfg.Auth.Username == "" {
		return retryOldAuthRevision(ctx, conn, f)
	}

	if c.login.token.Load() == nil && c.loginErr == nil {
		if err := c.firstLogin(ctx, conn); err != nil {
			return err
		}
	}

	token := c.login.token.Load()
	err := f(addToken(ctx, token), conn.client)
	if !isTokenError(err) {
		return err
	}

	if c.loginErr != nil {
		return c.loginErr
	}
	if err := c.authenticate(ctx, conn, token); err != nil {
		return err
	}
	return f(addToken(ctx, c.login.token.Load()), conn.client)
}

// retryOldAuthRevision calls f up to three times, retrying only on ErrAuthOldRevision. With
// --client-cert-auth, a member returns that error for requests that were in flight while a user or role
// changed.
func retryOldAuthRevision(ctx context.Context, conn *connection, f requestFunc) error {
	const maxAttempts = 3
	for attempt := 1; ; attempt++ {
		err := f(ctx, conn.client)
		if attempt == maxAttempts || !errors.Is(rpctypes.Error(err), rpctypes.ErrAuthOldRevision) {
			return err
		}
	}
}

// firstLogin tries to obtain a token, using at most one-third of the time left until ctx expires. It
// returns an error only if the credentials were rejected, TLS verification is disabled, or the connection
// failed. Without a quorum, the cluster cannot issue a token, but a request is still worth sending because
// some RPCs, such as Status, do not need a token.
func (c *Client) firstLogin(ctx context.Context, conn *connection) error {
	ctx, cancel := withDeadlineFraction(ctx, 1.0/3)
	defer cancel()

	err := c.authenticate(ctx, conn, nil)
	if rpcErr, ok := errors.AsType[*Error](err); ok {
		cannotConnect := !rpcErr.FromServer && !isTimeout(err)
		if Classify(err) == ReasonAuth || cannotConnect {
			return err
		}
	}

	if c.pinned {
		c.loginErr = err
	}
	return nil
}

func addToken(ctx context.Context, token *string) context.Context {
	if token == nil || *token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token)
}

// authenticate requests a new auth token unless a concurrent request has already replaced the stale token.
func (c *Client) authenticate(ctx context.Context, conn *connection, stale *string) error {
	const method = "Authenticate"
	if c.dialer.isTLS() && c.cluster.cfg.TLS.InsecureSkipVerify {
		return wrapError(method, errUnverifiedTLS)
	}

	select {
	case c.login.semaphore <- struct{}{}:
		defer func() { <-c.login.semaphore }()
	case <-ctx.Done():
		return wrapError(method, ctx.Err())
	}

	if token := c.login.token.Load(); token != nil && token != stale {
		return nil
	}

	// Keep the stale token until the login succeeds because etcd may attribute a request without a token to
	// the user named in the client certificate.
	r, err := conn.client.Authenticate(ctx, c.cluster.cfg.Auth.Username, conn.secrets.password)
	if err == nil || errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		token := (*pb.AuthenticateResponse)(r).GetToken() // empty if auth is disabled
		c.login.token.Store(&token)
		return nil
	}

	err = wrapError(method, contextError(ctx, err))
	if Classify(err) == ReasonAuth {
		// Force a login before the next request so that even Status fails and the problem is reported.
		c.login.token.Store(nil)
	}
	return err
}
