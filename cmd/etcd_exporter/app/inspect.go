// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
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
	// collectInterval is how often an inspection asks the collectors whether they are done.
	collectInterval = 50 * time.Millisecond

	starvedReason = "requests timed out while this program was waiting for a CPU"
)

// inspection is one look at a cluster, for the commands status and report.
type inspection struct {
	*collector.Results
	config config.Cluster
	late   error // the error of whatever was not done in time

	onlyForwards bool // no collector is enabled
	checksClocks bool
	counts       []collector.KeyCount
	sizes        *sizes // nil if the keyspace collector is disabled
	stores       []storeResult
}

// sizes is the estimate of what fills the database of one member.
type sizes struct {
	keyspace.Estimate
	prefix string // empty, unless the user may only read the keys below it
	err    error
}

// storeResult is what is known about a backup store.
type storeResult struct {
	backup.Report
	config backup.Config
	done   bool // it was listed and verified in time
}

// inspect looks at a cluster and returns within timeout. An error means that the configuration is
// invalid or ctx has ended: faults of the cluster are part of the result.
func inspect(ctx context.Context, o Options, cfg config.Cluster, timeout time.Duration) (*inspection, error) {
	log := slog.New(slog.DiscardHandler)
	stores, err := backup.Open(cfg, log)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(o.Collectors, "backup") {
		stores = nil
	}

	cluster, err := etcd.NewCluster(cfg, log)
	if err != nil {
		return nil, err
	}
	defer cluster.Close()

	// With a deadline, a rate limit would give up just before it, and a backup would look unreadable.
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(timeout, cancel).Stop()

	observation := observeOnce(limited, cluster, min(o.ScrapeTimeout, timeout/2), len(stores) > 0)

	// The collectors hash and writers would need minutes, and backups are verified below.
	names := []string{"status", "members", "alarms", "tls"}
	for _, optional := range []string{"clock", "keyspace"} {
		if slices.Contains(o.Collectors, optional) {
			names = append(names, optional)
		}
	}
	scraper := collector.NewScraper(names, collector.Deps{
		Jobs:             collector.NewJobs(limited),
		Cluster:          cluster,
		DataDirs:         cfg.DataDirs,
		WALDirs:          cfg.WALDirs,
		CertificateFiles: cfg.WatchedCertificates(),
		Keyspaces:        cfg.Keyspaces,
		Log:              log,
	})

	in := &inspection{config: cfg, late: fmt.Errorf("not finished within %s", timeout), checksClocks: slices.Contains(names, "clock")}
	in.onlyForwards = len(o.Collectors) == 0

	var group sync.WaitGroup
	group.Go(func() { finishes(limited, func() { collectAll(limited, scraper, observation, in.checksClocks) }) })
	if slices.Contains(names, "keyspace") && len(cfg.Keyspaces) > 0 {
		group.Go(func() { in.sizes = in.estimate(limited, cluster, observation) })
	}
	in.stores = make([]storeResult, len(stores))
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

func observeOnce(ctx context.Context, cluster *etcd.Cluster, timeout time.Duration, hasBackups bool) *etcd.Observation {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	extra := etcd.Certificates | etcd.Compaction
	if hasBackups { // the start of the members tells whether there was a restore
		extra |= etcd.Processes
	}
	return cluster.Observe(ctx, extra)
}

// finishes runs f and reports whether it has returned before the end of ctx. It does not wait any
// longer, because a call to a dead file system never returns.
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
		_, _ = scraper.Collect(o, nil) // the error is about metrics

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

// lacksClocks reports whether an endpoint that is up has neither a clock skew nor an error yet.
func lacksClocks(r *collector.Results) bool {
	return r.Failing["clock"] == nil && slices.ContainsFunc(r.Endpoints, func(e etcd.Answers) bool {
		_, known := r.Clocks[e.URL]
		return e.Up() && !known
	})
}

// keep copies the results of the collectors. last is nil if they hang.
func (in *inspection) keep(last *collector.Results, o *etcd.Observation, stores []*backup.Store) {
	results := collector.Results{Observation: o, Failing: map[string]error{"status": fmt.Errorf("read disks and certificate files: %w", in.late)}}
	if last != nil {
		results = *last
	}
	if in.config.ExporterPerMember {
		results.Duty = &collector.Duty{IsOurs: true} // a command always counts the keys itself
	}
	results.Backups = stores
	results.Failing = maps.Clone(results.Failing)
	delete(results.Failing, "keyspace") // its error names prefixes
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

// withoutKeys returns the cause of an error of a scan, without the prefix that was scanned. err may
// be nil.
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

func checkStore(ctx context.Context, store *backup.Store, o *etcd.Observation) storeResult {
	store.Observe(o)
	done := finishes(ctx, func() {
		if store.Refresh(ctx) == nil { // the report has the error
			store.Verify(ctx)
		}
	})
	return storeResult{Report: store.Report(), config: store.Config, done: done}
}

// estimate finds what fills the database. If it is nearly full, the estimate is the same thorough one
// as that of etcd_remediator.
func (in *inspection) estimate(ctx context.Context, cluster *etcd.Cluster, o *etcd.Observation) *sizes {
	reader, ok := o.Reader()
	if reachable := o.Reachable(); !ok && len(reachable) > 0 { // its reads need no quorum
		reader = reachable[0]
	}
	client := cluster.Client(reader.URL)
	if client == nil {
		return &sizes{err: errors.New("no member answers")}
	}

	effort := keyspace.Quick
	if o.NoSpace() || quotaLevel(&reader.Answers) > OK {
		effort = keyspace.Thorough
	}

	s := &sizes{}
	s.Estimate, s.err = keyspace.EstimateDatabase(ctx, client, reader.Status.DBInUse, effort)
	if prefix := in.config.Keyspaces[0].Prefix; errors.Is(s.err, etcd.ErrPermissionDenied) && strings.HasSuffix(prefix, "/") {
		s.prefix = prefix
		s.Estimate, s.err = keyspace.EstimateSizes(ctx, client, prefix, effort)
	}

	if s.err != nil && ctx.Err() != nil {
		s.err = in.late
	}
	s.err = withoutKeys(s.err)
	return s
}

// problems returns those of the status page, and one with the level Unknown for everything that
// could not be checked. The worst come first. A cluster without any is healthy.
func (in *inspection) problems(now time.Time) []Diagnosis {
	if in.onlyForwards { // the endpoint may be a port with only metrics, which would look down
		return []Diagnosis{{
			Level: Unknown, Alert: "EtcdMonitoringDegraded", Summary: "The cluster was not checked",
			Details: []string{"no collector is enabled"}, Next: "Remove --collector.disable-defaults, and use a client URL as the endpoint.",
		}}
	}

	var all []Diagnosis
	for _, p := range Problems(in.Results, now) {
		mayBeOurTimeout := in.Starved && (p.Alert == "EtcdQuorumLost" || p.Alert == "EtcdMemberDown")
		if mayBeOurTimeout {
			continue
		}

		if p.Alert == "EtcdMonitoringDegraded" { // it says nothing about the cluster
			p.Level = Unknown
		}
		if p.Alert != "EtcdQuotaLow" || !in.HasAlarm(etcd.AlarmNoSpace) {
			all = append(all, p)
		}
	}

	unknown := func(summary, next string, details []string) {
		if len(details) > 0 {
			all = append(all, Diagnosis{Level: Unknown, Alert: "EtcdMonitoringDegraded", Summary: summary, Details: details, Next: next})
		}
	}
	if in.Starved {
		unknown("Members that timed out may be healthy", "Run the command again, or on a host that is less busy.", []string{starvedReason})
	}
	if in.AnyUp() { // otherwise one cause would be repeated
		unknown("The view of the members is incomplete", "Configure one endpoint for each member and no others, or enable discovery.", in.memberGaps())
		unknown("The keys could not be measured", "Use a user that may read them, raise --timeout, or add --no-collector.keyspace.", in.keyGaps())
	}
	unknown("A backup could not be verified", "Check the store and the scratch directory, or raise --timeout.", in.backupGaps())

	slices.SortStableFunc(all, func(a, b Diagnosis) int { return cmp.Compare(b.Level, a.Level) })
	return all
}

func (in *inspection) memberGaps() []string {
	var gaps []string
	if in.ListErr != nil {
		gaps = append(gaps, in.ListErr.Error())
	}
	for _, m := range in.Members {
		if health := m.Healthy(); health.Status == etcd.Unknown && !m.CannotConnect() {
			gaps = append(gaps, m.Label()+": "+health.Reason)
		}
	}

	for _, e := range in.strayEndpoints() {
		switch {
		case len(in.Members) == 0, e.CannotConnect(): // reported already
		case e.Up():
			gaps = append(gaps, fmt.Sprintf("%s: its member %s is not in the member list", e.URL, etcd.FormatID(e.Status.MemberID)))
		default:
			gaps = append(gaps, fmt.Sprintf("%s: %v", e.URL, e.StatusErr))
		}
	}

	if in.checksClocks && lacksClocks(in.Results) {
		gaps = append(gaps, fmt.Sprintf("read the clocks: %v", in.late))
	}
	return gaps
}

// strayEndpoints returns the endpoints that are not known to lead to a member of the member list.
func (in *inspection) strayEndpoints() []etcd.Answers {
	return slices.DeleteFunc(slices.Clone(in.Endpoints), func(e etcd.Answers) bool {
		if e.Up() {
			_, listed := in.Member(e.Status.MemberID)
			return listed
		}
		return e.Discovered || slices.ContainsFunc(in.Members, func(m etcd.MemberState) bool { return m.URL == e.URL })
	})
}

// keyGaps names no keys or prefixes.
func (in *inspection) keyGaps() []string {
	var gaps []string
	for _, count := range in.counts {
		if count.Err != nil {
			gaps = append(gaps, fmt.Sprintf("count the keys: %v", count.Err))
		}
	}
	if in.sizes != nil && in.sizes.err != nil {
		gaps = append(gaps, fmt.Sprintf("estimate their size: %v", in.sizes.err))
	}
	return slices.Compact(gaps)
}

func (in *inspection) backupGaps() []string {
	var gaps []string
	for _, s := range in.stores {
		isUndecided := s.config.Verify && s.Newest != nil && !s.Newest.Valid() && !s.Newest.Invalid()
		switch {
		case !s.done:
			gaps = append(gaps, fmt.Sprintf("%s: %v", s.config.Name, in.late))
		case s.Err != nil: // reported already
		case isUndecided || s.Partial():
			reasons := []string{s.config.Name}
			for _, p := range s.Problems {
				reasons = append(reasons, p.Error())
			}
			gaps = append(gaps, strings.Join(reasons, ": "))
		}
	}
	return gaps
}
