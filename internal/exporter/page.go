// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	_ "embed" // the templates
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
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
	Name string
	Last *collector.Results // nil before the first scrape
}

// clusterView is what the template shows of a cluster.
type clusterView struct {
	Cluster
	State    string
	Level    Level
	Problems []Problem
	Facts    [][2]string // name and value
	Scrape   string      // path of its metrics
	Age      string
}

// WritePage writes the status page.
func WritePage(w io.Writer, now time.Time, version string, clusters []Cluster) error {
	page := template.New("page").Funcs(template.FuncMap{
		"clean":        func(s string) string { return display.Clean(s, 200) },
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
	if _, err := page.Parse(pageHTML); err != nil {
		return err
	}
	views := make([]clusterView, len(clusters))
	for i, c := range clusters {
		views[i] = viewOf(c, now)
		if len(clusters) == 1 {
			views[i].Scrape = "/metrics"
		}
	}
	return page.Execute(w, map[string]any{"Version": version, "Clusters": views})
}

func viewOf(c Cluster, now time.Time) clusterView {
	v := clusterView{Cluster: c, State: "not scraped yet", Level: Unknown, Scrape: "/probe?cluster=" + template.URLQueryEscaper(c.Name)}
	if c.Last == nil {
		return v
	}
	v.Problems = Problems(c.Last, now)
	v.Age = now.Sub(c.Last.At).Round(time.Second).String()
	v.State, v.Level = "healthy", OK
	quorum := c.Last.HasQuorum()
	if quorum.Status == etcd.Unknown {
		v.State, v.Level = "unknown", Unknown
	}
	if len(v.Problems) > 0 {
		v.Level = v.Problems[0].Level
		v.State = v.Level.String()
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
		fact("Healthy voters", "%d of %d", healthy, len(voters))
	}
	switch n, unknown := c.Last.FailureTolerance(); {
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
	var alarms []string
	for _, a := range c.Last.Alarms {
		alarms = append(alarms, a.Type)
	}
	if len(alarms) > 0 {
		fact("Alarms", "%s", strings.Join(alarms, ", "))
	}
	return v
}
