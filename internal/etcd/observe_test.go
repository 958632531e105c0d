// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// The first observation already has every discovered endpoint, although a configured one
// hangs. That an endpoint went down is logged once.
func TestFirstObservation(t *testing.T) {
	server, hung, other := startFake(t, nil), startFake(t, nil), startFake(t, nil)
	hung.answer = hang("Status", "MemberList", "Range")
	other.members = append(other.members, member(1, "a", "http://"+other.address), member(2, "b", "http://"+server.address))
	var log logged
	c := loggingCluster(t, &log, config.Cluster{Discover: true}, "http://"+hung.address, "http://"+other.address)
	for range 2 {
		if reason, err := scrape(t, c, time.Second); reason != ReasonTimeout {
			t.Errorf("%q, %v", reason, err)
		}
	}
	if got := len(c.Endpoints()); got != 3 || server.called("Status") != 2 {
		t.Errorf("%d endpoints, the discovered one got %d requests", got, server.called("Status"))
	}
	hung.set(func() { hung.answer = nil })
	if reason, err := scrape(t, c, 2*time.Second); err != nil {
		t.Errorf("%s, %v", reason, err)
	}
	if log.count("endpoint is down") != 1 || log.count("endpoint is up again") != 1 {
		t.Errorf("logged %s", &log.text)
	}
}

// Observations, changed credentials and discovery at the same time: for the race detector.
func TestObserveConcurrently(t *testing.T) {
	server := startFake(t, nil)
	c := clusterAt(t, config.Cluster{Discover: true}, "http://"+server.address)
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			for range 5 {
				_, _ = scrape(t, c, time.Second)
				c.discover(&MemberList{Members: []Member{{ID: 1, ClientURLs: []string{fmt.Sprintf("http://127.0.0.1:%d", i+1)}}}})
			}
		})
	}
	all.Wait()
}

// A hanging endpoint costs only its own answers, and the requests that depend on others are
// sent in time.
func TestObserveWithHangingEndpoint(t *testing.T) {
	good, hung := startFake(t, nil), startFake(t, nil)
	good.members = append(good.members, member(1, "a", "http://"+good.address))
	hung.answer = hang("Status", "MemberList", "Range")
	c := clusterAt(t, config.Cluster{}, "http://"+hung.address, "http://"+good.address)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	o := c.Observe(ctx, Compaction)
	if o.Endpoints[0].Up() || !o.Endpoints[1].Up() || o.Took > 1500*time.Millisecond {
		t.Errorf("endpoints %+v after %s", o.Endpoints, o.Took)
	}
	if o.ListErr != nil || len(o.Members) != 1 || o.Members[0].Name != "a" || o.CompactErr != nil || o.AlarmsErr != nil {
		t.Errorf("members %v %v, compaction %v, alarms %v %v", o.Members, o.ListErr, o.CompactErr, o.Alarms, o.AlarmsErr)
	}
}
