// SPDX-License-Identifier: Apache-2.0

package history

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// unstable tells wantStable to expect an unstable cluster.
const unstable = -1

// TestStable checks that a change restarts the stable period and that DescribeChange describes the change before
// the next periodic observation. Each case is keyed by the expected description.
func TestStable(t *testing.T) {
	for want, change := range map[string]func(*fixture){
		"":                                 func(f *fixture) { f.write(400) },
		"the leader changed from a to b":   func(f *fixture) { f.elect(2) },
		"a was reelected in term 6":        func(f *fixture) { f.elect(1) },
		"b changed from version 3.6.16 to": func(f *fixture) { f.observation.Members[1].Status.Version = "3.6.17" },
		"the member list changed":          func(f *fixture) { f.observation.Members[2].Name = "d" },
		"the cluster ID changed":           func(f *fixture) { f.observation.ClusterID = 78 },
	} {
		f := newFixture(t)
		f.observeFor(10 * time.Minute)

		change(f)
		got := f.history.DescribeChange(f.observation)
		unexpectedChange := want == "" && got != ""
		if unexpectedChange || !strings.HasPrefix(got, want) {
			t.Errorf("changed: %q, want %q", got, want)
		}

		f.observeFor(time.Minute)
		if want == "" {
			f.wantStable(11*time.Minute - defaultInterval)
			continue
		}
		last := f.wantStable(time.Minute - defaultInterval)
		if !strings.HasPrefix(last, want) || !strings.HasSuffix(last, " (55s ago)") {
			t.Errorf("last change: %q, want %q", last, want)
		}
	}
}

// TestUnstable checks that the cluster is unstable while a problem persists and that a new stable period
// begins once the problem is gone.
func TestUnstable(t *testing.T) {
	const noLeader = "the voters had no common leader"
	for name, test := range map[string]struct {
		problem func(*fixture)
		want    string
	}{
		"unresponsive voter": {problem: func(f *fixture) { f.stopMember(2) }, want: "b did not respond"},
		"no leader": {
			problem: func(f *fixture) { f.updateStatus(func(st *etcd.Status) { st.Leader = 0 }) },
			want:    noLeader,
		},
		"two leaders": {
			problem: func(f *fixture) { f.observation.Members[2].Status.Leader = 3 },
			want:    noLeader,
		},
		"two terms": {
			problem: func(f *fixture) { f.observation.Members[2].Status.RaftTerm = 6 },
			want:    noLeader,
		},
		"no member list": {
			problem: func(f *fixture) { f.observation.MemberListErr = errors.New("no list") },
			want:    "no list",
		},
		"empty list": {
			problem: func(f *fixture) { f.observation.Members = nil },
			want:    "the member list has no voters",
		},
		"no observation": {problem: func(f *fixture) { f.observation = nil }, want: "the cluster was not observed"},
		"unknown member": {
			problem: func(f *fixture) {
				f.observation.Endpoints = []etcd.EndpointState{{
					Endpoint:   etcd.Endpoint{URL: "https://x:2379"},
					MemberList: &etcd.MemberList{},
					Status:     etcd.Status{MemberID: 9},
				}}
			},
			want: "https://x:2379 is served by member 9",
		},
	} {
		f := newFixture(t)
		f.observeFor(10 * time.Minute)

		test.problem(f)
		f.observe(defaultInterval)
		if last := f.wantStable(unstable); !strings.HasPrefix(last, test.want) {
			t.Errorf("%s: %q, want %q", name, last, test.want)
		}

		f.observation = cluster()
		f.observe(defaultInterval)
		f.wantStable(0)
	}

	// An unresponsive learner does not make the cluster unstable.
	f := newFixture(t)
	f.observation.Members[2].Learner = true
	f.stopMember(3)
	f.observeFor(time.Minute)
	f.wantStable(time.Minute - defaultInterval)
}

// TestGap checks that a cluster is unstable after a gap in the observations, regardless of which clock
// shows the gap.
func TestGap(t *testing.T) {
	for name, skipTime := range map[string]func(*fixture){
		"both clocks advance": func(f *fixture) { f.advance(31 * time.Second) },
		"host was suspended":  func(f *fixture) { f.now.wall = f.now.wall.Add(31 * time.Second) },
		"wall clock was set back": func(f *fixture) {
			f.now.uptime += 31 * time.Second
			f.now.wall = f.now.wall.Add(-time.Hour)
		},
	} {
		f := newFixture(t)
		f.observeFor(10 * time.Minute)

		skipTime(f)
		if last := f.wantStable(unstable); last != "the last successful observation was 31s ago" {
			t.Errorf("%s: unexpected last change: %s", name, last)
		}

		f.observe(0)
		if last := f.wantStable(0); last != "the cluster was not observed for 31s (0s ago)" {
			t.Errorf("%s: unexpected last change: %s", name, last)
		}
	}
}

