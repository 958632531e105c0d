// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"slices"
	"sync"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Duty says which exporter runs the expensive collectors of a cluster that has one for each member.
type Duty struct {
	Member string // the name of that exporter's member; empty if no voter answers
	IsOurs bool
}

// dutyOf chooses the exporter of the voter with the lowest ID that answers. Exporters that see the
// same members choose the same one, without a write and also without a quorum. local is the
// endpoint of this exporter's member.
func dutyOf(o *etcd.Observation, local string) Duty {
	for _, m := range o.Voters() {
		// A member that is only busy keeps the duty: another exporter would start by counting all keys.
		isAlive := m.Up() || m.Stalled || m.Failure == etcd.ReasonDefragmenting
		if !isAlive {
			continue
		}

		servesLocal := func(e etcd.Answers) bool { return e.URL == local && e.Up() && e.Status.MemberID == m.ID }
		return Duty{Member: m.Label(), IsOurs: m.URL == local || slices.ContainsFunc(o.Endpoints, servesLocal)}
	}
	return Duty{}
}

// standby runs an expensive collector only while this exporter has the duty.
type standby struct {
	collector Collector
	deps      Deps

	mu     sync.Mutex
	update Update // nil without the duty
	cancel context.CancelFunc
}

// activate returns the collector, and creates it if the duty is new.
func (s *standby) activate() Update {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.update == nil {
		deps := s.deps
		deps.Jobs = s.deps.Jobs.child()
		s.update = s.collector.New(deps)
		s.cancel = deps.Jobs.cancel
	}
	return s.update
}

// deactivate cancels the background jobs of the collector, and drops its results.
func (s *standby) deactivate() {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.update != nil {
		s.cancel()
		s.update = nil
	}
}
