// SPDX-License-Identifier: Apache-2.0

// Package config reads the configuration that all etcdops binaries share. The configuration comes from a
// YAML file or from flags that describe a single cluster.
//
// docs/configuration.md is generated from the field comments and the following struct tags:
//
//   - default holds the default value, in YAML.
//   - zero allows a field with a default to be set to zero and describes what zero means.
//   - type is the type to show in the documentation. If the tag mentions a file or a directory, relative
//     paths are resolved against the configuration file's directory.
//
// After decoding, the settings are validated by the methods whose names begin with check.
package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/internal/disk"
)

// Config is the content of a configuration file.
type Config struct {
	// The etcd clusters to connect to. At least one is required unless `cluster_files` is set.
	Clusters []Cluster `yaml:"clusters"`
	// Glob patterns for files that define additional clusters, such as `clusters/*.yml`. Each file contains the
	// fields of one cluster, and is as trusted as this file. Changes to these files take effect within 5 seconds,
	// without a reload.
	ClusterFiles []string `yaml:"cluster_files" type:"list of file patterns"`
	// Settings for automated remediation. Used only by etcd_remediator.
	Remediation *Remediation `yaml:"remediation"`

	// FailedClusters lists the clusters with an invalid file or missing credentials. A cluster that used to be valid is also
	// in Clusters, with its last valid settings.
	FailedClusters []Failure `yaml:"-"`
	// Warnings describes settings that are valid but probably wrong, with one line per warning.
	Warnings []string `yaml:"-"`
}

// Load reads a configuration file and its cluster files. Unlike Loader.Load, it returns an error if any cluster is
// invalid. The error has one line per problem.
func Load(file string) (*Config, error) {
	c, err := NewLoader(file).Load()
	if err != nil {
		return nil, err
	}
	return c, c.Err()
}

// parseYAML parses a file that must contain exactly one YAML document.
func parseYAML(data []byte) (*yaml.Node, error) {
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	var document yaml.Node
	err := decoder.Decode(&document)
	switch {
	case errors.Is(err, io.EOF):
		return nil, errors.New("the file is empty")
	case err != nil:
		return nil, err
	}

	if err := document.Decode(new(any)); err != nil { // detects duplicate fields and recursive aliases
		return nil, err
	}
	if !errors.Is(decoder.Decode(&yaml.Node{}), io.EOF) {
		return nil, errors.New("the file has several YAML documents: remove the --- separator")
	}
	return document.Content[0], nil
}

// diagnostics collects the problems and warnings found in a configuration.
type diagnostics struct {
	file         string            // empty if the configuration comes from flags
	lines        map[string]int    // line number of each field in the file, by path
	originByPath map[string]string // the flag, variable, or file that set each field, or the flag that would, by path
	problems     []problem
	warnings     []string
}

func newDiagnostics(file string) *diagnostics {
	return &diagnostics{file: file, lines: map[string]int{}}
}

// maxProblems limits how many problems are reported. Later problems are often caused by earlier mistakes.
const maxProblems = 10

// problem is an error in the configuration.
type problem struct {
	line     int
	err      error
	external bool // whether the problem is in a referenced file, such as a certificate
}

// err returns the first maxProblems problems in line order, or nil if there are none.
func (d *diagnostics) err() error {
	slices.SortStableFunc(d.problems, func(a, b problem) int {
		return cmp.Or(a.line-b.line, strings.Compare(a.err.Error(), b.err.Error()))
	})

	var errs []error
	for _, p := range d.problems[:min(len(d.problems), maxProblems)] {
		errs = append(errs, p.err)
	}
	return errors.Join(errs...)
}

