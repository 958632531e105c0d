// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

func member(id uint64, name, host string) etcd.Member {
	return etcd.Member{ID: id, Name: name, PeerURLs: []string{"https://" + host}, ClientURLs: []string{"https://client"}}
}

var (
	original  = member(1, "a", "10.0.0.1:2380")
	restored  = member(2, "a", "10.0.0.1:2380")
	moved     = member(3, "a", "10.0.1.1:2380")
	unrelated = member(4, "x", "10.0.2.1:2380")
)

// sighting is an observation of a cluster with one member.
type sighting struct {
	ago      time.Duration
	member   etcd.Member
	revision int64
	running  time.Duration // by then, according to its /metrics; 0: unknown
}

func (p *place) observe(s sighting) {
	answers := etcd.Answers{Endpoint: etcd.Endpoint{URL: "https://client"}, Status: etcd.Status{Revision: s.revision}}
	at := p.now.Add(-s.ago)
	if s.running > 0 {
		answers.Process.Started = at.Add(-s.running)
	}
	p.store.Observe(&etcd.Observation{At: at, ClusterID: s.member.ID, Members: []etcd.MemberState{{Member: s.member, Answers: answers}}})
}

// TestComparison has a snapshot of the original member at revision 100, in a file of an hour ago.
// A backup is due every six hours. The last sighting is after the verification.
func TestComparison(t *testing.T) {
	const hour = time.Hour
	const later = -time.Minute
	tests := map[string]struct {
		sightings     []sighting
		same, current etcd.ConditionStatus
		dataAge       time.Duration // 0: that of the file
	}{
		"no answer": {},
		"busy": {
			sightings: []sighting{{ago: 2 * hour, member: original, revision: 50}, {ago: later, member: original, revision: 200}},
			same:      etcd.True, current: etcd.True,
		},
		"idle for days": {
			sightings: []sighting{{ago: 70 * hour, member: original, revision: 100}, {ago: later, member: original, revision: 100}},
			same:      etcd.True, current: etcd.True,
		},
		"exporter started after the backup": {
			sightings: []sighting{{ago: later, member: original, revision: 1e6}},
			same:      etcd.True,
		},
		"uploaded two hours late": {
			sightings: []sighting{{ago: 4 * hour, member: original, revision: 50}, {ago: 3 * hour, member: original, revision: 101}},
			same:      etcd.True, current: etcd.True, dataAge: 3 * hour,
		},
		"copy of an old snapshot": {
			sightings: []sighting{{ago: 8 * hour, member: original, revision: 101}, {ago: later, member: original, revision: 200}},
			same:      etcd.True, current: etcd.False, dataAge: 8 * hour,
		},
		"other cluster": {
			sightings: []sighting{{ago: later, member: unrelated, revision: 200}},
			same:      etcd.False,
		},
		"other cluster with the same names": {
			sightings: []sighting{{ago: later, member: moved, revision: 200, running: 2 * hour}},
			same:      etcd.False,
		},
		"other cluster with the same IDs": {
			sightings: []sighting{{ago: later, member: original, revision: 20, running: 2 * hour}},
			same:      etcd.False,
		},
		"restored": {
			sightings: []sighting{{ago: later, member: restored, revision: 1e9, running: time.Minute}},
		},
		"restored at another address": {
			sightings: []sighting{{ago: later, member: moved, revision: 100, running: time.Minute}},
		},
		"restored with new names and addresses": {
			sightings: []sighting{{ago: 2 * hour, member: original, revision: 50}, {ago: later, member: unrelated, revision: 100}},
		},
		"an older snapshot was restored with the same IDs": {
			sightings: []sighting{{ago: 2 * hour, member: original, revision: 50}, {ago: later, member: original, revision: 20}},
		},
		"restored to a lower revision before the backup": {
			sightings: []sighting{{ago: 9 * hour, member: original, revision: 900}, {ago: 2 * hour, member: original, revision: 20}, {ago: later, member: original, revision: 200}},
			same:      etcd.True, current: etcd.True,
		},
		"the job still saves the cluster from before a restore": {
			sightings: []sighting{{ago: 3 * hour, member: original, revision: 50}, {ago: 2 * hour, member: restored, revision: 1e9}},
			same:      etcd.False,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t, Config{Interval: 6 * hour})
			p.write("a.db", databaseOf(t, []record{{revision: 100, key: "a", version: 1}}, 0, 0, original), hour)
			p.want("a.db", "a.db", "")
			for _, s := range test.sightings {
				p.observe(s)
			}

			r := p.store.Report()
			got := r.Newest.Comparison
			if got.SameCluster.Status != test.same || got.Current.Status != test.current {
				t.Errorf("comparison %+v", got)
			}
			if age := p.now.Sub(got.DataTime).Round(time.Second); age != max(test.dataAge, hour) {
				t.Errorf("the data is %s old", age)
			}
			if isValid := r.Valid != nil; isValid != (test.same != etcd.False) {
				t.Errorf("valid: %t", isValid)
			}
		})
	}
}

