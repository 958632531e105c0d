// SPDX-License-Identifier: Apache-2.0

package kubernetes_test

import (
	"encoding/json"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// These tests use synthetic objects. TestAPIServerAttribution in test/kubernetes uses real objects.

// at returns the time that is the given number of seconds after a fixed start.
func at(second int64) *metav1.Time { return &metav1.Time{Time: time.Unix(1_800_000_000+second, 0)} }

// managedEntry returns the managedFields entry that an update by manager creates.
func managedEntry(manager string, second int64, fields string) metav1.ManagedFieldsEntry {
	return metav1.ManagedFieldsEntry{
		Manager:   manager,
		Operation: metav1.ManagedFieldsOperationUpdate,
		Time:      at(second),
		FieldsV1:  metav1.NewFieldsV1(fields),
	}
}

func metaWith(entries ...metav1.ManagedFieldsEntry) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: "web", Namespace: "shop", ManagedFields: entries}
}

// podEncoders returns functions that encode a Pod in protobuf, like a built-in resource, and in JSON, like
// a custom resource.
func podEncoders(t *testing.T) map[string]func(*corev1.Pod) []byte {
	t.Helper()
	return map[string]func(*corev1.Pod) []byte{
		"protobuf": func(pod *corev1.Pod) []byte { return encode(t, "v1", "Pod", pod) },
		"JSON": func(pod *corev1.Pod) []byte {
			pod.APIVersion = "v1"
			pod.Kind = "Pod"
			value, err := json.Marshal(pod)
			if err != nil {
				t.Fatal(err)
			}
			return value
		},
	}
}

// sharedPod returns a Pod with four field managers. helm wrote first, and the other three all wrote five
// seconds later, so their timestamps cannot tell them apart.
func sharedPod() *corev1.Pod {
	kubelet := managedEntry("kubelet", 5,
		`{"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{".":{},"f:reason":{},"f:lastProbeTime":{}}}}}`)
	kubelet.Subresource = "status"

	pod := &corev1.Pod{ObjectMeta: metaWith(
		managedEntry("helm", 0, `{"f:metadata":{"f:labels":{".":{},"f:chart":{}}}}`),
		managedEntry("argocd", 5, `{"f:metadata":{"f:labels":{"f:sync":{}}}}`),
		kubelet,
		managedEntry("zones", 5, `{"f:metadata":{"f:labels":{}},"f:spec":{"f:hostname":{}}}`),
	)}
	pod.Labels = map[string]string{"chart": "1", "sync": "1"}
	pod.Spec.Hostname = "a"
	pod.Status.Conditions = []corev1.PodCondition{{Type: "Other"}, {Type: "Ready", Reason: "a", LastProbeTime: *at(0)}}
	return pod
}

func TestUpdates(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*corev1.Pod)
		want   kubernetes.Write
	}{
		"a manager has a newer timestamp": {
			change: func(p *corev1.Pod) {
				p.Labels["chart"] = "2"
				p.ManagedFields[0].Time = at(5)
			},
			want: kubernetes.Write{Writer: "helm"},
		},
		"manager changes its own field in the same second": {
			change: func(p *corev1.Pod) { p.Labels["sync"] = "2" },
			want:   kubernetes.Write{Writer: "argocd"},
		},
		"manager takes over a field in the same second": {
			change: func(p *corev1.Pod) {
				p.Labels["chart"] = "2"
				p.ManagedFields[0] = managedEntry("helm", 0, `{"f:metadata":{"f:labels":{}}}`)
				p.ManagedFields[1] = managedEntry("argocd", 5, `{"f:metadata":{"f:labels":{"f:chart":{},"f:sync":{}}}}`)
			},
			want: kubernetes.Write{Writer: "argocd"},
		},
		"a list element changes": {
			change: func(p *corev1.Pod) { p.Status.Conditions[1].Reason = "b" },
			want:   kubernetes.Write{Writer: "kubelet", Subresource: "status"},
		},
		"only a timestamp field changes": {
			change: func(p *corev1.Pod) { p.Status.Conditions[1].LastProbeTime = *at(5) },
			want:   kubernetes.Write{Writer: "kubelet", Subresource: "status", Unchanged: true},
		},
		"fields of two managers": {
			change: func(p *corev1.Pod) {
				p.Labels["sync"] = "2"
				p.Spec.Hostname = "b"
			},
			want: kubernetes.Write{UnknownReason: kubernetes.Undecided},
		},
		"webhook changes a field of an old manager": {
			change: func(p *corev1.Pod) { p.Labels["chart"] = "2" },
			want:   kubernetes.Write{UnknownReason: kubernetes.Undecided},
		},
		"field without an owner": {
			change: func(p *corev1.Pod) { p.Labels["new"] = "1" },
			want:   kubernetes.Write{UnknownReason: kubernetes.Undecided},
		},
		"removed field": {
			change: func(p *corev1.Pod) {
				p.Spec.Hostname = ""
				p.ManagedFields[3] = managedEntry("zones", 5, `{"f:metadata":{"f:labels":{}}}`)
			},
			want: kubernetes.Write{UnknownReason: kubernetes.RemovedFields},
		},
		"binding": {
			change: func(p *corev1.Pod) { p.Spec.NodeName = "worker-1" },
			want:   kubernetes.Write{UnknownReason: kubernetes.Binding, Subresource: "binding"},
		},
		"graceful deletion": {
			change: func(p *corev1.Pod) { p.DeletionTimestamp = at(35) },
			want:   kubernetes.Write{UnknownReason: kubernetes.Deleted},
		},
	} {
		for format, encode := range podEncoders(t) {
			pod := sharedPod()
			test.change(pod)

			got := kubernetes.AttributeWrite(kubernetes.Change{Previous: encode(sharedPod()), Value: encode(pod)})
			if got != test.want {
				t.Errorf("%s, %s: got %+v, want %+v", name, format, got, test.want)
			}
		}
	}
}

