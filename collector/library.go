// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// defaultTimeout matches the default of etcd_exporter's --scrape.timeout flag.
const defaultTimeout = 5 * time.Second

// Options configures the collector that New returns. Only Endpoints is required.
type Options struct {
	// Endpoints are the members' client URLs, such as https://10.0.0.1:2379.
	Endpoints []string
	// Discover adds the client URLs from the member list to Endpoints.
	Discover bool

	// CAFile is a PEM file with the CA certificates used to verify the members. The default is the system's
	// certificate pool. Like the other files, CAFile is reloaded when it changes.
	CAFile string
	// CertFile is a PEM file with the client certificate.
	CertFile string
	// KeyFile is a PEM file with the client certificate's private key.
	KeyFile string
	// ServerName is the name to verify in the members' certificates. The default is the host in
	// each URL.
	ServerName string

	// Username is the etcd user, if authentication is enabled.
	Username string
	// PasswordFile is a file with the etcd user's password.
	PasswordFile string

	// Collectors names the groups of metrics to export, such as "status" and "alarms". See docs/metrics.md
	// for the full list. If Collectors is empty, etcd_exporter's default collectors are used.
	Collectors []string
	// Timeout is the maximum duration of a scrape. The default is 5 seconds.
	Timeout time.Duration
	// Logger receives connection problems and collector failures. If it is nil, nothing is logged.
	Logger *slog.Logger
}

// New returns a Prometheus collector for one etcd cluster. It returns an error if the options are
// invalid or a file cannot be read.
//
// The collector connects during the first scrape and never writes to etcd. An unreachable member is not an
// error; it is reported as etcdops_endpoint_up 0. Metrics that are computed in the background, such as key
// counts, appear in later scrapes.
//
// Cancel ctx to stop the background work and close the connections. After that, the collector
// exports nothing.
//
// To monitor several clusters with one registry, give each collector its own label with
// [prometheus.WrapRegistererWith].
func New(ctx context.Context, opts Options) (prometheus.Collector, error) {
	if opts.Timeout < 0 {
		return nil, errors.New("the timeout must not be negative")
	}
	names, err := opts.collectorNames()
	if err != nil {
		return nil, err
	}
	cfg, err := opts.config()
	if err != nil {
		return nil, err
	}

	log := cmp.Or(opts.Logger, slog.New(slog.DiscardHandler))
	for _, warning := range cfg.Warnings {
		log.Warn("possible problem in the configuration", "warning", warning)
	}

	cluster := etcd.NewCluster(cfg.Clusters[0], log)
	jobs := NewJobs(ctx)
	context.AfterFunc(ctx, func() {
		jobs.Stop()
		cluster.Close()
	})

	deps := Deps{Jobs: jobs, Cluster: cluster, Log: log, Keyspaces: cfg.Clusters[0].Keyspaces}
	return &clusterCollector{
		ctx:     ctx,
		scraper: NewScraper(names, deps),
		timeout: cmp.Or(opts.Timeout, defaultTimeout),
	}, nil
}

// collectorNames returns the names of the selected collectors.
func (o Options) collectorNames() ([]string, error) {
	var known, defaults []string
	for _, spec := range All() {
		known = append(known, spec.Name)
		if spec.EnabledByDefault {
			defaults = append(defaults, spec.Name)
		}
	}

	if len(o.Collectors) == 0 {
		return defaults, nil
	}
	for _, name := range o.Collectors {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown collector %q: valid collectors are %v", name, known)
		}
	}
	return o.Collectors, nil
}

// config converts the options to a validated configuration with one cluster.
func (o Options) config() (*config.Config, error) {
	cluster := config.Default[config.Cluster]()
	cluster.Endpoints = o.Endpoints
	cluster.Discover = o.Discover
	cluster.TLS = config.TLS{CAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile, ServerName: o.ServerName}
	cluster.Auth = config.Auth{Username: o.Username, PasswordFile: o.PasswordFile}

	// Error messages must refer to the fields of Options rather than to configuration file settings.
	optionNames := map[string]string{
		"clusters[0].endpoints":          "Options.Endpoints",
		"clusters[0].tls":                "TLS options",
		"clusters[0].tls.ca_file":        "Options.CAFile",
		"clusters[0].tls.cert_file":      "Options.CertFile",
		"clusters[0].tls.key_file":       "Options.KeyFile",
		"clusters[0].auth.username":      "Options.Username",
		"clusters[0].auth.password_file": "Options.PasswordFile",
	}
	return config.FromCluster(cluster, optionNames)
}

// clusterCollector adapts a Scraper to the prometheus.Collector interface.
type clusterCollector struct {
	ctx     context.Context //nolint:containedctx // Collect has no context parameter
	scraper *Scraper
	timeout time.Duration
}

// Describe implements prometheus.Collector.
func (c *clusterCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range ExporterMetrics {
		ch <- m.Desc()
	}

	for _, enabled := range c.scraper.enabled {
		for _, m := range enabled.Metrics {
			ch <- m.Desc()
		}
	}
}

// Collect implements prometheus.Collector.
func (c *clusterCollector) Collect(ch chan<- prometheus.Metric) {
	if c.ctx.Err() != nil {
		return
	}

	result, err := c.scraper.sharedScrape(c.ctx, nil, c.timeout)
	if err != nil {
		result = failedScrapeSamples()
	}
	result.Collect(ch)
}
