// SPDX-License-Identifier: Apache-2.0

// Package server runs etcd_exporter: its web server, status page, and configuration reloading.
package server

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
)

// Options holds the global flags of etcd_exporter.
type Options struct {
	ConfigFile       string
	Cluster          config.Cluster // cluster settings from flags, used if ConfigFile is empty
	Collectors       []string       // names of the enabled collectors
	ScrapeTimeout    time.Duration
	TimeoutOffset    time.Duration // subtracted from the timeout that Prometheus sends
	Shard            Shard
	MaxKeyCounts     int      // maximum concurrent key counts across all clusters
	MaxSnapshotReads int      // maximum concurrent snapshot reads across all clusters
	ExternalURL      *url.URL // nil to use the Host header of each request
	Pprof            bool
	Web              *web.FlagConfig
	Logger           *slog.Logger
}

const (
	// writeTimeout is how long a client may take to read a response.
	writeTimeout = 30 * time.Second
	// shutdownTimeout is how long running scrapes and jobs may take to finish at shutdown.
	shutdownTimeout = 5 * time.Second
)

// server is a running exporter.
type server struct {
	options  Options
	log      *slog.Logger
	clusters *clusters
	registry *prometheus.Registry

	reloadMu sync.Mutex     // guards the fields in this block
	loader   *config.Loader // nil without a configuration file
	config   *config.Config // the active configuration

	reloadSuccessful prometheus.Gauge
	reloadTime       prometheus.Gauge
}

// Check loads and validates the configuration. Unlike Run, it fails if any cluster is invalid.
func Check(o Options) (*config.Config, error) {
	cfg, err := newServer(o).load()
	if err != nil {
		return nil, err
	}
	return cfg, errors.Join(cfg.Err(), checkStores(cfg))
}

// checkStores opens the backup stores because some invalid settings go undetected until a store's client is created.
func checkStores(cfg *config.Config) error {
	var errs []error
	for _, c := range cfg.Clusters {
		_, err := backup.Open(c, slog.New(slog.DiscardHandler))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Run serves HTTP requests until ctx is done. Each signal on the reload channel reloads the configuration.
func Run(ctx context.Context, o Options, reload <-chan os.Signal) error {
	s := newServer(o)
	cfg, err := s.load()
	if err != nil {
		return err
	}

	o.Logger.Info("starting etcd_exporter",
		"version", version.Version,
		"revision", version.GetRevision(),
		"clusters", len(cfg.Clusters),
		"shard", o.Shard.String(),
		"collectors", strings.Join(o.Collectors, ","),
	)

	s.apply(ctx, cfg)
	s.recordReload()
	defer s.clusters.close()

	// Run does not wait for this goroutine, which may hang on an unresponsive file system.
	go s.watchConfig(ctx, reload)
	return s.serve(ctx)
}

func newServer(o Options) *server {
	s := &server{options: o, log: o.Logger, clusters: newClusters(o), registry: prometheus.NewRegistry()}
	if o.ConfigFile != "" {
		s.loader = config.NewLoader(o.ConfigFile)
	}

	s.reloadSuccessful = collector.ReloadSuccessful.NewGauge()
	s.reloadTime = collector.ReloadTimestamp.NewGauge()
	shard := collector.ShardInfo.NewGaugeVec()
	shard.WithLabelValues(strconv.Itoa(o.Shard.index), strconv.Itoa(o.Shard.total())).Set(1)

	s.registry.MustRegister(
		versioncollector.NewCollector("etcd_exporter"),
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		s.reloadSuccessful,
		s.reloadTime,
		shard,
	)
	return s
}

// load reads the configuration. An invalid cluster file does not cause an error. Neither do missing
// credentials or a backup store that cannot be opened, unless there is only one cluster and no cluster_files.
func (s *server) load() (*config.Config, error) {
	if s.loader == nil {
		return config.FromFlags(s.options.Cluster)
	}

	cfg, err := s.loader.Load()
	if err != nil {
		return nil, err
	}

	hasSingleCluster := len(cfg.Clusters) == 1 && len(cfg.FailedClusters) == 0 && len(cfg.ClusterFiles) == 0
	if hasSingleCluster {
		return cfg, checkStores(cfg)
	}
	return cfg, nil
}

// watchConfig handles reload signals and changes to the cluster files until ctx is done.
func (s *server) watchConfig(ctx context.Context, reload <-chan os.Signal) {
	ticker := time.NewTicker(config.RefreshInterval)
	defer ticker.Stop()

	for {
		select {
		case <-reload:
			_ = s.reload(ctx) // reload logs its errors
		case <-ticker.C:
			s.refresh(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// serve runs the web server until it fails or ctx is done.
func (s *server) serve(ctx context.Context) error {
	httpServer := &http.Server{
		Handler:           s.routes(),
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // mostly caused by port scanners
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    8 << 10, // parsed before authentication, and tiny headers take 20 times their size
	}
	serveErr := make(chan error, 1)
	go func() { serveErr <- web.ListenAndServe(httpServer, s.options.Web, s.log) }()

	select {
	case err := <-serveErr:
		return err
	case <-ctx.Done():
	}

	s.log.Info("shutting down")
	shutdownCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()

	if err := httpServer.Shutdown(shutdownCtx); err != nil {
		return httpServer.Close() // drop the requests that did not finish in time
	}
	return nil
}

// reload rereads the configuration. If the configuration cannot be loaded at all, reload returns an error and the
// previous configuration stays active.
func (s *server) reload(ctx context.Context) error {
	s.reloadMu.Lock() // lock before loading so that an older configuration cannot replace a newer one
	defer s.reloadMu.Unlock()

	cfg, err := s.load()
	if err != nil {
		s.reloadSuccessful.Set(0)
		s.log.Error("reload failed, keeping the previous configuration", "err", err)
		return err
	}

	s.apply(ctx, cfg)
	s.recordReload()
	s.log.Info("configuration reloaded", "clusters", len(cfg.Clusters))
	return nil
}

// recordReload records a successful load in the metrics.
func (s *server) recordReload() {
	s.reloadSuccessful.Set(1)
	s.reloadTime.SetToCurrentTime()
}

// refresh applies changes to the cluster files and retries the clusters that could not be opened.
func (s *server) refresh(ctx context.Context) {
	if s.loader == nil {
		return
	}

	s.reloadMu.Lock()
	defer s.reloadMu.Unlock()

	if cfg, changed := s.loader.Refresh(); changed {
		s.apply(ctx, cfg)
	} else if len(s.clusters.failed()) > 0 {
		s.apply(ctx, s.config)
	}
}

// apply logs new warnings and activates a configuration.
func (s *server) apply(ctx context.Context, cfg *config.Config) {
	for _, warning := range cfg.Warnings {
		if s.config == nil || !slices.Contains(s.config.Warnings, warning) {
			s.log.Warn("possible problem in the configuration", "warning", warning)
		}
	}

	// Clusters must outlive ctx so that running scrapes can finish at shutdown.
	s.clusters.apply(context.WithoutCancel(ctx), cfg)
	s.config = cfg
}
