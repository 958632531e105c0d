// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	preventionQuota = 64 << 20
	// oldEvents take up about 45% of the quota, which leaves little room for the history. There are
	// too few of them to trigger EtcdKeysFlood.
	oldEvents = 14_000

	// After fillTime, the values alone would have filled the quota, even without etcd's overhead.
	fillTime  = 52 * time.Minute
	writeTime = 55 * time.Minute

	// historyBytes is the size of each value. With its metadata, it fits into 8 database pages.
	historyBytes = 32_000
)

// TestPrevention fills a database with history and old events in real time, and checks that the
// shipped rules, routes and actions prevent NOSPACE. Prometheus and the remediator start without
// any history.
func TestPrevention(t *testing.T) {
	s := start(t, stack.Options{
		Shipped: true,
		Prepare: writeOldEvents,
		Lab: lab.Options{
			QuotaBytes: preventionQuota,
			Args:       []string{"--heartbeat-interval=500", "--election-timeout=10000"}, // Tolerate busy hosts.
		},
	})

	client, err := s.Lab.Client()
	must(t, err)

	free := preventionQuota - largestDatabase(t, s)
	interval := fillTime / time.Duration(free/historyBytes)
	value := strings.Repeat("x", historyBytes)
	began := time.Now()
	defer logPrevention(t, s, began)

	var accepted, failed, peak int64
	for minute := time.Minute; minute <= writeTime; minute += time.Minute {
		for time.Since(began) < minute {
			// The schedule is fixed, so the writer catches up after a timeout.
			time.Sleep(time.Until(began.Add(time.Duration(accepted) * interval)))
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			_, err := client.Put(ctx, "/registry/configmaps/ci/busy", value)
			cancel()

			switch {
			case errors.Is(err, rpctypes.ErrNoSpace):
				t.Fatalf("NOSPACE after %s", time.Since(began))
			case err != nil:
				failed++
				time.Sleep(time.Second)
			default:
				accepted++
			}
		}

		size := largestDatabase(t, s)
		peak = max(peak, size)
		t.Logf("%4.1f min  %d%% of the quota", minute.Minutes(), 100*size/preventionQuota)
	}

	written := accepted * historyBytes
	t.Logf("%d writes accepted, %d failed; %d bytes written, %d were free; peak %d%%",
		accepted, failed, written, free, 100*peak/preventionQuota)
	if written <= free {
		t.Error("the writes would not have filled the database")
	}

	for _, n := range s.Receiver.Notices(began) {
		if n.Name() == "EtcdAlarmNoSpace" || n.Name() == recovered {
			t.Errorf("%s is %s", n.Name(), n.Status)
		}
	}

	// Only an alert starts a compaction, because the shipped action has no schedule.
	compacted := func(r stack.Entry) bool { return r.Action == "compact" && r.Outcome == "succeeded" }
	if !slices.ContainsFunc(s.Runs(), compacted) {
		t.Error("no compaction has succeeded")
	}
}

// writeOldEvents must run before the remediator starts. Otherwise, the remediator would see from
// their revisions that the events are new.
func writeOldEvents(ctx context.Context, l *lab.Lab) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	var puts []clientv3.Op
	for i := range oldEvents {
		name := fmt.Sprintf("job-%05d", i)
		value, err := kubernetestest.Event(kubernetes.Event{
			Namespace:     "ci",
			Name:          name,
			Reason:        "BackOff",
			Type:          strings.Repeat("x", 1600), // Two events fit into a page.
			LastTimestamp: time.Now().Add(-45 * time.Minute),
		})
		if err != nil {
			return err
		}
		puts = append(puts, clientv3.OpPut("/registry/events/ci/"+name, string(value)))
	}

	for batch := range slices.Chunk(puts, 100) {
		if _, err := client.Txn(ctx).Then(batch...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// largestDatabase returns the size of the largest database file in bytes.
func largestDatabase(t *testing.T, s *stack.Stack) (size int64) {
	t.Helper()

	client, err := s.Lab.Client()
	must(t, err)

	for _, url := range s.Lab.Endpoints() {
		must(t, stack.Await(t.Context(), 2*time.Minute, url+" responds", func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()

			status, err := client.Status(ctx, url)
			if err == nil {
				size = max(size, status.DbSize)
			}
			return err
		}))
	}
	return size
}

// logPrevention logs all notifications, runs and steps.
func logPrevention(t *testing.T, s *stack.Stack, began time.Time) {
	t.Helper()

	for _, n := range s.Receiver.Notices(began) {
		t.Logf("%4.1f min  %s (%s) is %s", n.At.Sub(began).Minutes(), n.Name(), n.To, n.Status)
	}

	for _, r := range s.Runs() {
		t.Logf("%4.1f min  run of %s: %s: %s", r.Time.Sub(began).Minutes(), r.Action, r.Outcome, r.Reason)
	}
	for _, step := range s.Steps() {
		t.Logf("%4.1f min  step %s %s: %d keys, %d to %d bytes",
			step.Time.Sub(began).Minutes(), step.Step, step.Member, step.Keys, step.BeforeBytes, step.AfterBytes)
	}
}
