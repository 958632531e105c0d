// SPDX-License-Identifier: Apache-2.0

// Package kubernetestest encodes values for tests as an API server stores them.
package kubernetestest

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// Event encodes an event as client-go's older recorder fills it in.
func Event(e kubernetes.Event) ([]byte, error) {
	raw, err := (&corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: e.Namespace, Name: e.Name, CreationTimestamp: metav1.NewTime(e.Changed)},
		InvolvedObject: corev1.ObjectReference{Kind: e.InvolvedObject.Kind, Namespace: e.InvolvedObject.Namespace, Name: e.InvolvedObject.Name},
		Reason:         e.Reason, Message: "test", Type: e.Type, Source: corev1.EventSource{Component: e.Component},
		FirstTimestamp: metav1.NewTime(e.Changed), LastTimestamp: metav1.NewTime(e.Changed),
	}).Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode event: %w", err)
	}
	return Envelope("v1", "Event", raw)
}

// Envelope wraps an encoded object.
func Envelope(apiVersion, kind string, raw []byte) ([]byte, error) {
	envelope := runtime.Unknown{TypeMeta: runtime.TypeMeta{APIVersion: apiVersion, Kind: kind}, Raw: raw}
	data, err := envelope.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode envelope: %w", err)
	}
	return append([]byte("k8s\x00"), data...), nil
}
