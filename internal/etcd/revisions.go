// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// confirmations is how many rounds of Status requests must show that a member lacks revisions. A single
	// response can mislead, because etcd reads its revision and its applied index one after the other.
	confirmations = 3
	// maxRevisionRounds and revisionRoundsTimeout limit the rounds in one observation.
	maxRevisionRounds     = 30
	revisionRoundsTimeout = time.Second
)

// minLead returns a lower bound for how much higher a's revision is than b's when both members have applied
// the same raft entries. The result is positive only if their data differs, no matter how far either one lags.
//
// An entry raises the revision by at most one, so b can catch up by at most the number of entries that it has
// yet to apply. a's committed index is used because its revision may already include an entry that its applied
// index does not.
func minLead(a, b Status) int64 {
	entriesToApply := max(int64(a.RaftIndex)-int64(b.RaftAppliedIndex), 0)
	return a.Revision - b.Revision - entriesToApply
}

// compareWithOthers compares one member's Status with the others'. missing is a lower bound for the revisions
// that the member lacks. isComplete is true if it is known to lack none. Under load, neither may be shown.
func compareWithOthers(s Status, all []Status) (missing int64, isComplete bool) {
	isComplete = true
	for _, other := range all {
		if other.MemberID != s.MemberID {
			missing = max(missing, minLead(other, s))
			isComplete = isComplete && minLead(s, other) >= 0
		}
	}
	return missing, isComplete
}

// compareRevisions returns the number of revisions that members lack, by member ID. It sends more requests only
// to confirm a new suspicion or, if compareAll is set, while any member's comparison is inconclusive. A
// confirmed result holds until the member is seen to agree with the others.
func (c *Cluster) compareRevisions(ctx context.Context, o *Observation, compareAll bool) map[uint64]int64 {
	ctx, cancel := context.WithTimeout(ctx, revisionRoundsTimeout)
	defer cancel()

	c.mu.Lock()
	confirmed := maps.Clone(c.missingRevisions)
	c.mu.Unlock()

	endpoints := o.ownEndpoints()
	var statuses []Status
	for _, e := range endpoints {
		statuses = append(statuses, e.Status)
	}

	suspicions := map[uint64]int{}
	agreed := map[uint64]bool{}
	for round := 1; len(statuses) > 1; round++ {
		needsRound := false
		for _, s := range statuses {
			id := s.MemberID
			switch missing, isComplete := compareWithOthers(s, statuses); {
			case isComplete:
				agreed[id] = true
				delete(confirmed, id)
			case missing > 0:
				if suspicions[id]++; suspicions[id] == confirmations && !agreed[id] {
					confirmed[id] = missing
				}
			}

			isUndecided := !agreed[id] && confirmed[id] == 0
			needsRound = needsRound || (isUndecided && (compareAll || suspicions[id] > 0))
		}

		if !needsRound || round == maxRevisionRounds {
			break
		}
		statuses = c.readStatuses(ctx, endpoints)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.missingRevisions = confirmed
	return confirmed
}

// readStatuses calls Status on the endpoints concurrently. It omits those that fail, or at which another member
// now responds.
func (c *Cluster) readStatuses(ctx context.Context, endpoints []EndpointState) []Status {
	statuses := make([]Status, len(endpoints))
	var group sync.WaitGroup
	for i, e := range endpoints {
		group.Go(func() {
			if client := c.Client(e.URL); client != nil {
				if s, err := client.Status(ctx); err == nil && s.MemberID == e.Status.MemberID {
					statuses[i] = s
				}
			}
		})
	}
	group.Wait()

	return slices.DeleteFunc(statuses, func(s Status) bool { return s.MemberID == 0 })
}
