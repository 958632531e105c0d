// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/api"
	promv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/remediate/history"
)

// cluster is a configured etcd cluster, together with the goroutines that watch it.
type cluster struct {
	name              string
	config            config.Cluster
	base              remediate.RunContext // the fields that all runs on this cluster share
	etcd              *etcd.Cluster
	history           *history.History
	election          *mutate.Election                   // nil if this process does not campaign
	refusals          atomic.Pointer[[]dispatch.Refusal] // result of the last preflight; nil before the first
	preflightRequests chan struct{}                      // see requestPreflight
	stop              context.CancelFunc                 // nil until watch is called
	workers           sync.WaitGroup
}

const (
	// observeTimeout limits a single observation of a cluster for its history or its status page.
	observeTimeout = 4 * time.Second

	// electionTTL is how long a leader's or lock holder's lease remains valid after its process dies.
	electionTTL = 15 * time.Second

	// campaignPollInterval is how often a replica checks whether it should campaign and whether it has won.
	campaignPollInterval = 250 * time.Millisecond

	// preflightInterval is the average time between a cluster's preflight checks.
	preflightInterval = time.Minute

	// maxStaggerDelay is the longest that connecting to one cluster, or running its preflight, may hold up
	// the next cluster.
	maxStaggerDelay = 250 * time.Millisecond
)

// replaceClusters switches to the clusters in cfg. It returns the clusters that were removed or replaced,
// which the caller must close. Clusters with unchanged settings are kept, along with their history.
func (e *engine) replaceClusters(cfg *config.Config) (removed []*cluster, err error) {
	old := e.currentClusters()
	var next, created []*cluster

	for _, wanted := range cfg.Clusters {
		wanted = withoutExporterSettings(wanted)

		i := slices.IndexFunc(old, func(c *cluster) bool { return c.name == wanted.Name && c.config.Equal(wanted) })
		if i >= 0 {
			next = append(next, old[i])
			continue
		}

		c, err := e.newCluster(wanted, cfg.Remediation)
		if err != nil {
			for _, unused := range created {
				unused.close()
			}
			return nil, err
		}
		next = append(next, c)
		created = append(created, c)
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.clusters = next
	return slices.DeleteFunc(old, func(c *cluster) bool { return slices.Contains(next, c) }), nil
}

// withoutExporterSettings clears the settings that only the exporter uses so that changing them does not
// stop a run or reset stable_for.
func withoutExporterSettings(c config.Cluster) config.Cluster {
	c.Labels = nil
	c.ExporterPerMember = false
	c.Keyspaces = nil
	c.WALDirs = nil
	c.CertificateFiles = nil
	c.KubeadmCertificates = nil
	return c
}

// newCluster creates a cluster's client, backup stores, history, and election. Nothing runs in the
// background until watch is called.
func (e *engine) newCluster(wanted config.Cluster, r *config.Remediation) (*cluster, error) {
	log := e.Logger.With("cluster", wanted.Name)
	client := etcd.NewCluster(wanted, log)

	stores, err := backup.Open(wanted, log)
	if err != nil {
		client.Close()
		return nil, err
	}
	for _, store := range stores {
		store.Config.Verify = true // the remediator must not rely on an unverified snapshot
	}

	c := &cluster{
		name:              wanted.Name,
		config:            wanted,
		etcd:              client,
		preflightRequests: make(chan struct{}, 1),
		base: remediate.RunContext{
			ClusterName:   wanted.Name,
			EndpointsHash: addressHash(wanted),
			DataDirs:      wanted.DataDirs,
			Backups:       stores,
			Client:        remediate.NewClusterClient(client),
		},
	}
	if r.StateDir != "" {
		c.base.DefaultRescueDirectory = filepath.Join(r.StateDir, "rescue")
	}

	c.history = history.New(history.Options{
		Cluster: c.sampleKey(),
		Store:   e.state,
		Log:     log,
		Observe: func(ctx context.Context, extra etcd.ObserveOption) *etcd.Observation {
			ctx, cancel := context.WithTimeout(ctx, observeTimeout)
			defer cancel()
			return client.Observe(ctx, extra)
		},
	})
	c.base.History = c.history

	if r.Election.Enabled && e.serving() {
		c.election, err = mutate.New(client).NewElection(r.Election.Prefix, e.replica, electionTTL, log)
		if err != nil {
			c.close()
			return nil, fmt.Errorf("cluster %s: %w", wanted.Name, err)
		}
	}
	return c, nil
}

// addressHash returns a short hash that identifies the etcd cluster that c points to. The hash covers the
// TLS server name as well as the endpoints because a proxy may route connections by that name.
func addressHash(c config.Cluster) string {
	endpoints := slices.Sorted(slices.Values(c.Endpoints))
	sum := sha256.Sum256([]byte(fmt.Sprint(endpoints, c.TLS.ServerName)))
	return hex.EncodeToString(sum[:8])
}

// sampleKey returns the key under which the state stores the cluster's revision samples. The key includes
// the address hash so that a different cluster that later takes the same name does not inherit the
// samples, even across a restart.
func (c *cluster) sampleKey() string { return c.name + "@" + c.base.EndpointsHash }

// watch starts observing a cluster in the background. In the serve command, it also starts the
// preflight checks and joins the leader election. Startup is staggered so that clusters are not all
// polled at once.
func (e *engine) watch(ctx context.Context, c *cluster) {
	ctx, c.stop = context.WithCancel(ctx)

	c.workers.Go(func() {
		e.runStaggered(ctx, func() {
			c.workers.Go(func() { c.history.Run(ctx) })
			c.awaitObservation(ctx)
			if e.serving() {
				e.preflight(ctx, c)
			}
		})

		if c.election != nil {
			c.workers.Go(func() { e.campaign(ctx, c) })
		}

		if e.serving() {
			e.repeatPreflights(ctx, c)
		}
	})
}

// repeatPreflights runs a cluster's preflight periodically and on request, until ctx is canceled.
func (e *engine) repeatPreflights(ctx context.Context, c *cluster) {
	for ctx.Err() == nil {
		// Vary the interval by up to 25% in either direction so that the clusters are not all checked at
		// once.
		delay := preflightInterval*3/4 + rand.N(preflightInterval/2)

		select {
		case <-time.After(delay):
			e.preflight(ctx, c)
		case <-c.preflightRequests:
			e.runStaggered(ctx, func() { e.preflight(ctx, c) })
		case <-ctx.Done():
		}
	}
}

// runStaggered calls f, unless ctx is canceled first. Concurrent calls run one at a time, except that
// a slow call delays the next one by at most maxStaggerDelay.
func (e *engine) runStaggered(ctx context.Context, f func()) {
	select {
	case e.staggerSlot <- struct{}{}:
	case <-ctx.Done():
		return
	}

	release := sync.OnceFunc(func() { <-e.staggerSlot })
	defer release()
	timer := time.AfterFunc(maxStaggerDelay, release)
	defer timer.Stop()

	f()
}

// awaitObservation waits until the cluster has been observed once or ctx is canceled.
func (c *cluster) awaitObservation(ctx context.Context) {
	for ctx.Err() == nil && !c.history.Observed() {
		time.Sleep(10 * time.Millisecond)
	}
}

// campaign takes part in a cluster's election whenever this process can act on the cluster's alerts.
// It must be called after the first observation, which discovers the endpoints.
func (e *engine) campaign(ctx context.Context, c *cluster) {
	for timeutil.Sleep(ctx, campaignPollInterval) == nil {
		// A campaign needs a lease, which etcd does not grant while the NOSPACE alarm is active.
		if e.canAct(c) && !c.history.Latest().NoSpace() {
			e.runElection(ctx, c)
		}
	}
}

// runElection campaigns until ctx is canceled or this process can no longer act on the cluster, and then
// resigns. It has to poll because nothing notifies it of reloads, pauses, or leader changes.
func (e *engine) runElection(ctx context.Context, c *cluster) {
	electionCtx, resign := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { c.election.Run(electionCtx) })

	wasLeader := false
	for e.canAct(c) && timeutil.Sleep(ctx, campaignPollInterval) == nil {
		isLeader := c.election.IsHeld()
		if isLeader && !wasLeader {
			e.dispatcher.Retry() // take over the work that the previous leader did not finish
		}
		wasLeader = isLeader
	}

	resign()
	running.Wait()
}

