// SPDX-License-Identifier: Apache-2.0

package kubernetes

// IsWellKnown reports whether a name is a default prefix or the name under which kube-apiserver stores a
// common built-in resource. Such names are the same in every cluster, so they are safe to publish.
func IsWellKnown(name string) bool {
	switch name {
	case "/registry/", "/registry/events/", "/kubernetes.io/", "/kubernetes.io/events/",
		"apiextensions.k8s.io", "apiextensions.k8s.io/customresourcedefinitions",
		"apiregistration.k8s.io", "apiregistration.k8s.io/apiservices",
		"certificatesigningrequests", "clusterrolebindings", "clusterroles", "configmaps",
		"controllerrevisions", "cronjobs", "csinodes", "daemonsets", "deployments", "endpoints", "endpointslices",
		"events", "flowschemas", "horizontalpodautoscalers", "ingress", "jobs", "leases", "limitranges",
		"masterleases", "minions", "namespaces", "networkpolicies", "nodes", "persistentvolumeclaims",
		"persistentvolumes", "poddisruptionbudgets", "pods", "priorityclasses", "ranges", "replicasets",
		"resourcequotas", "rolebindings", "roles", "secrets", "serviceaccounts", "services",
		"services/endpoints", "services/specs", "statefulsets", "storageclasses", "volumeattachments":
		return true
	}
	return false
}
