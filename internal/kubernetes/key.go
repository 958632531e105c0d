// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"strings"
)

// Key is what a key tells about the object of Kubernetes stored in it.
type Key struct{ Resource, Namespace, Name string }

// ParseKey parses /registry/RESOURCE/NAMESPACE/NAME, or /registry/RESOURCE/NAME for
// objects without a namespace. OpenShift uses /kubernetes.io/ and /openshift.io/ instead.
// Some resources have two segments: those of API groups, whose first one has a dot, and a few
// core ones. In any other key, the first two segments are the resource and the rest is the
// name. It never fails.
func ParseKey(key string) Key {
	root, rest := cut(key, 2)
	if !IsKnownRoot(root+"/") || rest == "" || rest[0] == '/' {
		segments := 2
		if strings.HasPrefix(key, "/") {
			segments = 3 // the first one is empty
		}
		resource, name := cut(key, segments)
		return Key{Resource: resource, Name: name}
	}
	resource, names := cut(rest, 1)
	switch two, rest := cut(rest, 2); {
	case strings.Contains(resource, "."), two == "services/specs", two == "services/endpoints", two == "ranges/serviceips", two == "ranges/servicenodeports":
		resource, names = two, rest
	}
	if namespace, name, ok := strings.Cut(names, "/"); ok {
		return Key{resource, namespace, name}
	}
	return Key{Resource: resource, Name: names}
}

// cut cuts a text after its first n segments.
func cut(text string, n int) (head, tail string) {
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
