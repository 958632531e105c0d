// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/test/internal/need"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// The tests in this file check that the metrics, the alerts, the status page, and the status command reach the same
// verdict on real members.

// verdictAlerts lists the alerts whose state can be determined from a single scrape.
var verdictAlerts = []string{
	"EtcdAlarmNoSpace",
	"EtcdDataInconsistent",
	"EtcdMemberDown",
	"EtcdMemberNotJoined",
	"EtcdMembersDisagree",
	"EtcdMonitoringDegraded",
	"EtcdQuorumLost",
}

// shortScrapeTimeout saves time where a request hangs. Checks are retried if a healthy member misses it.
const shortScrapeTimeout = "--scrape.timeout=2s"

// verdict is what every view must say about a cluster.
type verdict struct {
	state  string   // healthy, unknown, warning, or critical
	quorum string   // yes, no, or unknown
	alerts string   // sorted and separated by spaces
	series []string // see metrics.has
}

var healthyVerdict = verdict{state: "healthy", quorum: "yes"}

// observer is an exporter and the flags that make the status command look at the cluster in the same way.
type observer struct {
	*exporter
	flags []string
}

func startObserver(t *testing.T, flags ...string) observer {
	t.Helper()
	flags = append(flags, shortScrapeTimeout)
	if !slices.Contains(flags, "--etcd.discover") && !strings.HasPrefix(flags[0], "--config.file") {
		flags = append(flags, "--no-etcd.discover")
	}
	return observer{exporter: startExporter(t, flags...), flags: flags}
}

// expect waits until the metrics, the page, and the status command give the verdict, and then checks the alerts.
func (o observer) expect(t *testing.T, situation string, want verdict) {
	t.Helper()

	var s *metrics
	await(t, situation, func() error {
		s = o.scrape(t, "/metrics")
		must(t, contradictions(s))

		hasQuorum := map[string]string{"yes": "1", "no": "0", "unknown": "none"}[want.quorum]
		if err := errors.Join(s.has("cluster_has_quorum "+hasQuorum), s.has(want.series...), o.checkPage(t, want)); err != nil {
			return err
		}
		return o.checkStatus(t, want)
	})

	if got := firingAlerts(t, s); got != want.alerts {
		t.Errorf("%s: the firing alerts are %q, want %q", situation, got, want.alerts)
	}
}

var (
	pageState = regexp.MustCompile(`<span class="state (\w+)">`)
	pageAlert = regexp.MustCompile(`runbooks/(\w+)\.md`)
)

func (o observer) checkPage(t *testing.T, want verdict) error {
	page := o.get(t, "/").body

	var alerts []string
	for _, match := range pageAlert.FindAllStringSubmatch(page, -1) {
		alerts = append(alerts, match[1])
	}

	if state := pageState.FindStringSubmatch(page)[1]; state != want.state || joinAlerts(alerts) != want.alerts {
		return fmt.Errorf("the page says %s with %q, want %s with %q", state, alerts, want.state, want.alerts)
	}
	return nil
}

func (o observer) checkStatus(t *testing.T, want verdict) error {
	r := runExporter(t, append([]string{"status", "--output=json"}, o.flags...)...)
	var report struct {
		State    string
		Quorum   struct{ Status string }
		Problems []struct{ Alert string }
	}
	must(t, json.Unmarshal([]byte(r.stdout), &report))

	var alerts []string
	for _, p := range report.Problems {
		alerts = append(alerts, p.Alert)
	}

	if report.State != want.state || report.Quorum.Status != want.quorum || joinAlerts(alerts) != want.alerts {
		return fmt.Errorf("want the status %+v, got %s", want, r)
	}
	return r.has(slices.Index([]string{"healthy", "warning", "critical", "unknown"}, want.state))
}

func joinAlerts(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), " ")
}

// contradictions returns an error if two series of a scrape say different things about the quorum.
func contradictions(s *metrics) error {
	isBelow := func(selector string, limit float64) bool { return len(s.find(selector)) > 0 && s.sum(selector) < limit }
	if isBelow("cluster_failure_tolerance", 0) && !isBelow("cluster_has_quorum", 1) {
		return fmt.Errorf("quorum is not known to be lost, but other series say so:\n%s", s.text)
	}
	return nil
}

