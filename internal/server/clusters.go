// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
)

const (
	// maxConnecting is how many clusters may open their first connections concurrently.
	maxConnecting = 4
	// maxClockSamples is how many clock samples may be taken concurrently. Clock samples make up
	// most of the exporter's requests, so this limit reduces the load on a busy host.
	maxClockSamples = 32
)

// clusters holds the clusters that this exporter's shard monitors.
type clusters struct {
	options Options
	log     *slog.Logger
	limits  collector.Limits

	mu      sync.RWMutex
	byName  map[string]cluster // apply replaces the map and never modifies it
	isFleet bool               // whether clusters are scraped at /probe rather than /metrics
	closing sync.WaitGroup     // monitors that are being closed
}

// cluster is a configured cluster.
type cluster struct {
	name      string
	labels    map[string]string
	configErr error    // set if the cluster's file is invalid, its credentials are missing, or opening it failed
	monitor   *monitor // nil if the cluster has never had a valid configuration
}

// endpoints returns the configured and discovered endpoints.
func (c cluster) endpoints() []etcd.Endpoint {
	if c.monitor == nil {
		return nil
	}
	return c.monitor.etcd.Endpoints()
}

// monitor holds the connections and background jobs of a cluster.
type monitor struct {
	config   config.Cluster // omits the labels, which can change without restarting the monitor
	etcd     *etcd.Cluster
	scraper  *collector.Scraper
	jobs     *collector.Jobs
	last     atomic.Pointer[collector.Result] // for the status page; nil before the first scrape
	requests sync.WaitGroup                   // HTTP requests that are using the monitor
}

func newClusters(o Options) *clusters {
	limits := collector.Limits{
		Connecting:   limit.New(maxConnecting),
		ClockSamples: limit.New(maxClockSamples),
		KeyCounts:    limit.New(o.MaxKeyCounts),
		Snapshots:    limit.New(o.MaxSnapshotReads),
	}
	return &clusters{options: o, log: o.Logger, limits: limits}
}

// apply opens new and changed clusters. An unchanged cluster keeps its connections and results, and a
// removed cluster is closed once its last request has finished. apply must not be called concurrently.
func (c *clusters) apply(ctx context.Context, cfg *config.Config) {
	old := c.byName
	next := map[string]cluster{}
	for _, settings := range cfg.Clusters {
		if c.options.Shard.has(settings.Name) {
			next[settings.Name] = c.update(ctx, settings, old[settings.Name].monitor)
		}
	}

	for _, failed := range cfg.FailedClusters {
		if !c.options.Shard.has(failed.Name) {
			continue
		}

		// A cluster that used to be valid also appears in cfg.Clusters, with its last valid configuration.
		entry, wasValid := next[failed.Name]
		if !wasValid {
			entry = cluster{name: failed.Name, labels: failed.Labels}
		}
		entry.configErr = failed.Err
		next[entry.name] = entry
	}

	// With cluster files or sharding, even a single cluster counts as a fleet. Otherwise, its metrics would
	// move from /metrics to /probe when a second cluster appeared.
	mayGrow := len(cfg.ClusterFiles) > 0 || c.options.Shard != Shard{}

	c.mu.Lock()
	c.byName = next
	c.isFleet = len(next) != 1 || mayGrow
	c.mu.Unlock()

	for name, entry := range old {
		if entry.monitor != nil && entry.monitor != next[name].monitor {
			c.closing.Go(entry.monitor.close)
		}
	}
	c.logChanges(old, next)
}

// update returns a cluster with a new monitor if the cluster is new or has changed. A cluster that cannot be opened
// keeps its old monitor, which may be nil.
func (c *clusters) update(ctx context.Context, cfg config.Cluster, old *monitor) cluster {
	entry := cluster{name: cfg.Name, labels: cfg.Labels, monitor: old}
	cfg.Labels = nil // changing the labels must not restart the monitor

	if old == nil || !old.config.Equal(cfg) {
		opened, err := c.open(ctx, cfg)
		entry.monitor = cmp.Or(opened, old)
		entry.configErr = err
	}
	return entry
}

