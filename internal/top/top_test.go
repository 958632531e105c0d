// SPDX-License-Identifier: Apache-2.0

package top

import (
	"bytes"
	"context"
	"encoding/json"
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

// fakeMember answers every Status with status or down. Each watch calls watch, if there is
// one, and is then silent.
type fakeMember struct {
	mu      sync.Mutex
	status  etcd.Status
	down    error
	watch   func(from int64, f func(etcd.WatchBatch) error) error
	watches []int64 // the revisions that they started from
}

func (m *fakeMember) Status(context.Context) (etcd.Status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status, m.down
}

// change changes the member while it is being watched.
func (m *fakeMember) change(f func()) {
	time.AfterFunc(time.Second, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		f()
	})
}

func (m *fakeMember) Watch(ctx context.Context, _ etcd.Span, from int64, f func(etcd.WatchBatch) error) error {
	m.watches = append(m.watches, from)
	if m.watch != nil {
		if err := m.watch(from, f); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

// cluster has a leader and two followers at revision 100. The first follower is watched.
type cluster struct{ leader, follower, other *fakeMember }

func newCluster() cluster {
	member := func(id uint64) *fakeMember {
		return &fakeMember{status: etcd.Status{MemberID: id, Leader: 1, RaftAppliedIndex: 5000, Revision: 100}}
	}
	return cluster{member(1), member(2), member(3)}
}

func (c cluster) run(t *testing.T, o Options) (string, error) {
	t.Helper()
	var out bytes.Buffer
	o.For, o.Rows = 30*time.Second, 10
	err := run(t.Context(), &watcher{prefix: o.Prefix, observe: func(ctx context.Context) []member {
		var all []member
		for i, m := range []*fakeMember{c.leader, c.follower, c.other} {
			status, err := m.Status(ctx)
			all = append(all, member{etcd.Answers{Endpoint: etcd.Endpoint{URL: "http://" + "abc"[i:i+1]}, Status: status, StatusErr: err}, m})
		}
		return all
	}}, o, &out)
	return out.String(), err
}

func put(from int64, keys ...string) etcd.WatchBatch {
	b := etcd.WatchBatch{Bytes: 1000}
	for i, key := range keys {
		b.Keys = append(b.Keys, etcd.KeyValue{Key: []byte(key), ModRevision: from + int64(i)})
	}
	return b
}

func TestFailover(t *testing.T) {
	for name, test := range map[string]struct {
		fail func(*fakeMember)
		want string
	}{
		"connection lost": {func(m *fakeMember) {
			m.watch = func(int64, func(etcd.WatchBatch) error) error { return errors.New("connection reset") }
		}, "connection reset"},
		"silent member": {func(m *fakeMember) { m.change(func() { m.down = errors.New("no answer") }) }, "no answer"},
		"partitioned":   {func(m *fakeMember) { m.change(func() { m.status.Leader = 0 }) }, "the member has no leader"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster()
				test.fail(c.follower)
				c.other.watch = func(from int64, f func(etcd.WatchBatch) error) error { return f(put(from, "/registry/pods/a/b")) }
				text, err := c.run(t, Options{})
				if err != nil || !strings.Contains(text, "http://b: "+test.want) || !strings.Contains(text, "watching http://c") {
					t.Errorf("%v:\n%s", err, text)
				}
				if !slices.Equal(c.other.watches, []int64{101}) || c.leader.watches != nil {
					t.Errorf("watches from %v, of the leader from %v", c.other.watches, c.leader.watches)
				}
			})
		})
	}
}

func TestCompactedWhileDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.follower.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			_ = f(put(from, "/a/b"))
			if from == 101 {
				c.follower.status.Revision = 900
				return fmt.Errorf("Watch: %w", etcd.ErrCompacted)
			}
			return nil
		}
		text, err := c.run(t, Options{})
		if err != nil || !strings.Contains(text, "revisions 102 to 900 were compacted") || !slices.Equal(c.follower.watches, []int64{101, 901}) {
			t.Errorf("%v, watches from %v:\n%s", err, c.follower.watches, text)
		}
	})
}

func TestAllMembersLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.follower.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			_ = f(put(from, "/a/b"))
			for _, m := range []*fakeMember{c.leader, c.follower, c.other} {
				m.down = errors.New("connection refused")
			}
			return errors.New("connection reset")
		}
		text, err := c.run(t, Options{})
		if err == nil || !strings.Contains(err.Error(), "connection refused") || !strings.Contains(text, "/a/b") {
			t.Errorf("%v:\n%s", err, text)
		}
	})
}

func TestMaxBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := newCluster(), time.Now()
		c.follower.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			for {
				time.Sleep(time.Second)
				b := put(from, "/a/b")
				b.Bytes = 100 << 20
				if err := f(b); err != nil {
					return err
				}
			}
		}
		text, err := c.run(t, Options{})
		if err != nil || time.Since(began) != 11*time.Second || !strings.Contains(text, "stopped after 1024 MiB") {
			t.Errorf("%v after %v:\n%s", err, time.Since(began), text)
		}
	})
}

// TestManyKeys writes a key again and again among many that are written once.
func TestManyKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.follower.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			for i := range 100_000 {
				if err := f(put(from, fmt.Sprintf("/registry/pods/a/%d", i), "/registry/leases/a/b")); err != nil {
					return err
				}
			}
			return nil
		}
		text, err := c.run(t, Options{Output: "json"})
		var r Report
		if err := errors.Join(err, json.Unmarshal([]byte(text), &r)); err != nil {
			t.Fatal(err)
		}
		keys := r.Tables[byKey]
		if r.Total.Writes != 200_000 || !keys.Partial || len(keys.Rows) != 10 || keys.Rows[0].Name != "/registry/leases/a/b" || keys.Rows[0].Writes != 100_000 {
			t.Errorf("%d writes, keys %+v", r.Total.Writes, keys)
		}
	})
}

// TestTerminal shows that keys cannot send commands to the terminal, and that the live
// tables fit its size.
func TestTerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const columns, height = 60, 12
		c := newCluster()
		c.follower.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			return f(put(from, "/registry/\x1b[2J\x1b]0;title\a\u202e\xff\u4e2d\n/"+strings.Repeat("long", 100)))
		}
		text, err := c.run(t, Options{TerminalSize: func() (int, int) { return columns, height }})
		live, final, found := strings.Cut(text, normalScreen)
		if err != nil || !found {
			t.Fatalf("%v: %q", err, text)
		}
		frames := strings.Split(strings.NewReplacer(alternateScreen, "", clearLine, "", clearBelow, "").Replace(live), home)
		if len(frames) < 30 {
			t.Errorf("%d frames in 30 s", len(frames))
		}
		for _, frame := range frames {
			lines := strings.Split(frame, "\r\n")
			if len(lines) >= height {
				t.Errorf("%d lines", len(lines))
			}
			for _, line := range lines {
				if len(line) > columns || strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r > '~' }) {
					t.Errorf("line %q", line)
				}
			}
		}
		if strings.ContainsFunc(final, func(r rune) bool { return r != '\n' && (r < ' ' || r > '~') }) {
			t.Errorf("final tables %q", final)
		}
	})
}

// TestBehind shows that top says so if changes arrive late, but not if they may be those of other keys.
func TestBehind(t *testing.T) {
	for prefix, want := range map[string]bool{"": true, "/registry/": false} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster()
			c.follower.change(func() { c.follower.status.Revision = 200 })

			text, err := c.run(t, Options{Prefix: prefix})
			if err != nil || strings.Contains(text, "the rates are too low") != want {
				t.Errorf("prefix %q: %v:\n%s", prefix, err, text)
			}
		})
	}
}

// TestRates writes once per second. Neither a slow start nor an early end may change that rate.
func TestRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newCluster().follower
		m.watch = func(from int64, f func(etcd.WatchBatch) error) error {
			for revision := from; ; revision++ {
				if revision > m.status.Revision {
					time.Sleep(time.Second)
				}
				b := put(revision, "/registry/pods/a/b")
				b.Bytes = maxBytes / 4
				if err := f(b); err != nil {
					return err
				}
			}
		}
		observe := func(context.Context) []member {
			all := []member{{etcd.Answers{Status: m.status}, m}}
			time.Sleep(statusTimeout) // another member hangs
			m.status.Revision += 3
			return all
		}

		rates, err := writers(t.Context(), &watcher{observe: observe}, 10*time.Second)
		if err != nil || len(rates) != 1 || rates[0].PerSecond != 1 {
			t.Errorf("%+v (%v), want one write per second", rates, err)
		}
	})
}
