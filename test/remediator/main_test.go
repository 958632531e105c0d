// SPDX-License-Identifier: Apache-2.0

// Package remediator runs etcd_remediator as users do, with flags and files, against real etcd
// members. For each safety rule it checks that the program refuses, and for each action what it
// changes. Tests in remediate/ cover the details.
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
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

var program = flag.String("program", "../../bin/etcd_remediator", "the program to test")

// TestMain raises the default of -parallel: these tests mostly wait for the program's timers.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

const (
	// quick are fields of a policy that does not wait. What a test is about replaces them.
	quick = "clusters: [lab], stable_for: 1ms, cooldown: 0s, max_runs_per_day: 100, allow_small_cluster: true, accept_unknown_disk: true"
	// defrag are the fields of a policy that defragments small databases.
	defrag = `action: defrag, matchers: ['alertname="EtcdFragmented"'], defrag: {min_reclaimable: 1MiB, settle: 0s}, ` + quick

	// backup is a policy that takes snapshots.
	backup = "name: backup, action: snapshot, snapshot: {store: local, keep: 2}, " + quick

	// flood is a policy that deletes old events.
	flood = `name: flood, action: prune_events, matchers: ['alertname="EtcdKeysFlood"'], require_snapshot: off, prune_events: {}, ` + quick

	// full is the policy for NOSPACE, with every timer at its default. pruning may also delete events.
	full    = `name: full, action: recover_space, matchers: ['alertname="EtcdAlarmNoSpace"'], clusters: [lab], accept_unknown_disk: true`
	pruning = full + ", require_snapshot: off, prune_events: {}"

	events = "/registry/events/"
	quota  = 16 << 20 // bytes, in tests that fill the database
)

// dataDirs are removed from configurations: otherwise the free space of this machine decides.
var dataDirs = regexp.MustCompile(`    data_dirs:\n(      .*\n)*`)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func await(t testing.TB, what string, try func() error) {
	t.Helper()
	must(t, stack.Await(t.Context(), 2*time.Minute, what, try))
}

// cluster is an etcd cluster and a configuration for the remediator.
type cluster struct {
	*lab.Lab
	t    *testing.T
	file string // the configuration
}

// start starts a cluster. The policies are lines of YAML.
func start(t *testing.T, o lab.Options, policies ...string) *cluster {
	t.Helper()
	o.Version = cmp.Or(o.Version, "3.6.16")
	l, err := lab.Start(t.Context(), o)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })
	c := &cluster{Lab: l, t: t}
	c.configure(nil, policies...)
	return c
}

// single starts one member with a small quota.
func single(t *testing.T, policies ...string) *cluster {
	t.Helper()
	return start(t, lab.Options{Members: 1, TLS: lab.Plain, QuotaBytes: quota}, policies...)
}

// set adds a field to the remediation section of the configuration.
func (c *cluster) set(field string) {
	c.t.Helper()
	edit(c.t, c.file, "  policies:", "  "+field+"\n  policies:")
}

// replica starts a server with its own state that takes part in the election. Later commands use it.
func (c *cluster) replica(mode string, policies ...string) *server {
	c.t.Helper()

	c.configure(nil, policies...)
	edit(c.t, c.file, "enabled: false", "enabled: true")
	return serve(c.t, c.file, "--mode="+mode, open)
}

