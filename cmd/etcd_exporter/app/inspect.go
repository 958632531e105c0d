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

	starvedReason = "requests timed out while this process was waiting for a CPU"
)

// inspection holds the results of examining a cluster once, for the status and report commands.
type inspection struct {
	*collector.Results
	config config.Cluster
	late   error // reported for anything that did not finish in time

	onlyForwards bool // no collector is enabled
	checksClocks bool // the clock collector is enabled
	counts       []collector.KeyCount
	sizes        *sizes // nil if the keyspace collector is disabled
	stores       []storeResult
}

// sizes is an estimate of what takes up space in one member's database.
type sizes struct {
	keyspace.Estimate
	prefix string // set if the etcd user may only read the keys below this prefix
	err    error
}

// storeResult is the result of checking a backup store.
type storeResult struct {
	backup.StoreStatus
	config backup.Config
	done   bool // whether the store was listed and verified in time
}

// inspect examines a cluster and returns within timeout. It returns an error only if the configuration
// is invalid or ctx is done. Problems with the cluster are part of the result.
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

	// Cancel instead of setting a deadline. A rate limiter fails early if it would miss a deadline, which
	// would make a backup look unreadable.
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(timeout, cancel).Stop()

	observation := observeOnce(limited, cluster, min(o.ScrapeTimeout, timeout/2), len(stores) > 0)

	names := inspectionCollectors(o.Collectors)
	scraper := collector.NewScraper(names, collector.Deps{
		Jobs:             collector.NewJobs(limited),
		Cluster:          cluster,
		DataDirs:         cfg.DataDirs,
		WALDirs:          cfg.WALDirs,
		CertificateFiles: cfg.WatchedCertificates(),
		Keyspaces:        cfg.Keyspaces,
		Log:              log,
	})

	in := &inspection{
		config:       cfg,
		late:         fmt.Errorf("not finished within %s", timeout),
		onlyForwards: len(o.Collectors) == 0,
		checksClocks: slices.Contains(names, "clock"),
		stores:       make([]storeResult, len(stores)),
	}

	var group sync.WaitGroup
	group.Go(func() {
		finishes(limited, func() { collectAll(limited, scraper, observation, in.checksClocks) })
	})
	if slices.Contains(names, "keyspace") && len(cfg.Keyspaces) > 0 {
		group.Go(func() { in.sizes = in.estimate(limited, cluster, observation) })
	}
	for i, store := range stores {
		group.Go(func() { in.stores[i] = checkStore(limited, store, observation) })
	}
	group.Wait()

	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}

	in.keep(scraper.Last(), observation, stores)
	return in, nil
}

// inspectionCollectors returns the collectors that an inspection runs. The hash and writers collectors
// would take minutes, and backups are verified separately.
func inspectionCollectors(enabled []string) []string {
	names := []string{"status", "members", "alarms", "tls"}
	for _, optional := range []string{"clock", "keyspace"} {
		if slices.Contains(enabled, optional) {
			names = append(names, optional)
		}
	}
	return names
}

func observeOnce(ctx context.Context, cluster *etcd.Cluster, timeout time.Duration, hasBackups bool) *etcd.Observation {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	extra := etcd.Certificates | etcd.Compaction
	if hasBackups { // the members' start times show whether there may have been a restore
		extra |= etcd.Processes
	}
	return cluster.Observe(ctx, extra)
}

