// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"
)

// An object has one managedFields entry per manager, operation, subresource, and (for updates) API version. When a
// request adds a field or changes its value, the API server assigns the field to that request's entry,
// removes the field from all other entries, and updates the owning entry's time, which has a resolution of
// one second. Entries for the scale subresource have no time. A removed field disappears from its entry,
// regardless of who removed it.

// entryID identifies an entry across the versions of an object.
type entryID struct {
	manager     string
	operation   metav1.ManagedFieldsOperationType
	subresource string
	apiVersion  string
}

// updatedEntries returns the entries that are new, have a later time, or have more fields.
func updatedEntries(before, after *object) []metav1.ManagedFieldsEntry {
	var updated []metav1.ManagedFieldsEntry
	for id, entry := range after.entries {
		// The API server uses these two placeholders for fields whose manager is no longer known.
		if entry.Manager == "before-first-apply" || entry.Manager == "ancient-changes" {
			continue
		}

		old, found := before.entries[id]
		if !found || old.Time.Before(entry.Time) || hasMoreFields(entry, old) {
			updated = append(updated, entry)
		}
	}
	return updated
}

// ownerOfChanges attributes a write to the manager that owns the changed values. This identifies a writer
// whose entry did not change because it rewrote the same fields within one second.
func ownerOfChanges(before, after *object) Write {
	allFields := fieldSet{}
	for _, entry := range slices.Concat(before.ManagedFields, after.ManagedFields) {
		allFields.add(fieldsOf(entry))
	}

	old := before.content()
	current := after.content()
	if old == nil || current == nil {
		return Write{UnknownReason: Undecided}
	}

	deadline := time.Now().Add(maxCompareTime)
	var owners []metav1.ManagedFieldsEntry
	for _, entry := range after.ManagedFields {
		if fieldsOf(entry).changed(allFields, old, current, deadline) {
			owners = append(owners, entry)
		}
	}

	switch {
	case time.Now().After(deadline): // there may be more owners
		return Write{UnknownReason: Undecided}
	case len(owners) == 0 && lostFields(before, after):
		return Write{UnknownReason: RemovedFields}
	case len(owners) == 0:
		return Write{UnknownReason: Undecided}
	}

	// If the owner made the write, its entry has the latest time. Otherwise, an admission webhook may have
	// changed the value during another manager's request, which managedFields does not record.
	for _, entry := range after.ManagedFields {
		if owners[0].Time.Before(entry.Time) {
			return Write{UnknownReason: Undecided}
		}
	}
	return onlyManager(owners)
}

// onlyManager attributes a write to the manager that all entries have in common. If the entries have
// different or unnamed managers, the writer is Undecided.
func onlyManager(entries []metav1.ManagedFieldsEntry) Write {
	w := Write{Writer: entries[0].Manager, Subresource: entries[0].Subresource}
	for _, entry := range entries {
		if entry.Manager != w.Writer || entry.Manager == "" {
			return Write{UnknownReason: Undecided}
		}
		if entry.Subresource != w.Subresource {
			w.Subresource = ""
		}
	}
	return w
}

// lostFields reports whether any entry has disappeared or lost a field.
func lostFields(before, after *object) bool {
	for id, old := range before.entries {
		if entry, found := after.entries[id]; !found || hasMoreFields(old, entry) {
			return true
		}
	}
	return false
}

// hasMoreFields reports whether entry has a field that other does not.
func hasMoreFields(entry, other metav1.ManagedFieldsEntry) bool {
	if bytes.Equal(entry.FieldsV1.GetRawBytes(), other.FieldsV1.GetRawBytes()) {
		return false
	}
	return !fieldsOf(other).contains(fieldsOf(entry))
}

// fieldSet is a tree of fields in the FieldsV1 format. A step is "f:NAME" in a map, "k:KEYS" or
// "v:VALUE" in a list, or "." for the parent itself.
type fieldSet map[string]fieldSet

// fieldsOf returns the fields that an entry owns, or nil if they cannot be decoded.
func fieldsOf(entry metav1.ManagedFieldsEntry) fieldSet {
	var set fieldSet
	if json.Unmarshal(entry.FieldsV1.GetRawBytes(), &set) != nil {
		return nil
	}
	return set
}

// add merges the fields of other into s.
func (s fieldSet) add(other fieldSet) {
	for step, children := range other {
		if s[step] == nil {
			s[step] = fieldSet{}
		}
		s[step].add(children)
	}
}

// contains reports whether s has every field of other, ignoring "." steps.
func (s fieldSet) contains(other fieldSet) bool {
	for step, children := range other {
		if step == "." {
			continue
		}
		if own, found := s[step]; !found || !own.contains(children) {
			return false
		}
	}
	return true
}

// changed reports whether a field in the set has a new value. allFields, which holds the fields of all
// managers, is needed because owning a map or list does not imply owning elements that have their own
// managers. After the deadline, changed gives up and returns false.
func (s fieldSet) changed(allFields fieldSet, before, after any, deadline time.Time) bool {
	if after == nil { // a removed field cannot be attributed to its owner
		return false
	}
	if len(allFields) == 0 { // no manager owns anything inside this field, so compare the whole value
		return len(s) == 0 && time.Now().Before(deadline) && !reflect.DeepEqual(before, after)
	}

	for step, children := range s {
		if time.Now().After(deadline) {
			return false
		}
		if children.changed(allFields[step], follow(before, step), follow(after, step), deadline) {
			return true
		}
	}
	return false
}

// follow returns the part of a value that a step selects, or nil. A "v:" step selects nothing because such
// an element cannot change without changing the field set as well.
func follow(value any, step string) any {
	kind, selector, _ := strings.Cut(step, ":")
	switch value := value.(type) {
	case map[string]any:
		if kind == "f" {
			return value[selector]
		}
	case []any:
		var keys map[string]any
		if kind == "k" && json.Unmarshal([]byte(selector), &keys) == nil {
			return elementWith(keys, value)
		}
	}
	return nil
}

// elementWith returns the first list element whose fields match keys, or nil.
func elementWith(keys map[string]any, list []any) any {
	for _, element := range list {
		if fields, ok := element.(map[string]any); ok && hasFields(fields, keys) {
			return element
		}
	}
	return nil
}

// hasFields reports whether fields includes all of want. It looks at no more values than fields has.
func hasFields(fields, want map[string]any) bool {
	for name, value := range want {
		if got, found := fields[name]; !found || !reflect.DeepEqual(got, value) {
			return false
		}
	}
	return true
}
