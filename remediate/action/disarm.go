// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

func planDisarm(c *remediate.RunContext) *remediate.Plan {
	if !c.Outage {
		return &remediate.Plan{Summary: "there is no NOSPACE alarm: " + describeSizes(c.Observation)}
	}

	plan := &remediate.Plan{Summary: "the NOSPACE alarm is active: " + describeSizes(c.Observation)}
	plan.Add(disarmPhase())
	return plan
}

func disarmPhase() remediate.Phase {
	return remediate.Phase{
		Action:      remediate.StepDisarm,
		Description: "if the databases are small enough: disarm the NOSPACE alarm, and check that writes are accepted",
	}
}

// disarmSteps returns a step that disarms all NOSPACE alarms, including those of members that are down or
// have been removed. It leaves other alarms alone.
func disarmSteps(c *remediate.RunContext) ([]*remediate.Step, error) {
	m, err := memberForReads(c)
	if err != nil {
		return nil, err
	}

	var ids []uint64
	var names []string
	for _, alarm := range c.Observation.Alarms {
		if alarm.Type == etcd.AlarmNoSpace {
			ids = append(ids, alarm.MemberID)
			names = append(names, cmp.Or(c.Observation.MemberName(alarm.MemberID), etcd.FormatID(alarm.MemberID)))
		}
	}
	slices.Sort(names)

	return []*remediate.Step{{
		Action: remediate.StepDisarm,
		URL:    m.URL,
		Member: strings.Join(names, ", "),
		Reason: describeSizes(c.Observation),
		Detail: ids,
	}}, nil
}

// disarm clears the step's alarms and checks that the cluster accepts writes. It ignores the cancellation of
// ctx to avoid stopping with only some of the alarms cleared.
func disarm(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	ctx = context.WithoutCancel(ctx)

	for _, id := range s.Detail.([]uint64) {
		if err := c.Client.Disarm(ctx, s.URL, id); err != nil {
			return err
		}
	}

	if err := c.Client.TryWrite(ctx, s.URL); err != nil {
		return fmt.Errorf("the alarm was disarmed, but a write failed: %w", err)
	}
	return nil
}
