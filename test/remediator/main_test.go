// SPDX-License-Identifier: Apache-2.0

// Package remediator runs etcd_remediator the way users do, with flags and files, against real etcd
// members. It checks that each safety rule causes a refusal and what each action changes. The unit
// tests in remediate/ cover the details.
package remediator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

var program = flag.String("program", "../../bin/etcd_remediator", "path of the binary to test")

// TestMain raises the default of -parallel because these tests mostly wait for the remediator's timers.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// Policies, written as the contents of YAML flow mappings.
const (
	// noLimits holds the policy fields that turn off waits and limits. Tests override individual fields.
	noLimits = "clusters: [lab], stable_for: 1ms, cooldown: 0s, max_runs_per_day: 100, " +
		"allow_small_cluster: true, accept_unknown_disk: true"

	// defragPolicy defragments even small databases.
	defragPolicy = `name: reclaim, action: defrag, matchers: ['alertname="EtcdFragmented"'], ` +
		"defrag: {min_reclaimable: 1MiB, settle: 0s}, " + noLimits

	// snapshotPolicy takes snapshots.
	snapshotPolicy = "name: backup, action: snapshot, snapshot: {store: local, keep: 2}, " + noLimits

	// rescuePolicy takes a snapshot when the cluster has lost quorum.
	rescuePolicy = `name: rescue, action: snapshot, matchers: ['alertname="EtcdQuorumLost"'], clusters: [lab]`

	// prunePolicy deletes old events.
	prunePolicy = `name: flood, action: prune_events, matchers: ['alertname="EtcdKeysFlood"'], ` +
		"require_snapshot: off, prune_events: {}, " + noLimits

	// recoverPolicy recovers from NOSPACE with every timer at its default.
	recoverPolicy = `name: full, action: recover_space, matchers: ['alertname="EtcdAlarmNoSpace"'], ` +
		"clusters: [lab], accept_unknown_disk: true"

	// recoverAndPrunePolicy is like recoverPolicy but may also delete events.
	recoverAndPrunePolicy = recoverPolicy + ", require_snapshot: off, prune_events: {}"
)

const (
	eventsPrefix = "/registry/events/"
	quota        = 16 << 20 // bytes, for tests that fill the database

	// deadline limits every wait and every command. Only a failing test reaches it.
	deadline = 4 * time.Minute

	// attemptTimeout limits each attempt at a retried request. The client sends the retry to another member.
	attemptTimeout = 5 * time.Second
)

// Exit statuses of etcd_remediator.
const (
	exitOK      = 0
	exitFailed  = 1
	exitUsage   = 2
	exitRefused = 3
)

// dataDirs matches the data_dirs setting, which configure removes so that the tests do not depend on this
// machine's free disk space.
var dataDirs = regexp.MustCompile(`    data_dirs:\n(      .*\n)*`)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// await calls try until it returns nil.
func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), deadline, what, try))
}

// awaitTrue waits until condition returns true.
func awaitTrue(t testing.TB, what string, condition func() bool) {
	t.Helper()
	await(t, what, func() error {
		if !condition() {
			return errors.New("the condition is still false")
		}
		return nil
	})
}

// expectThroughout checks that a condition stays true for at least d. Choose d to be longer than the
// remediator's timer that could make the condition false. Use expectThroughout only to show that
// something does not happen; a slow machine then cannot fail the test.
func expectThroughout(t *testing.T, d time.Duration, what string, condition func() bool) {
	t.Helper()
	for start := time.Now(); time.Since(start) < d; time.Sleep(250 * time.Millisecond) {
		if !condition() {
			t.Fatalf("no longer true after %s: %s", time.Since(start), what)
		}
	}
}

// cluster is a running etcd cluster and a remediator configuration for it.
type cluster struct {
	*lab.Lab
	t       *testing.T
	file    string    // path of the configuration file
	started time.Time // when the members first became ready
}

// start starts a cluster and writes a configuration with the given policies.
func start(t *testing.T, o lab.Options, policies ...string) *cluster {
	t.Helper()
	o.Version = cmp.Or(o.Version, "3.6.16")

	l, err := lab.Start(t.Context(), o)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	c := &cluster{Lab: l, t: t, started: time.Now()}
	c.configure(nil, policies...)
	return c
}

