// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
)

// DeriveMembers interprets the endpoints' responses. It sets ClusterID, Members, Alarms, and their errors, and
// updates each endpoint's Quota and FailureReason.
//
// lastList is the fallback in case no endpoint returned a member list, and may be nil. lastMember maps each
// endpoint to the member that last responded there.
func (o *Observation) DeriveMembers(lastList *MemberList, lastMember map[string]uint64) {
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if e.Up() && e.Status.DBQuota != 0 {
			e.Quota = e.Status.DBQuota
		}

		// Headless Services and Docker remove a member's DNS name when the member stops, and a proxy may then respond
		// in its place. Neither is a mistake in the configuration if the endpoint has responded before.
		hasResponded := lastMember[e.URL] != 0
		dnsErr, isDNSErr := errors.AsType[*net.DNSError](e.StatusErr)
		nameIsMissing := isDNSErr && dnsErr.IsNotFound
		if hasResponded && (nameIsMissing || errors.Is(e.StatusErr, errOtherProtocol)) {
			e.FailureReason = ReasonOther
		}
	}

	o.ClusterID = o.configuredClusterID()

	list := o.majorityList()
	switch {
	case list != nil:
		o.MemberListErr = nil
	case lastList != nil:
		list = lastList
		o.MemberListErr = errStaleList
	default:
		list = &MemberList{}
		o.MemberListErr = ErrNoMemberList
	}

	o.Members = nil
	for _, m := range list.Members {
		o.Members = append(o.Members, newMemberState(m, endpointOf(m, o.Endpoints, lastMember)))
	}
	slices.SortFunc(o.Members, func(a, b MemberState) int { return cmp.Compare(a.ID, b.ID) })

	o.markDoubtfulFailures()
	o.Alarms, o.AlarmsErr = o.currentAlarms()
}

// configuredClusterID returns the ID of the cluster that the configuration most likely refers to, or 0 if no
// endpoint is up.
func (o *Observation) configuredClusterID() uint64 {
	var id uint64
	for _, e := range o.Endpoints {
		isOtherCluster := e.Up() && e.Status.ClusterID != id
		if isOtherCluster && o.compareGroups(o.endpointsOf(e.Status.ClusterID), o.endpointsOf(id)) > 0 {
			id = e.Status.ClusterID
		}
	}
	return id
}

// compareGroups compares the responding endpoints of two clusters. The result is positive if a is more
// likely than b to be the configured cluster.
//
// A simple majority is unreliable because most members may be down. The cluster that accounts for the most
// configured endpoints wins. Ties go to the cluster with more responding endpoints, and then to the cluster
// that has lost quorum.
func (o *Observation) compareGroups(a, b []EndpointState) int {
	return cmp.Or(
		cmp.Compare(o.configuredEndpointsOf(a), o.configuredEndpointsOf(b)),
		cmp.Compare(len(a), len(b)),
		trueFirst(slices.ContainsFunc(a, provesQuorum), slices.ContainsFunc(b, provesQuorum)),
	)
}

// configuredEndpointsOf counts the configured endpoints that appear in group or in its member lists.
func (o *Observation) configuredEndpointsOf(group []EndpointState) (count int) {
	var urls []string
	for _, e := range group {
		urls = append(urls, e.URL)
		if e.MemberList == nil {
			continue
		}
		for _, m := range e.MemberList.Members {
			urls = append(urls, m.ClientURLs...)
		}
	}

	for _, e := range o.Endpoints {
		if !e.Discovered && containsURL(urls, e.URL) {
			count++
		}
	}
	return count
}

// majorityList returns the member list that most endpoints report, or nil if none reported a list. A tie
// goes to the list from the endpoint that has applied the most raft entries.
func (o *Observation) majorityList() *MemberList {
	type candidate struct {
		list    *MemberList
		votes   int
		applied uint64 // highest applied raft index among the endpoints that report the list
	}

	candidates := map[string]*candidate{}
	best := &candidate{}
	for _, e := range o.ownEndpoints() {
		if e.MemberList == nil {
			continue
		}

		key := e.MemberList.Fingerprint()
		if candidates[key] == nil {
			candidates[key] = &candidate{list: e.MemberList}
		}

		c := candidates[key]
		c.votes++
		c.applied = max(c.applied, e.Status.RaftAppliedIndex)

		winsTie := c.votes == best.votes && c.applied > best.applied
		if c.votes > best.votes || winsTie {
			best = c
		}
	}
	return best.list
}

// newMemberState combines a member with the responses from its endpoint. e is nil if no endpoint is known.
func newMemberState(m Member, e *EndpointState) MemberState {
	if e == nil {
		err := errNoEndpoint
		if !m.Started() {
			err = errNeverStarted
		}
		failed := EndpointState{StatusErr: err, MemberListErr: err, ReadErr: err, SerializableErr: err, ProcessErr: err}
		return MemberState{Member: m, EndpointState: failed}
	}

	state := MemberState{Member: m, EndpointState: *e}
	if m.Learner && errors.Is(e.ReadErr, ErrLearner) { // learners reject linearizable reads by design
		state.ReadErr = nil
	}
	return state
}

// endpointOf chooses the endpoint that represents a member, or returns nil if the member has no endpoint.
// The criteria, in order of priority, are that the endpoint is up, passed the linearizable read, and is
// configured rather than discovered.
func endpointOf(m Member, endpoints []EndpointState, lastMember map[string]uint64) *EndpointState {
	compare := func(a, b *EndpointState) int {
		return cmp.Or(trueFirst(a.Up(), b.Up()), trueFirst(a.ReadErr == nil, b.ReadErr == nil), trueFirst(!a.Discovered, !b.Discovered))
	}

	var best *EndpointState
	for i := range endpoints {
		e := &endpoints[i]
		if !servesMember(e, m, lastMember) {
			continue
		}
		if best == nil || compare(e, best) < 0 {
			best = e
		}
	}
	return best
}

// servesMember reports whether endpoint e belongs to member m. An endpoint that is down is attributed to
// the member that last responded there or, failing that, to any member that advertises it. The
// endpoint's error then explains why the member is not responding.
func servesMember(e *EndpointState, m Member, lastMember map[string]uint64) bool {
	if e.Up() {
		return e.Status.MemberID == m.ID
	}

	last := lastMember[e.URL]
	if last == m.ID {
		return true
	}
	return last == 0 && containsURL(m.ClientURLs, e.URL)
}

// containsURL reports whether endpoint is among urls, ignoring case and any trailing slash in urls.
func containsURL(urls []string, endpoint string) bool {
	return slices.ContainsFunc(urls, func(u string) bool {
		return strings.EqualFold(strings.TrimSuffix(u, "/"), endpoint)
	})
}

// member returns the member with the given ID and reports whether it is in the list, which may be nil.
func (l *MemberList) member(id uint64) (Member, bool) {
	if l == nil {
		return Member{}, false
	}

	i := slices.IndexFunc(l.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return Member{}, false
	}
	return l.Members[i], true
}

// Fingerprint returns a canonical form of the list. Two lists have the same fingerprint if they have the
// same cluster ID and the same members, in any order.
func (l *MemberList) Fingerprint() string {
	members := slices.Clone(l.Members)
	for i := range members {
		members[i].PeerURLs = slices.Sorted(slices.Values(members[i].PeerURLs))
		members[i].ClientURLs = slices.Sorted(slices.Values(members[i].ClientURLs))
	}

	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	text, _ := json.Marshal(MemberList{ClusterID: l.ClusterID, Members: members}) // cannot fail for plain data
	return string(text)
}
