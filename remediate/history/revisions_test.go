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

// restart sets every voter's process start time. The zero time means that the start time is unknown.
func (f *fixture) restart(at time.Time) {
	for i := range f.observation.Members {
		f.observation.Members[i].Process.StartTime = at
	}
}

// wantRevision checks which revision was current the given duration ago. If want is 0, the revision must
// be unknown.
func (f *fixture) wantRevision(ago time.Duration, want int64) {
	f.Helper()
	if got, ok := f.history.RevisionAt(f.now.wall.Add(-ago)); got != want || ok != (want != 0) {
		f.Errorf("revision %s ago: %d %v, want %d", ago, got, ok, want)
	}
}

// wantDropped checks that samples were dropped for the given reason or, if want is empty, that none were
// dropped.
func (f *fixture) wantDropped(want string) {
	f.Helper()
	wantDrop := want != ""
	if dropped := f.history.Epoch() > 0; dropped != wantDrop || !strings.Contains(f.dropReason, want) {
		f.Fatalf("samples were dropped for the reason %q, want %q", f.dropReason, want)
	}
}

// TestRevisionAt checks that RevisionAt returns the newest revision sampled at or before a given time, and
// that it returns nothing when the samples cannot be trusted.
func TestRevisionAt(t *testing.T) {
	f := newFixture(t)
	f.observe(interval) // revision 1000
	f.write(10)
	f.observe(interval)
	f.observe(interval)
	f.write(10)
	f.observe(interval)

	f.wantRevision(0, 1020)
	f.wantRevision(time.Millisecond, 1010)
	f.wantRevision(10*time.Second, 1010)
	f.wantRevision(10*time.Second+1, 1000)
	f.wantRevision(15*time.Second+1, 0)

	if at, revision, ok := f.history.FirstSample(); !at.Equal(start.Add(interval)) || revision != 1000 || !ok {
		t.Errorf("unexpected first sample: %s, %d, %v", at, revision, ok)
	}

	// The samples are unusable after the wall clock has jumped.
	f.now.wall = f.now.wall.Add(time.Hour)
	f.wantRevision(0, 0)
	f.now.wall = f.now.wall.Add(-time.Hour)

	// They are also unusable if the cluster has not been observed for a while.
	f.advance(maxGap + time.Second)
	f.wantRevision(0, 0)
	if _, _, ok := f.history.FirstSample(); ok {
		t.Error("FirstSample succeeded without a recent observation")
	}

	// A lagging voter makes keys look younger, but a voter that is ahead never makes them look older.
	f = newFixture(t)
	f.observation.Members[1].Status.Revision = 990
	f.observation.Members[2].Status.Revision = 5000
	f.observe(interval)
	f.observation.Members[1].Status.Revision = 980
	f.observe(interval)
	f.wantRevision(0, 990)
	f.wantDropped("")
}

// TestNoSample checks that an observation without a trustworthy revision neither adds a sample nor drops
// the earlier ones.
func TestNoSample(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"no quorum": func(f *fixture) {
			f.stopMember(1)
			f.stopMember(2)
		},
		"two leaders":  func(f *fixture) { f.observation.Members[1].Status.Leader = 2 },
		"two clusters": func(f *fixture) { f.observation.Members[1].Status.ClusterID = 78 },
		"no members":   func(f *fixture) { f.observation = &etcd.Observation{} },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.observe(interval)
			f.write(10)
			change(f)

			f.observe(interval)
			f.wantRevision(0, 1000)
			f.wantDropped("")
		})
	}
}

