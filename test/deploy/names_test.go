// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"testing"
)

var alertName = regexp.MustCompile(`\bEtcd[A-Z][A-Za-z0-9]+\b`)

// forEachText calls visit for every regular file at or under the given repository paths, except for images.
func forEachText(t *testing.T, paths []string, visit func(file, text string)) {
	t.Helper()
	for _, path := range paths {
		must(t, filepath.WalkDir(filepath.Join(root, path), func(file string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if entry.Type().IsRegular() && filepath.Ext(file) != ".png" {
				visit(file, readFile(t, file))
			}
			return nil
		}))
	}
}

// TestVersion checks that manifests and instructions use the newest version in the changelog.
func TestVersion(t *testing.T) {
	newest := regexp.MustCompile(`(?m)^## (\d\S*)`).FindStringSubmatch(readFile(t, root, "CHANGELOG.md"))[1]
	version := regexp.MustCompile(`(?:ghcr\.io/etcdops/\w+:|VERSION=|etcdops-|etcd-exporter[_-]|ersion: )(\d+\.\d+\.\d+)`)

	found := 0
	forEachText(t, []string{"README.md", "docs", "deploy"}, func(file, text string) {
		for _, match := range version.FindAllStringSubmatch(text, -1) {
			found++
			if match[1] != newest {
				t.Errorf("%s has %q, but the newest version is %s", file, match[0], newest)
			}
		}
	})
	if found < 10 { // the pattern has probably stopped matching
		t.Errorf("only %d versions found", found)
	}
}

// TestNames checks that docs/ and deploy/ mention only alerts that exist.
func TestNames(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "alerts", "*.yaml"))
	must(t, err)

	known := map[string]bool{}
	for _, file := range files {
		for _, name := range alertName.FindAllString(readFile(t, file), -1) {
			known[name] = true
		}
	}

	forEachText(t, []string{"deploy", "docs"}, func(file, text string) {
		for _, name := range alertName.FindAllString(text, -1) {
			if !known[name] {
				t.Errorf("%s mentions the unknown alert %s", file, name)
			}
		}
	})
}