// TestExpectLeader checks that only the expected leader change keeps the cluster stable.
func TestExpectLeader(t *testing.T) {
	noLeader := func(f *fixture) { f.updateStatus(func(st *etcd.Status) { st.Leader = 0 }) }
	for name, test := range map[string]struct {
		change func(*fixture)
		stable bool

		// checkChanged is true if DescribeChange must report nothing before the next periodic observation.
		checkChanged bool
	}{
		"expected leader is elected": {change: func(f *fixture) { f.elect(2) }, stable: true, checkChanged: true},
		"expected leader is elected after a brief leaderless period": {
			change: func(f *fixture) {
				noLeader(f)
				f.observe(defaultInterval)
				f.elect(2)
			},
			stable: true,
		},
		"no change":                    {change: func(*fixture) {}, stable: true},
		"unexpected leader is elected": {change: func(f *fixture) { f.elect(3) }, stable: false},
		"unexpected leader precedes the expected one": {
			change: func(f *fixture) {
				f.elect(3)
				f.observe(defaultInterval)
				f.elect(2)
			},
			stable: false,
		},
		"leadership returns to the old leader": {
			change: func(f *fixture) {
				f.elect(2)
				f.observe(defaultInterval)
				f.elect(1)
			},
			stable: false,
		},
		"old leader is reelected": {change: func(f *fixture) { f.elect(1) }, stable: false},
		"expected leader is elected too late": {
			change: func(f *fixture) {
				f.observeFor(65 * time.Second)
				f.elect(2)
			},
			stable: false,
		},
		"leader changes without a new term": {
			change: func(f *fixture) { f.updateStatus(func(st *etcd.Status) { st.Leader = 2 }) },
			stable: false,
		},
		"election takes too long": {
			change: func(f *fixture) {
				noLeader(f)
				f.observeFor(40 * time.Second)
				f.elect(2)
			},
			stable: false,
		},
		"voter is unresponsive during the election": {
			change: func(f *fixture) {
				noLeader(f)
				f.stopMember(3)
				f.observe(defaultInterval)
				f.startMember(3)
				f.elect(2)
			},
			stable: false,
		},
	} {
		f := newFixture(t)
		f.observeFor(10 * time.Minute)

		f.history.ExpectLeader(2)
		test.change(f)
		if got := f.history.DescribeChange(f.observation); test.checkChanged && got != "" {
			t.Errorf("the expected leader counts as a change: %s", got)
		}

		f.observe(defaultInterval)
		since, last := f.history.StableSince()
		stableThroughout := since.Equal(start.Add(defaultInterval)) // the time of the first observation
		if stableThroughout != test.stable {
			t.Errorf("%s: stable since %s (%s)", name, since, last)
		}
	}
}

// TestMaintenanceGracePeriod checks that a member may stay unresponsive for up to 30 seconds after its maintenance ends
// and that maintenance does not hide other changes.
func TestMaintenanceGracePeriod(t *testing.T) {
	for _, members := range []int{1, 3} {
		f := newFixture(t)
		f.observation.Members = f.observation.Members[:members]
		f.observeFor(10 * time.Minute)

		done := f.history.BeginMaintenance(1)
		f.stopMember(1)
		f.observeFor(2 * time.Minute)

		done()
		f.observeFor(25 * time.Second)
		f.wantStable(12*time.Minute + 20*time.Second) // ever since the first observation

		f.observeFor(10 * time.Second)
		if last := f.wantStable(unstable); !strings.HasPrefix(last, "a did not respond") {
			t.Errorf("unexpected last change: %s", last)
		}
	}

	// Other changes are still reported while b is under maintenance.
	for want, change := range map[string]func(*fixture){
		"b changed from version":    func(f *fixture) { f.observation.Members[1].Status.Version = "3.6.17" },
		"a was reelected":           func(f *fixture) { f.elect(1) },
		"c did not respond":         func(f *fixture) { f.stopMember(3) },
		"the leader changed from a": func(f *fixture) { f.elect(2) },
	} {
		f := newFixture(t)
		f.observeFor(10 * time.Minute)

		f.history.BeginMaintenance(2)
		f.stopMember(2)
		f.observe(defaultInterval)

		f.startMember(2)
		change(f)
		f.observe(defaultInterval)
		if _, last := f.history.StableSince(); !strings.HasPrefix(last, want) {
			t.Errorf("last change: %q, want %q", last, want)
		}
	}
}