// TestSamplesAreDropped checks that samples are dropped after a possible restore or a clock jump.
func TestSamplesAreDropped(t *testing.T) {
	noQuorum := func(f *fixture) {
		f.stopMember(1)
		f.stopMember(2)
		f.observe(interval)
		f.startMember(1)
		f.startMember(2)
	}

	for name, test := range map[string]struct {
		change func(*fixture)
		want   string // empty if the samples are kept
	}{
		"revision goes back": {
			change: func(f *fixture) { f.write(-1) },
			want:   "its revision decreased from 1120 to 1119",
		},
		"term goes back": {
			change: func(f *fixture) {
				f.write(5)
				f.updateStatus(func(st *etcd.Status) { st.RaftTerm = 4 })
			},
			want: "its raft term decreased from 5 to 4",
		},
		"index goes back": {
			change: func(f *fixture) {
				f.updateStatus(func(st *etcd.Status) {
					st.RaftIndex = 30
					st.Revision += 5
				})
			},
			want: "its raft index decreased from 9120 to 30",
		},
		"--bump-revision": {
			change: func(f *fixture) { f.updateStatus(func(st *etcd.Status) { st.Revision += 1_000_000_000 }) },
			want:   "its revision grew by 1000000000, but its raft index by only 0",
		},
		"another cluster": {
			change: func(f *fixture) { f.updateStatus(func(st *etcd.Status) { st.ClusterID = 78 }) },
			want:   "the cluster ID changed",
		},
		"many writes": {change: func(f *fixture) { f.write(1_400_000) }},
		"election":    {change: func(f *fixture) { f.elect(2) }},
		"restart during an election": {
			change: func(f *fixture) {
				f.elect(2)
				f.restart(f.now.wall)
			},
			want: "every voter was started after",
		},
		"restart without a gap or an election": {
			change: func(f *fixture) {
				started := f.now.wall
				f.restart(time.Time{}) // the loop does not read the start times
				f.observe(interval)
				f.restart(started)
			},
			want: "every voter was started after",
		},
		"no quorum": {change: noQuorum},
		"restart without a quorum": {
			change: func(f *fixture) {
				noQuorum(f)
				f.restart(f.now.wall)
			},
			want: "every voter was started after",
		},
		"restart during an observation gap": {
			change: func(f *fixture) {
				f.advance(time.Minute)
				f.restart(f.now.wall)
			},
			want: "every voter was started after",
		},
		"unknown start times after a gap": {
			change: func(f *fixture) {
				f.advance(time.Minute)
				f.restart(time.Time{})
			},
			want: "start times of its members are unknown",
		},
		"clock set ahead": {
			change: func(f *fixture) { f.now.wall = f.now.wall.Add(1100 * time.Millisecond) },
			want:   "the wall clock jumped by 1.1s",
		},
		"clock set back": {
			change: func(f *fixture) { f.now.wall = f.now.wall.Add(-time.Hour) },
			want:   "the wall clock jumped by -1h0m0s",
		},
		"small clock correction": {change: func(f *fixture) { f.now.wall = f.now.wall.Add(900 * time.Millisecond) }},
		"two small clock corrections add up": {
			change: func(f *fixture) {
				f.now.wall = f.now.wall.Add(900 * time.Millisecond)
				f.observe(interval)
				f.now.wall = f.now.wall.Add(900 * time.Millisecond)
			},
			want: "the wall clock jumped by 1.8s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			for range 12 {
				f.observe(interval)
				f.write(10)
			}
			f.observe(interval)

			test.change(f)
			f.observe(interval)
			f.wantDropped(test.want)
			if _, isKnown := f.history.RevisionAt(f.now.wall.Add(-time.Second)); isKnown != (test.want == "") {
				t.Errorf("an earlier revision is known: %t", isKnown)
			}
		})
	}
}

// TestSampleThinning checks that thinning keeps a week of samples small and makes revisions look at most 2% younger.
func TestSampleThinning(t *testing.T) {
	const (
		day         = 24 * time.Hour
		sampleCount = int64(8 * day / interval) // one day more than maxAge
		thinEvery   = 60                        // thinning after every sample would make the test slow
	)

	var kept []sample
	now := start
	for i := int64(1); i <= sampleCount; i++ {
		now = now.Add(interval)
		kept = append(kept, sample{at: now, revision: i})
		if i%thinEvery == 0 {
			kept = thin(kept, now)
		}
	}

	if len(kept) > 1000 {
		t.Errorf("kept %d samples, want at most 1000", len(kept))
	}

	for _, age := range []time.Duration{0, 10 * time.Minute, time.Hour, 7 * time.Hour, 3 * day, 7 * day} {
		i := slices.IndexFunc(kept, func(s sample) bool { return s.at.After(now.Add(-age)) })
		if i < 0 {
			i = len(kept)
		}
		maxLost := age/50 + interval // 2% of the age, plus one sampling interval
		if i == 0 {
			t.Errorf("no sample is %s old", age)
		} else if lost := now.Add(-age).Sub(kept[i-1].at); lost > maxLost {
			t.Errorf("the sample for an age of %s is %s older", age, lost)
		}
	}
}

// TestRevisionIsNeverReportedEarly checks that a revision is never reported for a time before it was written, even if
// members lag and observations are irregular.
func TestRevisionIsNeverReportedEarly(t *testing.T) {
	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 7))
		f := newFixture(t)
		written := map[int64]time.Time{} // by revision
		head := int64(1000)

		for range 1000 {
			// Let up to 3 seconds pass and write up to 50 revisions.
			f.advance(time.Duration(random.IntN(3000)) * time.Millisecond)
			for range random.IntN(50) {
				head++
				written[head] = f.now.wall
			}

			// One member is up to date, and the others lag by up to 200 revisions.
			for i := range f.observation.Members {
				st := &f.observation.Members[i].Status
				st.Revision = max(st.Revision, head-random.Int64N(200))
				st.RaftIndex = uint64(st.Revision) + 8000
				st.RaftAppliedIndex = st.RaftIndex
			}
			f.observation.Members[random.IntN(3)].Status.Revision = head
			f.observe(0)

			then := f.now.wall.Add(-time.Duration(random.Int64N(int64(20 * time.Minute))))
			if old, ok := f.history.RevisionAt(then); ok && written[old].After(then) {
				t.Fatalf("seed %d: revision %d counts as current at %s and was written at %s",
					seed, old, then, written[old])
			}
		}
		f.wantDropped("")
	}
}
