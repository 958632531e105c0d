// SPDX-License-Identifier: Apache-2.0

// Package rules uses promtool to test the shipped rule files against combinations of sources and labels.
// Each case lists every alert that fires, so both duplicate and missing alerts fail the test.
package rules

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const root = "../.."

// series maps each series to its values in promtool's notation, one per minute.
type series map[string]string

// merge combines series. If a series appears more than once, the last value wins.
func merge(all ...series) series {
	merged := series{}
	for _, s := range all {
		maps.Copy(merged, s)
	}
	return merged
}

// cluster is an etcd cluster with a 1 GB quota and the members m1 through m3 at 10.0.0.1 through 10.0.0.3.
type cluster struct {
	id    string // Member IDs are id+"1" to id+"3". If empty, etcd_server_id is left out.
	down  int    // The number of members that stop in minute 3, starting with m1.
	full  bool   // m3 uses 93% of its quota.
	flood bool   // There are 200,000 events.
}

// whileUp returns the values of a series that ends when the member stops.
func (c cluster) whileUp(member int, value string) string {
	if member <= c.down {
		return value + "x2 stale"
	}
	return value + "x99"
}

// failing returns the values of a gauge that falls to 0 in minute 3 if fails is true.
func failing(fails bool) string {
	if fails {
		return "1x2 0x99"
	}
	return "1x99"
}

func (c cluster) size(member int) string {
	if c.full && member == 3 {
		return "93e7"
	}
	return "1e7"
}

func (c cluster) events() string {
	if c.flood {
		return "200000x99"
	}
	return "100x99"
}

// native returns etcd's own metrics, as scraped with the given target labels.
func (c cluster) native(labels string) series {
	s := series{}
	for m := 1; m <= 3; m++ {
		target := fmt.Sprintf(`%s,instance="10.0.0.%d:2381"`, labels, m)

		s["up{"+target+"}"] = failing(m <= c.down)
		s["etcd_mvcc_db_total_size_in_bytes{"+target+"}"] = c.whileUp(m, c.size(m))
		s["etcd_server_quota_backend_bytes{"+target+"}"] = c.whileUp(m, "1e9")
		s["etcd_server_has_leader{"+target+"}"] = c.whileUp(m, "1")
		if m > c.down {
			s["etcd_server_has_leader{"+target+"}"] = failing(c.down > 1)
		}

		if c.id != "" {
			s[fmt.Sprintf(`etcd_server_id{%s,server_id="%s%d"}`, target, c.id, m)] = c.whileUp(m, "1")
		}
	}

	return s
}

// exporter returns the exporter's metrics with the given target labels.
func (c cluster) exporter(labels string) series {
	s := series{
		`etcdops_cluster_members{role="voter",` + labels + "}":                           "3x99",
		"etcdops_cluster_quorum_size{" + labels + "}":                                    "2x99",
		`etcdops_keyspace_group_keys{prefix="/registry/",group="events",` + labels + "}": c.events(),
	}

	for m := 1; m <= 3; m++ {
		endpoint := fmt.Sprintf(`%s,url="https://10.0.0.%d:2379"`, labels, m)
		member := fmt.Sprintf(`member="m%d",member_id="%s%d"`, m, c.id, m)

		s["etcdops_endpoint_up{"+endpoint+"}"] = failing(m <= c.down)
		s["etcdops_endpoint_info{"+endpoint+","+member+"}"] = c.whileUp(m, "1")
		s["etcdops_endpoint_db_size_bytes{"+endpoint+"}"] = c.whileUp(m, c.size(m))
		s["etcdops_endpoint_db_quota_bytes{"+endpoint+"}"] = c.whileUp(m, "1e9")
		s["etcdops_member_info{"+labels+","+member+"}"] = "1x99"
		s["etcdops_member_healthy{"+labels+","+member+"}"] = failing(m <= c.down || c.down > 1)
	}

	return s
}

// apiserver returns the metrics of an API server that uses the cluster.
func (c cluster) apiserver(labels string) series {
	return series{
		"apiserver_storage_size_bytes{" + labels + "}":                c.size(3) + "x99",
		`apiserver_storage_objects{resource="events",` + labels + "}": c.events(),
	}
}

// vanishing makes constant series end in the given minute, as if their targets had been removed.
func vanishing(s series, minute int) series {
	ended := series{}
	for name, values := range s {
		value, _, _ := strings.Cut(values, "x")
		ended[name] = fmt.Sprintf("%sx%d stale", value, minute-1)
	}
	return ended
}

// expectAlerts fails unless the alerts that fire during the first minutes of the input are exactly those
// in want. Each alert is written as NAME{LABELS}, without the severity label.
func expectAlerts(t *testing.T, input series, minutes int, want []string) {
	t.Helper()
	expectPeriods(t, filepath.Join(root, "alerts"), input, period{to: minutes, want: want})
}

// period lists every alert that fires at any time in a range of minutes. Both ends are inclusive.
type period struct {
	from    int
	to      int
	pending bool // Pending alerts also count.
	want    []string
}

// object is a mapping in a promtool test file.
type object = map[string]any

// check returns the promtool expression test for the period.
func (p period) check() object {
	var samples []object
	for _, alert := range p.want {
		name, labels, _ := strings.Cut(alert, "{")
		samples = append(samples, object{"labels": fmt.Sprintf("{alertname=%q,%s", name, labels), "value": 1})
	}

	states := "firing"
	if p.pending {
		states += "|pending"
	}

	// Ranges exclude their start, so the extra second brings in the first minute of the period.
	const fired = `group without (alertstate, severity) (last_over_time(ALERTS{alertstate=~%q}[%dm1s]))`
	return object{
		"expr":        fmt.Sprintf(fired, states, p.to-p.from),
		"eval_time":   fmt.Sprintf("%dm", p.to),
		"exp_samples": samples,
	}
}

// ruleGroups returns the names and files of the rule groups in dir, in evaluation order. The
// remediation and backup groups are included only if the input has their series.
func ruleGroups(dir string, input series) (groups, files []string) {
	// Each group runs before the groups that it depends on, which produces the longest delays.
	names := "performance exporter membership space cluster history hosts requests sources"

	selectors := strings.Join(slices.Collect(maps.Keys(input)), " ")
	if strings.Contains(selectors, "etcdops_remediation_") {
		names = "remediation " + names
	}
	if strings.Contains(selectors, "etcdops_backup_") {
		names = "backups " + names
	}

	for name := range strings.FieldsSeq(names) {
		file := filepath.Join(dir, "etcdops-"+name+".yaml")
		if _, err := os.Stat(file); err != nil {
			continue // The group is disabled in the mixin's settings.
		}

		groups = append(groups, "etcdops-"+name)
		files = append(files, file)
	}
	return groups, files
}

// expectPeriods evaluates the rule files in dir and fails unless each period has exactly the
// wanted alerts.
func expectPeriods(t *testing.T, dir string, input series, periods ...period) {
	t.Helper()

	promtool, err := stack.Tool(root, "promtool")
	need.Tool(t, err)

	dir, err = filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	groups, files := ruleGroups(dir, input)

	var inputs []object
	for _, name := range slices.Sorted(maps.Keys(input)) {
		inputs = append(inputs, object{"series": name, "values": input[name]})
	}

	var checks []object
	for _, p := range periods {
		checks = append(checks, p.check())
	}

	text, err := json.Marshal(object{
		"rule_files":       files,
		"group_eval_order": groups,
		"tests":            []object{{"interval": "1m", "input_series": inputs, "promql_expr_test": checks}},
	})
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}

	if output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, output)
	}
}
