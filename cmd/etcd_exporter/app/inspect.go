// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	// collectInterval is how often an inspection checks whether the collectors have finished.
	collectInterval = 50 * time.Millisecond

	// starvedReason explains why results are unknown when etcd.Observation.CPUStarved is set.
	starvedReason = "requests timed out while this process was waiting for a CPU"
)

// inspection holds the results of a one-time check of a cluster, which the status and report commands print.
type inspection struct {
	*collector.Results
	config     config.Cluster
	timeoutErr error // reported for anything that did not finish in time

	noCollectors bool // whether all collectors are disabled
	checksClocks bool // whether the clock collector is enabled
	counts       []collector.KeyCount
	sizes        *sizeEstimate // nil if the keyspace collector is disabled or has no prefixes
	stores       []storeResult
}

// sizeEstimate describes what takes up space in one member's database.
type sizeEstimate struct {
	keyspace.Estimate
	prefix string // set if the etcd user can read only the keys under this prefix
	err    error
}

// storeResult is the result of checking a backup store.
type storeResult struct {
	backup.StoreStatus
	config backup.Config
	done   bool // whether the check finished in time, successfully or not
}

// inspect examines a cluster and returns within timeout. It returns an error only if the configuration is
// invalid or ctx is done. Problems with the cluster are reported in the inspection instead.
func inspect(ctx context.Context, o Options, cfg config.Cluster, timeout time.Duration) (*inspection, error) {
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
	timer := time.AfterFunc(timeout, cancel)
	defer timer.Stop()

	observeTimeout := min(o.ScrapeTimeout, timeout/2) // leave time to check the keys and backups
	observation := observeOnce(inspectCtx, cluster, observeTimeout, len(stores) > 0)

	names := inspectionCollectors(o.Collectors)
	scraper := collector.NewScraper(names, collector.Deps{
		Jobs:             collector.NewJobs(inspectCtx),
		Cluster:          cluster,
		DataDirs:         cfg.DataDirs,
		WALDirs:          cfg.WALDirs,
		CertificateFiles: cfg.WatchedCertificates(),
		Keyspaces:        cfg.Keyspaces,
		Log:              log,
	})

	in := &inspection{
		config:       cfg,
		timeoutErr:   fmt.Errorf("did not finish within %s", timeout),
		noCollectors: len(o.Collectors) == 0,
		checksClocks: slices.Contains(names, "clock"),
		stores:       make([]storeResult, len(stores)),
	}

	var group sync.WaitGroup
	group.Go(func() {
		runUntilDone(inspectCtx, func() { collectAll(inspectCtx, scraper, observation, in.checksClocks) })
	})
	if slices.Contains(names, "keyspace") && len(cfg.Keyspaces) > 0 {
		group.Go(func() { in.sizes = in.estimate(inspectCtx, cluster, observation) })
	}
	for i, store := range stores {
		group.Go(func() { in.stores[i] = checkStore(inspectCtx, store, observation) })
	}
	group.Wait()

	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}

	in.setResults(scraper.Last(), observation, stores)
	return in, nil
}

// inspectionCollectors returns the collectors that an inspection runs. Only clock and keyspace can be disabled.
// The hash collector would take too long, checkStore replaces the backup collector, and the
// observation already has the health and compaction data.
func inspectionCollectors(enabled []string) []string {
	names := []string{"status", "members", "alarms", "tls"}
	for _, optional := range []string{"clock", "keyspace"} {
		if slices.Contains(enabled, optional) {
			names = append(names, optional)
		}
	}
	return names
}

// observeOnce queries the cluster for everything that an inspection needs, giving up after timeout.
func observeOnce(ctx context.Context, cluster *etcd.Cluster, timeout time.Duration, hasBackups bool) *etcd.Observation {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	extra := etcd.WithCertificates | etcd.WithCompactRevision
	if hasBackups {
		// When a backup is compared with the cluster, the members' start times can reveal a restore.
		extra |= etcd.WithProcessInfo
	}
	return cluster.Observe(ctx, extra)
}

