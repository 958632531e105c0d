// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// configuration is the reference of the configuration file.
type configuration struct {
	Example  string
	Sections []section

	structs  map[string]*ast.StructType
	examples map[string]string // by the path of the field, such as clusters[].name
}

// section describes the fields of a mapping.
type section struct {
	Path   string
	Fields []field
}

type field struct{ Name, Type, Default, Example, Help string }

// readConfiguration reads the comments and tags of the types in the directory of package config.
func readConfiguration(directory string) (*configuration, error) {
	example, err := os.ReadFile(filepath.Join(directory, "testdata", "example.yml"))
	if err != nil {
		return nil, err
	}
	c := &configuration{Example: string(example), structs: map[string]*ast.StructType{}, examples: map[string]string{}}
	files, err := filepath.Glob(filepath.Join(directory, "*.go"))
	if err != nil {
		return nil, err
	}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				if s, ok := spec.Type.(*ast.StructType); ok {
					c.structs[spec.Name.Name] = s
				}
			}
			return true
		})
	}
	var root yaml.Node
	if err := yaml.Unmarshal(example, &root); err != nil {
		return nil, err
	}
	c.collectExamples(root.Content[0], "")
	c.describe("Config", "")
	c.Sections = c.Sections[1:] // the file itself has only sections
	return c, nil
}

// maxExample is how much fits into a table; the example as a whole has the rest.
const maxExample = 250

// collectExamples takes the first value of each field.
func (c *configuration) collectExamples(n *yaml.Node, path string) {
	for i, child := range n.Content {
		switch {
		case n.Kind == yaml.SequenceNode:
			c.collectExamples(child, path+"[]")
		case i%2 == 1:
			field := strings.TrimPrefix(path+"."+n.Content[i-1].Value, ".")
			line := *child
			line.Style |= yaml.FlowStyle
			if text, err := yaml.Marshal(&line); err == nil && c.examples[field] == "" && len(text) < maxExample {
				c.examples[field] = "`" + strings.TrimSpace(string(text)) + "`"
			}
			c.collectExamples(child, field)
		}
	}
}

// typeNames are the types of fields in the words of the page.
var typeNames = map[string]string{
	"string": "text", "bool": "true or false", "int": "number", "float64": "number", "time.Duration": "duration",
	"units.Base2Bytes": "size", "[]string": "list of texts", "[]netip.Prefix": "list of networks",
	"labels.Matchers": "list of matchers", "[]timeinterval.TimeInterval": "list of time intervals", "Raw": "mapping",
}

// describe adds a section with a struct's fields, then those of the structs in it.
func (c *configuration) describe(name, path string) {
	at := len(c.Sections)
	c.Sections = append(c.Sections, section{Path: path})
	var below []func()
	for _, f := range c.structs[name].Fields.List {
		if f.Tag == nil {
			continue
		}
		text, _ := strconv.Unquote(f.Tag.Value)
		tag, goType := reflect.StructTag(text), types.ExprString(f.Type)
		row := field{Name: tag.Get("yaml"), Type: tag.Get("type"), Default: tag.Get("default"), Help: strings.Join(strings.Fields(f.Doc.Text()), " ")}
		if row.Name == "-" {
			continue
		}
		row.Example = c.examples[path+"."+row.Name]
		if row.Type == "" {
			row.Type = typeNames[goType]
		}
		if row.Default == "" && goType == "bool" {
			row.Default = "false"
		}
		if row.Default != "" {
			row.Default = "`" + row.Default + "`"
		}
		if element := strings.TrimLeft(goType, "[]*"); c.structs[element] != nil {
			row.Type = "mapping"
			child := strings.TrimPrefix(path+"."+row.Name, ".")
			if strings.HasPrefix(goType, "[]") {
				row.Type, child = "list of mappings", child+"[]"
			}
			below = append(below, func() { c.describe(element, child) })
		}
		c.Sections[at].Fields = append(c.Sections[at].Fields, row)
	}
	for _, describe := range below {
		describe()
	}
}
