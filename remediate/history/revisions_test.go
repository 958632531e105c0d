// SPDX-License-Identifier: Apache-2.0

package history

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// restart sets the process start time of all voters. The zero time means unknown.
func (s *scene) restart(at time.Time) {
	for i := range s.seen.Members {
		s.seen.Members[i].Process.Started = at
	}
}

// wantAt checks the revision at a time in the past. A want of 0 expects it to be unknown.
func (s *scene) wantAt(ago time.Duration, want int64) {
	s.Helper()
	if got, ok := s.history.RevisionAt(s.now.wall.Add(-ago)); got != want || ok != (want != 0) {
		s.Errorf("revision %s ago: %d %v, want %d", ago, got, ok, want)
	}
}

// wantDropped checks why samples were dropped. An empty want expects that none were.
func (s *scene) wantDropped(want string) {
	s.Helper()
	log := s.log.String()
	dropped := strings.Contains(log, "samples dropped")
	if dropped != (want != "") || !strings.Contains(log, want) {
		s.Fatalf("want samples dropped for the reason %q, got this log:\n%s", want, log)
	}
}

func TestRevisionAt(t *testing.T) {
	s := newScene(t)
	s.observe(defaultInterval) // revision 1000
	s.write(10)
	s.observe(defaultInterval)
	s.observe(defaultInterval)
	s.write(10)
	s.observe(defaultInterval)

	s.wantAt(0, 1020)
	s.wantAt(time.Millisecond, 1010)
	s.wantAt(10*time.Second, 1010)
	s.wantAt(10*time.Second+1, 1000)
	s.wantAt(15*time.Second+1, 0)

	if at, revision, ok := s.history.FirstSample(); !at.Equal(start.Add(defaultInterval)) || revision != 1000 || !ok {
		t.Errorf("unexpected first sample: %s, %d, %v", at, revision, ok)
	}
	first := Sample{At: start.Add(defaultInterval), ClusterID: 77, Revision: 1000, Term: 5, Index: 9000}
	if !slices.Equal(s.store.kept, []Sample{first}) {
		t.Errorf("stored %v, want only %v", s.store.kept, first)
	}

	// The samples are unusable after the wall clock has jumped.
	s.now.wall = s.now.wall.Add(time.Hour)
	s.wantAt(0, 0)
	s.now.wall = s.now.wall.Add(-time.Hour)

	// They are also unusable if the cluster has not been observed for a while.
	s.advance(31 * time.Second)
	s.wantAt(0, 0)
	if _, _, ok := s.history.FirstSample(); ok {
		t.Error("FirstSample succeeded without a recent observation")
	}

	// A voter that lags makes keys look younger, and one that is ahead never makes them older.
	s = newScene(t)
	s.seen.Members[1].Status.Revision = 990
	s.seen.Members[2].Status.Revision = 5000
	s.observe(defaultInterval)
	s.seen.Members[1].Status.Revision = 980
	s.observe(defaultInterval)
	s.wantAt(0, 990)
	s.wantDropped("")
}

// TestNoSample checks that the revision is unknown without a quorum and a leader.
func TestNoSample(t *testing.T) {
	for name, change := range map[string]func(*scene){
		"no quorum": func(s *scene) {
			s.silence(1)
			s.silence(2)
		},
		"two leaders":    func(s *scene) { s.seen.Members[1].Status.Leader = 2 },
		"no cluster id":  func(s *scene) { s.seen.ClusterID = 0 },
		"no revision":    func(s *scene) { s.seen.Members[1].Status.Revision = 0 },
		"no observation": func(s *scene) { s.seen = nil },
	} {
		s := newScene(t, Sample{At: start.Add(-time.Hour), ClusterID: 77, Revision: 500, Term: 5, Index: 8000})
		change(s)

		s.observe(defaultInterval)
		s.wantAt(0, 0)
		s.wantDropped("")
		if len(s.store.kept) != 1 {
			t.Errorf("%s: stored %v", name, s.store.kept)
		}
	}
}

