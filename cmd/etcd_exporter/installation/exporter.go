// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/display"
)

const (
	// maxScrapeAge is Prometheus's default lookback delta. Once an exporter has gone this long without a
	// scrape, rules no longer see its series.
	maxScrapeAge = 5 * time.Minute

	adviceCheckLog  = "check the exporter's log for the error"
	adviceCheckPort = "check which process is using this port on the node"
)

// checkExporters checks all exporters. Exporters that serve a cluster at /metrics are assumed to monitor the
// same cluster, each from its own node. All other exporters are treated as fleet shards.
func (r *report) checkExporters(ctx context.Context, o Options, c client) {
	var all, onNodes, shards []*process
	for _, service := range o.Exporters {
		all = append(all, r.checkService(ctx, "exporter", service, c)...)
	}

	for _, p := range all {
		switch {
		case p.err != nil: // already reported
		case !p.hasName("etcd_exporter_build_info"):
			r.add(failed, "exporter", p.service.Host+" is not an etcd_exporter", adviceCheckPort, p.name())
		case servesSingleCluster(p, o.NativeMetricsOnly):
			onNodes = append(onNodes, p)
		default:
			shards = append(shards, p)
		}
	}

	if len(onNodes) > 0 {
		r.checkNodes("exporter", o.Nodes, all)
	}

	for _, p := range slices.Concat(onNodes, shards) {
		r.checkScrapes(p)
	}
	for _, p := range onNodes {
		r.checkNativeMetrics(ctx, p)
	}

	switch {
	case len(onNodes) == 0: // no exporter serves a single cluster
	case o.NativeMetricsOnly:
		r.add(notMonitored, "cluster", "per-member alarms, keys, backups, certificates, clocks, and disks",
			"set exporter.metricsOnly=false")
	default:
		r.checkCluster(onNodes)
	}

	for _, p := range shards {
		r.checkShard(ctx, p)
	}
}

// servesSingleCluster reports whether an exporter monitors one cluster, as opposed to being a fleet shard.
func servesSingleCluster(p *process, metricsOnly bool) bool {
	if p.has(collector.CollectorSuccess) {
		return true
	}

	// Like a shard, a metrics-only exporter has no collector metrics at /metrics. What sets it apart is its
	// single cluster, which is configured with flags and therefore named "default".
	return metricsOnly && len(p.all(collector.ConfigValid)) == 1 && p.has(collector.ConfigValid, "name", "default")
}

// checkScrapes checks that Prometheus has recently scraped an exporter.
func (r *report) checkScrapes(p *process) {
	const advice = "with prometheus-operator, set operator.labels to the labels that your Prometheus selects; " +
		"without it, add the scrape configuration that helm get notes prints"

	lastScrape := p.first(collector.LastScrape).value
	switch {
	case lastScrape == 0:
		r.add(failed, "scrapes", "Prometheus has not scraped the exporter since it started", advice, p.name())
	case p.age(lastScrape) > maxScrapeAge:
		r.add(failed, "scrapes", "Prometheus last scraped the exporter "+display.Duration(p.age(lastScrape))+" ago",
			"check the Targets page in Prometheus", p.name())
	default:
		r.add(ok, "scrapes", "Prometheus is scraping the exporter", "", p.name())
	}
}

// checkNativeMetrics checks that an exporter forwards etcd's own metrics. With exporter_per_member,
// /sd/native lists only the member on the exporter's node.
func (r *report) checkNativeMetrics(ctx context.Context, p *process) {
	const advice = "check that the member is running and serves /metrics at that URL"

	var targets []struct {
		Labels map[string]string `json:"labels"`
	}
	if err := p.client.getJSON(ctx, p.service.JoinPath("sd/native"), p.address, &targets); err != nil {
		r.add(failed, "etcd metrics", "/sd/native: "+shortError(err), adviceCheckLog, p.name())
	}

	for _, target := range targets {
		member := target.Labels["__param_url"]
		query := url.Values{"cluster": {target.Labels["__param_cluster"]}, "url": {member}}
		native, err := p.read(ctx, "native", query)

		switch {
		case err != nil:
			r.add(failed, "etcd metrics", "not forwarded from "+member+": "+shortError(err), advice, p.name())
		case !native.hasName("etcd_server_has_leader"):
			r.add(failed, "etcd metrics", member+" does not serve etcd's metrics", advice, p.name())
		default:
			r.add(ok, "etcd metrics", "etcd's own metrics are being forwarded", "", p.name())
		}
	}
}

