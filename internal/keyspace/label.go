// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
)

const maxLabelBytes = 200

// Label converts a group name to a label value that is valid UTF-8, non-empty, limited in length and
// unique to that name. Names that are valid in Kubernetes are unchanged, and others are escaped like Go
// strings. No name maps to the reserved values __other__ or __leaf__.
func Label(name []byte) string {
	switch text := escape(name); {
	case text == "":
		return `\empty`
	case len(text) > maxLabelBytes: // escaping at most quadruples the length, so name has over 50 bytes
		return fmt.Sprintf(`%s\sha256:%x`, escape(name[:50]), sha256.Sum256(name))
	default:
		return text
	}
}

func escape(name []byte) string {
	quoted := strconv.Quote(string(name))
	text := quoted[1 : len(quoted)-1]
	if strings.HasPrefix(text, "__") {
		return `\x5f` + text[1:]
	}
	return text
}