// TestDropped checks that samples are dropped from memory and from the store after a possible restore or a
// clock jump.
func TestDropped(t *testing.T) {
	noQuorum := func(s *scene) {
		s.silence(1)
		s.silence(2)
		s.observe(defaultInterval)
		s.revive(1)
		s.revive(2)
	}

	for name, test := range map[string]struct {
		change func(*scene)
		want   string // empty if the samples are kept
	}{
		"revision goes back": {
			change: func(s *scene) { s.write(-1) },
			want:   "its revision went back from 1120 to 1119",
		},
		"term goes back": {
			change: func(s *scene) {
				s.write(5)
				s.updateStatus(func(st *etcd.Status) { st.RaftTerm = 4 })
			},
			want: "its raft term went back from 5 to 4",
		},
		"index goes back": {
			change: func(s *scene) {
				s.updateStatus(func(st *etcd.Status) {
					st.RaftIndex = 30
					st.Revision += 5
				})
			},
			want: "its raft index went back from 9120 to 30",
		},
		"--bump-revision": {
			change: func(s *scene) { s.updateStatus(func(st *etcd.Status) { st.Revision += 1_000_000_000 }) },
			want:   "its revision grew by 1000000000, but its raft index by only 0",
		},
		"another cluster": {change: func(s *scene) { s.seen.ClusterID = 78 }, want: "the cluster ID changed"},
		"many writes":     {change: func(s *scene) { s.write(1_400_000) }},
		"election":        {change: func(s *scene) { s.elect(2) }},
		"election, restarted": {
			change: func(s *scene) {
				s.elect(2)
				s.restart(s.now.wall)
			},
			want: "every voter was started after",
		},
		"no quorum": {change: noQuorum},
		"no quorum, restart": {
			change: func(s *scene) {
				noQuorum(s)
				s.restart(s.now.wall)
			},
			want: "every voter was started after",
		},
		"gap, restarted": {
			change: func(s *scene) {
				s.advance(time.Minute)
				s.restart(s.now.wall)
			},
			want: "every voter was started after",
		},
		"gap, no metrics": {
			change: func(s *scene) {
				s.advance(time.Minute)
				s.restart(time.Time{})
			},
			want: "start times of its members are unknown",
		},
		"clock set ahead": {
			change: func(s *scene) { s.now.wall = s.now.wall.Add(1100 * time.Millisecond) },
			want:   "the wall clock jumped by 1.1s",
		},
		"clock set back": {
			change: func(s *scene) { s.now.wall = s.now.wall.Add(-time.Hour) },
			want:   "the wall clock jumped by -1h0m0s",
		},
		"clock corrected": {change: func(s *scene) { s.now.wall = s.now.wall.Add(900 * time.Millisecond) }},
		"corrected twice": {
			change: func(s *scene) {
				s.now.wall = s.now.wall.Add(900 * time.Millisecond)
				s.observe(defaultInterval)
				s.now.wall = s.now.wall.Add(900 * time.Millisecond)
			},
			want: "the wall clock jumped by 1.8s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			for range 12 {
				s.observe(defaultInterval)
				s.write(10)
			}
			s.observe(defaultInterval)
			if n := len(s.store.kept); n == 0 || s.now.wall.Sub(s.store.kept[n-1].At) > storeInterval {
				t.Errorf("stored %v at %s", s.store.kept, s.now.wall)
			}

			test.change(s)
			s.observe(defaultInterval)
			s.wantDropped(test.want)
			if test.want != "" && len(s.store.kept) != 1 {
				t.Errorf("stored %v, want only the newest sample", s.store.kept)
			}
		})
	}
}

