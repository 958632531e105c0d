// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/test/lab"
)

const noProblems = "No problems"

// TestLastingRefusals: check-config, the log and the page name all that would block a recovery while
// the cluster is still healthy. In the outage the run is refused before any wait, and the gauge is 1
// until the policy allows it.
func TestLastingRefusals(t *testing.T) {
	t.Parallel()
	const (
		strict  = "accept_unknown_disk: false, compact: {keep: 1h}"
		blocked = `blocked{cluster="lab",guard="version",policy="full"}`
	)
	refusals := []string{"issue 17780", "the free disk space of m0 is unknown"}
	c := start(t, lab.Options{Members: 1, TLS: lab.Plain, Version: "3.4.23", QuotaBytes: quota}, full)
	edit(t, c.file, "accept_unknown_disk: true", strict)

	_, stdout, _ := command(t, "check-config", "--config.file="+c.file)
	mentions(t, stdout, refusals...)
	s := serve(t, c.file, "--mode=enforce", open)
	for _, refusal := range refusals {
		s.awaitPage(refusal)
		await(t, "the log says "+refusal, isTrue(func() bool { return strings.Contains(s.Log(), refusal) }))
	}
	s.awaitMetric(blocked, 0)

	c.fillWithHistory()
	checkRefusal(t, s.handles("EtcdAlarmNoSpace"), "version", "issue 17780")
	s.awaitMetric(blocked, 1)
	throughout(t, 18*time.Second, "the gauge is 1, also across attempts", func() bool { return s.metric(blocked) == 1 })

	edit(t, c.file, strict, `accept_unknown_disk: true, accept_known_issues: ["17780"]`)
	s.post("/-/reload", "{}")
	c.awaitRecovery()
	s.awaitMetric(blocked, 0)
	s.awaitPage(noProblems)
}

// TestPageProblems: an alarm without an alert is a problem, and so is a refusal that will pass.
// Watching the alarms writes no raft entry.
func TestPageProblems(t *testing.T) {
	t.Parallel()
	const blocked = `blocked{cluster="lab",guard="stable",policy="reclaim"}`
	c := fragmented(t, "stable_for: 1ms", "stable_for: 1h")
	s := serve(t, c.file, "--mode=enforce", open)
	s.awaitPage(noProblems)
	expectProblem := func(text string) {
		if page := s.awaitPage(text); strings.Contains(page, noProblems) {
			t.Errorf("the page says %q and %q", text, noProblems)
		}
	}

	before := c.status().RaftIndex
	c.raise(pb.AlarmType_NOSPACE)
	expectProblem("NOSPACE")
	if entries := c.status().RaftIndex - before; entries != 1 {
		t.Errorf("%d raft entries, want only that of the alarm", entries)
	}
	must(t, c.Disarm(t.Context()))
	s.awaitPage(noProblems)

	s.fire("EtcdFragmented")
	s.awaitMetric(blocked, 1)
	expectProblem("stable_for")

	s.post("/api/v1/alerts", message("resolved", "EtcdFragmented", "lab"))
	s.awaitMetric(blocked, 0)
	s.awaitPage(noProblems)
}
