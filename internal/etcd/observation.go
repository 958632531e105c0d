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

// Observation is what the endpoints of a cluster answered at one time. It is plain
// data: metrics, the status page and the safety checks of the remediator read the same
// fields and the same interpretation, which are the methods below.
type Observation struct {
	At        time.Time     // when the first request was sent
	Took      time.Duration // until the last answer
	Endpoints []Answers     // configured endpoints first

	// Starved says that requests timed out while this process was waiting for a CPU for most of the
	// time. The members may be healthy.
	Starved bool

	// ClusterID is the one that most voters report; 0 if no voter answers.
	ClusterID uint64
	// Members is the member list that most endpoints report, in the order of the ids, each
	// member with the answers of its endpoint. ListErr says why the list is not current; then
	// Members is the last list that was seen, if there was one.
	Members []MemberState
	ListErr error

	Alarms    []Alarm
	AlarmsErr error // why some alarms may be missing

	// CompactRevision is the revision of the last compaction, 0 if there was none. It is only
	// known if Compaction was requested.
	CompactRevision int64
	CompactErr      error

	PeerCertificates []PeerCertificate // if Certificates were requested
	RPCErrors        map[Call]uint64   // failed requests to the cluster since the program started
}

// Answers is what one endpoint answered. Each answer has an error of its own.
type Answers struct {
	Endpoint
	Status    Status
	StatusErr error
	Failure   Reason // why there is no Status; empty if the endpoint is up
	// Stalled says that Status timed out, but the member answered a request that needs no database.
	// A member that is being defragmented does that, and so does one with a slow disk.
	Stalled bool

	List    *MemberList // as the endpoint sees it
	ListErr error

	// A linearizable read of the probe key goes through the leader and a quorum, a
	// serializable one is answered by the member alone. A refused permission is an answer.
	ReadErr, SerializableErr   error
	ReadTook, SerializableTook time.Duration

	Quota int64 // size limit of the database in bytes; 0 if not known

	Certificates []*x509.Certificate // presented by the endpoint, leaf first; if requested

	Process    Process // if Processes were requested
	ProcessErr error
}

// Process is what only the member's own /metrics tell.
type Process struct {
	Started        time.Time // by the member's clock
	DefragInflight bool      // etcd_disk_defrag_inflight (3.4.18, 3.5 and later)
	SlowWatchers   int       // watchers that have not been sent the newest revision
	// The member's clock minus ours lies between these bounds, by one Date header.
	SkewMin, SkewMax time.Duration
}

// MemberState is a member of the member list with the answers of one of its endpoints.
// URL is empty if no endpoint leads to the member.
type MemberState struct {
	Member
	Answers
}

// PeerCertificate is the certificate chain that a member presents at a peer URL.
type PeerCertificate struct {
	URL   string
	Chain []*x509.Certificate // leaf first
}

var (
	// ErrNoMemberList says that no endpoint has reported a member list so far.
	ErrNoMemberList = errors.New("no endpoint has reported a member list")
	errOldList      = errors.New("no endpoint is reporting a member list; using the last known list")
	errNeverStarted = errors.New("the member has never started")
	errNoEndpoint   = errors.New("no endpoint is known for the member")
)

// ConditionStatus is True, False or Unknown, as in Kubernetes.
type ConditionStatus int

// The statuses of a Condition.
const (
	Unknown ConditionStatus = iota
	True
	False
)

func (s ConditionStatus) String() string { return [...]string{"Unknown", "True", "False"}[s] }

// Condition is the answer to a question about the cluster. Reason says why it is False
// or Unknown.
type Condition struct {
	Status ConditionStatus
	Reason string
}

// Up says whether the endpoint answered Maintenance.Status.
func (a *Answers) Up() bool { return a.URL != "" && a.StatusErr == nil }

// CannotConnect says whether the reason for the missing answer lies between us and the
// endpoint, so that nothing is known about the member.
func (a *Answers) CannotConnect() bool {
	return slices.Contains([]Reason{ReasonTLS, ReasonAuth, ReasonDNS, ReasonNotEtcd}, a.Failure)
}

// QuotaUsed is the size of the database as a share of its quota, 0 to 1. At 1 etcd
// raises the alarm NOSPACE. ok is false if the quota is not known.
func (a *Answers) QuotaUsed() (share float64, ok bool) {
	if !a.Up() || a.Quota <= 0 {
		return 0, false
	}
	return float64(a.Status.DBSize) / float64(a.Quota), true
}

