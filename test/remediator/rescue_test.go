// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	snapshots "github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/pki"
)

const quorumLost = "EtcdQuorumLost"

// useShipped switches to the configuration that is packaged with the systemd unit. It changes only the
// state directory and the cluster's name, endpoints, and credentials.
func (c *cluster) useShipped(endpoints ...string) {
	c.t.Helper()
	text, err := os.ReadFile("../../deploy/systemd/etcd_remediator.yml")
	must(c.t, err)

	var shipped struct {
		Clusters    []map[string]any `json:"clusters"`
		Remediation map[string]any   `json:"remediation"`
	}
	must(c.t, yaml.Unmarshal([]byte(strings.ReplaceAll(string(text), "default", "lab")), &shipped))
	shipped.Clusters[0]["endpoints"] = endpoints
	shipped.Remediation["state_dir"] = "state"
	if c.CAFile() != "" {
		shipped.Clusters[0]["tls"] = map[string]string{
			"ca_file":   c.CAFile(),
			"cert_file": c.ClientCert(),
			"key_file":  c.ClientKey(),
		}
	}

	c.file = filepath.Join(c.t.TempDir(), "etcd_remediator.yml")
	text, err = yaml.Marshal(shipped)
	must(c.t, err, os.WriteFile(c.file, text, 0o600))
}

// defaultRescues returns all files in the default directory for rescue snapshots.
func (c *cluster) defaultRescues() []string {
	c.t.Helper()
	files, err := filepath.Glob(filepath.Join(filepath.Dir(c.file), "state", "rescue", "*"))
	must(c.t, err)
	return files
}

// replicate writes a key, waits until the given members have applied it, and returns its revision.
func (c *cluster) replicate(members ...*lab.Member) (revision int64) {
	c.t.Helper()
	client := c.client()
	await(c.t, "a write succeeds", func() error {
		ctx, cancel := context.WithTimeout(c.t.Context(), attemptTimeout)
		defer cancel()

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

	verdict, err := snapshots.VerifyFile(t.Context(), files[0], "", nil)
	must(t, err)
	if !verdict.Valid() || verdict.Contents.StartRevision != revision {
		t.Fatalf("%s: problem %v, contents %+v, want revision %d", files[0], verdict.Problem, verdict.Contents, revision)
	}
}

// expectRescue sends the EtcdQuorumLost alert and checks that the first attempt to take a snapshot succeeds.
func (s *server) expectRescue() remediate.Run {
	s.t.Helper()
	sent := time.Now()
	s.fire(quorumLost)
	run := s.awaitNewestRun("a rescue has finished", func(r remediate.Run) bool { return r.FinishedAt.After(sent) })
	if run.Outcome != remediate.Succeeded {
		s.t.Fatalf("the rescue ended as %s: %s", run.Outcome, run.Reason)
	}
	return run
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

// TestRescue takes a snapshot while one member is dead and another hangs for the rest of the test. The
// remediator starts after the failure and knows only the survivor's endpoint.
func TestRescue(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.4.23", "3.5.35", "3.6.16", "3.7.3"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := start(t, lab.Options{Version: version})
			c.useShipped(c.Member(0).ClientURL())
			revision := c.replicate(c.Members()...)
			must(t, c.Member(1).Kill(), c.Member(2).Pause())

			run := c.startEnforcing().expectRescue()
			checkRescue(t, c.defaultRescues(), revision)
			expectContains(t, run.Reason, c.defaultRescues()[0])

			// Without a configuration file or --backup.path, the snapshot is saved in the working directory.
			cmd := commandWithoutConfig(t, nil, append([]string{"run", "snapshot", "--yes"}, c.endpointFlags()...)...)
			output := expectExit(t, exitOK, cmd)

			files, err := filepath.Glob(filepath.Join(cmd.Dir, "*"))
			must(t, err)
			checkRescue(t, files, revision)
			expectContains(t, output, "the verified snapshot is "+files[0])
			must(t, os.Remove(files[0]))
		})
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
			c.useShipped(append(stray.Endpoints(), c.Endpoints()...)...)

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

			run := c.startEnforcing().expectRescue()
			checkRescue(t, c.defaultRescues(), revision)
			if got := run.Steps[0].Member; got != survivor.Name() {
				t.Errorf("the snapshot is from %s, want %s", got, survivor.Name())
			}
		})
	}
}

