// SPDX-License-Identifier: Apache-2.0

package top

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	maxNames      = 10_000 // per table
	maxNameLength = 256    // in bytes
	maxTouches    = 5      // entries in Row.TopTargets
	maxNotes      = 10     // per summary
)

// The indexes of the tables in a Summary.
const (
	byWriter = iota
	byResource
	byNamespace
	byKey
	byKeyBytes
	byEventReason
	byEventObject
)

// tally counts the changes that a watch delivers.
type tally struct {
	Summary // without Seconds and Tables

	started      time.Time
	nextRevision int64 // the first revision that has not been counted
	tables       []*tableCounter
	touches      *tableCounter // writes by writer and target; see addTouch
}

// newTally returns a tally that counts the changes after the given revision.
func newTally(revision int64) *tally {
	return &tally{
		started:      time.Now(),
		nextRevision: revision + 1,
		touches:      newTableCounter("", mostWritesFirst),
		tables: []*tableCounter{
			byWriter:      newTableCounter("writer", mostWritesFirst),
			byResource:    newTableCounter("resource", mostWritesFirst),
			byNamespace:   newTableCounter("namespace", mostWritesFirst),
			byKey:         newTableCounter("key", mostWritesFirst),
			byKeyBytes:    newTableCounter("key by bytes", mostBytesFirst),
			byEventReason: newTableCounter("event reason", mostWritesFirst),
			byEventObject: newTableCounter("event object", mostWritesFirst),
		},
	}
}

// skipTo resumes counting after the given revision and adds a note that a compaction caused the gap.
func (t *tally) skipTo(revision int64) {
	t.notef("skipped revisions %d to %d because a compaction overtook the watch", t.nextRevision, revision)
	t.nextRevision = max(t.nextRevision, revision+1)
}

// notef adds a timestamped note to the summary. Only the last maxNotes notes are kept.
func (t *tally) notef(format string, args ...any) {
	timestamp := time.Now().Format(time.TimeOnly)
	t.Notes = append(t.Notes, timestamp+" "+fmt.Sprintf(format, args...))
	if len(t.Notes) > maxNotes {
		t.Notes = t.Notes[1:]
	}
}

// add counts a batch of changes until ctx is canceled.
func (t *tally) add(ctx context.Context, batch etcd.WatchBatch) {
	t.ReceivedBytes += batch.Bytes

	for _, kv := range batch.Keys {
		if ctx.Err() != nil {
			return
		}

		t.addChange(kv)
		// A large transaction arrives in fragments. If the watch fails between two fragments, the rest of
		// the transaction is not counted.
		t.nextRevision = max(t.nextRevision, kv.ModRevision+1)
	}
}

// addChange counts one put or delete.
func (t *tally) addChange(kv etcd.KeyValue) {
	write := kubernetes.AttributeWrite(kubernetes.Change{
		Value:    kv.Value,
		Previous: kv.Previous,
		Created:  kv.Created,
		Deleted:  kv.Deleted,
	})
	key := kubernetes.ParseKey(string(kv.Key))
	writer := writerName(write, key)
	count := countOf(kv, write)

	t.Total.add(count)
	if write.UnknownReason == kubernetes.Encrypted {
		t.Encrypted++
	}

	t.addTouch(writer, key, write.Subresource)
	t.tables[byWriter].add(writer, count)
	t.tables[byResource].add(key.Resource, count)
	t.tables[byNamespace].add(key.Namespace, count)
	t.tables[byKey].add(string(kv.Key), count)
	t.tables[byKeyBytes].add(string(kv.Key), count)

	if kv.Deleted || !kubernetes.MayBeEventKey(string(kv.Key)) {
		return
	}
	if event, err := kubernetes.DecodeEvent(kv.Value); err == nil {
		object := event.InvolvedObject
		t.tables[byEventReason].add(event.Type+" "+event.Reason, count)
		t.tables[byEventObject].add(path.Join(object.Kind, object.Namespace, object.Name), count)
	}
}

