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
)

const (
	requestTimeout = 15 * time.Second // a scrape of a cluster that hangs takes 5 s by default
	maxAnswer      = 64 << 20         // bytes
)

// client has the credentials for one kind of server.
type client struct {
	roots    *x509.CertPool // nil: those of the system
	username string         // empty: no basic authentication
	password string
}

// newClient returns a client that trusts the certificates in a file, if one is given.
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
		return client{}, fmt.Errorf("%s has no certificate in PEM format", caFile)
	}
	return client{roots: roots}, nil
}

// exporterClient reads the files ca.crt, username and password. Each may be missing.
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

// statusError is an answer other than 200.
type statusError struct {
	code int
	body string
}

func (e statusError) Error() string {
	return fmt.Sprintf("status %d: %s", e.code, cmp.Or(e.body, http.StatusText(e.code)))
}

// isRejected reports whether the password or the server's certificate was not accepted.
func isRejected(err error) bool {
	status, _ := errors.AsType[statusError](err)
	return status.code == http.StatusUnauthorized || errors.As(err, new(*tls.CertificateVerificationError))
}

// reason returns the text of an error without the URL and the address.
func reason(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "no answer within " + requestTimeout.String()
	}
	if dns, is := errors.AsType[*net.DNSError](err); is {
		return dns.Err
	}
	if network, is := errors.AsType[*net.OpError](err); is {
		return network.Err.Error()
	}
	if request, is := errors.AsType[*url.Error](err); is {
		return request.Err.Error()
	}
	return err.Error()
}

// get returns the body of an answer, and the time of the server. It connects to address, if that is
// valid, and verifies the certificate for the host of the URL. It uses no proxy and follows no
// redirect.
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

	transport := &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: c.roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, to string) (net.Conn, error) {
			if _, port, _ := net.SplitHostPort(to); address.IsValid() {
				to = net.JoinHostPort(address.String(), port)
			}
			return new(net.Dialer).DialContext(ctx, network, to)
		},
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	response, err := (&http.Client{Transport: transport, CheckRedirect: noRedirect}).Do(request)
	if err != nil {
		return "", now, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return "", now, err
	}
	if response.StatusCode != http.StatusOK {
		firstLine, _, _ := strings.Cut(string(text), "\n")
		return "", now, statusError{response.StatusCode, firstLine}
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

// process is an exporter or a remediator at one address of a Service.
type process struct {
	metrics // of /metrics

	client  client
	service *url.URL
	address netip.Addr
	err     error // why it has no metrics
}

// lookup is net.Resolver.LookupNetIP.
type lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)

// processes reads /metrics at every address of a Service. The error is that of the resolver.
func (c client) processes(ctx context.Context, resolve lookup, service *url.URL) ([]*process, error) {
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

// read reads the metrics at a path.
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
		return metrics{}, fmt.Errorf("the answer has no metrics: %w", err)
	}
	return metrics{families, now}, nil
}

// metrics is one answer in the text format of Prometheus.
type metrics struct {
	families map[string]*dto.MetricFamily
	now      time.Time // by the server's clock, in whole seconds
}

// sample is one series of a gauge or a counter.
type sample struct {
	labels map[string]string
	value  float64
}

// all returns the series of a metric that have the labels, which are names and values in turn.
func (m metrics) all(name string, labels ...string) (found []sample) {
	for _, series := range m.families[name].GetMetric() {
		s := sample{map[string]string{}, series.GetGauge().GetValue() + series.GetCounter().GetValue()}
		for _, pair := range series.GetLabel() {
			s.labels[pair.GetName()] = pair.GetValue()
		}

		matches := true
		for pair := range slices.Chunk(labels, 2) {
			matches = matches && s.labels[pair[0]] == pair[1]
		}
		if matches {
			found = append(found, s)
		}
	}
	return found
}

// first returns the first of these series. Without one, it has no labels and the value 0.
func (m metrics) first(name string, labels ...string) sample {
	if found := m.all(name, labels...); len(found) > 0 {
		return found[0]
	}
	return sample{}
}

func (m metrics) has(name string, labels ...string) bool { return len(m.all(name, labels...)) > 0 }

// age returns the time since a Unix time of the server, and 0 for one in the future.
func (m metrics) age(seconds float64) time.Duration {
	return max(0, m.now.Sub(time.Unix(int64(seconds), 0)))
}