// ruleFiles returns the absolute paths of the rule files for the given sources.
func ruleFiles(t *testing.T, sources ...string) (files []string) {
	t.Helper()
	for _, source := range sources {
		file, err := filepath.Abs(filepath.Join(repositoryRoot, "alerts", "etcdops-"+source+".yaml"))
		must(t, err)
		files = append(files, file)
	}
	return files
}

// firingAlerts evaluates the default rules on one scrape from each exporter, whose values last for 70 minutes.
// It returns the verdictAlerts that are firing at the end.
func firingAlerts(t *testing.T, scrapes ...*metrics) string {
	t.Helper()
	promtool, err := stack.Tool(repositoryRoot, "promtool")
	need.Tool(t, err)

	var inputs []any
	for i, s := range scrapes {
		for name, family := range s.families {
			for _, series := range family.GetMetric() {
				labels := fmt.Sprintf(`cluster="prod",job="etcd_exporter",instance="exporter%d:10379"`, i)
				for label, value := range labelsOf(series) {
					labels += fmt.Sprintf(",%s=%q", label, value)
				}

				// Certificates are left out because promtool's clock starts in 1970.
				if strings.HasPrefix(name, "etcdops_") && !strings.Contains(name, "certificate") {
					inputs = append(inputs, map[string]string{
						"series": name + "{" + labels + "}",
						"values": fmt.Sprintf("%fx70", valueOf(series)),
					})
				}
			}
		}
	}

	// The test file expects every alert to fire, so promtool reports exactly the alerts that do not. The other reasons
	// of EtcdMonitoringDegraded are about sources that this test does not have.
	const isFiring = `count(ALERTS{alertstate="firing",alertname=%q,reason=~"|member|collector|tls|auth|dns|not_etcd"}) > bool 0`
	var tests []any
	for _, name := range verdictAlerts {
		tests = append(tests, map[string]any{
			"expr":        fmt.Sprintf(isFiring, name),
			"eval_time":   "70m",
			"exp_samples": []any{map[string]any{"labels": "{}", "value": 1}},
		})
	}

	text, err := yaml.Marshal(map[string]any{
		"rule_files":          ruleFiles(t, "exporter", "etcd"),
		"evaluation_interval": "1m",
		"tests":               []any{map[string]any{"interval": "1m", "input_series": inputs, "promql_expr_test": tests}},
	})
	must(t, err)

	output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", writeConfig(t, string(text))).CombinedOutput()
	if err != nil && !bytes.Contains(output, []byte("got:")) {
		t.Fatalf("%v\n%s", err, output)
	}

	return joinAlerts(slices.DeleteFunc(slices.Clone(verdictAlerts), func(name string) bool {
		return bytes.Contains(output, []byte(`alertname=\"`+name)) || bytes.Contains(output, []byte(`alertname="`+name))
	}))
}

// TestVerdictsAsMembersFail kills one member after another, and looks at the cluster through all members, through
// only one, and through one exporter per member.
func TestVerdictsAsMembersFail(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{})
	urls := l.Endpoints()
	all := startObserver(t, flagsFor(l, urls...)...)
	var perMember []observer
	for _, url := range urls {
		perMember = append(perMember, startObserver(t, flagsFor(l, url)...))
	}

	expectTogether := func(situation, want string) {
		t.Helper()
		await(t, situation, func() error {
			var scrapes []*metrics
			for _, o := range perMember {
				scrapes = append(scrapes, o.scrape(t, "/metrics"))
			}
			if got := firingAlerts(t, scrapes...); got != want {
				return fmt.Errorf("the firing alerts are %q, want %q", got, want)
			}
			return nil
		})
	}

	all.expect(t, "healthy", healthyVerdict)
	expectTogether("healthy, with one exporter per member", "")

	must(t, l.Member(2).Kill())
	all.expect(t, "one member is down", verdict{
		state: "warning", quorum: "yes", alerts: "EtcdMemberDown",
		series: []string{"cluster_failure_tolerance 0", "sum(member_healthy) 2"},
	})
	perMember[0].expect(t, "the member that is down is out of view", verdict{
		state: "unknown", quorum: "yes", alerts: "EtcdMonitoringDegraded",
		series: []string{"cluster_failure_tolerance none", `count(exporter_problem{reason="member"}) 2`, "member_healthy 1"},
	})
	expectTogether("one member is down, with one exporter per member", "EtcdMemberDown")

	must(t, l.Member(1).Kill())
	all.expect(t, "two members are down", verdict{
		state: "critical", quorum: "no", alerts: "EtcdMemberDown EtcdQuorumLost",
		series: []string{"cluster_failure_tolerance -2", "endpoint_has_leader 0"},
	})
	expectTogether("two members are down, with one exporter per member", "EtcdMemberDown EtcdQuorumLost")

	// A member that has become a cluster of its own has a quorum, but not the one that matters.
	foreign := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	mixed := startObserver(t, flagsFor(l, foreign.Endpoints()[0], urls[0], urls[1])...)
	mixed.awaitSeries(t, "the other cluster does not count", "/metrics", "cluster_has_quorum 0")

	// Without a member list, there may be members at other addresses, but nobody can use these.
	must(t, l.Member(0).Kill())
	startObserver(t, flagsFor(l, urls...)...).expect(t, "all members are down from the start", verdict{
		state: "critical", quorum: "unknown", alerts: "EtcdQuorumLost",
		series: []string{"cluster_members none", "cluster_failure_tolerance none"},
	})
}

