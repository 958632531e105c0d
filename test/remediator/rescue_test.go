// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// rescueDelay is how long the quorum must be lost before the server takes a rescue snapshot.
const rescueDelay = 30 * time.Second

// rescues returns all files in the server's directory for rescue snapshots.
func (s *server) rescues() []string { return glob(s.t, filepath.Dir(s.file), "state", "rescue", "*") }

// replicate writes a key, waits until the given members have applied it, and returns its revision.
func (c *cluster) replicate(members ...*lab.Member) (revision int64) {
	c.t.Helper()
	client := c.client()
	retry(c.t, "a write succeeds", func(ctx context.Context) error {
		written, err := client.Put(ctx, "newest", "value")
		if err == nil {
			revision = written.Header.Revision
		}
		return err
	})

	for _, m := range members {
		await(c.t, m.Name()+" has the write", func() error {
			status, err := client.Status(c.t.Context(), m.ClientURL())
			if err != nil {
				return err
			}
			if status.Header.Revision != revision {
				return fmt.Errorf("revision %d, want %d", status.Header.Revision, revision)
			}
			return nil
		})
	}
	return revision
}

// checkRescue checks that files consists of exactly one valid rescue snapshot at the given revision.
func checkRescue(t *testing.T, files []string, revision int64) {
	t.Helper()
	if len(files) != 1 || !strings.Contains(filepath.Base(files[0]), "rescue") || filepath.Ext(files[0]) != ".db" {
		t.Fatalf("files %q, want one rescue snapshot", files)
	}

	verdict, err := backup.VerifyFile(t.Context(), files[0], "")
	must(t, err)
	if !verdict.Valid() || verdict.Contents.StartRevision != revision {
		t.Fatalf("%s: problem %v, contents %+v, want revision %d", files[0], verdict.Problem, verdict.Contents, revision)
	}
}

// endpointFlags returns the flags for connecting to the cluster without a configuration file.
func (c *cluster) endpointFlags() []string {
	return []string{
		"--etcd.endpoints=" + strings.Join(c.Endpoints(), ","),
		"--etcd.ca-file=" + c.CAFile(),
		"--etcd.cert-file=" + c.ClientCert(),
		"--etcd.key-file=" + c.ClientKey(),
	}
}

// TestRescue checks that the server takes one snapshot, without any alert, while one member is dead and another
// hangs. It starts after the failure and knows only the survivor's endpoint. Neither NOSPACE, a pause, nor a closed
// window prevents a rescue. A second server in mode plan writes no file.
func TestRescue(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{QuotaBytes: quota})
	revision := c.replicate(c.Members()...)
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	must(t, c.WaitReady(t.Context()), c.Member(1).Kill(), c.Member(2).Pause())

	c.useShipped(c.Member(0).ClientURL())
	dryRun := serve(t, c.file)

	c.useShipped(c.Member(0).ClientURL())
	c.addSetting(closedWindow)
	s := c.startEnforcing()
	s.command("pause")

	reason := s.awaitLog("run finished", "action=rescue", "outcome=succeeded")
	checkRescue(t, s.rescues(), revision)
	expectContains(t, reason, s.rescues()[0])

	s.awaitRuns(1, "rescue", remediate.NothingToDo)
	checkRescue(t, s.rescues(), revision)

	dryRun.expectIdleRun("rescue", remediate.Planned)
	if files := dryRun.rescues(); len(files) > 0 {
		t.Errorf("%sa dry run has written %q", violation, files)
	}
}

// TestNoRescue checks that neither an election nor a restart causes a rescue, even if the restart interrupts the
// quorum for longer than it takes the server to notice.
func TestNoRescue(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain}, rescueAction)
	s := c.startEnforcing()
	hasNotRun := func() bool { return s.metric("runs_total")+s.metric("in_progress") == 0 }

	must(t, c.MoveLeader(t.Context(), 1-c.leader()))
	leader := c.Member(c.leader())
	must(t, leader.Kill())
	expectThroughout(t, 2*tick, "there is no rescue during the restart", hasNotRun)

	must(t, leader.Restart(t.Context()), c.WaitReady(t.Context()))
	expectThroughout(t, rescueDelay-tick, "there is no rescue after the restart", hasNotRun)
	if c.count(remediatorPrefix) > 0 {
		t.Errorf("%sa server that only takes snapshots is campaigning", violation)
	}
}

// TestRescueByHand checks, for every etcd version, that a run without a configuration file saves the data in the
// working directory, and only once.
func TestRescueByHand(t *testing.T) {
	t.Parallel()
	for _, version := range etcdbin.Versions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Version: version})
			revision := c.replicate(c.Members()...)
			must(t, c.Member(1).Kill(), c.Member(2).Pause())

			args := append([]string{"run", "snapshot", "--yes"}, c.endpointFlags()...)
			cmd := commandWithoutConfig(t, nil, args...)
			output := expectExit(t, exitOK, cmd)
			expectExit(t, exitOK, commandWithoutConfig(t, nil, append(args, "--backup.path="+cmd.Dir)...))

			files := glob(t, cmd.Dir, "*")
			checkRescue(t, files, revision)
			expectContains(t, output, files[0])
			must(t, os.Remove(files[0]))
		})
	}
}

