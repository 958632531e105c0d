// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

// maxListedGroups limits the key counts per prefix and the resources per backup store in the JSON output.
const maxListedGroups = 10

// status is the output of the status command. docs/exporter.md describes its fields.
type status struct {
	clusterFacts
	keyFacts
}

// keyFacts holds every part of the status output that can contain key names.
type keyFacts struct {
	KeyCounts []keyCountFacts `json:"key_counts"`
	Estimate  *estimateFacts  `json:"size_estimate,omitempty"`
}

type keyCountFacts struct {
	Prefix string       `json:"prefix"`
	Keys   *int64       `json:"keys,omitempty"`
	Groups []groupCount `json:"groups,omitempty"`
	Hint   string       `json:"hint,omitempty"`
	Error  string       `json:"error,omitempty"`
}

type groupCount struct {
	Name string `json:"name"`
	Keys int64  `json:"keys"`
}

type estimateFacts struct {
	Prefix           string       `json:"prefix,omitempty"`
	Keys             *int64       `json:"keys,omitempty"`
	Bytes            *int64       `json:"bytes,omitempty"`
	UnexplainedBytes int64        `json:"unexplained_bytes,omitempty"`
	Groups           []groupSize  `json:"groups,omitempty"`
	Objects          []objectSize `json:"largest_sampled_keys,omitempty"`
	Error            string       `json:"error,omitempty"`
}

type groupSize struct {
	Resource  string  `json:"resource,omitempty"`
	Namespace string  `json:"namespace,omitempty"`
	Prefix    string  `json:"prefix,omitempty"`
	Keys      int64   `json:"keys"`
	Bytes     int64   `json:"bytes"`
	Share     float64 `json:"share"`

	name string // shown in the text output
}

type objectSize struct {
	Key   string `json:"key"`
	Bytes int64  `json:"bytes"`
}

// Status inspects a cluster, giving up after timeout, and prints the results. output is "text" or "json".
// Problems with the cluster are not errors; Status returns the level of the most severe problem instead.
func Status(
	ctx context.Context, o Options, target Target, timeout time.Duration, output string, out io.Writer,
) (Level, error) {
	found, source, err := target.find(1)
	if err != nil {
		return Unknown, err
	}

	cfg := found[0]
	in, err := inspect(ctx, o, cfg, timeout)
	if err != nil {
		return Unknown, err
	}

	s := status{clusterFacts: in.facts(source, time.Now()), keyFacts: in.keyFacts()}
	for i, p := range s.Problems {
		s.Problems[i].Command = target.completeCommand(p.Command, cfg, source)
	}

	if output == "json" {
		return s.level, printJSON(out, s)
	}
	_, err = io.WriteString(out, s.text())
	return s.level, err
}

func (in *inspection) keyFacts() keyFacts {
	facts := keyFacts{KeyCounts: []keyCountFacts{}}
	for _, count := range in.counts {
		c := keyCountFacts{Prefix: keyName(count.Prefix), Hint: count.Hint(), Error: errorText(count.Err)}
		if count.Err == nil {
			c.Keys = new(count.Keys)
		}

		for _, g := range firstN(count.Groups, maxListedGroups) {
			c.Groups = append(c.Groups, groupCount{Name: keyspace.Label(g.Name), Keys: g.Keys})
		}
		facts.KeyCounts = append(facts.KeyCounts, c)
	}

	if in.sizes != nil {
		facts.Estimate = in.sizes.facts()
	}
	return facts
}

func (s *sizeEstimate) facts() *estimateFacts {
	if s.err != nil {
		return &estimateFacts{Error: s.err.Error()}
	}

	e := &estimateFacts{
		Prefix:           keyName(s.prefix),
		Keys:             new(s.Keys),
		Bytes:            new(s.Bytes),
		UnexplainedBytes: s.UnexplainedBytes,
	}

	for _, g := range s.Groups {
		e.Groups = append(e.Groups, groupSize{
			Resource:  keyName(g.Resource),
			Namespace: keyName(g.Namespace),
			Prefix:    keyName(g.Prefix),
			Keys:      g.Keys,
			Bytes:     g.Bytes,
			Share:     g.Share,
			name:      g.Name(),
		})
	}
	for _, object := range s.Objects {
		e.Objects = append(e.Objects, objectSize{Key: keyName(object.Key), Bytes: object.Bytes})
	}
	return e
}

// keyName escapes a key segment as it would appear in a metric label, except that an empty segment stays
// empty.
func keyName(name string) string {
	if name == "" {
		return ""
	}
	return keyspace.Label([]byte(name))
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// condition is the JSON form of an etcd.Condition.
type condition struct {
	Status string `json:"status"` // "yes", "no", or "unknown"
	Reason string `json:"reason,omitempty"`
}

func conditionOf(c etcd.Condition) condition {
	words := map[etcd.ConditionStatus]string{etcd.True: "yes", etcd.False: "no", etcd.Unknown: "unknown"}
	return condition{Status: words[c.Status], Reason: c.Reason}
}

// printJSON prints indented JSON. Because a terminal might interpret invisible characters, printJSON escapes
// them even where JSON does not require it.
func printJSON(out io.Writer, value any) error {
	encoded, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}

	var text strings.Builder
	for _, r := range string(encoded) {
		if r == '\n' || unicode.IsGraphic(r) {
			text.WriteRune(r)
			continue
		}

		// A JSON escape holds one UTF-16 code unit, so some characters need two escapes.
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&text, `\u%04x`, unit)
		}
	}

	_, err = fmt.Fprintln(out, text.String())
	return err
}
