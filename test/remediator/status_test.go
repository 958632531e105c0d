// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/test/lab"
)

const noProblems = "No problems"

// TestLastingRefusals checks that, while the cluster is still healthy, check-config, the log, and the status
// page report everything that would block a recovery. During the outage, the run is refused without waiting,
// and the blocked gauge stays at 1 until the policy allows the run.
func TestLastingRefusals(t *testing.T) {
	t.Parallel()
	const (
		strict  = "accept_unknown_disk: false, compact: {keep: 1h}"
		blocked = `blocked{cluster="lab",guard="version",policy="full"}`
	)
	refusals := []string{"issue 17780", "the free disk space on m0 is unknown"}
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota}, recoverPolicy)
	edit(t, c.file, "accept_unknown_disk: true", strict)

	_, stdout, _ := command(t, "check-config", "--config.file="+c.file)
	expectContains(t, stdout, refusals...)

	s := c.startEnforcing()
	for _, refusal := range refusals {
		s.awaitPage(refusal)
		s.awaitLog(refusal)
	}
	s.awaitMetric(blocked, 0)

	c.fillWithHistory()
	checkRefusal(t, s.fireAndAwait("EtcdAlarmNoSpace"), "version", "issue 17780")
	s.awaitMetric(blocked, 1)
	s.expectUntilNextAttempt("the gauge is 1", func() bool { return s.metric(blocked) == 1 })

	edit(t, c.file, strict, `accept_unknown_disk: true, accept_known_issues: ["17780"]`)
	s.post("/-/reload", "{}")
	c.awaitRecovery()
	s.awaitMetric(blocked, 0)
	s.awaitPage(noProblems)
}

// TestPageProblems checks that the status page reports both a temporary refusal and an alarm for which no
// alert has arrived. Watching the alarms must not write raft entries.
func TestPageProblems(t *testing.T) {
	t.Parallel()
	const blocked = `blocked{cluster="lab",guard="stable",policy="reclaim"}`
	c := startFragmented(t, "stable_for: 1ms", "stable_for: 1h")
	s := c.startEnforcing()
	s.awaitPage(noProblems)

	expectProblem := func(text string) {
		if page := s.awaitPage(text); strings.Contains(page, noProblems) {
			t.Errorf("the page contains both %q and %q", text, noProblems)
		}
	}

	before := c.status().RaftIndex
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	expectProblem("NOSPACE")
	if entries := c.status().RaftIndex - before; entries != 1 {
		t.Errorf("%d raft entries were written, want only the alarm's entry", entries)
	}
	must(t, c.Disarm(t.Context()))
	s.awaitPage(noProblems)

	s.fire("EtcdFragmented")
	s.awaitMetric(blocked, 1)
	expectProblem("stable_for")

	s.post("/api/v1/alerts", notification("resolved", "EtcdFragmented", "lab"))
	s.awaitMetric(blocked, 0)
	s.awaitPage(noProblems)
}