// startSingle starts a single-member cluster with a small quota.
func startSingle(t *testing.T, policies ...string) *cluster {
	t.Helper()
	return start(t, lab.Options{Members: 1, TLS: lab.Plain, QuotaBytes: quota}, policies...)
}

// startFragmented starts a single-member cluster that needs defragmenting. The replacements are pairs of
// old and new text to apply to defragPolicy.
func startFragmented(t *testing.T, replacements ...string) *cluster {
	t.Helper()
	policy := strings.NewReplacer(replacements...).Replace(defragPolicy)
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain}, policy)
	c.fragment()
	return c
}

// startFlooded starts a cluster with 20 old events and a policy that deletes them.
func startFlooded(t *testing.T, o lab.Options) *cluster {
	t.Helper()
	o.TLS = lab.Plain
	c := start(t, o, prunePolicy)
	c.writeOldEvents(20, "BackOff")
	return c
}

// addSetting adds a field to the remediation section of the configuration.
func (c *cluster) addSetting(field string) {
	c.t.Helper()
	edit(c.t, c.file, "  policies:", "  "+field+"\n  policies:")
}

// startReplica starts a server that has its own state and takes part in the election. Subsequent commands
// use that server's configuration.
func (c *cluster) startReplica(mode string, policies ...string) *server {
	c.t.Helper()

	c.configure(nil, policies...)
	enableElection(c.t, c.file)
	return serve(c.t, c.file, "--mode="+mode, allowUnauthenticated)
}

// expectContains checks that text contains every one of parts.
func expectContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

// configure writes a new configuration with its own state directory and snapshot store.
func (c *cluster) configure(user *lab.User, policies ...string) {
	c.t.Helper()
	base, err := c.WriteConfig(user)
	must(c.t, err)
	text, err := os.ReadFile(base)
	must(c.t, err)

	clusters := dataDirs.ReplaceAllString(string(text), "")
	c.file = writeConfig(c.t, clusters+"    backups: [{name: local, path: {dir}}]\n", policies...)
}

// writeConfig writes a configuration file to a new directory. Each {dir} in clusters and policies is replaced
// with the directory's path.
func writeConfig(t *testing.T, clusters string, policies ...string) (file string) {
	t.Helper()
	dir := t.TempDir()

	// Most tests do not need the election, which takes a few seconds and holds a lease.
	text := clusters + "remediation:\n  state_dir: {dir}/state\n  election: {enabled: false}\n  policies:\n"
	if len(policies) == 0 {
		text += "    []\n"
	}
	for _, p := range policies {
		text += "    - {" + p + "}\n"
	}

	file = filepath.Join(dir, "etcdops.yml")
	must(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, "{dir}", dir)), 0o600))
	return file
}

