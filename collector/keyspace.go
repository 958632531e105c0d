// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/limit"
)

// Metrics exported by the keyspace collector.
var (
	keyspaceMetrics metricList

	keyspaceKeys = keyspaceMetrics.gauge(
		"keyspace_keys",
		"Number of keys under the prefix. If etcd has keys but none of them match a configured prefix, their "+
			"total is reported with an empty prefix label.",
		"prefix",
	)
	keyspaceGroupKeys = keyspaceMetrics.gauge(
		"keyspace_group_keys",
		"Number of keys by group, which is the path segment after the prefix, such as a Kubernetes resource. "+
			"Groups beyond the max_groups limit are summed in group=\"__other__\", and keys directly under the prefix "+
			"in group=\"__leaf__\".",
		"prefix", "group",
	)
	keyspaceGroups = keyspaceMetrics.gauge(
		"keyspace_groups",
		"Number of key groups under the prefix. At most 20,000 groups are counted.",
		"prefix",
	)
	keyspaceScanTimestamp = keyspaceMetrics.gauge(
		"keyspace_scan_timestamp_seconds",
		"Unix time when the last complete key scan finished.",
		"prefix",
	)
	keyspaceScanDuration = keyspaceMetrics.gauge(
		"keyspace_scan_duration_seconds",
		"Duration of the last complete key scan in seconds, including pauses between requests.",
		"prefix",
	)
	keyspaceScanSuccess = keyspaceMetrics.gauge(
		"keyspace_scan_success",
		"Whether the latest key scan completed. If it did not, the other keyspace metrics keep the values of "+
			"the last complete scan.",
		"prefix",
	)
)

// Reserved values of the group label. No real group can have these names.
const (
	otherGroup = "__other__" // all groups that have no series of their own
	leafGroup  = "__leaf__"  // keys directly under the prefix
)

const (
	// scanDelayFactor limits the load on etcd. The delay between scans is at least this many times the
	// request time of the faster of the last two scans.
	scanDelayFactor = 100
	// maxScanDelay caps the delay that results from scanDelayFactor.
	maxScanDelay = 15 * time.Minute
	// maxCountAge is the age at which a count is a failure, unless the configured interval explains it.
	maxCountAge = 30 * time.Minute
	// maxIdleScans is how many scan intervals may pass without a scrape before scanning stops.
	maxIdleScans = 10
	// scanSlotTimeout is how long a hung request can delay the scans of other prefixes.
	scanSlotTimeout = 3 * time.Second
)

func keyspaceCollector() Spec {
	return Spec{
		Name: "keyspace",
		Help: "Number of keys by group. Keys are counted in the background, preferably on a follower, with " +
			"serializable KV.Range requests that transfer no values.",
		EnabledByDefault: true,
		Expensive:        true,
		Metrics:          keyspaceMetrics,
		New:              newKeyspaceUpdate,
	}
}

func newKeyspaceUpdate(d Deps) UpdateFunc {
	if len(d.Keyspaces) == 0 {
		return nil
	}

	set := &keyspaceSet{}
	for _, cfg := range d.Keyspaces {
		k := &Keyspace{
			Keyspace: cfg,
			cluster:  d.Cluster,
			limit:    d.Limits.KeyCounts,
			counter:  keyspace.New(cfg.Prefix, cfg.MaxGroups),
			set:      set,
		}
		k.job = job{jobs: d.Jobs, log: d.Log, run: k.scan, idleTimeout: maxIdleScans * k.Interval}
		set.keyspaces = append(set.keyspaces, k)
	}
	return set.update
}

// keyspaceSet holds a cluster's prefixes and their shared state.
type keyspaceSet struct {
	keyspaces []*Keyspace
	finder    keyspace.Finder
	warnOnce  sync.Once

	// allKeys is the number of keys in etcd, or 0 if they were not counted. See locateKeys.
	allKeys atomic.Int64
}

func (s *keyspaceSet) update(o *etcd.Observation, out *Output) error {
	var errs []error
	for _, k := range s.keyspaces {
		errs = append(errs, k.update(o, out))
	}

	if !o.AnyUp() { // not the collector's fault
		return nil
	}
	return errors.Join(errs...)
}

// unmatchedKeys returns the number of keys in etcd if no key is under a configured prefix, and 0 otherwise.
func (s *keyspaceSet) unmatchedKeys() int64 {
	mayHaveKeys := func(k *Keyspace) bool {
		c := k.ownCount()
		return c.FinishedAt.IsZero() || c.Keys > 0
	}
	if slices.ContainsFunc(s.keyspaces, mayHaveKeys) {
		return 0
	}
	return s.allKeys.Load()
}

