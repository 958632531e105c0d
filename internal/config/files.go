// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// readFiles reads the files that match cluster_files. It parses an unchanged, valid file again only if reparse is
// true.
func (l *Loader) readFiles(reparse bool) {
	files := map[string]*definition{}
	directories := map[string]fs.FileInfo{}
	var paths []string

	for _, pattern := range l.main.ClusterFiles {
		pattern = filepath.Clean(pattern)
		found := l.list(pattern)
		paths = append(paths, found.paths...)
		maps.Copy(directories, found.directories)

		for directory, err := range found.failed {
			maps.Copy(files, l.failDirectory(pattern, directory, err))
			directories[directory] = l.directories[directory]
		}
	}

	slices.Sort(paths)
	paths = slices.Compact(paths)
	for i, d := range concurrently(paths, func(path string) *definition { return l.readClusterFile(path, reparse) }) {
		files[paths[i]] = d
	}

	l.files = files
	l.directories = directories
}

// listing is the result of searching for the files that match a pattern.
type listing struct {
	paths       []string
	directories map[string]fs.FileInfo // the directories that were read
	failed      map[string]error       // the directories that could not be read
}

// list finds the cluster files that match a pattern.
func (l *Loader) list(pattern string) listing {
	if !isGlob(pattern) { // a file that is named explicitly must exist
		return listing{paths: []string{pattern}}
	}

	base := pattern
	for isGlob(base) {
		base = filepath.Dir(base)
	}

	known, mainFile := l.directories, filepath.Clean(l.file)
	found, err := guarded(l, pattern, func() (listing, error) {
		found := listing{directories: map[string]fs.FileInfo{}, failed: map[string]error{}}

		paths, _ := filepath.Glob(pattern) // checkInline reports invalid patterns
		found.paths = slices.DeleteFunc(paths, func(path string) bool {
			isHidden := strings.HasPrefix(filepath.Base(path), ".") // such as an editor's swap file
			return isHidden || path == mainFile || isDirectory(path)
		})

		// Glob silently skips the directories that it cannot read, so check them separately.
		parents, _ := filepath.Glob(filepath.Dir(pattern))
		for _, directory := range append(slices.DeleteFunc(parents, isFile), base) {
			if info, err := checkDirectory(directory, known[directory]); err != nil {
				found.failed[directory] = err
			} else {
				found.directories[directory] = info
			}
		}
		return found, nil
	})
	if err != nil {
		return listing{failed: map[string]error{base: err}}
	}
	return found
}

func isGlob(path string) bool { return strings.ContainsAny(path, "*?[") }

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// isDirectory does not follow symbolic links, because one link to a hung file system would fail the whole listing.
func isDirectory(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir()
}

// checkDirectory returns a directory's identity, or nil if it is empty. It returns an error if the directory cannot be
// read, or if it is what an unmounted volume leaves behind: an empty directory in place of the previous one.
func checkDirectory(path string, previous fs.FileInfo) (fs.FileInfo, error) {
	entries, readErr := os.ReadDir(path)
	info, statErr := os.Stat(path)

	switch err := cmp.Or(readErr, statErr); {
	case err != nil || len(entries) > 0:
		return info, err
	case previous != nil && !os.SameFile(info, previous):
		return nil, errors.New("an empty one has taken its place: mount the volume again, or restart to forget its clusters")
	}
	return nil, nil
}

// failDirectory marks the clusters in an unreadable directory as failed, so that they do not appear to have been
// removed. If there are none, the directory stands in for them.
func (l *Loader) failDirectory(pattern, directory string, err error) map[string]*definition {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathError.Err
	}
	err = fmt.Errorf("%s: cluster_files: cannot read the directory %s: %w", l.file, directory, err)

	failed := map[string]*definition{}
	for path, old := range l.files {
		matches, _ := filepath.Match(pattern, path)
		if relative, _ := filepath.Rel(directory, path); matches && filepath.IsLocal(relative) {
			failed[path] = failedDefinition(path, old, err)
		}
	}

	if len(failed) == 0 {
		failed[directory] = failedDefinition(directory, nil, err)
	}
	return failed
}

// readClusterFile returns the cluster in a file. Errors are stored in the definition.
func (l *Loader) readClusterFile(path string, reparse bool) *definition {
	old := l.files[path]
	data, err := l.readFile(path)
	if err != nil {
		return failedDefinition(path, old, fmt.Errorf("%s: %w", path, err))
	}
	if !reparse && old != nil && old.err == nil && bytes.Equal(old.data, data) {
		return old
	}

	at := location{diagnostics: newDiagnostics(path)}
	c, err := decodeCluster(at, data)
	switch {
	case err != nil:
		return failedDefinition(path, old, err)
	case at.err() != nil:
		return &definition{at: at, data: data, cluster: Cluster{Name: c.Name}, err: at.err()}
	}
	return l.check(&definition{at: at, data: data, decoded: &c})
}

// decodeCluster decodes a cluster file. It returns an error only if the cluster's name cannot be determined, and
// records other problems in at.
func decodeCluster(at location, data []byte) (c Cluster, err error) {
	root, err := parseYAML(data)
	if err != nil {
		return c, at.yamlError(err)
	}

	var fields struct{ Clusters yaml.Node }
	if root.Kind != yaml.MappingNode || root.Decode(&fields) != nil || !fields.Clusters.IsZero() {
		return c, fmt.Errorf("%s:%d: a cluster file holds exactly one cluster: write its fields at the top level, "+
			"as in {name: shop, endpoints: [https://10.0.0.1:2379]}", at.file, root.Line)
	}

	if err := at.decode(root, reflect.ValueOf(&c).Elem()); err != nil {
		at.errorf("%v", err)
	}
	if !validName.MatchString(c.Name) {
		checkName(at.field("name"), c.Name)
		return c, at.err()
	}
	return c, nil
}

// invalidInName matches the characters that validName does not allow.
var invalidInName = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// failedDefinition returns the cluster from the previous version of an invalid file, marked as failed. If old is nil,
// it returns a placeholder that is named after the file, so that the error appears in Config.FailedClusters.
func failedDefinition(path string, old *definition, err error) *definition {
	at := location{diagnostics: newDiagnostics(path)}
	if old != nil {
		return &definition{at: at, cluster: old.cluster, err: err, nameIsGuessed: old.nameIsGuessed}
	}

	name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	name = invalidInName.ReplaceAllString(cmp.Or(name, "cluster_files"), "_")
	return &definition{at: at, cluster: Cluster{Name: name}, err: err, nameIsGuessed: true}
}
