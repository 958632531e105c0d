// SPDX-License-Identifier: Apache-2.0

//go:build linux

package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// prelude contains the definitions that docs/runbooks/README.md asks the reader to make. It omits the TLS
// settings because the lab's members do not use TLS.
const prelude = `<!-- lab
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379
mkdir -p /var/lib/etcd
exporter() { etcd_exporter "$@"; }
-->
`

// TestRunbooks runs a runbook's commands while the alert's fault is present. Each runbook for a
// critical alert begins with a hidden block that causes the fault.
func TestRunbooks(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "docs", "runbooks", "*.md"))
	must(t, err)

	tested := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		if !strings.Contains(string(text), "<!-- lab\n") {
			continue
		}

		tested++
		t.Run(strings.TrimSuffix(filepath.Base(file), ".md"), func(t *testing.T) {
			t.Parallel()
			runPage(t, prelude+strings.ReplaceAll(string(text), "https://10.0.0.", "http://10.0.0."))
		})
	}

	if tested < 8 {
		t.Errorf("only %d runbooks are tested", tested)
	}
}