// TestOtherClusterHidesNothing: the newest snapshot of this cluster counts.
func TestOtherClusterHidesNothing(t *testing.T) {
	p := newPlace(t, Config{Interval: 6 * time.Hour})
	p.observe(sighting{member: original, revision: 200})
	records := []record{{revision: 100, key: "a", version: 1}}
	p.write("ours.db", databaseOf(t, records, 0, 0, original), 2*time.Hour)
	for i := range 2 * maxInvalid {
		p.write(fmt.Sprintf("theirs-%02d.db", i), databaseOf(t, records, 0, 0, unrelated), time.Hour)
	}

	p.want("theirs-19.db", "ours.db", ReasonOtherCluster)
}

// TestContentsOfOtherCluster: a snapshot may be read before the cluster has answered.
func TestContentsOfOtherCluster(t *testing.T) {
	p := newPlace(t, Config{Interval: 6 * time.Hour})
	records := []record{{revision: 100, key: "a", version: 1}}
	p.write("theirs.db", databaseOf(t, records, 0, 0, unrelated), time.Hour)
	p.want("theirs.db", "theirs.db", "")

	p.observe(sighting{member: original, revision: 200})
	if r := p.want("theirs.db", "", ReasonOtherCluster); r.Usage != nil {
		t.Error("its contents are reported")
	}

	p.write("ours.db", databaseOf(t, records, 0, 0, original), time.Minute)
	if r := p.want("ours.db", "ours.db", ""); r.Usage == nil || r.Change != nil {
		t.Errorf("contents %v, change %v", r.Usage, r.Change)
	}
}

// TestRestoreKeepsContradictions: a wrong backup is most harmful when somebody looks for one to
// restore.
func TestRestoreKeepsContradictions(t *testing.T) {
	for reason, of := range map[string]etcd.Member{ReasonOtherCluster: moved, ReasonOutdated: original} {
		p := newPlace(t, Config{Interval: time.Hour})
		p.observe(sighting{ago: 5 * time.Hour, member: original, revision: 200})
		p.write("a.db", databaseOf(t, []record{{revision: 100, key: "a", version: 1}}, 0, 0, of), time.Hour)
		_, _, _, before := p.look()

		p.observe(sighting{member: restored, revision: 1e9})
		if _, _, _, after := p.look(); before != reason || after != reason {
			t.Errorf("%q before the restore and %q after it, want %s", before, after, reason)
		}
	}
}

// TestLongHistory: after weeks of scrapes, the revisions of the last intervals are still known.
func TestLongHistory(t *testing.T) {
	const day = 24 * time.Hour
	p := newPlace(t, Config{Interval: day})
	for ago := 14 * day; ago > 0; ago -= 2 * time.Minute {
		p.observe(sighting{ago: ago, member: original, revision: 1e6 - int64(ago/time.Minute)})
	}

	twoDaysAgo := 1e6 - uint64(2*day/time.Minute)
	p.write("a.db", databaseOf(t, []record{{revision: twoDaysAgo, key: "a", version: 1}}, 0, 0, original), 0)
	r := p.want("a.db", "a.db", ReasonOutdated)
	if age := p.now.Sub(r.Valid.Comparison.DataTime); age > 2*day || age < 2*day-2*time.Hour {
		t.Errorf("the data is %s old", age)
	}
}
