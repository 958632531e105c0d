// SPDX-License-Identifier: Apache-2.0

// Package app is the program etcd_exporter: its clusters, web server, reload and status
// page.
package app

import (
	"context"
	"errors"
	"fmt"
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

// Options are the flags of the program.
type Options struct {
	ConfigFile       string
	Cluster          config.Cluster // described by flags, without a ConfigFile
	Collectors       []string       // names of the enabled collectors
	ScrapeTimeout    time.Duration
	TimeoutOffset    time.Duration // subtracted from the timeout that Prometheus sends
	Shard            Shard
	MaxKeyCounts     int      // at a time, of all clusters
	MaxSnapshotReads int      // likewise
	ExternalURL      *url.URL // nil: the Host header of the request
	Pprof            bool
	Web              *web.FlagConfig
	Logger           *slog.Logger
}

const (
	writeTimeout = 30 * time.Second // for a client to read its answer
	shutdownTime = 5 * time.Second  // for running scrapes at the end
)

// server is the running program.
type server struct {
	options  Options
	log      *slog.Logger
	clusters *clusters
	registry *prometheus.Registry

	reloading  sync.Mutex
	loader     *config.Loader // nil without a configuration file
	config     *config.Config // in use
	incomplete bool           // one of its clusters could not be opened

	successful prometheus.Gauge // the last reload
	reloadTime prometheus.Gauge
	lastScrape prometheus.Gauge
}

// Check reads the configuration and the flags of the web server, and reports errors.
func Check(o Options) (*config.Config, error) {
	cfg, err := load(o)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, c := range cfg.Clusters { // some errors only the libraries of the object stores know
		_, err := backup.Open(c, slog.New(slog.DiscardHandler))
		errs = append(errs, err)
	}
	if err := web.Validate(*o.Web.WebConfigFile); err != nil {
		errs = append(errs, fmt.Errorf("--web.config.file: %w", err))
	}
	return cfg, errors.Join(errs...)
}

func load(o Options) (*config.Config, error) {
	if o.ConfigFile != "" {
		return config.Load(o.ConfigFile)
	}
	return config.FromFlags(o.Cluster)
}

// Run serves until ctx ends. Each value from reload reloads the configuration.
func Run(ctx context.Context, o Options, reload <-chan os.Signal) error {
	s := newServer(o)
	cfg, err := s.load()
	if err != nil {
		return err
	}
	if err := web.Validate(*o.Web.WebConfigFile); err != nil {
		return fmt.Errorf("--web.config.file: %w", err)
	}

	o.Logger.Info("starting etcd_exporter", "version", version.Version, "revision", version.GetRevision(),
		"clusters", len(cfg.Clusters), "shard", o.Shard.String(), "collectors", strings.Join(o.Collectors, ","))
	s.apply(ctx, cfg)
	s.reloaded()
	defer s.clusters.close()

	go s.follow(ctx, reload) // not waited for: it may hang on a dead file system
	return s.serve(ctx)
}

func newServer(o Options) *server {
	s := &server{options: o, log: o.Logger, clusters: newClusters(o), registry: prometheus.NewRegistry()}
	if o.ConfigFile != "" {
		s.loader = config.NewLoader(o.ConfigFile)
	}

	s.successful = collector.ReloadSuccessful.NewGauge()
	s.reloadTime = collector.ReloadTimestamp.NewGauge()
	s.lastScrape = collector.LastScrape.NewGauge()
	shard := collector.ShardInfo.NewGaugeVec()
	shard.WithLabelValues(strconv.Itoa(o.Shard.index), strconv.Itoa(o.Shard.total())).Set(1)

	s.registry.MustRegister(versioncollector.NewCollector("etcd_exporter"), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), s.successful, s.reloadTime, s.lastScrape, shard)
	return s
}

// load reads the configuration. Clusters fail alone, unless there can be no other.
func (s *server) load() (*config.Config, error) {
	var cfg *config.Config
	var err error
	if s.loader != nil {
		cfg, err = s.loader.Load()
	} else {
		cfg, err = config.FromFlags(s.options.Cluster)
	}
	if err != nil {
		return nil, err
	}

	if len(cfg.Clusters) == 1 && len(cfg.Failed) == 0 && len(cfg.ClusterFiles) == 0 {
		if _, err := backup.Open(cfg.Clusters[0], slog.New(slog.DiscardHandler)); err != nil {
			return nil, err
		}
	}
	return cfg, nil
}

// follow applies reloads and changes of the cluster files until ctx ends.
func (s *server) follow(ctx context.Context, reload <-chan os.Signal) {
	ticker := time.NewTicker(config.RefreshInterval)
	defer ticker.Stop()

	for {
		select {
		case <-reload:
			_, _ = s.reload(ctx) // it logs the errors
		case <-ticker.C:
			s.refresh(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// serve runs the web server until ctx ends or it fails.
func (s *server) serve(ctx context.Context) error {
	httpServer := &http.Server{
		Handler:           s.routes(),
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // failed handshakes of port scanners
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    64 << 10,
	}
	served := make(chan error, 1)
	go func() { served <- web.ListenAndServe(httpServer, s.options.Web, s.log) }()

	select {
	case err := <-served:
		return err
	case <-ctx.Done():
	}

	s.log.Info("shutting down")
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTime)
	defer cancel()
	if httpServer.Shutdown(ending) != nil {
		return httpServer.Close()
	}
	return nil
}

// reload reads the configuration again. If that fails, the previous one stays in use. Otherwise it
// returns the clusters that have failed alone.
func (s *server) reload(ctx context.Context) (failed []cluster, err error) {
	s.reloading.Lock() // else the older of two files may win
	defer s.reloading.Unlock()

	cfg, err := s.load()
	if err != nil {
		s.successful.Set(0)
		s.log.Error("reload failed, keeping the previous configuration", "err", err)
		return nil, err
	}

	s.apply(ctx, cfg)
	s.reloaded()
	s.log.Info("configuration reloaded", "clusters", len(cfg.Clusters))
	return slices.DeleteFunc(s.clusters.list(), func(c cluster) bool { return c.configErr == nil }), nil
}

func (s *server) reloaded() {
	s.successful.Set(1)
	s.reloadTime.SetToCurrentTime()
}

// refresh applies changes of the cluster files, and tries failed clusters again.
func (s *server) refresh(ctx context.Context) {
	if s.loader == nil {
		return
	}
	s.reloading.Lock()
	defer s.reloading.Unlock()

	if cfg, changed := s.loader.Refresh(); changed {
		s.apply(ctx, cfg)
	} else if s.incomplete {
		s.apply(ctx, s.config)
	}
}

func (s *server) apply(ctx context.Context, cfg *config.Config) {
	for _, warning := range cfg.Warnings {
		if s.config == nil || !slices.Contains(s.config.Warnings, warning) {
			s.log.Warn("configuration", "warning", warning)
		}
	}

	// The clusters are closed after the last scrape, and not when ctx ends.
	s.incomplete = !s.clusters.apply(context.WithoutCancel(ctx), cfg)
	s.config = cfg
}
