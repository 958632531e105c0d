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
	url     string
	onWatch func(from int64, send sendFunc) error
	watches []int64 // the start revision of each watch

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
	m.watches = append(m.watches, from)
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

// fakeCluster has two members at revision 100. The first one is chosen as long as it is usable.
type fakeCluster struct {
	follower *fakeMember
	other    *fakeMember
}

func newFakeCluster() fakeCluster {
	status := etcd.Status{Leader: 1, Revision: 100}
	return fakeCluster{
		follower: &fakeMember{url: "http://b", status: status},
		other:    &fakeMember{url: "http://c", status: status},
	}
}

func (c fakeCluster) choose(ctx context.Context) (member, error) {
	first := member{url: c.follower.url, client: c.follower}
	if _, err := first.revision(ctx); err == nil {
		return first, nil
	}
	return member{url: c.other.url, client: c.other}, nil
}

// watch watches the cluster for 30 seconds and returns a summary with 10 rows per table.
func (c fakeCluster) watch(t *testing.T, prefix string) (Summary, error) {
	defer synctest.Wait()
	return watch(t.Context(), c.choose, Options{Prefix: prefix, Duration: 30 * time.Second, Rows: 10})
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

// TestFailover verifies that a failed watch resumes at the same revision on another member.
func TestFailover(t *testing.T) {
	tests := map[string]struct {
		fail     func(*fakeMember)
		wantNote string
	}{
		"silent member": {
			fail: func(m *fakeMember) {
				m.changeLater(func() { m.statusErr = errors.New("no response") })
			},
			wantNote: "http://b: no response",
		},
		"partitioned": {
			fail: func(m *fakeMember) {
				m.changeLater(func() { m.status.Leader = 0 })
			},
			wantNote: "http://b: the member has no leader",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newFakeCluster()
				test.fail(c.follower)
				c.other.onWatch = func(from int64, send sendFunc) error { return send(put(from, "/registry/pods/a/b")) }

				summary, err := c.watch(t, "")
				if err != nil {
					t.Fatal(err)
				}

				if !hasNote(summary, test.wantNote) {
					t.Errorf("got notes %q, want %q", summary.Notes, test.wantNote)
				}
				if summary.Endpoint != c.other.url || !slices.Equal(c.other.watches, []int64{101}) {
					t.Errorf("watched %s from %v, want the other follower from 101", summary.Endpoint, c.other.watches)
				}
			})
		})
	}
}

// TestCompactedWhileDisconnected verifies that the watch skips compacted revisions and says so in a note.
func TestCompactedWhileDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster()
		c.follower.onWatch = func(from int64, send sendFunc) error {
			_ = send(put(from, "/a/b"))
			if from == 101 { // only the first watch fails
				c.follower.status.Revision = 900
				return fmt.Errorf("Watch: %w", etcd.ErrCompacted)
			}
			return nil
		}

		summary, err := c.watch(t, "")
		if err != nil {
			t.Fatal(err)
		}

		if !hasNote(summary, "skipped revisions 102 to 900") {
			t.Errorf("the notes do not mention the compacted revisions: %q", summary.Notes)
		}
		if want := []int64{101, 901}; !slices.Equal(c.follower.watches, want) {
			t.Errorf("watched from revisions %v, want %v", c.follower.watches, want)
		}
	})
}

// TestAllMembersLost verifies that the command fails if every member does, but still prints the earlier counts.
func TestAllMembersLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster()
		c.follower.onWatch = func(from int64, send sendFunc) error {
			_ = send(put(from, "/a/b"))
			for _, m := range []*fakeMember{c.follower, c.other} {
				m.statusErr = errors.New("connection refused")
			}
			return errors.New("connection reset")
		}

		var out strings.Builder
		err := run(t.Context(), c.choose, Options{Duration: 30 * time.Second, Rows: 10}, &out)
		if err == nil || !strings.Contains(err.Error(), "connection refused") {
			t.Errorf("got error %v, want connection refused", err)
		}
		if text := out.String(); !strings.Contains(text, "/a/b") || !strings.Contains(text, "connection reset") {
			t.Errorf("want the write from before the failure, and a note:\n%s", text)
		}
	})
}

// TestMaxBytes sends 100 MiB per second, so the watch must reach the 1 GiB limit with the eleventh batch.
func TestMaxBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster()
		c.follower.onWatch = func(from int64, send sendFunc) error {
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
		summary, err := c.watch(t, "")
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
			c := newFakeCluster()
			c.follower.changeLater(func() { c.follower.status.Revision = 200 })

			summary, err := c.watch(t, prefix)
			if err != nil || hasNote(summary, "the reported rates are too low") != wantNote {
				t.Errorf("prefix %q: got error %v and notes %q", prefix, err, summary.Notes)
			}
		})
	}
}

// TestRates verifies that a rate of one write per second is measured exactly, despite a slow start and an
// early stop.
func TestRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newFakeCluster().follower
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
		choose := func(context.Context) (member, error) {
			time.Sleep(statusTimeout) // another member hangs
			m.status.Revision += 3    // one write for each second of waiting
			return member{client: m}, nil
		}

		s, err := watch(t.Context(), choose, Options{Duration: 10 * time.Second})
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
