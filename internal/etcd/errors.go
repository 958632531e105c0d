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

// Errors that requests can return. Test for them with errors.Is.
var (
	ErrCompacted        = rpctypes.ErrCompacted
	ErrFutureRevision   = rpctypes.ErrFutureRev
	ErrPermissionDenied = rpctypes.ErrPermissionDenied
	ErrLearner          = rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner)
	ErrNoSpace          = rpctypes.ErrNoSpace
	ErrTooManyOps       = rpctypes.ErrTooManyOps

	// ErrOtherMember means that a request for a specific member was not sent because a different member
	// responded at the URL, as can happen behind a load balancer.
	ErrOtherMember = errors.New("a different member responded at this URL, which may be a load balancer")

	errClosed        = errors.New("client is closed")
	errForbidden     = &reasonError{ReasonDNS, errors.New("address is not allowed for a discovered URL")}
	errNeedsUser     = errors.New("etcd requires a user: set --etcd.username and --etcd.password-file (auth in a configuration file)")
	errUnverifiedTLS = &reasonError{ReasonAuth, errors.New("the password is only sent over verified TLS, but insecure_skip_verify is set")}
	errEndpointTLS   = &reasonError{ReasonTLS, errors.New("the endpoint expects TLS: use https:// in --etcd.endpoints (endpoints in a configuration file)")}
	errEndpointPlain = &reasonError{ReasonTLS, errors.New("the endpoint does not use TLS: use http:// in --etcd.endpoints (endpoints in a configuration file)")}
	errSocketTLS     = &reasonError{ReasonTLS, errors.New("the socket expects TLS: use unixs:// in its URL")}
	errSocketPlain   = &reasonError{ReasonTLS, errors.New("the socket does not use TLS: use unix:// in its URL and remove the TLS settings")}
	errGRPCProxy     = errors.New("the endpoint is an etcd grpc-proxy, which reports itself instead of the members")
	errNotEtcd       = &reasonError{ReasonNotEtcd, errors.New("the endpoint is not an etcd member; it only emulates etcd, like kine")}
	errOtherProtocol = &reasonError{ReasonNotEtcd, errors.New("the port does not serve etcd's gRPC API and may be a metrics or " +
		"peer port: use a client URL, usually with port 2379, in --etcd.endpoints (endpoints in a configuration file)")}
)

// tokenErrors are etcd's errors for a request whose auth token is missing or has expired.
var tokenErrors = []error{rpctypes.ErrInvalidAuthToken, rpctypes.ErrAuthOldRevision, rpctypes.ErrUserEmpty}

// isTokenError reports whether a member rejected a request because of its auth token. In etcd 3.4 and
// 3.5, the Snapshot RPC returns these errors with the prefix "auth: " instead of "etcdserver: ".
func isTokenError(err error) bool {
	text := status.Convert(err).Message()
	text = strings.Replace(text, "auth: ", "etcdserver: ", 1)
	return slices.ContainsFunc(tokenErrors, func(known error) bool { return known.Error() == text })
}

// Error describes a failed request to one endpoint.
type Error struct {
	Method     string // Status, MemberList, Range, Authenticate, ...
	Code       string // gRPC code; defaults to Unavailable, as when there was no connection
	FromServer bool   // the error came from the member, which is therefore running
	Err        error
}

func (e *Error) Error() string { return e.Method + ": " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// isConnectionError reports whether the connection could not be established or was lost during the request.
func (e *Error) isConnectionError() bool {
	return e.Code == codes.Unavailable.String() && !e.FromServer
}

// wrapError converts a request or connection error to an *Error. It returns nil if err is nil.
func wrapError(method string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*Error](err); ok {
		return err
	}

	// The maintenance API of etcd 3.4 returns this error with the Unknown code.
	if status.Convert(err).Message() == "auth: permission denied" {
		err = rpctypes.ErrGRPCPermissionDenied
	}

	e := &Error{
		Method:     method,
		Code:       codes.Unavailable.String(),
		FromServer: isFromServer(err),
		Err:        rpctypes.Error(err),
	}

	etcdErr, isEtcdErr := errors.AsType[rpctypes.EtcdError](e.Err)
	grpcStatus, isStatus := status.FromError(err)

	switch {
	case isEtcdErr:
		e.Code = etcdErr.Code().String()
	case isStatus:
		code := normalizeCode(grpcStatus)
		e.Err = fmt.Errorf("%.300s", grpcStatus.Message()) // truncated because the server controls the text
		if code == codes.DeadlineExceeded {
			e.Err = context.DeadlineExceeded
		}
		if isOtherProtocol(grpcStatus) {
			e.Err = errOtherProtocol
		}
		e.Code = code.String()
	case isTimeout(err):
		e.Code = codes.DeadlineExceeded.String()
	case errors.Is(err, context.Canceled):
		e.Code = codes.Canceled.String()
	}
	return e
}

