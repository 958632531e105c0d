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

// pod returns a Pod as the API server stores it in etcd.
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

// wantKeys checks that exactly the given keys remain in the cluster.
func wantKeys(t *testing.T, f *fakeCluster, want ...string) {
	t.Helper()
	slices.Sort(want)
	if got := slices.Sorted(maps.Keys(f.keys)); !slices.Equal(got, want) {
		t.Errorf("%d keys are left: %.1000q\nwant %.1000q", len(got), got, want)
	}
}

// TestPrune checks that only old events under the prefix are deleted.
func TestPrune(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		const (
			encryptedKey = prefix + "ns-1/web.000301-encrypted"
			secretKey    = prefix + "ns-1/web.000601-secret"
			renamedKey   = prefix + "ns-2/web.000902-renamed"
		)
		keptKeys := []string{
			"/registry/pods/shop/web", "/registry/event", "/registry/eventsfoo/a/b", "/registry/events0",
			encryptedKey, secretKey, renamedKey,
		}

		// Cycle through values that are not events. encryptedKey and secretKey get the values they are named for.
		values := [][]byte{pod(t), []byte("k8s:enc:x"), []byte(`{"kind":"Secret"}`)}
		for i, key := range keptKeys {
			f.put(key, values[i%len(values)])
		}

		// Overwrite renamedKey with an event whose name does not match the key.
		f.putEvent("ns-2", "web", time.Time{})
		f.put(renamedKey, f.keys[prefix+"ns-2/web"].Value)
		delete(f.keys, prefix+"ns-2/web")

		f.putOldEvents(1500)
		// This event's old timestamp is ignored because its revision is new.
		f.putEvent("ns-0", "new", time.Now().Add(-2*time.Hour))
		keptKeys = append(keptKeys, prefix+"ns-0/new")

		run := f.plan(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Planned, "1 step")
		const wantReason = `delete 1500 events older than 30m0s under /registry/events/, ` +
			`500 of them "BackOff" by "kubelet" in namespace "ns-0"`
		if s := run.Steps[0]; s.Keys != 1500 || s.Reason != wantReason {
			t.Errorf("planned %d keys: %s", s.Keys, s.Reason)
		}

		run = f.run(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Succeeded, "1 step done; kept keys that are not recognized as events: 2, such as "+secretKey)
		wantKeys(t, f, keptKeys...)
		if run.Pruned() != 1500 || run.Steps[0].Revision != f.revision {
			t.Errorf("pruned %d keys up to revision %d of %d", run.Pruned(), run.Steps[0].Revision, f.revision)
		}
		for _, span := range f.valueReads {
			if !strings.HasPrefix(string(span.From), prefix) || string(span.To) > "/registry/events0" {
				t.Errorf("read outside the prefix, from %q to %q", span.From, span.To)
			}
		}

		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Refused, "encrypted at rest")
		delete(f.keys, encryptedKey)
		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.NothingToDo,
			"no key under /registry/events/ is known to be an event older than 30m")
	})
}

// TestPruneAfterStart checks that events that have not changed since the remediator started are dated by their
// own timestamps and that all other events count as young.
func TestPruneAfterStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.putEvent("shop", "old", time.Now().Add(-time.Hour))
		f.putEvent("shop", "recent", time.Now().Add(-time.Minute))
		// Kubernetes truncates timestamps to whole seconds, which makes this event appear just over 30 minutes
		// old by the time of the run.
		f.putEvent("shop", "truncated", time.Now().Add(-29*time.Minute+800*time.Millisecond))
		f.putEvent("shop", "timeless", time.Time{})

		// The remediator starts now, so it has no samples from before the last write.
		f.samples = f.samples[3:]
		time.Sleep(time.Minute + 700*time.Millisecond)
		f.putEvent("shop", "later", time.Now().Add(-time.Hour))

		wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Succeeded, "")
		wantKeys(t, f, prefix+"shop/later", prefix+"shop/recent", prefix+"shop/timeless", prefix+"shop/truncated")
	})
}

// TestPruneConcurrentWrite checks that a key is kept if it is written between the read and the delete.
func TestPruneConcurrentWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.putOldEvents(300)
		f.beforeCall = func(string) {
			f.beforeCall = nil
			f.putEvent("ns-0", "web.000003", time.Now())
			f.putEvent("ns-2", "web.000299", time.Now())
		}

		run := f.run(t, policy(config.ActionPruneEvents))
		wantOutcome(t, run, remediate.Succeeded, "")
		wantKeys(t, f, prefix+"ns-0/web.000003", prefix+"ns-2/web.000299")
		if run.Pruned() != 298 {
			t.Errorf("pruned %d keys, want 298", run.Pruned())
		}
	})
}

