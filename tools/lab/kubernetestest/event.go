// SPDX-License-Identifier: Apache-2.0

// Package kubernetestest encodes test values the way an API server stores them.
package kubernetestest

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// Event encodes an event with the fields that client-go's older recorder sets.
func Event(e kubernetes.Event) ([]byte, error) {
	changed := metav1.NewTime(e.LastTimestamp)
	event := &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: e.Namespace, Name: e.Name, CreationTimestamp: changed},
		InvolvedObject: corev1.ObjectReference{
			Kind:      e.InvolvedObject.Kind,
			Namespace: e.InvolvedObject.Namespace,
			Name:      e.InvolvedObject.Name,
		},
		Reason:         e.Reason,
		Message:        "test",
		Type:           e.Type,
		Source:         corev1.EventSource{Component: e.Component},
		FirstTimestamp: changed,
		LastTimestamp:  changed,
	}

	raw, err := event.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode event: %w", err)
	}
	return Envelope("v1", "Event", raw)
}

// Envelope wraps a protobuf-encoded object in the Kubernetes storage envelope.
func Envelope(apiVersion, kind string, raw []byte) ([]byte, error) {
	envelope := runtime.Unknown{TypeMeta: runtime.TypeMeta{APIVersion: apiVersion, Kind: kind}, Raw: raw}
	data, err := envelope.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode envelope: %w", err)
	}
	return append([]byte("k8s\x00"), data...), nil
}