// canAct reports whether an alert could make this process change a cluster.
func (e *engine) canAct(c *cluster) bool {
	hasPolicy := slices.ContainsFunc(e.router.Load().Policies, func(p config.Policy) bool {
		changesCluster := p.Mode != config.ModePlan && p.Action != config.ActionSnapshot
		return changesCluster && len(p.Matchers) > 0 && slices.Contains(p.Clusters, c.name)
	})
	if !hasPolicy {
		return false
	}

	ledger := e.state.Ledger()
	return ledger.StateErr == nil && ledger.PausedAt.IsZero()
}

// preflight checks the cluster's policies for refusals that will not clear on their own. It stores the
// result and logs any refusals that the previous preflight did not report.
func (e *engine) preflight(ctx context.Context, c *cluster) {
	refusals := e.dispatcher.Preflight(ctx, c.name)
	if ctx.Err() != nil {
		return
	}

	previous := c.refusals.Swap(&refusals)
	for _, r := range refusals {
		same := func(old dispatch.Refusal) bool { return old.Policy == r.Policy && old.Guard == r.Guard }
		if previous == nil || !slices.ContainsFunc(*previous, same) {
			e.Logger.Warn("policy would be refused",
				"cluster", r.Cluster, "policy", r.Policy, "guard", r.Guard, "reason", r.Reason)
		}
	}
}

// requestPreflight schedules a preflight without waiting for it.
func (c *cluster) requestPreflight() {
	select {
	case c.preflightRequests <- struct{}{}:
	default: // a request is already pending
	}
}

