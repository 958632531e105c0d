// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
)

// secrets are the contents of the CA, certificate, key and password files.
type secrets struct {
	files    [4]string
	tls      *tls.Config
	own      []*x509.Certificate // the client certificate, then its intermediates
	cas      []*x509.Certificate
	password string
}

// readSecrets reads the files. It returns old if they have not changed. Errors name the file and
// never its content.
func readSecrets(cfg *config.Cluster, old *secrets) (*secrets, error) {
	s := &secrets{password: string(cfg.Auth.Password)}
	for i, name := range [...]string{cfg.TLS.CAFile, cfg.TLS.CertFile, cfg.TLS.KeyFile, cfg.Auth.PasswordFile} {
		if name == "" {
			continue
		}
		data, err := os.ReadFile(name)
		reason := ReasonTLS
		if name == cfg.Auth.PasswordFile {
			reason = ReasonAuth
			if s.password = strings.TrimRight(string(data), "\r\n"); err == nil && s.password == "" {
				err = fmt.Errorf("%s: the password is empty", name)
			}
		}
		if err != nil {
			return nil, &reasonError{reason, err}
		}
		s.files[i] = string(data)
	}
	if old != nil && s.files == old.files {
		return old, nil
	}
	s.tls = &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         cfg.TLS.ServerName,
		InsecureSkipVerify: cfg.TLS.InsecureSkipVerify, //nolint:gosec // the user's explicit choice, off by default
	}
	if cfg.TLS.CAFile != "" {
		var err error
		if s.cas, err = parseCertificates([]byte(s.files[0])); err != nil {
			return nil, &reasonError{ReasonTLS, fmt.Errorf("%s: %w", cfg.TLS.CAFile, err)}
		}
		s.tls.RootCAs = x509.NewCertPool()
		for _, ca := range s.cas {
			s.tls.RootCAs.AddCert(ca)
		}
	}
	if cfg.TLS.CertFile != "" {
		pair, err := tls.X509KeyPair([]byte(s.files[1]), []byte(s.files[2]))
		if err != nil {
			return nil, &reasonError{ReasonTLS, fmt.Errorf("%s and %s: %w", cfg.TLS.CertFile, cfg.TLS.KeyFile, err)}
		}
		// It is sent whatever CAs the server names, so that the server says what is wrong with it,
		// and not that there is none.
		s.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
		s.tls.Certificates = []tls.Certificate{pair}
		s.own, _ = parseCertificates([]byte(s.files[1])) // X509KeyPair has found one
	}
	return s, nil
}

// maxCertificateFile is in bytes. A bundle of all public CAs has about 200 KiB.
const maxCertificateFile = 4 << 20

// ReadCertificates returns the certificates of a PEM file, at least one. Errors name the file and
// never its content.
func ReadCertificates(name string) ([]*x509.Certificate, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxCertificateFile { // a pipe would block the scrape
		return nil, fmt.Errorf("%s: not a regular file of at most %d MiB", name, maxCertificateFile>>20)
	}

	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}

	certs, err := parseCertificates(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return certs, nil
}

// parseCertificates reads the certificates of a PEM file. Like crypto/x509, it skips those that
// it cannot read, and fails only if there is no other.
func parseCertificates(data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	failed := errors.New("no PEM certificate in the file")
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if cert, err := x509.ParseCertificate(block.Bytes); err != nil {
			failed = err
		} else {
			certs = append(certs, cert)
		}
	}
	if len(certs) == 0 {
		return nil, failed
	}
	return certs, nil
}

// currentSecrets returns the secrets in use, or why there are none.
func (c *Cluster) currentSecrets() (*secrets, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.secrets == nil {
		return nil, c.secretsErr
	}
	return c.secrets, nil
}

// reloadSecrets reads the files again, so that a rotated certificate or password takes effect
// without a restart. If a file is invalid, for example half written, the previous secrets stay in
// use.
func (c *Cluster) reloadSecrets() {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.secrets
	s, err := readSecrets(&c.cfg, old)
	if err != nil {
		if c.secretsErr == nil || c.secretsErr.Error() != err.Error() {
			c.log.Warn("failed to read credentials", "err", err)
		}
		c.secretsErr = err
		return
	}
	c.secrets, c.secretsErr = s, nil
	if old != nil && s != old {
		c.log.Info("credentials changed, reconnecting")
		for _, client := range c.clients {
			client.closeIdleHTTP()
		}
	}
}
