// SPDX-License-Identifier: Apache-2.0

package history

import (
	"cmp"
	"errors"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// fixture is a fake cluster and a History whose clocks the test controls. The cluster's voters are a (the
// leader), b, and c, with the IDs 1 through 3.
type fixture struct {
	*testing.T
	history     *History
	dropReason  string // why samples were last dropped
	members     *etcd.MemberList
	now         clocks
	observation *etcd.Observation
}

const interval = 5 * time.Second

var start = time.Date(2026, 11, 24, 3, 0, 0, 0, time.UTC)

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{T: t, history: New(), now: clocks{wall: start}, observation: cluster(), members: &etcd.MemberList{}}
	for i := range f.observation.Members {
		f.observation.Members[i].MemberList = f.members
	}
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
	f.observation.At = time.Now()
	f.dropReason = cmp.Or(f.history.Add(f.observation), f.dropReason)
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

// TestStableSince checks which changes start a new stable period.
func TestStableSince(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*fixture)
		want   time.Duration // how long the cluster is stable afterward
	}{
		"writes":             {change: func(f *fixture) { f.write(100) }, want: 65 * time.Second},
		"a slow member":      {change: func(f *fixture) { f.stopMember(2) }, want: 65 * time.Second},
		"an election":        {change: func(f *fixture) { f.elect(2) }},
		"a new member":       {change: func(f *fixture) { f.members.Members = append(f.members.Members, etcd.Member{ID: 4}) }},
		"a restarted member": {change: func(f *fixture) { f.observation.Members[2].Process.StartTime = f.now.wall }, want: interval},
	} {
		f := newFixture(t)
		if since, _ := f.history.StableSince(); !since.IsZero() {
			t.Fatal("the cluster is stable before the first observation")
		}

		f.observe(0)
		f.observe(time.Minute)
		test.change(f)
		f.observe(interval)

		if since, lastChange := f.history.StableSince(); f.now.wall.Sub(since) != test.want {
			t.Errorf("%s: stable for %s (%s), want %s", name, f.now.wall.Sub(since), lastChange, test.want)
		}
	}
}

// TestOverlappingObservations checks that an observation with older responses is not mistaken for a restore, but
// that its start times count.
func TestOverlappingObservations(t *testing.T) {
	f := newFixture(t)
	f.observe(interval)

	f.write(-10)
	f.observation.At = time.Now().Add(-time.Second)
	if reason := f.history.Add(f.observation); reason != "" {
		t.Errorf("samples were dropped: %s", reason)
	}

	f.restart(f.now.wall)
	f.history.Add(f.observation)
	f.wantRevision(0, 0)
}
