// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"
)

// Observation holds the responses of a cluster's endpoints at one point in time. The metrics, the status
// page, and the remediator's safety checks all interpret these responses through the same methods.
type Observation struct {
	At        time.Time       // when the first request was sent
	Took      time.Duration   // time until the last response
	Endpoints []EndpointState // configured endpoints first

	// CPUStarved is true if requests timed out while this process spent most of its time waiting for a CPU.
	// In that case, the timeouts do not imply that the members are unhealthy.
	CPUStarved bool

	// ClusterID is the ID that most voters report, or 0 if no voter responded.
	ClusterID uint64
	// Members is the member list that most endpoints report, sorted by ID. If MemberListErr is set, Members holds
	// the last known list, or nil if no list was ever received.
	Members       []MemberState
	MemberListErr error // why Members is not current

	Alarms    []Alarm
	AlarmsErr error // why Alarms may be incomplete

	// CompactRevision is the revision of the last compaction, or 0 if the cluster has never been compacted.
	// It requires WithCompactRevision.
	CompactRevision int64
	CompactErr      error

	PeerCertificates []PeerCertificate      // requires WithCertificates
	RPCErrors        map[RPCErrorKey]uint64 // number of unexpected request failures since startup
}

// EndpointState holds the responses of one endpoint. Each request has its own error field.
type EndpointState struct {
	Endpoint
	Status        Status
	StatusErr     error
	FailureReason Reason // why Status failed; empty if the endpoint is up
	// Stalled is true if Status timed out but the member served a request that does not need the
	// database. This happens during a defragmentation or when the disk is slow.
	Stalled bool

	MemberList    *MemberList // as the endpoint sees it
	MemberListErr error

	// Results of reading the probe key. The linearizable read involves the leader and a quorum, whereas the
	// serializable read is served locally. "Permission denied" counts as success.
	ReadErr          error
	ReadTook         time.Duration
	SerializableErr  error
	SerializableTook time.Duration

	Quota int64 // database size limit in bytes; 0 if unknown

	Certificates []*x509.Certificate // server chain, leaf first; requires WithCertificates

	Process    ProcessInfo // requires WithProcessInfo
	ProcessErr error
}

// ProcessInfo holds the information that is only available from a member's /metrics.
type ProcessInfo struct {
	StartTime      time.Time // according to the member's clock
	DefragInflight bool      // etcd_disk_defrag_inflight (since etcd 3.4.18)
	SlowWatchers   int       // watchers that have not been sent the newest revision

	// SkewMin and SkewMax bound the clock skew (member time minus local time), as estimated from a single
	// Date header.
	SkewMin time.Duration
	SkewMax time.Duration
}

// MemberState combines an entry in the member list with the responses from one of the member's
// endpoints. URL is empty if no endpoint is known for the member.
type MemberState struct {
	Member
	EndpointState
}

// PeerCertificate is the certificate chain that a member presents at a peer URL.
type PeerCertificate struct {
	URL   string
	Chain []*x509.Certificate // leaf first
}

var (
	// ErrNoMemberList means that no endpoint has returned a member list yet.
	ErrNoMemberList = errors.New("no endpoint has reported a member list")
	errStaleList    = errors.New("no endpoint is reporting a member list; using the last known list")
	errNeverStarted = errors.New("the member has never started")
	errNoEndpoint   = errors.New("no endpoint is known for the member")
)

// ConditionStatus is True, False, or Unknown, as in Kubernetes.
type ConditionStatus int

// Possible values of Condition.Status.
const (
	Unknown ConditionStatus = iota
	True
	False
)

func (s ConditionStatus) String() string { return [...]string{"Unknown", "True", "False"}[s] }

// Condition is the result of a check on a cluster or member. Reason explains a False or Unknown status.
type Condition struct {
	Status ConditionStatus
	Reason string
}

