// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"crypto/x509"
	"errors"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

// Metrics exported by the tls collector.
var (
	certificateNotAfter = gauge(
		"certificate_not_after_timestamp_seconds",
		"Unix time when the certificate expires. The role label is server, peer, client (the exporter's own), "+
			"apiserver (kube-apiserver's client certificate), file (any other monitored file), or issuer (a CA). The "+
			"url label is a client, peer, or file:// URL, and is empty for the exporter's own files.",
		"role", "url", "subject",
	)
	certificateNotBefore = gauge(
		"certificate_not_before_timestamp_seconds",
		"Unix time when the certificate becomes valid. The labels match those of "+
			certificateNotAfter.Name+".",
		"role", "url", "subject",
	)
)

func tlsCollector() Spec {
	return Spec{
		Name: "tls",
		Help: "Certificate expiry. Each URL is checked with a TLS handshake every 10 minutes (every minute after " +
			"a failure), and files are read on every scrape.",
		EnabledByDefault: true,
		ObserveOptions:   etcd.WithCertificates,
		Metrics:          []*metric.Definition{certificateNotAfter, certificateNotBefore},
		New: func(d Deps) UpdateFunc {
			return func(o *etcd.Observation, out *Output) error { return updateTLS(o, out, d) }
		},
	}
}

// RoleIssuer is the role label of a CA certificate.
const RoleIssuer = "issuer"

// Certificate is a certificate together with the role and url labels of its metrics.
type Certificate struct {
	*x509.Certificate
	Role string
	URL  string
}

func updateTLS(o *etcd.Observation, out *Output, d Deps) error {
	var all []Certificate
	for _, e := range o.Endpoints {
		// An unreachable endpoint's cached certificate may be stale. An endpoint that fails with a TLS or
		// authentication error is still reachable, and its certificate may be the cause of the failure.
		isReachable := e.Up() || e.FailureReason == etcd.ReasonTLS || e.FailureReason == etcd.ReasonAuth
		if isReachable {
			all = appendChain(all, "server", e.URL, e.Certificates)
		}
	}
	for _, p := range o.PeerCertificates {
		all = appendChain(all, "peer", p.URL, p.Chain)
	}

	clientChain, cas := d.Cluster.OwnCertificates()
	all = appendChain(all, "client", "", clientChain)
	all = appendChain(all, RoleIssuer, "", cas)

	var errs []error
	for _, file := range d.CertificateFiles {
		certs, err := etcd.ReadCertificates(file.Path)
		if file.Optional && errors.Is(err, fs.ErrNotExist) {
			continue
		}
		errs = append(errs, err)
		all = appendFile(all, file, certs)
	}

	// During a rotation, the old and new CAs have the same labels. Output.Add keeps only the first sample of
	// a series, so sort by expiration date to export the certificate that expires first.
	slices.SortStableFunc(all, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	for _, c := range all {
		subject := c.Subject.String()
		out.Add(certificateNotAfter, float64(c.NotAfter.Unix()), c.Role, c.URL, subject)
		out.Add(certificateNotBefore, float64(c.NotBefore.Unix()), c.Role, c.URL, subject)
	}

	out.Certificates = all
	return errors.Join(errs...)
}

// appendChain appends a chain's first certificate with the given role and the remaining certificates as
// issuers.
func appendChain(all []Certificate, role, url string, chain []*x509.Certificate) []Certificate {
	for _, cert := range chain {
		all = append(all, Certificate{Certificate: cert, Role: role, URL: url})
		role = RoleIssuer
	}
	return all
}

// appendFile appends the certificates from a file. To avoid duplicate alerts, it skips certificates that are
// already in the list.
func appendFile(all []Certificate, file config.CertificateFile, certs []*x509.Certificate) []Certificate {
	location := url.URL{Scheme: "file", Host: file.Host, Path: file.Path}
	if absolute, err := filepath.Abs(file.Path); err == nil {
		location.Path = absolute
	}

	for _, cert := range certs {
		if slices.ContainsFunc(all, func(known Certificate) bool { return known.Equal(cert) }) {
			continue
		}

		role := "file"
		switch {
		case cert.IsCA:
			role = RoleIssuer
		case file.APIServer:
			role = "apiserver"
		}
		all = append(all, Certificate{Certificate: cert, Role: role, URL: location.String()})
	}
	return all
}