// TestOwnProblemsAreUnknown gives the exporter a healthy cluster that it cannot reach or may not read.
func TestOwnProblemsAreUnknown(t *testing.T) {
	t.Parallel()
	blind := verdict{
		state: "unknown", quorum: "unknown", alerts: "EtcdMonitoringDegraded",
		series: []string{"member_healthy none", "endpoint_healthy none", "cluster_failure_tolerance none"},
	}

	t.Run("no user", func(t *testing.T) {
		t.Parallel()
		l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23"})
		must(t, l.EnableAuth(t.Context(), rootPassword))
		o := startObserver(t, flagsFor(l, l.Endpoints()...)...)
		o.expect(t, "etcd serves Status but no reads", blind)
		runStatus(t, o.flags, exitUnknown, "--etcd.username")
	})

	for name, mode := range map[string]lab.TLSMode{"plain": lab.Plain, "TLS": lab.MTLS} {
		t.Run("other ports, "+name, func(t *testing.T) {
			t.Parallel()
			address, release, err := lab.FreeAddress()
			must(t, err)
			t.Cleanup(release)

			metricsURL := map[lab.TLSMode]string{lab.Plain: "http://", lab.MTLS: "https://"}[mode] + address
			member := lab.MemberOptions{GRPCOnly: true, Args: []string{"--listen-metrics-urls=" + metricsURL}}
			l := startLab(t, lab.Options{Members: 1, TLS: mode, Member: map[int]lab.MemberOptions{0: member}})

			o := startObserver(t, flagsFor(l, metricsURL, l.Member(0).HTTPURL())...)
			o.expect(t, "the ports serve only HTTP", blind)
			s := o.scrape(t, "/metrics")
			check(t, s.down(metricsURL, "not_etcd"), s.down(l.Member(0).HTTPURL(), "not_etcd"))
		})
	}

	t.Run("firewall", func(t *testing.T) {
		t.Parallel()
		unreachable := func() lab.MemberOptions {
			address, release, err := lab.FreeAddress()
			must(t, err)
			t.Cleanup(release)
			return lab.MemberOptions{Advertise: []string{"http://" + address}}
		}

		l := startLab(t, lab.Options{TLS: lab.Plain, Member: map[int]lab.MemberOptions{1: unreachable(), 2: unreachable()}})
		o := startObserver(t, "--etcd.endpoints="+l.Endpoints()[0], "--etcd.discover")
		o.expect(t, "two of three members seem to be down, but there is a quorum", verdict{
			state: "unknown", quorum: "yes", alerts: "EtcdMonitoringDegraded",
			series: []string{"member_healthy 1", "cluster_failure_tolerance none"},
		})
	})
}

