// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

// TestOnControlPlaneNode runs serve as the DaemonSet does: it knows only the manifest of its own
// member, which is down at first, and the kubelet has created the state directory.
func TestOnControlPlaneNode(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{})
	own := c.Member(0)

	manifest := filepath.Join(t.TempDir(), "etcd.yaml")
	pod := fmt.Sprintf("spec: {containers: [{command: [etcd, %q, %q, %q]}]}",
		"--advertise-client-urls="+own.ClientURL(), "--trusted-ca-file="+c.CAFile(), "--data-dir="+own.DataDir())
	pair := filepath.Join(filepath.Dir(c.CAFile()), "healthcheck-client")
	must(t, os.WriteFile(manifest, []byte(pod), 0o600), os.Link(c.ClientCert(), pair+".crt"), os.Link(c.ClientKey(), pair+".key"))

	clusters := fmt.Sprintf("clusters: [{name: lab, kubeadm_manifest: %q, discover: true, exporter_per_member: true}]\n", manifest)
	c.file = writeConfig(t, clusters, "name: reclaim, "+defrag, `name: rescue, action: snapshot, matchers: ['alertname="EtcdQuorumLost"'], clusters: [lab]`)
	edit(t, c.file, "enabled: false", "enabled: true")
	state := filepath.Join(filepath.Dir(c.file), "state")
	edit(t, c.file, state, "state") // relative to the file
	must(t, os.Mkdir(state, 0o700), os.Chmod(state, 0o755))

	host, err := os.Hostname()
	must(t, err)
	says := func(name string, wantStatus int, want string) {
		t.Helper()
		status, stdout, stderr := command(t, name, "--config.file="+c.file)
		if output := stdout + stderr; status != wantStatus || strings.Count(output, "\n") != 1 || !strings.Contains(output, want+" on "+host) {
			t.Errorf("%s: exit %d: %s", name, status, output)
		}
	}
	says("pause", 1, "cannot reach etcd_remediator serve")

	c.fragment()
	must(t, own.Kill())
	s := serve(t, c.file, "--mode=enforce", open)
	await(t, "serve has found its member down", isTrue(func() bool { return strings.Contains(s.Log(), "endpoint is down") }))
	await(t, "the socket is open", func() error {
		_, err := os.Stat(filepath.Join(state, "api.sock"))
		return err
	})

	// A pause needs neither etcd nor the manifest, which is moved away during a restore.
	must(t, os.Rename(manifest, manifest+".moved"))
	says("pause", 0, "paused")
	must(t, os.Rename(manifest+".moved", manifest), own.Restart(t.Context()), c.WaitReady(t.Context()))
	if _, run := c.run("plan", "defrag", "--wait=0s"); !strings.HasPrefix(run.Reason, "paused: ") {
		t.Errorf("during the pause: %s: %s", run.Outcome, run.Reason)
	}

	says("resume", 0, "resumed")
	s.fire("EtcdFragmented")
	s.reaches(remediate.Succeeded)
	if n := c.logged(defragmentation, c.Members()...); n != 3 {
		t.Errorf("%d members were defragmented, want 3", n)
	}

	must(t, c.Member(1).Kill(), c.Member(2).Kill())
	s.fire("EtcdQuorumLost")
	s.until("a rescue snapshot is taken", func(r remediate.Run) bool { return r.Policy == "rescue" && r.Outcome == remediate.Succeeded })

	var names []string
	must(t, filepath.Walk(state, func(name string, info fs.FileInfo, err error) error {
		if err == nil && name != state && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %s", name, info.Mode())
		}
		names = append(names, name)
		return err
	}))
	mentions(t, strings.Join(names, " "), "api.sock", "state.db", "rescue/")
}

// TestSingleMemberWarning: serve says at its start which policies can never act on one member.
func TestSingleMemberWarning(t *testing.T) {
	t.Parallel()
	c := single(t, full, `name: reclaim, action: defrag, matchers: ['alertname="EtcdFragmented"'], clusters: [lab], accept_unknown_disk: true`)
	s := serve(t, c.file, "--mode=enforce", open)

	warning := regexp.MustCompile(`level=warn .*policy would be refused.* policy=reclaim .*allow_small_cluster`)
	await(t, "the log has a warning", isTrue(func() bool { return warning.MatchString(s.Log()) }))
	if strings.Contains(s.Log(), "policy=full guard=voters") {
		t.Error("the log warns of the policy for NOSPACE, which works with one member")
	}
}
