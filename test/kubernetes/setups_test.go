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
	downTargets   int  // number of targets that never respond
}

const (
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
		s.loadHostConfig(s.block("docs/alerting.md", "rm alerts/"))
		s.startHostPrograms(s.world.lab, packageConfig)
	}},
	{name: "hosts without exporter", steps: func(s *setup) {
		s.loadHostConfig(s.block("docs/alerting.md", "rm alerts/"))
		delete(s.jobs, "etcd_exporter")
		delete(s.jobs, "etcd_cluster")
		s.jobs["etcd"] = s.directJob()
	}},
	{name: "no service discovery", remediator: true, steps: func(s *setup) {
		s.loadHostConfig("")
		s.startHostPrograms(s.world.lab, composeConfig)
		delete(s.jobs, "etcd_cluster")
		s.jobs["etcd"] = s.directJob()
		s.addJobs(parseYAML(s.t, s.block("docs/alerting.md", "job_name: etcd_exporter")))
	}},
	{name: "second etcd with the same cluster label", remediator: true, unknownEtcd: true, steps: func(s *setup) {
		known, err := lab.Start(s.t.Context(), lab.Options{Members: 1})
		must(s.t, err)
		s.t.Cleanup(func() { must(s.t, known.Close()) })

		s.loadHostConfig("")
		s.startHostPrograms(known, composeConfig)
		s.jobs["storage"] = s.directJob()
	}},
	{name: "kube-etcd", steps: func(s *setup) {
		s.useKubePrometheusStack()
		s.addKubeEtcdJob(s.metrics...)
		s.install(s.block("docs/alerting.md", "kubectl apply"))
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
	}},
	{name: "plain manifests", steps: func(s *setup) {
		s.install("kubectl create namespace etcdops")
		s.install(s.block(guide, "deploy/kubernetes/exporter.yaml"))
	}},
	{name: "fleet", steps: func(s *setup) {
		s.install("kubectl create namespace etcdops")
		s.apply(examples(s.t)["fleet-values.yaml"])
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
// that need an API server and the faults that take minutes.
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
		databases := len(s.metrics)
		if s.unknownEtcd {
			databases++
		} else if s.apiServerOnly {
			databases = 1
		}

		return errors.Join(
			s.prometheus.checkSeriesCount(s.t, "max_over_time(up[1h]) == 0", s.downTargets),
			s.prometheus.checkSeriesCount(s.t, "cluster_member:etcdops_quota:used", databases),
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

// awaitAlert waits until operators have received the named alert in every setup that scrapes the members.
func (s *site) awaitAlert(name string) {
	s.await("operators have received "+name, 0, func(s *setup) error {
		if received := s.received(); received[name] == nil && !s.apiServerOnly {
			return fmt.Errorf("received %v", received)
		}
		return nil
	})
}

// fillDatabase raises the NOSPACE alarm and waits until operators have received the alert.
func (s *site) fillDatabase() {
	must(s.t, s.world.lab.FillToNoSpace(s.t.Context()))

	// Without the exporter, the alarm is visible only through the writes that etcd rejects.
	client, err := s.world.lab.Client()
	must(s.t, err)
	go repeat(s.t.Context(), s.scaled(5*time.Second), func() { _, _ = client.Put(s.t.Context(), "key", "value") })
	s.awaitAlert("EtcdAlarmNoSpace")
}

// sendTrigger checks the routes to the remediators while the database is full. A real trigger takes
// too long to fire, so it sends one with the labels that EtcdAlarmNoSpace has in each setup.
func (s *site) sendTrigger() {
	const trigger = "EtcdCompactionStalled"

	for _, st := range s.setups {
		if st.apiServerOnly {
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
	s.awaitAlert(trigger)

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

// checkNoDuplicates fails the test if operators received an alert twice. Duplicates from two metric
// sources would name the cluster or its members differently, so inconsistent names also fail the test.
func (s *setup) checkNoDuplicates(t *testing.T) {
	t.Helper()
	received := s.received()
	t.Log(s.name+": operators have received", slices.Sorted(maps.Keys(received)))

	for _, name := range []string{"EtcdExporterDown", "EtcdRemediatorUnreachable"} {
		if received[name] != nil {
			t.Errorf("operators have received %v", received[name])
		}
	}
	if alerts := received["EtcdQuorumLost"]; len(alerts) > 1 {
		t.Errorf("losing quorum once caused several alerts: %v", alerts)
	}

	seen := map[string]bool{}
	clusters := map[string]bool{}
	byAddress := map[bool]bool{} // has both keys if some alerts name members by address and others by name
	for _, labels := range slices.Concat(slices.Collect(maps.Values(received))...) {
		if seen[fmt.Sprint(labels)] {
			t.Errorf("%v came through two routes", labels)
		}
		seen[fmt.Sprint(labels)] = true

		clusters[labels["cluster"]+" "+labels["etcd_job"]] = true
		if member := labels["member"]; member != "" {
			byAddress[strings.Contains(member, ":")] = true
		}
	}

	if len(clusters) > 1 || len(byAddress) > 1 {
		t.Errorf("the cluster or its members have two names: %v", received)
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
