// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/stack"
)

// problem is an etcd problem that the remediator solves.
type problem struct {
	name     string
	cause    func(context.Context, *stack.Stack) error
	alert    string
	receiver string // The Alertmanager receiver that is notified.
	policy   string // The policy that solves the problem.
}

var (
	fragmentation = problem{
		name:     "fragmentation",
		cause:    func(ctx context.Context, s *stack.Stack) error { return s.Fragment(ctx, 24) },
		alert:    "EtcdFragmented",
		receiver: "warning",
		policy:   "reclaim",
	}
	staleBackup = problem{
		name:     "stale backup",
		cause:    func(_ context.Context, s *stack.Stack) error { return s.AgeBackups(3 * time.Hour) },
		alert:    "EtcdBackupStale",
		receiver: "warning",
		policy:   "backup",
	}
	flood = problem{
		name:     "flood of events",
		cause:    func(ctx context.Context, s *stack.Stack) error { return s.Flood(ctx, 6000) },
		alert:    "EtcdKeysFlood",
		receiver: "warning",
		policy:   "flood",
	}
	noSpace = problem{
		name:     "no space",
		cause:    func(ctx context.Context, s *stack.Stack) error { return s.Fill(ctx) },
		alert:    "EtcdAlarmNoSpace",
		receiver: "critical",
		policy:   "full",
	}
)

// TestLoop causes several problems in one cluster. For each one, an alert fires, Alertmanager
// notifies operators and the remediator, the remediator solves the problem, and the alert resolves.
func TestLoop(t *testing.T) {
	began := time.Now()
	s := start(t, stack.Options{
		Scale:          scale,
		ScrapeInterval: scrapeInterval,
		MixinConfig:    map[string]string{"floodKeys": "5000"},
	})

	t.Run("at the same time", func(t *testing.T) {
		t.Run(fragmentation.name, func(t *testing.T) {
			t.Parallel()
			testProblem(t, s, fragmentation)
		})
		t.Run("others", func(t *testing.T) {
			t.Parallel()
			t.Run(staleBackup.name, func(t *testing.T) { testProblem(t, s, staleBackup) })
			t.Run(flood.name, func(t *testing.T) { testProblem(t, s, flood) })
		})
	})

	t.Run(noSpace.name, func(t *testing.T) {
		testProblem(t, s, noSpace)
		must(t, s.Write(t.Context()))
	})

	t.Run("member down", func(t *testing.T) { testBlocked(t, s) })
	t.Run("webhook unreachable", func(t *testing.T) { testUnreachable(t, s) })
	t.Run("dashboards", func(t *testing.T) { testDashboards(t, s, began) })

	isHeartbeat := func(n stack.Notice) bool { return n.Name() == heartbeat }
	if slices.ContainsFunc(s.Receiver.Notices(time.Time{}), isHeartbeat) {
		t.Error("operators were notified of the heartbeat")
	}
}

func testProblem(t *testing.T, s *stack.Stack, p problem) {
	l := cause(t, s, p.cause)

	l.awaitFiring(p.alert)
	l.awaitNotification(p.receiver, "firing", p.alert)

	l.awaitRun(p.policy, "succeeded")
	l.awaitResolved(p.alert)
	l.awaitNotification(p.receiver, "resolved", p.alert)
}

// testBlocked causes a flood while a member is down. A guard refuses to delete events until the
// member is back up.
func testBlocked(t *testing.T, s *stack.Stack) {
	member := s.Lab.Member(0)
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error {
		return errors.Join(member.Stop(ctx), flood.cause(ctx, s))
	})

	l.awaitFiring(flood.alert)
	if run := l.awaitRun(flood.policy, "refused"); !slices.Contains(run.RefusedBy(), "health") {
		t.Errorf("refused by %v: %s", run.RefusedBy(), run.Reason)
	}

	l.awaitFiring("EtcdRemediationBlocked")
	l.awaitNotification("warning", "firing", "EtcdRemediationBlocked")

	must(t, member.Restart(t.Context()))
	l.awaitRun(flood.policy, "succeeded")
	l.awaitResolved(flood.alert)
	l.awaitResolved("EtcdRemediationBlocked")
}

// testUnreachable gives Alertmanager the wrong address for the remediator.
func testUnreachable(t *testing.T, s *stack.Stack) {
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error {
		return s.RouteWebhook(ctx, "http://127.0.0.1:1")
	})

	l.awaitFiring("EtcdRemediatorUnreachable")
	l.awaitNotification("warning", "firing", "EtcdRemediatorUnreachable")

	must(t, s.RouteWebhook(t.Context(), s.Remediator.URL))
	l.awaitResolved("EtcdRemediatorUnreachable")
}

// timeline waits for the consequences of a problem, and logs when each one happens.
type timeline struct {
	*stack.Stack
	t     *testing.T
	began time.Time
}

// cause causes a problem and starts its timeline.
func cause(t *testing.T, s *stack.Stack, action func(context.Context, *stack.Stack) error) *timeline {
	t.Helper()

	l := &timeline{Stack: s, t: t, began: time.Now()}
	must(t, action(t.Context(), s))
	return l
}

func (l *timeline) await(what string, try func() error) {
	l.t.Helper()

	must(l.t, stack.Await(l.t.Context(), 5*time.Minute, what, try))
	l.t.Logf("%5.1f s  %s", time.Since(l.began).Seconds(), what)
}

func (l *timeline) awaitFiring(alert string) {
	l.t.Helper()
	l.await(alert+" fires", func() error { return l.checkFiring(alert, true) })
}

// checkFiring returns an error unless the alert's firing state is the wanted one.
func (l *timeline) checkFiring(alert string, want bool) error {
	firing, err := l.Firing(l.t.Context(), alert)
	if err != nil {
		return err
	}

	if firing != want {
		return fmt.Errorf("firing is %t, want %t", firing, want)
	}
	return nil
}

// awaitNotification waits until a receiver is notified of an alert.
func (l *timeline) awaitNotification(receiver, status, alert string) {
	l.t.Helper()

	matches := func(n stack.Notice) bool { return n.Name() == alert && n.To == receiver && n.Status == status }
	l.await(fmt.Sprintf("receiver %s is notified: %s %s", receiver, alert, status), func() error {
		notices := l.Receiver.Notices(l.began)
		if !slices.ContainsFunc(notices, matches) {
			return fmt.Errorf("%d other notifications", len(notices))
		}
		return nil
	})
}

func (l *timeline) awaitResolved(alert string) {
	l.t.Helper()
	l.await(alert+" is resolved", func() error { return l.checkFiring(alert, false) })
}

// awaitRun waits for a run of the policy with the given outcome, and returns it.
func (l *timeline) awaitRun(policy, outcome string) (found stack.Run) {
	l.t.Helper()

	l.await(fmt.Sprintf("policy %s has a run with outcome %s", policy, outcome), func() error {
		runs, err := l.Runs(l.t.Context())
		if err != nil {
			return err
		}

		at := slices.IndexFunc(runs, func(r stack.Run) bool {
			return r.Policy == policy && r.Outcome == outcome && !r.AcceptedAt.Before(l.began)
		})
		if at < 0 {
			return fmt.Errorf("no matching run in %+v", runs)
		}

		found = runs[at]
		return nil
	})
	return found
}
