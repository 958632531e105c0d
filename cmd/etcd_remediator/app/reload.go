// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/webhook"
)

// removalGracePeriod is how long Alertmanager may keep sending alerts for a cluster that was removed.
const removalGracePeriod = 30 * time.Minute

// Check loads and validates a configuration file. Unlike Serve, it returns an error even if only one
// of several clusters is invalid.
func Check(file string) (*config.Config, error) {
	cfg, err := load(file, config.NewLoader(file))
	if err != nil {
		return nil, err
	}
	return cfg, cfg.Err()
}

// load loads and validates the configuration. An error in one cluster's settings is reported in
// Config.FailedClusters instead of being returned, unless it is the only cluster and cluster_files is not set.
func load(file string, loader *config.Loader) (*config.Config, error) {
	cfg, err := loader.Load()
	if err != nil {
		return nil, err
	}
	cfg = cfg.ForRemediator(checkStores)

	// Check that the token files are readable and that the tokens are long enough.
	var errs []error
	if _, err := matchesTokenFile(cfg.Remediation.BearerTokenFile, ""); err != nil {
		errs = append(errs, fmt.Errorf("remediation.bearer_token_file: %w", err))
	}
	if _, err := matchesTokenFile(cfg.Remediation.AdminTokenFile, ""); err != nil {
		errs = append(errs, fmt.Errorf("remediation.admin_token_file: %w", err))
	}

	// If the only cluster is invalid and cluster_files cannot add another, there is nothing to do.
	onlyClusterFailed := len(cfg.Clusters) == 0 && len(cfg.FailedClusters) == 1 && len(cfg.ClusterFiles) == 0
	if onlyClusterFailed {
		errs = append(errs, cfg.FailedClusters[0].Err)
	}

	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return cfg, nil
}

// loadForServe is like load, but also runs the checks that depend on the serve command's flags.
func loadForServe(o Options, loader *config.Loader) (*config.Config, error) {
	cfg, err := load(o.ConfigFile, loader)
	if err != nil {
		return nil, err
	}
	return cfg, checkServe(o, cfg)
}

// checkStores returns the configuration errors that only the object store clients can detect.
func checkStores(c config.Cluster) error {
	_, err := backup.Open(c, slog.New(slog.DiscardHandler))
	return err
}

// configError returns the error in a cluster's configuration, or nil if the configuration is valid.
func configError(cfg *config.Config, cluster string) error {
	for _, f := range cfg.FailedClusters {
		if f.Name == cluster {
			return f.Err
		}
	}
	return nil
}

// reload loads and applies the configuration and returns a message for the caller. If the new
// configuration is invalid, the previous configuration stays in effect.
func (e *engine) reload() (text string, err error) {
	e.reloadMu.Lock()
	defer e.reloadMu.Unlock()

	// The loader remembers the last file that it loaded. Work on a copy so that the next refresh does not
	// apply a file that the loader accepted but the later checks rejected.
	loader := e.loader
	cfg, err := loadForServe(e.Options, &loader)
	if err != nil {
		return "", e.reloadFailed(err)
	}

	needRestart := e.revertStaticSettings(cfg.Remediation)
	if err := e.apply(cfg); err != nil {
		return "", e.reloadFailed(err)
	}
	e.loader = loader

	e.dispatcher.Retry()
	for _, c := range e.currentClusters() {
		c.requestPreflight()
	}

	e.Logger.Info("configuration reloaded",
		"clusters", len(cfg.Clusters),
		"policies", len(cfg.Remediation.Policies),
		"restart_needed_for", strings.Join(needRestart, ","))

	text = "reloaded"
	if len(needRestart) > 0 {
		text = "reloaded, but a restart is needed for " + strings.Join(needRestart, ", ")
	}
	if err := cfg.Err(); err != nil {
		text += "\n" + err.Error()
	}
	return text, nil
}

// reloadFailed logs err and returns it wrapped in errReload.
func (e *engine) reloadFailed(err error) error {
	e.Logger.Error("reload failed", "err", err)
	return fmt.Errorf("%w: %w", errReload, err)
}

// refresh applies changes to the files that match cluster_files.
func (e *engine) refresh() {
	if !e.serving() {
		return
	}

	e.reloadMu.Lock()
	defer e.reloadMu.Unlock()

	cfg, changed := e.loader.Refresh()
	if !changed {
		return
	}

	cfg = cfg.ForRemediator(checkStores)
	e.revertStaticSettings(cfg.Remediation)
	if err := e.apply(cfg); err != nil {
		e.Logger.Error("cannot apply the cluster files", "err", err)
	}
}

// revertStaticSettings undoes the changes in next to settings that require a restart. It returns the names
// of the settings that it reverted.
func (e *engine) revertStaticSettings(next *config.Remediation) (fields []string) {
	current := e.config.Load().Remediation
	if current.StateDir != next.StateDir {
		fields = append(fields, "remediation.state_dir")
	}
	if current.Election != next.Election {
		fields = append(fields, "remediation.election")
	}
	if current.MaxConcurrentClusters != next.MaxConcurrentClusters {
		fields = append(fields, "remediation.max_concurrent_clusters")
	}

	next.StateDir = current.StateDir
	next.Election = current.Election
	next.MaxConcurrentClusters = current.MaxConcurrentClusters
	return fields
}