// countOf returns the Count for a single change.
func countOf(kv etcd.KeyValue, write kubernetes.Write) Count {
	count := Count{Writes: 1}
	if kv.Deleted {
		count.Deleted = 1
	} else {
		count.Bytes = len(kv.Key) + len(kv.Value)
	}

	if kv.Created {
		count.Created = 1
	}
	if write.Unchanged {
		count.Unchanged = 1
	}
	return count
}

// writerName returns the name under which a write appears in the writer table.
func writerName(w kubernetes.Write, key kubernetes.Key) string {
	switch w.UnknownReason {
	case "":
		return w.Writer
	case kubernetes.Encrypted:
		return fmt.Sprintf("(unknown: %s %s)", w.UnknownReason, key.Resource)
	default:
		return fmt.Sprintf("(unknown: %s)", w.UnknownReason)
	}
}

// addTouch records what a writer wrote to, such as "pods/status in default".
func (t *tally) addTouch(writer string, key kubernetes.Key, subresource string) {
	target := key.Resource
	if subresource != "" {
		target += "/" + subresource
	}
	if key.Namespace != "" {
		target += " in " + key.Namespace
	}

	t.touches.add(writer+"\x00"+target, Count{Writes: 1})
}

// topTargets returns the targets that a writer wrote to most often. touches holds the sorted rows of tally.touches.
func topTargets(writer string, touches []Row) []string {
	var targets []string
	for _, row := range touches {
		if target, ok := strings.CutPrefix(row.Name, writer+"\x00"); ok && len(targets) < maxTouches {
			targets = append(targets, target)
		}
	}
	return targets
}

// summary returns the counts so far, with at most maxRows rows in each table.
func (t *tally) summary(maxRows int) Summary {
	s := t.Summary
	s.Seconds = time.Since(t.started).Seconds()

	for _, table := range t.tables {
		rows := table.sortedRows()
		rows = rows[:min(maxRows, len(rows))]
		s.Tables = append(s.Tables, Table{By: table.by, Rows: rows, Partial: table.partial})
	}

	writers := s.Tables[byWriter].Rows
	touches := t.touches.sortedRows()
	for i := range writers {
		writers[i].TopTargets = topTargets(writers[i].Name, touches)
	}
	return s
}

// tableCounter counts the writes for one Table in a limited amount of memory.
type tableCounter struct {
	by      string
	compare func(a, b Row) int
	counts  map[string]*Count // by name
	partial bool
}

func newTableCounter(by string, compare func(a, b Row) int) *tableCounter {
	return &tableCounter{by: by, compare: compare, counts: map[string]*Count{}}
}

// add counts a change. When the table is full, add drops the half of the rows with the lowest counts so that
// a frequently written key is not lost among many new keys.
func (t *tableCounter) add(name string, count Count) {
	name = cmp.Or(truncate(name), "(none)")

	if t.counts[name] == nil {
		if len(t.counts) >= maxNames {
			t.partial = true
			for _, row := range t.sortedRows()[maxNames/2:] {
				delete(t.counts, row.Name)
			}
		}
		t.counts[name] = &Count{}
	}

	t.counts[name].add(count)
}

func (t *tableCounter) sortedRows() []Row {
	rows := make([]Row, 0, len(t.counts))
	for name, count := range t.counts {
		rows = append(rows, Row{Name: name, Count: *count})
	}

	slices.SortFunc(rows, t.compare)
	return rows
}

func mostWritesFirst(a, b Row) int {
	return cmp.Or(b.Writes-a.Writes, b.Bytes-a.Bytes, cmp.Compare(a.Name, b.Name))
}

func mostBytesFirst(a, b Row) int {
	return cmp.Or(b.Bytes-a.Bytes, mostWritesFirst(a, b))
}

// truncate copies at most maxNameLength bytes of name. Copying keeps a table from holding a large key or
// value in memory. A truncated name, which may stand for several names, ends with "...".
func truncate(name string) string {
	if len(name) > maxNameLength {
		return name[:maxNameLength] + "..."
	}
	return strings.Clone(name)
}
