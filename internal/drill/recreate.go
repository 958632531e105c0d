// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"encoding/json"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// removeGenerated removes the fields that Kubernetes generated for the original object, as well as fields
// that would cause a recreated object to be rejected or deleted. It keeps the status: the API server
// usually ignores that field, but some custom resources store regular data in it.
func removeGenerated(object *unstructured.Unstructured) {
	switch object.GroupVersionKind().GroupKind().String() {
	case "Job.batch":
		removeJobSelector(object)
	case "Service":
		removeServiceAddresses(object)
	case "Pod":
		removePodPlacement(object)
	case "PersistentVolume":
		// Keep the volume reserved for its claim by name only. If claimRef had a deleted claim's UID,
		// Kubernetes would release the volume and possibly delete its data.
		remove(object, "spec", "claimRef", "uid")
		remove(object, "spec", "claimRef", "resourceVersion")
	case "PersistentVolumeClaim":
		// With these annotations, the claim would be marked as Lost until its volume referred back to it.
		remove(object, "metadata", "annotations", "pv.kubernetes.io/bind-completed")
		remove(object, "metadata", "annotations", "pv.kubernetes.io/bound-by-controller")
	case "Secret":
		removeServiceAccountToken(object)
	}

	for _, field := range []string{
		"uid", "resourceVersion", "generation", "managedFields",
		"creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
	} {
		remove(object, "metadata", field)
	}

	// The API server adds these two finalizers during a deletion. If kept, they would affect how the
	// recreated object is deleted.
	finalizers := slices.DeleteFunc(object.GetFinalizers(), func(name string) bool {
		return name == metav1.FinalizerDeleteDependents || name == metav1.FinalizerOrphanDependents
	})
	remove(object, "metadata", "finalizers")
	if len(finalizers) > 0 {
		object.SetFinalizers(finalizers)
	}
}

// removeJobSelector removes a Job's generated selector and the labels that contain its UID and name.
func removeJobSelector(job *unstructured.Unstructured) {
	if manual, _, _ := unstructured.NestedBool(job.Object, "spec", "manualSelector"); manual {
		return
	}

	remove(job, "spec", "selector")
	for _, prefix := range []string{"", "batch.kubernetes.io/"} {
		for _, label := range []string{prefix + "controller-uid", prefix + "job-name"} {
			remove(job, "metadata", "labels", label)
			remove(job, "spec", "template", "metadata", "labels", label)
		}
	}
}

// removeServiceAddresses removes the addresses and ports that the API server allocated because they may
// since have been assigned to another Service. It keeps any that a client chose explicitly.
func removeServiceAddresses(service *unstructured.Unstructured) {
	address, _, _ := unstructured.NestedString(service.Object, "spec", "clusterIP")
	headless := address == "None"
	keepAddress := headless || setByClient(service, "f:clusterIP") || setByClient(service, "f:clusterIPs")
	if !keepAddress {
		remove(service, "spec", "clusterIP")
		remove(service, "spec", "clusterIPs")
	}

	if !setByClient(service, "f:healthCheckNodePort") {
		remove(service, "spec", "healthCheckNodePort")
	}

	field, _, _ := unstructured.NestedFieldNoCopy(service.Object, "spec", "ports")
	ports, _ := field.([]any)
	for _, item := range ports {
		port, _ := item.(map[string]any)
		// managedFields identifies each port in the list by its number and protocol.
		key := fmt.Sprintf(`k:{"port":%d,"protocol":%q}`, port["port"], port["protocol"])
		if !setByClient(service, "f:ports", key, "f:nodePort") {
			delete(port, "nodePort")
		}
	}
}

// removePodPlacement removes the node that the scheduler assigned to a pod, as well as the fields that
// could cause a recreated pod to be rejected.
func removePodPlacement(pod *unstructured.Unstructured) {
	if !setByClient(pod, "f:nodeName") {
		remove(pod, "spec", "nodeName")
	}

	// These fields must match the PriorityClass and the RuntimeClass, which may have changed.
	for _, field := range []string{"priority", "preemptionPolicy", "overhead"} {
		remove(pod, "spec", field)
	}

	// A pod cannot be created with ephemeral containers.
	remove(pod, "spec", "ephemeralContainers")
}

// removeServiceAccountToken removes the token and the ServiceAccount's UID from a token Secret so that
// Kubernetes issues a new token. Kubernetes would delete a Secret that had a former ServiceAccount's UID.
func removeServiceAccountToken(secret *unstructured.Unstructured) {
	if secret.Object["type"] != "kubernetes.io/service-account-token" {
		return
	}

	remove(secret, "metadata", "annotations", "kubernetes.io/service-account.uid")
	remove(secret, "data", "token")
}

// setByClient reports whether a client set a field under spec. The path uses the notation of
// managedFields, which does not list the values that the API server allocates.
func setByClient(object *unstructured.Unstructured, path ...string) bool {
	path = append([]string{"f:spec"}, path...)

	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		var fields map[string]any
		if json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			return false
		}

		_, found, _ := unstructured.NestedFieldNoCopy(fields, path...)
		return found
	})
}

func remove(object *unstructured.Unstructured, path ...string) {
	unstructured.RemoveNestedField(object.Object, path...)
}
