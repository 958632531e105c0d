// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/metric"
)

const (
	// requestTimeout allows enough time to scrape an unresponsive cluster, which takes 5s by default.
	requestTimeout = 15 * time.Second
	// maxResponseSize is the maximum size of a response body in bytes.
	maxResponseSize = 64 << 20
)

// client sends GET requests with the credentials for one kind of server.
type client struct {
	roots    *x509.CertPool // nil for the system's CA certificates
	username string         // empty to disable basic authentication
	password string
}

// newClient returns a client that trusts the certificates in caFile. If caFile is empty, the client trusts
// the system's CA certificates.
func newClient(caFile string) (client, error) {
	if caFile == "" {
		return client{}, nil
	}

	text, err := os.ReadFile(caFile)
	if err != nil {
		return client{}, err
	}

	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return client{}, fmt.Errorf("%s contains no PEM certificate", caFile)
	}
	return client{roots: roots}, nil
}

// exporterClient returns a client that uses the files ca.crt, username, and password in dir. Each file is
// optional.
func exporterClient(dir string) (client, error) {
	if dir == "" {
		return client{}, nil
	}
	if _, err := os.Stat(dir); err != nil {
		return client{}, err
	}

	c, caErr := newClient(filepath.Join(dir, "ca.crt"))
	username, usernameErr := os.ReadFile(filepath.Join(dir, "username"))
	password, passwordErr := os.ReadFile(filepath.Join(dir, "password"))
	for _, err := range []error{caErr, usernameErr, passwordErr} {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return client{}, err
		}
	}

	c.username = strings.TrimSpace(string(username))
	c.password = strings.TrimSpace(string(password))
	return c, nil
}

// statusError is an HTTP response with a status other than 200.
type statusError struct {
	code int
	body string
}

func (e statusError) Error() string {
	return fmt.Sprintf("status %d: %s", e.code, cmp.Or(e.body, http.StatusText(e.code)))
}

// isRejected reports whether err means that the server rejected the password or that the client rejected the
// server's certificate.
func isRejected(err error) bool {
	if status, ok := errors.AsType[statusError](err); ok {
		return status.code == http.StatusUnauthorized
	}

	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return isUntrusted
}

// shortError returns an error message without the URL and address, which the report already shows.
func shortError(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "no response within " + requestTimeout.String()
	}

	if dnsErr, ok := errors.AsType[*net.DNSError](err); ok {
		return dnsErr.Err
	}
	if opErr, ok := errors.AsType[*net.OpError](err); ok {
		return opErr.Err.Error()
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return urlErr.Err.Error()
	}
	return err.Error()
}

