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
	if err == nil {
		_, err = firstFrame(ctx, conn)
	}

	if !d.isTLS() {
		// A server that presents a certificate expects TLS.
		if presented, _ := d.certificates(ctx); len(presented) > 0 {
			return d.schemeError()
		}
		return nil
	}

	switch {
	case err == nil || isTimeout(err):
		return err
	case !isClosedByPeer(err): // one side rejected the handshake
		return &reasonError{ReasonTLS, err}
	case d.servesPlaintext(ctx):
		return d.schemeError()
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

	response, err := firstFrame(ctx, conn)
	if err != nil {
		return false
	}

	isHTTP1 := strings.HasPrefix(response, "HTTP/")
	isHTTP2 := response[frameTypeOffset] == settingsFrame
	return isHTTP1 || isHTTP2
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// firstFrame sends the HTTP/2 preface, returns the first five bytes of the response, and closes conn.
func firstFrame(ctx context.Context, conn net.Conn) (string, error) {
	defer conn.Close()
	if deadline, ok := ctx.Deadline(); ok {
		_ = conn.SetDeadline(deadline)
	}

	_, _ = io.WriteString(conn, preface) // if the write fails, the read returns the reason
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
