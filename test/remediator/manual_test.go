// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestRecoveryWithoutFile checks that etcdctl's environment variables are enough for a recovery, and that events are
// deleted only with --prune-events.
func TestRecoveryWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 1, QuotaBytes: quota})
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	env := []string{
		"ETCDCTL_ENDPOINTS=" + c.Endpoints()[0],
		"ETCDCTL_CACERT=" + c.CAFile(),
		"ETCDCTL_CERT=" + c.ClientCert(),
		"ETCDCTL_KEY=" + c.ClientKey(),
	}
	run := func(flags ...string) *exec.Cmd {
		return commandWithoutConfig(t, env, append([]string{"run", "recover_space"}, flags...)...)
	}

	check := c.expectNoChange()
	expectContains(t, expectExit(t, exitUsage, run()), "--yes")
	expectContains(t, expectExit(t, exitRefused, run("--yes", "--etcd.server-name=other")), "--etcd.ca-file")
	expectContains(t, expectExit(t, exitRefused, run("--yes", "--etcd.endpoints=https://127.0.0.1:1")), "--etcd.endpoints")
	check()

	output := expectExit(t, exitFailed, run(append(c.endpointFlags(), "--yes")...))
	c.expectCount(eventsPrefix, written)

	paste(t, exitOK, output, "--prune-events", "--yes") // in a shell without the variables
	c.awaitRecovery()
	c.expectPrunedToTarget()
	expectContains(t, expectExit(t, exitOK, run("--yes")), "nothing_to_do")
}

// TestMaintenanceWithoutFile runs the command of a cron job twice. Flags take precedence over environment variables,
// all members are discovered from one endpoint, and having nothing to do is no error.
func TestMaintenanceWithoutFile(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota})
	c.fragment()
	env := []string{"ETCDCTL_ENDPOINTS=http://127.0.0.1:1"}
	endpoint := "--etcd.endpoints=" + c.Endpoints()[0]

	expectExit(t, exitOK, commandWithoutConfig(t, env, "run", "defrag", "--yes", endpoint, "--settle=0s", "--max-pause=5m"))
	expectContains(t, expectExit(t, exitOK, commandWithoutConfig(t, env, "run", "defrag", "--yes", endpoint)), "nothing_to_do")
	c.expectDefrags(1, c.Members()...)
	c.expectCount(remediatorPrefix, 0)

	expectExit(t, exitOK, commandWithoutConfig(t, env, "run", "snapshot", endpoint, "--yes", "--backup.path="+filepath.Dir(c.file)))
	if files := c.snapshots(); len(files) != 1 {
		t.Errorf("snapshots: %q, want one", files)
	}
}

// TestSuggestedCommands follows the suggestions from a refused defragmentation to the end of the outage. They have to
// name the right one of two clusters, and quote the file's name. Although the file allows deleting events, a manual
// recovery does so only with --prune-events.
func TestSuggestedCommands(t *testing.T) {
	t.Parallel()
	c := startSingle(t, recoverAndPruneAction)
	c.fillWithEvents("/registry/", 10)
	written := c.count(eventsPrefix)

	edit(t, c.file, "clusters:\n", "clusters:\n  - {name: other, endpoints: [http://127.0.0.1:1]}\n")
	renamed := filepath.Join(filepath.Dir(c.file), "it's a $file.yml")
	must(t, os.Rename(c.file, renamed))
	c.file = renamed

	reason := c.expectRefusal("nospace", "defrag", "--cluster=lab", "--settle=1s")
	output := paste(t, exitFailed, reason, "run recover_space", "--yes")
	c.expectCount(eventsPrefix, written)

	paste(t, exitOK, output, "--prune-events", "--yes")
	c.awaitRecovery()
}

// TestSnapshotStore checks that a snapshot is written only where its store will find it, and that it can be restored.
func TestSnapshotStore(t *testing.T) {
	t.Parallel()
	c := startFlooded(t, lab.Options{Members: 1})
	c.expectRefusal("store", "snapshot", "--backup.path=/dev/null/below")

	edit(t, c.file, "name: local,", "name: local, pattern: './*.db',") // matches only the top level, where snapshots are written
	file := c.expectSuccess("snapshot").Steps[0].File
	c.expectSuccess("prune_events")
	c.expectOutcome(remediate.NothingToDo, "disarm")

	must(t, c.Restore(t.Context(), file))
	c.expectCount(eventsPrefix, 20)
}
