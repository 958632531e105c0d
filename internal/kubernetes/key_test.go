// SPDX-License-Identifier: Apache-2.0

package kubernetes_test

import (
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

func TestParseKey(t *testing.T) {
	for _, test := range []struct {
		key       string
		resource  string
		namespace string
		name      string
	}{
		// Built-in resources.
		{key: "/registry/pods/default/web-0", resource: "pods", namespace: "default", name: "web-0"},
		{key: "/registry/events/shop/web-0.17c", resource: "events", namespace: "shop", name: "web-0.17c"},
		{key: "/registry/minions/worker-1", resource: "minions", name: "worker-1"},
		{
			key:       "/registry/services/specs/default/kubernetes",
			resource:  "services/specs",
			namespace: "default",
			name:      "kubernetes",
		},
		{
			key:       "/registry/services/endpoints/default/kubernetes",
			resource:  "services/endpoints",
			namespace: "default",
			name:      "kubernetes",
		},
		{key: "/registry/services/other/x", resource: "services", namespace: "other", name: "x"},
		{key: "/registry/ranges/serviceips", resource: "ranges/serviceips"},
		{key: "/registry/masterleases/10.0.0.1", resource: "masterleases", name: "10.0.0.1"},
		{
			key:       "/registry/leases/kube-node-lease/worker-1",
			resource:  "leases",
			namespace: "kube-node-lease",
			name:      "worker-1",
		},

		// Resources that are stored under their API group.
		{
			key:       "/registry/cert-manager.io/certificates/shop/tls",
			resource:  "cert-manager.io/certificates",
			namespace: "shop",
			name:      "tls",
		},
		{key: "/registry/cert-manager.io/clusterissuers/ca", resource: "cert-manager.io/clusterissuers", name: "ca"},
		{
			key:      "/registry/apiextensions.k8s.io/customresourcedefinitions/a.b",
			resource: "apiextensions.k8s.io/customresourcedefinitions",
			name:     "a.b",
		},

		// Keys with missing, empty, or extra segments.
		{key: "/registry/cert-manager.io", resource: "cert-manager.io"},
		{key: "/registry/cert-manager.io/", resource: "cert-manager.io/"},
		{key: "/registry/health", resource: "health"},
		{key: "/registry/pods/default/", resource: "pods", namespace: "default"},
		{key: "/registry/pods//x", resource: "pods", name: "x"},
		{key: "/registry/pods/a/b/c", resource: "pods", namespace: "a", name: "b/c"},
		{key: "/registry/", resource: "/registry/"},
		{key: "/registry", resource: "/registry"},
		{key: "/registry//pods/x", resource: "/registry/", name: "pods/x"},

		// Keys outside /registry/.
		{key: "kubernetes.io/events/shop/x", resource: "kubernetes.io/events", name: "shop/x"},
		{key: "/kubernetes.io/events/shop/x", resource: "events", namespace: "shop", name: "x"},
		{key: "/calico/ipam/v2/host/a", resource: "/calico/ipam", name: "v2/host/a"},
		{key: "/calico/ipam", resource: "/calico/ipam"},
		{key: "compact_rev_key", resource: "compact_rev_key"},
		{key: ""},
		{key: "/", resource: "/"},
		{key: "//", resource: "//"},
		{key: "\x00\xff/\x1b[2J/b", resource: "\x00\xff/\x1b[2J", name: "b"},
	} {
		want := kubernetes.Key{Resource: test.resource, Namespace: test.namespace, Name: test.name}
		if got := kubernetes.ParseKey(test.key); got != want {
			t.Errorf("ParseKey(%q) = %q, want %q", test.key, got, want)
		}
	}
}

// For any key, the resource, namespace, and name are substrings of the key, in that order.
func FuzzParseKey(f *testing.F) {
	f.Add([]byte("/registry/services/specs/default/kubernetes"))
	f.Add([]byte("/registry//"))
	f.Add([]byte("a/b/c"))

	f.Fuzz(func(t *testing.T, key []byte) {
		got := kubernetes.ParseKey(string(key))
		rest := string(key)
		for _, part := range []string{got.Resource, got.Namespace, got.Name} {
			_, after, found := strings.Cut(rest, part)
			if !found {
				t.Fatalf("ParseKey(%q) = %q, but %q is missing from the key or out of order", key, got, part)
			}
			rest = after
		}
	})
}
