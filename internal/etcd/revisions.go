// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// confirmations is how many rounds of Status requests must show that two members differ. A single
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

// memberPair identifies two members, of which the first may have a higher revision than the second.
type memberPair struct{ ahead, behind uint64 }

// compareRevisions returns the leads that prove that two responding members have different data. It sends more
// requests only to confirm a new suspicion or, if compareAll is set, while any comparison is inconclusive, as it
// can be under load. A confirmed lead holds until the two members are seen to agree.
func (c *Cluster) compareRevisions(ctx context.Context, o *Observation, compareAll bool) map[memberPair]int64 {
	ctx, cancel := context.WithTimeout(ctx, revisionRoundsTimeout)
	defer cancel()

	c.mu.Lock()
	known := c.revisionLeads
	c.mu.Unlock()

	members := o.MembersForReads()
	var statuses []Status
	for _, m := range members {
		statuses = append(statuses, m.Status)
	}

	leads := map[memberPair]int64{}
	suspicions := map[memberPair]int{}
	agreed := map[memberPair]bool{}

	for round := 1; ; round++ {
		needsRound := false
		for _, a := range statuses {
			for _, b := range statuses {
				pair := memberPair{ahead: a.MemberID, behind: b.MemberID}
				switch {
				case pair.ahead == pair.behind || agreed[pair] || leads[pair] > 0:
					continue
				case minLead(b, a) >= 0:
					agreed[pair] = true
					continue
				case known[pair] > 0:
					leads[pair] = known[pair]
					continue
				case minLead(a, b) > 0:
					suspicions[pair]++
				}

				if suspicions[pair] == confirmations {
					leads[pair] = minLead(a, b)
					compareAll = true // to find out which of the two differs from the others
				}
				needsRound = needsRound || compareAll || suspicions[pair] > 0
			}
		}

		if !needsRound || round == maxRevisionRounds {
			break
		}
		statuses = c.readStatuses(ctx, members)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.revisionLeads = leads
	return leads
}

// divergedMembers decides which member of each pair has the wrong data, and returns their revision differences by
// member ID. It is the member that differs from more of the others, whether it has lost revisions or has applied
// entries twice (etcd issue 14685). In a tie, it is the member that is behind.
func divergedMembers(leads map[memberPair]int64) map[uint64]int64 {
	disagreements := map[uint64]int{}
	for pair := range leads {
		disagreements[pair.ahead]++
		disagreements[pair.behind]++
	}

	differences := map[uint64]int64{}
	for pair, lead := range leads {
		id := pair.behind
		if disagreements[pair.ahead] > disagreements[pair.behind] {
			id = pair.ahead
		}
		differences[id] = max(differences[id], lead)
	}
	return differences
}

// readStatuses calls Status on the members concurrently. It omits those that fail, or at whose URL another member
// now responds.
func (c *Cluster) readStatuses(ctx context.Context, members []MemberState) []Status {
	statuses := make([]Status, len(members))
	var group sync.WaitGroup
	for i, m := range members {
		group.Go(func() {
			if client := c.Client(m.URL); client != nil {
				if s, err := client.Status(ctx); err == nil && s.MemberID == m.ID {
					statuses[i] = s
				}
			}
		})
	}
	group.Wait()

	return slices.DeleteFunc(statuses, func(s Status) bool { return s.MemberID == 0 })
}
