// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
)

// scenario is a documented setup.
type scenario struct {
	name  string
	steps func(s *setup)

	remediator    bool // the setup includes a remediator
	unknownEtcd   bool // the exporter and the remediator belong to a different, single-member etcd
	apiServerOnly bool // Prometheus has no metrics from the members
	sizeOnly      bool // Prometheus has the size of the database, but does not see rejected writes
	downTargets   int  // number of targets that never respond
}

const (
	alerting      = "docs/alerting.md"
	guide         = "docs/install-kubernetes.md"
	composeConfig = "deploy/compose/etcdops/etcdops.yml"
	packageConfig = "deploy/systemd/etcd_exporter.yml"
)

var scenarios = []scenario{
	{name: "hosts and compose", remediator: true, steps: func(s *setup) {
		s.loadHostConfig("")
		s.startHostPrograms(s.world.lab, composeConfig)
	}},
	{name: "hosts without remediator", steps: func(s *setup) {
		s.loadHostConfig(s.block(alerting, "remediator: begin"))
		s.startHostPrograms(s.world.lab, packageConfig)
	}},
	{name: "hosts without exporter", steps: func(s *setup) {
		s.loadHostConfig(s.block(alerting, "remediator: begin") + s.block(alerting, "etcdops-exporter.yaml"))
		delete(s.jobs, "etcd_exporter")
		delete(s.jobs, "etcd_cluster")
		s.jobs["etcd"] = s.directJob()
	}},
	{name: "exporter and direct scrape", remediator: true, steps: func(s *setup) {
		s.loadHostConfig("")
		s.startHostPrograms(s.world.lab, composeConfig)
		s.jobs["etcd"] = s.directJob()
	}},
	{name: "no service discovery", remediator: true, steps: func(s *setup) {
		s.loadHostConfig("")
		s.startHostPrograms(s.world.lab, composeConfig)
		delete(s.jobs, "etcd_cluster")
		s.jobs["etcd"] = s.directJob()
		s.jobs["etcd_exporter"] = parseYAML(s.t, "static_configs: [{targets: ['127.0.0.1:10379'], labels: {cluster: default}}]")
	}},
	{name: "second etcd with the same cluster label", remediator: true, unknownEtcd: true, steps: func(s *setup) {
		known, err := lab.Start(s.t.Context(), lab.Options{Members: 1})
		must(s.t, err)
		s.t.Cleanup(func() { must(s.t, known.Close()) })

		s.loadHostConfig("")
		s.startHostPrograms(known, composeConfig)
		s.jobs["storage-etcd"] = s.directJob()
	}},
	{name: "kube-etcd", steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.addKubeEtcdJob(s.metrics...)
		s.install(s.block(alerting, "alerts.sources={etcd}"))
	}},
	{name: "kube-etcd and chart", steps: chartFromReadme},
	{name: "without a certificate", downTargets: 3, steps: withoutCertificate},
	{name: "chart with remediator", remediator: true, steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.install("kubectl create namespace etcdops")
		// Use dry-run mode so that the database stays full for the other setups.
		s.install(strings.Replace(s.block(guide, "remediator.mode=enforce"), "mode=enforce", "mode=plan", 1))
		s.addRoutes(parseYAML(s.t, s.block(guide, "routes:")))
	}},
	{name: "chart without the operator", remediator: true, steps: func(s *setup) {
		s.installWithoutOperator("remediator.enabled=true")
		s.addInhibitRules()
	}},
	{name: "plain manifests", steps: func(s *setup) {
		s.install("kubectl create namespace etcdops")
		s.install(s.block(guide, "deploy/kubernetes/exporter.yaml"))
		s.addInhibitRules()
	}},
	{name: "fleet", steps: func(s *setup) {
		s.install("kubectl create namespace etcdops")
		s.apply(examples(s.t)["fleet-values.yaml"])
		s.addInhibitRules()
	}},
	{name: "k3s with the exporter", steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.addK3sJob(keepsLostTarget)
		s.install("kubectl create namespace etcdops")
		s.apply(examples(s.t)["fleet-values.yaml"])
	}},
	{name: "k3s", steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.addK3sJob(keepsLostTarget)
		s.install(s.block(alerting, `job="apiserver"`))
	}},
	{name: "k3s that removes a lost server's target", steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.addK3sJob(removesLostTarget)
		s.install(s.block(alerting, `job="apiserver"`))
	}},
	{name: "AKS", sizeOnly: true, steps: func(s *setup) {
		s.addAKSJob()
		s.install(strings.Replace(s.block(alerting, "etcdQuotaBytes"), "8589934592", strconv.Itoa(siteQuota), 1))
		s.addInhibitRules()
	}},
}