// Reclaimable is how many bytes of the database a defragmentation would free.
func (a *Answers) Reclaimable() int64 { return max(a.Status.DBSize-a.Status.DBInUse, 0) }

// Fragmentation is the reclaimable share of the database, 0 to 1.
func (a *Answers) Fragmentation() float64 {
	if a.Status.DBSize <= 0 {
		return 0
	}
	return float64(a.Reclaimable()) / float64(a.Status.DBSize)
}

// Defragmenting reports whether a change has to wait because the member may be being defragmented.
// Unless Processes were read, a stalled member is assumed to be. To state it as a fact, use
// Failure or Process.DefragInflight.
func (a *Answers) Defragmenting() bool {
	if a.Process.Started.IsZero() {
		return a.Failure == ReasonDefragmenting || a.Stalled
	}
	return a.Process.DefragInflight
}

// Label is the member's name, or its id if it has none.
func (m *MemberState) Label() string { return cmp.Or(m.Name, FormatID(m.ID)) }

// Healthy says whether the member serves: a voter answers a linearizable read, a
// learner its Status.
func (m *MemberState) Healthy() Condition {
	switch {
	case !m.Started():
		return Condition{False, errNeverStarted.Error()}
	case m.URL == "":
		return Condition{Unknown, errNoEndpoint.Error()}
	case m.StatusErr != nil && m.CannotConnect():
		return Condition{Unknown, fmt.Sprintf("cannot connect (%s): %v", m.Failure, m.StatusErr)}
	case m.StatusErr != nil:
		return Condition{False, fmt.Sprintf("not responding (%s): %v", m.Failure, m.StatusErr)}
	case !m.Learner && m.ReadErr != nil:
		return Condition{False, fmt.Sprintf("linearizable read failed: %v", m.ReadErr)}
	default:
		return Condition{Status: True}
	}
}

// AnyUp says whether an endpoint answered Maintenance.Status.
func (o *Observation) AnyUp() bool {
	return slices.ContainsFunc(o.Endpoints, func(e Answers) bool { return e.Up() })
}

// Voters are the members that vote, started or not.
func (o *Observation) Voters() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return m.Learner })
}

// QuorumSize returns how many voters must agree.
func QuorumSize(voters int) int { return voters/2 + 1 }

// VoterHealth gives the health of each voter. Before the first member list every configured
// endpoint that is down counts as an unhealthy voter.
func (o *Observation) VoterHealth() []Condition {
	var all []Condition
	for _, m := range o.Voters() {
		c := m.Healthy()
		if c.Status != True {
			c.Reason = m.Label() + ": " + c.Reason
		}
		all = append(all, c)
	}
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		switch {
		case len(o.Members) > 0 || e.Discovered:
		case e.Up() || e.CannotConnect():
			all = append(all, Condition{Unknown, ErrNoMemberList.Error()})
		default:
			all = append(all, Condition{False, e.URL + " is not responding"})
		}
	}
	return all
}

// HasQuorum says whether the cluster accepts writes. One successful linearizable read proves
// it. It is False only if so many voters are known to be unhealthy that the others are no quorum.
func (o *Observation) HasQuorum() Condition {
	if slices.ContainsFunc(o.Endpoints, func(e Answers) bool { return e.Up() && e.ReadErr == nil }) {
		return Condition{Status: True}
	}
	voters, unhealthy, unknown := o.VoterHealth(), 0, 0
	for _, c := range voters {
		switch c.Status {
		case False:
			unhealthy++
		case Unknown:
			unknown++
		}
	}
	quorum := QuorumSize(len(voters))
	if len(voters) > 0 && len(voters)-unhealthy < quorum {
		return Condition{False, fmt.Sprintf("%d of %d voters are unhealthy, and a quorum needs %d healthy voters", unhealthy, len(voters), quorum)}
	}
	return Condition{Unknown, fmt.Sprintf("%d of %d voters cannot be observed", unknown, len(voters))}
}

