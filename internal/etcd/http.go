// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// clockPath is a path that etcd does not serve. The 404 response has a Date header and does not
	// touch the backend, so etcd responds even during a defragmentation.
	clockPath = "/etcdops/clock"

	maxMetricsBytes = 32 << 20 // a busy member returns about 200 KiB
	maxHeaderBytes  = 64 << 10

	dialTimeout = 3 * time.Second // for an HTTP connection, including the TLS handshake
)

// httpClient returns an HTTP/1.1 client that does not follow redirects. Each new connection uses the
// current secrets.
//
// All requests share one connection. A member that has reached its connection limit keeps serving existing
// connections, whereas a new connection would be accepted by the kernel but never served.
func (d *dialer) httpClient() *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		// Set a timeout because the transport keeps dialing after the request has been canceled.
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return d.connect(ctx, "http/1.1")
	}

	return &http.Client{
		Transport: &http.Transport{ // Proxy is nil, so the proxy environment variables are ignored
			DialContext:            dial,
			DialTLSContext:         dial,
			MaxResponseHeaderBytes: maxHeaderBytes,
			MaxConnsPerHost:        1,
			IdleConnTimeout:        2 * time.Minute,
			DisableCompression:     true, // maxMetricsBytes must count the bytes that a reader gets
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// httpURL returns the base URL for HTTP requests.
func (d *dialer) httpURL() string {
	switch {
	case !isSocket(d.url):
		return d.url
	case d.isTLS():
		return "https://localhost"
	default:
		return "http://localhost"
	}
}

// closeIdleHTTP closes the client's idle HTTP connections.
func (c *Client) closeIdleHTTP() {
	c.metricsHTTP.CloseIdleConnections()
	c.clockHTTP.CloseIdleConnections()
}

// ServerTime reads the member's clock from the Date header of an HTTP response.
func (c *Client) ServerTime(ctx context.Context) (ServerTime, error) {
	resp, clock, err := c.sendHTTP(ctx, c.clockHTTP, http.MethodHead, clockPath)
	if err != nil {
		return clock, err
	}

	_ = resp.Body.Close()
	return clock, nil
}

// metrics requests the endpoint's own /metrics.
func (c *Client) metrics(ctx context.Context) (*http.Response, ServerTime, error) {
	resp, clock, err := c.sendHTTP(ctx, c.metricsHTTP, http.MethodGet, "/metrics")
	if err != nil {
		return nil, clock, fmt.Errorf("fetch metrics from %s: %w", c.dialer.url, err)
	}

	contentType := resp.Header.Get("Content-Type")
	if resp.StatusCode != http.StatusOK || !strings.HasPrefix(contentType, "text/plain") {
		_ = resp.Body.Close()
		return nil, clock, fmt.Errorf(
			"fetch metrics from %s: %s/metrics returned %q with content type %.40q instead of metrics",
			c.dialer.url, c.httpURL, resp.Status, contentType)
	}

	if encoding := resp.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		_ = resp.Body.Close()
		return nil, clock, fmt.Errorf("fetch metrics from %s: the response has the unrequested encoding %.40q", c.dialer.url, encoding)
	}

	resp.Body = http.MaxBytesReader(nil, resp.Body, maxMetricsBytes)
	return resp, clock, nil
}

// Names of the etcd metrics that this package reads.
const (
	metricQuota        = "etcd_server_quota_backend_bytes"
	metricStarted      = "process_start_time_seconds"
	metricDefrag       = "etcd_disk_defrag_inflight" // since etcd 3.4.18
	metricSlowWatchers = "etcd_debugging_mvcc_slow_watcher_total"
)

// Quota returns the backend quota in bytes from /metrics, for versions whose Status does not include it.
// The result is cached because changing the quota requires a restart.
func (c *Client) Quota(ctx context.Context) (int64, error) {
	return c.quota.get(func() (int64, error) {
		values, _, err := c.readMetrics(ctx, metricQuota)
		return int64(values[metricQuota]), err
	})
}

// Process reads the endpoint's /metrics and estimates the member's clock skew from the Date header. It also
// refreshes the value that Quota caches.
func (c *Client) Process(ctx context.Context) (ProcessInfo, error) {
	c.keepMetricsConn.Store(true)
	values, clock, err := c.readMetrics(ctx, metricStarted, metricDefrag, metricSlowWatchers, metricQuota)
	if err != nil {
		return ProcessInfo{}, err
	}

	if quota, ok := values[metricQuota]; ok {
		c.quota.set(int64(quota), nil)
	}

	return ProcessInfo{
		StartTime:      time.UnixMilli(int64(values[metricStarted] * 1000)),
		DefragInflight: values[metricDefrag] > 0,
		SlowWatchers:   int(values[metricSlowWatchers]),
		SkewMin:        clock.Date.Sub(clock.Received), // the Date header is truncated to whole seconds
	}, nil
}

// isDefragmenting reports whether the endpoint's /metrics shows a defragmentation in progress.
func (c *Client) isDefragmenting(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	values, _, err := c.readMetrics(ctx, metricDefrag)
	return err == nil && values[metricDefrag] > 0
}

// readMetrics reads the named unlabeled metrics from the endpoint's /metrics. It fails if the first named
// metric is missing. The other metrics are optional.
func (c *Client) readMetrics(ctx context.Context, names ...string) (map[string]float64, ServerTime, error) {
	resp, clock, err := c.metrics(ctx)
	if err != nil {
		return nil, clock, err
	}
	defer resp.Body.Close()

	values := map[string]float64{}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		name, text, _ := strings.Cut(lines.Text(), " ")
		if !slices.Contains(names, name) {
			continue
		}

		value, ok := parseMetricValue(text)
		if isDisabledQuota := name == metricQuota && value <= -1; isDisabledQuota { // any negative value disables it
			value = -1
		} else if !ok {
			return nil, clock, fmt.Errorf("parse metrics from %s: invalid value %.40q for %s", c.dialer.url, text, name)
		}
		values[name] = value
	}

	required := names[0]
	if _, ok := values[required]; ok {
		return values, clock, nil
	}
	if err := lines.Err(); err != nil {
		return nil, clock, err
	}
	return nil, clock, fmt.Errorf("metrics from %s do not include %s", c.dialer.url, required)
}

