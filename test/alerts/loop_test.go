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

// problem is a problem of etcd that the remediator solves.
type problem struct {
	name     string
	cause    func(context.Context, *stack.Stack) error
	alert    string
	receiver string // of the notification
	policy   string // of the run
}

var (
	fragmentation = problem{
		"fragmentation", func(ctx context.Context, s *stack.Stack) error { return s.Fragment(ctx, 24) },
		"EtcdFragmented", "warning", "reclaim",
	}
	staleBackup = problem{
		"stale backup", func(_ context.Context, s *stack.Stack) error { return s.AgeBackups(3 * time.Hour) },
		"EtcdBackupStale", "warning", "backup",
	}
	flood = problem{
		"flood of events", func(ctx context.Context, s *stack.Stack) error { return s.Flood(ctx, 6000) },
		"EtcdKeysFlood", "warning", "flood",
	}
	noSpace = problem{
		"no space", func(ctx context.Context, s *stack.Stack) error { return s.Fill(ctx) },
		"EtcdAlarmNoSpace", "critical", "full",
	}
)

// TestLoop causes problems in one cluster. An alert fires, Alertmanager notifies people and the
// remediator, the remediator solves the problem, and the alert is resolved.
func TestLoop(t *testing.T) {
	began := time.Now()
	s := start(t, stack.Options{
		Scale: scale, Every: every,
		Knobs: map[string]string{"floodKeys": "5000"},
	})
	t.Run("at the same time", func(t *testing.T) {
		t.Run(fragmentation.name, func(t *testing.T) { t.Parallel(); testProblem(t, s, fragmentation) })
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
	if slices.ContainsFunc(s.People.Heard(time.Time{}), func(n stack.Notice) bool { return n.Name() == heartbeat }) {
		t.Error("people are notified of the heartbeat")
	}
}

func testProblem(t *testing.T, s *stack.Stack, p problem) {
	l := cause(t, s, p.cause)
	l.fires(p.alert)
	l.notified(p.receiver, "firing", p.alert)
	l.run(p.policy, "succeeded")
	l.resolved(p.alert)
	l.notified(p.receiver, "resolved", p.alert)
}

// testBlocked has a flood while a member is down: a guard refuses to delete events until the
// member is up again.
func testBlocked(t *testing.T, s *stack.Stack) {
	member := s.Lab.Member(0)
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error {
		return errors.Join(member.Stop(ctx), flood.cause(ctx, s))
	})
	l.fires(flood.alert)
	if run := l.run(flood.policy, "refused"); !slices.Contains(run.RefusedBy(), "health") {
		t.Errorf("refused by %v: %s", run.RefusedBy(), run.Reason)
	}
	l.fires("EtcdRemediationBlocked")
	l.notified("warning", "firing", "EtcdRemediationBlocked")
	must(t, member.Restart(t.Context()))
	l.run(flood.policy, "succeeded")
	l.resolved(flood.alert)
	l.resolved("EtcdRemediationBlocked")
}

// testUnreachable gives Alertmanager a wrong address of the remediator.
func testUnreachable(t *testing.T, s *stack.Stack) {
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error { return s.RouteWebhook(ctx, "http://127.0.0.1:1") })
	l.fires("EtcdRemediatorUnreachable")
	l.notified("warning", "firing", "EtcdRemediatorUnreachable")
	must(t, s.RouteWebhook(t.Context(), s.Remediator.URL))
	l.resolved("EtcdRemediatorUnreachable")
}

// timeline logs what happens after a problem was caused, and when.
type timeline struct {
	*stack.Stack
	t     *testing.T
	began time.Time
}

func cause(t *testing.T, s *stack.Stack, cause func(context.Context, *stack.Stack) error) *timeline {
	t.Helper()
	l := &timeline{s, t, time.Now()}
	must(t, cause(t.Context(), s))
	return l
}

func (l *timeline) await(what string, try func() error) {
	l.t.Helper()
	must(l.t, stack.Await(l.t.Context(), 100*time.Second, what, try))
	l.t.Logf("%5.1f s  %s", time.Since(l.began).Seconds(), what)
}

func (l *timeline) fires(alert string) {
	l.t.Helper()
	l.await(alert+" fires", func() error { return l.is(alert, true) })
}

func (l *timeline) is(alert string, want bool) error {
	firing, err := l.Firing(l.t.Context(), alert)
	if err == nil && firing != want {
		err = fmt.Errorf("firing: %t", firing)
	}
	return err
}

// notified waits until a receiver is notified of an alert.
func (l *timeline) notified(receiver, status, alert string) {
	l.t.Helper()
	l.await(fmt.Sprintf("receiver %s is notified: %s %s", receiver, alert, status), func() error {
		notices := l.People.Heard(l.began)
		if !slices.ContainsFunc(notices, func(n stack.Notice) bool { return n.Name() == alert && n.To == receiver && n.Status == status }) {
			return fmt.Errorf("%d other notifications", len(notices))
		}
		return nil
	})
}

func (l *timeline) resolved(alert string) {
	l.t.Helper()
	l.await(alert+" is resolved", func() error { return l.is(alert, false) })
}

// run waits for a run of a policy with that outcome.
func (l *timeline) run(policy, outcome string) (found stack.Run) {
	l.t.Helper()
	l.await(fmt.Sprintf("a run of policy %s: %s", policy, outcome), func() error {
		runs, err := l.Runs(l.t.Context())
		at := slices.IndexFunc(runs, func(r stack.Run) bool {
			return r.Policy == policy && r.Outcome == outcome && !r.AcceptedAt.Before(l.began)
		})
		if err != nil || at < 0 {
			return errors.Join(err, fmt.Errorf("runs: %+v", runs))
		}
		found = runs[at]
		return nil
	})
	return found
}
