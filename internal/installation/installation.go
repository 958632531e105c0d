// SPDX-License-Identifier: Apache-2.0

// Package installation implements the check-installation command, which helm test runs. Every check needs
// evidence to pass: a missing address, series, or rule is a failure.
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
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/common/config"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	retryInterval   = 3 * time.Second
	requestTimeout  = 15 * time.Second // a scrape of an unresponsive cluster takes 5s by default
	maxResponseSize = 64 << 20
)

// Options holds the flags of the check-installation command.
type Options struct {
	Exporters        []*url.URL // the exporters of one cluster, and any fleet shards
	ExporterClient   config.HTTPClientConfig
	MetricsOnly      bool     // whether exporters may serve only /native
	Remediator       *url.URL // optional
	RemediatorClient config.HTTPClientConfig
	Prometheus       *url.URL // optional
	Wait             time.Duration
}

// Check repeats the checks until they pass or o.Wait has elapsed, and returns the failures of the last attempt.
func Check(ctx context.Context, o Options) error {
	if len(o.Exporters) == 0 && o.Remediator == nil && o.Prometheus == nil {
		return errors.New("nothing to check: set --exporter, --remediator, or --prometheus.url")
	}

	deadline := time.Now().Add(o.Wait)
	for {
		err := errors.Join(o.checkExporters(ctx), o.checkRemediators(ctx), o.checkPrometheus(ctx))
		if err == nil || time.Now().After(deadline) || timeutil.Sleep(ctx, retryInterval) != nil {
			return err
		}
	}
}

var (
	// clusterSeries matches the series that an exporter has for each of its clusters.
	clusterSeries = regexp.MustCompile(`(?m)^etcdops_exporter_cluster_config_valid\{name="([^"]+)"`)
	// failingSeries matches the series that show that an exporter cannot do its job.
	failingSeries = regexp.MustCompile(
		`(?m)^etcdops_(endpoint_up|exporter_(collector_success|cluster_config_valid|config_last_reload_successful))\b.* 0$`)
)

func (o Options) checkExporters(ctx context.Context) error {
	clusters := 0 // a shard may be empty, as long as another one is not
	err := checkEach(ctx, "exporter", o.Exporters, o.ExporterClient, func(get getFunc) error {
		own, err := get("/metrics", "etcd_exporter_build_info")
		if err != nil {
			return err
		}

		for _, match := range clusterSeries.FindAllSubmatch(own, -1) {
			clusters++
			query := "?cluster=" + string(match[1])
			_, err := get("/probe"+query, "etcdops_endpoint_up")
			if o.MetricsOnly && errors.Is(err, errMissing) {
				_, err = get("/native"+query, "etcd_server_has_leader")
			}
			if err != nil {
				return err
			}
		}
		return nil
	})

	if err == nil && len(o.Exporters) > 0 && clusters == 0 {
		return errors.New("no exporter monitors a cluster")
	}
	return err
}

func (o Options) checkRemediators(ctx context.Context) error {
	if o.Remediator == nil {
		return nil
	}

	return checkEach(ctx, "remediator", []*url.URL{o.Remediator}, o.RemediatorClient, func(get getFunc) error {
		_, err := get("/metrics", "etcd_remediator_build_info")
		return err
	})
}

func (o Options) checkPrometheus(ctx context.Context) error {
	if o.Prometheus == nil {
		return nil
	}

	// Any source will do, unless the flags name one. The rules themselves report a source that has no series.
	query := "etcdops_endpoint_up or etcd_server_has_leader or apiserver_storage_size_bytes"
	if o.MetricsOnly {
		query = "etcd_server_has_leader"
	} else if len(o.Exporters) > 0 {
		query = "etcdops_endpoint_up"
	}

	return checkEach(ctx, "Prometheus", []*url.URL{o.Prometheus}, config.HTTPClientConfig{}, func(get getFunc) error {
		if _, err := get("/api/v1/query?limit=1&query="+url.QueryEscape(query), "__name__"); err != nil {
			return fmt.Errorf("has no series of %s: %w", query, err)
		}

		rules, err := get("/api/v1/rules?type=alert", "Etcd")
		if err != nil {
			return fmt.Errorf("has no etcdops rules: %w", err)
		}
		return checkRules(rules)
	})
}

// checkRules fails unless all etcdops alerts in Prometheus's response are evaluated and see nothing missing.
func checkRules(body []byte) error {
	var response struct {
		Data struct {
			Groups []struct {
				Name  string
				Rules []struct{ Name, Health, State string }
			}
		}
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return err
	}

	err := errors.New("has no etcdops rules: check that it loads them")
	for _, group := range response.Data.Groups {
		for _, r := range group.Rules {
			switch watchesMonitoring := r.Name == "EtcdMonitoringDegraded"; {
			case !strings.HasPrefix(group.Name, "etcdops-"):
			case r.Health != "ok" || (watchesMonitoring && r.State != "inactive"):
				return fmt.Errorf("%s is %s, and its health is %s", r.Name, r.State, r.Health)
			default:
				err = nil
			}
		}
	}
	return err
}

// getFunc fetches a path from one server. It fails unless the response contains evidence and has no failingSeries.
type getFunc func(path, evidence string) ([]byte, error)

var errMissing = errors.New("is missing")

// checkEach calls check for every address that the host names of the services resolve to.
func checkEach(ctx context.Context, kind string, services []*url.URL, cfg config.HTTPClientConfig, check func(getFunc) error) error {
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
				err = check(func(path, evidence string) ([]byte, error) { return get(ctx, client, service, path, evidence) })
			}
			if err != nil { // the message may quote a response
				errs = append(errs, fmt.Errorf("%s %s (%s): %s", kind, service.Host, address, display.Printable(err.Error())))
			}
		}
	}
	return errors.Join(errs...)
}

func get(ctx context.Context, client *http.Client, service *url.URL, path, evidence string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(service.String(), "/")+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponseSize))
	switch {
	case err != nil:
		return nil, err
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: %s: %.200s", path, response.Status, body)
	case failingSeries.Match(body):
		return nil, fmt.Errorf("%s: %s; the exporter's log has the reason", path, failingSeries.Find(body))
	case !bytes.Contains(body, []byte(evidence)):
		return nil, fmt.Errorf("%s: %s %w", path, evidence, errMissing)
	}
	return body, nil
}
