// SPDX-License-Identifier: Apache-2.0

package events

import (
	"errors"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

// writeTime is how much older than its write an event may look: times in it are in whole seconds,
// and after an outage of etcd, client-go tries for two minutes to write it.
const writeTime = 2*time.Minute + 10*time.Second

// EncryptedHelp says what to do about Encrypted values.
const EncryptedHelp = "to delete them below /registry/events/ anyway, set accept_opaque_values: true or use --accept-opaque-values"

// Class says whether a key may be deleted, or why not.
type Class uint8

// The classes.
const (
	Other Class = iota // not below the prefix
	NotEvent
	Encrypted
	TooYoung // or of unknown age
	Deletable
)

// Filter decides which keys may be deleted.
type Filter struct {
	Prefix       string
	AcceptOpaque bool // values that are encrypted at rest count as events

	Cutoff      time.Time // events that have changed since then stay; zero: age does not matter
	OldRevision int64     // revisions up to this one are known to be older than Cutoff
	// FirstRevision is the first one that was observed. Keys that have not changed since are dated
	// by the times in the event.
	FirstRevision int64
}

// Classify returns the class of a key, and the event in it if that can be decoded.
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
	case !f.isOld(kv.ModRevision, event.Changed):
		return TooYoung, event
	default:
		return Deletable, event
	}
}

func (f Filter) isOld(revision int64, changed time.Time) bool {
	if f.Cutoff.IsZero() || revision <= f.OldRevision {
		return true
	}
	return revision <= f.FirstRevision && !changed.IsZero() && changed.Add(writeTime).Before(f.Cutoff)
}
