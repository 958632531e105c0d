// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"crypto/sha1" //nolint:gosec // etcd derives cluster IDs with SHA-1
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// The history keeps at most maxSamples revisions, which span historyIntervals times the backup interval.
	maxSamples       = 256
	historyIntervals = 4

	// maxFormerMembers limits how many removed members the history remembers.
	maxFormerMembers = 100
	// clockTolerance is how far a store's clock may differ from this host's clock.
	clockTolerance = 5 * time.Second
	// maxUploadDelay is how long saving and uploading a snapshot may take. After a longer delay,
	// Comparison.DataTime is the time when the data became outdated rather than the file's time.
	maxUploadDelay = time.Minute
)

// Comparison describes how well a snapshot matches its cluster. A condition is False only if the
// snapshot contradicts what was observed.
type Comparison struct {
	// SameCluster is whether the snapshot was taken from this cluster.
	SameCluster etcd.Condition
	// UpToDate is whether the data is less than one backup interval older than the file.
	UpToDate etcd.Condition
	// DataTime is the file's time, or an earlier time at which the cluster already had newer data.
	DataTime time.Time
}

// withEarlierFindings returns c merged with the negative findings of an earlier comparison. Restoring
// the cluster resets the history that those findings were based on, but a bad backup is still bad.
func (c Comparison) withEarlierFindings(earlier Comparison) Comparison {
	if c.SameCluster.Status == etcd.Unknown && earlier.SameCluster.Status == etcd.False {
		c.SameCluster = earlier.SameCluster
	}
	if earlier.UpToDate.Status == etcd.False {
		c.UpToDate = earlier.UpToDate
	}
	if !earlier.DataTime.IsZero() && earlier.DataTime.Before(c.DataTime) {
		c.DataTime = earlier.DataTime
	}

	return c
}

// history records what has been observed about the cluster that a store belongs to.
type history struct {
	last          *etcd.Observation // latest observation in which a member served a linearizable read
	formerMembers []etcd.Member     // members that have left the cluster, oldest first

	// These fields are reset after a restore or a wall clock jump.
	runningSince map[uint64]time.Time // earliest time at which each member was known to be running, by ID
	samples      []sample             // oldest first
}

// sample is the cluster revision at a point in time.
type sample struct {
	at       time.Time
	revision int64
}

// Observe records the cluster's state so that snapshots can be compared with it. If the observation
// includes etcd.WithProcessInfo, the members' start times can also rule out a restore before the first
// observation.
func (s *Store) Observe(o *etcd.Observation) {
	// Without quorum, the revision may be stale. Behind a proxy, no members are visible.
	if o == nil || o.MemberListErr != nil || len(o.HealthyVoters()) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.history.add(o, historyIntervals*s.Config.Interval)
}

// add records an observation. Samples older than retention may be dropped.
func (h *history) add(o *etcd.Observation, retention time.Duration) {
	last := cmp.Or(h.last, o)
	if o.At.Before(last.At) { // a newer observation finished first
		if o.ClusterID == last.ClusterID {
			h.recordStartTimes(o)
		}
		return
	}

	for _, m := range last.Members {
		if _, isMember := o.Member(m.ID); !isMember {
			h.formerMembers = append(h.formerMembers, m.Member)
			delete(h.runningSince, m.ID)
		}
	}
	excess := max(0, len(h.formerMembers)-maxFormerMembers)
	h.formerMembers = h.formerMembers[excess:]

	// A restore or a wall clock jump invalidates the recorded times and revisions.
	restored := o.ClusterID != last.ClusterID || o.Revision() < last.Revision()
	if h.last == nil || restored || clockJumped(last.At, o.At) {
		h.runningSince = map[uint64]time.Time{}
		h.samples = nil
	}

	h.last = o
	h.recordStartTimes(o)
	h.addSample(sample{at: o.At.Add(o.Took), revision: o.Revision()}, retention)
}

// clockJumped reports whether the wall clock was adjusted by more than clockTolerance between two readings.
func clockJumped(earlier, later time.Time) bool {
	wallElapsed := later.Round(0).Sub(earlier.Round(0)) // Round(0) strips the monotonic clock reading
	monotonicElapsed := later.Sub(earlier)
	return (wallElapsed - monotonicElapsed).Abs() > clockTolerance
}

// recordStartTimes records the earliest time at which each healthy voter is known to have been running.
func (h *history) recordStartTimes(o *etcd.Observation) {
	for _, m := range o.HealthyVoters() {
		if !m.Process.StartTime.IsZero() {
			// Convert the start time to the local clock. Using the smallest skew gives the latest possible start.
			h.runningSince[m.ID] = m.Process.StartTime.Add(-m.Process.SkewMin)
		} else if h.runningSince[m.ID].IsZero() {
			h.runningSince[m.ID] = o.At
		}
	}
}

