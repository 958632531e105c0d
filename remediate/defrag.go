// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// Errors in Report.Err that affect when serve may try again. Test for them with errors.Is.
var (
	// ErrMemberDied means that a member went down or restarted during its defragmentation.
	ErrMemberDied = errors.New("died during its defragmentation")
	// ErrDefragRejected means that a member could not defragment its database, as on a full disk.
	ErrDefragRejected = errors.New("could not defragment its database")
)

func (r *run) planDefrag(context.Context) error {
	var members []etcd.MemberState
	var skipped []string
	for _, m := range leaderLast(r.observation.Voters()) {
		if reason := r.whyNotDefragment(m); reason != "" {
			skipped = append(skipped, m.DisplayName()+": "+reason)
		} else {
			members = append(members, m)
		}
	}

	if len(members) == 0 {
		r.report.Reason = strings.Join(skipped, "; ")
		return nil
	}
	r.allowDefrag("defragment", members, false)
	return nil
}

// allowDefrag adds the members' defragmentation to the plan, in a line that begins with verb.
func (r *run) allowDefrag(verb string, members []etcd.MemberState, tentative bool) {
	var steps []*Step
	for _, m := range members {
		for _, kind := range []string{StepMoveLeader, StepDefrag} {
			s := memberStep(kind, m, "")
			s.tentative = tentative
			steps = append(steps, s)
		}
	}

	line := verb + " " + describeMembers(members)
	if len(r.observation.Voters()) > 1 {
		line += ", one at a time; the leader goes last, after transferring its leadership"
	}
	r.allow(line, steps...)
}

// mayDefragment reports whether the plan includes a member.
func (r *run) mayDefragment(m etcd.MemberState) bool {
	return slices.ContainsFunc(r.planned, func(s *Step) bool { return s.memberID == m.ID })
}

// whyNotDefragment explains why a member does not need routine defragmentation, or returns "" if it does.
func (r *run) whyNotDefragment(m etcd.MemberState) string {
	limits := r.Settings.Actions.Defrag

	minReclaimable := int64(limits.MinReclaimable)
	if m.Quota > 0 {
		minReclaimable = min(minReclaimable, m.Quota/10)
	}
	usedRatio, _ := m.QuotaUsedRatio()

	switch {
	case m.ReclaimableBytes() < max(minReclaimable, 1):
		return fmt.Sprintf("%s, less than %s (min_reclaimable)", describeReclaimable(m), display.Size(max(minReclaimable, 1)))
	case m.Fragmentation() < limits.MinFragmentation && usedRatio <= 0.5:
		return fmt.Sprintf("%s, less than %.0f%% (min_fragmentation)", describeReclaimable(m), 100*limits.MinFragmentation)
	}
	return ""
}

func describeReclaimable(m etcd.MemberState) string {
	return fmt.Sprintf("%s of %s reclaimable", display.Size(m.ReclaimableBytes()), display.Size(m.Status.DBSize))
}

// defrag is the defrag action.
func (r *run) defrag(ctx context.Context) error {
	done := map[uint64]bool{}
	isNeeded := func(m etcd.MemberState) bool { return r.mayDefragment(m) && !done[m.ID] && r.whyNotDefragment(m) == "" }

	for {
		m, ok, err := r.nextMember(ctx, isNeeded)
		if err != nil || !ok {
			return err
		}
		if done[m.ID], err = r.defragMember(ctx, m, isNeeded); err != nil {
			return err
		}

		if settle := r.Settings.Actions.Defrag.Settle; done[m.ID] && slices.ContainsFunc(r.observation.Voters(), isNeeded) {
			r.tell(fmt.Sprintf("wait %s for the cluster to settle", settle))
			if err := timeutil.Sleep(ctx, settle); err != nil {
				return err
			}
		}
	}
}