// edit replaces the first occurrence of a string in a file.
func edit(t *testing.T, file, from, to string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)

	if !strings.Contains(string(text), from) {
		t.Fatalf("%q is missing from:\n%s", from, text)
	}
	must(t, os.WriteFile(file, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
}

// enableElection turns on leader election, which is disabled in the configuration files that the tests write.
func enableElection(t *testing.T, file string) {
	t.Helper()
	edit(t, file, "election: {enabled: false}", "election: {enabled: true}")
}

func (c *cluster) client() *clientv3.Client {
	c.t.Helper()
	client, err := c.Client()
	must(c.t, err)
	return client
}

func (c *cluster) put(key, value string) {
	c.t.Helper()
	_, err := c.client().Put(c.t.Context(), key, value)
	must(c.t, err)
}

// status returns the first member's status.
func (c *cluster) status() *clientv3.StatusResponse {
	c.t.Helper()
	s, err := c.client().Status(c.t.Context(), c.Endpoints()[0])
	must(c.t, err)
	return s
}

// leader returns the leader's index, waiting for an election if necessary.
func (c *cluster) leader() int {
	c.t.Helper()
	i, err := c.Leader(c.t.Context())
	must(c.t, err)
	return i
}

// follower returns a member of a three-member cluster that is not the leader.
func (c *cluster) follower() *lab.Member {
	c.t.Helper()
	return c.Member((c.leader() + 1) % 3)
}

// awaitTrustedUptime waits until the members are old enough for revision samples to be trusted. The
// remediator knows a member's start time only to within 2 seconds and the member's clock to within
// 1 second, so it discards samples that may predate the member's start.
func (c *cluster) awaitTrustedUptime() {
	c.t.Helper()
	const trustedUptime = 8 * time.Second
	awaitTrue(c.t, "the members are old enough", func() bool { return time.Since(c.started) > trustedUptime })
}

// keys returns the keys under a prefix and their values.
func (c *cluster) keys(prefix string) map[string]string {
	c.t.Helper()
	var got *clientv3.GetResponse
	await(c.t, "list keys", func() (err error) {
		ctx, cancel := context.WithTimeout(c.t.Context(), attemptTimeout)
		defer cancel()
		got, err = c.client().Get(ctx, prefix, clientv3.WithPrefix())
		return err
	})

	all := map[string]string{}
	for _, kv := range got.Kvs {
		all[string(kv.Key)] = string(kv.Value)
	}
	return all
}

// fragment leaves 8 MiB of unused space in each database.
func (c *cluster) fragment() {
	c.t.Helper()
	const unusedBytes, valueBytes = 8 << 20, 256 << 10
	for i := range unusedBytes / valueBytes {
		c.put(fmt.Sprintf("fill/%d", i), strings.Repeat("x", valueBytes))
	}

	deleted, err := c.client().Delete(c.t.Context(), "fill/", clientv3.WithPrefix())
	must(c.t, err)
	_, err = c.client().Compact(c.t.Context(), deleted.Header.Revision, clientv3.WithCompactPhysical())
	must(c.t, err)

	await(c.t, "all members have freed the space", func() error {
		c.put("after", "1") // a member does not update its size in use until the next write
		for _, url := range c.Endpoints() {
			if s, err := c.client().Status(c.t.Context(), url); err != nil || s.DbSizeInUse > s.DbSize/4 {
				return fmt.Errorf("%s: %+v, %w", url, s, err)
			}
		}
		return nil
	})
}

// sizes returns each member's database size in bytes.
func (c *cluster) sizes() (all []int64) {
	c.t.Helper()
	for _, url := range c.Endpoints() {
		s, err := c.client().Status(c.t.Context(), url)
		must(c.t, err)
		all = append(all, s.DbSize)
	}
	return all
}

// command runs etcd_remediator and waits for it to exit.
func command(t testing.TB, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	defer cancel()

	status, stdout, stderr, err := stack.RunProgram(ctx, *program, args...)
	must(t, err)
	return status, stdout, stderr
}

// expectCommand runs etcd_remediator and checks that it exits with wantStatus and that its output contains want.
func expectCommand(t testing.TB, wantStatus int, want string, args ...string) {
	t.Helper()
	status, stdout, stderr := command(t, args...)
	if status != wantStatus || !strings.Contains(stdout+stderr, want) {
		t.Errorf("%q: exit %d, want %d and %q:\n%s%s", args, status, wantStatus, want, stdout, stderr)
	}
}

// run executes the plan or run command with the cluster's configuration. It returns the exit status and the
// run record that the command prints.
func (c *cluster) run(args ...string) (status int, run remediate.Run) {
	c.t.Helper()
	status, stdout, stderr := command(c.t, append(args, "--config.file="+c.file, "--output=json")...)
	if err := json.Unmarshal([]byte(stdout), &run); err != nil {
		c.t.Fatalf("%q: exit %d: %v\n%s%s", args, status, err, stdout, stderr)
	}
	return status, run
}

// plan returns an error unless the action would be carried out now.
func (c *cluster) plan(args ...string) error {
	c.t.Helper()
	if _, run := c.run(append([]string{"plan"}, args...)...); run.Outcome != remediate.Planned {
		return fmt.Errorf("plan %s: %s: %s", args, run.Outcome, run.Reason)
	}
	return nil
}

// expectSuccess runs an action manually and checks that it succeeds.
func (c *cluster) expectSuccess(args ...string) remediate.Run {
	c.t.Helper()
	status, run := c.run(append([]string{"run", "--yes"}, args...)...)
	if status != exitOK || run.Outcome != remediate.Succeeded {
		c.t.Fatalf("run %s: exit %d, %s: %s", args, status, run.Outcome, run.Reason)
	}
	return run
}

// expectFailure runs an action manually and checks that it fails.
func (c *cluster) expectFailure(args ...string) remediate.Run {
	c.t.Helper()
	status, run := c.run(append([]string{"run", "--yes"}, args...)...)
	if status != exitFailed || run.Outcome != remediate.Failed {
		c.t.Fatalf("run %s: exit %d, %s: %s", args, status, run.Outcome, run.Reason)
	}
	return run
}

// Prefixes of the two failure messages by which TestMutants recognizes that a guard is missing.
const (
	forbiddenChange = "forbidden change: "
	missingRefusal  = "missing refusal: "
)

// expectRefusal runs an action manually and checks that the given guard refuses the run with the given
// reason and that nothing changes.
func (c *cluster) expectRefusal(guard, reason string, args ...string) {
	c.t.Helper()
	defer c.expectNoChange()()

	if guard != "stable" { // most faults also make a cluster unstable
		args = append(args, "--stable-for=0s")
	}

	var status int
	var run remediate.Run
	for range 5 { // on a busy machine, another guard may refuse first
		status, run = c.run(append([]string{"run", "--yes", "--wait=2s"}, args...)...)
		if refusingGuard(run) == guard || !refusedByLoad(run) {
			break
		}
	}

	checkRefusal(c.t, run, guard, reason)
	if status != exitRefused {
		c.t.Errorf("run %s: exit %d, want %d", args, status, exitRefused)
	}
}

// refusingGuard returns the name of the guard that refused a run, or "" if the run was not refused.
func refusingGuard(run remediate.Run) string {
	if run.Outcome != remediate.Refused {
		return ""
	}
	guard, _, _ := strings.Cut(run.Reason, ": ")
	return guard
}

// refusedByLoad reports whether a run was refused before its first step by a guard that can also refuse
// on a healthy cluster, for example when a member responds late on a busy machine.
func refusedByLoad(run remediate.Run) bool {
	guards := []string{"health", "lag", "stable", "defragmenting", "clock"}
	return len(run.Steps) == 0 && slices.Contains(guards, refusingGuard(run))
}

// checkRefusal checks that the given guard refused a run with the given reason before its first step.
func checkRefusal(t *testing.T, run remediate.Run, guard, reason string) {
	t.Helper()

	asExpected := strings.HasPrefix(run.Reason, guard+": ") && strings.Contains(run.Reason, reason)
	if run.Outcome != remediate.Refused || !asExpected || len(run.Steps) > 0 {
		t.Fatalf("%s%s %s (%s), want refused by %s: %s",
			missingRefusal, run.Action, run.Outcome, run.Reason, guard, reason)
	}
}

// expectNoChange returns a function that fails the test if the cluster has changed since this call.
// The check relies on etcd's data and logs, not on what the remediator reports.
func (c *cluster) expectNoChange() (check func()) {
	c.t.Helper()
	measure := func() map[string]int {
		return map[string]int{
			"defragmentations": c.countLogged(logDefragStarted, c.Members()...),
			"compactions":      c.countLogged(logCompactionFinished, c.Members()...),
			"alarms":           c.alarms(),
			"keys":             len(c.keys("/registry/")),
			"snapshot files":   len(c.snapshots()),
		}
	}

	before := measure()
	return func() {
		c.t.Helper()
		for what, now := range measure() {
			if now != before[what] {
				c.t.Errorf("%s%s went from %d to %d", forbiddenChange, what, before[what], now)
			}
		}
	}
}

// Messages in etcd's log.
const (
	logDefragStarted      = "starting defragment"
	logCompactionFinished = "finished scheduled compaction"
)

// countLogged returns the number of times that the members have logged a message.
func (c *cluster) countLogged(message string, members ...*lab.Member) (count int) {
	c.t.Helper()
	for _, m := range members {
		log, err := os.ReadFile(m.LogFile())
		must(c.t, err)
		count += strings.Count(string(log), `"`+message+`"`)
	}
	return count
}

// alarms returns the number of active alarms.
func (c *cluster) alarms() int {
	c.t.Helper()
	var got *clientv3.AlarmResponse
	await(c.t, "list alarms", func() (err error) {
		ctx, cancel := context.WithTimeout(c.t.Context(), attemptTimeout)
		defer cancel()
		got, err = c.client().AlarmList(ctx)
		return err
	})
	return len(got.Alarms)
}

// snapshots returns the files in the backup store.
func (c *cluster) snapshots() []string {
	c.t.Helper()
	files, err := filepath.Glob(filepath.Join(filepath.Dir(c.file), "*.db"))
	must(c.t, err)
	return files
}
