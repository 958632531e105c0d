// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	cryptorand "crypto/rand"
	"crypto/sha256"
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

// cluster is a configured cluster. It is watched while the program runs.
type cluster struct {
	remediate.RunContext
	config   config.Cluster
	etcd     *etcd.Cluster
	history  *history.History
	election *mutate.Election                   // nil: this process does not campaign
	refusals atomic.Pointer[[]dispatch.Refusal] // of the last preflight; nil before the first
	recheck  chan struct{}                      // asks for a preflight now
	stop     context.CancelFunc
	ended    sync.WaitGroup
}

const (
	watchTime   = 4 * time.Second  // for one observation of the stability watcher
	electionTTL = 15 * time.Second // how long the lease of a leader that was killed lasts

	preflightInterval = time.Minute // on average

	// turnTime is how long a cluster that connects or is checked may keep the next one waiting.
	turnTime = 250 * time.Millisecond
)

// replaceClusters prepares the configured clusters, and returns the old ones to close. Unchanged
// clusters are kept with their history.
func (a *app) replaceClusters(v *config.Config) (removed []*cluster, err error) {
	old := a.present()
	var next, made []*cluster
	for _, wanted := range v.Clusters {
		// Only the exporter uses these, so a change must not stop a run or a stability timer.
		wanted.Labels = nil
		wanted.ExporterPerMember = false
		wanted.Keyspaces = nil
		wanted.WALDirs = nil
		wanted.CertificateFiles = nil
		wanted.KubeadmCertificates = nil

		i := slices.IndexFunc(old, func(c *cluster) bool { return c.Name == wanted.Name && c.config.Equal(wanted) })
		if i >= 0 {
			next = append(next, old[i])
			continue
		}
		c, err := a.newCluster(wanted, v.Remediation)
		if err != nil {
			for _, m := range made {
				m.close()
			}
			return nil, err
		}
		next, made = append(next, c), append(made, c)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.clusters = next
	return slices.DeleteFunc(old, func(c *cluster) bool { return slices.Contains(next, c) }), nil
}

func (a *app) newCluster(wanted config.Cluster, r *config.Remediation) (*cluster, error) {
	log := a.Logger.With("cluster", wanted.Name)
	client, err := etcd.NewCluster(wanted, log)
	if err != nil {
		return nil, fmt.Errorf("cluster %s: %w", wanted.Name, err)
	}
	c := &cluster{config: wanted, etcd: client, recheck: make(chan struct{}, 1)}
	if c.Backups, err = backup.Open(wanted, log); err != nil {
		c.close()
		return nil, err
	}
	for _, store := range c.Backups {
		store.Config.Verify = true
	}
	c.Name, c.DataDirs, c.Live = wanted.Name, wanted.DataDirs, remediate.NewLive(client)
	c.Address = address(wanted)
	if r.StateDir != "" {
		c.DefaultRescueDirectory = filepath.Join(r.StateDir, "rescue")
	}
	c.history = history.New(history.Options{
		Cluster: c.sampleKey(), Store: a.state, Log: log,
		Observe: func(ctx context.Context, extra etcd.Extra) *etcd.Observation {
			ctx, cancel := context.WithTimeout(ctx, watchTime)
			defer cancel()
			return client.Observe(ctx, extra)
		},
	})
	c.History = c.history
	if r.Election.Enabled && a.serving() {
		if c.election, err = mutate.New(client).Elect(r.Election.Prefix, a.replica, electionTTL, log); err != nil {
			c.close()
			return nil, fmt.Errorf("cluster %s: %w", wanted.Name, err)
		}
	}
	return c, nil
}

// address returns a hash of where a cluster is. A proxy may choose the cluster by the server name.
func address(c config.Cluster) string {
	text := fmt.Sprint(slices.Sorted(slices.Values(c.Endpoints)), c.TLS.ServerName)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))
}

// sampleKey names the revision samples of the cluster in the state. Another etcd under the same name
// must not get them, also if the file was changed while the program did not run.
func (c *cluster) sampleKey() string { return c.Name + "@" + c.Address }

// watch observes a cluster until it is closed. Clusters connect one after the other, which also
// spreads their observations over time.
func (a *app) watch(ctx context.Context, c *cluster) {
	ctx, c.stop = context.WithCancel(ctx)

	c.ended.Go(func() {
		a.inTurn(ctx, func() {
			c.ended.Go(func() { c.history.Run(ctx) })
			c.awaitObservation(ctx)
			if a.serving() {
				a.preflight(ctx, c)
			}
		})

		if c.election != nil {
			c.ended.Go(func() { a.campaign(ctx, c) })
		}
		for a.serving() && ctx.Err() == nil {
			select {
			case <-time.After(preflightInterval*3/4 + rand.N(preflightInterval/2)): // spreads the clusters
				a.preflight(ctx, c)
			case <-c.recheck:
				a.inTurn(ctx, func() { a.preflight(ctx, c) })
			case <-ctx.Done():
			}
		}
	})
}

// inTurn calls f when the call before it has returned or has taken turnTime, unless ctx ends first.
func (a *app) inTurn(ctx context.Context, f func()) {
	select {
	case a.turn <- struct{}{}:
	case <-ctx.Done():
		return
	}

	release := sync.OnceFunc(func() { <-a.turn })
	defer release()
	defer time.AfterFunc(turnTime, release).Stop()
	f()
}

// awaitObservation waits until the cluster was observed once, or ctx ends.
func (c *cluster) awaitObservation(ctx context.Context) {
	for ctx.Err() == nil && !c.history.Observed() {
		time.Sleep(10 * time.Millisecond)
	}
}

