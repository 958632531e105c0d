// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const guide = "docs/install-kubernetes.md"

// enableDrill identifies the block in the guide that turns on the drill and runs it.
const enableDrill = "--set drill.enabled=true"

// localEtcdctl is an etcdctl command that connects to the member on the same node.
const localEtcdctl = `etcdctl --cacert=/etc/kubernetes/pki/etcd/ca.crt` +
	` --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key`

// block returns the code block that contains the given text, with the indentation of its fence
// removed. page is relative to the repository root. Exactly one block must contain the text.
func (c *cluster) block(page, text string) string {
	c.t.Helper()

	content, err := os.ReadFile(filepath.Join("../..", page))
	c.check(err)

	var found []string
	var block strings.Builder
	inside := false
	indentation := ""

	for line := range strings.Lines(string(content)) {
		before, _, hasFence := strings.Cut(line, "```")
		isFence := hasFence && strings.TrimSpace(before) == ""
		if !isFence {
			block.WriteString(strings.TrimPrefix(line, indentation))
			continue
		}

		if inside && strings.Contains(block.String(), text) {
			found = append(found, block.String())
		}
		inside = !inside
		indentation = before
		block.Reset()
	}

	if len(found) != 1 {
		c.t.Fatalf("%s has %d blocks with %q, want one", page, len(found), text)
	}
	return found[0]
}

// installAll follows the guide to install the exporter, the remediator in enforce mode with its
// route, and monitoring for /var/backups/etcd, where cp2 has a backup. It returns once all targets
// are scraped and the remediators have elected a leader.
func (c *cluster) installAll() {
	c.t.Helper()

	c.backUp(2)
	c.install()
	c.admin(c.block(guide, "--set backups.directory="))
	c.admin(c.block(guide, "--set remediator.enabled=true,remediator.mode=enforce"))
	c.awaitRollout()

	c.awaitTargets("etcd_exporter", "etcd", "etcd_remediator")
	c.awaitQuery(`etcdops_backup_valid_timestamp_seconds{instance="10.0.0.2:10379"} > 0`)
	c.awaitQuery(`sum(etcdops_remediation_leader) == 1`)
}

// install runs the first two steps of the guide.
func (c *cluster) install() {
	c.t.Helper()

	c.importImages()
	c.admin(c.block(guide, "dist/etcdops-0.1.0.tgz --namespace etcdops --create-namespace\n"))
}

func (c *cluster) importImages() {
	c.t.Helper()
	c.admin(c.block(guide, "images import"))
}

// awaitRollout waits until all pods in the etcdops namespace are up to date and ready.
func (c *cluster) awaitRollout() {
	c.t.Helper()
	c.adminQuietly(`kubectl -n etcdops get daemonsets,deployments -o name | xargs -r -n1 kubectl -n etcdops rollout status --timeout=5m`)
}

// awaitTargets waits until each job has exactly three targets and all of them are up.
func (c *cluster) awaitTargets(jobs ...string) {
	c.t.Helper()

	for _, job := range jobs {
		c.awaitQuery(fmt.Sprintf(`sum(up{job=%[1]q}) == 3 and count(up{job=%[1]q}) == 3`, job))
	}
}

// expectWebhooks sends a trigger to Alertmanager and waits until every remediator has accepted it.
func (c *cluster) expectWebhooks() {
	c.t.Helper()

	const alerts = `[{"labels": {"alertname": "EtcdFragmented", "severity": "warning", "source": "exporter", ` +
		`"cluster": "prod", "namespace": "etcdops"}}]`
	c.admin(fmt.Sprintf(`curl -fsS -H 'Content-Type: application/json' -d '%s' %s/api/v2/alerts`, alerts, alertmanagerURL))

	c.awaitQuery(`count(etcdops_remediation_webhook_requests_total{code="200"} > 0) == 3`)
	c.awaitNotification("EtcdFragmented")
	c.record("a trigger reached 3 remediators and the on-call operator")
}

// backUp saves a backup on a node, makes it readable only by root, and returns its path.
func (c *cluster) backUp(node int) string {
	c.t.Helper()

	const path = "/var/backups/etcd/backup.db"
	const script = "install -d -m 0700 /var/backups/etcd\n%[1]s snapshot save %[2]s 2>/dev/null\nchmod 0600 %[2]s"
	c.root(node, fmt.Sprintf(script, localEtcdctl, path))
	return path
}

// removeInstallation removes what an earlier scenario installed, including its files on the nodes.
func (c *cluster) removeInstallation() {
	c.adminQuietly(`helm uninstall etcdops -n etcdops --ignore-not-found --wait
		kubectl delete namespace etcdops --ignore-not-found
		for node in cp1 cp2 cp3; do ssh $node rm -rf /var/backups/etcd /var/lib/etcd_remediator /var/lib/etcd_restore_drill; done`)
}
