// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"testing"

	"github.com/etcdops/etcdops/test/stack"
)

// upstream renders the alerts of etcd's own mixin.
func upstream(t *testing.T) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", "go.etcd.io/etcd/v3@v3.7.3").Output()
	must(t, err)
	var module struct{ Dir string }
	must(t, json.Unmarshal(output, &module))
	jsonnet, err := stack.Tool(root, "jsonnet")
	must(t, err)
	mixin := module.Dir + "/contrib/mixin/"
	program := fmt.Sprintf(`((import %q) + (import %q) + { _config+:: { etcd_selector: 'job="etcd"', clusterLabel: 'cluster' } }).prometheusAlerts`,
		mixin+"config.libsonnet", mixin+"alerts/alerts.libsonnet")
	text, err := exec.CommandContext(t.Context(), jsonnet, "-e", program).Output()
	must(t, err)
	return string(text) // JSON is YAML
}
