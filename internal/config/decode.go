// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/xhit/go-str2duration/v2"
	"go.yaml.in/yaml/v3"
)

// decode stores a YAML node in v. The YAML library parses the file and decodes scalars, but this package
// matches the struct fields itself so that errors name a field path, such as
// remediation.actions.defrag.cooldown, instead of a Go type. Unknown fields are errors because a misspelled
// field could silently remove a safety limit.
func (l location) decode(n *yaml.Node, v reflect.Value) error {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if isNull(n) {
		return nil // null is the same as a missing field
	}

	if found, isCollection := collectionNames[n.Kind]; isCollection {
		if expected, isScalar := scalarNames[v.Type()]; isScalar {
			return fmt.Errorf("expected %s, but found %s", expected, found)
		}
	}

	var err error
	switch into := v.Addr().Interface().(type) {
	case *time.Duration:
		*into, err = decodeDuration(n)
	case *units.Base2Bytes:
		*into, err = ParseSize(n.Value)
	case *labels.Matchers:
		*into, err = decodeMatchers(n)
	case *Raw:
		*into, err = marshalCanonical(n)
	case *netip.Prefix:
		if into.UnmarshalText([]byte(n.Value)) != nil {
			err = fmt.Errorf("invalid network %.80q: use CIDR notation, such as 10.0.0.0/8", n.Value)
		}
	case interface{ UnmarshalYAML(func(any) error) error }:
		err = decodeStrict(n, into)
	default:
		err = l.decodeByKind(n, v)
	}
	return err
}

// decodeDuration decodes a duration. It also accepts "off", which means zero.
func decodeDuration(n *yaml.Node) (time.Duration, error) {
	if text := strings.ToLower(n.Value); text == "off" || text == "false" { // Helm converts off to false
		return 0, nil
	}
	return ParseDuration(n.Value)
}

// decodeMatchers decodes an alert selector in Alertmanager's syntax. It rejects a selector that would match an alert
// with no labels, since nearly every alert would then trigger the action.
func decodeMatchers(n *yaml.Node) (labels.Matchers, error) {
	matchers, err := labels.ParseMatchers(n.Value)
	if err != nil || len(matchers) == 0 {
		return nil, errors.New(`expected a selector in quotes, such as '{alertname="EtcdFragmented"}'`)
	}
	if labels.Matchers(matchers).Matches(nil) {
		return nil, fmt.Errorf(`%.80s matches nearly every alert: add a matcher such as alertname="EtcdFragmented"`, n.Value)
	}
	return matchers, nil
}

// decodeByKind decodes the types that have no special syntax.
func (l location) decodeByKind(n *yaml.Node, v reflect.Value) error {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return l.decode(n, v.Elem())
	case reflect.Struct:
		return l.decodeFields(n, v)
	case reflect.Slice:
		return l.decodeList(n, v)
	}

	// An int field accepts only integers because the library would silently truncate a fraction.
	notAnInteger := v.Kind() == reflect.Int && n.ShortTag() != "!!int"
	if err := n.Decode(v.Addr().Interface()); err != nil || notAnInteger {
		return unexpectedValueError(n, v.Kind())
	}
	return nil
}

// unexpectedValueError describes a node that cannot be stored in a field of the given kind.
func unexpectedValueError(n *yaml.Node, kind reflect.Kind) error {
	switch {
	case n.Kind == yaml.ScalarNode:
		return fmt.Errorf("invalid value %.80q: expected %s", n.Value, kindNames[kind])
	case n.Kind == yaml.MappingNode && kind == reflect.Map:
		return errors.New("expected a string for each name, but found a list or a mapping")
	default:
		return fmt.Errorf("expected %s, but found %s", kindNames[kind], collectionNames[n.Kind])
	}
}

// collectionNames describes the nodes that have no text to quote in an error.
var collectionNames = map[yaml.Kind]string{
	yaml.SequenceNode: "a list",
	yaml.MappingNode:  "a mapping",
}