// runUntilDone runs f and reports whether f returned before ctx was done. Because a call to an unresponsive
// file system may never return, f is left running in the background once ctx is done.
func runUntilDone(ctx context.Context, f func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()

	select {
	case <-done:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// collectAll runs the collectors repeatedly until their background jobs have results or ctx is done.
func collectAll(ctx context.Context, scraper *collector.Scraper, o *etcd.Observation, checksClocks bool) {
	isCounting := func(k *collector.Keyspace) bool { return !k.Count().Attempted }
	for {
		_, _ = scraper.Collect(o, nil) // the error affects only the metrics, which are discarded

		last := scraper.Last()
		clocksPending := checksClocks && isMeasuringClocks(last)
		countsPending := slices.ContainsFunc(last.Keyspaces, isCounting)
		if !clocksPending && !countsPending {
			return
		}

		if timeutil.Sleep(ctx, collectInterval) != nil {
			return
		}
	}
}

// isMeasuringClocks reports whether the clock skew of any reachable endpoint is still being measured.
func isMeasuringClocks(r *collector.Results) bool {
	if r.CollectorErrors["clock"] != nil {
		return false
	}

	return slices.ContainsFunc(r.Endpoints, func(e etcd.EndpointState) bool {
		_, known := r.Clocks[e.URL]
		return e.Up() && !known
	})
}

// setResults copies the collectors' results into the inspection. last is nil if the collectors never
// returned, which happens when a file system is unresponsive. In that case, only the observation is used.
func (in *inspection) setResults(last *collector.Results, o *etcd.Observation, stores []*backup.Store) {
	results := collector.Results{
		Observation:     o,
		CollectorErrors: map[string]error{"status": fmt.Errorf("reading the disks and certificate files %w", in.timeoutErr)},
	}
	if last != nil {
		results = *last
	}

	// Setting ActiveExporter tells Diagnose that backups may be on other hosts. IsSelf is true because an
	// inspection always counts the keys itself.
	if in.config.ExporterPerMember {
		results.ActiveExporter = &collector.ActiveExporter{IsSelf: true}
	}

	results.Backups = stores
	results.CollectorErrors = maps.Clone(results.CollectorErrors)

	// The keyspace collector's error reveals key prefixes, so keyCheckFailures reports the failure instead.
	delete(results.CollectorErrors, "keyspace")
	in.Results = &results

	for _, k := range results.Keyspaces {
		count := k.Count()
		if !count.Attempted {
			count.Err = in.timeoutErr
		}
		count.Err = stripKeyNames(count.Err)
		in.counts = append(in.counts, count)
	}
}

// stripKeyNames removes the wrappers that add the scanned prefix to an error. It returns the *etcd.Error
// in the chain if there is one, and the innermost error otherwise. err may be nil.
func stripKeyNames(err error) error {
	if etcdErr, ok := errors.AsType[*etcd.Error](err); ok {
		return etcdErr
	}

	for {
		cause := errors.Unwrap(err)
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			cause = joined.Unwrap()[0] // errors.Unwrap does not handle joined errors
		}
		if cause == nil {
			return err
		}
		err = cause
	}
}

// checkStore lists and verifies a backup store until ctx is done.
func checkStore(ctx context.Context, store *backup.Store, o *etcd.Observation) storeResult {
	store.Observe(o)
	done := runUntilDone(ctx, func() {
		if err := store.Refresh(ctx); err != nil {
			return // store.Status includes the error
		}
		store.Verify(ctx)
	})
	return storeResult{StoreStatus: store.Status(), config: store.Config, done: done}
}

// estimate samples the keys to find out what takes up space in the database.
func (in *inspection) estimate(ctx context.Context, cluster *etcd.Cluster, o *etcd.Observation) *sizeEstimate {
	reader := memberForEstimate(o)
	client := cluster.Client(reader.URL)
	if client == nil {
		return &sizeEstimate{err: errors.New("no member is responding")}
	}

	s := &sizeEstimate{}
	s.Estimate, s.err = keyspace.EstimateDatabase(ctx, client, reader.Status.DBInUse)

	// An etcd user who cannot read the whole database may still have access to the configured prefix.
	prefix := in.config.Keyspaces[0].Prefix
	if errors.Is(s.err, etcd.ErrPermissionDenied) && strings.HasSuffix(prefix, "/") {
		s.prefix = prefix
		s.Estimate, s.err = keyspace.EstimateSizes(ctx, client, prefix)
	}

	if s.err != nil && ctx.Err() != nil {
		s.err = in.timeoutErr
	}
	s.err = stripKeyNames(s.err)
	return s
}

// memberForEstimate returns the member to read keys from, or the zero value if no member is responding.
func memberForEstimate(o *etcd.Observation) etcd.MemberState {
	if member, ok := o.MemberForReads(); ok {
		return member
	}

	// The estimate does not require a quorum, so fall back to an unhealthy member.
	if reachable := o.ReachableMembers(); len(reachable) > 0 {
		return reachable[0]
	}
	return etcd.MemberState{}
}

// problems returns the problems that the status page would show, plus an Unknown problem for each check that
// could not be completed. The most severe problems come first. An empty result means that the cluster is
// healthy.
func (in *inspection) problems(now time.Time) []Diagnosis {
	var found diagnoses

	// An exporter without collectors may be pointed at etcd's metrics port. Diagnosing that endpoint would
	// wrongly report the member as down.
	if in.noCollectors {
		found.addUnknown("The cluster was not checked",
			"Remove --collector.disable-defaults, and use a client URL as the endpoint.",
			"no collector is enabled")
		return found
	}

	for _, p := range Diagnose(in.Results, now) {
		if in.isMisleading(p) {
			continue
		}
		if p.Alert == "EtcdMonitoringDegraded" { // the cluster itself may be fine
			p.Level = Unknown
		}
		found = append(found, p)
	}
	found = append(found, in.incompleteChecks()...)

	found.sort()
	return found
}

// incompleteChecks returns an Unknown problem for each check that could not be completed.
func (in *inspection) incompleteChecks() []Diagnosis {
	var found diagnoses
	if in.CPUStarved {
		found.addUnknown("Members that timed out may be healthy",
			"Run the command again, preferably on a less busy host.",
			starvedReason)
	}

	// If all endpoints are down, Diagnose has already explained why members and keys were not checked.
	if in.AnyUp() {
		found.addUnknown("Not all members could be checked",
			"Configure exactly one endpoint per member, enable discovery, or raise --timeout.",
			in.memberCheckFailures()...)
		found.addUnknown("Key counts or sizes could not be determined",
			"Use an etcd user with read access to the keys, raise --timeout, or add --no-collector.keyspace.",
			in.keyCheckFailures()...)
	}

	found.addUnknown("A backup could not be verified",
		"Check the store and the scratch directory, or raise --timeout.",
		in.backupCheckFailures()...)
	return found
}

// isMisleading reports whether a problem should be omitted, either because this process was starved of CPU
// time and may have caused it, or because the NOSPACE alarm supersedes it.
func (in *inspection) isMisleading(d Diagnosis) bool {
	switch d.Alert {
	case "EtcdQuorumLost", "EtcdMemberDown":
		return in.CPUStarved
	case "EtcdQuotaLow":
		return in.HasAlarm(etcd.AlarmNoSpace)
	}
	return false
}

// memberCheckFailures describes what could not be determined about the members. It skips endpoints that
// Diagnose already reports.
func (in *inspection) memberCheckFailures() []string {
	var failures []string
	if in.MemberListErr != nil {
		failures = append(failures, in.MemberListErr.Error())
	}
	for _, m := range in.Members {
		if health := m.Healthy(); health.Status == etcd.Unknown && !m.StateUnknown() {
			failures = append(failures, m.DisplayName()+": "+health.Reason)
		}
	}

	for _, e := range in.unmatchedEndpoints() {
		switch {
		case len(in.Members) == 0, e.StateUnknown(): // already reported
		case e.Up():
			id := etcd.FormatID(e.Status.MemberID)
			failures = append(failures, fmt.Sprintf("%s: its member %s is not in the member list", e.URL, id))
		default:
			failures = append(failures, fmt.Sprintf("%s: %v", e.URL, e.StatusErr))
		}
	}

	if in.checksClocks && isMeasuringClocks(in.Results) {
		failures = append(failures, fmt.Sprintf("measuring the clock skew %v", in.timeoutErr))
	}
	return failures
}

// unmatchedEndpoints returns the endpoints that are not known to belong to a member in the member list.
func (in *inspection) unmatchedEndpoints() []etcd.EndpointState {
	belongsToMember := func(e etcd.EndpointState) bool {
		if e.Up() {
			_, listed := in.Member(e.Status.MemberID)
			return listed
		}

		// An endpoint that is down reports no member ID. A discovered endpoint came from the member list, so
		// it belongs to a member. A configured endpoint has to be matched by URL.
		hasURL := func(m etcd.MemberState) bool { return m.URL == e.URL }
		return e.Discovered || slices.ContainsFunc(in.Members, hasURL)
	}
	return slices.DeleteFunc(slices.Clone(in.Endpoints), belongsToMember)
}

// keyCheckFailures describes why keys could not be counted or sized, without naming any keys or prefixes.
func (in *inspection) keyCheckFailures() []string {
	var failures []string
	for _, count := range in.counts {
		if count.Err != nil {
			failures = append(failures, fmt.Sprintf("cannot count the keys: %v", count.Err))
		}
	}

	if in.sizes != nil && in.sizes.err != nil {
		failures = append(failures, fmt.Sprintf("cannot estimate the key sizes: %v", in.sizes.err))
	}
	return slices.Compact(failures)
}

// backupCheckFailures describes why backups could not be verified.
func (in *inspection) backupCheckFailures() []string {
	var failures []string
	for _, s := range in.stores {
		shouldBeVerified := s.config.Verify && s.Newest != nil
		isUndecided := shouldBeVerified && !s.Newest.Valid() && !s.Newest.Invalid()

		switch {
		case !s.done:
			failures = append(failures, fmt.Sprintf("%s: %v", s.config.Name, in.timeoutErr))
		case s.Err != nil: // reported by Diagnose
		case isUndecided || s.Partial():
			failures = append(failures, describeProblems(s.config, s.StoreStatus))
		}
	}
	return failures
}
