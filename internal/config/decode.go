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

// decode reads a YAML node into a value. The library parses the file and reads values;
// the fields of a struct are matched here. The library's strict mode ends at the first
// type that has an UnmarshalYAML, where a misspelt cooldown would remove a safety limit,
// and its errors name Go types instead of fields.
func (p place) decode(n *yaml.Node, v reflect.Value) error {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if isNull(n) {
		return nil // like a missing field
	}
	var err error
	switch into := v.Addr().Interface().(type) {
	case *time.Duration:
		// Helm turns off into false.
		if text := strings.ToLower(n.Value); text != "off" && text != "false" {
			*into, err = ParseDuration(n.Value)
			return err
		}
		*into = 0
	case *units.Base2Bytes:
		*into, err = ParseSize(n.Value)
	case *labels.Matchers:
		var texts []string
		if n.Decode(&texts) != nil {
			return errors.New(`want a list of matchers, such as ['alertname="EtcdFragmented"']`)
		}
		*into, err = ParseMatchers(texts)
	case *Raw:
		*into, err = marshal(n)
	case *netip.Prefix:
		if into.UnmarshalText([]byte(n.Value)) != nil {
			return fmt.Errorf("invalid network %.80q: use an address and a length, such as 10.0.0.0/8", n.Value)
		}
	case interface{ UnmarshalYAML(func(any) error) error }:
		err = decodeStrict(n, into)
	default:
		switch v.Kind() {
		case reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			return p.decode(n, v.Elem())
		case reflect.Struct:
			return p.decodeFields(n, v)
		case reflect.Slice:
			return p.decodeList(n, v)
		}
		if n.Decode(into) != nil || v.Kind() == reflect.Int && n.ShortTag() != "!!int" {
			return fmt.Errorf("invalid value %.80q: want %s", n.Value, kinds[v.Kind()])
		}
	}
	return err
}

// kinds are the names of types in errors.
var kinds = map[reflect.Kind]string{
	reflect.String: "text", reflect.Bool: "true or false", reflect.Int: "a whole number", reflect.Float64: "a number",
	reflect.Map: "a mapping of names to values",
}

func (p place) decodeList(n *yaml.Node, v reflect.Value) error {
	if n.Kind != yaml.SequenceNode {
		return errors.New("want a list: [a, b], or one entry per line that begins with -")
	}
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	for i, entry := range n.Content {
		at := p.item(i)
		at.lines[at.path] = entry.Line
		err := at.decode(entry, v.Index(i))
		if isNull(entry) {
			err = errors.New("empty entry: fill it in or remove it")
		}
		if err != nil {
			at.errorf("%v", err)
		}
	}
	return nil
}

func (p place) decodeFields(n *yaml.Node, v reflect.Value) error {
	given := map[string]yaml.Node{} // merge keys (<<) are resolved by the library
	if n.Kind != yaml.MappingNode || n.Decode(&given) != nil {
		return errors.New("want a mapping: fields with values")
	}
	for name, value := range given {
		at := p.field(name)
		at.lines[at.path] = value.Line
	}
	for i := 0; i < len(n.Content); i += 2 { // a value may begin on the line after its field
		at := p.field(n.Content[i].Value)
		at.lines[at.path] = n.Content[i].Line
	}
	setDefaults(v)
	var known []string
	for field, value := range v.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if name == "-" {
			continue
		}
		known = append(known, name)
		node, ok := given[name]
		if !ok {
			continue
		}
		delete(given, name)
		at := p.field(name)
		if err := at.decode(&node, value); err != nil {
			at.errorf("%v", err)
			continue
		}
		at.checkValue(field, value)
	}
	for name := range given {
		p.field(name).errorf("unknown field: valid fields are %s", strings.Join(known, ", "))
	}
	return nil
}

