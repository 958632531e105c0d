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
	c.file = writeConfig(t, clusters, defragPolicy, rescuePolicy)
	enableElection(t, c.file)
	state := filepath.Join(filepath.Dir(c.file), "state")
	edit(t, c.file, state, "state") // relative to the configuration file
	must(t, os.Mkdir(state, 0o700), os.Chmod(state, 0o755))

	host, err := os.Hostname()
	must(t, err)

	// expectLine runs a command, which must print a single line that contains want and names this host.
	expectLine := func(name string, wantStatus int, want string) {
		t.Helper()
		status, stdout, stderr := command(t, name, "--config.file="+c.file)
		output := stdout + stderr
		oneLine := strings.Count(output, "\n") == 1
		if status != wantStatus || !oneLine || !strings.Contains(output, want+" on "+host) {
			t.Errorf("%s: exit %d: %s", name, status, output)
		}
	}
	expectLine("pause", exitFailed, "cannot reach etcd_remediator serve")

	c.fragment()
	must(t, own.Kill())
	s := c.startEnforcing()
	s.awaitLog("endpoint is down")
	await(t, "the socket is open", func() error {
		_, err := os.Stat(filepath.Join(state, "api.sock"))
		return err
	})

	// Pausing needs neither etcd nor the manifest, which is moved away during a restore.
	must(t, os.Rename(manifest, manifest+".moved"))
	expectLine("pause", exitOK, "paused")
	must(t, os.Rename(manifest+".moved", manifest), own.Restart(t.Context()), c.WaitReady(t.Context()))

	if _, run := c.run("plan", "defrag", "--wait=0s"); !strings.HasPrefix(run.Reason, "paused: ") {
		t.Errorf("during the pause: %s: %s", run.Outcome, run.Reason)
	}

	expectLine("resume", exitOK, "resumed")
	s.fire("EtcdFragmented")
	s.awaitOutcome(remediate.Succeeded)
	if n := c.countLogged(logDefragStarted, c.Members()...); n != 3 {
		t.Errorf("%d members were defragmented, want 3", n)
	}

	must(t, c.Member(1).Kill(), c.Member(2).Kill())
	s.fire("EtcdQuorumLost")
	s.awaitNewestRun("a rescue snapshot is taken", func(r remediate.Run) bool {
		return r.Policy == "rescue" && r.Outcome == remediate.Succeeded
	})

	// Only the owner may access the files in the state directory.
	var names []string
	must(t, filepath.Walk(state, func(name string, info fs.FileInfo, err error) error {
		if err == nil && name != state && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %s", name, info.Mode())
		}
		names = append(names, name)
		return err
	}))
	expectContains(t, strings.Join(names, " "), "api.sock", "state.db", "rescue/")
}

// TestSingleMemberWarning checks that serve warns at startup about policies that can never act on a
// single-member cluster.
func TestSingleMemberWarning(t *testing.T) {
	t.Parallel()
	const reclaim = `name: reclaim, action: defrag, matchers: ['alertname="EtcdFragmented"'], ` +
		"clusters: [lab], accept_unknown_disk: true"
	c := startSingle(t, recoverPolicy, reclaim)
	s := c.startEnforcing()

	warning := regexp.MustCompile(`level=warn .*policy would be refused.* policy=reclaim .*allow_small_cluster`)
	awaitTrue(t, "the log has a warning", func() bool { return warning.MatchString(s.Log()) })
	if strings.Contains(s.Log(), "policy=full guard=voters") {
		t.Error("the log warns about the NOSPACE policy, although it works with one member")
	}
}
