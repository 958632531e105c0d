// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
)

// Anyone who may write one object chooses its size and shape, so these limits bound the work for each change.
const (
	// maxObjectBytes is the size of the largest request that an API server accepts.
	maxObjectBytes = 3 << 20
	// maxTypedBytes is the size of the largest object that is decoded into a Go type with large list elements.
	// For example, two bytes of a Pod can stand for a container, which takes 400 bytes of memory.
	maxTypedBytes = 128 << 10
	// maxMetadataEntries limits the number of field managers and owners together, for the same reason.
	maxMetadataEntries = 1000
	// maxDepth is how many levels of nested messages are searched for timestamps.
	maxDepth = 32
	// maxCompareTime limits the search for the owner of the changed values. The search can be quadratic in
	// several ways, but takes about a millisecond for an ordinary object.
	maxCompareTime = 250 * time.Millisecond
)

var errTooLarge = errors.New("the object is too large")

// object is a stored object of any kind.
type object struct {
	metav1.PartialObjectMetadata
	entries map[entryID]metav1.ManagedFieldsEntry // ManagedFields without duplicates

	encoded  []byte // without the envelope
	protobuf bool   // false for JSON, which custom resources use

	cachedContent map[string]any
}

// message is an API type with a generated protobuf decoder.
type message interface{ Unmarshal(data []byte) error }

// decodeObject decodes the kind and metadata of a stored value.
func decodeObject(value []byte) (*object, error) {
	if len(value) > maxObjectBytes {
		return nil, errTooLarge
	}
	o := &object{encoded: value, entries: map[entryID]metav1.ManagedFieldsEntry{}}

	var envelope runtime.Unknown
	if rest, ok := bytes.CutPrefix(value, []byte(protobufMarker)); ok {
		if err := envelope.Unmarshal(rest); err != nil {
			return nil, err
		}
		o.encoded = envelope.Raw
		o.protobuf = true
		o.APIVersion = envelope.APIVersion
		o.Kind = envelope.Kind
	}

	if err := o.decode(&o.PartialObjectMetadata); err != nil {
		return nil, err
	}
	if o.Name == "" {
		return nil, errors.New("the object has no name")
	}
	if len(o.ManagedFields)+len(o.OwnerReferences) > maxMetadataEntries {
		return nil, errTooLarge
	}

	for _, e := range o.ManagedFields {
		o.entries[entryID{e.Manager, e.Operation, e.Subresource, e.APIVersion}] = e
	}
	return o, nil
}

// decode unmarshals the object from protobuf or JSON.
func (o *object) decode(into message) error {
	switch into.(type) {
	case *metav1.PartialObjectMetadata, *corev1.ConfigMap, *corev1.Secret: // often large, but cheap to decode
	default:
		if len(o.encoded) > maxTypedBytes {
			return errTooLarge
		}
	}

	if o.protobuf {
		return into.Unmarshal(o.encoded)
	}
	return json.Unmarshal(o.encoded, into)
}

// fullKind returns the API version and kind, such as "apps/v1 Deployment".
func (o *object) fullKind() string { return o.APIVersion + " " + o.Kind }

// content returns the object's fields by their JSON names, without managedFields. For protobuf kinds that
// goTypes does not list, it returns only the metadata. It returns nil if the object cannot be decoded.
func (o *object) content() map[string]any {
	if o.cachedContent != nil {
		return o.cachedContent
	}

	var content map[string]any
	if o.protobuf {
		var typed message = &metav1.PartialObjectMetadata{}
		if goType, found := goTypes[o.fullKind()]; found {
			typed = reflect.New(goType).Interface().(message)
		}
		if o.decode(typed) != nil {
			return nil
		}
		content, _ = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
	} else if json.Unmarshal(o.encoded, &content) != nil {
		return nil
	}

	if metadata, ok := content["metadata"].(map[string]any); ok {
		delete(metadata, "managedFields")
	}
	o.cachedContent = content
	return content
}