// checkValue applies the rules for all fields: numbers are not negative, and a field with a
// default can only be zero or empty if it has the tag zero. It resolves file names relative to
// the configuration file.
func (p place) checkValue(field reflect.StructField, v reflect.Value) {
	preset, hasDefault := field.Tag.Lookup("default")
	switch {
	case v.CanInt() && v.Int() < 0, v.CanFloat() && v.Float() < 0:
		p.errorf("must not be negative")
	case hasDefault && v.IsZero() && v.Kind() != reflect.Bool && field.Tag.Get("zero") == "":
		p.errorf("must not be zero or empty: leave it out for the default %s", preset)
	}
	if kind := field.Tag.Get("type"); !strings.Contains(kind, "file") && !strings.Contains(kind, "director") {
		return
	}
	absolute := func(name string) string {
		if name == "" || filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(filepath.Dir(p.file), name)
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(absolute(v.String()))
	case reflect.Slice:
		for _, value := range v.Seq2() {
			value.SetString(absolute(value.String()))
		}
	default:
		for key, value := range v.Seq2() {
			v.SetMapIndex(key, reflect.ValueOf(absolute(value.String())))
		}
	}
}

// Default returns a struct with the values of its default tags.
func Default[T any]() T {
	var v T
	setDefaults(reflect.ValueOf(&v).Elem())
	return v
}

func setDefaults(v reflect.Value) {
	v.SetZero()
	for field, value := range v.Fields() {
		if text, ok := field.Tag.Lookup("default"); ok {
			var n yaml.Node
			err := yaml.Unmarshal([]byte(text), &n)
			if err == nil {
				err = place{report: &report{lines: map[string]int{}}}.decode(n.Content[0], value)
			}
			if err != nil {
				panic(fmt.Sprintf("config: default of %s: %v", field.Name, err)) // any test finds it
			}
		} else if value.Kind() == reflect.Struct {
			setDefaults(value)
		}
	}
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// marshal resolves aliases and drops comments, so that equal settings are equal texts.
func marshal(n *yaml.Node) ([]byte, error) {
	var v any
	if err := n.Decode(&v); err != nil {
		return nil, err
	}
	return yaml.Marshal(v)
}

// decodeStrict reads a type of another package.
func decodeStrict(n *yaml.Node, into any) error {
	text, err := marshal(n)
	if err != nil {
		return err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	err = decoder.Decode(into)
	if all, ok := errors.AsType[*yaml.TypeError](err); ok {
		text, _, _ := strings.Cut(strings.TrimPrefix(all.Errors[0], "line 1: "), " in type ")
		return errors.New(text)
	}
	return err
}

// ParseDuration reads durations as the flags of both programs do: 250ms, 30s,
// 1h30m, 7d, 1w.
func ParseDuration(text string) (time.Duration, error) {
	d, err := str2duration.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("invalid duration %.80q: use a number with a unit, such as 30s, 10m, 6h or 7d", text)
	}
	return d, nil
}

// ParseSize reads plain bytes, and units of 1024 (MiB) or 1000 (MB).
func ParseSize(text string) (units.Base2Bytes, error) {
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		size, err = units.ParseStrictBytes(text)
	}
	if err != nil || size < 0 {
		return 0, fmt.Errorf("invalid size %.80q: use bytes, or a unit as in 100MiB or 1GiB", text)
	}
	return units.Base2Bytes(size), nil
}

// ParseMatchers parses Alertmanager's syntax. It rejects matchers that match an alert without
// labels, because nearly every alert would start the policy.
func ParseMatchers(texts []string) (labels.Matchers, error) {
	all := labels.Matchers{} // not nil: an empty list says that a policy is for manual runs
	for _, text := range texts {
		parsed, err := labels.ParseMatchers(text)
		if err != nil || len(parsed) == 0 {
			return nil, fmt.Errorf(`invalid matcher %.80q: use label="value" or label=~"regular expression"`, text)
		}
		all = append(all, parsed...)
	}
	if len(all) > 0 && all.Matches(nil) {
		return nil, fmt.Errorf(`the matchers %s match nearly every alert: add one such as alertname="EtcdFragmented"`, all)
	}
	return all, nil
}

// Raw is text for another package, such as a password or the YAML of an object store. It may contain
// secrets, so it is never printed.
type Raw []byte

// Format implements fmt.Formatter.
func (Raw) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "<hidden>") }

// MarshalText implements encoding.TextMarshaler, for logs.
func (Raw) MarshalText() ([]byte, error) { return []byte("<hidden>"), nil }