// addSample appends a sample. If the history is full, it drops the oldest sample if that sample has
// expired, and otherwise the sample whose neighbors are closest together. Dropping samples may let an
// outdated snapshot go unnoticed, but never causes a current snapshot to be reported as outdated.
func (h *history) addSample(s sample, retention time.Duration) {
	h.samples = append(h.samples, s)
	if len(h.samples) <= maxSamples {
		return
	}

	// The oldest sample has expired once the remaining samples cover the retention period.
	drop := 0
	oldestExpired := s.at.Sub(h.samples[1].at) >= retention
	if !oldestExpired {
		// gap is the time between samples that dropping sample i would leave.
		gap := func(i int) time.Duration { return h.samples[i+1].at.Sub(h.samples[i-1].at) }
		drop = 1
		for i := 2; i < len(h.samples)-1; i++ {
			if gap(i) < gap(drop) {
				drop = i
			}
		}
	}
	h.samples = slices.Delete(h.samples, drop, drop+1)
}

// compare checks a valid snapshot against the cluster's history, given the expected interval between backups.
func (h *history) compare(f File, interval time.Duration) Comparison {
	unknown := etcd.Condition{Reason: "no healthy member has been seen yet"}
	c := Comparison{SameCluster: unknown, UpToDate: unknown, DataTime: f.Time}
	if h.last == nil {
		return c
	}

	c.SameCluster = h.sameCluster(f)
	if c.SameCluster.Status != etcd.True {
		c.UpToDate.Reason = "the snapshot is not known to be from this cluster"
		return c
	}

	// The snapshot's data became outdated somewhere between samples[next-1] and samples[next].
	revision := f.Verification.Contents.StartRevision
	next := slices.IndexFunc(h.samples, func(s sample) bool { return s.revision > revision })
	if next < 0 {
		next = len(h.samples)
	}

	var lag time.Duration // how long the data had been outdated when the file was written
	if next < len(h.samples) {
		lag = f.Time.Sub(h.samples[next].at)
	}

	// A short lag is normal because saving and uploading a snapshot takes time.
	if lag > min(maxUploadDelay, interval) {
		c.DataTime = h.samples[next].at
	}

	wasRecentlyCurrent := next > 0 && f.Time.Sub(h.samples[next-1].at) <= interval
	switch {
	case lag > max(interval, clockTolerance):
		c.UpToDate = contradiction("the snapshot has revision %d, but %s before the file was written, "+
			"the cluster had already reached revision %d: check whether the backup job copies an old file, "+
			"or connects to a partitioned member or another cluster",
			revision, lag.Round(time.Second), h.samples[next].revision)
	case wasRecentlyCurrent:
		c.UpToDate = etcd.Condition{Status: etcd.True}
	case revision == 1 && h.last.Revision() > 1: // an unused etcd with the same URLs also has the same member IDs
		c.UpToDate = contradiction("the snapshot is of an etcd that never had a key, but the cluster has reached "+
			"revision %d: check the backup job's endpoint, or take a new backup if the cluster is new", h.last.Revision())
	default:
		c.UpToDate.Reason = "the cluster's revision was not observed when the file was written"
	}
	return c
}

// contradiction returns a False condition with a formatted reason.
func contradiction(format string, args ...any) etcd.Condition {
	return etcd.Condition{Status: etcd.False, Reason: fmt.Sprintf(format, args...)}
}

// sameCluster determines whether a snapshot was taken from the observed cluster. Snapshots contain no
// cluster ID, so members and revisions are compared instead. A restore changes all member IDs unless the
// cluster token is reused, but names or peer URLs usually stay the same.
func (h *history) sameCluster(f File) etcd.Condition {
	contents := f.Verification.Contents
	if len(contents.Members) == 0 {
		return etcd.Condition{Reason: "the snapshot lists no members"}
	}

	var current []etcd.Member
	for _, m := range h.last.Members {
		current = append(current, m.Member)
	}
	sharesID := anyMatch(contents.Members, current, sameID) || containsInitialMembers(contents, h.last.ClusterID)
	hasSimilarMember := anyMatch(contents.Members, slices.Concat(current, h.formerMembers), mayBeSameMember)

	// The cluster's revision is comparable only if it was observed after the snapshot was read.
	observedSinceVerification := h.last.At.After(f.Verification.At)
	isAhead := observedSinceVerification && contents.StartRevision > h.last.Revision()

	// If the cluster was restored after the snapshot was taken, its member IDs and revision may differ.
	mayBeRestored := !h.hasRunSince(f.Time)
	mayBePredecessor := hasSimilarMember && mayBeRestored

	switch {
	case !sharesID && !mayBePredecessor:
		return contradiction("none of the snapshot's members, %s, belongs to this cluster: "+
			"check the backup job's endpoint, or take a new backup if the cluster was restored",
			formatMembers(contents.Members))
	case !sharesID:
		return etcd.Condition{Reason: "the snapshot has different member IDs, so the cluster may have been restored since"}
	case isAhead && !mayBeRestored:
		return contradiction("the snapshot has revision %d, but this cluster has only reached revision %d: "+
			"check the backup job's endpoint", contents.StartRevision, h.last.Revision())
	case isAhead:
		return etcd.Condition{Reason: "the snapshot is ahead of the cluster, which may have been restored since"}
	}
	return etcd.Condition{Status: etcd.True}
}

