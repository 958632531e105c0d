// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// Value is a function that parses a flag or an argument. It implements kingpin.Value. Unlike kingpin's
// built-in values, the values in this package include the flag's name in their error messages.
type Value func(text string) error

// Set parses the value.
func (v Value) Set(text string) error { return v(text) }

// String returns an empty string because a Value does not store what it has parsed.
func (Value) String() string { return "" }

// Repeatable is a Value for a flag that can be given several times.
type Repeatable struct{ Value }

// IsCumulative tells kingpin that the flag can be repeated.
func (Repeatable) IsCumulative() bool { return true }

// Duration returns a Value that parses a duration, such as 30s, and stores it in target.
func Duration(flag string, target *time.Duration) Value {
	return func(text string) error {
		parsed, err := config.ParseDuration(text)
		if err != nil {
			return fmt.Errorf("%s: %w", flag, err)
		}

		*target = parsed
		return nil
	}
}

// Enum returns a Value that accepts only the given choices and stores the selected choice in target.
func Enum(flag string, target *string, choices ...string) Value {
	return func(text string) error {
		if !slices.Contains(choices, text) {
			return fmt.Errorf("invalid %s %.40q: use %s", flag, text, strings.Join(choices, ", "))
		}

		*target = text
		return nil
	}
}
