// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// sendFunc delivers a batch of changes to a watch.
type sendFunc = func(etcd.WatchBatch) error

// fakeMember implements client. Each watch calls onWatch, if it is set, and then stays silent.
type fakeMember struct {
	onWatch func(from int64, send sendFunc) error

	mu        sync.Mutex
	status    etcd.Status
	statusErr error
}

func (m *fakeMember) Status(context.Context) (etcd.Status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.status, m.statusErr
}

func (m *fakeMember) Watch(ctx context.Context, _ etcd.Span, from int64, send sendFunc) error {
	if m.onWatch != nil {
		if err := m.onWatch(from, send); err != nil {
			return err
		}
	}

	<-ctx.Done()
	return ctx.Err()
}

// changeLater calls change after one second, by which time the member is being watched.
func (m *fakeMember) changeLater(change func()) {
	time.AfterFunc(time.Second, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		change()
	})
}

func newFakeMember() *fakeMember { return &fakeMember{status: etcd.Status{Leader: 1, Revision: 100}} }

// watch watches the member from revision 101 for 30 seconds.
func (m *fakeMember) watch(t *testing.T, prefix string) (Summary, error) {
	defer synctest.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	counts := newTally(100)
	err := watchMember(ctx, member{client: m}, prefix, counts)
	return counts.summary(10), err
}

// put returns a batch that writes the keys at consecutive revisions.
func put(from int64, keys ...string) etcd.WatchBatch {
	batch := etcd.WatchBatch{Bytes: 1000}
	for i, key := range keys {
		batch.Keys = append(batch.Keys, etcd.KeyValue{Key: []byte(key), ModRevision: from + int64(i)})
	}
	return batch
}

func hasNote(s Summary, text string) bool {
	return slices.ContainsFunc(s.Notes, func(note string) bool { return strings.Contains(note, text) })
}

// TestSilentFailure verifies that a watch fails if its member hangs or is partitioned.
func TestSilentFailure(t *testing.T) {
	for want, fail := range map[string]func(*fakeMember){
		"no response":              func(m *fakeMember) { m.statusErr = errors.New("no response") },
		"the member has no leader": func(m *fakeMember) { m.status.Leader = 0 },
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newFakeMember()
			m.changeLater(func() { fail(m) })

			if _, err := m.watch(t, ""); err == nil || err.Error() != want {
				t.Errorf("got error %v, want %q", err, want)
			}
		})
	}
}

// TestMaxBytes sends 100 MiB per second, so the watch must reach the 1 GiB limit with the eleventh batch.
func TestMaxBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newFakeMember()
		m.onWatch = func(from int64, send sendFunc) error {
			for {
				time.Sleep(time.Second)
				batch := put(from, "/a/b")
				batch.Bytes = 100 << 20
				if err := send(batch); err != nil {
					return err
				}
			}
		}

		started := time.Now()
		summary, err := m.watch(t, "")
		if err != nil {
			t.Fatal(err)
		}

		if elapsed := time.Since(started); elapsed != 11*time.Second {
			t.Errorf("the watch stopped after %s, want 11s", elapsed)
		}
		if !hasNote(summary, "stopped early after receiving 1024 MiB") {
			t.Errorf("the notes do not mention the limit: %q", summary.Notes)
		}
		time.Sleep(time.Second) // let the fake notice that the watch has ended
	})
}

// TestManyKeys verifies that a frequently written key is not lost among many keys that are written once.
func TestManyKeys(t *testing.T) {
	const hotKey = "/registry/leases/a/b"

	counts := newTally(0)
	for i := range 3 * maxNames {
		counts.add(t.Context(), put(1, fmt.Sprintf("/registry/pods/a/%d", i), hotKey))
	}

	summary := counts.summary(10)
	if summary.Total.Writes != 6*maxNames {
		t.Errorf("got %d writes, want %d", summary.Total.Writes, 6*maxNames)
	}
	keys := summary.Tables[byKey]
	if !keys.Partial || len(keys.Rows) != 10 {
		t.Fatalf("got %+v, want a partial table with 10 rows", keys)
	}
	if first := keys.Rows[0]; first.Name != hotKey || first.Writes != 3*maxNames {
		t.Errorf("the first row is %+v, want %d writes to %s", first, 3*maxNames, hotKey)
	}
}

// TestLaggingWatch verifies that a note is added if changes arrive late, unless the watch has a prefix. In that
// case, the missing revisions may belong to other keys.
func TestLaggingWatch(t *testing.T) {
	for prefix, wantNote := range map[string]bool{"": true, "/registry/": false} {
		synctest.Test(t, func(t *testing.T) {
			m := newFakeMember()
			m.changeLater(func() { m.status.Revision = 200 })

			summary, err := m.watch(t, prefix)
			if err != nil || hasNote(summary, "the reported rates are too low") != wantNote {
				t.Errorf("prefix %q: got error %v and notes %q", prefix, err, summary.Notes)
			}
		})
	}
}

// TestRates verifies that a rate of one write per second is measured exactly, despite an early stop.
func TestRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newFakeMember()
		m.onWatch = func(from int64, send sendFunc) error {
			for revision := from; ; revision++ {
				if revision > m.status.Revision { // past revisions arrive without delay
					time.Sleep(time.Second)
				}

				batch := put(revision, "/registry/pods/a/b")
				batch.Bytes = maxReceivedBytes / 4 // stop the watch after four writes
				if err := send(batch); err != nil {
					return err
				}
			}
		}

		s, err := m.watch(t, "")
		if err != nil || s.Total.Writes != 4 || s.Seconds != 4 {
			t.Errorf("got %+v and error %v, want four writes in four seconds", s, err)
		}
		time.Sleep(time.Second) // let the fake notice that the watch has ended
	})
}

// TestStopWithinBatch verifies that the rest of a batch does not delay the end of the command.
func TestStopWithinBatch(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	counts := newTally(0)
	counts.add(ctx, put(1, "/a", "/b"))
	if counts.Total.Writes > 0 {
		t.Errorf("counted %d writes after the end", counts.Total.Writes)
	}
}
