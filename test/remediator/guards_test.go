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

// TestGuards gives each guard a situation in which it alone prevents a change, and then lifts the
// refusal, with its flag if it has one. TestMutants runs these tests without the guard.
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
		"max_pause":     guardPause,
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

// fragmented starts one member that needs a defragmentation. Pairs of old and new texts change its policy.
func fragmented(t *testing.T, replacements ...string) *cluster {
	t.Helper()
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain}, "name: reclaim, "+strings.NewReplacer(replacements...).Replace(defrag))
	c.fragment()
	return c
}

// flooded starts a cluster with 20 old events, and a policy that deletes them.
func flooded(t *testing.T, o lab.Options) *cluster {
	t.Helper()
	o.TLS = lab.Plain
	c := start(t, o, flood)
	c.flood(20, "BackOff")
	return c
}

// refusesAlert checks that a guard refuses the run for EtcdFragmented, and that nothing changed.
func (c *cluster) refusesAlert(s *server, guard, reason string) {
	c.t.Helper()
	defer c.expectNoChange()()
	checkRefusal(c.t, s.handles("EtcdFragmented"), guard, reason)
}

// closedWindow returns a field with a time window that opens in about three days.
func closedWindow() string {
	day := time.Now().UTC().AddDate(0, 0, 3).Weekday()
	return "windows: [{weekdays: [" + strings.ToLower(day.String()) + "]}]"
}

func guardPaused(t *testing.T) {
	c := fragmented(t)
	s := serve(t, c.file)
	s.post("/-/pause", "{}")
	c.refuses("paused", "paused by ", "defrag")

	must(t, s.Kill())
	c.refuses("paused", "paused by ", "defrag")

	s = serve(t, c.file, "--mode=enforce", open)
	c.refusesAlert(s, "paused", "paused by ")
	c.raise(pb.AlarmType_NOSPACE)
	c.refuses("paused", "paused by ", "recover_space")

	s.post("/-/resume", "{}")
	c.awaitDefrag(c.Member(0))
}

func guardState(t *testing.T) {
	c := fragmented(t)
	id := c.succeeds("defrag").ID
	c.fragment()

	file := filepath.Join(filepath.Dir(c.file), "state", "state.db")
	text, err := os.ReadFile(file)
	must(t, err, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), id+`"`, id+`!`)), 0o600))

	c.refuses("state", "damaged", "defrag")
	c.refusesAlert(serve(t, c.file, "--mode=enforce", open), "state", "damaged")
}

func guardElection(t *testing.T) {
	c := fragmented(t)
	leader := c.replica("enforce", "name: reclaim, "+defrag)
	leader.awaitMetric("leader", 1)

	standby := c.replica("enforce", "name: reclaim, "+defrag)
	c.refusesAlert(standby, "election", "not the leader")

	leader.post("/-/pause", "{}") // a replica that cannot act resigns
	standby.reaches(remediate.Succeeded)
}

func guardWindow(t *testing.T) {
	c := fragmented(t)
	c.set(closedWindow())
	s := serve(t, c.file, "--mode=enforce", open)
	c.refusesAlert(s, "window", "outside the time windows")

	edit(t, c.file, "  windows:", "  #")
	s.post("/-/reload", "{}")
	s.ends(remediate.Succeeded)
}

func guardBreaker(t *testing.T) {
	c := fragmented(t)
	proxy := startSlow(t, c.Member(0), "/Defragment")
	proxy.reject.Store(true)
	edit(t, c.file, c.Endpoints()[0], proxy.url)
	for range 2 {
		c.fails("defrag")
	}

	edit(t, c.file, proxy.url, c.Endpoints()[0])
	c.refuses("breaker", "the circuit breaker is open", "defrag")

	serve(t, c.file).post("/-/resume", "{}")
	c.succeeds("defrag")
}

