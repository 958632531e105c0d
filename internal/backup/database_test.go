// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcdops/etcdops/internal/etcd"
)

// TestBitFlips flips each bit in the header and first two elements of every page except the meta pages.
// After each flip, either the contents must be unchanged or the file must be reported as damaged.
func TestBitFlips(t *testing.T) {
	var records []record
	for revision := range uint64(200) {
		records = append(records, record{revision: revision + 2, key: fmt.Sprint("/app/", revision), version: 1})
	}

	file := buildSnapshot(t, records, 0, 0)
	want, err := readContents(bytes.NewReader(file))
	must(t, err)

	invalid := 0
	for start := metaPages * os.Getpagesize(); start+sha256.Size < len(file); start += os.Getpagesize() {
		for bit := range 8 * (headerSize + 2*elementSize) {
			file[start+bit/8] ^= 1 << (bit % 8)
			got, err := readContents(bytes.NewReader(file))
			file[start+bit/8] ^= 1 << (bit % 8)

			p, isProblem := errors.AsType[*Problem](err)
			switch {
			case isProblem && p.Reason == ReasonDamaged:
				invalid++
			case err != nil:
				t.Fatalf("bit %d of the page at %d: %v", bit, start, err)
			case got.Keys != want.Keys || got.Revision != want.Revision:
				t.Fatalf("bit %d of the page at %d: %d keys at revision %d", bit, start, got.Keys, got.Revision)
			}
		}
	}

	// Guard against a test that passes only because it flips unused bits.
	if invalid < 1000 {
		t.Errorf("only %d flips were detected", invalid)
	}
}

// TestPageCycle checks that a branch page that refers to itself is detected. bbolt would recurse until the
// process crashed.
func TestPageCycle(t *testing.T) {
	file := etcdSnapshot(t)
	const firstChildOffset = headerSize + 8 // the child page ID follows the key's offset and size

	for start := 0; start+snapshotPageSize <= len(file); start += snapshotPageSize {
		if p := page(file[start:]); p.flags() == branchPage && p.id() == uint64(start/snapshotPageSize) {
			binary.LittleEndian.PutUint64(p[firstChildOffset:], p.id())
		}
	}

	if _, err := readContents(bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), "is used twice") {
		t.Errorf("got %v, want an error about a page that is used twice", err)
	}
}

// TestIntactTrees checks that databases written by bbolt pass our checks after random writes and deletes.
func TestIntactTrees(t *testing.T) {
	for seed := range uint64(4) {
		random := rand.New(rand.NewPCG(seed, 0))
		db := openBolt(t, &bolt.Options{NoSync: true, NoFreelistSync: seed%2 == 0})

		for round := range 60 {
			must(t, db.Update(func(tx *bolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists([]byte("other"))
				must(t, err)
				b.FillPercent = random.Float64()

				// Write or delete a random run of keys. Two out of three rounds delete so that pages get merged.
				first := random.IntN(3000)
				for i := range random.IntN(1500) {
					key := fmt.Appendf(nil, "%0100d", first+i)
					if round%3 == 0 {
						size := 1 << random.IntN(14) / (1 + i%7) // up to 8 KiB, so some values need overflow pages
						must(t, b.Put(key, make([]byte, size)))
					} else {
						must(t, b.Delete(key))
					}
				}
				return nil
			}))

			if _, err := readContents(bytes.NewReader(snapshotOf(t, db))); err != nil {
				t.Fatalf("seed %d, round %d: %v", seed, round, err)
			}
		}
	}
}

