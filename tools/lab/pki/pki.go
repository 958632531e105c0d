// SPDX-License-Identifier: Apache-2.0

// Package pki issues valid and invalid certificates for tests.
package pki

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// CA is a certificate authority.
type CA struct {
	Cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// Spec describes a certificate.
type Spec struct {
	CommonName string
	Hosts      []string  // DNS names and IP addresses of a server
	NotBefore  time.Time // defaults to two days ago
	NotAfter   time.Time // defaults to ten years from now
}

// Pair is a certificate and its key, both PEM encoded.
type Pair struct {
	Cert []byte
	Key  []byte
}

// Loopback returns the loopback addresses and their host name.
func Loopback() []string { return []string{"127.0.0.1", "::1", "localhost"} }

// NewCA creates a certificate authority. Two authorities with the same name have different keys,
// so neither trusts the certificates of the other.
func NewCA(name string) (*CA, error) {
	cert, key, err := (&CA{}).issue(Spec{CommonName: name})
	return &CA{Cert: cert, key: key}, err
}

// Server issues a server certificate. It is also valid as a client certificate, because members
// connect to each other.
func (ca *CA) Server(spec Spec) (Pair, error) {
	return ca.pair(spec, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
}

// Client issues a client certificate. It has no hosts, because etcd would compare them with
// the client's address.
func (ca *CA) Client(spec Spec) (Pair, error) {
	spec.Hosts = nil
	return ca.pair(spec, x509.ExtKeyUsageClientAuth)
}

func (ca *CA) pair(spec Spec, usages ...x509.ExtKeyUsage) (Pair, error) {
	cert, key, err := ca.issue(spec, usages...)
	if err != nil {
		return Pair{}, err
	}

	secret, err := x509.MarshalPKCS8PrivateKey(key)
	return Pair{
		Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}),
		Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
	}, err
}

// issue creates a key and a certificate. Without usages, the result is a self-signed authority.
func (ca *CA) issue(spec Spec, usages ...x509.ExtKeyUsage) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, nil, err
	}

	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: spec.CommonName, Organization: []string{"etcdops lab"}},
		NotBefore:    cmp.Or(spec.NotBefore, time.Now().Add(-48*time.Hour)), // valid for members whose clock is behind
		NotAfter:     spec.NotAfter,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  usages,
	}
	if spec.NotAfter.IsZero() {
		template.NotAfter = time.Now().AddDate(10, 0, 0)
	}

	for _, host := range spec.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	if len(usages) == 0 {
		template.IsCA = true
		template.BasicConstraintsValid = true
		template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	}

	der, err := x509.CreateCertificate(rand.Reader, template, cmp.Or(ca.Cert, template), key.Public(), cmp.Or(ca.key, key))
	if err != nil {
		return nil, nil, fmt.Errorf("issue certificate %s: %w", spec.CommonName, err)
	}
	cert, err := x509.ParseCertificate(der)
	return cert, key, err
}

// PEM returns the authority's certificate in PEM format.
func (ca *CA) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Cert.Raw})
}

// Pool returns a certificate pool that contains only this authority.
func (ca *CA) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Cert)
	return pool
}

// TLS converts the pair for crypto/tls.
func (p Pair) TLS() (tls.Certificate, error) { return tls.X509KeyPair(p.Cert, p.Key) }

// Write writes the pair to two files, the key first. Each is replaced atomically.
func (p Pair) Write(certFile, keyFile string) error {
	return errors.Join(WriteFile(keyFile, p.Key, 0o600), WriteFile(certFile, p.Cert, 0o644))
}

// WriteFile replaces a file atomically and creates missing directories.
func WriteFile(name string, data []byte, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}

	temporary := name + ".tmp"
	if err := os.WriteFile(temporary, data, mode); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}