// TestLegalFlags expects a healthy cluster to be healthy even if its flags hide its clocks or disable its quota.
func TestLegalFlags(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.5.35", "3.7.3"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()

			// As on k3s, the client ports serve only gRPC, and only the local member's /metrics can be reached.
			grpcOnly := lab.MemberOptions{GRPCOnly: true}
			l := startLab(t, lab.Options{
				Version: version,
				Args:    []string{"--quota-backend-bytes=-1"},
				Member:  map[int]lab.MemberOptions{0: grpcOnly, 1: grpcOnly, 2: grpcOnly},
			})

			// The configured URL is not the one that the member advertises.
			local := strings.Replace(l.Endpoints()[0], "127.0.0.1", "localhost", 1)
			config := writeConfig(t, fmt.Sprintf(`clusters:
  - name: k3s
    endpoints: [%q]
    discover: true
    metrics_urls: {%[1]q: %q}
    tls: {ca_file: %q, cert_file: %q, key_file: %q}
`, local, l.Member(0).HTTPURL(), l.CAFile(), l.ClientCert(), l.ClientKey()))

			o := startObserver(t, "--config.file="+config)
			o.expect(t, "healthy", healthyVerdict)
			s := o.scrape(t, "/metrics")
			check(t, s.failing(), s.has("endpoint_db_quota_bytes none"), s.endpoints(local, l.Endpoints()[1], l.Endpoints()[2]))

			runStatus(t, o.flags, exitHealthy, "localhost.* disabled")
			runStatus(t, flagsFor(l, local), exitHealthy, "plus 2 from the member list")
		})
	}
}

// TestAlarmOfIsolatedMember ends a NOSPACE outage while one member is cut off from its peers.
func TestAlarmOfIsolatedMember(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain, Relay: true, QuotaBytes: 8 << 20})
	must(t, l.MoveLeader(t.Context(), 0), l.FillToNoSpace(t.Context()))
	o := startObserver(t, flagsFor(l, l.Endpoints()...)...)
	o.expect(t, "the database is full", verdict{state: "critical", quorum: "yes", alerts: "EtcdAlarmNoSpace"})

	isolated := l.Member(2)
	l.Cut(isolated, l.Member(0))
	l.Cut(isolated, l.Member(1))
	isolated.Isolate() // makes the lab leave the member out
	client, err := l.Client()
	must(t, err)
	client.SetEndpoints(l.Endpoints()[0])
	must(t, l.RecoverSpace(t.Context()))

	await(t, "the alarm ends", func() error {
		s := o.scrape(t, "/metrics")
		if got := firingAlerts(t, s); got != "EtcdMemberDown" || s.sum("alarm_active") != 0 {
			return fmt.Errorf("%v alarms are active, and the firing alerts are %q", s.sum("alarm_active"), got)
		}
		return nil
	})
	text := runStatus(t, o.flags, exitWarning, "Alarms +none", "EtcdMemberDown")
	check(t, containsNone(text+o.get(t, "/").body, "EtcdAlarmNoSpace"))

	// An exporter that sees only this member cannot tell whether its alarm is still in effect.
	alone := startObserver(t, flagsFor(l, isolated.ClientURL())...)
	alone.awaitSeries(t, "the alarms are unknown", "/metrics", "alarm_active none", "cluster_has_quorum none", "endpoint_up 1")
	runStatus(t, alone.flags, exitWarning, "Alarms +unknown")
}

// startWriters writes as fast as the members allow, up to 2,000 times per second, until stop is called. Every tenth
// request is a raft entry without a revision. stop returns the number of requests.
func startWriters(t *testing.T, client *clientv3.Client) (stop func() int64) {
	ctx, cancel := context.WithCancel(t.Context())
	var group sync.WaitGroup
	var requests atomic.Int64

	for range 4 {
		group.Go(func() {
			ticker := time.NewTicker(2 * time.Millisecond)
			defer ticker.Stop()
			for ; ctx.Err() == nil; <-ticker.C {
				if requests.Add(1)%10 == 0 {
					_, _ = client.Delete(ctx, "missing")
				} else {
					_, _ = client.Put(ctx, "busy", "value")
				}
			}
		})
	}

	return func() int64 {
		cancel()
		group.Wait()
		return requests.Load()
	}
}

