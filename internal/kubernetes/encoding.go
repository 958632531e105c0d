// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"encoding/json"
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

// IsCoreObject reports whether value is how an API server stores an object of the core API group, such as a
// Namespace or an Event. path is the end of the key: NAME or NAMESPACE/NAME.
func IsCoreObject(path string, value []byte) bool {
	if IsEncrypted(value) || bytes.HasPrefix(value, []byte(protobufMarker)) {
		return true
	}

	// JSON has no marker, and other applications imitate the format or keep copies of objects.
	var object struct {
		APIVersion, Kind string
		Metadata         struct{ Namespace, Name, UID string }
	}
	if json.Unmarshal(value, &object) != nil {
		return false
	}
	hasMatchingKey := path == strings.TrimPrefix(object.Metadata.Namespace+"/"+object.Metadata.Name, "/")
	return object.APIVersion == "v1" && object.Kind != "" && object.Metadata.UID != "" && hasMatchingKey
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