// apply puts a configuration into effect. It does not disturb clusters whose settings are unchanged.
func (e *engine) apply(cfg *config.Config) error {
	policies := limitModes(cfg.Remediation.Policies, e.Mode)
	guards, err := e.guards(cfg.Remediation)
	if err != nil {
		return usageError{err}
	}
	removed, err := e.replaceClusters(cfg)
	if err != nil {
		return err
	}

	dispatchConfig := dispatch.Config{Policies: policies, Guards: guards}
	var sampleKeys []string
	for _, c := range e.currentClusters() {
		dispatchConfig.Clusters = append(dispatchConfig.Clusters, c.base)
		sampleKeys = append(sampleKeys, c.sampleKey())
	}
	router := newRouter(cfg, policies, e.router.Load())

	e.metrics.initSeries(router.Clusters, policies, guardLabelValues())
	old := e.config.Swap(cfg)

	// The dispatcher drops alerts for unknown clusters, so it must be updated before the router.
	e.dispatcher.Configure(dispatchConfig)
	e.router.Store(router)

	// A manual command loads only one cluster, so it must not treat the others as removed.
	if e.serving() {
		e.logChanges(old, cfg)
		if err := e.state.Retain(slices.Concat(router.Clusters, router.InvalidClusters), sampleKeys); err != nil {
			e.Logger.Error("cannot delete the state of removed clusters", "err", err)
		}
	}

	for _, c := range e.currentClusters() {
		if c.stop == nil { // not watched yet
			e.watch(e.watchCtx, c)
		}
	}
	for _, c := range removed {
		e.dispatcher.WhenIdle(c.name, func() { e.retire(c) })
	}
	return nil
}

// retire closes a cluster that was removed or replaced. The cluster's last run must have finished.
func (e *engine) retire(c *cluster) {
	c.close()

	e.reloadMu.Lock()
	defer e.reloadMu.Unlock()

	if e.findCluster(c.name) == nil { // a replacement with the same name keeps the series
		e.metrics.deleteSeries(c.name)
	}
}

// newRouter returns the alert router for a configuration. At startup, previous is nil.
func newRouter(cfg *config.Config, policies []config.Policy, previous *webhook.Router) *webhook.Router {
	r := &webhook.Router{
		ClusterLabel:            cfg.Remediation.AlertClusterLabel,
		Policies:                policies,
		RequireClusterLabel:     len(cfg.ClusterFiles) > 0,
		RemovedClusterDeadlines: map[string]time.Time{},
	}

	for _, c := range cfg.Clusters {
		r.Clusters = append(r.Clusters, c.Name)
	}
	for _, f := range cfg.FailedClusters {
		if !slices.Contains(r.Clusters, f.Name) {
			r.InvalidClusters = append(r.InvalidClusters, f.Name)
			r.RequireClusterLabel = true
		}
	}

	if previous != nil {
		startGracePeriods(r, previous)
	}
	return r
}

// startGracePeriods records in r when each removed cluster's grace period ends. It
// carries over the grace periods in previous that have not yet expired.
func startGracePeriods(r, previous *webhook.Router) {
	now := time.Now()
	maps.Copy(r.RemovedClusterDeadlines, previous.RemovedClusterDeadlines)
	for _, name := range slices.Concat(previous.Clusters, previous.InvalidClusters) {
		r.RemovedClusterDeadlines[name] = now.Add(removalGracePeriod)
	}

	maps.DeleteFunc(r.RemovedClusterDeadlines, func(name string, until time.Time) bool {
		stillInUse := slices.Contains(r.Clusters, name)
		return stillInUse || now.After(until)
	})
}

// logChanges logs how cfg differs from old: new problems, and clusters that were added, fixed, or removed.
// At startup, old is nil.
func (e *engine) logChanges(old, cfg *config.Config) {
	if old == nil {
		old = &config.Config{Clusters: cfg.Clusters} // log every problem, but don't log the clusters as added
	}
	e.logNewProblems(old, cfg)
	e.logClusterChanges(old, cfg)
}

// hasCluster reports whether cfg has usable settings for a cluster. If the cluster's configuration is
// invalid, its last valid settings count as usable.
func hasCluster(cfg *config.Config, name string) bool {
	return slices.ContainsFunc(cfg.Clusters, func(c config.Cluster) bool { return c.Name == name })
}

// logNewProblems logs the warnings and errors that appear in cfg but not in old.
func (e *engine) logNewProblems(old, cfg *config.Config) {
	for _, warning := range cfg.Warnings {
		if !slices.Contains(old.Warnings, warning) {
			e.Logger.Warn("possible problem in the configuration", "warning", warning)
		}
	}

	for _, f := range cfg.FailedClusters {
		oldErr := configError(old, f.Name)
		isNew := oldErr == nil || oldErr.Error() != f.Err.Error()
		if isNew {
			e.Logger.Error("invalid cluster configuration",
				"cluster", f.Name, "using_last_valid", hasCluster(cfg, f.Name), "err", f.Err)
		}
	}
}

// logClusterChanges logs the clusters that were added, fixed, or removed between old and cfg.
func (e *engine) logClusterChanges(old, cfg *config.Config) {
	for _, c := range cfg.Clusters {
		wasFixed := configError(old, c.Name) != nil && configError(cfg, c.Name) == nil
		switch {
		case !hasCluster(old, c.Name):
			e.Logger.Info("cluster added", "cluster", c.Name)
		case wasFixed:
			e.Logger.Info("cluster configuration is valid again", "cluster", c.Name)
		}
	}
	for _, c := range old.Clusters {
		if !hasCluster(cfg, c.Name) && configError(cfg, c.Name) == nil {
			e.Logger.Info("cluster removed", "cluster", c.Name)
		}
	}
}
