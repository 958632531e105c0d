// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

func installationScenarios() []scenario {
	return []scenario{
		{name: "healthy-without-operator", run: healthyWithoutOperator, withoutOperator: true},
		{name: "healthy-only-rules", run: healthyOnlyRules},
		{name: "healthy-without-certificate", run: healthyWithoutCertificate},
		{name: "healthy-default", run: healthyDefault},
		{name: "healthy-with-plain-manifests", run: healthyWithPlainManifests},
		{name: "healthy-with-remediator-and-drill", run: healthyWithRemediatorAndDrill},
		{name: "backups", run: backups},
		{name: "upgrade-and-uninstall", run: upgradeAndUninstall},
		{name: "fleet", run: fleet},
	}
}

func healthyWithoutOperator(t *testing.T, c *cluster) {
	c.install()
	notes := c.admin(c.block(guide, "--set remediator.enabled=true,remediator.mode=enforce"))

	const threeSteps = `(?s)\n1\. Save[^\n]*\n(.*)\n2\. Add[^\n]*\n(.*)\n3\. Add[^\n]*\n(.*)\nCheck that`
	steps := regexp.MustCompile(threeSteps).FindStringSubmatch(notes)
	if steps == nil {
		t.Fatal("Helm did not print the three steps")
	}

	c.admin(steps[1])
	c.configure("prometheus.yml", steps[2])
	c.configure("alertmanager.yml", steps[3])

	c.awaitRollout()
	c.adminQuietly(fmt.Sprintf(`tar -c etcdops prometheus.yml alertmanager.yml | ssh cp1 'mkdir -p /etc/monitoring && tar -x -C /etc/monitoring'
		kubectl apply --server-side -f %[1]q/monitoring.yaml -f %[1]q/plain.yaml`, c.testdata()))
	c.awaitMonitoring()

	c.awaitTargets("etcd_exporter", "etcd", "etcd_remediator")
	c.record("with the printed configuration, Prometheus scrapes 3 exporters and 3 remediators")
	c.helmTest()
	c.expectNoAlerts()
	c.expectWebhooks()
}

func healthyOnlyRules(_ *testing.T, c *cluster) {
	c.admin(c.block("docs/alerting.md", "alerts.sources={apiserver}"))

	c.awaitQuery(`apiserver_storage_size_bytes{job="apiserver"} > 0`)
	c.record("the rules have the database size from the API servers")
	c.expectNoAlerts()
}

func healthyWithoutCertificate(_ *testing.T, c *cluster) {
	c.importImages()
	c.admin(c.block(guide, "--set exporter.metricsOnly=true"))
	c.helmTest()

	c.awaitTargets("etcd")
	c.awaitQuery(`count(etcd_server_quota_backend_bytes{job="etcd", member=~"cp[123]"}) == 3`)
	c.record("the rules have the quota of 3 members")
	c.expectNoAlerts()
}

func healthyDefault(_ *testing.T, c *cluster) {
	began := time.Now()
	c.admin(c.block("README.md", "helm test"))
	c.record("the README's commands, with `helm test`, took %s", since(began))

	c.awaitTargets("etcd_exporter", "etcd")
	c.awaitQuery(`count(count by (member) (etcdops_endpoint_db_quota_bytes)) == 3`)
	c.awaitQuery(`count(count by (url) (etcdops_endpoint_disk_free_bytes)) == 3`)
	c.record("the quota and the free disk space of 3 members are known")
	c.expectNoAlerts()
}

func healthyWithPlainManifests(_ *testing.T, c *cluster) {
	c.importImages()
	c.admin(c.block(guide, "--show-only templates/secrets.yaml"))
	c.admin(c.block(guide, "-f deploy/kubernetes/exporter.yaml"))

	c.awaitTargets("etcd_exporter", "etcd")
	c.awaitQuery(`count(count by (member) (etcdops_endpoint_db_quota_bytes)) == 3`)
	c.record("with existing Secrets and without a Helm release, the rules have the quota of 3 members")
	c.expectNoAlerts()
}