// hasRunSince reports whether any member has been running since before t, which rules out a restore
// after t.
func (h *history) hasRunSince(t time.Time) bool {
	for _, since := range h.runningSince {
		if t.Sub(since) > clockTolerance {
			return true
		}
	}
	return false
}

func sameID(a, b etcd.Member) bool { return a.ID == b.ID }

// mayBeSameMember reports whether two members share an ID, a name, or a peer URL.
func mayBeSameMember(a, b etcd.Member) bool {
	sameName := a.Name != "" && a.Name == b.Name
	sharesURL := slices.ContainsFunc(a.PeerURLs, func(url string) bool { return slices.Contains(b.PeerURLs, url) })
	return sameID(a, b) || sameName || sharesURL
}

// containsInitialMembers reports whether a cluster's initial members are among the current and removed
// members in a snapshot. The cluster ID is the first 8 bytes of the SHA-1 hash of the initial members'
// sorted IDs (see RaftCluster.genID in etcd), so this check identifies a cluster even after all of its
// members have been replaced.
func containsInitialMembers(c *Contents, clusterID uint64) bool {
	ids := slices.Clone(c.RemovedMembers)
	for _, m := range c.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)

	// Limit the subset size to keep the search below 5,000 hashes. There are 4,943 ways to choose up to
	// 5 of 15 IDs, and 4,525 ways to choose up to 3 of 30.
	maxInitialMembers := 1
	switch {
	case len(ids) <= 15:
		maxInitialMembers = 5
	case len(ids) <= 30:
		maxInitialMembers = 3
	}

	const idSize = 8 // bytes per encoded ID

	// search tries every subset of up to maxInitialMembers IDs. initialIDs holds the encoded IDs chosen so far.
	var search func(initialIDs []byte, rest []uint64) bool
	search = func(initialIDs []byte, rest []uint64) bool {
		for i, id := range rest {
			chosen := binary.BigEndian.AppendUint64(initialIDs, id)
			sum := sha1.Sum(chosen) //nolint:gosec // must match etcd
			if binary.BigEndian.Uint64(sum[:]) == clusterID {
				return true
			}

			mayAddMore := len(chosen)/idSize < maxInitialMembers
			if mayAddMore && search(chosen, rest[i+1:]) {
				return true
			}
		}
		return false
	}
	return search(nil, ids)
}

// anyMatch reports whether any member of the first list matches a member of the second.
func anyMatch(first, second []etcd.Member, equal func(a, b etcd.Member) bool) bool {
	return slices.ContainsFunc(first, func(a etcd.Member) bool {
		return slices.ContainsFunc(second, func(b etcd.Member) bool { return equal(a, b) })
	})
}

// formatMembers formats the names and peer URLs of members for an error message.
func formatMembers(members []etcd.Member) string {
	const maxLength = 200

	var descriptions []string
	for _, m := range members {
		name := cmp.Or(m.Name, etcd.FormatID(m.ID))
		descriptions = append(descriptions, fmt.Sprintf("%s (%s)", name, strings.Join(m.PeerURLs, " ")))
	}
	return display.Sanitize(strings.Join(descriptions, ", "), maxLength)
}

// problems returns a valid snapshot's warnings, along with any ways in which it contradicts the cluster.
func (h *history) problems(f File) []Problem {
	if same := f.Comparison.SameCluster; same.Status == etcd.False {
		return []Problem{*problem(ReasonOtherCluster, "%s", same.Reason)}
	}
	if h.last == nil {
		const unknownQuota = 0
		return f.Verification.Warnings(unknownQuota)
	}

	problems := f.Verification.Warnings(h.last.LowestQuota())
	if current := f.Comparison.UpToDate; current.Status == etcd.False {
		problems = append(problems, *problem(ReasonOutdated, "%s", current.Reason))
	}

	required, err := semver.NewVersion(f.Verification.Contents.ClusterVersion)
	if err == nil && h.hasMemberOlderThan(required) {
		problems = append(problems, *problem(ReasonVersion,
			"the snapshot requires etcd %d.%d, but a member is running an older version: take a new backup",
			required.Major, required.Minor))
	}
	return problems
}

// hasMemberOlderThan reports whether a reachable member runs an older minor version than required.
func (h *history) hasMemberOlderThan(required *semver.Version) bool {
	return slices.ContainsFunc(h.last.ReachableMembers(), func(m etcd.MemberState) bool {
		running, err := semver.NewVersion(m.Status.Version)
		return err == nil && running.Major == required.Major && running.Minor < required.Minor
	})
}
