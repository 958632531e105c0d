// SPDX-License-Identifier: Apache-2.0

// Package agree checks that the metrics, the alerts, the status page, and the remediator's checks
// reach the same conclusions from the same observation of a cluster.
package agree

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/cmd/etcd_exporter/app"
	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var root = filepath.Join("..", "..")

// alerts lists the alerts whose state can be determined from a single observation.
var alerts = []string{
	"EtcdAlarmNoSpace",
	"EtcdDataInconsistent",
	"EtcdMemberDown",
	"EtcdMemberNotJoined",
	"EtcdMembersDisagree",
	"EtcdMonitoringDegraded",
	"EtcdQuorumLost",
}

// change modifies the observation of a healthy cluster with three members.
type change func(*etcd.Observation)

// fail returns a change that makes the endpoints at the given indexes fail.
func fail(reason etcd.Reason, endpoints ...int) change {
	return func(o *etcd.Observation) {
		for _, i := range endpoints {
			etcdtest.Fail(&o.Endpoints[i], reason)
		}
	}
}

// withoutQuorum makes the surviving endpoints report what they would when most members are down.
func withoutQuorum(o *etcd.Observation) {
	for i := range o.Endpoints {
		if o.Endpoints[i].Up() {
			o.Endpoints[i].Status.Leader = 0
			o.Endpoints[i].ReadErr = context.DeadlineExceeded
		}
	}
}

func both(first, second change) change {
	return func(o *etcd.Observation) {
		first(o)
		second(o)
	}
}

// onlyEndpoints returns a change that keeps only the endpoints at the given indexes.
func onlyEndpoints(endpoints ...int) change {
	return func(o *etcd.Observation) {
		var kept []etcd.EndpointState
		for _, i := range endpoints {
			kept = append(kept, o.Endpoints[i])
		}
		o.Endpoints = kept
	}
}

// scenario describes the state of a cluster and the expected conclusions.
type scenario struct {
	name      string
	exporters []change // what each exporter observes
	fresh     bool     // the exporter has never seen a member list
	quorum    string   // yes, lost, or unknown
	tolerance string   // empty if unknown
	alerts    string   // names of the firing alerts, sorted and separated by spaces
	quietPage bool     // the status page may show no problem because it knows less than the alerts do
	safe      bool     // the remediator may maintain the cluster
}