func TestOtherChanges(t *testing.T) {
	pod := func(m metav1.ObjectMeta) []byte { return encode(t, "v1", "Pod", &corev1.Pod{ObjectMeta: m}) }
	lease := func(m metav1.ObjectMeta, renewed int64) []byte {
		spec := coordinationv1.LeaseSpec{
			HolderIdentity: new("worker-1"),
			RenewTime:      &metav1.MicroTime{Time: at(renewed).Time},
		}
		return encode(t, "coordination.k8s.io/v1", "Lease", &coordinationv1.Lease{ObjectMeta: m, Spec: spec})
	}
	event := func(m metav1.ObjectMeta, count int32) []byte {
		source := corev1.EventSource{Component: "scheduler"}
		return encode(t, "v1", "Event", &corev1.Event{ObjectMeta: m, Count: count, Source: source})
	}

	first := metaWith(managedEntry("helm", 0, `{"f:spec":{}}`))
	labeled := metaWith(first.ManagedFields[0], managedEntry("labeler", 1, `{"f:metadata":{"f:labels":{"f:a":{}}}}`))

	for name, test := range map[string]struct {
		change kubernetes.Change
		want   string // the Writer, or the UnknownReason if there is no writer
	}{
		"created": {
			change: kubernetes.Change{Value: pod(first), Created: true},
			want:   "helm",
		},
		"created as a copy": {
			change: kubernetes.Change{Value: pod(labeled), Created: true},
			want:   "undecided",
		},
		"deleted": {
			change: kubernetes.Change{Previous: pod(first), Deleted: true},
			want:   "deleted",
		},
		"compacted": {
			change: kubernetes.Change{Value: pod(first)},
			want:   "previous version compacted",
		},
		"no managed fields": {
			change: kubernetes.Change{Previous: pod(metaWith()), Value: pod(metaWith())},
			want:   "no managed fields",
		},
		"lease renewed": {
			change: kubernetes.Change{Previous: lease(first, 0), Value: lease(first, 1)},
			want:   "worker-1",
		},
		"lease labeled": {
			change: kubernetes.Change{Previous: lease(first, 0), Value: lease(labeled, 0)},
			want:   "labeler",
		},
		"event created": {
			change: kubernetes.Change{Value: event(first, 0), Created: true},
			want:   "scheduler",
		},
		"event repeated": {
			change: kubernetes.Change{Previous: event(first, 1), Value: event(first, 2)},
			want:   "scheduler",
		},
		"event labeled": {
			change: kubernetes.Change{Previous: event(first, 1), Value: event(labeled, 1)},
			want:   "labeler",
		},
		"encrypted": {
			change: kubernetes.Change{Value: []byte("k8s:enc:kms:v2:x:"), Created: true},
			want:   "encrypted",
		},
		"text": {
			change: kubernetes.Change{Value: []byte("hello"), Created: true},
			want:   "unrecognized value",
		},
		"other JSON": {
			change: kubernetes.Change{Value: []byte(`{"metadata":{}}`), Created: true},
			want:   "unrecognized value",
		},
		"empty": {
			change: kubernetes.Change{Created: true},
			want:   "unrecognized value",
		},
		"truncated pod": {
			change: kubernetes.Change{Value: pod(first)[:50], Created: true},
			want:   "unrecognized value",
		},
	} {
		if w := kubernetes.AttributeWrite(test.change); w.Writer+string(w.UnknownReason) != test.want {
			t.Errorf("%s: got %+v, want %s", name, w, test.want)
		}
	}
}
