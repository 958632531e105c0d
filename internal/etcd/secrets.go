// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
)

// secrets holds the credentials from the CA, certificate, key, and password files.
type secrets struct {
	files       secretFiles
	tls         *tls.Config
	clientChain []*x509.Certificate // leaf first
	cas         []*x509.Certificate
	password    string
}

// secretFiles holds the raw file contents, which are compared to detect changes.
type secretFiles struct {
	ca       string
	cert     string
	key      string
	password string
}

// readSecretFiles reads the credential files named in the configuration.
func (c *Cluster) readSecretFiles(ctx context.Context) (secretFiles, error) {
	cfg := &c.cfg

	var files secretFiles
	for _, file := range []struct {
		name    string
		content *string
		reason  Reason
	}{
		{name: cfg.TLS.CAFile, content: &files.ca, reason: ReasonTLS},
		{name: cfg.TLS.CertFile, content: &files.cert, reason: ReasonTLS},
		{name: cfg.TLS.KeyFile, content: &files.key, reason: ReasonTLS},
		{name: cfg.Auth.PasswordFile, content: &files.password, reason: ReasonAuth},
	} {
		if file.name == "" {
			continue
		}

		data, err := c.files.ReadFile(ctx, file.name)
		if err != nil {
			return secretFiles{}, &reasonError{file.reason, err}
		}
		*file.content = string(data)
	}
	return files, nil
}

// parseSecrets parses the credentials. It returns old if the files have not changed. Errors
// include the file name but never the contents.
func parseSecrets(cfg *config.Cluster, files secretFiles, old *secrets) (*secrets, error) {
	if old != nil && files == old.files {
		return old, nil
	}

	s := &secrets{files: files, password: string(cfg.Auth.Password)}
	if cfg.Auth.PasswordFile != "" {
		s.password = strings.TrimRight(files.password, "\r\n")
		if s.password == "" {
			return nil, &reasonError{ReasonAuth, fmt.Errorf("%s: the password is empty", cfg.Auth.PasswordFile)}
		}
	}

	if err := s.loadTLS(cfg.TLS); err != nil {
		return nil, &reasonError{ReasonTLS, err}
	}
	return s, nil
}

// loadTLS parses the certificates and the key in s.files and creates the TLS configuration.
func (s *secrets) loadTLS(cfg config.TLS) error {
	s.tls = &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         cfg.ServerName,
		InsecureSkipVerify: cfg.InsecureSkipVerify, //nolint:gosec // the user's explicit choice, off by default
	}

	if cfg.CAFile != "" {
		var err error
		if s.cas, err = parseCertificates([]byte(s.files.ca)); err != nil {
			return fmt.Errorf("%s: %w", cfg.CAFile, err)
		}

		s.tls.RootCAs = x509.NewCertPool()
		for _, ca := range s.cas {
			s.tls.RootCAs.AddCert(ca)
		}
	}

	if cfg.CertFile != "" {
		pair, err := tls.X509KeyPair([]byte(s.files.cert), []byte(s.files.key))
		if err != nil {
			return fmt.Errorf("load key pair %s and %s: %w", cfg.CertFile, cfg.KeyFile, err)
		}

		// Send the certificate regardless of which CAs the server accepts. The server then reports the
		// certificate as untrusted rather than missing.
		s.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
		s.tls.Certificates = []tls.Certificate{pair}
		s.clientChain, _ = parseCertificates([]byte(s.files.cert)) // X509KeyPair has already validated the file
	}
	return nil
}

// parseCertificates parses the certificates in PEM data. Like crypto/x509, it skips invalid certificates
// and fails only if none is valid.
func parseCertificates(data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	lastErr := errors.New("no PEM certificate in the file")
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}

		if cert, err := x509.ParseCertificate(block.Bytes); err != nil {
			lastErr = err
		} else {
			certs = append(certs, cert)
		}
	}

	if len(certs) == 0 {
		return nil, lastErr
	}
	return certs, nil
}

// currentSecrets returns the secrets in use, or the error that prevented them from being loaded.
func (c *Cluster) currentSecrets() (*secrets, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.secrets == nil {
		return nil, c.secretsErr
	}
	return c.secrets, nil
}

// reloadSecrets rereads the credential files so that a rotated certificate or password takes effect without
// a restart. If a file hangs or is invalid, for example because it is only partly written, the previous
// secrets stay in use.
func (c *Cluster) reloadSecrets(ctx context.Context) {
	files, err := c.readSecretFiles(ctx)
	if errors.Is(ctx.Err(), context.Canceled) { // not the fault of the file system
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	old := c.secrets
	var s *secrets
	if err == nil {
		s, err = parseSecrets(&c.cfg, files, old)
	}
	if err != nil {
		alreadyLogged := c.secretsErr != nil && c.secretsErr.Error() == err.Error()
		if !alreadyLogged {
			c.log.Warn("failed to read credentials", "err", err)
		}
		c.secretsErr = err
		return
	}

	c.secrets = s
	c.secretsErr = nil
	if old != nil && s != old {
		c.log.Info("credentials changed, reconnecting")
		for _, client := range c.clients {
			client.closeIdleHTTP()
		}
	}
}
