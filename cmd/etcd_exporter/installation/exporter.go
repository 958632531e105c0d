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

	"github.com/etcdops/etcdops/internal/display"
)

const (
	collectorSuccess = "etcdops_exporter_collector_success"
	configValid      = "etcdops_exporter_cluster_config_valid"

	// lateScrape is Prometheus's lookback delta: after it, the rules see no series of an exporter.
	lateScrape = 5 * time.Minute

	seeLog = "the exporter's log has the error"
)

// exporters checks all exporters. Those that have a cluster at /metrics are taken to watch the same
// one, each from its own node. The others are shards of a fleet.
func (r *report) exporters(ctx context.Context, o Options, c client) {
	var all, onNodes, shards []*process
	for _, service := range o.Exporters {
		all = append(all, r.ask(ctx, "exporter", service, c)...)
	}
	for _, p := range all {
		// Without collectors, only the name that flags give to a cluster tells an exporter from a shard.
		isForwarder := o.MetricsOnly && len(p.all(configValid)) == 1 && p.has(configValid, "name", "default")

		switch {
		case p.err != nil:
		case !p.has("etcd_exporter_build_info"):
			r.add(failed, "exporter", p.service.Host+" is not an etcd_exporter", "see which program uses this port on the node", p.name())
		case p.has(collectorSuccess) || isForwarder:
			onNodes = append(onNodes, p)
		default:
			shards = append(shards, p)
		}
	}
	if len(onNodes) > 0 {
		r.missing("exporter", o.Nodes, all)
	}

	for _, p := range slices.Concat(onNodes, shards) {
		r.scraped(p)
	}
	for _, p := range onNodes {
		r.forwarded(ctx, p)
	}

	switch {
	case len(onNodes) == 0:
	case o.MetricsOnly:
		r.add(notWatched, "cluster", "alarms by member, keys, backups, certificates, clocks and disks", "set exporter.metricsOnly=false")
	default:
		r.cluster(onNodes)
	}

	for _, p := range shards {
		r.fleet(ctx, p)
	}
}

func (r *report) scraped(p *process) {
	const advice = "with prometheus-operator, set operator.labels to the labels that your Prometheus selects; " +
		"without it, add the scrape configuration that helm get notes prints"

	last := p.first("etcdops_exporter_last_scrape_timestamp_seconds").value
	switch {
	case last == 0:
		r.add(failed, "scrapes", "Prometheus has not scraped the exporter since it started", advice, p.name())
	case p.age(last) > lateScrape:
		r.add(failed, "scrapes", "Prometheus last scraped the exporter "+display.Whole(p.age(last))+" ago", "see the page Targets of Prometheus", p.name())
	default:
		r.add(ok, "scrapes", "Prometheus scrapes the exporter", "", p.name())
	}
}

// forwarded reads etcd's own metrics through an exporter. With exporter_per_member, /sd/native lists
// only the member of its node.
func (r *report) forwarded(ctx context.Context, p *process) {
	const advice = "see whether the member runs, and serves /metrics at that URL"

	var targets []struct {
		Labels map[string]string `json:"labels"`
	}
	if err := p.client.getJSON(ctx, p.service.JoinPath("sd/native"), p.address, &targets); err != nil {
		r.add(failed, "etcd metrics", "/sd/native: "+reason(err), seeLog, p.name())
	}

	for _, target := range targets {
		member := target.Labels["__param_url"]
		native, err := p.read(ctx, "native", url.Values{"cluster": {target.Labels["__param_cluster"]}, "url": {member}})
		switch {
		case err != nil:
			r.add(failed, "etcd metrics", "not forwarded from "+member+": "+reason(err), advice, p.name())
		case !native.has("etcd_server_has_leader"):
			r.add(failed, "etcd metrics", member+" does not serve etcd's metrics", advice, p.name())
		default:
			r.add(ok, "etcd metrics", "etcd's own metrics are forwarded", "", p.name())
		}
	}
}

// cluster checks what the exporters of one cluster watch together.
func (r *report) cluster(exporters []*process) {
	for _, p := range exporters {
		r.members(p.metrics, p.name())
	}
	for _, p := range exporters {
		r.collectors(p.metrics, p.name())
	}
	r.disks(exporters)
	r.keys(exporters)
	r.certificates(exporters)
	r.backups(exporters)
}

func (r *report) members(m metrics, where string) {
	endpoints := m.all("etcdops_endpoint_up")
	unmonitored := int(m.first("etcdops_cluster_members_unmonitored").value)

	reachesAll := unmonitored == 0
	for _, up := range endpoints {
		if up.value == 1 {
			continue
		}
		reachesAll = false

		endpoint := up.labels["url"]
		why := m.first("etcdops_endpoint_failure", "url", endpoint).labels["reason"]
		advice := "see whether the member runs, and whether the exporter's node can connect to it"
		if why == "tls" || why == "auth" {
			advice = "correct the exporter's credentials for etcd; its log has the error"
		}
		r.add(failed, "members", "cannot reach "+endpoint+": "+why, advice, where)
	}

	switch {
	case len(endpoints) == 0:
		r.add(pending, "members", "the collector status has no result", "", where)
	case unmonitored > 0:
		r.add(failed, "members", "no endpoint leads to "+english.Plural(unmonitored, "member", ""), "set discover: true, or list all endpoints", where)
	case reachesAll && !m.has("etcdops_member_info"):
		r.add(unknown, "members", "every endpoint answers, but there is no member list", "", where)
	case reachesAll:
		started := len(m.all("etcdops_member_info")) - int(m.first("etcdops_cluster_members_unstarted").value)
		r.add(ok, "members", fmt.Sprintf("reached: %d of %[1]d", started), "", where)
	}
}

