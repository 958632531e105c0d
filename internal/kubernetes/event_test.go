// SPDX-License-Identifier: Apache-2.0

package kubernetes_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

var (
	first = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	last  = first.Add(time.Hour)
)

// sampleEvent returns an event as client-go's older recorder creates it.
func sampleEvent() kubernetes.Event {
	return kubernetes.Event{
		Namespace:      "shop",
		Name:           "web-0.17c",
		Type:           "Warning",
		Reason:         "BackOff",
		Component:      "kubelet",
		InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: "shop", Name: "web-0"},
		LastTimestamp:  last,
	}
}

func encodeEvent(t testing.TB, e kubernetes.Event) []byte {
	t.Helper()
	value, err := kubernetestest.Event(e)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// encode returns the stored form of any object that has a protobuf encoding.
func encode(t testing.TB, apiVersion, kind string, object interface{ Marshal() ([]byte, error) }) []byte {
	t.Helper()
	raw, err := object.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	value, err := kubernetestest.Envelope(apiVersion, kind, raw)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestDecodeEvent(t *testing.T) {
	// This value is encoded by hand in case the generated encoder and decoder share a bug.
	manual := "k8s\x00" + "\x0a\x0b" + "\x0a\x02v1" + "\x12\x05Event" + // TypeMeta
		"\x12\x1c" + // raw, 28 bytes
		"\x0a\x0a" + "\x0a\x03e-1" + "\x1a\x03dev" + // metadata: name, namespace
		"\x12\x06" + "\x0a\x04Node" + // involvedObject: kind
		"\x1a\x06Rotten" + // reason
		"\x1a\x00\x22\x00" // empty contentEncoding and contentType

	json := `{
		"kind": "Event", "apiVersion": "v1",
		"metadata": {"name": "web-0.17c", "namespace": "shop", "creationTimestamp": "2026-11-01T12:00:00Z"},
		"involvedObject": {"kind": "Pod", "namespace": "shop", "name": "web-0"},
		"reason": "BackOff", "type": "Warning", "count": 7,
		"source": {"component": "kubelet", "host": "worker-1"},
		"firstTimestamp": "2026-11-01T12:00:00Z", "lastTimestamp": "2026-11-01T13:00:00Z"
	}`

	newer := encode(t, "v1", "Event", &corev1.Event{
		ObjectMeta:          metav1.ObjectMeta{Namespace: "shop", Name: "n"},
		EventTime:           metav1.NewMicroTime(first),
		Series:              &corev1.EventSeries{Count: 3, LastObservedTime: metav1.NewMicroTime(last)},
		ReportingController: "default-scheduler",
		ReportingInstance:   "master-1",
	})
	implausible := &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: "shop", Name: "n", CreationTimestamp: metav1.Unix(-5, 0)},
		FirstTimestamp: metav1.Unix(1<<55, 0),
	}

	for name, test := range map[string]struct {
		value []byte
		want  kubernetes.Event
	}{
		"protobuf": {value: encodeEvent(t, sampleEvent()), want: sampleEvent()},
		"JSON":     {value: []byte(json), want: sampleEvent()},
		"encoded manually": {
			value: []byte(manual),
			want: kubernetes.Event{
				Namespace:      "dev",
				Name:           "e-1",
				Reason:         "Rotten",
				InvolvedObject: corev1.ObjectReference{Kind: "Node"},
			},
		},
		"newer recorder": {
			value: newer,
			want:  kubernetes.Event{Namespace: "shop", Name: "n", Component: "default-scheduler", LastTimestamp: last},
		},
		"implausible times": {
			value: encode(t, "v1", "Event", implausible),
			want:  kubernetes.Event{Namespace: "shop", Name: "n"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := kubernetes.DecodeEvent(test.value)
			if err != nil {
				t.Fatal(err)
			}
			if got != test.want {
				t.Errorf("got  %+v\nwant %+v", got, test.want)
			}
		})
	}
}