// finishes runs f and reports whether it returned before ctx was done. It does not wait any longer,
// because a call to an unresponsive file system may never return.
func finishes(ctx context.Context, f func()) bool {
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

// collectAll runs the collectors until their background jobs have results.
func collectAll(ctx context.Context, scraper *collector.Scraper, o *etcd.Observation, checksClocks bool) {
	isCounting := func(k *collector.Keyspace) bool { return !k.Count().Tried }
	for {
		_, _ = scraper.Collect(o, nil) // the error only affects the metrics, which are not used

		last := scraper.Last()
		awaitsClocks := checksClocks && lacksClocks(last)
		if !awaitsClocks && !slices.ContainsFunc(last.Keys, isCounting) {
			return
		}

		if timeutil.Sleep(ctx, collectInterval) != nil {
			return
		}
	}
}

// lacksClocks reports whether the clock skew of any reachable endpoint is still being measured.
func lacksClocks(r *collector.Results) bool {
	return r.Failing["clock"] == nil && slices.ContainsFunc(r.Endpoints, func(e etcd.EndpointState) bool {
		_, known := r.Clocks[e.URL]
		return e.Up() && !known
	})
}

// keep stores the collectors' results in the inspection. last is nil if the collectors are hanging.
func (in *inspection) keep(last *collector.Results, o *etcd.Observation, stores []*backup.Store) {
	results := collector.Results{
		Observation: o,
		Failing:     map[string]error{"status": fmt.Errorf("read disks and certificate files: %w", in.late)},
	}
	if last != nil {
		results = *last
	}

	if in.config.ExporterPerMember {
		results.Duty = &collector.Duty{IsOurs: true} // a command always counts the keys itself
	}

	results.Backups = stores
	results.Failing = maps.Clone(results.Failing)
	delete(results.Failing, "keyspace") // its error contains key prefixes
	in.Results = &results

	for _, k := range results.Keys {
		count := k.Count()
		if !count.Tried {
			count.Err = in.late
		}
		count.Err = withoutKeys(count.Err)
		in.counts = append(in.counts, count)
	}
}

// withoutKeys unwraps a scan error to its cause, which does not contain the scanned prefix. err may be nil.
func withoutKeys(err error) error {
	if request, ok := errors.AsType[*etcd.Error](err); ok {
		return request
	}

	for {
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			err = joined.Unwrap()[0]
		} else if cause := errors.Unwrap(err); cause != nil {
			err = cause
		} else {
			return err
		}
	}
}

// checkStore lists and verifies a backup store until ctx is done.
func checkStore(ctx context.Context, store *backup.Store, o *etcd.Observation) storeResult {
	store.Observe(o)
	done := finishes(ctx, func() {
		if store.Refresh(ctx) == nil { // an error ends up in the report
			store.Verify(ctx)
		}
	})
	return storeResult{StoreStatus: store.Status(), config: store.Config, done: done}
}

// estimate estimates what takes up space in the database. If the database is nearly full, it uses the
// same thorough method as etcd_remediator.
func (in *inspection) estimate(ctx context.Context, cluster *etcd.Cluster, o *etcd.Observation) *sizes {
	reader, ok := o.MemberForReads()
	if reachable := o.Reachable(); !ok && len(reachable) > 0 { // the estimate does not need a quorum
		reader = reachable[0]
	}
	client := cluster.Client(reader.URL)
	if client == nil {
		return &sizes{err: errors.New("no member is responding")}
	}

	effort := keyspace.Quick
	if o.NoSpace() || quotaLevel(&reader.EndpointState) > OK {
		effort = keyspace.Thorough
	}

	s := &sizes{}
	s.Estimate, s.err = keyspace.EstimateDatabase(ctx, client, reader.Status.DBInUse, effort)

	prefix := in.config.Keyspaces[0].Prefix
	if errors.Is(s.err, etcd.ErrPermissionDenied) && strings.HasSuffix(prefix, "/") {
		s.prefix = prefix
		s.Estimate, s.err = keyspace.EstimateSizes(ctx, client, prefix, effort)
	}

	if s.err != nil && ctx.Err() != nil {
		s.err = in.late
	}
	s.err = withoutKeys(s.err)
	return s
}

