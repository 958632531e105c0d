// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

const (
	diagnoseTimeout = time.Second
	// preface is the HTTP/2 connection preface, followed by an empty SETTINGS frame.
	preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	// settingsFrame is the type code of an HTTP/2 SETTINGS frame.
	settingsFrame = 4
	// frameTypeOffset is the position of the type code in an HTTP/2 frame, after the 3-byte length.
	frameTypeOffset = 3
)

// dialer opens connections to one URL. It ignores the proxy environment variables.
type dialer struct {
	url             string
	secrets         func() (*secrets, error)
	validateAddress func(netip.Addr) error // nil allows any address
}

func usesTLS(url string) bool {
	return strings.HasPrefix(url, "https:") || strings.HasPrefix(url, "unixs:")
}

func isSocket(url string) bool {
	_, ok := config.SocketPath(url)
	return ok
}

func (d *dialer) isTLS() bool { return usesTLS(d.url) }

func (d *dialer) address() string { return Endpoint{URL: d.url}.Address() }

// serverName returns the name that the server's certificate must match by default. For a socket,
// clientv3 uses the file name without the port.
func (d *dialer) serverName() string {
	name := path.Base(d.address())
	if host, _, err := net.SplitHostPort(name); err == nil {
		return host
	}
	return strings.Trim(name, "[]")
}

// dial opens a connection. It checks the address after name resolution so that a DNS response cannot direct
// the connection to a forbidden address.
func (d *dialer) dial(ctx context.Context) (net.Conn, error) {
	netDialer := net.Dialer{KeepAlive: 30 * time.Second}
	if d.validateAddress != nil {
		netDialer.ControlContext = func(_ context.Context, _, address string, _ syscall.RawConn) error {
			addrPort, err := netip.ParseAddrPort(address)
			if err != nil {
				return err
			}
			return d.validateAddress(addrPort.Addr())
		}
	}

	if isSocket(d.url) {
		return netDialer.DialContext(ctx, "unix", d.address())
	}
	return netDialer.DialContext(ctx, "tcp", d.address())
}

// connect opens a connection and performs the TLS handshake if the URL is https or unixs. protocol is the
// application protocol to negotiate (ALPN).
func (d *dialer) connect(ctx context.Context, protocol string) (net.Conn, error) {
	secrets, err := d.secrets()
	if err != nil {
		return nil, err
	}

	raw, err := d.dial(ctx)
	if err != nil || !d.isTLS() {
		return raw, err
	}

	conf := secrets.tls.Clone()
	conf.ServerName = cmp.Or(conf.ServerName, d.serverName())
	conf.NextProtos = []string{protocol}

	conn := tls.Client(raw, conf)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("TLS handshake with %s: %w", d.address(), err)
	}
	return conn, nil
}

// diagnose opens a connection to find out why gRPC cannot connect. It returns nil if no cause is found.
func (d *dialer) diagnose(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, diagnoseTimeout)
	defer cancel()

	conn, err := d.connect(ctx, "h2")
	opErr, isOpErr := errors.AsType[*net.OpError](err)
	if dialFailed := isOpErr && opErr.Op == "dial"; dialFailed {
		return err
	}

	// Wait for a response because a TLS 1.3 server rejects a client certificate only after the handshake.
	var response string
	if err == nil {
		response, err = exchange(ctx, conn, preface)
	}

	// A server that presents a certificate expects TLS.
	if !d.isTLS() {
		if presented, _ := d.certificates(ctx); len(presented) > 0 {
			return d.schemeError()
		}
	}

	_, isPlaintext := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case err == nil && response[frameTypeOffset] != settingsFrame:
		return errOtherProtocol
	case isClosedByPeer(err) && d.servesHTTP1(ctx): // the port in etcd's --listen-client-http-urls
		return errOtherProtocol
	case err == nil || !d.isTLS():
		return nil
	case isTimeout(err):
		return err
	case isPlaintext:
		return d.schemeError()
	case !isClosedByPeer(err): // one side rejected the handshake
		return &reasonError{ReasonTLS, d.withTLSAdvice(err)}
	case d.servesPlaintext(ctx):
		return d.schemeError()
	default:
		return err
	}
}

