// SPDX-License-Identifier: Apache-2.0

package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// recovered is the alert that reports an outage that the remediator has ended.
const recovered = "EtcdRecoveredFromNoSpace"

// problem is an etcd problem whose alert triggers an action.
type problem struct {
	name   string
	cause  func(context.Context, *stack.Stack) error
	alert  string
	action string
}

var (
	fragmentation = problem{
		name:   "fragmentation",
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Fragment(ctx, 24) },
		alert:  "EtcdFragmented",
		action: "defrag",
	}
	flood = problem{
		name:   "flood of events",
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Flood(ctx, 21_000) },
		alert:  "EtcdKeysFlood",
		action: "prune_events",
	}
)

// TestLoop causes several problems in one cluster. The remediator solves them, and operators are notified.
func TestLoop(t *testing.T) {
	began := time.Now()
	s := start(t, stack.Options{
		Scale:          scale,
		ScrapeInterval: scrapeInterval,
		MixinConfig:    map[string]string{"floodKeys": "20000"},
	})

	t.Run(fragmentation.name, func(t *testing.T) { testProblem(t, s, fragmentation) })
	t.Run(flood.name, func(t *testing.T) { testProblem(t, s, flood) })
	t.Run("no space", func(t *testing.T) { testNoSpace(t, s) })
	t.Run("member down", func(t *testing.T) { testBlocked(t, s) })
	t.Run("stale backup", func(t *testing.T) { testStaleBackup(t, s) })
	t.Run("remediator down", func(t *testing.T) { testUnreachable(t, s) })
	t.Run("dashboards", func(t *testing.T) { testDashboards(t, s, began) })
}

// testProblem expects that an alert fires, Alertmanager notifies operators and the remediator, the
// remediator solves the problem, and the alert resolves.
func testProblem(t *testing.T, s *stack.Stack, p problem) {
	l := cause(t, s, p.cause)

	l.awaitFiring(p.alert)
	l.awaitNotification("warning", "firing", p.alert)

	l.awaitSuccess(p.action)
	l.awaitResolved(p.alert)
	l.awaitNotification("warning", "resolved", p.alert)
}

// testNoSpace fills the database. The recovery needs no alert, and operators learn of it afterward.
func testNoSpace(t *testing.T, s *stack.Stack) {
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error { return s.Fill(ctx) })

	l.awaitSuccess("recover_space")
	must(t, s.Write(t.Context()))

	l.awaitNotification("warning", "firing", recovered)
	l.awaitResolved("EtcdAlarmNoSpace")
}

// testBlocked causes a flood while a member is down. The remediator deletes no events until the
// member is back up.
func testBlocked(t *testing.T, s *stack.Stack) {
	member := s.Lab.Member(0)
	l := cause(t, s, func(ctx context.Context, s *stack.Stack) error {
		return errors.Join(member.Stop(ctx), flood.cause(ctx, s))
	})

	l.awaitFiring(flood.alert)
	l.awaitFiring("EtcdRemediationBlocked")
	l.awaitNotification("warning", "firing", "EtcdRemediationBlocked")

	isNew := func(step stack.Entry) bool { return step.Time.After(l.began) }
	if steps := s.Steps(); slices.ContainsFunc(steps, isNew) {
		t.Errorf("the remediator changed etcd while a member was down: %+v", steps)
	}

	must(t, member.Restart(t.Context()))
	l.awaitSuccess(flood.action)
	l.awaitResolved(flood.alert)
	l.awaitResolved("EtcdRemediationBlocked")
}

func ageBackups(_ context.Context, s *stack.Stack) error { return s.AgeBackups(3 * time.Hour) }

// testStaleBackup ages the backups, and takes a new one when operators have been notified.
func testStaleBackup(t *testing.T, s *stack.Stack) {
	l := cause(t, s, ageBackups)
	l.awaitNotification("warning", "firing", "EtcdBackupStale")

	must(t, s.TakeBackup(t.Context()))
	l.awaitNotification("warning", "resolved", "EtcdBackupStale")
}

// testUnreachable stops the remediator.
func testUnreachable(t *testing.T, s *stack.Stack) {
	l := cause(t, s, func(_ context.Context, s *stack.Stack) error { return s.Remediator.Stop() })

	l.awaitFiring("EtcdRemediatorUnreachable")
	l.awaitNotification("warning", "firing", "EtcdRemediatorUnreachable")

	must(t, s.StartRemediator(t.Context()))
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

// awaitSuccess waits until a run of the action has succeeded.
func (l *timeline) awaitSuccess(action string) {
	l.t.Helper()

	matches := func(r stack.Entry) bool {
		return r.Action == action && r.Outcome == "succeeded" && r.Time.After(l.began)
	}
	l.await(action+" succeeds", func() error {
		if runs := l.Runs(); !slices.ContainsFunc(runs, matches) {
			return fmt.Errorf("no matching run in %+v", runs)
		}
		return nil
	})
}
