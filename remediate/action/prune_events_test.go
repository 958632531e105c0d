// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes/kubernetestest"
	"github.com/etcdops/etcdops/remediate"
)

func pod(t *testing.T) []byte {
	t.Helper()
	raw, err := (&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	value, err := kubernetestest.Envelope("v1", "Pod", raw)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func wantKeys(t *testing.T, f *fake, want ...string) {
	t.Helper()
	slices.Sort(want)
	if got := slices.Sorted(maps.Keys(f.keys)); !slices.Equal(got, want) {
		t.Errorf("%d keys are left: %.1000q\nwant %.1000q", len(got), got, want)
	}
}

// TestPrune: only old events below the prefix are deleted.
func TestPrune(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		stays := []string{
			"/registry/pods/shop/web", "/registry/event", "/registry/eventsfoo/a/b", "/registry/events0",
			prefix + "ns-1/web.000301-pod", prefix + "ns-1/web.000601-encrypted", prefix + "ns-2/web.000902-renamed",
		}
		for i, key := range stays {
			f.put(key, [][]byte{pod(t), []byte("k8s:enc:x"), []byte(`{"kind":"Secret"}`)}[i%3])
		}
		f.event("ns-2", "web", time.Time{})
		f.put(stays[6], f.keys[prefix+"ns-2/web"].Value) // an event with another name
		delete(f.keys, prefix+"ns-2/web")
		f.flood(1500)
		f.event("ns-0", "new", time.Now().Add(-2*time.Hour)) // its own time does not count: the revision is new
		stays = append(stays, prefix+"ns-0/new")

		run := f.plan(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Planned, "1 step")
		if s := run.Steps[0]; s.Keys != 1500 || s.Reason != `delete 1500 events older than 30m0s below /registry/events/, 500 of them "BackOff" by "kubelet" in namespace "ns-0"` {
			t.Errorf("planned %d keys: %s", s.Keys, s.Reason)
		}
		run = f.run(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Succeeded, "1 step done; kept keys that are not events: 2, such as "+stays[5])
		wantKeys(t, f, stays...)
		if run.Pruned() != 1500 || run.Steps[0].Revision != f.revision {
			t.Errorf("pruned %d keys up to revision %d of %d", run.Pruned(), run.Steps[0].Revision, f.revision)
		}
		for _, span := range f.walks {
			if !strings.HasPrefix(string(span.From), prefix) || string(span.To) > "/registry/events0" {
				t.Errorf("read from %q to %q", span.From, span.To)
			}
		}

		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Refused, "encrypted at rest")
		delete(f.keys, prefix+"ns-1/web.000301-pod") // the encrypted value
		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.NothingToDo, "no key below /registry/events/ is known to be an event older than 30m")
	})
}

// TestPruneAfterStart: the age of keys that did not change since the program started is that in
// the event. Other keys are young.
func TestPruneAfterStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.event("shop", "old", time.Now().Add(-time.Hour))
		f.event("shop", "recent", time.Now().Add(-time.Minute))
		f.event("shop", "truncated", time.Now().Add(-29*time.Minute+800*time.Millisecond)) // Kubernetes stores whole seconds
		f.event("shop", "timeless", time.Time{})
		f.samples = f.samples[3:]
		time.Sleep(time.Minute + 700*time.Millisecond)
		f.event("shop", "later", time.Now().Add(-time.Hour))
		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Succeeded, "")
		wantKeys(t, f, prefix+"shop/later", prefix+"shop/recent", prefix+"shop/timeless", prefix+"shop/truncated")
	})
}

// TestPruneConcurrentWrite: a key that is written between the read and the delete stays.
func TestPruneConcurrentWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.flood(300)
		f.on = func(string) {
			f.on = nil
			f.event("ns-0", "web.000003", time.Now())
			f.event("ns-2", "web.000299", time.Now())
		}
		run := f.run(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Succeeded, "")
		wantKeys(t, f, prefix+"ns-0/web.000003", prefix+"ns-2/web.000299")
		if run.Pruned() != 298 {
			t.Errorf("pruned %d", run.Pruned())
		}
	})
}

