// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	_ "embed" // the templates
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string
)

// Cluster is a cluster on the status page.
type Cluster struct {
	Name      string
	Labels    map[string]string
	ConfigErr error              // a bad file or missing credentials
	Last      *collector.Results // nil before the first scrape
}

// clusterView is what the template shows of a cluster.
type clusterView struct {
	Cluster
	State    string
	Level    Level
	Problems []Problem
	Facts    [][2]string   // name and value
	Voters   string        // healthy ones, such as "2 of 3"; empty if no member is known
	Largest  *etcd.Answers // the endpoint with the largest database, or nil
	Age      string
}

// page is a status page.
type page struct {
	Version string
	Shard   string // I/N, or empty
	Now     time.Time
	IsFleet bool // /metrics has no cluster, and / is a list
	IsList  bool // one row for each cluster, instead of the details of one

	Clusters []clusterView // worst first
	Counts   []stateCount  // likewise
}

// stateCount is the number of clusters in a state.
type stateCount struct {
	State    string
	Level    Level
	Clusters int
}

func (p page) write(w io.Writer, clusters []Cluster) error {
	now := p.Now
	for _, c := range clusters {
		p.Clusters = append(p.Clusters, viewOf(c, now))
	}
	slices.SortStableFunc(p.Clusters, func(a, b clusterView) int {
		return cmp.Or(cmp.Compare(b.Level, a.Level), cmp.Compare(b.State, a.State))
	})

	for i, c := range p.Clusters {
		if i == 0 || c.State != p.Clusters[i-1].State {
			p.Counts = append(p.Counts, stateCount{State: c.State, Level: c.Level})
		}
		p.Counts[len(p.Counts)-1].Clusters++
	}

	html := template.New("page").Funcs(template.FuncMap{
		"clean":        func(s string) string { return display.Clean(s, 200) },
		"detail":       func(s string) string { return display.Clean(s, 500) },
		"plural":       english.Plural,
		"bytes":        display.Size[int64],
		"comma":        humanize.Comma,
		"ago":          func(t time.Time) string { return humanize.RelTime(t, now, "ago", "from now") },
		"id":           etcd.FormatID,
		"milliseconds": func(d time.Duration) time.Duration { return d.Round(time.Millisecond) },
		"interval":     func(d time.Duration) model.Duration { return model.Duration(d) },
		"quotaLevel":   quotaLevel,
		"issues":       etcd.KnownIssues,
		"group":        keyspace.Label,
		"first":        func(n int, groups []keyspace.Group) []keyspace.Group { return groups[:min(n, len(groups))] },
	})
	if _, err := html.Parse(pageHTML); err != nil {
		return err
	}
	return html.Execute(w, p)
}

// configProblem is that of a cluster with a bad file or missing credentials.
func configProblem(c Cluster) Problem {
	summary := "The configuration is invalid: the last valid one is in use"
	if c.Last == nil {
		summary = "The configuration is invalid: the cluster is not monitored"
	}

	p := Problem{Level: Warning, Alert: "EtcdMonitoringDegraded", Summary: summary, Details: strings.Split(c.ConfigErr.Error(), "\n")}
	return p.withNextStep()
}

func viewOf(c Cluster, now time.Time) clusterView {
	v := clusterView{Cluster: c, State: "not scraped yet", Level: Unknown}
	if c.Last != nil {
		v.Problems = Problems(c.Last, now)
		v.describe(now)
	}
	if c.ConfigErr != nil {
		v.Problems = append(v.Problems, configProblem(c))
	}

	if len(v.Problems) > 0 {
		v.Level = v.Problems[0].Level
		v.State = v.Level.String()
	}
	return v
}

// describe adds what the last scrape has found, apart from problems.
func (v *clusterView) describe(now time.Time) {
	c := v.Cluster
	for i := range c.Last.Endpoints {
		e := &c.Last.Endpoints[i]
		if e.Up() && (v.Largest == nil || e.Status.DBSize > v.Largest.Status.DBSize) {
			v.Largest = e
		}
	}

	v.Age = now.Sub(c.Last.At).Round(time.Second).String()
	v.State, v.Level = "healthy", OK
	quorum := c.Last.HasQuorum()
	if quorum.Status == etcd.False && len(c.Last.Members) == 0 { // the endpoints may be a minority
		quorum = etcd.Condition{Reason: etcd.ErrNoMemberList.Error()}
	}
	if quorum.Status == etcd.Unknown {
		v.State, v.Level = "unknown", Unknown
	}

	fact := func(name, format string, args ...any) {
		v.Facts = append(v.Facts, [2]string{name, display.Clean(fmt.Sprintf(format, args...), 200)})
	}
	switch quorum.Status {
	case etcd.True:
		fact("Quorum", "yes")
	case etcd.False:
		fact("Quorum", "lost")
	default:
		fact("Quorum", "unknown: %s", quorum.Reason)
	}
	voters, healthy, seen := c.Last.Voters(), 0, 0
	for _, m := range voters {
		if m.URL != "" {
			seen++
		}
		if m.Healthy().Status == etcd.True {
			healthy++
		}
	}
	if len(voters) > 0 {
		v.Voters = fmt.Sprintf("%d of %d", healthy, len(voters))
		fact("Healthy voters", "%s", v.Voters)
	}
	switch n, unknown := c.Last.FailureTolerance(); {
	case len(voters) == 0:
	case unknown == "":
		fact("Failure tolerance", "%d", max(n, 0))
	case seen < len(voters):
		fact("Failure tolerance", "unknown: the exporter sees %d of %d members", seen, len(voters))
	default:
		fact("Failure tolerance", "unknown: %s", unknown)
	}
	if leader, ok := c.Last.Leader(); ok {
		fact("Leader", "%s", leader.Label())
	}
	if revision := c.Last.Revision(); revision > 0 {
		fact("Revision", "%s", humanize.Comma(revision))
	}
	if c.Last.CompactErr == nil && c.Last.CompactRevision > 0 {
		fact("Compacted at", "%s", humanize.Comma(c.Last.CompactRevision))
	}
	switch duty := c.Last.Duty; {
	case duty == nil:
	case duty.IsOurs:
		fact("Keys are counted by", "this exporter, of member %s", duty.Member)
	case duty.Member != "":
		fact("Keys are counted by", "the exporter of member %s", duty.Member)
	default:
		fact("Keys are counted by", "unknown: no voter answers")
	}
	var alarms []string
	for _, a := range c.Last.Alarms {
		alarms = append(alarms, a.Type)
	}
	if len(alarms) > 0 {
		fact("Alarms", "%s", strings.Join(alarms, ", "))
	}
}