// TestRescueRetention checks that a rescue keeps the three newest rescue snapshots, the first one, and all other files.
func TestRescueRetention(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain})
	dir := filepath.Dir(c.file)

	var earlier []string
	for day := 1; day <= 5; day++ {
		name := fmt.Sprintf("lab-rescue-2020010%dT000000Z-%x-rev1-index1.db", day, c.status().Header.ClusterId)
		earlier = append(earlier, filepath.Join(dir, name))
		must(t, os.WriteFile(earlier[day-1], nil, 0o600))
	}
	regular := c.expectSuccess("snapshot").Steps[0].File

	must(t, c.Member(1).Kill())
	rescued := c.expectSuccess("snapshot").Steps[0].File
	if want := []string{regular, earlier[0], earlier[3], earlier[4], rescued}; !slices.Equal(c.snapshots(), want) {
		t.Errorf("files %q, want %q", c.snapshots(), want)
	}
}

// TestRescueOfNewestData checks that the snapshot comes from the member with the newest data. The first
// endpoint belongs to another cluster with a higher revision, and the second to a member that was cut off.
func TestRescueOfNewestData(t *testing.T) {
	t.Parallel()
	for _, newest := range []string{"voter", "learner"} {
		t.Run(newest, func(t *testing.T) {
			t.Parallel()
			stray := startSingle(t)
			for range 20 { // gives the other cluster the higher revision
				stray.put("stray", "value")
			}

			c := start(t, lab.Options{TLS: lab.Plain, Relay: true})
			must(t, c.MoveLeader(t.Context(), 2))
			survivor := c.Member(1)
			if newest == "learner" {
				var err error
				await(t, "a learner is added", func() error {
					survivor, err = c.AddLearner(t.Context())
					return err
				})
			}
			c.configure(nil)
			edit(t, c.file, "endpoints: [", "endpoints: ["+stray.Endpoints()[0]+", ")

			for _, other := range c.Members()[1:] {
				c.Cut(c.Member(0), other)
			}
			awaitTrue(t, "m0 has lost its leader", func() bool {
				status, err := c.client().Status(t.Context(), c.Member(0).ClientURL())
				return err == nil && status.Leader == 0
			})
			revision := c.replicate(c.Member(2), survivor)
			must(t, c.Member(2).Kill())
			if newest == "learner" {
				must(t, c.Member(1).Kill())
			}

			report := c.expectSuccess("snapshot")
			checkRescue(t, c.snapshots(), revision)
			if got := report.Steps[0].Member; got != survivor.Name() {
				t.Errorf("the snapshot is from %s, want %s", got, survivor.Name())
			}
		})
	}
}

// TestRescueWithAuthentication checks that a rescue works with a token from before the outage or with a
// certificate's common name. A new password login needs a quorum. Which request etcd refuses first, and
// with which error, depends on the etcd version and the TLS mode.
func TestRescueWithAuthentication(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]lab.Options{
		"3.4 mutual TLS": {Members: 2, Version: "3.4.23"},
		"3.5 server TLS": {Members: 2, Version: "3.5.35", TLS: lab.ServerTLS},
		"3.7 mutual TLS": {Members: 2, Version: "3.7.3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := start(t, options)
			revision := c.replicate(c.Members()...)
			root := &lab.User{Name: "root", Password: "secret"}
			must(t, c.EnableAuth(t.Context(), root.Password))
			c.configure(root, rescueAction)

			// A certificate without a common name does not identify a user, so only the password grants access.
			withPassword := []string{"ETCDCTL_USER=root:" + root.Password}
			if options.TLS == lab.MTLS {
				cert, key, err := c.IssueClient(pki.Spec{})
				must(t, err)
				edit(t, c.file, c.ClientCert(), cert)
				edit(t, c.file, c.ClientKey(), key)
				withPassword = append(withPassword, "ETCDCTL_CERT="+cert, "ETCDCTL_KEY="+key)
			}

			// A dry run shows that the server has logged in, and adds no key.
			edit(t, c.file, rescueAction, rescueAction+", defrag: {every: 1h, dry_run: true}")
			s := c.startEnforcing()
			s.awaitRuns(1, "defrag", remediate.NothingToDo)
			must(t, c.Member(1).Kill())

			dir := filepath.Join(t.TempDir(), "new")
			args := []string{
				"run", "snapshot", "--yes",
				"--backup.path=" + dir,
				"--etcd.endpoints=" + c.Member(0).ClientURL(),
				"--etcd.ca-file=" + c.CAFile(),
			}
			output, err := commandWithoutConfig(t, withPassword, args...).CombinedOutput()
			if err == nil {
				t.Errorf("a new process logged in without a quorum:\n%s", output)
			}
			expectContains(t, string(output), "a login with a password needs a quorum")

			if options.TLS == lab.MTLS {
				cert, key, err := c.IssueClient(pki.Spec{CommonName: root.Name})
				must(t, err)
				expectExit(t, exitOK, commandWithoutConfig(t, []string{"ETCDCTL_CERT=" + cert, "ETCDCTL_KEY=" + key}, args...))
				checkRescue(t, glob(t, dir, "*"), revision)
			}

			s.awaitRuns(1, "rescue", remediate.Succeeded)
			checkRescue(t, s.rescues(), revision)
		})
	}
}
