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

// leavingTime is how long Alertmanager may still notify of a cluster after it was removed.
const leavingTime = 30 * time.Minute

// Check reads and validates the configuration. Unlike serve, it also fails if only one cluster does.
func Check(file string) (*config.Config, error) {
	v, err := load(file, config.NewLoader(file))
	if err != nil {
		return nil, err
	}
	return v, v.Err()
}

// load reads the configuration. Errors of single clusters are in its field Failed.
func load(file string, loader *config.Loader) (*config.Config, error) {
	v, err := loader.Load()
	if err != nil {
		return nil, err
	}
	v = v.ForRemediator(checkStores)

	var errs []error
	for field, file := range map[string]string{"bearer_token_file": v.Remediation.BearerTokenFile, "admin_token_file": v.Remediation.AdminTokenFile} {
		if _, err := hasToken(file, ""); err != nil {
			errs = append(errs, fmt.Errorf("remediation.%s: %w", field, err))
		}
	}
	if len(v.Clusters) == 0 && len(v.Failed) == 1 && len(v.ClusterFiles) == 0 { // nothing else is left to do
		errs = append(errs, v.Failed[0].Err)
	}

	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return v, nil
}

// loadServe is load with the checks that depend on the flags of serve.
func loadServe(o Options, loader *config.Loader) (*config.Config, error) {
	v, err := load(o.ConfigFile, loader)
	if err != nil {
		return nil, err
	}
	return v, checkServe(o, v)
}

// checkStores finds the errors that only the libraries of the object stores know.
func checkStores(c config.Cluster) error {
	_, err := backup.Open(c, slog.New(slog.DiscardHandler))
	return err
}

// failure returns what is wrong with the configuration of a cluster; nil: nothing.
func failure(v *config.Config, cluster string) error {
	for _, f := range v.Failed {
		if f.Name == cluster {
			return f.Err
		}
	}
	return nil
}

// reload reads the configuration again, and returns a text for the caller. An invalid configuration
// changes nothing.
func (a *app) reload() (text string, err error) {
	a.reloading.Lock()
	defer a.reloading.Unlock()

	// The loader may accept a file that is rejected here. The next refresh must not put it into force.
	loader := a.loader
	v, err := loadServe(a.Options, &loader)

	var pending []string
	if err == nil {
		pending = a.keepUntilRestart(v.Remediation)
		err = a.apply(v)
	}
	if err != nil {
		a.Logger.Error("reload failed", "err", err)
		return "", fmt.Errorf("%w: %w", errReload, err)
	}
	a.loader = loader

	a.dispatcher.Retry()
	for _, c := range a.present() {
		c.checkAgain()
	}

	a.Logger.Info("configuration reloaded", "clusters", len(v.Clusters), "policies", len(v.Remediation.Policies), "restart_needed_for", strings.Join(pending, ","))
	text = "reloaded"
	if len(pending) > 0 {
		text += ", a restart is needed for " + strings.Join(pending, ", ")
	}
	if err := v.Err(); err != nil {
		text += "\n" + err.Error()
	}
	return text, nil
}

// refresh follows the cluster files.
func (a *app) refresh() {
	if !a.serving() {
		return
	}

	a.reloading.Lock()
	defer a.reloading.Unlock()

	v, changed := a.loader.Refresh()
	if !changed {
		return
	}

	v = v.ForRemediator(checkStores)
	a.keepUntilRestart(v.Remediation)
	if err := a.apply(v); err != nil {
		a.Logger.Error("cannot apply the cluster files", "err", err)
	}
}

// keepUntilRestart undoes the changes that need a restart, and returns the names of their fields.
func (a *app) keepUntilRestart(is *config.Remediation) (fields []string) {
	was := a.config.Load().Remediation
	if was.StateDir != is.StateDir {
		fields = append(fields, "remediation.state_dir")
	}
	if was.Election != is.Election {
		fields = append(fields, "remediation.election")
	}
	if was.MaxConcurrentClusters != is.MaxConcurrentClusters {
		fields = append(fields, "remediation.max_concurrent_clusters")
	}

	is.StateDir = was.StateDir
	is.Election = was.Election
	is.MaxConcurrentClusters = was.MaxConcurrentClusters
	return fields
}

