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

// The first three members represent one cluster: originally, after a restore, and after a restore at a
// new address. The fourth belongs to an unrelated cluster.
var (
	original  = member(1, "a", "10.0.0.1:2380")
	restored  = member(2, "a", "10.0.0.1:2380")
	moved     = member(3, "a", "10.0.1.1:2380")
	unrelated = member(4, "x", "10.0.2.1:2380")
)

// observation describes the state of a single-member cluster at one point in time.
type observation struct {
	ago      time.Duration
	member   etcd.Member
	revision int64
	uptime   time.Duration // according to the member's /metrics, or 0 if unknown
}

func (f *fixture) observe(s observation) {
	endpoint := etcd.EndpointState{Endpoint: etcd.Endpoint{URL: "https://client"}, Status: etcd.Status{Revision: s.revision}}
	endpoint.Status.ClusterID = s.member.ID
	at := f.now.Add(-s.ago)
	if s.uptime > 0 {
		endpoint.Process.StartTime = at.Add(-s.uptime)
	}

	f.store.Observe(&etcd.Observation{
		At:        at,
		ClusterID: s.member.ID,
		Endpoints: []etcd.EndpointState{endpoint},
		Members:   []etcd.MemberState{{Member: s.member, EndpointState: endpoint}},
	})
}

// TestComparison compares various cluster histories with a one-hour-old snapshot that the original
// member took at revision 100. The backup interval is six hours.
func TestComparison(t *testing.T) {
	const hour = time.Hour
	const later = -time.Minute // a negative age, which places the observation after the verification

	tests := map[string]struct {
		observations    []observation
		wantSameCluster etcd.ConditionStatus
		wantCurrent     etcd.ConditionStatus
		wantDataAge     time.Duration // defaults to the age of the file
	}{
		"no observation": {},
		"cluster with ongoing writes": {
			observations: []observation{
				{ago: 2 * hour, member: original, revision: 50},
				{ago: later, member: original, revision: 200},
			},
			wantSameCluster: etcd.True,
			wantCurrent:     etcd.True,
		},
		"idle for days": {
			observations: []observation{
				{ago: 70 * hour, member: original, revision: 100},
				{ago: later, member: original, revision: 100},
			},
			wantSameCluster: etcd.True,
			wantCurrent:     etcd.True,
		},
		"exporter started after the backup": {
			observations:    []observation{{ago: later, member: original, revision: 1e6}},
			wantSameCluster: etcd.True,
		},
		"uploaded two hours late": {
			observations: []observation{
				{ago: 4 * hour, member: original, revision: 50},
				{ago: 3 * hour, member: original, revision: 101},
			},
			wantSameCluster: etcd.True,
			wantCurrent:     etcd.True,
			wantDataAge:     3 * hour,
		},
		"copy of an old snapshot": {
			observations: []observation{
				{ago: 8 * hour, member: original, revision: 101},
				{ago: later, member: original, revision: 200},
			},
			wantSameCluster: etcd.True,
			wantCurrent:     etcd.False,
			wantDataAge:     8 * hour,
		},
		"other cluster": {
			observations:    []observation{{ago: later, member: unrelated, revision: 200}},
			wantSameCluster: etcd.False,
		},
		"other cluster with the same names": {
			observations:    []observation{{ago: later, member: moved, revision: 200, uptime: 2 * hour}},
			wantSameCluster: etcd.False,
		},
		"other cluster with the same IDs": {
			observations:    []observation{{ago: later, member: original, revision: 20, uptime: 2 * hour}},
			wantSameCluster: etcd.False,
		},
		"restored at the same address": {
			observations: []observation{{ago: later, member: restored, revision: 1e9, uptime: time.Minute}},
		},
		"restored at another address": {
			observations: []observation{{ago: later, member: moved, revision: 100, uptime: time.Minute}},
		},
		"restored with new names and addresses": {
			observations: []observation{
				{ago: 2 * hour, member: original, revision: 50},
				{ago: later, member: unrelated, revision: 100},
			},
		},
		"an older snapshot was restored with the same IDs": {
			observations: []observation{
				{ago: 2 * hour, member: original, revision: 50},
				{ago: later, member: original, revision: 20},
			},
		},
		"restored to a lower revision before the backup": {
			observations: []observation{
				{ago: 9 * hour, member: original, revision: 900},
				{ago: 2 * hour, member: original, revision: 20},
				{ago: later, member: original, revision: 200},
			},
			wantSameCluster: etcd.True,
			wantCurrent:     etcd.True,
		},
		"the job still saves the cluster from before a restore": {
			observations: []observation{
				{ago: 3 * hour, member: original, revision: 50},
				{ago: 2 * hour, member: restored, revision: 1e9},
			},
			wantSameCluster: etcd.False,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, Config{Interval: 6 * hour})
			f.write("a.db", buildSnapshot(t, []record{{revision: 100, key: "a", version: 1}}, 0, 0, original), hour)
			f.refreshAndExpect("a.db", "a.db", "")

			for _, s := range test.observations {
				f.observe(s)
			}

			r := f.store.Status()
			got := r.Newest.Comparison
			if got.SameCluster.Status != test.wantSameCluster || got.UpToDate.Status != test.wantCurrent {
				t.Errorf("got %+v, want SameCluster %v and Current %v", got, test.wantSameCluster, test.wantCurrent)
			}
			if age := f.now.Sub(got.DataTime).Round(time.Second); age != max(test.wantDataAge, hour) {
				t.Errorf("the data is %s old, want %s", age, max(test.wantDataAge, hour))
			}

			isValid := r.NewestValid != nil
			if wantValid := test.wantSameCluster != etcd.False; isValid != wantValid {
				t.Errorf("got valid %t, want %t", isValid, wantValid)
			}
		})
	}
}