func TestAgree(t *testing.T) {
	for _, test := range []scenario{
		{
			name:      "healthy",
			exporters: []change{func(*etcd.Observation) {}},
			quorum:    "yes",
			tolerance: "1",
			safe:      true,
		},
		{
			name:      "one member is down",
			exporters: []change{fail(etcd.ReasonRefused, 2)},
			quorum:    "yes",
			tolerance: "0",
			alerts:    "EtcdMemberDown",
		},
		{
			name:      "one member hangs",
			exporters: []change{fail(etcd.ReasonTimeout, 2)},
			quorum:    "yes",
			tolerance: "0",
			alerts:    "EtcdMemberDown",
		},
		{
			name: "one member never started",
			exporters: []change{func(o *etcd.Observation) {
				unstarted := etcd.Member{ID: 9, PeerURLs: []string{"https://new:2380"}}
				o.Endpoints[0].MemberList.Members = append(o.Endpoints[0].MemberList.Members, unstarted)
			}},
			quorum:    "yes",
			tolerance: "0",
			alerts:    "EtcdMemberNotJoined",
		},
		{
			name: "a learner",
			exporters: []change{func(o *etcd.Observation) {
				o.Endpoints[2].MemberList.Members[2].Learner = true
				o.Endpoints[2].Status.Learner = true
				o.Endpoints[2].ReadErr = etcd.ErrLearner
			}},
			quorum:    "yes",
			tolerance: "0",
			alerts:    "EtcdMemberNotJoined",
			safe:      true,
		},
		{
			name:      "two of three are down",
			exporters: []change{both(fail(etcd.ReasonRefused, 1, 2), withoutQuorum)},
			quorum:    "lost",
			tolerance: "-2",
			alerts:    "EtcdMemberDown EtcdQuorumLost",
		},
		{
			name:      "all are down",
			exporters: []change{fail(etcd.ReasonRefused, 0, 1, 2)},
			quorum:    "lost",
			tolerance: "-2",
			alerts:    "EtcdMemberDown EtcdQuorumLost",
		},
		{
			name:      "all are down, no list",
			exporters: []change{fail(etcd.ReasonRefused, 0, 1, 2)},
			fresh:     true,
			quorum:    "lost",
			tolerance: "-2",
			alerts:    "EtcdMemberDown EtcdQuorumLost",
		},
		{
			name:      "two of three configured",
			exporters: []change{onlyEndpoints(0, 1)},
			quorum:    "yes",
			alerts:    "EtcdMonitoringDegraded",
			quietPage: true,
		},
		{
			name:      "one exporter per host",
			exporters: []change{onlyEndpoints(0), onlyEndpoints(1), onlyEndpoints(2)},
			quorum:    "yes",
		},
		{
			name: "one exporter per host, one member is down",
			exporters: []change{
				onlyEndpoints(0),
				onlyEndpoints(1),
				both(onlyEndpoints(2), fail(etcd.ReasonRefused, 0)),
			},
			quorum: "yes",
			alerts: "EtcdMemberDown",
		},
		{
			name: "one exporter per host, two members are down",
			exporters: []change{
				both(onlyEndpoints(0), withoutQuorum),
				both(onlyEndpoints(1), fail(etcd.ReasonRefused, 0)),
				both(onlyEndpoints(2), fail(etcd.ReasonRefused, 0)),
			},
			quorum: "unknown",
			alerts: "EtcdMemberDown EtcdQuorumLost",
		},
		{
			name: "a load balancer",
			exporters: []change{func(o *etcd.Observation) {
				o.Endpoints = o.Endpoints[:1]
				o.Endpoints[0].URL = "https://vip:2379"
			}},
			quorum:    "yes",
			alerts:    "EtcdMonitoringDegraded",
			quietPage: true,
		},
		{
			name: "etcd's grpc-proxy",
			exporters: []change{func(o *etcd.Observation) {
				o.Endpoints = o.Endpoints[:1]
				o.Endpoints[0].MemberList = nil
				o.Endpoints[0].MemberListErr = context.DeadlineExceeded
			}},
			fresh:     true,
			quorum:    "yes",
			alerts:    "EtcdMonitoringDegraded",
			quietPage: true,
		},
		{
			name:      "a wrong certificate",
			exporters: []change{fail(etcd.ReasonTLS, 0, 1, 2)},
			quorum:    "unknown",
			alerts:    "EtcdMonitoringDegraded",
		},
		{
			name: "two member lists",
			exporters: []change{func(o *etcd.Observation) {
				o.Endpoints[2].MemberList = &etcd.MemberList{ClusterID: 0xc, Members: o.Endpoints[0].MemberList.Members[:2]}
			}},
			quorum:    "yes",
			tolerance: "1",
			alerts:    "EtcdMembersDisagree",
		},
		{
			name: "the database is full",
			exporters: []change{func(o *etcd.Observation) {
				o.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmNoSpace}}
				for i := range o.Endpoints {
					o.Endpoints[i].Status.Errors = []string{"memberID:1 alarm:NOSPACE "}
				}
			}},
			quorum:    "yes",
			tolerance: "1",
			alerts:    "EtcdAlarmNoSpace",
		},
		{
			name: "different data",
			exporters: []change{func(o *etcd.Observation) {
				o.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmCorrupt}}
			}},
			quorum:    "yes",
			tolerance: "1",
			alerts:    "EtcdDataInconsistent",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			var series []input
			for i, change := range test.exporters {
				o := observe(change, test.fresh)
				names := []string{"status", "health", "members", "alarms"}
				scraper := collector.NewScraper(names, collector.Deps{Log: slog.New(slog.DiscardHandler)})
				families, err := scraper.Collect(o, nil)
				if err != nil {
					t.Fatal(err)
				}
				series = append(series, inputSeries(families, fmt.Sprintf("exporter%d:10379", i))...)

				// With several exporters, only the alerts see the whole cluster.
				if len(test.exporters) == 1 {
					checkQuorum(t, test, o, families)
					checkStatusPage(t, test, scraper)
					checkRemediator(t, test, o)
				}
			}

			if got := firingAlerts(t, series); got != test.alerts {
				t.Errorf("the firing alerts are %q, want %q", got, test.alerts)
			}
		})
	}
}

// observe applies a change to the observation of a healthy cluster. Unless fresh is set, the exporter
// remembers the member list from before the change.
func observe(change change, fresh bool) *etcd.Observation {
	o := etcdtest.Cluster(3)
	var lastList *etcd.MemberList
	if !fresh {
		lastList = new(*o.Endpoints[0].MemberList)
	}

	change(o)
	o.DeriveMembers(lastList, nil)

	// Give every member an hour of uptime and an accurate clock so that neither affects the conclusions.
	for i := range o.Members {
		o.Members[i].Process = etcd.ProcessInfo{StartTime: time.Now().Add(-time.Hour), SkewMin: -time.Second, SkewMax: time.Second}
	}
	return o
}

