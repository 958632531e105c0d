// SPDX-License-Identifier: Apache-2.0

package config

import (
	"slices"
	"time"

	"github.com/alecthomas/units"
)

// Manual runs use shorter default waits because an operator is watching.
const (
	manualStableFor = 10 * time.Second
	manualSettle    = 5 * time.Second
)

// Overrides holds the flags of a manual run. Unless noted otherwise, each non-nil field replaces the
// corresponding policy field.
type Overrides struct {
	MaxRunsPerDay     *int
	MaxDuration       *time.Duration
	StableFor         *time.Duration
	AllowSmallCluster *bool
	AcceptKnownIssues []string // added to the policy's list
	AcceptUnknownDisk *bool
	IgnoreQueries     bool // removes require_queries
	RequireSnapshot   *time.Duration
	MinQuotaUsed      *float64

	MinReclaimable   *units.Base2Bytes
	MinFragmentation *float64
	Settle           *time.Duration
	MoveLeader       *bool
	MaxPause         *time.Duration

	Keep *time.Duration

	PruneEvents        *bool // adds or removes prune_events
	EventsPrefix       *string
	OlderThan          *time.Duration
	MaxKeys            *int
	KeysPerSecond      *int
	AcceptOpaqueValues *bool
}

// ForManualRun returns a copy of the policy with the defaults for manual runs and the operator's overrides applied.
func (p Policy) ForManualRun(o Overrides) Policy {
	if !p.Explicit.StableFor {
		p.StableFor = manualStableFor
	}
	if !p.Explicit.Settle {
		p.Defrag.Settle = manualSettle
	}

	override(&p.MaxRunsPerDay, o.MaxRunsPerDay)
	override(&p.MaxDuration, o.MaxDuration)
	override(&p.StableFor, o.StableFor)
	override(&p.AllowSmallCluster, o.AllowSmallCluster)
	override(&p.AcceptUnknownDisk, o.AcceptUnknownDisk)
	override(&p.RequireSnapshot, o.RequireSnapshot)
	override(&p.MinQuotaUsed, o.MinQuotaUsed)
	override(&p.Defrag.MinReclaimable, o.MinReclaimable)
	override(&p.Defrag.MinFragmentation, o.MinFragmentation)
	override(&p.Defrag.Settle, o.Settle)
	override(&p.Defrag.MoveLeader, o.MoveLeader)
	override(&p.Defrag.MaxPause, o.MaxPause)
	override(&p.Compact.Keep, o.Keep)

	p.PruneEvents = o.pruneEvents(p.PruneEvents)
	p.AcceptKnownIssues = slices.Concat(p.AcceptKnownIssues, o.AcceptKnownIssues)
	if o.IgnoreQueries {
		p.RequireQueries = nil
	}

	p.Explicit.StableFor = p.Explicit.StableFor || o.StableFor != nil
	p.Explicit.Keep = p.Explicit.Keep || o.Keep != nil
	p.Explicit.OlderThan = p.Explicit.OlderThan || o.OlderThan != nil
	p.Explicit.KeysPerSecond = p.Explicit.KeysPerSecond || o.KeysPerSecond != nil
	p.Explicit.EventsPrefix = o.EventsPrefix != nil
	return p
}

// pruneEvents returns a copy of the configured settings with the overrides applied, or nil if no events may be
// deleted.
func (o Overrides) pruneEvents(configured *PruneEvents) *PruneEvents {
	enabled := configured != nil
	override(&enabled, o.PruneEvents)
	if !enabled {
		return nil
	}

	prune := Default[PruneEvents]()
	override(&prune, configured)
	override(&prune.Prefix, o.EventsPrefix)
	override(&prune.OlderThan, o.OlderThan)
	override(&prune.MaxKeys, o.MaxKeys)
	override(&prune.KeysPerSecond, o.KeysPerSecond)
	override(&prune.AcceptOpaqueValues, o.AcceptOpaqueValues)
	return &prune
}

// override sets *field to *value unless value is nil.
func override[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}
