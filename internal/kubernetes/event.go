// SPDX-License-Identifier: Apache-2.0

// Package kubernetes describes how a Kubernetes API server stores its objects in etcd: the key layout, the
// value encodings, and the metadata that identifies a writer. It treats all input as untrusted because
// anyone with write access to etcd can store arbitrary keys and values.
package kubernetes

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
)

// maxEventBytes is the size of the largest value that is decoded. Real events are a few kilobytes, and
// decoding can take 40 times as much memory as the value itself.
const maxEventBytes = 512 << 10

// Errors returned by DecodeEvent.
var (
	ErrEncrypted = errors.New("value is encrypted at rest")
	ErrNotEvent  = errors.New("value is not a Kubernetes Event")
)

// Event is a summary of a stored Event. Its strings may be long and may contain invalid UTF-8.
type Event struct {
	Namespace      string
	Name           string
	Type           string // Normal or Warning
	Reason         string
	Component      string // the component that reported the event
	InvolvedObject corev1.ObjectReference
	LastTimestamp  time.Time // the latest timestamp in the event; zero if there is none
}

// DecodeEvent decodes a stored value, which is either protobuf in a Kubernetes envelope or, in older
// clusters, JSON. Events created through events.k8s.io are also stored as core/v1. DecodeEvent returns
// ErrEncrypted for an encrypted value. If any other value exceeds 512 KiB or is not an Event with a name and a
// namespace, the error wraps ErrNotEvent.
func DecodeEvent(value []byte) (event Event, err error) {
	defer func() { // the generated decoders may panic
		if r := recover(); r != nil {
			event = Event{}
			err = fmt.Errorf("%w: decoder panicked: %.200v", ErrNotEvent, r)
		}
	}()

	if IsEncrypted(value) {
		return Event{}, ErrEncrypted
	}

	stored, err := unmarshalEvent(value)
	switch {
	case err != nil:
		return Event{}, fmt.Errorf("%w: %.200s", ErrNotEvent, err.Error())
	case stored.APIVersion != "v1" || stored.Kind != "Event":
		return Event{}, fmt.Errorf("%w: got kind %.60q with API version %.60q",
			ErrNotEvent, stored.Kind, stored.APIVersion)
	case stored.Name == "" || stored.Namespace == "":
		return Event{}, fmt.Errorf("%w: the name or the namespace is missing", ErrNotEvent)
	}

	// client-go's older recorder sets source, and the newer recorder sets reportingComponent.
	return Event{
		Namespace:      stored.Namespace,
		Name:           stored.Name,
		Type:           stored.Type,
		Reason:         stored.Reason,
		Component:      cmp.Or(stored.Source.Component, stored.ReportingController),
		InvolvedObject: stored.InvolvedObject,
		LastTimestamp:  lastChange(stored),
	}, nil
}

// unmarshalEvent decodes an unencrypted value without checking its kind.
func unmarshalEvent(value []byte) (*corev1.Event, error) {
	if len(value) > maxEventBytes {
		return nil, fmt.Errorf("too large (%d bytes)", len(value))
	}

	event := &corev1.Event{}
	data, isProtobuf := bytes.CutPrefix(value, []byte(protobufMarker))
	if !isProtobuf {
		if err := json.Unmarshal(value, event); err != nil { // case-sensitive, unlike encoding/json
			return nil, err
		}
		return event, nil
	}

	var envelope runtime.Unknown
	if err := envelope.Unmarshal(data); err != nil {
		return nil, err
	}
	if envelope.ContentEncoding != "" || envelope.ContentType != "" { // an API server sets neither
		return nil, errors.New("unexpected content type")
	}
	if err := event.Unmarshal(envelope.Raw); err != nil {
		return nil, err
	}

	event.Kind = envelope.Kind
	event.APIVersion = envelope.APIVersion
	return event, nil
}

// lastChange returns the latest plausible timestamp in an event, or the zero time if there is none.
func lastChange(event *corev1.Event) time.Time {
	// client-go's older recorder sets the first and last timestamps. The newer recorder sets eventTime and
	// series.
	times := []metav1.Time{
		event.CreationTimestamp, event.FirstTimestamp, event.LastTimestamp, metav1.Time(event.EventTime),
	}
	if event.Series != nil {
		times = append(times, metav1.Time(event.Series.LastObservedTime))
	}

	var latest time.Time
	for _, t := range times {
		// Years before 1970 or after 9999 cannot be real and would break formatting and arithmetic.
		isPlausible := t.Unix() > 0 && t.Year() <= 9999
		if isPlausible && t.After(latest) {
			latest = t.UTC()
		}
	}
	return latest
}
