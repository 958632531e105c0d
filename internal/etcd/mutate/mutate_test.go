// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// offlineClient returns a client for a cluster without endpoints.
func offlineClient(t *testing.T) *Client {
	t.Helper()
	c := etcd.NewCluster(config.Cluster{Name: "none"}, slog.New(slog.DiscardHandler))
	t.Cleanup(c.Close)
	return New(c)
}

// A leader that cannot renew its lease steps down once two-thirds of the TTL has passed since it sent the
// last successful renewal.
func TestLeaderStepsDownBeforeLeaseExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := offlineClient(t).NewElection("/etcdops/", "a", 15*time.Second, slog.New(slog.DiscardHandler))
		if e.IsHeld() {
			t.Fatal("the replica is the leader before the election")
		}

		const (
			validFor      = 10 * time.Second // two-thirds of the TTL
			responseDelay = 2 * time.Second
		)

		sent := time.Now()
		time.Sleep(responseDelay)
		e.markLeader(sent)
		time.Sleep(validFor - responseDelay - time.Millisecond)
		if !e.IsHeld() {
			t.Error("the leader stepped down too early")
		}

		time.Sleep(time.Millisecond)
		if e.IsHeld() {
			t.Error("the leader did not step down")
		}

		e.markLeader(time.Now())
		e.markFollower()
		if e.IsHeld() {
			t.Error("the leader did not step down after losing the election")
		}
	})
}
