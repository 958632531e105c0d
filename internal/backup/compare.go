// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"crypto/sha1" //nolint:gosec // etcd derives the ID of a cluster with it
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
	// The history has that many revisions at most, spread over that many intervals of the store.
	maxSamples       = 256
	historyIntervals = 4

	maxFormerMembers = 100
	// clockError is how much the clocks of a store and of this host may differ unnoticed.
	clockError = 5 * time.Second
	// usualDelay is how long it may take to save and upload a snapshot before its time is corrected.
	usualDelay = time.Minute
)

// Comparison says whether a snapshot fits its cluster. A condition is False only if there is a
// contradiction.
type Comparison struct {
	SameCluster etcd.Condition // the snapshot is of this cluster
	Current     etcd.Condition // its data is less than one interval older than its file
	DataTime    time.Time      // of the file, or earlier if the cluster had newer data before
}

// keeping returns c with the findings of an earlier comparison whose evidence is gone: a restore of
// the cluster does not make a wrong backup right.
func (c Comparison) keeping(earlier Comparison) Comparison {
	if c.SameCluster.Status == etcd.Unknown && earlier.SameCluster.Status == etcd.False {
		c.SameCluster = earlier.SameCluster
	}
	if earlier.Current.Status == etcd.False {
		c.Current = earlier.Current
	}
	if !earlier.DataTime.IsZero() && earlier.DataTime.Before(c.DataTime) {
		c.DataTime = earlier.DataTime
	}
	return c
}

// history is what has been observed of the cluster of a store.
type history struct {
	last   *etcd.Observation // in which a member of the cluster served a linearizable read
	former []etcd.Member     // members that have left, the latest last

	// These begin again after a restore.
	since   map[uint64]time.Time // by member ID: from when the member is known to have run
	samples []sample             // oldest first
}

// sample is the revision of the cluster at a time.
type sample struct {
	at       time.Time
	revision int64
}

// Observe notes the state of the cluster, with which the snapshots are compared. An observation
// with etcd.Processes also tells about the time before the first one.
func (s *Store) Observe(o *etcd.Observation) {
	// Without a quorum the revision may be old. Behind a proxy there are no members.
	if o == nil || o.ListErr != nil || len(o.HealthyVoters()) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.history.add(o, historyIntervals*s.Config.Interval)
}

func (h *history) add(o *etcd.Observation, keep time.Duration) {
	last := cmp.Or(h.last, o)
	if o.At.Before(last.At) { // overtaken by another one
		if o.ClusterID == last.ClusterID {
			h.addStarts(o)
		}
		return
	}

	for _, m := range last.Members {
		if _, stays := o.Member(m.ID); !stays {
			h.former = append(h.former, m.Member)
			delete(h.since, m.ID)
		}
	}
	h.former = h.former[max(0, len(h.former)-maxFormerMembers):]

	// Round(0) removes the monotonic reading.
	clockStep := o.At.Round(0).Sub(last.At.Round(0)) - o.At.Sub(last.At)
	restored := o.ClusterID != last.ClusterID || o.Revision() < last.Revision()
	if h.last == nil || restored || clockStep.Abs() > clockError {
		h.since = map[uint64]time.Time{}
		h.samples = nil
	}

	h.last = o
	h.addStarts(o)
	h.addSample(sample{at: o.At.Add(o.Took), revision: o.Revision()}, keep)
}

func (h *history) addStarts(o *etcd.Observation) {
	for _, m := range o.HealthyVoters() {
		if !m.Process.Started.IsZero() {
			h.since[m.ID] = m.Process.Started.Add(-m.Process.SkewMin)
		} else if h.since[m.ID].IsZero() {
			h.since[m.ID] = o.At
		}
	}
}

