// SPDX-License-Identifier: Apache-2.0

// Package agree shows that metrics, alerts, status page and safety checks agree about a
// cluster: all of them get the same observations.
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
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/test/stack"
)

var root = filepath.Join("..", "..")

// alerts are those about the state that one observation shows.
var alerts = []string{"EtcdQuorumLost", "EtcdMembersDisagree", "EtcdDataInconsistent", "EtcdAlarmNoSpace", "EtcdMemberDown", "EtcdMemberNotJoined", "EtcdMonitoringDegraded"}

func fail(reason etcd.Reason, endpoints ...int) func(*etcd.Observation) {
	return func(o *etcd.Observation) {
		for _, i := range endpoints {
			etcdtest.Fail(&o.Endpoints[i], reason)
		}
	}
}

// withoutQuorum is what the survivors report when most members are down.
func withoutQuorum(o *etcd.Observation) {
	for i := range o.Endpoints {
		if o.Endpoints[i].Up() {
			o.Endpoints[i].Status.Leader, o.Endpoints[i].ReadErr = 0, context.DeadlineExceeded
		}
	}
}

func both(all ...func(*etcd.Observation)) func(*etcd.Observation) {
	return func(o *etcd.Observation) {
		for _, f := range all {
			f(o)
		}
	}
}

func configured(endpoints ...int) func(*etcd.Observation) {
	return func(o *etcd.Observation) {
		var kept []etcd.Answers
		for _, i := range endpoints {
			kept = append(kept, o.Endpoints[i])
		}
		o.Endpoints = kept
	}
}

func TestAgree(t *testing.T) {
	for name, test := range map[string]struct {
		exporters []func(*etcd.Observation) // what each exporter observes
		fresh     bool                      // no member list was ever seen
		quorum    string                    // yes, lost or unknown
		tolerance string                    // empty: unknown
		alerts    string
		page      string // if the status page of one exporter cannot know what the alerts know
		safe      bool   // the remediator may work on the cluster
	}{
		"healthy":            {exporters: []func(*etcd.Observation){func(*etcd.Observation) {}}, quorum: "yes", tolerance: "1", safe: true},
		"one member is down": {exporters: []func(*etcd.Observation){fail(etcd.ReasonRefused, 2)}, quorum: "yes", tolerance: "0", alerts: "EtcdMemberDown"},
		"one member hangs":   {exporters: []func(*etcd.Observation){fail(etcd.ReasonTimeout, 2)}, quorum: "yes", tolerance: "0", alerts: "EtcdMemberDown"},
		"one member never started": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Endpoints[0].List.Members = append(o.Endpoints[0].List.Members, etcd.Member{ID: 9, PeerURLs: []string{"https://new:2380"}})
		}}, quorum: "yes", tolerance: "0", alerts: "EtcdMemberNotJoined"},
		"a learner": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Endpoints[2].List.Members[2].Learner = true
			o.Endpoints[2].Status.Learner, o.Endpoints[2].ReadErr = true, etcd.ErrLearner
		}}, quorum: "yes", tolerance: "0", alerts: "EtcdMemberNotJoined", safe: true},
		"two of three are down":   {exporters: []func(*etcd.Observation){both(fail(etcd.ReasonRefused, 1, 2), withoutQuorum)}, quorum: "lost", tolerance: "-2", alerts: "EtcdMemberDown EtcdQuorumLost"},
		"all are down":            {exporters: []func(*etcd.Observation){fail(etcd.ReasonRefused, 0, 1, 2)}, quorum: "lost", tolerance: "-2", alerts: "EtcdMemberDown EtcdQuorumLost"},
		"all are down, no list":   {exporters: []func(*etcd.Observation){fail(etcd.ReasonRefused, 0, 1, 2)}, fresh: true, quorum: "lost", tolerance: "-2", alerts: "EtcdMemberDown EtcdQuorumLost"},
		"two of three configured": {exporters: []func(*etcd.Observation){configured(0, 1)}, quorum: "yes", alerts: "EtcdMonitoringDegraded", page: "none"},
		"one exporter per host":   {exporters: []func(*etcd.Observation){configured(0), configured(1), configured(2)}, quorum: "yes"},
		"one exporter per host, one member is down": {exporters: []func(*etcd.Observation){
			configured(0), configured(1), both(configured(2), fail(etcd.ReasonRefused, 0)),
		}, quorum: "yes", alerts: "EtcdMemberDown"},
		"one exporter per host, two members are down": {exporters: []func(*etcd.Observation){
			both(configured(0), withoutQuorum), both(configured(1), fail(etcd.ReasonRefused, 0)), both(configured(2), fail(etcd.ReasonRefused, 0)),
		}, quorum: "unknown", alerts: "EtcdMemberDown EtcdQuorumLost"},
		"a load balancer": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Endpoints = o.Endpoints[:1]
			o.Endpoints[0].URL = "https://vip:2379"
		}}, quorum: "yes", alerts: "EtcdMonitoringDegraded", page: "none"},
		"etcd's grpc-proxy": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Endpoints = o.Endpoints[:1]
			o.Endpoints[0].List, o.Endpoints[0].ListErr = nil, context.DeadlineExceeded
		}}, fresh: true, quorum: "yes", alerts: "EtcdMonitoringDegraded", page: "none"},
		"a wrong certificate": {exporters: []func(*etcd.Observation){fail(etcd.ReasonTLS, 0, 1, 2)}, quorum: "unknown", alerts: "EtcdMonitoringDegraded"},
		"two member lists": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Endpoints[2].List = &etcd.MemberList{ClusterID: 0xc, Members: o.Endpoints[0].List.Members[:2]}
		}}, quorum: "yes", tolerance: "1", alerts: "EtcdMembersDisagree"},
		"the database is full": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmNoSpace}}
		}}, quorum: "yes", tolerance: "1", alerts: "EtcdAlarmNoSpace", safe: true},
		"different data": {exporters: []func(*etcd.Observation){func(o *etcd.Observation) {
			o.Alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmCorrupt}}
		}}, quorum: "yes", tolerance: "1", alerts: "EtcdDataInconsistent"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var series []string
			for i, change := range test.exporters {
				o := etcdtest.Cluster(3)
				list := *o.Endpoints[0].List
				last := &list
				if test.fresh {
					last = nil
				}
				change(o)
				o.Join(last, nil)
				for i := range o.Members {
					o.Members[i].Process = etcd.Process{Started: time.Now().Add(-time.Hour), SkewMin: -time.Second, SkewMax: time.Second}
				}
				scraper := collector.NewScraper([]string{"status", "health", "members", "alarms"}, collector.Deps{Log: slog.New(slog.DiscardHandler)})
				families, err := scraper.Collect(o, nil)
				if err != nil {
					t.Fatal(err)
				}
				series = append(series, samples(families, fmt.Sprintf("exporter%d:10379", i))...)
				if len(test.exporters) > 1 {
					continue
				}
				quorum := map[etcd.ConditionStatus]string{etcd.True: "yes", etcd.False: "lost", etcd.Unknown: "unknown"}[o.HasQuorum().Status]
				n, unknown := o.FailureTolerance()
				tolerance := strconv.Itoa(n)
				if unknown != "" {
					tolerance = ""
				}
				if quorum != test.quorum || tolerance != test.tolerance || metric(families, "etcdops_cluster_failure_tolerance") != test.tolerance {
					t.Errorf("quorum %s, tolerance %q (%s), want %s and %q", quorum, tolerance, unknown, test.quorum, test.tolerance)
				}
				var page []string
				for _, p := range app.Problems(scraper.Last(), time.Now()) {
					if slices.Contains(alerts, p.Alert) {
						page = append(page, p.Alert)
					}
				}
				slices.Sort(page)
				if got := strings.Join(slices.Compact(page), " "); got != test.alerts && (test.page == "" || got != "") {
					t.Errorf("the status page shows %q, want %q", got, test.alerts)
				}
				if reason := refusal(t, o); (reason == "") != test.safe {
					t.Errorf("the remediator: %q, want it safe: %t", reason, test.safe)
				}
			}
			if got := firing(t, series); got != test.alerts {
				t.Errorf("firing: %q, want %q", got, test.alerts)
			}
		})
	}
}

