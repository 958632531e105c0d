// SPDX-License-Identifier: Apache-2.0

package history

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// fixture is a fake cluster and a History whose clocks the test controls. The cluster's voters are a (the
// leader), b, and c, with the IDs 1 through 3.
type fixture struct {
	*testing.T
	history     *History
	store       *store
	log         bytes.Buffer
	now         clocks
	observation *etcd.Observation
}

var start = time.Date(2026, 11, 24, 3, 0, 0, 0, time.UTC)

// newFixture returns a fixture whose store already contains the samples in kept.
func newFixture(t *testing.T, kept ...Sample) *fixture {
	t.Helper()
	f := &fixture{T: t, now: clocks{wall: start}, observation: cluster(), store: &store{kept: kept}}
	f.history = New(Options{Cluster: "prod", Store: f.store, Log: slog.New(slog.NewTextHandler(&f.log, nil))})
	f.history.clocks = func() clocks { return f.now }
	return f
}

// cluster returns an observation of a healthy three-member cluster whose members started 90 minutes ago.
func cluster() *etcd.Observation {
	o := &etcd.Observation{ClusterID: 77}
	for id := uint64(1); id <= 3; id++ {
		label := string(rune('a' + id - 1))
		o.Members = append(o.Members, etcd.MemberState{
			Member: etcd.Member{ID: id, Name: label, ClientURLs: []string{"https://" + label + ":2379"}},
			EndpointState: etcd.EndpointState{
				Endpoint: etcd.Endpoint{URL: "https://" + label + ":2379"},
				Status: etcd.Status{
					ClusterID:        77,
					MemberID:         id,
					Version:          "3.6.16",
					Leader:           1,
					RaftTerm:         5,
					RaftIndex:        9000,
					RaftAppliedIndex: 9000,
					Revision:         1000,
				},
				Process: etcd.ProcessInfo{StartTime: start.Add(-90 * time.Minute)},
			},
		})
	}
	return o
}

// advance advances both clocks.
func (f *fixture) advance(d time.Duration) {
	f.now.wall = f.now.wall.Add(d)
	f.now.uptime += d
}

// observe advances the clocks and then observes the cluster.
func (f *fixture) observe(after time.Duration) {
	f.advance(after)
	f.history.add(newView(f.observation), f.now)
}

// observeFor observes the cluster at the default interval until d has elapsed.
func (f *fixture) observeFor(d time.Duration) {
	for ; d > 0; d -= defaultInterval {
		f.observe(defaultInterval)
	}
}

// updateStatus applies a change to the status of every member.
func (f *fixture) updateStatus(change func(*etcd.Status)) {
	for i := range f.observation.Members {
		change(&f.observation.Members[i].Status)
	}
}

// elect makes the given member the leader in a new term.
func (f *fixture) elect(id uint64) {
	f.updateStatus(func(st *etcd.Status) {
		st.Leader = id
		st.RaftTerm++
	})
}

func (f *fixture) stopMember(id uint64) {
	f.observation.Members[id-1].StatusErr = errors.New("connection refused")
}

func (f *fixture) startMember(id uint64) { f.observation.Members[id-1].StatusErr = nil }

// write simulates n writes, each of which adds one revision and one raft entry.
func (f *fixture) write(n int64) {
	f.updateStatus(func(st *etcd.Status) {
		st.Revision += n
		st.RaftIndex += uint64(n)
		st.RaftAppliedIndex += uint64(n)
	})
}

// wantStable checks that the cluster has been stable for exactly want or, if want is negative, that it is
// not stable. It returns the description of the last change.
func (f *fixture) wantStable(want time.Duration) (last string) {
	f.Helper()
	since, last := f.history.StableSince()
	switch {
	case since.IsZero() && want >= 0:
		f.Errorf("not stable (%s), want stable for %s", last, want)
	case !since.IsZero() && want < 0:
		f.Errorf("stable for %s (%s), want not stable", f.now.wall.Sub(since), last)
	case want >= 0 && f.now.wall.Sub(since) != want:
		f.Errorf("stable for %s (%s), want %s", f.now.wall.Sub(since), last, want)
	}
	return last
}

// store is an in-memory SampleStore.
type store struct{ kept []Sample }

func (s *store) Samples(string) []Sample { return s.kept }

func (s *store) PutSamples(_ string, all []Sample) { s.kept = all }

// TestRun checks that a slow observation does not shift the schedule and that the cluster no longer
// counts as stable once observations have stopped for longer than maxGap.
func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		calls := []time.Duration{}
		observe := func(_ context.Context, extra etcd.ObserveOption) *etcd.Observation {
			if extra == 0 { // ignore the additional observation after a gap
				calls = append(calls, time.Since(start))
			}
			if len(calls) == 3 { // make the third observation slow
				time.Sleep(4 * time.Second)
			}
			return cluster()
		}

		h := New(Options{Cluster: "prod", Observe: observe})
		if h.Observed() {
			t.Error("observed before Run")
		}

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			h.Run(ctx)
		}()

		time.Sleep(22 * time.Second)
		synctest.Wait()
		want := []time.Duration{0, 5 * time.Second, 10 * time.Second, 15 * time.Second, 20 * time.Second}
		if !slices.Equal(calls, want) {
			t.Errorf("observed at %v, want %v", calls, want)
		}

		cancel()
		<-done
		if since, last := h.StableSince(); time.Since(since) != 22*time.Second {
			t.Errorf("stable since %s (%s)", since, last)
		}

		time.Sleep(maxGap + time.Second)
		if since, last := h.StableSince(); !since.IsZero() {
			t.Errorf("stable without an observation for longer than maxGap: %s", last)
		}
	})
}