// TestPruneLimits checks that max_keys and keys_per_second are respected.
func TestPruneLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.putOldEvents(1200)
		p := policy(config.ActionPruneEvents)
		p.PruneEvents.MaxKeys = 777
		p.PruneEvents.KeysPerSecond = 50

		start := time.Now()
		run := f.run(t, p)
		wantOutcome(t, run, remediate.Succeeded, "")
		if len(f.keys) != 1200-777 || run.Pruned() != 777 {
			t.Errorf("pruned %d keys and left %d, want 777 and %d", run.Pruned(), len(f.keys), 1200-777)
		}
		if took := time.Since(start); took < 15*time.Second || took > 17*time.Second {
			t.Errorf("pruning took %s on the fake clock, want about 16s", took)
		}
	})
}

// encrypt encrypts all values without changing their revisions.
func (f *fakeCluster) encrypt() {
	for key, kv := range f.keys {
		kv.Value = []byte("k8s:enc:aescbc:v1:k:" + key)
		f.keys[key] = kv
	}
}

// TestPruneRefuses checks that nothing is deleted if the events' age or content is unknown. Each case is keyed
// by the expected reason.
func TestPruneRefuses(t *testing.T) {
	for wantReason, edit := range map[string]func(*fakeCluster){
		"keep: revisions have been recorded for 0s": func(f *fakeCluster) { f.samples = nil },
		"keep: the revision decreased": func(f *fakeCluster) {
			f.samples = []sample{{at: time.Time{}, revision: 9999}}
		},
		"values: 30 values under": (*fakeCluster).encrypt,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFakeCluster()
			f.putOldEvents(30)
			edit(f)

			wantOutcome(t, f.run(t, policy(config.ActionPruneEvents)), remediate.Refused, wantReason)
			wantCalls(t, f)
		})
	}
}

// TestPruneEncrypted checks that encrypted values are deleted based on the age of their revisions, but only if
// the policy allows it and the prefix can hold nothing but events.
func TestPruneEncrypted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.putOldEvents(100)
		f.put(prefix+"ns-1/recent", nil)
		f.put("/registry/secrets/events/token", nil)
		f.encrypt()

		p := policy(config.ActionPruneEvents)
		p.PruneEvents.AcceptOpaqueValues = true
		wantOutcome(t, f.run(t, p), remediate.Succeeded, "")
		wantKeys(t, f, prefix+"ns-1/recent", "/registry/secrets/events/token")

		// A process that has just started does not know the age of any revision.
		started := newFakeCluster()
		started.putOldEvents(100)
		started.encrypt()
		started.samples = []sample{{at: time.Now(), revision: started.revision}}
		wantOutcome(t, started.run(t, p), remediate.Refused, "keep: revisions have been recorded for 0s")

		// This prefix holds the secrets of a namespace named "events".
		time.Sleep(time.Hour)
		p.PruneEvents.Prefix = "/registry/secrets/events/"
		wantOutcome(t, f.run(t, p), remediate.Refused, "values: ")
	})
}

// TestPruneInterrupted checks that a canceled run completes and counts its current transaction.
func TestPruneInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.putOldEvents(1000)
		ctx, stop := context.WithCancel(t.Context())
		f.beforeCall = func(string) {
			if len(f.calls) == 2 {
				stop()
			}
		}

		run := execute(ctx, t, f.runContext(policy(config.ActionPruneEvents)))
		wantOutcome(t, run, remediate.Interrupted, "")
		// The run was canceled during the third transaction, and each transaction deletes 25 keys.
		if run.Pruned() != 75 || len(f.keys) != 925 || run.Steps[0].Revision != f.revision {
			t.Errorf("pruned %d keys and left %d, want 75 and 925; step: %+v", run.Pruned(), len(f.keys), run.Steps[0])
		}
	})
}

// TestPrunePages checks that every key is read, even if another key is a prefix of it, and that at most one
// request makes etcd walk more than 20,000 keys.
func TestPrunePages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		value := []byte("k8s:enc:x")
		for i := range 15_000 {
			key := fmt.Sprintf("%sns-%d/web.%06d", prefix, i%3, i)
			f.keys[key] = etcd.KeyValue{Key: []byte(key), Value: value, ModRevision: 1}
			f.keys[key+"x"] = etcd.KeyValue{Key: []byte(key + "x"), Value: value, ModRevision: 1}
		}
		for i := range 2 { // ns-2 was deleted
			key := fmt.Sprintf("/registry/namespaces/ns-%d", i)
			f.keys[key] = etcd.KeyValue{Key: []byte(key)}
		}

		keys := slices.Sorted(maps.Keys(f.keys))
		f.samples = []sample{{at: time.Now(), revision: 1000}}
		time.Sleep(time.Hour)

		p := policy(config.ActionPruneEvents)
		p.PruneEvents.AcceptOpaqueValues = true
		wantOutcome(t, f.run(t, p), remediate.Succeeded, "2 steps")
		wantKeys(t, f, "/registry/namespaces/ns-0", "/registry/namespaces/ns-1")

		longWalks := 0
		for _, span := range f.valueReads {
			from, _ := slices.BinarySearch(keys, string(span.From))
			if to, _ := slices.BinarySearch(keys, string(span.To)); to-from > 20_000 {
				longWalks++
			}
		}
		if longWalks > 1 {
			t.Errorf("%d of %d requests walk more than 20,000 keys", longWalks, len(f.valueReads))
		}
	})
}
