// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	_ "embed" // for the template and the style sheet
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

// The status page truncates text that exceeds these lengths.
const (
	maxPageValueLength  = 200
	maxPageDetailLength = 500 // details of a problem
)

// scrapedCluster is the input for the status page: a cluster and the results of its most recent scrape.
type scrapedCluster struct {
	Name        string
	Labels      map[string]string
	ConfigErr   error              // see cluster.configErr
	LastResults *collector.Results // nil before the first scrape
}

// clusterView is the template data for one cluster.
type clusterView struct {
	scrapedCluster

	State             string
	Level             Level
	Problems          []Diagnosis
	Facts             []fact
	Voters            string              // healthy voters, such as "2 of 3"; empty if no members are known
	LargestDBEndpoint *etcd.EndpointState // the endpoint with the largest database, or nil
	Age               string              // time since the last scrape
}

// fact is an entry in a cluster's summary.
type fact struct {
	Name  string
	Value string
}

// page is the template data for the status page.
type page struct {
	Version string
	Shard   string // I/N, or empty without --shard
	Now     time.Time
	IsFleet bool // whether clusters are scraped at /probe rather than /metrics
	IsList  bool // whether to show one row per cluster rather than a single cluster's details

	Clusters []clusterView // most severe first
	Counts   []stateCount  // most severe first
}

// stateCount is the number of clusters in a given state.
type stateCount struct {
	State    string
	Level    Level
	Clusters int
}

// write renders the page for the given clusters.
func (p page) write(w io.Writer, clusters []scrapedCluster) error {
	for _, c := range clusters {
		p.Clusters = append(p.Clusters, viewOf(c, p.Now))
	}
	slices.SortStableFunc(p.Clusters, func(a, b clusterView) int {
		return cmp.Or(cmp.Compare(b.Level, a.Level), cmp.Compare(b.State, a.State))
	})

	// After sorting, clusters in the same state are adjacent.
	for i, c := range p.Clusters {
		if i == 0 || c.State != p.Clusters[i-1].State {
			p.Counts = append(p.Counts, stateCount{State: c.State, Level: c.Level})
		}
		p.Counts[len(p.Counts)-1].Clusters++
	}

	tmpl, err := template.New("page").Funcs(templateFuncs(p.Now)).Parse(pageHTML)
	if err != nil {
		return err
	}
	return tmpl.Execute(w, p)
}

func templateFuncs(now time.Time) template.FuncMap {
	return template.FuncMap{
		"clean":        func(s string) string { return display.Sanitize(s, maxPageValueLength) },
		"detail":       func(s string) string { return display.Sanitize(s, maxPageDetailLength) },
		"plural":       english.Plural,
		"bytes":        display.Size[int64],
		"comma":        humanize.Comma,
		"ago":          func(t time.Time) string { return relativeTime(t, now) },
		"id":           etcd.FormatID,
		"milliseconds": func(d time.Duration) time.Duration { return d.Round(time.Millisecond) },
		"interval":     func(d time.Duration) model.Duration { return model.Duration(d) },
		"quotaLevel":   quotaLevel,
		"issues":       etcd.KnownIssues,
		"group":        keyspace.Label,
		"first":        func(n int, groups []keyspace.Group) []keyspace.Group { return firstN(groups, n) },
	}
}