// TestLostRevisions tells a member that has lost data from one that is busy or catching up.
func TestLostRevisions(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	must(t, l.MoveLeader(t.Context(), 0))
	client, err := l.Client()
	must(t, err)
	client.SetEndpoints(l.Endpoints()[0])
	o := startObserver(t, flagsFor(l, l.Endpoints()...)...)
	follower := l.Member(2)

	scrapeRepeatedly := func(n int) {
		t.Helper()
		for range n {
			if s := o.scrape(t, "/metrics"); s.sum("member_diverged_revisions") != 0 {
				t.Fatalf("a member is said to have diverged:\n%s", s.text)
			}
		}
	}

	stop := startWriters(t, client)
	scrapeRepeatedly(150)
	must(t, follower.Kill())
	scrapeRepeatedly(100)
	must(t, follower.Restart(t.Context()))
	scrapeRepeatedly(100)
	t.Logf("%d writes", stop())

	// The member must not find the lost revisions in its write-ahead log or in a snapshot from the leader.
	must(t, l.WaitReady(t.Context()), follower.Stop(t.Context()), follower.LoseRevisions(3))
	must(t, follower.Restart(t.Context()), l.WaitReady(t.Context()))
	lost := fmt.Sprintf("member_diverged_revisions{member=%q} 3", follower.Name())
	o.awaitSeries(t, "the idle member lacks revisions", "/metrics", lost, fmt.Sprintf("member_healthy{member=%q} 0", follower.Name()))
	if got := firingAlerts(t, o.scrape(t, "/metrics")); got != "EtcdDataInconsistent EtcdMemberDown" {
		t.Errorf("the firing alerts are %q", got)
	}

	stop = startWriters(t, client)
	check(t, o.scrape(t, "/metrics").has(lost), o.get(t, "/").has(http.StatusOK, "default: critical", "EtcdDataInconsistent"))
	await(t, "status finds the busy member", func() error {
		return runExporter(t, append([]string{"status"}, o.flags...)...).has(exitCritical, "EtcdDataInconsistent")
	})
	stop()

	// If the other two members lose more revisions, they agree with each other, and the member is now ahead of them.
	for _, m := range l.Members() {
		must(t, m.Stop(t.Context()))
	}
	must(t, l.Member(0).LoseRevisions(5), l.Member(1).LoseRevisions(5))
	for _, m := range l.Members() {
		must(t, m.Restart(t.Context()))
	}
	await(t, "the majority is right", func() error {
		s := o.scrape(t, "/metrics")
		if len(s.find("member_diverged_revisions")) != 3 || s.sum("member_diverged_revisions") == 0 {
			return errors.New("the members have not been compared")
		}
		return s.has("sum(member_healthy) 2", fmt.Sprintf("member_healthy{member=%q} 0", follower.Name()))
	})
}

// TestVerdictsOnMembership covers an endpoint of another cluster, the CORRUPT alarm, and members that have not joined.
func TestVerdictsOnMembership(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	foreign := startLab(t, lab.Options{TLS: lab.Plain, Members: 1})

	mixed := startObserver(t, flagsFor(l, append(l.Endpoints(), foreign.Endpoints()...)...)...)
	await(t, "the endpoints disagree", func() error {
		if got := firingAlerts(t, mixed.scrape(t, "/metrics")); !strings.Contains(got, "EtcdMembersDisagree") {
			return fmt.Errorf("the firing alerts are %q", got)
		}
		return mixed.get(t, "/").has(http.StatusOK, "default: critical", "EtcdMembersDisagree")
	})
	runStatus(t, mixed.flags, exitCritical, "EtcdMembersDisagree", "not in the member list")

	// A member that rejects requests because of the CORRUPT alarm has not lost its quorum.
	client, err := foreign.Client()
	must(t, err)
	_, err = pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(t.Context(), &pb.AlarmRequest{
		Action: pb.AlarmRequest_ACTIVATE, MemberID: foreign.Member(0).ID(), Alarm: pb.AlarmType_CORRUPT,
	})
	must(t, err)
	corrupt := startObserver(t, flagsFor(foreign, foreign.Endpoints()...)...)
	corrupt.awaitSeries(t, "the alarm is active", "/metrics", `alarm_active{alarm="CORRUPT"} 1`, "cluster_has_quorum 1")
	text := runStatus(t, corrupt.flags, exitCritical, "EtcdDataInconsistent")
	check(t, containsNone(text+firingAlerts(t, corrupt.scrape(t, "/metrics")), "EtcdQuorumLost"))

	_, err = l.AddLearner(t.Context())
	must(t, err)
	_, _, err = l.AddUnstarted(t.Context())
	must(t, err)
	o := startObserver(t, "--etcd.endpoints="+l.Endpoints()[0], "--etcd.discover")
	o.expect(t, "two members have not joined", verdict{state: "warning", quorum: "yes", alerts: "EtcdMemberNotJoined"})
}

// TestOtherServices points the exporter at an HTTP/2 server, such as kube-apiserver.
func TestOtherServices(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)

	runStatus(t, []string{"--etcd.endpoints=" + server.URL}, exitUnknown, "not_etcd", "client URL")
}