// apply puts a configuration into force. Clusters whose settings are unchanged do not notice it.
func (a *app) apply(v *config.Config) error {
	policies := limitModes(v.Remediation.Policies, a.Mode)
	guards, err := a.guards(v.Remediation)
	if err != nil {
		return usageError{err}
	}
	removed, err := a.replaceClusters(v)
	if err != nil {
		return err
	}

	d := dispatch.Config{Policies: policies, Guards: guards}
	var sampleKeys []string
	for _, c := range a.present() {
		d.Clusters = append(d.Clusters, c.RunContext)
		sampleKeys = append(sampleKeys, c.sampleKey())
	}
	router := newRouter(v, policies, a.router.Load())

	// The dispatcher drops the alerts of clusters that it does not know, so it is before the router.
	a.metrics.expect(router.Clusters, policies, refusalNames())
	old := a.config.Swap(v)
	a.dispatcher.Configure(d)
	a.router.Store(router)

	if a.serving() { // a command has only one of the clusters
		a.logChanges(old, v)
		if err := a.state.Retain(slices.Concat(router.Clusters, router.Invalid), sampleKeys); err != nil {
			a.Logger.Error("cannot delete the state of removed clusters", "err", err)
		}
	}

	for _, c := range a.present() {
		if c.stop == nil {
			a.watch(a.life, c)
		}
	}
	for _, c := range removed {
		a.dispatcher.WhenIdle(c.Name, func() { a.retire(c) })
	}
	return nil
}

// retire closes a cluster that was removed or replaced, after its last run.
func (a *app) retire(c *cluster) {
	c.close()

	a.reloading.Lock()
	defer a.reloading.Unlock()

	if a.find(c.Name) == nil {
		a.metrics.forget(c.Name)
	}
}

// newRouter returns the router for a configuration. previous is nil at the start.
func newRouter(v *config.Config, policies []config.Policy, previous *webhook.Router) *webhook.Router {
	r := &webhook.Router{
		ClusterLabel: v.Remediation.AlertClusterLabel,
		Policies:     policies,
		NeedsLabel:   len(v.ClusterFiles) > 0,
		Leaving:      map[string]time.Time{},
	}
	for _, c := range v.Clusters {
		r.Clusters = append(r.Clusters, c.Name)
	}
	for _, f := range v.Failed {
		if !slices.Contains(r.Clusters, f.Name) {
			r.Invalid = append(r.Invalid, f.Name)
			r.NeedsLabel = true
		}
	}

	if previous != nil {
		maps.Copy(r.Leaving, previous.Leaving)
		for _, name := range slices.Concat(previous.Clusters, previous.Invalid) {
			r.Leaving[name] = time.Now().Add(leavingTime)
		}
	}
	maps.DeleteFunc(r.Leaving, func(name string, until time.Time) bool {
		return slices.Contains(r.Clusters, name) || time.Now().After(until)
	})
	return r
}

// logChanges logs each change and each problem once. old is nil at the start.
func (a *app) logChanges(old, v *config.Config) {
	inUse := func(v *config.Config, name string) bool {
		return slices.ContainsFunc(v.Clusters, func(c config.Cluster) bool { return c.Name == name })
	}

	if old == nil {
		old = &config.Config{Clusters: v.Clusters}
	}
	for _, warning := range v.Warnings {
		if !slices.Contains(old.Warnings, warning) {
			a.Logger.Warn("configuration", "warning", warning)
		}
	}
	for _, f := range v.Failed {
		if before := failure(old, f.Name); before == nil || before.Error() != f.Err.Error() {
			a.Logger.Error("invalid cluster configuration", "cluster", f.Name, "using_last_valid", inUse(v, f.Name), "err", f.Err)
		}
	}

	for _, c := range v.Clusters {
		switch {
		case !inUse(old, c.Name):
			a.Logger.Info("cluster added", "cluster", c.Name)
		case failure(old, c.Name) != nil && failure(v, c.Name) == nil:
			a.Logger.Info("cluster configuration is valid again", "cluster", c.Name)
		}
	}
	for _, c := range old.Clusters {
		if !inUse(v, c.Name) && failure(v, c.Name) == nil {
			a.Logger.Info("cluster removed", "cluster", c.Name)
		}
	}
}