// goTypes has the Go type for each kind, which is needed because protobuf does not store field names. Each
// type adds to the binary size, so rarely updated kinds are left out.
var goTypes = map[string]reflect.Type{
	"v1 ConfigMap":             reflect.TypeFor[corev1.ConfigMap](),
	"v1 Endpoints":             reflect.TypeFor[corev1.Endpoints](), //nolint:staticcheck // deprecated, but clusters still write it
	"v1 Event":                 reflect.TypeFor[corev1.Event](),
	"v1 Node":                  reflect.TypeFor[corev1.Node](),
	"v1 PersistentVolume":      reflect.TypeFor[corev1.PersistentVolume](),
	"v1 PersistentVolumeClaim": reflect.TypeFor[corev1.PersistentVolumeClaim](),
	"v1 Pod":                   reflect.TypeFor[corev1.Pod](),
	"v1 ResourceQuota":         reflect.TypeFor[corev1.ResourceQuota](),
	"v1 Secret":                reflect.TypeFor[corev1.Secret](),
	"v1 Service":               reflect.TypeFor[corev1.Service](),
	"v1 ServiceAccount":        reflect.TypeFor[corev1.ServiceAccount](),
	"admissionregistration.k8s.io/v1 MutatingWebhookConfiguration":   reflect.TypeFor[admissionregistrationv1.MutatingWebhookConfiguration](),
	"admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration": reflect.TypeFor[admissionregistrationv1.ValidatingWebhookConfiguration](),
	"apps/v1 DaemonSet":                        reflect.TypeFor[appsv1.DaemonSet](),
	"apps/v1 Deployment":                       reflect.TypeFor[appsv1.Deployment](),
	"apps/v1 ReplicaSet":                       reflect.TypeFor[appsv1.ReplicaSet](),
	"apps/v1 StatefulSet":                      reflect.TypeFor[appsv1.StatefulSet](),
	"autoscaling/v2 HorizontalPodAutoscaler":   reflect.TypeFor[autoscalingv2.HorizontalPodAutoscaler](),
	"batch/v1 CronJob":                         reflect.TypeFor[batchv1.CronJob](),
	"batch/v1 Job":                             reflect.TypeFor[batchv1.Job](),
	"coordination.k8s.io/v1 Lease":             reflect.TypeFor[coordinationv1.Lease](),
	"discovery.k8s.io/v1 EndpointSlice":        reflect.TypeFor[discoveryv1.EndpointSlice](),
	"networking.k8s.io/v1 Ingress":             reflect.TypeFor[networkingv1.Ingress](),
	"policy/v1 PodDisruptionBudget":            reflect.TypeFor[policyv1.PodDisruptionBudget](),
	"rbac.authorization.k8s.io/v1 ClusterRole": reflect.TypeFor[rbacv1.ClusterRole](),
}

// isUnchanged reports whether two versions of an object differ only in timestamps and managed fields.
// Timestamps are recognized by their format.
func isUnchanged(before, after *object) bool {
	if before.protobuf && after.protobuf {
		return bytes.Equal(before.withoutTimestamps(), after.withoutTimestamps())
	}
	return !before.protobuf && !after.protobuf && equalExceptTimestamps(before.content(), after.content())
}

// withoutTimestamps returns a protobuf object without timestamps and managed fields, in a form that is useful
// only for comparison.
func (o *object) withoutTimestamps() []byte {
	metadata := o.ObjectMeta
	metadata.ManagedFields = nil
	encodedMetadata, _ := metadata.Marshal()
	out := appendFields(nil, encodedMetadata, maxDepth)

	// Skip the original metadata, which is the first field of every object.
	_, _, metadataSize := protowire.ConsumeField(o.encoded)
	return appendFields(out, o.encoded[metadataSize:], maxDepth)
}

// appendFields appends the fields of a protobuf message to out, omitting timestamps and length prefixes.
// Data that is not a valid message, such as a string, is appended unchanged, and so is anything that is
// nested more than depth levels deep.
func appendFields(out, message []byte, depth int) []byte {
	start := len(out)
	for rest := message; len(rest) > 0; {
		// protowire returns a negative size for malformed data.
		number, wireType, tagSize := protowire.ConsumeTag(rest)
		valueSize := -1
		if tagSize > 0 {
			valueSize = protowire.ConsumeFieldValue(number, wireType, rest[tagSize:])
		}
		if valueSize < 0 { // not a message, so discard the fields that were already appended
			return append(out[:start], message...)
		}

		out = append(out, rest[:tagSize]...)
		rest = rest[tagSize:]

		value, n := protowire.ConsumeBytes(rest)
		mayBeMessage := wireType == protowire.BytesType && n > 0
		switch {
		case !mayBeMessage || depth == 0:
			out = append(out, rest[:valueSize]...)
		case !isTime(value):
			out = appendFields(out, value, depth-1)
		}
		rest = rest[valueSize:]
	}
	return out
}

// isTime reports whether a message looks like a Kubernetes timestamp, which consists of a plausible Unix
// time in seconds, followed by nanoseconds.
func isTime(message []byte) bool {
	const (
		secondsField = 1
		nanosField   = 2
		minSeconds   = 1e9  // September 2001
		maxSeconds   = 1e10 // November 2286
	)

	number, wireType, tagSize := protowire.ConsumeTag(message)
	if number != secondsField || wireType != protowire.VarintType {
		return false
	}

	seconds, size := protowire.ConsumeVarint(message[tagSize:])
	if size < 0 || seconds < minSeconds || seconds > maxSeconds {
		return false
	}

	rest := message[tagSize+size:]
	number, wireType, tagSize = protowire.ConsumeTag(rest)
	if number != nanosField || wireType != protowire.VarintType {
		return false
	}

	// The nanoseconds must be the last field.
	return protowire.ConsumeFieldValue(number, wireType, rest[tagSize:]) == len(rest)-tagSize
}

// equalExceptTimestamps reports whether two decoded JSON values differ only in RFC 3339 timestamps.
func equalExceptTimestamps(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, equalExceptTimestamps)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equalExceptTimestamps)
	}
	return a == b || isTimeOrNull(a) && isTimeOrNull(b)
}

func isTimeOrNull(value any) bool {
	text, _ := value.(string)
	_, err := time.Parse(time.RFC3339, text)
	return err == nil || value == nil
}
