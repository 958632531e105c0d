// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"crypto/tls"
	"errors"
	"path/filepath"

	"github.com/etcdops/etcdops/tools/lab/pki"
)

// certificates holds a lab's CAs and client certificates. All certificate files are written to dir.
type certificates struct {
	dir     string
	ca      *pki.CA
	foreign *pki.CA
	client  pki.Pair
	admin   pki.Pair
}

func newCertificates(dir string) (_ *certificates, err error) {
	c := &certificates{dir: dir}
	if c.ca, err = pki.NewCA("etcdops lab CA"); err != nil {
		return nil, err
	}
	if c.foreign, err = pki.NewCA("etcdops foreign CA"); err != nil {
		return nil, err
	}

	// With authentication enabled, etcd identifies a client that has no token by its certificate's common name.
	if c.client, err = c.ca.Client(pki.Spec{CommonName: "etcdops-lab-client"}); err != nil {
		return nil, err
	}
	if c.admin, err = c.ca.Client(pki.Spec{CommonName: "root"}); err != nil {
		return nil, err
	}

	return c, errors.Join(
		pki.WriteFile(c.file("ca.crt"), c.ca.PEM(), 0o644),
		pki.WriteFile(c.file("foreign-ca.crt"), c.foreign.PEM(), 0o644),
		c.client.Write(c.file("client.crt"), c.file("client.key")),
	)
}

func (c *certificates) file(name string) string { return filepath.Join(c.dir, name) }

// issueMember issues a member's server and peer certificates.
func (c *certificates) issueMember(m *Member) error {
	var server ServerCert
	if m.options.ServerCert != nil {
		server = *m.options.ServerCert
	}
	if len(server.Hosts) == 0 {
		server.Hosts = pki.Loopback()
	}
	if server.CommonName == "" {
		server.CommonName = m.name
	}

	issuer := c.ca
	if server.Foreign {
		issuer = c.foreign
	}
	pair, err := issuer.Server(server.Spec)
	if err != nil {
		return err
	}

	peer, err := c.ca.Server(pki.Spec{CommonName: m.name + "-peer", Hosts: pki.Loopback()})
	if err != nil {
		return err
	}

	m.serverCert = c.file(m.name + "-server")
	m.peerCert = c.file(m.name + "-peer")
	return errors.Join(pair.Write(m.ServerCert(), m.ServerKey()), peer.Write(m.peerCert+".crt", m.peerCert+".key"))
}

// CA returns the certificate authority that clients trust.
func (l *Lab) CA() *pki.CA { return l.pki.ca }

// ForeignCA returns a certificate authority that clients do not trust.
func (l *Lab) ForeignCA() *pki.CA { return l.pki.foreign }

// CAFile returns the path of the trusted CA's certificate, or "" if the lab does not use TLS.
func (l *Lab) CAFile() string { return l.certificate("ca.crt", l.options.TLS != Plain) }

// ForeignCAFile returns the path of the foreign CA's certificate, or "" if the lab does not use TLS.
func (l *Lab) ForeignCAFile() string { return l.certificate("foreign-ca.crt", l.options.TLS != Plain) }

// ClientCert returns the path of the client certificate, or "" if clients do not need a certificate.
func (l *Lab) ClientCert() string { return l.certificate("client.crt", l.options.TLS == MTLS) }

// ClientKey returns the path of the private key for ClientCert.
func (l *Lab) ClientKey() string { return l.certificate("client.key", l.options.TLS == MTLS) }

// certificate returns the path of a file in the certificate directory, or "" if used is false.
func (l *Lab) certificate(name string, used bool) string {
	if !used {
		return ""
	}
	return l.pki.file(name)
}

// IssueClient issues an additional client certificate, such as an expired certificate, and returns its files.
func (l *Lab) IssueClient(spec pki.Spec) (certFile, keyFile string, err error) {
	pair, err := l.pki.ca.Client(spec)
	if err != nil {
		return "", "", err
	}

	certFile = l.pki.file(spec.CommonName + ".crt")
	keyFile = l.pki.file(spec.CommonName + ".key")
	return certFile, keyFile, pair.Write(certFile, keyFile)
}

// TLSConfig returns the TLS configuration for a client, or nil if the lab does not use TLS.
func (l *Lab) TLSConfig() (*tls.Config, error) {
	if l.pki == nil {
		return nil, nil
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: l.pki.ca.Pool()}
	if l.options.TLS != MTLS {
		return config, nil
	}

	pair, err := l.pki.client.TLS()
	config.Certificates = []tls.Certificate{pair}
	return config, err
}

// adminTLS returns the TLS configuration for the lab's own clients, which accept any server certificate.
func (l *Lab) adminTLS() (*tls.Config, error) {
	config, err := l.TLSConfig()
	if err != nil || config == nil {
		return nil, err
	}

	config.InsecureSkipVerify = true
	if l.options.TLS == MTLS {
		config.Certificates[0], err = l.pki.admin.TLS()
	}
	return config, err
}