func healthyWithRemediatorAndDrill(t *testing.T, c *cluster) {
	c.installAll()

	began := time.Now()
	drill := strings.Replace(c.block(guide, enableDrill), enableDrill, enableDrill+",drill.node=cp2", 1)
	expectText(t, c.admin(drill), "drill succeeded")
	c.record("the drill's Job restored a backup that only root on cp2 can read, in %s", since(began))

	c.awaitRollout()
	c.awaitQuery(`etcdops_backup_restore_drill_success == 1`)
	c.record("Prometheus has the drill's result")

	modes := c.root(2, `stat -c '%U %a' /var/backups/etcd /var/backups/etcd/*`)
	if modes != "root 700\nroot 600\n" {
		t.Errorf("the owners and modes of the backup have changed:\n%s", modes)
	}

	c.helmTest()
	c.expectNoAlerts()
	c.expectWebhooks()
}

func upgradeAndUninstall(t *testing.T, c *cluster) {
	const (
		secrets = `kubectl -n etcdops get secrets etcdops-exporter etcdops-remediator -o 'jsonpath={.items[*].data}' | sha256sum`
		pods    = `kubectl -n etcdops get pods -l app.kubernetes.io/name=etcd-remediator -o name`
		keys    = localEtcdctl + ` get --prefix --keys-only /etcdops/`
	)

	c.installAll()
	pause := c.block(guide, "etcd_remediator pause")
	c.admin(pause)
	secretsBefore := c.admin(secrets)
	podsBefore := c.admin(pods)

	// Changing an action replaces the remediator pods.
	c.admin(c.block(guide, "--set alerts.thresholds."))
	c.awaitRollout()
	upgraded := time.Now()

	for pod := range strings.Lines(c.admin(pods)) {
		if strings.Contains(podsBefore, pod) {
			t.Fatalf("the upgrade did not replace %s", pod)
		}
	}
	if c.admin(secrets) != secretsBefore {
		t.Fatal("the upgrade changed certificates, passwords or tokens")
	}

	const paused = `count(etcdops_remediation_paused == 1 and timestamp(etcdops_remediation_paused) > %d) == 3`
	c.awaitQuery(fmt.Sprintf(paused, upgraded.Unix()))
	c.record("an upgrade replaced 3 remediators, and kept their pause and all certificates and tokens")

	c.await("Prometheus has loaded the new threshold and dropped the disabled alert", waitTimeout, func() error {
		rules, err := c.rules()
		if err != nil {
			return err
		}

		hasThreshold := false
		for _, rule := range rules {
			if rule.Name == "EtcdClockSkew" {
				return errors.New("EtcdClockSkew is loaded")
			}
			if rule.Name == "EtcdQuotaLow" && strings.Contains(rule.Query, "> 0.6") {
				hasThreshold = true
			}
		}

		if !hasThreshold {
			return errors.New("EtcdQuotaLow has the old threshold")
		}
		return nil
	})
	c.record("Prometheus loaded the new threshold and dropped the disabled alert")

	c.admin(strings.Replace(pause, " pause ", " resume ", 1))
	c.await("the remediators hold an election", waitTimeout, func() error {
		if output, err := c.tryRoot(1, keys); err != nil || output == "" {
			return errors.Join(err, errors.New("there are no keys under /etcdops/"))
		}
		return nil
	})
	keysBefore := len(strings.Fields(c.root(1, keys)))

	// Deleting the namespace first would hide anything that Helm leaves behind.
	uninstall, deleteNamespace, _ := strings.Cut(c.block(guide, "helm uninstall"), "\n")
	c.admin(uninstall)
	c.awaitAdmin("all of the release's objects are gone", 2*time.Minute, `
		kinds() { kubectl api-resources --verbs=list -o name "$@" | grep -v '^events\b' | paste -sd,; }
		kubectl get "$(kinds --namespaced)" -n etcdops -o name 2>/dev/null >left
		kubectl get "$(kinds)" -A -l app.kubernetes.io/instance=etcdops -o name 2>/dev/null >>left
		! grep -vx -e serviceaccount/default -e configmap/kube-root-ca.crt left`)

	if left := c.root(1, keys); left != "" {
		t.Fatalf("keys are left:\n%s", left)
	}

	c.admin(deleteNamespace)
	c.admin(c.block(guide, "rm -rf /var/lib/etcd_remediator"))
	c.root(2, `test -s /var/backups/etcd/backup.db`)
	c.record("`helm uninstall` removed all objects and all %d keys under `/etcdops/`", keysBefore)
}