// Up reports whether the endpoint responded to Maintenance.Status.
func (e *EndpointState) Up() bool { return e.URL != "" && e.StatusErr == nil }

// StateUnknown reports whether Status failed for a reason that is unrelated to the member's health,
// such as a TLS or DNS error. In that case, the member's state is unknown.
func (e *EndpointState) StateUnknown() bool {
	return slices.Contains([]Reason{ReasonTLS, ReasonAuth, ReasonDNS, ReasonNotEtcd}, e.FailureReason)
}

// QuotaUsedRatio returns the database size as a fraction of the quota. etcd raises the NOSPACE alarm when the
// fraction reaches 1. ok is false if the endpoint is down or the quota is unknown.
func (e *EndpointState) QuotaUsedRatio() (fraction float64, ok bool) {
	if !e.Up() || e.Quota <= 0 {
		return 0, false
	}
	return float64(e.Status.DBSize) / float64(e.Quota), true
}

// ReclaimableBytes returns the number of bytes that a defragmentation would free.
func (e *EndpointState) ReclaimableBytes() int64 { return max(e.Status.DBSize-e.Status.DBInUse, 0) }

// Fragmentation returns the reclaimable fraction of the database, from 0 to 1.
func (e *EndpointState) Fragmentation() float64 {
	if e.Status.DBSize <= 0 {
		return 0
	}
	return float64(e.ReclaimableBytes()) / float64(e.Status.DBSize)
}

// Defragmenting reports whether a defragmentation may be in progress, in which case the remediator must
// wait. If Process is not available, a stalled member is assumed to be defragmenting. For a definite
// result, use FailureReason or Process.DefragInflight.
func (e *EndpointState) Defragmenting() bool {
	if e.Process.StartTime.IsZero() {
		return e.FailureReason == ReasonDefragmenting || e.Stalled
	}
	return e.Process.DefragInflight
}

// DisplayName returns the member's name, or its ID if the name is empty.
func (m *MemberState) DisplayName() string { return cmp.Or(m.Name, FormatID(m.ID)) }

// Healthy checks whether the member is serving requests. A voter must complete a linearizable read,
// whereas a learner only has to respond to Status.
func (m *MemberState) Healthy() Condition {
	switch {
	case !m.Started():
		return Condition{Status: False, Reason: errNeverStarted.Error()}
	case m.URL == "":
		return Condition{Status: Unknown, Reason: errNoEndpoint.Error()}
	case m.StatusErr != nil && m.StateUnknown():
		return Condition{Status: Unknown, Reason: fmt.Sprintf("cannot connect (%s): %v", m.FailureReason, m.StatusErr)}
	case m.StatusErr != nil:
		return Condition{Status: False, Reason: fmt.Sprintf("not responding (%s): %v", m.FailureReason, m.StatusErr)}
	case !m.Learner && m.ReadErr != nil:
		return Condition{Status: False, Reason: fmt.Sprintf("linearizable read failed: %v", m.ReadErr)}
	default:
		return Condition{Status: True}
	}
}

// AnyUp reports whether at least one endpoint responded to Maintenance.Status.
func (o *Observation) AnyUp() bool {
	return slices.ContainsFunc(o.Endpoints, func(e EndpointState) bool { return e.Up() })
}

// Voters returns the voting members, including those that have never started.
func (o *Observation) Voters() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return m.Learner })
}

// QuorumSize returns the number of voters that form a majority.
func QuorumSize(voters int) int { return voters/2 + 1 }

// VoterHealth returns the health of each voter. Until a member list is available, each configured
// endpoint stands in for a voter and counts as unhealthy if it is known to be down.
func (o *Observation) VoterHealth() []Condition {
	if len(o.Members) == 0 {
		return o.configuredEndpointHealth()
	}

	var health []Condition
	for _, m := range o.Voters() {
		c := m.Healthy()
		if c.Status != True {
			c.Reason = m.DisplayName() + ": " + c.Reason
		}
		health = append(health, c)
	}

	return health
}

