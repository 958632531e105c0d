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
)

func tlsCollector() Collector {
	return Collector{
		Name: "tls", Default: true,
		Help:  "Expiry of certificates (at most one TLS handshake per URL in 10 minutes; files are read at every scrape).",
		Needs: etcd.Certificates,
		Metrics: []Metric{
			gauge("certificate_not_after_timestamp_seconds", "Unix time at which a certificate expires. role: server (presented by the endpoint, even if it is expired or not trusted), peer (presented at a member's peer URL), client (the exporter's own), apiserver (the client certificate of kube-apiserver on a kubeadm host), file (others in certificate_files or kubeadm's manifest), issuer (CAs in any of these chains and files). url is empty for the exporter's own files, and begins with file:// for other files.", "role", "url", "subject"),
			gauge("certificate_not_before_timestamp_seconds", "Unix time from which that certificate is valid.", "role", "url", "subject"),
		},
		New: func(d Deps) Update {
			return func(o *etcd.Observation, out *Output) error { return updateTLS(o, out, d) }
		},
	}
}

// RoleIssuer is the role of a CA certificate.
const RoleIssuer = "issuer"

// Certificate is a certificate with the labels of its metrics.
type Certificate struct {
	*x509.Certificate
	Role string
	URL  string
}

func updateTLS(o *etcd.Observation, out *Output, d Deps) error {
	var all []Certificate
	for _, e := range o.Endpoints {
		// A certificate that was seen minutes ago does not count for an endpoint that is gone.
		// An endpoint that we fail to trust is what this collector is for.
		if e.Up() || e.Failure == etcd.ReasonTLS || e.Failure == etcd.ReasonAuth {
			all = appendChain(all, "server", e.URL, e.Certificates)
		}
	}
	for _, p := range o.PeerCertificates {
		all = appendChain(all, "peer", p.URL, p.Chain)
	}

	own, cas := d.Cluster.OwnCertificates()
	all = appendChain(all, "client", "", own)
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

	// During a rotation, the old and the new CA have the same labels. Add keeps the first.
	slices.SortStableFunc(all, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	for _, c := range all {
		out.Add("certificate_not_after_timestamp_seconds", float64(c.NotAfter.Unix()), c.Role, c.URL, c.Subject.String())
		out.Add("certificate_not_before_timestamp_seconds", float64(c.NotBefore.Unix()), c.Role, c.URL, c.Subject.String())
	}
	out.Certificates = all
	return errors.Join(errs...)
}

// appendChain appends the first certificate of a chain with the given role, and the others as issuers.
func appendChain(all []Certificate, role, url string, chain []*x509.Certificate) []Certificate {
	for _, cert := range chain {
		all = append(all, Certificate{Certificate: cert, Role: role, URL: url})
		role = RoleIssuer
	}
	return all
}

// appendFile appends the certificates of a file. It skips those that are already known, which
// would raise a second alert.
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
