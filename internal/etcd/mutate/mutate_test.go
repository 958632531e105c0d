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

// nowhere returns a client for a cluster without endpoints.
func nowhere(t *testing.T) *Client {
	t.Helper()
	c := etcd.NewCluster(config.Cluster{Name: "none"}, slog.New(slog.DiscardHandler))
	t.Cleanup(c.Close)
	return New(c)
}

func TestElectRejectsPrefix(t *testing.T) {
	for _, prefix := range []string{"", "/", "/etcdops", "/registry/", "/registry/events/"} {
		if _, err := nowhere(t).NewElection(prefix, "a", 15*time.Second, slog.Default()); err == nil {
			t.Errorf("prefix %q was accepted", prefix)
		}
	}
}

// A leader that cannot renew its lease steps down two thirds of the TTL after it sent the last renewal.
func TestHoldsEndsBeforeTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, err := nowhere(t).NewElection("/etcdops/", "a", 15*time.Second, slog.New(slog.DiscardHandler))
		if err != nil || e.Holds() {
			t.Fatalf("before the election: %v", err)
		}

		sent := time.Now()
		time.Sleep(2 * time.Second) // a slow response
		e.hold(sent)
		time.Sleep(8*time.Second - time.Millisecond)
		if !e.Holds() {
			t.Error("the leader stepped down too early")
		}

		time.Sleep(time.Millisecond)
		if e.Holds() {
			t.Error("the leader did not step down")
		}

		e.hold(time.Now())
		e.lose()
		if e.Holds() {
			t.Error("the leader did not step down after losing the election")
		}
	})
}
