// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/etcdops/etcdops/remediate"
)

// The names of the problems.
const (
	history       = "history is not compacted"
	oldEvents     = "too many old events"
	quotaLow      = "history threatens the quota"
	fullOfHistory = "NOSPACE from history"
	fullOfEvents  = "NOSPACE from events"
)

// untilFull is a number of batches that no database can hold.
const untilFull = math.MaxInt

// problem is something that the remediator has to solve.
type problem struct {
	outage         bool     // whether the problem raises the NOSPACE alarm
	causedByEvents bool     // if false, the problem is caused by history and no event may be deleted
	batches        int      // number of batches to write to cause the problem
	alerts         []string // alerts to fire, including some false alerts; an outage needs none
	steps          []string // steps that the solution requires
	checkSolved    func(*run, context.Context) error
}

var problems = map[string]problem{
	history: {
		batches:     quota / 2 / batchBytes,
		alerts:      []string{"EtcdCompactionStalled", "EtcdFragmented", "EtcdKeysFlood"},
		steps:       []string{remediate.StepCompact, remediate.StepDefrag, remediate.StepMoveLeader},
		checkSolved: (*run).checkDatabasesSmall,
	},
	oldEvents: {
		causedByEvents: true,
		batches:        quota / 4 / batchBytes,
		alerts:         []string{"EtcdKeysFlood", "EtcdFragmented"},
		steps:          []string{remediate.StepPrune},
		checkSolved:    (*run).checkFewEvents,
	},
	quotaLow: {
		batches:     quota / 2 / batchBytes,
		alerts:      []string{"EtcdQuotaLow"},
		steps:       []string{remediate.StepCompact, remediate.StepDefrag},
		checkSolved: (*run).checkDatabasesSmall,
	},
	fullOfHistory: {
		outage:      true,
		batches:     untilFull,
		alerts:      []string{"EtcdQuotaLow"},
		steps:       []string{remediate.StepCompact, remediate.StepDefrag, remediate.StepDisarm},
		checkSolved: (*run).checkWritable,
	},
	fullOfEvents: {
		outage:         true,
		causedByEvents: true,
		batches:        untilFull,
		steps:          []string{remediate.StepCompact, remediate.StepPrune, remediate.StepDefrag, remediate.StepDisarm},
		checkSolved:    (*run).checkWritable,
	},
}

// alerts returns the alerts that a problem causes now. Once the history is gone, only fragmentation is left.
// Otherwise, the short cooldown would let the remediators take turns compacting and never defragment.
func (r *run) alerts(ctx context.Context, p problem) []string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	status, err := r.load.client.Status(ctx, r.lab.Member(0).ClientURL())
	if err == nil && !p.causedByEvents && status.DbSizeInUse < quota/8 {
		return []string{"EtcdFragmented"}
	}

	return p.alerts
}

// checkDatabasesSmall returns an error unless every database has shrunk from half of the quota.
func (r *run) checkDatabasesSmall(ctx context.Context) error {
	const threshold = quota * 4 / 10

	for _, m := range r.lab.Members() {
		status, err := r.load.client.Status(ctx, m.ClientURL())
		if err != nil {
			return err
		}
		if status.DbSize > threshold {
			return fmt.Errorf("the database of %s has %d bytes", m.Name(), status.DbSize)
		}
	}

	return nil
}

// checkFewEvents returns an error if the events take more than a tenth of the quota.
func (r *run) checkFewEvents(ctx context.Context) error {
	count, err := r.load.countEvents(ctx)
	if count*reasonBytes > quota/10 {
		return fmt.Errorf("there are %d events", count)
	}

	return err
}

// checkWritable writes through every member because each member compares only its own size with the quota.
func (r *run) checkWritable(ctx context.Context) error {
	for _, m := range r.lab.Members() {
		if err := putThrough(ctx, m.ClientURL()); err != nil {
			return fmt.Errorf("write through %s: %w", m.Name(), err)
		}
	}

	return nil
}
