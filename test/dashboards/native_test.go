// SPDX-License-Identifier: Apache-2.0

package dashboards

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// nativePanels lists the panels that need only etcd's own metrics. The first group corresponds to
// the panels in etcd's upstream dashboard.
var nativePanels = []string{
	"Healthy members", "Requests by method", "Failures by method", "Active streams", "Database size",
	"Disk: WAL fsync", "Disk: backend commit", "Memory", "Client traffic in", "Client traffic out",
	"Peer traffic in", "Peer traffic out", "Raft proposals", "Leader changes in a day", "Round trip to peers",

	"Status", "Alarm", "Quota used", "Members", "Health", "Slow applies and reads", "Watchers",
	"Peer connections", "Pending proposals", "Revisions", "CPU", "File descriptors",
	"Stalls and elections",
}

// TestWithoutExporter selects each of four jobs on the Details dashboard. Two differ only in their
// namespace, and one has a member label. The panels must show the members of that job and no others.
func TestWithoutExporter(t *testing.T) {
	binary := tool(t, "prometheus")

	l, err := lab.Start(t.Context(), lab.Options{TLS: lab.Plain, Fsync: true})
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	var targets []string
	for _, endpoint := range l.Endpoints() {
		targets = append(targets, strings.TrimPrefix(endpoint, "http://"))
	}

	group := func(labels mapping, targets ...string) mapping { return mapping{"targets": targets, "labels": labels} }
	config := writeYAML(t, mapping{
		"global": mapping{"scrape_interval": "1s"},
		"scrape_configs": []mapping{
			{"job_name": "kube-etcd", "static_configs": []mapping{group(nil, targets[:2]...)}},
			{"job_name": "etcd", "static_configs": []mapping{
				group(mapping{"cluster": "prod", "namespace": "shop"}, targets[1:]...),
				group(mapping{"cluster": "prod", "namespace": "bank"}, targets[:2]...),
				group(mapping{"cluster": "named", "member": "m0"}, targets[0]),
				group(mapping{"cluster": "named", "member": "m1"}, targets[1]),
			}},
		},
	})

	p, err := stack.StartProgram(t.Context(), binary,
		"--config.file="+config, "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, p.Stop()) })

	details := load(t, "details")
	clusters := map[string][]string{
		"kube-etcd":      targets[:2],
		"prod/shop/etcd": targets[1:],
		"prod/bank/etcd": targets[:2],
		"named/etcd":     {"m0", "m1"},
	}
	for cluster, members := range clusters {
		v := viewer{t: t, prometheus: p.URL, details: details, cluster: cluster}
		for _, title := range nativePanels {
			must(t, stack.Await(t.Context(), 3*time.Minute, cluster+": "+title, func() error {
				if err := l.Load(t.Context(), lab.LoadOptions{Keys: 1}); err != nil {
					return err
				}
				return v.checkPanel(title, members)
			}))
		}
	}
}

// viewer runs the queries of the Details dashboard as Grafana does after a user selects a cluster.
type viewer struct {
	t          *testing.T
	prometheus string
	details    dashboard
	cluster    string
}

// checkPanel returns an error if a panel is empty or shows any member that is not in members.
func (v viewer) checkPanel(title string, members []string) error {
	variables, err := v.variables()
	if err != nil {
		return err
	}

	var all []series
	for _, target := range v.details.panel(v.t, title).Targets {
		found, err := v.query(variables.Replace(target.Expr))
		if err != nil {
			return err
		}
		all = append(all, found...)
	}

	foreign := slices.ContainsFunc(all, func(s series) bool {
		member := cmp.Or(s.Metric["member"], s.Metric["instance"])
		return member != "" && !slices.Contains(members, member)
	})

	if len(all) == 0 || foreign {
		return fmt.Errorf("got %v, want series of %v", all, members)
	}
	return nil
}

// variables resolves the hidden variables, which come after the data source and cluster variables.
func (v viewer) variables() (*strings.Replacer, error) {
	pairs := []string{"query_result", "", "$__rate_interval", "2m", "$__interval", "2s", "$__range", "1h", "$cluster", v.cluster}
	for _, variable := range v.details.Templating.List[2:] {
		found, err := v.query(strings.NewReplacer(pairs...).Replace(variable.Query))
		if err != nil {
			return nil, err
		}
		if len(found) != 1 {
			return nil, fmt.Errorf("variable %s has the values %v, want exactly one", variable.Name, found)
		}

		// The result has at most one label. Earlier pairs win, and $cluster is a prefix of $cluster_label.
		value := strings.Join(slices.Collect(maps.Values(found[0].Metric)), "")
		pairs = slices.Insert(pairs, 0, "$"+variable.Name, value)
	}

	return strings.NewReplacer(pairs...), nil
}

type series struct{ Metric map[string]string }

func (v viewer) query(expr string) ([]series, error) {
	address := v.prometheus + "/api/v1/query?query=" + url.QueryEscape(expr)
	request, err := http.NewRequestWithContext(v.t.Context(), http.MethodGet, address, http.NoBody)
	must(v.t, err)

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	var body struct {
		Error string
		Data  struct{ Result []series }
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	if body.Error != "" {
		return nil, fmt.Errorf("%s: %s", expr, body.Error)
	}
	return body.Data.Result, err
}
