// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"cmp"
	"regexp"
	"strings"
)

// A root is the prefix under which an API server stores its objects (its --etcd-prefix flag). A root always
// ends with a slash.
const (
	// DefaultRoot is kube-apiserver's default root.
	DefaultRoot = "/registry/"
	// OpenShiftRoot is kube-apiserver's root on OpenShift.
	OpenShiftRoot = "/kubernetes.io/"
	// openShiftAPIRoot is the root of OpenShift's additional API servers.
	openShiftAPIRoot = "/openshift.io/"
)

// Names of resources as they appear in keys.
const (
	Events      = "events"
	Namespaces  = "namespaces"
	Secrets     = "secrets"
	APIServices = "apiregistration.k8s.io/apiservices"

	ValidatingWebhooks = "validatingwebhookconfigurations"
	MutatingWebhooks   = "mutatingwebhookconfigurations"

	customResourceDefinitions = "apiextensions.k8s.io/customresourcedefinitions"
)

// CompactRevisionKey is the key that API servers use to coordinate compactions. The key is outside their
// root and exists even in an etcd cluster that stores none of their objects.
const CompactRevisionKey = "compact_rev_key"

var (
	eventsPrefix        = regexp.MustCompile(`^(/[^/]+)*/events/([a-z0-9]([a-z0-9-]*[a-z0-9])?/)?$`)
	defaultEventsPrefix = regexp.MustCompile(`^/(registry|kubernetes\.io)/events/([^/]+/)?$`)
)

// IsKnownRoot reports whether prefix is the default root of a Kubernetes or OpenShift API server.
func IsKnownRoot(prefix string) bool {
	return prefix == DefaultRoot || prefix == OpenShiftRoot || prefix == openShiftAPIRoot
}

// ResourcePrefix returns the prefix of all objects of a resource, such as /registry/pods/.
func ResourcePrefix(root, resource string) string {
	return root + resource + "/"
}

// NamespacesPrefix returns the prefix of the Namespace objects under root.
func NamespacesPrefix(root string) string {
	return ResourcePrefix(root, Namespaces)
}

// EventsPrefix returns the prefix of the Events under root. The next path segment is the namespace.
func EventsPrefix(root string) string {
	return ResourcePrefix(root, Events)
}

// RootOfEvents is the inverse of EventsPrefix. If prefix does not end with events/, root is the unchanged
// prefix and ok is false.
func RootOfEvents(prefix string) (root string, ok bool) {
	return strings.CutSuffix(prefix, Events+"/")
}

// IsEventsPrefix reports whether prefix is an absolute path that ends with /events/ or /events/NAMESPACE/.
func IsEventsPrefix(prefix string) bool {
	return eventsPrefix.MatchString(prefix)
}

// HoldsOnlyEvents reports whether prefix is an events prefix under a default root. In any
// other prefix, "events" could be the name of a namespace, as in /registry/secrets/events/.
func HoldsOnlyEvents(prefix string) bool {
	return defaultEventsPrefix.MatchString(prefix)
}

// MayBeEventKey reports whether an Event could be stored at key, regardless of the root.
func MayBeEventKey(key string) bool {
	return strings.Contains(key, "/events/")
}

// IsKeyOf reports whether an API server would store event at key, regardless of the root.
func IsKeyOf(key string, event Event) bool {
	return strings.HasSuffix(key, "/events/"+event.Namespace+"/"+event.Name)
}

// IsSecretsPrefix reports whether prefix ends with /secrets/, regardless of the root.
func IsSecretsPrefix(prefix string) bool {
	return strings.HasSuffix(prefix, "/"+Secrets+"/")
}

// StoredName returns the name under which a resource appears in keys. custom is true for a resource
// that is defined by a CustomResourceDefinition.
func StoredName(group, resource string, custom bool) string {
	if custom || group == "apiextensions.k8s.io" || group == "apiregistration.k8s.io" {
		return group + "/" + resource
	}
	return cmp.Or(legacyNames[resource], resource)
}

// legacyNames maps the built-in resources that are stored under another name to that name.
var legacyNames = map[string]string{
	"endpoints":              "services/endpoints",
	"ingresses":              "ingress",
	"nodes":                  "minions",
	"replicationcontrollers": "controllers",
	"services":               "services/specs",
}

// ResourceAt identifies a resource from the first two path segments after the root. It returns the name
// that kubectl uses, such as reports.example.com, and the stored name that appears in keys. If first is an
// API group and second is empty, name is empty.
func ResourceAt(first, second string) (name, stored string) {
	both := first + "/" + second

	switch {
	case isAPIGroup(first) && second == "":
		return "", first
	case isAPIGroup(first):
		return second + "." + first, both
	case both == "services/specs":
		return "services", both
	case both == "services/endpoints":
		return "endpoints", both
	case first == "minions":
		return "nodes", first
	case first == "controllers":
		return "replicationcontrollers", first
	default:
		return first, first
	}
}

// isAPIGroup reports whether the first path segment under a root is an API group rather than a resource.
func isAPIGroup(segment string) bool {
	return strings.Contains(segment, ".")
}

// InternalResources returns the resources that kube-apiserver stores for itself and does not serve.
func InternalResources() []string {
	return []string{"masterleases", "peerserverleases", "ranges/serviceips", "ranges/servicenodeports"}
}

// DefinedResource returns the stored name of the custom resource that the object defines. ok is
// false unless the object is a CustomResourceDefinition.
func (k Key) DefinedResource() (name string, ok bool) {
	if k.Resource != customResourceDefinitions {
		return "", false
	}

	// A CustomResourceDefinition is named PLURAL.GROUP.
	plural, group, _ := strings.Cut(k.Name, ".")
	return StoredName(group, plural, true), true
}