func chartFromReadme(s *setup) {
	s.useKubePrometheusStack()
	s.addKubeEtcdJob(s.metrics...)
	s.install(s.block("README.md", "helm test"))
}

// withoutCertificate is the setup for kubeadm's defaults, where the kube-etcd job cannot reach any member.
func withoutCertificate(s *setup) {
	s.useKubePrometheusStack()
	s.addKubeEtcdJob(s.freeAddress(), s.freeAddress(), s.freeAddress())
	s.install(s.block(guide, "exporter.metricsOnly"))
}

// TestSetups runs the documented setups with shorter timers. TestSetupsInRealTime adds the setups
// that need an API server, and the loss of quorum.
func TestSetups(t *testing.T) {
	// All setups scrape the same members, which could not keep up on a busy host if the timers ran more
	// than three times as fast.
	s := newSite(t, 3)
	// Other tests can slow the host enough to fire these alerts. TestSetupsInRealTime ignores no alerts.
	s.ignored = []string{"EtcdDiskSlow", "EtcdPeerUnreachable", "EtcdRequestsSlow"}
	for _, c := range scenarios {
		s.addScenario(c)
	}
	s.checkDocumentation()

	s.awaitQuiet(time.Minute)
	s.fillDatabase()
	s.sendTrigger()
	s.loseMember()
	s.awaitFullFromSize()
	s.checkNotifications()
}

// monitoringConfig matches code blocks that contain rules, scrape jobs, routes, or commands that load rules.
var monitoringConfig = regexp.MustCompile(`(?m)(^|[\s{])(routes?|receivers?|inhibit_rules|rule_files|alert|record|job_name|` +
	`(scrape|static|\w+_sd|\w*relabel|webhook)_configs): *($|[\w\[{'"])|` +
	`monitoring\.coreos\.com/|\balerts/\S*yaml|apply .*deploy/prometheus-operator`)

// checkDocumentation fails the test if a page has a monitoringConfig block that no setup has used.
func (s *site) checkDocumentation() {
	pages, err := markdownFiles()
	must(s.t, err)

	for _, page := range pages {
		for _, found := range fencedBlock.FindAllStringSubmatch(readRepoFile(s.t, page), -1) {
			block := withoutComments(found[1])
			if monitoringConfig.MatchString(block) && !s.used[block] {
				s.t.Errorf("%s: add a scenario that uses this block:\n%s", page, block)
			}
		}
	}
}

func markdownFiles() (files []string, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, _ fs.DirEntry, err error) error {
		if slices.Contains([]string{".tools", "dist", "tools"}, name) {
			return fs.SkipDir
		}
		if strings.HasSuffix(name, ".md") {
			files = append(files, name)
		}
		return err
	})
	return files, err
}

// await waits until, in every setup, check has succeeded continuously for the duration hold. Like all
// timers, hold is divided by the site's scale.
func (s *site) await(what string, hold time.Duration, check func(*setup) error) {
	s.t.Helper()

	const settleTimeout = 20 * time.Minute // how long check may take to start succeeding
	start := time.Now()
	deadline := start.Add(s.scaled(hold+settleTimeout) + time.Minute)
	ticker := time.NewTicker(s.interval() / 2)
	defer ticker.Stop()

	// pending maps each unfinished setup to the time of its last failed check.
	pending := map[*setup]time.Time{}
	for _, st := range s.setups {
		pending[st] = start
	}

	failures := map[string]error{}
	for len(pending) > 0 {
		for st, lastFailure := range pending {
			if err := check(st); err != nil {
				pending[st] = time.Now()
				failures[st.name] = fmt.Errorf("%s: %w", st.name, err)
			} else if time.Since(lastFailure) >= s.scaled(hold) {
				delete(pending, st)
				delete(failures, st.name)
			}
		}

		if time.Now().After(deadline) {
			s.t.Fatalf("waiting until %s:\n%v", what, errors.Join(slices.Collect(maps.Values(failures))...))
		}
		<-ticker.C
	}
	s.t.Logf("%s: after %s", what, time.Since(start).Round(time.Second))
}