// mentions checks that a text contains all parts.
func mentions(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// configure writes a configuration with a new state directory and a store for snapshots.
func (c *cluster) configure(user *lab.User, policies ...string) {
	c.t.Helper()
	base, err := c.WriteConfig(user)
	must(c.t, err)
	text, err := os.ReadFile(base)
	must(c.t, err)
	clusters := dataDirs.ReplaceAllString(string(text), "")
	c.file = writeConfig(c.t, clusters+"    backups: [{name: local, path: {dir}}]\n", policies...)
}

// writeConfig writes a configuration. {dir} is its directory.
func writeConfig(t *testing.T, clusters string, policies ...string) (file string) {
	t.Helper()
	dir := t.TempDir()
	// Few tests need an election, which takes some seconds and holds a lease.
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

// edit replaces a text in a configuration.
func edit(t *testing.T, file, from, to string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	if !strings.Contains(string(text), from) {
		t.Fatalf("no %q in\n%s", from, text)
	}
	must(t, os.WriteFile(file, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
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

// keys returns the keys with a prefix.
func (c *cluster) keys(prefix string) map[string]string {
	c.t.Helper()
	var got *clientv3.GetResponse
	await(c.t, "list keys", func() (err error) {
		ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Second) // the next request goes to another member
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

// fragment leaves 8 MiB without data in each database.
func (c *cluster) fragment() {
	c.t.Helper()
	for i := range 32 {
		c.put(fmt.Sprintf("fill/%d", i), strings.Repeat("x", 256<<10))
	}
	deleted, err := c.client().Delete(c.t.Context(), "fill/", clientv3.WithPrefix())
	must(c.t, err)
	_, err = c.client().Compact(c.t.Context(), deleted.Header.Revision, clientv3.WithCompactPhysical())
	must(c.t, err)
	await(c.t, "all members have freed the space", func() error {
		c.put("after", "1") // a member updates its size in use with the next write
		for _, url := range c.Endpoints() {
			if s, err := c.client().Status(c.t.Context(), url); err != nil || s.DbSizeInUse > s.DbSize/4 {
				return fmt.Errorf("%s: %+v, %w", url, s, err)
			}
		}
		return nil
	})
}

// sizes returns the database sizes of all members that answer.
func (c *cluster) sizes() (all []int64) {
	c.t.Helper()
	for _, url := range c.Endpoints() {
		ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
		s, err := c.client().Status(ctx, url)
		cancel()
		if err != nil {
			s = &clientv3.StatusResponse{}
		}
		all = append(all, s.DbSize)
	}
	return all
}

// command runs the program to its end.
func command(t testing.TB, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	status, stdout, stderr, err := stack.RunProgram(ctx, *program, args...)
	must(t, err)
	return status, stdout, stderr
}

// run runs a command that prints a run.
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

// succeeds runs an action.
func (c *cluster) succeeds(args ...string) remediate.Run {
	c.t.Helper()
	status, run := c.run(append([]string{"run", "--yes"}, args...)...)
	if status != 0 || run.Outcome != remediate.Succeeded {
		c.t.Fatalf("run %s: exit %d, %s: %s", args, status, run.Outcome, run.Reason)
	}
	return run
}

// The beginnings of the two failures by which TestMutants recognizes a missing guard.
const (
	forbiddenChange = "forbidden change: "
	missingRefusal  = "missing refusal: "
)

// refuses checks that a guard refuses an action with that reason, and that nothing changed.
func (c *cluster) refuses(guard, reason string, args ...string) {
	c.t.Helper()
	defer c.expectNoChange()()

	if guard != "stable" { // most faults also make a cluster unstable
		args = append(args, "--stable-for=0s")
	}
	status, run := c.run(append([]string{"run", "--yes", "--wait=2s"}, args...)...)
	checkRefusal(c.t, run, guard, reason)
	if status != 3 {
		c.t.Errorf("run %s: exit %d, want 3", args, status)
	}
}

func checkRefusal(t *testing.T, run remediate.Run, guard, reason string) {
	t.Helper()

	asExpected := strings.HasPrefix(run.Reason, guard+": ") && strings.Contains(run.Reason, reason)
	if run.Outcome != remediate.Refused || !asExpected || len(run.Steps) > 0 {
		t.Fatalf("%s%s %s (%s), want refused by %s: %s", missingRefusal, run.Action, run.Outcome, run.Reason, guard, reason)
	}
}

// expectNoChange returns a function that fails the test if anything was done to the cluster in
// between. It asks etcd, not the remediator.
func (c *cluster) expectNoChange() (check func()) {
	c.t.Helper()
	measure := func() map[string]int {
		return map[string]int{
			"defragmentations": c.logged(defragmentation, c.Members()...),
			"compactions":      c.logged(compaction, c.Members()...),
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

// Messages in the log of etcd.
const (
	defragmentation = "starting defragment"
	compaction      = "finished scheduled compaction"
)

// logged returns how often members have logged a message.
func (c *cluster) logged(message string, members ...*lab.Member) (count int) {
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
		ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Second) // see keys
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

// fails runs an action that must end as failed.
func (c *cluster) fails(args ...string) remediate.Run {
	c.t.Helper()
	status, run := c.run(append([]string{"run", "--yes"}, args...)...)
	if status != 1 || run.Outcome != remediate.Failed {
		c.t.Fatalf("run %s: exit %d, %s: %s", args, status, run.Outcome, run.Reason)
	}
	return run
}
