// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Errors of an endpoint that callers handle.
var (
	ErrCompacted        = rpctypes.ErrCompacted
	ErrFutureRevision   = rpctypes.ErrFutureRev
	ErrPermissionDenied = rpctypes.ErrPermissionDenied
	ErrLearner          = rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner)
	ErrNoSpace          = rpctypes.ErrNoSpace
	ErrTooManyOps       = rpctypes.ErrTooManyOps
	ErrNotLeader        = rpctypes.ErrNotLeader
	// ErrOtherMember says that a URL leads to several members, and not reliably to the one that
	// must receive the request.
	ErrOtherMember = errors.New("a different member responded at this URL, which may be a load balancer")

	errClosed      = errors.New("client is closed")
	errForbidden   = errors.New("address is not allowed for a discovered URL")
	errUnverified  = &reasonError{ReasonAuth, errors.New("the password is only sent over verified TLS, but insecure_skip_verify is set")}
	errSpeaksTLS   = &reasonError{ReasonTLS, errors.New("the endpoint expects TLS: use https:// in its URL")}
	errSpeaksPlain = &reasonError{ReasonTLS, errors.New("the endpoint does not use TLS: use http:// in its URL")}
	errSocketTLS   = &reasonError{ReasonTLS, errors.New("the socket expects TLS: use unixs:// in its URL")}
	errSocketPlain = &reasonError{ReasonTLS, errors.New("the socket does not use TLS: use unix:// in its URL and remove the TLS settings")}
	errNotEtcd     = &reasonError{ReasonNotEtcd, errors.New("the endpoint is not an etcd member; it only emulates etcd, like kine")}
)

// tokenErrors are returned for a request whose auth token is missing or has expired.
var tokenErrors = []error{rpctypes.ErrInvalidAuthToken, rpctypes.ErrAuthOldRevision, rpctypes.ErrUserEmpty}

// isTokenError reports whether a member has refused a request because of its auth token. The
// Snapshot call of etcd 3.4 and 3.5 returns these errors with another prefix.
func isTokenError(err error) bool {
	text := strings.Replace(status.Convert(err).Message(), "auth: ", "etcdserver: ", 1)
	return slices.ContainsFunc(tokenErrors, func(known error) bool { return known.Error() == text })
}

// Error is a failed request to one endpoint.
type Error struct {
	Method   string // Status, MemberList, Range, Authenticate, ...
	Code     string // gRPC code; Unavailable if there was no connection
	Answered bool   // the member itself refused the request, so it is alive
	Err      error
}

func (e *Error) Error() string { return e.Method + ": " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// isLost says whether there was no connection, or it was lost during the request.
func (e *Error) isLost() bool { return e.Code == codes.Unavailable.String() && !e.Answered }

// wrap turns an error of a request or a connection into an *Error.
func wrap(method string, err error) error {
	if _, ok := errors.AsType[*Error](err); ok || err == nil {
		return err
	}
	if status.Convert(err).Message() == "auth: permission denied" { // from the maintenance API of etcd 3.4, with the code Unknown
		err = rpctypes.ErrGRPCPermissionDenied
	}

	e := &Error{Method: method, Code: codes.Unavailable.String(), Answered: isAnswer(err), Err: rpctypes.Error(err)}
	known, isKnown := errors.AsType[rpctypes.EtcdError](e.Err)
	s, isStatus := status.FromError(err)
	switch {
	case isKnown:
		e.Code = known.Code().String()
	case isStatus:
		code := s.Code()
		e.Err = fmt.Errorf("%.300s", s.Message())
		if code > codes.Unauthenticated { // a server can send any number, and each would be a series
			code = codes.Unknown
		}
		if code == codes.Unknown && s.Message() == context.DeadlineExceeded.Error() { // etcd 3.4 may notice our deadline first
			code = codes.DeadlineExceeded
		}
		if code == codes.DeadlineExceeded {
			e.Err = context.DeadlineExceeded
		}
		e.Code = code.String()
	case isTimeout(err):
		e.Code = codes.DeadlineExceeded.String()
	case errors.Is(err, context.Canceled):
		e.Code = codes.Canceled.String()
	}
	return e
}

// isAnswer says whether an error can only come from the server. gRPC's client itself returns
// Unavailable, DeadlineExceeded and Canceled, and Unknown, Internal and ResourceExhausted for
// what it cannot read.
func isAnswer(err error) bool {
	if _, ok := errors.AsType[rpctypes.EtcdError](rpctypes.Error(err)); ok {
		return true
	}
	s, _ := status.FromError(err)
	return slices.Contains([]codes.Code{
		codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument, codes.FailedPrecondition, codes.OutOfRange, codes.NotFound,
	}, s.Code())
}

// contextError returns the error of ctx if its end interrupted a request. gRPC reports that in
// different ways. The error of a login that the request needed keeps its method.
func contextError(ctx context.Context, err error) error {
	if ctx.Err() == nil || isAnswer(err) || IsLoginTimeout(err) {
		return err
	}
	return ctx.Err()
}

// isTimeout is also true for the kernel's timeout of a connection (ETIMEDOUT).
func isTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return errors.Is(err, context.DeadlineExceeded) || ok && timeout.Timeout()
}