// campaign takes part in the election of a cluster whenever this process can act on its alerts.
// The first observation must have discovered the endpoints.
func (a *app) campaign(ctx context.Context, c *cluster) {
	const interval = 250 * time.Millisecond

	for timeutil.Sleep(ctx, interval) == nil {
		// Under NOSPACE etcd grants no lease.
		if !a.canAct(c) || c.history.Latest().NoSpace() {
			continue
		}

		term, resign := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { c.election.Run(term) })

		for led := false; a.canAct(c) && timeutil.Sleep(ctx, interval) == nil; {
			leads := c.election.Holds()
			if leads && !led {
				a.dispatcher.Retry() // what another replica has not finished
			}
			led = leads
		}

		resign()
		running.Wait()
	}
}

// canAct reports whether an alert could make this process change a cluster.
func (a *app) canAct(c *cluster) bool {
	hasPolicy := slices.ContainsFunc(a.router.Load().Policies, func(p config.Policy) bool {
		changesCluster := p.Mode != config.ModePlan && p.Action != config.ActionSnapshot
		return changesCluster && len(p.Matchers) > 0 && slices.Contains(p.Clusters, c.Name)
	})
	if !hasPolicy {
		return false
	}

	ledger := a.state.Ledger()
	return ledger.Fault == nil && ledger.Paused.IsZero()
}

// preflight finds the lasting refusals of a cluster's policies, and logs the new ones.
func (a *app) preflight(ctx context.Context, c *cluster) {
	refusals := a.dispatcher.Preflight(ctx, c.Name)
	if ctx.Err() != nil {
		return
	}

	known := c.refusals.Swap(&refusals)
	for _, r := range refusals {
		logged := known != nil && slices.ContainsFunc(*known, func(k dispatch.Refusal) bool { return k.Policy == r.Policy && k.Guard == r.Guard })
		if !logged {
			a.Logger.Warn("policy would be refused", "cluster", r.Cluster, "policy", r.Policy, "guard", r.Guard, "reason", r.Reason)
		}
	}
}

// checkAgain asks for a preflight, without waiting for it.
func (c *cluster) checkAgain() {
	select {
	case c.recheck <- struct{}{}:
	default:
	}
}

func (c *cluster) close() {
	if c.stop != nil {
		c.stop()
	}
	c.ended.Wait()
	c.etcd.Close()
}

func (a *app) present() []*cluster {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.clusters)
}

func (c *cluster) leads() bool { return c.election == nil || c.election.Holds() }

// find returns the cluster with a name; nil if a reload has removed it.
func (a *app) find(name string) *cluster {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, c := range a.clusters {
		if c.Name == name {
			return c
		}
	}
	return nil
}

// leader implements guard.Options.Leader.
func (a *app) leader(ctx context.Context, run *remediate.RunContext) (name string, isSelf bool, err error) {
	c := a.find(run.Name)
	if c == nil {
		return "", false, dispatch.ErrRemoved
	}
	if c.leads() {
		return a.replica, true, nil
	}

	m, ok := run.Seen.Reader()
	if !ok {
		return "", false, errors.New("no voter answers a linearizable read")
	}
	name, err = mutate.New(c.etcd).Leader(ctx, m.URL, a.config.Load().Remediation.Election.Prefix)
	return name, false, err
}

// lock implements dispatch.Options.Lock.
func (a *app) lock(ctx context.Context, name string) (dispatch.Lock, error) {
	election := a.config.Load().Remediation.Election
	if !election.Enabled {
		return nil, nil
	}
	c := a.find(name)
	if c == nil {
		return nil, dispatch.ErrRemoved
	}

	lock, err := mutate.New(c.etcd).TryLock(ctx, election.Prefix, electionTTL)
	switch {
	case err == nil:
		return lock, nil
	case errors.Is(err, etcd.ErrNoSpace):
		return nil, nil
	case errors.Is(err, mutate.ErrLocked):
		return nil, &remediate.Blocked{Guard: "election", Reason: "a run of another process is in progress", After: time.Second}
	case errors.Is(err, etcd.ErrPermissionDenied):
		return nil, &remediate.Blocked{Guard: "election", Reason: "cannot take the lock: let the etcd user read and write below " + election.Prefix}
	default:
		return nil, &remediate.Blocked{Guard: "election", Reason: "cannot take the lock: " + err.Error(), After: 5 * time.Second}
	}
}

// firstLook waits until each cluster was observed once, so that a manual run is not refused because
// the program has just started.
func (a *app) firstLook(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	for _, c := range a.present() {
		c.awaitObservation(ctx)
	}
}

// replicaName tells replicas apart, also two on one host.
func replicaName() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%.200s-%s", host, cryptorand.Text()[:6])
}

// guards are all of them, for a configuration.
func (a *app) guards(r *config.Remediation) ([]remediate.Guard, error) {
	o := guard.Options{Windows: r.Windows, Leader: a.leader}
	if r.Prometheus.URL != "" {
		var err error
		if o.Query, err = query(r.Prometheus.URL); err != nil {
			return nil, fmt.Errorf("remediation.prometheus.url: %w", err)
		}
	}
	return guard.All(o), nil
}

// query evaluates expressions in Prometheus. An answer with warnings, which may be
// partial, is an error.
func query(url string) (guard.Query, error) {
	client, err := api.NewClient(api.Config{Address: url, Client: &http.Client{
		Transport:     &http.Transport{MaxIdleConnsPerHost: 1, IdleConnTimeout: time.Minute}, // no proxy variable is read
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}})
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
		switch v := value.(type) {
		case model.Vector:
			return v, nil
		case *model.Scalar:
			return model.Vector{{Value: v.Value}}, nil
		default:
			return nil, fmt.Errorf("an answer of the type %s", value.Type())
		}
	}, nil
}
