// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestDemo causes a flood and expects the alert to fire, the remediation to succeed, and the alert to resolve.
func TestDemo(t *testing.T) {
	root := filepath.Join("..", "..")
	if _, err := stack.Tool(root, "prometheus"); err != nil {
		t.Fatal(err)
	}

	var out bytes.Buffer
	f := &flags{root: root, after: time.Hour, events: 21_000, once: true}
	if err := run(t.Context(), f, strings.NewReader("\n"), &out); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}

	// The alert may resolve before the last events have been deleted.
	for _, result := range []string{"prune_events .*succeeded", "EtcdKeysFlood resolved"} {
		want := regexp.MustCompile(`(?s)EtcdKeysFlood firing.*` + result)
		if !want.Match(out.Bytes()) {
			t.Errorf("the output does not match %s:\n%s", want, &out)
		}
	}
}
