// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"slices"
	"strings"
)

// Key identifies the Kubernetes object that is stored under an etcd key.
type Key struct {
	Resource  string // as it appears in keys, such as minions for nodes
	Namespace string // empty for cluster-scoped objects
	Name      string
}

// ParseKey parses /registry/RESOURCE/NAMESPACE/NAME, or /registry/RESOURCE/NAME for cluster-scoped
// objects. It also accepts OpenShift's roots, /kubernetes.io/ and /openshift.io/. RESOURCE consists of two
// segments if it starts with an API group or is one of a few core resources, such as services/specs.
//
// ParseKey never fails. For any other key, it treats the first two segments as the resource and the
// remaining segments as the name.
func ParseKey(key string) Key {
	root, rest := cutAtSlash(key, 2)
	hasResource := rest != "" && rest[0] != '/'
	if !IsKnownRoot(root+"/") || !hasResource {
		segments := 2
		if strings.HasPrefix(key, "/") {
			segments = 3 // the segment before the leading slash is empty
		}
		resource, name := cutAtSlash(key, segments)
		return Key{Resource: resource, Name: name}
	}

	resource, names := cutAtSlash(rest, 1)
	twoSegments, remainder := cutAtSlash(rest, 2)
	if isAPIGroup(resource) || slices.Contains(nestedResources, twoSegments) {
		resource = twoSegments
		names = remainder
	}

	if namespace, name, ok := strings.Cut(names, "/"); ok {
		return Key{Resource: resource, Namespace: namespace, Name: name}
	}
	return Key{Resource: resource, Name: names}
}

// nestedResources lists the core resources that have two path segments.
var nestedResources = []string{"services/specs", "services/endpoints", "ranges/serviceips", "ranges/servicenodeports"}

// cutAtSlash splits text at its nth slash. If there are fewer slashes, tail is empty.
func cutAtSlash(text string, n int) (head, tail string) {
	end := -1
	for range n {
		next := strings.IndexByte(text[end+1:], '/')
		if next < 0 {
			return text, ""
		}
		end += next + 1
	}
	return text[:end], text[end+1:]
}