func fleet(t *testing.T, c *cluster) {
	const pods = `kubectl -n etcdops get pods -o 'jsonpath=` +
		`{range .items[*]}{.metadata.name} {.status.containerStatuses[*].restartCount}{"\n"}{end}'`

	// Run two more etcd clusters on cp3. The first one uses the address from the guide.
	c.adminQuietly(`for node in cp1 cp2; do ssh $node ip route replace 10.1.0.0/24 via 10.0.0.3; done`)
	c.root(3, `for n in 1 2; do
			ip address replace 10.1.0.$n/32 dev lo
			etcd --data-dir=etcd$n --unsafe-no-fsync --listen-peer-urls=http://10.1.0.$n:2380 \
				--listen-client-urls=http://10.1.0.$n:2379 --advertise-client-urls=http://10.1.0.$n:2379 >etcd$n.log 2>&1 &
			echo $! >>etcd.pids
		done`)
	defer c.tryRoot(3, `xargs kill <etcd.pids; rm etcd.pids`)

	c.install()
	c.admin(`# There are no worker nodes.
helm upgrade etcdops dist/etcdops-0.1.0.tgz --namespace etcdops --set 'fleet.tolerations[0].operator=Exists'`)

	add := c.block(guide, "--set fleet.enabled=true")
	c.admin(add)
	c.awaitRollout()
	c.awaitQuery(`etcdops_endpoint_up{cluster="staging"} == 1`)
	podsBefore := c.admin(pods)

	began := time.Now()
	c.admin(strings.NewReplacer("staging", "testing", "10.1.0.1", "10.1.0.2").Replace(add))
	c.awaitQuery(`count(etcdops_endpoint_up{cluster=~"staging|testing"} == 1) == 2`)
	c.awaitQuery(`count(etcd_server_has_leader{cluster=~"staging|testing"}) == 2`)
	if c.admin(pods) != podsBefore {
		t.Fatal("adding a cluster restarted a pod")
	}
	c.record("with 2 shards, a new cluster was in Prometheus after %s, and no pod restarted", since(began))
	c.helmTest()
}

func (c *cluster) helmTest() {
	c.t.Helper()

	output := c.admin(c.block(guide, "helm test etcdops"))
	if !regexp.MustCompile(`Phase:\s+Succeeded`).MatchString(output) {
		c.t.Fatal("helm test did not run any tests")
	}
	c.record("`helm test` passed")
}

// expectNoAlerts checks that no alert is pending for three evaluations of every rule, and that no alert
// has fired since Prometheus started. Alerts may be pending while the pods are starting.
func (c *cluster) expectNoAlerts() {
	c.t.Helper()

	const (
		alerts = `ALERTS`
		fired  = `max_over_time(ALERTS{alertstate="firing"}[1d])`
		quiet  = 90 * time.Second
	)

	var rules []rule
	c.await("all rules are evaluated", waitTimeout, func() (err error) {
		if rules, err = c.rules(); err != nil {
			return err
		}
		if len(rules) == 0 {
			return errors.New("no rules")
		}
		for _, rule := range rules {
			if rule.Health != "ok" {
				return fmt.Errorf("%s is %s: %s", rule.Name, rule.Health, rule.LastError)
			}
		}
		return nil
	})

	lastSeen := time.Now()
	c.await("no alert has been pending for "+quiet.String(), quiet+2*time.Minute, func() error {
		active, err := c.query(alerts)
		if err != nil || len(active) > 0 {
			lastSeen = time.Now()
			return errors.Join(err, fmt.Errorf("active alerts: %v", active))
		}
		if time.Since(lastSeen) < quiet {
			return fmt.Errorf("an alert was active %s ago", since(lastSeen))
		}
		return nil
	})

	earlier, err := c.query(`count by (alertname, reason) (max_over_time(` + alerts + `[1d]))`)
	c.check(err)
	c.logf("pending during the installation: %v", earlier)

	found, err := c.query(fired)
	c.check(err)
	if len(found) > 0 {
		c.t.Fatalf("alerts have fired: %v", found)
	}

	if received := c.notifications(); len(received) > 0 {
		c.t.Fatalf("the on-call receiver was notified: %v", received)
	}
	c.record("%d rules, no alert pending for %s, none ever firing", len(rules), quiet)
}

// rule is an alerting rule that Prometheus has loaded.
type rule struct {
	Name      string
	Query     string
	Health    string
	LastError string
}

func (c *cluster) rules() ([]rule, error) {
	var response struct {
		Data struct{ Groups []struct{ Rules []rule } }
	}
	err := c.get(prometheusURL+"/api/v1/rules", &response)

	var rules []rule
	for _, group := range response.Data.Groups {
		rules = append(rules, group.Rules...)
	}
	return rules, err
}

func since(began time.Time) time.Duration { return time.Since(began).Round(time.Second) }