// warnIfUnmatched logs a one-time warning if no key is under a configured prefix.
func (s *keyspaceSet) warnIfUnmatched() {
	keys := s.unmatchedKeys()
	if keys == 0 {
		return
	}

	s.warnOnce.Do(func() {
		s.keyspaces[0].log.Warn(
			"the configured prefixes match none of the keys: to count them by group, add your prefix to keyspaces in the configuration file",
			"keys", keys,
		)
	})
}

// Keyspace counts the keys under one prefix in the background.
type Keyspace struct {
	config.Keyspace
	job
	cluster *etcd.Cluster
	limit   *limit.Limiter
	counter *keyspace.Counter
	set     *keyspaceSet

	// lastRequestTime is how long the previous scan spent waiting for requests.
	lastRequestTime time.Duration

	mu              sync.Mutex
	lastObservation *etcd.Observation
	count           KeyCount
}

// KeyCount is the result of scanning a prefix.
type KeyCount struct {
	Prefix string
	keyspace.Result
	FinishedAt time.Time     // when the last complete scan finished; zero if there was none
	Took       time.Duration // duration of the last complete scan
	Attempted  bool          // whether any scan has finished, successfully or not
	Err        error         // error from the latest scan

	// UnmatchedKeys is the number of keys in etcd if no key is under a configured prefix, and 0 otherwise. It is
	// set only for the first prefix.
	UnmatchedKeys int64
}

// Hint returns advice for the user if the prefixes match no keys, and "" otherwise.
func (c KeyCount) Hint() string {
	if c.UnmatchedKeys == 0 {
		return ""
	}

	return fmt.Sprintf("The configured prefixes match none of the %s keys. "+
		"To count them by group, add your application's prefix to keyspaces in the configuration file.",
		humanize.Comma(c.UnmatchedKeys))
}

// Count returns the result of the last complete scan, along with any error from the latest attempt.
func (k *Keyspace) Count() KeyCount {
	c := k.ownCount()
	isFirstPrefix := k.set != nil && k == k.set.keyspaces[0]
	if isFirstPrefix {
		c.UnmatchedKeys = k.set.unmatchedKeys()
	}
	return c
}

// ownCount is like Count but omits UnmatchedKeys, which depends on the other prefixes.
func (k *Keyspace) ownCount() KeyCount {
	k.mu.Lock()
	defer k.mu.Unlock()

	c := k.count
	c.Prefix = k.Prefix
	return c
}

func (k *Keyspace) update(o *etcd.Observation, out *Output) error {
	k.mu.Lock()
	k.lastObservation = o
	k.mu.Unlock()
	k.keepRunning()

	out.Keyspaces = append(out.Keyspaces, k)
	c := k.Count()
	if !c.Attempted {
		return nil
	}

	prefix := keyspace.Label([]byte(c.Prefix))
	out.AddBool(keyspaceScanSuccess, c.Err == nil, prefix)
	if c.FinishedAt.IsZero() { // no scan has completed yet
		return c.Err
	}

	out.Add(keyspaceScanTimestamp, unixSeconds(c.FinishedAt), prefix)
	out.Add(keyspaceScanDuration, c.Took.Seconds(), prefix)

	out.Add(keyspaceKeys, float64(c.Keys), prefix)
	if c.UnmatchedKeys > 0 {
		// These keys are not grouped, because an unknown application's key names may be private.
		out.Add(keyspaceKeys, float64(c.UnmatchedKeys), "")
	}

	out.Add(keyspaceGroups, float64(c.TotalGroups), prefix)
	out.Add(keyspaceGroupKeys, float64(c.OtherKeys), prefix, otherGroup)
	out.Add(keyspaceGroupKeys, float64(c.LeafKeys), prefix, leafGroup)
	for _, g := range c.Groups {
		out.Add(keyspaceGroupKeys, float64(g.Keys), prefix, keyspace.Label(g.Name))
	}

	if age := time.Since(c.FinishedAt); c.Err == nil && age > max(maxCountAge, 2*k.Interval) {
		return fmt.Errorf("the keys under %s were last counted %s ago", prefix, display.Duration(age))
	}
	return c.Err
}