// addSample makes room by dropping the oldest sample if it has expired, and otherwise the one
// whose neighbors are closest. Fewer samples can hide a contradiction, but not cause one.
func (h *history) addSample(s sample, keep time.Duration) {
	h.samples = append(h.samples, s)
	if len(h.samples) <= maxSamples {
		return
	}

	drop := 0
	if s.at.Sub(h.samples[1].at) < keep {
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

// compare compares a valid snapshot with the cluster. interval is that of its store.
func (h *history) compare(f File, interval time.Duration) Comparison {
	unknown := etcd.Condition{Reason: "no member with a quorum has answered"}
	c := Comparison{SameCluster: unknown, Current: unknown, DataTime: f.Time}
	if h.last == nil {
		return c
	}

	c.SameCluster = h.sameCluster(f)
	if c.SameCluster.Status != etcd.True {
		c.Current.Reason = "revisions can only be compared within a cluster"
		return c
	}

	// The data was current until some time between these two samples.
	revision := f.Verdict.Contents.StartRevision
	next := slices.IndexFunc(h.samples, func(s sample) bool { return s.revision > revision })
	if next < 0 {
		next = len(h.samples)
	}

	var lag time.Duration
	if next < len(h.samples) {
		lag = f.Time.Sub(h.samples[next].at)
	}
	if lag > min(usualDelay, interval) {
		c.DataTime = h.samples[next].at
	}

	switch {
	case lag > max(interval, clockError):
		c.Current = etcd.Condition{Status: etcd.False, Reason: fmt.Sprintf(
			"it has revision %d, but the cluster had revision %d already %s before the time of the file: check whether the job copies an old file, or saves a member that is cut off or of another cluster",
			revision, h.samples[next].revision, lag.Round(time.Second))}
	case next > 0 && f.Time.Sub(h.samples[next-1].at) <= interval:
		c.Current = etcd.Condition{Status: etcd.True}
	default:
		c.Current.Reason = "the revision of the cluster at the time of the file was not observed"
	}
	return c
}

// sameCluster compares members and revisions, because a snapshot has no cluster ID. A restore
// changes the IDs of all members unless it uses the old token, but names or peer URLs usually stay.
func (h *history) sameCluster(f File) etcd.Condition {
	contents := f.Verdict.Contents
	if len(contents.Members) == 0 {
		return etcd.Condition{Reason: "the snapshot names no members"}
	}

	var current []etcd.Member
	for _, m := range h.last.Members {
		current = append(current, m.Member)
	}
	sharesID := overlap(contents.Members, current, func(a, b etcd.Member) bool { return a.ID == b.ID })
	sharesID = sharesID || hasFounders(contents, h.last.ClusterID)
	resembles := overlap(contents.Members, slices.Concat(current, h.former), func(a, b etcd.Member) bool {
		sharesURL := slices.ContainsFunc(a.PeerURLs, func(url string) bool { return slices.Contains(b.PeerURLs, url) })
		return sharesURL || a.ID == b.ID || a.Name != "" && a.Name == b.Name
	})

	// If a member has been running since before the file was written, there was no restore after it.
	noRestoreSince := false
	for _, since := range h.since {
		noRestoreSince = noRestoreSince || f.Time.Sub(since) > clockError
	}
	isAhead := contents.StartRevision > h.last.Revision() && h.last.At.After(f.Verdict.At)

	switch {
	case !sharesID && (noRestoreSince || !resembles):
		return etcd.Condition{Status: etcd.False, Reason: fmt.Sprintf(
			"none of its members, %s, is one of this cluster: check the endpoint of the backup job, or take a new backup after a restore", describe(contents.Members))}
	case !sharesID:
		return etcd.Condition{Reason: "its members have other IDs: the cluster may have been restored since"}
	case isAhead && noRestoreSince:
		return etcd.Condition{Status: etcd.False, Reason: fmt.Sprintf(
			"it has revision %d, which this cluster has not reached (%d): check the endpoint of the backup job", contents.StartRevision, h.last.Revision())}
	case isAhead:
		return etcd.Condition{Reason: "its revision is higher than that of the cluster, which may have been restored since"}
	}
	return etcd.Condition{Status: etcd.True}
}

// hasFounders reports whether the members with which a cluster began are among the present and
// removed members of a snapshot. That recognizes a cluster whose members have all been replaced:
// its ID is the start of the SHA-1 of their sorted IDs (RaftCluster.genID in etcd).
func hasFounders(c *Contents, clusterID uint64) bool {
	ids := slices.Clone(c.RemovedMembers)
	for _, m := range c.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)

	// These limits keep the search below about 5,000 hashes.
	maxFounders := 1
	switch {
	case len(ids) <= 15:
		maxFounders = 5
	case len(ids) <= 30:
		maxFounders = 3
	}

	var search func(founders []byte, rest []uint64) bool
	search = func(founders []byte, rest []uint64) bool {
		for i, id := range rest {
			chosen := binary.BigEndian.AppendUint64(founders, id)
			sum := sha1.Sum(chosen) //nolint:gosec // etcd's choice
			if binary.BigEndian.Uint64(sum[:]) == clusterID || len(chosen) < 8*maxFounders && search(chosen, rest[i+1:]) {
				return true
			}
		}
		return false
	}
	return search(nil, ids)
}

func overlap(these, those []etcd.Member, equal func(a, b etcd.Member) bool) bool {
	return slices.ContainsFunc(these, func(a etcd.Member) bool {
		return slices.ContainsFunc(those, func(b etcd.Member) bool { return equal(a, b) })
	})
}

func describe(members []etcd.Member) string {
	var all []string
	for _, m := range members {
		all = append(all, fmt.Sprintf("%s (%s)", cmp.Or(m.Name, etcd.FormatID(m.ID)), strings.Join(m.PeerURLs, " ")))
	}
	return display.Clean(strings.Join(all, ", "), 200)
}

// problems returns the contradictions between a valid snapshot and the cluster, and its warnings.
func (h *history) problems(f File) []Problem {
	if same := f.Comparison.SameCluster; same.Status == etcd.False {
		return []Problem{*problem(ReasonOtherCluster, "%s", same.Reason)}
	}
	if h.last == nil {
		return f.Verdict.Warnings(0)
	}

	problems := f.Verdict.Warnings(h.last.LowestQuota())
	if current := f.Comparison.Current; current.Status == etcd.False {
		problems = append(problems, *problem(ReasonOutdated, "%s", current.Reason))
	}

	needed, err := semver.NewVersion(f.Verdict.Contents.ClusterVersion)
	isTooOld := func(m etcd.MemberState) bool {
		running, err := semver.NewVersion(m.Status.Version)
		return err == nil && running.Major == needed.Major && running.Minor < needed.Minor
	}
	if err == nil && slices.ContainsFunc(h.last.Reachable(), isTooOld) {
		problems = append(problems, *problem(ReasonVersion, "it needs etcd %d.%d, and a member runs an older version: take a new backup", needed.Major, needed.Minor))
	}
	return problems
}