func guardCooldown(t *testing.T) {
	c := fragmented(t, "cooldown: 0s", "cooldown: 1h")

	// With a new state directory the budget would refuse, too. This one is created in the year 2000.
	synctest.Test(t, func(t *testing.T) {
		old, err := state.Open(filepath.Join(filepath.Dir(c.file), "state"), slog.New(slog.DiscardHandler))
		must(t, err)
		must(t, old.Close())
	})
	c.succeeds("defrag")
	c.fragment()

	c.refuses("cooldown", "cooldown of 1h0m0s", "defrag")
	c.succeeds("defrag", "--ignore-cooldown")
}

func guardBudget(t *testing.T) {
	c := fragmented(t, "max_runs_per_day: 100", "max_runs_per_day: 1")
	c.succeeds("defrag")
	c.fragment()

	c.refuses("budget", "1 of 1 runs", "defrag")
	c.succeeds("defrag", "--max-runs-per-day=2")
}

func guardMembers(t *testing.T) {
	c := flooded(t, lab.Options{Members: 1})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.refuses("members", "no endpoint reaches member "+learner.Name(), "prune_events")

	c.configure(nil, flood)
	c.succeeds("prune_events")
}

func guardCorrupt(t *testing.T) {
	const reason = "the CORRUPT alarm is raised for m0"
	c := fragmented(t)
	c.raise(pb.AlarmType_CORRUPT)
	c.refuses("corrupt", reason, "defrag")

	c.raise(pb.AlarmType_NOSPACE)
	for _, action := range []string{"compact", "disarm", "recover_space"} {
		c.refuses("corrupt", reason, action)
	}
}

func guardAgreement(t *testing.T) {
	c := flooded(t, lab.Options{Members: 2})
	stranger := single(t)
	edit(t, c.file, "endpoints: [", "endpoints: ["+stranger.Endpoints()[0]+", ")
	c.refuses("agreement", "different cluster id", "prune_events", "--older-than=0s")

	c.raise(pb.AlarmType_NOSPACE)
	c.refuses("agreement", "different cluster id", "recover_space")
}

func guardHealth(t *testing.T) {
	c := flooded(t, lab.Options{})
	follower := c.Member((c.leader() + 1) % 3)
	must(t, follower.Kill())
	c.refuses("health", "voter "+follower.Name()+" is unhealthy", "prune_events")

	must(t, follower.Restart(t.Context()), c.WaitReady(t.Context()))
	c.succeeds("prune_events")
}

func guardLag(t *testing.T) {
	c := flooded(t, lab.Options{Members: 1, Relay: true})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.configure(nil, flood)

	learner.Isolate()
	for range 1200 {
		c.put("counter", "")
	}
	c.refuses("lag", "raft entries behind", "prune_events")

	learner.Rejoin()
	c.succeeds("prune_events")
}

func guardVersion(t *testing.T) {
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota}, full)
	c.fillWithHistory()
	c.refuses("version", "--accept-known-issue=17780", "recover_space")

	// This version also has issue 20650, which needs a member that is catching up.
	c.succeeds("recover_space", "--accept-known-issue=17780")
}

func guardVoters(t *testing.T) {
	c := fragmented(t, "allow_small_cluster: true", "allow_small_cluster: false")
	c.refuses("voters", "the cluster has 1 voter ", "defrag")
	c.succeeds("defrag", "--allow-small-cluster")
}

func guardStable(t *testing.T) {
	c := fragmented(t, "stable_for: 1ms", "stable_for: 1h")
	c.refuses("stable", "the cluster has been stable for", "defrag")
	c.succeeds("defrag", "--stable-for=1s")
}

func guardDefragmenting(t *testing.T) {
	c := flooded(t, lab.Options{})
	c.fragment()
	follower := c.Member((c.leader() + 1) % 3)

	release := c.stallDefrag(follower)
	go c.client().Defragment(t.Context(), follower.ClientURL())
	c.awaitDefrag(follower)
	c.refuses("defragmenting", follower.Name()+" is being defragmented", "prune_events")

	release()
	c.succeeds("prune_events")
}