// logChanges logs new configuration errors and the clusters that were added, changed, or removed. At
// startup, old is nil.
func (c *clusters) logChanges(old, next map[string]cluster) {
	for _, name := range slices.Sorted(maps.Keys(next)) {
		before, existed := old[name]
		after := next[name]
		isNewErr := after.configErr != nil && fmt.Sprint(after.configErr) != fmt.Sprint(before.configErr)

		switch {
		case isNewErr && after.monitor == nil:
			c.log.Error("invalid configuration, the cluster is not monitored", "cluster", name, "err", after.configErr)
		case isNewErr:
			c.log.Error("invalid configuration, keeping the cluster's last valid one", "cluster", name, "err", after.configErr)
		case after.configErr != nil: // the error has already been logged
		case old == nil: // the startup message covers the initial clusters
		case !existed:
			c.log.Info("cluster added", "cluster", name)
		case before.configErr != nil:
			c.log.Info("cluster configuration is valid again", "cluster", name)
		case before.monitor != after.monitor || !maps.Equal(before.labels, after.labels):
			c.log.Info("cluster changed", "cluster", name)
		}
	}

	for name := range old {
		if _, kept := next[name]; !kept {
			c.log.Info("cluster removed", "cluster", name)
		}
	}
}

// open creates the monitor for a cluster and starts its background jobs.
func (c *clusters) open(ctx context.Context, cfg config.Cluster) (*monitor, error) {
	log := c.log.With("cluster", cfg.Name)
	backups, err := backup.Open(cfg, log)
	if err != nil {
		return nil, err
	}

	m := &monitor{config: cfg, etcd: etcd.NewCluster(cfg, log), jobs: collector.NewJobs(ctx)}
	deps := collector.Deps{
		Jobs:      m.jobs,
		Limits:    c.limits,
		Cluster:   m.etcd,
		OnResult:  func(result collector.Result) { m.last.Store(&result) },
		Keyspaces: cfg.Keyspaces,
		Backups:   backups,
		Log:       log,
	}
	if cfg.ExporterPerMember {
		deps.LocalEndpoint = cfg.LocalEndpoint()
	}

	m.scraper = collector.NewScraper(c.options.Collectors, deps)
	m.jobs.Go(func(ctx context.Context) { m.scraper.Start(ctx, c.options.ScrapeTimeout) })
	return m, nil
}

// acquire returns the named cluster, which stays open until release is called.
func (c *clusters) acquire(name string) (entry cluster, release func(), ok bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()

	entry, ok = c.byName[name]
	if entry.monitor == nil {
		return entry, func() {}, ok
	}
	entry.monitor.requests.Add(1)
	return entry, entry.monitor.requests.Done, true
}

// singleName returns the name of the single cluster, or "" if the exporter monitors a fleet.
func (c *clusters) singleName() string {
	c.mu.RLock()
	defer c.mu.RUnlock()

	if c.isFleet {
		return ""
	}
	for name := range c.byName {
		return name
	}
	return ""
}

// list returns the clusters, sorted by name.
func (c *clusters) list() []cluster {
	c.mu.RLock()
	defer c.mu.RUnlock()

	return slices.SortedFunc(maps.Values(c.byName), func(a, b cluster) int { return cmp.Compare(a.name, b.name) })
}

// failed returns the clusters whose configuration is invalid or could not be applied.
func (c *clusters) failed() []cluster {
	return slices.DeleteFunc(c.list(), func(entry cluster) bool { return entry.configErr == nil })
}

// close closes all clusters. It gives up waiting after shutdownTimeout because a read from an unresponsive
// file system may never return.
func (c *clusters) close() {
	for _, entry := range c.list() {
		if entry.monitor != nil {
			c.closing.Go(entry.monitor.close)
		}
	}

	closed := make(chan struct{})
	go func() {
		c.closing.Wait()
		close(closed)
	}()

	select {
	case <-closed:
	case <-time.After(shutdownTimeout):
		c.log.Warn("timed out waiting for background jobs to stop")
	}
}

func (m *monitor) close() {
	m.jobs.Stop()
	m.requests.Wait()
	m.etcd.Close()
}
