// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/remediate/state"
	"github.com/etcdops/etcdops/test/lab"
)

// TestGuards sets up, for each guard, a situation in which only that guard prevents a change. Most subtests
// then lift the refusal, using the guard's flag if it has one. TestMutants runs each subtest without its guard.
func TestGuards(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T){
		"paused":        guardPaused,
		"state":         guardState,
		"election":      guardElection,
		"window":        guardWindow,
		"breaker":       guardBreaker,
		"cooldown":      guardCooldown,
		"budget":        guardBudget,
		"members":       guardMembers,
		"corrupt":       guardCorrupt,
		"agreement":     guardAgreement,
		"health":        guardHealth,
		"lag":           guardLag,
		"version":       guardVersion,
		"voters":        guardVoters,
		"stable":        guardStable,
		"defragmenting": guardDefragmenting,
		"clock":         guardClock,
		"permission":    guardPermission,
		"disk":          guardDisk,
		"queries":       guardQueries,
		"quota":         guardQuota,
		"max_pause":     guardMaxPause,
		"values":        guardValues,
		"snapshot":      guardSnapshot,
		"store":         guardStore,
	}

	for _, name := range guard.Names() {
		if tests[name] == nil {
			t.Errorf("guard %s has no test", name)
		}
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// expectAlertRefusal checks that a guard refuses the run for an EtcdFragmented alert and that nothing changes.
func (c *cluster) expectAlertRefusal(s *server, guard, reason string) {
	c.t.Helper()
	defer c.expectNoChange()()
	checkRefusal(c.t, s.fireAndAwait("EtcdFragmented"), guard, reason)
}

// closedWindow returns a windows setting that next opens in about three days.
func closedWindow() string {
	day := time.Now().UTC().AddDate(0, 0, 3).Weekday()
	return "windows: [{weekdays: [" + strings.ToLower(day.String()) + "]}]"
}

func guardPaused(t *testing.T) {
	c := startFragmented(t)
	s := serve(t, c.file)
	s.post("/-/pause", "{}")
	c.expectRefusal("paused", "paused by ", "defrag")

	// The pause outlives the server and applies to manual runs, alerts, and recoveries alike.
	must(t, s.Kill())
	c.expectRefusal("paused", "paused by ", "defrag")

	s = c.startEnforcing()
	c.expectAlertRefusal(s, "paused", "paused by ")
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectRefusal("paused", "paused by ", "recover_space")

	s.post("/-/resume", "{}")
	c.awaitDefrag(c.Member(0))
}

func guardState(t *testing.T) {
	c := startFragmented(t)
	id := c.expectSuccess("defrag").ID
	c.fragment()

	// Damage the run's record by replacing the quote that follows the run ID.
	file := filepath.Join(filepath.Dir(c.file), "state", "state.db")
	text, err := os.ReadFile(file)
	must(t, err, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), id+`"`, id+`!`)), 0o600))

	c.expectRefusal("state", "damaged", "defrag")
	c.expectAlertRefusal(c.startEnforcing(), "state", "damaged")
}

func guardElection(t *testing.T) {
	c := startFragmented(t)
	leader := c.startReplica("enforce", defragPolicy)
	leader.awaitMetric("leader", 1)

	standby := c.startReplica("enforce", defragPolicy)
	c.expectAlertRefusal(standby, "election", "not the leader")

	leader.post("/-/pause", "{}") // a replica that cannot act resigns
	standby.awaitOutcome(remediate.Succeeded)
}

func guardWindow(t *testing.T) {
	c := startFragmented(t)
	c.addSetting(closedWindow())
	s := c.startEnforcing()
	c.expectAlertRefusal(s, "window", "outside the time windows")

	edit(t, c.file, "  windows:", "  #") // comment out the setting
	s.post("/-/reload", "{}")
	s.retryUntil(remediate.Succeeded)
}

func guardBreaker(t *testing.T) {
	c := startFragmented(t)
	proxy := startStallingProxy(t, c.Member(0), "/Defragment")
	proxy.reject.Store(true)
	edit(t, c.file, c.Endpoints()[0], proxy.url)
	for range 2 { // enough failures to open the breaker
		c.expectFailure("defrag")
	}

	edit(t, c.file, proxy.url, c.Endpoints()[0])
	c.expectRefusal("breaker", "the circuit breaker is open", "defrag")

	serve(t, c.file).post("/-/resume", "{}")
	c.expectSuccess("defrag")
}

