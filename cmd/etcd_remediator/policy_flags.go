// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strconv"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcdops/etcdops/internal/cli"
	"github.com/etcdops/etcdops/internal/config"
)

// addPolicyFlags declares the flags that override the policy for one run. The defaults in the help text
// apply only when neither the flag nor the policy sets a value.
func addPolicyFlags(c *kingpin.CmdClause, o *config.Overrides) {
	duration := optional(c, "DURATION", config.ParseDuration)
	maxAge := optional(c, "DURATION", parseMaxAge)
	count := optional(c, "N", parseCount)
	fraction := optional(c, "FRACTION", parseFraction)
	size := optional(c, "SIZE", config.ParseSize)
	prefix := optional(c, "PREFIX", config.ParseEventsPrefix)
	toggle := optionalBool(c)

	// Pruning.
	toggle(&o.PruneEvents, "prune-events",
		"Allow deleting Kubernetes events. The recover_space action does so only as a last resort. (default: off)")
	prefix(&o.EventsPrefix, "events-prefix",
		"Only delete events under this key prefix. (default: /registry/events/, or the prefix that the API server uses)")
	duration(&o.OlderThan, "older-than",
		"Only delete events older than this. Use 0s for any age. (default: 30m, or 0s under NOSPACE)")
	count(&o.MaxKeys, "max-keys",
		"Maximum number of events to delete. (default: 5000000)")
	count(&o.KeysPerSecond, "keys-per-second",
		"Maximum number of events to delete per second. (default: 4000, or unlimited under NOSPACE)")
	maxAge(&o.RequireSnapshot, "require-snapshot",
		"Take a snapshot before deleting events, unless a verified snapshot is newer than this. "+
			`Use "off" to disable. (default: off)`)

	// Compaction and recovery.
	duration(&o.Keep, "keep",
		"How much history to keep when compacting. (default: 10m, or none under NOSPACE)")
	fraction(&o.MinQuotaUsed, "min-quota-used",
		"Fraction of the quota at which recover_space acts even without a NOSPACE alarm. (default: 0.9)")

	// Defragmentation.
	size(&o.MinReclaimable, "min-reclaimable",
		"Skip members on which the defrag action would free less space than this. (default: 100MiB)")
	fraction(&o.MinFragmentation, "min-fragmentation",
		"Skip members on which the defrag action would free less than this fraction of the database. (default: 0.45)")
	duration(&o.Settle, "settle",
		"Time to wait after defragmenting one member before starting the next. (default: 5s, or none under NOSPACE)")
	toggle(&o.MoveLeader, "move-leader",
		fmt.Sprintf("Transfer leadership before defragmenting the leader. (default: %t)",
			config.Default[config.Defrag]().MoveLeader))
	duration(&o.MaxPause, "max-pause",
		"Longest acceptable time for a member to be unresponsive while it is defragmented. (default: 30s)")

	// Limits.
	duration(&o.StableFor, "stable-for",
		"How long the cluster must have been stable before the run starts. (default: 10s, or 0s under NOSPACE)")
	duration(&o.MaxDuration, "max-duration",
		"Maximum duration of the run, excluding time spent waiting. (default: 1h)")
	count(&o.MaxRunsPerDay, "max-runs-per-day",
		"Maximum number of maintenance runs in any 24 hours. (default: 4)")

	// Accepted risks.
	toggle(&o.AllowSmallCluster, "allow-small-cluster",
		"Allow maintenance on a cluster with fewer than three voting members, "+
			"which makes it temporarily unavailable. (default: off)")
	toggle(&o.AcceptUnknownDisk, "accept-unknown-disk",
		"Defragment members even if their free disk space is unknown. "+
			"(default: ask for confirmation, or refuse if --yes is used)")
	toggle(&o.AcceptOpaqueValues, "accept-opaque-values",
		"Also delete events that are encrypted at rest. (default: off)")
	c.Flag("accept-known-issue", "Accept the risk of the etcd issue with this number, such as 17780. Can be repeated.").
		PlaceHolder("NUMBER").StringsVar(&o.AcceptKnownIssues)
	c.Flag("ignore-queries", "Ignore the policy's require_queries. (default: off)").
		BoolVar(&o.IgnoreQueries)
}

// declareFunc declares an optional flag. It sets *into only if the flag is given on the command line.
type declareFunc[T any] func(into **T, name, help string)

// optional returns a declareFunc for flags whose values are converted by parse.
func optional[T any](c *kingpin.CmdClause, placeholder string, parse func(string) (T, error)) declareFunc[T] {
	return func(into **T, name, help string) {
		c.Flag(name, help).PlaceHolder(placeholder).SetValue(cli.Value(func(text string) error {
			value, err := parse(text)
			if err != nil {
				return fmt.Errorf("--%s: %w", name, err)
			}

			*into = &value
			return nil
		}))
	}
}

// optionalBool returns a declareFunc for boolean flags.
func optionalBool(c *kingpin.CmdClause) declareFunc[bool] {
	return func(into **bool, name, help string) {
		value := new(bool)
		c.Flag(name, help).Action(func(*kingpin.ParseContext) error {
			*into = value
			return nil
		}).BoolVar(value)
	}
}

// parseMaxAge parses a duration or the word "off", which it treats as zero.
func parseMaxAge(text string) (time.Duration, error) {
	if text == "off" {
		return 0, nil
	}
	return config.ParseDuration(text)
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