// TestRestart checks that stored samples are only used if they are consistent with the first observation.
func TestRestart(t *testing.T) {
	at := func(hoursAgo float64, revision int64) Sample {
		return Sample{
			At:        start.Add(-time.Duration(hoursAgo * float64(time.Hour))),
			ClusterID: 77,
			Revision:  revision,
			Term:      5,
			Index:     uint64(revision + 7000),
		}
	}
	foreign := at(1, 500)
	noIndex := at(1, 500)
	laterTerm := at(1, 500)
	foreign.ClusterID = 78
	noIndex.Index = 0
	laterTerm.Term = 6

	const inconsistent = "the stored samples are inconsistent"
	for name, test := range map[string]struct {
		kept []Sample
		want string // empty if the samples are used
	}{
		"they fit":          {kept: []Sample{at(3, 100), at(2, 100), at(1, 1000)}},
		"another cluster":   {kept: []Sample{foreign}, want: "the cluster ID changed"},
		"two clusters":      {kept: []Sample{at(3, 100), foreign}, want: inconsistent},
		"no index":          {kept: []Sample{noIndex}, want: inconsistent},
		"order of time":     {kept: []Sample{at(1, 100), at(3, 500)}, want: inconsistent},
		"order of revision": {kept: []Sample{at(3, 500), at(1, 100)}, want: inconsistent},
		"in the future":     {kept: []Sample{at(3, 100), at(-1, 500)}, want: "the wall clock was set back"},
		"revision":          {kept: []Sample{at(1, 1001)}, want: "its revision went back from 1001 to 1000"},
		"term":              {kept: []Sample{laterTerm}, want: "its raft term went back from 6 to 5"},
		"restarted members": {kept: []Sample{at(3, 100), at(1.5, 1000)}, want: "every voter was started after"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, test.kept...)
			s.wantAt(0, 0) // before the first observation

			s.observe(0)
			s.wantDropped(test.want)
			s.wantAt(0, 1000)
			if test.want == "" {
				s.wantAt(150*time.Minute, 100)
			} else {
				s.wantAt(time.Second, 0)
			}
		})
	}
}

// TestThin checks that a week of samples needs little memory, and makes revisions look at most 2% younger.
func TestThin(t *testing.T) {
	var kept []Sample
	now := start
	for i := int64(1); i <= 8*24*720; i++ {
		now = now.Add(defaultInterval)
		kept = append(kept, Sample{At: now, Revision: i})
		if i%60 == 0 {
			kept = thin(kept, now)
		}
	}

	if len(kept) > 1000 {
		t.Errorf("kept %d samples, want at most 1000", len(kept))
	}

	const day = 24 * time.Hour
	for _, age := range []time.Duration{0, 10 * time.Minute, time.Hour, 7 * time.Hour, 3 * day, 7 * day} {
		i := slices.IndexFunc(kept, func(s Sample) bool { return s.At.After(now.Add(-age)) })
		if i < 0 {
			i = len(kept)
		}
		if i == 0 {
			t.Errorf("no sample is %s old", age)
		} else if lost := now.Add(-age).Sub(kept[i-1].At); lost > age/50+defaultInterval {
			t.Errorf("the sample for an age of %s is %s older", age, lost)
		}
	}
}

// TestNeverTooYoung checks that a revision is never reported for a time before it was written, even if
// members lag and observations are irregular.
func TestNeverTooYoung(t *testing.T) {
	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 7))
		s := newScene(t)
		written := map[int64]time.Time{} // by revision
		head := int64(1000)

		for range 1000 {
			s.advance(time.Duration(random.IntN(3000)) * time.Millisecond)
			for range random.IntN(50) {
				head++
				written[head] = s.now.wall
			}

			for i := range s.seen.Members {
				st := &s.seen.Members[i].Status
				st.Revision = max(st.Revision, head-random.Int64N(200))
				st.RaftIndex = uint64(st.Revision) + 8000
				st.RaftAppliedIndex = st.RaftIndex
			}
			s.seen.Members[random.IntN(3)].Status.Revision = head
			s.history.add(newView(s.seen), s.now)

			then := s.now.wall.Add(-time.Duration(random.Int64N(int64(20 * time.Minute))))
			if old, ok := s.history.RevisionAt(then); ok && written[old].After(then) {
				t.Fatalf("seed %d: revision %d counts as current at %s and was written at %s",
					seed, old, then, written[old])
			}
		}
		s.wantDropped("")
	}
}
