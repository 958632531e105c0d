// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

var alertName = regexp.MustCompile(`\bEtcd[A-Z][A-Za-z0-9]+\b`)

// TestVersion checks that manifests and instructions use the newest version of the changelog.
func TestVersion(t *testing.T) {
	changelog, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must(t, err)
	newest := regexp.MustCompile(`(?m)^## (\d\S*)`).FindStringSubmatch(string(changelog))[1]
	version := regexp.MustCompile(`(?:ghcr\.io/etcdops/\w+:|VERSION=|etcdops-|etcd-exporter[_-]|ersion: )(\d+\.\d+\.\d+)`)
	found := 0
	for _, dir := range []string{"README.md", "docs", "deploy"} {
		must(t, filepath.WalkDir(filepath.Join(root, dir), func(file string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || filepath.Ext(file) == ".png" {
				return err
			}
			text, err := os.ReadFile(file)
			for _, match := range version.FindAllStringSubmatch(string(text), -1) {
				if found++; match[1] != newest {
					t.Errorf("%s has %q, but the newest version is %s", file, match[0], newest)
				}
			}
			return err
		}))
	}
	if found < 10 {
		t.Errorf("only %d versions found", found)
	}
}

// TestNames checks that the documentation and deploy/ name only alerts that exist.
func TestNames(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "alerts", "*.yaml"))
	must(t, err)

	known := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		for _, name := range alertName.FindAllString(string(text), -1) {
			known[name] = true
		}
	}

	for _, dir := range []string{"deploy", "docs"} {
		must(t, filepath.WalkDir(filepath.Join(root, dir), func(file string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || filepath.Ext(file) == ".png" {
				return err
			}
			text, err := os.ReadFile(file)
			if err != nil {
				return nil //nolint:nilerr // a link to a directory
			}
			for _, name := range alertName.FindAllString(string(text), -1) {
				if !known[name] {
					t.Errorf("%s: there is no alert %s", file, name)
				}
			}
			return nil
		}))
	}
}