// withTLSAdvice adds the setting to check to the error from a failed handshake.
func (d *dialer) withTLSAdvice(err error) error {
	const keyPair = "--etcd.cert-file and --etcd.key-file (tls.cert_file and tls.key_file in a configuration file)"

	_, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, isWrongName := errors.AsType[x509.HostnameError](err)
	opErr, isOpErr := errors.AsType[*net.OpError](err)
	isAlert := isOpErr && opErr.Op == "remote error"
	secrets, _ := d.secrets()

	switch {
	case isUnknownCA:
		return fmt.Errorf("set --etcd.ca-file (tls.ca_file in a configuration file) to etcd's CA: %w", err)
	case isWrongName:
		return fmt.Errorf("set --etcd.server-name (tls.server_name in a configuration file) to a name in etcd's certificate: %w", err)
	case isAlert && len(secrets.clientChain) == 0:
		return fmt.Errorf("etcd requires a client certificate: set %s: %w", keyPair, err)
	case isAlert:
		return fmt.Errorf("etcd rejected the client certificate: check %s: %w", keyPair, err)
	default:
		return err
	}
}

// schemeError returns the error for a URL whose scheme does not match the server's use of TLS.
func (d *dialer) schemeError() error {
	switch {
	case isSocket(d.url) && d.isTLS():
		return errSocketPlain
	case isSocket(d.url):
		return errSocketTLS
	case d.isTLS():
		return errEndpointPlain
	default:
		return errEndpointTLS
	}
}

// servesPlaintext reports whether the server responds to HTTP without TLS.
func (d *dialer) servesPlaintext(ctx context.Context) bool {
	conn, err := d.dial(ctx)
	if err != nil {
		return false
	}

	response, err := exchange(ctx, conn, preface)
	if err != nil {
		return false
	}

	isHTTP1 := strings.HasPrefix(response, "HTTP/")
	isHTTP2 := response[frameTypeOffset] == settingsFrame
	return isHTTP1 || isHTTP2
}

// servesHTTP1 reports whether the server responds to an HTTP/1 request.
func (d *dialer) servesHTTP1(ctx context.Context) bool {
	conn, err := d.connect(ctx, "http/1.1")
	if err != nil {
		return false
	}

	response, _ := exchange(ctx, conn, "HEAD "+clockPath+" HTTP/1.0\r\n\r\n")
	return response == "HTTP/"
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// exchange sends a request, returns the first five bytes of the response, and closes conn.
func exchange(ctx context.Context, conn net.Conn, request string) (string, error) {
	defer conn.Close()
	if deadline, ok := ctx.Deadline(); ok {
		_ = conn.SetDeadline(deadline)
	}

	_, _ = io.WriteString(conn, request) // if the write fails, the read returns the reason
	response := make([]byte, len("HTTP/"))
	_, err := io.ReadFull(conn, response)
	return string(response), err
}

// chain is a certificate chain, leaf first.
type chain []*x509.Certificate

// certificates returns the chain that the server presents, even if it is expired or untrusted.
func (d *dialer) certificates(ctx context.Context) (chain, error) {
	raw, err := d.dial(ctx)
	if err != nil {
		return nil, err
	}
	defer raw.Close()

	conf := &tls.Config{
		ServerName:         d.serverName(),
		InsecureSkipVerify: true, //nolint:gosec // no data is sent over this connection
	}
	if secrets, err := d.secrets(); err == nil {
		conf.GetClientCertificate = secrets.tls.GetClientCertificate
		conf.ServerName = cmp.Or(secrets.tls.ServerName, conf.ServerName)
	}

	var seen chain
	conf.VerifyConnection = func(state tls.ConnectionState) error {
		seen = state.PeerCertificates
		return nil
	}

	err = tls.Client(raw, conf).HandshakeContext(ctx)
	// A failed handshake may still have yielded the chain. A TLS 1.2 server, for example, presents its
	// certificate before rejecting the client's.
	if len(seen) > 0 {
		return seen, nil
	}
	return nil, err
}

// cached stores a result for 10 minutes or an error for 1 minute.
type cached[T any] struct {
	mu      sync.Mutex
	value   T
	err     error
	expires time.Time
}

// get returns the cached result. If the result has expired, get calls request and caches the new result
// unless the request was canceled.
func (c *cached[T]) get(request func() (T, error)) (T, error) {
	c.mu.Lock()
	value := c.value
	err := c.err
	isFresh := time.Now().Before(c.expires)
	c.mu.Unlock()

	if isFresh {
		return value, err
	}

	value, err = request()
	if !errors.Is(err, context.Canceled) {
		c.set(value, err)
	}
	return value, err
}

func (c *cached[T]) set(value T, err error) {
	ttl := 10 * time.Minute
	if err != nil {
		ttl = time.Minute
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.value = value
	c.err = err
	c.expires = time.Now().Add(ttl)
}

// expire discards the cached result.
func (c *cached[T]) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.expires = time.Time{}
}
