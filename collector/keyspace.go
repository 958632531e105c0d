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
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/limit"
)

func keyspaceCollector() Collector {
	return Collector{
		Name: "keyspace", Default: true, Expensive: true,
		Help: "Number of keys by group (KV.Range, serializable, keys only or count only, on a follower, in the background).",
		Metrics: []Metric{
			gauge("keyspace_keys", "Keys below the prefix. If no configured prefix has keys although etcd has some, a series with an empty prefix counts those.", "prefix"),
			gauge("keyspace_group_keys", "Keys of a group. The group is the next path segment: a resource below /registry/, a namespace below /registry/events/. group: the max_groups largest groups by name, __other__ (the sum of all others), __leaf__ (keys directly below the prefix).", "prefix", "group"),
			gauge("keyspace_groups", "Groups below the prefix. If there are more than 20,000, at least this many.", "prefix"),
			gauge("keyspace_scan_timestamp_seconds", "Unix time at which the last complete scan ended.", "prefix"),
			gauge("keyspace_scan_duration_seconds", "Duration of the last complete scan, including its pauses.", "prefix"),
			gauge("keyspace_scan_success", "Whether the newest scan was complete. If not, the other series are those of the last complete one.", "prefix"),
		},
		New: func(d Deps) Update {
			if len(d.Keyspaces) == 0 {
				return nil
			}
			set := &keyspaces{}
			for _, c := range d.Keyspaces {
				k := &Keyspace{Keyspace: c, cluster: d.Cluster, limit: d.Limits.KeyCounts, counter: keyspace.New(c.Prefix, c.MaxGroups), set: set}
				k.job = job{jobs: d.Jobs, log: d.Log, run: k.scan, idle: idleScans * k.Interval}
				set.all = append(set.all, k)
			}
			return func(o *etcd.Observation, out *Output) error {
				var errs []error
				for _, k := range set.all {
					errs = append(errs, k.update(o, out))
				}
				return errors.Join(errs...)
			}
		},
	}
}

const (
	// scanShare limits the load of scans: requests take at most a hundredth of the time.
	scanShare = 100
	// longestPause is the longest time by which an expensive scan delays the next one.
	longestPause = 15 * time.Minute
	// idleScans is how many intervals scans continue without a scrape.
	idleScans = 10
	// scanPatience is how long a request may hang before another scan begins.
	scanPatience = 3 * time.Second
)

// keyspaces is what the prefixes of a cluster share.
type keyspaces struct {
	all    []*Keyspace
	finder keyspace.Finder
	warn   sync.Once
}

// Keyspace is a prefix whose keys are counted.
type Keyspace struct {
	config.Keyspace
	job
	cluster *etcd.Cluster
	limit   *limit.Limit
	counter *keyspace.Counter
	load    time.Duration // request time of the previous scan
	set     *keyspaces
	// elsewhere is how many keys of other applications the last scan found instead of its own.
	elsewhere atomic.Int64

	mu     sync.Mutex
	latest *etcd.Observation
	count  KeyCount
}

// KeyCount is the result of the scans of a prefix.
type KeyCount struct {
	Prefix string
	keyspace.Result
	Ended time.Time     // of the last complete scan; zero if there was none
	Took  time.Duration // by that scan
	Tried bool
	Err   error // of the newest scan

	// Unmatched is the number of keys in etcd if none of the cluster's prefixes has any, and
	// otherwise 0. Only the count of the first prefix has it.
	Unmatched int64
}

// Hint returns a sentence for the user if the prefixes match no keys, and otherwise nothing.
func (c KeyCount) Hint() string {
	if c.Unmatched == 0 {
		return ""
	}
	return fmt.Sprintf("The configured prefixes match none of the %s keys. To count them by group, add your application's prefix to keyspaces in the configuration file.",
		humanize.Comma(c.Unmatched))
}

// Count returns the result of the newest scan.
func (k *Keyspace) Count() KeyCount {
	c := k.ownCount()
	if k.set != nil && k == k.set.all[0] {
		c.Unmatched = k.set.unmatched()
	}
	return c
}

func (k *Keyspace) ownCount() KeyCount {
	k.mu.Lock()
	defer k.mu.Unlock()
	c := k.count
	c.Prefix = k.Prefix
	return c
}

// unmatched returns the number of keys in etcd if the scan of each prefix found keys only elsewhere,
// and otherwise 0.
func (s *keyspaces) unmatched() int64 {
	for _, k := range s.all {
		if k.ownCount().Keys > 0 || k.elsewhere.Load() == 0 {
			return 0
		}
	}
	return s.all[0].elsewhere.Load()
}