func guardCooldown(t *testing.T) {
	c := startFragmented(t, "cooldown: 0s", "cooldown: 1h")

	// The budget guard would also refuse if the state directory were new, so create the directory with synctest's
	// fake clock, which starts in the year 2000.
	synctest.Test(t, func(t *testing.T) {
		old, err := state.Open(filepath.Join(filepath.Dir(c.file), "state"), slog.New(slog.DiscardHandler))
		must(t, err)
		must(t, old.Close())
	})
	c.expectSuccess("defrag")
	c.fragment()

	c.expectRefusal("cooldown", "cooldown of 1h0m0s", "defrag")
	c.expectSuccess("defrag", "--ignore-cooldown")
}

func guardBudget(t *testing.T) {
	c := startFragmented(t, "max_runs_per_day: 100", "max_runs_per_day: 1")
	c.expectSuccess("defrag")
	c.fragment()

	c.expectRefusal("budget", "1 of 1 runs", "defrag")
	c.expectSuccess("defrag", "--max-runs-per-day=2")
}

func guardMembers(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.expectRefusal("members", "no endpoint reaches member "+learner.Name(), "prune_events")

	c.configure(nil, prunePolicy) // the new configuration includes the learner's endpoint
	c.expectSuccess("prune_events")
}

func guardCorrupt(t *testing.T) {
	const reason = "the CORRUPT alarm is raised for m0"
	c := startFragmented(t)
	c.raiseAlarm(pb.AlarmType_CORRUPT)
	c.expectRefusal("corrupt", reason, "defrag")

	c.raiseAlarm(pb.AlarmType_NOSPACE)
	for _, action := range []string{"compact", "disarm", "recover_space"} {
		c.expectRefusal("corrupt", reason, action)
	}
}

func guardAgreement(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 2})
	stranger := startSingle(t)
	edit(t, c.file, "endpoints: [", "endpoints: ["+stranger.Endpoints()[0]+", ")
	c.expectRefusal("agreement", "different cluster IDs", "prune_events", "--older-than=0s")

	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectRefusal("agreement", "different cluster IDs", "recover_space")
}

func guardHealth(t *testing.T) {
	c := startFlooded(t, lab.Options{})
	follower := c.follower()
	must(t, follower.Kill())
	c.expectRefusal("health", "voter "+follower.Name()+" failed the health check", "prune_events")

	must(t, follower.Restart(t.Context()), c.WaitReady(t.Context()))
	c.expectSuccess("prune_events")
}

func guardLag(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1, Relay: true})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.configure(nil, prunePolicy)

	learner.Isolate()
	for range 1200 { // more raft entries than a member may fall behind
		c.put("counter", "")
	}
	c.expectRefusal("lag", "raft entries behind", "prune_events")

	learner.Rejoin()
	c.expectSuccess("prune_events")
}

func guardVersion(t *testing.T) {
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota}, recoverPolicy)
	c.fillWithHistory()
	c.expectRefusal("version", "--accept-known-issue=17780", "recover_space")

	// This version also has issue 20650, which does not apply because no member is catching up.
	c.expectSuccess("recover_space", "--accept-known-issue=17780")
}

func guardVoters(t *testing.T) {
	c := startFragmented(t, "allow_small_cluster: true", "allow_small_cluster: false")
	c.expectRefusal("voters", "the cluster has 1 voter ", "defrag")
	c.expectSuccess("defrag", "--allow-small-cluster")
}

func guardStable(t *testing.T) {
	c := startFragmented(t, "stable_for: 1ms", "stable_for: 1h")
	c.expectRefusal("stable", "the cluster has been stable for", "defrag")
	c.expectSuccess("defrag", "--stable-for=1s")
}

func guardDefragmenting(t *testing.T) {
	c := startFlooded(t, lab.Options{})
	c.fragment()
	follower := c.follower()

	release := c.stallDefrag(follower)
	go c.client().Defragment(t.Context(), follower.ClientURL())
	c.awaitDefrag(follower)
	c.expectRefusal("defragmenting", follower.Name()+" is being defragmented", "prune_events")

	release()
	c.expectSuccess("prune_events")
}

func guardClock(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1, Member: map[int]lab.MemberOptions{0: {ClockSkew: time.Minute}}})
	c.expectRefusal("clock", "the clock of m0 differs", "prune_events")
}

