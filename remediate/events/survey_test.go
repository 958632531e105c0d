// SPDX-License-Identifier: Apache-2.0

package events

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/etcdops/etcdops/internal/etcd"
)

// defragmentedSize writes keys to a new bbolt file the way etcd's defragmentation does and returns the file's
// size.
func defragmentedSize(t *testing.T, page int, keys []etcd.KeyValue) (size int64) {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bolt.Options{PageSize: page, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	var written uint64
	for batch := range slices.Chunk(keys, 10_000) {
		err := db.Update(func(tx *bolt.Tx) error {
			bucket, err := tx.CreateBucketIfNotExists([]byte("key"))
			if err != nil {
				return err
			}

			bucket.FillPercent = 0.9
			for _, kv := range batch {
				written++
				// etcd's bbolt keys are 17 bytes long: the main revision, an underscore, and the subrevision.
				revision := binary.BigEndian.AppendUint64(nil, written)
				if err := bucket.Put(append(revision, "_00000000"...), make([]byte, kv.Size)); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	_ = db.View(func(tx *bolt.Tx) error {
		size = tx.Size()
		return nil
	})
	return size
}

// TestSurvey compares the survey's estimates with real bbolt files. In this test, records with a key are
// deletable events, and records without a key are other objects.
func TestSurvey(t *testing.T) {
	event := func(size int) etcd.KeyValue { return etcd.KeyValue{Key: []byte("event"), Size: size} }
	alternate := func(podSize, eventSize int) func(int) etcd.KeyValue {
		return func(i int) etcd.KeyValue {
			if i%2 == 0 {
				return etcd.KeyValue{Size: podSize}
			}
			return event(eventSize)
		}
	}
	byKey := func(a, b etcd.KeyValue) int { return bytes.Compare(a.Key, b.Key) }
	random := func(i int) etcd.KeyValue {
		r := rand.New(rand.NewPCG(uint64(i), 1))
		return []etcd.KeyValue{{Size: r.IntN(9000)}, event(300 + r.IntN(2000))}[r.IntN(2)]
	}
	flood := func(i int) etcd.KeyValue {
		if i < 6000 {
			return alternate(2200, 600)(i)
		}
		return event(2200)
	}

	for name, test := range map[string]struct {
		keys   int
		page   int
		perTxn int // keys per transaction; the default is 1
		key    func(i int) etcd.KeyValue
		helps  bool // whether deleting events can shrink the file by 15%
	}{
		"only events": {
			keys:  20_000,
			page:  defaultPageSize,
			key:   func(int) etcd.KeyValue { return event(700) },
			helps: true,
		},
		"events in empty space":      {keys: 8000, page: defaultPageSize, key: alternate(2200, 600)},
		"events that cost a page":    {keys: 4000, page: defaultPageSize, key: alternate(3900, 200), helps: true},
		"a flood after such events":  {keys: 8000, page: defaultPageSize, key: flood, helps: true},
		"random sizes":               {keys: 8000, page: defaultPageSize, key: random, helps: true},
		"large pages":                {keys: 20_000, page: largePageSize, key: alternate(2200, 800), helps: true},
		"empty space, in batches":    {keys: 8000, page: defaultPageSize, perTxn: 20, key: alternate(2200, 600)},
		"whole pages, in batches":    {keys: 4000, page: defaultPageSize, perTxn: 10, key: alternate(3900, 200), helps: true},
		"more keys than it can keep": {keys: maxRecords + 10_000, page: defaultPageSize, key: alternate(10, 40), helps: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			keys := make([]etcd.KeyValue, test.keys)
			for i := range keys {
				keys[i] = test.key(i)
				keys[i].ModRevision = int64(i/max(test.perTxn, 1) + 1)
			}
			before := defragmentedSize(t, test.page, keys)

			survey := NewSurvey(before)
			for _, kv := range slices.SortedStableFunc(slices.Values(keys), byKey) {
				class := Other
				if kv.Key != nil {
					class = Deletable
				}
				survey.Add(kv, class)
			}
			target := before * 85 / 100
			selection, estimate := survey.Oldest(target, math.MaxInt64)

			keys = slices.DeleteFunc(keys, func(kv etcd.KeyValue) bool { return kv.Key != nil && selection.Wants(kv) })
			after := defragmentedSize(t, test.page, keys)

			// The actual, estimated, and wanted sizes must agree to within 2% of the original size.
			want := before
			if test.helps {
				want = target
			}
			spread := max(after, estimate, want) - min(after, estimate, want)
			if tolerance := before / 50; spread > tolerance {
				t.Errorf("the size went from %d to %d bytes with an estimate of %d, want %d",
					before, after, estimate, want)
			}
			if len(survey.records) > maxRecords {
				t.Errorf("the survey keeps %d records", len(survey.records))
			}
		})
	}
}

// TestOldest selects from 100 events that take up two pages each. They have revisions 1 through 10, with ten
// events per revision.
func TestOldest(t *testing.T) {
	const size = 2 * defaultPageSize

	for name, test := range map[string]struct {
		needed  int64 // events to delete in order to reach the target size
		maxKeys int64
		want    int64 // number of selected events
		newest  int64 // highest selected revision
	}{
		"as many as needed":        {needed: 34, maxKeys: 100, want: 34, newest: 4},
		"max_keys":                 {needed: 34, maxKeys: 12, want: 12, newest: 2},
		"max_keys is used up":      {needed: 34},
		"fewer events than needed": {needed: 300, maxKeys: 500, want: 100, newest: 10},
	} {
		var keys []etcd.KeyValue
		// The database holds the 100 events plus overhead the size of one more.
		survey := NewSurvey(101 * size)
		for i := range int64(100) {
			// The headers fit into the 100 bytes that each event leaves free.
			keys = append(keys, etcd.KeyValue{ModRevision: 10 - i%10, Size: size - 100})
			survey.Add(keys[i], Deletable)
		}
		selection, _ := survey.Oldest((101-test.needed)*size, test.maxKeys)

		var count, newest int64
		for _, kv := range keys {
			if selection.Wants(kv) {
				selection.Take(kv)
				count++
				newest = max(newest, kv.ModRevision)
			}
		}

		if count != test.want || newest != test.newest {
			t.Errorf("%s: selected %d keys up to revision %d, want %d up to %d",
				name, count, newest, test.want, test.newest)
		}
	}
}