// scalarNames describes the types that are parsed from a scalar with a special syntax.
var scalarNames = map[reflect.Type]string{
	reflect.TypeFor[time.Duration]():    "a duration",
	reflect.TypeFor[units.Base2Bytes](): "a size",
	reflect.TypeFor[netip.Prefix]():     "a network in CIDR notation",
}

// kindNames describes Go types in terms that a user understands.
var kindNames = map[reflect.Kind]string{
	reflect.String:  "a string",
	reflect.Bool:    "true or false",
	reflect.Int:     "an integer",
	reflect.Float64: "a number",
	reflect.Map:     "a mapping of names to values",
}

// decodeList stores a sequence in a slice. Problems with individual entries are recorded instead of returned.
func (l location) decodeList(n *yaml.Node, v reflect.Value) error {
	if n.Kind != yaml.SequenceNode {
		return errors.New("expected a list: write [a, b], or one entry per line starting with -")
	}

	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	for i, entry := range n.Content {
		at := l.item(i)
		at.setLine(entry.Line)

		if isNull(entry) {
			at.errorf("empty entry: fill it in or remove it")
			continue
		}
		if err := at.decode(entry, v.Index(i)); err != nil {
			at.errorf("%v", err)
		}
	}
	return nil
}

// decodeFields applies a struct's defaults and then stores a mapping in the struct. Problems with individual
// fields are recorded instead of returned so that they can all be reported at once.
func (l location) decodeFields(n *yaml.Node, v reflect.Value) error {
	nodes := map[string]yaml.Node{} // the library resolves merge keys (<<)
	if n.Kind != yaml.MappingNode || n.Decode(&nodes) != nil {
		return errors.New("expected a mapping of fields to values")
	}

	l.recordFieldLines(n, nodes)
	setDefaults(v)

	var known []string
	for field, value := range v.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if name == "-" {
			continue
		}
		known = append(known, name)

		node, ok := nodes[name]
		if !ok {
			continue
		}
		delete(nodes, name)

		at := l.field(name)
		if err := at.decode(&node, value); err != nil {
			at.errorf("%v", err)
			continue
		}
		at.checkValue(field, value)
		if holdsPaths(field) {
			resolvePaths(value, filepath.Dir(l.file))
		}
	}

	for name := range nodes {
		l.field(name).errorf("unknown field: valid fields are %s", strings.Join(known, ", "))
	}
	return nil
}

// recordFieldLines records the line of each field in a mapping. It prefers the key's line because a value
// can start on the next line. Fields from a merge key do not appear in mapping.Content, so their value's
// line is used.
func (l location) recordFieldLines(mapping *yaml.Node, values map[string]yaml.Node) {
	for name, value := range values {
		l.field(name).setLine(value.Line)
	}

	for i := 0; i < len(mapping.Content); i += 2 { // keys and values alternate
		key := mapping.Content[i]
		l.field(key.Value).setLine(key.Line)
	}
}

// checkValue applies the rules that hold for all fields. Numbers must not be negative, and a number or
// string with a default must not be zero or empty unless the field has a zero tag.
func (l location) checkValue(field reflect.StructField, v reflect.Value) {
	defaultValue, hasDefault := field.Tag.Lookup("default")
	allowsZero := !hasDefault || v.Kind() == reflect.Bool || field.Tag.Get("zero") != ""
	isNegativeInt := v.CanInt() && v.Int() < 0
	isNegativeFloat := v.CanFloat() && v.Float() < 0

	switch {
	case isNegativeInt || isNegativeFloat:
		l.errorf("must not be negative")
	case v.IsZero() && !allowsZero:
		l.errorf("must not be zero or empty: omit the field to use the default of %s", defaultValue)
	}
}

// holdsPaths reports whether a field's type tag mentions files or directories.
func holdsPaths(field reflect.StructField) bool {
	docType := field.Tag.Get("type")
	mentionsDirectory := strings.Contains(docType, "directory") || strings.Contains(docType, "directories")
	return mentionsDirectory || strings.Contains(docType, "file")
}