// TestEntries covers entries that make etcd panic or refuse to start, and similar entries that are valid.
func TestEntries(t *testing.T) {
	type entries map[string]string // values by BUCKET/KEY
	const term = "12345678"        // any 8 bytes
	largeValue := strings.Repeat("x", 10<<20+512<<10)

	tests := map[string]struct {
		entries entries
		problem string // part of the expected error, or empty if the entries are valid
	}{
		"etcd 3.4": {
			entries: entries{"cluster/clusterVersion": "3.4.0"},
		},
		"upgrade to 3.5": {
			entries: entries{"cluster/clusterVersion": "3.4.0", "meta/term": term},
		},
		"upgrade to 3.6": {
			entries: entries{"cluster/clusterVersion": "3.6.0", "meta/term": term},
		},
		"upgrade to 3.7": {
			entries: entries{"cluster/clusterVersion": "3.7.0", "meta/storageVersion": "3.6.0", "meta/term": term},
		},
		"first seconds of a 3.7 cluster": {
			entries: entries{"cluster/clusterVersion": "3.7.0", "meta/term": term},
		},
		"downgrade": {
			entries: entries{
				"cluster/clusterVersion": "3.6.0",
				"meta/storageVersion":    "3.7.0",
				"cluster/downgrade":      `{"enabled": true, "target-version": "3.6.0"}`,
			},
		},
		"unknown lease field": {
			entries: entries{"lease/\x00\x00\x00\x00\x00\x00\x00\x07": "\x08\x07\x22\x01x"},
		},

		"values of --max-request-bytes=10MiB in one page": {
			entries: entries{"other/a": largeValue, "other/b": largeValue, "other/c": largeValue, "other/d": largeValue},
		},
		"longest key": {
			entries: entries{"other/" + strings.Repeat("k", bolt.MaxKeySize): ""},
		},

		"role that would take gigabytes": {
			entries: entries{"authRoles/a": "\x0a\x01a" + strings.Repeat("\x12\x00", 10<<20)},
			problem: "larger than",
		},
		"cluster version too high": {
			entries: entries{"cluster/clusterVersion": "7.6.0", "meta/storageVersion": "3.6.0", "meta/term": term},
			problem: "contradicts",
		},
		"storage version too high": {
			entries: entries{"cluster/clusterVersion": "3.6.0", "meta/storageVersion": "3.7.0"},
			problem: "contradicts",
		},
		"malformed cluster version": {
			entries: entries{"cluster/clusterVersion": "3,6.0"},
			problem: "clusterVersion is malformed",
		},
		"downgrade without a target": {
			entries: entries{"cluster/downgrade": `{"enabled": true}`},
			problem: "downgrade is malformed",
		},
		"truncated consistent index": {
			entries: entries{"meta/consistent_index": "1"},
			problem: "consistent_index is malformed",
		},
		"malformed raft configuration": {
			entries: entries{"meta/confState": `{"voters": [1.5]}`},
			problem: "confState is malformed",
		},
		"member ID differs from its key": {
			entries: entries{"members/a": `{"id": 11}`},
			problem: "a member is malformed",
		},
		"malformed ID of a removed member": {
			entries: entries{"members_removed/x": "removed"},
			problem: "a member ID",
		},
		"malformed alarm": {
			entries: entries{"alarm/\x0a\x00": ""},
			problem: "an alarm",
		},
		"TTL with the wrong type": {
			entries: entries{"lease/\x00\x00\x00\x00\x00\x00\x00\x07": "\x08\x07\x12\x00"},
			problem: "a lease",
		},
		"password with the wrong type": {
			entries: entries{"authUsers/a": "\x0a\x01a\x10\x01"},
			problem: "a user",
		},
		"permission with the wrong type": {
			entries: entries{"authRoles/a": "\x0a\x01a\x12\x02\x10\x01"},
			problem: "a role",
		},
		"authentication without a root user": {
			entries: entries{"auth/authEnabled": "\x01"},
			problem: "no root user",
		},
		"invalid record name": {
			entries: entries{"key/12345678-12345678": ""},
			problem: "not a revision",
		},
		"record with the wrong revision": {
			entries: entries{"key/12345678_12345678": "\x0a\x01a\x18\x02"},
			problem: "is malformed",
		},
	}

	for name, test := range tests {
		db := openBolt(t, nil)
		must(t, db.Update(func(tx *bolt.Tx) error {
			for path, value := range test.entries {
				bucket, key, _ := strings.Cut(path, "/")
				b, err := tx.CreateBucketIfNotExists([]byte(bucket))
				must(t, err, b.Put([]byte(key), []byte(value)))
			}
			return nil
		}))

		_, err := readContents(bytes.NewReader(snapshotOf(t, db)))
		wantErr := test.problem != ""
		if (err != nil) != wantErr || !strings.Contains(fmt.Sprint(err), test.problem) {
			t.Errorf("%s: got %v, want %q", name, err, test.problem)
		}
	}
}

// TestHugeKey checks a page whose only key is larger than bbolt allows. The reader would keep copies of it.
func TestHugeKey(t *testing.T) {
	p := make(page, snapshotPageSize)
	binary.LittleEndian.PutUint16(p[8:], leafPage)
	binary.LittleEndian.PutUint16(p[10:], 1)                           // number of elements
	binary.LittleEndian.PutUint32(p[headerSize+4:], elementSize)       // offset of the key
	binary.LittleEndian.PutUint32(p[headerSize+8:], bolt.MaxKeySize+1) // size of the key

	if _, err := p.length(); err == nil {
		t.Error("the page was accepted")
	}
}

// TestLongMemberNames checks that a store does not keep names of any length in memory.
func TestLongMemberNames(t *testing.T) {
	long := etcd.Member{ID: 1, Name: strings.Repeat("x", 1<<20)}
	c, err := readContents(bytes.NewReader(buildSnapshot(t, nil, 0, 0, long, etcd.Member{ID: 2, Name: "short"})))
	must(t, err)

	if len(c.Members) != 1 || c.Members[0].Name != "short" {
		t.Errorf("got %d members, want only the one with the short name", len(c.Members))
	}
}

// FuzzContents checks that no content makes the reader panic.
func FuzzContents(f *testing.F) {
	f.Add(uint(2*snapshotPageSize+8), []byte{branchPage})  // the flags of page 2
	f.Add(uint(3*snapshotPageSize+10), []byte{0xff, 0xff}) // the element count of page 3

	f.Fuzz(func(t *testing.T, offset uint, data []byte) {
		file := etcdSnapshot(t)
		copy(file[offset%uint(len(file)):], data)
		_, _ = readContents(bytes.NewReader(file))
	})
}