// yamlError converts an error from the YAML library to the FILE:LINE format of the other errors.
func (d *diagnostics) yamlError(err error) error {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	if typeErr, ok := errors.AsType[*yaml.TypeError](err); ok {
		text = typeErr.Errors[0]
	}

	// YAML reads an unquoted secret that starts with * as an alias, and the library's message would reveal it.
	if strings.Contains(text, "unknown anchor") {
		text = "alias without an anchor: quote a value that begins with *"
	}

	var line int
	if _, err := fmt.Sscanf(text, "line %d: ", &line); err != nil {
		return fmt.Errorf("%s: %s", d.file, text)
	}

	_, text, _ = strings.Cut(text, ": ") // remove the "line N: " prefix
	return fmt.Errorf("%s:%d: invalid YAML: %s", d.file, line, text)
}

// location identifies a field in the configuration. Its methods report problems with that field.
type location struct {
	*diagnostics
	path string // such as clusters[0].tls.ca_file
}

func (l location) field(name string) location {
	return location{diagnostics: l.diagnostics, path: strings.TrimPrefix(l.path+"."+name, ".")}
}

func (l location) item(i int) location {
	return location{diagnostics: l.diagnostics, path: fmt.Sprintf("%s[%d]", l.path, i)}
}

// withoutProblems returns the same location with its own, empty list of problems and warnings.
func (l location) withoutProblems() location {
	return location{diagnostics: &diagnostics{file: l.file, lines: l.lines, originByPath: l.originByPath}, path: l.path}
}

// setLine records the line on which the field appears in the file.
func (l location) setLine(line int) { l.lines[l.path] = line }

// isSet reports whether the field appears in the file.
func (l location) isSet() bool { return l.lines[l.path] > 0 }

// name returns the name under which the user can set the field: a flag, a variable, or the key in the file.
// Messages that suggest another setting must use it unless that setting can only come from a file.
func (l location) name() string {
	key := l.path[strings.LastIndex(l.path, ".")+1:]
	return cmp.Or(l.originByPath[l.path], key)
}

func (l location) errorf(format string, args ...any) {
	l.problems = append(l.problems, l.problemf(format, args...))
}

// fileErrorf is like errorf, but for a problem in the file that the field refers to.
func (l location) fileErrorf(format string, args ...any) {
	p := l.problemf(format, args...)
	p.external = true
	l.problems = append(l.problems, p)
}

func (l location) warnf(format string, args ...any) {
	l.warnings = append(l.warnings, l.problemf(format, args...).err.Error())
}

// problemf formats an error and prefixes it with the flag that set the field or, if there is no such flag, with the
// file, line, and path. For a field that is not in the file, it uses the line of the nearest enclosing field.
func (l location) problemf(format string, args ...any) problem {
	err := fmt.Errorf(format, args...)
	line := 0
	for path := l.path; path != ""; path = parentPath(path) {
		if flag := l.originByPath[path]; flag != "" {
			return problem{err: fmt.Errorf("%s: %w", flag, err)}
		}
		line = cmp.Or(line, l.lines[path])
	}

	if l.path != "" {
		err = fmt.Errorf("%s: %w", l.path, err)
	}
	return problem{line: line, err: fmt.Errorf("%s:%d: %w", l.file, max(line, 1), err)}
}

// parentPath removes the last field name or index from a path. It returns "" for a top-level field.
func parentPath(path string) string {
	return path[:max(strings.LastIndexAny(path, ".["), 0)]
}

// uniqueValues is a set that reports an error when a non-empty value is added twice.
type uniqueValues map[string]bool

func (u uniqueValues) add(at location, value string) {
	if u[value] && value != "" {
		at.errorf("duplicate value %q", value)
	}
	u[value] = true
}

// validName matches names that are safe to use in label values and URL parameters.
var validName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,128}$`)

func checkName(at location, name string) {
	if !validName.MatchString(name) {
		at.errorf("invalid name %q: use 1 to 128 letters, digits, dots, hyphens and underscores", name)
	}
}

// readFile is like disk.ReadFile, but omits the file name from errors in case the user entered the secret itself
// instead of a file name.
func readFile(name string) ([]byte, error) {
	data, err := disk.ReadFile(name)
	return data, withoutFileName(err)
}

// withoutFileName removes the file name from a file system error. Other errors are returned unchanged.
func withoutFileName(err error) error {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("cannot read the file: %w", pathError.Err)
	}
	return err
}