// resolvePaths resolves relative paths against dir. v is a string, a slice of strings, or a map with
// string values.
func resolvePaths(v reflect.Value, dir string) {
	resolve := func(path string) string {
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(dir, path)
	}

	switch v.Kind() {
	case reflect.String:
		v.SetString(resolve(v.String()))
	case reflect.Slice:
		for _, value := range v.Seq2() {
			value.SetString(resolve(value.String()))
		}
	default:
		for key, value := range v.Seq2() {
			v.SetMapIndex(key, reflect.ValueOf(resolve(value.String())))
		}
	}
}

// Default returns a struct whose fields are set to the values of their default tags.
func Default[T any]() T {
	var v T
	setDefaults(reflect.ValueOf(&v).Elem())
	return v
}

// setDefaults resets a struct to the values of its default tags. It panics if a tag is invalid, so any
// test that loads a configuration catches the mistake.
func setDefaults(v reflect.Value) {
	v.SetZero()

	for field, value := range v.Fields() {
		text, hasDefault := field.Tag.Lookup("default")
		switch {
		case hasDefault:
			if err := decodeDefault(text, value); err != nil {
				panic(fmt.Sprintf("config: invalid default for %s: %v", field.Name, err))
			}
		case value.Kind() == reflect.Struct:
			setDefaults(value)
		}
	}
}

// decodeDefault stores the YAML text of a default tag in v.
func decodeDefault(text string, v reflect.Value) error {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return err
	}

	at := location{diagnostics: newDiagnostics("")}
	return at.decode(document.Content[0], v)
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// marshalCanonical encodes a node with aliases resolved and comments removed so that equal settings
// produce equal text.
func marshalCanonical(n *yaml.Node) ([]byte, error) {
	var v any
	if err := n.Decode(&v); err != nil {
		return nil, err
	}
	return yaml.Marshal(v)
}

// decodeStrict uses the YAML library to decode a type defined in another package. It rejects unknown fields.
func decodeStrict(n *yaml.Node, into any) error {
	data, err := marshalCanonical(n)
	if err != nil {
		return err
	}

	decoder := yaml.NewDecoder(bytes.NewReader(data))
	decoder.KnownFields(true)
	err = decoder.Decode(into)

	// The library's messages look like "line 1: field x not found in type T". The line refers to the
	// re-encoded data instead of the user's file, and the Go type means nothing to the user.
	if typeErr, ok := errors.AsType[*yaml.TypeError](err); ok {
		_, message, _ := strings.Cut(typeErr.Errors[0], ": ")
		message, _, _ = strings.Cut(message, " in type ")
		return errors.New(message)
	}
	return err
}

// ParseDuration parses a non-negative duration such as 250ms, 30s, 1h30m, 7d, or 1w. Flags and configuration files
// use the same syntax.
func ParseDuration(text string) (time.Duration, error) {
	d, err := str2duration.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("invalid duration %.80q: use a number with a unit, such as 30s, 10m, 6h or 7d", text)
	}
	return d, nil
}

// ParseSize parses a number of bytes, optionally with a binary (MiB) or decimal (MB) unit.
func ParseSize(text string) (units.Base2Bytes, error) {
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		size, err = units.ParseStrictBytes(text)
	}
	if err != nil || size < 0 {
		return 0, fmt.Errorf("invalid size %.80q: use a number of bytes, or a number with a unit, such as 100MiB or 1GiB", text)
	}
	return units.Base2Bytes(size), nil
}

// Raw is text that is passed to another package, such as a password or the YAML settings of an object store. It may
// contain secrets, so it is never printed.
type Raw []byte

// Format implements fmt.Formatter.
func (Raw) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "<hidden>") }

// MarshalText implements encoding.TextMarshaler. It returns a placeholder to keep the text out of logs.
func (Raw) MarshalText() ([]byte, error) { return []byte("<hidden>"), nil }