// configuredEndpointHealth returns the health of each configured endpoint when there is no member list.
func (o *Observation) configuredEndpointHealth() []Condition {
	var health []Condition
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		switch {
		case e.Discovered:
			continue
		case e.Up() || e.StateUnknown():
			health = append(health, Condition{Status: Unknown, Reason: ErrNoMemberList.Error()})
		default:
			health = append(health, Condition{Status: False, Reason: e.URL + " is not responding"})
		}
	}
	return health
}

// HasQuorum checks whether the cluster has a quorum. One successful linearizable read is sufficient proof.
// The result is False only if so many voters are known to be unhealthy that the others cannot form a
// quorum.
func (o *Observation) HasQuorum() Condition {
	if slices.ContainsFunc(o.Endpoints, func(e EndpointState) bool { return e.Up() && e.ReadErr == nil }) {
		return Condition{Status: True}
	}

	voters := o.VoterHealth()
	unhealthy := 0
	unknown := 0
	for _, c := range voters {
		switch c.Status {
		case False:
			unhealthy++
		case Unknown:
			unknown++
		}
	}

	quorum := QuorumSize(len(voters))
	mayBeHealthy := len(voters) - unhealthy
	if len(voters) > 0 && mayBeHealthy < quorum {
		reason := fmt.Sprintf("%d of %d voters are unhealthy, and a quorum needs %d healthy voters",
			unhealthy, len(voters), quorum)
		return Condition{Status: False, Reason: reason}
	}
	return Condition{Status: Unknown, Reason: fmt.Sprintf("%d of %d voters cannot be observed", unknown, len(voters))}
}

// HasLeader checks whether any reachable voter reports a leader.
func (o *Observation) HasLeader() Condition {
	reportsLeader := func(e EndpointState) bool { return e.Up() && !e.Status.Learner && e.Status.Leader != 0 }
	hasKnownState := func(e EndpointState) bool { return !e.StateUnknown() }

	switch {
	case slices.ContainsFunc(o.Endpoints, reportsLeader):
		return Condition{Status: True}
	case !slices.ContainsFunc(o.Endpoints, hasKnownState):
		return Condition{Status: Unknown, Reason: "every endpoint failed with a TLS, authentication, or DNS error, or is not etcd"}
	default:
		return Condition{Status: False, Reason: "no reachable voter reports a leader"}
	}
}

// FailureTolerance returns how many more voters can fail before quorum is lost. n is negative if quorum is
// already lost. If n cannot be determined, as when a voter cannot be observed, reason explains why.
func (o *Observation) FailureTolerance() (n int, reason string) {
	voters := o.VoterHealth()
	if len(voters) == 0 {
		return 0, ErrNoMemberList.Error()
	}

	healthy := 0
	for _, c := range voters {
		switch c.Status {
		case True:
			healthy++
		case Unknown:
			return 0, c.Reason
		}
	}
	return healthy - QuorumSize(len(voters)), ""
}

// Properties of a cluster on which voters can disagree. See Observation.Views.
const (
	ViewMembership = "membership"
	ViewLeader     = "leader"
	ViewClusterID  = "cluster_id"
)

// Views returns the value that each voter's endpoint reports for a property, keyed by URL. Endpoints that
// report no value are omitted, as are learners, which refuse to list members and lag behind by design.
func (o *Observation) Views(property string) map[string]string {
	views := map[string]string{}
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() || e.Status.Learner {
			continue
		}

		switch {
		case property == ViewMembership && e.MemberList != nil:
			views[e.URL] = e.MemberList.Fingerprint()
		case property == ViewLeader && e.Status.Leader != 0:
			views[e.URL] = FormatID(e.Status.Leader)
		case property == ViewClusterID:
			views[e.URL] = FormatID(e.Status.ClusterID)
		}
	}
	return views
}