// isOtherProtocol reports whether a response came from an HTTP/2 server that is not etcd. gRPC turns the status
// codes 502 to 504 into Unavailable, which is what a proxy returns when the member behind it is down.
func isOtherProtocol(s *status.Status) bool {
	isPlainHTTP := strings.Contains(s.Message(), "unexpected HTTP status") || strings.Contains(s.Message(), "content-type")
	return s.Code() == codes.Unimplemented || (isPlainHTTP && s.Code() != codes.Unavailable)
}

// normalizeCode returns the code under which a gRPC error is reported.
func normalizeCode(s *status.Status) codes.Code {
	code := s.Code()
	if code > codes.Unauthenticated {
		// Unauthenticated is the highest defined code. A server can send any number, and each distinct
		// number would create a new time series.
		code = codes.Unknown
	}

	// If the deadline expires on the server first, etcd 3.4 reports the timeout with the Unknown code.
	if code == codes.Unknown && s.Message() == context.DeadlineExceeded.Error() {
		return codes.DeadlineExceeded
	}
	return code
}

// isFromServer reports whether an error can only have come from the server. The gRPC client generates
// the codes Unavailable, DeadlineExceeded, and Canceled on its own, and it uses Unknown, Internal, and
// ResourceExhausted for responses that it cannot read.
func isFromServer(err error) bool {
	if _, ok := errors.AsType[rpctypes.EtcdError](rpctypes.Error(err)); ok {
		return true
	}

	switch status.Code(err) {
	case codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument,
		codes.FailedPrecondition, codes.OutOfRange, codes.NotFound:
		return true
	default:
		return false
	}
}

// contextError returns ctx.Err() if ctx is done, even if err is nil, to replace the various errors that gRPC
// reports for an interrupted request. Server errors are returned unchanged, as are login timeouts so that
// IsLoginTimeout still recognizes them.
func contextError(ctx context.Context, err error) error {
	if ctx.Err() == nil || isFromServer(err) || IsLoginTimeout(err) {
		return err
	}
	return ctx.Err()
}

// isTimeout reports whether a deadline has passed or the kernel timed out the connection (ETIMEDOUT).
func isTimeout(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) {
		return true
	}

	netErr, ok := errors.AsType[net.Error](err)
	return ok && netErr.Timeout()
}

// IsTransient reports whether a request may succeed if it is retried, as after a timeout, a lost connection, or
// a leader change. It relies on Error.Code, so local errors such as invalid credential files also count.
func IsTransient(err error) bool {
	// gRPC cancels a request that is still in flight when a replaced connection is closed.
	transient := []string{codes.Unavailable.String(), codes.DeadlineExceeded.String(), codes.Canceled.String()}

	e, ok := errors.AsType[*Error](err)
	return ok && slices.Contains(transient, e.Code)
}

// IsLoginTimeout reports whether a member required an auth token but could not issue one in time.
// Issuing a token requires a quorum.
func IsLoginTimeout(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Method != "Authenticate" {
		return false
	}

	timedOutOnServer := e.FromServer && IsTransient(err)
	return isTimeout(err) || timedOutOnServer
}

// IsTooLarge reports whether a response exceeded the client's size limit.
func IsTooLarge(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && !e.FromServer && e.Code == codes.ResourceExhausted.String()
}

// Reason explains why an endpoint is down. It is the value of the reason label on etcdops_endpoint_failure.
type Reason string

// Possible values of Reason.
const (
	ReasonRefused       Reason = "refused"       // nothing is listening on the port or socket
	ReasonTimeout       Reason = "timeout"       // no response before the deadline
	ReasonDefragmenting Reason = "defragmenting" // Status timed out and /metrics reports a defragmentation
	ReasonTLS           Reason = "tls"           // mismatched TLS settings or an untrusted certificate
	ReasonAuth          Reason = "auth"          // the credentials are unusable or were rejected, or access was denied
	ReasonDNS           Reason = "dns"           // DNS is failing, or the name has never resolved to an allowed address
	ReasonNotEtcd       Reason = "not_etcd"      // the port serves something else, or only emulates etcd
	ReasonOther         Reason = "other"
)

// reasonError is an error that carries the Reason for Classify to return.
type reasonError struct {
	reason Reason
	error
}

func (e *reasonError) Unwrap() error { return e.error }

// Classify returns the Reason that best describes a request's error.
func Classify(err error) Reason {
	if known, ok := errors.AsType[*reasonError](err); ok {
		return known.reason
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return ReasonDNS
	}

	switch {
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ENOENT): // etcd removes its socket on exit
		return ReasonRefused
	case isAuthError(err), errors.Is(err, syscall.EACCES): // a socket may be restricted to etcd's user
		return ReasonAuth
	case isTimeout(err):
		return ReasonTimeout
	default:
		return ReasonOther
	}
}

// isAuthError reports whether a member rejected the credentials or denied access.
func isAuthError(err error) bool {
	if e, ok := errors.AsType[*Error](err); ok {
		if e.Code == codes.Unauthenticated.String() || e.Code == codes.PermissionDenied.String() {
			return true
		}
	}

	return errors.Is(err, rpctypes.ErrAuthFailed) ||
		errors.Is(err, rpctypes.ErrUserEmpty) ||
		errors.Is(err, rpctypes.ErrAuthOldRevision)
}