// Anything but a valid Event results in a short error message and an empty Event.
func TestDecodeEventRefuses(t *testing.T) {
	good := encodeEvent(t, sampleEvent())
	event := &corev1.Event{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "n"}}
	nameless := sampleEvent()
	nameless.Name = ""
	noNamespace := sampleEvent()
	noNamespace.Namespace = ""

	raw, err := event.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	asJSON := &runtime.Unknown{
		TypeMeta:    runtime.TypeMeta{APIVersion: "v1", Kind: "Event"},
		Raw:         raw,
		ContentType: "application/json",
	}
	wrapped, err := asJSON.Marshal()
	if err != nil {
		t.Fatal(err)
	}

	const metadata = `"metadata":{"name":"n","namespace":"shop"}`
	for name, test := range map[string]struct {
		value     []byte
		encrypted bool
	}{
		"encrypted":           {value: []byte("k8s:enc:aescbc:v1:key1:\x01\x02"), encrypted: true},
		"large and encrypted": {value: append([]byte("k8s:enc:kms:v2:p:"), make([]byte, 1<<20)...), encrypted: true},
		"empty":               {value: nil},
		"text":                {value: []byte("hello")},
		"only the marker":     {value: []byte("k8s\x00")},
		"truncated":           {value: good[:len(good)/2]},
		"too large":           {value: append(good, make([]byte, 1<<20)...)},
		"a pod":               {value: encode(t, "v1", "Pod", &corev1.Pod{ObjectMeta: event.ObjectMeta})},
		"another kind":        {value: encode(t, "v1", "event", event)},
		"another group":       {value: encode(t, "events.k8s.io/v1", "Event", event)},
		"another version":     {value: encode(t, "v1beta1", "Event", event)},
		"without a name":      {value: encodeEvent(t, nameless)},
		"without a namespace": {value: encodeEvent(t, noNamespace)},
		"content type":        {value: append([]byte("k8s\x00"), wrapped...)},
		"JSON secret":         {value: []byte(`{"kind":"Secret","apiVersion":"v1",` + metadata + `}`)},
		"JSON in uppercase":   {value: []byte(`{"KIND":"Event","APIVERSION":"v1",` + metadata + `}`)},
		"trailing JSON":       {value: []byte(`{"kind":"Event","apiVersion":"v1",` + metadata + `} {}`)},
		"deep JSON":           {value: []byte(strings.Repeat(`{"a":`, 100_000))},
	} {
		t.Run(name, func(t *testing.T) {
			want := kubernetes.ErrNotEvent
			if test.encrypted {
				want = kubernetes.ErrEncrypted
			}

			got, err := kubernetes.DecodeEvent(test.value)
			if !errors.Is(err, want) {
				t.Fatalf("error %v, want %v", err, want)
			}
			if got != (kubernetes.Event{}) {
				t.Errorf("an event was returned along with the error: %+v", got)
			}
			if len(err.Error()) > 500 {
				t.Errorf("the error message is %d bytes long", len(err.Error()))
			}
		})
	}
}

// DecodeEvent either returns an Event with a name and a namespace or fails with a short error of a known
// kind.
func FuzzDecodeEvent(f *testing.F) {
	good := encodeEvent(f, sampleEvent())
	f.Add(good)
	f.Add(good[:len(good)-3])
	f.Add([]byte("k8s\x00\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Add([]byte("k8s:enc:secretbox:v1:k:"))
	f.Add([]byte(`{"kind":"Event","apiVersion":"v1","metadata":{"name":"n","namespace":"m"},"count":-1}`))

	f.Fuzz(func(t *testing.T, value []byte) {
		e, err := kubernetes.DecodeEvent(value)
		switch {
		case err == nil:
			if e.Name == "" || e.Namespace == "" {
				t.Fatalf("an event without a name or a namespace: %+v", e)
			}

			mayBeEscaped := strings.ContainsRune(string(value), '\\') // JSON can escape any character
			namesKind := strings.Contains(string(value), "Event") && strings.Contains(string(value), "v1")
			if !mayBeEscaped && !namesKind {
				t.Fatalf("%q was accepted although it does not contain the kind and version", value)
			}
		case !errors.Is(err, kubernetes.ErrNotEvent) && !errors.Is(err, kubernetes.ErrEncrypted):
			t.Fatalf("unexpected kind of error: %v", err)
		case len(err.Error()) > 1000:
			t.Fatalf("the error message is %d bytes long", len(err.Error()))
		}
	})
}

func BenchmarkDecodeEvent(b *testing.B) {
	value := encodeEvent(b, sampleEvent())
	b.ReportAllocs()
	for b.Loop() {
		if _, err := kubernetes.DecodeEvent(value); err != nil {
			b.Fatal(err)
		}
	}
}