// TestRescueWithStore checks that a policy with a store takes a snapshot only if quorum really is lost, and that
// it keeps checking while the alert is firing. The cooldown, the time windows, and NOSPACE do not prevent a
// rescue, and rotation does not delete the rescue snapshot.
func TestRescueWithStore(t *testing.T) {
	t.Parallel()
	const policy = rescuePolicy + ", max_runs_per_day: 2, snapshot: {store: local, keep: 1}"
	c := start(t, lab.Options{Members: 2, QuotaBytes: 2 << 20}, policy)
	c.addSetting("windows: [{years: ['2001']}]")
	enableElection(t, c.file)
	s := c.startEnforcing()

	if run := s.fireAndAwait(quorumLost); run.Outcome != remediate.NothingToDo || len(c.snapshots()) > 0 {
		t.Fatalf("a false alert: %s: %s; files %q", run.Outcome, run.Reason, c.snapshots())
	}

	regular := c.expectSuccess("snapshot").Steps[0].File

	must(t, c.FillToNoSpace(t.Context()), c.Member(1).Pause())
	rescued := s.awaitNewestRun("a rescue without another notification", func(r remediate.Run) bool {
		return r.IsRescue() && r.Ended()
	})
	if files := c.snapshots(); rescued.Outcome != remediate.Succeeded || len(files) != 2 || files[0] != regular {
		t.Fatalf("%s: %s; files %q", rescued.Outcome, rescued.Reason, files)
	}
	file := rescued.Steps[0].File

	if run := s.fireAndAwait(quorumLost); run.Outcome != remediate.NothingToDo || !strings.Contains(run.Reason, file) {
		t.Errorf("a repeated notification: %s: %s", run.Outcome, run.Reason)
	}

	must(t, c.Member(1).Resume(), c.WaitReady(t.Context()))
	next := c.expectSuccess("snapshot", "--ignore-cooldown").Steps[0].File
	if files := c.snapshots(); len(files) != 2 || files[0] != next || files[1] != file {
		t.Errorf("files %q, want %s and %s", files, next, file)
	}
}

// TestRescueWaits checks that a dry run and a paused server write no file and say so. While no member
// is responding, the remediator keeps trying.
func TestRescueWaits(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2})
	revision := c.replicate(c.Members()...)
	must(t, c.Member(1).Kill())

	expectNoFile := func(run remediate.Run, outcome remediate.Outcome, reason string) {
		t.Helper()
		if run.Outcome != outcome || len(c.defaultRescues()) > 0 {
			t.Fatalf("%s: %s; files %q", run.Outcome, run.Reason, c.defaultRescues())
		}
		expectContains(t, run.Reason, reason, "no file was written")
	}

	c.useShipped(c.Endpoints()...)
	expectNoFile(serve(t, c.file).fireAndAwait(quorumLost), remediate.Planned, "dry run")

	c.useShipped(c.Endpoints()...)
	s := c.startEnforcing()
	s.post("/-/pause", "{}")
	expectNoFile(s.fireAndAwait(quorumLost), remediate.Refused, "paused")

	must(t, c.Member(0).Pause())
	s.post("/-/resume", "{}")
	unanswered := s.awaitNewestRun("another attempt", func(r remediate.Run) bool {
		return r.Ended() && !strings.Contains(r.Reason, "paused")
	})
	expectNoFile(unanswered, remediate.Refused, "no member is responding")

	must(t, c.Member(0).Resume())
	s.awaitOutcome(remediate.Succeeded)
	checkRescue(t, c.defaultRescues(), revision)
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
			c.configure(root, rescuePolicy)

			// A certificate without a common name does not identify a user, so only the password grants access.
			withPassword := []string{"ETCDCTL_USER=root:" + root.Password}
			if options.TLS == lab.MTLS {
				cert, key, err := c.IssueClient(pki.Spec{})
				must(t, err)
				edit(t, c.file, c.ClientCert(), cert)
				edit(t, c.file, c.ClientKey(), key)
				withPassword = append(withPassword, "ETCDCTL_CERT="+cert, "ETCDCTL_KEY="+key)
			}

			s := c.startEnforcing()
			await(t, "the remediator has logged in", func() error { return c.plan("snapshot") })
			must(t, c.Member(1).Kill())
			s.expectRescue()
			checkRescue(t, c.defaultRescues(), revision)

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
			expectContains(t, string(output), "a login with a password needs a quorum", "no file was written")

			if options.TLS == lab.MTLS {
				cert, key, err := c.IssueClient(pki.Spec{CommonName: root.Name})
				must(t, err)
				expectExit(t, exitOK, commandWithoutConfig(t, []string{"ETCDCTL_CERT=" + cert, "ETCDCTL_KEY=" + key}, args...))

				files, err := filepath.Glob(filepath.Join(dir, "*"))
				must(t, err)
				checkRescue(t, files, revision)
			}
		})
	}
}