// TestPruneLimits: no more keys than max_keys, and no faster than keys_per_second.
func TestPruneLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.flood(1200)
		p := policy(config.ActionPruneEvents)
		p.PruneEvents.MaxKeys, p.PruneEvents.KeysPerSecond = 777, 50
		start := time.Now()
		run := f.run(t, p)
		wantOutcome(t, run, remediate.Succeeded, "")
		if took := time.Since(start); len(f.keys) != 1200-777 || run.Pruned() != 777 || took < 15*time.Second || took > 17*time.Second {
			t.Errorf("%d keys are left after %s; pruned %d", len(f.keys), took, run.Pruned())
		}
	})
}

// encrypt encrypts all values, and keeps their revisions.
func (f *fake) encrypt() {
	for key, kv := range f.keys {
		kv.Value = []byte("k8s:enc:aescbc:v1:k:" + key)
		f.keys[key] = kv
	}
}

func TestPruneRefuses(t *testing.T) {
	for want, edit := range map[string]func(*fake){
		"keep: revisions have been recorded for 0s": func(f *fake) { f.samples = nil },
		"keep: the revision went back":              func(f *fake) { f.samples = []sample{{time.Time{}, 9999}} },
		"values: 30 values below":                   (*fake).encrypt,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake()
			f.flood(30)
			edit(f)
			wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Refused, want)
			wantCalls(t, f)
		})
	}
}

// TestPruneEncrypted: encrypted values are deleted by the age of their revision, if the policy
// accepts that, and only where there can be nothing but events.
func TestPruneEncrypted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.flood(100)
		f.put(prefix+"ns-1/recent", nil)
		f.put("/registry/secrets/events/token", nil)
		f.encrypt()
		p := policy(config.ActionPruneEvents)
		p.PruneEvents.AcceptOpaqueValues = true
		wantOutcome(t, f.run(t, p), remediate.Succeeded, "")
		wantKeys(t, f, prefix+"ns-1/recent", "/registry/secrets/events/token")

		started := newFake() // the process has just started, and does not know the age of any revision
		started.flood(100)
		started.encrypt()
		started.samples = []sample{{time.Now(), started.revision}}
		wantOutcome(t, started.run(t, p), remediate.Refused, "keep: revisions have been recorded for 0s")

		time.Sleep(time.Hour)
		p.PruneEvents.Prefix = "/registry/secrets/events/"
		wantOutcome(t, f.run(t, p), remediate.Refused, "values: ")
	})
}

// TestPruneInterrupted: the current transaction is completed and counted.
func TestPruneInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.flood(1000)
		ctx, stop := context.WithCancel(t.Context())
		f.on = func(string) {
			if len(f.calls) == 2 {
				stop()
			}
		}
		run := execute(ctx, t, f.cluster(policy(config.ActionPruneEvents)))
		wantOutcome(t, run, remediate.Interrupted, "")
		if run.Pruned() != 75 || len(f.keys) != 925 || run.Steps[0].Revision != f.revision {
			t.Errorf("pruned %d, left %d, %+v", run.Pruned(), len(f.keys), run.Steps[0])
		}
	})
}

// TestPrunePages: each key is read, also those that begin with the name of another one, and few
// requests make etcd walk many keys.
func TestPrunePages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		value := []byte("k8s:enc:x")
		for i := range 15_000 {
			key := fmt.Sprintf("%sns-%d/web.%06d", prefix, i%3, i)
			f.keys[key] = etcd.KeyValue{Key: []byte(key), Value: value, ModRevision: 1}
			f.keys[key+"x"] = etcd.KeyValue{Key: []byte(key + "x"), Value: value, ModRevision: 1}
		}
		for i := range 2 { // ns-2 was deleted
			f.keys[fmt.Sprintf("/registry/namespaces/ns-%d", i)] = etcd.KeyValue{Key: fmt.Appendf(nil, "/registry/namespaces/ns-%d", i)}
		}
		keys := slices.Sorted(maps.Keys(f.keys))
		f.samples = []sample{{time.Now(), 1000}}
		time.Sleep(time.Hour)
		p := policy(config.ActionPruneEvents)
		p.PruneEvents.AcceptOpaqueValues = true
		wantOutcome(t, f.run(t, p), remediate.Succeeded, "2 steps")
		wantKeys(t, f, "/registry/namespaces/ns-0", "/registry/namespaces/ns-1")
		long := 0
		for _, span := range f.walks {
			from, _ := slices.BinarySearch(keys, string(span.From))
			if to, _ := slices.BinarySearch(keys, string(span.To)); to-from > 20_000 {
				long++
			}
		}
		if long > 1 {
			t.Errorf("%d of %d requests walk more than 20,000 keys", long, len(f.walks))
		}
	})
}