func guardClock(t *testing.T) {
	c := flooded(t, lab.Options{Members: 1, Member: map[int]lab.MemberOptions{0: {ClockSkew: time.Minute}}})
	c.refuses("clock", "the clock of m0 differs", "prune_events")
}

// guardPermission uses a version that lets every user compact: the history would be lost in vain.
func guardPermission(t *testing.T) {
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota})
	reader := lab.User{Name: "reader", Password: "only reads", Prefix: "/"}
	must(t, c.EnableAuth(t.Context(), "open sesame", reader))
	c.configure(&reader, full)
	c.fillWithHistory()

	c.refuses("permission", "needs the root role", "recover_space", "--accept-known-issue=17780")
}

func guardDisk(t *testing.T) {
	c := fragmented(t, "accept_unknown_disk: true", "accept_unknown_disk: false")
	c.refuses("disk", "the free disk space of m0 is unknown", "defrag")
	c.succeeds("defrag", "--accept-unknown-disk")
}

func guardQueries(t *testing.T) {
	c := fragmented(t, "stable_for", "require_queries: [up], stable_for")
	c.set("prometheus: {url: '" + prometheus(t) + "'}")
	c.refuses("queries", "returns nothing", "defrag")
	c.succeeds("defrag", "--ignore-queries")
}

// guardQuota: nobody may disarm above the quota, and only a person at 95 % of it.
func guardQuota(t *testing.T) {
	c := single(t, `name: alarm, action: disarm, matchers: ['alertname="EtcdFragmented"'], clusters: [lab]`)
	c.fillWithReports()
	restartAt := func(percent int64) {
		_, err := c.client().Defragment(t.Context(), c.Endpoints()[0]) // commits, so that the size is final
		must(t, err)
		c.restartWithQuota(100 * c.status().DbSize / percent)
	}

	restartAt(95)
	s := serve(t, c.file, "--mode=enforce", open)
	c.refusesAlert(s, "quota", "not below 90% of the quota")
	must(t, s.Kill())
	mentions(t, c.succeeds("disarm").Reason, "the alarm may soon be raised again")
	c.awaitRecovery()

	restartAt(110)
	c.raise(pb.AlarmType_NOSPACE)
	c.refuses("quota", "not below 90% of the quota", "disarm")
}

func guardPause(t *testing.T) {
	c := single(t, "name: reclaim, "+strings.Replace(defrag, "settle: 0s", "max_pause: 1ms", 1))
	c.put("kept", strings.Repeat("x", 1<<19))
	c.fragment()

	c.refuses("max_pause", "and max_pause is 1ms", "defrag")
	c.succeeds("defrag", "--max-pause=1m")
}

// guardValues: the guard only tells in advance. The step that deletes checks each value again.
func guardValues(t *testing.T) {
	c := single(t, flood)
	c.put(events+"default/a", "k8s:enc:aescbc:v1:key1:secret")

	if _, stdout, _ := command(t, "check-config", "--config.file="+c.file); !strings.Contains(stdout, "encrypted at rest") {
		t.Errorf("%scheck-config does not warn of encrypted events\n%s", missingRefusal, stdout)
	}
	c.refuses("values", "encrypted at rest", "prune_events", "--older-than=0s")

	c.succeeds("prune_events", "--older-than=0s", "--accept-opaque-values")
	c.expectCount(events, 0)
}

func guardSnapshot(t *testing.T) {
	c := flooded(t, lab.Options{Members: 1})
	edit(t, c.file, "    backups:", "    #")
	c.refuses("snapshot", "no verified snapshot is younger than 24h0m0s", "prune_events", "--require-snapshot=24h")
	c.succeeds("prune_events", "--require-snapshot=off")
}

func guardStore(t *testing.T) {
	c := single(t, backup)
	edit(t, c.file, "name: local,", "name: local, pattern: '*.snapshot',")
	c.refuses("store", "would ignore files", "snapshot")

	edit(t, c.file, "*.snapshot", "*.db")
	c.succeeds("snapshot")
}
