// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"cmp"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
)

// UnknownReason explains why a change cannot be attributed to a writer.
type UnknownReason string

// Possible values of UnknownReason. The API server does not record a field manager for deletes, removed
// fields, or bindings.
const (
	Deleted         UnknownReason = "deleted" // also the start of a graceful deletion
	RemovedFields   UnknownReason = "removed fields"
	Binding         UnknownReason = "pod binding"
	Encrypted       UnknownReason = "encrypted"
	Unrecognized    UnknownReason = "unrecognized value"
	NoManagedFields UnknownReason = "no managed fields"
	Compacted       UnknownReason = "previous version compacted"
	Undecided       UnknownReason = "undecided"
)

const (
	eventKind = "v1 Event"
	leaseKind = "coordination.k8s.io/v1 Lease"
	podKind   = "v1 Pod"
)

// Change is a modification of a key, as reported by a watch.
type Change struct {
	Value    []byte
	Previous []byte // nil if the key is new or the previous revision has been compacted
	Created  bool
	Deleted  bool
}

// Write describes the request that turned one version of an object into the next.
type Write struct {
	// Writer is a field manager, the holder that renewed a Lease, or the reporter of an Event.
	// Clients choose these names themselves.
	Writer        string
	UnknownReason UnknownReason // empty if there is a Writer
	Subresource   string        // the subresource that was written, such as status
	Unchanged     bool          // only timestamps and managed fields changed; always false for a Lease
}

// AttributeWrite determines who made a change by comparing the value with the previous value.
func AttributeWrite(change Change) (w Write) {
	defer func() { // the generated decoders may panic
		if recover() != nil {
			w = Write{UnknownReason: Unrecognized}
		}
	}()

	if change.Deleted {
		return Write{UnknownReason: Deleted}
	}
	if IsEncrypted(change.Value) || IsEncrypted(change.Previous) {
		return Write{UnknownReason: Encrypted}
	}

	after, err := decodeObject(change.Value)
	switch {
	case err != nil:
		return Write{UnknownReason: Unrecognized}
	case change.Created:
		return writerOf(&object{protobuf: true}, after) // compare with an empty object
	case change.Previous == nil:
		return Write{UnknownReason: Compacted}
	}

	before, err := decodeObject(change.Previous)
	if err != nil {
		return Write{UnknownReason: Unrecognized}
	}

	w = writerOf(before, after)
	// Renewing a Lease changes only a timestamp, but a renewal is not a redundant write.
	w.Unchanged = after.fullKind() != leaseKind && isUnchanged(before, after)
	return w
}

// writerOf determines who turned one version of an object into the next.
func writerOf(before, after *object) Write {
	if !before.DeletionTimestamp.Equal(after.DeletionTimestamp) {
		return Write{UnknownReason: Deleted}
	}

	// A Lease's holder and an Event's reporter are more specific than the field manager because they
	// identify a node or a single controller.
	if name := cmp.Or(renewingHolder(before, after), eventReporter(before, after)); name != "" {
		return Write{Writer: name}
	}

	if updated := updatedEntries(before, after); len(updated) > 0 {
		return onlyManager(updated)
	}

	switch {
	case isBinding(before, after):
		return Write{UnknownReason: Binding, Subresource: "binding"}
	case len(before.ManagedFields)+len(after.ManagedFields) == 0:
		return Write{UnknownReason: NoManagedFields}
	default:
		return ownerOfChanges(before, after)
	}
}

// renewingHolder returns a Lease's holder if the change acquired or renewed the Lease, and "" otherwise.
func renewingHolder(before, after *object) string {
	var old, lease coordinationv1.Lease
	if after.fullKind() != leaseKind || before.decode(&old) != nil || after.decode(&lease) != nil {
		return ""
	}

	if lease.Spec.HolderIdentity == nil || lease.Spec.RenewTime.Equal(old.Spec.RenewTime) {
		return ""
	}
	return *lease.Spec.HolderIdentity
}

// eventReporter returns an Event's reporter if the change created the Event or changed its count, and ""
// otherwise.
func eventReporter(before, after *object) string {
	var old, event corev1.Event
	if after.fullKind() != eventKind || before.decode(&old) != nil || after.decode(&event) != nil {
		return ""
	}

	created := old.Name == ""
	if !created && occurrences(&event) == occurrences(&old) {
		return ""
	}
	return cmp.Or(event.Source.Component, event.ReportingController)
}

// occurrences returns how many times an event has occurred.
func occurrences(event *corev1.Event) int32 {
	if event.Series != nil {
		return event.Series.Count
	}
	return event.Count
}

// isBinding reports whether an existing Pod was assigned to a node, which is possible only through the
// pods/binding subresource.
func isBinding(before, after *object) bool {
	var old, pod corev1.Pod
	if before.fullKind() != podKind || before.decode(&old) != nil || after.decode(&pod) != nil {
		return false
	}
	return old.Spec.NodeName != pod.Spec.NodeName
}
