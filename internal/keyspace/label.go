// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
)

const (
	// maxLabelBytes is the length above which an escaped name is truncated and a hash is appended.
	maxLabelBytes = 200
	// truncatedNameBytes is how many bytes of an overlong name are kept. Escaping at most quadruples a
	// name's length, so every overlong name has more bytes than this.
	truncatedNameBytes = maxLabelBytes / 4
)

// Label converts a group name to a label value that is valid UTF-8, non-empty, limited in length, and
// unique to that name. Valid Kubernetes names of up to 200 bytes are unchanged. Other names are escaped like
// Go strings and truncated if needed. No name maps to the reserved values __other__ or __leaf__.
func Label(name []byte) string {
	switch text := escape(name); {
	case text == "":
		return `\empty`
	case len(text) > maxLabelBytes:
		return fmt.Sprintf(`%s\sha256:%x`, escape(name[:truncatedNameBytes]), sha256.Sum256(name))
	default:
		return text
	}
}

// escape returns name as a Go string literal without the quotes. If name starts with two underscores, the
// first is also escaped so that the result cannot be __other__ or __leaf__.
func escape(name []byte) string {
	quoted := strconv.Quote(string(name))
	text := quoted[1 : len(quoted)-1]
	if strings.HasPrefix(text, "__") {
		return `\x5f` + text[1:]
	}
	return text
}