// Disagreements returns a message for each sign that the endpoints do not form a single cluster. The signs
// are conflicting cluster IDs, conflicting member lists, a voter that returns no list, and a responding
// member that is missing from the list.
func (o *Observation) Disagreements() []string {
	names := map[string]string{ViewClusterID: "cluster IDs", ViewMembership: "member lists"}

	var messages []string
	for _, property := range []string{ViewClusterID, ViewMembership} {
		if urls := o.oneURLPerView(property); len(urls) > 1 {
			messages = append(messages, fmt.Sprintf("%s report different %s", strings.Join(urls, " and "), names[property]))
		}
	}

	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() {
			continue
		}

		_, isListed := o.Member(e.Status.MemberID)
		if len(o.Members) > 0 && !isListed {
			messages = append(messages, fmt.Sprintf("%s is served by member %s, which is not in the member list",
				e.URL, FormatID(e.Status.MemberID)))
		}
		if e.MemberList == nil && !e.Status.Learner {
			messages = append(messages, fmt.Sprintf("%s does not report its member list: %v", e.URL, e.MemberListErr))
		}
	}
	return messages
}

// oneURLPerView groups the voters' endpoints by the value they report for a property and returns one URL
// per group, in sorted order. It picks each group's lowest URL so that the result is stable.
func (o *Observation) oneURLPerView(property string) []string {
	lowestURL := map[string]string{}
	for url, view := range o.Views(property) {
		if lowestURL[view] == "" || url < lowestURL[view] {
			lowestURL[view] = url
		}
	}
	return slices.Sorted(maps.Values(lowestURL))
}

// DeriveMembers sets ClusterID, Members, and MemberListErr based on what most endpoints report. It also updates
// each endpoint's Quota and FailureReason fields.
//
// lastList is the fallback in case no endpoint returned a member list, and may be nil. lastMember maps each
// endpoint to the member that last responded there.
func (o *Observation) DeriveMembers(lastList *MemberList, lastMember map[string]uint64) {
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if e.Up() && e.Status.DBQuota > 0 {
			e.Quota = e.Status.DBQuota
		}

		// Headless Services and Docker remove a member's DNS name when the member stops, so a missing name
		// does not indicate a DNS problem if the endpoint has responded before.
		hasResponded := lastMember[e.URL] != 0
		dnsErr, isDNSErr := errors.AsType[*net.DNSError](e.StatusErr)
		nameIsMissing := isDNSErr && dnsErr.IsNotFound
		if nameIsMissing && hasResponded {
			e.FailureReason = ReasonOther
		}
	}

	o.ClusterID = o.majorityClusterID()

	list := o.majorityList()
	switch {
	case list != nil:
		o.MemberListErr = nil
	case lastList != nil:
		list = lastList
		o.MemberListErr = errStaleList
	default:
		o.Members = nil
		o.MemberListErr = ErrNoMemberList
		return
	}

	o.Members = make([]MemberState, 0, len(list.Members))
	for _, m := range list.Members {
		o.Members = append(o.Members, newMemberState(m, endpointOf(m, o.Endpoints, lastMember)))
	}
	slices.SortFunc(o.Members, func(a, b MemberState) int { return cmp.Compare(a.ID, b.ID) })
}

