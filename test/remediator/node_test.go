// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestOnControlPlaneNode runs serve the way the DaemonSet does. The server knows only the local
// member's manifest, that member is initially down, and the kubelet has already created the state directory.
func TestOnControlPlaneNode(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{})
	own := c.Member(0)

	manifest := filepath.Join(t.TempDir(), "etcd.yaml")
	pod := fmt.Sprintf("spec: {containers: [{command: [etcd, %q, %q, %q]}]}",
		"--advertise-client-urls="+own.ClientURL(), "--trusted-ca-file="+c.CAFile(), "--data-dir="+own.DataDir())
	keyPair := filepath.Join(filepath.Dir(c.CAFile()), "healthcheck-client")
	must(t, os.WriteFile(manifest, []byte(pod), 0o600), os.Link(c.ClientCert(), keyPair+".crt"),
		os.Link(c.ClientKey(), keyPair+".key"))

	clusters := fmt.Sprintf(
		"clusters: [{name: lab, kubeadm_manifest: %q, discover: true, exporter_per_member: true}]\n", manifest)
	c.file = writeConfig(t, clusters, defragAction, rescueAction)
	must(t, os.Mkdir(c.stateDir(), 0o700), os.Chmod(c.stateDir(), 0o755))

	c.fragment()
	must(t, own.Kill())
	s := c.startEnforcing()
	s.expectBlocked("rescue", "unreachable", 0)

	// Pausing needs neither etcd nor the manifest, which is moved away during a restore.
	host, err := os.Hostname()
	must(t, err, os.Rename(manifest, manifest+".moved"))
	expectContains(t, s.command("pause"), host)
	must(t, os.Rename(manifest+".moved", manifest), own.Restart(t.Context()), c.WaitReady(t.Context()))
	s.awaitMetric("leader", 1)

	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "paused", 0)
	s.command("resume")
	s.awaitRuns(1, "defrag", remediate.Succeeded)
	c.expectDefrags(1, c.Members()...)

	must(t, c.Member(1).Kill(), c.Member(2).Kill())
	s.awaitRuns(1, "rescue", remediate.Succeeded)

	// Only the owner may access the files in the state directory.
	must(t, s.Kill(), filepath.Walk(c.stateDir(), func(name string, info fs.FileInfo, err error) error {
		if err == nil && name != c.stateDir() && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %s", name, info.Mode())
		}
		return err
	}))
}
