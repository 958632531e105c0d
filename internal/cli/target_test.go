// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestFind checks which cluster a command gets, and that another cluster's error does not matter.
func TestFind(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"main":       "{cluster_files: ['*.yml'], clusters: [{name: a, endpoints: ['a:1']}, {name: b, endpoints: ['b:1']}]}",
		"broken.yml": "a: [",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if cfg, _, err := (Target{ConfigFile: "main", Name: "b"}).Find(1); err != nil || cfg.Clusters[0].Name != "b" {
		t.Errorf("got %+v, %v, want cluster b", cfg, err)
	}
	for name, want := range map[string]string{"": "use --cluster", "broken": "invalid YAML", "c": "unknown cluster"} {
		if _, _, err := (Target{ConfigFile: "main", Name: name}).Find(1); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("cluster %q: got %v, want %q", name, err, want)
		}
	}
}