// majorityClusterID returns the cluster ID that most voters report, or 0 if no voter responded.
func (o *Observation) majorityClusterID() uint64 {
	var majority uint64
	votes := map[uint64]int{}
	for _, e := range o.Endpoints {
		if !e.Up() || e.Status.Learner {
			continue
		}

		votes[e.Status.ClusterID]++
		if votes[e.Status.ClusterID] > votes[majority] {
			majority = e.Status.ClusterID
		}
	}
	return majority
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
	for _, e := range o.Endpoints {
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

// Member returns the member with the given ID and reports whether it is in the member list.
func (o *Observation) Member(id uint64) (MemberState, bool) {
	i := slices.IndexFunc(o.Members, func(m MemberState) bool { return m.ID == id })
	if i < 0 {
		return MemberState{}, false
	}
	return o.Members[i], true
}

// MemberName returns the name of the member with the given ID, or "" if it is unknown.
func (o *Observation) MemberName(id uint64) string {
	m, _ := o.Member(id)
	return m.Name
}

// memberList converts o.Members back to a MemberList.
func (o *Observation) memberList() *MemberList {
	list := &MemberList{ClusterID: o.ClusterID}
	for _, m := range o.Members {
		list.Members = append(list.Members, m.Member)
	}
	return list
}

// Leader returns the leader. ok is false if no voter reports a leader, two voters report different leaders, or the
// leader is not in the member list.
func (o *Observation) Leader() (leader MemberState, ok bool) {
	var id uint64
	for _, m := range o.Voters() {
		switch {
		case !m.Up() || m.Status.Leader == 0:
			continue
		case id == 0:
			id = m.Status.Leader
		case m.Status.Leader != id:
			return MemberState{}, false
		}
	}

	if id == 0 {
		return MemberState{}, false
	}
	return o.Member(id)
}

// Revision returns the highest revision that any member of the cluster reports.
func (o *Observation) Revision() int64 {
	var highest int64
	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && e.Status.ClusterID == o.ClusterID {
			highest = max(highest, e.Status.Revision)
		}
	}

	for _, m := range o.Members {
		if m.Up() {
			highest = max(highest, m.Status.Revision)
		}
	}
	return highest
}

// ReachableMembers returns the members that responded to Maintenance.Status, including learners.
func (o *Observation) ReachableMembers() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return !m.Up() })
}

// HealthyVoters returns the voters that completed a linearizable read.
func (o *Observation) HealthyVoters() []MemberState {
	return slices.DeleteFunc(o.Voters(), func(m MemberState) bool { return m.Healthy().Status != True })
}

// LowestQuota returns the lowest quota, in bytes, among the reachable members, or 0 if no quota is known.
// Before etcd 3.6, the quota is only available from /metrics, which k3s and RKE2 serve only on loopback.
func (o *Observation) LowestQuota() int64 {
	var lowest int64
	for _, m := range o.ReachableMembers() {
		if m.Quota <= 0 {
			continue
		}
		if lowest == 0 || m.Quota < lowest {
			lowest = m.Quota
		}
	}
	return lowest
}

// HasAlarm reports whether an alarm of the given type is active for any member.
func (o *Observation) HasAlarm(alarmType string) bool {
	return slices.ContainsFunc(o.Alarms, func(a Alarm) bool { return a.Type == alarmType })
}

// NoSpace reports whether the cluster is rejecting writes because of the NOSPACE alarm. If any voters are
// healthy, only their reports count because a partitioned member keeps reporting an alarm that has been
// disarmed.
func (o *Observation) NoSpace() bool {
	voters := o.HealthyVoters()
	if len(voters) == 0 {
		return o.HasAlarm(AlarmNoSpace)
	}

	for _, m := range voters {
		for _, text := range m.Status.Errors {
			if alarm, _ := parseAlarm(text); alarm.Type == AlarmNoSpace {
				return true
			}
		}
	}
	return false
}

// MemberForReads chooses a member for expensive reads. It returns the healthy follower with the fastest
// linearizable read, or the leader if no follower is healthy. The boolean is false if no voter is healthy.
func (o *Observation) MemberForReads() (MemberState, bool) {
	healthy := slices.DeleteFunc(o.Voters(), func(m MemberState) bool { return !m.Up() || m.ReadErr != nil })
	if len(healthy) == 0 {
		return MemberState{}, false
	}

	slices.SortFunc(healthy, func(a, b MemberState) int { return cmp.Compare(a.ReadTook, b.ReadTook) })
	for _, m := range healthy {
		if isFollower := m.Status.Leader != m.ID; isFollower {
			return m, true
		}
	}
	return healthy[0], true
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