// problems returns the problems that the status page would show, plus an Unknown problem for each thing
// that could not be checked, most severe first. A cluster without any problems is healthy.
func (in *inspection) problems(now time.Time) []Diagnosis {
	var all diagnoses
	addUnknown := func(summary, next string, details ...string) {
		if len(details) == 0 {
			return
		}
		all = append(all, Diagnosis{
			Level:   Unknown,
			Alert:   "EtcdMonitoringDegraded",
			Summary: summary,
			Details: details,
			Next:    next,
		})
	}

	// The endpoint may be a metrics-only port, which would appear to be down.
	if in.onlyForwards {
		addUnknown("The cluster was not checked",
			"Remove --collector.disable-defaults, and use a client URL as the endpoint.",
			"no collector is enabled")
		return all
	}

	for _, p := range Diagnose(in.Results, now) {
		if in.isMisleading(p) {
			continue
		}
		if p.Alert == "EtcdMonitoringDegraded" { // the cluster itself may be fine
			p.Level = Unknown
		}
		all = append(all, p)
	}

	if in.Starved {
		addUnknown("Members that timed out may be healthy",
			"Run the command again, or on a host that is less busy.",
			starvedReason)
	}

	// If all endpoints are down, these would only repeat the same cause.
	if in.AnyUp() {
		addUnknown("Not all members could be checked",
			"Configure exactly one endpoint per member, or enable discovery.",
			in.memberGaps()...)
		addUnknown("The keys could not be measured",
			"Use an etcd user that may read them, raise --timeout, or add --no-collector.keyspace.",
			in.keyGaps()...)
	}

	addUnknown("A backup could not be verified",
		"Check the store and the scratch directory, or raise --timeout.",
		in.backupGaps()...)

	all.sort()
	return all
}

// isMisleading reports whether a problem may be caused by this process lacking CPU, or is superseded by
// the NOSPACE alarm.
func (in *inspection) isMisleading(d Diagnosis) bool {
	switch d.Alert {
	case "EtcdQuorumLost", "EtcdMemberDown":
		return in.Starved
	case "EtcdQuotaLow":
		return in.HasAlarm(etcd.AlarmNoSpace)
	}
	return false
}

// memberGaps describes what could not be determined about the members.
func (in *inspection) memberGaps() []string {
	var gaps []string
	if in.ListErr != nil {
		gaps = append(gaps, in.ListErr.Error())
	}
	for _, m := range in.Members {
		if health := m.Healthy(); health.Status == etcd.Unknown && !m.CannotConnect() {
			gaps = append(gaps, m.DisplayName()+": "+health.Reason)
		}
	}

	for _, e := range in.strayEndpoints() {
		switch {
		case len(in.Members) == 0, e.CannotConnect(): // already reported
		case e.Up():
			id := etcd.FormatID(e.Status.MemberID)
			gaps = append(gaps, fmt.Sprintf("%s: its member %s is not in the member list", e.URL, id))
		default:
			gaps = append(gaps, fmt.Sprintf("%s: %v", e.URL, e.StatusErr))
		}
	}

	if in.checksClocks && lacksClocks(in.Results) {
		gaps = append(gaps, fmt.Sprintf("read the clocks: %v", in.late))
	}
	return gaps
}

// strayEndpoints returns the endpoints that are not known to belong to a member in the member list.
func (in *inspection) strayEndpoints() []etcd.EndpointState {
	return slices.DeleteFunc(slices.Clone(in.Endpoints), func(e etcd.EndpointState) bool {
		if e.Up() {
			_, listed := in.Member(e.Status.MemberID)
			return listed
		}
		return e.Discovered || slices.ContainsFunc(in.Members, func(m etcd.MemberState) bool { return m.URL == e.URL })
	})
}

// keyGaps describes why keys could not be counted or sized, without naming any keys or prefixes.
func (in *inspection) keyGaps() []string {
	var gaps []string
	for _, count := range in.counts {
		if count.Err != nil {
			gaps = append(gaps, fmt.Sprintf("count the keys: %v", count.Err))
		}
	}

	if in.sizes != nil && in.sizes.err != nil {
		gaps = append(gaps, fmt.Sprintf("estimate the key sizes: %v", in.sizes.err))
	}
	return slices.Compact(gaps)
}

// backupGaps describes why backups could not be verified.
func (in *inspection) backupGaps() []string {
	var gaps []string
	for _, s := range in.stores {
		isUndecided := s.config.Verify && s.Newest != nil && !s.Newest.Valid() && !s.Newest.Invalid()
		switch {
		case !s.done:
			gaps = append(gaps, fmt.Sprintf("%s: %v", s.config.Name, in.late))
		case s.Err != nil: // already reported
		case isUndecided || s.Partial():
			gaps = append(gaps, describeProblems(s.config, s.StoreStatus))
		}
	}
	return gaps
}
