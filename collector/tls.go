// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"github.com/etcdops/etcdops/internal/etcd"
)

// Metrics exported by the tls collector.
var (
	tlsMetrics metricList

	certificateNotAfter = tlsMetrics.gauge(
		"certificate_not_after_timestamp_seconds",
		"Unix time when the certificate expires. The role label is server, peer, client (the exporter's own), "+
			"apiserver (kube-apiserver's client certificate), file (any other monitored file), or issuer (a CA). The "+
			"url label is a client, peer, or file:// URL, and is empty for the exporter's own files.",
		"role", "url", "subject",
	)
	certificateNotBefore = tlsMetrics.gauge(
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
		Metrics:          tlsMetrics,
		New:              func(Deps) UpdateFunc { return updateTLS },
	}
}

func updateTLS(o *etcd.Observation, out *Output) error {
	// During a rotation, the old and new CAs have the same labels. Output.Add keeps only the first sample of
	// a series, which is that of the certificate that expires first.
	for _, c := range o.Certificates {
		subject := c.Subject.String()
		out.Add(certificateNotAfter, float64(c.NotAfter.Unix()), c.Role, c.URL, subject)
		out.Add(certificateNotBefore, float64(c.NotBefore.Unix()), c.Role, c.URL, subject)
	}
	return o.CertificatesErr
}
