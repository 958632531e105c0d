// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"strings"
)

const (
	// protobufMarker starts a protobuf-encoded value and is followed by a runtime.Unknown.
	protobufMarker = "k8s\x00"
	// encryptedMarker starts a value that is encrypted at rest and is followed by "PROVIDER:VERSION:KEY:".
	encryptedMarker = "k8s:enc:"
	// maxEncryptionHeader limits how many bytes of a value are searched for the name of the encryption key.
	maxEncryptionHeader = 300
)

// IsEncrypted reports whether value was encrypted at rest by an API server.
func IsEncrypted(value []byte) bool {
	return bytes.HasPrefix(value, []byte(encryptedMarker))
}

// LooksLikeObject reports whether value appears to be a Kubernetes object in protobuf, JSON, or encrypted
// form. It does not decode the value.
func LooksLikeObject(value []byte) bool {
	return bytes.HasPrefix(value, []byte("k8s")) || bytes.Contains(value, []byte(`"apiVersion"`))
}

// SecretEncryption describes how a stored Secret is encrypted at rest. It returns either "not encrypted" or
// the provider, version, and key name, as in "aescbc:v1:key1". The result is empty for a value that an API
// server did not write.
func SecretEncryption(value []byte) string {
	if IsEncrypted(value) {
		header := value[len(encryptedMarker):min(len(value), maxEncryptionHeader)]

		const headerFields = 3 // provider, version, and key name
		fields := strings.SplitN(string(header), ":", headerFields+1)
		if hasCiphertext := len(fields) > headerFields; hasCiphertext {
			return strings.Join(fields[:headerFields], ":")
		}
	}

	if bytes.HasPrefix(value, []byte(protobufMarker)) || bytes.HasPrefix(value, []byte(`{"kind":"Secret"`)) {
		return "not encrypted"
	}
	return ""
}
