// SPDX-License-Identifier: Apache-2.0

// Package config reads the configuration that both programs share: a YAML file,
// or the flags of a single cluster.
//
// Each type documents its fields: docs/configuration.md is generated from comments and tags.
// The tag default has the default value, and the method check validates the fields.
package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Config is the whole file.
type Config struct {
	// The etcd clusters. At least one is needed, unless `cluster_files` is set.
	Clusters []Cluster `yaml:"clusters"`
	// Files with more clusters, as patterns such as `clusters/*.yml`. Changes apply within 5 seconds, without a reload. A file has the field `clusters`, only its list, or only one cluster.
	ClusterFiles []string `yaml:"cluster_files" type:"list of file patterns"`
	// Automated remediation. Only etcd_remediator uses it.
	Remediation *Remediation `yaml:"remediation"`

	// Failed are the clusters with a bad file or missing credentials. One that was valid before is
	// also in Clusters, with its last valid settings.
	Failed []Failure `yaml:"-"`
	// Warnings are settings that are valid but probably wrong, one line each.
	Warnings []string `yaml:"-"`
}

// Load reads a configuration file and its cluster files. Unlike Loader.Load, it also returns an
// error if one cluster fails. The error has one line per problem.
func Load(file string) (*Config, error) { return strict(NewLoader(file).Load()) }

// Parse is like Load for a file that has been read already.
func Parse(file string, data []byte) (*Config, error) { return strict(NewLoader(file).parse(data)) }

func strict(c *Config, err error) (*Config, error) {
	if err != nil {
		return nil, err
	}
	if err := c.Err(); err != nil {
		return nil, err
	}
	return c, nil
}

// parseYAML reads the one document of a file.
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
	if err := document.Decode(new(any)); err != nil { // fields given twice, aliases that never end
		return nil, err
	}
	if !errors.Is(decoder.Decode(&yaml.Node{}), io.EOF) {
		return nil, errors.New("the file has several YAML documents: remove the line ---")
	}
	return document.Content[0], nil
}

// report collects what is wrong with a configuration.
type report struct {
	file     string            // empty where the configuration comes from flags
	lines    map[string]int    // the fields that the file gives, and their lines
	flags    map[string]string // the flag or variable that sets a field
	problems []problem
	warnings []string
}

type problem struct {
	line     int
	text     string
	external bool // it is in another file, which may be fixed while this one stays the same
}

// err has the first problems: later ones often follow from them.
func (r *report) err() error {
	slices.SortStableFunc(r.problems, func(a, b problem) int { return cmp.Or(a.line-b.line, strings.Compare(a.text, b.text)) })
	var errs []error
	for _, p := range r.problems[:min(len(r.problems), 10)] {
		errs = append(errs, errors.New(p.text))
	}
	return errors.Join(errs...)
}

// yamlError names file and line as all other errors do.
func (r *report) yamlError(err error) error {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	if all, ok := errors.AsType[*yaml.TypeError](err); ok {
		text = all.Errors[0]
	}
	if strings.Contains(text, "unknown anchor") { // its name may be a secret that begins with *
		text = "alias without an anchor: quote a value that begins with *"
	}
	var line int
	if _, err := fmt.Sscanf(text, "line %d: ", &line); err != nil {
		return fmt.Errorf("%s: %s", r.file, text)
	}
	_, text, _ = strings.Cut(text, ": ")
	return fmt.Errorf("%s:%d: invalid YAML: %s", r.file, line, text)
}

// place is a field, such as clusters[0].tls.ca_file. Problems name it.
type place struct {
	*report
	path string
}

func (p place) field(name string) place {
	return place{p.report, strings.TrimPrefix(p.path+"."+name, ".")}
}

func (p place) item(i int) place { return place{p.report, fmt.Sprintf("%s[%d]", p.path, i)} }

// given reports whether the file has the field.
func (p place) given() bool { return p.lines[p.path] > 0 }

func (p place) errorf(format string, args ...any) {
	line, text := p.message(format, args...)
	p.problems = append(p.problems, problem{line: line, text: text})
}

// fileErrorf is errorf for a problem with the file that the field names.
func (p place) fileErrorf(format string, args ...any) {
	line, text := p.message(format, args...)
	p.problems = append(p.problems, problem{line: line, text: text, external: true})
}

func (p place) warnf(format string, args ...any) {
	_, text := p.message(format, args...)
	p.warnings = append(p.warnings, text)
}

// message finds the line of the field, or of the nearest field around it.
func (p place) message(format string, args ...any) (line int, text string) {
	text = fmt.Sprintf(format, args...)
	for path := p.path; path != ""; path = path[:max(strings.LastIndexAny(path, ".["), 0)] {
		if flag := p.flags[path]; flag != "" {
			return 0, flag + ": " + text
		}
		if line == 0 {
			line = p.lines[path]
		}
	}
	return line, fmt.Sprintf("%s:%d: %s: %s", p.file, max(line, 1), p.path, text)
}

// unique finds duplicate values.
type unique map[string]bool

func (u unique) add(at place, value string) {
	if u[value] && value != "" {
		at.errorf("duplicate value %q", value)
	}
	u[value] = true
}

// validName fits a label and a URL parameter.
var validName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,128}$`)

func checkName(at place, name string) {
	if !validName.MatchString(name) {
		at.errorf("invalid name %q: use 1 to 128 letters, digits, dots, hyphens and underscores", name)
	}
}

// readFile omits the name of the file in errors, because users may have written the secret itself
// instead of the name of its file.
func readFile(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	return data, withoutName(err)
}

func withoutName(err error) error {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("cannot read the file: %w", pathError.Err)
	}
	return err
}
