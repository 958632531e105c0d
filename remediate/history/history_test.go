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

// scene is a cluster with the voters a (the leader), b and c, which have the IDs 1 to 3, and a History
// whose clocks the test controls.
type scene struct {
	*testing.T
	history *History
	store   *store
	log     bytes.Buffer
	now     clocks
	seen    *etcd.Observation
}

var start = time.Date(2026, 11, 24, 3, 0, 0, 0, time.UTC)

func newScene(t *testing.T, kept ...Sample) *scene {
	t.Helper()
	s := &scene{T: t, now: clocks{wall: start}, seen: cluster(), store: &store{kept: kept}}
	s.history = New(Options{Cluster: "prod", Store: s.store, Log: slog.New(slog.NewTextHandler(&s.log, nil))})
	s.history.clocks = func() clocks { return s.now }
	return s
}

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
				Process: etcd.Process{Started: start.Add(-90 * time.Minute)},
			},
		})
	}
	return o
}

// advance advances both clocks.
func (s *scene) advance(d time.Duration) {
	s.now.wall = s.now.wall.Add(d)
	s.now.uptime += d
}

// observe advances the clocks and then observes the cluster.
func (s *scene) observe(after time.Duration) {
	s.advance(after)
	s.history.add(newView(s.seen), s.now)
}

// observeFor observes the cluster at the default interval for a duration.
func (s *scene) observeFor(d time.Duration) {
	for ; d > 0; d -= defaultInterval {
		s.observe(defaultInterval)
	}
}

// updateStatus applies a change to the status of every member.
func (s *scene) updateStatus(change func(*etcd.Status)) {
	for i := range s.seen.Members {
		change(&s.seen.Members[i].Status)
	}
}

// elect elects a leader in the next term.
func (s *scene) elect(id uint64) {
	s.updateStatus(func(st *etcd.Status) {
		st.Leader = id
		st.RaftTerm++
	})
}

func (s *scene) silence(id uint64) {
	s.seen.Members[id-1].StatusErr = errors.New("connection refused")
}

func (s *scene) revive(id uint64) { s.seen.Members[id-1].StatusErr = nil }

// write adds revisions.
func (s *scene) write(n int64) {
	s.updateStatus(func(st *etcd.Status) {
		st.Revision += n
		st.RaftIndex += uint64(n)
		st.RaftAppliedIndex += uint64(n)
	})
}

// wantStable checks how long the cluster has been stable. A negative duration expects it to be unstable.
func (s *scene) wantStable(want time.Duration) (last string) {
	s.Helper()
	since, last := s.history.Stable()
	switch {
	case since.IsZero() && want >= 0:
		s.Errorf("not stable (%s), want stable for %s", last, want)
	case !since.IsZero() && want < 0:
		s.Errorf("stable for %s (%s), want not stable", s.now.wall.Sub(since), last)
	case want >= 0 && s.now.wall.Sub(since) != want:
		s.Errorf("stable for %s (%s), want %s", s.now.wall.Sub(since), last, want)
	}
	return last
}

// store is a SampleStore in memory.
type store struct{ kept []Sample }

func (s *store) Samples(string) []Sample { return s.kept }

func (s *store) PutSamples(_ string, all []Sample) { s.kept = all }

// TestRun checks that a slow observation does not delay the next one, and that a canceled one is ignored.
func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		calls := []time.Duration{}
		observe := func(ctx context.Context, extra etcd.ObserveOption) *etcd.Observation {
			if ctx.Err() != nil {
				return nil
			}
			if extra == 0 { // ignore the additional observation after a gap
				calls = append(calls, time.Since(start))
			}
			if len(calls) == 3 {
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
		if since, last := h.Stable(); time.Since(since) != 22*time.Second {
			t.Errorf("stable since %s (%s)", since, last)
		}

		time.Sleep(31 * time.Second)
		if since, last := h.Stable(); !since.IsZero() {
			t.Errorf("stable without an observation for 31 s: %s", last)
		}
	})
}