// IsTransient reports whether a request failed because of a timeout, a lost connection or a
// change of the leader, so that it may succeed when it is sent again.
func IsTransient(err error) bool {
	// gRPC cancels a request that is still in flight when a replaced connection is closed.
	transient := []string{codes.Unavailable.String(), codes.DeadlineExceeded.String(), codes.Canceled.String()}

	e, ok := errors.AsType[*Error](err)
	return ok && slices.Contains(transient, e.Code)
}

// IsLoginTimeout reports whether a member has asked for an auth token and then could not issue
// one, which needs a quorum.
func IsLoginTimeout(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Method == "Authenticate" && (isTimeout(err) || e.Answered && IsTransient(err))
}

// IsTooLarge reports whether a response exceeded the size limit of the client.
func IsTooLarge(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && !e.Answered && e.Code == codes.ResourceExhausted.String()
}

// Reason is why an endpoint does not answer, as in the metric endpoint_failure.
type Reason string

// The reasons of a failure.
const (
	ReasonRefused       Reason = "refused"       // no process listens on the port or socket
	ReasonTimeout       Reason = "timeout"       // no answer before the deadline
	ReasonDefragmenting Reason = "defragmenting" // no answer to Status, and the member's /metrics report a defragmentation
	ReasonTLS           Reason = "tls"           // the two ends do not agree on TLS or trust
	ReasonAuth          Reason = "auth"          // user, password or token refused
	ReasonDNS           Reason = "dns"           // the host name never had an address, or the name server fails
	ReasonNotEtcd       Reason = "not_etcd"      // a program that emulates etcd
	ReasonOther         Reason = "other"
)

// reasonError is an error with a known reason.
type reasonError struct {
	reason Reason
	error
}

func (e *reasonError) Unwrap() error { return e.error }

// Classify returns the reason of a failed request.
func Classify(err error) Reason {
	if known, ok := errors.AsType[*reasonError](err); ok {
		return known.reason
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return ReasonDNS
	}
	e, ok := errors.AsType[*Error](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ENOENT): // etcd removes its socket when it stops
		return ReasonRefused
	case ok && (e.Code == codes.Unauthenticated.String() || e.Code == codes.PermissionDenied.String()),
		errors.Is(err, rpctypes.ErrAuthFailed), errors.Is(err, rpctypes.ErrUserEmpty), errors.Is(err, rpctypes.ErrAuthOldRevision):
		return ReasonAuth
	case isTimeout(err):
		return ReasonTimeout
	default:
		return ReasonOther
	}
}