// refusal asks the guards that check the state of the cluster.
func refusal(t *testing.T, o *etcd.Observation) string {
	t.Helper()
	for _, g := range guard.All(guard.Options{}) {
		if !slices.Contains([]string{"members", "agreement", "health", "lag", "corrupt"}, g.Name) {
			continue
		}
		if err := g.Check(t.Context(), &remediate.RunContext{Name: "prod", Seen: o, Now: time.Now}, &remediate.Step{}); err != nil {
			return g.Name + ": " + err.Error()
		}
	}
	return ""
}

func metric(families []*dto.MetricFamily, name string) string {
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

// samples gives the series as Prometheus stores them.
func samples(families []*dto.MetricFamily, instance string) (all []string) {
	for _, f := range families {
		for _, m := range f.GetMetric() {
			labels := []string{`cluster="prod"`, `job="etcd_exporter"`, fmt.Sprintf("instance=%q", instance)}
			for _, l := range m.GetLabel() {
				labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
			}
			all = append(all, fmt.Sprintf("%s{%s} %v", f.GetName(), strings.Join(labels, ","), cmp.Or(m.GetGauge().GetValue(), m.GetCounter().GetValue())))
		}
	}
	return all
}

// firing evaluates the rules of alerts/ and gives the names of the alerts that fire after an hour.
func firing(t *testing.T, series []string) string {
	t.Helper()
	promtool, err := stack.Tool(root, "promtool")
	if err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	files, err := filepath.Glob(filepath.Join(root, "alerts", "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no rules: %v", err)
	}
	var inputs []input
	for _, s := range series {
		at := strings.LastIndex(s, " ")
		inputs = append(inputs, input{s[:at], s[at+1:] + "x80"})
	}
	for i := range files {
		files[i], _ = filepath.Abs(files[i])
	}
	var tests []any
	for _, name := range alerts {
		tests = append(tests, map[string]any{
			"expr":      fmt.Sprintf(`count(ALERTS{alertstate="firing",alertname=%q,reason=~"|member|collector|tls|auth|dns|not_etcd"}) > bool 0`, name),
			"eval_time": "70m", "exp_samples": []any{map[string]any{"labels": "{}", "value": 1}},
		})
	}
	text, err := yaml.Marshal(map[string]any{
		"rule_files": files, "evaluation_interval": "1m",
		"tests": []any{map[string]any{"interval": "1m", "input_series": inputs, "promql_expr_test": tests}},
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
	fires := slices.Clone(alerts) // promtool prints the expressions that have another value
	fires = slices.DeleteFunc(fires, func(name string) bool {
		return bytes.Contains(output, []byte(`alertname=\"`+name)) || bytes.Contains(output, []byte(`alertname="`+name))
	})
	slices.Sort(fires)
	return strings.Join(fires, " ")
}
