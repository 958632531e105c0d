// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// clusters holds the configured clusters.
type clusters struct {
	options Options
	log     *slog.Logger

	mu      sync.RWMutex
	all     []*cluster // in the order of the configuration
	closing sync.WaitGroup
}

// cluster is a configured cluster, with its connections and background jobs.
type cluster struct {
	config   config.Cluster
	etcd     *etcd.Cluster
	scraper  *collector.Scraper
	jobs     *collector.Jobs
	requests sync.WaitGroup // that use it
}

func newClusters(o Options) *clusters {
	return &clusters{options: o, log: o.Logger}
}

// apply opens new and changed clusters. An unchanged cluster keeps its connections and
// results. One that was removed is closed when its last request has ended.
func (c *clusters) apply(ctx context.Context, v *config.Config) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var next, opened []*cluster
	for _, wanted := range v.Clusters {
		i := slices.IndexFunc(c.all, func(old *cluster) bool { return old.config.Equal(wanted) })
		if i >= 0 {
			next = append(next, c.all[i])
			continue
		}
		one, err := c.open(ctx, wanted)
		if err != nil {
			for _, o := range opened {
				c.closing.Go(o.close)
			}
			return err
		}
		next, opened = append(next, one), append(opened, one)
	}
	for _, old := range c.all {
		if !slices.Contains(next, old) {
			c.closing.Go(old.close)
		}
	}
	c.all = next
	return nil
}

func (c *clusters) open(ctx context.Context, cfg config.Cluster) (*cluster, error) {
	log := c.log.With("cluster", cfg.Name)
	backups, err := backup.Open(cfg, log)
	if err != nil {
		return nil, err
	}
	client, err := etcd.NewCluster(cfg, log)
	if err != nil {
		return nil, err
	}

	deps := collector.Deps{
		Jobs:             collector.NewJobs(ctx),
		Cluster:          client,
		DataDirs:         cfg.DataDirs,
		WALDirs:          cfg.WALDirs,
		CertificateFiles: cfg.WatchedCertificates(),
		Keyspaces:        cfg.Keyspaces,
		Backups:          backups,
		Log:              log,
	}
	one := &cluster{config: cfg, etcd: client, jobs: deps.Jobs, scraper: collector.NewScraper(c.options.Collectors, deps)}
	// A first scrape starts the key counts and fills the status page.
	one.jobs.Go(func(ctx context.Context) { _, _ = one.scraper.Scrape(ctx, nil, c.options.ScrapeTimeout) })
	return one, nil
}

// use gives the named cluster, or the only one if name is empty. It stays open until release
// is called.
func (c *clusters) use(name string) (one *cluster, release func(), ok bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, one := range c.all {
		if one.config.Name == name || name == "" && len(c.all) == 1 {
			one.requests.Add(1)
			return one, one.requests.Done, true
		}
	}
	return nil, nil, false
}

func (c *clusters) list() []*cluster {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Clone(c.all)
}

func (c *clusters) names() []string {
	var names []string
	for _, one := range c.list() {
		names = append(names, one.config.Name)
	}
	return names
}

// close closes all clusters. It does not wait forever: a read from a dead file system never
// returns.
func (c *clusters) close() {
	for _, one := range c.list() {
		c.closing.Go(one.close)
	}
	closed := make(chan struct{})
	go func() {
		c.closing.Wait()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(shutdownTime):
		c.log.Warn("timed out waiting for background jobs")
	}
}

func (c *cluster) close() {
	c.jobs.Stop()
	c.requests.Wait()
	c.etcd.Close()
}