func checkQuorum(t *testing.T, want scenario, o *etcd.Observation, families []*dto.MetricFamily) {
	t.Helper()
	words := map[etcd.ConditionStatus]string{etcd.True: "yes", etcd.False: "lost", etcd.Unknown: "unknown"}
	if got := words[o.HasQuorum().Status]; got != want.quorum {
		t.Errorf("the quorum is %q, want %q", got, want.quorum)
	}

	n, whyUnknown := o.FailureTolerance()
	tolerance := strconv.Itoa(n)
	if whyUnknown != "" {
		tolerance = ""
	}
	if tolerance != want.tolerance {
		t.Errorf("the failure tolerance is %q (%s), want %q", tolerance, whyUnknown, want.tolerance)
	}
	if got := gaugeValue(families, "etcdops_cluster_failure_tolerance"); got != want.tolerance {
		t.Errorf("the failure tolerance metric is %q, want %q", got, want.tolerance)
	}
}

func checkStatusPage(t *testing.T, want scenario, scraper *collector.Scraper) {
	t.Helper()
	var names []string
	for _, p := range app.Diagnose(scraper.Last(), time.Now()) {
		if slices.Contains(alerts, p.Alert) {
			names = append(names, p.Alert)
		}
	}
	if want.quietPage && len(names) == 0 {
		return
	}

	slices.Sort(names)
	if got := strings.Join(slices.Compact(names), " "); got != want.alerts {
		t.Errorf("the status page shows %q, want %q", got, want.alerts)
	}
}

func checkRemediator(t *testing.T, want scenario, o *etcd.Observation) {
	t.Helper()
	cluster := remediate.NewCluster(config.Cluster{Name: "prod"}, &remediate.StateFile{}, slog.New(slog.DiscardHandler))
	defer cluster.Close()

	refusals := cluster.Preflight(t.Context(), o, remediate.Request{Action: config.ActionCompact})
	if safe := len(refusals) == 0; safe != want.safe {
		t.Errorf("the checks allow maintenance: %t (%v), want %t", safe, refusals, want.safe)
	}
}

func gaugeValue(families []*dto.MetricFamily, name string) string {
	for _, f := range families {
		if f.GetName() == name {
			return fmt.Sprint(f.GetMetric()[0].GetGauge().GetValue())
		}
	}
	return ""
}

type input struct {
	Series string `yaml:"series"`
	Values string `yaml:"values"`
}

// inputSeries converts metrics into promtool input series that keep their values for 80 minutes.
func inputSeries(families []*dto.MetricFamily, instance string) (all []input) {
	for _, f := range families {
		for _, m := range f.GetMetric() {
			labels := []string{`cluster="prod"`, `job="etcd_exporter"`, fmt.Sprintf("instance=%q", instance)}
			for _, l := range m.GetLabel() {
				labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
			}

			all = append(all, input{
				Series: fmt.Sprintf("%s{%s}", f.GetName(), strings.Join(labels, ",")),
				Values: fmt.Sprintf("%vx80", cmp.Or(m.GetGauge().GetValue(), m.GetCounter().GetValue())),
			})
		}
	}
	return all
}

// firingAlerts evaluates the rules in alerts/ and returns the names of the alerts that are firing after
// 70 minutes.
func firingAlerts(t *testing.T, inputs []input) string {
	t.Helper()
	promtool, err := stack.Tool(root, "promtool")
	need.Tool(t, err)

	dir, err := filepath.Abs(filepath.Join(root, "alerts"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no rule files in %s: %v", dir, err)
	}

	// The test file expects every alert to fire, so promtool reports exactly the alerts that do not.
	const isFiring = `count(ALERTS{alertstate="firing",alertname=%q,reason=~"|member|collector|tls|auth|dns|not_etcd"}) > bool 0`
	var tests []any
	for _, name := range alerts {
		tests = append(tests, map[string]any{
			"expr":        fmt.Sprintf(isFiring, name),
			"eval_time":   "70m",
			"exp_samples": []any{map[string]any{"labels": "{}", "value": 1}},
		})
	}

	text, err := yaml.Marshal(map[string]any{
		"rule_files":          files,
		"evaluation_interval": "1m",
		"tests":               []any{map[string]any{"interval": "1m", "input_series": inputs, "promql_expr_test": tests}},
	})
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput()
	if err != nil && !bytes.Contains(output, []byte("got:")) {
		t.Fatalf("%v\n%s", err, output)
	}

	fires := slices.DeleteFunc(slices.Clone(alerts), func(name string) bool {
		return bytes.Contains(output, []byte(`alertname=\"`+name)) || bytes.Contains(output, []byte(`alertname="`+name))
	})
	slices.Sort(fires)
	return strings.Join(fires, " ")
}