// awaitQuiet waits until every setup has data and has been free of pending and firing alerts for the
// duration hold. Some alerts are pending at startup, until their data has been scraped.
func (s *site) awaitQuiet(hold time.Duration) {
	s.await("all targets are scraped", 0, func(s *setup) error {
		const noData = "absent(etcd_mvcc_db_total_size_in_bytes or apiserver_storage_size_bytes)"
		return errors.Join(
			s.prometheus.checkSeriesCount(s.t, "max_over_time(up[1h]) == 0", s.downTargets),
			s.prometheus.checkSeriesCount(s.t, noData, 0),
		)
	})

	unexpected := fmt.Sprintf(`ALERTS{alertname!~%q}`, strings.Join(s.ignored, "|"))
	s.await("no alert is pending or firing", hold, func(s *setup) error {
		return s.prometheus.checkSeriesCount(s.t, unexpected, 0)
	})

	for _, st := range s.setups {
		if received := st.received(); len(received) > 0 {
			s.t.Errorf("%s: operators were notified about a healthy cluster: %v", st.name, received)
		}
	}
}

// awaitAlert waits until operators have received the named alert in every setup that can detect the fault.
func (s *site) awaitAlert(name string, detects func(*setup) bool) {
	s.await("operators have received "+name, 0, func(s *setup) error {
		if received := s.received(); received[name] == nil && detects(s) {
			return fmt.Errorf("received %v", received)
		}
		return nil
	})
}

func (s *setup) seesMembers() bool { return !s.apiServerOnly }

// fillDatabase raises the NOSPACE alarm and waits until operators have received the alert.
func (s *site) fillDatabase() {
	must(s.t, s.world.lab.FillToNoSpace(s.t.Context()))

	// Without the exporter, the alarm is visible only through the writes that etcd rejects.
	client, err := s.world.lab.Client()
	must(s.t, err)
	go repeat(s.t.Context(), s.scaled(5*time.Second), func() { _, _ = client.Put(s.t.Context(), "key", "value") })
	s.awaitAlert("EtcdAlarmNoSpace", func(s *setup) bool { return s.seesMembers() && !s.sizeOnly })
}

// awaitFullFromSize waits for the setups that see only the size of the full database. etcd may raise the
// alarm just below the quota, and those setups then report EtcdQuotaLow instead.
func (s *site) awaitFullFromSize() {
	s.await("operators have been told that the database is full", 0, func(s *setup) error {
		if received := s.received(); s.sizeOnly && received["EtcdAlarmNoSpace"] == nil && received["EtcdQuotaLow"] == nil {
			return fmt.Errorf("received %v", received)
		}
		return nil
	})
}

// loseMember kills one of the three members. Operators must get one EtcdMemberDown and no EtcdQuorumLost.
func (s *site) loseMember() {
	for _, st := range s.setups {
		if alerts := st.received()["EtcdMemberDown"]; alerts != nil {
			s.t.Fatalf("%s: while all members were running, operators have received %v", st.name, alerts)
		}
	}

	must(s.t, s.world.lab.Member(lostMember).Kill())
	s.memberIsLost.Store(true)

	s.awaitAlert("EtcdMemberDown", (*setup).seesMembers)
	s.await("slower sources have had time to send duplicates", 2*time.Minute, (*setup).checkRules)

	for _, st := range s.setups {
		if received := st.received(); len(received["EtcdMemberDown"]) > 1 || received["EtcdQuorumLost"] != nil {
			s.t.Errorf("%s: after losing one member, operators have received %v", st.name, received)
		}
	}
}