// guardPermission uses an etcd version in which any user may compact. Without the guard, the run would
// discard the history and then fail to defragment.
func guardPermission(t *testing.T) {
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota})
	reader := lab.User{Name: "reader", Password: "only reads", Prefix: "/"}
	must(t, c.EnableAuth(t.Context(), "open sesame", reader))
	c.configure(&reader, recoverPolicy)
	c.fillWithHistory()

	c.expectRefusal("permission", "needs the root role", "recover_space", "--accept-known-issue=17780")
}

func guardDisk(t *testing.T) {
	c := startFragmented(t, "accept_unknown_disk: true", "accept_unknown_disk: false")
	c.expectRefusal("disk", "the free disk space on m0 is unknown", "defrag")
	c.expectSuccess("defrag", "--accept-unknown-disk")
}

func guardQueries(t *testing.T) {
	c := startFragmented(t, "stable_for", "require_queries: [up], stable_for")
	c.addSetting("prometheus: {url: '" + startFakePrometheus(t) + "'}")
	c.expectRefusal("queries", "returns nothing", "defrag")
	c.expectSuccess("defrag", "--ignore-queries")
}

// guardQuota checks that only an operator may disarm the alarm when the database is at 95% of the quota, and
// that nobody may disarm it when the database exceeds the quota.
func guardQuota(t *testing.T) {
	c := startSingle(t, `name: alarm, action: disarm, matchers: ['alertname="EtcdFragmented"'], clusters: [lab]`)
	c.fillWithReports()

	// restartAt restarts the member with a quota of which the database takes up the given percentage.
	restartAt := func(percent int64) {
		// Defragmenting commits pending writes, which makes the size final.
		_, err := c.client().Defragment(t.Context(), c.Endpoints()[0])
		must(t, err)
		c.restartWithQuota(100 * c.status().DbSize / percent)
	}

	restartAt(95)
	s := c.startEnforcing()
	c.expectAlertRefusal(s, "quota", "at least 90% of the quota")
	must(t, s.Kill())
	expectContains(t, c.expectSuccess("disarm").Reason, "the alarm may soon be raised again")
	c.awaitRecovery()

	restartAt(110)
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	c.expectRefusal("quota", "at least 90% of the quota", "disarm")
}

func guardMaxPause(t *testing.T) {
	c := startSingle(t, strings.Replace(defragPolicy, "settle: 0s", "max_pause: 1ms", 1))
	c.put("kept", strings.Repeat("x", 512<<10)) // live data, which takes time to copy
	c.fragment()

	c.expectRefusal("max_pause", "and max_pause is 1ms", "defrag")
	c.expectSuccess("defrag", "--max-pause=1m")
}

// guardValues checks that encrypted events are reported before a run starts. Without the guard, the
// prune step would still refuse to delete them.
func guardValues(t *testing.T) {
	c := startSingle(t, prunePolicy)
	c.put(eventsPrefix+"default/a", "k8s:enc:aescbc:v1:key1:secret")

	_, stdout, _ := command(t, "check-config", "--config.file="+c.file)
	if !strings.Contains(stdout, "encrypted at rest") {
		t.Errorf("%scheck-config does not warn about encrypted events\n%s", missingRefusal, stdout)
	}
	c.expectRefusal("values", "encrypted at rest", "prune_events", "--older-than=0s")

	c.expectSuccess("prune_events", "--older-than=0s", "--accept-opaque-values")
	c.expectCount(eventsPrefix, 0)
}

func guardSnapshot(t *testing.T) {
	c := startFlooded(t, lab.Options{Members: 1})
	edit(t, c.file, "    backups:", "    #") // without a store, the run cannot take its own snapshot
	c.expectRefusal("snapshot", "no verified snapshot from the last 24h0m0s", "prune_events", "--require-snapshot=24h")
	c.expectSuccess("prune_events", "--require-snapshot=off")
}

func guardStore(t *testing.T) {
	c := startSingle(t, snapshotPolicy)
	edit(t, c.file, "name: local,", "name: local, pattern: '*.snapshot',")
	c.expectRefusal("store", "would ignore files", "snapshot")

	edit(t, c.file, "*.snapshot", "./*.db") // matches only the files at the top level, where snapshots are written
	c.expectSuccess("snapshot")
}