// nextMember observes the cluster and returns the next healthy voter for which isNeeded is true.
func (r *run) nextMember(
	ctx context.Context, isNeeded func(etcd.MemberState) bool,
) (m etcd.MemberState, ok bool, err error) {
	r.observe(ctx)
	if err := r.passChecks(ctx); err != nil {
		return m, false, err
	}

	voters := leaderLast(r.observation.HealthyVoters())
	if i := slices.IndexFunc(voters, isNeeded); i >= 0 {
		return voters[i], true, nil
	}
	return m, false, nil
}

// leaderLast moves the leader to the end. The other members stay sorted by ID so that two remediators choose the
// same member.
func leaderLast(members []etcd.MemberState) []etcd.MemberState {
	i := slices.IndexFunc(members, isLeader)
	if i < 0 {
		return members
	}
	return slices.Concat(members[:i], members[i+1:], members[i:i+1])
}

// defragMember defragments one member, after transferring its leadership if it is the leader. done is false if the
// cluster has changed since the member was chosen, in which case the caller has to choose again.
func (r *run) defragMember(
	ctx context.Context, m etcd.MemberState, isNeeded func(etcd.MemberState) bool,
) (done bool, err error) {
	// Transfer the leadership even under NOSPACE, because a leader that is being defragmented stops renewing leases
	// but still lets them expire. However, an outage has to end even if the transfer fails.
	mayLead := len(r.observation.Voters()) == 1
	if isLeader(m) && !mayLead {
		err := r.moveLeader(ctx, m, isNeeded)
		_, isRefusal := errors.AsType[*Refusal](err)
		if isRefusal || errors.Is(err, errNoAlarm) || (err != nil && !r.endsAlarm()) {
			return false, err
		}
		if mayLead = err != nil; mayLead {
			r.warn("leader", fmt.Sprintf("%s is defragmented while it may be the leader: %v", m.DisplayName(), err))
		}
	}

	s := memberStep(StepDefrag, m, fmt.Sprintf("defragment %s (%s)", m.DisplayName(), describeReclaimable(m)))
	s.isNeeded = func() bool {
		current := r.member(m.ID)
		return isNeeded(current) && (mayLead || !isLeader(current))
	}

	// Canceling the request would not stop the defragmentation, so wait for its result in any case.
	err = r.do(ctx, s, func() error { return r.applyDefrag(context.WithoutCancel(ctx), s) })
	return !s.StartedAt.IsZero(), err
}

// moveLeader transfers the leadership to the healthy follower with the lowest read latency, and waits until the
// voters have noticed.
func (r *run) moveLeader(ctx context.Context, leader etcd.MemberState, isNeeded func(etcd.MemberState) bool) error {
	isRepeated := slices.ContainsFunc(r.report.Steps, func(s Step) bool {
		return s.Kind == StepMoveLeader && s.memberID == leader.ID
	})
	if isRepeated {
		return fmt.Errorf("%s became the leader again after it had transferred its leadership", leader.DisplayName())
	}

	s := memberStep(StepMoveLeader, leader, "transfer the leadership from "+leader.DisplayName())
	s.isNeeded = func() bool { return isLeader(r.member(leader.ID)) && isNeeded(r.member(leader.ID)) }

	return r.do(ctx, s, func() error {
		ctx := context.WithoutCancel(ctx)
		target, _ := r.observation.MemberForReads()
		healthy := len(r.observation.HealthyVoters())
		if err := r.cluster.Client.MoveLeader(ctx, r.member(leader.ID).URL, leader.ID, target.ID); err != nil {
			return err
		}

		moved := r.observeUntil(ctx, electionPatience, func() bool {
			current, ok := r.observation.Leader()
			return ok && current.ID != leader.ID && len(r.observation.HealthyVoters()) >= healthy
		})
		if !moved {
			return fmt.Errorf("the voters have not accepted %s as their leader within %s", target.DisplayName(), electionPatience)
		}
		return nil
	})
}