// sendTrigger checks the routes to the remediators while the database is full. A real trigger takes
// too long to fire, so it sends one with the labels that EtcdAlarmNoSpace has in each setup.
func (s *site) sendTrigger() {
	const trigger = "EtcdCompactionStalled"

	for _, st := range s.setups {
		if !st.remediator {
			continue
		}

		labels := maps.Clone(st.received()["EtcdAlarmNoSpace"][0])
		labels["alertname"] = trigger
		labels["severity"] = "warning"
		body, err := json.Marshal([]mapping{{"labels": labels}})
		must(s.t, err)

		alertmanager := client{t: s.t, address: st.alertmanager}
		if status, text := alertmanager.do(http.MethodPost, "http://alertmanager/api/v2/alerts", string(body)); status != http.StatusOK {
			s.t.Fatalf("%s: Alertmanager returned status %d: %s", st.name, status, text)
		}
	}
	s.awaitAlert(trigger, func(s *setup) bool { return s.remediator })

	s.await("the compaction is due on every remediator", 0, func(s *setup) error {
		if !s.remediator || s.unknownEtcd {
			return nil
		}
		const due = `count(etcdops_remediation_blocked{action="compact", check="nospace"}) == count(up{job="etcd_remediator"})`
		return s.prometheus.checkSeriesCount(s.t, due, 1)
	})
}

// repeat calls a function at the given interval until ctx is done.
func repeat(ctx context.Context, interval time.Duration, call func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
			call()
		}
	}
}

// checkNotifications checks the whole run for duplicate alerts, misrouted alerts, and failed rules.
func (s *site) checkNotifications() {
	s.await("all rules have run, and none has failed", 0, (*setup).checkRules)

	for _, st := range s.setups {
		s.t.Run(st.name, func(t *testing.T) {
			st.checkNoDuplicates(t)

			if st.unknownEtcd {
				must(t, st.prometheus.checkSeriesCount(t, "max_over_time(etcdops_remediation_webhook_requests_total[2h]) > 0", 0))
			}
		})
	}
}

// checkNoDuplicates fails the test if operators received an alert twice, or one that is not about the
// faults. Duplicates from two sources would name the cluster or its members differently, so alerts from
// several sources also fail the test.
func (s *setup) checkNoDuplicates(t *testing.T) {
	t.Helper()
	received := s.received()
	t.Log(s.name+": operators have received", slices.Sorted(maps.Keys(received)))

	expected := []string{"EtcdAlarmNoSpace", "EtcdMemberDown", "EtcdQuorumLost"}
	switch {
	case s.remediator:
		// A dry run does not end the outage, and it fails if a member is killed in the middle of it.
		expected = append(expected, "EtcdCompactionStalled", "EtcdRemediationBlocked", "EtcdRemediationFailed")
	case s.apiServerOnly:
		expected = []string{"EtcdRequestsFailing"}
	case s.sizeOnly && received["EtcdAlarmNoSpace"] == nil:
		expected = append(expected, "EtcdQuotaLow")
	}

	seen := map[string]bool{}
	sources := map[string]bool{}
	for name, alerts := range received {
		if !slices.Contains(expected, name) {
			t.Errorf("operators have received %v", alerts)
		}

		isAboutCluster := slices.Contains([]string{"EtcdAlarmNoSpace", "EtcdQuorumLost", "EtcdRequestsFailing"}, name)
		if isAboutCluster && len(alerts) > 1 {
			t.Errorf("one fault caused several alerts: %v", alerts)
		}

		for _, labels := range alerts {
			if seen[fmt.Sprint(labels)] {
				t.Errorf("%v came through two routes", labels)
			}
			seen[fmt.Sprint(labels)] = true

			if labels["source"] != "remediator" {
				sources[fmt.Sprint(labels["source"], " ", labels["cluster"], " ", labels["job"])] = true
			}
		}
	}

	if len(sources) > 1 {
		t.Errorf("several sources have notified operators: %v", received)
	}
}

// unhealthyGroup matches the Prometheus metrics for a rule group that has failed or has never run.
var unhealthyGroup = regexp.MustCompile(`(?m)^prometheus_rule_(evaluation_failures_total{.*} [^0].*|evaluations_total{.*} 0)$`)

// checkRules returns an error unless every rule group has run and none has failed.
func (s *setup) checkRules() error {
	_, metrics := client{t: s.t, address: string(s.prometheus)}.get("http://prometheus/metrics")
	if !strings.Contains(metrics, "prometheus_rule_evaluation_failures_total{") {
		return errors.New("no rules are loaded")
	}
	if line := unhealthyGroup.FindString(metrics); line != "" {
		return errors.New(line)
	}
	return nil
}
