// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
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

// maxExampleLength limits the length of an example in a table cell. Longer values appear only in the full
// example.
const maxExampleLength = 250

// typeNames maps Go types to the type names shown in the documentation.
var typeNames = map[string]string{
	"string":                      "string",
	"bool":                        "boolean",
	"int":                         "integer",
	"float64":                     "number",
	"time.Duration":               "duration",
	"units.Base2Bytes":            "size",
	"[]string":                    "list of strings",
	"[]netip.Prefix":              "list of CIDRs",
	"[]labels.Matchers":           "list of selectors",
	"[]timeinterval.TimeInterval": "list of time intervals",
	"Raw":                         "mapping",
}

// configuration is the data for the configuration file reference.
type configuration struct {
	Example  string
	Sections []section

	structs  map[string]*ast.StructType // by type name
	examples map[string]string          // by field path, such as clusters[].name
}

// section documents one YAML mapping.
type section struct {
	Path   string
	Fields []field
}

// field is one table row in a section.
type field struct {
	Name    string
	Type    string
	Default string
	Example string
	Help    string
}

// readConfiguration builds the configuration file reference from the comments and struct tags in dir, the
// source directory of package config.
func readConfiguration(dir string) (*configuration, error) {
	structs, err := parseStructs(dir)
	if err != nil {
		return nil, err
	}

	example, err := os.ReadFile(filepath.Join(dir, "testdata", "example.yml"))
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(example, &document); err != nil {
		return nil, err
	}

	c := &configuration{Example: string(example), structs: structs, examples: map[string]string{}}
	c.collectExamples(document.Content[0], "")
	c.Sections = c.describe("Config", "")
	return c, nil
}

// parseStructs returns the struct types declared in dir, keyed by name.
func parseStructs(dir string) (map[string]*ast.StructType, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}

	structs := map[string]*ast.StructType{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}

		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.TypeSpec)
			if !ok {
				continue
			}
			if structType, ok := spec.Type.(*ast.StructType); ok {
				structs[spec.Name.Name] = structType
			}
		}
	}
	return structs, nil
}

// collectExamples records the first value of each field in the example file.
func (c *configuration) collectExamples(node *yaml.Node, path string) {
	if node.Kind == yaml.SequenceNode {
		for _, item := range node.Content {
			c.collectExamples(item, path+"[]")
		}
		return
	}

	// A mapping node's Content alternates between keys and values.
	for i := 0; i+1 < len(node.Content); i += 2 {
		fieldPath := joinPath(path, node.Content[i].Value)
		value := node.Content[i+1]

		if c.examples[fieldPath] == "" {
			c.examples[fieldPath] = formatExample(*value)
		}
		c.collectExamples(value, fieldPath)
	}
}

// formatExample formats a value as inline code. It returns "" if the value is too long.
func formatExample(value yaml.Node) string {
	value.Style |= yaml.FlowStyle
	text, err := yaml.Marshal(&value)
	if err != nil || len(text) >= maxExampleLength {
		return ""
	}
	return "`" + strings.TrimSpace(string(text)) + "`"
}

// describe returns the section for a struct type, followed by the sections for its nested structs.
func (c *configuration) describe(typeName, path string) []section {
	own := section{Path: path}
	var nested []section

	for _, f := range c.structs[typeName].Fields.List {
		row, ok := describeField(f)
		if !ok {
			continue
		}
		fieldPath := joinPath(path, row.Name)
		row.Example = c.examples[fieldPath]

		goType := types.ExprString(f.Type)
		element := strings.TrimLeft(goType, "[]*") // T for T, *T, and []T
		if c.structs[element] != nil {
			row.Type = "mapping"
			if strings.HasPrefix(goType, "[]") {
				row.Type = "list of mappings"
				fieldPath += "[]"
			}
			nested = append(nested, c.describe(element, fieldPath)...)
		}

		own.Fields = append(own.Fields, row)
	}
	return append([]section{own}, nested...)
}

// describeField returns the table row for a struct field, or false if the field is not read from YAML.
func describeField(f *ast.Field) (field, bool) {
	if f.Tag == nil {
		return field{}, false
	}
	rawTag, _ := strconv.Unquote(f.Tag.Value) // the parser has validated the literal
	tag := reflect.StructTag(rawTag)
	if tag.Get("yaml") == "-" {
		return field{}, false
	}

	goType := types.ExprString(f.Type)
	row := field{
		Name: tag.Get("yaml"),
		Type: cmp.Or(tag.Get("type"), typeNames[goType]),
		Help: strings.Join(strings.Fields(f.Doc.Text()), " "), // a table cell must be a single line
	}

	switch value := tag.Get("default"); {
	case value != "":
		row.Default = "`" + value + "`"
	case goType == "bool":
		row.Default = "`false`"
	}
	return row, true
}

func joinPath(parent, name string) string {
	if parent == "" {
		return name
	}
	return parent + "." + name
}