// applyDefrag sends the Defragment request and waits until the member is healthy again.
func (r *run) applyDefrag(ctx context.Context, s *Step) error {
	before := r.member(s.memberID)
	s.BeforeBytes = before.Status.DBSize

	// Allow 3 minutes plus 30 seconds per GB. In tests, 2 GB took 13 seconds on an ordinary disk, but 100 MB took
	// more than a minute on a very busy disk.
	const timePerByte = 30 * time.Second / 1e9
	timeout := 3*time.Minute + time.Duration(s.BeforeBytes)*timePerByte
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// Record the member first, since whatever kills it may kill this process too.
	r.cluster.expectDefragUntil(before.ID, time.Now().Add(timeout))
	start := time.Now()
	err := r.cluster.Client.Defragment(requestCtx, before.URL, before.ID)
	took := time.Since(start)
	r.cluster.expectDefragUntil(before.ID, time.Now())

	if errors.Is(err, etcd.ErrOtherMember) {
		return Refuse("plan", "%s does not always reach %s; configure the client URL of each member in endpoints",
			before.URL, s.Member)
	}

	if err == nil || requestCtx.Err() != nil { // after a timeout, the pause is at least this long
		r.longestPause = max(r.longestPause, took)
		r.cluster.state.Update(r.cluster.Config.Name, func(state *State) {
			state.LastDefrag = Measurement{At: time.Now(), Bytes: before.Status.DBInUse, Took: took}
		})
	}

	// Another client may have queued a second defragmentation of this member, so allow as much time again as ours
	// took, plus a margin.
	var after etcd.MemberState
	r.observeUntil(ctx, catchUpPatience+took, func() bool {
		after = r.member(before.ID)
		return isHealthy(after) || after.FailureReason == etcd.ReasonRefused || err != nil
	})

	// If no member responds, the fault may be on this side.
	canTell := !after.StateUnknown() && (r.observation.AnyUp() || after.FailureReason == etcd.ReasonRefused)
	isDown := canTell && !after.Up() && !after.Defragmenting()

	switch {
	case isDown || hasRestarted(before, after):
		r.cluster.state.Update(r.cluster.Config.Name, func(state *State) { state.Deaths++ })
		return fmt.Errorf("%s %w; check its log, its liveness probe, and its memory limit", s.Member, ErrMemberDied)
	case etcd.IsTransient(err):
		return fmt.Errorf("%s has not confirmed its defragmentation and may still be working on it: %w", s.Member, err)
	case err != nil:
		// After an error, etcd fails to remove its temporary database: it closes the database first, and bbolt does
		// not report the path of a closed database.
		return fmt.Errorf("%s %w: %w; it may have left a member/snap/db.tmp.* file in its data directory",
			s.Member, ErrDefragRejected, err)
	case !isHealthy(after):
		return fmt.Errorf("%s is unhealthy after its defragmentation: %s", s.Member, after.Healthy().Reason)
	}

	s.AfterBytes = after.Status.DBSize
	if r.cluster.state.Get(r.cluster.Config.Name).Deaths > 0 {
		r.cluster.state.Update(r.cluster.Config.Name, func(state *State) { state.Deaths = 0 })
	}

	// A small gain alone is not a failure, because new writes may have used the free pages.
	barelyShrank := s.BeforeBytes-s.AfterBytes < before.ReclaimableBytes()/10
	stillFragmented := after.ReclaimableBytes() >= before.ReclaimableBytes()/2 && r.whyNotDefragment(after) == ""
	if barelyShrank && stillFragmented && !r.endsAlarm() {
		return fmt.Errorf("the defragmentation of %s had no effect: still %s", s.Member, describeReclaimable(after))
	}
	return nil
}

// observeUntil observes the cluster until condition is true, or returns false if the timeout expires first.
func (r *run) observeUntil(ctx context.Context, timeout time.Duration, condition func() bool) bool {
	const pollInterval = 250 * time.Millisecond

	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		r.observe(ctx)
		if condition() {
			return true
		}
	}
	return false
}
