// SPDX-License-Identifier: Apache-2.0

package events

import (
	"errors"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// maxWriteDelay is the longest expected delay between an event's timestamp and its write to etcd. After an
// etcd outage, client-go retries the write for two minutes, and timestamps are in whole seconds.
const maxWriteDelay = 2*time.Minute + 10*time.Second

// EncryptedHelp tells the operator how to delete Encrypted values.
const EncryptedHelp = "to delete encrypted values, set events.accept_opaque_values: true or use --accept-opaque-values " +
	"(this only works for a default events prefix such as /registry/events/)"

// Class indicates whether a key may be deleted and, if not, why.
type Class uint8

// The classes of keys.
const (
	Other     Class = iota // not under the events prefix
	NotEvent               // the value is not an event or does not match its key
	Encrypted              // encrypted at rest
	TooYoung               // newer than the cutoff, or of unknown age
	Deletable              // an event that may be deleted
)

// Filter decides which keys may be deleted.
type Filter struct {
	Prefix       string
	AcceptOpaque bool // values that are encrypted at rest count as events if Prefix is known to hold only events

	// Cutoff is the time since which an event must be unchanged to be deleted. If it is zero, age does not
	// matter.
	Cutoff time.Time
	// OldRevision is the highest revision that is known to be older than Cutoff.
	OldRevision int64
	// FirstRevision is the first revision that was observed. Events that have not changed since then are dated
	// by their own timestamps.
	FirstRevision int64
}

// Classify returns a key's class and, if the value can be decoded, the event that the key holds.
func (f Filter) Classify(kv etcd.KeyValue) (Class, kubernetes.Event) {
	key := string(kv.Key)
	if !strings.HasPrefix(key, f.Prefix) {
		return Other, kubernetes.Event{}
	}

	event, err := kubernetes.DecodeEvent(kv.Value)
	encrypted := errors.Is(err, kubernetes.ErrEncrypted)
	acceptsEncrypted := f.AcceptOpaque && kubernetes.HoldsOnlyEvents(f.Prefix)
	matchesKey := err == nil && kubernetes.IsKeyOf(key, event)

	switch {
	case !encrypted && !matchesKey:
		return NotEvent, event
	case encrypted && !acceptsEncrypted:
		return Encrypted, event
	case !f.isOld(kv.ModRevision, event.LastTimestamp):
		return TooYoung, event
	default:
		return Deletable, event
	}
}

// isOld reports whether an event is known to be older than Cutoff.
func (f Filter) isOld(revision int64, changed time.Time) bool {
	if f.Cutoff.IsZero() || revision <= f.OldRevision {
		return true
	}

	// The event's own timestamp is trusted only if the key has not changed since observation began.
	hasUsableTimestamp := revision <= f.FirstRevision && !changed.IsZero()
	return hasUsableTimestamp && changed.Add(maxWriteDelay).Before(f.Cutoff)
}
