// SPDX-License-Identifier: Apache-2.0

// Package kubernetes decodes what an API server stores in etcd: its keys, and its Event
// objects. Both may come from anybody who can write to etcd.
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

// maxEventBytes limits what is decoded. A real event has a few kilobytes; a decoded one
// can take 40 times the memory of its value.
const maxEventBytes = 512 << 10

// Reasons why a value cannot be decoded.
var (
	ErrEncrypted = errors.New("value is encrypted at rest")
	ErrNotEvent  = errors.New("value is not a Kubernetes Event")
)

// Event is a stored Event. Its texts may be long, and invalid UTF-8.
type Event struct {
	Namespace, Name string
	Type, Reason    string // Type is Normal or Warning
	Component       string // the reporter
	InvolvedObject  Object
	Changed         time.Time // the newest time in the event; zero if there is none
}

// Object is the object that an event is about.
type Object struct{ Kind, Namespace, Name string }

// DecodeEvent decodes a stored value: Kubernetes' protobuf envelope, or JSON as in older
// clusters. Events of events.k8s.io are stored as core v1, too. Anything but an Event with
// a name and a namespace is an error: ErrEncrypted or ErrNotEvent.
func DecodeEvent(value []byte) (event Event, err error) {
	defer func() { // the generated decoders may panic
		if r := recover(); r != nil {
			event, err = Event{}, fmt.Errorf("%w: decoder panicked: %.200v", ErrNotEvent, r)
		}
	}()
	var stored corev1.Event
	switch {
	case IsEncrypted(value):
		return Event{}, ErrEncrypted
	case len(value) > maxEventBytes:
		err = fmt.Errorf("too large (%d bytes)", len(value))
	case bytes.HasPrefix(value, []byte(protobufMarker)):
		var envelope runtime.Unknown
		err = envelope.Unmarshal(value[len(protobufMarker):])
		if err == nil && envelope.ContentEncoding+envelope.ContentType != "" { // an API server sets neither
			err = errors.New("unexpected content type")
		}
		if err == nil {
			err = stored.Unmarshal(envelope.Raw)
		}
		stored.Kind, stored.APIVersion = envelope.Kind, envelope.APIVersion
	default:
		err = json.Unmarshal(value, &stored) // case-sensitive, unlike encoding/json
	}
	switch {
	case err != nil:
		return Event{}, fmt.Errorf("%w: %.200s", ErrNotEvent, err.Error())
	case stored.APIVersion != "v1" || stored.Kind != "Event":
		return Event{}, fmt.Errorf("%w: got kind %.60q with API version %.60q", ErrNotEvent, stored.Kind, stored.APIVersion)
	case stored.Name == "" || stored.Namespace == "":
		return Event{}, fmt.Errorf("%w: the name or the namespace is missing", ErrNotEvent)
	}
	// client-go's older recorder sets source and the timestamps, the newer one reportingComponent,
	// eventTime and series.
	event = Event{
		Namespace: stored.Namespace, Name: stored.Name, Type: stored.Type, Reason: stored.Reason,
		Component:      cmp.Or(stored.Source.Component, stored.ReportingController),
		InvolvedObject: Object{stored.InvolvedObject.Kind, stored.InvolvedObject.Namespace, stored.InvolvedObject.Name},
	}
	times := []metav1.Time{stored.CreationTimestamp, stored.FirstTimestamp, stored.LastTimestamp, metav1.Time(stored.EventTime)}
	if stored.Series != nil {
		times = append(times, metav1.Time(stored.Series.LastObservedTime))
	}
	for _, t := range times {
		// One before 1970 or after 9999 is impossible: formats and arithmetic fail on it.
		if t.Unix() > 0 && t.Year() <= 9999 && t.After(event.Changed) {
			event.Changed = t.UTC()
		}
	}
	return event, nil
}