func (r *report) collectors(m metrics, where string) {
	var failing []string
	for _, s := range m.all(collectorSuccess) {
		if s.value == 0 {
			failing = append(failing, s.labels["collector"])
		}
	}

	if len(failing) > 0 {
		r.add(failed, "collectors", "failing: "+strings.Join(failing, ", "), seeLog, where)
		return
	}
	r.add(ok, "collectors", "none fails", "", where)
}

func (r *report) disks(exporters []*process) {
	names := map[string]string{} // by member ID
	answers := map[string]bool{}
	watched := map[string]bool{}
	for _, p := range exporters {
		for _, s := range p.all("etcdops_member_info") {
			names[s.labels["member_id"]] = cmp.Or(s.labels["member"], s.labels["member_id"])
		}
		for _, s := range p.all("etcdops_endpoint_info") {
			id := s.labels["member_id"]
			answers[id] = true
			watched[id] = watched[id] || p.has("etcdops_endpoint_disk_free_bytes", "url", s.labels["url"])
		}
	}

	byName := func(a, b string) int { return cmp.Compare(names[a], names[b]) }
	for _, id := range slices.SortedFunc(maps.Keys(names), byName) {
		switch {
		case watched[id]:
			r.add(ok, "disks", "free space is watched", "", names[id])
		case answers[id]:
			r.add(notWatched, "disks", "no exporter sees the data directory", "run an exporter on the member's node, and mount the data directory", names[id])
		default:
			r.add(unknown, "disks", "the member does not answer", "", names[id])
		}
	}
	if len(names) == 0 {
		r.add(unknown, "disks", "there is no member list", "")
	}
}

func (r *report) keys(exporters []*process) {
	var enabled, counted bool
	for _, p := range exporters {
		enabled = enabled || p.has(collectorSuccess, "collector", "keyspace")
		for _, s := range p.all("etcdops_keyspace_scan_success") {
			counted = true
			prefix := s.labels["prefix"]
			if s.value == 0 {
				r.add(failed, "keys", "cannot be counted below "+prefix, seeLog, p.name())
				continue
			}
			keys := int64(p.first("etcdops_keyspace_keys", "prefix", prefix).value)
			r.add(ok, "keys", "counted below "+prefix+": "+humanize.Comma(keys), "", p.name())
		}
	}

	switch {
	case counted:
	case enabled:
		r.add(pending, "keys", "no exporter has finished a count yet", "")
	default:
		r.add(notWatched, "keys", "no exporter counts them", "the exporter that should count them is not running, or the collector keyspace is disabled")
	}
}

func (r *report) certificates(exporters []*process) {
	var next time.Time
	var expired, usesTLS bool
	for _, p := range exporters {
		for _, s := range p.all("etcdops_endpoint_up") {
			usesTLS = usesTLS || strings.HasPrefix(s.labels["url"], "https:")
		}
		for _, s := range p.all("etcdops_certificate_not_after_timestamp_seconds") {
			notAfter := time.Unix(int64(s.value), 0)
			if notAfter.Before(p.now) {
				expired = true
				text := fmt.Sprintf("the %s certificate %s expired at %s", s.labels["role"], s.labels["subject"], display.Stamp(notAfter))
				r.add(failed, "certificates", text, "renew it: see the runbook EtcdCertificateExpiring", p.name())
			}
			if next.IsZero() || notAfter.Before(next) {
				next = notAfter
			}
		}
	}

	switch {
	case expired:
	case !next.IsZero():
		r.add(ok, "certificates", "the first one expires at "+display.Stamp(next), "")
	case usesTLS:
		r.add(notWatched, "certificates", "no exporter reports one", "enable the collector tls")
	default:
		r.add(notWatched, "certificates", "no endpoint uses TLS", "")
	}
}

// fleet checks the clusters of a shard, and reports only those with problems.
func (r *report) fleet(ctx context.Context, shard *process) {
	const (
		concurrent = 16
		shown      = 10 // clusters with problems
	)

	clusters := shard.all(configValid)
	results := make([]report, len(clusters))
	var probes errgroup.Group
	probes.SetLimit(concurrent)
	for i, s := range clusters {
		probes.Go(func() error {
			results[i].probe(ctx, shard, s.labels["name"], s.value == 1)
			return nil
		})
	}
	_ = probes.Wait() // errors are findings

	bad := 0
	for i, result := range results {
		problems := slices.DeleteFunc(result, func(f finding) bool { return f.verdict == ok })
		if len(problems) == 0 {
			continue
		}
		bad++

		worst := slices.MinFunc(problems, func(a, b finding) int { return cmp.Compare(a.verdict, b.verdict) })
		if bad <= shown {
			r.add(worst.verdict, "fleet", "cluster "+clusters[i].labels["name"]+": "+worst.subject+": "+worst.text, worst.advice)
		} else {
			r.add(worst.verdict, "fleet", "more clusters", "see the status page of the shard", clusters[i].labels["name"])
		}
	}

	switch {
	case len(clusters) == 0:
		r.add(ok, "fleet", "the shard has no clusters", "", shard.service.Host)
	case bad < len(clusters):
		r.add(ok, "fleet", fmt.Sprintf("clusters with all members reached and no failing collector: %d of %d", len(clusters)-bad, len(clusters)), "", shard.service.Host)
	}
}

// probe checks one cluster of a fleet.
func (r *report) probe(ctx context.Context, shard *process, name string, isValid bool) {
	if !isValid {
		r.add(failed, "configuration", "invalid", seeLog)
		return
	}

	m, err := shard.read(ctx, "probe", url.Values{"cluster": {name}})
	if err != nil {
		r.add(failed, "/probe", reason(err), seeLog)
		return
	}
	r.members(m, name)
	r.collectors(m, name)
}
