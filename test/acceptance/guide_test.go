// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"os"
	"path/filepath"
	"strings"
)

const guide = "docs/install-kubernetes.md"

// block returns the fenced block of a page that contains a text, without the indentation of its
// fence. The page is relative to the repository. Exactly one block must contain the text.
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

// installAll installs, as the guide does, the exporter, the remediator in enforce mode with its
// route, and backups in /var/backups/etcd, where cp2 has one. It returns when all are scraped and
// every remediator has received an alert.
func (c *cluster) installAll() {
	c.t.Fatal("not written yet")
}

// backUp takes a backup on a node that only root can read, and returns its path.
func (c *cluster) backUp(node int) string {
	c.t.Helper()

	const path = "/var/backups/etcd/backup.db"
	c.root(node, `install -d -m 0700 /var/backups/etcd
pki=/etc/kubernetes/pki/etcd
etcdctl --cacert=$pki/ca.crt --cert=$pki/healthcheck-client.crt --key=$pki/healthcheck-client.key snapshot save `+path+` 2>/dev/null
chmod 0600 `+path)
	return path
}

// removeInstallation removes what an earlier scenario has installed, and its files on the nodes.
func (c *cluster) removeInstallation() {
	c.quietly(`helm uninstall etcdops -n etcdops --ignore-not-found --wait
		kubectl delete namespace etcdops --ignore-not-found
		for node in cp1 cp2 cp3; do ssh $node rm -rf /var/backups/etcd /var/lib/etcd_remediator /var/lib/etcd_restore_drill; done`)
}