// scan counts the keys once and returns the delay until the next scan. If a member fails, scan tries the
// next member.
func (k *Keyspace) scan(ctx context.Context) time.Duration {
	slot, err := k.limit.Wait(ctx, scanSlotTimeout)
	if err != nil { // the job is being stopped
		return 0
	}
	defer slot.Release()

	k.mu.Lock()
	o := k.lastObservation
	k.mu.Unlock()

	start := time.Now()
	var requestTime time.Duration
	var errs []error

	for _, e := range o.MembersForReads() {
		client := k.cluster.Client(e.URL)
		if client == nil {
			continue
		}

		api := slotClient{client: client, slot: slot}
		result, err := k.counter.Scan(ctx, api)
		requestTime += result.RequestTime

		if ctx.Err() != nil { // a reload or shutdown, not a failure of the member
			return 0
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", e.URL, err))
			if errors.Is(err, etcd.ErrPermissionDenied) { // the other members would deny access too
				break
			}
			continue
		}

		if result.Keys == 0 {
			switched, err := k.locateKeys(ctx, api)
			if err != nil { // expected if the etcd user can read only the prefix
				k.log.Debug("cannot look for keys outside the prefix", "prefix", k.Prefix, "err", err)
			}
			if switched {
				return 0 // scan the new prefix immediately
			}
			requestTime = time.Since(start) // include the search for another prefix
		}

		k.recordResult(result, start)
		k.set.warnIfUnmatched()
		k.log.Debug("keys counted", "prefix", k.Prefix, "url", e.URL, "keys", result.Keys,
			"requests", result.Requests, "request_time", result.RequestTime, "took", time.Since(start))
		return k.nextDelay(requestTime)
	}

	if len(errs) == 0 {
		k.recordError(errors.New("no endpoint is responding"))
		return time.Second // no request was sent, so retrying soon puts no load on etcd
	}
	k.recordError(errors.Join(errs...))
	return k.nextDelay(requestTime)
}

// slotClient lets a scan keep its slot in Limits.KeyCounts for as long as the member keeps responding.
type slotClient struct {
	client *etcd.Client
	slot   *limit.Slot
}

// Range implements keyspace.API.
func (c slotClient) Range(ctx context.Context, request etcd.RangeRequest) (etcd.RangeResponse, error) {
	c.slot.Extend(scanSlotTimeout)
	defer c.slot.Extend(scanSlotTimeout)

	return c.client.Range(ctx, request)
}

// locateKeys is called when the prefix has no keys. If the prefix is under /registry/ but the API server uses
// another root, locateKeys switches to that root. Otherwise, the first prefix counts the keys that are elsewhere.
func (k *Keyspace) locateKeys(ctx context.Context, api keyspace.API) (switched bool, err error) {
	var allKeys int64
	hasKeys := func(other *Keyspace) bool { return other != k && other.ownCount().Keys > 0 }
	isFirstPrefix := k == k.set.keyspaces[0]
	if isFirstPrefix {
		defer func() { k.set.allKeys.Store(allKeys) }()
	}

	if suffix, usesDefaultRoot := strings.CutPrefix(k.Prefix, kubernetes.DefaultRoot); usesDefaultRoot {
		root, err := k.set.finder.Root(ctx, api)
		switch {
		case err != nil:
			return false, err
		case root == kubernetes.DefaultRoot: // the prefix is correct: events, for example, may be in another etcd
			return false, nil
		case root != "":
			k.switchPrefix(root + suffix)
			return true, nil
		}
	}

	if isFirstPrefix && !slices.ContainsFunc(k.set.keyspaces, hasKeys) {
		allKeys, err = k.set.finder.CountKeys(ctx, api)
	}
	return false, err
}

func (k *Keyspace) switchPrefix(prefix string) {
	k.log.Info("no keys found, switching to another prefix", "prefix", k.Prefix, "other", prefix)

	k.mu.Lock()
	defer k.mu.Unlock()

	k.Prefix = prefix
	k.counter = keyspace.New(prefix, k.MaxGroups)
}

// nextDelay returns the delay until the next scan. The delay exceeds the configured interval only after two
// slow scans in a row, because a single slow scan may be due to defragmentation.
func (k *Keyspace) nextDelay(requestTime time.Duration) time.Duration {
	shorterRequestTime := min(requestTime, k.lastRequestTime)
	k.lastRequestTime = requestTime

	backoff := min(scanDelayFactor*shorterRequestTime, maxScanDelay)
	return max(k.Interval, backoff)
}

func (k *Keyspace) recordResult(result keyspace.Result, start time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()

	now := time.Now()
	k.count = KeyCount{Result: result, FinishedAt: now, Took: now.Sub(start), Attempted: true}
}

// recordError records a failed scan but keeps the result of the last complete scan.
func (k *Keyspace) recordError(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.count.Attempted = true
	k.count.Err = err
}