// record is an entry in the key bucket.
type record struct {
	revision  uint64
	key       string
	version   uint64
	tombstone bool
}

// TestCountDuringCompaction checks the key count while a compaction has removed only some of the old records.
func TestCountDuringCompaction(t *testing.T) {
	all := []record{
		{revision: 2, key: "a", version: 1},
		{revision: 3, key: "b", version: 1},
		{revision: 4, key: "a", version: 2},
		{revision: 5, key: "b", tombstone: true},
		{revision: 6, key: "c", version: 1}, // the compaction revision
		{revision: 7, key: "b", version: 1},
		{revision: 8, key: "c", tombstone: true},
		{revision: 9, key: "a", version: 3},
	}
	const recordSize = 24 // a 17-byte revision and a 7-byte value

	// The compaction removes the first two records, which are outdated at revision 6.
	for removed := range 3 {
		for _, finished := range []uint64{0, 3} {
			c, err := contentsOf(t, all[removed:], finished, 6)
			if err != nil || c.Keys != 2 || c.Revision != 9 {
				t.Fatalf("without the first %d records: got %+v, %v; want 2 keys at revision 9", removed, c, err)
			}
			if total := c.Usage.Total(); total.Bytes-total.OldBytes != 2*recordSize {
				t.Errorf("without the first %d records: got usage %+v, want the bytes of 2 live records", removed, total)
			}
		}
	}

	compacted := slices.Concat(all[2:3], all[4:])
	c, err := contentsOf(t, compacted, 6, 6)
	if err != nil || c.Keys != 2 || c.CompactRevision != 6 {
		t.Errorf("after the compaction: got %+v, %v; want 2 keys and compact revision 6", c, err)
	}

	c, err = contentsOf(t, nil, 6, 6)
	if err != nil || c.Keys != 0 || c.Revision != 0 || c.StartRevision != 6 {
		t.Errorf("with all records compacted: got %+v, %v; want no keys and start revision 6", c, err)
	}
}

func contentsOf(t *testing.T, records []record, finished, scheduled uint64) (*Contents, error) {
	t.Helper()
	return readContents(bytes.NewReader(buildSnapshot(t, records, finished, scheduled)))
}

// openBolt returns a database with the buckets that etcd creates.
func openBolt(t *testing.T, options *bolt.Options) *bolt.DB {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, cmp.Or(options, &bolt.Options{NoSync: true}))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })

	must(t, db.Update(func(tx *bolt.Tx) error {
		for name := range strings.FieldsSeq("alarm auth authRoles authUsers cluster key lease members members_removed meta") {
			_, err := tx.CreateBucket([]byte(name))
			must(t, err)
		}
		return nil
	}))
	return db
}

// snapshotOf returns a copy of a database followed by its checksum.
func snapshotOf(t *testing.T, db *bolt.DB) []byte {
	t.Helper()
	var out bytes.Buffer
	must(t, db.View(func(tx *bolt.Tx) error {
		_, err := tx.WriteTo(&out)
		return err
	}))

	sum := sha256.Sum256(out.Bytes())
	return append(out.Bytes(), sum[:]...)
}

// buildSnapshot writes records and members with bbolt, as etcd does, and returns a snapshot. The finished
// and scheduled arguments are the revisions of the last finished and the last scheduled compaction.
func buildSnapshot(t *testing.T, records []record, finished, scheduled uint64, members ...etcd.Member) []byte {
	t.Helper()
	revisionKey := func(revision uint64) []byte {
		main := binary.BigEndian.AppendUint64(nil, revision)
		return binary.BigEndian.AppendUint64(append(main, '_'), 0)
	}

	db := openBolt(t, nil)
	must(t, db.Update(func(tx *bolt.Tx) error {
		meta := tx.Bucket([]byte("meta"))
		must(t, meta.Put([]byte("scheduledCompactRev"), revisionKey(scheduled)))
		if finished > 0 {
			must(t, meta.Put([]byte("finishedCompactRev"), revisionKey(finished)))
		}

		for _, m := range members {
			value, err := json.Marshal(map[string]any{"id": m.ID, "name": m.Name, "peerURLs": m.PeerURLs})
			must(t, err, tx.Bucket([]byte("members")).Put(fmt.Appendf(nil, "%x", m.ID), value))
		}

		for _, r := range records {
			// Encode an mvccpb.KeyValue with key (field 1), mod_revision (3), and version (4).
			value := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), r.key)
			value = protowire.AppendVarint(protowire.AppendTag(value, 3, protowire.VarintType), r.revision)
			value = protowire.AppendVarint(protowire.AppendTag(value, 4, protowire.VarintType), r.version)

			id := revisionKey(r.revision)
			if r.tombstone {
				id = append(id, 't')
			}
			must(t, tx.Bucket([]byte("key")).Put(id, value))
		}
		return nil
	}))
	return snapshotOf(t, db)
}