// close stops the cluster's goroutines, waits for them to return, and disconnects from etcd.
func (c *cluster) close() {
	if c.stop != nil {
		c.stop()
	}
	c.workers.Wait()
	c.etcd.Close()
}

// currentClusters returns a copy of the list of clusters in use.
func (e *engine) currentClusters() []*cluster {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.clusters)
}

// isLeader reports whether this process is the elected leader. It returns true if there is no election.
func (c *cluster) isLeader() bool { return c.election == nil || c.election.IsHeld() }

// findCluster returns the cluster with the given name, or nil if it is unknown or has been removed.
func (e *engine) findCluster(name string) *cluster {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, c := range e.clusters {
		if c.name == name {
			return c
		}
	}
	return nil
}

// leader returns the name of the replica that was elected for the run's cluster, and whether that
// replica is this process. It implements guard.Options.Leader.
func (e *engine) leader(ctx context.Context, run *remediate.RunContext) (name string, isSelf bool, err error) {
	c := e.findCluster(run.ClusterName)
	if c == nil {
		return "", false, dispatch.ErrRemoved
	}
	if c.isLeader() {
		return e.replica, true, nil
	}

	m, ok := run.Observation.MemberForReads()
	if !ok {
		return "", false, errors.New("no voting member responds to linearizable reads")
	}
	name, err = mutate.New(c.etcd).Leader(ctx, m.URL, e.config.Load().Remediation.Election.Prefix)
	return name, false, err
}

// lock acquires the etcd lock that keeps other processes from changing the named cluster. It
// returns nil, nil if the run may proceed without a lock. It implements dispatch.Options.Lock.
func (e *engine) lock(ctx context.Context, name string) (dispatch.Lock, error) {
	election := e.config.Load().Remediation.Election
	if !election.Enabled {
		return nil, nil
	}

	c := e.findCluster(name)
	if c == nil {
		return nil, dispatch.ErrRemoved
	}

	lock, err := mutate.New(c.etcd).TryLock(ctx, election.Prefix, electionTTL)
	switch {
	case err == nil:
		return lock, nil
	case errors.Is(err, etcd.ErrNoSpace):
		// The lock needs a lease, which etcd does not grant under NOSPACE, so proceed without the lock.
		return nil, nil
	case errors.Is(err, mutate.ErrLocked):
		return nil, &remediate.Blocked{
			Guard:      "election",
			Reason:     "another process has a run in progress",
			RetryAfter: time.Second,
		}
	case errors.Is(err, etcd.ErrPermissionDenied):
		return nil, &remediate.Blocked{
			Guard:  "election",
			Reason: "cannot take the lock: grant the etcd user read and write access to the prefix " + election.Prefix,
		}
	default:
		return nil, &remediate.Blocked{
			Guard:      "election",
			Reason:     "cannot take the lock: " + err.Error(),
			RetryAfter: 5 * time.Second,
		}
	}
}

// awaitObservations waits briefly for every cluster to be observed once so that a manual run is not
// refused merely because the process has just started.
func (e *engine) awaitObservations(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	for _, c := range e.currentClusters() {
		c.awaitObservation(ctx)
	}
}

// replicaName returns the host name plus a random suffix, which distinguishes replicas on the same host.
func replicaName() string {
	host, _ := os.Hostname()
	randomSuffix := cryptorand.Text()[:6]
	return fmt.Sprintf("%.200s-%s", host, randomSuffix) // truncates overly long host names
}

// guards returns all guards, configured according to r.
func (e *engine) guards(r *config.Remediation) ([]remediate.Guard, error) {
	o := guard.Options{Windows: r.Windows, Leader: e.leader}
	if r.Prometheus.URL != "" {
		var err error
		if o.Query, err = newPrometheusQuery(r.Prometheus.URL); err != nil {
			return nil, fmt.Errorf("remediation.prometheus.url: %w", err)
		}
	}
	return guard.All(o), nil
}

// newPrometheusQuery returns a function that evaluates PromQL expressions against the server at url. The
// function treats a response with warnings as an error because the result may be incomplete.
func newPrometheusQuery(url string) (guard.Query, error) {
	// The client ignores proxy environment variables and does not follow redirects.
	httpClient := &http.Client{
		Transport:     &http.Transport{MaxIdleConnsPerHost: 1, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	client, err := api.NewClient(api.Config{Address: url, Client: httpClient})
	if err != nil {
		return nil, err
	}

	prometheus := promv1.NewAPI(client)
	return func(ctx context.Context, promql string) (model.Vector, error) {
		value, warnings, _, err := prometheus.Query(ctx, promql, time.Now())
		if err != nil {
			return nil, err
		}
		if len(warnings) > 0 {
			return nil, errors.New(warnings[0])
		}

		switch result := value.(type) {
		case model.Vector:
			return result, nil
		case *model.Scalar:
			return model.Vector{{Value: result.Value}}, nil
		default:
			return nil, fmt.Errorf("unexpected result type %s", value.Type())
		}
	}, nil
}
