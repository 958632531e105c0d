// SPDX-License-Identifier: Apache-2.0

package status

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// pollInterval is how often an inspection checks whether the key counts and clock samples have finished.
const pollInterval = 50 * time.Millisecond

// Options holds the flags of the status and report commands.
type Options struct {
	Target        cli.Target
	Collectors    []string // only clock, keyspace, and backup can be disabled
	ScrapeTimeout time.Duration
	Timeout       time.Duration // checks that take longer are unknown
}

// Print inspects a cluster and prints its report. output is "text" or "json". Problems with the cluster are not
// errors; Print returns the cluster's state instead.
func Print(ctx context.Context, o Options, output string, out io.Writer) (Level, error) {
	found, source, err := o.Target.Find(1)
	if err != nil {
		return Unknown, err
	}

	r, err := inspect(ctx, o, found.Clusters[0], source)
	if err != nil {
		return Unknown, err
	}

	for i, p := range r.Problems {
		// With a configuration file, a snapshot needs a writable store, which the file may not define.
		mayFail := p.action == config.ActionSnapshot && o.Target.ConfigFile != ""
		if p.action != "" && !mayFail {
			r.Problems[i].Command = o.Target.Command(found.Clusters[0], source, "etcd_remediator", "run", p.action)
		}
	}

	if output == "json" {
		return r.State, display.JSON(out, r)
	}
	_, err = io.WriteString(out, r.text())
	return r.State, err
}

// inspect scrapes a cluster once, waits for the background work, and returns the report within o.Timeout. It
// returns an error only if the configuration is invalid or ctx is done.
func inspect(ctx context.Context, o Options, cfg config.Cluster, source string) (*Report, error) {
	log := slog.New(slog.DiscardHandler)
	stores, err := backup.Open(cfg, log)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(o.Collectors, "backup") {
		stores = nil
	}

	cluster := etcd.NewCluster(cfg, log)
	defer cluster.Close()

	// Cancel the context instead of setting a deadline. The rate limiter for backup reads returns an error
	// as soon as it expects to miss a deadline, which would make the backup look unreadable.
	inspectCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	timer := time.AfterFunc(o.Timeout, cancel)
	defer timer.Stop()

	options := etcd.WithCertificates | etcd.WithDisks | etcd.WithCompactRevision | etcd.WithAllRevisions
	if len(stores) > 0 {
		// When a backup is compared with the cluster, the members' start times can reveal a restore.
		options |= etcd.WithProcessInfo
	}

	observeCtx, cancelObserve := context.WithTimeout(inspectCtx, min(o.ScrapeTimeout, o.Timeout/2)) // leave time for the rest
	defer cancelObserve()
	observation := cluster.Observe(observeCtx, options)
	storesChecked := checkStores(inspectCtx, stores, observation)

	// The other collectors add nothing to the observation, or would take too long.
	names := slices.DeleteFunc([]string{"clock", "keyspace"}, func(name string) bool { return !slices.Contains(o.Collectors, name) })
	deps := collector.Deps{Jobs: collector.NewJobs(inspectCtx), Cluster: cluster, Keyspaces: cfg.Keyspaces, Log: log}
	result := collector.NewScraper(names, deps).Collect(observation)
	result.Backups = stores

	var estimate *Estimate
	if len(result.Keyspaces) > 0 {
		estimate = estimateSizes(inspectCtx, cluster, observation, cfg.Keyspaces[0].Prefix)
	}

	select {
	case <-storesChecked:
	case <-inspectCtx.Done():
	}

	r := New(cfg, result, time.Now())
	for r.isPending && timeutil.Sleep(inspectCtx, pollInterval) == nil {
		r = New(cfg, result, time.Now())
	}

	r.Source = source
	r.Estimate = estimate
	if estimate != nil && estimate.Error != "" && observation.AnyUp() {
		r.addKeyFailure("cannot estimate the key sizes", estimate.Error)
	}

	// A member that is down is an outage, but nothing has said that etcd runs at its default address.
	if e := observation.Endpoints[0]; source == config.DefaultSource && e.FailureReason == etcd.ReasonRefused {
		isOutage := func(p Problem) bool { return p.Alert == "EtcdQuorumLost" || p.Alert == "EtcdMemberDown" }
		r.Problems = slices.DeleteFunc(r.Problems, isOutage)

		p := r.AddUnknown("No etcd was found", "%s\nnothing is listening at %s", config.Searched, e.URL)
		p.NextStep = "Give the client URL of a member, such as --etcd.endpoints=https://10.0.0.1:2379. " +
			"etcd_exporter status --help lists the TLS flags."
	}
	return r, context.Cause(ctx)
}

// checkStores lists and verifies the stores in the background. It closes the channel when all have finished.
func checkStores(ctx context.Context, stores []*backup.Store, o *etcd.Observation) <-chan struct{} {
	var group sync.WaitGroup
	for _, store := range stores {
		group.Go(func() {
			store.Observe(o)
			if err := store.Refresh(ctx); err == nil { // store.Status includes the error
				store.Verify(ctx)
			}
		})
	}

	done := make(chan struct{})
	go func() {
		group.Wait()
		close(done)
	}()
	return done
}

// estimateSizes samples the keys to find out what takes up space in the database. An etcd user who cannot read the
// whole database may still have access to prefix.
func estimateSizes(ctx context.Context, cluster *etcd.Cluster, o *etcd.Observation, prefix string) *Estimate {
	member, _ := o.MemberForReads()
	client := cluster.Client(member.URL)
	if client == nil {
		return &Estimate{Error: "no member is responding"}
	}

	estimate, err := keyspace.EstimateDatabase(ctx, client, member.Status.DBInUse)
	if errors.Is(err, etcd.ErrPermissionDenied) && strings.HasSuffix(prefix, "/") {
		estimate, err = keyspace.EstimateSizes(ctx, client, prefix)
	} else {
		prefix = ""
	}

	switch {
	case err != nil && ctx.Err() != nil:
		return &Estimate{Error: collector.ErrPending.Error()}
	case err != nil:
		return &Estimate{Error: stripKeyNames(err).Error()}
	default:
		return newEstimate(estimate, prefix)
	}
}
