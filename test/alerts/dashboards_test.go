// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// mayBeEmpty lists the queries that may have no result, by dashboard, panel and ref ID, with the reason.
var mayBeEmpty = map[string]string{
	"details/Endpoints B":            "requires a newer etcd version",
	"details/Exporter C":             "the exporter has no problem; see test/dashboards",
	"details/Backups E":              "no restore drill",
	"details/Recovery time A":        "no restore drill",
	"details/New keys by resource B": "no API server",
	"details/Keys by resource B":     "no API server",
	"details/Bytes by resource A":    "no API server",
	"details/Stalls and elections A": "no fsync; see test/dashboards",
	"details/Stalls and elections B": "only on a busy machine",
	"details/Request duration C":     "no API server",
	"details/Request duration B":     "no --metrics=extensive",
	"details/Memory B":               "no memory limit",
	"details/Members F":              "no fsync; see test/dashboards",
	"details/Disk: WAL fsync A":      "no fsync; see test/dashboards",
	"details/Round trip to peers A":  "too rare for the scaled ranges; see test/dashboards",
	"details/Failures by method B":   "too rare for the scaled ranges",
}

// panel is a dashboard, a row or a panel.
type panel struct {
	Title   string
	Targets []struct {
		Expr  string
		RefID string
	}
	Panels []panel
}

// queries returns the queries of p and its children, keyed by panel title and ref ID.
func (p panel) queries() map[string]string {
	all := map[string]string{}
	for _, target := range p.Targets {
		all[p.Title+" "+target.RefID] = target.Expr
	}

	for _, child := range p.Panels {
		maps.Copy(all, child.queries())
	}
	return all
}

// testDashboards checks that every query of every panel has returned a result since began.
func testDashboards(t *testing.T, s *stack.Stack, began time.Time) {
	variables := strings.NewReplacer(
		"$clusters", ".*",
		"$cluster_label", "lab",
		"$exporter_cluster", "lab",
		"$namespace", "",
		"$job", "etcd",
		"$member", "member",
		"$__rate_interval", "5s",
		"$__interval", "10s",
		"$__range", "20m",
		"[1h:1m]", "[30s:1s]",
	)

	for _, name := range []string{"overview", "details", "remediation"} {
		var dashboard panel
		text, err := os.ReadFile(filepath.Join(root, "dashboards", "etcdops-"+name+".json"))
		must(t, err, json.Unmarshal(text, &dashboard))

		for title, query := range dashboard.queries() {
			series, err := s.Series(t.Context(), variables.Replace(query), began)
			missing := series == 0 && mayBeEmpty[name+"/"+title] == ""
			if err != nil || missing {
				t.Errorf("%s/%s: %d series, %v: %s", name, title, series, err, query)
			}
		}
	}
}
