// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"testing"
)

// TestHeadlessService checks that every address of a Service is queried and that the certificate is verified
// against the Service's name. The end-to-end tests cannot cover this, because they cannot resolve one name
// to several addresses.
func TestHeadlessService(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "up 1")
	}))
	defer server.Close()

	c := client{roots: x509.NewCertPool()}
	c.roots.AddCert(server.Certificate()) // httptest's certificate is valid for example.com
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	resolve := func(context.Context, string, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("::ffff:127.0.0.1"), netip.MustParseAddr("::1")}, nil
	}

	for host, isTrusted := range map[string]bool{"example.com": true, "other.example": false} {
		all, err := c.scrapeService(t.Context(), resolve, &url.URL{Scheme: "https", Host: net.JoinHostPort(host, port)})
		if err != nil || len(all) != 2 {
			t.Fatalf("%s: %d processes, %v", host, len(all), err)
		}

		for _, p := range all {
			listens := p.name() == "127.0.0.1" // nothing is listening at ::1
			if wantMetrics := listens && isTrusted; p.hasName("up") != wantMetrics {
				t.Errorf("%s at %s: got error %v, want metrics: %t", host, p.name(), p.err, wantMetrics)
			}
			if wantRejected := !isTrusted; listens && isRejected(p.err) != wantRejected {
				t.Errorf("%s at %s: got error %v, want rejection: %t", host, p.name(), p.err, wantRejected)
			}
		}
	}
}
