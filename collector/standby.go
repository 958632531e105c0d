// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"slices"
	"sync"

	"github.com/etcdops/etcdops/internal/etcd"
)

// activeExporter identifies the exporter that runs the expensive collectors when every member has its own
// exporter. The other exporters are on standby.
type activeExporter struct {
	member string // name of the active exporter's member; empty if no voter is responding
	isSelf bool   // whether this process is the active exporter
}

// selectActiveExporter finds the responding voter with the lowest ID and selects that voter's exporter.
// Exporters that see the same members make the same choice, so no write or quorum is needed. localURL is the
// endpoint of this exporter's member.
func selectActiveExporter(o *etcd.Observation, localURL string) activeExporter {
	for _, m := range o.Voters() {
		// Do not fail over if the member is merely busy, because another exporter would have to count
		// all keys from scratch.
		if !m.IsRunning() {
			continue
		}

		// The member may be known by a URL other than localURL, so also compare member IDs.
		isLocal := m.URL == localURL || slices.ContainsFunc(o.Endpoints, func(e etcd.EndpointState) bool {
			return e.URL == localURL && e.Up() && e.Status.MemberID == m.ID
		})
		return activeExporter{member: m.DisplayName(), isSelf: isLocal}
	}
	return activeExporter{}
}

// standbyCollector runs an expensive collector only while this process is the active exporter.
type standbyCollector struct {
	spec Spec
	deps Deps

	mu     sync.Mutex
	update UpdateFunc // nil while another exporter is active
	cancel context.CancelFunc
}

// activate returns the collector's update function, creating it if the collector was inactive.
func (s *standbyCollector) activate() UpdateFunc {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.update == nil {
		deps := s.deps
		deps.Jobs = s.deps.Jobs.child()
		s.update = s.spec.New(deps)
		s.cancel = deps.Jobs.cancel
	}
	return s.update
}

// deactivate cancels the collector's background jobs and discards its results.
func (s *standbyCollector) deactivate() {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.update != nil {
		s.cancel()
		s.update = nil
	}
}