// checkCluster checks that each of a cluster's exporters reaches every member and has no failing collectors.
// It also checks the disks, keys, certificates, and backups, each of which needs to be monitored by only one
// exporter.
func (r *report) checkCluster(exporters []*process) {
	// Separate loops keep the report grouped by subject.
	for _, p := range exporters {
		r.checkMembers(p.metrics, p.name())
	}
	for _, p := range exporters {
		r.checkCollectors(p.metrics, p.name())
	}

	r.checkDisks(exporters)
	r.checkKeys(exporters)
	r.checkCertificates(exporters)
	r.checkBackups(exporters)
}

// checkMembers checks that the exporter that served m can reach every member. where is the name to show in
// the report.
func (r *report) checkMembers(m metrics, where string) {
	endpoints := m.all(collector.EndpointUp)
	unmonitored := int(m.first(collector.ClusterMembersUnmonitored).value)

	reachesAll := unmonitored == 0
	for _, up := range endpoints {
		if up.value == 1 {
			continue
		}
		reachesAll = false

		endpoint := up.labels["url"]
		failure := m.first(collector.EndpointFailure, "url", endpoint).labels["reason"]
		advice := "check that the member is running and reachable from the exporter's node"
		if failure == "tls" || failure == "auth" {
			advice = "check the exporter's log for the error, and correct its TLS settings or etcd credentials"
		}
		r.add(failed, "members", "cannot reach "+endpoint+": "+failure, advice, where)
	}

	switch {
	case len(endpoints) == 0:
		r.add(pending, "members", "the status collector has no results", "", where)
	case unmonitored > 0:
		r.add(failed, "members", "no endpoint is configured for "+english.Plural(unmonitored, "member", ""),
			"set discover: true, or list all endpoints", where)
	case reachesAll && !m.has(collector.MemberInfo):
		r.add(unknown, "members", "all endpoints are responding, but there is no member list", "", where)
	case reachesAll:
		started := len(m.all(collector.MemberInfo)) - int(m.first(collector.ClusterMembersUnstarted).value)
		r.add(ok, "members", fmt.Sprintf("%d of %d are reachable", started, started), "", where)
	}
}

// checkCollectors checks that none of an exporter's collectors is failing.
func (r *report) checkCollectors(m metrics, where string) {
	var failing []string
	for _, s := range m.all(collector.CollectorSuccess) {
		if s.value == 0 {
			failing = append(failing, s.labels["collector"])
		}
	}

	if len(failing) > 0 {
		r.add(failed, "collectors", "failing: "+strings.Join(failing, ", "), adviceCheckLog, where)
		return
	}
	r.add(ok, "collectors", "none are failing", "", where)
}

// checkDisks checks that each member's free disk space is monitored by at least one exporter.
func (r *report) checkDisks(exporters []*process) {
	// These maps are keyed by member ID.
	names := map[string]string{}
	responding := map[string]bool{}
	watched := map[string]bool{}

	for _, p := range exporters {
		for _, s := range p.all(collector.MemberInfo) {
			names[s.labels["member_id"]] = cmp.Or(s.labels["member"], s.labels["member_id"])
		}
		for _, s := range p.all(collector.EndpointInfo) {
			id := s.labels["member_id"]
			responding[id] = true
			watched[id] = watched[id] || p.has(collector.EndpointDiskFreeBytes, "url", s.labels["url"])
		}
	}

	byName := func(a, b string) int { return cmp.Compare(names[a], names[b]) }
	for _, id := range slices.SortedFunc(maps.Keys(names), byName) {
		switch {
		case watched[id]:
			r.add(ok, "disks", "free space is being monitored", "", names[id])
		case responding[id]:
			r.add(notMonitored, "disks", "no exporter has access to the data directory",
				"run an exporter on the member's node, and mount the data directory", names[id])
		default:
			r.add(unknown, "disks", "the member is not responding", "", names[id])
		}
	}

	if len(names) == 0 {
		r.add(unknown, "disks", "there is no member list", "")
	}
}

