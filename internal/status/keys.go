// SPDX-License-Identifier: Apache-2.0

package status

import (
	"errors"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

// maxListedGroups limits the key counts per prefix and the resources per backup store.
const maxListedGroups = 10

// KeyCount is the number of keys under a prefix. After an error, the numbers are those of the last complete count.
type KeyCount struct {
	Prefix string       `json:"prefix"`
	Keys   *int64       `json:"keys,omitempty"`
	Groups []GroupCount `json:"groups,omitempty"` // the largest groups
	Time   time.Time    `json:"time,omitzero"`
	Hint   string       `json:"hint,omitempty"`
	Error  string       `json:"error,omitempty"`
}

// GroupCount is the number of keys that share the path segment after the prefix.
type GroupCount struct {
	Name string `json:"name"`
	Keys int64  `json:"keys"`
}

// Estimate describes what takes up space in one member's database. See keyspace.Estimate.
type Estimate struct {
	Prefix           string            `json:"prefix,omitempty"` // set if the etcd user can read only these keys
	Keys             *int64            `json:"keys,omitempty"`
	Bytes            *int64            `json:"bytes,omitempty"`
	UnexplainedBytes int64             `json:"unexplained_bytes,omitempty"`
	Groups           []keyspace.Usage  `json:"groups,omitempty"`
	Objects          []keyspace.Object `json:"largest_sampled_keys,omitempty"`
	Error            string            `json:"error,omitempty"`

	groupNames []string // for the text output
}

// addKeyCount adds the result of counting a prefix. If no endpoint is up, another problem explains a failure.
func (r *Report) addKeyCount(count collector.KeyCount, anyUp bool) {
	if !count.Attempted {
		r.isPending = true
		count.Err = collector.ErrPending
	}

	c := KeyCount{Prefix: keyName(count.Prefix), Hint: count.Hint(), Error: errorText(stripKeyNames(count.Err))}
	if !count.FinishedAt.IsZero() {
		c.Keys = new(count.Keys)
		c.Time = count.FinishedAt.UTC().Truncate(time.Second)
	}
	for _, g := range firstN(count.Groups, maxListedGroups) {
		c.Groups = append(c.Groups, GroupCount{Name: keyspace.Label(g.Name), Keys: g.Keys})
	}
	r.KeyCounts = append(r.KeyCounts, c)

	if c.Error != "" && anyUp {
		r.addKeyFailure("cannot count the keys", c.Error)
	}
}

func (r *Report) addKeyFailure(what, reason string) {
	p := r.AddUnknown("Key counts or sizes could not be determined", "%s: %s", what, reason)
	p.NextStep = "Use an etcd user with read access to the keys, allow more time (--timeout for status), " +
		"or add --no-collector.keyspace."
}

// newEstimate converts an estimate, whose parts of keys it escapes in place.
func newEstimate(estimate keyspace.Estimate, prefix string) *Estimate {
	e := &Estimate{
		Prefix:           keyName(prefix),
		Keys:             new(estimate.Keys),
		Bytes:            new(estimate.Bytes),
		UnexplainedBytes: estimate.UnexplainedBytes,
		Groups:           estimate.Groups,
		Objects:          estimate.Objects,
	}

	for i, g := range e.Groups {
		e.groupNames = append(e.groupNames, g.Name())
		e.Groups[i].Resource = keyName(g.Resource)
		e.Groups[i].Namespace = keyName(g.Namespace)
		e.Groups[i].Prefix = keyName(g.Prefix)
	}
	for i, object := range e.Objects {
		e.Objects[i].Key = keyName(object.Key)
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

// stripKeyNames removes the wrappers that add the scanned prefix to an error. It returns the *etcd.Error
// in the chain if there is one, and the innermost error otherwise. err may be nil.
func stripKeyNames(err error) error {
	if etcdErr, ok := errors.AsType[*etcd.Error](err); ok {
		return etcdErr
	}

	for {
		cause := errors.Unwrap(err)
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			cause = joined.Unwrap()[0] // errors.Unwrap does not handle joined errors
		}
		if cause == nil {
			return err
		}
		err = cause
	}
}