// parseMetricValue parses a sample value. ok is false if the value is malformed, negative, NaN, or too large.
func parseMetricValue(text string) (value float64, ok bool) {
	const maxValue = math.MaxInt64 / 1000 // a timestamp in seconds must fit in an int64 as milliseconds

	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return value, err == nil && value >= 0 && value < maxValue
}

// sendHTTP sends an HTTP request and reads the member's clock from the response. ServerTime.Sent is
// recorded after the handshake because a shorter round trip makes the reading more precise.
func (c *Client) sendHTTP(ctx context.Context, client *http.Client, method, path string) (*http.Response, ServerTime, error) {
	c.mu.Lock()
	closed := c.closed
	c.mu.Unlock()
	if closed {
		return nil, ServerTime{}, errClosed
	}

	var clock ServerTime
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn:              func(httptrace.GotConnInfo) { clock.Sent = time.Now() },
		GotFirstResponseByte: func() { clock.Received = time.Now() },
	})

	req, err := http.NewRequestWithContext(ctx, method, c.httpURL+path, nil)
	if err != nil {
		return nil, ServerTime{}, err
	}
	req.Header.Set("User-Agent", "etcdops")

	// Do not tie up one of the member's connections if /metrics is read only occasionally.
	req.Close = client == c.metricsHTTP && !c.keepMetricsConn.Load()

	resp, err := client.Do(req)
	if err != nil {
		return nil, ServerTime{}, httpError(err)
	}

	if clock.Date, err = http.ParseTime(resp.Header.Get("Date")); err != nil {
		_ = resp.Body.Close()
		return nil, ServerTime{}, fmt.Errorf("invalid Date header %.60q", resp.Header.Get("Date"))
	}
	return resp, clock, nil
}

// httpError makes an error from an http.Client suitable for logging.
func httpError(err error) error {
	if urlErr, ok := errors.AsType[*url.Error](err); ok { // drop the URL from the message
		err = urlErr.Err
	}

	isNotHTTP := errors.Is(err, io.EOF) ||
		strings.Contains(err.Error(), "server closed idle connection") ||
		strings.Contains(err.Error(), "malformed HTTP response")
	if isNotHTTP {
		err = ErrNoHTTP
	}
	return fmt.Errorf("%.200w", err) // truncated because the message may contain data from the server
}

// ErrNoHTTP means that the port serves only gRPC, as with --listen-client-http-urls.
var ErrNoHTTP = errors.New("the endpoint does not serve HTTP/1.1: configure metrics_urls")