// checkKeys checks that at least one exporter counts the keys.
func (r *report) checkKeys(exporters []*process) {
	var enabled, counted bool
	for _, p := range exporters {
		enabled = enabled || p.has(collector.CollectorSuccess, "collector", "keyspace")
		for _, s := range p.all(collector.KeyspaceScanSuccess) {
			counted = true
			prefix := s.labels["prefix"]
			if s.value == 0 {
				r.add(failed, "keys", "cannot count the keys under "+prefix, adviceCheckLog, p.name())
				continue
			}

			keys := int64(p.first(collector.KeyspaceKeys, "prefix", prefix).value)
			r.add(ok, "keys", "counted "+humanize.Comma(keys)+" under "+prefix, "", p.name())
		}
	}

	switch {
	case counted: // already reported
	case enabled:
		r.add(pending, "keys", "no exporter has finished a count yet", "")
	default:
		r.add(notMonitored, "keys", "no exporter is counting keys",
			"check that the exporter responsible for key counts is running and has the keyspace collector enabled")
	}
}

// checkCertificates checks that the certificates are monitored and have not expired.
func (r *report) checkCertificates(exporters []*process) {
	var nextExpiry time.Time
	var expired, usesTLS bool

	for _, p := range exporters {
		for _, s := range p.all(collector.EndpointUp) {
			usesTLS = usesTLS || strings.HasPrefix(s.labels["url"], "https:")
		}

		for _, s := range p.all(collector.CertificateNotAfter) {
			notAfter := time.Unix(int64(s.value), 0)
			if notAfter.Before(p.now) {
				expired = true
				text := fmt.Sprintf("the %s certificate %s expired at %s",
					s.labels["role"], s.labels["subject"], display.Time(notAfter))
				r.add(failed, "certificates", text, "renew it as described in the EtcdCertificateExpiring runbook", p.name())
			}
			if nextExpiry.IsZero() || notAfter.Before(nextExpiry) {
				nextExpiry = notAfter
			}
		}
	}

	switch {
	case expired: // already reported
	case !nextExpiry.IsZero():
		r.add(ok, "certificates", "the next certificate expires at "+display.Time(nextExpiry), "")
	case usesTLS:
		r.add(notMonitored, "certificates", "no exporter reports any certificates", "enable the tls collector")
	default:
		r.add(notMonitored, "certificates", "no endpoint uses TLS", "")
	}
}

// checkShard checks a fleet shard's clusters. It names only the clusters that have problems.
func (r *report) checkShard(ctx context.Context, shard *process) {
	const (
		maxConcurrent = 16 // requests to /probe
		maxDetailed   = 10 // any additional clusters with problems are listed by name only
	)

	clusters := shard.all(collector.ConfigValid)
	results := make([]report, len(clusters))

	var probes errgroup.Group
	probes.SetLimit(maxConcurrent)
	for i, s := range clusters {
		probes.Go(func() error {
			results[i].checkFleetCluster(ctx, shard, s.labels["name"], s.value == 1)
			return nil
		})
	}
	_ = probes.Wait() // failures are recorded in results

	withProblems := 0
	for i, result := range results {
		problems := slices.DeleteFunc(result, func(f finding) bool { return f.outcome == ok })
		if len(problems) == 0 {
			continue
		}
		withProblems++

		// With ok removed, the lowest outcome is the most severe.
		worst := slices.MinFunc(problems, func(a, b finding) int { return cmp.Compare(a.outcome, b.outcome) })
		name := clusters[i].labels["name"]
		if withProblems <= maxDetailed {
			r.add(worst.outcome, "fleet", "cluster "+name+": "+worst.subject+": "+worst.text, worst.advice)
		} else {
			r.add(worst.outcome, "fleet", "more clusters have problems", "check the shard's status page", name)
		}
	}

	switch {
	case len(clusters) == 0:
		r.add(ok, "fleet", "the shard has no clusters", "", shard.service.Host)
	case withProblems < len(clusters):
		text := fmt.Sprintf("%d of %d clusters are fully reachable and have no failing collectors",
			len(clusters)-withProblems, len(clusters))
		r.add(ok, "fleet", text, "", shard.service.Host)
	}
}

// checkFleetCluster checks one of a shard's clusters through /probe. isValid indicates whether the cluster's
// configuration is valid.
func (r *report) checkFleetCluster(ctx context.Context, shard *process, name string, isValid bool) {
	if !isValid {
		r.add(failed, "configuration", "invalid", adviceCheckLog)
		return
	}

	m, err := shard.read(ctx, "probe", url.Values{"cluster": {name}})
	if err != nil {
		r.add(failed, "/probe", shortError(err), adviceCheckLog)
		return
	}

	r.checkMembers(m, name)
	r.checkCollectors(m, name)
}
