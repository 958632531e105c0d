// SPDX-License-Identifier: Apache-2.0

package history

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// TestStable checks that a change restarts the stable period, and that Changed describes it before the next
// periodic observation.
func TestStable(t *testing.T) {
	for want, change := range map[string]func(*scene){
		"":                                 func(s *scene) { s.write(400) },
		"the leader changed from a to b":   func(s *scene) { s.elect(2) },
		"a was reelected in term 6":        func(s *scene) { s.elect(1) },
		"b changed from version 3.6.16 to": func(s *scene) { s.seen.Members[1].Status.Version = "3.6.17" },
		"the member list changed":          func(s *scene) { s.seen.Members[2].Name = "d" },
		"the cluster ID changed":           func(s *scene) { s.seen.ClusterID = 78 },
	} {
		s := newScene(t)
		s.observeFor(10 * time.Minute)

		change(s)
		if got := s.history.Changed(s.seen); !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("changed: %q, want %q", got, want)
		}

		s.observeFor(time.Minute)
		if want == "" {
			s.wantStable(11*time.Minute - defaultInterval)
			continue
		}
		last := s.wantStable(time.Minute - defaultInterval)
		if !strings.HasPrefix(last, want) || !strings.HasSuffix(last, " (55s ago)") {
			t.Errorf("last change: %q, want %q", last, want)
		}
	}
}

// TestUnstable checks that the cluster is unstable during a problem, and that the stable period starts
// afterward.
func TestUnstable(t *testing.T) {
	const noLeader = "the voters had no common leader"
	for name, test := range map[string]struct {
		problem func(*scene)
		want    string
	}{
		"silent voter":   {problem: func(s *scene) { s.silence(2) }, want: "b did not respond"},
		"no leader":      {problem: func(s *scene) { s.updateStatus(func(st *etcd.Status) { st.Leader = 0 }) }, want: noLeader},
		"two leaders":    {problem: func(s *scene) { s.seen.Members[2].Status.Leader = 3 }, want: noLeader},
		"two terms":      {problem: func(s *scene) { s.seen.Members[2].Status.RaftTerm = 6 }, want: noLeader},
		"no member list": {problem: func(s *scene) { s.seen.ListErr = errors.New("no list") }, want: "no list"},
		"empty list":     {problem: func(s *scene) { s.seen.Members = nil }, want: "the member list has no voters"},
		"no observation": {problem: func(s *scene) { s.seen = nil }, want: "the cluster was not observed"},
		"unknown member": {
			problem: func(s *scene) {
				s.seen.Endpoints = []etcd.EndpointState{{
					Endpoint: etcd.Endpoint{URL: "https://x:2379"},
					List:     &etcd.MemberList{},
					Status:   etcd.Status{MemberID: 9},
				}}
			},
			want: "https://x:2379 is served by member 9",
		},
	} {
		s := newScene(t)
		s.observeFor(10 * time.Minute)

		test.problem(s)
		s.observe(defaultInterval)
		if last := s.wantStable(-1); !strings.HasPrefix(last, test.want) {
			t.Errorf("%s: %q, want %q", name, last, test.want)
		}

		s.seen = cluster()
		s.observe(defaultInterval)
		s.wantStable(0)
	}

	s := newScene(t)
	s.seen.Members[2].Learner = true
	s.silence(3) // learners do not vote
	s.observeFor(time.Minute)
	s.wantStable(time.Minute - defaultInterval)
}

// TestGap checks that a cluster is unstable after a gap in the observations, whichever clock shows the gap.
func TestGap(t *testing.T) {
	for name, pass := range map[string]func(*scene){
		"both clocks": func(s *scene) { s.advance(31 * time.Second) },
		"suspended":   func(s *scene) { s.now.wall = s.now.wall.Add(31 * time.Second) },
		"set back": func(s *scene) {
			s.now.uptime += 31 * time.Second
			s.now.wall = s.now.wall.Add(-time.Hour)
		},
	} {
		s := newScene(t)
		s.observeFor(10 * time.Minute)

		pass(s)
		if last := s.wantStable(-1); last != "the last successful observation was 31s ago" {
			t.Errorf("%s: unexpected last change: %s", name, last)
		}

		s.observe(0)
		if last := s.wantStable(0); last != "the cluster was not observed for 31s (0s ago)" {
			t.Errorf("%s: unexpected last change: %s", name, last)
		}
	}
}