// httpClient returns an HTTP client that uses no proxy and follows no redirects. If address is valid, the
// client connects to that address instead of the URL's host but still verifies the certificate against the
// host.
func (c client) httpClient(address netip.Addr) *http.Client {
	dial := func(ctx context.Context, network, hostPort string) (net.Conn, error) {
		if address.IsValid() {
			_, port, _ := net.SplitHostPort(hostPort)
			hostPort = net.JoinHostPort(address.String(), port)
		}
		return new(net.Dialer).DialContext(ctx, network, hostPort)
	}

	return &http.Client{
		Transport: &http.Transport{
			TLSClientConfig:   &tls.Config{RootCAs: c.roots, MinVersion: tls.VersionTLS12},
			DisableKeepAlives: true,
			DialContext:       dial,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// get returns the response body and the server's time, taken from the Date header. Without that header, get
// returns the local time. If address is valid, get connects to that address instead of the URL's host.
func (c client) get(ctx context.Context, u *url.URL, address netip.Addr) (body string, now time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return "", now, err
	}
	if c.username != "" {
		request.SetBasicAuth(c.username, c.password)
	}

	response, err := c.httpClient(address).Do(request)
	if err != nil {
		return "", now, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseSize))
	if err != nil {
		return "", now, err
	}
	if response.StatusCode != http.StatusOK {
		firstLine, _, _ := strings.Cut(string(text), "\n")
		return "", now, statusError{code: response.StatusCode, body: firstLine}
	}

	now, err = http.ParseTime(response.Header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return string(text), now, nil
}

func (c client) getJSON(ctx context.Context, u *url.URL, address netip.Addr, into any) error {
	body, _, err := c.get(ctx, u, address)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(body), into)
}

// process is an exporter or a remediator that listens on one of a Service's addresses.
type process struct {
	metrics // from /metrics

	client  client
	service *url.URL
	address netip.Addr
	err     error // why /metrics could not be read
}

// lookupFunc has the signature of net.Resolver.LookupNetIP.
type lookupFunc func(ctx context.Context, network, host string) ([]netip.Addr, error)

// scrapeService reads /metrics from every address of a Service. It returns an error only if the host name
// cannot be resolved.
func (c client) scrapeService(ctx context.Context, resolve lookupFunc, service *url.URL) ([]*process, error) {
	addresses, err := resolve(ctx, "ip", service.Hostname())
	if err != nil {
		return nil, err
	}
	slices.SortFunc(addresses, netip.Addr.Compare)

	var all []*process
	var requests sync.WaitGroup
	for _, address := range slices.Compact(addresses) {
		p := &process{client: c, service: service, address: address.Unmap()}
		all = append(all, p)
		requests.Go(func() { p.metrics, p.err = p.read(ctx, "metrics", nil) })
	}

	requests.Wait()
	return all, nil
}

func (p *process) name() string { return p.address.String() }

// read fetches and parses the metrics at a path.
func (p *process) read(ctx context.Context, path string, query url.Values) (metrics, error) {
	u := p.service.JoinPath(path)
	u.RawQuery = query.Encode()

	body, now, err := p.client.get(ctx, u, p.address)
	if err != nil {
		return metrics{}, err
	}

	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(body))
	if err != nil {
		return metrics{}, fmt.Errorf("the response is not in the Prometheus text format: %w", err)
	}
	return metrics{families: families, now: now}, nil
}

// metrics is a parsed response in the Prometheus text format.
type metrics struct {
	families map[string]*dto.MetricFamily
	now      time.Time // the server's time, in whole seconds
}

// sample is one series of a gauge or a counter.
type sample struct {
	labels map[string]string
	value  float64
}

// all returns the metric's series that have the given labels, which are passed as alternating names
// and values.
func (m metrics) all(def *metric.Definition, labels ...string) (found []sample) {
	for _, series := range m.families[def.Name].GetMetric() {
		s := sample{
			labels: map[string]string{},
			value:  series.GetGauge().GetValue() + series.GetCounter().GetValue(), // at most one is set
		}
		for _, pair := range series.GetLabel() {
			s.labels[pair.GetName()] = pair.GetValue()
		}

		if s.matches(labels) {
			found = append(found, s)
		}
	}
	return found
}

// matches reports whether the sample has all of the labels, given as alternating names and values.
func (s sample) matches(labels []string) bool {
	for i := 0; i < len(labels); i += 2 {
		if s.labels[labels[i]] != labels[i+1] {
			return false
		}
	}
	return true
}

// first returns the first matching series, or the zero sample if there is none.
func (m metrics) first(def *metric.Definition, labels ...string) sample {
	if found := m.all(def, labels...); len(found) > 0 {
		return found[0]
	}
	return sample{}
}

// has reports whether any series matches.
func (m metrics) has(def *metric.Definition, labels ...string) bool {
	return len(m.all(def, labels...)) > 0
}

// hasName reports whether the named metric has any series. It is for metrics that etcd or a library defines.
func (m metrics) hasName(name string) bool { return len(m.families[name].GetMetric()) > 0 }

// age returns the time elapsed since a Unix timestamp according to the server's clock. The result is never
// negative.
func (m metrics) age(seconds float64) time.Duration {
	return max(0, m.now.Sub(time.Unix(int64(seconds), 0)))
}
