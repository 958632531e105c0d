// SPDX-License-Identifier: Apache-2.0

// Package need decides what happens to a test whose tools or privileges are missing.
package need

import (
	"os"
	"testing"
)

// Tool ends the test if err, the result of looking for a tool, is not nil. It skips the test,
// except when the environment variable CI is set: there, a skipped test would hide a broken setup.
func Tool(t testing.TB, err error) {
	t.Helper()
	if err == nil {
		return
	}

	if os.Getenv("CI") != "" {
		t.Fatal(err)
	}
	t.Skip(err)
}