func (k *Keyspace) update(o *etcd.Observation, out *Output) error {
	k.mu.Lock()
	k.latest = o
	k.mu.Unlock()
	k.want()
	out.Keys = append(out.Keys, k)
	c := k.Count()
	if !c.Tried {
		return nil
	}
	prefix := keyspace.Label([]byte(c.Prefix))
	out.AddBool("keyspace_scan_success", c.Err == nil, prefix)
	if c.Ended.IsZero() {
		return c.Err
	}
	out.Add("keyspace_scan_timestamp_seconds", seconds(c.Ended), prefix)
	out.Add("keyspace_scan_duration_seconds", c.Took.Seconds(), prefix)
	out.Add("keyspace_keys", float64(c.Keys), prefix)
	if c.Unmatched > 0 { // without groups: names in the keys of an unknown application may be private
		out.Add("keyspace_keys", float64(c.Unmatched), "")
	}
	out.Add("keyspace_groups", float64(c.Found), prefix)
	out.Add("keyspace_group_keys", float64(c.Other), prefix, "__other__") // no group has these names
	out.Add("keyspace_group_keys", float64(c.Leaf), prefix, "__leaf__")
	for _, g := range c.Groups {
		out.Add("keyspace_group_keys", float64(g.Keys), prefix, keyspace.Label(g.Name))
	}
	return c.Err
}

// scan counts the keys once. If a member fails, the next one is asked.
func (k *Keyspace) scan(ctx context.Context) time.Duration {
	turn, err := k.limit.Wait(ctx, scanPatience)
	if err != nil {
		return 0
	}
	defer turn.End()

	k.mu.Lock()
	latest := k.latest
	k.mu.Unlock()
	start, requestTime := time.Now(), time.Duration(0)
	var errs []error
	for _, e := range backgroundEndpoints(latest) {
		client := k.cluster.Client(e.URL)
		if client == nil {
			continue
		}
		scanner := withTurn{client: client, turn: turn}
		result, err := k.counter.Scan(ctx, scanner)
		requestTime += result.RequestTime
		switch {
		case ctx.Err() != nil: // a reload or the end: not the member's fault
			return 0
		case err == nil:
			if result.Keys == 0 {
				if moved := k.lookElsewhere(ctx, scanner); moved {
					return 0
				}
				requestTime = time.Since(start) // with the search for another prefix
			}
			k.finish(result, start, nil)
			if c := k.set.all[0].Count(); c.Unmatched > 0 {
				k.set.warn.Do(func() {
					k.log.Warn("the configured prefixes match none of the keys: to count them by group, add your prefix to keyspaces in the configuration file", "keys", c.Unmatched)
				})
			}
			k.log.Debug("keys counted", "prefix", k.Prefix, "url", e.URL, "keys", result.Keys,
				"requests", result.Requests, "request_time", result.RequestTime, "took", time.Since(start))
			return k.pause(requestTime)
		}
		errs = append(errs, fmt.Errorf("%s: %w", e.URL, err))
		if errors.Is(err, etcd.ErrPermissionDenied) { // every member would say so
			break
		}
	}
	if len(errs) == 0 {
		k.finish(keyspace.Result{}, start, errors.New("no endpoint answers"))
		return time.Second
	}
	k.finish(keyspace.Result{}, start, errors.Join(errs...))
	return k.pause(requestTime)
}

// withTurn keeps the turn of a scan for as long as its requests are answered.
type withTurn struct {
	client *etcd.Client
	turn   *limit.Turn
}

func (w withTurn) Range(ctx context.Context, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	defer w.turn.Extend(scanPatience)
	w.turn.Extend(scanPatience)
	return w.client.Range(ctx, q)
}

// lookElsewhere finds out why the prefix has no keys. It moves a prefix below /registry/ if the API
// server uses another root, as OpenShift does, and counts the keys of other applications.
func (k *Keyspace) lookElsewhere(ctx context.Context, api keyspace.API) (moved bool) {
	var elsewhere int64
	defer func() { k.elsewhere.Store(elsewhere) }()

	rest, isDefault := strings.CutPrefix(k.Prefix, kubernetes.DefaultRoot)
	hasKeys := func(other *Keyspace) bool { return other != k && other.ownCount().Keys > 0 }
	if !isDefault && slices.ContainsFunc(k.set.all, hasKeys) {
		return false
	}

	root, keys, err := k.set.finder.Root(ctx, api)
	switch {
	case err != nil: // a user who may only read the prefix is refused
	case root == "":
		elsewhere = keys
	case strings.HasPrefix(k.Prefix, root): // the prefix is right: the events may be in another etcd
	case isDefault:
		k.move(root + rest)
		return true
	default:
		elsewhere, err = k.set.finder.Keys(ctx, api)
	}

	if err != nil {
		k.log.Debug("cannot look for keys outside the prefix", "prefix", k.Prefix, "err", err)
	}
	return false
}

func (k *Keyspace) move(prefix string) {
	k.log.Info("no keys found, counting below another prefix", "prefix", k.Prefix, "other", prefix)

	k.mu.Lock()
	defer k.mu.Unlock()
	k.Prefix = prefix
	k.counter = keyspace.New(prefix, k.MaxGroups)
}

// pause returns the time until the next scan. A single slow scan does not delay it: a member may
// have been defragmented in the meantime.
func (k *Keyspace) pause(requestTime time.Duration) time.Duration {
	load := min(requestTime, k.load)
	k.load = requestTime
	return min(max(k.Interval, scanShare*load), max(longestPause, k.Interval))
}

func (k *Keyspace) finish(result keyspace.Result, start time.Time, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.count.Tried, k.count.Err = true, err
	if err == nil {
		k.count.Result, k.count.Ended = result, time.Now()
		k.count.Took = k.count.Ended.Sub(start)
	}
}

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
