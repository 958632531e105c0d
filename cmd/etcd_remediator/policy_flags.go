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

// policyFlags declares the flags that override the policy for one run.
func policyFlags(c *kingpin.CmdClause, o *config.Overrides) {
	duration := optional(c, "DURATION", config.ParseDuration)
	maxAge := optional(c, "DURATION", parseMaxAge)
	count := optional(c, "N", parseCount)
	share := optional(c, "SHARE", parseShare)
	size := optional(c, "SIZE", config.ParseSize)
	prefix := optional(c, "PREFIX", config.ParseEventsPrefix)
	toggle := func(into **bool, name, help string) {
		value := new(bool)
		c.Flag(name, help).Action(func(*kingpin.ParseContext) error {
			*into = value
			return nil
		}).BoolVar(value)
	}

	toggle(&o.PruneEvents, "prune-events", "Allow deleting Kubernetes events. recover_space does so only if nothing else helps. (default: the policy's, else off)")
	prefix(&o.EventsPrefix, "events-prefix", "Delete only events below this prefix. (default: the policy's, else /registry/events/ or the prefix that the API server uses)")
	duration(&o.OlderThan, "older-than", "Delete only events that are older; 0s: any age. (default: the policy's, else 30m, and any age under NOSPACE)")
	count(&o.MaxKeys, "max-keys", "Delete at most this many events. (default: the policy's, else 5000000)")
	count(&o.KeysPerSecond, "keys-per-second", "Delete events at most this fast. (default: the policy's, else 4000, and no limit under NOSPACE)")
	maxAge(&o.RequireSnapshot, "require-snapshot", "Before deleting events, take a snapshot unless a verified one is younger than this; or off. (default: the policy's, else off)")
	duration(&o.Keep, "keep", "Keep this much history in a compaction. (default: the policy's, else 10m, and none under NOSPACE)")
	share(&o.MinQuotaUsed, "min-quota-used", "Without NOSPACE, recover_space acts from this share of the quota. (default: the policy's, else 0.9)")

	size(&o.MinReclaimable, "min-reclaimable", "defrag skips members that would free less. (default: the policy's, else 100MiB)")
	share(&o.MinFragmentation, "min-fragmentation", "defrag skips members that would free a smaller share of their database. (default: the policy's, else 0.45)")
	duration(&o.Settle, "settle", "Pause between the defragmentations of two members. (default: the policy's, else 5s; none under NOSPACE)")
	toggle(&o.MoveLeader, "move-leader", fmt.Sprintf("Transfer the leadership before defragmenting the leader. (default: the policy's, else %t)", config.Default[config.Defrag]().MoveLeader))
	duration(&o.MaxPause, "max-pause", "Accept that a member does not answer for this long during its defragmentation. (default: the policy's, else 30s)")

	duration(&o.StableFor, "stable-for", "Require that the cluster has not changed for this long. (default: the policy's, else 10s, and 0s under NOSPACE)")
	duration(&o.MaxDuration, "max-duration", "Stop the run after this time, not counting waits. (default: the policy's, else 1h)")
	count(&o.MaxRunsPerDay, "max-runs-per-day", "Allow this many maintenance runs within 24 hours. (default: the policy's, else 4)")
	toggle(&o.AllowSmallCluster, "allow-small-cluster", "Accept that a cluster with fewer than three voters is unavailable during maintenance. (default: the policy's, else off)")
	toggle(&o.AcceptUnknownDisk, "accept-unknown-disk", "Defragment members whose free disk space is unknown. (default: the policy's, else ask)")
	toggle(&o.AcceptOpaqueValues, "accept-opaque-values", "Also delete events that are encrypted at rest. (default: the policy's, else off)")
	c.Flag("accept-known-issue", "Accept the risk of this etcd issue, such as 17780. Repeatable. (default: the policy's)").PlaceHolder("NUMBER").StringsVar(&o.AcceptKnownIssues)
	c.Flag("ignore-queries", "Ignore the policy's require_queries. (default: off)").BoolVar(&o.IgnoreQueries)
}

// optional returns a function that declares a flag whose value stays nil unless it is set.
func optional[T any](c *kingpin.CmdClause, placeholder string, parse func(string) (T, error)) func(into **T, name, help string) {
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

func parseShare(text string) (float64, error) {
	share, err := strconv.ParseFloat(text, 64)
	inRange := share >= 0 && share <= 1
	if err != nil || !inRange {
		return 0, fmt.Errorf("invalid share %.40q: use a number from 0 to 1", text)
	}
	return share, nil
}
