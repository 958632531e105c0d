// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
)

// TestUnmatchedKeys checks that the exporter counts the keys outside its prefixes and suggests the
// keyspaces setting, but only when the prefixes match nothing.
func TestUnmatchedKeys(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)

	for name, test := range map[string]struct {
		keyspaces string // defaults to the Kubernetes prefixes
		keys      []string
		unmatched int
	}{
		"empty":                      {},
		"events in another etcd":     {keys: []string{"/registry/namespaces/a", "/registry/pods/a/b", "compact_rev_key"}},
		"only the events prefix":     {keyspaces: "[{prefix: /registry/events/}]", keys: []string{"/registry/namespaces/a"}},
		"only events":                {keys: []string{"/registry/events/a/b", "compact_rev_key"}},
		"only events, all expired":   {keys: []string{"compact_rev_key"}},
		"one of two prefixes in use": {keyspaces: "[{prefix: /a/}, {prefix: /b/}]", keys: []string{"/b/1", "/c/1"}},
		"other applications":         {keys: []string{"PRIVATE/meta/1", "/PRIVATE/routes/1", "PRIVATE"}, unmatched: 3},
		"directories named like Kubernetes resources": {
			keys:      []string{"/shop/events/PRIVATE/1", "/shop/PRIVATE/cart", "/a/b/namespaces/PRIVATE/1", "/kubernetes.io/events/PRIVATE/1"},
			unmatched: 4,
		},
		"typo": {keyspaces: "[{prefix: /regisrty/}]", keys: []string{"/registry/namespaces/a"}, unmatched: 1},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := client.Delete(t.Context(), "", clientv3.WithFromKey())
			must(t, err)
			for _, key := range test.keys {
				_, err := client.Put(t.Context(), key, "value")
				must(t, err)
			}

			text := fmt.Sprintf("clusters:\n  - name: lab\n    endpoints: [%s]\n", l.Endpoints()[0])
			prefixes := 2 // the default keyspaces
			if test.keyspaces != "" {
				text += "    keyspaces: " + test.keyspaces + "\n"
				prefixes = strings.Count(test.keyspaces, "prefix")
			}

			e := startExporter(t, "--config.file="+writeConfig(t, text))
			await(t, "all prefixes are counted", func() error {
				if n := len(e.scrape(t, "/metrics").find("keyspace_scan_timestamp_seconds")); n < prefixes {
					return fmt.Errorf("%d of %d prefixes are counted", n, prefixes)
				}
				return nil
			})

			if test.unmatched == 0 {
				if strings.Contains(e.get(t, "/metrics").body, `prefix=""`) || strings.Contains(e.Log(), "keyspaces") {
					t.Errorf("unexpected hint about unmatched keys:\n%s", e.Log())
				}
				return
			}

			check(t, e.scrape(t, "/metrics").has(fmt.Sprintf(`keyspace_keys{prefix=""} %d`, test.unmatched)))
			check(t, e.logged(t.Context(), 1, "match none", "keyspaces"), e.hides(t, "PRIVATE"))
		})
	}
}
