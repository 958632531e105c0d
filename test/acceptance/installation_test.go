// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import "testing"

func installationScenarios() []scenario {
	return []scenario{{name: "nodes", run: func(_ *testing.T, c *cluster) {
		c.awaitQuery(`count(up{job="apiserver"} == 1) == 3`)
		c.backUp(2)
		c.admin(`scp cp2:/var/backups/etcd/backup.db cp3:; ssh root@cp3 sudo ls -l; ssh cp2 crictl ps`)
	}}}
}
