// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// TestStoredObjectCounts checks that each key counts toward the resource under which kube-apiserver serves it.
func TestStoredObjectCounts(t *testing.T) {
	m := &member{keyCounts: map[string]int64{}, isCustom: map[string]bool{}}
	for _, key := range []string{
		"/registry/apiextensions.k8s.io/customresourcedefinitions/services.example.com",
		"/registry/example.com/services/shop/a",
		"/registry/example.com/services/shop/b",
		"/registry/services/specs/default/kubernetes",
		"/registry/minions/worker",
		"/registry/deployments/shop/web",
		"compact_rev_key", // not a Kubernetes object, so not counted
	} {
		m.countKey([]byte(key))
	}

	for r, want := range map[schema.GroupVersionResource]int64{
		{Group: "example.com", Version: "v1", Resource: "services"}:                           2,
		{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}: 1,
		{Version: "v1", Resource: "services"}:                                                 1,
		{Version: "v1", Resource: "nodes"}:                                                    1,
		{Group: "apps", Version: "v1", Resource: "deployments"}:                               1,
		{Version: "v1", Resource: "endpoints"}:                                                0,
	} {
		if got := m.keyCounts[m.storedName(r)]; got != want {
			t.Errorf("%v: got %d keys, want %d", r, got, want)
		}
	}

	if len(m.keyCounts) != 5 {
		t.Errorf("got resources %v, want 5", m.keyCounts)
	}
}

// TestReasons checks the classification of real error messages from kube-apiserver 1.36.
func TestReasons(t *testing.T) {
	for _, test := range []struct {
		name  string
		value string
		err   string
		want  string
	}{
		{
			name:  "missing encryption key",
			value: "k8s:enc:aescbc:v1:a:x",
			err:   `unable to transform key "/registry/secrets/default/s": no matching key was found for the provided AES transformer`,
			want:  reasonEncryption,
		},
		{
			name:  "encrypted value with an unknown version",
			value: "k8s:enc:aescbc:v1:a:x",
			err:   `no kind "Secret" is registered for version "v9" in scheme "pkg/runtime/scheme.go:111"`,
			want:  reasonUnknownAPI,
		},
		{
			name:  "plain value with an unknown version",
			value: `{"apiVersion": "apps/v3"}`,
			err:   `no kind "Deployment" is registered for version "apps/v3" in scheme "pkg/runtime/scheme.go:111"`,
			want:  reasonUnknownAPI,
		},
		{
			name:  "garbage",
			value: "k8s",
			err:   "illegal base64 data at input byte 0",
			want:  reasonUndecodable,
		},
	} {
		if got := reasonOf([]byte(test.value), test.err); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