// TestExpectLeader checks that only the expected leader change keeps the cluster stable.
func TestExpectLeader(t *testing.T) {
	noLeader := func(s *scene) { s.updateStatus(func(st *etcd.Status) { st.Leader = 0 }) }
	for name, test := range map[string]struct {
		change func(*scene)
		stable bool
	}{
		"expected": {change: func(s *scene) { s.elect(2) }, stable: true},
		"after an election": {
			change: func(s *scene) {
				noLeader(s)
				s.observe(defaultInterval)
				s.elect(2)
			},
			stable: true,
		},
		"no change":      {change: func(*scene) {}, stable: true},
		"another leader": {change: func(s *scene) { s.elect(3) }, stable: false},
		"one after another": {
			change: func(s *scene) {
				s.elect(3)
				s.observe(defaultInterval)
				s.elect(2)
			},
			stable: false,
		},
		"and back": {
			change: func(s *scene) {
				s.elect(2)
				s.observe(defaultInterval)
				s.elect(1)
			},
			stable: false,
		},
		"elected again": {change: func(s *scene) { s.elect(1) }, stable: false},
		"too late": {
			change: func(s *scene) {
				s.observeFor(65 * time.Second)
				s.elect(2)
			},
			stable: false,
		},
		"same term": {change: func(s *scene) { s.updateStatus(func(st *etcd.Status) { st.Leader = 2 }) }, stable: false},
		"a long election": {
			change: func(s *scene) {
				noLeader(s)
				s.observeFor(40 * time.Second)
				s.elect(2)
			},
			stable: false,
		},
		"a silent voter": {
			change: func(s *scene) {
				noLeader(s)
				s.silence(3)
				s.observe(defaultInterval)
				s.revive(3)
				s.elect(2)
			},
			stable: false,
		},
	} {
		s := newScene(t)
		s.observeFor(10 * time.Minute)

		s.history.ExpectLeader(2)
		test.change(s)
		if got := s.history.Changed(s.seen); name == "expected" && got != "" {
			t.Errorf("the expected leader counts as a change: %s", got)
		}

		s.observe(defaultInterval)
		if since, last := s.history.Stable(); since.Equal(start.Add(defaultInterval)) != test.stable {
			t.Errorf("%s: stable since %s (%s)", name, since, last)
		}
	}
}

// TestMaintain checks that a member may be unresponsive until 30 seconds after its maintenance, and that
// maintenance does not hide other changes.
func TestMaintain(t *testing.T) {
	for _, members := range []int{1, 3} {
		s := newScene(t)
		s.seen.Members = s.seen.Members[:members]
		s.observeFor(10 * time.Minute)

		done := s.history.Maintain(1)
		s.silence(1)
		s.observeFor(2 * time.Minute)

		done()
		s.observeFor(25 * time.Second)
		s.wantStable(12*time.Minute + 20*time.Second)

		s.observeFor(10 * time.Second)
		if last := s.wantStable(-1); !strings.HasPrefix(last, "a did not respond") {
			t.Errorf("unexpected last change: %s", last)
		}
	}

	for want, change := range map[string]func(*scene){
		"b changed from version":    func(s *scene) { s.seen.Members[1].Status.Version = "3.6.17" },
		"a was reelected":           func(s *scene) { s.elect(1) },
		"c did not respond":         func(s *scene) { s.silence(3) },
		"the leader changed from a": func(s *scene) { s.elect(2) },
	} {
		s := newScene(t)
		s.observeFor(10 * time.Minute)

		s.history.Maintain(2)
		s.silence(2)
		s.observe(defaultInterval)

		s.revive(2)
		change(s)
		s.observe(defaultInterval)
		if _, last := s.history.Stable(); !strings.HasPrefix(last, want) {
			t.Errorf("%q, want %q", last, want)
		}
	}
}