// HasLeader says whether a voter that answers knows a leader.
func (o *Observation) HasLeader() Condition {
	switch {
	case slices.ContainsFunc(o.Endpoints, func(e Answers) bool { return e.Up() && !e.Status.Learner && e.Status.Leader != 0 }):
		return Condition{Status: True}
	case !slices.ContainsFunc(o.Endpoints, func(e Answers) bool { return !e.CannotConnect() }):
		return Condition{Unknown, "cannot connect to any endpoint"}
	default:
		return Condition{False, "no reachable voter reports a leader"}
	}
}

// FailureTolerance is how many more voters may fail before the quorum is lost. reason is
// not empty if that is unknown, such as when the health of a voter is.
func (o *Observation) FailureTolerance() (n int, reason string) {
	voters, healthy := o.VoterHealth(), 0
	if len(voters) == 0 {
		return 0, ErrNoMemberList.Error()
	}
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

// What voters may report differently.
const (
	ViewMembership = "membership"
	ViewLeader     = "leader"
	ViewClusterID  = "cluster_id"
)

// Views gives what each voter's endpoint reports, by URL. Learners refuse member lists and
// lag behind by design, so they are left out.
func (o *Observation) Views(of string) map[string]string {
	views := map[string]string{}
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		switch {
		case !e.Up() || e.Status.Learner:
		case of == ViewMembership && e.List != nil:
			views[e.URL] = e.List.Fingerprint()
		case of == ViewLeader && e.Status.Leader != 0:
			views[e.URL] = FormatID(e.Status.Leader)
		case of == ViewClusterID:
			views[e.URL] = FormatID(e.Status.ClusterID)
		}
	}
	return views
}

// Disagreements lists, in one line each, where endpoints do not describe one cluster: voters
// report different cluster ids or member lists, or do not report a list, or a member that
// answers is not in the list of the others.
func (o *Observation) Disagreements() []string {
	var all []string
	for _, of := range []string{ViewClusterID, ViewMembership} {
		first := map[string]string{} // endpoint by view
		for url, view := range o.Views(of) {
			if first[view] == "" || url < first[view] {
				first[view] = url
			}
		}
		if len(first) > 1 {
			all = append(all, fmt.Sprintf("%s report a different %s", strings.Join(slices.Sorted(maps.Values(first)), " and "), strings.ReplaceAll(of, "_", " ")))
		}
	}
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() {
			continue
		}
		if _, listed := o.Member(e.Status.MemberID); !listed && len(o.Members) > 0 {
			all = append(all, fmt.Sprintf("%s is served by member %s, which is not in the member list", e.URL, FormatID(e.Status.MemberID)))
		}
		if e.List == nil && !e.Status.Learner {
			all = append(all, fmt.Sprintf("%s does not report its member list: %v", e.URL, e.ListErr))
		}
	}
	return all
}

// Join sets the cluster id and the member list that most endpoints report, and gives each
// member the answers of its endpoint. last is the list to use if no endpoint reports one, nil if
// there is none; served is the member that answered last at each endpoint.
func (o *Observation) Join(last *MemberList, served map[string]uint64) {
	type group struct {
		list     *MemberList
		size     int
		furthest uint64 // applied raft index of its furthest endpoint
	}
	groups, clusterIDs := map[string]*group{}, map[uint64]int{}
	var most *group
	o.ClusterID = 0
	for i := range o.Endpoints {
		e := &o.Endpoints[i]

		// Headless Services and Docker remove the name of a member that has stopped.
		hasAnswered := served[e.URL] != 0
		if lookup, ok := errors.AsType[*net.DNSError](e.StatusErr); ok && lookup.IsNotFound && hasAnswered {
			e.Failure = ReasonOther
		}

		if e.Up() {
			if e.Status.DBQuota > 0 {
				e.Quota = e.Status.DBQuota
			}
			if !e.Status.Learner {
				clusterIDs[e.Status.ClusterID]++
			}
			if n := clusterIDs[e.Status.ClusterID]; n > clusterIDs[o.ClusterID] {
				o.ClusterID = e.Status.ClusterID
			}
		}
		if e.List == nil {
			continue
		}
		key := e.List.Fingerprint()
		if groups[key] == nil {
			groups[key] = &group{list: e.List}
		}
		g := groups[key]
		g.size++
		g.furthest = max(g.furthest, e.Status.RaftAppliedIndex)
		if most == nil || g.size > most.size || g.size == most.size && g.furthest > most.furthest {
			most = g
		}
	}
	list := last
	switch {
	case most != nil:
		list, o.ListErr = most.list, nil
	case list != nil:
		o.ListErr = errOldList
	default:
		o.Members, o.ListErr = nil, ErrNoMemberList
		return
	}
	o.Members = make([]MemberState, 0, len(list.Members))
	for _, m := range list.Members {
		state := MemberState{Member: m}
		if e := endpointOf(m, o.Endpoints, served); e != nil {
			state.Answers = *e
			if m.Learner && errors.Is(e.ReadErr, ErrLearner) { // it refuses such reads by design
				state.ReadErr = nil
			}
		} else {
			err := errNoEndpoint
			if !m.Started() {
				err = errNeverStarted
			}
			state.StatusErr, state.ListErr, state.ReadErr, state.SerializableErr, state.ProcessErr = err, err, err, err, err
		}
		o.Members = append(o.Members, state)
	}
	slices.SortFunc(o.Members, func(a, b MemberState) int { return cmp.Compare(a.ID, b.ID) })
}