// viewOf diagnoses a cluster and returns its template data.
func viewOf(c scrapedCluster, now time.Time) clusterView {
	v := clusterView{scrapedCluster: c, State: "not scraped yet", Level: Unknown}
	if c.LastResults != nil {
		v.Problems = Diagnose(c.LastResults, now)
		v.LargestDBEndpoint = largestDatabase(c.LastResults.Endpoints)
		v.Age = display.Duration(now.Sub(c.LastResults.At))
		v.describeQuorum()
		v.describeVoters()
		v.describeData()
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

// configProblem describes a cluster's ConfigErr.
func configProblem(c scrapedCluster) Diagnosis {
	summary := "The configuration is invalid, so the last valid one is still in use"
	if c.LastResults == nil {
		summary = "The configuration is invalid, and there is no data for the cluster"
	}

	return Diagnosis{
		Level:   Warning,
		Alert:   "EtcdMonitoringDegraded",
		Summary: summary,
		Details: strings.Split(c.ConfigErr.Error(), "\n"),
	}.withNextStep()
}

// largestDatabase returns the endpoint with the largest database, or nil if all are down.
func largestDatabase(endpoints []etcd.EndpointState) *etcd.EndpointState {
	var largest *etcd.EndpointState
	for i, e := range endpoints {
		if !e.Up() {
			continue
		}
		if largest == nil || e.Status.DBSize > largest.Status.DBSize {
			largest = &endpoints[i]
		}
	}
	return largest
}

func (v *clusterView) addFact(name, format string, args ...any) {
	value := display.Sanitize(fmt.Sprintf(format, args...), maxPageValueLength)
	v.Facts = append(v.Facts, fact{Name: name, Value: value})
}

// describeQuorum adds the quorum fact. It also sets the cluster's initial state, which any problem overrides.
func (v *clusterView) describeQuorum() {
	quorum := v.LastResults.HasQuorum()
	if quorum.Status == etcd.False && len(v.LastResults.Members) == 0 {
		// Without a member list, members that the exporter does not know about may still have a quorum.
		quorum = etcd.Condition{Reason: etcd.ErrNoMemberList.Error()}
	}

	v.State = "healthy"
	v.Level = OK
	switch quorum.Status {
	case etcd.True:
		v.addFact("Quorum", "yes")
	case etcd.False:
		v.addFact("Quorum", "lost")
	default:
		v.addFact("Quorum", "unknown: %s", quorum.Reason)
		v.State = "unknown"
		v.Level = Unknown
	}
}

// describeVoters adds the number of healthy voters and the failure tolerance.
func (v *clusterView) describeVoters() {
	voters := v.LastResults.Voters()
	if len(voters) == 0 {
		return
	}

	var monitored, healthy int
	for _, m := range voters {
		if m.URL != "" { // the exporter has an endpoint for this member
			monitored++
		}
		if m.Healthy().Status == etcd.True {
			healthy++
		}
	}
	v.Voters = fmt.Sprintf("%d of %d", healthy, len(voters))
	v.addFact("Healthy voters", "%s", v.Voters)

	tolerance, whyUnknown := v.LastResults.FailureTolerance()
	switch {
	case whyUnknown == "":
		v.addFact("Failure tolerance", "%d", max(tolerance, 0))
	case monitored < len(voters):
		v.addFact("Failure tolerance", "unknown: the exporter monitors only %d of %d voters", monitored, len(voters))
	default:
		v.addFact("Failure tolerance", "unknown: %s", whyUnknown)
	}
}

// describeData adds facts about the leader, the revisions, the exporter that counts keys, and the alarms.
func (v *clusterView) describeData() {
	if leader, ok := v.LastResults.Leader(); ok {
		v.addFact("Leader", "%s", leader.DisplayName())
	}
	if revision := v.LastResults.Revision(); revision > 0 {
		v.addFact("Revision", "%s", humanize.Comma(revision))
	}
	if v.LastResults.CompactErr == nil && v.LastResults.CompactRevision > 0 {
		v.addFact("Compacted at", "%s", humanize.Comma(v.LastResults.CompactRevision))
	}

	switch active := v.LastResults.ActiveExporter; {
	case active == nil:
	case active.IsSelf:
		v.addFact("Keys counted by", "this exporter, for member %s", active.Member)
	case active.Member != "":
		v.addFact("Keys counted by", "the exporter for member %s", active.Member)
	default:
		v.addFact("Keys counted by", "unknown: no voter is responding")
	}

	var alarms []string
	for _, a := range v.LastResults.Alarms {
		alarms = append(alarms, a.Type)
	}
	if len(alarms) > 0 {
		v.addFact("Alarms", "%s", strings.Join(alarms, ", "))
	}
}
