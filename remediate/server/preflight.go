// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// CheckConfig validates a configuration file, and then connects to its clusters without changing them. It returns one
// line for each doubtful setting and for each reason that an action would be refused.
func CheckConfig(ctx context.Context, file string, log *slog.Logger) (problems []string, err error) {
	cfg, err := config.Load(file)
	if err != nil {
		return nil, err
	}
	settings := *cfg.Remediation
	if _, err := readToken(settings.BearerTokenFile); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}

	const maxConcurrentClusters = 16
	var checking errgroup.Group
	checking.SetLimit(maxConcurrentClusters)

	problemsByCluster := make([][]string, len(cfg.Clusters))
	for i, cluster := range cfg.Clusters {
		if settings.Covers(cluster.Name) {
			checking.Go(func() error {
				problemsByCluster[i] = checkCluster(ctx, cluster, settings, newCommand(file, cluster.Name), log)
				return nil
			})
		}
	}
	_ = checking.Wait()

	return slices.Concat(warnings(cfg), slices.Concat(problemsByCluster...)), nil
}

func checkCluster(
	ctx context.Context, cfg config.Cluster, settings config.Remediation, command remediate.Command, log *slog.Logger,
) (problems []string) {
	cluster := remediate.NewCluster(cfg, &remediate.StateFile{}, log)
	defer cluster.Close()

	for _, line := range preflight(ctx, cluster, cluster.Observe(ctx), settings, command) {
		problems = append(problems, fmt.Sprintf("cluster %s: %s would be refused: %s", cfg.Name, line.actions, line.refusal))
	}
	return problems
}

// obstacle is a reason that actions would be refused.
type obstacle struct {
	actions string // comma-separated
	refusal *remediate.Refusal
}

// preflight returns what would keep the listed actions from running if they were due now.
func preflight(
	ctx context.Context, cluster *remediate.Cluster, o *etcd.Observation, settings config.Remediation, command remediate.Command,
) (obstacles []obstacle) {
	paused, _ := errors.AsType[*remediate.Refusal](checkPaused(settings.StateDir, cluster.Config.Name, command))

	for _, trigger := range settings.Actions.Listed {
		refusals := cluster.Preflight(ctx, o, remediate.Request{Action: trigger.Action, Settings: settings, Command: command})
		if paused != nil && !remediate.IsSnapshot(trigger.Action) {
			refusals = append(refusals, paused)
		}

		for _, refusal := range refusals {
			if i := slices.IndexFunc(obstacles, func(known obstacle) bool { return *known.refusal == *refusal }); i >= 0 {
				obstacles[i].actions += "," + trigger.Action
			} else {
				obstacles = append(obstacles, obstacle{actions: trigger.Action, refusal: refusal})
			}
		}
	}
	return obstacles
}