// Member gives the member with that id.
func (o *Observation) Member(id uint64) (MemberState, bool) {
	i := slices.IndexFunc(o.Members, func(m MemberState) bool { return m.ID == id })
	if i < 0 {
		return MemberState{}, false
	}
	return o.Members[i], true
}

// MemberName is the name of the member with that id, if it is known.
func (o *Observation) MemberName(id uint64) string {
	m, _ := o.Member(id)
	return m.Name
}

func (o *Observation) memberList() *MemberList {
	list := &MemberList{ClusterID: o.ClusterID}
	for _, m := range o.Members {
		list.Members = append(list.Members, m.Member)
	}
	return list
}

// Leader gives the member that leads. ok is false if no voter knows one, or if they differ.
func (o *Observation) Leader() (leader MemberState, ok bool) {
	var id uint64
	for _, m := range o.Voters() {
		switch {
		case !m.Up():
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

// Revision is the highest revision that a member of the cluster reports.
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

// Reachable returns the members that answered Maintenance.Status, including learners.
func (o *Observation) Reachable() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return !m.Up() })
}

// HealthyVoters returns the voters that answered a linearizable read.
func (o *Observation) HealthyVoters() []MemberState {
	return slices.DeleteFunc(o.Voters(), func(m MemberState) bool { return m.Healthy().Status != True })
}

// LowestQuota is the lowest known quota of a reachable member in bytes; 0 if none is known. Before
// etcd 3.6 only /metrics has the quota, and k3s and RKE2 serve that on loopback only.
func (o *Observation) LowestQuota() int64 {
	var lowest int64
	for _, m := range o.Reachable() {
		if m.Quota > 0 {
			lowest = min(cmp.Or(lowest, m.Quota), m.Quota)
		}
	}
	return lowest
}

// HasAlarm says whether an alarm of that type is raised for any member.
func (o *Observation) HasAlarm(kind string) bool {
	return slices.ContainsFunc(o.Alarms, func(a Alarm) bool { return a.Type == kind })
}

// NoSpace reports whether the cluster is rejecting writes because of the NOSPACE alarm. Healthy
// voters decide: a member that is cut off keeps reporting an alarm that was disarmed.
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

// Reader chooses the member for large reads: the healthy follower with the fastest read,
// or the leader if there is no other.
func (o *Observation) Reader() (MemberState, bool) {
	all := slices.DeleteFunc(o.Voters(), func(m MemberState) bool { return !m.Up() || m.ReadErr != nil })
	if len(all) == 0 {
		return MemberState{}, false
	}
	slices.SortFunc(all, func(a, b MemberState) int { return cmp.Compare(a.ReadTook, b.ReadTook) })
	i := slices.IndexFunc(all, func(m MemberState) bool { return m.Status.Leader != m.ID })
	return all[max(i, 0)], true
}

// Fingerprint is equal for two lists that agree in every field of every member, whatever
// their order.
func (m *MemberList) Fingerprint() string {
	members := slices.Clone(m.Members)
	for i := range members {
		members[i].PeerURLs = slices.Sorted(slices.Values(members[i].PeerURLs))
		members[i].ClientURLs = slices.Sorted(slices.Values(members[i].ClientURLs))
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	text, _ := json.Marshal(MemberList{ClusterID: m.ClusterID, Members: members}) // plain data: it cannot fail
	return string(text)
}
