// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"sync"

	"github.com/etcdops/etcdops/internal/config"
)

// RoleIssuer is the role of a CA certificate.
const RoleIssuer = "issuer"

// Certificate is a certificate that the cluster depends on.
type Certificate struct {
	*x509.Certificate
	Role string // server, peer, client (this process's own), apiserver, file, or RoleIssuer
	URL  string // a client, peer, or file:// URL; empty for this process's own files
}

// readCertificates returns the certificates of the members, of this process, and in the monitored files, sorted by
// expiration date. The error names the files that could not be read.
func (c *Cluster) readCertificates(ctx context.Context, o *Observation) ([]Certificate, error) {
	// Read the files first, because an unreachable peer can use up the remaining time.
	files := c.cfg.WatchedCertificates()
	inFiles := make([]chain, len(files))
	errs := make([]error, len(files))
	for i, file := range files {
		inFiles[i], errs[i] = c.readCertificateFile(ctx, file)
	}

	var all []Certificate
	for _, e := range o.Endpoints {
		// An unreachable endpoint's cached certificate may be stale. An endpoint that fails with a TLS or
		// authentication error is still reachable, and its certificate may be the cause of the failure.
		isReachable := e.Up() || e.FailureReason == ReasonTLS || e.FailureReason == ReasonAuth
		if isReachable {
			all = appendChain(all, "server", e.URL, e.serverChain)
		}
	}
	all = append(all, c.readPeerCertificates(ctx, o)...)

	c.mu.Lock()
	if c.secrets != nil {
		all = appendChain(all, "client", "", c.secrets.clientChain)
		all = appendChain(all, RoleIssuer, "", c.secrets.cas)
	}
	secretsErr := c.secretsErr // the previous credentials still work, but a renewal would be missed
	c.mu.Unlock()

	for i, file := range files {
		all = appendFile(all, file, inFiles[i])
	}

	slices.SortStableFunc(all, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	return all, errors.Join(secretsErr, errors.Join(errs...))
}

// readCertificateFile returns the certificates in a PEM file. Errors include the file name but never the contents.
func (c *Cluster) readCertificateFile(ctx context.Context, file config.CertificateFile) (chain, error) {
	data, err := c.files.ReadFile(ctx, file.Path)
	if file.Optional && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	certs, err := parseCertificates(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file.Path, err)
	}
	return certs, nil
}

// readPeerCertificates returns the certificates presented at the peer URLs. An unreachable peer URL is not an
// error, because a firewall may block the peer port.
func (c *Cluster) readPeerCertificates(ctx context.Context, o *Observation) []Certificate {
	c.mu.Lock()
	previous := c.peerCertificates
	c.mu.Unlock()

	var group sync.WaitGroup
	current := map[string]*cached[chain]{}
	var mu sync.Mutex // guards chains
	chains := map[string]chain{}

	for _, m := range o.Members {
		for _, peerURL := range m.PeerURLs {
			u, err := url.Parse(peerURL)
			isHTTPSWithPort := err == nil && u.Scheme == "https" && u.Port() != ""
			isDuplicate := current[peerURL] != nil
			if !isHTTPSWithPort || isDuplicate || len(current) == maxDiscovered {
				continue
			}

			cache := cmp.Or(previous[peerURL], &cached[chain]{})
			current[peerURL] = cache
			d := &dialer{url: u.String(), secrets: c.currentSecrets, validateAddress: c.addressValidator(m.ID)}

			group.Go(func() {
				found, _ := cache.get(func() (chain, error) { return d.certificates(ctx) })
				mu.Lock()
				defer mu.Unlock()
				chains[peerURL] = found
			})
		}
	}

	c.mu.Lock()
	c.peerCertificates = current
	c.mu.Unlock()
	group.Wait()

	var all []Certificate
	for _, peerURL := range slices.Sorted(maps.Keys(chains)) {
		all = appendChain(all, "peer", peerURL, chains[peerURL])
	}
	return all
}

// appendChain appends a chain's first certificate with the given role and the remaining certificates as
// issuers.
func appendChain(all []Certificate, role, url string, certs chain) []Certificate {
	for _, cert := range certs {
		all = append(all, Certificate{Certificate: cert, Role: role, URL: url})
		role = RoleIssuer
	}
	return all
}

// appendFile appends the certificates from a file. To avoid duplicate alerts, it skips certificates that are
// already in the list.
func appendFile(all []Certificate, file config.CertificateFile, certs chain) []Certificate {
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
