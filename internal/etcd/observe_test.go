// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/etcdops/etcdops/internal/config"
)

// The first observation already includes every discovered endpoint, even if a configured endpoint hangs.
// An endpoint that goes down is logged only once.
func TestFirstObservation(t *testing.T) {
	t.Parallel()
	discovered := startFake(t, nil)
	hung := startFake(t, nil)
	other := startFake(t, nil)
	hung.hook = hang("Status", "MemberList", "Range")
	other.members = append(other.members, member(1, "a", other.url()), member(2, "b", discovered.url()))

	var log logBuffer
	c := newLoggingCluster(t, &log, config.Cluster{Discover: true}, hung.url(), other.url())

	for range 2 {
		if reason, err := scrape(t, c, hangTimeout); reason != ReasonTimeout {
			t.Errorf("reason %q (%v), want a timeout", reason, err)
		}
	}

	requests := discovered.callCount("Status")
	if got := len(c.Endpoints()); got != 3 || requests != 2 {
		t.Errorf("got %d endpoints and %d requests to the discovered endpoint, want 3 and 2", got, requests)
	}

	hung.set(func() { hung.hook = nil })
	if reason, err := scrape(t, c, longTimeout); err != nil {
		t.Errorf("after the recovery: %s, %v", reason, err)
	}
	if log.count("endpoint is down") != 1 || log.count("endpoint is up again") != 1 {
		t.Errorf("want one message for the failure and one for the recovery:\n%s", &log.text)
	}
}

// This test has no assertions. It runs observations and discovery concurrently to expose data races.
func TestObserveConcurrently(t *testing.T) {
	server := startFake(t, nil)
	c := newTestCluster(t, config.Cluster{Discover: true}, server.url())

	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			for range 5 {
				_, _ = scrape(t, c, longTimeout)
				url := fmt.Sprintf("http://127.0.0.1:%d", i+1)
				c.discover(&MemberList{Members: []Member{{ID: 1, ClientURLs: []string{url}}}})
			}
		})
	}
	all.Wait()
}

// A hanging endpoint does not affect the results for the others, and there is still time for the requests
// that depend on those results.
func TestObserveWithHangingEndpoint(t *testing.T) {
	t.Parallel()
	good := startFake(t, nil)
	hung := startFake(t, nil)
	good.members = append(good.members, member(1, "a", good.url()))
	hung.hook = hang("Status", "MemberList", "Range")
	c := newTestCluster(t, config.Cluster{}, hung.url(), good.url())

	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()
	o := c.Observe(ctx, WithCompactRevision)

	if o.Endpoints[0].Up() || !o.Endpoints[1].Up() {
		t.Errorf("want only the second endpoint to be up: %+v", o.Endpoints)
	}
	if o.MemberListErr != nil || len(o.Members) != 1 || o.Members[0].Name != "a" {
		t.Errorf("got members %v (%v), want only member a", o.Members, o.MemberListErr)
	}

	// The compacted revision is found in the second round, which succeeds only if the first round left it
	// time.
	if err := errors.Join(o.CompactErr, o.AlarmsErr); err != nil {
		t.Error(err)
	}
}
