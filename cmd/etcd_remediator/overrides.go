// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/alecthomas/units"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
)

// overrides holds the flags that replace settings for one run. A pointer is nil unless its flag was given.
type overrides struct {
	stableFor          time.Duration
	allowSmallCluster  bool
	acceptKnownIssues  []string
	acceptOpaqueValues bool
	pruneEvents        bool

	eventsPrefix     *string
	maxKeys          *int
	olderThan        *time.Duration
	keep             *time.Duration
	minReclaimable   *units.Base2Bytes
	minFragmentation *float64
	maxPause         *time.Duration
	settle           *time.Duration
}

// addActionFlags declares the flags that apply only to some actions.
func (f *flags) addActionFlags(c *kingpin.CmdClause) {
	o := &f.overrides

	// Silently ignoring a flag such as --older-than could delete more than the operator expects.
	flag := func(name, help string, actions ...string) *kingpin.FlagClause {
		f.actionsByFlag[name] = actions
		return c.Flag(name, fmt.Sprintf("For %s: %s", strings.Join(actions, ", "), help))
	}
	const (
		recovery = config.ActionRecoverSpace
		prune    = config.ActionPruneEvents
		compact  = config.ActionCompact
		defrag   = config.ActionDefrag
	)

	flag("prune-events", "delete the oldest Kubernetes events if nothing else can end the alarm. (default: off)", recovery).
		BoolVar(&o.pruneEvents)
	optional(flag("events-prefix", "the key prefix of the events. (default: /registry/events/, or the API server's)", recovery, prune),
		"PREFIX", &o.eventsPrefix, config.ParseEventsPrefix)
	optional(flag("max-keys", "the maximum number of events to delete. (default: 5000000 in a recovery)", recovery, prune),
		"N", &o.maxKeys, parseCount)
	flag("accept-opaque-values", "also delete events that are encrypted at rest. (default: off)", recovery, prune).
		BoolVar(&o.acceptOpaqueValues)
	optional(flag("older-than", "only delete events older than this. Use 0s for any age. (default: 30m)", prune),
		"DURATION", &o.olderThan, config.ParseDuration)

	optional(flag("keep", "how much history to keep. The run first waits this long. (default: 10m)", compact),
		"DURATION", &o.keep, config.ParseDuration)

	optional(flag("min-reclaimable", "skip a member unless this much, or a tenth of the quota, can be freed. (default: 100MiB)", defrag),
		"SIZE", &o.minReclaimable, config.ParseSize)
	optional(flag("min-fragmentation", "skip a member unless this fraction of its file is unused, "+
		"or the file is above half of the quota. (default: 0.45)", defrag),
		"FRACTION", &o.minFragmentation, parseFraction)
	optional(flag("max-pause", "the longest time for which a member may be blocked. (default: 8s)", defrag, recovery),
		"DURATION", &o.maxPause, config.ParseDuration)
	optional(flag("settle", "the time to wait between two members. (default: 30s)", defrag),
		"DURATION", &o.settle, config.ParseDuration)

	flag("backup.path", "the directory to write to, in which no backup is deleted. (default: the action's store, "+
		"or the working directory without --config.file)", config.ActionSnapshot).
		PlaceHolder("DIR").StringVar(&f.backupPath)

	// These are harmless for the actions that do not use them.
	c.Flag("stable-for", "How long the cluster must have been stable before maintenance starts.").
		Default("10s").SetValue(cli.Duration("--stable-for", &o.stableFor))
	c.Flag("allow-small-cluster", "Allow defrag with fewer than three voters, which interrupts the cluster. (default: off)").
		BoolVar(&o.allowSmallCluster)
	c.Flag("accept-known-issue", "Accept the risk of the etcd issue with this number, such as 17780. Can be repeated.").
		PlaceHolder("NUMBER").StringsVar(&o.acceptKnownIssues)
}

// apply returns the settings for a manual run.
func (o *overrides) apply(s config.Remediation) config.Remediation {
	s.StableFor = o.stableFor
	s.AllowSmallCluster = s.AllowSmallCluster || o.allowSmallCluster
	s.AcceptKnownIssues = slices.Concat(s.AcceptKnownIssues, o.acceptKnownIssues)
	s.Events.AcceptOpaqueValues = s.Events.AcceptOpaqueValues || o.acceptOpaqueValues
	s.Actions.RecoverSpace.PruneEvents = o.pruneEvents // whatever the file says

	override(&s.Events.Prefix, o.eventsPrefix)
	override(&s.Actions.RecoverSpace.MaxKeys, o.maxKeys)
	override(&s.Actions.PruneEvents.MaxKeys, o.maxKeys)
	override(&s.Actions.PruneEvents.OlderThan, o.olderThan)
	override(&s.Actions.Compact.Keep, o.keep)
	override(&s.Actions.Defrag.MinReclaimable, o.minReclaimable)
	override(&s.Actions.Defrag.MinFragmentation, o.minFragmentation)
	override(&s.Actions.Defrag.MaxPause, o.maxPause)
	override(&s.Actions.Defrag.Settle, o.settle)
	return s
}

// override sets *field to *value unless value is nil.
func override[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// optional makes a flag set *into only if it is given on the command line.
func optional[T any](flag *kingpin.FlagClause, placeholder string, into **T, parse func(string) (T, error)) {
	flag.PlaceHolder(placeholder).SetValue(cli.Value(func(text string) error {
		value, err := parse(text)
		if err != nil {
			return fmt.Errorf("--%s: %w", flag.Model().Name, err)
		}

		*into = &value
		return nil
	}))
}

func parseCount(text string) (int, error) {
	count, err := strconv.Atoi(text)
	if err != nil || count < 1 {
		return 0, fmt.Errorf("invalid number %.40q: use a whole number of at least 1", text)
	}
	return count, nil
}

func parseFraction(text string) (float64, error) {
	fraction, err := strconv.ParseFloat(text, 64)
	inRange := fraction >= 0 && fraction <= 1
	if err != nil || !inRange {
		return 0, fmt.Errorf("invalid fraction %.40q: use a number from 0 to 1", text)
	}
	return fraction, nil
}