// TestEmptySnapshot checks that a snapshot without data is accepted only if the cluster was seen without data.
func TestEmptySnapshot(t *testing.T) {
	for firstRevision, want := range map[int64]string{1: "", 10_000: ReasonOutdated} {
		f := newFixture(t, Config{Interval: 6 * time.Hour})
		f.observe(observation{ago: time.Second, member: original, revision: firstRevision})
		f.observe(observation{member: original, revision: 10_000})

		f.write("a.db", buildSnapshot(t, nil, 0, 0, original), 0)
		f.refreshAndExpect("a.db", "a.db", want)
	}
}

// TestForeignSnapshotsDoNotHideValidOne checks that newer snapshots from another cluster do not hide a valid snapshot.
func TestForeignSnapshotsDoNotHideValidOne(t *testing.T) {
	f := newFixture(t, Config{Interval: 6 * time.Hour})
	f.observe(observation{member: original, revision: 200})

	records := []record{{revision: 100, key: "a", version: 1}}
	f.write("ours.db", buildSnapshot(t, records, 0, 0, original), 2*time.Hour)

	for i := range 20 {
		f.write(fmt.Sprintf("theirs-%02d.db", i), buildSnapshot(t, records, 0, 0, unrelated), time.Hour)
	}

	f.refreshAndExpect("theirs-19.db", "ours.db", ReasonOtherCluster)
}

// TestContentsOfOtherCluster checks that a snapshot's space usage is withdrawn if the snapshot turns out to
// be from another cluster only after it has been read.
func TestContentsOfOtherCluster(t *testing.T) {
	f := newFixture(t, Config{Interval: 6 * time.Hour})
	records := []record{{revision: 100, key: "a", version: 1}}

	f.write("theirs.db", buildSnapshot(t, records, 0, 0, unrelated), time.Hour)
	f.refreshAndExpect("theirs.db", "theirs.db", "")

	f.observe(observation{member: original, revision: 200})
	if r := f.refreshAndExpect("theirs.db", "", ReasonOtherCluster); r.Usage != nil {
		t.Error("the contents of another cluster's snapshot are reported")
	}

	f.write("ours.db", buildSnapshot(t, records, 0, 0, original), time.Minute)
	if r := f.refreshAndExpect("ours.db", "ours.db", ""); r.Usage == nil {
		t.Error("the contents of the cluster's own snapshot are not reported")
	}
}

// TestBadBackupIsReportedAfterRestore checks that a bad backup is still reported after a restore, which is
// when an operator is most likely to pick it.
func TestBadBackupIsReportedAfterRestore(t *testing.T) {
	for reason, source := range map[string]etcd.Member{ReasonOtherCluster: moved, ReasonOutdated: original} {
		f := newFixture(t, Config{Interval: time.Hour})
		f.observe(observation{ago: 5 * time.Hour, member: original, revision: 200})
		f.write("a.db", buildSnapshot(t, []record{{revision: 100, key: "a", version: 1}}, 0, 0, source), time.Hour)
		_, _, _, before := f.refresh()

		f.observe(observation{member: restored, revision: 1e9})
		if _, _, _, after := f.refresh(); before != reason || after != reason {
			t.Errorf("%q before the restore and %q after it, want %s", before, after, reason)
		}
	}
}

// TestLongHistory checks that revisions from recent backup intervals are still known after weeks of scrapes.
func TestLongHistory(t *testing.T) {
	const day = 24 * time.Hour
	f := newFixture(t, Config{Interval: day})

	// The cluster is scraped every two minutes and advances by one revision per minute.
	const currentRevision = 1_000_000
	for ago := 14 * day; ago > 0; ago -= 2 * time.Minute {
		f.observe(observation{ago: ago, member: original, revision: currentRevision - int64(ago/time.Minute)})
	}

	twoDaysAgo := currentRevision - uint64(2*day/time.Minute)
	f.write("a.db", buildSnapshot(t, []record{{revision: twoDaysAgo, key: "a", version: 1}}, 0, 0, original), 0)
	r := f.refreshAndExpect("a.db", "a.db", ReasonOutdated)
	if age := f.now.Sub(r.NewestValid.Comparison.DataTime); age > 2*day || age < 2*day-2*time.Hour {
		t.Errorf("the data is %s old, want between 46h and 48h", age)
	}
}
