// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/common/config"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/display"
)

const (
	requestTimeout  = 15 * time.Second // a scrape of an unresponsive cluster takes 5s by default
	maxResponseSize = 64 << 20
)

// server is one address of a Service.
type server struct {
	url    *url.URL
	client *http.Client
}

// checkEach calls check for every address that the host names of the services resolve to.
func checkEach(ctx context.Context, kind string, services []*url.URL, cfg config.HTTPClientConfig, check func(server) error) error {
	var errs []error
	for _, service := range services {
		addresses, err := net.DefaultResolver.LookupHost(ctx, service.Hostname())
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", kind, err))
		}

		for _, address := range addresses {
			dial := func(ctx context.Context, network, hostPort string) (net.Conn, error) {
				_, port, _ := net.SplitHostPort(hostPort)
				return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address, port))
			}
			client, err := config.NewClientFromConfig(cfg, kind, config.WithDialContextFunc(dial), config.WithKeepAlivesDisabled())
			if err == nil {
				client.Timeout = requestTimeout
				err = check(server{url: service, client: client})
			}
			if err != nil { // the message may quote a response
				errs = append(errs, fmt.Errorf("%s %s (%s): %s", kind, service.Host, address, display.Printable(err.Error())))
			}
		}
	}
	return errors.Join(errs...)
}

func (s server) get(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(s.url.String(), "/")+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponseSize))
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %.200s", path, response.Status, bytes.TrimSpace(body))
	}
	return body, err
}

func (s server) getJSON(ctx context.Context, path string, result any) error {
	body, err := s.get(ctx, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, result)
}

// serves returns an error unless the metrics at path include the named one.
func (s server) serves(ctx context.Context, path, name string) error {
	m, err := s.scrape(ctx, path)
	if err == nil && len(m[name]) == 0 {
		return fmt.Errorf("%s has no %s", path, name)
	}
	return err
}

func (s server) scrape(ctx context.Context, path string) (metrics, error) {
	body, err := s.get(ctx, path)
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}

	m := metrics{}
	for name, family := range families {
		m[name], _ = expfmt.ExtractSamples(&expfmt.DecodeOptions{}, family) // the parser returns only known types
	}
	return m, nil
}

// metrics holds the samples of a scrape by metric name.
type metrics map[string]model.Vector

// allOne returns an error unless each of the metrics has samples and all of them are 1.
func (m metrics) allOne(names ...string) error {
	for _, name := range names {
		if len(m[name]) == 0 {
			return fmt.Errorf("%s is missing", name)
		}
		for _, sample := range m[name] {
			if sample.Value != 1 {
				return fmt.Errorf("%s is %s; the exporter's log has the reason", sample.Metric, sample.Value)
			}
		}
	}
	return nil
}
