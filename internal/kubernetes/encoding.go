// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"strings"
)

const (
	// protobufMarker begins a value in the protobuf encoding. A runtime.Unknown follows it.
	protobufMarker = "k8s\x00"
	// encryptedMarker begins a value that is encrypted at rest. PROVIDER:VERSION:KEY: follows it.
	encryptedMarker = "k8s:enc:"
	// maxEncryptionHeader limits how many bytes of a value are searched for the name of the encryption key.
	maxEncryptionHeader = 300
)

// IsEncrypted reports whether an API server has encrypted value at rest.
func IsEncrypted(value []byte) bool {
	return bytes.HasPrefix(value, []byte(encryptedMarker))
}

// LooksLikeObject reports whether value appears to be a Kubernetes object: protobuf, encrypted or
// JSON. It does not decode the value.
func LooksLikeObject(value []byte) bool {
	return bytes.HasPrefix(value, []byte("k8s")) || bytes.Contains(value, []byte(`"apiVersion"`))
}

// SecretEncryption describes how a stored Secret is encrypted at rest. It returns the provider, its
// version and the key name, such as "aescbc:v1:key1", or "not encrypted". The result is empty for a
// value that an API server did not write.
func SecretEncryption(value []byte) string {
	if IsEncrypted(value) {
		header := value[len(encryptedMarker):min(len(value), maxEncryptionHeader)]
		fields := strings.SplitN(string(header), ":", 4) // provider, version, key name and ciphertext
		if len(fields) == 4 {
			return strings.Join(fields[:3], ":")
		}
	}

	if bytes.HasPrefix(value, []byte(protobufMarker)) || bytes.HasPrefix(value, []byte(`{"kind":"Secret"`)) {
		return "not encrypted"
	}
	return ""
}
